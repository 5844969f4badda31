//! Conformance of the wire protocol: runs the script that recorded real brokers' responses against
//! `kdrill serve`.

use std::path::Path;
use std::process::Command;

use crate::golden;

pub const PROBE: &str = "protocol";

/// The script needs only Python's standard library. `.ci/run` fails without an interpreter.
#[test]
fn serve_responds_as_the_recorded_brokers_did() {
    let python = Command::new("python3").arg("--version").output();
    if !python.is_ok_and(|it| it.status.success()) {
        return eprintln!("not checked, because python3 is not installed");
    }
    let output = Command::new(env!("CARGO_BIN_EXE_kdrill"))
        .current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("conformance"))
        .args("serve protocol/serve.toml -- python3 -B -m protocol".split(' '))
        .output()
        .expect("it starts");
    let printed = [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
    let printed = printed.concat();
    let count = golden::of(PROBE).cases.len();
    let all = format!("{count} of {count} answers agree");
    assert!(printed.contains(&all), "{printed}");
}

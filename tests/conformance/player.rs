//! Runs the unit tests of the scenario player, which need neither Java nor Python packages.

use std::path::Path;
use std::process::Command;

/// `.ci/run` fails without an interpreter.
#[test]
fn the_unit_tests_of_the_scenario_player_pass() {
    let python = Command::new("python3")
        .args(["-c", "import tomllib"])
        .output();
    if !cfg!(target_os = "linux") || !python.is_ok_and(|it| it.status.success()) {
        return eprintln!("not checked, because the player needs Linux and Python 3.11");
    }
    let output = Command::new("python3")
        .current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("conformance"))
        .env("KDRILL", env!("CARGO_BIN_EXE_kdrill"))
        .args("-B -m unittest discover -s scenario -t .".split(' '))
        .output()
        .expect("it starts");
    let printed = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{printed}");
}

//! Tests the format and colours of the files that `record` and `shot` write.

use crate::support::sandbox::Sandbox;

#[test]
fn a_given_asciicast_version_allows_any_file_extension() {
    let sandbox = Sandbox::empty();
    let line = "record full-buffer --to 1s --size 80x24 -o demo.svg";
    sandbox.run(line, 2);
    sandbox.run(&format!("{line} --asciicast v2"), 0);
}

#[test]
fn files_keep_their_colours_whatever_the_environment_says() {
    let sandbox = Sandbox::empty();
    for line in [
        "shot full-buffer --at 1s --format ansi",
        "record full-buffer --to 1s",
    ] {
        let line = format!("{line} --size 80x24 --colors 16");
        let printed = sandbox.run(&line, 0).out;
        assert!(!printed.contains("38;5;"), "{line}");
        let output = sandbox
            .command(&line)
            .env("NO_COLOR", "1")
            .output()
            .unwrap();
        assert_eq!(output.stdout, printed.as_bytes(), "{line}");
    }
}

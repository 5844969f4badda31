//! Tests the colours of the files that `record` and `shot` write.

use crate::support::sandbox::Sandbox;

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

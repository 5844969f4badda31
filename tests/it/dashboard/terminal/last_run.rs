//! Tests that leaving a run keeps its typed commands in the state directory.

use std::fs;

use super::*;
use crate::support::sandbox::{SECRET, Sandbox};

const OFFER: &str = "with your commands again: kdrill run ";

/// Types `lines` in plain mode, quits, and returns everything that was printed.
fn plain(home: &Arc<TempDir>, scenario: &str, lines: &str) -> String {
    let mut pty = Pty::run_at(home, "xterm-256color", &["run", scenario, "--plain"]);
    pty.press(format!("{lines}quit\n").as_bytes());
    assert_eq!(pty.child.wait().expect("it ends").exit_code(), 0);
    pty.read_to_end();
    pty.seen
}

#[test]
fn quitting_the_dashboard_keeps_the_commands_and_says_how_to_open_them() {
    let home = new_home();
    assert!(State::open(Some(home.path().join("kdrill"))).take_tour());
    let mut pty = Pty::run_at(&home, "xterm-256color", &["ten-quiet-producers"]);
    pty.wait_for(ENTER_SCREEN);
    pty.press(b":broker kill 2\r:quit\r");
    pty.wait_for(LEAVE_SCREEN);
    pty.wait_for(OFFER);
    let file = pty.wait_for(".toml");

    let trace = Sandbox::empty()
        .command(&format!("run {file} --trace -"))
        .output();
    let trace = String::from_utf8(trace.unwrap().stdout).unwrap();
    assert!(trace.contains("broker kill 2"), "{trace}");
}

#[test]
fn the_last_run_outlives_one_without_commands_and_can_be_continued() {
    let home = new_home();
    let file = home.path().join("kdrill/last-run.toml");
    let kept = || fs::read_to_string(&file).unwrap();
    assert!(plain(&home, "ten-quiet-producers", "broker kill 2\n").contains(OFFER));
    assert!(!plain(&home, "full-buffer", "status\n").contains(OFFER));
    assert!(kept().contains("broker kill 2"));

    let copy = home.path().join("copy.toml");
    let lines = format!("broker kill 3\nsave {}\n", copy.display());
    plain(&home, file.to_str().unwrap(), &lines);
    for text in [kept(), fs::read_to_string(copy).unwrap()] {
        assert!(text.contains("broker kill 2") && text.contains("broker kill 3"));
        assert!(!text.contains("last-run"), "{text}");
    }
}

#[test]
fn the_last_run_has_no_value_that_turns_out_to_be_secret() {
    let home = new_home();
    let lines = format!(
        "broker kill 2\nP={SECRET}-x9\nkafka-configs.sh --alter --entity-type clients \
         --entity-name $P --add-config producer_byte_rate=1000\nexport KAFKA_PASSWORD=$P\n"
    );
    let printed = plain(&home, "ten-quiet-producers", &lines);
    let kept = fs::read_to_string(home.path().join("kdrill/last-run.toml")).expect(&printed);
    assert!(kept.contains("producer_byte_rate"), "{kept}");
    assert!(!kept.contains(SECRET), "{kept}");
}

#[test]
fn save_refuses_the_name_of_a_format_that_it_does_not_write() {
    let home = new_home();
    for name in ["x.pdf", "x.txt", "x.jpg"] {
        let file = home.path().join(name);
        let printed = plain(&home, "full-buffer", &format!("save {}\n", file.display()));
        assert!(printed.contains("supported extensions: toml"), "{printed}");
        assert!(!file.exists());
    }
}

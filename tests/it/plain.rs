//! Tests plain mode, which prints a run as one line per change instead of a dashboard.

use std::process::Command;

fn plain(words: &str) -> (Option<i32>, String) {
    let output = Command::new(env!("CARGO_BIN_EXE_kdrill"))
        .args(words.split(' '))
        .args(["--plain", "--config", "/dev/null"])
        .output()
        .expect("it runs");
    (
        output.status.code(),
        String::from_utf8_lossy(&output.stdout).into_owned(),
    )
}

#[test]
fn every_change_is_a_line() {
    let (code, lines) = plain("zombie");
    assert_eq!(code, Some(0));
    insta::assert_snapshot!(lines);
}

#[test]
fn the_lines_are_the_same_at_every_speed() {
    assert_eq!(plain("zombie --speed 64"), plain("zombie"));
}

#[test]
fn an_expectation_that_fails_is_told_by_the_exit_code() {
    assert_eq!(
        plain("full-buffer --until 9s --set producer.trips.config.buffer.memory=1000000").0,
        Some(1)
    );
}

#[test]
fn a_blind_rehearsal_keeps_its_secret_until_the_debrief() {
    let (_, lines) = plain("tests/fixtures/incidents/slow-acks.toml");
    let (before, after) = lines.split_once("Lost").expect("a debrief");
    assert!(
        before.contains("alert OrdersWait is firing") && !before.contains("disk"),
        "{before}"
    );
    assert!(after.contains("disk"));
}

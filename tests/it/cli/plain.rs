//! Tests plain mode, which prints a run as one line per change instead of a dashboard.

use std::process::Command;

use kdrill::os::home::State;
use kdrill::session::{Memory, Session};
use kdrill::tui::frontend::launch::Launch;
use kdrill::tui::state::settings::Settings;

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
fn plain_mode_prints_a_line_for_each_state_change() {
    let (code, lines) = plain("zombie");
    assert_eq!(code, Some(0));
    insta::assert_snapshot!(lines);
}

#[test]
fn the_lines_are_the_same_at_every_speed() {
    assert_eq!(plain("zombie --speed 64"), plain("zombie"));
}

#[test]
fn a_failed_expectation_exits_with_code_1() {
    assert_eq!(
        plain("full-buffer --until 9s --set producer.trips.config.buffer.memory=1000000").0,
        Some(1)
    );
}

#[test]
fn a_blind_rehearsal_hides_the_cause_until_the_debrief() {
    let (_, lines) = plain("tests/fixtures/incidents/slow-acks.toml");
    let (before, after) = lines.split_once("Lost").expect("a debrief");
    assert!(
        before.contains("alert OrdersWait is firing") && !before.contains("disk"),
        "{before}"
    );
    assert!(after.contains("disk"));
}

#[test]
fn a_function_with_the_name_of_a_prompt_word_gets_its_arguments_and_shows_its_error() {
    let input = "status() { echo status of $1; }\nstatus kafka-2\n\
                 check() { kafka-topics.sh --describe --topic nope; }\ncheck\nnext\nquit\n";
    let (keys, keyboard) = std::sync::mpsc::channel();
    input
        .lines()
        .for_each(|line| keys.send(line.to_owned()).unwrap());
    let state = State::open(None);
    let options = Launch::new(Settings::default(), &|_| Err(String::new()), &state);
    let session = Session::open(crate::support::embedded("zombie"), Memory::Snapshots);
    let mut screen = Vec::new();
    kdrill::tui::frontend::plain::print(session, &options, Some(&keyboard), &mut screen).unwrap();
    let screen = String::from_utf8(screen).unwrap();
    assert!(screen.contains("status of kafka-2"), "{screen}");
    assert!(screen.contains("Topic 'nope' does not exist"), "{screen}");
    // Only `next`, which the user has not defined, is refused.
    assert_eq!(screen.matches("only a lesson has this command").count(), 1);
}

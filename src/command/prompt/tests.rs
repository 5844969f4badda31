//! Tests of the prompt's grammar: modes, hints, and the boundary with the shell.

use super::table::{Line, RehearsalCommand, RunbookCommand, SessionCommand, WORDS};
use super::{Mode, explain, parse, parse_session_command, reference};
use crate::command::{self, Names, Problem};
use crate::sim::time::SimSpan;

const ALL: [Mode; 4] = [Mode::Rehearsal, Mode::Lesson, Mode::Console, Mode::Plain];

fn cluster() -> Names {
    Names::for_tests(&["trips"], &[1], &[("events", 1)])
}

/// The error that the user sees if the shell rejects `line`.
fn rejected(line: &str, active: &[Mode]) -> Problem {
    let problem = Problem::on_line("from the shell", line);
    explain(problem, line, &cluster(), active)
}

#[test]
fn every_word_is_unique_and_is_in_the_help_of_its_modes() {
    let verbs = command::complete("", 0, &cluster());
    for word in WORDS {
        let name = word.name();
        assert_eq!(WORDS.iter().filter(|it| it.name() == name).count(), 1);
        assert!(
            verbs.iter().all(|it| it.text != name),
            "{name} hides a fault"
        );
        assert!(!word.help.is_empty(), "{name}");
        let listed = reference(word.modes.first().copied());
        assert!(listed.contains(&(word.usage, word.help)), "{name}");
    }
}

#[test]
fn a_command_of_another_mode_goes_to_the_shell_and_its_error_names_the_mode() {
    let names = cluster();
    assert_eq!(
        parse("hint", &names, &[Mode::Lesson]),
        Line::Rehearsal(RehearsalCommand::Hint)
    );
    assert_eq!(parse("hint", &names, &[Mode::Plain]), Line::Shell);
    assert_eq!(
        rejected("hint", &[]).message,
        "only a rehearsal or a lesson has this command"
    );
    let refused = parse_session_command("diagnose quota", &names, &[]).unwrap();
    assert_eq!(
        refused.unwrap_err().message,
        "only a rehearsal has this command"
    );
}

#[test]
fn only_a_word_of_an_active_mode_is_suggested() {
    assert_eq!(rejected("hnit", &ALL).hint.unwrap(), "did you mean `hint`?");
    assert_ne!(
        rejected("hnit", &[]).hint.as_deref(),
        Some("did you mean `hint`?")
    );
    let alone = rejected("hint; hint", &ALL).hint;
    assert_eq!(alone.unwrap(), "`hint` must be alone on its line");
    // The word is right, so the hint of its own error stays.
    assert_eq!(rejected("logs nowhere", &[]).hint, None);
}

#[test]
fn a_session_command_with_shell_syntax_is_passed_to_the_shell() {
    let names = cluster();
    let wait = SessionCommand::Wait(SimSpan::from_seconds(5));
    assert_eq!(parse("wait 5s", &names, &[]), Line::Session(wait));
    for input in [
        "wait $T",
        "wait 5s && logs",
        "clear; logs",
        "clear && logs",
        "goto 1s\nlogs",
    ] {
        assert_eq!(parse(input, &names, &ALL), Line::Shell, "{input}");
    }
}

#[test]
fn invalid_arguments_are_errors() {
    let names = cluster();
    assert_eq!(
        parse("runbook tick 12", &names, &[]),
        Line::Runbook(RunbookCommand::Tick(Some(12)))
    );
    for input in [
        "runbook tick x",
        "runbook run 1 2",
        "give-up now",
        "what-if",
        "what-if nobody linger.ms=5",
        "what-if trips",
        "what-if 'linger.ms=5",
    ] {
        assert!(
            matches!(parse(input, &names, &ALL), Line::Invalid(_)),
            "{input}"
        );
    }
}

//! Tests that a shell block runs or is refused as a whole: at the prompt, in a runbook and in a
//! rehearsal script.

use kdrill::rehearsal::script;
use kdrill::session::Session;

use super::Shell;
use super::markdown::{outcomes, play};

const STOP: &str = "broker stop 1";

fn nested(depth: usize, body: &str) -> String {
    let start = "if true; then\n".repeat(depth);
    let end = "\nfi".repeat(depth);
    format!("{start}{body}{end}")
}

/// Blocks that would stop a broker before and after the line that is at fault, with their errors.
fn refused() -> Vec<(String, &'static str)> {
    let faults = [
        (nested(24, ":"), "nested too deeply"),
        (":\n".repeat(500), "too long"),
        ("echo step (1) done".to_owned(), "syntax error"),
        ("echo a | | cat".to_owned(), "syntax error"),
        ("echo 99999999999>f".to_owned(), "file descriptor"),
        ("case a in\ndone) : ;;\nfi) : ;;\nesac".to_owned(), "`case`"),
        ("(( i << 1 ))".to_owned(), "not supported"),
        ("echo ${X%%a}".to_owned(), "not supported"),
        ("echo \"$(echo $$)\"".to_owned(), "not supported"),
        ("echo $((i++))".to_owned(), "supports integers"),
        ("X+=1".to_owned(), "not supported"),
        ("echo a 3> f".to_owned(), "not supported"),
        ("[[ a =~ b ]]".to_owned(), "not supported"),
        ("cat <<EOF\nfi\n${#X}\nEOF".to_owned(), "not supported"),
    ];
    let frames = [
        ("if true; then", "fi"),
        ("for i in 1\ndo", "done"),
        ("set -e; while true; do", "break; done"),
        ("[ a ] && {", "}"),
        ("f() {", "}; f"),
    ];
    let blocks = frames.iter().flat_map(|(start, end)| {
        let block = move |fault| format!("{start}\n{STOP}\n{fault}\n{STOP}\n{end}");
        faults
            .iter()
            .map(move |(fault, error)| (block(fault), *error))
    });
    blocks.collect()
}

#[test]
fn nesting_limits_count_depth_not_the_number_of_keywords() {
    let row = "if [ ! -f a ]; then echo \"$(echo ${X:-a})\"; fi\n".repeat(100);
    let words = format!("echo \"{}\"", "$(echo a)".repeat(20));
    Shell::new()
        .prints(&nested(1, &row), &"a\n".repeat(100))
        .prints(&nested(24, "echo if for while {"), "if for while {\n")
        .prints(&words, &format!("{}\n", "a".repeat(20)))
        .prints("f() { echo $# $0; }; f a b", "2 bash\n");
}

#[test]
fn no_line_of_a_refused_block_runs_at_the_prompt() {
    let mut shell = Shell::new();
    for (block, error) in refused() {
        let (open, _) = block.rsplit_once('\n').expect("several lines");
        assert!(Session::is_incomplete(open), "{open}");
        assert!(!Session::is_incomplete(&block), "{block}");
        shell.fails(&block, error);
        assert!(shell.journal().is_empty(), "{block}");
    }
}

#[test]
fn no_line_of_a_refused_block_runs_in_a_runbook() {
    let blocks: Vec<_> = refused().into_iter().map(|it| it.0).collect();
    for language in ["sh", ""] {
        let text = format!("```{language}\n{}\necho after\n```\n", blocks.join("\n"));
        let found = outcomes(&play(&text, 1));
        let (last, refusals) = found.split_last().expect("commands");
        assert_eq!(refusals.len(), blocks.len());
        assert!(
            refusals
                .iter()
                .all(|it| it.1 != "worked" && it.2.is_empty())
        );
        assert_eq!(*last, (last.0, "worked".into(), "after\n".into()));
    }
}

#[test]
fn a_block_with_a_missing_or_mistyped_end_or_start_is_refused() {
    for block in [
        "if false; then\necho 1\necho 2",
        "If false; then\necho 1\nfi",
        "for i in 1; do\nif false; then\necho 1\ndone",
        "if false; then\n:\nfi\necho 1\nfi",
        "echo 1\ndone",
        "cat <<EOF\n  EOF\necho 1",
    ] {
        let found = outcomes(&play(&format!("```sh\n{block}\n```\n"), 1));
        assert_eq!(found, [(2, "failed".into(), String::new())], "{block}");
    }
}

#[test]
fn a_block_keeps_its_condition_in_every_style_of_code() {
    for block in [
        "```\nif [ a = b ]\nthen\n  echo 1\nfi\n```",
        "```\nwhile false\ndo\n  echo 1\ndone\n```",
        "```\nundo() {\n  echo 1\n}\n```",
        "```\nfunction undo\n{\n  echo 1\n}\n```",
        "```\ntrue || (\n  echo 1\n)\n```",
        "```\n{\n  echo 1\n} > f\n```",
        "```\n: <<'END'\necho 1\nEND\n```",
        "```console\n> if false; then\n> echo 1\n> fi\n```",
    ] {
        let found = outcomes(&play(block, 0));
        assert_eq!(found, [(2, "worked".into(), String::new())], "{block}");
    }
}

#[test]
fn a_rehearsal_script_ends_at_a_block_that_it_spreads_over_lines() {
    let text = format!("at 40s if false; then\nat 40s {STOP}\nat 40s fi\n");
    let mut shell = Shell::new();
    let lines = script::parse(&text).unwrap();
    let problem = shell.0.play(&lines).unwrap_err();
    assert_eq!((problem.line, shell.0.journal().len()), (1, 0));
}

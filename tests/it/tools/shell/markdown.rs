//! Tests reading runbooks in Markdown as wikis export it, and at the size limit.

use crate::support::sandbox::{Printed, Sandbox};

/// Plays Markdown on a healthy cluster.
#[track_caller]
pub(super) fn play(markdown: &str, code: i32) -> Printed {
    let sandbox = Sandbox::of("runbook");
    sandbox.write("r.md", markdown);
    sandbox.run(
        "runbook r.md base.toml --at 1s --pause 0s --format json",
        code,
    )
}

/// The line, status and output of each command.
pub(super) fn outcomes(printed: &Printed) -> Vec<(u64, String, String)> {
    let report = printed.json();
    let lines = report["lines"].as_array().expect("a list").iter();
    let outcome = |it: &serde_json::Value| {
        let text = |key| it[key].as_str().expect("a string").to_owned();
        let line = it["line"].as_u64().expect("a number");
        (line, text("status"), text("output"))
    };
    lines.map(outcome).collect()
}

#[test]
fn commands_outside_code_are_named_in_warnings() {
    let text = "1. Find the group:\n\n  kafka-consumer-groups.sh --describe --all-groups\n\n\
        2. Look at its pods:\n   kubectl get pods -l app=cache\n3. Then: docker ps\n\n\
        > $ df\n\nThe broker's\nlogs are rotated, and\nkubectl shows them.\n\n\
        <!-- kdrill: skip -->\nkubectl get pods\n\nRun `echo a`.\n";
    let printed = play(text, 0);
    let warning = |line| {
        format!(
            "warning: r.md: line {line} looks like a command, but is not played; \
             put it in a code block\n"
        )
    };
    assert_eq!(printed.err, [3, 6, 7, 9].map(warning).concat());
    assert_eq!(outcomes(&printed), [(18, "worked".into(), "a\n".into())]);
}

#[test]
fn no_break_spaces_are_spaces_in_all_code_and_in_warnings() {
    let text = "Run `echo\u{a0}c\u{202f}d`.\n\n```sh\u{a0}\n\u{200b}echo\u{2007}a b\n```\n\n\
        <pre>echo&nbsp;a b</pre>\n\nDo\u{a0}not\u{a0}run `echo\u{a0}c`.\n";
    let worked = |line, text| (line, "worked".to_owned(), format!("{text}\n"));
    let skipped = (9, "skipped".to_owned(), String::new());
    assert_eq!(
        outcomes(&play(text, 0)),
        [
            worked(1, "c d"),
            worked(4, "a b"),
            worked(7, "a b"),
            skipped
        ]
    );
}

#[test]
fn a_heading_may_have_a_no_break_space() {
    let report = play("##\u{a0}Check\n\nRun `echo a`.\n", 0).json();
    assert_eq!(report["lines"][0]["section"], "Check");
}

#[test]
fn no_line_of_a_saved_file_is_played() {
    let text = "Save as `a.json`:\n```json\nEOF\necho 1\n```\n```sh\ncat a.json\n```\n";
    let found = outcomes(&play(text, 0));
    assert_eq!([&found[0].2, &found[1].2], ["", "EOF\necho 1\n"]);
}

/// A reader with a quadratic step would not finish these.
#[test]
fn large_runbooks_are_read_or_refused() {
    let holes: Vec<_> = (0..100_000).map(|it| format!("<a{it}>")).collect();
    play(&format!("```sh\necho {}\n```\n", holes.join(" ")), 3).has("too long");
    play(
        &format!("<div>\n{}", "<pre>echo a</pre>\n".repeat(50_000)),
        2,
    )
    .has("too many");
    let inline = "`echo a` ".repeat(20_000);
    let block = "echo b\n".repeat(20_000);
    play(&format!("{inline}\n```sh\n{block}```\n"), 2).has("too many");
    play(
        &format!("```sh\nif a; then\n{}```\n", "echo b\n".repeat(100_000)),
        3,
    )
    .has("too long");
}

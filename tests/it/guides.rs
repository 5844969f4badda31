//! The examples in the guides behave as documented.

use kdrill::headless::rehearse::play;
use kdrill::rehearsal::{Mode, Verdict};
use kdrill::session::Memory;

use crate::docs::{code_blocks, run_commands};
use crate::sandbox::Sandbox;
use crate::support::{open_text, written};

/// Saves and runs each TOML block that starts with `# NAME.toml`, then runs the page's commands.
#[test]
fn the_authoring_examples_pass() {
    let sandbox = Sandbox::of("import");
    for page in ["docs/writing-scenarios.md", "docs/expectations.md"] {
        for block in code_blocks(page, "toml") {
            let first_line = block.lines().next().unwrap();
            if let Some(name) = first_line.strip_prefix("# ") {
                sandbox.write(name, &block);
                sandbox.run(&format!("run {name} --headless"), 0);
            }
        }
        run_commands(page, &sandbox);
    }
}

#[test]
fn the_lint_and_diff_examples_work() {
    for page in ["docs/lint.md", "docs/diff.md"] {
        run_commands(page, &Sandbox::of("import"));
    }
}

#[test]
fn only_its_solution_wins_the_example_rehearsal() {
    let text = &code_blocks("docs/game-masters.md", "toml")[0];
    let plan = written(text).plan.clone().unwrap();
    let wins = |script| {
        let mut session = open_text(text, Memory::ForwardsOnly);
        session.set_mode(Mode::Operator);
        play(&mut session, script).unwrap();
        matches!(session.verdict(), Verdict::Won { .. })
    };
    assert_eq!(
        [&plan.solution[..], &plan.trap, &[]].map(wins),
        [true, false, false]
    );
}

#[test]
fn the_team_example_gives_the_debrief_that_it_shows() {
    let (page, sandbox) = (
        "docs/team-example.md",
        Sandbox::of("../../docs/team-example"),
    );
    run_commands(page, &sandbox);
    let debrief = sandbox.read("debrief.md");
    assert!(
        debrief.starts_with(&code_blocks(page, "markdown")[0]),
        "{debrief}"
    );
    assert!(debrief.contains("Alert BookingsUnderReplicated: fired"));
}

#[test]
fn the_imported_team_example_passes_in_another_folder() {
    let (page, first) = (
        "docs/team-example.md",
        Sandbox::of("../../docs/team-example"),
    );
    let blocks = code_blocks(page, "sh");
    let command = |index: usize| blocks[index].trim().trim_start_matches("kdrill ");
    first.run(command(0), 0);
    let second = Sandbox::of("../../docs/team-example");
    second.write("ours.toml", first.read("ours.toml"));
    drop(first);
    second.run(command(1), 0);
}

#[test]
fn the_library_example_is_the_crate_doctest() {
    let doctest = include_str!("../../src/lib.rs");
    for line in code_blocks("docs/library.md", "rust")[0].lines() {
        assert!(doctest.contains(line), "not in the doctest: {line}");
    }
}

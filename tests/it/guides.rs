//! The guides' examples do what the guides say.

use std::sync::Arc;

use kdrill::headless::rehearse::play;
use kdrill::rehearsal::Verdict;
use kdrill::scenario::Scenario;
use kdrill::session::Session;

use crate::support::{assert_kept, run_to_end, written};

/// The TOML examples of a guide that are whole scenarios.
fn examples(guide: &str) -> Vec<Arc<Scenario>> {
    let path = format!("{}/docs/{guide}", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(path).expect("the guide");
    let blocks = text
        .split("```")
        .filter_map(|block| block.strip_prefix("toml"));
    let whole: Vec<_> = blocks
        .filter(|block| block.contains("[scenario]"))
        .map(written)
        .collect();
    assert!(!whole.is_empty(), "{guide} has no example");
    whole
}

#[test]
fn the_scenarios_for_writers_hold() {
    for scenario in examples("writing-scenarios.md") {
        assert_kept(&run_to_end(scenario));
    }
}

#[test]
fn the_rehearsal_for_game_masters_is_won_by_its_solution_only() {
    for scenario in examples("game-masters.md") {
        let plan = scenario.plan.as_ref().unwrap();
        let wins = |script| {
            let mut session = Session::new(Arc::clone(&scenario));
            play(&mut session, script).unwrap();
            matches!(session.verdict(), Verdict::Won { .. })
        };
        assert_eq!(
            [&plan.solution[..], &plan.trap, &[]].map(wins),
            [true, false, false]
        );
    }
}

#[test]
fn the_page_of_scenarios_has_the_question_of_each() {
    let mut lines = vec!["# Scenarios\n\n`kdrill NAME` runs one, and `kdrill show NAME` prints its file. `KDRILL_UPDATE=1 cargo test --test it guides` writes this page.".to_owned()];
    for entries in
        kdrill::scenario::library::list().chunk_by(|one, next| one.category == next.category)
    {
        lines.push(format!("\n## {}\n\n| scenario | the question that it answers | level | length |\n|---|---|---|--:|", entries[0].category));
        for entry in entries {
            let (name, scenario) = (&entry.name, crate::support::embedded(&entry.name));
            let level = entry.level.expect("every scenario has a level").word();
            lines.push(format!(
                "| `{name}` | {} | {level} | {} s |",
                scenario.asks(),
                entry.duration.as_seconds()
            ));
        }
    }
    let (path, page) = (
        concat!(env!("CARGO_MANIFEST_DIR"), "/docs/scenarios.md"),
        lines.join("\n") + "\n",
    );
    if std::env::var_os("KDRILL_UPDATE").is_some() {
        std::fs::write(path, &page).unwrap();
    }
    assert_eq!(std::fs::read_to_string(path).unwrap(), page);
}

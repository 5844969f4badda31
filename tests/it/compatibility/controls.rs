//! Backward compatibility tests for the files of release 6b03603b: a key script with direct
//! controls, a session saved after an undo, and an attempt at a game with a twist.

use std::collections::BTreeSet;

use super::{CONTROLS, fields, json};
use crate::support::sandbox::Sandbox;

#[test]
fn a_key_script_reaches_its_digest_only_with_its_direct_controls() {
    let sandbox = Sandbox::of(CONTROLS);
    let script = sandbox.read("demo.keys");
    let first = script.lines().next().unwrap();
    let command = first.strip_prefix("# kdrill ").unwrap();
    assert_eq!(sandbox.run(command, 0).err, "wrote demo.cast\n");

    sandbox.write("demo.keys", script.replace(" direct-controls", ""));
    sandbox.run(command, 0).has("the recorded run differs");
}

#[test]
fn a_saved_session_has_its_timeline_and_the_commands_that_were_not_undone() {
    let sandbox = Sandbox::of(CONTROLS);
    let typed = "shop.toml --set \"timeline=[{at='5s',do='broker kill 1 --for 10s'},\
                 {at='8s',do='deploy shop linger.ms=20'},{at='20s',do='rate shop 100'},\
                 {at='22.5s',do='link cut shop 3 --for 2s'}]\"";
    let [saved, typed] = ["saved.toml", typed].map(|scenario| {
        let line = format!("run {scenario} --format json --replay-budget 0");
        sandbox.run(&line, 1).json()
    });
    assert_eq!(saved["digest"], typed["digest"]);
}

#[test]
fn a_json_report_keeps_its_fields() {
    let [mut released, mut current] = [BTreeSet::new(), BTreeSet::new()];
    fields("run", &json(CONTROLS, "report.json"), &mut released);
    // The best fix leaves out the deploy, and so its `targets` are empty. Without the deploy, it is
    // a setting.
    for set in [
        "",
        "--set \"timeline=[{at='5s',do='broker kill 1 --for 10s'}]\"",
    ] {
        let line = format!("run shop.toml --format json {set}");
        let report = Sandbox::of(CONTROLS).run(&line, 1).json();
        assert!(report["problems"][0]["fix"]["targets"].is_array());
        fields("run", &report, &mut current);
    }
    let missing: Vec<_> = released.difference(&current).collect();
    assert!(missing.is_empty(), "{missing:#?}");
}

#[test]
fn a_won_game_keeps_its_twist_verdict_and_score() {
    let played = &json(CONTROLS, "rehearsals.json")[0];
    let line = "rehearse slow-acks --variant 4 --twist team-away --script last-attempt.txt \
                --mode operator --format json";
    let replayed = Sandbox::of(CONTROLS).run(line, 0).json();
    for key in ["scenario", "seed", "verdict", "score"] {
        assert_eq!(replayed[key], played[key], "{key}");
    }
    assert_eq!(replayed["twist"]["name"], played["twist"]);
}

#[test]
fn progress_and_results_files_are_read_whole() {
    super::twists::check_progress(CONTROLS);
    super::twists::check_results(CONTROLS, "0.8.0");

    let sandbox = Sandbox::of(CONTROLS);
    let search = sandbox.run("merge search.jsonl --format csv", 0);
    assert_eq!(search.out, sandbox.read("search.csv"));
}

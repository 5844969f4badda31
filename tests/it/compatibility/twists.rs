//! Backward compatibility tests for the files of release 66cfac8c: end-card fixes, games with a
//! twist, results files of version 0.4.0 and the fault suite.

use super::{TWISTS, check_games, json};
use crate::support::sandbox::{Sandbox, fixtures};
use crate::support::tier::Tier;

#[test]
fn a_session_saved_after_an_end_card_fix_keeps_the_fix() {
    let sandbox = Sandbox::of(TWISTS);
    // The lesson expects a loss, which the fix prevents, so its expectations fail.
    let saved = sandbox.run("run saved.toml --format json --replay-budget 0", 1);
    let fixed = "run acks-1-loss --set producer.trips.config.acks=all";
    let fixed = sandbox.run(&format!("{fixed} --format json --replay-budget 0"), 1);
    assert_eq!(saved.json()["digest"], fixed.json()["digest"]);
    assert_eq!(saved.json()["totals"]["records_lost_acknowledged"], 0);
}

#[test]
fn progress_with_a_finished_scenario_is_read_without_a_warning() {
    check_progress(TWISTS);
}

pub fn check_progress(folder: &str) {
    let sandbox = Sandbox::of(folder);
    std::fs::create_dir(sandbox.path("kdrill")).expect("a new folder");
    sandbox.write("kdrill/learn.json", sandbox.read("learn.json"));
    assert_eq!(sandbox.run("learn --list", 0).err, "");
    assert_eq!(
        sandbox.read("kdrill/learn.json"),
        sandbox.read("learn.json")
    );
}

#[test]
fn a_saved_attempt_at_a_game_keeps_its_twist_verdict_and_score() {
    let played = &json(TWISTS, "rehearsals.json")[0];
    let line = "rehearse failed-invoices --variant 1 --twist already-fixed \
                --script last-attempt.txt --mode operator --format json";
    let replayed = Sandbox::of(TWISTS).run(line, 0).json();
    for key in ["scenario", "seed", "verdict", "score"] {
        assert_eq!(replayed[key], played[key], "{key}");
    }
    assert_eq!(replayed["twist"]["name"], played["twist"]);
}

#[test]
fn the_first_game_keeps_its_victims_verdict_and_score() {
    check_games(TWISTS, "twist-scripts.toml", 9, Tier::Sample);
}

#[test]
fn results_files_give_their_reports_and_resume_with_a_note() {
    check_results(TWISTS, "0.4.0");
}

pub fn check_results(folder: &str, version: &str) {
    let sandbox = Sandbox::of(folder);
    let report = sandbox.read("sweep.csv");
    assert_eq!(sandbox.run("merge sweep.jsonl --format csv", 0).out, report);
    // Its three lines have 510 + 420 + 180 records.
    sandbox
        .run("merge swarm.jsonl", 0)
        .has("3 runs, seeds 1 to 3: 1110 records, 0 failures");

    let results = sandbox.read("sweep.jsonl");
    let header_and_two_runs: String = results.split_inclusive('\n').take(3).collect();
    sandbox.write("r", &header_and_two_runs);
    let sweep = format!("{} --results r --format csv", super::results::SWEEP);
    let resumed = sandbox.run(&sweep, 0).has("2 runs are already");
    assert_eq!(resumed.has(&format!("and {version}")).out, report);
    assert!(sandbox.read("r").starts_with(&header_and_two_runs));
}

#[test]
fn suite_faults_with_each_placeholder_are_valid() {
    let sandbox = Sandbox::empty();
    let files = std::fs::read_dir(fixtures(TWISTS).join("faults")).unwrap();
    let files: Vec<_> = files.map(|file| file.unwrap().path()).collect();
    assert_eq!(files.len(), 5);
    for file in files {
        sandbox.write("fault.toml", std::fs::read(file).unwrap());
        sandbox.run("check fault.toml", 0).has("checked as a fault");
    }
}

#[cfg(unix)]
#[test]
fn a_suite_fault_runs_and_the_report_keeps_its_fields() {
    use std::collections::BTreeSet;

    use serde_json::Value;

    use crate::serve::suite::{produce, suite};

    let sandbox = Sandbox::of(TWISTS);
    let options = "--fault policy.toml --only policy,lost-acknowledgement,fencing --format json";
    // Like the released run's application, this one exits with 1 if a send failed.
    let application = |bootstrap: &str| format!("[ {} = 9 ]", produce(bootstrap, -1));
    let (code, report) = suite(&sandbox, options, application);
    assert_eq!(code, 1, "{report}");
    let current: Value = serde_json::from_str(&report).unwrap();
    let released = json(TWISTS, "suite.json");
    for index in 0..3 {
        for key in ["name", "title", "verdict", "exit_code"] {
            let found = &current["faults"][index][key];
            assert_eq!(*found, released["faults"][index][key], "{report}");
        }
    }

    let [released, current] = [released, current].map(|report| {
        let mut found = BTreeSet::new();
        super::fields("suite", &report, &mut found);
        found
    });
    let missing: Vec<_> = released.difference(&current).collect();
    assert!(missing.is_empty(), "{missing:#?}");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "eight games"]
    fn the_other_games_keep_their_victims_verdicts_and_scores() {
        check_games(TWISTS, "twist-scripts.toml", 9, Tier::Rest);
    }
}

//! Backward compatibility tests for the files of release 93028dec: a scenario with limits and no
//! title, its reports, and sweep results with the summary's columns.

use std::collections::BTreeSet;

use super::{LIMITS, fields, json};
use crate::support::sandbox::Sandbox;

/// The command that wrote the fixture `summary.jsonl`.
const SWEEP: &str = "sweep limits.toml --vary broker.session.timeout.ms=3000,9000 --seeds 2";

#[test]
fn a_scenario_without_a_title_keeps_the_verdicts_of_its_four_limits() {
    let released = json(LIMITS, "report.json");
    let line = "run limits.toml --format json --replay-budget 0";
    let current = Sandbox::of(LIMITS).run(line, 1).json();
    assert_eq!(current["title"], released["title"]);
    for index in 0..4 {
        for key in ["name", "held"] {
            let found = &current["expectations"][index][key];
            assert_eq!(*found, released["expectations"][index][key], "{index}");
        }
    }
}

#[test]
fn a_json_report_keeps_its_fields() {
    let current = Sandbox::of(LIMITS).run("run limits.toml --format json", 1);
    let [released, current] = [json(LIMITS, "report.json"), current.json()].map(|report| {
        let mut found = BTreeSet::new();
        fields("run", &report, &mut found);
        found
    });
    let missing: Vec<_> = released.difference(&current).collect();
    assert!(missing.is_empty(), "{missing:#?}");
}

/// The headings of a text report, and its row and column labels as `heading/label`.
fn labels(report: &str) -> BTreeSet<String> {
    let is_word = |cell: &str| cell.starts_with(|it: char| it.is_ascii_alphabetic());
    let mut found = BTreeSet::new();
    let mut heading = "";
    // The first line has the scenario's name and title.
    for line in report.lines().skip(1) {
        let row = line.trim_start_matches([' ', '✓', '✗', '▲', '?']);
        let indent = line.chars().count() - row.chars().count();
        let cells = row.split("  ").map(str::trim);
        let cells: Vec<_> = cells.filter(|it| !it.is_empty()).collect();
        // A deeply indented line with one cell continues a sentence.
        if !is_word(row) || (indent > 4 && cells.len() == 1) {
            continue;
        }
        if indent == 0 {
            heading = row.split([':', ',']).next().unwrap_or(row);
            found.insert(heading.to_owned());
        } else if cells.len() > 1 && cells.iter().all(|it| is_word(it) && it.len() < 10) {
            found.extend(cells.iter().map(|column| format!("{heading}/{column}")));
        } else {
            // A colon, a number or a sparkline starts the row's values.
            let is_value = |it: char| it == ':' || it.is_ascii_digit() || !it.is_ascii();
            let label = cells[0].split(is_value).next().unwrap_or_default();
            found.insert(format!("{heading}/{}", label.trim_end()));
        }
    }
    found
}

#[test]
fn a_piped_report_keeps_its_headings_and_row_labels() {
    let sandbox = Sandbox::of(LIMITS);
    let released = labels(&sandbox.read("report.txt"));
    for label in ["/Transactions", "/Try it", "Events", "Records/failed"] {
        assert!(released.contains(label), "{label}: {released:#?}");
    }
    let report = sandbox.run("run limits.toml", 1).out;
    let current = labels(&report);
    let missing: Vec<_> = released.difference(&current).collect();
    assert!(missing.is_empty(), "{missing:#?} in\n{report}");
}

#[test]
fn a_sweep_keeps_the_columns_of_the_summary_and_resumes() {
    let sandbox = Sandbox::of(LIMITS);
    let released = sandbox.read("summary.csv");
    let merged = sandbox.run("merge summary.jsonl --format csv", 0).out;
    assert_eq!(merged, released);

    let results = sandbox.read("summary.jsonl");
    let header_and_three_runs: String = results.split_inclusive('\n').take(4).collect();
    sandbox.write("r", &header_and_three_runs);
    let resumed = sandbox.run(&format!("{SWEEP} --results r --format csv"), 0);
    let resumed = resumed.has("3 runs are already").has("and 0.7.0").out;
    // The new run belongs to the last row, whose values may change with the model.
    assert_eq!(resumed.lines().count(), 3, "{resumed}");
    assert!(resumed.lines().take(2).eq(released.lines().take(2)));
    assert!(sandbox.read("r").starts_with(&header_and_three_runs));
}

#[test]
fn a_saved_session_keeps_its_limits_what_if_and_typed_command() {
    let sandbox = Sandbox::of(LIMITS);
    let typed = "limits.toml --set linger.ms=20 --set \"timeline=[\
                 {at='5s',do='broker kill 1 --for 10s'},{at='20s',do='rate shop 100'}]\"";
    let [saved, typed] = ["saved.toml", typed].map(|scenario| {
        let line = format!("run {scenario} --format json --replay-budget 0");
        sandbox.run(&line, 1).json()
    });
    assert_eq!(saved["expectations"].as_array().map(Vec::len), Some(4));
    assert_eq!(saved["digest"], typed["digest"]);
}

#[test]
fn a_key_script_reaches_its_digest() {
    let sandbox = Sandbox::of(LIMITS);
    let script = sandbox.read("lesson.keys");
    let first = script.lines().next().unwrap();
    let command = first.strip_prefix("# kdrill ").unwrap();
    assert_eq!(sandbox.run(command, 0).err, "wrote lesson.cast\n");
}

#[test]
fn a_won_attempt_keeps_its_verdict_and_score() {
    let played = &json(LIMITS, "rehearsals.json")[0];
    let line = "rehearse slow-acks --variant 3 --script last-attempt.txt \
                --mode operator --format json";
    let replayed = Sandbox::of(LIMITS).run(line, 0).json();
    for key in ["scenario", "seed", "verdict", "score"] {
        assert_eq!(replayed[key], played[key], "{key}");
    }
}

#[test]
fn progress_and_results_files_are_read_whole() {
    super::twists::check_progress(LIMITS);
    super::twists::check_results(LIMITS, "0.7.0");

    let sandbox = Sandbox::of(LIMITS);
    let search = sandbox.run("merge search.jsonl --format csv", 0);
    assert_eq!(search.out, sandbox.read("search.csv"));
}

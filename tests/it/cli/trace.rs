//! Tests `--trace`, which writes a run's events as JSON lines, and its filters.

use std::fs;

use serde_json::{Value, json};

use crate::support::{complaint, embedded, kdrill_run, printed, run_to_end};

fn traced(words: &str) -> Vec<Value> {
    let text = printed(&format!("{words} --trace -"));
    let parsed = text.lines().map(serde_json::from_str);
    parsed.collect::<Result<_, _>>().expect("JSON in each line")
}

#[test]
fn the_trace_has_every_event_in_time_order() {
    let lines = traced("zombie");
    let facts = run_to_end(embedded("zombie")).insight().log().seen();
    assert_eq!(lines.len() as u64, facts);
    assert!(lines.is_sorted_by_key(|line| line["at_seconds"].as_f64()));
}

#[test]
fn trace_events_have_structured_fields_and_a_readable_message() {
    let kinds = "marker-written,batch-failed,command-applied,connected";
    let text = printed(&format!("zombie --trace - --trace-kind {kinds}"));
    insta::assert_snapshot!("zombie", text);
}

#[test]
fn trace_kind_selects_the_end_of_a_fault() {
    // The rack is killed at 10 s for 30 s.
    let lines = traced("rack-outage --until 41s --trace-kind fault-ended");
    assert_eq!(lines.len(), 1);
    assert_eq!(lines[0]["command"], "broker kill rack:a --for 30s");
    assert_eq!(lines[0]["at_seconds"], 40.0);
}

#[test]
fn tracing_changes_neither_digest_nor_report() {
    let folder = tempfile::tempdir().unwrap();
    let mut run = kdrill_run("zombie --format json --trace facts");
    let report = run.current_dir(&folder).output().unwrap().stdout;
    assert_eq!(report, printed("zombie --format json").as_bytes());
    let trace = fs::read_to_string(folder.path().join("facts")).unwrap();
    assert_eq!(trace, printed("zombie --trace -"));
}

#[test]
fn trace_entity_keeps_only_the_events_of_that_entity() {
    let lines = traced("full-buffer --until 1s --trace-entity broker.2");
    assert!(!lines.is_empty() && lines.iter().all(|line| line["broker"] == 2));
}

#[test]
fn trace_from_and_trace_to_are_inclusive() {
    let lines = traced("slow-acks --until 21s --trace-from 20s --trace-to 20s");
    assert_eq!(lines.len(), 1);
    assert_eq!(lines[0]["command"], "disk slow 3 300KiB/s");
}

#[test]
fn a_trace_that_is_cut_short_says_how_much_is_missing() {
    let omitted = traced("zombie").len() - 3;
    let last = json!({ "kind": "trace-limit-reached", "limit": 3, "omitted": omitted });
    assert_eq!(traced("zombie --trace-limit 3")[3..], [last]);
}

#[test]
fn a_filter_that_cannot_match_is_rejected_with_a_suggestion() {
    let said = |filter| complaint(&format!("full-buffer --trace - {filter}"));
    assert!(said("--trace-kind leader-change").contains("`leader-changed`?"));
    assert!(said("--trace-entity producer.trps").contains("`producer.trips`?"));
    assert!(said("--trace-entity trips").contains("`producer.trips`?"));
    assert!(said("--trace-from 2s --trace-to 1s").contains("swap them"));
}

#[test]
fn a_run_that_never_began_leaves_the_old_trace_alone() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("facts"), "old").unwrap();
    for words in [
        "nowhere --format json --trace facts",
        "zombie -o ./facts --trace facts",
    ] {
        kdrill_run(words).current_dir(&folder).output().unwrap();
        assert_eq!(fs::read(folder.path().join("facts")).unwrap(), b"old");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_full_disk_is_exit_code_4() {
    let output = kdrill_run("zombie --trace /dev/full").output().unwrap();
    assert_eq!(output.status.code(), Some(4));
}

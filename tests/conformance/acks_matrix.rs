//! Conformance of the built-in `acks-matrix`, played on real brokers with each client: what each
//! producer loses in each of the two faults.

use std::process::Command;

use serde_json::Value;

use crate::comparison::{Comparison, Tolerance, runs};
use crate::golden;

const PROBE: &str = "acks-matrix";
const MECHANISM: &str = "durability by acks setting";
const COUNT: Tolerance = Tolerance::Share(0.15, "as for played scenarios");
/// After the leader's crash, and before the isolation of its successor.
const BETWEEN_FAULTS: &str = "--until=44s";

pub fn compare() -> Vec<Comparison> {
    let golden = golden::of(PROBE);
    let mut comparisons = Vec::new();
    for client in ["java", "librdkafka"] {
        let prefix = format!("{client}/");
        let producers = golden
            .cases
            .keys()
            .filter_map(|it| it.strip_prefix(&prefix));
        let set = |name: &str| format!("--set=producer.{name}.client={client}");
        let mut flags: Vec<_> = producers.map(set).collect();
        let at_end = ledgers(&flags);
        flags.push(BETWEEN_FAULTS.to_owned());
        let after_crash = ledgers(&flags);
        for (name, ledger) in at_end.as_object().expect("an object") {
            let case = format!("{prefix}{name}");
            let real = &golden.cases[&case];
            comparisons.push(compare_cell(
                golden.path(&case),
                real,
                &after_crash[name],
                ledger,
            ));
        }
    }
    comparisons
}

/// The number lost in the crash depends on the phase of the followers' fetches, so it is only
/// compared with zero.
fn compare_cell(path: String, real: &Value, after_crash: &Value, at_end: &Value) -> Comparison {
    let count =
        |ledger: &Value, kind: &str| ledger[format!("records_{kind}")].as_f64().expect("a count");
    let lost = count(at_end, "lost_acknowledged");
    let in_crash = count(after_crash, "lost_acknowledged");
    let acknowledged = count(at_end, "acked_present") + count(at_end, "unconfirmed") + lost;
    let any = |records: f64| if records > 0.0 { "some" } else { "none" };
    let mut comparison = Comparison::new(path, MECHANISM);
    for run in runs(&real["acknowledged"]) {
        comparison = comparison.number("acknowledged", run, acknowledged, COUNT);
    }
    for run in runs(&real["lost_in_crash"]) {
        comparison = comparison.text("lost in the crash", any(run), any(in_crash));
    }
    for run in runs(&real["lost_with_tail"]) {
        comparison = comparison.number("lost with the log tail", run, lost - in_crash, COUNT);
    }
    comparison
}

/// By producer. The scenario's own expectations need not hold under these flags.
fn ledgers(flags: &[String]) -> Value {
    let output = Command::new(env!("CARGO_BIN_EXE_kdrill"))
        .args(["run", PROBE, "--format=json", "--replay-budget=0"])
        .args(flags)
        .output()
        .expect("it starts");
    let mut report: Value = serde_json::from_slice(&output.stdout).expect("a report");
    report["ledger"]["producers"].take()
}

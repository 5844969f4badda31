//! Conformance of the order of a log after one retry: with one request in flight, and for each
//! producer of the built-in `reorder-matrix`.

use std::fmt::Write;

use kdrill::sim::fact::Appended;
use serde_json::Value;

use crate::comparison::Comparison;
use crate::golden;
use crate::trace::{Trace, warm_up};

const MECHANISM: &str = "record order after a retry";
const MATRIX: &str = "reorder-matrix";
/// When A is sent.
const START_MS: u64 = 10_000;
const MOVE: &str = r#"kafka-reassign-partitions.sh --execute --reassignment-json-file '{"version":1,"partitions":[{"topic":"events","partition":0,"replicas":[2]}]}'"#;

pub fn compare() -> Vec<Comparison> {
    let golden = golden::of("retry-order");
    let mut logs = Vec::new();
    let matrix = Trace::of_built_in(MATRIX);
    for (index, producer) in matrix.simulation().config().producers.iter().enumerate() {
        let own = matrix
            .appended
            .iter()
            .filter(|it| it.producer.index() == index);
        logs.push((format!("{MATRIX}/{}", producer.name), letters(own)));
    }
    for (case, real) in &golden.cases {
        if !case.starts_with(MATRIX) {
            let trace = Trace::to_end("30s", &scenario(real));
            logs.push((case.clone(), letters(trace.appended.iter())));
        }
    }
    let compare_log = |(case, simulated): (String, String)| {
        let recorded = texts(&golden.cases[&case]["logs"]);
        let frequency = |log: &&str| recorded.iter().filter(|it| *it == log).count();
        let usual = recorded
            .iter()
            .copied()
            .max_by_key(frequency)
            .expect("a run");
        Comparison::new(golden.path(&case), MECHANISM).text(
            "the log of most runs",
            usual,
            simulated,
        )
    };
    logs.into_iter().map(compare_log).collect()
}

fn texts(list: &Value) -> Vec<&str> {
    let items = list.as_array().expect("a list");
    items.iter().filter_map(Value::as_str).collect()
}

/// The records after the warm-up record, as A, B and so on.
fn letters<'a>(batches: impl Iterator<Item = &'a Appended>) -> String {
    let ordinals =
        batches.flat_map(|it| it.first_ordinal..it.first_ordinal + u64::from(it.records));
    let letter = |ordinal: u64| char::from(b'A' + ordinal as u8 - 1).to_string();
    ordinals.skip(1).map(letter).collect::<Vec<_>>().join(" ")
}

fn scenario(real: &Value) -> String {
    let faults = texts(&real["faults"]);
    let replicas = if faults == ["below-min-isr"] {
        "1, 3"
    } else {
        "1"
    };
    let mut text = format!(
        "[cluster]\nbrokers = 3\n[[topic]]\nname = 'events'\nreplicas = [[{replicas}]]\n\
         [[producer]]\nname = 'app'\nclient = {}\n",
        real["client"]
    );
    for (key, value) in real["config"].as_object().expect("an object") {
        let _written = writeln!(text, "config.'{key}' = {value}");
    }
    text.push_str(&warm_up(0..1));
    for after in real["sends_ms"].as_array().expect("a list") {
        let at = START_MS + after.as_u64().expect("a time");
        let call = "produce events partition=0";
        let _written = writeln!(text, "[[producer.script]]\nat = '{at}ms'\ndo = '{call}'");
    }
    for (at, command) in timeline(&faults, real["rtt_ms"].as_u64().expect("a time")) {
        let _written = writeln!(
            text,
            "[[timeline]]\nat = '{at}ms'\ndo = {}",
            Value::from(command)
        );
    }
    text
}

/// The commands that do what the probe did, each with its time in milliseconds.
fn timeline(faults: &[&str], rtt_ms: u64) -> Vec<(u64, String)> {
    let before = START_MS - 2_000;
    let request_in_transit = START_MS + rtt_ms / 2 - 1;
    let response_in_transit = START_MS + rtt_ms * 3 / 4;
    let mut commands = vec![(before, format!("link delay app 1 {}ms", rtt_ms / 2))];
    let mut add = |at: u64, command: &str| commands.push((at, command.to_owned()));
    match faults[0] {
        "below-min-isr" => {
            add(before, "broker stop 3");
            add(before, "topic config events min.insync.replicas=2");
            add(
                response_in_transit,
                "topic config events min.insync.replicas=1",
            );
        }
        "leader-moved" => add(before, MOVE),
        "reset-request" => add(request_in_transit, "link reset app 1"),
        "reset-response" => add(response_in_transit, "link reset app 1"),
        "swallow" => add(before, "responses swallow 1"),
        error => {
            let count = faults.len();
            add(
                before,
                &format!("inject {error} --partition events-0 --count {count}"),
            );
        }
    }
    commands
}

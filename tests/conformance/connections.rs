//! Conformance with real clients for requests that arrive after their retry, and for idle
//! connections that a broker closes or a middlebox drops.

use std::fmt::Write;

use kdrill::kafka::metric_name::ProducerMetric;
use kdrill::sim::fact::Fact;
use serde_json::Value;

use crate::comparison::Comparison;
use crate::golden;
use crate::incident::{ONE_BROKER, Run, Slack, at, items, number, properties, recorded, text};
use crate::trace::PRODUCER;

/// The recording's time 0. The record `first` is acknowledged before it.
const ZERO_SECONDS: f64 = 1.0;
/// On loopback, a reset returns before the broker has handled the next request.
const LOOPBACK: &str = "link.rtt = '100us'\nrequest-time = '1ms'\n";
/// The proxy's `half_close` withholds the reset. A round trip longer than five requests does too.
const LATE_RESET: &str = "link.rtt = '20ms'\nrequest-time = '1ms'\n";
/// 100 ms of retry backoff, and up to 400 ms to reconnect and fetch metadata on a busy machine.
const JAVA: Slack = (0.5, "nearest recorded run, plus backoff and reconnecting");
/// librdkafka looks for timeouts once a second.
const RDKAFKA: Slack = (1.0, "nearest recorded run, plus one timeout scan");
/// The last idle period may end on either side of the last record.
const CLOSES: Slack = (1.0, "recorded range, plus one idle period");

pub fn compare() -> Vec<Comparison> {
    let golden = golden::of("connections");
    let of_case = |(name, case): (&String, &Value)| {
        let mechanism = match name.split('/').next() {
            Some("late" | "paused-broker") => "late requests",
            _ => "idle connections",
        };
        outcome(Comparison::new(golden.path(name), mechanism), case)
    };
    golden.cases.iter().map(of_case).collect()
}

fn simulate(case: &Value) -> Run {
    let link = if case["half_close"] == true {
        LATE_RESET
    } else {
        LOOPBACK
    };
    // The recorded application polls all the time, so no delivery report waits.
    let reports = if case["client"] == "java" {
        ""
    } else {
        "delivery-report = 'none'\n"
    };
    let mut scenario = format!(
        "{ONE_BROKER}{link}{}[[producer]]\nname = 'app'\nclient = {}\n{}{reports}\
         [[producer.script]]\ndo = 'produce orders key=first'\n",
        properties(&case["broker"]),
        case["client"],
        properties(&case["config"])
    );
    let mut call = |seconds: &Value, call: &str| {
        let at = ZERO_SECONDS + number(seconds);
        let _written = writeln!(
            scenario,
            "[[producer.script]]\nat = '{at:.3}s'\ndo = '{call}'"
        );
    };
    for (key, seconds) in case["sends"].as_object().into_iter().flatten() {
        call(seconds, &format!("produce orders key={key}"));
    }
    call(&case["end"], "flush");
    for (key, command) in [
        ("hold_seconds", "request delay Produce"),
        ("pause_seconds", "broker pause 1 --for"),
        ("idle_seconds", "link idle-timeout app 1"),
    ] {
        if let Some(seconds) = case.get(key) {
            scenario += &at(ZERO_SECONDS - 0.001, &format!("{command} {seconds}s"));
        }
    }
    // Long enough for two request timeouts, where a connection is dropped.
    let wait = if case["idle_seconds"].is_null() {
        2.0
    } else {
        70.0
    };
    Run::new(ZERO_SECONDS + number(&case["end"]) + wait, &scenario)
}

fn outcome(comparison: Comparison, case: &Value) -> Comparison {
    let run = simulate(case);
    let runs = items(&case["runs"]);
    let lines = run
        .simulation
        .log_lines(run.simulation.partition_views()[0].index);
    let keys: Vec<_> = lines.iter().filter_map(|it| it.split(' ').nth(1)).collect();
    let log = keys.join(" ");
    // The repetitions of a race differ, and any of their outcomes is accepted.
    let keys = |run: &Value| {
        items(&run["log"])
            .iter()
            .map(text)
            .collect::<Vec<_>>()
            .join(" ")
    };
    let real = runs.iter().find(|it| keys(it) == log).unwrap_or(&runs[0]);

    let outcomes = real["outcomes"].as_object().into_iter().flatten();
    let real_errors: Vec<_> = outcomes.filter_map(|it| it.1["error"].as_str()).collect();
    let mut errors = Vec::new();
    for stamped in &run.facts {
        if let Fact::BatchFailed {
            records, exception, ..
        } = &stamped.fact
        {
            errors.extend((0..*records).map(|_| exception.class.name()));
        }
    }
    let mut comparison =
        comparison
            .text("log", keys(real), log)
            .list("failed records", &real_errors, &errors);
    if case["client"] == "java" && case["broker"]["connections.max.idle.ms"].is_number() {
        let closes = run
            .simulation
            .producer_metric(PRODUCER, ProducerMetric::ConnectionCloseTotal);
        let real = recorded(case, "/metrics/connection-close-total");
        comparison = comparison.near(
            "connection-close-total",
            &real,
            closes.unwrap_or(0.0),
            CLOSES,
        );
    }
    latency(comparison, case, &run)
}

/// How long the record `a` takes to be acknowledged or to fail.
fn latency(comparison: Comparison, case: &Value, run: &Run) -> Comparison {
    let later = run
        .acks
        .iter()
        .filter(|it| it.at.as_seconds() >= ZERO_SECONDS);
    let acked = later
        .min_by_key(|it| it.first_ordinal)
        .map(|it| it.at.as_seconds());
    let done = run
        .failures()
        .first()
        .copied()
        .or(acked)
        .unwrap_or(f64::NAN);
    let simulated = done - ZERO_SECONDS - number(&case["sends"]["a"]);
    let real = items(&case["a_ms"]["runs"])
        .iter()
        .map(|ms| number(ms) / 1e3);
    let nearest = real.min_by(|a, b| (a - simulated).abs().total_cmp(&(b - simulated).abs()));
    let slack = if case["client"] == "java" {
        JAVA
    } else {
        RDKAFKA
    };
    comparison.near("latency, s", nearest.as_slice(), simulated, slack)
}

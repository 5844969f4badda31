//! Compares the percentiles by record with a plain calculation over every record of generated runs.
//!
//! The calculation uses none of the engine's send times. One thread at a constant closed-loop pace
//! calls `send()` one interval after its last call returned, and a second run with a record history
//! says when each call returned.

use std::collections::BTreeMap;

use kdrill::session::Memory;
use kdrill::sim::fact::event_batch::EventBatch;
use kdrill::sim::fact::{Fact, Flow};
use kdrill::sim::time::{SimSpan, SimTime};
use rand::Rng;

use crate::support::open_text;
use crate::support::sandbox::Sandbox;
use crate::support::tier::Tier;

const KEYS: [&str; 5] = ["a", "b", "c", "d", "e"];
const END_MS: u64 = 10_000;
const FAULT_MS: u64 = 3_000;
const CRASH_MS: u64 = 6_000;

struct Case {
    text: String,
    rate: u64,
    /// When the application stops.
    end: SimTime,
}

fn generate(seed: u64) -> Case {
    let mut draws = rand_pcg::Pcg64Mcg::new(u128::from(seed + 1) * 0x9e37_79b9_7f4a_7c15);
    let mut pick = |options: &[&'static str]| options[draws.next_u32() as usize % options.len()];
    let is_java = seed.is_multiple_of(2);
    let client = if is_java { "java" } else { "librdkafka" };
    let config = pick(if is_java {
        &[
            "acks = 1",
            "batch.size = 200000",
            "buffer.memory = 65536",
            "buffer.memory = 65536, max.block.ms = 20",
            "delivery.timeout.ms = 2000, request.timeout.ms = 1000",
        ]
    } else {
        &[
            "acks = 1",
            "enable.idempotence = true",
            "queue.buffering.max.messages = 30",
            "queue.buffering.max.messages = 1000",
            "message.timeout.ms = 2000",
        ]
    });
    let habit = pick(if is_java {
        &["on-refused = 'drop'", "callback-time = '20us'"]
    } else {
        &[
            "on-refused = 'drop'",
            "on-refused = 'block', poll = '10ms'",
            "poll = '700ms'",
        ]
    });
    let fault = pick(&[
        "broker pause 1 --for 150ms",
        "broker pause 1 --for 4s",
        "broker pause 1",
        "broker kill 1",
        "link cut app 1 --for 2s",
        "link delay app 1 30ms",
        "disk slow 1 10KB/s --for 2s",
        "broker slow 1 1ms",
    ]);
    let crashes = pick(&["no", "no", "no", "yes"]) == "yes";
    let crash = if crashes {
        format!("{{ at = '{CRASH_MS}ms', do = 'producer crash app' }}")
    } else {
        String::new()
    };
    let rate = pick(&["8", "125", "2000", "20000"]);
    let linger = pick(&["0", "5", "100"]);
    let brokers = pick(&["1", "3"]);
    let text = format!(
        "scenario = {{ title = 't', duration = '{END_MS}ms', seed = {seed} }}
        cluster.brokers = {brokers}
        topic = [{{ name = 't', partitions = 3, replication-factor = {brokers} }}]
        timeline = [{{ at = '{FAULT_MS}ms', do = '{fault}' }}, {crash}]
        [[producer]]
        name = 'app'
        client = '{client}'
        config = {{ linger.ms = {linger}, {config} }}
        load = [{{ topic = 't', rate = {rate}, key = {KEYS:?}, value.bytes = 100, {habit} }}]"
    );
    Case {
        text,
        rate: rate.parse().expect("a rate"),
        end: SimTime::from_millis(if crashes { CRASH_MS } else { END_MS }),
    }
}

/// One call of `send()`.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Call {
    returned: SimTime,
    result: SimTime,
}

/// The calls that returned, in order.
fn calls(case: &Case) -> Vec<Call> {
    let text = case
        .text
        .replace("partitions =", "history = 'records', partitions =");
    let mut simulation = open_text(&text, Memory::ForwardsOnly).simulation().clone();
    let mut output = EventBatch::default();
    let mut results = BTreeMap::new();
    let mut calls = Vec::new();
    for now in (0..=END_MS).map(SimTime::from_millis) {
        let _ = simulation.advance_to(now, u64::MAX);
        simulation.drain(&mut output);
        let refusals = output
            .facts
            .iter()
            .filter(|it| matches!(it.fact, Fact::RecordRefused { .. }));
        calls.extend(refusals.map(|it| Call {
            returned: it.at,
            result: it.at,
        }));
        for flow in &output.flows {
            let (partition, first, records, at) = match *flow {
                Flow::Acknowledged(it) => (it.partition, it.first_ordinal, it.records, it.at),
                Flow::Failed {
                    partition,
                    first_ordinal,
                    records,
                    ..
                } => (partition, first_ordinal, records, now),
                _ => continue,
            };
            results.extend((first..first + u64::from(records)).map(|it| ((partition, it), at)));
        }
    }
    for key in KEYS {
        for (_, partition, ordinal, returned) in simulation.records_of_key(key.as_bytes()) {
            let result = results.get(&(partition, ordinal)).copied();
            calls.push(Call {
                returned,
                result: result.unwrap_or(case.end),
            });
        }
    }
    calls.sort();
    calls
}

/// Every record's latency, in ascending order.
fn latencies(case: &Case) -> Vec<SimSpan> {
    let mut latencies = Vec::new();
    let interval = SimSpan::from_nanos(1_000_000_000 / case.rate);
    let mut called = SimTime::ZERO + interval;
    for call in calls(case) {
        latencies.push(call.result.since(called));
        called = call.returned + interval;
    }
    if called <= case.end {
        latencies.push(case.end.since(called));
    }
    latencies.sort();
    latencies
}

fn check_percentiles(tier: Tier) {
    let sandbox = Sandbox::empty();
    for seed in tier.select(0..400, 13) {
        let case = generate(seed);
        let plain = latencies(&case);
        sandbox.write("s.toml", &case.text);
        let report = sandbox
            .run("run s.toml --replay-budget 0 --format json", 0)
            .json();
        let measured = &report["record_latency"]["app"];
        assert_eq!(measured["records"], plain.len(), "{}", case.text);
        for (field, percent) in [
            ("p50_ms", 50),
            ("p95_ms", 95),
            ("p99_ms", 99),
            ("max_ms", 100),
        ] {
            let expected = plain[(plain.len() * percent).div_ceil(100) - 1].as_seconds() * 1e3;
            let value = measured[field].as_f64().expect("a number");
            let tolerance = (0.05 * expected).max(1.0);
            assert!(
                (value - expected).abs() <= tolerance,
                "{field} is {value}, not {expected}: {}",
                case.text
            );
        }
    }
}

#[test]
fn percentiles_are_within_5_percent_or_1_ms_of_a_plain_calculation() {
    check_percentiles(Tier::Sample);
}

mod slow {
    #[test]
    #[ignore = "slow"]
    fn the_percentiles_of_the_other_seeds_agree_too() {
        super::check_percentiles(super::Tier::Rest);
    }
}

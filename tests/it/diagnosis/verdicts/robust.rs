//! A check that passes also passes with its fault moved and with the run continued. The figures of
//! runs without any expectation are the independent evidence.

use std::io::Write;

use rand::Rng;
use rand_pcg::Pcg64Mcg;
use serde_json::Value;

use super::limits::{report, verdicts};
use crate::support::sandbox::Sandbox;
use crate::support::tier::Tier;

const CLIENTS: [&str; 7] = [
    "",
    "config.acks = 1",
    "config.enable.idempotence = false",
    "config = { delivery.timeout.ms = 9000, request.timeout.ms = 4000 }",
    "config.buffer.memory = 300000",
    "client = 'librdkafka'",
    "client = 'librdkafka'\nconfig.enable.idempotence = true",
];
const FAULTS: [&str; 10] = [
    "broker kill 1 --for 12s",
    "broker kill 2",
    "broker pause 1 --for 14s",
    "broker stop 3 --for 8s",
    "broker restart * --roll",
    "link cut shop 1 --for 4s",
    "link delay shop * 20ms",
    "consumer pause billing --for 5s",
    "producer pause shop --for 2s",
    "kafka-topics.sh --alter --topic orders --partitions 5",
];
/// Lag counts from the last commit, so with rare commits it also depends on their phase.
const COMMITS: &str = "config.auto.commit.interval.ms = 200";
/// The row and key of each figure in the summary.
const FIGURES: [(&str, &str); 7] = [
    ("delivery", "delivered_share"),
    ("latency", "latency_p99_seconds"),
    ("buffer", "send_blocked_seconds"),
    ("consumers", "lag_peak"),
    ("delivery", "records_lost_acknowledged"),
    ("delivery", "records_duplicated"),
    ("delivery", "records_reordered"),
];

struct Case {
    sandbox: Sandbox,
    text: String,
    at_micros: u64,
    fault: &'static str,
    draws: Pcg64Mcg,
}

impl Case {
    fn new(seed: u64) -> Self {
        let mut draws = Pcg64Mcg::new(u128::from(seed + 1) * 0x9e37_79b9_7f4a_7c15);
        let at_micros = 4_000_000 + draws.next_u64() % 6_000_000;
        let rate = 40 + draws.next_u64() % 60;
        let arrival = ["constant", "poisson"][draws.next_u32() as usize % 2];
        // The lists' lengths have no common divisor, so 70 seeds have every pair.
        let client = CLIENTS[seed as usize % CLIENTS.len()];
        let fault = FAULTS[seed as usize % FAULTS.len()];
        let text = format!(
            "scenario = {{ duration = '36s', seed = {seed} }}
             cluster = {{ brokers = 3, config.min.insync.replicas = 2 }}
             topic = [{{ name = 'orders', partitions = 3, replication-factor = 3 }}]
             consumer = [{{ group = 'billing', topic = 'orders', {COMMITS} }}]
             timeline = [{{ at = '{at_micros}us', do = '{fault}' }}]
             [[producer]]
             name = 'shop'
             load = [{{ topic = 'orders', rate = {rate}, arrival = '{arrival}', key.uniform = 99 }}]
             {client}\n"
        );
        let sandbox = Sandbox::empty();
        sandbox.write("s.toml", &text);
        Self {
            sandbox,
            text,
            at_micros,
            fault,
            draws,
        }
    }

    /// The figures of a run without expectations, each of them worse if it is higher.
    fn figures(&self, options: &str) -> [f64; 7] {
        let report = report(&self.sandbox, &format!("{options} --set 'expect=[]'"));
        let figure = |(row, key): (&str, &str)| report["summary"][row][key].as_f64().expect(key);
        let mut figures = FIGURES.map(figure);
        figures[0] = 1.0 - figures[0];
        figures
    }

    /// Limits that the run as written keeps, with little room.
    fn limits(&mut self) -> [f64; 7] {
        let [missed, p99, blocked, lag, ..] = self.figures("");
        let room = 1.1 + f64::from(self.draws.next_u32() % 20) / 100.0;
        let limits = [
            missed * room,
            p99 * room + 0.05,
            blocked * room,
            lag * room + 150.0,
        ];
        let [missed, p99, blocked, lag] = limits.map(|it| (it * 1e3).ceil() / 1e3);
        [missed, p99, blocked, lag.ceil(), 0.0, 0.0, 0.0]
    }

    fn check(&self, [missed, p99, blocked, lag, ..]: [f64; 7]) -> Value {
        let tables = [
            format!("min-delivered = {:.3}", 1.0 - missed),
            format!("max-p99 = '{p99}s'"),
            format!("max-blocked = '{blocked}s'"),
            format!("max-lag = {lag}"),
        ];
        let lists = ["lost", "duplicate", "reorder"].map(|it| format!("no = ['{it}']"));
        let tables = tables.iter().chain(&lists);
        let tables: Vec<_> = tables.map(|it| format!("[[expect]]\n{it}\n")).collect();
        self.sandbox
            .write("s.toml", self.text.clone() + &tables.concat());
        report(&self.sandbox, "")
    }
}

/// The figures that the manual says can be higher at an instant that kdrill does not try.
fn is_known_exception(key: &str, fault: &str) -> bool {
    let is_any = |faults: &[&str]| faults.iter().any(|it| fault.starts_with(it));
    match key {
        // It depends on whether the producer or the consumer finds the new leader first.
        "lag_peak" => is_any(&["broker kill", "broker pause"]),
        // It depends on whether a request is in flight, and on its backoff.
        "latency_p99_seconds" => {
            is_any(&["broker stop", "broker restart", "broker pause", "link cut"])
        }
        _ => false,
    }
}

fn check_passes(tier: Tier) {
    let mut exceptions = Vec::new();
    let mut passes = 0;
    let mut overruled = 0;
    for seed in tier.select(0..140, 11) {
        let mut case = Case::new(seed);
        let limits = case.limits();
        let checked = case.check(limits);
        let outcomes = verdicts(&checked);
        let breaks = |figures: [f64; 7], index: usize| limits[index] + 1e-6 < figures[index];

        let moved = [(); 4].map(|()| case.at_micros + case.draws.next_u64() % 2_000_000);
        let moved = moved.map(|at| format!("--set timeline.1.at={at}us"));
        let longer = ["--until 70s", "--until 400s"].map(str::to_owned);
        for options in moved.iter().chain(&longer) {
            let figures = case.figures(options);
            for (index, _) in outcomes.match_indices('H') {
                let key = FIGURES[index].1;
                passes += 1;
                if !breaks(figures, index) {
                    continue;
                }
                let excess = format!("{} > {}", figures[index], limits[index]);
                let exception = format!("seed {seed}, {options}: {key} {excess}");
                if moved.contains(options) && is_known_exception(key, case.fault) {
                    let _shown = writeln!(std::io::stderr(), "{exception}");
                } else {
                    exceptions.push(exception);
                }
            }
        }

        // In the other direction, the run that a failure names must break the limit.
        for (index, _) in outcomes.match_indices('F') {
            let replay = checked["expectations"][index]["replay"].as_str();
            let options = replay.map_or("", |it| it.trim_start_matches("kdrill s.toml"));
            assert!(breaks(case.figures(options), index), "seed {seed}: {index}");
            overruled += usize::from(replay.is_some());
        }
    }
    assert!(exceptions.is_empty(), "{}", exceptions.join("\n"));
    assert!(passes > 200 && overruled > 0, "{passes} and {overruled}");
}

#[test]
fn a_pass_survives_a_moved_fault_and_a_longer_run() {
    check_passes(Tier::Sample);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "127 checks, each with seven more runs"]
    fn the_other_passes_survive_a_moved_fault_and_a_longer_run() {
        check_passes(Tier::Rest);
    }
}

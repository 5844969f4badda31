//! Tests every form of expectation on generated runs, against verdicts computed independently from
//! the exported samples, the trace and the engine's flows.

use std::collections::BTreeSet;

use kdrill::insight::verdict::expect::judge::Outcome;
use kdrill::insight::verdict::expect::judge::Outcome::{Failed, Held, Inconclusive};
use kdrill::scenario::{self, Overrides, Scenario, Source};
use kdrill::session::{Memory, Session};
use kdrill::sim::time::SimSpan;
use serde_json::Value;

use super::oracle::Oracle;
use super::{GROW, IMPATIENT, PLAIN, scenario};
use crate::support::sandbox::Sandbox;
use crate::support::{open_text, run_text};

const CLIENTS: [&str; 6] = [
    "config.buffer.memory = 65536\nconfig.max.block.ms = 500",
    "config.acks = 1",
    PLAIN,
    IMPATIENT,
    "client = 'librdkafka'\nconfig.acks = 1\nconfig.message.timeout.ms = 3000",
    "client = 'librdkafka'\nconfig.enable.idempotence = true",
];
/// Seven faults and six clients have no common divisor, so 42 runs have every pair.
const FAULTS: [&str; 7] = [
    "broker kill 1 --for 12s",
    "responses swallow 1 --count 1",
    "inject NOT_ENOUGH_REPLICAS --partition t-0 --count 1",
    GROW,
    "link cut app * --for 6s",
    CRASH,
    "broker restart 2",
];
const CRASH: &str = "producer crash app --for 2s";
const METRICS: [&str; 5] = [
    "ledger.records-acked",
    "producer.app.kdrill-ack-rate",
    "producer.app.kdrill-oldest-batch-age-ms",
    "consumer.g.kdrill-lag",
    "topic.t.0.LogEndOffset",
];
const SAMPLES: usize = 301;

/// The keys of an expectation, and the outcome that it must have.
type Case = (String, Outcome);

const fn outcome(holds: bool) -> Outcome {
    if holds { Held } else { Failed }
}

/// The outcomes of the one run that the oracle has seen, without a longer or a moved one.
fn as_written(text: &str) -> Vec<(Outcome, String)> {
    let mut session = open_text(text, Memory::ForwardsOnly);
    session.judge_as_written();
    let _ended = session.advance_to(session.end(), u64::MAX);
    let all = session.insight().judgements().iter();
    all.map(|it| (it.outcome, it.observed.clone())).collect()
}

/// One value for each 100 ms, from the CSV report.
fn series(csv: &str, path: &str) -> Vec<Option<f64>> {
    let mut samples = vec![None; SAMPLES];
    for row in csv
        .lines()
        .map(|line| line.split(',').collect::<Vec<_>>())
        .filter(|it| it[1] == path)
    {
        let seconds: f64 = row[2].parse().expect("a time");
        samples[(seconds * 10.0).round() as usize] = row[4].parse().ok();
    }
    samples
}

fn reduced(samples: &[Option<f64>], reduce: &str) -> Option<f64> {
    let mut values: Vec<f64> = samples.iter().flatten().copied().collect();
    let last = *values.last()?;
    let sum = values.iter().sum::<f64>();
    values.sort_by(f64::total_cmp);
    Some(match reduce {
        "min" => values[0],
        "max" => values[values.len() - 1],
        "mean" => sum / values.len() as f64,
        "p99" => values[(values.len() * 99).div_ceil(100) - 1],
        "sum" => sum,
        _ => last,
    })
}

/// Bounds on both sides of a value. The CSV has six decimals, so a sum of 301 samples is within
/// 0.00016 of the true one, and no bound is closer than 0.001 unless the value is exactly zero.
fn bounds(keys: &str, value: Option<f64>) -> Vec<Case> {
    let Some(value) = value else {
        return vec![(format!("{keys}, below = 1e12"), Inconclusive)];
    };
    let low = value - 0.001;
    let high = value + 0.001;
    let mut all = vec![
        (format!("below = {high}"), true),
        (format!("below = {low}"), false),
        (format!("above = {low}"), true),
        (format!("above = {high}"), false),
        (format!("between = [{low}, {high}]"), true),
        (format!("between = [{high}, 1e12]"), false),
        ("equals = 0".to_owned(), value == 0.0),
    ];
    for (written, half) in [
        (format!("{value:.2}"), 0.005),
        (format!("{value:.0}.00"), 0.005),
        (format!("{value:.0}"), 0.5),
    ] {
        let wanted: f64 = written.parse().expect("a number");
        let distance = (value - wanted).abs();
        if wanted != 0.0 && (distance - half).abs() > 0.001 {
            all.push((format!("equals = {written}"), distance < half));
        }
    }
    all.into_iter()
        .map(|(bound, holds)| (format!("{keys}, {bound}"), outcome(holds)))
        .collect()
}

fn metric_cases(csv: &str, from: usize, to: usize, fault: &str, fault_second: usize) -> Vec<Case> {
    let will_grow = fault == GROW;
    let is_dead = fault == CRASH && (fault_second..fault_second + 2).contains(&(to / 10));
    let window = format!("from = '{from}00ms', to = '{to}00ms'");
    let mut all = Vec::new();
    for path in METRICS {
        let samples = series(csv, path);
        // The sample before a time between two samples counts.
        all.extend(bounds(
            &format!("metric = '{path}', at = '{from}50ms'"),
            samples[from],
        ));
        all.extend(bounds(
            &format!("metric = '{path}'"),
            reduced(&samples, "last"),
        ));
        for reduce in ["min", "max", "mean", "p99", "sum", "last"] {
            let keys = format!("metric = '{path}', {window}, reduce = '{reduce}'");
            for (keys, outcome) in bounds(&keys, reduced(&samples[from..=to], reduce)) {
                // Without the last values, only an extreme that has passed its bound is known.
                let is_known = keys.contains("'max', above") || keys.contains("'min', below");
                let is_unproved = is_dead && samples[to].is_none() && outcome == Held && !is_known;
                all.push((keys, if is_unproved { Inconclusive } else { outcome }));
            }
        }
    }
    let ends = [0, 1].map(|it| series(csv, &format!("topic.t.{it}.LogEndOffset"))[from]);
    let keys = format!("metric = 'topic.t.*.LogEndOffset', at = '{from}00ms'");
    for across in ["sum", "min", "max", "mean"] {
        all.extend(bounds(
            &format!("{keys}, across = '{across}'"),
            reduced(&ends, across),
        ));
    }
    for limit in ends.into_iter().flatten().flat_map(|it| [it, it + 1.0]) {
        let below = ends.map(|it| it.expect("an offset") < limit);
        // Partitions that are added later match too, and have no value yet.
        let unless_added = |outcome| if will_grow { Inconclusive } else { outcome };
        let every = if below[0] && below[1] {
            unless_added(Held)
        } else {
            Failed
        };
        let any = if below[0] || below[1] {
            Held
        } else {
            unless_added(Failed)
        };
        all.push((format!("{keys}, below = {limit}"), every));
        all.push((format!("{keys}, across = 'any', below = {limit}"), any));
    }
    all
}

fn event_cases(trace: &str) -> Vec<Case> {
    let events: Vec<Value> = trace
        .lines()
        .map(|it| serde_json::from_str(it).expect("JSON"))
        .collect();
    let mut all = Vec::new();
    for kind in [
        "leader-changed",
        "connected",
        "batch-failed",
        "split-key",
        "out-of-order-read",
    ] {
        let own = events.iter().filter(|it| it["kind"] == kind);
        let times: Vec<f64> = own.filter_map(|it| it["at_seconds"].as_f64()).collect();
        let mut add =
            |keys: String, holds| all.push((format!("event = '{kind}'{keys}"), outcome(holds)));
        add(String::new(), !times.is_empty());
        for count in times.len().saturating_sub(1)..=times.len() + 1 {
            add(format!(", count.exactly = {count}"), times.len() == count);
            add(format!(", count.at-most = {count}"), times.len() <= count);
            add(
                format!(", count.at-least = {}", count + 1),
                times.len() > count,
            );
        }
        for at in [0, 5, 14, 20] {
            let is_near = times
                .first()
                .is_some_and(|it| (it - f64::from(at)).abs() <= 2.5);
            add(format!(", first-at = '{at}s', within = '2500ms'"), is_near);
        }
    }
    all
}

fn record_cases(oracle: &Oracle) -> Vec<Case> {
    let outcomes = oracle.outcomes();
    let mut all = Vec::new();
    for (index, (name, occurs)) in outcomes.into_iter().enumerate() {
        let (next, next_occurs) = outcomes[(index + 1) % outcomes.len()];
        all.push((format!("no = ['{name}']"), outcome(!occurs)));
        all.push((
            format!("no = ['{name}', '{next}']"),
            outcome(!occurs && !next_occurs),
        ));
    }
    let mut lines = oracle.lines(0);
    all.push((format!("log = 't-0', offsets = {lines:?}"), Held));
    lines.pop();
    all.push((format!("log = 't-0', offsets = {lines:?}"), Failed));
    all
}

/// The outcomes that grow when the run lasts 5 s longer, or whose records are still pending then.
fn unsettled(loaded: &Scenario) -> Vec<&'static str> {
    let more = SimSpan::from_seconds(5);
    let overrides = Overrides {
        until: Some(loaded.config.duration + more),
        ..Overrides::default()
    };
    let longer = scenario::open(loaded.origin.source.clone(), &overrides).expect("valid");
    let mut session = Session::open(longer, Memory::ForwardsOnly);
    let [before, after] = [session.end() - more, session.end()].map(|at| {
        let _reached = session.advance_to(at, u64::MAX);
        session.insight().ledger().total()
    });
    let is_stuck = session.simulation().records_waiting_over(more) > 0;
    let may_fail = is_stuck || before.failed() < after.failed();
    let all = [
        ("'unwritten'", may_fail),
        ("'failed-present'", may_fail),
        ("'batch-failed', count.at-most", may_fail),
        ("'batch-failed', count.exactly = 0", may_fail),
        (
            "'duplicate'",
            is_stuck || before.duplicated < after.duplicated,
        ),
        ("'reorder'", is_stuck || before.reordered < after.reordered),
    ];
    all.into_iter()
        .filter_map(|(name, is_open)| is_open.then_some(name))
        .collect()
}

/// Whether a record that the run has accepted fails after its end, if no further one is sent.
fn fails_later(loaded: &Scenario) -> bool {
    let at_end = run_text(&loaded.text);
    let account = at_end.insight().account(at_end.simulation());
    // The longest delivery timeout is librdkafka's, of 300 s.
    let longer = loaded
        .text
        .replace("duration = '30s'", "duration = '340s', sample = '10s'");
    let later = run_text(&longer.replace(
        "rate = 100",
        "rate = [{ rate = 100 }, { from = '30s', rate = 0 }]",
    ));
    account.tally.failed_absent < later.insight().ledger().total().failed_absent
}

/// The verdicts that are right for a case. A limit on unsettled outcomes may be inconclusive, and
/// `unwritten` must be if one of the run's own records fails later.
fn allowed((keys, expected): &Case, unsettled: &[&str], fails_later: bool) -> Vec<Outcome> {
    match expected {
        Held if fails_later && keys.contains("'unwritten'") => vec![Inconclusive],
        Held if unsettled.iter().any(|it| keys.contains(it)) => vec![Held, Inconclusive],
        _ => vec![*expected],
    }
}

fn check_verdicts(runs: usize) {
    let sandbox = Sandbox::of("sweep");
    let mut wrong = Vec::new();
    let mut failing = BTreeSet::new();
    for seed in 0..runs {
        let client = CLIENTS[seed % CLIENTS.len()];
        let fault = FAULTS[seed % FAULTS.len()];
        let load = if seed % 5 < 2 {
            "arrival = 'poisson'"
        } else {
            ""
        };
        let second = 3 + seed / 42 % 4;
        let timeline = [(second as u32, fault)];
        let text = |expect: &str| {
            scenario(client, load, &timeline, expect)
                .replace("title", &format!("seed = {seed}, title"))
        };
        let exported = text("").replace("leaders", "history = 'records', leaders");
        sandbox.write("run.toml", &exported);
        let metrics = METRICS.map(|it| format!("--metric {it}")).join(" ");
        let flags = "--format csv --trace trace.jsonl --metric topic.t.1.LogEndOffset";
        let csv = sandbox
            .run(&format!("run run.toml {flags} {metrics}"), 0)
            .out;
        let source = Source::Text {
            name: "test".to_owned(),
            text: exported,
        };
        let loaded = scenario::open(source, &Overrides::default()).expect("it exists");
        let oracle = Oracle::of(&loaded, (0..=20).map(|it| format!("user-{it}")));
        let occurred = oracle.outcomes().into_iter().filter(|it| it.1);
        failing.extend(occurred.map(|it| it.0));
        // Wildcards are compared before partitions are added at 3 s or later.
        let from = if fault == GROW {
            20
        } else {
            10 + seed * 37 % 150
        };
        let mut all = metric_cases(&csv, from, from + 1 + seed * 53 % 140, fault, second);
        all.extend(event_cases(&sandbox.read("trace.jsonl")));
        all.extend(record_cases(&oracle));
        let tables: Vec<_> = all
            .iter()
            .map(|(keys, _)| format!("{{ {keys} }}"))
            .collect();
        let unsettled = unsettled(&loaded);
        let fails_later = !unsettled.is_empty() && fails_later(&loaded);
        for (case @ (keys, expected), (found, observed)) in
            all.iter().zip(as_written(&text(&tables.join(",\n"))))
        {
            if !allowed(case, &unsettled, fails_later).contains(&found) {
                wrong.push(format!(
                    "run {seed}, {keys:.200}: {found:?}, not {expected:?}: {observed}"
                ));
            }
        }
    }
    assert!(
        wrong.is_empty(),
        "{} verdicts differ: {:#?}",
        wrong.len(),
        &wrong[..wrong.len().min(20)]
    );
    assert_eq!(
        failing.len(),
        7,
        "only these outcomes occurred: {failing:?}"
    );
}

#[test]
fn verdicts_of_42_runs_agree_with_the_exported_samples_and_the_trace() {
    check_verdicts(42);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "each client and fault at four times"]
    fn verdicts_of_168_runs_agree_with_the_exported_samples_and_the_trace() {
        check_verdicts(168);
    }
}

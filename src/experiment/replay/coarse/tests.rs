//! Checks coarse copies against exact replays. The runs are smaller than those that get a copy by
//! default, which makes their harm harder to reproduce.

use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::*;
use crate::experiment::replay::Variation;
use crate::experiment::replay::budget::{LARGE_EVENTS, Purse};
use crate::experiment::replay::findings::Findings;
use crate::experiment::replay::fixes::FixVerdict;
use crate::experiment::replay::tests::run_of;
use crate::insight::run_summary::RunSummary;

/// A fault and the response to it.
const INCIDENTS: [[&str; 2]; 7] = [
    ["disk slow 3 40KiB/s", "broker stop 3"],
    ["link limit app 3 5KiB/s", "broker stop 3"],
    ["link cut app *", "link heal app *"],
    ["link refuse app 1", "link heal app 1"],
    [
        "topic config orders max.message.bytes=100",
        "topic config orders max.message.bytes=1048588",
    ],
    ["consumer pause readers", "consumer restart readers"],
    // The restarted broker leads again after five minutes.
    ["link limit app 3 5KiB/s", "broker restart 3"],
];
/// Faults that the response leaves in force, and that may hold the clients back by themselves.
const SECOND_FAULTS: [&str; 3] = [
    "link delay app * 150ms",
    "disk slow * 2MiB/s",
    "link limit app * 90KiB/s",
];
const CLIENTS: [&str; 2] = [
    "config.delivery.timeout.ms = 45000",
    "client = 'librdkafka', config = { enable.idempotence = true, message.timeout.ms = 45000 }",
];

fn scenario_of(client: &str, rate: u32, timeline: &[(u32, &str)]) -> String {
    let entry = |(at, line): &(u32, &str)| format!("{{ at = '{at}s', do = '{line}' }}");
    let timeline: Vec<_> = timeline.iter().map(entry).collect();
    format!(
        "scenario.duration = '7m'
        cluster.brokers = 3
        topic = [{{ name = 'orders', partitions = 6, replication-factor = 3 }}]
        producer = [{{ name = 'app', {client}, load = [{{ topic = 'orders', rate = {rate}, \
            value.bytes = 500, key.uniform = 5000 }}] }}]
        consumer = [{{ group = 'readers', topic = 'orders' }}]
        timeline = [{}]",
        timeline.join(",")
    )
}

fn generated(seed: usize) -> String {
    let mut random = ChaCha8Rng::seed_from_u64(seed as u64);
    let [fault, response] = INCIDENTS[seed % INCIDENTS.len()];
    let start = random.random_range(10..60);
    let end = start + random.random_range(90..200);
    let mut timeline = vec![(start, fault), (end, response)];
    if seed % 3 == 2 {
        timeline.push((end - 10, SECOND_FAULTS.choose(&mut random).unwrap()));
    }
    let client = CLIENTS[seed / INCIDENTS.len() % CLIENTS.len()];
    scenario_of(client, random.random_range(150..400), &timeline)
}

fn as_large<'a>(run: &'a Session, summary: &'a RunSummary) -> Replayer<'a> {
    let mut replayer = Replayer::new(run, summary, Budget::Automatic);
    replayer.purse = Purse::new(Budget::Automatic, LARGE_EVENTS + 1);
    replayer.try_coarse_copy();
    replayer
}

fn has_copy(text: &str) -> bool {
    let run = run_of(text);
    as_large(&run, &run.run_summary()).copy.is_some()
}

/// Returns the number of coarse replays that were compared.
fn check(seed: usize) -> usize {
    let run = run_of(&generated(seed));
    let summary = run.run_summary();
    let mut coarse = as_large(&run, &summary);
    if coarse.copy.is_none() {
        return 0;
    }
    let findings = Findings::with(&mut coarse, &summary);
    let mut exact = Replayer::new(&run, &summary, Budget::Events(u64::MAX));
    let whole: f64 = Harm::of(&summary.triage.amounts).0.iter().sum();

    let replays = coarse.outcomes.iter().filter(|it| it.1.is_coarse);
    for (variation, outcome) in replays.clone() {
        let own = Harm::of(&exact.replay(variation).unwrap().amounts).0;
        let harm = whole.max(own.iter().sum());
        for (exact, coarse) in own.into_iter().zip(Harm::of(&outcome.amounts).0) {
            let context = format!("seed {seed}, {variation:?}");
            assert!(
                (exact - coarse).abs() <= 0.05 * harm,
                "{context}: {coarse}, not {exact}"
            );
        }
    }
    for tested in &findings.problems {
        if let Some(trial) = tested.tested_fix() {
            let again = exact.probe(&tested.problem, tested.lead(), trial.fix.clone());
            assert_eq!(again.unwrap().verdict, FixVerdict::Helps, "seed {seed}");
        }
    }
    replays.count()
}

#[test]
fn the_figures_and_fixes_of_a_copy_hold_in_exact_replays() {
    for seed in [0, 6] {
        assert!(check(seed) > 1, "seed {seed}");
    }
}

#[test]
fn a_copy_is_refused_if_only_a_response_hides_that_it_differs() {
    // librdkafka sends a request for each batch, and the delay leaves too few for small ones.
    let outage = (20, "link cut app * --for 150s");
    let delay = (200, "link delay app * 120ms");
    let repaired = [outage, delay, (201, "link heal app *")];
    assert!(has_copy(&scenario_of(CLIENTS[1], 200, &[outage])));

    let run = run_of(&scenario_of(CLIENTS[1], 200, &repaired));
    let summary = run.run_summary();
    let mut replayer = as_large(&run, &summary);
    let copy = replayer.coarse_copy().unwrap();
    let [exact, coarse] = [&summary.triage.amounts, &copy.outcome.amounts].map(Harm::of);
    assert!(exact.is_reproduced_by(coarse, 0.0) && replayer.copy.is_none());
}

#[test]
fn verdicts_races_and_changes_to_requests_get_exact_replays() {
    let outage = (20, "link cut app * --for 100s");
    let java = |timeline: &[_]| scenario_of(CLIENTS[0], 100, timeline);
    assert!(has_copy(&java(&[outage])));
    for text in [
        java(&[outage]) + "\nexpect = [{ no = ['duplicate'] }]",
        java(&[outage, (300, "broker slow 1 1ms")]),
        java(&[outage, (300, "deploy app batch.size=32768")]),
        // The client refuses a linger beyond the rest of its delivery timeout.
        scenario_of("config.delivery.timeout.ms = 30100", 100, &[outage]),
    ] {
        assert!(!has_copy(&text), "{text}");
    }
}

#[test]
fn a_copy_does_not_charge_a_restart_with_the_records_that_linger() {
    let timeline = [
        (20, "link cut app * --for 200s"),
        (300, "producer restart app"),
    ];
    let run = run_of(&scenario_of(CLIENTS[0], 200, &timeline));
    let summary = run.run_summary();
    let copy = as_large(&run, &summary).copy.unwrap();
    let abandoned = Symptom::Records(Measure::Abandoned);
    assert!(copy.run.run_summary().triage.amounts.of(abandoned) > 20);
    assert_eq!(copy.outcome.amount(abandoned), 0);
}

#[test]
fn a_fix_that_changes_the_batches_is_replayed_exactly() {
    let run = run_of(&scenario_of(
        CLIENTS[0],
        100,
        &[(20, "link cut app * --for 100s")],
    ));
    let summary = run.run_summary();
    let mut replayer = as_large(&run, &summary);
    for (set, is_coarse) in [
        ("buffer.memory=67108864", true),
        ("linger.ms=50", false),
        ("compression.type=lz4", false),
    ] {
        let variation = Variation {
            overrides: vec![format!("producer.app.config.{set}")],
            ..Variation::default()
        };
        assert_eq!(
            replayer.replay(&variation).unwrap().is_coarse,
            is_coarse,
            "{set}"
        );
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every incident with both clients, and with each second fault"]
    fn the_figures_and_fixes_of_all_generated_copies_hold_in_exact_replays() {
        let compared: Vec<_> = (0..42).map(check).collect();
        assert!(
            compared.iter().filter(|&&it| it > 0).count() >= 21,
            "{compared:?}"
        );
    }
}

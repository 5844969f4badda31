//! Tests the verdicts on fixes, and their order.

use super::*;
use crate::experiment::replay::Budget;
use crate::insight::diagnosis::triage::Class;
use crate::remedy::Remedy;
use crate::scenario::{Overrides, Source, open};
use crate::session::{Memory, Session};
use crate::sim::time::SimTime;

fn rank(verdict: FixVerdict, remedies: &[Remedy], left: u64) -> Rank {
    let mut trial = Trial::untested(Fix::default(), Symptom::Late);
    trial.fix.remedies = remedies.to_vec();
    trial.verdict = verdict;
    trial.score.left = left;
    trial.is_cure = left as f64 <= 1e3 * verdict::CURED;
    trial.rank()
}

#[test]
fn cures_rank_by_their_approach_and_other_fixes_by_what_they_leave() {
    let best_first = [
        rank(FixVerdict::Helps, &[Remedy::ThrottleReassignment], 40),
        rank(
            FixVerdict::Helps,
            &[Remedy::Compress, Remedy::LargerBatches],
            0,
        ),
        rank(FixVerdict::Helps, &[Remedy::OutlastOutage], 0),
        rank(FixVerdict::Helps, &[Remedy::Asynchronous], 0),
        rank(FixVerdict::Helps, &[Remedy::FasterDisks], 0),
        rank(FixVerdict::Helps, &[Remedy::FasterDisks], 300),
        rank(FixVerdict::Helps, &[Remedy::Compress], 600),
        rank(FixVerdict::Helps, &[Remedy::LowerRate], 0),
        rank(FixVerdict::Helps, &[Remedy::OneInSync], 0),
        rank(FixVerdict::Untested, &[Remedy::Compress], 0),
        rank(FixVerdict::Postpones, &[Remedy::OutlastOutage], 0),
    ];
    assert!(best_first.is_sorted_by(|a, b| a < b), "{best_first:#?}");
}

const SCENARIO: &str = "
    scenario = { title = 'Fixes', duration = '40s' }
    cluster.brokers = 3
    topic = [{ name = 'orders' }]
    [[producer]]
    name = 'shop'
    config = { max.block.ms = 1000 }
    load = [{ topic = 'orders', rate = 100, value.bytes = 1000 }]";
const CUT: &str = "timeline=[{at='10s',do='link cut shop * --for 10s'}]";
const ENDLESS_CUT: &str = "timeline=[{at='10s',do='link cut shop *'}]";
const STOP: &str = "timeline=[{at='10s',do='broker stop * --for 10s'}]";
const SMALL_BUFFER: &str = "buffer.memory=131072";
const IMPATIENT: [&str; 2] = ["request.timeout.ms=2000", "delivery.timeout.ms=4000"];

/// The trial of these client settings for the first problem of the scenario with these overrides.
fn trial(overrides: &[&str], settings: &[&str]) -> Trial {
    let source = Source::Text {
        name: "fixes".to_owned(),
        text: SCENARIO.to_owned(),
    };
    let overrides = Overrides {
        set: overrides.iter().map(|&it| it.to_owned()).collect(),
        ..Overrides::default()
    };
    let mut run = Session::open(open(source, &overrides).unwrap(), Memory::ForwardsOnly);
    run.run_to("", SimTime::NEVER).unwrap();

    let changes = settings.iter().filter_map(|it| it.split_once('='));
    let changes =
        changes.map(|(key, value)| (format!("producer.shop.config.{key}"), value.to_owned()));
    let fix = Fix::of_changes(changes.collect(), run.scenario());
    let summary = run.run_summary();
    let problem = &summary.triage.problems[0];
    let mut replayer = Replayer::new(&run, &summary, Budget::Automatic);
    replayer.trial(problem, problem.lead(), fix).unwrap()
}

#[test]
fn a_fix_is_judged_by_all_the_records_that_its_problem_leaves_undelivered() {
    use FixVerdict::{Helps, NoEffect, Postpones};
    let [request, delivery] = IMPATIENT;
    let patient = "delivery.timeout.ms=90000";
    let large = "buffer.memory=8388608";
    for (overrides, settings, verdict, is_cure) in [
        (&[CUT, SMALL_BUFFER][..], &[large][..], Helps, true),
        // It holds about 500 of the 1,000 records of the outage.
        (
            &[CUT, SMALL_BUFFER],
            &["buffer.memory=655360"],
            Helps,
            false,
        ),
        (&[CUT, SMALL_BUFFER], &["linger.ms=1"], NoEffect, false),
        // No call is refused, but the blocked thread sends nothing.
        (
            &[CUT, SMALL_BUFFER],
            &["max.block.ms=30000"],
            NoEffect,
            false,
        ),
        (&[STOP], &["max.block.ms=30000"], NoEffect, false),
        (&[STOP], &["metadata.recovery.strategy=none"], Helps, true),
        (&[CUT, request, delivery], &[patient], Helps, true),
        (
            &[ENDLESS_CUT, request, delivery],
            &[patient],
            Postpones,
            false,
        ),
    ] {
        let trial = trial(overrides, settings);
        assert_eq!(
            (trial.verdict, trial.is_cure),
            (verdict, is_cure),
            "{overrides:?} {settings:?}"
        );
    }
}

#[test]
fn rescued_records_are_left_late_but_are_no_price() {
    let trial = trial(&[CUT, SMALL_BUFFER], &["buffer.memory=8388608"]);
    let is_late = |it: &Change| it.measure() == Some(Measure::Late);

    assert!(trial.regressions().any(is_late));
    assert!(
        trial.effects.iter().all(|it| !it.is_worse),
        "{:?}",
        trial.effects
    );
    let left: Vec<_> = trial.leaves.iter().map(|&(symptom, _)| symptom).collect();
    assert!(left.contains(&Symptom::Late), "{left:?}");
    assert!(
        left.iter().all(|it| it.class() > Class::Delivery),
        "{left:?}"
    );
}

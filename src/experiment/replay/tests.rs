//! Checks the shortcuts of replays against whole runs with every analysis.

use super::findings::Findings;
use super::*;
use crate::insight::diagnosis::triage::Class;
use crate::scenario::{self, Overrides, Source, library};
use crate::session::Memory;
use crate::session::until::Stride;
use crate::sim::time::SimTime;

fn open(name: &str) -> Session {
    let scenario = scenario::open(Source::Embedded(name.to_owned()), &Overrides::default());
    Session::open(scenario.unwrap(), Memory::ForwardsOnly)
}

fn finished(mut run: Session) -> Session {
    run.run_to("", SimTime::NEVER).unwrap();
    run
}

/// The finished run of a scenario.
pub(super) fn run_of(text: &str) -> Session {
    let source = Source::Text {
        name: "test".to_owned(),
        text: text.to_owned(),
    };
    let scenario = scenario::open(source, &Overrides::default()).unwrap();
    let mut run = Session::open(scenario, Memory::ForwardsOnly);
    run.keep_forks();
    finished(run)
}

/// Everything that an [`ReplayOutcome`] is made from.
fn analysis(run: &Session) -> String {
    let insight = run.insight();
    let summary = run.run_summary();
    let triage = &summary.triage;
    let faults = run.suspect_faults();
    let fixes = |it| run.proposals(it, &crate::session::faults::behind(&faults, it));
    let fixes: Vec<_> = triage.leads().map(fixes).collect();
    format!(
        "{:?} {:?} {:?} {:?} {fixes:?}",
        (&triage.amounts, summary.measures.clone()),
        triage.findings,
        insight.diagnoses().all(),
        insight.judgements(),
    )
}

/// Returns the number of suggestions that were cut off.
fn check_shortcuts(name: &str) -> usize {
    let run = finished(open(name));
    let summary = run.run_summary();
    let triage = &summary.triage;

    let mut reduced = open(name);
    reduced.reduce_to_replay();
    let exceeds_final_amount = |replay: &Session| {
        let mut findings = triage.findings.iter();
        findings.any(|it| {
            it.amount
                < it.symptom
                    .lower_bound(replay.simulation(), replay.insight())
        })
    };
    reduced
        .advance_until("", SimTime::NEVER, Stride::Samples, &exceeds_final_amount)
        .unwrap();
    assert!(!exceeds_final_amount(&reduced), "{name}");
    assert!(analysis(&finished(reduced)) == analysis(&run), "{name}");

    let mut replayer = Replayer::new(&run, &summary, Budget::Automatic);
    let promising = replayer.promising_suggestions();
    let mut others = replayer.suggestions();
    others.retain(|it| !promising.contains(it));
    for problem in &triage.problems {
        for fix in &others {
            let whole = replayer
                .trial(problem, problem.lead(), fix.clone())
                .unwrap();
            assert!(!whole.has_effect, "{name}: {}", fix.advice());
        }
    }
    replayer.cut_off
}

#[test]
fn a_suggestion_is_cut_off_only_if_its_whole_replay_has_no_effect() {
    // Retrying the refused calls refuses as many.
    assert_eq!(check_shortcuts("max-block-2s"), 1);
    for name in ["acks-1-loss", "readers", "compression-cost", "too-large"] {
        assert_eq!(check_shortcuts(name), 0, "{name}");
    }
}

#[test]
fn a_healthy_lesson_is_not_replayed() {
    for name in ["two-clients-fixed", "grow-by-refill"] {
        let findings = Findings::of(&finished(open(name)), Budget::Automatic);
        assert_eq!(findings.replays, 0, "{name}");
    }
}

/// Whether the replay without the first fault stops early. It must have the harm of a whole one.
fn stops_at_recovery(rate: &str, timeline: &str) -> bool {
    let run = run_of(&format!(
        "scenario.duration = '7m'
        cluster.brokers = 3
        topic = [{{ name = 'orders', partitions = 6, replication-factor = 3 }}]
        producer = [{{ name = 'shop', config.delivery.timeout.ms = 40000, \
            load = [{{ topic = 'orders', rate = {rate} }}] }}]
        timeline = [{{ at = '10s', do = 'link cut shop * --for 50s' }}, {timeline}]"
    ));
    let summary = run.run_summary();
    let without = Variation::without(0, 0);
    let [mut stopped, mut whole] =
        [(); 2].map(|()| Replayer::new(&run, &summary, Budget::Automatic));
    let early = stopped.harm_of(&without).unwrap();
    assert_eq!(stopped.known(&without).is_some(), early.is_whole());

    let [resumed, whole] = [&mut stopped, &mut whole].map(|it| it.replay(&without).unwrap());
    assert_eq!(
        format!("{:?}", resumed.measures),
        format!("{:?}", whole.measures)
    );
    let harms = whole.findings.iter().chain(&summary.triage.findings);
    for symptom in harms
        .map(|it| it.symptom)
        .filter(|it| it.class() < Class::Sign)
    {
        assert_eq!(
            early.amount(symptom),
            whole.amount(symptom),
            "{timeline}: {symptom:?}"
        );
    }
    !early.is_whole()
}

#[test]
fn a_replay_stops_only_at_a_final_recovery() {
    assert!(stops_at_recovery("20", ""));
    assert!(stops_at_recovery(
        "20",
        "{ at = '200s', do = 'link cut shop 1 --for 50s' }"
    ));
    // Clients are healthy until the restarted broker leads again, or until the load rises.
    let relapse = "{ at = '20s', do = 'link limit shop 3 100B/s' }, \
                   { at = '21s', do = 'broker restart 3' }";
    assert!(!stops_at_recovery("20", relapse));
    let rising = "[{ from = '0s', rate = 20 }, { from = '400s', rate = 40 }]";
    assert!(!stops_at_recovery(rising, ""));
}

#[test]
fn a_size_is_cut_off_only_if_its_whole_replay_is_not_enough() {
    let run = run_of(
        "scenario.duration = '60s'
        cluster = { brokers = 1, append-rate = '100kB/s' }
        topic = [{ name = 'orders' }]
        producer = [{ name = 'shop', config.buffer.memory = 500000, \
            load = [{ topic = 'orders', rate = 330, value.bytes = 1000 }] }]",
    );
    let summary = run.run_summary();
    let mut replayer = Replayer::new(&run, &summary, Budget::Automatic);
    let findings = Findings::with(&mut replayer, &summary);
    // The load is 330 kB/s and its overhead, and the steps are 300, 400 and 530 kB/s.
    let fix = &findings.problems[0].tested_fix().unwrap().fix;
    assert_eq!(fix.need.as_deref(), Some("400kB/s"));
    assert!(replayer.cut_off > 0);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "the whole library"]
    fn no_shortcut_changes_the_analysis_of_a_library_scenario() {
        let cut_off: usize = library::names().iter().map(|it| check_shortcuts(it)).sum();
        assert!(cut_off > 0);
    }
}

//! Checks the shortcuts of replays against whole runs with every analysis.

use super::findings::Findings;
use super::*;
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

mod slow {
    use super::*;

    #[test]
    #[ignore = "the whole library"]
    fn no_shortcut_changes_the_analysis_of_a_library_scenario() {
        let cut_off: usize = library::names().iter().map(|it| check_shortcuts(it)).sum();
        assert!(cut_off > 0);
    }
}

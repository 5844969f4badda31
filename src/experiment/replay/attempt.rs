//! Replays a rehearsal's attempt, or a runbook's run, without its commands. The same replays credit
//! the actions of its timeline and decide the doubtful rows of its handover.

use super::findings::Findings;
use super::outcome::ReplayOutcome;
use super::toll::RECOVERY_MIN;
use super::{Budget, Replayer};
use crate::insight::comparison::Measure;
use crate::insight::measurement::accounts::simulated;
use crate::rehearsal::Rehearsal;
use crate::rehearsal::handover::{Proof, Row, Standing, Survey};
use crate::session::Session;
use crate::sim::time::SimTime;

/// The most pauses and containments that are replayed.
const TESTED_MAX: usize = 6;
/// The harm that a pause of a producer can prevent. A record that fails is no worse than one that
/// is never sent.
const HARM_TO_DATA: [&[Measure]; 4] = [
    &[Measure::Lost],
    &[Measure::Duplicated],
    &[Measure::Reordered, Measure::OutOfOrder],
    &[Measure::OffsetsSkipped],
];

/// Compares the run with a replay that lacks one command.
type Test = fn(&ReplayOutcome, &ReplayOutcome) -> Option<Proof>;

/// What the replays are for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// Only the rows that the handover's rule cannot judge.
    Handover,
    Timeline,
}

#[derive(Default)]
pub(crate) struct TestedAttempt {
    /// Its causes need no test, because a rehearsal knows them.
    pub(crate) findings: Findings,
    /// Each follows the log index of its command.
    pub(crate) proofs: Vec<(usize, Proof)>,
}

impl TestedAttempt {
    pub(crate) fn of(attempt: &Session, survey: &Survey<'_>, purpose: Purpose) -> Self {
        let handover = survey.handover(&[]);
        let parts = handover.parts().iter();
        let tests = parts.filter_map(|it| Some((&it.entries, test_of(it, attempt)?)));
        let tests: Vec<_> = tests.take(TESTED_MAX).collect();
        let is_doubtful = attempt.is_attempt() && handover.doubtful().next().is_some();
        let needs_credit = purpose == Purpose::Timeline || is_doubtful;
        let run = (needs_credit || !tests.is_empty()).then(|| replayable(attempt));
        let Some(run) = run.flatten() else {
            return Self::default();
        };

        let summary = run.run_summary();
        let mut replayer = Replayer::new(&run, &summary, Budget::Automatic);
        let mut tested = Self::default();
        if needs_credit {
            tested.findings = Findings::untested(&run, &summary);
            if run.is_attempt() {
                tested.findings.response = replayer.measure_actions(&tested.findings.problems);
                tested.proofs = tested.gains(attempt);
            }
        }
        for (entries, test) in tests {
            replayer.purse.renew();
            let variation = replayer.without(run.commands_of(entries.iter().copied()));
            if let Ok(without) = replayer.replay(&variation)
                && let Some(proof) = test(&replayer.original(), &without)
            {
                let proofs = entries.iter().map(|&it| (it, proof.clone()));
                tested.proofs.extend(proofs);
            }
        }
        tested
    }

    /// A command that the timeline credits with a gain is not needless.
    fn gains(&self, attempt: &Session) -> Vec<(usize, Proof)> {
        let records = attempt.accounts().sum(simulated(attempt.simulation()));
        let entries = attempt.command_log().entries().iter().enumerate();
        let gains = entries.filter_map(|(index, entry)| {
            let action = self.findings.response.action_of(entry)?;
            let helps = action.helps(records.delivery().delivered);
            helps.then_some((index, Proof::Helps))
        });
        gains.collect()
    }
}

/// A finished copy of the attempt, which leaves a replay the time to recover a little later.
fn replayable(attempt: &Session) -> Option<Session> {
    let mut run = if attempt.insight().is_trial() {
        attempt.rerun()
    } else {
        attempt.clone()
    };
    run.keep_forks();
    let recovery = attempt.rehearsal().and_then(Rehearsal::recovery);
    let end = recovery.map_or(SimTime::ZERO, |it| it.at + RECOVERY_MIN);
    run.run_to("replaying", end.max(attempt.now())).ok()?;
    run.judge_as_written();
    Some(run.ended())
}

/// A replay can change the standing of a pause that has ended, and of a containment that lasts to a
/// missed deadline.
fn test_of(part: &Row, attempt: &Session) -> Option<Test> {
    let is_too_late = |it: &Rehearsal| it.recovery().is_none() && it.deadline() <= attempt.now();
    let log = attempt.command_log().entries();
    let is_pause = |&it: &usize| log[it].impact.limits_a_producer();
    match (part.standing, part.is_lasting) {
        (Standing::UnsentRecords, false) => Some(protected_data),
        (Standing::Disruption, false) if part.entries.iter().any(is_pause) => Some(protected_data),
        (Standing::Containment, true) if attempt.rehearsal().is_some_and(is_too_late) => {
            Some(obstructed_goal)
        }
        _ => None,
    }
}

fn protected_data(run: &ReplayOutcome, without: &ReplayOutcome) -> Option<Proof> {
    let harm = |run: &ReplayOutcome, measures: &[Measure]| -> f64 {
        let values = measures.iter().filter_map(|&it| run.measures.value(it));
        values.sum()
    };
    let is_less = |it: &&[Measure]| harm(run, it) < harm(without, it);
    let is_protected = HARM_TO_DATA.iter().any(is_less);
    is_protected.then_some(Proof::ProtectsData)
}

fn obstructed_goal(run: &ReplayOutcome, without: &ReplayOutcome) -> Option<Proof> {
    let mut unmet = run.unmet_goals.iter();
    let goal = unmet.find(|it| !without.unmet_goals.contains(it))?;
    Some(Proof::ObstructsGoal(goal.clone()))
}

//! Tests a rehearsal's attempt: replays say what each of the operator's actions did, which the
//! handover and the score follow, and other runs show what else could have happened.

use super::replay::attempt::{Purpose, TestedAttempt};
use crate::rehearsal::debrief::Debrief;
use crate::rehearsal::debrief::comparison::Outcome;
use crate::rehearsal::handover::{Handover, Survey};
use crate::session::{Session, Trials};

const IDLE: &str = "doing nothing";

impl Session {
    /// The debrief so far, without its summary, its timeline and other runs; `None` if the scenario
    /// is not a rehearsal.
    #[doc(hidden)]
    pub fn debrief(&self) -> Option<Debrief> {
        self.debrief_with(self.handover(&self.survey_at_verdict()?))
    }

    /// Takes a few replays if there are changes that the rule cannot judge.
    pub(crate) fn handover(&self, survey: &Survey<'_>) -> Handover {
        let tested = TestedAttempt::of(self, survey, Purpose::Handover);
        self.handover_with(survey, &tested.proofs)
    }

    /// The runs without a response and with the reference. They are played now, unless they were
    /// played in advance.
    pub(crate) fn other_runs(&self) -> Vec<Outcome> {
        if let Some(outcomes) = self.trials() {
            return outcomes.to_vec();
        }
        let lines = self.playbook().reference();
        let Ok(start) = Self::trial(Clone::clone(self.scenario()), self.mode(), lines) else {
            return Vec::new();
        };
        let play = |lines| {
            let mut other = start.clone();
            other.play(lines).is_ok().then_some(other)
        };
        let trials = play(&[]).map(|idle| {
            let reference = Some(lines).filter(|it| !it.is_empty()).and_then(play);
            idle.into_trials(reference, self.playbook().unavoidable)
        });
        trials.map_or_else(Vec::new, |it| it.1)
    }

    fn reference_name(&self) -> &'static str {
        if self.playbook().solution.lines.is_empty() {
            "original response"
        } else {
            "reference solution"
        }
    }

    /// A debrief's other runs, from this one without a response and that of the `reference`. The
    /// error budget excludes the `unavoidable` records.
    pub(crate) fn into_trials(self, reference: Option<Self>, unavoidable: u64) -> Trials {
        let mode = reference.as_ref().unwrap_or(&self).mode();
        let name = self.reference_name();
        let reference = reference.and_then(|it| it.into_outcome(name, unavoidable));
        let idle = self.into_outcome(IDLE, unavoidable);
        (mode, idle.into_iter().chain(reference).collect())
    }

    /// This run as a row of the debrief's comparison.
    pub(crate) fn into_outcome(mut self, name: &'static str, unavoidable: u64) -> Option<Outcome> {
        self.excuse(unavoidable);
        // No replay can change the score of a run that is not won.
        let debrief = if self.is_won() {
            self.debrief()
        } else {
            self.debrief_with(Handover::default())
        };
        let config = self.simulation().config();
        Some(Outcome::of(name, &debrief?, &self.run_summary(), config))
    }
}

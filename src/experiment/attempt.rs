//! Tests a rehearsal's attempt: replays say what each of the operator's actions did, which the
//! handover and the score follow, and other runs show what else could have happened.

use std::cell::LazyCell;

use super::replay::findings::Findings;
use crate::insight::measurement::accounts::simulated;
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
        let is_doubtful = self.is_attempt() && survey.handover(&[]).doubtful().next().is_some();
        let findings = is_doubtful.then(|| Findings::of_attempt(self));
        self.handover_by(survey, &findings.unwrap_or_default())
    }

    /// The handover in which a command that the `findings` credit with a gain is not needless.
    pub(crate) fn handover_by(&self, survey: &Survey<'_>, findings: &Findings) -> Handover {
        let delivered = LazyCell::new(|| {
            let records = self.accounts().sum(simulated(self.simulation()));
            records.delivery().delivered
        });
        let entries = self.command_log().entries().iter().enumerate();
        let helpful = entries.filter_map(|(index, entry)| {
            let action = findings.response.action_of(entry)?;
            action.helps(*delivered).then_some(index)
        });
        self.tested_handover(survey, &helpful.collect::<Vec<_>>())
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
        let reference = (!lines.is_empty()).then_some((self.reference_name(), lines));
        let runs = [(IDLE, &[][..])].into_iter().chain(reference);
        let outcomes = runs.filter_map(|(name, lines)| {
            let mut other = start.clone();
            other.play(lines).ok()?;
            other.into_outcome(name, self.playbook().unavoidable)
        });
        outcomes.collect()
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
        Some(Outcome::of(
            name,
            &self.debrief()?,
            &self.run_summary(),
            self.simulation().config(),
        ))
    }
}

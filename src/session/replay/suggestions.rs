//! Replays a lesson's suggestions for as long as they may help with a problem.

use super::Replayer;
use super::fixes::verdict::EFFECT;
use crate::insight::triage::{Finding, Symptom};
use crate::scenario::lesson::Suggestion;
use crate::session::Session;
use crate::session::fix::Fix;

/// Ends a replay once it can help with none of some problems. The default never does.
#[derive(Clone, Default)]
pub(super) struct Cutoff(Vec<Target>);

#[derive(Clone, Copy)]
struct Target {
    symptom: Symptom,
    amount: u64,
    /// The part of the amount that every fix addresses.
    addressed: u64,
}

impl Cutoff {
    pub(super) fn of<'a>(problems: impl Iterator<Item = &'a Finding>) -> Self {
        let targets = problems.map(|it| Target {
            symptom: it.symptom,
            amount: it.amount,
            addressed: it.main().amount.min(it.amount),
        });
        Self(targets.collect())
    }

    pub(super) fn is_reached(&self, replay: &Session) -> bool {
        let is_missed = |it: &Target| {
            let least = it.symptom.lower_bound(&replay.simulation, &replay.insight);
            (it.amount.saturating_sub(least) as f64) < (1.0 - EFFECT) * it.addressed as f64
        };
        !self.0.is_empty() && self.0.iter().all(is_missed)
    }
}

impl Replayer<'_> {
    /// The suggestions of an unchanged lesson that are meant as fixes, and leave its faults alone.
    pub(super) fn suggestions(&self) -> Vec<Fix> {
        let run = self.run;
        let keeps_faults = |it: &Suggestion| {
            it.changes
                .iter()
                .all(|(path, _)| !path.starts_with("timeline"))
        };
        let all = run.lesson().suggestions.iter();
        all.filter(|it| it.helps && keeps_faults(it))
            .filter(|_| run.follows_its_lesson())
            .map(|it| Fix::suggested(it, run.loaded()))
            .collect()
    }

    /// Replays the suggestions, and returns those that may help with a problem.
    pub(super) fn promising_suggestions(&mut self) -> Vec<Fix> {
        if self.triage.problems().next().is_none() {
            return Vec::new();
        }
        let mut suggestions = self.suggestions();
        let variations = suggestions.iter().map(|it| self.variation(it)).collect();
        self.replay_until(variations, &Cutoff::of(self.triage.problems()));
        suggestions.retain(|it| !self.cut_off.contains(&self.variation(it)));
        suggestions
    }
}

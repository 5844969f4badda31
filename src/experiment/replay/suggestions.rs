//! Replays a lesson's suggestions for as long as they may help with a problem.

use super::Replayer;
use super::fixes::verdict::EFFECT;
use crate::experiment::fix::Fix;
use crate::insight::diagnosis::triage::{Amounts, ProblemHarm, Symptom};
use crate::scenario::lesson::Suggestion;
use crate::session::Session;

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
    fn of<'a>(harms: impl Iterator<Item = &'a ProblemHarm>, amounts: &Amounts) -> Self {
        let targets = harms.map(|it| Target {
            symptom: it.symptom,
            amount: amounts.of(it.symptom),
            addressed: it.amount,
        });
        Self(targets.collect())
    }

    pub(super) fn is_reached(&self, replay: &Session) -> bool {
        let is_missed = |it: &Target| {
            let least = it
                .symptom
                .lower_bound(replay.simulation(), replay.insight());
            (it.amount.saturating_sub(least) as f64) < (1.0 - EFFECT) * it.addressed as f64
        };
        !self.0.is_empty() && self.0.iter().all(is_missed)
    }
}

impl Replayer<'_> {
    /// The suggestions of an unchanged lesson that are meant as fixes. They must leave its faults
    /// alone, and its retention, which only a topic's owner can decide.
    pub(super) fn suggestions(&self) -> Vec<Fix> {
        let run = self.run;
        let is_allowed = |it: &Suggestion| {
            it.changes
                .iter()
                .all(|(path, _)| !path.starts_with("timeline") && !path.contains(".retention."))
        };
        let all = run.lesson().suggestions.iter();
        all.filter(|it| it.helps && is_allowed(it))
            .filter(|_| run.follows_its_lesson())
            .map(|it| Fix::suggested(it, run.scenario()))
            .collect()
    }

    /// Replays the suggestions, and returns those that may help with a problem.
    pub(super) fn promising_suggestions(&mut self) -> Vec<Fix> {
        if self.triage.problems.is_empty() {
            return Vec::new();
        }
        let mut suggestions = self.suggestions();
        let variations = suggestions.iter().map(|it| self.variation(it)).collect();
        self.replay_until(
            variations,
            &Cutoff::of(self.triage.leads(), &self.triage.amounts),
        );
        suggestions.retain(|it| !self.cut_off.contains(&self.variation(it)));
        suggestions
    }
}

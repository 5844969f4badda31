//! Replays a lesson's suggestions for as long as they may help with a problem.

use std::sync::Arc;

use super::Replayer;
use super::fixes::verdict::EFFECT;
use super::play::Cutoff;
use crate::experiment::fix::Fix;
use crate::insight::diagnosis::triage::Triage;
use crate::scenario::lesson::Suggestion;
use crate::session::Session;

/// Ends a replay once it can help with no problem.
fn cutoff(triage: &Triage) -> Cutoff {
    let limits = triage.leads().map(|it| {
        let total = triage.amounts.of(it.symptom) as f64;
        (it.symptom, total - (1.0 - EFFECT) * it.amount as f64)
    });
    let limits: Vec<_> = limits.collect();
    Arc::new(move |replay: &Session| {
        limits.iter().all(|&(symptom, most)| {
            most < symptom.lower_bound(replay.simulation(), replay.insight()) as f64
        })
    })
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
        self.with_cutoff(Some(cutoff(self.triage)), |replayer| {
            replayer.replay_all(variations);
            suggestions.retain(|it| !replayer.rejected.contains(&replayer.variation(it)));
        });
        suggestions
    }
}

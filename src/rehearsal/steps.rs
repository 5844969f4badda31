//! Opens, completes and times out the steps of a playbook.

use crate::insight::Insight;
use crate::sim::time::SimTime;

use super::StepState;
use super::attempt::Performed;
use super::plan::{Requirement, StepRule, Trigger};
use super::playbook::StepTerms;
use super::typed::Deed;
use super::watch::Watch;

/// One step while time passes.
#[derive(Clone, Debug)]
pub(super) struct Progress {
    pub(super) trigger: Option<Watch>,
    pub(super) requirement: Option<Watch>,
    pub(super) state: StepState,
}

/// What a step is judged by at one sample.
pub(super) struct Sample<'a> {
    pub(super) now: SimTime,
    pub(super) insight: &'a Insight,
    /// The state of each alert.
    pub(super) firing: &'a [bool],
    /// What was typed since the last sample.
    pub(super) deeds: &'a [Deed],
    pub(super) actions: &'a [Performed],
    pub(super) has_begun: bool,
    /// Whether a command also counts before its step's `when`.
    pub(super) counts_early: bool,
}

impl Progress {
    /// `is_unblocked`: the step that this one comes after is done.
    pub(super) fn sample(
        &mut self,
        (rule, terms): (&StepRule, &StepTerms),
        is_unblocked: bool,
        sample: &Sample<'_>,
    ) {
        let (now, state) = (sample.now, &mut self.state);
        for watch in self.trigger.iter_mut().chain(&mut self.requirement) {
            watch.sample(sample.insight, (now, sample.firing));
        }
        let was_open = state.opened.is_some();
        let is_due = match (&rule.when, &self.trigger) {
            _ if terms.opens_at_page => sample.has_begun,
            (Trigger::At(at), _) => *at <= now,
            (Trigger::When(sustained), watch) => {
                (watch.as_ref()).is_some_and(|it| it.holds(sustained.hold, now))
            }
        };
        if !was_open && is_due && is_unblocked {
            state.opened = Some(now);
        }
        let counts = state.opened.is_some() || terms.opens_at_page || sample.counts_early;
        if state.done.is_some() || !counts {
            return;
        }
        state.done = match (&rule.require, &self.requirement) {
            (None, _) => state.opened,
            (Some(Requirement::Commands(commands, _)), _) => {
                let meets = |it: &&Performed| {
                    (terms.required.iter()).any(|wanted| wanted.is_met_by(&it.meaning))
                };
                let equals = |it: &&Deed| it.kind.command().is_some_and(|it| commands.contains(it));
                let met = sample.actions.iter().find(meets).map(|it| it.at);
                met.or_else(|| sample.deeds.iter().find(equals).map(|it| it.at))
            }
            // A condition has to hold after the step has opened.
            (Some(Requirement::State(sustained)), watch) => {
                let holds = (watch.as_ref()).is_some_and(|it| it.holds(sustained.hold, now));
                (was_open && holds).then_some(now)
            }
        };
        let limit = state.opened.zip(rule.before);
        let is_late = limit.is_some_and(|(opened, before)| before < now.since(opened));
        if state.missed.is_none() && is_late && state.done.is_none() {
            state.missed = Some(now);
        }
    }
}

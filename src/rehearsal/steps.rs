//! Opens, completes and times out the steps of a rehearsal's playbook at each sample.

use super::log::{Entry, Kind, Request};
use super::playbook::{Opening, PlaybookStep, Task};
use super::watch::Watch;
use super::{StepState, inspection};
use crate::insight::Insight;
use crate::sim::command::operation::Operation;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::command::{BrokerFault, Command};
use crate::sim::time::SimTime;

/// The running state of one step.
#[derive(Clone, Debug)]
pub(super) struct Progress {
    pub(super) trigger: Option<Watch>,
    pub(super) requirement: Option<Watch>,
    pub(super) state: StepState,
}

/// The inputs for judging steps at one sample.
pub(super) struct Sample<'a> {
    pub(super) now: SimTime,
    pub(super) insight: &'a Insight,
    /// The state of each alert.
    pub(super) firing: &'a [bool],
    /// The commands given since the last sample.
    pub(super) entries: &'a [&'a Entry],
    pub(super) has_begun: bool,
    /// Whether a command also counts before its step's `when`.
    pub(super) counts_early: bool,
}

impl Progress {
    /// Updates the step. `is_unblocked` is whether the step that it comes `after` lets it open.
    pub(super) fn sample(&mut self, step: &PlaybookStep, is_unblocked: bool, sample: &Sample<'_>) {
        let now = sample.now;
        let state = &mut self.state;
        for watch in self.trigger.iter_mut().chain(&mut self.requirement) {
            watch.sample(sample.insight, (now, sample.firing));
        }
        let was_open = state.opened.is_some();
        let holds = |watch: &Option<Watch>, hold| watch.iter().any(|it| it.holds(hold, now));
        let is_due = match &step.opens {
            Opening::AtPage => sample.has_begun,
            Opening::At(at) => *at <= now,
            Opening::When(check) => holds(&self.trigger, check.hold),
        };
        if !was_open && is_due && is_unblocked {
            state.opened = Some(now);
        }
        let counts = state.opened.is_some() || step.opens_at_page() || sample.counts_early;
        if state.done.is_some() || !counts {
            return;
        }
        state.done = match &step.require {
            None => state.opened,
            Some(Task::Commands {
                meanings,
                operations,
                ..
            }) => {
                let completes =
                    |it: &&&Entry| meets(it, meanings).is_some() || has_any(it, operations);
                sample.entries.iter().find(completes).map(|it| it.at)
            }
            // A condition has to hold after the step has opened.
            Some(Task::State(check)) => {
                (was_open && holds(&self.requirement, check.hold)).then_some(now)
            }
        };
        let limit = state.opened.zip(step.before);
        let is_late = limit.is_some_and(|(opened, before)| before < now.since(opened));
        if state.missed.is_none() && is_late && state.done.is_none() {
            state.missed = Some(now);
        }
    }
}

/// The index of the first alternative that an entry meets.
pub(super) fn meets(entry: &Entry, alternatives: &[Meaning]) -> Option<usize> {
    let queried = inspection::of_query(&entry.line);
    let is_met = |required: &Meaning| {
        let mut typed = entry
            .meanings
            .iter()
            .chain(queried.iter().filter(|_| entry.kind == Kind::Read));
        typed.any(|it| required.is_met_by(it) || inspection::shows_same(required, it))
    };
    let index = alternatives.iter().position(is_met);
    index.filter(|_| entry.request != Some(Request::Misdirected))
}

fn has_any(entry: &Entry, operations: &[Operation]) -> bool {
    let commands: Vec<_> = operations.iter().filter_map(Operation::command).collect();
    let mut steps = entry.operation.iter().flat_map(|it| &it.commands);
    steps.any(|step| match *step {
        Command::RestartBroker(broker)
            if commands.contains(&&Command::Broker(broker, BrokerFault::Stop)) =>
        {
            true
        }
        _ => commands.contains(&step),
    })
}

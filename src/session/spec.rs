//! `RunSpec`: the one value that describes a run. A what-if, replay, query or wider focus clones
//! it, changes the clone and starts that, so none of them can forget a part of the run.

use std::sync::Arc;

use super::snapshot::Snapshots;
use super::{Memory, Session};
use crate::os::interrupt::Interrupted;
use crate::rehearsal::attempt::Attempt;
use crate::rehearsal::log::Scheduled;
use crate::scenario::document::Difference;
use crate::scenario::{Scenario, focus_override};
use crate::sim::command::operation::Operation;
use crate::sim::config::Config;
use crate::sim::time::SimTime;

/// A base scenario and all changes to it. Equal values give the same run.
#[derive(Clone, Debug)]
pub(crate) struct RunSpec {
    /// The files, with the settings, seed, duration and focus that override them.
    pub(crate) scenario: Arc<Scenario>,
    /// The mode and the command log, even if the run is not a rehearsal.
    pub(crate) attempt: Attempt,
    /// Commands of the timeline or the log that are left out.
    pub(crate) omitted: Vec<Scheduled>,
    /// How the scenario differed from its base before any what-if.
    pub(super) opened_with: Vec<Difference>,
    /// The label of each what-if, oldest first.
    pub(super) what_ifs: Vec<String>,
    /// How many of the first of them a reload has replaced.
    pub(super) what_ifs_replaced: usize,
    /// When a runbook begins, if the scenario has no goals.
    pub(super) maintenance: Option<SimTime>,
}

impl RunSpec {
    pub(super) fn new(scenario: Arc<Scenario>) -> Self {
        Self {
            opened_with: scenario.changes.from_base.clone(),
            scenario,
            attempt: Attempt::default(),
            omitted: Vec::new(),
            what_ifs: Vec::new(),
            what_ifs_replaced: 0,
            maintenance: None,
        }
    }

    /// The same commands and omissions in another scenario, which gets the key tracking and focus
    /// that they need.
    pub(crate) fn with_scenario(&self, scenario: Scenario) -> Self {
        let prepared = self.prepared(&scenario);
        Self {
            scenario: Arc::new(prepared.unwrap_or(scenario)),
            ..self.clone()
        }
    }

    /// [`Scenario::prepared_for`] the typed commands.
    pub(super) fn prepared(&self, scenario: &Scenario) -> Option<Scenario> {
        let typed = self.attempt.log.schedule().iter();
        let typed: Vec<_> = typed.map(|it| &*it.operation).collect();
        if typed.is_empty() {
            return None;
        }
        let mut config = Config::clone(&scenario.config);
        for operation in &typed {
            config.admit_operation(operation);
        }
        scenario.prepared_for(&typed, &config)
    }

    /// A quick test, which takes a scenario that was loaded again for another one.
    pub(super) fn is_same_run(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.scenario, &other.scenario)
            && self.omitted == other.omitted
            && self.attempt.log.schedule() == other.attempt.log.schedule()
    }

    pub(crate) fn omits(&self, at: SimTime, operation: &Operation) -> bool {
        self.omitted
            .iter()
            .any(|it| it.at == at && *it.operation == *operation)
    }

    /// The typed commands that are not left out.
    pub(crate) fn typed(&self) -> impl Iterator<Item = &Scheduled> {
        let all = self.attempt.log.schedule().iter();
        all.filter(|command| !self.omitted.contains(command))
    }
}

impl Session {
    /// The times of the timeline's commands that are not left out.
    pub(crate) fn timeline_times(&self) -> impl Iterator<Item = SimTime> {
        let timeline = self.spec.scenario.config.timeline.iter();
        timeline
            .filter(|(at, operation)| !self.spec.omits(*at, operation))
            .map(|(at, _)| *at)
    }

    /// The values of `--set` that keep the key tracking and the focus that were needed by commands
    /// that the run no longer has.
    pub(crate) fn detail_overrides(&self) -> Vec<String> {
        let scenario = &self.spec.scenario;
        let timeline = scenario
            .config
            .timeline
            .iter()
            .filter(|(at, it)| *at <= self.end() && !self.spec.omits(*at, it));
        let operations = timeline
            .map(|(_, it)| it)
            .chain(self.spec.typed().map(|it| &*it.operation));
        let mut sets = scenario.history_overrides(operations, self.simulation.config());
        let focus = &scenario.config.focus;
        if !self.spec.omitted.is_empty() && !focus.named().is_empty() {
            let exact = focus.names(true, &scenario.config).concat();
            let exact: Vec<_> = exact.into_iter().map(str::to_owned).collect();
            sets.push(focus_override(&exact));
        }
        sets
    }

    pub(crate) const fn spec(&self) -> &RunSpec {
        &self.spec
    }

    /// Leaves out the work that a replay's outcome does not depend on.
    pub(crate) fn reduce_to_replay(&mut self) {
        self.insight.reduce_to_replay();
        self.snapshots = Snapshots::new(Memory::ForwardsOnly);
        // The replays of an attempt also tell when its goals were met.
        if !self.is_attempt() {
            self.rehearsal = None;
        }
        (self.continued, self.unchanged, self.before) = Default::default();
        self.judge_as_written();
    }

    /// Speeds up a replay of which only the totals matter.
    pub(crate) const fn stop_diagnosing(&mut self) {
        self.insight.stop_diagnosing();
    }

    /// Lets this copy of a run that has reached its end go on until `end`.
    pub(super) fn prolong(&mut self, end: SimTime) {
        self.simulation.end_at(end);
        self.is_finished = false;
        self.reduce_to_replay();
    }

    /// A copy of this unfinished run, which has ended now.
    pub(crate) fn ended(&self) -> Self {
        let mut copy = self.clone();
        copy.simulation.end_at(self.now());
        copy.finish();
        copy
    }

    /// A copy of this finished run that goes on until `end`, without expectations.
    pub(crate) fn prolonged(&self, end: SimTime) -> Self {
        let mut copy = self.clone();
        copy.prolong(end);
        copy.insight.expect(&[].into());
        copy
    }

    /// This run at time zero, for a replay that nobody watches.
    pub(crate) fn rerun(&self) -> Self {
        Self::start(self.spec.clone(), Memory::ForwardsOnly)
    }

    /// Starts `spec` in place of this run: with its shell, and observing what it observes.
    pub(super) fn successor(&self, spec: RunSpec, memory: Memory) -> Self {
        let mut next = Self::start(spec, memory);
        next.shell = self.shell.clone();
        next.insight.watch_like(&self.insight);
        for &metric in &self.tracked {
            // Cannot fail: this run tracked these within the same series limit.
            let _tracked = next.track(metric);
        }
        next.restart_snapshots();
        next
    }

    /// Gives the run the key tracking and focus that a typed command needs. It then equals a run
    /// with that command in its timeline.
    pub(super) fn prepare_for(&mut self, operation: &Operation) -> Result<(), Interrupted> {
        let prepared = self
            .spec
            .scenario
            .prepared_for(&[operation], self.simulation.config());
        prepared.map_or(Ok(()), |scenario| self.replay_as(scenario))
    }

    /// Replays the run up to now in a more detailed form of its scenario. An interruption leaves
    /// the run unchanged.
    pub(super) fn replay_as(&mut self, scenario: Scenario) -> Result<(), Interrupted> {
        let mut next = self.successor(self.spec.with_scenario(scenario), self.snapshots.memory);
        next.run_to("replaying in more detail", self.now())?;
        if self.is_on_call() && self.called_at().is_some() {
            // The page may now come a little later.
            next.skip_to_page();
        }
        next.trials = self.trials.take();
        *self = next;
        Ok(())
    }
}

#[cfg(test)]
mod tests;

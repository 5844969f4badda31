//! A session's command journal: records commands, and submits them to the engine when they are due.

use std::sync::Arc;

use crate::command::{Problem, render_operation};
use crate::rehearsal::log::{CommandLog, Entry, Kind, Scheduled};
use crate::sim::command::operation::Operation;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::time::{SimSpan, SimTime};

use super::Session;

impl Session {
    /// The operator's commands. After a rewind, this includes those that will be replayed.
    pub(crate) const fn command_log(&self) -> &CommandLog {
        &self.spec.attempt.log
    }

    /// The operations that typed commands have given to the engine, or will give, in time order.
    #[doc(hidden)]
    pub fn journal(&self) -> &[Scheduled] {
        self.command_log().schedule()
    }

    /// The number of commands that the engine has refused so far.
    pub(crate) fn refusal_count(&self) -> usize {
        self.insight.commands.refusals.len()
    }

    /// Why the engine refused all commands of the last typed operation, if it did so after its
    /// first `earlier` refusals.
    pub(crate) fn refusal_of_last_typed(&self, earlier: usize) -> Option<&str> {
        let typed = self.journal()[..self.given].last()?;
        let refusals = self.insight.commands.refusals.get(earlier..)?;
        let reasons = typed.operation.commands.iter().map(|command| {
            let mut refusals = refusals.iter().filter(|it| it.at == typed.at);
            let refusal = refusals.find(|it| it.operation.commands.contains(command))?;
            Some(refusal.reason.as_str())
        });
        reasons.reduce(|first, next| next.and(first))?
    }

    /// Whether a typed command takes effect at this time.
    pub(crate) fn has_typed_at(&self, at: SimTime) -> bool {
        self.journal().iter().any(|it| it.at == at)
    }

    pub(super) const fn log_mut(&mut self) -> &mut CommandLog {
        &mut self.spec.attempt.log
    }

    /// Logs an entry that does not change the run. Does nothing outside a rehearsal.
    pub(super) fn record(&mut self, entry: Entry) {
        if self.rehearsal.is_some() {
            self.log_mut().record(entry);
        }
    }

    pub(super) fn remember(&mut self, line: &str, kind: Kind) {
        self.record(Entry::new(self.now(), line, kind));
    }

    pub(super) fn record_read(&mut self, line: &str, meaning: Meaning) {
        self.record(Entry {
            meanings: vec![meaning],
            ..Entry::new(self.now(), &crate::secrets::masked(line), Kind::Read)
        });
    }

    /// Logs a change and submits it to the engine if it is due. Later entries are discarded.
    pub(super) fn submit(&mut self, entry: Entry) -> Result<(), Problem> {
        if self.is_over() {
            let problem = Problem::new("the run is over", 0..entry.line.len());
            return Err(problem.hint("rewind first with `,`, `[` or `goto -10s`"));
        }
        self.diverge_at(entry.at);
        self.log_mut().diverge(entry);
        let _given = self.submit_due();
        Ok(())
    }

    /// Whether a sample includes the typed commands of its instant, as it does the timeline's. An
    /// operator instead reacts to what the sample showed, and a live run cannot repeat an instant.
    pub(super) fn samples_after_commands(&self) -> bool {
        self.playbook().victory.is_empty() && !self.is_live()
    }

    /// Forgets what is known of the run from `at` on, where its commands have changed.
    pub(super) fn diverge_at(&mut self, at: SimTime) {
        let interval = self.simulation.config().sample.as_nanos();
        let changes_sample =
            self.samples_after_commands() && at.as_nanos().is_multiple_of(interval);
        self.snapshots.retain(|it| {
            if changes_sample {
                it.next_sample <= at
            } else {
                it.simulation.now() <= at
            }
        });
        self.known.forget_after(at);
        self.is_sample_stale |= changes_sample && at == self.now();
    }

    /// Whether the next advance first repeats this instant, to sample it with its commands.
    pub(crate) const fn is_sample_stale(&self) -> bool {
        self.is_sample_stale
    }

    /// Repeats this instant from a snapshot. Without snapshots, the earlier sample stays.
    pub(super) fn resample(&mut self) {
        let now = self.now();
        self.is_sample_stale = false;
        if self.restore_before(now) {
            let _reached = self.advance_to(now, u64::MAX);
        }
    }

    /// Schedules an operation `delay` from now, with its canonical command line.
    pub(super) fn after(&self, delay: SimSpan, mut operation: Operation) -> Scheduled {
        self.simulation.pin_rollback(&mut operation);
        Scheduled {
            at: self.now() + delay,
            line: render_operation(&operation, &self.names),
            operation: Arc::new(operation),
        }
    }

    /// The next operation for the engine.
    pub(super) fn pending(&self) -> Option<&Scheduled> {
        self.spec.attempt.log.schedule().get(self.given)
    }

    /// Submits the next operation to the engine if it is due, and returns whether it was.
    /// Operations go one at a time, so that each follows all other events of its instant.
    pub(super) fn submit_due(&mut self) -> bool {
        let Some(next) = self.pending().filter(|it| it.at <= self.now()) else {
            return false;
        };
        let at = next.at;
        let operation = Operation::clone(&next.operation);
        let needs_slot = self.simulation.config().lacks_slot_for(&operation);
        let omitted = self
            .spec
            .omitted
            .iter()
            .find(|&omitted| omitted == next)
            .cloned();
        self.simulation.enqueue(at, operation);
        if let Some(omitted) = omitted {
            self.simulation.cancel(at, &omitted.operation);
        }
        self.given += 1;
        if needs_slot {
            self.follow_config();
        }
        true
    }
}

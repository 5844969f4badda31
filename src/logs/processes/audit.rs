//! A bounded history, for the simulated shell's tools, of the operations applied to the cluster and
//! of process starts and exits.

use std::collections::VecDeque;
use std::sync::Arc;

use super::Change;
use crate::sim::command::Command;
use crate::sim::command::deploy::Target;
use crate::sim::command::operation::Operation;
use crate::sim::config::Config;
use crate::sim::fact::Fact;
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::log_event::Process;
use crate::sim::time::SimTime;

/// The limit for each list, so that a crash loop does not displace the change that caused it.
const ENTRIES_MAX: usize = 1_000;

/// Oldest first.
type Entries<T> = Arc<VecDeque<(SimTime, T)>>;

#[derive(Clone, Debug, Default)]
pub(crate) struct Audit {
    /// Includes faults, which readers must not reveal.
    pub(crate) operations: Entries<Arc<Operation>>,
    pub(crate) processes: Entries<Change>,
}

pub(super) fn push<T: Clone>(entries: &mut Entries<T>, at: SimTime, entry: T) {
    let entries = Arc::make_mut(entries);
    if entries.len() == ENTRIES_MAX {
        entries.pop_front();
    }
    entries.push_back((at, entry));
}

impl Audit {
    pub(super) fn observe(&mut self, batch: &EventBatch) {
        for event in &batch.facts {
            let operation = match &event.fact {
                Fact::CommandApplied(it) if !matches!(**it, Command::Inquire(_)) => {
                    Some(Arc::new(Command::clone(it).into()))
                }
                Fact::OperationApplied(operation) => Some(Arc::clone(operation)),
                _ => None,
            };
            if let Some(operation) = operation {
                push(&mut self.operations, event.at, operation);
            }
        }
    }

    /// Whether a deploy caused the exit or restart, at `at`, of a process started at `started`.
    pub(super) fn replaces(
        &self,
        process: Process,
        (started, at): (SimTime, SimTime),
        config: &Config,
    ) -> bool {
        let is_target = |target: &Target| match (target, process) {
            (Target::Producers(all), Process::Producer(it)) => all.binary_search(&it).is_ok(),
            (Target::Group(group), Process::Consumer(it)) => {
                config.consumers[it.index()].group == *group
            }
            _ => false,
        };
        let since = self.operations.iter().rev();
        let mut since = since.take_while(|it| started < it.0 || at <= it.0);
        since.any(|(applied, operation)| {
            // Scaling acts at once, but a release waits for the old process to close.
            matches!(&operation.commands[..], [Command::Deploy(it)] if is_target(&it.target)
                && (*applied == at || *applied < at && !it.only_scales()))
        })
    }
}

//! The stable public API for building a [`Simulation`], enqueuing commands and draining its output:
//! thin wrappers around the engine's internal methods.

use std::sync::Arc;

use super::command::Command;
use super::config::Config;
use super::extension::Occurrence;
use super::fact::event_batch::{Emitted, EventBatch};
use super::fact::{Flow, Stamped};
use super::ids::PartitionIndex;
use super::log::partition::Partition;
use super::log::transactions::lane::Run;
use super::time::SimTime;
use super::trace::Trace;
use super::{Cuts, Simulation};
use crate::sim::fact::latency::RecordLatency;

/// Facts and flows since the last drain.
#[derive(Clone, Debug, Default)]
pub struct Output {
    /// In order of (time, rank, number).
    pub facts: Vec<Stamped>,
    /// Ordered only within each entity, except that appends are in time order.
    pub flows: Vec<Flow>,
    /// Whether logs were truncated.
    pub cuts: Cuts,
    /// Ordered only within each entity.
    pub traces: Vec<Trace>,
}

impl Output {
    /// A copy, for consumers of the engine's own batch.
    pub fn to_batch(&self) -> EventBatch {
        let latencies = self.flows.iter().filter_map(|flow| match flow {
            Flow::Acknowledged(batch) => Some(RecordLatency::of_batch(batch)),
            _ => None,
        });
        EventBatch {
            latencies: latencies.collect(),
            events: self.facts.iter().cloned().map(Emitted::Fact).collect(),
            flows: self.flows.clone(),
            cuts: self.cuts,
            traces: self.traces.clone(),
            ..EventBatch::default()
        }
    }
}

impl Partition {
    /// The last runs of the log, in order of offsets; `most` of them at most.
    pub fn lane(&self, most: usize) -> Vec<Run> {
        let before = |end: u64| (self.log.start_offset() < end).then(|| self.run_at(end - 1));
        let runs = std::iter::successors(before(self.log.end_offset()), |run| before(run.offset));
        let mut runs: Vec<_> = runs.take(most).collect();
        runs.reverse();
        runs
    }
}

impl Simulation {
    /// The last runs of a partition's log, in order of offsets; `most` of them at most.
    pub fn lane(&self, index: PartitionIndex, most: usize) -> Vec<Run> {
        self.partition_log(index).lane(most)
    }

    /// The configured simulation at time zero.
    pub fn new(config: Arc<Config>) -> Self {
        Self::from_setup(&config.into())
    }

    /// Applies a command at `at`, after everything else of that time; a past time means now.
    pub fn enqueue(&mut self, at: SimTime, command: Command) {
        self.submit(at, command.into());
    }

    /// Replaces `out` with the output since the last call, up to the current time.
    pub fn drain(&mut self, out: &mut Output) {
        let mut batch = EventBatch {
            flows: std::mem::take(&mut out.flows),
            ..EventBatch::default()
        };
        self.drain_batch(&mut batch);
        *out = Output {
            facts: batch.facts().cloned().collect(),
            flows: batch.flows,
            cuts: batch.cuts,
            traces: batch.traces,
        };
    }

    /// The occurrences that belong to the last [`Simulation::drain`], in time order.
    pub fn occurrences(&self) -> &[(SimTime, Occurrence)] {
        &self.outbox.last_occurrences
    }
}

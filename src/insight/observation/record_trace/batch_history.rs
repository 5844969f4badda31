//! The batch history of topics whose records are tracked individually, so that a record
//! can be followed from `send()` to its last copy.
//!
//! Memory: a partition keeps its latest [`STEPS_MAX`] steps and as many deliveries to consumers, in
//! chunks that snapshots share.

use crate::compact::Chunks;
use crate::sim::config::{Config, HistoryDetail};
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::{Acknowledged, Consumed, Flow};
use crate::sim::ids::{PartitionIndex, ProducerIndex};
use crate::sim::time::SimTime;
use crate::sim::trace::{Trace, TraceStep};

/// The maximum steps, and the maximum deliveries to consumers, kept per partition.
pub(crate) const STEPS_MAX: usize = 131_072;

/// One event in the history of a range of consecutive records.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Step {
    /// The time of the event.
    pub at: SimTime,
    /// The producer of the records.
    pub producer: ProducerIndex,
    /// The ordinal of the first record.
    pub first_ordinal: u64,
    /// The number of records.
    pub records: u32,
    /// The event.
    pub(crate) happened: Happened,
}

impl Step {
    /// Ordinal after the last record.
    pub(crate) fn end_ordinal(&self) -> u64 {
        self.first_ordinal.saturating_add(u64::from(self.records))
    }
}

/// An event that affects a range of consecutive records.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Happened {
    /// A leader appended them.
    Appended {
        /// The offset of the first record.
        base_offset: u64,
    },
    /// Their callbacks ran without an error.
    Acknowledged(Acknowledged),
    /// A step that the engine reports as a [`Trace`].
    Traced(TraceStep),
}

/// The batch history of all topics whose records are tracked.
#[derive(Clone, Debug, Default)]
pub(crate) struct Diary {
    /// By topic: whether its records are tracked.
    is_followed: Vec<bool>,
    /// By partition.
    pages: Vec<Page>,
}

#[derive(Clone, Debug, Default)]
struct Page {
    steps: Chunks<Step>,
    deliveries: Chunks<Consumed>,
}

impl Diary {
    /// An empty history for a run.
    pub fn new(config: &Config) -> Self {
        let is_followed = |topic: &crate::sim::config::TopicConfig| {
            let existing = topic.existing.as_ref();
            existing.is_some_and(|existing| existing.history == HistoryDetail::Records)
        };
        Self {
            is_followed: config.topics.iter().map(is_followed).collect(),
            pages: Vec::new(),
        }
    }

    /// Processes the engine's output since the last call.
    pub(crate) fn observe_batch(&mut self, output: &EventBatch) {
        if !self.is_followed.contains(&true) {
            return;
        }
        for trace in &output.traces {
            self.note_trace(trace);
        }
        for flow in &output.flows {
            match *flow {
                Flow::Appended(appended) => {
                    let step = Step {
                        at: appended.at,
                        producer: appended.producer,
                        first_ordinal: appended.first_ordinal,
                        records: appended.records,
                        happened: Happened::Appended {
                            base_offset: appended.base_offset,
                        },
                    };
                    self.note(appended.partition, step);
                }
                Flow::Acknowledged(batch) => {
                    let step = Step {
                        at: batch.at,
                        producer: batch.producer,
                        first_ordinal: batch.first_ordinal,
                        records: batch.records,
                        happened: Happened::Acknowledged(batch),
                    };
                    self.note(batch.partition, step);
                }
                Flow::Consumed(consumed) => {
                    if let Some(page) = self.page(consumed.partition) {
                        page.deliveries.push(consumed);
                        page.deliveries.trim(STEPS_MAX);
                    }
                }
                _ => {}
            }
        }
    }

    /// The steps of a partition's records. Those of one batch are in time order.
    pub fn steps(&self, partition: PartitionIndex) -> impl Iterator<Item = &Step> {
        let page = self.pages.get(partition.index());
        page.into_iter().flat_map(|page| page.steps.iter())
    }

    /// The deliveries of a partition's records to consumers, in time order for each consumer.
    pub(crate) fn deliveries(&self, partition: PartitionIndex) -> impl Iterator<Item = &Consumed> {
        let page = self.pages.get(partition.index());
        page.into_iter().flat_map(|page| page.deliveries.iter())
    }

    fn note_trace(&mut self, trace: &Trace) {
        let step = Step {
            at: trace.at,
            producer: trace.producer,
            first_ordinal: trace.first_ordinal,
            records: trace.records,
            happened: Happened::Traced(trace.step),
        };
        self.note(trace.partition, step);
    }

    fn note(&mut self, partition: PartitionIndex, step: Step) {
        if let Some(page) = self.page(partition) {
            page.steps.push(step);
            page.steps.trim(STEPS_MAX);
        }
    }

    /// The history of a partition, if its topic is tracked.
    fn page(&mut self, partition: PartitionIndex) -> Option<&mut Page> {
        let topic = partition.name().topic.index();
        if !self.is_followed.get(topic).copied().unwrap_or(false) {
            return None;
        }
        if self.pages.len() <= partition.index() {
            self.pages.resize_with(partition.index() + 1, Page::default);
        }
        self.pages.get_mut(partition.index())
    }
}

impl Happened {
    /// The order of events that have the same time.
    pub(crate) const fn rank(self) -> u8 {
        match self {
            Self::Traced(TraceStep::SentAgain { .. }) => 0,
            Self::Traced(TraceStep::Sent { .. }) => 1,
            Self::Appended { .. } | Self::Traced(TraceStep::Recognised { .. }) => 2,
            Self::Traced(TraceStep::Truncated { .. }) => 3,
            Self::Traced(TraceStep::Retried { .. }) => 4,
            Self::Acknowledged(_)
            | Self::Traced(TraceStep::Failed { .. } | TraceStep::Abandoned) => 5,
        }
    }
}

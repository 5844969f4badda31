//! [`EventBatch`], the output of one drain of the simulation engine: the facts, flows, traces and
//! log entries since the previous drain.

use crate::compact::SortedMap;
use crate::sim::Cuts;
use crate::sim::fact::latency::RecordLatency;
use crate::sim::fact::log_event::LogEntry;
use crate::sim::fact::{ErrorClass, Flow, Stamped};
use crate::sim::ids::ProducerIndex;
use crate::sim::trace::Trace;

/// Everything that happened since the previous drain.
#[derive(Clone, Debug, Default)]
pub struct EventBatch {
    /// By time, precedence, rank, and each entity's own order.
    pub facts: Vec<Stamped>,
    /// In each entity's own order only; appends in order of time.
    pub flows: Vec<Flow>,
    pub(crate) cuts: Cuts,
    /// The records that got their result, in each producer's own order only.
    pub(crate) latencies: Vec<RecordLatency>,
    /// In each entity's own order only.
    pub(crate) traces: Vec<Trace>,
    /// In each process's own order only.
    pub(crate) log: Vec<LogEntry>,
    /// The number of refused `send()` calls that have no fact of their own.
    pub(crate) repeated_refusals: SortedMap<(ProducerIndex, ErrorClass), u64>,
}

//! The configuration of a `source` load, which produces what it consumes.

use crate::sim::ids::{ConsumerIndex, ProducerIndex};
use crate::sim::time::SimSpan;

/// A consume-transform-produce application: a consumer and a producer in one process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SourceConfig {
    pub(crate) producer: ProducerIndex,
    pub(crate) consumer: ConsumerIndex,
    pub(crate) commit: SourceCommit,
}

/// How and when a source commits its offsets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SourceCommit {
    /// Through the consumer, once the output is flushed: at least once.
    AfterFlush,
    /// In one transaction per `poll()`.
    EachPoll,
    /// In a transaction of this many records.
    Records(u32),
    /// In a transaction of this duration.
    Every(SimSpan),
}

impl SourceCommit {
    pub(crate) fn is_transactional(self) -> bool {
        self != Self::AfterFlush
    }
}

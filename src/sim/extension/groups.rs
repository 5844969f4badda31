//! Consumer group inputs that `Config` cannot hold: static members and `source` loads.

use std::sync::Arc;

use crate::compact::SortedMap;
use crate::sim::ids::{ConsumerIndex, ProducerIndex};
use crate::sim::time::SimSpan;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct GroupSetup {
    /// The `group.instance.id` of each static member.
    pub(crate) instance_ids: SortedMap<ConsumerIndex, Arc<str>>,
    pub(crate) sources: Vec<SourceConfig>,
}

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

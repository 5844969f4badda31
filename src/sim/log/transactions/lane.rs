//! Divides a partition's log into runs of offsets for display: plain records, a transaction's
//! records with their outcome, and markers.

use crate::kafka::transaction::{ProducerIdAndEpoch, TransactionResult};
use crate::sim::log::partition::Partition;
use crate::sim::log::transactions::producer_states::Fate;

/// Consecutive offsets of the same kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Run {
    /// Its first offset.
    pub offset: u64,
    /// The number of offsets.
    pub(crate) offsets: u64,
    /// Their contents.
    pub what: RunKind,
}

/// The contents of a run of offsets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RunKind {
    /// Records outside of transactions, or too old to be told apart.
    Plain,
    /// Records of a transaction, with its outcome.
    Records(ProducerIdAndEpoch, Fate),
    /// The control record that ends one, with the epoch that it carries.
    Marker(ProducerIdAndEpoch, TransactionResult),
}

impl Run {
    /// Offset after its last one.
    pub(crate) fn end_offset(&self) -> u64 {
        self.offset + self.offsets
    }
}

impl Partition {
    /// The run that has `offset`, which must be in the log.
    pub(crate) fn run_at(&self, offset: u64) -> Run {
        let states = self.transactions();
        let extent = states.map_or(0..u64::MAX, |states| states.extent_at(offset));
        let what = states.and_then(|states| match states.marker_at(offset) {
            Some(marker) => Some(RunKind::Marker(marker.producer, marker.result)),
            None => states
                .fate(offset)
                .map(|(producer, fate)| RunKind::Records(producer, fate)),
        });
        let start = extent.start.max(self.log.start_offset());
        Run {
            offset: start,
            offsets: extent.end.min(self.log.end_offset()).saturating_sub(start),
            what: what.unwrap_or(RunKind::Plain),
        }
    }
}

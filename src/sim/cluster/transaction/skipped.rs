//! Transaction markers that a coordinator skips because their partition has no leader, and the
//! state of the records that they leave open.
//!
//! Source: `TransactionMarkerChannelManager.addTxnMarkersToBrokerQueue`, which runs for the first
//! attempt, for each retry and after a coordinator has loaded its log.
//!
//! Recordings show that Kafka 4.3.1 and 4.4.0 skip the marker, and that 3.9.1, 4.0.2, 4.1.2 and
//! 4.2.1 wait. A dead broker counts as leader until it is fenced. A partition that misses a
//! timeout's ABORT marker does not learn the new epoch, so it accepts further batches. The ledger
//! counts the records as present.

use std::sync::Arc;

use crate::sim::cluster::Cluster;
use crate::sim::cluster::transaction::IdIndex;
use crate::sim::fact::{Fact, SkippedMarker};
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::log::transactions::producer_states::Fate;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::queue::Rank;
use crate::sim::view::EntryKind;

impl Cluster {
    /// Reports that the transaction being completed gets no marker in this partition.
    pub(super) fn skip_marker(
        &mut self,
        ctx: &mut Context<'_>,
        (at, id_index): (BrokerIndex, IdIndex),
        partition: PartitionIndex,
    ) {
        let id = self.transactions.id(id_index);
        let Some(loaded) = &id.loaded else { return };
        let Some(result) = loaded.metadata.state.prepared() else {
            return;
        };
        let skipped = SkippedMarker {
            at: ctx.now,
            transactional_id: Arc::clone(&id.name),
            producer_id: loaded.metadata.producer_id,
            partition,
            result,
        };
        // The partition may have none of its records, or a marker from an earlier attempt.
        let states = self.partitions[partition.index()].transactions();
        let last = states.and_then(|states| {
            let mut entries = states.entries_from_last();
            entries.find(|entry| entry.producer.0 == skipped.producer_id)
        });
        if let Some(last) = last.filter(|it| matches!(it.what, EntryKind::Records { .. })) {
            let unmarked = self.transactions.unmarked.entry((partition, last.offset));
            unmarked.or_insert_with(|| skipped.clone());
        }
        let fact = Fact::MarkerSkipped(skipped.into());
        ctx.fact(Rank::broker(at), fact);
    }

    /// Each skipped marker whose records are still in the log, with their present state there.
    pub(crate) fn skipped_markers(&self) -> impl Iterator<Item = (&SkippedMarker, Fate)> {
        let unmarked = self.transactions.unmarked.iter();
        unmarked.filter_map(|(&(partition, offset), skipped)| {
            let states = self.partitions[partition.index()].transactions()?;
            let ((producer_id, _), fate) = states.fate(offset)?;
            (producer_id == skipped.producer_id).then_some((skipped, fate))
        })
    }
}

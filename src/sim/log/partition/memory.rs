//! Rebuilds a partition's producer and transaction state from its log, after a truncation or a
//! leader change.
//!
//! Simplification: each producer keeps its previous last-write time, whichever batches remain.

use crate::compact::SortedMap;
use crate::kafka::settings::CompressionType;
use crate::sim::ids::{PartitionIndex, ProducerIndex, TopicPartition};
use crate::sim::log::batches::{Content, LogBatch, Stamp};
use crate::sim::log::transactions::producer_states::Marker;
use crate::sim::protocol::request::Part;
use crate::sim::time::SimTime;

use super::{Partition, ProducerState, Producers};

impl Partition {
    /// Rebuilds the producer states from the log's kept batches, on top of the state known from
    /// earlier ones.
    pub(super) fn recall_producers(&mut self) {
        let oldest = self.log.oldest_remembered();
        let end_offset = self.log.end_offset();
        let mut producers = std::mem::take(&mut self.producers);
        let last_writes = producers.iter().map(|(index, it)| (index, it.last_write()));
        let last: SortedMap<_, _> = last_writes.collect();
        producers.retain(|_, state| {
            state.forget_from(oldest.min(end_offset));
            state.predecessors.retain_mut(|it| {
                it.forget_from(oldest.min(end_offset));
                !it.is_empty()
            });
            !state.is_empty() || !state.predecessors.is_empty()
        });
        let is_remembered =
            |stamp: Stamp| stamp.base_sequence >= 0 && stamp.content == Content::Plain;
        for batch in self.log.batches().filter(|b| is_remembered(b.stamp)) {
            let part = part_of(self, &batch);
            let last_at = last.get(&batch.producer.index()).copied();
            let location = (batch.base_offset, last_at.unwrap_or(SimTime::ZERO));
            remember(&mut producers, batch.producer, &part, location);
        }
        self.producers = producers;
    }

    /// Truncates the transaction state to `fork`, then replays the restored batches in `back`.
    pub(super) fn recall_transactions(&mut self, fork: u64, back: &[LogBatch]) {
        let is_transactional = |batch: &LogBatch| batch.stamp.content != Content::Plain;
        if self.transactions.is_none() && !back.iter().any(is_transactional) {
            return;
        }
        let mut transactions = self.transactions.take().unwrap_or_default();
        let last_writes = transactions.last_writes();
        transactions.truncate(fork);
        for batch in back {
            let offset = batch.base_offset;
            let stamp = batch.stamp;
            let at = last_writes.get(&stamp.producer_id).copied();
            let at = at.unwrap_or(SimTime::ZERO);
            match stamp.content {
                Content::Plain => {}
                Content::Transactional => {
                    transactions.append(&part_of(self, batch), (offset, at));
                }
                Content::Marker(result, coordinator_epoch) => transactions.recall_marker(Marker {
                    offset,
                    producer: (stamp.producer_id, stamp.epoch),
                    result,
                    coordinator_epoch,
                    at,
                }),
            }
        }
        self.transactions = Some(transactions);
    }
}

/// The log batch for a request's batch. The log assigns its offset and leader epoch.
pub(crate) fn batch_of(producer: ProducerIndex, part: &Part, content: Content) -> LogBatch {
    LogBatch {
        base_offset: 0,
        records: part.records,
        bytes: part.stored_bytes,
        producer,
        first_ordinal: part.first_ordinal,
        leader_epoch: 0,
        stamp: Stamp {
            producer_id: part.producer_id,
            epoch: part.epoch,
            base_sequence: part.base_sequence,
            content,
        },
        codec: part.codec,
        appended: SimTime::ZERO,
    }
}

/// Reconstructs the request's batch from a log batch.
fn part_of(partition: &Partition, batch: &LogBatch) -> Part {
    let name = TopicPartition {
        topic: partition.topic,
        number: partition.number,
    };
    Part {
        partition: PartitionIndex::new(0, name),
        batch: 0,
        producer_id: batch.stamp.producer_id,
        epoch: batch.stamp.epoch,
        base_sequence: batch.stamp.base_sequence,
        records: batch.records,
        bytes: batch.bytes,
        plain_bytes: batch.bytes,
        stored_bytes: batch.bytes,
        codec: CompressionType::None,
        first_ordinal: batch.first_ordinal,
        error: None,
        current_leader: None,
        base_offset: Some(batch.base_offset),
        required_offset: 0,
    }
}

/// Records an appended batch in its producer's state.
pub(super) fn remember(
    producers: &mut Producers,
    producer: ProducerIndex,
    part: &Part,
    (base_offset, now): (u64, SimTime),
) {
    let new = || ProducerState::new((part.producer_id, part.epoch));
    let mut state = producers.get_or_insert_with(producer.index(), new);
    if state.producer_id() == part.producer_id {
        // The common case.
    } else if let Ok(index) = state.search(part.producer_id) {
        state = &mut state.predecessors[index];
    } else {
        let mut previous = std::mem::replace(state, new());
        state.predecessors = std::mem::take(&mut previous.predecessors);
        let (Ok(index) | Err(index)) = state.search(previous.producer_id());
        state.predecessors.insert(index, previous);
    }
    state.append(part, base_offset);
    state.note_write(now);
}

//! Finds records that an application sent again. To the ledger these are new records, because
//! each came from its own call of `send()`.

use std::ops::Range;

use crate::sim::Simulation;
use crate::sim::ids::{PartitionIndex, ProducerIndex};
use crate::sim::log::transactions::lane::RunKind;
use crate::sim::log::transactions::producer_states::Fate;

/// The most offsets that one search covers.
const OFFSETS_MAX: u64 = 256;

/// A record that repeats an earlier one of its partition. Neither is aborted.
pub(crate) struct Repeat<'a> {
    pub(crate) partition: PartitionIndex,
    pub(crate) offset: u64,
    /// The offset of the earlier record.
    pub(crate) original: u64,
    pub(crate) producer: ProducerIndex,
    pub(crate) key: &'a [u8],
    /// Whether the values are known and equal. Otherwise, the first record of a new producer id has
    /// a key that its producer sent before.
    pub(crate) has_value: bool,
    /// Whether the records differ in their producer or producer id.
    pub(crate) is_new_session: bool,
}

struct Stored<'a> {
    offset: u64,
    producer: ProducerIndex,
    ordinal: u64,
    producer_id: i64,
    key: &'a [u8],
    value: Option<&'a [u8]>,
}

/// The repeats among the first of these offsets, in a topic with record history.
pub(crate) fn find(
    simulation: &Simulation,
    partition: PartitionIndex,
    offsets: Range<u64>,
) -> Vec<Repeat<'_>> {
    let records = stored(simulation, partition, offsets);
    let repeats = records.iter().enumerate().filter_map(|(index, record)| {
        let earlier = || records[..index].iter();
        let is_same_session = |it: &Stored<'_>| {
            it.producer == record.producer && it.producer_id == record.producer_id
        };
        let mut equal = earlier().filter(|it| it.key == record.key && it.value == record.value);
        let original = match record.value {
            // A retry has the ordinal of its original.
            Some(_) => {
                equal.find(|it| it.producer != record.producer || it.ordinal != record.ordinal)?
            }
            None if earlier().any(is_same_session) => return None,
            None => equal.find(|it| it.producer == record.producer)?,
        };
        Some(Repeat {
            partition,
            offset: record.offset,
            original: original.offset,
            producer: record.producer,
            key: record.key,
            has_value: record.value.is_some(),
            is_new_session: !is_same_session(original),
        })
    });
    repeats.collect()
}

fn stored(simulation: &Simulation, index: PartitionIndex, offsets: Range<u64>) -> Vec<Stored<'_>> {
    if !simulation.remembers_records(index.name().topic) {
        return Vec::new();
    }
    let partition = simulation.log_view(index);
    let read = |offset| {
        let batch = partition.batches_from(offset).next()?;
        let ordinal = batch.first_ordinal + offset.checked_sub(batch.base_offset)?;
        if batch.producer == ProducerIndex::NOBODY
            || matches!(
                partition.run_at(offset).what,
                RunKind::Records(_, Fate::Aborted)
            )
        {
            return None;
        }
        let record = simulation.noted_record(index, (batch.producer, ordinal))?;
        Some(Stored {
            offset,
            producer: batch.producer,
            ordinal,
            producer_id: batch.stamp.producer_id,
            key: record.key?,
            value: record.value,
        })
    };
    (offsets.start..offsets.end.min(offsets.start + OFFSETS_MAX))
        .filter_map(read)
        .collect()
}

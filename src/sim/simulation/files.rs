//! Presents a replica's log as the segment files on its broker's disk, for tools such as
//! `kafka-dump-log.sh`, as far as its batches are kept.
//!
//! Simplifications: all replicas roll their segments where the leader does; records that survived
//! compaction are in no file.

use crate::kafka::size::key_bytes;
use crate::sim::config::Call;
use crate::sim::ids::{BrokerIndex, PartitionIndex, ProducerIndex};
use crate::sim::log::compaction::Compaction;
use crate::sim::simulation::Simulation;
use crate::sim::time::SimTime;
use crate::sim::tracking::records::NotedValue;
use crate::sim::view::log::LogView;

pub(crate) use crate::sim::log::batches::{Content, LogBatch};

/// One `.log` file.
#[derive(Clone, Debug)]
pub(crate) struct SegmentFile {
    /// The offset in its name.
    pub base_offset: u64,
    /// Bytes at its start whose batches have been folded into sums.
    pub(crate) folded_bytes: u64,
    /// The batches after those.
    pub batches: Vec<LogBatch>,
}

/// One record of a batch.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StoredRecord<'a> {
    /// When its producer accepted it.
    pub created: SimTime,
    /// Its key.
    pub key: Option<&'a [u8]>,
    /// The size of its value; `None` is a null value.
    pub value_bytes: Option<u32>,
    /// Its value, if a script gave one.
    pub value: Option<&'a [u8]>,
}

impl Simulation {
    pub(crate) fn log_view(&self, index: PartitionIndex) -> LogView<'_> {
        LogView(self.cluster.partition(index))
    }

    /// A partition's segment files on a broker, oldest first; empty if it has no replica there.
    pub(crate) fn segment_files(
        &self,
        index: PartitionIndex,
        broker: BrokerIndex,
    ) -> Vec<SegmentFile> {
        let partition = self.cluster.partition(index);
        let Some(replica) = partition.replica(broker) else {
            return Vec::new();
        };
        let segments = partition
            .compaction
            .as_deref()
            .map_or(&partition.segments, Compaction::segments);
        let mut bases: Vec<u64> = segments.list().iter().map(|it| it.base_offset).collect();
        bases.retain(|&base| base < replica.end_offset);
        if bases.is_empty() {
            bases.push(partition.log.start_offset());
        }
        let mut batches = partition.batches_of(replica);
        let file = |base_offset| {
            let first = batches.partition_point(|batch| batch.base_offset < base_offset);
            SegmentFile {
                base_offset,
                folded_bytes: partition.log.folded_bytes_from(base_offset),
                batches: batches.split_off(first),
            }
        };
        let mut files: Vec<_> = bases.into_iter().rev().map(file).collect();
        files.reverse();
        files
    }

    /// The record at index `record_index` of a batch, if the topic's records are tracked.
    pub(crate) fn stored_record(
        &self,
        index: PartitionIndex,
        batch: &LogBatch,
        record_index: u32,
    ) -> Option<StoredRecord<'_>> {
        let ordinal = batch.first_ordinal + u64::from(record_index);
        self.noted_record(index, (batch.producer, ordinal))
    }

    pub(crate) fn noted_record(
        &self,
        index: PartitionIndex,
        (producer, ordinal): (ProducerIndex, u64),
    ) -> Option<StoredRecord<'_>> {
        let noted = self.records.find(producer, index, ordinal)?;
        let key = noted.key.map(|key| &**self.records.key(key));
        let script = &self.config.producers[producer.index()].script;
        let (payload, step) = match noted.value {
            NotedValue::Tombstone => (None, None),
            NotedValue::Payload(bytes) => (Some(bytes), None),
            NotedValue::Scripted(bytes, call) => (Some(bytes), script.get(usize::from(call))),
        };
        // Key and value are written alike, so either size follows from the other.
        let of_key = key.map_or(0, <[u8]>::len) as u32;
        Some(StoredRecord {
            created: noted.at,
            key,
            value_bytes: payload.map(|payload| key_bytes(payload, of_key)),
            value: step.and_then(|step| match &step.call {
                Call::Produce(record) => record.value.as_deref(),
                _ => None,
            }),
        })
    }
}

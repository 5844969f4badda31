//! [`Flow`], the engine's high-volume events: batches being appended, acknowledged, failed,
//! truncated and consumed.

use crate::sim::ids::{ConsumerIndex, GroupIndex, PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::time::SimTime;

/// One routine step of a batch or a range of records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Flow {
    /// A leader appended a batch. A duplicate that it recognises is not appended.
    Appended(Appended),
    /// A client completed a batch successfully: its callbacks ran.
    Acknowledged(Acknowledged),
    /// A client failed a batch (a `Fact::BatchFailed` says why).
    Failed {
        /// The producer of the records.
        producer: ProducerIndex,
        /// The partition of the records.
        partition: PartitionIndex,
        /// Ordinal of the first record.
        first_ordinal: u64,
        /// The number of records.
        records: u32,
    },
    /// Records were truncated from the partition's log.
    Truncated {
        /// The producer of the records.
        producer: ProducerIndex,
        /// The partition of the records.
        partition: PartitionIndex,
        /// Ordinal of the first record.
        first_ordinal: u64,
        /// The number of records.
        records: u32,
    },
    /// The application gave up records that never got an ordinal (refused and dropped).
    Refused {
        /// The producer of the records.
        producer: ProducerIndex,
        /// The destination topic.
        topic: TopicIndex,
        /// The number of records.
        records: u32,
    },
    /// `poll()` returned records of one partition to an application.
    Consumed(Consumed),
    /// A process ended while its client still held these records.
    Abandoned {
        /// The producer of the records.
        producer: ProducerIndex,
        /// The partition of the records.
        partition: PartitionIndex,
        /// Ordinal of the first record.
        first_ordinal: u64,
        /// The number of records.
        records: u32,
    },
    /// Accepted records that ended before they had a partition (librdkafka only).
    Unassigned {
        /// The producer of the records.
        producer: ProducerIndex,
        /// The destination topic.
        topic: TopicIndex,
        /// The number of records.
        records: u32,
        /// Their outcome.
        end: UnassignedEnd,
    },
}

/// How records without a partition ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum UnassignedEnd {
    /// The client failed them.
    Failed,
    /// Their process ended first.
    Abandoned,
}

/// A batch appended at the leader. A record is identified by (producer, partition, ordinal), where
/// the ordinal counts the records that the producer accepted for that partition, from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Appended {
    /// The producer of the records.
    pub producer: ProducerIndex,
    /// The batch's partition.
    pub partition: PartitionIndex,
    /// Ordinal of its first record.
    pub first_ordinal: u64,
    /// Records in it.
    pub records: u32,
    /// Bytes on disk, header included.
    pub bytes: u32,
    /// Offset of its first record.
    pub base_offset: u64,
    /// The time of the append.
    pub at: SimTime,
}

/// A range of one partition's records that `poll()` returned to an application.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Consumed {
    /// The consumer.
    pub consumer: ConsumerIndex,
    /// Its consumer group.
    pub group: GroupIndex,
    /// The partition of the records.
    pub partition: PartitionIndex,
    /// Offset of the first record.
    pub from_offset: u64,
    /// Offset after the last record.
    pub to_offset: u64,
    /// When `poll()` returned them.
    pub at: SimTime,
    /// When the application finishes processing this `poll()`'s records, unless it is paused.
    pub(crate) processed: SimTime,
}

/// A batch that completed at the client, with the time of each stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Acknowledged {
    /// The producer of the records.
    pub producer: ProducerIndex,
    /// The batch's partition.
    pub partition: PartitionIndex,
    /// Ordinal of its first record.
    pub first_ordinal: u64,
    /// Records in it.
    pub records: u32,
    /// Bytes of the batch, header included.
    pub bytes: u32,
    /// Batch creation (first record appended).
    pub created: SimTime,
    /// Drained by the sender (last attempt).
    pub drained: SimTime,
    /// Request reached the broker.
    pub(crate) arrived: SimTime,
    /// Leader's append was done.
    pub appended: SimTime,
    /// Broker responded (for `acks=all`, after replication).
    pub(crate) answered: SimTime,
    /// Response handled by the sender: callbacks ran.
    pub at: SimTime,
}

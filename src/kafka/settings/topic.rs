//! The effective settings of a Kafka topic: durability, retention, compaction and compression.

use super::producer::{Compression, CompressionType};

/// The effective settings of one topic: its own, or the brokers' defaults for it.
///
/// Source: `LogConfig`, `TopicConfig`.
#[derive(Clone, Debug, PartialEq)]
pub struct TopicSettings {
    /// `min.insync.replicas`, at least 1.
    pub min_insync_replicas: u32,
    /// `unclean.leader.election.enable`.
    pub(crate) unclean_leader_election: bool,
    /// `max.message.bytes` (broker: `message.max.bytes`): the largest batch, in bytes.
    pub(crate) max_message_bytes: u32,
    /// `cleanup.policy`.
    pub(crate) cleanup_policy: CleanupPolicy,
    /// `retention.ms`; `None` for −1, which is for ever.
    pub retention_ms: Option<u64>,
    /// `retention.bytes` of one partition; `None` for −1, which is no limit.
    pub retention_bytes: Option<u64>,
    /// `segment.bytes`.
    pub(crate) segment_bytes: u32,
    /// `segment.ms`.
    pub(crate) segment_ms: u64,
    /// `message.timestamp.type`.
    pub timestamp_type: TimestampType,
    /// `message.timestamp.before.max.ms`: how far a timestamp may lie in the past.
    pub(crate) timestamp_before_max_ms: u64,
    /// `message.timestamp.after.max.ms`: how far a timestamp may lie in the future.
    pub(crate) timestamp_after_max_ms: u64,
    /// `min.cleanable.dirty.ratio`, 0 to 1.
    pub(crate) min_cleanable_dirty_ratio: f64,
    /// `delete.retention.ms`: how long a tombstone outlives its cleaning.
    pub(crate) delete_retention_ms: u64,
    /// `min.compaction.lag.ms`.
    pub(crate) min_compaction_lag_ms: u64,
    /// `max.compaction.lag.ms`.
    pub(crate) max_compaction_lag_ms: u64,
    /// `compression.type` with `compression.{gzip,lz4,zstd}.level`: how batches are stored.
    pub compression: StoredCompression,
}

/// How a leader stores batches (`compression.type` of a topic).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StoredCompression {
    /// `producer`: with the producer's codec.
    AsSent,
    /// Recompressed with this codec, which may be `uncompressed`. A batch that already has it is
    /// kept as it is, whatever its level.
    With(Compression),
}

/// How old data is removed (`cleanup.policy`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CleanupPolicy {
    /// `delete`: old segments are deleted.
    Delete,
    /// `compact`: the latest record of each key stays.
    Compact,
    /// `compact,delete`: both.
    CompactAndDelete,
    /// An empty list, since 4.2: nothing is removed.
    Keep,
}

impl CleanupPolicy {
    /// Whether records superseded by a later one with the same key are removed.
    pub(crate) const fn compacts(self) -> bool {
        matches!(self, Self::Compact | Self::CompactAndDelete)
    }

    /// Whether old segments are removed.
    pub(crate) const fn deletes(self) -> bool {
        matches!(self, Self::Delete | Self::CompactAndDelete)
    }
}

/// The clock that timestamps a record (`message.timestamp.type`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TimestampType {
    /// `CreateTime`: the producer's.
    CreateTime,
    /// `LogAppendTime`: the leader's.
    LogAppendTime,
}

impl StoredCompression {
    /// The stored codec of a batch that was produced with `sent`.
    #[inline]
    pub(crate) const fn of_batch(self, sent: CompressionType) -> CompressionType {
        match self {
            Self::AsSent => sent,
            Self::With(compression) => compression.codec,
        }
    }
}

impl TopicSettings {
    /// The default settings of a topic in a 4.x cluster.
    pub const fn defaults() -> Self {
        Self {
            min_insync_replicas: 1,
            unclean_leader_election: false,
            max_message_bytes: 1_048_588,
            cleanup_policy: CleanupPolicy::Delete,
            retention_ms: Some(604_800_000),
            retention_bytes: None,
            segment_bytes: 1_073_741_824,
            segment_ms: 604_800_000,
            timestamp_type: TimestampType::CreateTime,
            timestamp_before_max_ms: i64::MAX as u64,
            timestamp_after_max_ms: 3_600_000,
            min_cleanable_dirty_ratio: 0.5,
            delete_retention_ms: 86_400_000,
            min_compaction_lag_ms: 0,
            max_compaction_lag_ms: i64::MAX as u64,
            compression: StoredCompression::AsSent,
        }
    }
}

//! The arguments of the read-only tools that inspect cluster internals: `kafka-dump-log.sh`,
//! `kafka-metadata-quorum.sh` and `kafka-features.sh`.

use crate::sim::ids::{BrokerIndex, TopicPartition};

/// A query of log files, the controller quorum or feature levels.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Inspection {
    /// `kafka-dump-log.sh`.
    DumpLog(Vec<LogPath>, DumpDepth),
    /// `kafka-metadata-quorum.sh describe --status`.
    QuorumStatus,
    /// `kafka-metadata-quorum.sh describe --replication`.
    QuorumReplication,
    /// `kafka-features.sh describe`.
    Features,
}

/// Segment files of one replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LogPath {
    /// The broker whose replica is read; `None` is the leader.
    pub broker: Option<BrokerIndex>,
    /// The replica's partition.
    pub partition: TopicPartition,
    /// The offset in the segment's file name; `None` means all segments.
    pub base_offset: Option<u64>,
}

/// How much of a file is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum DumpDepth {
    /// Headers of batches.
    Batches,
    /// `--deep-iteration`: record headers, too.
    Records,
    /// `--print-data-log`: keys and values, too.
    Data,
}

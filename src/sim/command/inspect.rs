//! What the tools ask for that look inside the cluster.

use crate::sim::ids::{BrokerIndex, TopicPartition};

/// A look inside.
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
    /// On whose disk; on the leader's where none is named.
    pub broker: Option<BrokerIndex>,
    /// Of which partition.
    pub partition: TopicPartition,
    /// The offset in the file's name; all files where there is none.
    pub base_offset: Option<u64>,
}

/// How much of a file is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum DumpDepth {
    /// Headers of batches.
    Batches,
    /// `--deep-iteration`: those of records, too.
    Records,
    /// `--print-data-log`: keys and values, too.
    Data,
}

//! A read-only view of the KRaft controller quorum, as `kafka-metadata-quorum.sh` describes it.

use crate::sim::ids::BrokerIndex;
use crate::sim::time::SimTime;

/// The state of the metadata log and of the nodes that replicate it.
#[derive(Clone, Debug)]
pub(crate) struct QuorumView {
    /// The active controller, where brokers are controllers.
    pub leader: Option<BrokerIndex>,
    /// The quorum's leader epoch.
    pub epoch: u32,
    /// How far the log is committed.
    pub high_watermark: u64,
    /// By broker.
    pub brokers: Vec<QuorumNode>,
}

/// One node's progress in the metadata log.
#[derive(Clone, Copy, Debug)]
pub(crate) struct QuorumNode {
    /// Its log end offset.
    pub(crate) end_offset: u64,
    /// When it last fetched.
    pub(crate) fetched: SimTime,
}

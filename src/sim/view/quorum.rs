//! The controller quorum.

use crate::sim::ids::BrokerIndex;
use crate::sim::time::SimTime;

/// The controllers' log, and who follows it.
#[derive(Clone, Debug)]
pub struct QuorumView {
    /// The active controller, where brokers are controllers.
    pub leader: Option<BrokerIndex>,
    /// Its epoch.
    pub epoch: u32,
    /// How far the log is committed.
    pub high_watermark: u64,
    /// By broker.
    pub brokers: Vec<QuorumNode>,
}

/// How far one machine has the controllers' log.
#[derive(Clone, Copy, Debug)]
pub struct QuorumNode {
    /// The end of its copy.
    pub end_offset: u64,
    /// When it last fetched.
    pub fetched: SimTime,
}

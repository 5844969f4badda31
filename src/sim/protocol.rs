//! The simulated Kafka protocol: requests, responses and metadata between clients and brokers.

pub(super) mod consumer;
pub(super) mod external;
pub(super) mod metadata;
pub(super) mod request;
pub mod source;
pub mod transaction;

/// An inter-broker call's slot in its pool, and the slot's use count, which detects stale ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PeerCallId {
    pub slot: u32,
    pub uses: u32,
}

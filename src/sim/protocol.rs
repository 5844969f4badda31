//! The simulated Kafka protocol: requests, responses and metadata between clients and brokers.
//!
//! Client and cluster both hold a request, because a broker can append it after the client has
//! given up.

pub(super) mod consumer;
pub(super) mod external;
pub(super) mod metadata;
pub(super) mod request;
pub(crate) mod source;
pub(crate) mod transaction;

/// Bytes of a TCP segment without payload (handshake, reset): IPv4 and TCP headers.
pub(super) const SEGMENT_BYTES: u32 = 40;

/// An inter-broker call's slot in its pool, and the slot's use count, which detects stale ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PeerCallId {
    pub(crate) slot: u32,
    pub(crate) uses: u32,
}

//! Requests, responses and metadata that actors exchange.

pub(super) mod consumer;
pub(super) mod external;
pub(super) mod metadata;
pub(super) mod request;
pub mod source;
pub mod transaction;

/// A call's place in the slab, and how often that place was used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PeerCallId {
    pub slot: u32,
    pub uses: u32,
}

//! The simulation engine's runtime: the event queue, random numbers, network and output that all
//! simulated brokers and clients share.

pub(super) mod access;
pub(crate) mod cache;
pub(super) mod context;
pub(super) mod event;
pub(super) mod network;
pub(super) mod output;
pub(super) mod pool;
pub(super) mod queue;
pub(super) mod rng;
pub(crate) mod sparse;
pub(crate) mod speedup;

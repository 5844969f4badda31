//! Partition logs: replicas, segments, compaction and transaction state.

pub(crate) mod batches;
pub(super) mod compaction;
pub(crate) mod leader_epochs;
pub(crate) mod partition;
pub mod segments;
mod sums;
pub mod transactions;

//! Partition logs: replicas, segments, compaction and transaction state.

pub(super) mod batches;
pub(super) mod compaction;
mod leader_epochs;
pub(super) mod partition;
pub mod segments;
mod sums;
pub mod transactions;

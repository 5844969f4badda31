//! Partition logs: replicas, segments, compaction and transaction state.

pub(crate) mod batches;
pub(super) mod compaction;
pub(crate) mod leader_epochs;
pub(crate) mod partition;
pub(crate) mod segments;
mod sums;
pub(crate) mod transactions;

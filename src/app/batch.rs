//! Shared machinery of `kdrill sweep`, `swarm` and `merge` for batches of independent runs: the
//! worker pool, shards, results files and progress.

pub(crate) mod journal;
pub(crate) mod pool;
pub(crate) mod progress;
pub(crate) mod shard;
pub(crate) mod shards;

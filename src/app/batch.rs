//! Many independent runs: the worker pool, shards, results files and progress. `sweep`, `swarm`
//! and `merge` share them.

pub(crate) mod journal;
pub(crate) mod pool;
pub(crate) mod progress;
pub(crate) mod shard;

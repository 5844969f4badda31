//! Many independent runs: the worker pool, shards, results files and progress. `sweep`, `swarm`
//! and `merge` share them.

pub(crate) mod journal;
pub(crate) mod pool;
pub(crate) mod progress;
pub(crate) mod shard;

use crate::os::{Exit, print_error};

/// Prints an error in the command line or in a file that it names.
pub(crate) fn refuse(problem: impl AsRef<str>) -> Exit {
    print_error(problem.as_ref());
    Exit::Usage
}

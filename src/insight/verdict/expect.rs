//! A scenario's `[[expect]]` assertions: their specifications and their evaluation during a run.

pub mod expectation;
pub mod judge;
pub(crate) mod limit;

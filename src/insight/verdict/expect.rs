//! A scenario's `[[expect]]` assertions: their specifications and their evaluation during a run.

pub(crate) mod expectation;
pub mod judge;
pub(crate) mod limit;

//! `[[expect]]` specifications and their evaluation.

pub mod expectation;
pub mod judge;
pub(crate) mod spec;

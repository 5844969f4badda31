//! Warnings, the causes of harm, and the problems that they add up to.

pub(crate) mod statement;
pub(crate) mod triage;
pub mod warning;
pub mod why;

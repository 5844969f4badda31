//! Tests of what kdrill concludes: verdicts, warnings, causes and fixes.

mod accounts;
pub mod agreement;
pub mod causes;
pub mod expectations;
mod explain;
mod latency;
mod skew;
mod summary;
mod symptoms;
mod verdicts;
mod warnings;
mod why;

//! The history of single records.

pub mod batch_history;
pub mod record;
mod transaction;

//! Record traces: the history of an individual record, as the `follow KEY` command shows it.

pub mod batch_history;
pub mod record;
mod transaction;

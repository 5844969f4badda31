//! Record traces: the history of an individual record, as the `follow KEY` command shows it.

pub(crate) mod batch_history;
pub(crate) mod record;
mod transaction;

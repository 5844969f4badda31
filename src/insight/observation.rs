//! What the engine did, as events, metrics and the outcome of each record.

pub mod events;
pub(crate) mod exposition;
pub(crate) mod interval;
pub mod ledger;
pub(crate) mod load_scale;
pub(crate) mod measure;
pub(super) mod message;
pub mod metrics;
pub(crate) mod monitor;
pub mod names;
pub(crate) mod outcome;
pub(crate) mod overview;
pub(crate) mod placing;
pub(crate) mod real_clients;
pub(crate) mod record_trace;
pub(crate) mod repeats;
pub(super) mod subject;
pub(crate) mod transaction_history;

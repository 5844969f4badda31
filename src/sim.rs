//! The simulation engine: a deterministic discrete-event simulation of producers, brokers, the
//! controller and consumers.
//!
//! Invariants: the engine uses no file, thread, environment variable, wall clock, tokio, ratatui or
//! serde; `now` is an argument; all randomness comes from named streams of one seed; no order
//! depends on a hash. Callers may only enqueue commands; the engine reports events as facts and
//! record movements as flows.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::disallowed_macros
)]
#![deny(clippy::iter_over_hash_type)]

mod cluster;
pub mod command;
mod compat;
pub mod config;
mod consumer;
pub mod extension;
pub(crate) mod external;
pub mod fact;
pub mod ids;
pub(crate) mod log;
mod producer;
mod protocol;
mod runtime;
pub(crate) mod simulation;
#[cfg(test)]
pub(crate) mod tests;
pub mod time;
pub mod trace;
pub(crate) mod tracking;
pub mod view;
pub(crate) mod workload;

// Public paths of modules that are defined elsewhere.
pub use log::segments;
pub use log::transactions;
pub use simulation::admin;
pub use simulation::files;
pub use tracking::key_places;
pub use tracking::read_order;
pub use tracking::records;
pub use workload::payload;

pub use compat::Output;
pub(crate) use runtime::cache;
pub use runtime::output::Cuts;
pub(crate) use runtime::sparse::Sparse;
pub use simulation::{Advance, Progress, Simulation};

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
#[doc(hidden)]
pub mod command;
#[doc(hidden)]
pub mod config;
mod consumer;
pub(crate) mod external;
#[doc(hidden)]
pub mod fact;
#[doc(hidden)]
pub mod ids;
pub(crate) mod log;
mod producer;
mod protocol;
mod runtime;
pub(crate) mod simulation;
#[cfg(test)]
pub(crate) mod tests;
pub mod time;
pub(crate) mod trace;
pub(crate) mod tracking;
#[doc(hidden)]
pub mod view;
pub(crate) mod workload;

#[doc(hidden)]
pub(crate) use cluster::{RETENTION_DELAY, RackList};
pub(crate) use producer::long_queue::LongQueue;
pub(crate) use runtime::cache;
pub(crate) use runtime::output::Cuts;
pub(crate) use runtime::sparse::Sparse;
pub use simulation::Simulation;
pub use simulation::{Advance, Progress};

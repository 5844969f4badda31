//! Kafka's rules as pure functions: configuration, sizes, hashes, errors, metrics and versions.
//!
//! Nothing here waits, draws random numbers or holds run state. Time and randomness are arguments
//! (`now_ms`, `unit_draw`).
//!
//! Invariants:
//! - This layer does not depend on the engine, files, threads or the environment.
//! - No input causes a panic: sums saturate, and impossible values have a documented result.
//! - Names, messages, defaults and numbers are Kafka's own; estimates are marked as such.

pub(crate) mod acl;
pub(crate) mod api;
pub(crate) mod backoff;
mod behavior;
mod broker_behavior;
pub mod compression;
pub mod config;
pub(crate) mod custom_partitioner;
pub mod error;
pub mod exception;
pub mod hash;
pub(crate) mod histogram;
pub(crate) mod listeners;
pub mod message;
pub mod metric_name;
pub(crate) mod metric_window;
pub mod partition_load;
pub(crate) mod properties;
pub mod quota;
pub mod rdkafka_error;
pub mod rdkafka_metric;
pub mod rdkafka_partitioner;
pub mod rdkafka_version;
pub(crate) mod rdkafka_window;
pub(crate) mod serializer;
pub mod settings;
pub mod size;
pub mod transaction;
pub(crate) mod transaction_message;
pub(crate) mod transactions_command;
pub(crate) mod transport;
pub mod version;
pub mod wire;

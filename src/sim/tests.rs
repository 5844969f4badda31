//! The engine's integration tests, which run whole simulations built without scenario files.

mod anchors;
mod compression;
mod consumer_growth;
mod growth;
mod partitioning;
mod producer;
mod quorum;
mod rdkafka;
mod rdkafka_faults;
mod rdkafka_transactions;
mod replication;
pub(crate) mod support;
mod transactions;

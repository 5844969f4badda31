//! Kafka's command-line tools, one module for each.

pub(super) mod configs;
pub(super) mod consumer_groups;
mod dump_log;
mod features;
pub(super) mod get_offsets;
pub(super) mod inspect;
pub(super) mod leader_election;
mod metadata_quorum;
pub mod output;
pub(super) mod reassign_partitions;
pub(super) mod topics;
pub(super) mod transactions;

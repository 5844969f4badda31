//! Simulates `kafka-features.sh describe` (`FeatureCommand`), which lists feature levels.
//!
//! Simplifications: levels are those of a cluster formatted by its own release, except for
//! `transaction.version`, which the scenario sets; preview features are omitted; from 4.0 on, the
//! columns are those of 4.3; releases after 4.3 report the levels of 4.3.

use super::query::Query;
use crate::command::names::Names;
use crate::command::reply::Reply;
use crate::kafka::transaction::TransactionVersion;
use crate::sim::Simulation;
use crate::sim::command::Inspection;
use crate::sim::config::Config;

/// The production `metadata.version` of 4.0, 4.1 and so on.
const METADATA_VERSIONS: [&str; 4] = ["4.0-IV3", "4.1-IV1", "4.2-IV1", "4.3-IV0"];
/// The production `metadata.version` of 3.3, 3.4 and so on.
const METADATA_VERSIONS_3: [&str; 7] = [
    "3.3-IV3", "3.4-IV0", "3.5-IV2", "3.6-IV2", "3.7-IV4", "3.8-IV0", "3.9-IV0",
];

/// Flags of `FeatureCommand`.
#[derive(Debug, clap::Args)]
pub(crate) struct KafkaFeatures {
    /// Brokers to connect to first; one of them must be reachable
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
    /// Query the controllers directly; the address is ignored
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_controller: Option<String>,
    #[command(subcommand)]
    verb: FeaturesVerb,
}

#[derive(Debug, clap::Subcommand)]
enum FeaturesVerb {
    /// Show supported and finalized levels of features
    Describe,
}

pub(super) struct Describe;

impl Query for Describe {
    fn line(&self, _names: &Names) -> String {
        "kafka-features.sh describe".to_owned()
    }

    fn output(&self, simulation: &Simulation) -> Result<Reply, String> {
        Ok(describe(simulation.config(), simulation.quorum()?.high_watermark).into())
    }

    fn inspection(&self) -> Option<Inspection> {
        Some(Inspection::Features)
    }
}

/// The feature table; `epoch` is the high watermark of the metadata log.
fn describe(config: &Config, epoch: u64) -> String {
    if !config.kafka.at_least(4, 0) {
        return describe_3(config, epoch);
    }
    let since = |minor| config.kafka.at_least(4, minor);
    let releases = (1..METADATA_VERSIONS.len() as u16).filter(|&minor| since(minor));
    let metadata = METADATA_VERSIONS[releases.count()];
    let eligible = if since(1) { "1" } else { "0" };
    let transactions = match config.transactions.version {
        TransactionVersion::One => "1",
        TransactionVersion::Two => "2",
    };
    let mut features = vec![
        ("eligible.leader.replicas.version", "0", "1", eligible),
        ("group.version", "0", "1", "1"),
        ("kraft.version", "0", "1", "0"),
        ("metadata.version", "3.3-IV3", metadata, metadata),
    ];
    if since(2) {
        features.extend(["share.version", "streams.version"].map(|name| (name, "0", "1", "1")));
    }
    features.push(("transaction.version", "0", "2", transactions));
    let lines = features.iter().map(|(name, min, max, level)| {
        format!(
            "Feature: {name:40}  SupportedMinVersion: {min:15}  SupportedMaxVersion: {max:15}  \
             FinalizedVersionLevel: {level:15}  Epoch: {epoch}\n"
        )
    });
    lines.collect::<Vec<_>>().concat()
}

/// Before 4.0 there are fewer features, and tabs separate the columns.
fn describe_3(config: &Config, epoch: u64) -> String {
    let line = |name, min, max, level| {
        format!(
            "Feature: {name}\tSupportedMinVersion: {min}\tSupportedMaxVersion: {max}\t\
             FinalizedVersionLevel: {level}\tEpoch: {epoch}\n"
        )
    };
    let later_releases = (4..=9).filter(|&minor| config.kafka.at_least(3, minor));
    let metadata = METADATA_VERSIONS_3[later_releases.count()];
    let metadata = line("metadata.version", "3.0-IV1", metadata, metadata);
    if config.kafka.at_least(3, 9) {
        line("kraft.version", "0", "1", "0") + &metadata
    } else {
        metadata
    }
}

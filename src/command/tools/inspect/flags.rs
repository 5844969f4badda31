//! Flags of the tools that look inside the cluster.

use clap::{Args, Subcommand};

/// Flags of `DumpLogSegments`.
#[derive(Debug, Args)]
pub(in crate::command) struct KafkaDumpLog {
    /// `/tmp/kafka-logs-1/events-0/00000000000000000000.log`; `events-0` is all of its leader's
    #[arg(long, value_name = "FILE,…")]
    pub(in crate::command) files: String,
    /// Show records, too
    #[arg(long)]
    pub(in crate::command) deep_iteration: bool,
    /// Show records with their keys and values
    #[arg(long)]
    pub(in crate::command) print_data_log: bool,
}

/// Flags of `MetadataQuorumCommand`.
#[derive(Debug, Args)]
pub(in crate::command) struct KafkaMetadataQuorum {
    /// Where the real tool finds the cluster; here there is one
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
    /// Where it finds the controllers
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_controller: Option<String>,
    #[command(subcommand)]
    pub(in crate::command) verb: QuorumVerb,
}

#[derive(Debug, Subcommand)]
pub(in crate::command) enum QuorumVerb {
    /// Show the quorum of controllers
    Describe {
        /// Its leader, voters and observers
        #[arg(long)]
        status: bool,
        /// How far each of them is
        #[arg(long)]
        replication: bool,
    },
}

/// Flags of `FeatureCommand`.
#[derive(Debug, Args)]
pub(in crate::command) struct KafkaFeatures {
    /// Where the real tool finds the cluster; here there is one
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
    /// Where it finds the controllers
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_controller: Option<String>,
    #[command(subcommand)]
    verb: FeaturesVerb,
}

#[derive(Debug, Subcommand)]
enum FeaturesVerb {
    /// Show supported and finalized levels of features
    Describe,
}

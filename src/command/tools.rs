//! Simulated Kafka command-line tools (`kafka-topics.sh`, `kcat` and others). Each module has one
//! tool's flags, parser, rendering and output.
//!
//! To add a tool, write its module and register it in [`Tool`]. A read-only tool resolves to a
//! [`query::Query`]. A tool that changes state resolves to steps, with `Resolver::change`.
//!
//! `features.rs` is the smallest example of a tool. Return `Problem::unsupported` for what is not
//! simulated.

pub(crate) mod acls;
mod api_versions;
pub(crate) mod common;
mod console_consumer;
mod console_producer;
pub(super) mod flags;
mod help;
mod kcat;
mod log_dirs;
mod outdated;
pub(crate) mod output;
mod perf_test;
pub(crate) mod properties;
pub(super) mod query;
mod reader;
mod writer;

pub(crate) mod configs;
pub(super) mod consumer_groups;
pub(crate) mod dump_log;
pub(super) mod features;
pub(super) mod get_offsets;
pub(super) mod leader_election;
pub(super) mod metadata_quorum;
pub(super) mod reassign_partitions;
pub(crate) mod topics;
pub(super) mod transactions;

use crate::sim::Simulation;
use crate::sim::command::Command;
use crate::sim::command::operation::Operation;

use super::faults::PERMANENT;
use super::names::Names;
use super::parse::{Parsed, Resolver};
use super::problem::Problem;
use super::render::render;
use super::reply::Reply;

pub(crate) use writer::FOREGROUND_MAX;

/// Computes a tool's output, or its error message, just before its change is applied.
pub(crate) type ToolOutput = Box<dyn Fn(&Simulation) -> Result<Reply, String>>;

/// The scripts of Kafka that are not in [`Tool`].
const NOT_SIMULATED: &[&str] = &[
    "kafka-client-metrics",
    "kafka-console-share-consumer",
    "kafka-consumer-perf-test",
    "kafka-delegation-tokens",
    "kafka-delete-records",
    "kafka-e2e-latency",
    "kafka-groups",
    "kafka-jmx",
    "kafka-metadata-shell",
    "kafka-replica-verification",
    "kafka-share-groups",
    "kafka-storage",
    "kafka-streams-application-reset",
    "kafka-streams-groups",
    "kafka-verifiable-consumer",
    "kafka-verifiable-producer",
];

#[derive(Debug, clap::Subcommand)]
pub(super) enum Tool {
    /// List, describe, create or delete topics, or add partitions
    #[command(name = "kafka-topics.sh", alias = "kafka-topics")]
    Topics(topics::KafkaTopics),
    /// Run a preferred or unclean leader election
    #[command(name = "kafka-leader-election.sh", alias = "kafka-leader-election")]
    LeaderElection(leader_election::KafkaLeaderElection),
    /// Reassign partitions to other brokers
    #[command(
        name = "kafka-reassign-partitions.sh",
        alias = "kafka-reassign-partitions"
    )]
    ReassignPartitions(reassign_partitions::KafkaReassignPartitions),
    /// Describe or alter client quotas and topic or broker configurations
    #[command(name = "kafka-configs.sh", alias = "kafka-configs")]
    Configs(configs::KafkaConfigs),
    /// List and describe transactions, or find and abort hanging ones
    #[command(name = "kafka-transactions.sh", alias = "kafka-transactions")]
    Transactions(transactions::KafkaTransactions),
    /// Show consumer group offsets, lag and members, or reset offsets
    #[command(name = "kafka-consumer-groups.sh", alias = "kafka-consumer-groups")]
    ConsumerGroups(consumer_groups::KafkaConsumerGroups),
    /// Show partition offsets: earliest, latest or by timestamp
    #[command(name = "kafka-get-offsets.sh", alias = "kafka-get-offsets")]
    GetOffsets(get_offsets::KafkaGetOffsets),
    /// Dump the batches, records and markers in a replica's log segments
    #[command(name = "kafka-dump-log.sh", alias = "kafka-dump-log")]
    DumpLog(dump_log::KafkaDumpLog),
    /// Show the controller quorum's status and replication lag
    #[command(name = "kafka-metadata-quorum.sh", alias = "kafka-metadata-quorum")]
    MetadataQuorum(metadata_quorum::KafkaMetadataQuorum),
    /// Show the cluster's feature levels
    #[command(name = "kafka-features.sh", alias = "kafka-features")]
    Features(features::KafkaFeatures),
    /// List, add or remove ACLs
    #[command(name = "kafka-acls.sh", alias = "kafka-acls")]
    Acls(Box<acls::KafkaAcls>),
    /// Show the size of each replica on each broker
    #[command(name = "kafka-log-dirs.sh", alias = "kafka-log-dirs")]
    LogDirs(log_dirs::KafkaLogDirs),
    /// List the live brokers with their API versions
    #[command(
        name = "kafka-broker-api-versions.sh",
        alias = "kafka-broker-api-versions"
    )]
    BrokerApiVersions(api_versions::KafkaBrokerApiVersions),
    /// Show the cluster id
    #[command(name = "kafka-cluster.sh", alias = "kafka-cluster")]
    Cluster(api_versions::KafkaCluster),
    /// Print the records of a topic
    #[command(name = "kafka-console-consumer.sh", alias = "kafka-console-consumer")]
    ConsoleConsumer(Box<console_consumer::KafkaConsoleConsumer>),
    /// Send each line of standard input as a record
    #[command(name = "kafka-console-producer.sh", alias = "kafka-console-producer")]
    ConsoleProducer(Box<console_producer::KafkaConsoleProducer>),
    /// Send generated records, and show their rate and latency
    #[command(
        name = "kafka-producer-perf-test.sh",
        alias = "kafka-producer-perf-test"
    )]
    ProducerPerfTest(perf_test::KafkaProducerPerfTest),
    /// List metadata, consume, produce or query offsets with librdkafka
    #[command(name = "kcat", alias = "kafkacat")]
    Kcat(Box<kcat::Kcat>),
}

impl Tool {
    /// Validates the flags and resolves the names in them.
    pub(super) fn resolve(&self, resolver: &Resolver<'_>) -> Result<Parsed, Problem> {
        Ok(match self {
            Self::Topics(flags) => resolver.kafka_topics(flags)?,
            Self::LeaderElection(flags) => resolver.kafka_leader_election(flags)?,
            Self::ReassignPartitions(flags) => resolver.kafka_reassign_partitions(flags)?.into(),
            Self::Configs(flags) => resolver.kafka_configs(flags)?,
            Self::Transactions(flags) => resolver.kafka_transactions(flags)?.into(),
            Self::ConsumerGroups(flags) => resolver.kafka_consumer_groups(flags)?,
            Self::GetOffsets(flags) => resolver.kafka_get_offsets(flags)?.into(),
            Self::DumpLog(flags) => resolver.kafka_dump_log(flags)?.into(),
            Self::MetadataQuorum(flags) => resolver.kafka_metadata_quorum(flags)?.into(),
            Self::Features(_) => features::Describe.into(),
            Self::Acls(flags) => resolver.kafka_acls(flags)?,
            Self::LogDirs(flags) => resolver.kafka_log_dirs(flags)?.into(),
            Self::BrokerApiVersions(_) => api_versions::ApiVersions.into(),
            Self::Cluster(_) => api_versions::ClusterId.into(),
            Self::ConsoleConsumer(flags) => resolver.kafka_console_consumer(flags)?.into(),
            Self::ConsoleProducer(flags) => resolver.kafka_console_producer(flags)?,
            Self::ProducerPerfTest(flags) => resolver.kafka_producer_perf_test(flags)?,
            Self::Kcat(flags) => resolver.kcat(flags)?,
        })
    }
}

impl Resolver<'_> {
    /// A tool's change. If `output` fails, the commands are not applied.
    fn change(
        &self,
        commands: Vec<Command>,
        output: impl Fn(&Simulation) -> Result<Reply, String> + 'static,
    ) -> Result<Parsed, Problem> {
        let mut parsed = self.operation(commands, PERMANENT)?;
        if let Parsed::Operation(_, own) = &mut parsed {
            *own = Some(Box::new(output));
        }
        Ok(parsed)
    }
}

/// The line that parses to this action.
pub fn render_operation(action: &Operation, names: &Names) -> String {
    let line = || action.line.clone();
    action
        .command()
        .and_then(|it| render(it, names))
        .unwrap_or_else(line)
}

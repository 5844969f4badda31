//! Simulates `kafka-broker-api-versions.sh` (`BrokerApiVersionsCommand`) and
//! `kafka-cluster.sh cluster-id`.
//!
//! Simplification: every broker reports the version ranges of Kafka 4.3, from `api_versions.txt`.

use super::common::{address, bootstrap_broker, broker_id, listed_brokers, uuid};
use super::query::Query;
use crate::command::names::Names;
use crate::command::reply::Reply;
use crate::sim::Simulation;
use crate::sim::command::operation::Address;
use crate::text::strings::escaped;

const RANGES: &str = include_str!("api_versions.txt");

/// Flags of `BrokerApiVersionsCommand`.
#[derive(Debug, clap::Args)]
pub(crate) struct KafkaBrokerApiVersions {
    /// Brokers to connect to first; one of them must be reachable
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
}

pub(super) struct ApiVersions;

impl Query for ApiVersions {
    fn line(&self, _names: &Names) -> String {
        "kafka-broker-api-versions.sh".to_owned()
    }

    fn output(&self, simulation: &Simulation) -> Result<Reply, String> {
        let failed = "java.lang.RuntimeException: Request METADATA failed on brokers \
                      [bootstrap:9092 (id: -1 rack: null isFenced: false)]";
        bootstrap_broker(simulation).ok_or(failed)?;
        let ranges = RANGES.lines().map(|range| {
            let highest = range.rsplit(' ').next().unwrap_or_default();
            match highest.parse::<u16>() {
                Ok(version) => format!("\t{range} [usable: {version}]"),
                Err(_) => format!("\t{range}"),
            }
        });
        let ranges = format!("(\n{}\n)", ranges.collect::<Vec<_>>().join(",\n"));
        let config = simulation.config();
        let mut text = String::new();
        for broker in listed_brokers(simulation) {
            let rack = config.brokers[broker.index()].rack.as_deref();
            let response = if simulation.responds_to_tools(broker, Address::Advertised(broker)) {
                &ranges
            } else {
                "ERROR: org.apache.kafka.common.errors.DisconnectException"
            };
            let line = format!(
                "{} (id: {} rack: {} isFenced: false) -> {response}\n",
                address(simulation, broker),
                broker_id(simulation, broker),
                escaped(rack.unwrap_or("null"))
            );
            text.push_str(&line);
        }
        let mut reply = Reply::from(text);
        if !config.kafka.at_least(4, 3) {
            reply.stderr += "# kdrill: the version ranges are those of Kafka 4.3\n";
        }
        Ok(reply)
    }

    fn is_admin_request(&self) -> bool {
        false
    }
}

/// Flags of `ClusterTool`.
#[derive(Debug, clap::Args)]
pub(crate) struct KafkaCluster {
    #[command(subcommand)]
    verb: ClusterVerb,
}

#[derive(Debug, clap::Subcommand)]
enum ClusterVerb {
    /// Show the cluster id
    ClusterId,
}

pub(super) struct ClusterId;

impl Query for ClusterId {
    fn line(&self, _names: &Names) -> String {
        "kafka-cluster.sh cluster-id".to_owned()
    }

    fn output(&self, simulation: &Simulation) -> Result<Reply, String> {
        let id = uuid("/cluster", simulation.config().seed);
        Ok(format!("Cluster ID: {id}\n").into())
    }
}

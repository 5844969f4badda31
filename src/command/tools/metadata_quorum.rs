//! Simulates `kafka-metadata-quorum.sh describe` (`MetadataQuorumCommand`): KRaft quorum status.
//!
//! Simplifications: `ClusterId` is derived from the seed; there are three dedicated controllers, if
//! any, with ids that follow those of the brokers.

use super::common::uuid;
use super::properties::CONTROLLER_PORT;
use super::query::Query;
use crate::command::names::Names;
use crate::command::parse::Resolver;
use crate::command::problem::Problem;
use crate::command::reply::Reply;
use crate::compact::Sort;
use crate::kafka::transactions_command::pretty_print_table;
use crate::sim::Simulation;
use crate::sim::command::Inspection;
use crate::sim::config::Config;
use crate::sim::ids::BrokerIndex;
use crate::sim::view::quorum::{QuorumNode, QuorumView};

/// The directory id of a voter in a static quorum.
const NO_DIRECTORY: &str = "AAAAAAAAAAAAAAAAAAAAAA";

/// Flags of `MetadataQuorumCommand`.
#[derive(Debug, clap::Args)]
pub(crate) struct KafkaMetadataQuorum {
    /// Brokers to connect to first; one of them must be reachable
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
    /// Query the controllers directly; the address is ignored
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_controller: Option<String>,
    #[command(subcommand)]
    verb: QuorumVerb,
}

#[derive(Debug, clap::Subcommand)]
enum QuorumVerb {
    /// Describe the controller quorum
    Describe {
        /// Show the leader, voters and observers
        #[arg(long)]
        status: bool,
        /// Show each node's log end offset and lag
        #[arg(long)]
        replication: bool,
    },
}

impl Resolver<'_> {
    pub(super) fn kafka_metadata_quorum(
        &self,
        tool: &KafkaMetadataQuorum,
    ) -> Result<Describe, Problem> {
        let QuorumVerb::Describe {
            status,
            replication,
        } = tool.verb;
        if status == replication {
            let message = if status {
                "Only one of --status or --replication should be specified with describe sub-command"
            } else {
                "One of --status or --replication must be specified with describe sub-command"
            };
            return Err(Problem::new(message, self.place.end..self.place.end));
        }
        Ok(if status {
            Describe::Status
        } else {
            Describe::Replication
        })
    }
}

pub(super) enum Describe {
    Status,
    Replication,
}

impl Query for Describe {
    fn line(&self, _names: &Names) -> String {
        let flag = match self {
            Self::Status => "--status",
            Self::Replication => "--replication",
        };
        format!("kafka-metadata-quorum.sh describe {flag}")
    }

    fn output(&self, simulation: &Simulation) -> Result<Reply, String> {
        let quorum = simulation.quorum()?;
        Ok(Reply::from(match self {
            Self::Status => status(&quorum, simulation),
            Self::Replication => replication(&quorum, simulation),
        }))
    }

    fn inspection(&self) -> Option<Inspection> {
        Some(match self {
            Self::Status => Inspection::QuorumStatus,
            Self::Replication => Inspection::QuorumReplication,
        })
    }
}

/// A node's role in the quorum, as the tool names it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Status {
    Leader,
    Follower,
    Observer,
}

struct Node {
    id: u64,
    status: Status,
    directory: String,
    log: QuorumNode,
}

/// All nodes, in order: the leader, the other voters, the observers.
fn nodes(quorum: &QuorumView, simulation: &Simulation) -> Vec<Node> {
    let config = simulation.config();
    let node = |id: u64, status, log| Node {
        id,
        status,
        log,
        directory: match status {
            Status::Observer => uuid(&format!("{id}/directory"), config.seed),
            Status::Leader | Status::Follower => NO_DIRECTORY.to_owned(),
        },
    };
    let mut nodes = Vec::new();
    for (broker, &log) in (0..).map(BrokerIndex).zip(&quorum.brokers) {
        let status = if quorum.leader == Some(broker) {
            Status::Leader
        } else if config.controllers.contains(&broker) {
            Status::Follower
        } else {
            Status::Observer
        };
        nodes.push(node(config.brokers[broker.index()].id.into(), status, log));
    }
    if config.controllers.is_empty() {
        let log = QuorumNode {
            end_offset: quorum.high_watermark,
            fetched: simulation.now(),
        };
        let ids = nodes.iter().map(|it| it.id + 1).max().unwrap_or(0)..;
        let own = ids.zip([Status::Leader, Status::Follower, Status::Follower]);
        nodes.extend(own.map(|(id, status)| node(id, status, log)));
    }
    nodes.stable_sort_by_key(|it| (it.status, it.id));
    nodes
}

fn status(quorum: &QuorumView, simulation: &Simulation) -> String {
    let nodes = nodes(quorum, simulation);
    let (observers, mut voters): (Vec<_>, Vec<_>) =
        nodes.iter().partition(|it| it.status == Status::Observer);
    voters.stable_sort_by_key(|it| it.id);
    let logs = voters.iter().map(|it| it.log);
    let last = logs.min_by_key(|it| it.end_offset).unwrap_or(nodes[0].log);
    let lag = quorum.high_watermark.saturating_sub(last.end_offset);
    let lag_ms = simulation.now().since(last.fetched).as_millis();
    let lines = [
        ("ClusterId:", uuid("/cluster", simulation.config().seed)),
        ("LeaderId:", nodes[0].id.to_string()),
        ("LeaderEpoch:", quorum.epoch.to_string()),
        ("HighWatermark:", quorum.high_watermark.to_string()),
        ("MaxFollowerLag:", lag.to_string()),
        ("MaxFollowerLagTimeMs:", lag_ms.to_string()),
        ("CurrentVoters:", listed(&voters, simulation.config())),
        ("CurrentObservers:", listed(&observers, simulation.config())),
    ];
    lines
        .map(|(name, value)| format!("{name:24}{value}\n"))
        .concat()
}

fn listed(nodes: &[&Node], config: &Config) -> String {
    let host = if config.controllers.is_empty() {
        "controller"
    } else {
        "broker"
    };
    let entries = nodes.iter().map(|node| {
        let id = node.id;
        let address = format!("{host}-{id}:{CONTROLLER_PORT}");
        match node.status {
            Status::Observer => format!(r#"{{"id": {id}, "directoryId": "{}"}}"#, node.directory),
            _ => format!(r#"{{"id": {id}, "endpoints": ["CONTROLLER://{address}"]}}"#),
        }
    });
    format!("[{}]", entries.collect::<Vec<_>>().join(", "))
}

fn replication(quorum: &QuorumView, simulation: &Simulation) -> String {
    const HEADERS: [&str; 7] = [
        "NodeId",
        "DirectoryId",
        "LogEndOffset",
        "Lag",
        "LastFetchTimestamp",
        "LastCaughtUpTimestamp",
        "Status",
    ];
    let row = |node: Node| {
        let lag = quorum.high_watermark.saturating_sub(node.log.end_offset);
        let fetched = simulation.epoch_ms(node.log.fetched).to_string();
        vec![
            node.id.to_string(),
            node.directory,
            node.log.end_offset.to_string(),
            lag.to_string(),
            fetched.clone(),
            fetched,
            format!("{:?}", node.status),
        ]
    };
    let rows: Vec<_> = nodes(quorum, simulation).into_iter().map(row).collect();
    pretty_print_table(&HEADERS, &rows)
}

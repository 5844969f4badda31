//! Simulates `kafka-log-dirs.sh` (`LogDirsCommand`), which prints replica sizes per broker.
//!
//! Simplifications: a broker has one directory; internal topics are absent; partitions are in
//! scenario order.

use super::common::{broker_id, broker_ids, flag, joined, listed_brokers};
use super::dump_log::LOG_DIR;
use super::query::Query;
use crate::command::names::Names;
use crate::command::parse::Resolver;
use crate::command::problem::Problem;
use crate::command::reply::Reply;
use crate::compact::Sort;
use crate::sim::Simulation;
use crate::sim::ids::BrokerIndex;

const USAGE: &str = "usage: kafka-log-dirs.sh --describe [--broker-list B,…] [--topic-list T,…]";
const QUERYING: &str = "Querying brokers for log directories information";

/// Flags of `LogDirsCommand`.
#[derive(Debug, clap::Args)]
pub(crate) struct KafkaLogDirs {
    /// Brokers to connect to first; one of them must be reachable
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
    /// Show the size of each replica
    #[arg(long)]
    describe: bool,
    /// Broker ids; by default, all
    #[arg(long, value_name = "B,…", value_delimiter = ',')]
    broker_list: Vec<String>,
    /// Topic names; by default, all
    #[arg(long, value_name = "T,…", value_delimiter = ',')]
    topic_list: Vec<String>,
}

pub(super) struct LogDirs {
    /// Sorted; empty means all.
    brokers: Vec<u32>,
    topics: Vec<String>,
}

impl Resolver<'_> {
    pub(super) fn kafka_log_dirs(&self, tool: &KafkaLogDirs) -> Result<LogDirs, Problem> {
        if !tool.describe {
            return Err(self.end("Missing required argument \"[describe]\"", USAGE));
        }
        let ids = tool
            .broker_list
            .iter()
            .filter(|it| !it.is_empty())
            .map(|id| {
                let invalid = |_| self.end(&format!("`{id}` is not a broker id"), USAGE);
                id.trim().parse().map_err(invalid)
            });
        let mut brokers = ids.collect::<Result<Vec<u32>, _>>()?;
        brokers.stable_sort();
        brokers.dedup();
        let mut topics = tool.topic_list.clone();
        topics.retain(|it| !it.is_empty());
        topics.stable_sort();
        Ok(LogDirs { brokers, topics })
    }
}

impl Query for LogDirs {
    fn line(&self, _names: &Names) -> String {
        let given = |list: String| Some(list).filter(|it| !it.is_empty());
        let brokers = flag("--broker-list", given(joined(&self.brokers)));
        let topics = flag("--topic-list", given(joined(&self.topics)));
        format!("kafka-log-dirs.sh --describe{brokers}{topics}")
    }

    fn output(&self, simulation: &Simulation) -> Result<Reply, String> {
        let id = |broker: &BrokerIndex| broker_id(simulation, *broker);
        let mut brokers = listed_brokers(simulation);
        let absent = self.brokers.iter().copied();
        let absent = joined(absent.filter(|&it| !brokers.iter().map(id).any(|id| id == it)));
        if !absent.is_empty() {
            return Err(format!(
                "ERROR: The given brokers do not exist from --broker-list: {absent}. Current \
                 existent brokers: {}",
                broker_ids(simulation, &brokers)
            ));
        }
        brokers.retain(|it| self.brokers.is_empty() || self.brokers.contains(&id(it)));
        for &broker in &brokers {
            let checked = simulation.check_answers(broker);
            checked.map_err(|why| format!("org.apache.kafka.common.errors.{why}"))?;
        }
        let entries = brokers.iter().map(|&it| self.entry(it, simulation));
        Ok(format!(
            "{QUERYING}\nReceived log directory information from brokers {}\n\
             {{\"brokers\":[{}],\"version\":1}}\n",
            broker_ids(simulation, &brokers),
            joined(entries)
        )
        .into())
    }
}

impl LogDirs {
    fn entry(&self, broker: BrokerIndex, simulation: &Simulation) -> String {
        let replicas = simulation.partitions().filter_map(|partition| {
            let topic = simulation
                .config()
                .topics
                .get(partition.name().topic.index())?;
            if !self.topics.is_empty() && !self.topics.contains(&topic.name) {
                return None;
            }
            // `offsetLag` compares a replica's own high watermark with its own log end.
            Some(format!(
                "{{\"partition\":{},\"size\":{},\"offsetLag\":0,\"isFuture\":false}}",
                serde_json::Value::from(simulation.partition_name(partition)),
                simulation.replica_size(partition, broker)?
            ))
        });
        let id = broker_id(simulation, broker);
        format!(
            "{{\"broker\":{id},\"logDirs\":[{{\"partitions\":[{}],\"error\":null,\
             \"logDir\":\"{LOG_DIR}{id}\"}}]}}",
            joined(replicas)
        )
    }
}

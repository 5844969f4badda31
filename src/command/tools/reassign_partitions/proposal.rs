//! Simulates `kafka-reassign-partitions.sh --generate`, which proposes a replica assignment.
//!
//! Source: `ReassignPartitionsCommand.generateAssignment`, which uses the controller's placement.
//!
//! Simplification: a proposal takes racks and brokers in order, where Kafka shuffles them.

use serde_json::Value;

use crate::compact::Sort;
use crate::sim::command::{Command, Inquiry};
use crate::sim::ids::{BrokerIndex, TopicIndex};
use crate::sim::{RackList, Simulation};

use super::{KafkaReassignPartitions, current_json, partition_json, plan_json};
use crate::command::names::Names;
use crate::command::parse::Resolver;
use crate::command::problem::Problem;
use crate::command::tools::common::{joined, listed_brokers, topic_name};

const USAGE: &str = "usage: kafka-reassign-partitions.sh --generate --broker-list 1,2,3 \
                     --topics-to-move-json-file '{\"version\":1,\"topics\":[{\"topic\":\
                     \"events\"}]}'";

impl Resolver<'_> {
    pub(crate) fn proposal(&self, tool: &KafkaReassignPartitions) -> Result<Command, Problem> {
        let missing = |flag: &str| self.end(&format!("{flag} is missing"), USAGE);
        let json = tool.topics_to_move_json_file.as_deref();
        let json = json.ok_or_else(|| missing("--topics-to-move-json-file"))?;
        let list = tool.broker_list.as_deref();
        let list = list.ok_or_else(|| missing("--broker-list"))?;
        let topics = self.topics_to_move(json)?;
        let mut brokers = Vec::new();
        for id in list.split(',') {
            let broker = self.names.broker(id.trim()).ok_or_else(|| {
                let message = format!("unknown broker `{}`", id.trim());
                Problem::new(message, self.place.of(list)).hint(USAGE)
            })?;
            if brokers.contains(&broker) {
                let message = format!("Broker list contains duplicate entries: {id}");
                return Err(Problem::new(message, self.place.of(list)));
            }
            brokers.push(broker);
        }
        brokers.stable_sort();
        Ok(Command::Inquire(Inquiry::ProposeMoves {
            topics,
            brokers,
            is_rack_aware: !tool.disable_rack_aware,
        }))
    }

    /// `{"version":1,"topics":[{"topic":"events"}]}`
    fn topics_to_move(&self, json: &str) -> Result<Vec<TopicIndex>, Problem> {
        let wrong = |message: &str| Problem::new(message, self.place.of(json)).hint(USAGE);
        let value: Value = serde_json::from_str(json)
            .map_err(|error| wrong(&format!("invalid topics JSON: {error}")))?;
        let listed = value.get("topics").and_then(Value::as_array);
        let listed = listed.ok_or_else(|| wrong("the JSON has no `topics` array"))?;
        let mut topics = Vec::new();
        for entry in listed {
            let name = entry.get("topic").and_then(Value::as_str);
            let name = name.ok_or_else(|| wrong("each entry of `topics` needs a `topic`"))?;
            let topic = self.admin_topic(name);
            let topic = topic.map_err(|_| wrong(&format!("unknown topic `{name}`")))?;
            if !topics.contains(&topic) {
                topics.push(topic);
            }
        }
        if topics.is_empty() {
            return Err(wrong("the `topics` array is empty"));
        }
        Ok(topics)
    }
}

pub(crate) fn line(
    topics: &[TopicIndex],
    brokers: &[BrokerIndex],
    is_rack_aware: bool,
    names: &Names,
) -> String {
    let topics = topics
        .iter()
        .map(|topic| format!("{{\"topic\":\"{}\"}}", names.topic_name(*topic)));
    let topics = joined(topics);
    let ids = brokers.iter().map(|broker| names.broker_name(*broker));
    format!(
        "kafka-reassign-partitions.sh --generate --topics-to-move-json-file \
         '{{\"version\":1,\"topics\":[{topics}]}}' --broker-list {}{}",
        joined(ids),
        if is_rack_aware {
            ""
        } else {
            " --disable-rack-aware"
        }
    )
}

pub(crate) fn answer(
    topics: &[TopicIndex],
    brokers: &[BrokerIndex],
    is_rack_aware: bool,
    simulation: &Simulation,
) -> Result<String, String> {
    let mut current = Vec::new();
    let mut proposed = Vec::new();
    let mut listed = listed_brokers(simulation);
    listed.retain(|it| brokers.contains(it));
    let brokers = &listed;
    let rack = |it: BrokerIndex| {
        let own = simulation.config().brokers[it.index()].rack.as_deref();
        own.filter(|_| is_rack_aware)
    };
    let with_rack = brokers.iter().filter_map(|&it| rack(it)).count();
    if 0 < with_rack && with_rack < brokers.len() {
        return Err(
            "Error: Not all brokers have rack information. Add --disable-rack-aware in \
                    command line to make replica assignment without rack information."
                .to_owned(),
        );
    }

    let mut topics = topics.to_vec();
    topics.stable_sort_by_key(|&topic| topic_name(simulation, topic));
    for topic in topics {
        let views = simulation.described_partitions(topic);
        let factor = views.first().map_or(0, |view| view.replicas.len());
        if factor > brokers.len() {
            return Err(format!(
                "Error: org.apache.kafka.common.errors.InvalidReplicationFactorException: \
                 Replication factor: {factor} larger than available brokers: {}",
                brokers.len()
            ));
        }
        let mut racks = RackList::in_order(brokers.iter().map(|&it| (it, rack(it))));
        for view in &views {
            current.push(current_json(view, simulation));
            let replicas = racks.place(factor);
            proposed.push(partition_json(view, &replicas, |_| None, simulation));
        }
    }
    Ok(format!(
        "Current partition replica assignment\n{}\n\nProposed partition reassignment \
         configuration\n{}\n",
        plan_json(current),
        plan_json(proposed)
    ))
}

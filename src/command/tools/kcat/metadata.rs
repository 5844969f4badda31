//! Simulates `kcat -L` (list cluster metadata) and `kcat -Q` (query offsets by timestamp).
//!
//! Simplifications: the responding broker is named as the controller, where KRaft names a random
//! one; internal topics are absent; requesting a topic's metadata does not auto-create it.

use serde_json::Value;

use super::{NO_BROKER, USAGE};
use crate::command::names::Names;
use crate::command::parse::Resolver;
use crate::command::problem::Problem;
use crate::command::reply::Reply;
use crate::command::tools::common::{
    address, bootstrap_broker, broker_id, broker_ids, existing_topics, flag, joined,
    listed_brokers, topic_name,
};
use crate::command::tools::query::Query;
use crate::sim::Simulation;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::command::operation::{Address, Verb};
use crate::sim::config::Config;
use crate::sim::ids::{BrokerIndex, TopicPartition};
use crate::sim::view::PartitionView;
use crate::text::strings::{append, escaped};

pub(super) const UNKNOWN_TOPIC: &str = "Broker: Unknown topic or partition";
const NO_LEADER: &str = "Broker: Leader not available";

pub(super) struct List {
    pub(super) topic: Option<String>,
    pub(super) is_json: bool,
}

/// A metadata response. A topic without partitions is unknown.
struct Metadata<'a> {
    simulation: &'a Simulation,
    from: BrokerIndex,
    brokers: Vec<BrokerIndex>,
    topics: Vec<(&'a str, Vec<PartitionView>)>,
}

impl Query for List {
    fn meaning(&self, _config: &Config) -> Meaning {
        let topics = self.topic.as_deref().into_iter();
        topics.fold(Meaning::read(Verb::DescribeTopics), Meaning::topic_named)
    }

    fn line(&self, _names: &Names) -> String {
        let json = if self.is_json { " -J" } else { "" };
        format!("kcat -L{}{json}", flag("-t", self.topic.as_ref()))
    }

    fn output(&self, simulation: &Simulation) -> Result<Reply, String> {
        let failed = || format!("% ERROR: Failed to acquire metadata: {NO_BROKER}");
        let from = bootstrap_broker(simulation).ok_or_else(failed)?;
        let topics = existing_topics(simulation).filter_map(|topic| {
            let name = simulation.config().topics[topic.index()].name.as_str();
            let partitions = (0..simulation.partitions_of(topic))
                .filter_map(|number| simulation.find_partition(TopicPartition { topic, number }));
            let views = || {
                partitions
                    .map(|it| simulation.partition_state(it))
                    .collect()
            };
            self.topic
                .as_ref()
                .is_none_or(|it| it == name)
                .then(|| (name, views()))
        });
        let mut topics: Vec<_> = topics.collect();
        if topics.is_empty() {
            topics.extend(self.topic.as_deref().map(|name| (name, Vec::new())));
        }
        let metadata = Metadata {
            simulation,
            from,
            brokers: listed_brokers(simulation),
            topics,
        };
        Ok(Reply::from(if self.is_json {
            metadata.json(self.topic.as_deref().unwrap_or("*"))
        } else {
            metadata.text(self.topic.as_deref().unwrap_or("all topics"))
        }))
    }
}

impl Metadata<'_> {
    fn id(&self, broker: BrokerIndex) -> u32 {
        broker_id(self.simulation, broker)
    }

    fn leader(&self, view: &PartitionView) -> i64 {
        view.leader.map_or(-1, |it| self.id(it).into())
    }

    fn text(&self, query: &str) -> String {
        let id = self.id(self.from);
        let from = address(self.simulation, self.from);
        let mut text = format!(
            "Metadata for {} (from broker {id}: {from}/{id}):\n {} brokers:\n",
            escaped(query),
            self.brokers.len()
        );
        for &broker in &self.brokers {
            let id = self.id(broker);
            let at = address(self.simulation, broker);
            let role = if broker == self.from {
                " (controller)"
            } else {
                ""
            };
            append(&mut text, format_args!("  broker {id} at {at}{role}\n"));
        }
        append(&mut text, format_args!(" {} topics:\n", self.topics.len()));
        let ids = |brokers: &[BrokerIndex]| broker_ids(self.simulation, brokers);
        for (name, partitions) in &self.topics {
            let name = escaped(name);
            let count = partitions.len();
            append(
                &mut text,
                format_args!("  topic \"{name}\" with {count} partitions:"),
            );
            text.extend((count == 0).then(|| format!(" {UNKNOWN_TOPIC}")));
            for view in partitions {
                let number = view.number;
                let leader = self.leader(view);
                let replicas = ids(&view.replicas);
                let isr = ids(&view.isr);
                let line = format!(
                    "\n    partition {number}, leader {leader}, replicas: {replicas}, isrs: {isr}"
                );
                text.push_str(&line);
                text.extend((leader < 0).then(|| format!(", {NO_LEADER}")));
            }
            text.push('\n');
        }
        text
    }

    fn json(&self, query: &str) -> String {
        let error = |is_error: bool, text: &str| {
            if is_error {
                format!(r#""error":"{text}","#)
            } else {
                String::new()
            }
        };
        let broker = |&it: &BrokerIndex| format!(r#"{{"id":{}}}"#, self.id(it));
        let ids = |brokers: &[BrokerIndex]| joined(brokers.iter().map(broker));
        let partition = |view: &PartitionView| {
            format!(
                r#"{{"partition":{},{}"leader":{},"replicas":[{}],"isrs":[{}]}}"#,
                view.number,
                error(view.leader.is_none(), NO_LEADER),
                self.leader(view),
                ids(&view.replicas),
                ids(&view.isr)
            )
        };
        let topics = joined(self.topics.iter().map(|(name, partitions)| {
            format!(
                r#"{{"topic":{},{}"partitions":[{}]}}"#,
                Value::from(escaped(name)),
                error(partitions.is_empty(), UNKNOWN_TOPIC),
                joined(partitions.iter().map(partition))
            )
        }));
        let brokers = joined(self.brokers.iter().map(|&it| {
            let id = self.id(it);
            let name = address(self.simulation, it);
            format!(r#"{{"id":{id},"name":"{name}"}}"#)
        }));
        let id = self.id(self.from);
        let from = address(self.simulation, self.from);
        let query = Value::from(escaped(query));
        format!(
            "{{\"originating_broker\":{{\"id\":{id},\"name\":\"{from}/{id}\"}},\"query\":\
             {{\"topic\":{query}}},\"controllerid\":{id},\"brokers\":[{brokers}],\"topics\":\
             [{topics}]}}\n"
        )
    }
}

/// Topic, partition and timestamp.
pub(super) struct Offsets(Vec<(String, u32, i64)>);

impl Resolver<'_> {
    pub(super) fn kcat_offsets(&self, specs: &[String]) -> Result<Offsets, Problem> {
        let parsed = |spec: &String| match spec.split(':').collect::<Vec<_>>()[..] {
            [topic, number, time] => {
                Some((topic.to_owned(), number.parse().ok()?, time.parse().ok()?))
            }
            _ => None,
        };
        let specs: Option<Vec<_>> = specs.iter().map(parsed).collect();
        let message = "% ERROR: -Q requires one or more -t <topic>:<partition>:<timestamp>";
        let specs = specs.filter(|it| !it.is_empty());
        specs.map(Offsets).ok_or_else(|| self.end(message, USAGE))
    }
}

impl Query for Offsets {
    fn meaning(&self, _config: &Config) -> Meaning {
        Meaning::read(Verb::GetOffsets)
    }

    fn line(&self, _names: &Names) -> String {
        let flag = |(topic, number, time): &(String, u32, i64)| {
            format!(" -t {}:{number}:{time}", shell_words::quote(topic))
        };
        format!(
            "kcat -Q{}",
            self.0.iter().map(flag).collect::<Vec<_>>().concat()
        )
    }

    fn output(&self, simulation: &Simulation) -> Result<Reply, String> {
        let failed = |why: &str| format!("% ERROR: offsets_for_times failed: {why}");
        bootstrap_broker(simulation).ok_or_else(|| failed(NO_BROKER))?;
        let mut text = String::new();
        for &(ref name, number, time) in &self.0 {
            let view = existing_topics(simulation)
                .find(|&it| topic_name(simulation, it) == name)
                .and_then(|topic| simulation.find_partition(TopicPartition { topic, number }))
                .map(|it| simulation.partition_state(it));
            let led = view.and_then(|it| Some((it.leader?, it)));
            let (leader, view) = led.ok_or_else(|| failed("Local: Unknown partition"))?;
            if !simulation.responds_to_tools(leader, Address::Advertised(leader)) {
                return Err(failed("Local: Timed out"));
            }
            let offset = match time {
                // librdkafka reads committed records by default.
                -1 => Some(view.last_stable_offset),
                -2 => Some(view.log_start_offset),
                _ => simulation
                    .offset_at(view.index, simulation.time_of_epoch_ms(time))
                    .map(|(offset, _)| offset),
            };
            let offset = offset.map_or(-1, |it| it as i64);
            append(
                &mut text,
                format_args!("{name} [{number}] offset {offset}\n"),
            );
        }
        Ok(text.into())
    }
}

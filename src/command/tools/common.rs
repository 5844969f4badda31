//! Argument resolution and output formatting shared by the simulated Kafka CLI tools.

use regex::Regex;

use crate::command::parse::Resolver;
use crate::command::problem::Problem;
use crate::kafka::config::shown;
use crate::sim::Simulation;
use crate::sim::command::operation::Address;
use crate::sim::ids::{BrokerIndex, TopicIndex, TopicPartition};

impl Resolver<'_> {
    /// An error for a missing argument, located at the end of the line.
    pub(crate) fn end(&self, message: &str, usage: &str) -> Problem {
        let end = self.place.end;
        Problem::new(message, end..end).hint(usage)
    }

    /// Splits `KEY=VALUE`, masking a secret value.
    pub(crate) fn key_and_value(&self, setting: &str) -> Result<(String, String), Problem> {
        let wrong = || Problem::new("expected KEY=VALUE", self.place.of(setting));
        let (key, value) = setting.split_once('=').ok_or_else(wrong)?;
        Ok((
            key.trim().to_owned(),
            shown(key.trim(), value.trim()).to_owned(),
        ))
    }

    /// Resolves the name of an existing topic.
    pub(crate) fn some_topic(&self, name: &str) -> Result<TopicIndex, Problem> {
        let found = self.names.topic(name);
        let exists = |&topic: &TopicIndex| self.names.partitions_of(topic) > 0;
        found
            .filter(exists)
            .ok_or_else(|| self.unknown("topic", name, self.names.topics()))
    }

    /// Like `some_topic`, but also accepts internal topics.
    pub(crate) fn admin_topic(&self, name: &str) -> Result<TopicIndex, Problem> {
        let internal = self.names.internal_topics().find(|it| it.1 == name);
        internal.map_or_else(|| self.some_topic(name), |it| Ok(it.0))
    }

    /// Compiles a topic regex. As in Kafka, it matches whole names and a comma means `|`.
    pub(crate) fn topic_pattern(&self, pattern: &str) -> Result<Regex, Problem> {
        let alternatives = pattern.replace(',', "|").replace(' ', "");
        Regex::new(&format!("^(?:{alternatives})$")).map_err(|_| {
            let message = format!("`{pattern}` is not a supported regular expression");
            Problem::unsupported(message, self.place.of(pattern))
        })
    }

    /// The existing topics that match, without internal ones.
    pub(crate) fn matching_topics(&self, pattern: &str) -> Result<Vec<TopicIndex>, Problem> {
        let regex = self.topic_pattern(pattern)?;
        let topics = (0..).map(TopicIndex).zip(self.names.topics());
        let matching =
            topics.filter(|&(it, name)| self.names.partitions_of(it) > 0 && regex.is_match(name));
        Ok(matching.map(|(it, _)| it).collect())
    }

    /// Resolves comma-separated partition numbers; an empty list selects all partitions.
    pub(crate) fn numbers(
        &self,
        topic: TopicIndex,
        numbers: &str,
    ) -> Result<Vec<TopicPartition>, Problem> {
        let count = self.names.partitions_of(topic);
        if numbers.is_empty() {
            let all = 0..count;
            return Ok(all.map(|number| TopicPartition { topic, number }).collect());
        }
        let partitions = numbers.split(',').map(|text| {
            let number = text.trim().parse::<u32>().ok().filter(|n| *n < count);
            number
                .map(|number| TopicPartition { topic, number })
                .ok_or_else(|| {
                    let name = self.names.topic_name(topic);
                    let message = format!("unknown partition `{text}` of {name}");
                    Problem::new(message, self.place.of(numbers))
                        .hint(format!("{name} has partitions 0 to {}", count.max(1) - 1))
                })
        });
        partitions.collect()
    }
}

pub(crate) fn existing_topics(simulation: &Simulation) -> impl Iterator<Item = TopicIndex> {
    let topics = simulation.config().topic_indices();
    topics.filter(|&topic| simulation.partitions_of(topic) > 0)
}

pub(super) fn topic_name(simulation: &Simulation, topic: TopicIndex) -> &str {
    simulation.config().topic_name(topic)
}

/// The existing topics, followed by the internal ones.
pub(super) fn all_topics(simulation: &Simulation) -> impl Iterator<Item = TopicIndex> {
    existing_topics(simulation).chain(simulation.internal_topics())
}

/// The brokers in a metadata response.
pub(super) fn listed_brokers(simulation: &Simulation) -> Vec<BrokerIndex> {
    let brokers = simulation.config().broker_indices();
    brokers.filter(|&it| simulation.is_listed(it)).collect()
}

/// The first broker that responds to a client tool at the bootstrap address.
pub(super) fn bootstrap_broker(simulation: &Simulation) -> Option<BrokerIndex> {
    let mut brokers = simulation.config().broker_indices();
    brokers.find(|&it| simulation.responds_to_tools(it, Address::Bootstrap))
}

pub(super) fn broker_id(simulation: &Simulation, broker: BrokerIndex) -> u32 {
    simulation.config().brokers[broker.index()].id
}

/// Comma-separated broker ids, such as `1,2,3`.
pub(super) fn broker_ids(simulation: &Simulation, brokers: &[BrokerIndex]) -> String {
    joined(brokers.iter().map(|&it| broker_id(simulation, it)))
}

/// ` NAME VALUE` for a canonical line; nothing without a value.
pub(super) fn flag(name: &str, value: Option<impl ToString>) -> String {
    let written = |it: String| format!(" {name} {}", shell_words::quote(&it));
    value.map_or_else(String::new, |it| written(it.to_string()))
}

pub(super) fn joined(items: impl IntoIterator<Item: ToString>) -> String {
    let texts: Vec<_> = items.into_iter().map(|it| it.to_string()).collect();
    texts.join(",")
}

/// A broker's advertised address, as in the logs.
pub(super) fn address(simulation: &Simulation, broker: BrokerIndex) -> String {
    if simulation.advertises_wrong_address(broker) {
        return "localhost:9092".to_owned();
    }
    format!("broker-{}:9092", broker_id(simulation, broker))
}

/// A deterministic id in Kafka's `Uuid` format: 128 bits as URL-safe base64, without padding.
pub(crate) fn uuid(name: &str, seed: u64) -> String {
    const DIGITS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    // FNV-1a over the seed and the name; the id need not be cryptographically strong.
    let bytes = seed.to_le_bytes().into_iter().chain(name.bytes());
    let mut bits = bytes.fold(
        0x6c62_272e_07bb_0142_62b8_2175_6295_c58d_u128,
        |hash, byte| {
            (hash ^ u128::from(byte)).wrapping_mul(0x0000_0000_0100_0000_0000_0000_0000_013b)
        },
    );
    let mut text = String::new();
    for _ in 0..22 {
        text.push(char::from(DIGITS[(bits & 63) as usize]));
        bits >>= 6;
    }
    text
}

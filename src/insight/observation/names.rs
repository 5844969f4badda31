//! Display names for the engine's indices of producers, groups, topics, partitions and brokers,
//! looked up in a run's configuration, and the escaping of keys for a terminal.

use crate::kafka::transaction_message::AwaitedOperation;
use crate::sim::Simulation;
use crate::sim::config::{ClientConfig, Config, Peer};
use crate::sim::fact::Node;
use crate::sim::ids::{
    BrokerIndex, ConsumerIndex, GroupIndex, PartitionIndex, ProducerIndex, TopicIndex,
    TopicPartition,
};
use crate::text::strings;

/// The name of a producer.
pub fn producer(config: &Config, producer: ProducerIndex) -> &str {
    config
        .producers
        .get(producer.index())
        .map_or("?", |producer| &producer.name)
}

pub(crate) fn transactional_id(config: &Config, producer: ProducerIndex) -> Option<&str> {
    let producer = config.producers.get(producer.index())?;
    producer.client.transactional_id()
}

/// `worker` for `worker-3`.
pub(crate) fn service(producer: &str) -> &str {
    match producer.rsplit_once('-') {
        Some((service, number)) if number.parse::<u32>().is_ok() => service,
        _ => producer,
    }
}

/// The service of a producer. Names alone would make `linger-0` and `linger-5` instances of one.
pub(crate) fn service_of(simulation: &Simulation, index: ProducerIndex) -> &str {
    match simulation.focus().service_of(index) {
        Some(it) => &it.name,
        None => service(producer(simulation.config(), index)),
    }
}

/// A client's `linger.ms`, as `KEY=VALUE`.
pub(in crate::insight) fn linger_setting(client: &ClientConfig) -> String {
    format!("linger.ms={}", client.linger().as_nanos() as f64 / 1e6)
}

/// The name of a consumer group.
pub fn group(config: &Config, group: GroupIndex) -> &str {
    config
        .groups
        .get(group.index())
        .map_or("?", |group| &group.name)
}

/// A consumer as `GROUP/N`.
pub fn consumer(config: &Config, consumer: ConsumerIndex) -> String {
    match config.consumers.get(consumer.index()) {
        Some(known) => format!("{}/{}", group(config, known.group), known.number),
        None => "?".to_owned(),
    }
}

/// The name of a transactional call in the producer's client library.
pub(crate) fn transactional_call(
    config: &Config,
    producer: ProducerIndex,
    operation: AwaitedOperation,
) -> &'static str {
    let known = config.producers.get(producer.index());
    match known.map(|producer| &producer.client) {
        Some(ClientConfig::Rdkafka(_)) => operation.rdkafka_call(),
        _ => operation.method(),
    }
}

/// The name of a topic, which may be internal.
pub fn topic(config: &Config, topic: TopicIndex) -> &str {
    config.topic_name(topic)
}

/// A broker's Kafka node id.
pub fn broker(config: &Config, broker: BrokerIndex) -> String {
    config
        .brokers
        .get(broker.index())
        .map_or_else(|| "?".to_owned(), |broker| broker.id.to_string())
}

/// A partition as `TOPIC-N`.
pub fn partition(config: &Config, partition: PartitionIndex) -> String {
    topic_partition(config, partition.name())
}

/// A partition as `TOPIC-N`, whether it exists already or not.
pub(crate) fn topic_partition(config: &Config, name: TopicPartition) -> String {
    config.partition_name(name)
}

/// A serialized key as text, escaped for a terminal.
pub fn key(key: &[u8]) -> String {
    shown(&String::from_utf8_lossy(key))
}

/// Escapes control and invisible characters, so that the text is safe to print to a terminal.
pub fn shown(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for c in text.chars() {
        if matches!(c, '"' | '\'' | '\\') {
            shown.push(c);
        } else {
            shown.extend(c.escape_debug());
        }
    }
    shown
}

/// Partition numbers as a list: `1, 2 and 5`.
pub fn numbers(numbers: &[u32]) -> String {
    let numbers: Vec<String> = numbers.iter().map(u32::to_string).collect();
    let numbers: Vec<&str> = numbers.iter().map(String::as_str).collect();
    strings::listed(&numbers, "and")
}

/// A node as the client's log shows it: bootstrap addresses are `-1`, `-2`, ….
pub(crate) fn node(config: &Config, node: Node) -> String {
    match node {
        Node::Bootstrap(index) => format!("-{}", index.index() + 1),
        Node::Broker(index) => broker(config, index),
    }
}

/// One end of a link as a sentence names it, with a client's name in quotes.
pub(in crate::insight) fn quoted_peer(config: &Config, end: Peer) -> String {
    match end {
        Peer::Producer(index) => format!("producer `{}`", producer(config, index)),
        Peer::Group(index) => format!("group `{}`", group(config, index)),
        Peer::Any => "all nodes".to_owned(),
        Peer::Broker(_) | Peer::Member(..) | Peer::Controller => peer(config, end),
    }
}

/// The display name of one end of a link.
pub(crate) fn peer(config: &Config, peer: Peer) -> String {
    match peer {
        Peer::Producer(index) => format!("producer {}", producer(config, index)),
        Peer::Broker(index) => format!("broker {}", broker(config, index)),
        Peer::Group(index) => format!("group {}", group(config, index)),
        Peer::Member(index, number) => format!("consumer {}/{number}", group(config, index)),
        Peer::Controller => "the controller".to_owned(),
        Peer::Any => "everybody".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_in_keys_are_escaped() {
        assert_eq!(key(b"a\x1b[2J\n"), "a\\u{1b}[2J\\n");
        assert_eq!(key("Zürich \"1\" ✓".as_bytes()), "Zürich \"1\" ✓");
        assert_eq!(key(&[b'k', 0xff]), "k\u{fffd}");
    }

    #[test]
    fn partition_numbers_are_joined_with_commas_and_a_final_and() {
        assert_eq!(numbers(&[]), "");
        assert_eq!(numbers(&[4]), "4");
        assert_eq!(numbers(&[1, 2, 5]), "1, 2 and 5");
    }
}

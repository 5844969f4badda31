//! Builds one JSON line of an event trace: resolves names, and collects the event's entities.

use std::fmt::Debug;

use serde_json::{Map, Value};

use crate::compact::SortedSet;
use crate::insight::observation::names;
use crate::sim::config::{Config, Peer};
use crate::sim::fact::{Exception, Node};
use crate::sim::ids::{
    BrokerIndex, ConsumerIndex, GroupIndex, PartitionIndex, ProducerIndex, TopicIndex,
};
use crate::text::strings::{escaped, escaped_json};

/// Fields, and the entities that they name.
pub(super) struct Line<'a> {
    config: &'a Config,
    fields: Map<String, Value>,
    about: SortedSet<String>,
}

impl<'a> Line<'a> {
    pub(super) fn new(config: &'a Config) -> Self {
        Self {
            config,
            fields: Map::new(),
            about: SortedSet::new(),
        }
    }

    /// Whether it names one of `entities`.
    pub(super) fn is_about(&self, entities: &[String]) -> bool {
        entities.iter().any(|entity| self.about.contains(entity))
    }

    /// Renders the line with sorted keys, and with terminal control characters escaped.
    pub(super) fn json(mut self) -> String {
        self.fields
            .insert("about".to_owned(), self.about.into_iter().collect());
        escaped_json(&Value::Object(self.fields).to_string())
    }

    pub(super) fn with(mut self, key: &str, value: impl Into<Value>) -> Self {
        self.fields.insert(key.to_owned(), value.into());
        self
    }

    /// Adds an optional field with `add`, if it has a value.
    pub(super) fn maybe<T>(self, value: Option<T>, add: fn(Self, T) -> Self) -> Self {
        match value {
            Some(value) => add(self, value),
            None => self,
        }
    }

    /// Adds an enum variant's name in kebab case: `SetupTimeout` becomes `setup-timeout`.
    pub(super) fn word(self, key: &str, variant: impl Debug) -> Self {
        let name = format!("{variant:?}");
        let mut word = String::new();
        for c in name.chars().take_while(char::is_ascii_alphanumeric) {
            if c.is_ascii_uppercase() && !word.is_empty() {
                word.push('-');
            }
            word.push(c.to_ascii_lowercase());
        }
        self.with(key, word)
    }

    pub(super) fn exception(self, exception: &Exception) -> Self {
        self.with("error", exception.name())
            .with("message", exception.text.as_str())
    }

    pub(super) fn key(self, key: &[u8]) -> Self {
        self.with("key", String::from_utf8_lossy(key))
    }

    pub(super) fn producer(mut self, producer: ProducerIndex) -> Self {
        self.note(Peer::Producer(producer));
        let name = names::producer(self.config, producer);
        self.with("producer", name)
    }

    pub(super) fn group(mut self, group: GroupIndex) -> Self {
        self.note(Peer::Group(group));
        let name = names::group(self.config, group);
        self.with("group", name)
    }

    pub(super) fn consumer(self, consumer: ConsumerIndex) -> Self {
        match self.config.consumers.get(consumer.index()) {
            Some(known) => self.group(known.group).with("member", known.number),
            None => self,
        }
    }

    pub(super) fn topic(mut self, topic: TopicIndex) -> Self {
        let name = names::topic(self.config, topic);
        self.about.insert(format!("topic.{name}"));
        self.with("topic", name)
    }

    pub(super) fn partition(mut self, partition: PartitionIndex) -> Self {
        self.note_partition(partition);
        let name = partition.name();
        self.topic(name.topic).with("partition", name.number)
    }

    pub(super) fn transaction(mut self, id: &str, partitions: &[PartitionIndex]) -> Self {
        self.about.insert(format!("txn.{}", escaped(id)));
        let mut shown = Vec::new();
        for &partition in partitions {
            self.note_partition(partition);
            shown.push(names::partition(self.config, partition));
        }
        self.with("transactional_id", id).with("partitions", shown)
    }

    pub(super) fn broker(mut self, key: &str, broker: Option<BrokerIndex>) -> Self {
        let id = broker.and_then(|broker| self.note_broker(broker));
        self.with(key, id)
    }

    pub(super) fn brokers(mut self, key: &str, brokers: &[BrokerIndex]) -> Self {
        let ids: Value = brokers.iter().map(|&one| self.note_broker(one)).collect();
        self.with(key, ids)
    }

    pub(super) fn node(self, node: Node) -> Self {
        let (Node::Bootstrap(broker) | Node::Broker(broker)) = node;
        self.broker("broker", Some(broker))
            .with("bootstrap", matches!(node, Node::Bootstrap(_)))
    }

    pub(super) fn peer(mut self, key: &str, peer: Peer) -> Self {
        self.note(peer);
        let name = names::peer(self.config, peer);
        self.with(key, name)
    }

    fn note(&mut self, peer: Peer) {
        let config = self.config;
        self.about.insert(match peer {
            Peer::Producer(index) => format!("producer.{}", names::producer(config, index)),
            Peer::Broker(index) => format!("broker.{}", names::broker(config, index)),
            Peer::Group(index) | Peer::Member(index, _) => {
                format!("consumer.{}", names::group(config, index))
            }
            Peer::Controller | Peer::Any => return,
        });
    }

    /// Records the broker as an entity of the line, and returns its node id.
    fn note_broker(&mut self, broker: BrokerIndex) -> Option<u32> {
        self.note(Peer::Broker(broker));
        Some(self.config.brokers.get(broker.index())?.id)
    }

    fn note_partition(&mut self, partition: PartitionIndex) {
        let name = partition.name();
        let topic = format!("topic.{}", names::topic(self.config, name.topic));
        self.about
            .extend([format!("{topic}.{}", name.number), topic]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::tests::support::world;

    #[test]
    fn control_characters_in_a_key_are_escaped_in_json() {
        let json = Line::new(&world()).key("a\n\u{9b}2J".as_bytes()).json();
        assert_eq!(json, r#"{"about":[],"key":"a\n\u009b2J"}"#);
    }
}

//! The subject of a metric, such as a producer, broker or partition, and its representation in
//! metric paths and Prometheus labels.

use crate::insight::observation::names::{self, transactional_id};
use crate::sim::Simulation;
use crate::sim::config::{Config, Peer};
use crate::sim::fact::Node;
use crate::sim::ids::{
    BrokerIndex, ConsumerIndex, GroupIndex, ProducerIndex, TopicIndex, TopicPartition,
};
use crate::sim::simulation::monitoring::Voter;
use crate::text::strings::escaped;

/// Exported series are in the order of these variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Subject {
    Producer(ProducerIndex),
    JavaTopic(ProducerIndex, TopicIndex),
    JavaNode(ProducerIndex, Node),
    Broker(BrokerIndex),
    Topic(TopicIndex),
    Partition(TopicPartition),
    GroupClient(GroupIndex),
    Group(GroupIndex),
    Member(ConsumerIndex),
    Ledger,
    ProducerLedger(ProducerIndex),
    Rdkafka(ProducerIndex, Statistics),
    /// A transactional ID, identified by the first producer that has it.
    Transaction(ProducerIndex),
    Controller(Voter),
    BrokerTopic(BrokerIndex, TopicIndex),
    GroupTopic(GroupIndex, TopicIndex),
    GroupPartition(GroupIndex, TopicPartition),
    Replica(BrokerIndex, TopicPartition),
    /// The quota that a broker applies to a producer.
    Quota(BrokerIndex, ProducerIndex),
}

/// An object in librdkafka's statistics JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Statistics {
    Client,
    Broker(BrokerIndex),
    Topic(TopicIndex),
    Partition(TopicPartition),
}

impl Subject {
    /// The transactional ID of a producer, if it has one.
    pub(crate) fn transaction_of(producer: ProducerIndex, config: &Config) -> Option<Self> {
        let id = transactional_id(config, producer)?;
        let mut earlier = (0..=producer.0).map(ProducerIndex);
        earlier
            .find(|&it| transactional_id(config, it) == Some(id))
            .map(Self::Transaction)
    }

    /// The client whose own metrics or records these are.
    pub(crate) fn client(self, config: &Config) -> Option<Peer> {
        match self {
            Self::Producer(it)
            | Self::JavaTopic(it, _)
            | Self::JavaNode(it, _)
            | Self::ProducerLedger(it)
            | Self::Rdkafka(it, _)
            | Self::Transaction(it) => Some(Peer::Producer(it)),
            Self::GroupClient(it) => Some(Peer::Group(it)),
            Self::Member(it) => Some(Peer::Group(config.consumers.get(it.index())?.group)),
            _ => None,
        }
    }

    /// The background service or group that leaves this subject without values, if any.
    #[inline]
    pub(crate) fn background(self, simulation: &Simulation) -> Option<&str> {
        let config = simulation.config();
        simulation
            .focus()
            .background_name(self.client(config)?, config)
    }

    /// The parts of a path before the metric name. A part may contain dots.
    pub(crate) fn segments(self, config: &Config) -> Vec<String> {
        let path = |parts: &[&str]| parts.iter().map(|part| escaped(part)).collect();
        let name = |producer| names::producer(config, producer);
        let topic = |topic| names::topic(config, topic);
        let nested =
            |outer: Self, inner: Self| joined(outer.segments(config), inner.segments(config));
        match self {
            Self::Producer(it) | Self::Rdkafka(it, Statistics::Client) => {
                path(&["producer", name(it)])
            }
            Self::JavaTopic(it, index) | Self::Rdkafka(it, Statistics::Topic(index)) => {
                nested(Self::Producer(it), Self::Topic(index))
            }
            Self::JavaNode(it, node) => {
                path(&["producer", name(it), "node", &names::node(config, node)])
            }
            Self::Rdkafka(it, Statistics::Broker(broker)) => {
                path(&["producer", name(it), "node", &names::broker(config, broker)])
            }
            Self::Rdkafka(it, Statistics::Partition(partition)) => {
                nested(Self::Producer(it), Self::Partition(partition))
            }
            Self::Broker(it) => path(&["broker", &names::broker(config, it)]),
            Self::Topic(it) => path(&["topic", topic(it)]),
            Self::Partition(it) => path(&["topic", topic(it.topic), &it.number.to_string()]),
            Self::Group(it) | Self::GroupClient(it) => {
                path(&["consumer", names::group(config, it)])
            }
            Self::Member(it) => {
                let member = names::consumer(config, it);
                let (group, number) = member.rsplit_once('/').unwrap_or(("?", "?"));
                path(&["consumer", group, number])
            }
            Self::Ledger => path(&["ledger"]),
            Self::ProducerLedger(it) => path(&["ledger", name(it)]),
            Self::Transaction(it) => path(&["txn", transactional_id(config, it).unwrap_or("?")]),
            Self::Controller(_) => path(&["controller"]),
            Self::BrokerTopic(it, index) => nested(Self::Broker(it), Self::Topic(index)),
            Self::Quota(it, producer) => nested(Self::Broker(it), Self::Producer(producer)),
            Self::GroupTopic(it, index) => nested(Self::Group(it), Self::Topic(index)),
            Self::GroupPartition(it, name) => nested(Self::Group(it), Self::Partition(name)),
            Self::Replica(it, partition) => {
                let topic = topic(partition.topic);
                let number = partition.number.to_string();
                path(&["replica", &names::broker(config, it), topic, &number])
            }
        }
    }

    pub(crate) fn labels(self, config: &Config) -> Vec<(&'static str, String)> {
        let producer = |it| ("producer", names::producer(config, it).to_owned());
        let client = |it: ProducerIndex, more: Vec<_>| {
            let known = config.producers.get(it.index());
            let id = known.map_or("?", |it| it.client.client_id()).to_owned();
            joined(vec![("client_id", id), producer(it)], more)
        };
        let topic = |it| ("topic", names::topic(config, it).to_owned());
        let broker = |it| vec![("broker", names::broker(config, it))];
        let group = |it| vec![("group", names::group(config, it).to_owned())];
        let partition =
            |it: TopicPartition| vec![topic(it.topic), ("partition", it.number.to_string())];
        match self {
            Self::Producer(it) | Self::Rdkafka(it, Statistics::Client) => client(it, Vec::new()),
            Self::JavaTopic(it, index) | Self::Rdkafka(it, Statistics::Topic(index)) => {
                client(it, vec![topic(index)])
            }
            Self::JavaNode(it, node) => {
                let node = format!("node-{}", names::node(config, node));
                client(it, vec![("node_id", node)])
            }
            Self::Rdkafka(it, Statistics::Broker(index)) => client(it, broker(index)),
            Self::Rdkafka(it, Statistics::Partition(name)) => client(it, partition(name)),
            Self::Broker(it) => broker(it),
            Self::Topic(it) => vec![topic(it)],
            Self::Partition(it) => partition(it),
            Self::Group(it) | Self::GroupClient(it) => group(it),
            Self::GroupTopic(it, index) => joined(group(it), [topic(index)]),
            Self::GroupPartition(it, name) => joined(group(it), partition(name)),
            Self::BrokerTopic(it, index) => joined(broker(it), [topic(index)]),
            Self::Quota(it, producer) => client(producer, broker(it)),
            Self::Replica(it, name) => joined(broker(it), partition(name)),
            Self::Member(it) => vec![("member", names::consumer(config, it))],
            Self::Ledger | Self::Controller(_) => Vec::new(),
            Self::ProducerLedger(it) => vec![producer(it)],
            Self::Transaction(it) => {
                let id = transactional_id(config, it).unwrap_or("?");
                vec![("transactional_id", id.to_owned())]
            }
        }
    }
}

fn joined<T>(mut first: Vec<T>, more: impl IntoIterator<Item = T>) -> Vec<T> {
    first.extend(more);
    first
}

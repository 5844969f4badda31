//! The released metric enums, and their conversion to and from the registry's `MetricId`.
//!
//! These enums are exhaustive and never grow. Newer metrics are named by their paths.

use crate::kafka::metric_name::{
    ConsumerMetric, ProducerMetric, ProducerNodeMetric, ProducerTopicMetric,
};
use crate::sim::fact::Node;
use crate::sim::ids::{
    BrokerIndex, ConsumerIndex, GroupIndex, ProducerIndex, TopicIndex, TopicPartition,
};
use crate::sim::view::RdkafkaFigure;

use crate::insight::observation::ledger::LedgerField;

use super::registry::{MetricId, Scope};
use super::subject::{Statistics, Subject};
use crate::kafka::rdkafka_metric::{
    RdkafkaBrokerMetric, RdkafkaMetric, RdkafkaPartitionMetric, RdkafkaTopicMetric,
};

pub use super::registry::cluster::{BrokerFigure, PartitionFigure, TopicFigure};
pub use super::registry::consumer::GroupFigure;
pub use super::registry::producer::OwnFigure;

/// A producer metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProducerFigure {
    /// A metric of the Java client.
    Client(ProducerMetric),
    /// A metric that kdrill measures itself.
    Own(OwnFigure),
}

impl ProducerFigure {
    /// The last segment of the metric's path.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Client(metric) => metric.name(),
            Self::Own(simulator_metric) => simulator_metric.name(),
        }
    }

    /// The metric with this name.
    pub fn from_name(name: &str) -> Option<Self> {
        let simulator = OwnFigure::from_name(name).map(Self::Own);
        simulator.or_else(|| ProducerMetric::from_name(name).map(Self::Client))
    }
}

/// One metric of one subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Metric {
    /// `producer.NAME.METRIC`
    Producer(ProducerIndex, ProducerFigure),
    /// `producer.NAME.topic.T.METRIC`
    ProducerTopic(ProducerIndex, TopicIndex, ProducerTopicMetric),
    /// `producer.NAME.node.N.METRIC`
    ProducerNode(ProducerIndex, Node, ProducerNodeMetric),
    /// `broker.N.METRIC`
    Broker(BrokerIndex, BrokerFigure),
    /// `topic.T.METRIC`
    Topic(TopicIndex, TopicFigure),
    /// `topic.T.P.METRIC`
    Partition(TopicPartition, PartitionFigure),
    /// `consumer.GROUP.METRIC`, over the clients of all members: the sum of totals and rates, the
    /// maximum of maxima, and the mean of averages.
    GroupClient(GroupIndex, ConsumerMetric),
    /// `consumer.GROUP.METRIC`, of the group.
    Group(GroupIndex, GroupFigure),
    /// `consumer.GROUP.N.METRIC`, of one member's client.
    Member(ConsumerIndex, ConsumerMetric),
    /// `ledger.FIELD`
    Ledger(LedgerField),
    /// `ledger.NAME.FIELD`, of one producer.
    LedgerOf(ProducerIndex, LedgerField),
    /// A value in librdkafka's statistics: `producer.NAME.msg_cnt`, `producer.NAME.node.N.rtt.avg`,
    /// `producer.NAME.topic.T.batchcnt.avg`, `producer.NAME.topic.T.P.msgs_inflight`.
    Rdkafka(ProducerIndex, RdkafkaFigure),
}

impl Metric {
    /// A metric of a producer's client.
    pub const fn client(producer: ProducerIndex, metric: ProducerMetric) -> Self {
        Self::Producer(producer, ProducerFigure::Client(metric))
    }

    /// A producer metric that kdrill measures itself.
    pub const fn own(producer: ProducerIndex, metric: OwnFigure) -> Self {
        Self::Producer(producer, ProducerFigure::Own(metric))
    }
}

impl From<Metric> for MetricId {
    fn from(metric: Metric) -> Self {
        let named = |scope: Scope, subject, name| {
            let index = scope.definitions().iter().position(|it| it.name == name);
            scope.metric(subject, index.expect("the scope is built from this enum"))
        };
        match metric {
            Metric::Producer(it, ProducerFigure::Client(metric)) => {
                Scope::Java.metric(Subject::Producer(it), metric as usize)
            }
            Metric::Producer(it, ProducerFigure::Own(metric)) => {
                Scope::Producer.metric(Subject::Producer(it), metric as usize)
            }
            Metric::ProducerTopic(it, topic, metric) => {
                Scope::JavaTopic.metric(Subject::JavaTopic(it, topic), metric as usize)
            }
            Metric::ProducerNode(it, node, metric) => {
                Scope::JavaNode.metric(Subject::JavaNode(it, node), metric as usize)
            }
            Metric::Broker(it, metric) => {
                Scope::Broker.metric(Subject::Broker(it), metric as usize)
            }
            Metric::Topic(it, metric) => Scope::Topic.metric(Subject::Topic(it), metric as usize),
            Metric::Partition(it, metric) => {
                Scope::Partition.metric(Subject::Partition(it), metric as usize)
            }
            Metric::GroupClient(it, metric) => {
                Scope::GroupClient.metric(Subject::GroupClient(it), metric as usize)
            }
            Metric::Group(it, metric) => Scope::Group.metric(Subject::Group(it), metric as usize),
            Metric::Member(it, metric) => {
                Scope::Member.metric(Subject::Member(it), metric as usize)
            }

            Metric::Ledger(field) => named(Scope::Ledger, Subject::Ledger, field.name()),
            Metric::LedgerOf(it, field) => named(
                Scope::ProducerLedger,
                Subject::ProducerLedger(it),
                field.name(),
            ),
            Metric::Rdkafka(producer, statistic) => {
                let (scope, object, name) = match statistic {
                    RdkafkaFigure::Client(metric) => {
                        (Scope::Rdkafka, Statistics::Client, metric.name())
                    }
                    RdkafkaFigure::Broker(it, metric) => {
                        (Scope::RdkafkaBroker, Statistics::Broker(it), metric.name())
                    }
                    RdkafkaFigure::Topic(it, metric) => {
                        (Scope::RdkafkaTopic, Statistics::Topic(it), metric.name())
                    }
                    RdkafkaFigure::Partition(it, metric) => (
                        Scope::RdkafkaPartition,
                        Statistics::Partition(it),
                        metric.name(),
                    ),
                };
                named(scope, Subject::Rdkafka(producer, object), name)
            }
        }
    }
}

impl MetricId {
    /// The same metric in the released enums, if they have it.
    pub fn released(self) -> Option<Metric> {
        let index = self.index;
        Some(match self.subject {
            Subject::Producer(it) if self.scope == Scope::Java => {
                Metric::client(it, *ProducerMetric::ALL.get(index)?)
            }
            Subject::Producer(it) => Metric::own(it, *OwnFigure::ALL.get(index)?),
            Subject::JavaTopic(it, topic) => {
                Metric::ProducerTopic(it, topic, *ProducerTopicMetric::ALL.get(index)?)
            }
            Subject::JavaNode(it, node) => {
                Metric::ProducerNode(it, node, *ProducerNodeMetric::ALL.get(index)?)
            }
            Subject::Broker(it) => Metric::Broker(it, *BrokerFigure::ALL.get(index)?),
            Subject::Topic(it) => Metric::Topic(it, *TopicFigure::ALL.get(index)?),
            Subject::Partition(it) => Metric::Partition(it, *PartitionFigure::ALL.get(index)?),
            Subject::GroupClient(it) => Metric::GroupClient(it, *ConsumerMetric::ALL.get(index)?),
            Subject::Group(it) => Metric::Group(it, *GroupFigure::ALL.get(index)?),
            Subject::Member(it) => Metric::Member(it, *ConsumerMetric::ALL.get(index)?),
            Subject::Ledger => Metric::Ledger(*LedgerField::ALL.get(index)?),
            Subject::ProducerLedger(it) => Metric::LedgerOf(it, *LedgerField::ALL.get(index)?),
            Subject::Rdkafka(producer, object) => {
                let statistic = match object {
                    Statistics::Client => RdkafkaFigure::Client(RdkafkaMetric::all().nth(index)?),
                    Statistics::Broker(it) => {
                        RdkafkaFigure::Broker(it, RdkafkaBrokerMetric::all().nth(index)?)
                    }
                    Statistics::Topic(it) => {
                        RdkafkaFigure::Topic(it, RdkafkaTopicMetric::all().nth(index)?)
                    }
                    Statistics::Partition(it) => {
                        RdkafkaFigure::Partition(it, RdkafkaPartitionMetric::all().nth(index)?)
                    }
                };
                Metric::Rdkafka(producer, statistic)
            }
            Subject::Transaction(_)
            | Subject::Controller(_)
            | Subject::BrokerTopic(..)
            | Subject::Quota(..)
            | Subject::GroupTopic(..)
            | Subject::GroupPartition(..)
            | Subject::Replica(..) => return None,
        })
    }
}

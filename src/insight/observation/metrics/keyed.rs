//! Constructs the metrics that the code refers to. Users name a metric by its path.

use super::registry::Scope;
use super::subject::{Statistics, Subject};
use super::{BrokerMetric, GroupMetric, Metric, OwnMetric, PartitionMetric};
use crate::kafka::metric_name::ProducerMetric;
use crate::kafka::rdkafka_metric::RdkafkaMetric;
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex, TopicPartition};

impl Metric {
    /// A metric of a producer's Java client.
    pub const fn client(producer: ProducerIndex, metric: ProducerMetric) -> Self {
        Scope::Java.metric(Subject::Producer(producer), metric as usize)
    }

    /// A value at the top level of a producer's librdkafka statistics.
    pub(crate) fn rdkafka(producer: ProducerIndex, metric: RdkafkaMetric) -> Self {
        let index = RdkafkaMetric::all().take_while(|&it| it != metric).count();
        Scope::Rdkafka.metric(Subject::Rdkafka(producer, Statistics::Client), index)
    }

    /// A producer metric that kdrill measures itself.
    pub const fn own(producer: ProducerIndex, metric: OwnMetric) -> Self {
        Scope::Producer.metric(Subject::Producer(producer), metric as usize)
    }

    pub(crate) const fn broker(broker: BrokerIndex, metric: BrokerMetric) -> Self {
        Scope::Broker.metric(Subject::Broker(broker), metric as usize)
    }

    /// A metric of a partition.
    pub const fn partition(partition: TopicPartition, metric: PartitionMetric) -> Self {
        Scope::Partition.metric(Subject::Partition(partition), metric as usize)
    }

    pub(crate) const fn group(group: GroupIndex, metric: GroupMetric) -> Self {
        Scope::Group.metric(Subject::Group(group), metric as usize)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::ids::TopicIndex;

    #[test]
    fn a_variant_selects_its_own_entry_in_each_scope() {
        let producer = ProducerIndex(0);
        let topic = TopicIndex(0);
        let partition = TopicPartition { topic, number: 0 };
        for (metric, name) in [
            (
                Metric::client(producer, ProducerMetric::WaitingThreads),
                "waiting-threads",
            ),
            (
                Metric::rdkafka(producer, RdkafkaMetric::MsgSize),
                "msg_size",
            ),
            (Metric::own(producer, OwnMetric::AckRate), "kdrill-ack-rate"),
            (
                Metric::broker(BrokerIndex(0), BrokerMetric::AppendRate),
                "kdrill-append-rate",
            ),
            (
                Metric::partition(partition, PartitionMetric::QueuedBytes),
                "kdrill-queued-bytes",
            ),
            (
                Metric::group(GroupIndex(0), GroupMetric::IdleMembers),
                "kdrill-idle-members",
            ),
        ] {
            assert_eq!(metric.definition().name, name);
        }
    }
}

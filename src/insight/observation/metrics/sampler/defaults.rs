//! The metrics that are sampled without a request: for the dashboard's first screen and the report.

use super::{GROUPS_SHOWN_MAX, PARTITIONS_SHOWN_MAX, PRODUCERS_SHOWN_MAX};
use crate::compact::Sort;
use crate::insight::observation::metrics::registry::Scope;
use crate::insight::observation::metrics::subject::{Statistics, Subject};
use crate::insight::observation::metrics::{
    BrokerMetric, GroupMetric, Metric, OwnMetric, PartitionMetric,
};
use crate::kafka::metric_name::ProducerMetric;
use crate::kafka::rdkafka_metric::RdkafkaMetric;
use crate::sim::config::Config;
use crate::sim::config::focus::Focus;
use crate::sim::ids::{ProducerIndex, TopicPartition};

/// The maximum number of brokers for which librdkafka's metrics are aggregated for the report.
const REPORTED_BROKERS_MAX: usize = 10;

/// The metrics of a partition on the dashboard's first screen.
pub(super) fn shown_of(partition: TopicPartition) -> [Metric; 2] {
    let kinds = [PartitionMetric::RecordsInRate, PartitionMetric::QueuedBytes];
    kinds.map(|kind| Metric::partition(partition, kind))
}

/// The client metrics of a producer that a report lists. For librdkafka, these are the statistics
/// of the client, of the first brokers, and of the topics that its loads produce to.
pub(crate) fn reported(config: &Config, producer: ProducerIndex) -> Vec<Metric> {
    let Some(configured) = config.producers.get(producer.index()) else {
        return Vec::new();
    };
    if configured.client.java().is_some() {
        return Scope::Java.metrics(Subject::Producer(producer)).collect();
    }
    let of = |scope: Scope, object| scope.metrics(Subject::Rdkafka(producer, object));
    let mut metrics: Vec<_> = of(Scope::Rdkafka, Statistics::Client).collect();
    for broker in config.broker_indices().take(REPORTED_BROKERS_MAX) {
        metrics.extend(of(Scope::RdkafkaBroker, Statistics::Broker(broker)));
    }
    let mut topics: Vec<_> = configured.loads.iter().map(|load| load.topic).collect();
    topics.stable_sort();
    topics.dedup();
    for topic in topics {
        metrics.extend(of(Scope::RdkafkaTopic, Statistics::Topic(topic)));
    }
    metrics
}

/// The metrics on the dashboard's first screen.
pub(super) fn shown(config: &Config, focus: &Focus) -> Vec<Metric> {
    let mut metrics = Vec::new();
    for producer in focus.producers(config).take(PRODUCERS_SHOWN_MAX) {
        metrics.extend(shown_of_producer(config, producer));
    }
    for broker in config.broker_indices() {
        let kinds = [
            BrokerMetric::AppendRate,
            BrokerMetric::DiskBacklogMs,
            BrokerMetric::Requests,
        ];
        metrics.extend(kinds.map(|kind| Metric::broker(broker, kind)));
    }
    let partitions = config.topic_indices().flat_map(|topic| {
        let numbers = 0..config.partitions_of(topic);
        numbers.map(move |number| TopicPartition { topic, number })
    });
    for partition in partitions.take(PARTITIONS_SHOWN_MAX) {
        metrics.extend(shown_of(partition));
    }
    let mut groups: Vec<_> = config.group_indices().collect();
    groups.stable_sort_by_key(|it| !focus.has_group(*it));
    for group in groups.into_iter().take(GROUPS_SHOWN_MAX) {
        let kinds = [
            GroupMetric::Lag,
            GroupMetric::ConsumeRate,
            GroupMetric::IdleMembers,
        ];
        metrics.extend(kinds.map(|kind| Metric::group(group, kind)));
    }
    metrics
}

/// The metrics of a producer on the dashboard's first screen.
pub(crate) fn shown_of_producer(config: &Config, producer: ProducerIndex) -> Vec<Metric> {
    const SIMULATOR: [OwnMetric; 13] = [
        OwnMetric::TrueWaitShare,
        OwnMetric::TrueBufferpoolWaitRatio,
        OwnMetric::OpenBytes,
        OwnMetric::ReadyBytes,
        OwnMetric::InFlightBytes,
        OwnMetric::RetryingBytes,
        OwnMetric::WrittenBytes,
        OwnMetric::OldestBatchAgeMs,
        OwnMetric::BlockedThreads,
        OwnMetric::LoopRate,
        OwnMetric::AckRate,
        OwnMetric::RecordsFailed,
        OwnMetric::Refusals,
    ];
    const CLIENT: [ProducerMetric; 3] = [
        ProducerMetric::BufferAvailableBytes,
        ProducerMetric::BufferpoolWaitRatio,
        ProducerMetric::WaitingThreads,
    ];
    const RDKAFKA_SIMULATOR: [OwnMetric; 10] = [
        OwnMetric::TrueWaitShare,
        OwnMetric::InFlightMessages,
        OwnMetric::ReportedMessages,
        OwnMetric::QueueFull,
        OwnMetric::OldestBatchAgeMs,
        OwnMetric::BlockedThreads,
        OwnMetric::LoopRate,
        OwnMetric::AckRate,
        OwnMetric::RecordsFailed,
        OwnMetric::Refusals,
    ];
    const RDKAFKA: [RdkafkaMetric; 3] = [
        RdkafkaMetric::MsgCnt,
        RdkafkaMetric::MsgSize,
        RdkafkaMetric::Replyq,
    ];
    let simulator = |kind| Metric::own(producer, kind);
    if config.producers[producer.index()].client.java().is_some() {
        let client = |metric| Metric::client(producer, metric);
        [&SIMULATOR.map(simulator)[..], &CLIENT.map(client)].concat()
    } else {
        let client = |metric| Metric::rdkafka(producer, metric);
        [&RDKAFKA_SIMULATOR.map(simulator)[..], &RDKAFKA.map(client)].concat()
    }
}

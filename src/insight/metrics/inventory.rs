//! Every figure that a run has: for patterns of paths, and for those who want them all.
//!
//! Invariant: the lists are lazy, since producers times partitions may be millions.

use super::metric::{BrokerFigure, GroupFigure, Metric, OwnFigure, PartitionFigure, TopicFigure};
use super::path;
use crate::insight::ledger::LedgerField;
use crate::kafka::metric_name::{
    ConsumerMetric, ProducerMetric, ProducerNodeMetric, ProducerTopicMetric,
};
use crate::kafka::rdkafka_metric::{
    RdkafkaBrokerMetric, RdkafkaMetric, RdkafkaPartitionMetric, RdkafkaTopicMetric,
};
use crate::sim::config::Config;
use crate::sim::fact::Node;
use crate::sim::ids::{
    BrokerIndex, ConsumerIndex, GroupIndex, ProducerIndex, TopicIndex, TopicPartition,
};
use crate::sim::view::RdkafkaFigure;

/// The figures whose path fits `pattern`, in which `*` stands for any text.
pub fn matching(pattern: &str, config: &Config) -> impl Iterator<Item = Metric> {
    all(config).filter(move |&metric| fits(pattern, &path::show(metric, config)))
}

/// Every figure; those of which there are few come first.
pub fn all(config: &Config) -> impl Iterator<Item = Metric> {
    let producers = || (0..config.producers.len() as u16).map(ProducerIndex);
    let groups = || (0..config.groups.len() as u16).map(GroupIndex);
    let members = (0..config.consumers.len() as u16).map(ConsumerIndex);
    let ledger = LedgerField::ALL.into_iter().map(Metric::Ledger);
    ledger
        .chain(each(brokers(config), BrokerFigure::ALL, Metric::Broker))
        .chain(producers().flat_map(|producer| of_client(producer, config)))
        .chain(each(producers(), OwnFigure::ALL, Metric::own))
        .chain(each(producers(), &LedgerField::ALL, Metric::LedgerOf))
        .chain(each(groups(), GroupFigure::ALL, Metric::Group))
        .chain(each(groups(), ConsumerMetric::ALL, Metric::GroupClient))
        .chain(each(members, ConsumerMetric::ALL, Metric::Member))
        .chain(each(topics(config), TopicFigure::ALL, Metric::Topic))
        .chain(each(
            partitions(config),
            PartitionFigure::ALL,
            Metric::Partition,
        ))
        .chain(producers().flat_map(|producer| in_detail(producer, config)))
}

/// The partitions that topics have, or get by the timeline.
pub fn partitions(config: &Config) -> impl Iterator<Item = TopicPartition> {
    topics(config).flat_map(|topic| {
        (0..config.partitions_planned(topic)).map(move |number| TopicPartition { topic, number })
    })
}

fn topics(config: &Config) -> impl Iterator<Item = TopicIndex> {
    (0..config.topics.len() as u16).map(TopicIndex)
}

fn brokers(config: &Config) -> impl Iterator<Item = BrokerIndex> {
    (0..config.brokers.len() as u16).map(BrokerIndex)
}

/// Every figure of every thing.
fn each<T: Copy, F: Copy>(
    things: impl Iterator<Item = T>,
    figures: &'static [F],
    metric: impl Fn(T, F) -> Metric + Copy,
) -> impl Iterator<Item = Metric> {
    things.flat_map(move |thing| figures.iter().map(move |&figure| metric(thing, figure)))
}

/// What a client measures as a whole.
fn of_client(producer: ProducerIndex, config: &Config) -> Vec<Metric> {
    if config.producers[producer.index()].client.java().is_some() {
        return each([producer].into_iter(), ProducerMetric::ALL, Metric::client).collect();
    }
    RdkafkaMetric::all()
        .map(|metric| Metric::Rdkafka(producer, RdkafkaFigure::Client(metric)))
        .collect()
}

/// What a client measures by topic, broker and partition.
fn in_detail(producer: ProducerIndex, config: &Config) -> Box<dyn Iterator<Item = Metric> + '_> {
    use RdkafkaFigure::{Broker, Partition, Topic};
    if config.producers[producer.index()].client.java().is_some() {
        let of_topic = move |topic, metric| Metric::ProducerTopic(producer, topic, metric);
        let of_node = move |node, metric| Metric::ProducerNode(producer, node, metric);
        let nodes = brokers(config).map(Node::Broker);
        let by_topic = each(topics(config), ProducerTopicMetric::ALL, of_topic);
        return Box::new(by_topic.chain(each(nodes, ProducerNodeMetric::ALL, of_node)));
    }
    let of_topic = |topic| RdkafkaTopicMetric::all().map(move |m| Topic(topic, m));
    let of_broker = |broker| RdkafkaBrokerMetric::all().map(move |m| Broker(broker, m));
    let of_partition = |name| RdkafkaPartitionMetric::all().map(move |m| Partition(name, m));
    let figures = topics(config)
        .flat_map(of_topic)
        .chain(brokers(config).flat_map(of_broker))
        .chain(partitions(config).flat_map(of_partition));
    Box::new(figures.map(move |figure| Metric::Rdkafka(producer, figure)))
}

fn fits(pattern: &str, path: &str) -> bool {
    let mut pieces = pattern.split('*');
    let (Some(first), Some(last)) = (pieces.next(), pieces.next_back()) else {
        return pattern == path;
    };
    path.strip_prefix(first)
        .and_then(|rest| pieces.try_fold(rest, |rest, piece| Some(rest.split_once(piece)?.1)))
        .is_some_and(|rest| rest.ends_with(last))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::tests::support::{rdkafka, world};

    #[test]
    fn every_listed_figure_is_found_by_its_path() {
        let mut config = world();
        config.producers.push(rdkafka("clicks", |_| {}));
        for metric in all(&config) {
            assert_eq!(
                path::parse(&path::show(metric, &config), &config),
                Ok(metric)
            );
        }
    }

    #[test]
    fn a_star_stands_for_any_text_and_no_text_counts_twice() {
        assert!(fits("producer.*.record-*", "producer.a.b.record-send-rate"));
        assert!(fits("**", ""));
        assert!(!fits("ab*ba", "aba"));
    }
}

//! Lists the metrics of a run. The lists are lazy: producers times partitions can be millions.

use strum::VariantArray;

use super::registry::{Definition, Metric, Scope};
use super::subject::{Statistics, Subject};
use crate::compact::SortedSet;
use crate::insight::observation::names::transactional_id;
use crate::sim::config::Config;
use crate::sim::fact::Node;
use crate::sim::ids::{ConsumerIndex, GroupIndex, ProducerIndex, TopicIndex, TopicPartition};
use crate::sim::simulation::monitoring::Voter;

/// The partitions that exist at the start or that the timeline adds.
pub fn partitions(config: &Config) -> impl Iterator<Item = TopicPartition> {
    config
        .topic_indices()
        .flat_map(|topic| partitions_of(config, topic))
}

pub(crate) fn select(
    config: &Config,
    is_wanted: impl Fn(&Definition) -> bool + Copy,
) -> impl Iterator<Item = Metric> {
    Scope::VARIANTS
        .iter()
        .filter(move |scope| scope.definitions().iter().any(is_wanted))
        .flat_map(move |&scope| subjects(scope, config).flat_map(move |it| scope.metrics(it)))
        .filter(move |metric| is_wanted(metric.definition()))
}

pub(crate) fn subjects(scope: Scope, config: &Config) -> Box<dyn Iterator<Item = Subject> + '_> {
    let producers = config.producer_indices();
    let is_java = move |it: &ProducerIndex| config.producers[it.index()].client.java().is_some();
    let java = producers.clone().filter(is_java);
    let rdkafka = producers.clone().filter(move |it| !is_java(it));
    let groups = config.group_indices();
    let members = (0..config.consumers.len() as u16).map(ConsumerIndex);
    let replicas = move |broker| partitions(config).map(move |it| Subject::Replica(broker, it));
    match scope {
        Scope::Ledger => Box::new([Subject::Ledger].into_iter()),
        Scope::Broker => Box::new(config.broker_indices().map(Subject::Broker)),
        Scope::Java => Box::new(java.map(Subject::Producer)),
        Scope::Rdkafka => Box::new(rdkafka.map(|it| Subject::Rdkafka(it, Statistics::Client))),
        Scope::Producer => Box::new(producers.map(Subject::Producer)),
        Scope::ProducerLedger => Box::new(producers.map(Subject::ProducerLedger)),
        Scope::Transaction => {
            let mut seen = SortedSet::new();
            Box::new(producers.filter_map(move |it| {
                seen.insert(transactional_id(config, it)?)
                    .then_some(Subject::Transaction(it))
            }))
        }
        Scope::Group => Box::new(groups.map(Subject::Group)),
        Scope::GroupClient => Box::new(groups.map(Subject::GroupClient)),
        Scope::Member => Box::new(members.map(Subject::Member)),
        Scope::Topic => Box::new(config.topic_indices().map(Subject::Topic)),
        Scope::Partition => Box::new(partitions(config).map(Subject::Partition)),
        Scope::JavaTopic => Box::new(java.flat_map(move |it| {
            config
                .topic_indices()
                .map(move |topic| Subject::JavaTopic(it, topic))
        })),
        Scope::JavaNode => Box::new(java.flat_map(move |it| {
            config
                .broker_indices()
                .map(move |broker| Subject::JavaNode(it, Node::Broker(broker)))
        })),
        Scope::RdkafkaTopic => Box::new(rdkafka.flat_map(move |it| {
            config
                .topic_indices()
                .map(move |topic| Subject::Rdkafka(it, Statistics::Topic(topic)))
        })),
        Scope::RdkafkaBroker => Box::new(rdkafka.flat_map(move |it| {
            config
                .broker_indices()
                .map(move |broker| Subject::Rdkafka(it, Statistics::Broker(broker)))
        })),
        Scope::RdkafkaPartition => Box::new(rdkafka.flat_map(move |it| {
            partitions(config).map(move |name| Subject::Rdkafka(it, Statistics::Partition(name)))
        })),
        Scope::Controller => Box::new([Subject::Controller(Voter::Active)].into_iter()),
        Scope::BrokerTopic => Box::new(config.broker_indices().flat_map(move |it| {
            config
                .topic_indices()
                .map(move |topic| Subject::BrokerTopic(it, topic))
        })),
        Scope::Quota => Box::new(config.broker_indices().flat_map(move |it| {
            producers
                .clone()
                .map(move |producer| Subject::Quota(it, producer))
        })),
        Scope::GroupTopic => {
            Box::new(subscriptions(config).map(|(it, topic)| Subject::GroupTopic(it, topic)))
        }
        Scope::GroupPartition => Box::new(subscriptions(config).flat_map(|(it, topic)| {
            partitions_of(config, topic).map(move |name| Subject::GroupPartition(it, name))
        })),
        // A reassignment can put a replica on any broker.
        Scope::Replica => Box::new(config.broker_indices().flat_map(replicas)),
    }
}

fn partitions_of(config: &Config, topic: TopicIndex) -> impl Iterator<Item = TopicPartition> {
    (0..config.partitions_planned(topic)).map(move |number| TopicPartition { topic, number })
}

fn subscriptions(config: &Config) -> impl Iterator<Item = (GroupIndex, TopicIndex)> {
    let members = config.consumers.iter();
    let all = members.flat_map(|it| it.topics.iter().map(|&topic| (it.group, topic)));
    all.collect::<SortedSet<_>>().into_iter()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::observation::metrics::path;
    use crate::sim::tests::support::{rdkafka, world};

    #[test]
    fn every_metric_round_trips_through_its_path() {
        let mut config = world();
        config.producers.push(rdkafka("clicks", |_| {}));
        for metric in select(&config, |_| true) {
            assert_eq!(path::resolve(&metric.path(&config), &config), Ok(metric));
        }
    }
}

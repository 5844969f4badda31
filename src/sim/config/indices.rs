//! The indices of everything that a [`Config`] defines, and the names of its partitions.

use super::Config;
use crate::kafka::transaction::TRANSACTION_STATE_TOPIC;
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex, TopicIndex, TopicPartition};

impl Config {
    pub(crate) fn broker_indices(&self) -> impl Iterator<Item = BrokerIndex> + Clone + use<> {
        (0..self.brokers.len() as u16).map(BrokerIndex)
    }

    pub(crate) fn topic_indices(&self) -> impl Iterator<Item = TopicIndex> + use<> {
        (0..self.topics.len() as u16).map(TopicIndex)
    }

    pub(crate) fn producer_indices(&self) -> impl Iterator<Item = ProducerIndex> + Clone + use<> {
        (0..self.producers.len() as u16).map(ProducerIndex)
    }

    pub(crate) fn group_indices(&self) -> impl Iterator<Item = GroupIndex> + use<> {
        (0..self.groups.len() as u16).map(GroupIndex)
    }

    /// `TOPIC-N`, also for a partition of the transaction state topic.
    pub(crate) fn partition_name(&self, partition: TopicPartition) -> String {
        let topic = self.topics.get(partition.topic.index());
        let topic = topic.map_or(TRANSACTION_STATE_TOPIC, |topic| &topic.name);
        format!("{topic}-{}", partition.number)
    }
}

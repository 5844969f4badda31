//! The indices of everything that a [`Config`] defines, and the names of its partitions.

use super::Config;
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

    /// A topic's name, including that of an internal topic.
    pub(crate) fn topic_name(&self, topic: TopicIndex) -> &str {
        let own = self.topics.get(topic.index());
        own.map_or_else(|| topic.internal_name().unwrap_or("?"), |it| &it.name)
    }

    /// `TOPIC-N`.
    pub(crate) fn partition_name(&self, partition: TopicPartition) -> String {
        format!("{}-{}", self.topic_name(partition.topic), partition.number)
    }

    /// The partition count of an internal topic; 0 if the cluster does not need it or is too small.
    pub(crate) fn internal_partitions(&self, topic: TopicIndex) -> u32 {
        let Some(settings) = self.brokers.first().map(|it| &it.settings) else {
            return 0;
        };
        let factor = usize::from(settings.transactions.state_log_replication_factor);
        match topic {
            TopicIndex::CONSUMER_OFFSETS if !self.groups.is_empty() => {
                settings.groups.offsets_num_partitions
            }
            TopicIndex::TRANSACTION_STATE
                if self.is_transactional() && (1..=self.brokers.len()).contains(&factor) =>
            {
                settings.transactions.state_log_num_partitions
            }
            _ => 0,
        }
    }
}

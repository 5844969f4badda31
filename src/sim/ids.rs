//! The engine's index types for brokers, producers, consumers, groups, topics and partitions. Each
//! indexes a `Vec`, so no order depends on a hash.

use std::fmt;
use std::hash::{Hash, Hasher};

use crate::kafka::transaction::TRANSACTION_STATE_TOPIC;

macro_rules! dense_id {
    ($(#[$doc:meta])* $name:ident($inner:ty)) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(pub $inner);

        impl $name {
            /// The position in the `Vec` that this id indexes.
            #[inline]
            pub const fn index(self) -> usize {
                self.0 as usize
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }
    };
}

dense_id! {
    /// An index into [`crate::sim::config::Config::brokers`] (not the Kafka node id).
    BrokerIndex(u16)
}
dense_id! {
    /// An index into [`crate::sim::config::Config::producers`].
    ProducerIndex(u16)
}
impl ProducerIndex {
    /// Marks records that no simulated producer owns, such as those that brokers write.
    pub(crate) const NOBODY: Self = Self(u16::MAX);
}
dense_id! {
    /// An index into [`crate::sim::config::Config::topics`], whether or not the topic exists.
    TopicIndex(u16)
}

impl TopicIndex {
    /// `__transaction_state`, which sorts after all other topics.
    pub(crate) const TRANSACTION_STATE: Self = Self(u16::MAX);
    /// `__consumer_offsets`, which has replicas and leaders but no log.
    pub(crate) const CONSUMER_OFFSETS: Self = Self(u16::MAX - 1);
    /// The internal topics with their names.
    pub(crate) const INTERNAL: [(Self, &str); 2] = [
        (Self::CONSUMER_OFFSETS, "__consumer_offsets"),
        (Self::TRANSACTION_STATE, TRANSACTION_STATE_TOPIC),
    ];

    /// `None` for a topic of the scenario.
    pub(crate) fn internal_name(self) -> Option<&'static str> {
        let found = Self::INTERNAL.iter().find(|it| it.0 == self);
        found.map(|it| it.1)
    }
}

/// A partition by its name (Kafka's `TopicPartition`), whether it exists already or not.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TopicPartition {
    /// Its topic.
    pub topic: TopicIndex,
    /// Its number in the topic, from 0.
    pub number: u32,
}

/// A partition's index among all partitions of a run, with its name. The initial ones are ordered
/// by topic and number; later ones follow in order of creation. Values compare by index.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PartitionIndex {
    index: u32,
    name: TopicPartition,
}

impl PartitionIndex {
    /// The partition at index `index`. Only the cluster allocates indices.
    pub const fn new(index: u32, name: TopicPartition) -> Self {
        Self { index, name }
    }

    /// The position in the `Vec`s that partitions index.
    #[inline]
    pub const fn index(self) -> usize {
        self.index as usize
    }

    /// Its topic and partition number.
    #[inline]
    pub const fn name(self) -> TopicPartition {
        self.name
    }

    /// A partition of the first topic, before any was added.
    #[cfg(test)]
    pub(crate) const fn of_first_topic(number: u32) -> Self {
        let topic = TopicIndex(0);
        Self::new(number, TopicPartition { topic, number })
    }
}

/// Hashes only the index, since the name at an index never changes.
impl Hash for PartitionIndex {
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.index.hash(state);
    }
}
dense_id! {
    /// An index into [`crate::sim::config::Config::groups`].
    GroupIndex(u16)
}
dense_id! {
    /// A group member's index into [`crate::sim::config::Config::consumers`].
    ConsumerIndex(u16)
}

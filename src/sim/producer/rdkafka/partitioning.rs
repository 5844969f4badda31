//! How librdkafka chooses a message's partition (key hash, random or sticky), and its topic state.
//!
//! Source: `rd_kafka_msg_partitioner_*`, `rd_kafka_msg_sticky_partition`,
//! `rd_kafka_topic_partition_available`.

use std::collections::VecDeque;

use crate::kafka::rdkafka_partitioner::RdkafkaPartitioner;
use crate::sim::ids::TopicIndex;
use crate::sim::producer::api::Route;
use crate::sim::producer::rdkafka::Rdkafka;
use crate::sim::producer::rdkafka::metadata::Cache;
use crate::sim::producer::rdkafka::toppar::Message;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::tracking::records::NotedValue;
use crate::sim::workload::HashedKey;

/// A topic as the client knows it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Topic {
    /// The topic's state according to metadata.
    pub(crate) metadata_state: TopicState,
    /// When that last changed.
    pub since: SimTime,
    /// Its entry in the metadata cache.
    pub(crate) cache: Cache,
    /// Whether a Produce request failed over a leader, and no response has named all leaders since.
    pub(crate) is_leader_unavailable: bool,
    /// When it was first produced to.
    pub(crate) first_used: Option<SimTime>,
    /// When a Metadata response last listed it.
    pub(crate) updated_at: Option<SimTime>,
    /// By partition number: the index of its `Toppar`, once known.
    pub(crate) toppars: Vec<u32>,
    /// Like `toppars`, but including removed partitions.
    pub(crate) toppar_indexes: Vec<u32>,
    /// Messages that wait for metadata, oldest first.
    pub unassigned: VecDeque<Unassigned>,
    /// How many messages have left `unassigned`, which gives its entries stable numbers.
    pub(crate) unassigned_gone: u64,
    /// Its topic id: how often a topic of its name had been deleted before it was created.
    pub id: Option<u32>,
    /// The partition of messages whose key does not decide.
    sticky: Sticky,
}

/// A topic's state according to metadata.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum TopicState {
    /// Nothing yet, or its cache entry has expired. Messages wait without a partition.
    #[default]
    Unknown,
    /// The cluster has it.
    Known,
    /// The cluster does not have it, even after `topic.metadata.propagation.max.ms`.
    Missing,
    /// A broker denied access. This holds until metadata says otherwise.
    Unauthorized,
}

/// A message that waits for metadata before it is partitioned.
#[derive(Clone, Debug)]
pub struct Unassigned {
    /// The message.
    pub message: Message,
    /// How its partition is found.
    pub(crate) route: Route,
    /// The key and value to log once it has a partition, if the topic keeps per-record history.
    pub(crate) noted: Option<Box<TrackedContent>>,
}

/// The key and value of a record that has no partition yet.
#[derive(Clone, Debug)]
pub(crate) struct TrackedContent {
    /// Its key.
    pub key: Option<Box<[u8]>>,
    /// Its value.
    pub value: NotedValue,
}

/// The sticky choice of one topic, by time.
#[derive(Clone, Copy, Debug, Default)]
struct Sticky {
    current: u32,
    /// When `current` was drawn; `None` counts as expired.
    drawn: Option<SimTime>,
}

impl Topic {
    pub(super) fn set_knowledge(&mut self, metadata_state: TopicState, now: SimTime) {
        if self.metadata_state != metadata_state {
            self.metadata_state = metadata_state;
            self.since = now;
        }
    }
}

impl Rdkafka {
    /// How the partition of a message with this key is found.
    pub(super) fn route_of(&self, key: Option<HashedKey>) -> Route {
        use RdkafkaPartitioner as P;
        let partitioner = self.settings.partitioner;
        let is_empty = key.is_none_or(|key| key.length == 0);
        let key_decides = match partitioner {
            P::Random => false,
            P::ConsistentRandom => !is_empty,
            P::Murmur2Random | P::Fnv1aRandom => key.is_some(),
            P::Consistent | P::Murmur2 | P::Fnv1a => true,
        };
        if key_decides {
            // NULL hashes as an empty key does.
            let empty = || HashedKey::new(partitioner.key_hash(), b"");
            return Route::Hash(key.unwrap_or_else(empty).hash);
        }
        // `random` bypasses sticky partitioning for any key, even an empty one.
        let calls_partitioner = partitioner == P::Random && key.is_some();
        if calls_partitioner || self.settings.sticky_linger_ms == 0 {
            Route::Drawn
        } else {
            Route::Sticky
        }
    }

    /// The number of a message's partition in a topic that is known.
    pub(super) fn number_of(&mut self, topic: TopicIndex, route: Route, now: SimTime) -> u32 {
        let count = self.topics[topic.index()].toppars.len() as u32;
        match route {
            Route::Partition(number) => number,
            Route::Hash(hash) => hash % count.max(1),
            // An application's own partitioner is not simulated for librdkafka.
            Route::Drawn | Route::Custom(_) => self.draw(topic),
            Route::Sticky => self.stick(topic, now),
        }
    }

    /// A partition's leader is known and its broker's thread has it. Whether that broker is
    /// connected does not matter.
    fn is_available(&self, topic: TopicIndex, number: u32) -> bool {
        let toppar = self.topics[topic.index()].toppars.get(number as usize);
        toppar.is_some_and(|&toppar_index| self.toppars[toppar_index as usize].thread.is_some())
    }

    /// Draws a partition uniformly, and once more if the first has no leader.
    fn draw(&mut self, topic: TopicIndex) -> u32 {
        let count = self.topics[topic.index()].toppars.len() as u64;
        let first = self.draws.partition.below(count) as u32;
        if self.is_available(topic, first) {
            return first;
        }
        self.draws.partition.below(count) as u32
    }

    /// The sticky partition, redrawn after `sticky.partitioning.linger.ms` or if it has no leader.
    #[inline]
    fn stick(&mut self, topic: TopicIndex, now: SimTime) -> u32 {
        let sticky = self.topics[topic.index()].sticky;
        let linger = SimSpan::from_millis(self.settings.sticky_linger_ms);
        let is_fresh = sticky.drawn.is_some_and(|drawn| now.since(drawn) <= linger);
        if is_fresh && self.is_available(topic, sticky.current) {
            return sticky.current;
        }
        let current = self.draw(topic);
        self.topics[topic.index()].sticky = Sticky {
            current,
            drawn: Some(now),
        };
        current
    }
}

//! Tracks the partitions and offset ranges that hold each key's records, to detect keys that are
//! split across partitions.
//!
//! A split key has lost its order, since Kafka orders records only within a partition. The tracking
//! only observes, and never affects the run. Records that are later truncated or compacted away
//! still count, because they could have been read.

use std::sync::Arc;

use crate::compact::{Sort, SortedMap};
use crate::sim::config::Config;
use crate::sim::ids::{PartitionIndex, TopicIndex};
use crate::sim::time::SimTime;
use crate::sim::tracking::records::KeyId;

/// The most positions kept for one traced key.
pub(crate) const POSITIONS_MAX: usize = 10_000;

/// The records of one key on one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeySpan {
    /// The partition.
    pub partition: PartitionIndex,
    /// Offset of the first.
    pub(crate) first_offset: u64,
    /// Offset of the last.
    pub(crate) last_offset: u64,
    /// The number of records.
    pub records: u64,
    /// When the first was appended.
    pub first_at: SimTime,
    /// When the last was appended.
    pub last_at: SimTime,
}

/// One record of a traced key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct KeyPosition {
    /// The record's partition.
    pub partition: PartitionIndex,
    /// Its offset.
    pub offset: u64,
    /// When it was appended.
    pub at: SimTime,
}

/// One key in one topic.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct KeyHistory {
    /// Its partitions, in order of first use.
    pub spans: Vec<KeySpan>,
    /// Every record in order of time, for traced keys, up to [`POSITIONS_MAX`].
    pub(crate) positions: Vec<KeyPosition>,
}

/// The key histories of all topics whose records are tracked.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeyPlaces {
    /// By topic.
    topics: Vec<TopicKeys>,
    /// The keys whose every position is kept.
    traced: Arc<[Vec<u8>]>,
}

#[derive(Clone, Debug, Default)]
struct TopicKeys {
    keys: SortedMap<KeyId, Arc<KeyHistory>>,
    /// Keys on more than one partition.
    split: u64,
}

impl KeyPlaces {
    /// Empty histories for a run's topics.
    pub fn new(config: &Config) -> Self {
        let traced = config.producers.iter().flat_map(|producer| &producer.trace);
        let mut traced: Vec<_> = traced.cloned().collect();
        traced.stable_sort();
        traced.dedup();
        Self {
            topics: vec![TopicKeys::default(); config.topics.len()],
            traced: traced.into(),
        }
    }

    /// Records an append. If it splits the key onto a further partition, returns all the key's
    /// partitions.
    pub fn append(
        &mut self,
        (id, key): (KeyId, &[u8]),
        position: KeyPosition,
    ) -> Option<Vec<PartitionIndex>> {
        let KeyPosition {
            partition,
            offset,
            at,
        } = position;
        let topic = &mut self.topics[partition.name().topic.index()];
        let history = Arc::make_mut(topic.keys.entry(id).or_default());
        let is_traced = self
            .traced
            .binary_search_by(|known| (**known).cmp(key))
            .is_ok();
        if is_traced && history.positions.len() < POSITIONS_MAX {
            history.positions.push(position);
        }
        let known = history
            .spans
            .iter_mut()
            .find(|span| span.partition == partition);
        if let Some(span) = known {
            span.last_offset = offset;
            span.last_at = at;
            span.records += 1;
            return None;
        }
        history.spans.push(KeySpan {
            partition,
            first_offset: offset,
            last_offset: offset,
            records: 1,
            first_at: at,
            last_at: at,
        });
        match history.spans.len() {
            1 => return None,
            2 => topic.split += 1,
            _ => {}
        }
        Some(history.spans.iter().map(|span| span.partition).collect())
    }

    /// A key's history in a topic.
    pub fn history(&self, topic: TopicIndex, key: KeyId) -> Option<&KeyHistory> {
        let topic = self.topics.get(topic.index())?;
        topic.keys.get(&key).map(Arc::as_ref)
    }

    /// Keys of a topic that have records on more than one partition.
    pub fn split_keys(&self, topic: TopicIndex) -> u64 {
        self.topics
            .get(topic.index())
            .map_or(0, |topic| topic.split)
    }

    /// The number of keys that a topic has records of.
    pub(crate) fn key_count(&self, topic: TopicIndex) -> usize {
        let topic = self.topics.get(topic.index());
        topic.map_or(0, |topic| topic.keys.len())
    }

    /// The keys that a topic has records of.
    pub(crate) fn keys(&self, topic: TopicIndex) -> impl Iterator<Item = KeyId> {
        let topic = self.topics.get(topic.index()).into_iter();
        topic.flat_map(|topic| topic.keys.keys().copied())
    }

    /// The traced keys, sorted.
    pub fn traced(&self) -> &[Vec<u8>] {
        &self.traced
    }

    /// The topic's key that was split first, with its history.
    pub(crate) fn first_split(&self, topic: TopicIndex) -> Option<(KeyId, &KeyHistory)> {
        let topic = self
            .topics
            .get(topic.index())
            .filter(|topic| topic.split > 0)?;
        let split = topic
            .keys
            .iter()
            .filter(|(_, history)| history.spans.len() > 1);
        let since = |history: &KeyHistory| history.spans[1].first_at;
        split
            .map(|(&id, history)| (id, history.as_ref()))
            .min_by_key(|(id, history)| (since(history), *id))
    }
}

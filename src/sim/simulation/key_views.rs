//! Read-only queries for the key map: the keys that a topic has stored, and the partition count by
//! which each producer places them.

use crate::sim::ids::{ProducerIndex, TopicIndex};
use crate::sim::simulation::Simulation;
use crate::sim::simulation::reading::Visibility;
use crate::sim::tracking::key_places::KeySpan;

impl Simulation {
    /// A topic's partition count in a producer's metadata; `None` while it has none.
    pub(crate) fn known_partitions(
        &self,
        producer: ProducerIndex,
        topic: TopicIndex,
    ) -> Option<u32> {
        let count = self
            .producers
            .get(producer.index())?
            .known_partitions(topic);
        (count > 0).then_some(count as u32)
    }

    /// The number of tracked keys that were appended to a topic.
    pub(crate) fn tracked_key_count(&self, topic: TopicIndex) -> usize {
        self.key_places.key_count(topic)
    }

    /// The tracked keys that were appended to a topic, in order of first use in the run.
    pub(crate) fn tracked_keys(&self, topic: TopicIndex) -> impl Iterator<Item = &[u8]> {
        self.key_places.keys(topic).map(|id| self.key_of(id))
    }

    /// Whether the log still has the last record of a span, and it is not a tombstone.
    pub(crate) fn keeps_value(&self, span: &KeySpan) -> bool {
        let mut records = self.read_from(span.partition, span.last_offset, Visibility::Uncommitted);
        let last = records.next().filter(|it| it.offset == span.last_offset);
        last.and_then(|record| record.stored?.value_bytes).is_some()
    }
}

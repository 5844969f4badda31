//! A group's committed offsets, with a version so that views of idle groups need no update.

use std::ops::Deref;

use crate::compact::{SortedMap, SortedSet};
use crate::sim::ids::{PartitionIndex, TopicIndex};

#[derive(Clone, Debug, Default)]
pub(super) struct Committed {
    offsets: SortedMap<PartitionIndex, u64>,
    topics: SortedSet<TopicIndex>,
    version: u64,
}

impl Committed {
    pub(super) fn extend(&mut self, offsets: impl IntoIterator<Item = (PartitionIndex, u64)>) {
        for (partition, offset) in offsets {
            if self.offsets.insert(partition, offset) != Some(offset) {
                self.topics.insert(partition.name().topic);
                self.version += 1;
            }
        }
    }

    pub(super) fn retain(&mut self, keeps: impl Fn(&PartitionIndex) -> bool) {
        self.offsets.retain(|partition, _| keeps(partition));
        self.version += 1;
    }

    pub(super) const fn topics(&self) -> &SortedSet<TopicIndex> {
        &self.topics
    }

    pub(super) const fn version(&self) -> u64 {
        self.version
    }
}

impl Deref for Committed {
    type Target = SortedMap<PartitionIndex, u64>;

    fn deref(&self) -> &Self::Target {
        &self.offsets
    }
}

//! A consumer group's committed offsets at its coordinator, versioned so that views of idle groups
//! need no update.

use crate::compact::{SortedMap, SortedSet};
use crate::sim::ids::{PartitionIndex, TopicIndex};
use crate::sim::protocol::consumer::Commit;

#[derive(Clone, Debug, Default)]
pub(super) struct Committed {
    /// Each offset, with the sequence number of the write that stored it.
    offsets: SortedMap<PartitionIndex, (Commit, u64)>,
    topics: SortedSet<TopicIndex>,
    version: u64,
    writes: u64,
}

impl Committed {
    /// Numbers a write to the group's log. A transaction takes its number before it commits.
    pub(super) const fn next_write(&mut self) -> u64 {
        self.writes += 1;
        self.writes
    }

    /// Stores an offset, unless the partition has one from a later write.
    pub(super) fn insert(&mut self, partition: PartitionIndex, commit: Commit, write: u64) {
        let known = self.offsets.get_mut(&partition);
        match known {
            Some(known) if known.1 > write => {}
            Some(known) => {
                self.version += u64::from(known.0.offset != commit.offset);
                *known = (commit, write);
            }
            None => {
                self.offsets.insert(partition, (commit, write));
                self.topics.insert(partition.name().topic);
                self.version += 1;
            }
        }
    }

    /// Commits offsets without a leader epoch.
    pub(super) fn extend(&mut self, offsets: impl IntoIterator<Item = (PartitionIndex, u64)>) {
        let write = self.next_write();
        for (partition, offset) in offsets {
            self.insert(partition, offset.into(), write);
        }
    }

    pub(super) fn retain(&mut self, keeps: impl Fn(&PartitionIndex) -> bool) {
        self.offsets.retain(|partition, _| keeps(partition));
        self.version += 1;
    }

    pub(super) fn get(&self, partition: PartitionIndex) -> Option<&Commit> {
        self.offsets.get(&partition).map(|it| &it.0)
    }

    pub(super) fn offsets(&self) -> impl Iterator<Item = (PartitionIndex, u64)> {
        self.offsets
            .iter()
            .map(|(partition, it)| (*partition, it.0.offset))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.offsets.is_empty()
    }

    pub(super) const fn topics(&self) -> &SortedSet<TopicIndex> {
        &self.topics
    }

    pub(super) const fn version(&self) -> u64 {
        self.version
    }
}

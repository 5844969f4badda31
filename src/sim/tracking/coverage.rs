//! Tracks which offsets each consumer group has read or skipped, whatever it has committed.

use std::ops::Range;

use crate::compact::SortedMap;
use crate::sim::ids::{GroupIndex, TopicPartition};

/// Skipped ranges that are kept per partition. Older ones stay skipped even if they are read later.
const GAPS_MAX: usize = 16;

/// By group, the partitions in which it has had a position.
#[derive(Clone, Debug)]
pub(crate) struct Coverage(Vec<SortedMap<TopicPartition, Covered>>);

/// One group's progress in one partition.
#[derive(Clone, Debug, Default)]
pub(crate) struct Covered {
    /// The offset at which the group's input begins. It has read nothing before it.
    pub(crate) first: u64,
    /// The offset after the furthest one consumed.
    pub(crate) next: u64,
    /// Offsets that were passed over, or deleted with their topic, without being consumed.
    pub(crate) skipped: u64,
    /// The latest skipped ranges.
    pub(crate) gaps: Vec<Range<u64>>,
    /// Records that `poll()` has returned again.
    pub(crate) repeated: u64,
}

impl Covered {
    /// How many of these offsets have been consumed.
    pub(crate) fn consumed_of(&self, offsets: &Range<u64>) -> u64 {
        let overlap = |it: &Range<u64>| {
            it.end
                .min(offsets.end)
                .saturating_sub(it.start.max(offsets.start))
        };
        overlap(&(self.first..self.next)).saturating_sub(self.gaps.iter().map(overlap).sum())
    }
}

/// The offsets of one partition that one group has passed over.
#[derive(Clone, Copy, Default)]
pub(crate) struct Skipped<'a> {
    /// Those at the start of an added partition, which continues the topic's other partitions.
    /// Elsewhere, a group may start where it likes.
    pub(crate) at_start: u64,
    pub(crate) later: u64,
    /// The latest ranges of the later ones.
    pub(crate) gaps: &'a [Range<u64>],
}

impl Skipped<'_> {
    pub(crate) const fn total(self) -> u64 {
        self.at_start + self.later
    }

    pub(crate) fn ranges(self) -> impl Iterator<Item = Range<u64>> {
        let start = (self.at_start > 0).then_some(0..self.at_start);
        start.into_iter().chain(self.gaps.iter().cloned())
    }
}

impl Coverage {
    pub(crate) fn new(groups: usize) -> Self {
        Self(vec![SortedMap::new(); groups])
    }

    pub(crate) fn add_group(&mut self) {
        self.0.push(SortedMap::new());
    }

    pub(crate) fn of(&self, group: GroupIndex) -> &SortedMap<TopicPartition, Covered> {
        &self.0[group.index()]
    }

    /// A member chose a position without a committed offset. The first time, this is where the
    /// group's input begins.
    pub(crate) fn begin(&mut self, group: GroupIndex, partition: TopicPartition, next: u64) {
        let first = || Covered {
            first: next,
            next,
            ..Covered::default()
        };
        self.0[group.index()].entry(partition).or_insert_with(first);
    }

    /// `poll()` returned these offsets, or passed them because they are hidden from applications.
    pub(crate) fn read(
        &mut self,
        group: GroupIndex,
        partition: TopicPartition,
        read: Range<u64>,
        is_hidden: bool,
    ) {
        let covered = self.0[group.index()].entry(partition).or_default();
        if covered.next < read.start {
            covered.skipped += read.start - covered.next;
            covered.gaps.push(covered.next..read.start);
        } else if read.start < covered.next {
            if !is_hidden {
                covered.repeated += covered.consumed_of(&read);
            }
            covered.first = covered.first.min(read.start);
            for gap in std::mem::take(&mut covered.gaps) {
                let [from, to] = [read.start, read.end].map(|it| it.clamp(gap.start, gap.end));
                covered.skipped -= to - from;
                let rest = [gap.start..from, to..gap.end].into_iter();
                covered.gaps.extend(rest.filter(|it| !it.is_empty()));
            }
        }
        if covered.gaps.len() > GAPS_MAX {
            covered.gaps.remove(0);
        }
        covered.next = covered.next.max(read.end);
    }

    /// The records that the group has read from `offset` on were truncated, so it reads new ones.
    pub(crate) fn truncate(&mut self, group: GroupIndex, partition: TopicPartition, offset: u64) {
        if let Some(covered) = self.0[group.index()].get_mut(&partition) {
            covered.next = covered.next.min(offset);
        }
    }

    /// A partition that ends at `end` is deleted. Its offsets begin at zero if it is created again.
    pub(crate) fn delete(&mut self, partition: TopicPartition, end: u64) {
        for covered in self.0.iter_mut().filter_map(|it| it.get_mut(&partition)) {
            *covered = Covered {
                skipped: covered.skipped + end.saturating_sub(covered.next),
                ..Covered::default()
            };
        }
    }

    /// Bytes that a clone copies.
    pub(crate) fn bytes(&self) -> usize {
        let partitions: usize = self.0.iter().map(SortedMap::len).sum();
        partitions * size_of::<(TopicPartition, Covered)>()
    }
}

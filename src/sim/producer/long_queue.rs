//! Counts the records of a long queue by age, without visiting each batch or delivery report.
//!
//! A blocked `send()` can be overtaken, so a queue is only roughly in the order of its calls. The
//! index keeps two sorted bounds for each item. A count reads only the items between those bounds,
//! and so equals that of a full walk.

use std::collections::VecDeque;
use std::fmt;

use crate::sim::fact::latency::RecordLatency;
use crate::sim::time::{SimSpan, SimTime};

/// The `send()` calls of one item of a queue.
#[derive(Clone, Copy, Debug)]
pub(super) struct Calls {
    earliest: SimTime,
    latest: SimTime,
    records: u32,
}

impl Calls {
    pub(super) const NONE: Self = Self {
        earliest: SimTime::NEVER,
        latest: SimTime::ZERO,
        records: 0,
    };

    pub(super) fn add(&mut self, called: SimTime, records: u32) {
        self.earliest = self.earliest.min(called);
        self.latest = self.latest.max(called);
        self.records += records;
    }
}

/// Covers the newest items of a queue, which leave it in order.
#[derive(Clone, Debug, Default)]
pub(super) struct CallIndex {
    entries: VecDeque<Entry>,
    /// The records of every item that was ever pushed.
    pushed: u64,
}

#[derive(Clone, Copy, Debug)]
struct Entry {
    /// The earliest call of this item and all later ones.
    earliest: SimTime,
    /// The latest call of this item and all earlier ones.
    latest: SimTime,
    pushed_before: u64,
}

impl CallIndex {
    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(super) fn push(&mut self, calls: Calls) {
        let newest_first = self.entries.iter_mut().rev();
        for entry in newest_first.take_while(|it| calls.earliest < it.earliest) {
            entry.earliest = calls.earliest;
        }
        let latest = self.entries.back().map_or(SimTime::ZERO, |it| it.latest);
        self.entries.push_back(Entry {
            earliest: calls.earliest,
            latest: latest.max(calls.latest),
            pushed_before: self.pushed,
        });
        self.pushed += u64::from(calls.records);
    }

    /// Follows the queue after its first item has left.
    pub(super) fn shorten_to(&mut self, length: usize) {
        if length < self.len() {
            self.entries.pop_front();
        }
    }

    /// The records of the first `items`.
    fn records(&self, items: usize) -> u64 {
        let before = |item| {
            let entry = self.entries.get(item);
            entry.map_or(self.pushed, |it: &Entry| it.pushed_before)
        };
        before(items) - before(0)
    }

    pub(super) fn total(&self, now: SimTime) -> Waiting {
        let earliest = self.entries.front().map_or(now, |it| it.earliest);
        Waiting {
            records: self.records(self.len()),
            age_max: now.since(earliest.min(now)),
        }
    }

    pub(super) fn bytes(&self) -> usize {
        self.len() * size_of::<Entry>()
    }
}

/// Some records of a queue.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Waiting {
    pub(crate) records: u64,
    pub(crate) age_max: SimSpan,
}

/// Visits the records of the item at a position of the index.
type ReadItem<'a> = Box<dyn Fn(usize, &mut dyn FnMut(RecordLatency)) + 'a>;

/// The indexed part of a queue at one time.
pub(crate) struct LongQueue<'a> {
    pub(super) index: &'a CallIndex,
    pub(super) read: ReadItem<'a>,
    pub(super) now: SimTime,
    pub(crate) late: Waiting,
    /// Otherwise the client has their results, and they wait for `poll()`.
    pub(crate) is_pending: bool,
}

impl fmt::Debug for LongQueue<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.total().fmt(f)
    }
}

impl LongQueue<'_> {
    pub(crate) fn total(&self) -> Waiting {
        self.index.total(self.now)
    }

    /// The number of records whose age `is_old`, which must also hold for every greater age.
    pub(crate) fn count(&self, is_old: &dyn Fn(SimSpan) -> bool) -> u64 {
        let entries = &self.index.entries;
        let old = entries.partition_point(|it| is_old(self.now.since(it.latest)));
        let mut records = self.index.records(old);
        let is_mixed = |&item: &usize| is_old(self.now.since(entries[item].earliest));
        for item in (old..entries.len()).take_while(is_mixed) {
            (self.read)(item, &mut |group| {
                if is_old(group.latency) {
                    records += u64::from(group.records);
                }
            });
        }
        records
    }

    pub(crate) fn for_each(&self, visit: &mut dyn FnMut(RecordLatency)) {
        for item in 0..self.index.len() {
            (self.read)(item, visit);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::ids::ProducerIndex;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn calls_in_any_order_are_counted_exactly(
            ages in prop::collection::vec(prop::collection::vec(0_u64..100, 1..4), 10..30),
            served in 0_usize..10,
            least in 0_u64..100,
        ) {
            let now = SimTime::from_nanos(100);
            let mut index = CallIndex::default();
            for item in &ages {
                let mut calls = Calls::NONE;
                for &age in item {
                    calls.add(now - SimSpan::from_nanos(age), 1);
                }
                index.push(calls);
            }
            for _ in 0..served {
                index.shorten_to(index.len() - 1);
            }
            let ages = &ages[served..];
            let group = |&age: &u64| {
                let now = SimTime::from_nanos(age);
                RecordLatency::backlogged(ProducerIndex(0), 1, SimTime::ZERO, now)
            };
            let queue = LongQueue {
                index: &index,
                read: Box::new(|item, visit| ages[item].iter().map(group).for_each(visit)),
                now,
                late: Waiting::default(),
                is_pending: true,
            };
            let old = ages.iter().flatten().filter(|&&age| least <= age);
            prop_assert_eq!(queue.count(&|age| least <= age.as_nanos()), old.count() as u64);
            let oldest = queue.total().age_max.as_nanos();
            prop_assert_eq!(Some(&oldest), ages.iter().flatten().max());
        }
    }
}

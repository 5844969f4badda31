//! The times of the `send()` calls of a batch's records, from which their latencies follow.
//!
//! Consecutive records share the time of the first of them, so that the cost does not grow with the
//! rate. A latency is therefore up to [`RESOLUTION`] too high.

use std::ops::Range;

use crate::sim::fact::latency::{LatencyLimit, RecordLatency, RecordState};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};

pub(super) const RESOLUTION: SimSpan = SimSpan::from_micros(500);
/// Waiting records are read as one group if their ages differ by less than 1/N.
const AGE_PARTS: u64 = 64;

/// Where the time changes within a batch. The owner has the time of the records before the first
/// change, so that a batch of one record needs no allocation.
#[derive(Clone, Debug, Default)]
pub(crate) struct SendTimes(Vec<Change>);

#[derive(Clone, Copy, Debug)]
#[repr(C, packed(4))]
struct Change {
    called: SimTime,
    /// The index of the first record with this time.
    record: u32,
}

impl SendTimes {
    /// From each record's time. `first` is the one that the owner keeps.
    pub(super) fn of(first: SimTime, all: impl Iterator<Item = SimTime>) -> Self {
        let mut times = Self::default();
        let mut shared = first;
        for (record, called) in (0..).zip(all) {
            // A call that was blocked can be older than the one before it, and then this wraps.
            if called.as_nanos().wrapping_sub(shared.as_nanos()) >= RESOLUTION.as_nanos() {
                times.push(record, called);
                shared = called;
            }
        }
        times
    }

    /// Sets the time of the records from this index on. Indexes never decrease.
    #[inline]
    pub(super) fn push(&mut self, record: u32, called: SimTime) {
        self.0.push(Change { called, record });
    }

    #[inline]
    pub(super) fn clear(&mut self) {
        self.0.clear();
    }

    /// The times of a part of the batch.
    pub(super) fn part(&self, records: Range<u32>) -> Self {
        let first = self.0.partition_point(|it| it.record <= records.start);
        let end = self.0.partition_point(|it| it.record < records.end);
        let changes = self.0[first.saturating_sub(1)..end]
            .iter()
            .map(|it| Change {
                called: it.called,
                record: it.record.saturating_sub(records.start),
            });
        Self(changes.collect())
    }

    /// Visits each time with its number of records.
    #[inline]
    pub(super) fn each(&self, first: SimTime, records: u32, mut visit: impl FnMut(SimTime, u32)) {
        let mut current = Change {
            called: first,
            record: 0,
        };
        for &next in &self.0 {
            if current.record < next.record {
                visit(current.called, next.record - current.record);
            }
            current = next;
        }
        visit(current.called, records - current.record);
    }

    /// Like [`Self::each`], but with fewer and larger groups of the records that are old at `now`.
    pub(super) fn each_by_age(
        &self,
        first: SimTime,
        records: u32,
        now: SimTime,
        mut visit: impl FnMut(SimTime, u32),
    ) {
        let start = |index: usize| self.0.get(index).map_or(records, |it| it.record);
        if start(0) > 0 {
            visit(first, start(0));
        }
        let called = |index: usize| self.0[index].called;
        group_by_age(0..self.0.len(), now, &called, &mut |called, changes| {
            if let count @ 1.. = start(changes.end) - start(changes.start) {
                visit(called, count);
            }
        });
    }

    pub(super) fn bytes(&self) -> usize {
        size_of_val(self.0.as_slice())
    }
}

/// Splits a queue in the order of its calls into ranges of about equal age, and visits each with
/// its first time. A stalled queue of millions takes a few hundred steps.
pub(super) fn group_by_age(
    range: Range<usize>,
    now: SimTime,
    called: &impl Fn(usize) -> SimTime,
    visit: &mut impl FnMut(SimTime, Range<usize>),
) {
    if range.is_empty() {
        return;
    }
    let first = called(range.start);
    let middle = range.start.midpoint(range.end);
    let spread = now.since(first).as_nanos() / AGE_PARTS;
    let is_near = |index| called(index).as_nanos().wrapping_sub(first.as_nanos()) <= spread;
    if range.len() == 1 || (is_near(range.end - 1) && is_near(middle)) {
        return visit(first, range);
    }
    group_by_age(range.start..middle, now, called, visit);
    group_by_age(middle..range.end, now, called, visit);
}

/// Measures the latency of one producer's records.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stopwatch {
    pub(super) producer: ProducerIndex,
    pub(super) limit: LatencyLimit,
    pub(super) state: RecordState,
    pub(super) now: SimTime,
    /// When the client got the result, or else `now`. Waiting for `poll()` makes no record late.
    pub(super) responded: SimTime,
}

impl Stopwatch {
    #[inline]
    pub(super) const fn new(
        producer: ProducerIndex,
        limit: LatencyLimit,
        state: RecordState,
        now: SimTime,
    ) -> Self {
        Self {
            producer,
            limit,
            state,
            now,
            responded: now,
        }
    }

    #[inline]
    pub(super) fn read(&self, called: SimTime, records: u32) -> RecordLatency {
        RecordLatency {
            producer: self.producer,
            records,
            called,
            latency: self.now.since(called),
            state: self.state,
            is_late: matches!(self.state, RecordState::Acknowledged | RecordState::Pending)
                && self.limit.is_exceeded(called, self.responded),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn expanded(times: &SendTimes, first: SimTime, records: u32) -> Vec<SimTime> {
        let mut all = Vec::new();
        times.each(first, records, |called, count| {
            all.extend(vec![called; count as usize]);
        });
        all
    }

    proptest! {
        #[test]
        fn every_record_keeps_its_time_within_the_resolution_and_through_a_split(
            micros in prop::collection::vec(0_u64..3_000, 2..40),
            cut in any::<prop::sample::Index>(),
        ) {
            let exact: Vec<_> = micros.iter().map(|it| SimTime::from_nanos(it * 1_000)).collect();
            let records = exact.len() as u32;
            let times = SendTimes::of(exact[0], exact.iter().copied());
            let whole = expanded(&times, exact[0], records);
            prop_assert_eq!(whole.len(), exact.len());
            for (&kept, exact) in whole.iter().zip(&exact) {
                prop_assert!((kept..kept + RESOLUTION).contains(exact));
            }
            let cut = 1 + cut.index(exact.len() - 1) as u32;
            let head = expanded(&times.part(0..cut), exact[0], cut);
            let tail = expanded(&times.part(cut..records), exact[0], records - cut);
            prop_assert_eq!([head, tail].concat(), whole);
        }
    }
}

//! One entry of the record ledger: the delivery results and log copies of one producer's records in
//! one partition, as intervals of ordinals.

use std::ops::Range;

use super::cause::{DuplicateCause, Identity, Retries};
use super::sites::SiteKind;
use super::tally::Tally;
use crate::insight::observation::interval::{CountMap, IntervalSet};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;

/// The maximum intervals of one entry, over all its sets.
pub(crate) const RUNS_MAX: usize = 2_048;

/// The ordinals of an appended batch that are duplicates or out of order.
pub(super) type Irregular = Vec<(Range<u64>, SiteKind)>;

/// Whether an acknowledgement means that a log holds the record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Confirmation {
    /// `acks=1` or `all`: a leader appended it.
    ByLeader,
    /// `acks=0`: the client only wrote it to the socket.
    Unconfirmed,
}

/// The records of one producer in one partition.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) producer: ProducerIndex,
    confirmation: Confirmation,
    acknowledged: IntervalSet,
    failed: IntervalSet,
    abandoned: IntervalSet,
    /// The number of copies of each ordinal in the log.
    present: CountMap,
    /// By cause: copies beyond the first.
    again: [CountMap; DuplicateCause::COUNT],
    pub(super) retries: Retries,
    /// Duplicates that arose because the application resent records under new ordinals.
    pub(super) resent: u64,
    /// Records that were appended after a later one.
    reordered: u64,
    /// Whether the records are of idempotent real clients, whose interleaving is no reordering.
    pub(super) is_sequenced: bool,
    /// Ordinals below this one are only counted, in `settled`.
    floor: u64,
    settled: Tally,
    /// The totals at the last recount.
    tally: Tally,
}

impl Entry {
    pub(super) fn new(producer: ProducerIndex, confirmation: Confirmation) -> Self {
        Self {
            producer,
            confirmation,
            acknowledged: IntervalSet::default(),
            failed: IntervalSet::default(),
            abandoned: IntervalSet::default(),
            present: CountMap::default(),
            again: std::array::from_fn(|_| CountMap::default()),
            retries: Retries::default(),
            resent: 0,
            reordered: 0,
            is_sequenced: false,
            floor: 0,
            settled: Tally::default(),
            tally: Tally::default(),
        }
    }

    pub(super) fn tally(&self) -> &Tally {
        &self.tally
    }

    pub(super) fn append(&mut self, first: u64, records: u64) {
        let (start, end, _) = self.above_floor(first, records);
        self.put(start, end);
    }

    fn put(&mut self, start: u64, end: u64) {
        if !self.is_sequenced && end < self.present.end_positive() {
            // A later record is already in the log. Records that are also there are duplicates; the
            // others are reordered.
            self.reordered += (end - start) - self.present.count_positive_within(start, end);
        }
        self.present.add(start, end, 1);
    }

    /// Appends records at `at`, some of which the log may already hold.
    pub(super) fn append_again(
        &mut self,
        (first, records): (u64, u64),
        at: SimTime,
        identity: &Identity,
    ) -> Irregular {
        let (start, end, _) = self.above_floor(first, records);
        let mut irregular = Vec::new();
        let mut next = start;
        for (from, to, _) in self.present.positive_within(start, end) {
            let cause = self.retries.cause(from, at, identity);
            self.again[cause.index()].add(from, to, 1);
            irregular.push((next..from, SiteKind::Reordered));
            irregular.push((from..to, SiteKind::Duplicate(cause)));
            next = to;
        }
        irregular.push((next..end, SiteKind::Reordered));
        let reordered = self.reordered;
        self.put(start, end);
        irregular.retain(|(ordinals, kind)| {
            !ordinals.is_empty() && (*kind != SiteKind::Reordered || reordered < self.reordered)
        });
        irregular
    }

    /// The acknowledged ones of these records that are in no log; `None` if some are settled.
    pub(super) fn lost_within(&self, ordinals: &Range<u64>) -> Option<u64> {
        let counted = self.counted(ordinals.start, ordinals.end);
        (!self.is_settled(ordinals.start))
            .then_some(counted.acknowledged_lost + counted.unconfirmed)
    }

    /// Whether any of these records failed or was abandoned.
    pub(super) fn has_failed_within(&self, ordinals: &Range<u64>) -> bool {
        let sets = [&self.failed, &self.abandoned];
        sets.iter()
            .any(|set| set.count_within(ordinals.start, ordinals.end) > 0)
    }

    /// Whether a log holds a record that is not settled.
    pub(super) fn is_present(&self, ordinal: u64) -> bool {
        self.present.number_of(ordinal) > 0
    }

    /// Whether an ordinal is below the floor, where only totals are kept.
    pub(super) fn is_settled(&self, ordinal: u64) -> bool {
        ordinal < self.floor
    }

    /// The number of copies of each unsettled record in the log, and the floor.
    pub(super) fn present(&self) -> (&CountMap, u64) {
        (&self.present, self.floor)
    }

    pub(super) fn acknowledged_within(&self, ordinals: Range<u64>) -> u64 {
        self.acknowledged.count_within(ordinals.start, ordinals.end)
    }

    /// All ordinals but those below `end` that are neither in the log nor acknowledged.
    pub(super) fn accounted(&self, end: u64) -> IntervalSet {
        let mut known = self.acknowledged.clone();
        for (from, to, _) in self.present.positive_within(0, end) {
            known.insert(from, to);
        }
        known.insert(end, u64::MAX);
        known
    }

    /// One past the highest ordinal in the log.
    pub(super) fn log_end(&self) -> u64 {
        self.present.end_positive()
    }

    pub(super) fn truncate(&mut self, first: u64, records: u64) {
        let (start, end, _) = self.above_floor(first, records);
        for (from, to, copies) in self.present.positive_within(start, end) {
            if copies > 1 {
                self.forget_copy(from, to);
            }
        }
        self.present.add(start, end, -1);
    }

    /// Removes one truncated copy of each record in `start..end` from the counts by cause.
    fn forget_copy(&mut self, start: u64, end: u64) {
        let mut at = start;
        while at < end {
            let next = self.again.iter().enumerate().find_map(|(cause, copies)| {
                let runs = copies.positive_within(at, end);
                let run = runs.first().filter(|run| run.0 == at)?;
                Some((cause, run.1))
            });
            match next {
                Some((cause, to)) => {
                    self.again[cause].add(at, to, -1);
                    at = to;
                }
                None => at += 1,
            }
        }
    }

    pub(super) fn acknowledge(&mut self, first: u64, records: u64) {
        let (start, end, late) = self.above_floor(first, records);
        self.acknowledged.insert(start, end);
        self.settled.acknowledged_present += late;
    }

    pub(super) fn fail(&mut self, first: u64, records: u64) {
        let (start, end, late) = self.above_floor(first, records);
        self.failed.insert(start, end);
        self.settled.failed_absent += late;
    }

    pub(super) fn abandon(&mut self, first: u64, records: u64) {
        let (start, end, late) = self.above_floor(first, records);
        self.abandoned.insert(start, end);
        self.settled.abandoned_absent += late;
    }

    /// Recomputes the totals, after settling the older half if there are too many intervals.
    pub(super) fn recount(&mut self) {
        if RUNS_MAX < self.runs() {
            self.settle();
        }
        self.tally = self.settled;
        self.tally.add(&self.counted(self.floor, u64::MAX));
        self.tally.reordered += self.reordered;
        self.tally.duplicated += self.resent;
        self.tally.duplicated_by[DuplicateCause::Application.index()] += self.resent;
    }

    /// The start and end of a range's unsettled part, and the number of its settled records.
    fn above_floor(&mut self, first: u64, records: u64) -> (u64, u64, u64) {
        let end = first.saturating_add(records);
        let late = end.min(self.floor).saturating_sub(first);
        self.settled.late += late;
        (first.max(self.floor), end.max(self.floor), late)
    }

    fn runs(&self) -> usize {
        self.acknowledged.intervals().len()
            + self.failed.intervals().len()
            + self.abandoned.intervals().len()
            + self.present.runs().len()
            + self
                .again
                .iter()
                .map(|copies| copies.runs().len())
                .sum::<usize>()
    }

    /// Replaces the older half of the intervals with their totals.
    fn settle(&mut self) {
        let sets = [&self.acknowledged, &self.failed, &self.abandoned];
        let starts = sets.map(|set| set.intervals().iter().map(|interval| interval.0).collect());
        let of_present: Vec<u64> = self.present.runs().iter().map(|run| run.0).collect();
        let longest = starts.into_iter().chain([of_present]).max_by_key(Vec::len);
        let longest = longest.unwrap_or_default();
        let floor = longest
            .get(longest.len() / 2)
            .copied()
            .unwrap_or(self.floor);
        let older = self.counted(self.floor, floor);
        self.settled.add(&older);
        self.floor = floor;
        self.acknowledged.cut_below(floor);
        self.failed.cut_below(floor);
        self.abandoned.cut_below(floor);
        self.present.cut_below(floor);
        for copies in &mut self.again {
            copies.cut_below(floor);
        }
    }

    /// The outcomes of the ordinals `start..end`, which must not be settled.
    fn counted(&self, start: u64, end: u64) -> Tally {
        let split = |set: &IntervalSet| {
            let mut present = 0;
            let mut all = 0;
            for &(from, to) in set.intervals() {
                let from = from.max(start);
                let to = to.min(end);
                if from < to {
                    all += to - from;
                    present += self.present.count_positive_within(from, to);
                }
            }
            (present, all - present)
        };
        let (acknowledged_present, missing) = split(&self.acknowledged);
        let (failed_present, failed_absent) = split(&self.failed);
        let (abandoned_present, abandoned_absent) = split(&self.abandoned);
        let unconfirmed = match self.confirmation {
            Confirmation::ByLeader => 0,
            Confirmation::Unconfirmed => {
                let reached = self.present.end_positive().max(start);
                self.acknowledged.count_within(reached, end)
            }
        };
        Tally {
            acknowledged_present,
            acknowledged_lost: missing - unconfirmed,
            unconfirmed,
            failed_present,
            failed_absent,
            abandoned_present,
            abandoned_absent,
            duplicated: self.present.surplus_within(start, end),
            duplicated_by: self
                .again
                .each_ref()
                .map(|copies| copies.sum_within(start, end)),
            ..Tally::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry() -> Entry {
        Entry::new(ProducerIndex(0), Confirmation::ByLeader)
    }

    fn counted(mut entry: Entry) -> Tally {
        entry.recount();
        *entry.tally()
    }

    #[test]
    fn a_record_that_was_acknowledged_and_truncated_is_lost() {
        let mut entry = entry();
        entry.append(0, 100);
        entry.acknowledge(0, 100);
        entry.truncate(90, 10);
        let tally = counted(entry);
        assert_eq!(
            (tally.acknowledged_present, tally.acknowledged_lost),
            (90, 10)
        );
    }

    #[test]
    fn truncated_records_without_confirmation_are_lost_after_later_ones_are_stored() {
        let mut entry = entry();
        entry.confirmation = Confirmation::Unconfirmed;
        entry.acknowledge(0, 120);
        entry.append(0, 100);
        entry.truncate(90, 10);
        entry.append(100, 10);
        assert_eq!(entry.lost_within(&(90..100)), Some(10));
    }

    #[test]
    fn a_failed_record_that_was_appended_counts_as_failed_present() {
        let mut entry = entry();
        entry.append(0, 10);
        entry.fail(0, 20);
        let tally = counted(entry);
        assert_eq!((tally.failed_present, tally.failed_absent), (10, 10));
    }

    #[test]
    fn a_retry_behind_a_later_batch_is_reordered_and_not_duplicated() {
        let mut entry = entry();
        entry.append(15, 15);
        entry.append(0, 15);
        let tally = counted(entry);
        assert_eq!((tally.reordered, tally.duplicated), (15, 0));
    }

    #[test]
    fn a_retry_of_what_the_log_has_is_duplicated_and_not_reordered() {
        let mut entry = entry();
        entry.append(0, 15);
        entry.append(15, 15);
        entry.append(0, 15);
        let tally = counted(entry);
        assert_eq!((tally.reordered, tally.duplicated), (0, 15));
    }

    #[test]
    fn records_resent_after_truncation_are_neither_reordered_nor_duplicated() {
        let mut entry = entry();
        entry.append(0, 100);
        entry.truncate(50, 50);
        entry.append(50, 10);
        entry.append(60, 40);
        let tally = counted(entry);
        assert_eq!((tally.reordered, tally.duplicated), (0, 0));
    }

    #[test]
    fn with_acks_0_an_in_flight_record_is_unconfirmed_not_lost() {
        let mut entry = Entry::new(ProducerIndex(0), Confirmation::Unconfirmed);
        entry.acknowledge(0, 40);
        entry.append(0, 10);
        entry.append(20, 10);
        let tally = counted(entry);
        assert_eq!(tally.acknowledged_present, 20);
        assert_eq!((tally.acknowledged_lost, tally.unconfirmed), (10, 10));
    }

    #[test]
    fn a_fragmented_partition_has_bounded_runs_and_exact_counts() {
        let mut entry = entry();
        for batch in 0..20_000u64 {
            if batch % 2 == 0 {
                entry.append(batch * 10, 10);
                entry.acknowledge(batch * 10, 10);
            } else {
                entry.fail(batch * 10, 10);
            }
            entry.recount();
            assert!(entry.runs() <= RUNS_MAX + 2);
        }
        let tally = counted(entry);
        assert_eq!(tally.acknowledged_present, 100_000);
        assert_eq!(tally.failed_absent, 100_000);
        assert_eq!((tally.late, tally.acknowledged_lost), (0, 0));
    }
}

//! A sparse index from a partition log's offsets to byte positions, for batches no longer kept.
//!
//! A long log keeps only its last batches, but lagging readers still need the bytes between two
//! offsets. So it keeps a bounded number of marks at batch boundaries, each an offset and the bytes
//! before it. Between two marks, bytes are spread evenly over records.
//!
//! Simplification: a read of folded batches may end within a batch, unlike in Kafka.

mod marks;

use marks::{Mark, Marks};

/// The most marks per log. Beyond it, every second mark is dropped and the spacing doubles.
const MARKS_MAX: usize = 2048;

/// Sums over one log.
#[derive(Clone, Debug)]
pub(crate) struct LogSums {
    marks: Marks,
    end: Mark,
    /// The minimum number of records between two marks.
    spacing: u64,
}

impl LogSums {
    /// An empty log that begins here.
    pub fn new(start_offset: u64) -> Self {
        let start = Mark {
            offset: start_offset,
            bytes: 0,
        };
        Self {
            marks: Marks::new(start),
            end: start,
            spacing: 1,
        }
    }

    pub(crate) fn prefetch_tail(&self) {
        self.marks.prefetch_tail();
    }

    /// Adds an appended batch.
    #[inline]
    pub fn append(&mut self, records: u32, bytes: u32) {
        self.extend(self.end.offset + u64::from(records), u64::from(bytes));
    }

    /// Extends the log to `to_offset`, adding `bytes`.
    fn extend(&mut self, to_offset: u64, bytes: u64) {
        self.end.offset = to_offset.max(self.end.offset);
        self.end.bytes += bytes;
        if self.end.offset - self.marks.last().offset >= self.spacing {
            self.mark();
            self.thin();
        }
    }

    fn mark(&mut self) {
        if self.marks.last() != self.end {
            self.marks.push(self.end);
        }
    }

    fn thin(&mut self) {
        while self.marks.len() > MARKS_MAX {
            self.marks.rewrite(|marks| {
                *marks = marks.iter().copied().step_by(2).collect();
                self.spacing = (self.end.offset - marks[0].offset) / MARKS_MAX as u64 * 2;
            });
            self.spacing = self.spacing.max(1);
        }
    }

    /// Truncates at `offset`, which removes `gone_bytes`.
    pub fn truncate(&mut self, offset: u64, gone_bytes: u64) {
        if offset >= self.end.offset {
            return;
        }
        self.marks
            .rewrite(|marks| marks.truncate(marks.partition_point(|mark| mark.offset <= offset)));
        let least = self.marks.last().bytes;
        let bytes = self.end.bytes.saturating_sub(gone_bytes).max(least);
        self.end = Mark { offset, bytes };
    }

    /// Applies a compaction up to `end_offset`. `kept` has each surviving record's offset and
    /// bytes, in order.
    pub(crate) fn clean(&mut self, end_offset: u64, kept: &[(u64, u64)]) {
        let marks = self.marks.to_vec();
        let mut cleaned = Self {
            marks: Marks::new(marks[0]),
            end: marks[0],
            spacing: self.spacing,
        };
        for &(offset, bytes) in kept {
            // No bytes lie between this record and the one before.
            cleaned.extend(offset, 0);
            cleaned.extend(offset + 1, bytes);
        }
        cleaned.extend(end_offset, 0);
        cleaned.mark();
        let gone = self
            .bytes_before(end_offset)
            .saturating_sub(cleaned.end.bytes);
        let shifted = |mark: Mark| Mark {
            bytes: mark.bytes.saturating_sub(gone).max(cleaned.end.bytes),
            ..mark
        };
        let above = marks.partition_point(|mark| mark.offset <= end_offset);
        let end = shifted(self.end);
        for &mark in &marks[above..] {
            cleaned.marks.push(shifted(mark));
        }
        cleaned.end = if end.offset > end_offset {
            end
        } else {
            cleaned.end
        };
        cleaned.thin();
        *self = cleaned;
    }

    /// Bytes that a clone of these sums copies.
    pub fn bytes_copied(&self) -> usize {
        self.marks.heap_bytes()
    }

    /// Bytes before an offset.
    pub(crate) fn bytes_before(&self, offset: u64) -> u64 {
        let (low, high) = self.marks.around(|mark| mark.offset <= offset);
        let high = high.unwrap_or(self.end);
        let records = high.offset.saturating_sub(low.offset).max(1);
        let into = offset.saturating_sub(low.offset).min(records);
        low.bytes + scaled(high.bytes - low.bytes, into, records)
    }

    /// The offset up to which so many bytes lie in the log.
    fn offset_at(&self, bytes: u64) -> u64 {
        let (low, high) = self.marks.around(|mark| mark.bytes <= bytes);
        let high = high.unwrap_or(self.end);
        let span = (high.bytes - low.bytes).max(1);
        let into = bytes.saturating_sub(low.bytes).min(span);
        low.offset + scaled(high.offset - low.offset, into, span)
    }

    /// The end offset and bytes of a read of `limit_bytes` from `from`: at least one record, and
    /// ending no later than `to`.
    pub(crate) fn reach(&self, from: u64, to: u64, limit_bytes: u64) -> (u64, u64) {
        if from >= to {
            return (from, 0);
        }
        let before = self.bytes_before(from);
        let end = self.offset_at(before.saturating_add(limit_bytes));
        let end = end.max(from + 1).min(to);
        (end, self.bytes_before(end) - before)
    }
}

/// `amount` · `part` / `whole`, without overflow.
fn scaled(amount: u64, part: u64, whole: u64) -> u64 {
    if part == 0 {
        return 0;
    }
    (u128::from(amount) * u128::from(part) / u128::from(whole)) as u64
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn bytes_are_exact_at_the_ends_of_batches() {
        let mut sums = LogSums::new(40);
        sums.append(10, 1000);
        sums.append(5, 200);
        let at = |offset| sums.bytes_before(offset);
        assert_eq!([at(40), at(45), at(50), at(55)], [0, 500, 1000, 1200]);
    }

    #[test]
    fn a_read_stops_at_its_byte_limit_but_returns_at_least_one_record() {
        let mut sums = LogSums::new(0);
        sums.append(100, 10_000);
        assert_eq!(sums.reach(10, 100, 1000), (20, 1000));
        assert_eq!(sums.reach(10, 100, 0), (11, 100));
        assert_eq!(sums.reach(10, 15, 1000), (15, 500));
        assert_eq!(sums.reach(15, 15, 1000), (15, 0));
    }

    #[test]
    fn truncated_batches_do_not_count_in_the_byte_sums() {
        let mut sums = LogSums::new(0);
        sums.append(10, 1000);
        sums.append(10, 5000);
        sums.truncate(10, 5000);
        sums.append(10, 1000);
        assert_eq!(sums.bytes_before(20), 2000);
    }

    #[test]
    fn compaction_subtracts_removed_bytes_and_keeps_the_sizes_of_later_batches() {
        let mut sums = LogSums::new(0);
        sums.append(10, 1000);
        sums.append(10, 500);
        sums.append(10, 3000);
        sums.clean(20, &[(3, 100), (17, 50)]);
        let at = |offset| sums.bytes_before(offset);
        assert_eq!(
            [at(3), at(4), at(17), at(18), at(20)],
            [0, 100, 100, 150, 150]
        );
        assert_eq!(at(30), 3150);
        assert_eq!(sums.reach(0, 30, 100), (17, 100));
    }

    proptest! {
        #[test]
        fn byte_sums_are_monotonic_and_end_at_the_exact_total_for_any_log_length(
            batches in prop::collection::vec((1_u32..500, 61_u32..20_000), 1..6000),
        ) {
            let mut sums = LogSums::new(7);
            for (records, bytes) in &batches {
                sums.append(*records, *bytes);
            }
            let total: u64 = batches.iter().map(|(_, bytes)| u64::from(*bytes)).sum();
            let end = 7 + batches.iter().map(|(records, _)| u64::from(*records)).sum::<u64>();
            prop_assert_eq!(sums.bytes_before(end), total);
            prop_assert!(sums.marks.len() <= MARKS_MAX + 1);
            let mut last = 0;
            for step in 0..100 {
                let bytes = sums.bytes_before(7 + (end - 7) * step / 99);
                prop_assert!(bytes >= last);
                last = bytes;
            }
        }
    }
}

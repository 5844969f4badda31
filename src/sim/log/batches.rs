//! A partition's log of record batches, stored once for all replicas.
//!
//! Batches are kept while a replica may lack them, plus a tail that a crash can lose; older ones
//! are folded into byte and record sums. A topic with `history = "batches"` or `"records"` keeps
//! all of them, up to [`BATCHES_KEPT_MAX`].

mod list;
mod packed;

use crate::kafka::settings::CompressionType;
use crate::kafka::transaction::TransactionResult;
use crate::sim::cache::prefetch_from;
use crate::sim::config::HistoryDetail;
use crate::sim::ids::ProducerIndex;
use crate::sim::log::sums::LogSums;
use crate::sim::time::SimTime;

use list::BatchList;

/// Fully replicated batches that a log with sums still keeps. They bound `--lose-tail`, and a new
/// leader rebuilds producer state from them.
pub(crate) const TAIL_BATCHES: usize = 64;
/// The most batches that a log with full history keeps; the oldest are folded first.
pub(crate) const BATCHES_KEPT_MAX: usize = 200_000;

/// The batches of one partition, in offset order.
#[derive(Clone, Debug)]
pub(crate) struct Log {
    detail: HistoryDetail,
    /// Set once real clients write to it.
    real: Option<Box<RealRecords>>,
    start_offset: u64,
    end_offset: u64,
    batches: BatchList,
    records_in: u64,
    bytes_in: u64,
    sums: LogSums,
}

/// The records of real clients in one log, including those that were truncated or deleted since.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RealRecords {
    producer: ProducerIndex,
    pub(crate) appended: u64,
    pub(crate) aborted: u64,
}

/// One batch in a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogBatch {
    /// Offset of its first record.
    pub base_offset: u64,
    /// The number of records.
    pub records: u32,
    /// Bytes with header.
    pub bytes: u32,
    /// The producer of its records.
    pub producer: ProducerIndex,
    /// Ordinal of the first one.
    pub first_ordinal: u64,
    /// Leader epoch under which it was appended.
    pub leader_epoch: u32,
    /// Its producer id, epoch and sequence.
    pub(crate) stamp: Stamp,
    /// The codec in which it is stored.
    pub codec: CompressionType,
    /// When its leader appended it.
    pub appended: SimTime,
}

/// The producer fields of a batch header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stamp {
    /// Producer id, -1 without idempotence.
    pub producer_id: i64,
    /// Producer epoch.
    pub epoch: i16,
    /// Sequence of the first record, -1 without idempotence.
    pub base_sequence: i32,
    /// The transactional and control flags of its attributes.
    pub content: Content,
}

/// The kind of records in a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Content {
    /// Records outside of transactions.
    Plain,
    /// Records of a transaction.
    Transactional,
    /// The marker that ends a transaction, with its coordinator epoch.
    Marker(TransactionResult, u32),
}

impl Stamp {
    /// The stamp of a producer without idempotence.
    pub const NONE: Self = Self {
        producer_id: -1,
        epoch: -1,
        base_sequence: -1,
        content: Content::Plain,
    };
}

/// The result of a fetch whose next batch exceeds its byte limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FetchMinimum {
    /// That batch (`minOneMessage`), or one record where batches are folded into sums.
    OneBatch,
    /// No records, because an earlier partition has already returned some.
    Nothing,
}

impl LogBatch {
    /// A one-record batch that a broker writes itself.
    pub fn of_broker(bytes: u32, stamp: Stamp) -> Self {
        Self {
            base_offset: 0,
            records: 1,
            bytes,
            producer: ProducerIndex::NOBODY,
            first_ordinal: 0,
            leader_epoch: 0,
            stamp,
            codec: CompressionType::None,
            appended: SimTime::ZERO,
        }
    }

    /// Offset after its last record.
    #[inline]
    pub(crate) fn end_offset(&self) -> u64 {
        self.base_offset + u64::from(self.records)
    }

    /// Splits the batch at an offset within it, dividing its bytes in proportion.
    pub fn split(&self, offset: u64) -> (Self, Self) {
        let kept = (offset - self.base_offset) as u32;
        let kept_bytes = u64::from(self.bytes) * u64::from(kept) / u64::from(self.records.max(1));
        let kept_bytes = kept_bytes as u32;
        let head = Self {
            records: kept,
            bytes: kept_bytes,
            ..*self
        };
        let tail = Self {
            base_offset: offset,
            records: self.records - kept,
            bytes: self.bytes - kept_bytes,
            first_ordinal: self.first_ordinal + u64::from(kept),
            ..*self
        };
        (head, tail)
    }
}

fn reach(batches: impl Iterator<Item = LogBatch>, from: u64, limit_bytes: u64) -> (u64, u64) {
    let mut end = from;
    let mut bytes = 0;
    for batch in batches {
        if bytes > 0 && bytes + u64::from(batch.bytes) > limit_bytes {
            break;
        }
        end = batch.end_offset();
        bytes += u64::from(batch.bytes);
    }
    (end, bytes)
}

impl Log {
    /// An empty log whose first record will get `start_offset`.
    pub fn new(start_offset: u64, detail: HistoryDetail) -> Self {
        Self {
            detail,
            real: None,
            start_offset,
            end_offset: start_offset,
            batches: BatchList::default(),
            records_in: 0,
            bytes_in: 0,
            sums: LogSums::new(start_offset),
        }
    }

    pub(crate) const fn has_real_records(&self) -> bool {
        self.real.is_some()
    }

    pub(crate) fn real_records(&self) -> Option<&RealRecords> {
        self.real.as_deref()
    }

    /// Counts the real records of a transaction that is aborted, given its first offset.
    pub(crate) fn count_aborted(&mut self, producer_id: i64, first_offset: u64) {
        let Some(mut real) = self.real.take() else {
            return;
        };
        let batches = self.batches_from(first_offset);
        let own = batches
            .filter(|it| (it.producer, it.stamp.producer_id) == (real.producer, producer_id));
        let records: u64 = own.map(|it| u64::from(it.records)).sum();
        real.aborted += records;
        self.real = Some(real);
    }

    /// Keeps every batch from now on, up to [`BATCHES_KEPT_MAX`], because real clients fetch them.
    pub(crate) fn keep_real_records(&mut self, producer: ProducerIndex) {
        self.real = Some(Box::new(RealRecords {
            producer,
            appended: 0,
            aborted: 0,
        }));
        if self.detail == HistoryDetail::Sums {
            self.detail = HistoryDetail::Batches;
        }
    }

    /// The offset below which batches of real records may have been forgotten.
    pub(crate) fn first_fetchable(&self) -> u64 {
        if self.has_real_records() && self.batches.len() >= BATCHES_KEPT_MAX {
            self.oldest_remembered().max(self.start_offset)
        } else {
            self.start_offset
        }
    }

    /// Where a tail from `offset` on is cut. Real bytes cannot be split, so their whole batch goes.
    pub(crate) fn cut_before(&self, offset: u64) -> u64 {
        let batch = self.batches_from(offset).next();
        let batch = batch.filter(|_| self.has_real_records());
        batch.map_or(offset, |it| it.base_offset.min(offset))
    }

    /// Prefetches the last batch, and where the next one goes.
    #[inline]
    pub(crate) fn prefetch_tail(&self) {
        if let Some(last) = self.batches.back() {
            prefetch_from(last, 3 * size_of::<LogBatch>());
        }
        self.sums.prefetch_tail();
    }

    /// The log start offset.
    #[inline]
    pub(crate) fn start_offset(&self) -> u64 {
        self.start_offset
    }

    /// Next offset to be written by the leader.
    #[inline]
    pub(crate) fn end_offset(&self) -> u64 {
        self.end_offset
    }

    /// Records appended so far, truncated ones included.
    pub fn records_in(&self) -> u64 {
        self.records_in
    }

    /// Bytes appended so far, truncated ones included.
    pub(crate) fn bytes_in(&self) -> u64 {
        self.bytes_in
    }

    /// Bytes that a clone of this log copies.
    pub fn bytes_copied(&self) -> usize {
        self.batches.bytes_copied() + self.sums.bytes_copied()
    }

    /// The batches still remembered, oldest first.
    pub fn batches(&self) -> impl Iterator<Item = LogBatch> {
        self.batches.iter_from(0)
    }

    /// The batches by reference, which takes more memory while a replica is far behind.
    pub(crate) fn batches_by_reference(&self) -> impl Iterator<Item = &LogBatch> {
        self.batches.by_reference()
    }

    /// Appends a batch, and returns its base offset. Batches below `replicated`, which every
    /// replica has, may be folded.
    pub fn append(&mut self, mut batch: LogBatch, replicated: u64) -> u64 {
        batch.base_offset = self.end_offset;
        self.end_offset += u64::from(batch.records);
        self.records_in += u64::from(batch.records);
        self.bytes_in += u64::from(batch.bytes);
        if let Some(real) = self
            .real
            .as_mut()
            .filter(|it| it.producer == batch.producer)
        {
            real.appended += u64::from(batch.records);
        }
        self.sums.append(batch.records, batch.bytes);
        self.batches.push(batch);
        self.fold(replicated);
        batch.base_offset
    }

    /// The kept batches that end after an offset, oldest first.
    pub(crate) fn batches_from(&self, offset: u64) -> impl Iterator<Item = LogBatch> {
        self.batches.iter_from(self.batches.count_up_to(offset))
    }

    /// The index of the first batch that ends after an offset; `None` if the offset precedes all
    /// kept batches.
    #[inline]
    fn first_behind(&self, offset: u64) -> Option<usize> {
        if offset >= self.end_offset {
            return Some(self.batches.len());
        }
        let index = self.batches.count_up_to(offset);
        (index > 0 || offset >= self.oldest_remembered()).then_some(index)
    }

    /// Removes and returns the batches before `offset`, a batch boundary, for the log cleaner.
    pub(crate) fn take_below(&mut self, offset: u64) -> Vec<LogBatch> {
        let count = self.batches.count_up_to(offset);
        let taken = self.batches().take(count).collect();
        self.batches.remove_first(count);
        taken
    }

    /// Deletes everything before `offset`, a batch boundary, and returns the number of records.
    pub(crate) fn delete_before(&mut self, offset: u64) -> u64 {
        let gone = offset.saturating_sub(self.start_offset);
        self.start_offset = self.start_offset.max(offset);
        self.batches.remove_first(self.batches.count_up_to(offset));
        gone
    }

    /// Hides the records before `offset` from readers. Their batches stay until retention deletes
    /// them, so they are still part of the audit of real records.
    pub(crate) fn raise_start(&mut self, offset: u64) {
        self.start_offset = self.start_offset.max(offset);
    }

    /// Records the offset and bytes of each record that the cleaner kept before `end_offset`.
    pub(crate) fn note_cleaned(&mut self, end_offset: u64, kept: &[(u64, u64)]) {
        self.sums.clean(end_offset, kept);
    }

    /// Reads up to `limit_bytes`, but at least one batch, from offset `from` in batch `first`.
    /// Returns the end offset and the bytes.
    #[inline]
    fn reach(&self, (from, first): (u64, usize), limit_bytes: u64) -> (u64, u64) {
        match self.batches.recent_from(first) {
            Some(recent) => reach(recent, from, limit_bytes),
            None => reach(self.batches.iter_from(first), from, limit_bytes),
        }
    }

    /// Reads the offsets `from..to` for a consumer's fetch, within its limit. Returns the end
    /// offset and the bytes.
    pub fn read(
        &self,
        (from, to): (u64, u64),
        limit_bytes: u64,
        least: FetchMinimum,
    ) -> (u64, u64) {
        if from >= to {
            return (from, 0);
        }
        let (mut end, mut bytes) = match self.first_behind(from) {
            Some(first) => self.reach((from, first), limit_bytes),
            None => self.sums.reach(from, to, limit_bytes),
        };
        if end > to {
            let before = self.sums.bytes_before(from);
            end = to;
            bytes = self.sums.bytes_before(to).saturating_sub(before);
        }
        match least {
            FetchMinimum::Nothing if bytes > limit_bytes => (from, 0),
            FetchMinimum::Nothing | FetchMinimum::OneBatch => (end, bytes),
        }
    }

    /// Removes everything from `offset` on, and returns the removed batches in offset order. A
    /// batch that spans the offset loses only its later records, and bytes in proportion.
    pub fn truncate(&mut self, offset: u64) -> Vec<LogBatch> {
        let mut gone = Vec::new();
        let mut gone_bytes = 0;
        while let Some(&last) = self.batches.back() {
            if last.end_offset() <= offset {
                break;
            }
            self.batches.pop();
            if last.base_offset >= offset {
                gone.push(last);
                gone_bytes += u64::from(last.bytes);
                self.end_offset = last.base_offset;
            } else {
                let (head, tail) = last.split(offset);
                gone.push(tail);
                gone_bytes += u64::from(tail.bytes);
                self.batches.push(head);
                self.end_offset = offset;
            }
        }
        self.start_offset = self.start_offset.min(self.end_offset);
        self.sums.truncate(self.end_offset, gone_bytes);
        gone.reverse();
        gone
    }

    /// Re-appends truncated batches, when a replica that has them becomes leader again.
    pub(crate) fn restore(&mut self, batches: &[LogBatch]) {
        for batch in batches {
            self.end_offset = batch.end_offset();
            self.sums.append(batch.records, batch.bytes);
            self.batches.push(*batch);
        }
    }

    /// Bytes from an offset to the oldest kept batch: exact from the log's first offset, and
    /// otherwise estimated from the sums.
    pub(crate) fn folded_bytes_from(&self, offset: u64) -> u64 {
        if offset >= self.oldest_remembered() {
            return 0;
        }
        let remembered: u64 = self.batches().map(|batch| u64::from(batch.bytes)).sum();
        let all = self.sums.bytes_before(self.end_offset);
        all.saturating_sub(remembered + self.sums.bytes_before(offset))
    }

    /// The lowest offset that a lost tail can reach back to.
    pub(crate) fn oldest_remembered(&self) -> u64 {
        self.batches.first_offset().unwrap_or(self.end_offset)
    }

    fn fold(&mut self, replicated: u64) {
        let keep = match self.detail {
            HistoryDetail::Sums => TAIL_BATCHES,
            HistoryDetail::Batches | HistoryDetail::Records => BATCHES_KEPT_MAX,
        };
        // Keep that many below the replicated offset, so that producer state can be rebuilt after a
        // truncation to there.
        self.batches.trim(keep, replicated);
        if self.detail == HistoryDetail::Sums {
            self.batches.pack();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn batch(records: u32) -> LogBatch {
        LogBatch {
            records,
            producer: ProducerIndex(0),
            ..LogBatch::of_broker(records * 100, Stamp::NONE)
        }
    }

    #[test]
    fn offsets_follow_each_other_from_the_start_offset() {
        let mut log = Log::new(40, HistoryDetail::Sums);
        assert_eq!(log.append(batch(3), 0), 40);
        assert_eq!(log.append(batch(2), 0), 43);
        assert_eq!(log.end_offset(), 45);
    }

    #[test]
    fn a_truncation_across_a_batch_keeps_its_earlier_records() {
        let mut log = Log::new(0, HistoryDetail::Sums);
        log.append(batch(10), 0);
        let gone = log.truncate(4);
        assert_eq!(
            (gone[0].base_offset, gone[0].records, gone[0].first_ordinal),
            (4, 6, 4)
        );
        assert_eq!(log.end_offset(), 4);
    }

    #[test]
    fn a_fetch_takes_at_least_one_batch_however_small_its_limit() {
        let mut log = Log::new(0, HistoryDetail::Sums);
        log.append(batch(10), 0);
        log.append(batch(10), 0);
        let read = |from, limit| log.read((from, 20), limit, FetchMinimum::OneBatch);
        assert_eq!(read(0, 1), (10, 1000));
        assert_eq!(read(0, 2000), (20, 2000));
        assert_eq!(read(20, 2000), (20, 0));
    }

    #[test]
    fn a_fetch_skips_a_batch_above_its_byte_limit_unless_one_batch_is_required() {
        let mut log = Log::new(0, HistoryDetail::Sums);
        log.append(batch(10), 0);
        assert_eq!(log.read((0, 10), 999, FetchMinimum::OneBatch), (10, 1_000));
        assert_eq!(log.read((0, 10), 999, FetchMinimum::Nothing), (0, 0));
        assert_eq!(log.read((0, 10), 1_000, FetchMinimum::Nothing), (10, 1_000));
    }

    #[test]
    fn deleting_old_records_advances_the_log_start_offset() {
        let mut log = Log::new(40, HistoryDetail::Sums);
        for _ in 0..4 {
            log.append(batch(10), 0);
        }
        assert_eq!(log.delete_before(60), 20);
        assert_eq!((log.start_offset(), log.oldest_remembered()), (60, 60));
        assert_eq!(
            log.read((60, 80), u64::MAX, FetchMinimum::OneBatch),
            (80, 2_000)
        );
    }

    #[test]
    fn a_fetch_from_a_compacted_log_counts_only_the_retained_bytes() {
        let mut log = Log::new(0, HistoryDetail::Records);
        for _ in 0..4 {
            log.append(batch(10), 0);
        }
        let dirty = log.take_below(30);
        assert_eq!(dirty.len(), 3);
        log.note_cleaned(30, &[(7, 100), (29, 100)]);
        assert_eq!(
            log.read((0, 40), u64::MAX, FetchMinimum::OneBatch),
            (40, 1_200)
        );
        assert_eq!(
            log.read((30, 40), u64::MAX, FetchMinimum::OneBatch),
            (40, 1_000)
        );
    }

    #[test]
    fn a_truncation_inside_a_batch_reduces_fetch_and_sum_bytes_proportionally() {
        let mut log = Log::new(0, HistoryDetail::Sums);
        log.append(batch(10), 0);
        log.append(batch(10), 0);
        log.truncate(14);
        assert_eq!(
            log.read((0, 14), u64::MAX, FetchMinimum::OneBatch),
            (14, 1_400)
        );
        assert_eq!(log.sums.bytes_before(14), 1_400);
        log.append(batch(1), 0);
        assert_eq!(log.sums.bytes_before(15), 1_500);
    }

    proptest! {
        #[test]
        fn dropping_old_batch_details_keeps_the_end_offset_and_totals_exact(
            sizes in prop::collection::vec(1_u32..50, 1..300),
        ) {
            let mut log = Log::new(0, HistoryDetail::Sums);
            for size in &sizes {
                let replicated = log.end_offset();
                log.append(batch(*size), replicated);
            }
            let records: u64 = sizes.iter().map(|&size| u64::from(size)).sum();
            prop_assert_eq!(log.end_offset(), records);
            prop_assert_eq!(log.records_in(), records);
            prop_assert_eq!(log.bytes_in(), records * 100);
            prop_assert!(log.batches().count() <= TAIL_BATCHES + 1);
        }
    }
}

//! A partition leader's state for one idempotent producer: its epoch and last sequence numbers,
//! which detect duplicate and out-of-order batches.
//!
//! Source: `ProducerStateEntry`, `ProducerAppendInfo`.

use crate::kafka::error::ErrorCode;
use crate::sim::cache::prefetch_from;
use crate::sim::protocol::request::Part;
use crate::sim::time::SimTime;

/// Batches that a broker remembers of each producer (`ProducerStateEntry.NUM_BATCHES_TO_RETAIN`).
const BATCHES_RETAINED: usize = 5;

/// The leader's state for one producer id (`ProducerStateEntry`).
#[derive(Clone, Debug)]
#[repr(C, align(64))]
pub(crate) struct ProducerState {
    producer_id: i64,
    /// When its last batch was appended.
    last_at: SimTime,
    epoch: i16,
    /// The number of retained batches, and the ring index of the last one.
    count: u8,
    last: u8,
    batches: [BatchMetadata; BATCHES_RETAINED],
    /// The other producer ids of the same application, or of all real clients, sorted by id.
    pub(super) predecessors: Vec<Self>,
}

#[derive(Clone, Copy, Debug, Default)]
struct BatchMetadata {
    base_sequence: i32,
    last_sequence: i32,
    base_offset: u64,
}

/// The result of validating a batch, by the rules of `ProducerAppendInfo`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The batch is new, and is appended.
    Append,
    /// Seen before, at this offset: success without appending.
    Duplicate(u64),
    /// The batch is rejected with this error.
    Refuse(ErrorCode),
}

impl ProducerState {
    /// A producer without batches.
    pub fn new((producer_id, epoch): (i64, i16)) -> Self {
        Self {
            producer_id,
            last_at: SimTime::ZERO,
            epoch,
            count: 0,
            last: 0,
            batches: [BatchMetadata::default(); BATCHES_RETAINED],
            predecessors: Vec::new(),
        }
    }

    pub(super) fn prefetch(&self) {
        prefetch_from(&self.producer_id, size_of::<Self>());
    }

    pub(super) fn with_predecessors(&self) -> impl Iterator<Item = &Self> {
        std::iter::once(self).chain(&self.predecessors)
    }

    /// The index of an id among the predecessors, or where it belongs.
    pub(super) fn search(&self, producer_id: i64) -> Result<usize, usize> {
        self.predecessors
            .binary_search_by_key(&producer_id, Self::producer_id)
    }

    /// This state or a predecessor.
    pub(super) fn find(&self, producer_id: i64) -> Option<&Self> {
        if self.producer_id == producer_id {
            return Some(self);
        }
        self.search(producer_id)
            .ok()
            .map(|it| &self.predecessors[it])
    }

    /// Its id.
    pub(crate) fn producer_id(&self) -> i64 {
        self.producer_id
    }

    /// When its last batch was appended.
    pub(crate) fn last_write(&self) -> SimTime {
        self.last_at
    }

    /// Records the time of an append.
    pub(crate) fn note_write(&mut self, now: SimTime) {
        self.last_at = now;
    }

    /// Its epoch.
    pub fn epoch(&self) -> i16 {
        self.epoch
    }

    /// Sequence of its last record, if a batch of this epoch is remembered.
    #[inline]
    pub(crate) fn last_sequence(&self) -> Option<i32> {
        self.last().map(|batch| batch.last_sequence)
    }

    /// Whether no batch of this epoch is remembered.
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Switches to `epoch`. If it differs, the retained batches are dropped.
    pub(crate) fn move_to(&mut self, epoch: i16) {
        if self.epoch != epoch {
            self.epoch = epoch;
            self.count = 0;
        }
    }

    /// Records an appended batch.
    pub fn append(&mut self, part: &Part, base_offset: u64) {
        self.append_records(part.epoch, part.base_sequence, part.records, base_offset);
    }

    #[inline]
    pub(crate) fn append_records(
        &mut self,
        epoch: i16,
        base_sequence: i32,
        records: u32,
        base_offset: u64,
    ) {
        self.move_to(epoch);
        self.push(BatchMetadata {
            base_sequence,
            last_sequence: next_sequence(base_sequence, records as i32 - 1),
            base_offset,
        });
    }

    /// The offset of this very batch, if it was appended before.
    pub fn duplicate(&self, part: &Part) -> Option<u64> {
        let last = last_sequence(part);
        let mut known = self.known();
        let seen = known
            .find(|batch| batch.base_sequence == part.base_sequence && batch.last_sequence == last);
        seen.filter(|_| part.epoch == self.epoch)
            .map(|seen| seen.base_offset)
    }

    /// Validates a batch's epoch and sequence.
    pub fn judge(&self, part: &Part) -> Verdict {
        let next = self
            .last()
            .map(|batch| next_sequence(batch.last_sequence, 1));
        if part.epoch == self.epoch && next == Some(part.base_sequence) {
            // The common case. No retained batch can begin with this sequence.
            return Verdict::Append;
        }
        if let Some(base_offset) = self.duplicate(part) {
            return Verdict::Duplicate(base_offset);
        }
        if part.epoch < self.epoch {
            return Verdict::Refuse(ErrorCode::InvalidProducerEpoch);
        }
        if part.epoch > self.epoch {
            return if part.base_sequence == 0 {
                Verdict::Append
            } else {
                Verdict::Refuse(ErrorCode::OutOfOrderSequenceNumber)
            };
        }
        match next {
            Some(_) => Verdict::Refuse(ErrorCode::OutOfOrderSequenceNumber),
            None => Verdict::Append,
        }
    }

    /// The batches that are remembered, the last one first.
    fn known(&self) -> impl Iterator<Item = &BatchMetadata> {
        let last = self.last as usize + BATCHES_RETAINED;
        (0..self.count as usize).map(move |back| &self.batches[(last - back) % BATCHES_RETAINED])
    }

    fn last(&self) -> Option<&BatchMetadata> {
        (self.count > 0).then(|| &self.batches[self.last as usize])
    }

    fn push(&mut self, batch: BatchMetadata) {
        self.last = (self.last + 1) % BATCHES_RETAINED as u8;
        self.batches[self.last as usize] = batch;
        self.count = (self.count + 1).min(BATCHES_RETAINED as u8);
    }

    /// Forgets batches that a truncated log does not hold any more.
    pub(super) fn forget_from(&mut self, end_offset: u64) {
        while self
            .last()
            .is_some_and(|last| last.base_offset >= end_offset)
        {
            self.count -= 1;
            self.last = (self.last + BATCHES_RETAINED as u8 - 1) % BATCHES_RETAINED as u8;
        }
    }
}

#[inline]
fn last_sequence(part: &Part) -> i32 {
    next_sequence(part.base_sequence, part.records as i32 - 1)
}

/// The sequence `by` records on; sequences wrap from 2147483647 to 0 (`DefaultRecordBatch`).
#[inline]
pub(crate) fn next_sequence(sequence: i32, by: i32) -> i32 {
    if sequence > i32::MAX - by {
        by - (i32::MAX - sequence) - 1
    } else {
        sequence + by
    }
}

//! The Java producer's `RecordAccumulator`: a deque of batches per partition, and the rules for
//! when the head batch may be sent.
//!
//! Source: `RecordAccumulator.append`, `batchReady`, `drainBatchesForOneNode`, `reenqueue`.

mod backlog;

use std::collections::VecDeque;

use crate::kafka::size::{FillingBatch, RecordSize};
use crate::sim::cache::prefetch;
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicIndex};
use crate::sim::producer::compressor::Compressor;
use crate::sim::producer::java::batch::{BatchId, Batches, LeaderOfRetry, Origin, Stage};
use crate::sim::producer::java::retry_backoff::RetryBackoff;
use crate::sim::producer::long_queue::CallIndex;
use crate::sim::producer::send_times::RESOLUTION;
use crate::sim::runtime::sparse::IndexSet;
use crate::sim::time::SimTime;

/// All partitions' deques and their batches.
#[derive(Clone, Debug, Default)]
pub(crate) struct Accumulator {
    /// One for each partition that the client has metadata for.
    pub(crate) queues: Vec<Queue>,
    /// The queues that have a batch, queued or in flight.
    active: IndexSet,
    /// By queue: the fields that the sender scans.
    fronts: Vec<Front>,
    /// By queue: the current size of the open batch.
    tails: Vec<Tail>,
    /// By queue: the totals of its [`backlog`].
    backlogs: Vec<backlog::Totals>,
    /// By queue. Empty until a backlog is long.
    call_indexes: Vec<CallIndex>,
    /// The batches in [`Stage::ExpiredInFlight`], which are in no queue.
    pub(super) expired_in_flight: IndexSet,
    /// The batches in them and in flight.
    pub batches: Batches,
    /// Computes the compressed size of batches.
    pub(crate) compressor: Compressor,
}

/// A queue's open batch: all that most appends touch. [`Accumulator::settle`] copies its size to
/// the batch when that is closed or inspected.
#[derive(Clone, Copy, Debug)]
struct Tail {
    /// The open batch, or [`NO_BATCH`].
    batch: BatchId,
    size: FillingBatch,
    payload_max: u32,
    created_ms: u64,
    /// Until then, a record shares the send time of the one before it.
    shared_until: SimTime,
}

/// Sentinel for an absent batch.
const NO_BATCH: BatchId = BatchId::MAX;

impl Tail {
    const NONE: Self = Self {
        batch: NO_BATCH,
        size: FillingBatch::NONE,
        payload_max: 0,
        created_ms: 0,
        shared_until: SimTime::ZERO,
    };
}

/// The fields that decide whether a queue can be drained. They are stored compactly, because the
/// sender scans them whenever it wakes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Front {
    /// The first batch in its deque, or [`NO_BATCH`].
    head: BatchId,
    /// The partition's leader in the client's metadata.
    pub leader: Option<BrokerIndex>,
    /// With `max.in.flight.requests.per.connection` = 1: a batch is in flight.
    pub(crate) is_muted: bool,
}

impl Front {
    const NEW: Self = Self {
        head: NO_BATCH,
        leader: None,
        is_muted: false,
    };

    /// The first batch in its deque.
    #[inline]
    pub(crate) fn head(&self) -> Option<BatchId> {
        (self.head != NO_BATCH).then_some(self.head)
    }
}

/// The producer's state for one partition: one cache line for queued batches, one for sent ones.
#[derive(Clone, Debug)]
#[repr(C, align(64))]
pub(crate) struct Queue {
    /// Batches to be sent, head first.
    pub(crate) deque: VecDeque<BatchId>,
    /// Ordinal of the next batch's first record.
    pub(crate) next_ordinal: u64,
    /// The partition that the batches are for.
    pub partition: PartitionIndex,
    /// The partition's number in its topic.
    pub number: u32,
    /// The leader's epoch.
    pub leader_epoch: u32,
    /// The partition's topic.
    pub topic: TopicIndex,
    /// Whether anything was ever produced to it: the deque exists.
    pub(crate) is_used: bool,
    /// Batches sent at least once and not completed, in order of their sequences.
    pub(crate) unfinished: VecDeque<BatchId>,
    /// The idempotent producer's sequence state.
    pub sequences: Sequences,
}

const _: () = assert!(size_of::<Queue>() == 128, "two cache lines");

/// `TxnPartitionEntry`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sequences {
    /// Producer id and epoch in use.
    pub producer_id: (i64, i16),
    /// Sequence of the next batch.
    pub(crate) next: i32,
    /// Last acknowledged sequence; -1 for none.
    pub(crate) last_acked: i32,
    /// The sequence after an expired retry, until it is known whether the broker wrote that batch.
    pub(crate) unresolved: Option<i32>,
}

impl Sequences {
    /// Sequences under a producer id and epoch with nothing acknowledged yet.
    pub(super) const fn starting(producer_id: (i64, i16), next: i32) -> Self {
        Self {
            producer_id,
            next,
            last_acked: -1,
            unresolved: None,
        }
    }
}

impl Queue {
    /// A partition without batches.
    pub fn new(partition: PartitionIndex) -> Self {
        let name = partition.name();
        Self {
            partition,
            topic: name.topic,
            number: name.number,
            deque: VecDeque::new(),
            unfinished: VecDeque::new(),
            leader_epoch: 0,
            is_used: false,
            next_ordinal: 0,
            sequences: Sequences::starting((-1, -1), 0),
        }
    }
}

/// Whether a record fitted into its partition's open batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AppendResult {
    /// The record was appended.
    Appended,
    /// The record was appended, and the batch is now full.
    Filled,
    /// There is no open batch, or not enough room in it.
    None,
}

/// Whether a head batch may be sent, or when it may.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Readiness {
    /// The batch may be sent now.
    Ready,
    /// When `linger.ms` ends, at this time on the client's clock.
    Lingers(u64),
    /// When its retry backoff ends, at this time on the client's clock for this jitter draw.
    HeldBack(u64),
}

/// Whether `linger.ms` is overridden for every partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Urgency {
    /// Batches fill or linger as usual.
    None,
    /// A thread waits for memory, a flush is in flight, or the client closes.
    SendAll,
}

/// The delays that apply to a head batch.
pub(crate) struct BatchDelays<'a> {
    /// `linger.ms`.
    pub linger_ms: u64,
    /// Whether the linger is overridden.
    pub(crate) urgency: Urgency,
    /// `retry.backoff.ms`, for a retried batch.
    pub(crate) backoff: RetryBackoff<'a>,
}

impl Accumulator {
    /// An accumulator with no partitions.
    pub fn new(compressor: Compressor) -> Self {
        Self {
            compressor,
            ..Self::default()
        }
    }

    /// Appends to the open batch if there is one with room. The batch is not closed if there is
    /// not: [`Accumulator::try_append`] does that.
    #[expect(
        clippy::inline_always,
        reason = "the load loop is this, once for each record"
    )]
    #[inline(always)]
    pub(crate) fn append_to_open(
        &mut self,
        queue: u32,
        record: RecordSize,
        now: SimTime,
    ) -> AppendResult {
        let tail = &mut self.tails[queue as usize];
        let delta = now.as_millis().wrapping_sub(tail.created_ms);
        if !tail.size.append(delta as i64, record) {
            return AppendResult::None;
        }

        tail.payload_max = tail.payload_max.max(record.payload);
        if tail.shared_until <= now {
            tail.shared_until = now + RESOLUTION;
            self.batches
                .get_mut(tail.batch)
                .send_times
                .push(tail.size.records() - 1, now);
        }

        if tail.size.is_full() {
            AppendResult::Filled
        } else {
            AppendResult::Appended
        }
    }

    /// Appends to the open batch and returns its estimated growth in bytes. If the record does not
    /// fit, closes the batch and returns `None`.
    pub(crate) fn try_append(&mut self, queue: u32, payload: u32, now: SimTime) -> Option<u32> {
        let before = self.tails[queue as usize].size.written();
        if self.append_to_open(queue, RecordSize::new(payload), now) == AppendResult::None {
            self.close_open(queue);
            return None;
        }
        Some(self.tails[queue as usize].size.written() - before)
    }

    /// Sets the send time of the record just appended to this batch, whose call had to wait.
    pub(super) fn backdate_last(&mut self, id: BatchId, called: SimTime) {
        let (records, _) = self.size_of(id);
        let batch = self.batches.get_mut(id);
        batch.send_times.push(records - 1, called);
        self.tails[batch.queue as usize].shared_until = SimTime::ZERO;
    }

    /// Closes the queue's open batch, if any, to further appends.
    pub(crate) fn close_open(&mut self, queue: u32) {
        self.settle(queue);
        let tail = std::mem::replace(&mut self.tails[queue as usize], Tail::NONE);
        if tail.batch != NO_BATCH {
            self.batches.get_mut(tail.batch).stage = Stage::Closed;
        }
    }

    /// Copies the size of a queue's tail to its open batch.
    #[inline]
    pub(crate) fn settle(&mut self, queue: u32) {
        let tail = self.tails[queue as usize];
        if tail.batch != NO_BATCH {
            let batch = self.batches.get_mut(tail.batch);
            batch.plain = tail.size.bytes();
            batch.written = tail.size.written();
            batch.records = tail.size.records();
            batch.payload_max = tail.payload_max;
            let next_ordinal = batch.first_ordinal + u64::from(tail.size.records());
            self.queues[queue as usize].next_ordinal = next_ordinal;
        }
    }

    /// Settles every open batch.
    pub(crate) fn settle_all(&mut self) {
        for queue in self.active.rotated(0) {
            self.settle(queue);
        }
    }

    /// Records and bytes of a batch, open or not. With compression, the bytes are an estimate until
    /// it is first sent.
    pub(crate) fn size_of(&self, id: BatchId) -> (u32, u32) {
        let batch = self.batches.get(id);
        let tail = &self.tails[batch.queue as usize];
        if tail.batch == id {
            (tail.size.records(), tail.size.written())
        } else {
            (batch.records, batch.written)
        }
    }

    pub(super) fn prefetch(&self, queue: u32) {
        let tail = &self.tails[queue as usize];
        let queue = &self.queues[queue as usize];
        prefetch(&queue.deque);
        prefetch(&queue.sequences);
        prefetch(tail);
    }

    /// Reserves capacity for this many more queues.
    pub(super) fn reserve(&mut self, queues: usize) {
        self.queues.reserve(queues);
        self.fronts.reserve(queues);
        self.tails.reserve(queues);
        self.backlogs.reserve(queues);
    }

    /// Adds the queue of a newly discovered partition.
    pub(crate) fn add_queue(&mut self, queue: Queue) {
        self.queues.push(queue);
        self.fronts.push(Front::NEW);
        self.tails.push(Tail::NONE);
        self.backlogs.push(backlog::Totals::default());
    }

    /// The queues that have a batch, queued or in flight.
    pub(super) fn active(&self) -> &IndexSet {
        &self.active
    }

    /// The fronts of all queues, by queue index.
    pub(crate) fn fronts(&self) -> &[Front] {
        &self.fronts
    }

    /// A queue's head batch, leader and mute flag.
    #[inline]
    pub(crate) fn front(&self, queue: u32) -> &Front {
        &self.fronts[queue as usize]
    }

    /// A queue's front, to change its leader or whether it is muted.
    pub(crate) fn front_mut(&mut self, queue: u32) -> &mut Front {
        &mut self.fronts[queue as usize]
    }

    /// Updates the cached head after a deque has changed.
    fn note_head(&mut self, queue: u32) {
        let head = self.queues[queue as usize].deque.front();
        self.fronts[queue as usize].head = head.copied().unwrap_or(NO_BATCH);
    }

    /// Opens a batch of `limit` bytes with its first record, which always fits, and returns its
    /// estimated size. The previous batch must be closed.
    pub(crate) fn open_batch(&mut self, queue: u32, limit: u32, payload: u32, now: SimTime) -> u32 {
        self.extend_backlog(queue);
        let queue_index = queue;
        let queue = &mut self.queues[queue as usize];
        let id = self
            .batches
            .open(queue_index, limit, queue.next_ordinal, now);

        let estimate = self.compressor.estimate(queue.topic);
        let size = FillingBatch::with_first(limit, payload).estimated(estimate);
        self.tails[queue_index as usize] = Tail {
            batch: id,
            size,
            payload_max: payload,
            created_ms: now.as_millis(),
            shared_until: now + RESOLUTION,
        };

        queue.is_used = true;
        queue.deque.push_back(id);
        self.active.insert(queue_index);
        self.note_head(queue_index);
        size.written()
    }

    /// Whether the deque is empty or its last batch takes no more records.
    pub(crate) fn is_last_batch_full(&self, queue: u32) -> bool {
        self.tails[queue as usize].size.is_full()
    }

    /// Whether a queue's head may be sent (`batchReady`).
    #[inline]
    pub(crate) fn readiness(
        &self,
        queue: u32,
        head: BatchId,
        delays: &mut BatchDelays<'_>,
        now_ms: u64,
    ) -> Readiness {
        let BatchDelays {
            linger_ms,
            urgency,
            backoff,
        } = delays;

        let tail = &self.tails[queue as usize];
        if tail.batch == head {
            // An open batch is the last of its queue and was never sent.
            let waited = now_ms.saturating_sub(tail.created_ms);
            return if tail.size.is_full() || waited >= *linger_ms || *urgency == Urgency::SendAll {
                Readiness::Ready
            } else {
                Readiness::Lingers(tail.created_ms.saturating_add(*linger_ms))
            };
        }

        let head = self.batches.get(head);
        if backoff.holds_back(head, now_ms) {
            Readiness::HeldBack(backoff.over_at_ms(head))
        } else {
            Readiness::Ready
        }
    }

    /// Takes a queue's head for sending. A batch that was never sent is compressed now.
    pub(crate) fn drain_head(&mut self, queue: u32, now: SimTime) -> Option<BatchId> {
        let id = self.front(queue).head()?;
        if self.tails[queue as usize].batch == id {
            self.close_open(queue);
        }
        self.queues[queue as usize].deque.pop_front();
        self.leave_backlog(id);
        self.note_head(queue);

        let queue = &mut self.queues[queue as usize];
        let batch = self.batches.get_mut(id);
        // A part of a split batch that has a sequence is already in `unfinished`.
        let is_new = batch.attempts == 0
            && (batch.origin == Origin::Appended || !queue.unfinished.contains(&id));
        if is_new {
            queue.unfinished.push_back(id);
            batch.written = self.compressor.close(queue.topic, batch.plain);
        }

        batch.stage = Stage::InFlight;
        batch.drained = now;
        batch.leader_epoch = queue.leader_epoch;
        Some(id)
    }

    /// Puts a batch back to be sent again: in order of sequences with idempotence, else in front.
    pub(crate) fn reenqueue(&mut self, id: BatchId, now_ms: u64) {
        let batch = self.batches.get_mut(id);
        batch.attempts += 1;
        batch.last_attempt_ms = now_ms;
        batch.leader = LeaderOfRetry::Same;
        batch.stage = Stage::Retrying;
        self.enqueue_before_new(id);
    }

    /// Puts a batch before all that were never sent: in order of sequences with idempotence
    /// (`insertInSequenceOrder`), else in front.
    pub(crate) fn enqueue_before_new(&mut self, id: BatchId) {
        let batch = self.batches.get(id);
        let sequence = batch.base_sequence;
        let queue_index = batch.queue;
        let queue = &mut self.queues[queue_index as usize];

        let mut at = 0;
        if sequence >= 0 {
            // The order of first sending is the order of sequences, wrapping included.
            let order = |id: BatchId| queue.unfinished.iter().position(|&other| other == id);
            let own = order(id);
            at = queue
                .deque
                .iter()
                .take_while(|&&other| order(other).is_some_and(|other| Some(other) < own))
                .count();
        }

        queue.deque.insert(at, id);
        self.active.insert(queue_index);
        self.note_head(queue_index);
    }

    /// Removes a completed batch from its queue. The caller frees its memory and slab slot.
    pub fn finish(&mut self, id: BatchId) {
        let queue_index = self.batches.get(id).queue;
        if self.tails[queue_index as usize].batch == id {
            self.close_open(queue_index);
        }

        let queue = &mut self.queues[queue_index as usize];
        if let Some(at) = queue.unfinished.iter().position(|&other| other == id) {
            queue.unfinished.remove(at);
        }
        if matches!(
            self.batches.get(id).stage,
            Stage::Open | Stage::Closed | Stage::Retrying
        ) && let Some(at) = queue.deque.iter().position(|&other| other == id)
        {
            queue.deque.remove(at);
            self.leave_backlog(id);
            self.note_head(queue_index);
        }

        let queue = &self.queues[queue_index as usize];
        if queue.deque.is_empty() && queue.unfinished.is_empty() {
            self.active.remove(queue_index);
        }
    }

    /// Whether nothing is queued or in flight.
    pub fn is_empty(&self) -> bool {
        self.active.as_slice().is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn accumulator() -> Accumulator {
        let mut accumulator = Accumulator::default();
        accumulator.add_queue(Queue::new(PartitionIndex::of_first_topic(0)));
        accumulator
    }

    /// Payload of a record with a 1,024-byte value, no key and no headers.
    const VALUE_1024: u32 = 1 + 2 + 1024 + 1;

    #[test]
    fn a_default_batch_takes_15_records_of_1024_bytes() {
        let mut accumulator = accumulator();
        accumulator.open_batch(0, 16_384, VALUE_1024, SimTime::ZERO);
        while accumulator
            .try_append(0, VALUE_1024, SimTime::ZERO)
            .is_some()
        {}
        let batch = accumulator.batches.get(0);
        assert_eq!((batch.records, batch.written), (15, 15_556));
        assert_eq!(batch.stage, Stage::Closed);
    }

    #[test]
    fn two_failed_batches_are_reenqueued_in_reverse_order_without_idempotence() {
        let mut accumulator = accumulator();
        accumulator.open_batch(0, 100, 10, SimTime::ZERO);
        accumulator.close_open(0);
        accumulator.open_batch(0, 100, 10, SimTime::ZERO);
        let first = accumulator.drain_head(0, SimTime::ZERO).unwrap();
        let second = accumulator.drain_head(0, SimTime::ZERO).unwrap();
        accumulator.reenqueue(first, 0);
        accumulator.reenqueue(second, 0);
        assert_eq!(accumulator.queues[0].deque, [second, first]);
    }

    #[test]
    fn failed_batches_are_reenqueued_in_sequence_order_with_idempotence() {
        let mut accumulator = accumulator();
        for sequence in 0..2 {
            accumulator.close_open(0);
            accumulator.open_batch(0, 100, 10, SimTime::ZERO);
            let id = accumulator.drain_head(0, SimTime::ZERO).unwrap();
            accumulator.batches.get_mut(id).base_sequence = sequence;
        }
        accumulator.reenqueue(1, 0);
        accumulator.reenqueue(0, 0);
        assert_eq!(accumulator.queues[0].deque, [0, 1]);
    }
}

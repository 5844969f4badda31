//! The Java producer's `ProducerBatch`, and the slab that holds all of a client's batches.

use crate::kafka::size::BATCH_OVERHEAD;
use crate::sim::producer::send_times::SendTimes;
use crate::sim::runtime::pool::Pool;
use crate::sim::time::SimTime;

/// A batch's index in the slab.
pub(crate) type BatchId = u32;

/// A batch from its first record to its completion. It has left the CPU cache by the time its
/// response arrives, so the fields that completion reads share one cache line.
#[derive(Clone, Debug)]
#[repr(C, align(64))]
pub(crate) struct Batch {
    /// When its first record was appended.
    pub created: SimTime,
    /// When the sender last drained it.
    pub drained: SimTime,
    /// The producer id that the sequence belongs to.
    pub producer_id: i64,
    /// The producer epoch that the sequence belongs to.
    pub epoch: i16,
    /// Its lifecycle stage.
    pub stage: Stage,
    /// Whether it was appended to or split off.
    pub origin: Origin,
    /// Sequence of its first record; -1 while it has none.
    pub base_sequence: i32,
    /// The index of its partition's queue in the accumulator.
    pub queue: u32,
    /// Bytes allocated for it: `max(batch.size, estimate of its first record)`.
    pub limit: u32,
    /// Header and exact record bytes before compression, as far as settled (see
    /// `Accumulator::settle`).
    pub plain: u32,
    /// Bytes on the wire. With compression, an estimate until the batch is first sent.
    pub written: u32,
    /// Records, as far as settled.
    pub records: u32,
    /// How often it was re-queued.
    pub(crate) attempts: u32,
    /// Epoch of the leader that it was last sent to.
    pub leader_epoch: u32,
    /// Whether it counts in the totals of its queue's backlog.
    pub(super) is_backlog: bool,
    /// Ordinal of its first record in this partition.
    pub first_ordinal: u64,
    /// When it was created or last re-queued, on the client's clock.
    pub(crate) last_attempt_ms: u64,
    /// A number unique within the client, unlike a [`BatchId`], which is reused.
    pub(crate) serial: u64,
    /// The same, except that a part of a split batch has a new one.
    pub(crate) own_serial: u64,
    /// Payload of its largest record, as far as settled.
    pub(crate) payload_max: u32,
    /// Whether a retry has a newer leader, and so skips the backoff.
    pub leader: LeaderOfRetry,
    /// The `send()` times that differ from `created`.
    pub(crate) send_times: SendTimes,
}

const _: () = assert!(
    std::mem::offset_of!(Batch, first_ordinal) == 64,
    "one cache line"
);

/// How a batch came to be.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// Filled record by record, in memory of the pool.
    Appended,
    /// A part of a batch that was too large, in memory outside the pool.
    Split,
}

/// Whether a retried batch goes to the same leader as its failed attempt (KIP-951).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LeaderOfRetry {
    /// The same leader: it waits for `retry.backoff.ms`.
    Same,
    /// A newer leader: it is sent at once.
    Newer,
}

/// The lifecycle stage of a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// Not in use.
    Free,
    /// Takes records.
    Open,
    /// Takes no more, and waits to be sent for the first time.
    Closed,
    /// On the wire or at the broker.
    InFlight,
    /// Waits to be sent again.
    Retrying,
    /// Reported as failed, but still on the wire: it keeps its memory until the response or the
    /// end of the connection (KAFKA-19012).
    ExpiredInFlight,
}

impl Batch {
    /// Age on the client's clock.
    pub(crate) fn age_ms(&self, now_ms: u64) -> u64 {
        now_ms.saturating_sub(self.created_ms())
    }

    /// When its first record was appended, on the client's clock.
    pub(crate) fn created_ms(&self) -> u64 {
        self.created.as_millis()
    }

    /// Compressed divided by uncompressed record bytes (`MemoryRecordsBuilder.compressionRatio`).
    #[inline]
    pub(crate) fn compression_ratio(&self) -> f32 {
        let records = |bytes: u32| bytes.saturating_sub(BATCH_OVERHEAD) as f32;
        records(self.written) / records(self.plain).max(1.0)
    }
}

/// All batches of a client.
#[derive(Clone, Debug, Default)]
pub(crate) struct Batches {
    slots: Pool<Batch>,
    opened: u64,
    splits: u64,
}

impl Batches {
    /// A new open batch without records.
    #[inline]
    pub fn open(&mut self, queue: u32, limit: u32, first_ordinal: u64, now: SimTime) -> BatchId {
        self.opened += 1;
        let new = |send_times| Batch {
            serial: self.opened,
            own_serial: self.opened,
            queue,
            stage: Stage::Open,
            limit,
            plain: BATCH_OVERHEAD,
            written: BATCH_OVERHEAD,
            records: 0,
            payload_max: 0,
            first_ordinal,
            created: now,
            last_attempt_ms: now.as_millis(),
            leader: LeaderOfRetry::Same,
            leader_epoch: 0,
            is_backlog: false,
            attempts: 0,
            drained: now,
            base_sequence: -1,
            producer_id: -1,
            epoch: -1,
            origin: Origin::Appended,
            send_times,
        };
        let id = self.slots.acquire(|| new(SendTimes::default()));
        let slot = &mut self.slots[id];
        *slot = new(std::mem::take(&mut slot.send_times));
        id
    }

    /// Adds a part of a split batch. It keeps the original's serial and age, so a wait for the
    /// original covers all its parts.
    pub(crate) fn open_part(&mut self, mut part: Batch) -> BatchId {
        self.splits += 1;
        self.opened += 1;
        part.own_serial = self.opened;
        let id = self.slots.acquire(|| part.clone());
        self.slots[id] = part;
        id
    }

    /// Frees a batch's slot.
    #[inline]
    pub fn close(&mut self, id: BatchId) {
        let batch = &mut self.slots[id];
        batch.stage = Stage::Free;
        batch.send_times.clear();
        self.slots.release(id);
    }

    /// A batch.
    #[inline]
    pub fn get(&self, id: BatchId) -> &Batch {
        &self.slots[id]
    }

    pub(super) fn prefetch(&self, id: BatchId) {
        self.slots.prefetch(id);
    }

    /// A batch, to change it.
    #[inline]
    pub fn get_mut(&mut self, id: BatchId) -> &mut Batch {
        &mut self.slots[id]
    }

    /// All batches in use, in no meaningful order.
    pub fn iter(&self) -> impl Iterator<Item = &Batch> {
        self.in_use().map(|(_, batch)| batch)
    }

    /// All batches in use, with their ids.
    pub(crate) fn in_use(&self) -> impl Iterator<Item = (BatchId, &Batch)> {
        self.slots.iter()
    }

    /// Whether the batch with this serial, or a part of it, is still to be completed.
    pub fn is_incomplete(&self, id: BatchId, serial: u64) -> bool {
        let is_it = |batch: &Batch| {
            batch.serial == serial && !matches!(batch.stage, Stage::Free | Stage::ExpiredInFlight)
        };
        is_it(self.get(id)) || (self.splits > 0 && self.iter().any(is_it))
    }

    /// The serial of the newest batch.
    pub(crate) fn newest(&self) -> u64 {
        self.opened
    }

    /// Whether every batch up to and including this serial is complete.
    pub(crate) fn are_complete_up_to(
        &self,
        serial: u64,
        serial_of: impl Fn(&Batch) -> u64,
    ) -> bool {
        self.iter()
            .all(|batch| serial_of(batch) > serial || batch.stage == Stage::ExpiredInFlight)
    }
}

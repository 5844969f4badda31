//! librdkafka's in-flight message batches, one per Produce request, in a slab that reuses buffers.

use smallvec::SmallVec;

use crate::sim::producer::rdkafka::toppar::{Message, Persisted};
use crate::sim::runtime::pool::Pool;
use crate::sim::time::SimTime;

/// A batch's index in the slab.
pub type BatchId = u32;

/// The largest message capacity that a free slot keeps.
const KEPT_MESSAGES_MAX: usize = 1_024;

/// One batch.
#[derive(Clone, Debug, Default)]
pub struct Batch {
    /// The index of its partition in `toppars`.
    pub toppar: u32,
    /// Its messages, in order.
    pub messages: SmallVec<[Message; 2]>,
    /// Runs of consecutive messages with the same retry history. There are several only if retried
    /// messages are batched with others.
    pub runs: SmallVec<[Run; 1]>,
    /// When it was put into a request.
    pub built: SimTime,
    /// Producer id and epoch; (-1, -1) without idempotence.
    pub producer_id: (i64, i16),
    /// Sequence of the first message, -1 without idempotence.
    pub base_sequence: i32,
}

/// Consecutive messages with the same retry history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Run {
    /// The ordinal of the first message.
    pub first: u64,
    /// The number of messages.
    pub count: u32,
    /// How many times they have been retried.
    pub retries: u32,
    /// Whether they may already be in the log.
    pub persisted: Persisted,
    /// Bytes on the wire, the first run with the batch's header; a run's share of them where the
    /// batch is compressed.
    pub bytes: u32,
    /// The same before compression.
    pub plain_bytes: u32,
}

impl Batch {
    /// Adds a message to the last run, or begins another one.
    #[inline]
    pub fn push(&mut self, ordinal: u64, message: Message, past: (u32, Persisted), bytes: u32) {
        self.messages.push(message);
        if let Some(run) = self.runs.last_mut()
            && run.first + u64::from(run.count) == ordinal
            && (run.retries, run.persisted) == past
        {
            run.count += 1;
            run.bytes += bytes;
            run.plain_bytes += bytes;
            return;
        }
        self.runs.push(Run {
            first: ordinal,
            count: 1,
            retries: past.0,
            persisted: past.1,
            bytes,
            plain_bytes: bytes,
        });
    }

    /// The batch, header included, is sent with this many bytes: each run has its share.
    pub fn shrink_to(&mut self, bytes: u32) {
        let plain: u64 = self.runs.iter().map(|run| u64::from(run.plain_bytes)).sum();
        let mut left = bytes;
        for run in self.runs.iter_mut().rev() {
            let share = u64::from(run.plain_bytes) * u64::from(bytes) / plain.max(1);
            run.bytes = (share as u32).min(left);
            left -= run.bytes;
        }
        if let Some(first) = self.runs.first_mut() {
            first.bytes += left;
        }
    }

    /// Its bytes on the wire, header included.
    pub fn bytes(&self) -> u32 {
        self.runs.iter().map(|run| run.bytes).sum()
    }

    /// The runs, each with its messages.
    pub fn parts(&self) -> impl Iterator<Item = (&Run, &[Message])> {
        let mut start = 0;
        self.runs.iter().map(move |run| {
            let messages = &self.messages[start..start + run.count as usize];
            start += run.count as usize;
            (run, messages)
        })
    }

    /// How many messages.
    pub fn len(&self) -> u64 {
        self.messages.len() as u64
    }
}

/// All batches that are built and not yet completed.
#[derive(Clone, Debug, Default)]
pub struct Batches {
    slots: Pool<Batch>,
    /// The messages of all batches. A stalled client can have a batch for each.
    messages: u64,
}

impl Batches {
    /// An empty batch to fill, to be put back with [`Batches::put`].
    pub fn blank(&mut self) -> (BatchId, Batch) {
        let id = self.slots.acquire(Default::default);
        (id, self.take(id))
    }

    pub(super) fn prefetch(&self, id: BatchId) {
        self.slots.prefetch(id);
        self.slots.prefetch(id + 1);
    }

    /// Stores a filled batch in its slot.
    pub fn put(&mut self, id: BatchId, batch: Batch) {
        self.messages += batch.len();
        self.slots[id] = batch;
    }

    /// Takes a batch out, leaving its slot reserved.
    pub fn take(&mut self, id: BatchId) -> Batch {
        self.messages -= self.slots[id].len();
        std::mem::take(&mut self.slots[id])
    }

    /// Frees a completed batch's slot, keeping its buffers for reuse.
    pub fn close(&mut self, id: BatchId, mut batch: Batch) {
        batch.messages.clear();
        if batch.messages.capacity() > KEPT_MESSAGES_MAX {
            batch.messages.grow(KEPT_MESSAGES_MAX);
        }
        batch.runs.clear();
        self.put(id, batch);
        self.slots.release(id);
    }

    pub(super) fn messages(&self) -> u64 {
        debug_assert_eq!(self.messages, self.in_use().map(Batch::len).sum::<u64>());
        self.messages
    }

    /// The batches in occupied slots.
    pub fn in_use(&self) -> impl Iterator<Item = &Batch> {
        self.slots.iter().map(|(_, batch)| batch)
    }
}

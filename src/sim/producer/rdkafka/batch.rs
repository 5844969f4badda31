//! librdkafka's in-flight message batches, one per Produce request, in a slab that reuses buffers.

use std::collections::VecDeque;

use smallvec::SmallVec;

use crate::sim::ids::BrokerIndex;
use crate::sim::producer::rdkafka::toppar::{Message, Persisted};
use crate::sim::runtime::pool::Pool;
use crate::sim::runtime::sparse::IndexSet;
use crate::sim::time::SimTime;

/// A batch's index in the slab.
pub(crate) type BatchId = u32;

/// The largest message capacity that a free slot keeps.
const KEPT_MESSAGES_MAX: usize = 1_024;

/// One batch.
#[derive(Clone, Debug, Default)]
pub(crate) struct Batch {
    /// The index of its partition in `toppars`.
    pub(crate) toppar: u32,
    /// The index of the broker whose thread built it.
    pub(super) broker: u16,
    /// Its messages, in order.
    pub messages: SmallVec<[Message; 2]>,
    /// Runs of consecutive messages with the same retry history. There are several only if retried
    /// messages are batched with others.
    pub runs: SmallVec<[Run; 1]>,
    /// When it was put into a request.
    pub(crate) built: SimTime,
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
    pub(crate) persisted: Persisted,
    /// Bytes on the wire, the first run with the batch's header; a run's share of them where the
    /// batch is compressed.
    pub bytes: u32,
    /// The same before compression.
    pub(crate) plain_bytes: u32,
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
    pub(crate) fn shrink_to(&mut self, bytes: u32) {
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
    pub(crate) fn parts(&self) -> impl Iterator<Item = (&Run, &[Message])> {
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

/// The totals of one partition's batches.
#[derive(Clone, Debug, Default)]
pub(super) struct Totals {
    pub(super) messages: u64,
    /// On the wire.
    pub(super) bytes: u64,
    /// For each batch, when its first message was enqueued; ascending.
    enqueued: VecDeque<SimTime>,
}

impl Totals {
    pub(super) fn batches(&self) -> u32 {
        self.enqueued.len() as u32
    }

    /// When the oldest message was enqueued.
    pub(super) fn oldest(&self) -> SimTime {
        self.enqueued.front().copied().unwrap_or(SimTime::NEVER)
    }

    fn add(&mut self, batch: &Batch, enqueued: SimTime) {
        self.messages += batch.len();
        self.bytes += u64::from(batch.bytes());
        if self.enqueued.back() <= Some(&enqueued) {
            return self.enqueued.push_back(enqueued);
        }
        let index = self.enqueued.partition_point(|&it| it < enqueued);
        self.enqueued.insert(index, enqueued);
    }

    fn remove(&mut self, batch: &Batch, enqueued: SimTime) {
        self.messages -= batch.len();
        self.bytes -= u64::from(batch.bytes());
        if self.oldest() == enqueued {
            self.enqueued.pop_front();
        } else {
            let index = self.enqueued.partition_point(|&it| it < enqueued);
            self.enqueued.remove(index);
        }
    }
}

/// All batches that are built and not yet completed. A stalled client can have a batch for each
/// message, so views read only their totals.
#[derive(Clone, Debug, Default)]
pub(crate) struct Batches {
    slots: Pool<Batch>,
    /// By toppar.
    totals: Vec<Totals>,
    /// The toppars that have a batch.
    active: IndexSet,
    /// By broker: the messages of its batches.
    messages: Vec<u64>,
}

impl Batches {
    /// An empty batch to fill, to be put back with [`Batches::put`].
    pub(crate) fn blank(&mut self) -> (BatchId, Batch) {
        let id = self.slots.acquire(Default::default);
        (id, std::mem::take(&mut self.slots[id]))
    }

    pub(super) fn prefetch(&self, id: BatchId) {
        self.slots.prefetch(id);
        self.slots.prefetch(id + 1);
    }

    /// Stores a filled batch in its slot.
    pub(crate) fn put(&mut self, id: BatchId, batch: Batch) {
        if let Some(first) = batch.messages.first() {
            grown(&mut self.totals, batch.toppar as usize).add(&batch, first.enqueued);
            *grown(&mut self.messages, batch.broker.into()) += batch.len();
            self.active.insert(batch.toppar);
        }
        self.slots[id] = batch;
    }

    /// Takes a batch out, leaving its slot reserved.
    pub fn take(&mut self, id: BatchId) -> Batch {
        let batch = &self.slots[id];
        if let Some(first) = batch.messages.first() {
            self.messages[usize::from(batch.broker)] -= batch.len();
            let totals = &mut self.totals[batch.toppar as usize];
            totals.remove(batch, first.enqueued);
            if totals.messages == 0 {
                self.active.remove(batch.toppar);
            }
        }
        std::mem::take(&mut self.slots[id])
    }

    /// Frees a completed batch's slot, keeping its buffers for reuse.
    pub fn close(&mut self, id: BatchId, mut batch: Batch) {
        batch.messages.clear();
        if batch.messages.capacity() > KEPT_MESSAGES_MAX {
            batch.messages.grow(KEPT_MESSAGES_MAX);
        }
        batch.runs.clear();
        self.slots[id] = batch;
        self.slots.release(id);
    }

    pub(super) fn messages(&self) -> u64 {
        self.messages.iter().sum()
    }

    pub(super) fn messages_for(&self, broker: BrokerIndex) -> u64 {
        self.messages.get(broker.index()).copied().unwrap_or(0)
    }

    /// The index and totals of each toppar that has a batch.
    pub(super) fn totals(&self) -> impl Iterator<Item = (usize, &Totals)> {
        let toppars = self.active.iter().map(|it| it as usize);
        toppars.map(|it| (it, &self.totals[it]))
    }

    /// The batches in occupied slots.
    pub(crate) fn in_use(&self) -> impl Iterator<Item = &Batch> {
        self.slots.iter().map(|(_, batch)| batch)
    }
}

/// An element of a list, which is first extended to reach it.
fn grown<T: Default>(list: &mut Vec<T>, index: usize) -> &mut T {
    if list.len() <= index {
        list.resize_with(index + 1, T::default);
    }
    &mut list[index]
}

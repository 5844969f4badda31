//! Read-only views of a producer's unacknowledged records, in total and by partition, and of a
//! restart that waits for them.

use crate::sim::fact::BlockedOn;
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ThreadState;

use super::{ProducerView, QueueView};

impl ProducerView {
    /// The cause and start time of the longest wait among the application's threads.
    pub(crate) fn longest_wait(&self) -> Option<(BlockedOn, SimTime)> {
        let waits = self.threads.iter().filter_map(|thread| match thread.state {
            ThreadState::Blocked { on, since } => Some((on, since)),
            _ => None,
        });
        waits.min_by_key(|(_, since)| *since)
    }

    /// The age of the oldest record without an outcome.
    pub(crate) fn oldest_age(&self) -> Option<SimSpan> {
        self.queue
            .map_or(self.buffer.oldest_batch_age, |queue| queue.oldest_age)
    }

    /// The share in use of the buffer or queue, and the setting that limits it.
    pub(crate) fn fill(&self) -> (f64, &'static str) {
        let total = self.buffer.total_bytes;
        let used = total.saturating_sub(self.buffer.available_bytes) as f64 / total.max(1) as f64;
        self.queue
            .as_ref()
            .map_or((used, "buffer.memory"), QueueView::fill)
    }
}

impl QueueView {
    /// The share in use of the limit that the queue is closest to, and that limit's name.
    pub(crate) fn fill(&self) -> (f64, &'static str) {
        let by_count = self
            .messages_max
            .map_or(0.0, |it| self.messages as f64 / f64::from(it));
        let by_bytes = self.value_bytes as f64 / self.value_bytes_max.max(1) as f64;
        if by_bytes <= by_count {
            (by_count, "queue.buffering.max.messages")
        } else {
            (by_bytes, "queue.buffering.max.kbytes")
        }
    }
}

/// Batches that producers hold for a partition, queued or in flight.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Queued {
    pub(crate) batches: u32,
    pub(crate) bytes: u64,
}

impl Queued {
    pub(crate) const fn one_batch(bytes: u64) -> Self {
        Self { batches: 1, bytes }
    }

    pub(crate) const fn add(&mut self, other: Self) {
        self.batches += other.batches;
        self.bytes += other.bytes;
    }
}

/// One client's queue for one partition. Counts are batches for Java, messages for librdkafka.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PartitionQueue {
    pub(crate) partition: PartitionIndex,
    /// According to the controller; the client may not know it yet.
    pub(crate) leader: Option<BrokerIndex>,
    pub(crate) open: u64,
    pub(crate) ready: u64,
    pub(crate) retrying: u64,
    pub(crate) in_flight: u64,
    /// The part of `buffer.memory`, or of the limit of librdkafka's queue, from 0 to 1.
    pub(crate) share: f64,
    /// When its oldest record was sent; `NEVER` if it is empty.
    pub(crate) oldest: SimTime,
    /// Records that were ever sent to the partition.
    pub(crate) records_sent: u64,
}

impl PartitionQueue {
    pub(crate) const fn empty(partition: PartitionIndex, records_sent: u64) -> Self {
        Self {
            partition,
            leader: None,
            open: 0,
            ready: 0,
            retrying: 0,
            in_flight: 0,
            share: 0.0,
            oldest: SimTime::NEVER,
            records_sent,
        }
    }

    /// The counts from the tail of the queue to its head.
    pub(crate) const fn counts(&self) -> [u64; 4] {
        [self.open, self.ready, self.retrying, self.in_flight]
    }

    pub(crate) fn len(&self) -> u64 {
        self.counts().iter().sum()
    }
}

/// A client that is closing, so that one with new settings can start.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Restart {
    /// In a deploy: when the old process is killed.
    pub(crate) kill_at: Option<SimTime>,
}

//! Read-only views of librdkafka's queue, partitions and transaction, for screens and reports.

use crate::sim::ids::{PartitionIndex, TopicIndex};
use crate::sim::producer::rdkafka::Rdkafka;
use crate::sim::producer::rdkafka::toppar::{Message, Toppar};
use crate::sim::time::SimTime;
use crate::sim::view::queues::{PartitionQueue, Queued};
use crate::sim::view::{QueueView, TransactionalClientView};

impl Rdkafka {
    /// A topic's partition count in the client's metadata; 0 if it has none.
    pub(crate) fn known_partitions(&self, topic: TopicIndex) -> usize {
        let topic = self.topics.get(topic.index());
        topic.map_or(0, |topic| topic.toppars.len())
    }

    /// The number of undelivered messages that were enqueued at `time` or earlier.
    pub(crate) fn records_waiting_since(&self, time: SimTime) -> u64 {
        let is_old = |message: &Message| message.enqueued <= time;
        let mut records = 0;
        for topic in self.topics.values() {
            records += topic.unassigned.partition_point(|it| is_old(&it.message));
        }
        for toppar in self.active_toppars() {
            records += toppar.returned.partition_point(|it| is_old(&it.message));
            records += toppar.fresh.partition_point(is_old);
        }
        for batch in self.batches.in_use() {
            records += batch.messages.partition_point(is_old);
        }
        records as u64
    }

    /// The queue and what is in it.
    pub(crate) fn queue_view(&self, now: SimTime) -> QueueView {
        let limits = &self.settings.queue;
        let mut view = QueueView {
            messages: self.queue.messages,
            messages_max: limits.messages_max,
            value_bytes: self.queue.value_bytes,
            value_bytes_max: limits.value_bytes_max,
            reported: self.reports.waiting.messages(),
            reports: self.reports.waiting.operations(),
            full: self.statistics.queue_full,
            ..QueueView::default()
        };
        let oldest_message = |toppar: &Toppar| toppar.head().map(|(head, _)| head.enqueued);
        for toppar in self.active_toppars() {
            view.retrying += toppar.returned.len() as u64;
            view.waiting += toppar.fresh.len() as u64;
        }
        view.in_flight = self.batches.messages();
        for topic in self.topics.values() {
            view.unassigned += topic.unassigned.len() as u64;
        }
        let waiting = self.active_toppars().filter_map(oldest_message);
        let on_wire = self.batches.totals().map(|(_, totals)| totals.oldest());
        let oldest = waiting.chain(on_wire).chain(self.oldest_unassigned()).min();
        view.oldest_age = oldest.map(|enqueued| now.since(enqueued));
        view
    }

    /// Each partition's queue, with its share of the nearer limit: messages or bytes.
    pub(crate) fn partition_queues(&self) -> Vec<PartitionQueue> {
        let limits = &self.settings.queue;
        let by_count = limits.messages_max.map_or(0.0, |max| 1.0 / f64::from(max));
        let mean_bytes = self.queue.value_bytes as f64 / self.queue.messages.max(1) as f64;
        let share_of_one = by_count.max(mean_bytes / limits.value_bytes_max as f64);
        let queue = |toppar: &Toppar| PartitionQueue {
            ready: toppar.fresh.len() as u64,
            retrying: toppar.returned.len() as u64,
            oldest: toppar.head().map_or(SimTime::NEVER, |it| it.0.enqueued),
            ..PartitionQueue::empty(toppar.partition, toppar.next_ordinal)
        };
        let mut queues: Vec<_> = self.toppars.iter().map(queue).collect();
        for (toppar, totals) in self.batches.totals() {
            let queue = &mut queues[toppar];
            queue.in_flight = totals.messages;
            queue.oldest = queue.oldest.min(totals.oldest());
        }
        for queue in &mut queues {
            queue.share = queue.len() as f64 * share_of_one;
        }
        queues
    }

    /// Visits the partitions with a message from before `time` that is queued or in flight.
    pub(crate) fn for_each_overdue(&self, time: SimTime, mut visit: impl FnMut(PartitionIndex)) {
        for toppar in self.active_toppars() {
            if toppar.head().is_some_and(|(head, _)| head.enqueued < time) {
                visit(toppar.partition);
            }
        }
        for (toppar, totals) in self.batches.totals() {
            if totals.oldest() < time {
                visit(self.toppars[toppar].partition);
            }
        }
    }

    /// Producer id and epoch, once assigned.
    pub(crate) fn producer_id(&self) -> Option<(i64, i16)> {
        self.producer_ids.current()
    }

    /// A snapshot of the client's transaction state.
    pub(crate) fn transaction_view(&self) -> Option<TransactionalClientView> {
        let own = self.transactions.as_ref()?;
        Some(own.view(self.me))
    }

    /// The messages that are queued, in flight or in a delivery report that was not polled.
    pub(crate) fn records_pending(&self) -> u64 {
        let unassigned = self.topics.values().iter().map(|it| it.unassigned.len());
        let queued = self
            .active_toppars()
            .map(|it| it.returned.len() + it.fresh.len());
        unassigned.chain(queued).sum::<usize>() as u64
            + self.batches.messages()
            + self.reports.waiting.messages()
    }

    /// Topics that the client has metadata for.
    pub(crate) fn topics_known(&self) -> u32 {
        let known = super::partitioning::TopicState::Known;
        self.topics
            .values()
            .iter()
            .filter(|topic| topic.metadata_state == known)
            .count() as u32
    }

    /// Visits each partition's batches. Its queued messages count as one batch.
    pub(crate) fn for_each_queued(&self, mut add: impl FnMut(PartitionIndex, Queued)) {
        for toppar in self.active_toppars().filter(|it| it.queued.messages > 0) {
            add(toppar.partition, Queued::one_batch(toppar.queued.bytes));
        }
        for (toppar, totals) in self.batches.totals() {
            let queued = Queued {
                batches: totals.batches(),
                bytes: totals.bytes,
            };
            add(self.toppars[toppar].partition, queued);
        }
    }
}

#[cfg(test)]
mod tests;

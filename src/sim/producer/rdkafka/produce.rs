//! librdkafka's `rd_kafka_produce()`: checks a message and the queue's limits, and enqueues it.
//!
//! Source: `rd_kafka_msg_new0`, `rd_kafka_msg_partitioner`, `rd_kafka_curr_msgs_add`.

use std::sync::Arc;

use crate::kafka::rdkafka_error::RdkafkaError;
use crate::kafka::size::key_bytes;
use crate::sim::fact::Exception;
use crate::sim::ids::{PartitionIndex, TopicIndex};
use crate::sim::producer::api::{Closing, OnFull, Route, SendCall, Sent};
use crate::sim::producer::rdkafka::partitioning::{TopicState, TrackedContent, Unassigned};
use crate::sim::producer::rdkafka::toppar::{Message, Signal};
use crate::sim::producer::rdkafka::{QueueCount, Rdkafka, Wakeup, exception};
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::tracking::records::{NotedValue, Room};

/// The worst-case bytes of a v2 record besides key, value and headers
/// (`RD_KAFKAP_MESSAGE_V2_MAX_OVERHEAD`).
pub(crate) const RECORD_OVERHEAD_MAX: u64 = 36;
/// Marks a queue index as a topic's unassigned queue rather than a toppar.
const UNASSIGNED: u32 = 1 << 31;

impl Rdkafka {
    /// Enqueues a message, or refuses it. The checks are in librdkafka's order.
    pub(super) fn produce(&mut self, ctx: &mut Context<'_>, call: &SendCall) -> Sent {
        let message = Message {
            enqueued: ctx.now,
            called: call.first_called,
            key: key_bytes(call.payload, call.value),
            value: call.value,
        };
        if let Some(fatal) = &self.fatal {
            let text = format!(
                "Producing not allowed since a previous fatal error was raised: {}",
                fatal.text
            );
            return Sent::Failed(Exception::shared(RdkafkaError::Fatal, text));
        }
        if self.closing != Closing::No {
            return Sent::Failed(exception(RdkafkaError::State));
        }
        if let Some(state) = self.transaction_state().filter(|state| !state.takes()) {
            let text = format!(
                "Producing not allowed in transactional state {}",
                state.name()
            );
            return Sent::Failed(Exception::shared(RdkafkaError::State, text));
        }
        if !self.takes_size(&message) {
            return Sent::Failed(exception(RdkafkaError::MsgSizeTooLarge));
        }
        if !self.queue.takes(message.value, &self.settings) {
            if call.on_full == OnFull::Wait {
                return Sent::WaitsForSpace;
            }
            self.statistics.queue_full += 1;
            return Sent::Failed(exception(RdkafkaError::QueueFull));
        }
        let topic = &mut self.topics[call.topic.index()];
        if topic.first_used.is_none() {
            topic.first_used = Some(ctx.now);
            topic.since = ctx.now;
            self.restart_leader_query(ctx.now);
        }
        match self.topics[call.topic.index()].metadata_state {
            TopicState::Unknown => {}
            TopicState::Missing => return Sent::Failed(exception(RdkafkaError::UnknownTopic)),
            TopicState::Unauthorized => {
                return Sent::Failed(exception(RdkafkaError::TopicAuthorizationFailed));
            }
            TopicState::Known => {
                let number = self.number_of(call.topic, call.route, ctx.now);
                let toppars = &self.topics[call.topic.index()].toppars;
                let Some(&toppar_index) = toppars.get(number as usize) else {
                    return Sent::Failed(exception(RdkafkaError::UnknownPartition));
                };
                self.enqueue(toppar_index, message);
                self.counts.sent += 1;
                return Sent::Appended(toppar_index);
            }
        }
        self.queue.add(message.value);
        self.topics[call.topic.index()]
            .unassigned
            .push_back(Unassigned {
                message,
                route: call.route,
                noted: None,
            });
        self.counts.sent += 1;
        Sent::Appended(UNASSIGNED | u32::from(call.topic.0))
    }

    /// Whether a message fits `message.max.bytes`.
    pub(super) fn takes_size(&self, message: &Message) -> bool {
        message.bytes() + RECORD_OVERHEAD_MAX <= u64::from(self.settings.message_max_bytes)
    }

    /// Whether the queue has space for a value of this size.
    #[inline]
    pub(super) fn has_space(&self, value: u32) -> bool {
        self.queue.takes(value, &self.settings)
    }

    /// Enqueues an accepted message on a partition. Returns whether its thread is woken.
    #[inline]
    pub(super) fn enqueue(&mut self, toppar_index: u32, message: Message) -> Signal {
        self.queue.add(message.value);
        self.push(toppar_index, message)
    }

    fn push(&mut self, toppar_index: u32, message: Message) -> Signal {
        self.join_transaction(toppar_index, message.enqueued);
        if !self.toppars[toppar_index as usize].is_active {
            self.activate(toppar_index);
        }
        let toppar = &mut self.toppars[toppar_index as usize];
        let signal = toppar.push(message);
        if signal == Signal::On
            && let Some(broker) = toppar.thread
        {
            self.wake_thread(broker, message.enqueued);
        }
        signal
    }

    /// Adds a message's partition to the current transaction.
    #[inline]
    fn join_transaction(&mut self, toppar_index: u32, now: SimTime) {
        let Some(own) = &mut self.transactions else {
            return;
        };
        let at = now + SimSpan::from_millis(1);
        if own.join(toppar_index, at) {
            self.wake_by(at);
        }
    }

    /// Partitions a newly known topic's unassigned messages, in order. New partitions have no
    /// thread yet, so the sticky choice does not hold.
    pub(super) fn assign(&mut self, ctx: &mut Context<'_>, topic: TopicIndex) {
        let unassigned = std::mem::take(&mut self.topics[topic.index()].unassigned);
        let first = self.topics[topic.index()].unassigned_gone;
        self.topics[topic.index()].unassigned_gone += unassigned.len() as u64;
        let mut nowhere = Vec::new();
        for (serial, waiting) in (first..).zip(unassigned) {
            let Unassigned {
                message,
                route,
                noted,
            } = waiting;
            let number = self.number_of(topic, route, ctx.now);
            let toppars = &self.topics[topic.index()].toppars;
            let Some(&toppar_index) = toppars.get(number as usize) else {
                self.reports
                    .move_ticket((UNASSIGNED | u32::from(topic.0), serial), None);
                nowhere.push(message);
                continue;
            };
            let to = (
                toppar_index,
                self.toppars[toppar_index as usize].next_ordinal,
            );
            self.reports
                .move_ticket((UNASSIGNED | u32::from(topic.0), serial), Some(to));
            if let Some(noted) = noted {
                let at = (self.toppars[toppar_index as usize].partition, to.1);
                let key = noted.key.as_deref();
                let taken = message.enqueued;
                let _full = ctx.records.note(self.me, (at, taken), key, noted.value);
            }
            self.push(toppar_index, message);
        }
        self.fail_unassigned(
            ctx,
            topic,
            &nowhere,
            exception(RdkafkaError::UnknownPartition),
        );
    }

    /// The queue index and ordinal of the message just added to this queue.
    pub(super) fn position_of_last(&self, toppar_index: u32) -> (u32, u64) {
        if toppar_index & UNASSIGNED == 0 {
            return (
                toppar_index,
                self.toppars[toppar_index as usize].next_ordinal - 1,
            );
        }
        let topic = &self.topics[(toppar_index & !UNASSIGNED) as usize];
        let serial = topic.unassigned_gone + topic.unassigned.len() as u64 - 1;
        (toppar_index, serial)
    }

    /// Logs the key and value of the message just added to this queue: now, or once it has a
    /// partition.
    pub(super) fn note_last(
        &mut self,
        ctx: &mut Context<'_>,
        toppar_index: u32,
        key: Option<&[u8]>,
        value: NotedValue,
    ) -> Room {
        if toppar_index & UNASSIGNED == 0 {
            let toppar = &self.toppars[toppar_index as usize];
            let at = (toppar.partition, toppar.next_ordinal - 1);
            return ctx.records.note(self.me, (at, ctx.now), key, value);
        }
        let topic = &mut self.topics[(toppar_index & !UNASSIGNED) as usize];
        if let Some(last) = topic.unassigned.back_mut() {
            let key = key.map(Box::from);
            last.noted = Some(Box::new(TrackedContent { key, value }));
        }
        Room::Left
    }

    /// Fails a topic's oldest `count` unassigned messages, and closes their tickets.
    pub(super) fn expire_unassigned(
        &mut self,
        ctx: &mut Context<'_>,
        topic: TopicIndex,
        count: usize,
        exception: Arc<Exception>,
    ) {
        let known = &mut self.topics[topic.index()];
        let gone: Vec<Message> = known.unassigned.drain(..count).map(|u| u.message).collect();
        let first = known.unassigned_gone;
        known.unassigned_gone += gone.len() as u64;
        for serial in first..first + gone.len() as u64 {
            self.reports
                .move_ticket((UNASSIGNED | u32::from(topic.0), serial), None);
        }
        self.fail_unassigned(ctx, topic, &gone, exception);
    }

    /// The partition that a call would go to; none while it is undecided.
    pub(super) fn partition_of_call(&self, call: &SendCall) -> Option<PartitionIndex> {
        let toppars = &self.topics.get(call.topic.index())?.toppars;
        let number = match call.route {
            Route::Partition(number) => number,
            Route::Hash(hash) => hash % (toppars.len() as u32).max(1),
            Route::Sticky | Route::Drawn | Route::Custom(_) => return None,
        };
        let &toppar_index = toppars.get(number as usize)?;
        Some(self.toppars[toppar_index as usize].partition)
    }

    /// Frees messages' space in the producer queue, which may wake blocked `produce()` calls.
    pub(super) fn release_queue_space(&mut self, messages: u64, value_bytes: u64) {
        let before = self.queue;
        self.queue.messages -= messages;
        self.queue.value_bytes -= value_bytes;
        let (count_max, size_max) = self.queue_limits();
        let crosses = |before: u64, after: u64, max: u64| before >= max && after < max;
        if self.queue.messages == 0
            || crosses(before.messages, self.queue.messages, count_max)
            || crosses(before.value_bytes, self.queue.value_bytes, size_max)
        {
            self.notify(Wakeup::QueueSpace);
        }
        if self.queue.messages == 0 {
            self.notify(Wakeup::Completed);
        }
    }

    fn queue_limits(&self) -> (u64, u64) {
        let queue = &self.settings.queue;
        let count = queue.messages_max.map_or(u64::MAX, u64::from);
        (count, queue.value_bytes_max)
    }

    /// Queues a notification for the application, unless it repeats the last one.
    pub(super) fn notify(&mut self, wakeup: Wakeup) {
        if self.wakeups.last() != Some(&wakeup) {
            self.wakeups.push(wakeup);
        }
    }

    /// When the oldest unassigned message of any topic was enqueued.
    pub(super) fn oldest_unassigned(&self) -> Option<SimTime> {
        let first = |topic: &super::partitioning::Topic| {
            topic.unassigned.front().map(|first| first.message.enqueued)
        };
        self.topics.values().iter().filter_map(first).min()
    }
}

impl QueueCount {
    #[inline]
    fn takes(
        &self,
        value: u32,
        settings: &crate::kafka::settings::RdkafkaProducerSettings,
    ) -> bool {
        let queue = &settings.queue;
        let has_message_slot = queue
            .messages_max
            .is_none_or(|max| self.messages < u64::from(max));
        has_message_slot && self.value_bytes + u64::from(value) <= queue.value_bytes_max
    }

    #[inline]
    fn add(&mut self, value: u32) {
        self.messages += 1;
        self.value_bytes += u64::from(value);
    }
}

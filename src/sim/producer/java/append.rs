//! The Java producer's `send()` on the calling thread: waits for metadata, checks the size, picks a
//! partition, allocates buffer memory and appends.
//!
//! Source: `KafkaProducer.doSend`, `RecordAccumulator.append`. Interceptors and serializers take no
//! time here.

use std::sync::Arc;

use crate::kafka::exception::ExceptionClass;
use crate::kafka::message;
use crate::kafka::size::upper_bound_estimate;
use crate::kafka::transaction_message::IN_ERROR_STATE;
use crate::sim::fact::Exception;
use crate::sim::ids::{PartitionIndex, TopicIndex};
use crate::sim::producer::api::{Closing, Route, SendCall, Sent};
use crate::sim::producer::dialect::Dialect;
use crate::sim::producer::java::accumulator::{AppendResult, Urgency};
use crate::sim::producer::java::batch::BatchId;
use crate::sim::producer::java::buffer_pool::Allocation;
use crate::sim::producer::java::client::Client;
use crate::sim::producer::java::errors;
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};

impl Client {
    /// Calls `send()` or resumes a blocked call, and passes the result to any transaction.
    pub fn send(&mut self, ctx: &mut Context<'_>, call: &mut SendCall) -> Sent {
        let sent = self.send_record(ctx, call);
        if call.first_called < ctx.now
            && let Sent::Appended(batch) = sent
        {
            self.accumulator.backdate_last(batch, call.first_called);
        }
        if self.transaction.is_none() {
            return sent;
        }
        match sent {
            Sent::Appended(batch) => {
                let queue = self.accumulator.batches.get(batch).queue;
                match self.join_transaction(ctx, queue) {
                    Ok(()) => Sent::Appended(batch),
                    Err(thrown) => {
                        self.count_refusals(ctx.now, &thrown, 1);
                        self.note_thrown(&thrown);
                        Sent::TakenAndThrown(batch, thrown)
                    }
                }
            }
            Sent::Failed(exception) => {
                self.note_thrown(&exception);
                Sent::Failed(exception)
            }
            waits => waits,
        }
    }

    /// From 3.2, an `ApiException` of `send()` is an error of the transaction.
    pub(super) fn note_thrown(&mut self, thrown: &Arc<Exception>) {
        let is_api = thrown.class.is_java(ExceptionClass::Api);
        if is_api && self.settings.version.at_least(3, 2) {
            self.fail_transaction(thrown);
        }
    }

    fn send_record(&mut self, ctx: &mut Context<'_>, call: &mut SendCall) -> Sent {
        if self.closing != Closing::No {
            return self.fail(ctx, ExceptionClass::IllegalState, message::PRODUCER_CLOSED);
        }
        if self.fatal.is_some() && self.settings.version.checks_state_after_append() {
            return self.fail(ctx, ExceptionClass::Kafka, IN_ERROR_STATE);
        }
        let now_ms = ctx.now.as_millis();
        self.metadata.touch(call.topic, now_ms);
        let queues = match call.has_metadata {
            // A call that has had metadata does not check it again, even if it has been dropped.
            Some(_) => Some(self.metadata.topic(call.topic).queues.as_slice()),
            None => self.metadata.partitions(call.topic),
        };
        let count = queues.map_or(0, <[u32]>::len) as u32;
        let is_there = match call.route {
            Route::Partition(number) => number < count,
            Route::Hash(_) | Route::Sticky | Route::Drawn | Route::Custom(_) => count > 0,
        };
        if !is_there {
            // Its partition may have been deleted while it waited for memory.
            if let Some(unused) = call.memory.take() {
                self.pool.deallocate(unused);
                self.serve_waiters(ctx.now);
            }
            if self.metadata.has_error_for(call.topic, call.started) {
                return self.metadata_error(ctx, call);
            }
            if let Route::Partition(number) = call.route
                && self.rejects_missing_partition(call.topic, call.started)
            {
                let text = message::partition_out_of_range(number, count);
                return self.fail(ctx, ExceptionClass::Kafka, text);
            }
            return self.wait_for_metadata(call);
        }
        if call
            .has_metadata
            .replace(call.has_metadata.unwrap_or(ctx.now))
            .is_none()
            && ctx.now > call.started
        {
            let waited = ctx.now.since(call.started);
            self.metrics.metadata_wait(waited.as_nanos());
        }
        if let Some(too_large) = self.too_large(call.payload) {
            return self.fail(ctx, ExceptionClass::RecordTooLarge, too_large);
        }
        if let Some(manager) = &self.transaction
            && let Err((class, text)) = manager.check_before_append()
        {
            return self.fail(ctx, class, text);
        }
        self.append(ctx, call, count)
    }

    /// `max.block.ms` is over for a thread that waits for metadata.
    pub(crate) fn metadata_timed_out(
        &mut self,
        ctx: &mut Context<'_>,
        call: &SendCall,
    ) -> Arc<Exception> {
        let topic = &ctx.config.topics[call.topic.index()].name;
        let max_block_ms = self.settings.max_block_ms;
        let known = self.metadata.partitions(call.topic);
        let version = self.settings.version;
        let text = match (call.route, known) {
            _ if !version.waits_for_missing_partitions() => {
                message::metadata_not_updated(max_block_ms)
            }
            (Route::Partition(number), Some(queues)) if version.names_missing_partitions() => {
                message::partition_not_present(topic, number, queues.len() as u32, max_block_ms)
            }
            _ => message::topic_not_present(topic, max_block_ms),
        };
        self.metrics.send_failed(ctx.now.as_millis());
        Exception::shared(ExceptionClass::Timeout, text)
    }

    /// `max.block.ms` is over for a thread that waits for memory.
    pub(crate) fn memory_timed_out(
        &mut self,
        ctx: &mut Context<'_>,
        call: &SendCall,
    ) -> Arc<Exception> {
        let now_ms = ctx.now.as_millis();
        let waiter = self.pool.give_up(call.thread);
        if let Some(waiter) = waiter {
            let slept = ctx.now.since(waiter.recorded).as_nanos();
            self.metrics.pool_wait(slept, now_ms);
        }
        self.metrics.buffer_exhausted(now_ms);
        self.metrics.send_failed(now_ms);

        let pool = message::BufferExhausted {
            size_bytes: waiter.map_or(0, |waiter| waiter.size),
            max_block_ms: self.remaining_ms(call),
            total_bytes: self.pool.total_bytes(),
            // Kafka builds the message before it returns the waiter's partial allocation.
            available_bytes: self.pool.available_bytes()
                - waiter.map_or(0, |waiter| waiter.accumulated),
            poolable_bytes: self.pool.poolable_bytes(),
        };
        self.serve_waiters(ctx.now);
        errors::no_memory(&pool, self.settings.version)
    }

    /// Whether a call that has waited since `started` for a partition of a known topic throws.
    pub(in crate::sim::producer) fn rejects_missing_partition(
        &self,
        topic: TopicIndex,
        started: SimTime,
    ) -> bool {
        !self.settings.version.waits_for_missing_partitions()
            && self.metadata.partitions(topic).is_some()
            && self.metadata.last_success_ms >= Some(started.as_millis())
    }

    #[cold]
    fn metadata_error(&mut self, ctx: &Context<'_>, call: &SendCall) -> Sent {
        self.metrics.send_failed(ctx.now.as_millis());
        Sent::Failed(
            self.metadata
                .authentication_error
                .take()
                .unwrap_or_else(|| {
                    let text =
                        message::topic_not_authorized(&ctx.config.topics[call.topic.index()].name);
                    Exception::shared(ExceptionClass::TopicAuthorization, text)
                }),
        )
    }

    fn wait_for_metadata(&mut self, call: &SendCall) -> Sent {
        self.metadata.request_topic(call.topic);
        self.sleep.wake_by(SimTime::ZERO);
        let max_block = SimSpan::from_millis(self.settings.max_block_ms);
        Sent::WaitsForMetadata(call.started + max_block)
    }

    /// What is left of `max.block.ms` after the metadata wait.
    fn remaining_ms(&self, call: &SendCall) -> u64 {
        let has_metadata = call.has_metadata.unwrap_or(call.started);
        let waited = has_metadata
            .as_millis()
            .saturating_sub(call.started.as_millis());
        self.settings.max_block_ms.saturating_sub(waited)
    }

    fn too_large(&self, payload: u32) -> Option<String> {
        let size = u64::from(upper_bound_estimate(payload));
        let max_request_size = u64::from(self.settings.max_request_size);
        if size > max_request_size && !self.settings.version.at_least(2, 5) {
            Some(message::larger_than_maximum_before_2_5(size))
        } else if size > max_request_size {
            Some(message::larger_than_max_request_size(
                size,
                max_request_size,
            ))
        } else if size > self.settings.buffer_memory {
            Some(message::larger_than_buffer_memory(size))
        } else {
            None
        }
    }

    fn append(&mut self, ctx: &mut Context<'_>, call: &mut SendCall, count: u32) -> Sent {
        let size = self
            .settings
            .batch_size
            .max(upper_bound_estimate(call.payload));
        let mut has_left_batch = false;
        loop {
            let queue = self.choose(ctx, call, count);
            if self.moves_on(call, queue) {
                continue;
            }
            if let Some(bytes) = self.accumulator.try_append(queue, call.payload, ctx.now) {
                if let Some(unused) = call.memory.take() {
                    self.pool.deallocate(unused);
                    self.serve_waiters(ctx.now);
                }
                self.counts.sent += 1;
                self.note_stickiness(call, queue, bytes);
                self.wake_if_full(queue, ctx.now);
                return self.appended(queue);
            }
            if self.repeats_partitioner(call) {
                has_left_batch |= !self.accumulator.queues[queue as usize].deque.is_empty();
                continue;
            }
            if call.memory.is_none() {
                match self.pool.allocate(call.thread, u64::from(size), ctx.now) {
                    Allocation::Granted => {
                        call.memory = Some(u64::from(size));
                        self.serve_waiters(ctx.now);
                    }
                    Allocation::Waiting => {
                        if self.ready_check_skipped_at == ctx.now {
                            // The skipped sender wake-up would have found this thread waiting.
                            self.sleep.wake_by(ctx.now);
                        }
                        let remaining = SimSpan::from_millis(self.remaining_ms(call));
                        let since = call.has_metadata.unwrap_or(ctx.now).max(ctx.now);
                        return Sent::WaitsForMemory(size, since + remaining);
                    }
                    Allocation::Impossible => {
                        let total = self.pool.total_bytes();
                        let text = message::hard_limit_on_memory(u64::from(size), total);
                        return Sent::Failed(Exception::shared(
                            ExceptionClass::IllegalArgument,
                            text,
                        ));
                    }
                }
                // Retry the append before opening a batch, as Kafka does after allocating.
                continue;
            }
            call.memory = None;
            let bytes = self
                .accumulator
                .open_batch(queue, size, call.payload, ctx.now);
            self.counts.sent += 1;
            self.note_stickiness(call, queue, bytes);
            if has_left_batch {
                // The batch that the record did not fit into is full, so the sender has work.
                self.sleep.wake_by(ctx.now);
            }
            self.wake_for_new_batch(queue, ctx.now);
            return self.appended(queue);
        }
    }

    /// Opens the next batch of a partition for a record whose partition is decided, if there is
    /// memory for it now and no thread is to be woken.
    pub(crate) fn open_at_once(&mut self, queue: u32, payload: u32, now: SimTime) -> AppendResult {
        let size = self.settings.batch_size.max(upper_bound_estimate(payload));
        if self.pool.is_exhausted() || !self.pool.allocate_at_once(u64::from(size)) {
            return AppendResult::None;
        }
        self.accumulator.close_open(queue);
        self.accumulator.open_batch(queue, size, payload, now);
        self.wake_for_new_batch(queue, now);
        AppendResult::Appended
    }

    fn appended(&self, queue: u32) -> Sent {
        // The record is in the queue's last batch, open or just filled.
        let queue = &self.accumulator.queues[queue as usize];
        Sent::Appended(queue.deque.back().copied().unwrap_or(BatchId::MAX))
    }

    fn wake_if_full(&mut self, queue: u32, now: SimTime) {
        if self.accumulator.is_last_batch_full(queue) {
            self.sleep.wake_by(now);
        }
    }

    /// Wakes the sender for a new batch. If it would only note when the linger ends, that is done
    /// here and the wake-up is skipped.
    fn wake_for_new_batch(&mut self, queue: u32, now: SimTime) {
        let deadline = now
            .as_millis()
            .saturating_add(self.settings.delivery_timeout_ms);
        self.expiry_not_before_ms = self.expiry_not_before_ms.min(deadline);
        let state = &self.accumulator.queues[queue as usize];
        let lingers = self.urgency() == Urgency::None
            && self.settings.linger_ms > 0
            && state.deque.len() == 1
            && self.accumulator.front(queue).leader.is_some()
            && !self.weighs_partitions()
            && !self.sleep.is_due(now);
        if lingers {
            let linger_ms = self.settings.linger_ms;
            self.sleep
                .wake_by_ms(now.as_millis().saturating_add(linger_ms));
            self.sleep.begin(now);
            self.ready_check_skipped_at = now;
        } else {
            self.sleep.wake_by(now);
        }
    }

    fn fail(&mut self, ctx: &Context<'_>, class: ExceptionClass, text: impl Into<String>) -> Sent {
        if class.is_a(ExceptionClass::Kafka) {
            self.metrics.send_failed(ctx.now.as_millis());
        }
        Sent::Failed(Exception::shared(class, text))
    }

    /// The partition that a call would go to, for facts; none while it is undecided.
    pub(crate) fn partition_of(&self, call: &SendCall) -> Option<PartitionIndex> {
        let queues = self.metadata.partitions(call.topic)?;
        let number = match (call.chosen, call.route) {
            (Some(number), _) | (None, Route::Partition(number)) => number,
            (None, Route::Hash(hash)) => hash % (queues.len() as u32).max(1),
            (None, Route::Sticky | Route::Drawn | Route::Custom(_)) => return None,
        };
        let queue_index = *queues.get(number as usize)?;
        Some(self.accumulator.queues[queue_index as usize].partition)
    }
}

//! Batch failure in the Java producer: `delivery.timeout.ms`, non-retriable errors and aborts.
//!
//! Source: `Sender.getExpiredInflightBatches`, `RecordAccumulator.expiredBatches`,
//! `Sender.failBatch`. A request is never cancelled, so an expired batch may still be in the log.

use std::sync::Arc;

use crate::kafka::exception::ExceptionClass;
use crate::kafka::message;
use crate::sim::fact::latency::RecordState;
use crate::sim::fact::{Exception, Fact, Flow};
use crate::sim::producer::java::batch::{Batch, BatchId, Origin, Stage};
use crate::sim::producer::java::client::{Client, Wakeup};
use crate::sim::runtime::context::Context;
use crate::sim::time::SimTime;
use crate::sim::trace::TraceStep;

impl Client {
    /// Fails batches older than `delivery.timeout.ms`, queued or in flight.
    pub(super) fn expire(&mut self, ctx: &mut Context<'_>) {
        if self.expiry_not_before_ms <= ctx.now.as_millis() {
            self.expire_now(ctx);
        }
    }

    #[cold]
    fn expire_now(&mut self, ctx: &mut Context<'_>) {
        let now_ms = ctx.now.as_millis();
        self.accumulator.settle_all();
        let timeout_ms = self.settings.delivery_timeout_ms;
        let is_old = |batch: &Batch| batch.age_ms(now_ms) >= timeout_ms;
        let expired: Vec<_> = self
            .waiting_batches(is_old)
            .filter(|&id| is_old(self.accumulator.batches.get(id)))
            .collect();
        for id in expired {
            self.expire_batch(ctx, id);
        }
        self.refresh_expiry();
    }

    /// Recomputes the next expiry time. Between calls it is only a lower bound, so call this before
    /// sleeping until then. Kafka recomputes `RecordAccumulator.nextExpiryTimeMs` on every pass.
    #[inline]
    pub(super) fn refresh_expiry(&mut self) {
        let created = self
            .waiting_batches(|_| false)
            .map(|id| self.accumulator.batches.get(id).created_ms());
        let oldest = created.min().unwrap_or(u64::MAX);
        self.expiry_not_before_ms = oldest.saturating_add(self.settings.delivery_timeout_ms);
    }

    /// Batches that can expire, queue by queue: those in flight, then those that wait. Batches that
    /// were never sent come last and by age, so a queue ends at the first of them that is not old.
    fn waiting_batches(&self, is_old: impl Fn(&Batch) -> bool) -> impl Iterator<Item = BatchId> {
        self.accumulator
            .active()
            .iter()
            .flat_map(move |queue_index| {
                let queue = &self.accumulator.queues[queue_index as usize];
                let on_wire = queue
                    .unfinished
                    .iter()
                    .filter(|&&id| self.accumulator.batches.get(id).stage == Stage::InFlight);
                let last = queue.deque.iter().position(|&id| {
                    let batch = self.accumulator.batches.get(id);
                    batch.attempts == 0 && batch.origin == Origin::Appended && !is_old(batch)
                });
                let queued = queue
                    .deque
                    .iter()
                    .take(last.map_or(usize::MAX, |it| it + 1));
                on_wire.chain(queued).copied()
            })
    }

    fn expire_batch(&mut self, ctx: &mut Context<'_>, id: BatchId) {
        let now_ms = ctx.now.as_millis();
        let batch = self.accumulator.batches.get(id).clone();
        if batch.attempts > 0 && batch.base_sequence >= 0 {
            self.idempotence.leave_unresolved(&mut self.accumulator, id);
        }
        let queue = &self.accumulator.queues[batch.queue as usize];
        let name = format!(
            "{}-{}",
            ctx.config.topics[queue.topic.index()].name,
            queue.number
        );
        let version = self.settings.version;
        let text = message::expiring(version, batch.records, &name, batch.age_ms(now_ms));
        self.fail_batch(ctx, id, Exception::shared(ExceptionClass::Timeout, text));
        self.release_failed(id, ctx.now);
    }

    /// Releases a batch that expired or was aborted. A request is not cancelled, so a batch in
    /// flight keeps its slot, and in newer clients its memory, until the response.
    pub(super) fn release_failed(&mut self, id: BatchId, now: SimTime) {
        let batch = self.accumulator.batches.get_mut(id);
        if batch.stage != Stage::InFlight {
            return self.release(id, now);
        }
        batch.stage = Stage::ExpiredInFlight;
        self.accumulator.expired_in_flight.insert(id);
        if !self.settings.version.keeps_memory_of_expired_requests() {
            self.free_memory(id, now);
        }
    }

    /// A batch fails for good: its records' callbacks run.
    pub(super) fn fail_batch(
        &mut self,
        ctx: &mut Context<'_>,
        id: BatchId,
        exception: Arc<Exception>,
    ) {
        let batch = self.accumulator.batches.get(id);
        let records = batch.records;
        let queue = batch.queue;
        let topic = self.accumulator.queues[queue as usize].topic.index();
        self.metrics
            .batch_failed(topic, records, ctx.now.as_millis());
        self.fail_transaction(&exception);
        self.report_failure(ctx, id, exception);
    }

    /// Runs the callbacks of a batch's records with `exception`.
    pub(super) fn report_failure(
        &mut self,
        ctx: &mut Context<'_>,
        id: BatchId,
        exception: Arc<Exception>,
    ) {
        let batch = self.accumulator.batches.get(id).clone();
        let partition = self.accumulator.queues[batch.queue as usize].partition;
        self.counts.failed += u64::from(batch.records);
        self.time_records(ctx, id, RecordState::Failed);
        self.time
            .run_callbacks(ctx.now, partition.name().topic, batch.records);
        let producer = self.me;
        let records = batch.records;
        let first_ordinal = batch.first_ordinal;
        ctx.flow(
            self.rank,
            Flow::Failed {
                producer,
                partition,
                first_ordinal,
                records,
            },
        );
        let error = exception.class;
        let step = TraceStep::Failed { error };
        ctx.trace_now(producer, partition, first_ordinal, records, step);
        ctx.fact(
            self.rank,
            Fact::BatchFailed {
                producer,
                partition,
                records,
                exception,
            },
        );
        let payload = batch.payload_max;
        self.wakeups.push(Wakeup::Failed {
            queue: batch.queue,
            records,
            payload,
            first_ordinal,
        });
        self.accumulator.finish(id);
        self.notify_completed();
    }

    /// Frees the memory and slot of a completed batch that no request refers to.
    #[inline]
    pub(super) fn release(&mut self, id: BatchId, now: SimTime) {
        self.free_memory(id, now);
        self.accumulator.batches.close(id);
    }

    /// Fails incomplete batches without counting them in `record-error-total`.
    pub(super) fn abort_batches(
        &mut self,
        ctx: &mut Context<'_>,
        error: &Arc<Exception>,
        which: Abort,
    ) {
        if self.accumulator.is_empty() {
            return;
        }
        self.accumulator.settle_all();
        let queues = self.accumulator.queues.iter();
        let batches = queues.flat_map(|queue| queue.unfinished.iter().chain(&queue.deque));
        for id in batches.copied().collect::<Vec<_>>() {
            let batch = self.accumulator.batches.get(id);
            let is_spared = which == Abort::Undrained && batch.base_sequence >= 0;
            // A retried batch is in both lists.
            if is_spared || matches!(batch.stage, Stage::Free | Stage::ExpiredInFlight) {
                continue;
            }
            self.report_failure(ctx, id, Arc::clone(error));
            self.release_failed(id, ctx.now);
        }
    }
}

/// Which batches are aborted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Abort {
    /// Those without a sequence number (`RecordAccumulator.abortUndrainedBatches`).
    Undrained,
    /// All (`RecordAccumulator.abortBatches`).
    All,
}

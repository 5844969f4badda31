//! The model of the Java `KafkaProducer`: its modules, and the `Dialect` implementation through
//! which the application calls it.

pub(super) mod accumulator;
pub(super) mod append;
pub(super) mod batch;
pub(super) mod buffer_pool;
mod callbacks;
mod choice;
pub(super) mod client;
mod close;
mod drain;
mod errors;
mod expiry;
pub(super) mod idempotence;
mod log_events;
mod login;
mod metadata;
mod metadata_updater;
mod metrics;
mod network;
mod partitioner;
mod prefetch;
mod responses;
mod retry_backoff;
mod round_robin;
mod sender;
pub(super) mod sleep;
mod split;
mod sticky_by_batch;
pub(super) mod transaction;

use std::sync::Arc;

use crate::kafka::exception::ExceptionClass;
use crate::kafka::hash::{murmur2, to_positive};
use crate::kafka::metric_name::ProducerMetric;
use crate::kafka::settings::{Acks, CompressionType};
use crate::kafka::transaction_message::AwaitedOperation;
use crate::sim::LongQueue;
use crate::sim::config::Call;
use crate::sim::fact::latency::RecordLatency;
use crate::sim::fact::{BlockedOn, Disconnect, Exception, Flow};
use crate::sim::ids::PartitionIndex;
use crate::sim::producer::api::{Closing, Counts, Route, SendCall, Sent, Transacted};
use crate::sim::producer::application::{Application, Load, PendingRecord};
use crate::sim::producer::connections::Connections;
use crate::sim::producer::dialect::{Dialect, Receipt};
use crate::sim::producer::java::batch::Stage;
use crate::sim::producer::java::client::{Client, Wakeup};
use crate::sim::producer::send_times::Stopwatch;
use crate::sim::producer::thread_time::ThreadTime;
use crate::sim::protocol::request::RequestId;
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::trace::TraceStep;
use crate::sim::tracking::records::{NotedValue, Room};
use crate::sim::workload::HashedKey;

impl Client {
    /// The partition and ordinal of the record just appended to this batch.
    #[inline]
    fn position_of_last(&self, batch: u32) -> (PartitionIndex, u64) {
        let (records, _) = self.accumulator.size_of(batch);
        let state = self.accumulator.batches.get(batch);
        let partition = self.accumulator.queues[state.queue as usize].partition;
        let ordinal = state.first_ordinal + u64::from(records.saturating_sub(1));
        (partition, ordinal)
    }
}

impl Dialect for Client {
    const WAITS_BEFORE_A_RETRY: bool = false;
    const RUNS_CALLBACKS_IN_POLL: bool = false;

    fn may_come_right(exception: &Exception) -> bool {
        exception.class.is_java(ExceptionClass::Retriable)
    }

    fn takes_in_a_loop(load: &Load) -> bool {
        load.is_plain()
    }

    fn run_loop(
        application: &mut Application,
        ctx: &mut Context<'_>,
        client: &mut Self,
        thread_index: usize,
        limit: SimTime,
    ) {
        if client.fatal.is_some() {
            application.act(ctx, client, thread_index);
        } else {
            application.run_plain(ctx, client, thread_index, limit);
        }
    }

    #[inline]
    fn route(&self, key: Option<(&[u8], HashedKey)>) -> Route {
        self.route_of(key)
    }

    fn hash(&self, key: &[u8]) -> HashedKey {
        HashedKey {
            hash: to_positive(murmur2(key)),
            length: key.len() as u32,
        }
    }

    #[inline]
    fn send(&mut self, ctx: &mut Context<'_>, call: &mut SendCall) -> Sent {
        Self::send(self, ctx, call)
    }

    fn time_out(
        &mut self,
        ctx: &mut Context<'_>,
        on: BlockedOn,
        call: &SendCall,
    ) -> Arc<Exception> {
        let exception = match on {
            BlockedOn::Metadata { .. } => self.metadata_timed_out(ctx, call),
            _ => self.memory_timed_out(ctx, call),
        };
        self.note_thrown(&exception);
        exception
    }

    fn count_refusals(&mut self, now: SimTime, exception: &Exception, calls: u64) {
        if exception.class.is_java(ExceptionClass::Kafka) {
            let is_exhausted = exception.is_buffer_full();
            self.metrics
                .sends_failed(calls, is_exhausted, now.as_millis());
        }
    }

    fn transact(&mut self, ctx: &mut Context<'_>, call: &Call) -> Transacted {
        Self::transact(self, ctx, call)
    }

    fn transacted(&mut self, ctx: &Context<'_>) -> Option<Result<(), Arc<Exception>>> {
        Self::transacted(self, ctx)
    }

    fn transaction_timed_out(&mut self, operation: AwaitedOperation) -> Arc<Exception> {
        Self::transaction_timed_out(self, operation)
    }

    fn partition_of(&self, call: &SendCall) -> Option<PartitionIndex> {
        Self::partition_of(self, call)
    }

    #[inline]
    fn note(
        &mut self,
        ctx: &mut Context<'_>,
        batch: u32,
        key: Option<&[u8]>,
        value: NotedValue,
    ) -> Room {
        let at = self.position_of_last(batch);
        ctx.records.note(self.me, (at, ctx.now), key, value)
    }

    #[inline]
    fn identity(&self, batch: u32) -> Option<(PartitionIndex, u64)> {
        Some(self.position_of_last(batch))
    }

    fn receipt(&mut self, batch: u32) -> Receipt {
        (batch, self.accumulator.batches.get(batch).serial)
    }

    fn is_open(&self, (batch, serial): Receipt) -> bool {
        self.is_incomplete(batch, serial)
    }

    fn begin_flush(&mut self, now: SimTime) -> Option<u64> {
        let newest = self.accumulator.batches.newest();
        if self.is_flushed(newest) {
            return None;
        }
        self.flushes += 1;
        self.sleep.wake_by(now);
        Some(newest)
    }

    fn is_flushed(&self, upto: u64) -> bool {
        let batches = &self.accumulator.batches;
        if self.settings.version.flush_awaits_split_batches() {
            batches.are_complete_up_to(upto, |batch| batch.serial)
        } else {
            batches.are_complete_up_to(upto, |batch| batch.own_serial)
        }
    }

    fn end_flush(&mut self, took: SimSpan) {
        self.flushes -= 1;
        self.metrics.flushed(took.as_nanos());
    }

    fn close(&mut self, ctx: &mut Context<'_>) {
        Self::close(self, ctx);
    }

    fn close_forcefully(&mut self, ctx: &mut Context<'_>) {
        Self::close_forcefully(self, ctx);
    }

    #[inline]
    fn is_closed(&self) -> bool {
        self.closing == Closing::Done
    }

    /// Does nothing: the sender thread runs the callbacks.
    fn poll(&mut self, _ctx: &mut Context<'_>) {}

    fn has_reports(&self) -> bool {
        false
    }

    fn metric(&self, metric: ProducerMetric, now: SimTime) -> Option<f64> {
        Self::metric(self, metric, now)
    }

    #[inline]
    fn wakes_at(&self) -> SimTime {
        self.sleep.wakes_at()
    }

    fn run_threads(&mut self, ctx: &mut Context<'_>) {
        self.run_sender(ctx);
    }

    fn hand_over(&mut self, ctx: &mut Context<'_>, application: &mut Application) {
        while !self.wakeups.is_empty() {
            let mut wakeups = std::mem::take(&mut self.wakeups);
            for wakeup in wakeups.drain(..) {
                match wakeup {
                    Wakeup::Memory(waiter) => application.on_memory(ctx, &waiter),
                    Wakeup::Metadata => application.on_metadata(ctx, self),
                    Wakeup::Completed => application.on_completed(ctx, self),
                    Wakeup::Transaction => application.on_transacted(ctx, self),
                    Wakeup::Failed {
                        queue,
                        records,
                        payload,
                        first_ordinal,
                    } => {
                        let queue = &self.accumulator.queues[queue as usize];
                        let record = PendingRecord {
                            topic: queue.topic,
                            route: Route::Partition(queue.number),
                            payload,
                            value: 0,
                            key: None,
                            await_ack: false,
                            called: SimTime::NEVER,
                            before: Some((queue.partition, first_ordinal)),
                        };
                        application.on_failed(ctx, &record, records);
                    }
                }
            }
            if self.wakeups.is_empty() {
                // Reuse the allocation.
                self.wakeups = wakeups;
            }
        }
    }

    fn on_response(&mut self, ctx: &mut Context<'_>, id: RequestId) {
        Self::on_response(self, ctx, id);
    }

    fn wake_for(&mut self, _slot: u16, now: SimTime) {
        self.sleep.wake_by(now);
    }

    #[inline]
    fn busy_until(&self, now: SimTime) -> Option<SimTime> {
        (self.completing.is_some() || self.time.is_in_callback(now))
            .then_some(self.time.callbacks_until)
    }

    fn send_codec(&self) -> CompressionType {
        self.settings.compression.codec
    }

    fn waiting_records(
        &self,
        stopwatch: Stopwatch,
        visit: &mut dyn FnMut(RecordLatency),
    ) -> Vec<LongQueue<'_>> {
        self.accumulator.waiting_records(stopwatch, visit)
    }

    fn thread_time(&self) -> &ThreadTime {
        &self.time
    }

    fn on_accepted(&mut self, ctx: &mut Context<'_>, slot: u16) {
        Self::on_accepted(self, ctx, slot);
    }

    fn disconnect(&mut self, ctx: &mut Context<'_>, slot: u16, why: Disconnect) {
        Self::disconnect(self, ctx, slot, why);
    }

    #[inline]
    fn connections(&self) -> &Connections {
        &self.connections
    }

    #[inline]
    fn connections_mut(&mut self) -> &mut Connections {
        &mut self.connections
    }

    #[inline]
    fn is_unanswered(&self) -> bool {
        self.settings.acks == Acks::None
    }

    fn counts(&self) -> Counts {
        self.counts
    }

    fn abandon(&mut self, ctx: &mut Context<'_>) -> u64 {
        self.accumulator.settle_all();
        let mut lost = 0;
        let held = self
            .accumulator
            .batches
            .iter()
            .filter(|b| b.stage != Stage::ExpiredInFlight);
        for batch in held {
            lost += u64::from(batch.records);
            let partition = self.accumulator.queues[batch.queue as usize].partition;
            let step = TraceStep::Abandoned;
            ctx.trace_now(self.me, partition, batch.first_ordinal, batch.records, step);
            let flow = Flow::Abandoned {
                producer: self.me,
                partition,
                first_ordinal: batch.first_ordinal,
                records: batch.records,
            };
            ctx.flow(self.rank, flow);
        }
        self.hang_up(ctx);
        lost
    }
}

//! librdkafka's implementation of `Dialect`: maps the simulated application's calls to `produce()`,
//! `poll()`, `flush()` and the transactional API.

use std::sync::Arc;

use crate::kafka::metric_name::ProducerMetric;
use crate::kafka::rdkafka_error::RdkafkaError;
use crate::kafka::settings::{Acks, CompressionType, RequiredAcks};
use crate::kafka::transaction_message::AwaitedOperation;
use crate::sim::LongQueue;
use crate::sim::config::Call;
use crate::sim::fact::latency::RecordLatency;
use crate::sim::fact::{BlockedOn, Disconnect, Exception};
use crate::sim::ids::PartitionIndex;
use crate::sim::producer::api::{Closing, Counts, Route, SendCall, Sent, Transacted};
use crate::sim::producer::application::{Application, Load, PendingRecord};
use crate::sim::producer::connections::Connections;
use crate::sim::producer::dialect::{Dialect, Receipt};
use crate::sim::producer::rdkafka::{Rdkafka, Wakeup, exception, plain};
use crate::sim::producer::send_times::{Stopwatch, group_by_age};
use crate::sim::producer::thread_time::ThreadTime;
use crate::sim::protocol::request::RequestId;
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::tracking::records::{NotedValue, Room};
use crate::sim::workload::HashedKey;

impl Dialect for Rdkafka {
    const WAITS_BEFORE_A_RETRY: bool = true;
    const RUNS_CALLBACKS_IN_POLL: bool = true;

    /// Only `_QUEUE_FULL` is worth a retry.
    fn may_come_right(exception: &Exception) -> bool {
        exception.class == RdkafkaError::QueueFull.into()
    }

    fn takes_in_a_loop(load: &Load) -> bool {
        plain::takes(load)
    }

    #[inline]
    fn run_loop(
        application: &mut Application,
        ctx: &mut Context<'_>,
        client: &mut Self,
        thread_index: usize,
        limit: SimTime,
    ) {
        client.run_loop(application, ctx, thread_index, limit);
    }

    fn route(&self, key: Option<(&[u8], HashedKey)>) -> Route {
        self.route_of(key.map(|(_, hashed)| hashed))
    }

    fn hash(&self, key: &[u8]) -> HashedKey {
        HashedKey::new(self.settings.partitioner.key_hash(), key)
    }

    #[inline]
    fn send(&mut self, ctx: &mut Context<'_>, call: &mut SendCall) -> Sent {
        self.produce(ctx, call)
    }

    /// Not reached: a blocking `produce()` has no timeout.
    fn time_out(
        &mut self,
        _ctx: &mut Context<'_>,
        _on: BlockedOn,
        _call: &SendCall,
    ) -> Arc<Exception> {
        exception(RdkafkaError::TimedOut)
    }

    fn count_refusals(&mut self, _now: SimTime, exception: &Exception, calls: u64) {
        if exception.class == RdkafkaError::QueueFull.into() {
            self.statistics.queue_full += calls;
        }
    }

    fn transact(&mut self, ctx: &mut Context<'_>, call: &Call) -> Transacted {
        Self::transact(self, ctx, call)
    }

    fn transacted(&mut self, _ctx: &Context<'_>) -> Option<Result<(), Arc<Exception>>> {
        Self::transacted(self)
    }

    fn transaction_timed_out(&mut self, _operation: AwaitedOperation) -> Arc<Exception> {
        self.call_timed_out()
    }

    fn partition_of(&self, call: &SendCall) -> Option<PartitionIndex> {
        self.partition_of_call(call)
    }

    fn note(
        &mut self,
        ctx: &mut Context<'_>,
        toppar_index: u32,
        key: Option<&[u8]>,
        value: NotedValue,
    ) -> Room {
        self.note_last(ctx, toppar_index, key, value)
    }

    fn identity(&self, toppar_index: u32) -> Option<(PartitionIndex, u64)> {
        let (toppar, ordinal) = self.position_of_last(toppar_index);
        let toppar = self.toppars.get(toppar as usize)?;
        Some((toppar.partition, ordinal))
    }

    fn receipt(&mut self, toppar_index: u32) -> Receipt {
        let at = self.position_of_last(toppar_index);
        self.reports.open_ticket(at)
    }

    fn is_open(&self, receipt: Receipt) -> bool {
        self.reports.is_open(receipt)
    }

    fn begin_flush(&mut self, now: SimTime) -> Option<u64> {
        if self.is_empty() {
            return None;
        }
        self.flushes += 1;
        self.hurry(now);
        Some(0)
    }

    fn is_flushed(&self, _upto: u64) -> bool {
        self.is_empty()
    }

    fn end_flush(&mut self, _took: SimSpan) {
        self.flushes -= 1;
    }

    fn close(&mut self, ctx: &mut Context<'_>) {
        if self.closing == Closing::No {
            self.closing = Closing::Gracefully;
            self.hurry(ctx.now);
        }
    }

    fn close_forcefully(&mut self, ctx: &mut Context<'_>) {
        self.time.callback_times.clear();
        self.time.callbacks_until = SimTime::ZERO;
        self.purge(ctx);
        self.serve_reports(ctx);
        if self.closing != Closing::Done {
            self.end(ctx);
        }
    }

    fn is_closed(&self) -> bool {
        self.closing == Closing::Done
    }

    fn poll(&mut self, ctx: &mut Context<'_>) {
        self.serve_reports(ctx);
        if self.closing == Closing::Gracefully || self.transactions.is_some() {
            self.wake_by(ctx.now);
        }
    }

    fn has_reports(&self) -> bool {
        self.reports.can_be_served()
    }

    fn metric(&self, _metric: ProducerMetric, _now: SimTime) -> Option<f64> {
        None
    }

    fn wakes_at(&self) -> SimTime {
        self.wakes_at
    }

    fn run_threads(&mut self, ctx: &mut Context<'_>) {
        self.run(ctx);
    }

    fn hand_over(&mut self, ctx: &mut Context<'_>, application: &mut Application) {
        loop {
            if self.has_reports() && self.closing == Closing::Gracefully {
                // The flush in `close()` polls, even if the application never does.
                self.poll(ctx);
            } else if self.has_reports() {
                application.on_reports(ctx, self);
            }
            if self.wakeups.is_empty() {
                return;
            }
            for wakeup in std::mem::take(&mut self.wakeups) {
                match wakeup {
                    Wakeup::QueueSpace => application.on_queue_space(ctx),
                    Wakeup::Completed => application.on_completed(ctx, self),
                    Wakeup::Transaction => application.on_transacted(ctx, self),
                    Wakeup::Failed {
                        topic,
                        route,
                        records,
                        payload,
                        value,
                        first,
                    } => {
                        let record = PendingRecord {
                            topic,
                            route,
                            payload,
                            value,
                            key: None,
                            await_ack: false,
                            called: SimTime::NEVER,
                            before: first,
                        };
                        application.on_failed(ctx, &record, records);
                    }
                }
            }
        }
    }

    #[inline]
    fn on_response(&mut self, ctx: &mut Context<'_>, id: RequestId) {
        self.receive(ctx, id);
        self.run(ctx);
    }

    fn wake_for(&mut self, slot: u16, now: SimTime) {
        self.wake_slot(slot, now);
    }

    /// Broker threads run no callbacks.
    fn busy_until(&self, _now: SimTime) -> Option<SimTime> {
        None
    }

    /// Broker threads compress.
    fn send_codec(&self) -> CompressionType {
        CompressionType::None
    }

    fn waiting_records(
        &self,
        stopwatch: Stopwatch,
        visit: &mut dyn FnMut(RecordLatency),
    ) -> Vec<LongQueue<'_>> {
        let mut queue = |length: usize, called: &dyn Fn(usize) -> SimTime| {
            group_by_age(
                0..length,
                stopwatch.now,
                &called,
                &mut |called, messages| {
                    visit(stopwatch.read(called, messages.len() as u32));
                },
            );
        };
        for topic in self.topics.values() {
            queue(topic.unassigned.len(), &|it| {
                topic.unassigned[it].message.called
            });
        }
        for toppar in self.active_toppars() {
            queue(toppar.returned.len(), &|it| {
                toppar.returned[it].message.called
            });
            queue(toppar.fresh.len(), &|it| toppar.fresh[it].called);
        }
        for batch in self.batches.in_use() {
            queue(batch.messages.len(), &|it| batch.messages[it].called);
        }
        Vec::from_iter(self.reports.waiting.waiting_records(stopwatch, visit))
    }

    fn thread_time(&self) -> &ThreadTime {
        &self.time
    }

    fn on_accepted(&mut self, ctx: &mut Context<'_>, slot: u16) {
        self.accepted(ctx, slot);
    }

    fn disconnect(&mut self, ctx: &mut Context<'_>, slot: u16, why: Disconnect) {
        self.lose_connection(ctx, slot, why);
    }

    fn connections(&self) -> &Connections {
        &self.connections
    }

    fn connections_mut(&mut self) -> &mut Connections {
        &mut self.connections
    }

    fn is_unanswered(&self) -> bool {
        self.settings.acks == RequiredAcks::Valid(Acks::None)
    }

    fn counts(&self) -> Counts {
        self.counts
    }

    fn abandon(&mut self, ctx: &mut Context<'_>) -> u64 {
        self.perish(ctx)
    }
}

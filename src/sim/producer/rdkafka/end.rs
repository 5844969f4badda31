//! Shutdown of the librdkafka producer: `flush()`, `close()` (a flush, then `rd_kafka_destroy()`),
//! the purge when that times out, and process death.
//!
//! Source: `rd_kafka_flush`, `rd_kafka_purge`, `rd_kafka_destroy`.

use crate::kafka::rdkafka_error::RdkafkaError;
use crate::sim::fact::{Disconnect, Fact, Flow, UnassignedEnd};
use crate::sim::producer::api::Closing;
use crate::sim::producer::rdkafka::reports::Outcome;
use crate::sim::producer::rdkafka::{Rdkafka, Wakeup, exception};
use crate::sim::runtime::context::Context;
use crate::sim::time::SimTime;
use crate::sim::trace::TraceStep;
use crate::sim::view::ConnectionState;

impl Rdkafka {
    /// Wakes all broker threads, so that a flush or close sends at once.
    pub(super) fn hurry(&mut self, now: SimTime) {
        self.wake_all_threads(now);
    }

    /// Whether nothing is queued, in flight, or reported and not served.
    pub(super) fn is_empty(&self) -> bool {
        self.queue.messages == 0 && self.reports.is_empty()
    }

    /// A graceful close ends when nothing is left.
    pub(super) fn finish_closing(&mut self, ctx: &mut Context<'_>) {
        if self.closing == Closing::Gracefully && self.is_empty() {
            self.end(ctx);
        }
    }

    /// `rd_kafka_purge()`: fails queued and in-flight messages, even those that a broker may write.
    pub(super) fn purge(&mut self, ctx: &mut Context<'_>) {
        for topic in self.used_topics() {
            let count = self.topics[topic.index()].unassigned.len();
            self.expire_unassigned(ctx, topic, count, exception(RdkafkaError::PurgeQueue));
        }
        for slot in 0..self.connections.count() {
            self.take_back_writes(ctx, slot);
            let in_flight = std::mem::take(&mut self.connections.get_mut(slot).in_flight);
            for sent in in_flight {
                self.purge_request(ctx, sent.request, RdkafkaError::PurgeInflight);
            }
        }
        for broker_index in 0..self.threads.len() {
            for out in std::mem::take(&mut self.threads[broker_index].outbufs) {
                ctx.requests.release(out.request);
                self.purge_request(ctx, out.request, RdkafkaError::PurgeQueue);
            }
        }
        for toppar_index in 0..self.toppars.len() as u32 {
            self.fail_queued(ctx, toppar_index, RdkafkaError::PurgeQueue);
        }
    }

    fn purge_request(
        &mut self,
        ctx: &mut Context<'_>,
        request: crate::sim::protocol::request::RequestId,
        error: RdkafkaError,
    ) {
        if let Some(part) = ctx.requests.get(request).parts.first().copied()
            && ctx.requests.get(request).api == crate::sim::protocol::request::ApiKey::Produce
        {
            let batch = self.batches.take(part.batch);
            self.land(&batch);
            self.fail_batch(ctx, &batch, &exception(error));
            self.batches.close(part.batch, batch);
        }
        ctx.requests.release(request);
    }

    /// The client ends: connections close.
    pub(super) fn end(&mut self, ctx: &mut Context<'_>) {
        self.closing = Closing::Done;
        for slot in 0..self.connections.count() {
            if self.connections.get(slot).state != ConnectionState::Disconnected {
                self.lose_connection(ctx, slot, Disconnect::Local);
            }
        }
        self.wakes_at = SimTime::NEVER;
        self.notify(Wakeup::Completed);
        ctx.fact(self.rank, Fact::ClientClosed { producer: self.me });
    }

    /// Handles process death: closes the sockets, and returns the number of messages lost. That
    /// includes acknowledged ones whose delivery report was not served.
    pub(super) fn perish(&mut self, ctx: &mut Context<'_>) -> u64 {
        let producer = self.me;
        let mut stretches: Vec<(u32, u64, u32)> = Vec::new();
        for (toppar_index, toppar) in (0..).zip(&self.toppars) {
            let returned = toppar
                .returned
                .iter()
                .map(|returned| (toppar_index, returned.ordinal, 1));
            stretches.extend(returned);
            let fresh = toppar.fresh.len() as u32;
            stretches.push((toppar_index, toppar.first_fresh(), fresh));
        }
        for batch in self.batches.in_use() {
            let runs = batch.runs.iter();
            stretches.extend(runs.map(|run| (batch.toppar, run.first, run.count)));
        }
        let mut lost = 0;
        let mut unassigned = Vec::new();
        while let Some(report) = self.reports.waiting.pop() {
            if let Some((toppar_index, first)) = report.at {
                stretches.push((toppar_index, first, report.records));
            } else if let Outcome::Failed { topic, .. } = report.outcome {
                unassigned.push((topic, report.records));
            }
        }
        for (toppar_index, first_ordinal, records) in stretches.into_iter().filter(|(.., n)| *n > 0)
        {
            lost += u64::from(records);
            let partition = self.partition_at(toppar_index);
            let step = TraceStep::Abandoned;
            ctx.trace_now(producer, partition, first_ordinal, records, step);
            let flow = Flow::Abandoned {
                producer,
                partition,
                first_ordinal,
                records,
            };
            ctx.flow(self.rank, flow);
        }
        for topic in self.used_topics() {
            unassigned.push((topic, self.topics[topic.index()].unassigned.len() as u32));
        }
        for (topic, records) in unassigned {
            if records > 0 {
                lost += u64::from(records);
                let flow = Flow::Unassigned {
                    producer,
                    topic,
                    records,
                    end: UnassignedEnd::Abandoned,
                };
                ctx.flow(self.rank, flow);
            }
        }
        for thread in &mut self.threads {
            for out in std::mem::take(&mut thread.outbufs) {
                ctx.requests.release(out.request);
                ctx.requests.release(out.request);
            }
        }
        self.connections.hang_up(ctx);
        self.closing = Closing::Done;
        self.wakes_at = SimTime::NEVER;
        self.wakeups.clear();
        self.queue = super::QueueCount::default();
        lost
    }
}

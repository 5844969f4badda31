//! librdkafka's response handling: dispatches responses by API, and turns Produce results into
//! delivery reports or retries.
//!
//! Source: `rd_kafka_req_response`, `rd_kafka_handle_Produce`, `rd_kafka_handle_Produce_error`.

use crate::kafka::error::ErrorCode;
use crate::kafka::rdkafka_error::RdkafkaError;
use crate::sim::fact::Acknowledged;
use crate::sim::producer::rdkafka::batch::{Batch, Run};
use crate::sim::producer::rdkafka::reports::{Operation, Outcome, Report, Timing};
use crate::sim::producer::rdkafka::retry::retry_terms;
use crate::sim::producer::rdkafka::toppar::Message;
use crate::sim::producer::rdkafka::{Rdkafka, exception};
use crate::sim::protocol::request::{ApiKey, Part, RequestId};
use crate::sim::runtime::context::Context;

/// The approximate framed size that every response counts for in `rxbytes`.
const RESPONSE_BYTES: u32 = 66;

impl Rdkafka {
    /// Handles a response on a current connection. Releases both references to the request, or the
    /// remaining one if it had timed out.
    pub(super) fn receive(&mut self, ctx: &mut Context<'_>, id: RequestId) {
        let (channel, api, throttle_ms) = {
            let request = ctx.requests.get(id);
            (request.channel, request.api, request.throttle_ms)
        };
        self.wake_slot(channel.slot, ctx.now);
        let thread = self.thread_index(channel.slot);
        let connection = self.connections.get_mut(channel.slot);
        connection.used_ms = ctx.now.as_millis();
        let known = connection
            .in_flight
            .iter()
            .position(|sent| sent.request == id);
        let statistics = &mut self.statistics.brokers[thread];
        let Some(sent) = known.and_then(|at| connection.in_flight.remove(at)) else {
            statistics.rx_unmatched += 1;
            ctx.requests.release(id);
            return;
        };
        statistics.read(RESPONSE_BYTES, (ctx.now, ctx.now.since(sent.written)));
        if throttle_ms > 0 {
            statistics.throttle.add(u64::from(throttle_ms));
        }
        match api {
            ApiKey::ApiVersions => self.shake_hands(ctx, channel.slot),
            ApiKey::Metadata => self.learn(ctx, id),
            ApiKey::InitProducerId => self.on_producer_id_response(ctx, id),
            ApiKey::Produce => self.complete_produce(ctx, id),
            ApiKey::Transactional => self.on_transactional_response(ctx, id),
        }
        ctx.requests.release(id);
        ctx.requests.release(id);
    }

    /// Completes a Produce request on its response, or on being written with `acks=0`.
    pub(super) fn complete_produce(&mut self, ctx: &mut Context<'_>, id: RequestId) {
        let parts = std::mem::take(&mut ctx.requests.get_mut(id).parts);
        if let Some(first) = parts.first() {
            let batch = self.batches.take(first.batch);
            self.land(&batch);
            match parts.iter().find_map(|part| part.error) {
                None => self.succeed(ctx, id, &batch, &parts),
                Some(_) if parts.len() > 1 => self.complete_each_run(ctx, id, &batch, &parts),
                Some(error) => self.refuse(ctx, &batch, error),
            }
            if let Some(hint) = parts.iter().find_map(|part| part.current_leader) {
                // The hint passes through the main thread, so the broker thread first writes any
                // request that it has built.
                if !self.settings.idempotence.is_on() {
                    self.write(ctx, ctx.requests.get(id).channel.slot);
                }
                self.follow_leader_hint(ctx, batch.toppar, hint);
            }
            self.batches.close(first.batch, batch);
        }
        ctx.requests.get_mut(id).parts = parts;
    }

    /// Completes each run of a batch separately, because the log gave each its own result.
    fn complete_each_run(
        &mut self,
        ctx: &mut Context<'_>,
        id: RequestId,
        batch: &Batch,
        parts: &[Part],
    ) {
        for ((run, messages), part) in batch.parts().zip(parts) {
            let alone = Batch {
                broker: batch.broker,
                toppar: batch.toppar,
                messages: messages.into(),
                runs: [*run].into(),
                built: batch.built,
                producer_id: batch.producer_id,
                base_sequence: part.base_sequence,
            };
            match part.error {
                None => self.succeed(ctx, id, &alone, &[*part]),
                Some(error) => self.refuse(ctx, &alone, error),
            }
        }
    }

    fn succeed(&mut self, ctx: &mut Context<'_>, id: RequestId, batch: &Batch, parts: &[Part]) {
        if self.settings.idempotence.is_on() {
            self.acknowledge_sequences(ctx, batch);
        }
        let (arrived, appended, answered) = {
            let request = ctx.requests.get(id);
            (request.arrived, request.appended, request.answered)
        };
        let mut operation = Operation::Own;
        for ((run, messages), part) in batch.parts().zip(parts) {
            let Some(oldest) = messages.first() else {
                continue;
            };
            let acknowledged = Acknowledged {
                producer: self.me,
                partition: part.partition,
                first_ordinal: run.first,
                records: run.count,
                bytes: run.bytes,
                created: oldest.enqueued,
                drained: batch.built,
                arrived: arrived.max(batch.built),
                appended: appended.max(batch.built),
                answered: answered.max(batch.built),
                at: ctx.now,
            };
            self.delivered(
                ctx,
                (batch.toppar, operation),
                (run, messages),
                acknowledged,
            );
            operation = Operation::Same;
        }
    }

    fn delivered(
        &mut self,
        ctx: &mut Context<'_>,
        (toppar_index, operation): (u32, Operation),
        (run, messages): (&Run, &[Message]),
        acknowledged: Acknowledged,
    ) {
        let report = Report {
            operation,
            at: Some((toppar_index, run.first)),
            records: run.count,
            value_bytes: messages.iter().map(|m| u64::from(m.value)).sum(),
            timing: Timing::of(messages.iter(), ctx.now),
            outcome: Outcome::Delivered(acknowledged),
        };
        self.report(ctx, report);
    }

    /// Reports a message as delivered because a later success or a duplicate error implies it.
    pub(super) fn delivered_implicitly(
        &mut self,
        ctx: &mut Context<'_>,
        toppar_index: u32,
        (ordinal, message): (u64, Message),
    ) {
        let run = Run {
            first: ordinal,
            count: 1,
            retries: 0,
            persisted: super::toppar::Persisted::Possibly,
            bytes: 0,
            plain_bytes: 0,
        };
        let acknowledged = Acknowledged {
            producer: self.me,
            partition: self.partition_at(toppar_index),
            first_ordinal: ordinal,
            records: 1,
            bytes: 0,
            created: message.enqueued,
            drained: ctx.now,
            arrived: ctx.now,
            appended: ctx.now,
            answered: ctx.now,
            at: ctx.now,
        };
        let operation = (toppar_index, Operation::Own);
        self.delivered(ctx, operation, (&run, &[message]), acknowledged);
    }

    /// Retries or fails a batch that the broker rejected.
    fn refuse(&mut self, ctx: &mut Context<'_>, batch: &Batch, error: ErrorCode) {
        let is_handled =
            self.settings.idempotence.is_on() && self.refuse_idempotent(ctx, batch, error);
        match retry_terms(error) {
            _ if is_handled => {}
            Some(terms) => self.send_again(ctx, batch, terms),
            None => self.fail_batch(ctx, batch, &exception(RdkafkaError::of_broker(error))),
        }
        if error == ErrorCode::TopicAuthorizationFailed {
            self.deny_topic(ctx, self.toppars[batch.toppar as usize].topic);
        }
    }
}

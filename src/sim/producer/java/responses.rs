//! The Java producer's response handling: completes, retries, splits or fails batches after a
//! response or a disconnect.
//!
//! Source: `Sender.handleProduceResponse`, `completeBatch`, `canRetry`, `TransactionManager`.

use std::sync::Arc;

use crate::kafka::error::ErrorCode;
use crate::kafka::message;
use crate::sim::fact::exception::ExceptionKind;
use crate::sim::fact::latency::RecordState;
use crate::sim::fact::log_event::ProducerEvent;
use crate::sim::fact::{Acknowledged, Exception, Fact, Flow, Node};
use crate::sim::log::partition::next_sequence;
use crate::sim::producer::api::Closing;
use crate::sim::producer::connections::Slot;
use crate::sim::producer::java::batch::{BatchId, LeaderOfRetry, Stage};
use crate::sim::producer::java::client::{Client, RemainingWork};
use crate::sim::producer::java::errors::{exception_of, is_fatal};
use crate::sim::producer::java::expiry::Abort;
use crate::sim::producer::java::idempotence::{Idempotence, ProducerIdState};
use crate::sim::protocol::request::{ApiKey, Part, RequestId};
use crate::sim::runtime::context::Context;
use crate::sim::trace::TraceStep;
use crate::sim::view::ConnectionState;

/// The framed size of a one-partition Produce response. Byte metrics use it for every response.
const RESPONSE_BYTES: u32 = 66;

impl Client {
    /// Handles a response on a current connection and wakes the sender. Releases both references to
    /// the request.
    pub(crate) fn on_response(&mut self, ctx: &mut Context<'_>, id: RequestId) {
        let now_ms = ctx.now.as_millis();
        let (channel, api, throttle_ms) = {
            let request = ctx.requests.get(id);
            (request.channel, request.api, request.throttle_ms)
        };
        let connection = self.connections.get_mut(channel.slot);
        // TCP delivers nothing after data that a refusing link dropped; a reset will follow.
        let first = connection.in_flight.front().map(|sent| sent.request);
        if first.is_some_and(|first| first != id && ctx.requests.is_lost(first)) {
            return ctx.requests.release(id);
        }
        connection.used_ms = now_ms;
        let sent = connection.in_flight.pop_front();
        self.correlation_id = sent.as_ref().map_or(0, |it| it.correlation_id);
        assert!(
            sent.is_some_and(|sent| sent.request == id),
            "responses come in order of requests"
        );
        if throttle_ms > 0 {
            connection.throttle(throttle_ms, ctx.now);
        }
        let received = (RESPONSE_BYTES, throttle_ms);
        if api != ApiKey::ApiVersions || self.is_measured(channel.slot) {
            self.metrics
                .response_received(channel.slot as usize, received, now_ms);
        }
        match api {
            ApiKey::ApiVersions => self.shake_hands(ctx, channel.slot),
            ApiKey::Metadata => self.on_metadata(ctx, id),
            ApiKey::InitProducerId => self.on_producer_id(ctx, id),
            ApiKey::Transactional => self.on_transactional(ctx, id),
            ApiKey::Produce => {
                let latency_ms =
                    sent.map_or(0, |sent| now_ms.saturating_sub(sent.sent.as_millis()));
                self.metrics
                    .produce_latency(channel.slot as usize, latency_ms, now_ms);
                self.start_callbacks(ctx, id);
                if self.waits_for_callbacks(ctx) {
                    self.completing = Some(id);
                    return;
                }
                self.complete_produce(ctx, id);
            }
        }
        ctx.requests.release(id);
        ctx.requests.release(id);
        if api == ApiKey::Produce {
            self.wake_for_response(ctx);
        } else {
            self.run_sender(ctx);
        }
    }

    #[cold]
    fn on_producer_id(&mut self, ctx: &mut Context<'_>, id: RequestId) {
        if self.fatal.is_some() {
            return;
        }
        let Some((producer_id, epoch)) = ctx.requests.get(id).producer_id else {
            let version = self.settings.version;
            let denied = exception_of(ErrorCode::ClusterAuthorizationFailed, version);
            if !version.survives_denied_producer_id() {
                return self.raise_fatal_error(ctx, denied);
            }
            // `Sender.shouldHandleAuthorizationError`: fail pending batches, and retry the request.
            self.abort_batches(ctx, &denied, Abort::All);
            self.idempotence.state = ProducerIdState::Wanted;
            let backoff_ms = self.settings.retry_backoff.initial_ms.max(1);
            self.producer_id_retry_ms = ctx.now.as_millis().saturating_add(backoff_ms);
            return;
        };
        self.idempotence.state = ProducerIdState::Ready { producer_id, epoch };
        self.emit_producer_id(ctx, (producer_id, epoch));
    }

    /// Logs and reports another producer id or epoch.
    pub(super) fn emit_producer_id(&self, ctx: &mut Context<'_>, (producer_id, epoch): (i64, i16)) {
        self.log(ctx, ProducerEvent::ProducerId((producer_id, epoch)));
        let fact = Fact::ProducerIdAssigned {
            producer: self.me,
            producer_id,
            epoch,
        };
        ctx.fact(self.rank, fact);
    }

    /// KIP-951: a retried batch goes at once to a leader that is newer than its last attempt.
    pub(super) fn skip_backoff(&mut self, queue_index: u32) {
        for id in self.accumulator.queues[queue_index as usize].deque.clone() {
            self.skip_backoff_of(id);
        }
    }

    fn skip_backoff_of(&mut self, id: BatchId) {
        if self.settings.version.skips_backoff_for_new_leaders() {
            self.accumulator.batches.get_mut(id).leader = LeaderOfRetry::Newer;
        }
    }

    /// Completes every batch of a Produce request with its partition's result.
    pub(super) fn complete_produce(&mut self, ctx: &mut Context<'_>, id: RequestId) {
        let parts = std::mem::take(&mut ctx.requests.get_mut(id).parts);
        let slot = ctx.requests.get(id).channel.slot;
        for part in &parts {
            self.unmute(part.batch);
            match part.error {
                // A duplicate is already in the log: a success without an offset.
                None | Some(ErrorCode::DuplicateSequenceNumber) => self.succeed(ctx, id, part),
                Some(error) => self.on_error(ctx, part, error, slot),
            }
        }
        self.learn_named_leaders(&parts);
        ctx.requests.get_mut(id).parts = parts;
    }

    /// KIP-951: adopts newer leaders named in a Produce response, without a Metadata request.
    fn learn_named_leaders(&mut self, parts: &[Part]) {
        if !self.settings.version.skips_backoff_for_new_leaders() {
            return;
        }
        let mut has_changed = false;
        for part in parts {
            let Some((leader, epoch)) = part.current_leader else {
                continue;
            };
            let mut queues = self.accumulator.queues.iter().zip(0_u32..);
            let queue = queues.find(|(queue, _)| queue.partition == part.partition);
            let Some((_, queue_index)) = queue.filter(|(queue, _)| epoch > queue.leader_epoch)
            else {
                continue;
            };
            self.fix_weights();
            self.accumulator.queues[queue_index as usize].leader_epoch = epoch;
            self.accumulator.front_mut(queue_index).leader = Some(leader);
            self.skip_backoff(queue_index);
            has_changed = true;
        }
        if has_changed {
            self.sort_by_leader();
        }
    }

    /// Retries or fails the batches of a Produce request whose connection closed.
    pub(super) fn lose_produce(&mut self, ctx: &mut Context<'_>, id: RequestId, error: ErrorCode) {
        let slot = ctx.requests.get(id).channel.slot;
        // The broker may still work on the request: its parts stay there.
        for part in &ctx.requests.get(id).parts.clone() {
            self.unmute(part.batch);
            self.on_error(ctx, part, error, slot);
        }
    }

    fn unmute(&mut self, batch: BatchId) {
        let queue_index = self.accumulator.batches.get(batch).queue;
        self.accumulator.front_mut(queue_index).is_muted = false;
    }

    fn succeed(&mut self, ctx: &mut Context<'_>, request: RequestId, part: &Part) {
        let batch = self.accumulator.batches.get(part.batch);
        let created = batch.created;
        let drained = batch.drained;
        let stage = batch.stage;
        let queue = &mut self.accumulator.queues[batch.queue as usize];
        let identity = (batch.producer_id, batch.epoch);
        if batch.base_sequence >= 0 && queue.sequences.producer_id == identity {
            let last = next_sequence(batch.base_sequence, batch.records as i32 - 1);
            queue.sequences.last_acked = queue.sequences.last_acked.max(last);
        }
        if stage == Stage::ExpiredInFlight {
            self.release_expired(ctx, part.batch);
            return;
        }
        self.counts.acked += u64::from(part.records);
        let request = ctx.requests.get(request);
        let acknowledged = Acknowledged {
            producer: self.me,
            partition: part.partition,
            first_ordinal: part.first_ordinal,
            records: part.records,
            bytes: part.bytes,
            created,
            drained,
            arrived: request.arrived.max(drained),
            appended: request.appended.max(drained),
            answered: request.answered.max(drained),
            at: ctx.now,
        };
        ctx.flow(self.rank, Flow::Acknowledged(acknowledged));
        self.time_records(ctx, part.batch, RecordState::Acknowledged);
        self.accumulator.finish(part.batch);
        self.notify_completed();
        self.release(part.batch, ctx.now);
    }

    /// Frees a batch that failed while in flight, now that its request has ended.
    fn release_expired(&mut self, ctx: &mut Context<'_>, id: BatchId) {
        if self.settings.version.keeps_memory_of_expired_requests() {
            self.free_memory(id, ctx.now);
        }
        self.accumulator.expired_in_flight.remove(id);
        self.accumulator.batches.close(id);
    }

    /// Retries, splits or fails a batch after an error.
    #[cold]
    fn on_error(&mut self, ctx: &mut Context<'_>, sent: &Part, error: ErrorCode, slot: Slot) {
        self.remaining_work = RemainingWork::Possible;
        if error.is_invalid_metadata() {
            self.metadata.request_update();
        }
        let id = sent.batch;
        let batch = self.accumulator.batches.get(id);
        if batch.stage == Stage::ExpiredInFlight {
            // `Sender.failBatch` counts such a batch again. A closed client completes no request.
            if self.closing != Closing::Done {
                let topic = self.accumulator.queues[batch.queue as usize].topic.index();
                self.metrics
                    .batch_failed(topic, batch.records, ctx.now.as_millis());
            }
            self.release_expired(ctx, id);
            return;
        }
        if error == ErrorCode::MessageTooLarge && batch.records > 1 {
            self.log_retry(ctx, id, error, slot);
            self.split(ctx, id);
            return;
        }
        if self.may_retry(ctx, sent, error) {
            self.log_retry(ctx, id, error, slot);
            self.retry(ctx, id, error);
            return;
        }
        let batch = self.accumulator.batches.get(id);
        let queue_index = batch.queue;
        let had_retries = batch.attempts < self.settings.retries;
        // What fails as out of order leaves a gap in the log, however often it was tried
        // (`TransactionManager.handleFailedBatch`; `UnknownProducerIdException` is one of these).
        let leaves_gap = matches!(
            error,
            ErrorCode::OutOfOrderSequenceNumber | ErrorCode::UnknownProducerId
        );
        let adjusts = (had_retries || leaves_gap) && self.idempotence.is_on();
        let failed = (batch.base_sequence, batch.records);
        let exception = self.exception_of_batch(ctx, sent, error, slot);
        let is_only_idempotent = self.idempotence.is_on() && self.transaction.is_none();
        if is_only_idempotent && is_fatal(&exception, self.settings.version) {
            self.raise_fatal_error(ctx, Arc::clone(&exception));
        }
        self.fail_batch(ctx, id, exception);
        self.release(id, ctx.now);
        if adjusts && self.transaction.is_some() {
            Idempotence::close_gap(&mut self.accumulator, queue_index, failed);
        } else if adjusts {
            self.idempotence.request_bump(queue_index);
        }
    }

    /// The exception that a batch's callbacks get for an error (`Sender.failBatch`).
    fn exception_of_batch(
        &self,
        ctx: &Context<'_>,
        sent: &Part,
        error: ErrorCode,
        slot: Slot,
    ) -> Arc<Exception> {
        let version = self.settings.version;
        let node = match self.connections.node_of(slot) {
            Node::Bootstrap(broker) => -1 - i32::from(broker.0),
            Node::Broker(broker) => ctx.config.brokers[broker.index()].id as i32,
        };
        let is_lost = self.connections.get(slot).state == ConnectionState::Disconnected;
        let text = match error {
            ErrorCode::NetworkException if is_lost && version.at_least(2, 8) => {
                message::disconnected(node)
            }
            ErrorCode::RequestTimedOut if is_lost => {
                let text = message::disconnected_due_to_timeout(node);
                return Exception::of_kind(error.exception(), ExceptionKind::RequestTimeout, text);
            }
            ErrorCode::ClusterAuthorizationFailed => message::NOT_IDEMPOTENT.to_owned(),
            ErrorCode::TopicAuthorizationFailed => {
                let topic = sent.partition.name().topic;
                message::topic_not_authorized(&ctx.config.topics[topic.index()].name)
            }
            _ => return exception_of(error, version),
        };
        Exception::shared(error.exception(), text)
    }

    /// Enters the idempotent producer's fatal state. The next sender pass aborts all batches.
    fn raise_fatal_error(&mut self, ctx: &mut Context<'_>, fatal: Arc<Exception>) {
        if self.fatal.is_some() {
            return;
        }
        let fact = Fact::ClientFailed {
            producer: self.me,
            exception: Arc::clone(&fatal),
        };
        ctx.fact(self.rank, fact);
        self.log(ctx, ProducerEvent::Fatal(Arc::clone(&fatal)));
        self.fatal = Some(fatal);
        self.idempotence.state = ProducerIdState::Failed;
        self.sleep.wake_by(ctx.now);
    }

    fn may_retry(&mut self, ctx: &Context<'_>, sent: &Part, error: ErrorCode) -> bool {
        let now_ms = ctx.now.as_millis();
        let batch = self.accumulator.batches.get(sent.batch);
        let in_time = batch.age_ms(now_ms) < self.settings.delivery_timeout_ms;
        if !in_time || batch.attempts >= self.settings.retries {
            return false;
        }
        // Brokers from 2.4 on do not return this error, and the simulated response has no log start
        // offset. Without one the client retries.
        if self.idempotence.is_on() && error == ErrorCode::UnknownProducerId {
            return true;
        }
        if !self.idempotence.is_on() || error != ErrorCode::OutOfOrderSequenceNumber {
            return error.is_retriable();
        }
        let sequences = self.accumulator.queues[batch.queue as usize].sequences;
        let follows = batch.base_sequence == next_sequence(sequences.last_acked, 1);
        let was_renumbered = (sent.epoch, sent.base_sequence) != (batch.epoch, batch.base_sequence);
        // Its new sequence, or the retry of an earlier batch, will close the gap.
        if sequences.unresolved.is_none() && (was_renumbered || !follows) {
            return true;
        }
        if self.transaction.is_some() {
            return false;
        }
        // The gap is permanent. After an expiry, only the batch right behind it bumps the epoch.
        if sequences
            .unresolved
            .is_none_or(|next| next == batch.base_sequence)
        {
            self.idempotence.request_bump(batch.queue);
        }
        true
    }

    fn retry(&mut self, ctx: &mut Context<'_>, id: BatchId, error: ErrorCode) {
        let now_ms = ctx.now.as_millis();
        self.accumulator.reenqueue(id, now_ms);
        let batch = self.accumulator.batches.get(id);
        let queue_index = batch.queue;
        // The client may have heard of a newer leader while the batch was in flight.
        if self.accumulator.queues[queue_index as usize].leader_epoch > batch.leader_epoch {
            self.skip_backoff_of(id);
        }
        let batch = self.accumulator.batches.get(id);
        let queue = &self.accumulator.queues[batch.queue as usize];
        self.metrics
            .batch_retried(queue.topic.index(), batch.records, now_ms);
        let partition = queue.partition;
        let records = batch.records;
        let attempts = batch.attempts;
        let fact = Fact::BatchRetried {
            producer: self.me,
            partition,
            records,
            attempts,
            error,
        };
        let step = TraceStep::Retried { error };
        ctx.trace_now(self.me, partition, batch.first_ordinal, records, step);
        ctx.fact(self.rank, fact);
    }
}

//! librdkafka's idempotent producer: acquires a producer id, derives sequences from message
//! ordinals, handles sequence errors, and bumps the epoch once nothing is in flight.
//!
//! Source: `rdkafka_idempotence.c`, `rd_kafka_handle_Produce_error` and
//! `rd_kafka_handle_idempotent_Produce_error`, `rd_kafka_toppar_pid_change`.

use std::sync::Arc;

use crate::kafka::error::ErrorCode;
use crate::kafka::rdkafka_error::RdkafkaError;
use crate::kafka::settings::{RdkafkaIdempotence, RdkafkaProducerSettings};
use crate::kafka::wire::init_producer_id_request_bytes;
use crate::sim::fact::exception::Remedy;
use crate::sim::fact::log_event::RdkafkaEvent;
use crate::sim::fact::{Exception, Fact};
use crate::sim::log::partition::next_sequence;
use crate::sim::producer::rdkafka::batch::Batch;
use crate::sim::producer::rdkafka::retry::{Counts, Leader, RetryTerms, retry_terms};
use crate::sim::producer::rdkafka::toppar::{Drain, Persisted};
use crate::sim::producer::rdkafka::transaction::Bump;
use crate::sim::producer::rdkafka::{Rdkafka, exception, exception_for};
use crate::sim::protocol::request::{ApiKey, RequestId};
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};

/// The wait before each attempt to get a producer id (`RD_KAFKA_PID_RETRY_…`).
pub(crate) const RETRY_INTERVAL: SimSpan = SimSpan::from_millis(500);

/// The client's producer id (`eos.idemp_state`).
#[derive(Clone, Copy, Debug)]
pub(crate) struct ProducerIds {
    /// The idempotence state.
    pub state: State,
    /// When that state was entered.
    pub since: SimTime,
    /// `eos.epoch_cnt`: how often it got an id or an epoch.
    pub(crate) epochs: u64,
}

/// The state of the producer id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// `enable.idempotence=false`.
    Off,
    /// `Init`: `init_transactions()` was not called.
    Init,
    /// `RequestPID`: an id will be requested.
    Wanted {
        /// The earliest time of the request.
        at: SimTime,
    },
    /// `WaitPID`: `InitProducerId` is in flight.
    Requested,
    /// `Assigned`.
    Assigned {
        /// The id.
        producer_id: i64,
        /// Its epoch.
        epoch: i16,
    },
    /// `DrainBump`: nothing is sent until nothing is in flight, and then with the next epoch.
    DrainBump {
        /// The id.
        producer_id: i64,
        /// The epoch that ends.
        epoch: i16,
    },
    /// `WaitTxnAbort`: nothing is sent until the transaction is aborted, and then the epoch ends.
    WaitTxnAbort {
        /// The id.
        producer_id: i64,
        /// The epoch that ends.
        epoch: i16,
    },
}

impl ProducerIds {
    /// The state of a new client: the first attempt comes with a timer, or with
    /// `init_transactions()`.
    pub fn new(settings: &RdkafkaProducerSettings, now: SimTime) -> Self {
        let state = if settings.transactional_id.is_some() {
            State::Init
        } else if settings.idempotence.is_on() {
            State::Wanted {
                at: now + RETRY_INTERVAL,
            }
        } else {
            State::Off
        };
        Self {
            state,
            since: now,
            epochs: 0,
        }
    }

    /// Producer id and epoch, once assigned.
    pub const fn current(&self) -> Option<(i64, i16)> {
        match self.state {
            State::Assigned { producer_id, epoch }
            | State::DrainBump { producer_id, epoch }
            | State::WaitTxnAbort { producer_id, epoch } => Some((producer_id, epoch)),
            _ => None,
        }
    }

    /// Enters a state at `now`.
    pub fn set(&mut self, state: State, now: SimTime) {
        self.state = state;
        self.since = now;
    }
}

impl Rdkafka {
    /// Requests a producer id when due, or bumps the epoch once drained. Returns the next due time.
    pub(super) fn serve_producer_id(&mut self, ctx: &mut Context<'_>) -> SimTime {
        match self.producer_ids.state {
            State::Wanted { at } if at <= ctx.now && self.transactions.is_some() => {
                self.want_transactional_id(ctx)
            }
            State::Wanted { at } if at <= ctx.now && self.fatal.is_none() => {
                let Some(broker) = self.any_broker_up(ctx.now) else {
                    let at = ctx.now + RETRY_INTERVAL;
                    self.producer_ids.state = State::Wanted { at };
                    return at;
                };
                let bytes = init_producer_id_request_bytes(self.client_id.len() as u32, None);
                self.queue_request(
                    ctx,
                    self.connections.slot_of(broker),
                    ApiKey::InitProducerId,
                    bytes,
                );
                self.producer_ids.set(State::Requested, ctx.now);
                SimTime::NEVER
            }
            State::Wanted { at } => at,
            State::DrainBump { .. } if self.transactions.is_some() => {
                if !self.is_drained() {
                    return SimTime::NEVER;
                }
                // Only the coordinator can give the next epoch.
                let at = ctx.now + SimSpan::from_millis(1);
                self.producer_ids.set(State::Wanted { at }, ctx.now);
                at
            }
            State::DrainBump { producer_id, epoch } => {
                if self.is_drained() {
                    // After 32,767, librdkafka goes on with epoch 0.
                    let next = epoch.checked_add(1).unwrap_or(0);
                    self.assign_producer_id(ctx, (producer_id, next));
                }
                SimTime::NEVER
            }
            _ => SimTime::NEVER,
        }
    }

    /// Requests an id from the coordinator. If that is unknown or not connected, tries again later.
    fn want_transactional_id(&mut self, ctx: &mut Context<'_>) -> SimTime {
        if self.fatal.is_some() {
            return SimTime::NEVER;
        }
        if self.request_transactional_producer_id(ctx) {
            self.producer_ids.set(State::Requested, ctx.now);
            return SimTime::NEVER;
        }
        let at = ctx.now + RETRY_INTERVAL;
        self.producer_ids.state = State::Wanted { at };
        at
    }

    /// A wanted producer id is requested by this time, without waiting for the timer.
    pub(super) fn hasten_producer_id(&mut self, by: SimTime) {
        if let State::Wanted { at } = &mut self.producer_ids.state {
            *at = by.min(*at);
        }
    }

    /// Whether an epoch bump is pending and no message is in flight.
    pub(super) fn is_drained(&self) -> bool {
        matches!(self.producer_ids.state, State::DrainBump { .. })
            && self.toppars.iter().all(|toppar| toppar.in_flight == 0)
    }

    pub(super) fn on_producer_id_response(&mut self, ctx: &mut Context<'_>, id: RequestId) {
        let request = ctx.requests.get(id);
        if let Some(given) = request.producer_id {
            return self.assign_producer_id(ctx, given);
        }
        let error = RdkafkaError::ClusterAuthorizationFailed;
        let broker = ctx.config.brokers[request.broker.index()].id;
        let text = format!(
            "Failed to acquire idempotence PID from broker {broker}: {}",
            error.text()
        );
        self.fail_fatally(ctx, error, text);
    }

    pub(super) fn producer_id_failed(&mut self, now: SimTime) {
        let at = now + RETRY_INTERVAL;
        self.producer_ids.set(State::Wanted { at }, now);
        self.wake_by(at);
    }

    /// Adopts a new producer id or epoch, and wakes the broker threads.
    pub(super) fn assign_producer_id(
        &mut self,
        ctx: &mut Context<'_>,
        (producer_id, epoch): (i64, i16),
    ) {
        self.producer_ids
            .set(State::Assigned { producer_id, epoch }, ctx.now);
        self.producer_ids.epochs += 1;
        self.producer_id_assigned((producer_id, epoch));
        let fact = Fact::ProducerIdAssigned {
            producer: self.me,
            producer_id,
            epoch,
        };
        ctx.fact(self.rank, fact);
        self.wake_all_threads(ctx.now);
    }

    /// Whether the producer id allows a partition to send. A partition with an old id or epoch
    /// adopts the current one, and restarts its sequences, once it has nothing in flight.
    pub(super) fn adopt_producer_id(&mut self, toppar_index: u32) -> bool {
        let State::Assigned { producer_id, epoch } = self.producer_ids.state else {
            return self.producer_ids.state == State::Off;
        };
        let toppar = &mut self.toppars[toppar_index as usize];
        if toppar.sequences.producer_id == (producer_id, epoch) {
            return true;
        }
        if toppar.in_flight > 0 {
            return false;
        }
        let first = toppar.returned.front().map(|returned| returned.ordinal);
        let sequences = &mut toppar.sequences;
        sequences.producer_id = (producer_id, epoch);
        sequences.base = first.unwrap_or(toppar.next_ordinal - toppar.fresh.len() as u64);
        sequences.next_ack = 0;
        sequences.next_err = 0;
        true
    }

    /// Records a written batch, which implicitly acknowledges earlier messages that await a retry.
    pub(super) fn acknowledge_sequences(&mut self, ctx: &mut Context<'_>, batch: &Batch) {
        let Some(run) = batch.runs.first() else {
            return;
        };
        let toppar = &mut self.toppars[batch.toppar as usize];
        if toppar.sequences.producer_id == batch.producer_id {
            let next = next_sequence(batch.base_sequence, batch.len() as i32);
            toppar.sequences.next_ack = next;
            toppar.sequences.next_err = next;
        }
        toppar.sequences.acked = Some(run.first + batch.len() - 1);
        let mut written = Vec::new();
        while let Some(returned) = toppar.returned.front()
            && returned.ordinal < run.first
        {
            written.extend(toppar.pop_returned());
        }
        for returned in written {
            let message = (returned.ordinal, returned.message);
            self.delivered_implicitly(ctx, batch.toppar, message);
        }
    }

    /// Handles the Produce errors that idempotence treats specially. Returns whether this was one.
    pub(super) fn refuse_idempotent(
        &mut self,
        ctx: &mut Context<'_>,
        batch: &Batch,
        code: ErrorCode,
    ) -> bool {
        let toppar_index = batch.toppar;
        let sequences = self.toppars[toppar_index as usize].sequences;
        let error = RdkafkaError::of_broker(code);
        if sequences.producer_id != batch.producer_id {
            self.fail_batch(ctx, batch, &exception(error));
            return true;
        }
        if self.transactions.is_some() && self.refuse_transactional(ctx, batch, code) {
            return true;
        }
        let was_tried = batch.runs.first().is_some_and(|run| run.retries > 0);
        match code {
            ErrorCode::DuplicateSequenceNumber => {
                self.acknowledge_sequences(ctx, batch);
                for (run, messages) in batch.parts() {
                    for (ordinal, message) in (run.first..).zip(messages) {
                        self.delivered_implicitly(ctx, toppar_index, (ordinal, *message));
                    }
                }
            }
            ErrorCode::OutOfOrderSequenceNumber if batch.base_sequence > sequences.next_ack => {
                self.rewind(ctx, batch, error, code);
            }
            ErrorCode::OutOfOrderSequenceNumber => {
                let what = if batch.base_sequence == sequences.next_ack {
                    "sequence desynchronization with broker"
                } else {
                    "rewound sequence number"
                };
                let text = format!("{}: failed due to {what}", error.text());
                self.fail_fatally(ctx, error, text);
                self.fail_batch(ctx, batch, &exception(error));
            }
            ErrorCode::UnknownProducerId
                if !was_tried && batch.base_sequence == sequences.next_err =>
            {
                self.rewind(ctx, batch, error, code);
            }
            ErrorCode::UnknownProducerId => {
                self.fail_fatally(ctx, error, error.text().to_owned());
                self.fail_batch(ctx, batch, &exception(error));
            }
            code if retry_terms(code).is_some() => return false,
            _ => {
                self.note_error(batch);
                self.fail_batch(ctx, batch, &exception(error));
                if self.settings.idempotence == RdkafkaIdempotence::Gapless {
                    let meaning = "unable to satisfy gap-less guarantee";
                    let text = self.refusal(ctx, batch, (error, meaning));
                    self.fail_fatally(ctx, RdkafkaError::GaplessGuarantee, text);
                } else {
                    self.drain_and_bump(toppar_index);
                }
            }
        }
        true
    }

    pub(super) fn note_error(&mut self, batch: &Batch) {
        let sequences = &mut self.toppars[batch.toppar as usize].sequences;
        sequences.next_err = next_sequence(batch.base_sequence, batch.len() as i32);
    }

    /// Resends the batch under the next epoch, without counting a retry.
    fn rewind(
        &mut self,
        ctx: &mut Context<'_>,
        batch: &Batch,
        error: RdkafkaError,
        code: ErrorCode,
    ) {
        let terms = RetryTerms {
            counts: Counts::No,
            persisted: Persisted::No,
            leader: Leader::Same,
            error,
            code: Some(code),
        };
        self.send_again(ctx, batch, terms);
        if self.transactions.is_some() {
            let text = "skipped sequence numbers".to_owned();
            return self.fail_transaction(ctx, (error, text), Bump::AfterAbort);
        }
        self.drain_and_bump(batch.toppar);
    }

    /// Handles the Produce errors that transactions treat specially. Returns whether this was one.
    fn refuse_transactional(
        &mut self,
        ctx: &mut Context<'_>,
        batch: &Batch,
        code: ErrorCode,
    ) -> bool {
        let is_known = matches!(
            code,
            ErrorCode::DuplicateSequenceNumber | ErrorCode::OutOfOrderSequenceNumber
        );
        if is_known || retry_terms(code).is_some() {
            return false;
        }
        let error = RdkafkaError::of_broker(code);
        self.note_error(batch);
        self.fail_batch(ctx, batch, &exception(error));
        match code {
            ErrorCode::InvalidProducerEpoch => {
                let meaning = "transactional producer fenced by newer producer instance";
                let text = self.refusal(ctx, batch, (error, meaning));
                self.fail_fatally(ctx, RdkafkaError::Fenced, text);
            }
            ErrorCode::UnknownProducerId => {
                let text = "unknown producer id".to_owned();
                self.fail_transaction(ctx, (error, text), Bump::AfterAbort);
            }
            // Without a bump the batch leaves a gap, which fails the partition's next transaction.
            _ => {
                let meaning = "current transaction must be aborted";
                let text = self.refusal(ctx, batch, (error, meaning));
                self.fail_transaction(ctx, (error, text), Bump::No);
            }
        }
        true
    }

    fn refusal(
        &self,
        ctx: &Context<'_>,
        batch: &Batch,
        (error, meaning): (RdkafkaError, &str),
    ) -> String {
        let toppar = &self.toppars[batch.toppar as usize];
        let topic = &ctx.config.topics[toppar.topic.index()].name;
        let broker = toppar
            .thread
            .map(|broker| ctx.config.brokers[broker.index()].id);
        let broker = broker.map_or(-1, i64::from);
        let (producer_id, epoch) = batch.producer_id;
        format!(
            "ProduceRequest for {topic} [{}] with {} message(s) failed: {} (broker {broker} \
             PID{{Id:{producer_id},Epoch:{epoch}}}, base seq {}): {meaning}",
            toppar.number,
            batch.len(),
            error.text(),
            batch.base_sequence,
        )
    }

    /// Pauses a partition until it has nothing in flight, and requeues its unsent requests.
    pub(super) fn drain(&mut self, ctx: &mut Context<'_>, toppar_index: u32) {
        self.toppars[toppar_index as usize].sequences.drain = Drain::Until;
        self.pull_back(ctx, toppar_index);
    }

    /// Stops all sending until nothing is in flight, for an epoch bump.
    pub(super) fn drain_and_bump(&mut self, toppar_index: u32) {
        self.toppars[toppar_index as usize].sequences.drain = Drain::Until;
        if let State::Assigned { producer_id, epoch } = self.producer_ids.state {
            self.producer_ids.state = State::DrainBump { producer_id, epoch };
            self.wakes_at = SimTime::ZERO;
        }
    }

    /// Raises the client's fatal error, after which nothing is sent.
    pub(super) fn raise_fatal_error(
        &mut self,
        ctx: &mut Context<'_>,
        error: RdkafkaError,
        text: String,
    ) {
        if self.fatal.is_some() {
            return;
        }
        let fatal = if self.transactions.is_some() {
            exception_for(error, text, Remedy::NewClient)
        } else {
            Exception::shared(error, text)
        };
        let fact = Fact::ClientFailed {
            producer: self.me,
            exception: Arc::clone(&fatal),
        };
        ctx.fact(self.rank, fact);
        self.log(ctx, RdkafkaEvent::Fatal(Arc::clone(&fatal)));
        self.fatal = Some(fatal);
    }
}

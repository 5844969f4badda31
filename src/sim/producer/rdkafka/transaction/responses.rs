//! librdkafka's handlers for transactional responses: each is a success, a retry, an abortable
//! error or a fatal error.
//!
//! Source: `rd_kafka_txn_handle_FindCoordinator`, `…_AddPartitionsToTxn`, `…_AddOffsetsToTxn`,
//! `…_TxnOffsetCommit`, `…_EndTxn`, `rd_kafka_idemp_request_pid_failed`,
//! `rd_kafka_idemp_check_error`.

use crate::kafka::backoff::rdkafka_backoff_us;
use crate::kafka::rdkafka_error::RdkafkaError;
use crate::kafka::transaction::TransactionResult;
use crate::sim::fact::exception::Remedy;
use crate::sim::ids::BrokerIndex;
use crate::sim::producer::memberships::Membership;
use crate::sim::producer::rdkafka::idempotence::{RETRY_INTERVAL, State as IdState};
use crate::sim::producer::rdkafka::retry::Lost;
use crate::sim::producer::rdkafka::transaction::calls::AT_ONCE;
use crate::sim::producer::rdkafka::transaction::state::{State, normalized};
use crate::sim::producer::rdkafka::transaction::{Bump, CallRequestKind, RequestStage};
use crate::sim::producer::rdkafka::{Rdkafka, exception_for};
use crate::sim::protocol::request::RequestId;
use crate::sim::protocol::transaction::{CoordinatorKey, TxnAnswer, TxnAsk};
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};

/// The wait before `AddPartitionsToTxn` is retried after `CONCURRENT_TRANSACTIONS`.
const CONCURRENT_INTERVAL: SimSpan = SimSpan::from_millis(20);
/// The wait before the coordinator is looked up again after a lost request.
const REFRESH_INTERVAL: SimSpan = SimSpan::from_millis(50);

/// The kind of request that a response belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RequestKind {
    Coordinator,
    ProducerId,
    Partitions,
    CallRequest(CallRequestKind),
    Nothing,
}

impl RequestKind {
    fn of(body: &TxnAsk) -> Self {
        match body {
            TxnAsk::Produce(..) => Self::Nothing,
            TxnAsk::FindCoordinator(CoordinatorKey::Transaction(_)) => Self::Coordinator,
            TxnAsk::FindCoordinator(CoordinatorKey::Group(_)) => {
                Self::CallRequest(CallRequestKind::FindGroupCoordinator)
            }
            TxnAsk::InitProducerId { .. } => Self::ProducerId,
            TxnAsk::AddPartitions(..) => Self::Partitions,
            TxnAsk::AddOffsets(..) => Self::CallRequest(CallRequestKind::AddOffsets),
            TxnAsk::CommitOffsets { .. } => Self::CallRequest(CallRequestKind::CommitOffsets),
            TxnAsk::EndTxn { result, .. } => Self::CallRequest(CallRequestKind::EndTxn(*result)),
        }
    }
}

/// A successful response, or a broker or transport error.
type Response = Result<TxnAnswer, RdkafkaError>;

/// The handling of an `AddPartitionsToTxn` error.
enum Verdict {
    Retry(SimSpan),
    Abort(Bump),
    Fatal,
}

impl Rdkafka {
    /// A transactional request was answered.
    pub(in crate::sim::producer::rdkafka) fn on_transactional_response(
        &mut self,
        ctx: &mut Context<'_>,
        id: RequestId,
    ) {
        let Some(transact) = ctx.requests.get(id).transaction.as_deref() else {
            return;
        };
        let response = match transact.answer {
            TxnAnswer::Error(error) => Err(RdkafkaError::of_broker(error)),
            response => Ok(response),
        };
        let about = RequestKind::of(&transact.ask);
        self.handle_transaction_response(ctx, (about, id), response);
    }

    /// A transactional request will not be answered.
    pub(in crate::sim::producer::rdkafka) fn transactional_lost(
        &mut self,
        ctx: &mut Context<'_>,
        id: RequestId,
        lost: Lost,
    ) {
        let Some(transact) = ctx.requests.get(id).transaction.as_deref() else {
            return;
        };
        let about = RequestKind::of(&transact.ask);
        let error = match lost {
            Lost::Transport | Lost::NeverSent => RdkafkaError::Transport,
            Lost::Decommissioned => RdkafkaError::DestroyBroker,
            Lost::TimedOut => RdkafkaError::TimedOut,
            Lost::TimedOutQueue => RdkafkaError::TimedOutQueue,
        };
        self.handle_transaction_response(ctx, (about, id), Err(error));
    }

    fn handle_transaction_response(
        &mut self,
        ctx: &mut Context<'_>,
        (about, id): (RequestKind, RequestId),
        response: Response,
    ) {
        let (broker, sent) = {
            let request = ctx.requests.get(id);
            (request.broker, request.sent)
        };
        if self.fatal.is_some() {
            return;
        }
        self.wake_by(ctx.now);
        match about {
            RequestKind::Nothing => {}
            RequestKind::Coordinator => self.handle_find_coordinator(ctx, broker, response),
            RequestKind::ProducerId => self.handle_init_producer_id(ctx, broker, response),
            RequestKind::Partitions => self.handle_add_partitions(ctx, (broker, sent), response),
            RequestKind::CallRequest(kind) => self.handle_call_response(ctx, kind, response),
        }
    }

    fn handle_find_coordinator(
        &mut self,
        ctx: &mut Context<'_>,
        broker: BrokerIndex,
        response: Response,
    ) {
        if let Some(own) = &mut self.transactions {
            own.query = RequestStage::Idle;
        }
        match response {
            Ok(TxnAnswer::Coordinator(found)) if self.is_learned(found) => {
                self.set_coordinator(ctx, Some(found));
            }
            Ok(_) => {
                if let Some(usable) = self.usable_broker(ctx.now) {
                    self.request_metadata(ctx, usable, Vec::new());
                }
                self.set_coordinator(ctx, None);
            }
            Err(
                error @ (RdkafkaError::TransactionalIdAuthorizationFailed
                | RdkafkaError::ClusterAuthorizationFailed),
            ) => {
                let reason = error.text();
                let message = reason.trim_start_matches("Broker: ");
                let id = ctx.config.brokers[broker.index()].id;
                let text =
                    format!("Failed to find transaction coordinator: {id}: {reason}: {message}.");
                self.fail_fatally(ctx, error, text);
            }
            _ => self.set_coordinator(ctx, None),
        }
    }

    fn handle_init_producer_id(
        &mut self,
        ctx: &mut Context<'_>,
        broker: BrokerIndex,
        response: Response,
    ) {
        if self.producer_ids.state != IdState::Requested {
            return;
        }
        let error = match response {
            Ok(TxnAnswer::Producer(given)) => return self.assign_producer_id(ctx, given),
            Ok(_) => RdkafkaError::Unknown,
            Err(error) => error,
        };
        let text = format!(
            "Failed to acquire transactional PID from broker {}: {}",
            coordinator_name(ctx, broker),
            error.text()
        );
        match error {
            RdkafkaError::UnsupportedFeature
            | RdkafkaError::InvalidTransactionTimeout
            | RdkafkaError::TransactionalIdAuthorizationFailed
            | RdkafkaError::ClusterAuthorizationFailed => {
                return self.fail_fatally(ctx, error, text);
            }
            RdkafkaError::InvalidProducerEpoch | RdkafkaError::ProducerFenced => {
                let text = format!("Producer fenced by newer instance: {text}");
                return self.fail_fatally(ctx, RdkafkaError::Fenced, text);
            }
            RdkafkaError::NotCoordinator | RdkafkaError::CoordinatorNotAvailable => {
                self.set_coordinator(ctx, None);
            }
            _ => {}
        }
        if let Some(own) = &mut self.transactions {
            own.init_error = Some(error);
        }
        self.producer_id_failed(ctx.now);
    }

    fn handle_add_partitions(
        &mut self,
        ctx: &mut Context<'_>,
        (broker, sent): (BrokerIndex, SimTime),
        response: Response,
    ) {
        let Some(own) = &mut self.transactions else {
            return;
        };
        if !own.state.sends() {
            // An outdated response does not count, so an abort may need no `EndTxn`.
            let is_lost = matches!(
                response,
                Err(RdkafkaError::Transport | RdkafkaError::TimedOut)
            );
            own.known = own.known.saturating_sub(u32::from(!is_lost));
            return;
        }
        let now_they_are = if response.is_ok() {
            Membership::In
        } else {
            Membership::New
        };
        own.memberships.replace(Membership::Requested, now_they_are);
        let Err(error) = response else {
            own.schedule_registration(ctx.now + AT_ONCE);
            return self.wake_all_threads(ctx.now);
        };
        if is_lost_coordinator(error) {
            self.set_coordinator(ctx, None);
        }
        match verdict_on_partitions(error) {
            Verdict::Retry(wait) => {
                if let Some(own) = &mut self.transactions {
                    own.schedule_registration(ctx.now + wait);
                }
            }
            Verdict::Abort(bump) => {
                let text = format!(
                    "Failed to add partition(s) to transaction on broker {}: {} (after {} ms)",
                    coordinator_name(ctx, broker),
                    error.text(),
                    ctx.now.since(sent).as_millis()
                );
                self.fail_transaction(ctx, (error, text), bump);
            }
            Verdict::Fatal => {
                let error = normalized(error);
                let text = format!("Failed to add partitions to transaction: {}", error.text());
                self.fail_fatally(ctx, error, text);
            }
        }
    }

    /// Handles the response or error for the current call's request.
    pub(super) fn handle_call_response(
        &mut self,
        ctx: &mut Context<'_>,
        kind: CallRequestKind,
        response: Response,
    ) {
        let call_request = self.transactions.as_ref().and_then(|own| own.call_request);
        let Some(call_request) = call_request.filter(|call_request| call_request.kind == kind)
        else {
            return;
        };
        let error = match response {
            Ok(response) => return self.on_call_success(ctx, kind, response),
            Err(error) => error,
        };
        let lost = matches!(
            error,
            RdkafkaError::Transport | RdkafkaError::TimedOut | RdkafkaError::TimedOutQueue
        );
        if let CallRequestKind::EndTxn(result) = kind {
            return self.end_failed(ctx, result, (error, call_request.retries, lost));
        }
        self.offsets_failed(ctx, kind, (error, call_request.retries, lost));
    }

    fn on_call_success(
        &mut self,
        ctx: &mut Context<'_>,
        kind: CallRequestKind,
        response: TxnAnswer,
    ) {
        if let TxnAnswer::Coordinator(broker) = response {
            self.add_broker(broker);
        }
        let Some(own) = &mut self.transactions else {
            return;
        };
        let follows = match kind {
            CallRequestKind::EndTxn(result) => {
                own.call_request = None;
                return self.ended(ctx, result);
            }
            CallRequestKind::CommitOffsets => {
                own.call_request = None;
                own.offsets = None;
                return self.end_call(Ok(()));
            }
            CallRequestKind::AddOffsets => CallRequestKind::CommitOffsets,
            CallRequestKind::FindGroupCoordinator => {
                if let TxnAnswer::Coordinator(broker) = response {
                    own.group_coordinator = Some(broker);
                }
                CallRequestKind::CommitOffsets
            }
        };
        own.queue_request(follows, ctx.now, 0);
    }

    fn end_failed(
        &mut self,
        ctx: &mut Context<'_>,
        result: TransactionResult,
        (error, retries, lost): (RdkafkaError, u32, bool),
    ) {
        use RdkafkaError as E;
        if is_lost_coordinator(error) {
            self.set_coordinator(ctx, None);
        }
        let is_retried = lost
            || is_lost_coordinator(error)
            || matches!(
                error,
                E::CoordinatorLoadInProgress | E::ConcurrentTransactions
            );
        if is_retried {
            return self.retry_request(ctx, CallRequestKind::EndTxn(result), (retries, lost));
        }
        if is_fatal(error) {
            let error = normalized(error);
            let text = format!("Failed to end transaction: {}", error.text());
            return self.fail_fatally(ctx, error, text);
        }
        let needs_bump = matches!(error, E::UnknownProducerId | E::InvalidProducerIdMapping);
        let bump = if needs_bump {
            Bump::AfterAbort
        } else {
            Bump::No
        };
        let Some(own) = &mut self.transactions else {
            return;
        };
        own.call_request = None;
        if needs_bump && result == TransactionResult::Abort {
            // The coordinator no longer knows this producer id, so only the epoch bump remains.
            own.bump = bump;
            return self.ended(ctx, result);
        }
        if own.state == State::AbortingTransaction {
            own.state = State::BeginAbort;
        }
        let text = format!("Failed to end transaction: {}", error.text());
        self.fail_transaction(ctx, (error, text), bump);
        let what = match result {
            TransactionResult::Commit => "commit",
            TransactionResult::Abort => "abort",
        };
        let text = format!("EndTxn {what} failed: {}", error.text());
        self.end_call(Err(exception_for(error, text, Remedy::Abort)));
    }

    fn offsets_failed(
        &mut self,
        ctx: &mut Context<'_>,
        kind: CallRequestKind,
        (error, retries, lost): (RdkafkaError, u32, bool),
    ) {
        let is_adding = kind == CallRequestKind::AddOffsets;
        let is_late = self.offsets_deadline(kind) <= ctx.now;
        let Some(own) = &mut self.transactions else {
            return;
        };
        if is_adding && !matches!(error, RdkafkaError::Transport | RdkafkaError::TimedOut) {
            own.known = own.known.saturating_sub(1);
        }
        let refreshes =
            lost || is_lost_coordinator(error) || error == RdkafkaError::RequestTimedOut;
        if refreshes && !is_adding {
            own.group_coordinator = None;
        }
        let is_retried = refreshes
            || matches!(
                error,
                RdkafkaError::CoordinatorLoadInProgress
                    | RdkafkaError::ConcurrentTransactions
                    | RdkafkaError::UnknownTopicOrPart
            )
            || kind == CallRequestKind::FindGroupCoordinator;
        if is_retried && !is_late {
            if is_adding {
                return self.retry_request(ctx, kind, (retries, refreshes));
            }
            own.queue_request(
                CallRequestKind::CommitOffsets,
                ctx.now + RETRY_INTERVAL,
                retries + 1,
            );
            return;
        }
        own.call_request = None;
        let is_forbidden = is_fatal(error)
            || error == RdkafkaError::UnsupportedForMessageFormat
            || (!is_adding && error == RdkafkaError::InvalidProducerIdMapping);
        let error = normalized(error);
        let what = if is_adding {
            "Failed to add offsets to transaction"
        } else {
            "Failed to commit offsets to transaction"
        };
        let text = format!("{what}: {}", error.text());
        if is_forbidden {
            return self.fail_fatally(ctx, error, text);
        }
        // Offsets that could not even be added in time can be sent again.
        let remedy = if is_adding && is_retried {
            Remedy::Retry
        } else {
            self.fail_transaction(ctx, (error, text.clone()), Bump::No);
            Remedy::Abort
        };
        self.end_call(Err(exception_for(error, text, remedy)));
    }

    /// Retries a request after the request backoff (`rd_kafka_buf_retry`).
    fn retry_request(
        &mut self,
        ctx: &Context<'_>,
        kind: CallRequestKind,
        (retries, refreshes): (u32, bool),
    ) {
        let limits = (
            self.settings.retry_backoff_ms,
            self.settings.retry_backoff_max_ms,
        );
        let wait_us = rdkafka_backoff_us(limits, retries + 1, self.jitter_percent());
        let Some(own) = &mut self.transactions else {
            return;
        };
        if refreshes {
            own.schedule_query(ctx.now + REFRESH_INTERVAL);
        }
        let at = ctx.now + SimSpan::from_micros(wait_us);
        own.queue_request(kind, at, retries + 1);
    }
}

fn verdict_on_partitions(error: RdkafkaError) -> Verdict {
    use RdkafkaError as E;
    match error {
        E::ConcurrentTransactions => Verdict::Retry(CONCURRENT_INTERVAL),
        E::Transport
        | E::TimedOut
        | E::TimedOutQueue
        | E::NotCoordinator
        | E::CoordinatorNotAvailable
        | E::CoordinatorLoadInProgress
        | E::UnknownTopicOrPart => Verdict::Retry(RETRY_INTERVAL),
        E::UnknownProducerId | E::InvalidProducerIdMapping => Verdict::Abort(Bump::AfterAbort),
        error if is_fatal(error) => Verdict::Fatal,
        _ => Verdict::Abort(Bump::No),
    }
}

const fn is_fatal(error: RdkafkaError) -> bool {
    use RdkafkaError as E;
    matches!(
        error,
        E::InvalidProducerEpoch
            | E::ProducerFenced
            | E::TransactionalIdAuthorizationFailed
            | E::ClusterAuthorizationFailed
            | E::InvalidTxnState
    )
}

const fn is_lost_coordinator(error: RdkafkaError) -> bool {
    matches!(
        error,
        RdkafkaError::NotCoordinator | RdkafkaError::CoordinatorNotAvailable
    )
}

/// The name of the logical broker, with the id of the one behind it.
fn coordinator_name(ctx: &Context<'_>, broker: BrokerIndex) -> String {
    let id = ctx.config.brokers[broker.index()].id;
    format!("TxnCoordinator/{id}")
}

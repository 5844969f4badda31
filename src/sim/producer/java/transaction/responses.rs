//! The Java producer's handlers for transactional responses: each is a success, a retry, an
//! abortable error or a fatal error.
//!
//! Source: the handlers of `TransactionManager`.

use std::sync::Arc;

use crate::kafka::acl::{AclOperation, ResourceType};
use crate::kafka::error::ErrorCode;
use crate::kafka::exception::ExceptionClass;
use crate::kafka::message::topic_not_authorized;
use crate::kafka::transaction::{
    NO_PRODUCER_ID, ProducerIdAndEpoch, TransactionResult, TransactionVersion,
};
use crate::kafka::transaction_message as message;
use crate::kafka::version::KafkaVersion;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::Exception;
use crate::sim::producer::java::client::Client;
use crate::sim::producer::java::errors::exception_of;
use crate::sim::producer::java::transaction::requests::{
    CoordinatorType, RequestProgress, Requester, TxnRequest, TxnRequestKind,
};
use crate::sim::producer::java::transaction::state::State;
use crate::sim::producer::java::transaction::{Started, TransactionManager};
use crate::sim::producer::memberships::Membership;
use crate::sim::protocol::request::RequestId;
use crate::sim::protocol::transaction::TxnAnswer;
use crate::sim::runtime::context::Context;

/// The backoff for adding a transaction's first partition while the previous transaction is still
/// completing (`ADD_PARTITIONS_RETRY_BACKOFF_MS`).
const ADD_PARTITIONS_RETRY_BACKOFF_MS: u64 = 20;

impl Client {
    /// A transactional request was answered.
    pub(in crate::sim::producer) fn on_transactional(
        &mut self,
        ctx: &mut Context<'_>,
        id: RequestId,
    ) {
        let transaction = ctx.requests.get(id).transaction.as_ref();
        let response = transaction.map_or(TxnAnswer::Done, |transact| transact.answer);
        let Some(mut manager) = self.transaction.take() else {
            return;
        };
        match manager.current.take() {
            Some(RequestProgress::InFlight(request)) => match response {
                TxnAnswer::Error(error) => {
                    let exception = self.exception_of_request(ctx, &manager, &request, error);
                    manager.on_error(request, error, exception);
                }
                response => self.on_success(ctx, &mut manager, (request, response)),
            },
            other => manager.current = other,
        }
        self.log_transition(ctx, &mut manager);
        self.put_back(manager);
    }

    /// The exception of an error code. That of a denial names the group or the topics.
    fn exception_of_request(
        &self,
        ctx: &Context<'_>,
        manager: &TransactionManager,
        request: &TxnRequest,
        error: ErrorCode,
    ) -> Arc<Exception> {
        let text = match (error, &request.kind, &manager.offsets) {
            (ErrorCode::GroupAuthorizationFailed, _, Some((group, _))) => {
                let group = &ctx.config.groups[group.index()].name;
                format!("Not authorized to access group: {group}")
            }
            (
                ErrorCode::TopicAuthorizationFailed,
                TxnRequestKind::AddPartitions { queues, .. },
                _,
            ) => topic_not_authorized(&self.denied_topics(ctx, queues).join(", ")),
            _ => return exception_of(error, manager.client),
        };
        Exception::shared(error.exception(), text)
    }

    /// The topics of these queues that the client may not write to. A real response has an error
    /// for each partition; the simulated one has only the first.
    fn denied_topics<'a>(&self, ctx: &'a Context<'_>, queues: &[u32]) -> Vec<&'a str> {
        let client = ClientIndex::Producer(self.me);
        let mut denied = Vec::new();
        for &queue in queues {
            let topic = self.accumulator.queues[queue as usize].topic;
            let name = &*ctx.config.topics[topic.index()].name;
            let resource = (ResourceType::Topic, name);
            if !ctx.access.allows(client, AclOperation::Write, resource) && !denied.contains(&name)
            {
                denied.push(name);
            }
        }
        denied
    }

    fn on_success(
        &mut self,
        ctx: &mut Context<'_>,
        manager: &mut TransactionManager,
        (request, response): (TxnRequest, TxnAnswer),
    ) {
        match (&request.kind, response) {
            (TxnRequestKind::FindCoordinator(who), TxnAnswer::Coordinator(broker)) => match who {
                CoordinatorType::Transaction => manager.coordinator = Some(broker),
                CoordinatorType::Group => manager.group_coordinator = Some(broker),
            },
            (TxnRequestKind::InitProducerId(current), TxnAnswer::Producer(producer)) => {
                self.adopt(ctx, manager, producer);
                manager.state = State::Ready;
                manager.last_error = None;
                if current.is_some() {
                    self.idempotence.reset_sequences(&mut self.accumulator);
                }
            }
            (TxnRequestKind::AddPartitions { queues, .. }, _) => {
                for &queue in queues {
                    manager.memberships.set(queue, Membership::In);
                }
                manager.started = Started::Yes;
            }
            (TxnRequestKind::AddOffsets, _) => {
                manager.started = Started::Yes;
                let kind = TxnRequestKind::CommitOffsets;
                manager.enqueue(TxnRequest::new(kind, Requester::Call));
                return;
            }
            (TxnRequestKind::CommitOffsets, _) => manager.offsets = None,
            (TxnRequestKind::EndTxn { version, .. }, TxnAnswer::Producer(producer)) => {
                if *version == TransactionVersion::Two && producer.0 != NO_PRODUCER_ID {
                    self.adopt(ctx, manager, producer);
                    self.idempotence.reset_sequences(&mut self.accumulator);
                }
                manager.reset();
            }
            _ => {}
        }
        manager.finish_call_of(&request, Ok(()));
    }

    /// Adopts a producer id and epoch. The per-transaction epoch bumps of version 2 are not logged.
    fn adopt(
        &mut self,
        ctx: &mut Context<'_>,
        manager: &mut TransactionManager,
        producer: ProducerIdAndEpoch,
    ) {
        let (producer_id, _) = producer;
        let has_changed = manager.state == State::Initializing
            || manager
                .producer
                .is_none_or(|(known, _)| known != producer_id);
        manager.producer = Some(producer);
        self.idempotence.adopt(producer);
        if has_changed {
            self.emit_producer_id(ctx, producer);
        }
    }
}

/// The handling of an error in a transactional response.
enum Verdict {
    /// The coordinator is looked up again, and the request is sent again.
    LookUp,
    /// The request is sent again.
    Retry,
    Abortable(Arc<Exception>),
    /// Abortable, and version 1 needs another epoch after it.
    AbortableWithEpoch(Arc<Exception>),
    Fatal(Arc<Exception>),
}

impl TransactionManager {
    /// A request was answered with an error.
    fn on_error(&mut self, mut request: TxnRequest, error: ErrorCode, own: Arc<Exception>) {
        match verdict(&request.kind, error, own, self.client) {
            Verdict::LookUp => self.redirect(request),
            Verdict::Retry => {
                let is_first = self.memberships.queues_with(Membership::In).is_empty();
                if let TxnRequestKind::AddPartitions { backoff_ms, .. } = &mut request.kind {
                    *backoff_ms = self.retry_backoff_ms;
                    if error == ErrorCode::ConcurrentTransactions && is_first {
                        *backoff_ms = (*backoff_ms).min(ADD_PARTITIONS_RETRY_BACKOFF_MS);
                    }
                }
                self.reenqueue(request);
            }
            Verdict::Abortable(error) => self.give_up(&request, error),
            Verdict::AbortableWithEpoch(error) => {
                self.want_epoch();
                self.give_up(&request, error);
            }
            Verdict::Fatal(error) => {
                self.finish_call_of(&request, Err(Arc::clone(&error)));
                self.fatal(error);
            }
        }
    }

    fn give_up(&mut self, request: &TxnRequest, error: Arc<Exception>) {
        if let TxnRequestKind::AddPartitions { queues, .. } = &request.kind {
            for &queue in queues {
                self.memberships.set(queue, Membership::Out);
            }
        }
        self.finish_call_of(request, Err(Arc::clone(&error)));
        self.abortable(error);
    }
}

/// Classifies an error as the client's handler does. `own` is the error code's exception.
fn verdict(
    kind: &TxnRequestKind,
    error: ErrorCode,
    own: Arc<Exception>,
    client: KafkaVersion,
) -> Verdict {
    use ErrorCode as E;
    use TxnRequestKind as K;
    let kafka = |text: String| Exception::shared(ExceptionClass::Kafka, text);
    let is_in_transaction = matches!(
        kind,
        K::AddPartitions { .. } | K::AddOffsets | K::EndTxn { .. }
    );
    let is_abort = matches!(kind, K::EndTxn { result, .. } if *result == TransactionResult::Abort);
    match (error, kind) {
        (E::NotCoordinator | E::CoordinatorNotAvailable, K::FindCoordinator(_)) => Verdict::Retry,
        (E::NotCoordinator | E::CoordinatorNotAvailable, _)
        | (E::RequestTimedOut, K::CommitOffsets) => Verdict::LookUp,
        _ if error.is_retriable() => Verdict::Retry,
        (E::InvalidProducerEpoch, K::CommitOffsets) if !client.at_least(3, 6) => {
            Verdict::Fatal(own)
        }
        (E::InvalidProducerEpoch | E::ProducerFenced, _) => {
            Verdict::Fatal(exception_of(E::ProducerFenced, client))
        }
        (E::TransactionAbortable, _) if is_abort && client.at_least(4, 1) => {
            Verdict::Fatal(kafka(message::FAILED_TO_ABORT.to_owned()))
        }
        (E::TransactionAbortable | E::GroupAuthorizationFailed, _)
        | (E::TopicAuthorizationFailed, K::AddPartitions { .. })
        | (E::FencedInstanceId, K::CommitOffsets) => Verdict::Abortable(own),
        (E::UnknownMemberId | E::IllegalGeneration, K::CommitOffsets) => {
            let why = error.default_message();
            let text = format!(
                "Transaction offset Commit failed due to consumer group metadata mismatch: {why}"
            );
            Verdict::Abortable(Exception::shared(ExceptionClass::CommitFailed, text))
        }
        (
            E::TransactionalIdAuthorizationFailed | E::ClusterAuthorizationFailed,
            K::InitProducerId(_),
        ) if client.survives_denied_producer_id() => Verdict::Abortable(own),
        (E::TransactionalIdAuthorizationFailed, _)
        | (E::ClusterAuthorizationFailed, K::InitProducerId(_))
        | (E::InvalidTxnState, K::EndTxn { .. }) => Verdict::Fatal(own),
        (E::InvalidTxnState, _) if is_in_transaction && client.at_least(3, 6) => {
            Verdict::Fatal(own)
        }
        (E::InvalidProducerIdMapping, _)
            if is_in_transaction && client.treats_pid_mapping_as_fatal() =>
        {
            Verdict::Fatal(own)
        }
        (E::InvalidProducerIdMapping | E::UnknownProducerId, _)
            if is_in_transaction && client.bumps_epochs() =>
        {
            Verdict::AbortableWithEpoch(own)
        }
        // Older clients wrap these, and the wrapper's message is its cause.
        (E::InvalidTxnState | E::InvalidProducerIdMapping, K::AddPartitions { .. }) => {
            let class = error.exception().qualified_name();
            Verdict::Fatal(kafka(format!("{class}: {}", own.text)))
        }
        (_, K::AddPartitions { .. }) => Verdict::Abortable(kafka(format!(
            "Could not add partitions to transaction due to errors: {error}"
        ))),
        _ => Verdict::Fatal(kafka(unexpected(kind, error))),
    }
}

/// The text of an error that a handler does not know.
fn unexpected(kind: &TxnRequestKind, error: ErrorCode) -> String {
    let text = error.default_message();
    match kind {
        TxnRequestKind::InitProducerId(_) => {
            format!("Unexpected error in InitProducerIdResponse; {text}")
        }
        TxnRequestKind::AddOffsets => {
            format!("Unexpected error in AddOffsetsToTxnResponse: {text}")
        }
        TxnRequestKind::CommitOffsets => {
            format!("Unexpected error in TxnOffsetCommitResponse: {text}")
        }
        TxnRequestKind::EndTxn { .. } => format!("Unhandled error in EndTxnResponse: {text}"),
        TxnRequestKind::AddPartitions { .. } | TxnRequestKind::FindCoordinator(_) => {
            format!("Could not find a coordinator due to unexpected error: {text}")
        }
    }
}

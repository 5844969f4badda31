//! Maps the transaction coordinator's errors to the codes that a client's request versions support.
//!
//! Source: `KafkaApis`, `AddPartitionsToTxnManager`, `ReplicaManager.handleProduceAppend`,
//! `CoordinatorOperationExceptionHelper`.
//!
//! librdkafka sends Produce v10, `TxnOffsetCommit` v3, `InitProducerId` v4, `EndTxn` v1, and v0 of
//! `AddPartitionsToTxn` and `AddOffsetsToTxn`.

use crate::kafka::error::ErrorCode;
use crate::kafka::transaction::TransactionVersion;
use crate::sim::config::ClientConfig;
use crate::sim::protocol::external::{Details, KnownErrors};
use crate::sim::protocol::request::RequestId;
use crate::sim::protocol::transaction::TxnAsk;
use crate::sim::runtime::context::Context;

/// The error for a transactional request, replaced by an older code if its version requires that.
pub(super) fn downgraded(ctx: &Context<'_>, id: RequestId, error: ErrorCode) -> ErrorCode {
    let request = ctx.requests.get(id);
    let client = &ctx.config.producers[request.channel.producer.index()].client;
    let body = request.transaction.as_ref().map(|it| &it.ask);
    let (knows_fenced, knows_abortable) = match (request.details(), client) {
        (Some(&(Details::Errors(known) | Details::Produce(_, known))), _) => (
            known >= KnownErrors::ProducerFenced,
            known >= KnownErrors::TransactionAbortable,
        ),
        (Some(_), _) => (false, false),
        (None, ClientConfig::Java(it)) => (it.version.at_least(2, 7), it.version.at_least(3, 8)),
        (None, ClientConfig::Rdkafka(_)) => {
            (matches!(body, Some(TxnAsk::InitProducerId { .. })), false)
        }
    };
    let is_abortable = knows_abortable && ctx.config.kafka.reports_transaction_abortable();
    match error {
        ErrorCode::ProducerFenced if !knows_fenced => ErrorCode::InvalidProducerEpoch,
        ErrorCode::TransactionAbortable if !is_abortable => ErrorCode::InvalidTxnState,
        error => error,
    }
}

/// A failed verification, as the error of a Produce request.
pub(super) fn for_produce(error: ErrorCode, version: TransactionVersion) -> ErrorCode {
    match error {
        ErrorCode::ProducerFenced => ErrorCode::InvalidProducerEpoch,
        ErrorCode::CoordinatorLoadInProgress
        | ErrorCode::CoordinatorNotAvailable
        | ErrorCode::NotCoordinator
        | ErrorCode::NetworkException => ErrorCode::NotEnoughReplicas,
        ErrorCode::ConcurrentTransactions if version == TransactionVersion::One => {
            ErrorCode::NotEnoughReplicas
        }
        error => error,
    }
}

/// A failed verification, as the error of a `TxnOffsetCommit` request.
pub(super) fn for_offsets(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::ProducerFenced => ErrorCode::InvalidProducerEpoch,
        ErrorCode::NetworkException => ErrorCode::CoordinatorLoadInProgress,
        error => error,
    }
}

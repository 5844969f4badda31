//! Groups the errors of both clients by the way in which their causes are searched for.

use crate::kafka::error::ErrorCode;
use crate::kafka::exception::ExceptionClass as Java;
use crate::kafka::rdkafka_error::RdkafkaError as Rdkafka;
use crate::sim::fact::ErrorClass;

/// A class of errors whose causes are searched for in the same way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Family {
    /// A timeout, or a full buffer or queue.
    Timeout,
    /// A retry might have helped.
    Retriable,
    Denied,
    TooLarge,
    Fenced,
    /// The offsets of a transaction belong to an old generation of their group.
    Rebalanced,
    /// The error follows from an earlier one.
    Consequence,
    /// The leader's validation rejected the batch.
    Invalid,
    /// The coordinator does not know the producer id.
    UnknownId,
    /// The error's message needs no further explanation.
    Other,
}

impl Family {
    pub(super) fn of(class: ErrorClass) -> Self {
        match class {
            ErrorClass::Java(Java::Timeout | Java::BufferExhausted)
            | ErrorClass::Rdkafka(
                Rdkafka::MsgTimedOut
                | Rdkafka::QueueFull
                | Rdkafka::TimedOutQueue
                | Rdkafka::TimedOut,
            ) => Self::Timeout,
            ErrorClass::Java(Java::RecordTooLarge | Java::RecordBatchTooLarge)
            | ErrorClass::Rdkafka(Rdkafka::MsgSizeTooLarge | Rdkafka::RecordListTooLarge) => {
                Self::TooLarge
            }
            ErrorClass::Java(
                Java::ProducerFenced | Java::InvalidProducerEpoch | Java::InvalidTxnState,
            )
            | ErrorClass::Rdkafka(
                Rdkafka::Fenced
                | Rdkafka::ProducerFenced
                | Rdkafka::InvalidProducerEpoch
                | Rdkafka::InvalidTxnState,
            ) => Self::Fenced,
            ErrorClass::Java(Java::CommitFailed)
            | ErrorClass::Rdkafka(Rdkafka::IllegalGeneration | Rdkafka::UnknownMemberId) => {
                Self::Rebalanced
            }
            ErrorClass::Java(
                Java::Kafka
                | Java::IllegalState
                | Java::TransactionAborted
                | Java::TransactionAbortable
                | Java::OutOfOrderSequence
                | Java::UnknownProducerId,
            )
            | ErrorClass::Rdkafka(
                Rdkafka::Fatal
                | Rdkafka::State
                | Rdkafka::PurgeQueue
                | Rdkafka::PurgeInflight
                | Rdkafka::GaplessGuarantee
                | Rdkafka::Inconsistent
                | Rdkafka::Destroy
                | Rdkafka::OutOfOrderSequenceNumber
                | Rdkafka::UnknownProducerId,
            ) => Self::Consequence,
            ErrorClass::Rdkafka(
                Rdkafka::Authentication
                | Rdkafka::Ssl
                | Rdkafka::TopicAuthorizationFailed
                | Rdkafka::ClusterAuthorizationFailed
                | Rdkafka::TransactionalIdAuthorizationFailed,
            ) => Self::Denied,
            ErrorClass::Rdkafka(
                Rdkafka::Transport | Rdkafka::UnknownPartition | Rdkafka::UnknownTopic,
            ) => Self::Retriable,
            _ if class.is_java(Java::Authentication) || class.is_java(Java::Authorization) => {
                Self::Denied
            }
            _ => match code_of(class) {
                Some(ErrorCode::InvalidRecord) => Self::Invalid,
                Some(ErrorCode::InvalidProducerIdMapping) => Self::UnknownId,
                Some(code) if code.is_retriable() => Self::Retriable,
                _ => Self::Other,
            },
        }
    }
}

/// The broker's error that a client reports as `class`.
pub(super) fn code_of(class: ErrorClass) -> Option<ErrorCode> {
    match class {
        ErrorClass::Java(class) => ErrorCode::ALL
            .iter()
            .copied()
            .find(|it| it.exception() == class),
        ErrorClass::Rdkafka(error) => ErrorCode::from_code(error.code()),
    }
}

//! Maps error codes to the Java producer's exceptions, and says which are fatal, by client version.

use std::sync::Arc;

use crate::kafka::error::ErrorCode;
use crate::kafka::exception::ExceptionClass;
use crate::kafka::message::{BufferExhausted, NO_MEMORY_BEFORE_3_1};
use crate::kafka::transaction_message::OLD_EPOCH_BEFORE_2_7;
use crate::kafka::version::KafkaVersion;
use crate::sim::fact::Exception;
use crate::sim::fact::exception::ExceptionKind;

/// `Errors.exception`. Before 2.7, an old epoch and a fenced producer are the same error.
pub(super) fn exception_of(error: ErrorCode, client: KafkaVersion) -> Arc<Exception> {
    match error {
        ErrorCode::InvalidProducerEpoch | ErrorCode::ProducerFenced if !client.at_least(2, 7) => {
            Exception::shared(ExceptionClass::ProducerFenced, OLD_EPOCH_BEFORE_2_7)
        }
        _ => Exception::shared(error.exception(), error.default_message()),
    }
}

/// What `BufferPool.allocate` throws when `max.block.ms` is over.
pub(super) fn no_memory(pool: &BufferExhausted, client: KafkaVersion) -> Arc<Exception> {
    let class = if client.throws_buffer_exhausted() {
        ExceptionClass::BufferExhausted
    } else {
        ExceptionClass::Timeout
    };
    let text = if client.reports_pool_sizes() {
        pool.text()
    } else {
        format!("{NO_MEMORY_BEFORE_3_1} {} ms.", pool.max_block_ms)
    };
    Exception::of_kind(class, ExceptionKind::BufferFull, text)
}

/// Whether a failed batch or `send()` ends an idempotent or transactional client
/// (`TransactionManager.maybeTransitionToErrorState`).
pub(super) fn is_fatal(exception: &Exception, client: KafkaVersion) -> bool {
    let is = |class| exception.class.is_java(class);
    is(ExceptionClass::ClusterAuthorization)
        || is(ExceptionClass::TransactionalIdAuthorization)
        || is(ExceptionClass::ProducerFenced)
        || is(ExceptionClass::UnsupportedVersion)
        || (is(ExceptionClass::InvalidPidMapping) && client.treats_pid_mapping_as_fatal())
}

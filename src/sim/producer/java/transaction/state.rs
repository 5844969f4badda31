//! The state machine of the Java producer's `TransactionManager`: valid transitions, and abortable
//! and fatal errors.

use std::sync::Arc;

use crate::kafka::exception::ExceptionClass;
use crate::kafka::transaction::TransactionVersion;
use crate::kafka::transaction_message::{self as message, SequenceRecovery};
use crate::kafka::version::KafkaVersion;
use crate::sim::fact::Exception;
use crate::sim::fact::log_event::ProducerEvent;
use crate::sim::producer::java::errors::is_fatal;
use crate::sim::producer::java::transaction::{EpochBump, TransactionManager};

/// `TransactionManager.State`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "SCREAMING_SNAKE_CASE")]
pub enum State {
    /// `initTransactions()` was not called.
    Uninitialized,
    /// The client is requesting its producer id and epoch.
    Initializing,
    /// A transaction can begin.
    Ready,
    /// A transaction is open.
    InTransaction,
    /// The transaction is being committed.
    CommittingTransaction,
    /// The transaction is being aborted.
    AbortingTransaction,
    /// The transaction can only be aborted.
    AbortableError,
    /// Nothing can be done but `close()`.
    FatalError,
}

impl State {
    /// The name in messages.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Whether it may follow another one (`isTransitionValid`).
    const fn may_follow(self, source: Self) -> bool {
        use State as S;
        match self {
            S::Uninitialized => matches!(source, S::Ready | S::AbortableError),
            S::Initializing => matches!(
                source,
                S::Uninitialized | S::CommittingTransaction | S::AbortingTransaction
            ),
            S::Ready => matches!(
                source,
                S::Initializing | S::CommittingTransaction | S::AbortingTransaction
            ),
            S::InTransaction => matches!(source, S::Ready),
            S::CommittingTransaction => matches!(source, S::InTransaction),
            S::AbortingTransaction => matches!(source, S::InTransaction | S::AbortableError),
            S::AbortableError => matches!(
                source,
                S::InTransaction | S::CommittingTransaction | S::AbortableError | S::Initializing
            ),
            S::FatalError => true,
        }
    }
}

impl TransactionManager {
    /// Changes state. On the application's thread an invalid transition throws, and is not fatal.
    pub(super) fn move_to(&mut self, target: State) -> Result<(), Arc<Exception>> {
        if !target.may_follow(self.state) {
            let from = self.state.name();
            let to = target.name();
            let text = message::invalid_transition(&self.transactional_id, from, to);
            let class = if self.client.requires_repeated_calls() {
                ExceptionClass::IllegalState
            } else {
                ExceptionClass::Kafka
            };
            return Err(Exception::shared(class, text));
        }
        self.state = target;
        self.last_error = None;
        Ok(())
    }

    /// `transitionToAbortableError`. An abort in progress continues.
    pub(super) fn abortable(&mut self, error: Arc<Exception>) {
        if self.state == State::AbortingTransaction {
            return;
        }
        if State::AbortableError.may_follow(self.state) {
            if self.state != State::AbortableError {
                self.unlogged = Some(ProducerEvent::Abortable(Arc::clone(&error)));
            }
            self.state = State::AbortableError;
            self.last_error = Some(error);
        }
    }

    /// `transitionToFatalError`. The blocked call fails with the error.
    pub(super) fn fatal(&mut self, error: Arc<Exception>) {
        self.unlogged = Some(ProducerEvent::Fatal(Arc::clone(&error)));
        self.state = State::FatalError;
        self.last_error = Some(Arc::clone(&error));
        self.finish(Err(error));
    }

    /// Whether there is an error of either kind.
    pub(super) fn has_error(&self) -> bool {
        matches!(self.state, State::AbortableError | State::FatalError)
    }

    /// Throws if the manager is in an error state (`maybeFailWithError`).
    pub(super) fn check_error(&self) -> Result<(), Arc<Exception>> {
        let Some(error) = self.last_error.as_ref().filter(|_| self.has_error()) else {
            return Ok(());
        };
        let id = &self.transactional_id;
        let (producer_id, epoch) = self.producer.unwrap_or((-1, -1));
        let is = |class| error.class.is_java(class);
        Err(
            if is(ExceptionClass::ProducerFenced) && self.client.at_least(2, 3) {
                let text = if self.client >= KafkaVersion::new(3, 1, 1) {
                    message::fenced(id, producer_id, epoch)
                } else {
                    message::FENCED_BEFORE_3_1_1.to_owned()
                };
                Exception::shared(ExceptionClass::ProducerFenced, text)
            } else if is(ExceptionClass::InvalidProducerEpoch) {
                let text = message::old_epoch(id, producer_id, epoch);
                Exception::shared(ExceptionClass::InvalidProducerEpoch, text)
            } else if is(ExceptionClass::IllegalState) {
                let text = message::invalid_previous_transition(id, producer_id, epoch);
                Exception::shared(ExceptionClass::IllegalState, text)
            } else {
                Exception::shared(ExceptionClass::Kafka, message::IN_ERROR_STATE)
            },
        )
    }

    /// A batch failed for good, or `send()` ended in an exception
    /// (`maybeTransitionToErrorState`).
    pub(crate) fn on_failed(&mut self, error: &Arc<Exception>) {
        if is_fatal(error, self.client) {
            return self.fatal(Arc::clone(error));
        }
        if self.state == State::FatalError {
            return;
        }
        let is_wrapped = self.client.wraps_retriable_as_abortable()
            && (error.class.is_java(ExceptionClass::Retriable)
                || error.class.is_java(ExceptionClass::InvalidTxnState));
        let error = if is_wrapped {
            Exception::shared(
                ExceptionClass::TransactionAbortable,
                message::ABORTED_AFTER_RETRIES,
            )
        } else {
            Arc::clone(error)
        };
        if !self.is_completing() {
            self.want_epoch();
        }
        self.abortable(error);
    }

    /// In version 1 the client itself asks for another epoch after an error
    /// (`needToTriggerEpochBumpFromClient`). Every broker that is simulated can give one.
    pub(super) fn want_epoch(&mut self) {
        if self.version == TransactionVersion::One && self.client.bumps_epochs() {
            self.epoch_bump = EpochBump::AfterEnd;
        }
    }

    /// The error of a denied `InitProducerId`, if the client is in that state. It then returns to
    /// `UNINITIALIZED` (`Sender.shouldHandleAuthorizationError`).
    pub(super) fn take_authorization_error(&mut self) -> Option<Arc<Exception>> {
        let error = self.last_error.take_if(|error| {
            self.state == State::AbortableError
                && (error
                    .class
                    .is_java(ExceptionClass::TransactionalIdAuthorization)
                    || error.class.is_java(ExceptionClass::ClusterAuthorization))
        })?;
        self.state = State::Uninitialized;
        Some(error)
    }

    /// Handles lost batches that the broker may have written. The error is abortable if the client
    /// can bump its epoch, and fatal otherwise.
    pub(super) fn lose_sequences(&mut self) {
        let recovery = if self.client.bumps_epochs() {
            SequenceRecovery::Abort
        } else {
            SequenceRecovery::None
        };
        let text = message::unresolved_sequences(recovery);
        let error = Exception::shared(ExceptionClass::Kafka, text);
        match recovery {
            SequenceRecovery::Abort => {
                self.want_epoch();
                self.abortable(error);
            }
            SequenceRecovery::None => self.fatal(error),
        }
    }
}

//! librdkafka's transaction states, and the abortable and fatal errors that end a transaction.
//!
//! Source: `rd_kafka_txn_state_t`, `rd_kafka_txn_require_states0`, `rd_kafka_txn_set_fatal_error`,
//! `rd_kafka_txn_set_abortable_error0`.

use std::sync::Arc;

use crate::kafka::rdkafka_error::RdkafkaError;
use crate::sim::fact::Fact;
use crate::sim::fact::exception::Remedy;
use crate::sim::fact::log_event::RdkafkaEvent;
use crate::sim::producer::api::Outcome;
use crate::sim::producer::rdkafka::idempotence::State as IdState;
use crate::sim::producer::rdkafka::transaction::{Bump, Caller, Stage, Transactions};
use crate::sim::producer::rdkafka::{Rdkafka, Wakeup, exception_for};
use crate::sim::runtime::context::Context;

/// `rd_kafka_txn_state_t`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
pub enum State {
    /// `init_transactions()` was not called.
    Init,
    /// The client is requesting its producer id.
    #[strum(serialize = "WaitPID")]
    WaitPid,
    /// The id is assigned, but the call has not yet returned that result.
    ReadyNotAcked,
    /// A transaction can begin.
    Ready,
    /// A transaction is open.
    InTransaction,
    /// A commit is flushing the messages.
    BeginCommit,
    /// The coordinator is asked to commit.
    CommittingTransaction,
    /// Committed, but the call has not yet returned that result.
    CommitNotAcked,
    /// An abort is purging the messages.
    BeginAbort,
    /// The coordinator is asked to abort.
    AbortingTransaction,
    /// Aborted, but the call has not yet returned that result.
    AbortedNotAcked,
    /// The transaction can only be aborted.
    AbortableError,
    /// Nothing can be done with this client.
    FatalError,
}

impl State {
    /// The name, as in statistics and messages (`rd_kafka_txn_state2str`).
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Whether `produce()` takes messages in it (`txn_may_enq`).
    pub(crate) const fn takes(self) -> bool {
        matches!(self, Self::InTransaction)
    }

    /// Whether messages may be sent in it.
    pub(crate) const fn sends(self) -> bool {
        matches!(self, Self::InTransaction | Self::BeginCommit)
    }
}

impl Transactions {
    /// Fails unless the state is one of these, with the error that led to it where one did.
    pub(super) fn require(&self, states: &[State]) -> Outcome {
        if states.contains(&self.state) {
            return Ok(());
        }
        let stored = self
            .error
            .clone()
            .filter(|_| matches!(self.state, State::FatalError | State::AbortableError));
        Err(stored.unwrap_or_else(|| {
            let text = format!("Operation not valid in state {}", self.state.name());
            exception_for(RdkafkaError::State, text, Remedy::None)
        }))
    }
}

impl Rdkafka {
    /// Its transactional state, if it has transactions.
    pub(in crate::sim::producer::rdkafka) fn transaction_state(&self) -> Option<State> {
        self.transactions.as_ref().map(|own| own.state)
    }

    /// Raises an abortable error and purges queued messages. Only a transaction's first error is
    /// kept.
    pub(in crate::sim::producer::rdkafka) fn fail_transaction(
        &mut self,
        ctx: &mut Context<'_>,
        (error, text): (RdkafkaError, String),
        bump: Bump,
    ) {
        let Some(own) = &mut self.transactions else {
            return;
        };
        if self.fatal.is_some() {
            return;
        }
        if bump == Bump::AfterAbort {
            own.bump = bump;
            if let IdState::Assigned { producer_id, epoch } = self.producer_ids.state {
                let state = IdState::WaitTxnAbort { producer_id, epoch };
                self.producer_ids.set(state, ctx.now);
            }
        }
        let may_fail = matches!(
            own.state,
            State::InTransaction
                | State::BeginCommit
                | State::CommittingTransaction
                | State::AbortableError
                | State::BeginAbort
        );
        if own.error.is_some() || !may_fail || own.state == State::AbortableError {
            return;
        }
        let failed = exception_for(error, text, Remedy::Abort);
        let bumps = bump == Bump::AfterAbort;
        let event = RdkafkaEvent::Abortable(own.state.name(), Arc::clone(&failed), bumps);
        own.error = Some(Arc::clone(&failed));
        if own.state != State::BeginAbort {
            own.state = State::AbortableError;
        }
        let fact = Fact::TransactionFailed {
            producer: self.me,
            exception: failed,
        };
        self.log(ctx, event);
        ctx.fact(self.rank, fact);
        self.purge_transaction(ctx);
    }

    /// Raises a fatal error, fails any blocked call, and purges queued messages.
    pub(in crate::sim::producer::rdkafka) fn fail_fatally(
        &mut self,
        ctx: &mut Context<'_>,
        error: RdkafkaError,
        text: String,
    ) {
        if self.fatal.is_some() {
            return;
        }
        self.raise_fatal_error(ctx, error, text);
        let fatal = self.fatal.clone();
        if let (Some(own), Some(fatal)) = (&mut self.transactions, fatal) {
            own.state = State::FatalError;
            own.error = Some(Arc::clone(&fatal));
            own.call_request = None;
            self.end_call(Err(fatal));
        }
        self.purge_transaction(ctx);
    }

    /// Sets the current call's result, and wakes its thread.
    pub(super) fn end_call(&mut self, outcome: Outcome) {
        let Some(own) = &mut self.transactions else {
            return;
        };
        let Some(call) = &mut own.call else {
            return;
        };
        // An earlier result takes precedence.
        call.outcome.get_or_insert(outcome);
        if call.caller == Caller::Waits && call.stage == Stage::Requesting {
            self.notify(Wakeup::Transaction);
        }
    }
}

/// The error as the transactional API reports it (`rd_kafka_txn_normalize_err`).
pub(super) const fn normalized(error: RdkafkaError) -> RdkafkaError {
    match error {
        RdkafkaError::InvalidProducerEpoch | RdkafkaError::ProducerFenced => RdkafkaError::Fenced,
        RdkafkaError::TimedOutQueue => RdkafkaError::TimedOut,
        other => other,
    }
}

//! How librdkafka ends a transaction. `commit_transaction()` flushes the queue and sends `EndTxn`.
//! `abort_transaction()` purges the queue, waits for in-flight messages, sends `EndTxn`, and bumps
//! the epoch if the sequences are uncertain.

use crate::kafka::rdkafka_error::RdkafkaError;
use crate::kafka::transaction::TransactionResult;
use crate::kafka::transaction_message::AwaitedOperation;
use crate::sim::fact::exception::Remedy;
use crate::sim::producer::api::Outcome;
use crate::sim::producer::memberships::Membership;
use crate::sim::producer::rdkafka::idempotence::State as IdState;
use crate::sim::producer::rdkafka::transaction::state::State;
use crate::sim::producer::rdkafka::transaction::{
    ApiCall, Bump, CallRequestKind, Caller, Stage, Transactions,
};
use crate::sim::producer::rdkafka::{Rdkafka, exception_for};
use crate::sim::runtime::context::Context;

impl Rdkafka {
    /// Starts or resumes `commit_transaction()` or `abort_transaction()`.
    pub(super) fn end_transaction(
        &mut self,
        ctx: &mut Context<'_>,
        result: TransactionResult,
    ) -> Outcome {
        let Some(own) = &mut self.transactions else {
            return Ok(());
        };
        let operation = match result {
            TransactionResult::Commit => {
                own.begin_commit()?;
                AwaitedOperation::Commit
            }
            TransactionResult::Abort => {
                own.begin_abort()?;
                AwaitedOperation::Abort
            }
        };
        if own.resume() {
            if let Some(call) = &mut own.call {
                call.stage = Stage::Flushing(result);
            }
        } else {
            own.call = Some(ApiCall::new(operation, Stage::Flushing(result)));
        }
        if result == TransactionResult::Abort {
            self.purge_transaction(ctx);
        }
        self.flushes += 1;
        self.hurry(ctx.now);
        self.finish_flush(ctx);
        Ok(())
    }

    /// The flush of a call is over when no message is left: the transaction can end.
    pub(super) fn finish_flush(&mut self, ctx: &mut Context<'_>) {
        if !self.is_empty() {
            return;
        }
        let own = self.transactions.as_mut();
        let Some(call) = own.and_then(|own| own.call.as_mut()) else {
            return;
        };
        let Stage::Flushing(result) = call.stage else {
            return;
        };
        if call.caller == Caller::Gone {
            return;
        }
        call.stage = Stage::Requesting;
        let outcome = call.outcome.take();
        self.flushes -= 1;
        if let Some(outcome) = outcome {
            return self.end_call(outcome);
        }
        match result {
            TransactionResult::Commit => self.request_commit(ctx),
            TransactionResult::Abort => self.request_abort(ctx),
        }
    }

    fn request_commit(&mut self, ctx: &mut Context<'_>) {
        let Some(own) = &mut self.transactions else {
            return;
        };
        match own.state {
            State::CommitNotAcked => return self.end_call(Ok(())),
            State::CommittingTransaction => return,
            _ => {}
        }
        if let Err(error) = own.require(&[State::BeginCommit]) {
            return self.end_call(Err(error));
        }
        if own.failed > 0 {
            let error = RdkafkaError::Inconsistent;
            let text = format!(
                "{} message(s) failed delivery (see individual delivery reports)",
                own.failed
            );
            self.fail_transaction(ctx, (error, text.clone()), Bump::No);
            return self.end_call(Err(exception_for(error, text, Remedy::Abort)));
        }
        if own.known == 0 {
            return self.ended(ctx, TransactionResult::Commit);
        }
        own.state = State::CommittingTransaction;
        own.queue_request(
            CallRequestKind::EndTxn(TransactionResult::Commit),
            ctx.now,
            0,
        );
        self.wake_by(ctx.now);
    }

    fn request_abort(&mut self, ctx: &mut Context<'_>) {
        let is_certain = matches!(
            self.producer_ids.state,
            IdState::Assigned { .. } | IdState::WaitTxnAbort { .. }
        );
        let Some(own) = &mut self.transactions else {
            return;
        };
        match own.state {
            State::AbortedNotAcked => return self.end_call(Ok(())),
            State::AbortingTransaction => return,
            _ => {}
        }
        if let Err(error) = own.require(&[State::BeginAbort]) {
            return self.end_call(Err(error));
        }
        if own.known == 0 {
            return self.ended(ctx, TransactionResult::Abort);
        }
        // Otherwise an epoch bump is pending, and will complete this call.
        if is_certain {
            own.state = State::AbortingTransaction;
            own.queue_request(
                CallRequestKind::EndTxn(TransactionResult::Abort),
                ctx.now,
                0,
            );
            self.wake_by(ctx.now);
        }
    }

    /// The coordinator has ended the transaction, or never knew it
    /// (`rd_kafka_txn_endtxn_complete`).
    pub(super) fn ended(&mut self, ctx: &mut Context<'_>, result: TransactionResult) {
        let Some(own) = &mut self.transactions else {
            return;
        };
        if own.bump == Bump::AfterAbort {
            if let IdState::WaitTxnAbort { producer_id, epoch }
            | IdState::Assigned { producer_id, epoch } = self.producer_ids.state
            {
                let state = IdState::DrainBump { producer_id, epoch };
                self.producer_ids.set(state, ctx.now);
            }
            self.wake_by(ctx.now);
            return;
        }
        own.state = match result {
            TransactionResult::Commit => State::CommitNotAcked,
            TransactionResult::Abort => State::AbortedNotAcked,
        };
        self.end_call(Ok(()));
    }

    /// A producer id or an epoch was given (`rd_kafka_txn_idemp_state_change`).
    pub(in crate::sim::producer::rdkafka) fn producer_id_assigned(&mut self, now: (i64, i16)) {
        let Some(own) = &mut self.transactions else {
            return;
        };
        own.latest = Some(now);
        own.init_error = None;
        match own.state {
            State::WaitPid => own.state = State::ReadyNotAcked,
            State::BeginAbort | State::AbortingTransaction => own.state = State::AbortedNotAcked,
            _ => return,
        }
        own.bump = Bump::No;
        self.end_call(Ok(()));
    }
}

impl Transactions {
    fn begin_commit(&mut self) -> Outcome {
        self.require(&[
            State::InTransaction,
            State::BeginCommit,
            State::CommittingTransaction,
            State::CommitNotAcked,
        ])?;
        if self.state == State::InTransaction {
            self.state = State::BeginCommit;
        }
        Ok(())
    }

    fn begin_abort(&mut self) -> Outcome {
        self.require(&[
            State::InTransaction,
            State::BeginAbort,
            State::AbortingTransaction,
            State::AbortableError,
            State::AbortedNotAcked,
        ])?;
        if matches!(self.state, State::InTransaction | State::AbortableError) {
            self.state = State::BeginAbort;
            self.memberships.replace(Membership::New, Membership::Out);
            self.memberships
                .replace(Membership::Requested, Membership::Out);
        }
        Ok(())
    }

    /// Resets the state once the application has the result (`rd_kafka_txn_complete`).
    pub(super) fn complete(&mut self) {
        self.state = State::Ready;
        self.memberships.clear();
        self.known = 0;
        self.bump = Bump::No;
        self.call_request = None;
        self.error = None;
    }
}

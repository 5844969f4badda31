//! The Java producer's transactional API on the calling thread: `initTransactions()`,
//! `beginTransaction()`, `sendOffsetsToTransaction()`, commit and abort.
//!
//! Source: `KafkaProducer`, `TransactionManager` (`beginTransaction`, `beginCommit`, …).

use std::sync::Arc;

use crate::kafka::exception::ExceptionClass;
use crate::kafka::transaction::{TransactionResult, TransactionVersion};
use crate::kafka::transaction_message as message;
use crate::kafka::transaction_message::AwaitedOperation;
use crate::sim::config::Call;
use crate::sim::fact::Exception;
use crate::sim::ids::{GroupIndex, TopicPartition};
use crate::sim::producer::api::{Closing, Outcome, Transacted};
use crate::sim::producer::java::client::Client;
use crate::sim::producer::java::transaction::requests::{Requester, TxnRequest, TxnRequestKind};
use crate::sim::producer::java::transaction::state::State;
use crate::sim::producer::java::transaction::{Awaited, EpochBump, Started, TransactionManager};
use crate::sim::producer::memberships::Membership;
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};

impl Client {
    /// A transactional call of the application.
    pub(crate) fn transact(&mut self, ctx: &Context<'_>, call: &Call) -> Transacted {
        if self.closing != Closing::No {
            let text = crate::kafka::message::PRODUCER_CLOSED;
            return Transacted::Threw(Exception::shared(ExceptionClass::IllegalState, text));
        }
        let Some(manager) = &mut self.transaction else {
            let text = if self.idempotence.is_on() {
                message::NOT_TRANSACTIONAL
            } else {
                message::TRANSACTIONS_NOT_ENABLED
            };
            return Transacted::Threw(Exception::shared(ExceptionClass::IllegalState, text));
        };
        manager.called_at = ctx.now;
        let begun = match call {
            Call::InitTransactions => manager.init_transactions().map(Some),
            Call::BeginTransaction => manager.begin().map(|()| None),
            Call::SendOffsets(group, offsets) => manager.send_offsets(*group, offsets),
            Call::CommitTransaction => manager.end(TransactionResult::Commit).map(Some),
            Call::AbortTransaction => manager.end(TransactionResult::Abort).map(Some),
            _ => Ok(None),
        };
        let operation = match begun {
            Err(thrown) => return Transacted::Threw(thrown),
            Ok(None) => return Transacted::Returned,
            Ok(Some(operation)) => operation,
        };
        self.sleep.wake_by(ctx.now);
        match self.transacted(ctx) {
            Some(Ok(())) => Transacted::Returned,
            Some(Err(thrown)) => Transacted::Threw(thrown),
            None if self.settings.version.limits_wait_for(operation) => {
                let max_block = SimSpan::from_millis(self.settings.max_block_ms);
                Transacted::Waits(operation, ctx.now + max_block)
            }
            None => Transacted::Waits(operation, SimTime::NEVER),
        }
    }

    /// Takes the result of the blocked call, once known.
    pub(crate) fn transacted(&mut self, ctx: &Context<'_>) -> Option<Outcome> {
        let manager = self.transaction.as_mut()?;
        manager.awaited.as_ref()?.outcome.as_ref()?;
        let Awaited { operation, outcome } = manager.awaited.take()?;
        if matches!(outcome, Some(Ok(()))) {
            let took = ctx.now.since(manager.called_at);
            self.metrics.transacted(operation, took.as_nanos());
        }
        outcome
    }

    /// Times out a transactional call after `max.block.ms`. The operation continues, and except for
    /// offsets the same call can be repeated to wait for it.
    pub(crate) fn transaction_timed_out(&mut self, operation: AwaitedOperation) -> Arc<Exception> {
        let version = self.settings.version;
        let text = message::timeout_awaiting(version, self.settings.max_block_ms, operation);
        let keeps_result = match operation {
            AwaitedOperation::AddOffsetsToTxn | AwaitedOperation::TxnOffsetCommit => false,
            // Before 2.3, `KafkaProducer` itself keeps this result.
            AwaitedOperation::InitProducerId if !version.at_least(2, 3) => true,
            _ => version.requires_repeated_calls(),
        };
        if !keeps_result && let Some(manager) = &mut self.transaction {
            manager.awaited = None;
        }
        Exception::shared(ExceptionClass::Timeout, text)
    }

    /// A record was appended to a queue: its partition joins the transaction
    /// (`maybeAddPartition`).
    pub(in crate::sim::producer) fn join_transaction(
        &mut self,
        ctx: &Context<'_>,
        queue: u32,
    ) -> Outcome {
        let Some(manager) = &mut self.transaction else {
            return Ok(());
        };
        let known = &self.accumulator.queues[queue as usize];
        let topic = &ctx.config.topics[known.topic.index()].name;
        let name = || format!("{topic}-{}", known.number);
        let outcome = manager.join(queue, name);
        if manager.memberships.of(queue) == Membership::New {
            self.sleep.wake_by(ctx.now);
        }
        outcome
    }
}

impl TransactionManager {
    /// Rejects any call but the one that timed out (`throwIfPendingState`).
    fn check_pending(&self, attempted: &str) -> Outcome {
        let awaited = self.awaited.as_ref();
        let Some(awaited) = awaited.filter(|_| self.client.requires_repeated_calls()) else {
            return Ok(());
        };
        let pending = awaited.operation.method();
        let text = message::previous_call_timed_out(attempted, pending);
        Err(Exception::shared(ExceptionClass::IllegalState, text))
    }

    /// Whether this call resumes an earlier one of the same kind
    /// (`handleCachedTransactionRequestResult`). Up to 3.1.0 it does so only while the client is
    /// still in the call's `target` state.
    fn reattach(
        &mut self,
        operation: AwaitedOperation,
        target: State,
    ) -> Result<bool, Arc<Exception>> {
        match &self.awaited {
            None if self.state == target && !self.client.requires_repeated_calls() => {
                self.wait_for(operation);
                Ok(true)
            }
            None => Ok(false),
            Some(awaited) if awaited.operation.method() == operation.method() => Ok(true),
            Some(_) => self.check_pending(operation.method()).map(|()| false),
        }
    }

    fn wait_for(&mut self, operation: AwaitedOperation) {
        self.awaited = Some(Awaited {
            operation,
            outcome: None,
        });
    }

    fn init_transactions(&mut self) -> Result<AwaitedOperation, Arc<Exception>> {
        let operation = AwaitedOperation::InitProducerId;
        if self.client.requires_repeated_calls() {
            self.check_error()?;
        }
        if self.reattach(operation, State::Initializing)? {
            return Ok(operation);
        }
        self.move_to(State::Initializing)?;
        self.wait_for(operation);
        let kind = TxnRequestKind::InitProducerId(None);
        self.enqueue(TxnRequest::new(kind, Requester::Call));
        Ok(operation)
    }

    fn begin(&mut self) -> Outcome {
        self.check_pending("beginTransaction")?;
        self.check_error()?;
        self.move_to(State::InTransaction)
    }

    /// What `send()` throws before the append, up to 3.1.0 (`failIfNotReadyForSend`).
    pub(in crate::sim::producer) fn check_before_append(
        &self,
    ) -> Result<(), (ExceptionClass, String)> {
        if self.state == State::InTransaction || self.client.checks_state_after_append() {
            return Ok(());
        }
        Err(if self.has_error() {
            (ExceptionClass::Kafka, message::SEND_IN_ERROR_STATE.into())
        } else if self.producer.is_none() {
            (
                ExceptionClass::IllegalState,
                message::SEND_BEFORE_INIT.into(),
            )
        } else {
            let text = format!("Cannot call send in state {}", self.state.name());
            (ExceptionClass::IllegalState, text)
        })
    }

    fn join(&mut self, queue: u32, name: impl Fn() -> String) -> Outcome {
        if self.state == State::InTransaction && self.memberships.of(queue) != Membership::Out {
            return self.check_pending("send");
        }
        self.check_error()?;
        self.check_pending("send")?;
        let illegal = |text| Err(Exception::shared(ExceptionClass::IllegalState, text));
        if self.producer.is_none() {
            return illegal(message::cannot_add_partition_before_init(&name()));
        }
        if self.state != State::InTransaction {
            return illegal(message::cannot_add_partition(&name(), self.state.name()));
        }
        match self.version {
            TransactionVersion::Two => {
                self.memberships.set(queue, Membership::In);
                self.started = Started::Yes;
            }
            TransactionVersion::One => self.memberships.set(queue, Membership::New),
        }
        Ok(())
    }

    /// `sendOffsetsToTransaction()`. With no offsets it returns at once.
    fn send_offsets(
        &mut self,
        group: GroupIndex,
        offsets: &[(TopicPartition, u64)],
    ) -> Result<Option<AwaitedOperation>, Arc<Exception>> {
        if offsets.is_empty() {
            return Ok(None);
        }
        self.check_pending("sendOffsetsToTransaction")?;
        self.check_error()?;
        if self.state != State::InTransaction && !self.client.requires_repeated_calls() {
            let text = message::OFFSETS_OUTSIDE_TRANSACTION;
            return Err(Exception::shared(ExceptionClass::Kafka, text));
        }
        if self.state != State::InTransaction {
            let text = message::cannot_send_offsets(self.state.name());
            return Err(Exception::shared(ExceptionClass::IllegalState, text));
        }
        let (kind, operation) = match self.version {
            TransactionVersion::Two => {
                self.started = Started::Yes;
                (
                    TxnRequestKind::CommitOffsets,
                    AwaitedOperation::TxnOffsetCommit,
                )
            }
            TransactionVersion::One => (
                TxnRequestKind::AddOffsets,
                AwaitedOperation::AddOffsetsToTxn,
            ),
        };
        self.offsets = Some((group, offsets.to_vec()));
        self.wait_for(operation);
        self.enqueue(TxnRequest::new(kind, Requester::Call));
        Ok(Some(operation))
    }

    /// `commitTransaction()` and `abortTransaction()` (`beginCommit`, `beginAbort`).
    fn end(&mut self, result: TransactionResult) -> Result<AwaitedOperation, Arc<Exception>> {
        let (operation, target) = match result {
            TransactionResult::Commit => (AwaitedOperation::Commit, State::CommittingTransaction),
            TransactionResult::Abort => (AwaitedOperation::Abort, State::AbortingTransaction),
        };
        if self.reattach(operation, target)? {
            return Ok(operation);
        }
        match result {
            TransactionResult::Commit => {
                self.check_error()?;
                self.move_to(target)?;
            }
            TransactionResult::Abort => self.begin_abort()?,
        }
        self.wait_for(operation);
        self.complete(result);
        Ok(operation)
    }

    fn begin_abort(&mut self) -> Outcome {
        if self.state != State::AbortableError {
            self.check_error()?;
        }
        self.move_to(State::AbortingTransaction)?;
        self.memberships.replace(Membership::New, Membership::Out);
        Ok(())
    }

    /// Starts to abort the open transaction for `close()`. Returns whether it could.
    pub(in crate::sim::producer) fn abort_to_close(&mut self) -> bool {
        let can = self.awaited.is_none() && self.begin_abort().is_ok();
        if can {
            self.complete(TransactionResult::Abort);
        }
        can
    }

    /// `beginCompletingTransaction`.
    fn complete(&mut self, result: TransactionResult) {
        self.enqueue_new_partitions();
        let producer = self.producer.unwrap_or((-1, -1));
        let version = self.version;
        let kind = TxnRequestKind::EndTxn {
            result,
            producer,
            version,
        };
        if self.epoch_bump == EpochBump::AfterEnd {
            self.enqueue(TxnRequest::new(kind, Requester::Client));
            let kind = TxnRequestKind::InitProducerId(Some(producer));
            self.enqueue(TxnRequest::new(kind, Requester::Call));
        } else {
            self.enqueue(TxnRequest::new(kind, Requester::Call));
        }
    }
}

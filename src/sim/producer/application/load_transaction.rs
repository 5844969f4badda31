//! The transaction loop of a producer application's generated loads: begin, send, commit, repeat.
//!
//! A client has one transaction at a time, so all its loads share it: the thread that finds it due
//! ends it, and the others wait. Any failed record aborts the transaction, as in the documentation
//! of `KafkaProducer`. If the abort fails, the application gives up the client.

use std::sync::Arc;

use crate::kafka::transaction_message::AwaitedOperation;
use crate::sim::config::{Call, LoadConfig, LoadTransaction, OnFenced, TransactionEnd};
use crate::sim::fact::exception::Remedy;
use crate::sim::fact::{BlockedOn, Exception, Fact};
use crate::sim::producer::api::{Outcome, Transacted};
use crate::sim::producer::application::thread::Waiting;
use crate::sim::producer::application::{Application, ProcessRequest};
use crate::sim::producer::dialect::Dialect;
use crate::sim::runtime::context::Context;
use crate::sim::time::SimTime;

/// The transactions of all loads of one application.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TransactionLoop {
    config: LoadTransaction,
    pub(super) phase: Phase,
}

/// The state of the transaction loop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    /// The client is new: `initTransactions()` comes first.
    New,
    /// A thread is in one of these calls.
    Calling(AwaitedOperation),
    /// librdkafka asks for this call to be retried.
    Retry(AwaitedOperation),
    /// The next record begins a transaction.
    Ready,
    /// A transaction is open.
    Open {
        records: u32,
        since: SimTime,
        state: Open,
    },
    /// The client is fenced or has failed. It is replaced at this time, which may be `NEVER`.
    Broken(SimTime),
}

/// Whether an open transaction can be committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Open {
    Whole,
    /// One of its records failed, so it must be aborted.
    Spoiled,
}

impl TransactionLoop {
    /// The loop of these loads, if any of them is in transactions.
    pub fn of(loads: &[LoadConfig]) -> Option<Self> {
        let mut configs = loads.iter().filter_map(|load| load.transaction);
        configs.next().map(|config| Self {
            config,
            phase: Phase::New,
        })
    }

    /// When a non-empty transaction that ends by time must be committed; otherwise `NEVER`.
    fn due_at(&self) -> SimTime {
        match (self.phase, self.config.ends) {
            (Phase::Open { since, records, .. }, TransactionEnd::Every(span)) if records > 0 => {
                since + span
            }
            _ => SimTime::NEVER,
        }
    }

    fn is_due(&self, now: SimTime) -> bool {
        match (self.phase, self.config.ends) {
            (Phase::Open { records, .. }, TransactionEnd::Records(most)) => records >= most,
            (Phase::Open { .. }, TransactionEnd::Every(_)) => self.due_at() <= now,
            _ => false,
        }
    }
}

impl Application {
    /// Whether a load's thread may send its next record now; if not, it makes the call that comes
    /// first, or waits for the thread that makes it.
    pub(super) fn is_in_transaction<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
    ) -> bool {
        if self.transactions.is_none() {
            return true;
        }
        let is_exhausted = self.is_exhausted(thread_index);
        let load = self.threads[thread_index].load;
        let is_renewing = load.is_some_and(|it| self.loads[it].is_between_clients());
        let are_all_exhausted =
            (0..self.threads.len()).all(|thread_index| self.is_exhausted(thread_index));
        let mut threads = self.threads.iter();
        let is_sending = threads.any(|thread| thread.load.is_some() && thread.call.is_some());
        let Some(of_loads) = &mut self.transactions else {
            return true;
        };
        match of_loads.phase {
            Phase::New => self.call_of_loads(ctx, client, thread_index, &Call::InitTransactions),
            Phase::Retry(operation) => {
                let call = call_of(operation);
                self.call_of_loads(ctx, client, thread_index, &call);
            }
            Phase::Calling(_) => self.threads[thread_index].next_at = SimTime::NEVER,
            Phase::Broken(at) if at <= ctx.now => {
                of_loads.phase = Phase::New;
                self.process_request = ProcessRequest::NewClient;
                self.threads[thread_index].next_at = ctx.now;
            }
            Phase::Broken(at) => self.threads[thread_index].next_at = at,
            Phase::Ready if is_exhausted || is_renewing => return true,
            Phase::Ready => self.call_of_loads(ctx, client, thread_index, &Call::BeginTransaction),
            Phase::Open { state, .. } => {
                let end = match state {
                    Open::Spoiled => Some(Call::AbortTransaction),
                    Open::Whole if are_all_exhausted || is_renewing || of_loads.is_due(ctx.now) => {
                        Some(Call::CommitTransaction)
                    }
                    Open::Whole => None,
                };
                let due_at = of_loads.due_at();
                let arrives_at = self.threads[thread_index].arrives_at;
                let has_pending_record = self.threads[thread_index].pending_record.is_some();
                match end {
                    // A `send()` in progress belongs to this transaction; that thread will end it.
                    Some(_) if is_sending => self.threads[thread_index].next_at = SimTime::NEVER,
                    Some(call) => self.call_of_loads(ctx, client, thread_index, &call),
                    // Another thread is still sending, and will commit.
                    None if is_exhausted => return true,
                    None if arrives_at <= ctx.now || has_pending_record => return true,
                    None => self.threads[thread_index].next_at = arrives_at.min(due_at),
                }
            }
        }
        false
    }

    /// Whether a thread has nothing to send, now and later.
    fn is_exhausted(&self, thread_index: usize) -> bool {
        let thread = &self.threads[thread_index];
        let load = thread.load.map(|at| &self.loads[at]);
        load.is_none_or(|load| load.left() == 0)
            && thread.backlog.is_empty()
            && thread.pending_record.is_none()
    }

    pub(super) fn call_of_loads<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
        call: &Call,
    ) {
        let operation = match call {
            Call::InitTransactions => AwaitedOperation::InitProducerId,
            Call::CommitTransaction => AwaitedOperation::Commit,
            Call::SendOffsets(..) => AwaitedOperation::AddOffsetsToTxn,
            _ => AwaitedOperation::Abort,
        };
        match (client.transact(ctx, call), call) {
            (Transacted::Returned, Call::BeginTransaction) => self.enter_open(ctx, Open::Whole),
            (Transacted::Threw(thrown), Call::BeginTransaction) => {
                self.emit_thrown(ctx, operation, &thrown);
                self.broken(ctx);
            }
            (Transacted::Returned, _) => self.after_call(ctx, operation, Ok(())),
            (Transacted::Threw(thrown), _) => self.after_call(ctx, operation, Err(thrown)),
            (Transacted::Waits(operation, deadline), _) => {
                if let Some(of_loads) = &mut self.transactions {
                    of_loads.phase = Phase::Calling(operation);
                }
                self.block(
                    ctx,
                    thread_index,
                    BlockedOn::Transaction(operation),
                    deadline,
                );
            }
        }
    }

    /// A transaction is open from now on, with no records counted.
    pub(super) fn enter_open(&mut self, ctx: &Context<'_>, state: Open) {
        let phase = Phase::Open {
            records: 0,
            since: ctx.now,
            state,
        };
        self.enter_phase(ctx, phase);
    }

    /// Advances the loop after a transactional call has returned or thrown.
    pub(super) fn after_call(
        &mut self,
        ctx: &mut Context<'_>,
        operation: AwaitedOperation,
        outcome: Outcome,
    ) {
        if let Err(thrown) = &outcome {
            self.emit_thrown(ctx, operation, thrown);
        }
        if sends_offsets(operation) {
            return self.offsets_sent(ctx, &outcome);
        }
        match (outcome, operation) {
            (Ok(()), _) => self.enter_phase(ctx, Phase::Ready),
            (Err(thrown), operation) if thrown.remedy == Remedy::Retry => {
                self.enter_phase(ctx, Phase::Retry(operation));
            }
            (Err(thrown), AwaitedOperation::Abort) if thrown.remedy == Remedy::Abort => {
                self.enter_phase(ctx, Phase::Retry(AwaitedOperation::Abort));
            }
            (Err(_), AwaitedOperation::Commit) => self.enter_open(ctx, Open::Spoiled),
            (Err(_), _) => self.broken(ctx),
        }
    }

    /// Handles a transactional call that exceeded `max.block.ms`: the application repeats the call,
    /// which waits for the same result.
    pub(super) fn call_timed_out<C: Dialect>(
        &mut self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
        operation: AwaitedOperation,
    ) {
        let thrown = client.transaction_timed_out(operation);
        self.emit_thrown(ctx, operation, &thrown);
        if sends_offsets(operation) {
            // The call cannot be resumed, so the application gives up the client.
            return self.broken(ctx);
        }
        let call = call_of(operation);
        self.call_of_loads(ctx, client, thread_index, &call);
    }

    fn emit_thrown(
        &self,
        ctx: &mut Context<'_>,
        operation: AwaitedOperation,
        exception: &Arc<Exception>,
    ) {
        let fact = Fact::TransactionCallFailed {
            producer: self.me,
            operation,
            exception: Arc::clone(exception),
        };
        ctx.fact(self.rank, fact);
    }

    /// Gives up the client: exits or schedules a new one, as `on_fenced` says.
    fn broken(&mut self, ctx: &Context<'_>) {
        self.fail_source();
        let Some(of_loads) = &self.transactions else {
            return;
        };
        match of_loads.config.on_fenced {
            OnFenced::Exit => {
                self.enter_phase(ctx, Phase::Broken(SimTime::NEVER));
                self.process_request = ProcessRequest::Exit;
            }
            OnFenced::Rebuild(after) => {
                self.enter_phase(ctx, Phase::Broken(ctx.now + after));
            }
        }
    }

    /// Changes the phase and wakes the load threads, except those that are paused or blocked.
    pub(super) fn enter_phase(&mut self, ctx: &Context<'_>, phase: Phase) {
        if let Some(of_loads) = &mut self.transactions {
            of_loads.phase = phase;
        }
        for thread in &mut self.threads {
            if thread.load.is_some() && thread.waiting == Waiting::Working {
                thread.next_at = ctx.now;
            }
        }
    }

    /// Counts an accepted record towards the open transaction.
    pub(super) fn count_in_transaction(&mut self) {
        if let Some(source) = &mut self.source {
            source.sent += 1;
        }
        if let Some(of_loads) = &mut self.transactions
            && let Phase::Open { records, .. } = &mut of_loads.phase
        {
            *records += 1;
        }
    }

    /// Marks the open transaction for abort after a failed or refused record.
    pub(super) fn spoil_transaction(&mut self, ctx: &Context<'_>) {
        let Some(of_loads) = &mut self.transactions else {
            return self.fail_source_record();
        };
        if let Phase::Open { state, .. } = &mut of_loads.phase
            && *state == Open::Whole
        {
            *state = Open::Spoiled;
            let phase = of_loads.phase;
            self.enter_phase(ctx, phase);
        }
    }

    /// Wakes a load's thread no later than when the transaction is due to commit.
    pub(super) fn wake_for_commit(&mut self, ctx: &Context<'_>, thread_index: usize) {
        let Some(of_loads) = &self.transactions else {
            return;
        };
        let due_at = if of_loads.is_due(ctx.now) {
            ctx.now
        } else {
            of_loads.due_at()
        };
        let thread = &mut self.threads[thread_index];
        if thread.load.is_some() && thread.waiting == Waiting::Working {
            thread.next_at = thread.next_at.min(due_at);
        }
    }

    /// The client was replaced: its transactions begin anew.
    pub(in crate::sim::producer) fn renew_transactions(&mut self) {
        self.fail_source();
        if let Some(of_loads) = &mut self.transactions {
            of_loads.phase = Phase::New;
        }
    }
}

const fn sends_offsets(operation: AwaitedOperation) -> bool {
    matches!(
        operation,
        AwaitedOperation::AddOffsetsToTxn | AwaitedOperation::TxnOffsetCommit
    )
}

/// The call that waits for an operation.
const fn call_of(operation: AwaitedOperation) -> Call {
    match operation {
        AwaitedOperation::InitProducerId => Call::InitTransactions,
        AwaitedOperation::Commit => Call::CommitTransaction,
        _ => Call::AbortTransaction,
    }
}

//! The transaction coordinator's log, `__transaction_state`: a state transition takes effect when
//! its record is replicated, and a new coordinator resumes from the log.
//!
//! Source: `TransactionStateManager.appendTransactionToLog` and
//! `loadTransactionsForTxnTopicPartition`.

use std::sync::Arc;

use crate::kafka::error::ErrorCode;
use crate::kafka::transaction::NO_PRODUCER_EPOCH;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::broker::Space;
use crate::sim::cluster::transaction::metadata::TransactionMetadata;
use crate::sim::cluster::transaction::terminate::retry_termination;
use crate::sim::cluster::transaction::{IdIndex, Loaded};
use crate::sim::fact::Fact;
use crate::sim::fact::log_event::BrokerEvent;
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::log::batches::{LogBatch, Stamp};
use crate::sim::protocol::PeerCallId;
use crate::sim::protocol::request::RequestId;
use crate::sim::protocol::transaction::TxnAnswer;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::SimSpan;
use crate::sim::view::EndedBy;

/// Bytes of a record of `__transaction_state` with its batch, and of each partition in it: with a
/// short id and topic names. An estimate.
const RECORD_BYTES: u32 = 130;
const PARTICIPANT_BYTES: u32 = 20;
/// The number of replicated records kept per id. An earlier one becomes current again if the log
/// loses its tail. An id that loses all of them is unknown, as it is to a broker with a new disk.
const RECORDS_KEPT: usize = 8;
/// A Complete record that could not be written is tried again after this long.
pub(super) const COMPLETION_RETRY: SimSpan = SimSpan::from_millis(20);

/// A record that waits for its replicas.
#[derive(Clone, Debug)]
pub(crate) struct StateAppend {
    /// A sequence number that identifies its timeout.
    number: u32,
    /// The coordinator that wrote it.
    at: BrokerIndex,
    partition: PartitionIndex,
    /// The high watermark that it needs.
    required_offset: u64,
    id_index: IdIndex,
    target: Box<TransactionMetadata>,
    continuation: Continuation,
}

/// The continuation to run when a record is replicated, or fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Continuation {
    /// Respond to `InitProducerId` with the new epoch.
    Initialised(RequestId),
    /// Abort the fenced owner's transaction. A requesting new producer must retry; `None` is a
    /// timeout.
    Fenced(Option<RequestId>),
    /// Respond that the participants were added.
    Added(AddRequester),
    /// Respond to `EndTxn`, and send the markers.
    Ended(RequestId),
    /// Finish the completion; all markers are written.
    Completed,
    /// Abort the transaction that `forceTerminateTransaction` has fenced. The tool retries later.
    Terminating,
    /// Finish `forceTerminateTransaction`, which has retried this many times.
    Terminated(u16),
}

impl Continuation {
    /// The cause of the transaction's end, if the record ends one.
    const fn ended_by(self) -> Option<EndedBy> {
        match self {
            Self::Ended(_) => Some(EndedBy::Owner),
            Self::Fenced(Some(_)) | Self::Terminating => Some(EndedBy::NewOwner),
            Self::Fenced(None) => Some(EndedBy::Timeout),
            Self::Initialised(_) | Self::Added(_) | Self::Completed | Self::Terminated(_) => None,
        }
    }
}

/// The sender of a request to add partitions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AddRequester {
    /// The producer.
    Client(RequestId),
    /// A partition leader or group coordinator, on the producer's behalf.
    Peer(PeerCallId),
}

impl StateAppend {
    /// Whether it is the Complete record of this id.
    pub(crate) fn completes(&self, id_index: IdIndex) -> bool {
        self.id_index == id_index && self.continuation == Continuation::Completed
    }
}

impl Cluster {
    /// Appends an id's next state to its log. `continuation` runs when the record is replicated.
    pub(super) fn write_state(
        &mut self,
        ctx: &mut Context<'_>,
        (at, id_index): (BrokerIndex, IdIndex),
        target: Box<TransactionMetadata>,
        continuation: Continuation,
    ) {
        let index = self.transactions.id(id_index).partition;
        let is_full = self.brokers[at.index()].disk.space == Space::Full;
        let partition = &mut self.partitions[index.index()];
        let refused = if is_full || !partition.is_led_by(at) {
            Some(ErrorCode::NotCoordinator)
        } else if partition.isr.len() < partition.effective_min_isr() {
            Some(ErrorCode::CoordinatorNotAvailable)
        } else {
            None
        };
        if let Some(error) = refused {
            return self.state_not_written(ctx, (at, id_index), continuation, error);
        }
        let bytes = RECORD_BYTES + PARTICIPANT_BYTES * target.participants.len() as u32;
        let batch = LogBatch::of_broker(bytes, Stamp::NONE);
        let offset = partition.extend_log(batch, ctx.now);
        partition.advance_high_watermark();
        let id = self.transactions.id_mut(id_index);
        id.written.push((offset, (*target).clone()));
        if let Some(loaded) = &mut id.loaded {
            loaded.pending = Some(target.state);
        }
        let timeout = SimSpan::from_millis(target.timeout_ms);
        self.transactions.appended += 1;
        let number = self.transactions.appended;
        self.transactions.appends.push(StateAppend {
            number,
            at,
            partition: index,
            required_offset: offset + 1,
            id_index,
            target,
            continuation,
        });
        let event = Event::StateAppendExpired(number);
        ctx.queue.push(ctx.now + timeout, Rank::broker(at), event);
        self.mark_dirty(index, at);
        self.serve_fetchers_of(ctx, at);
        self.complete_state_appends(ctx, index);
    }

    /// Completes waiting state records after the high watermark has moved or the leader resigned.
    pub(super) fn complete_state_appends(&mut self, ctx: &mut Context<'_>, index: PartitionIndex) {
        let partition = &self.partitions[index.index()];
        let high_watermark = partition.high_watermark;
        let serving = partition.serving;
        let mut done = Vec::new();
        self.transactions.appends.retain(|append| {
            if append.partition != index {
                return true;
            }
            let is_led = serving.is_some_and(|(leader, _)| leader == append.at);
            let is_committed = append.required_offset <= high_watermark;
            if is_led && !is_committed {
                return true;
            }
            done.push((append.clone(), is_led && is_committed));
            false
        });
        for (append, is_committed) in done {
            let owner = (append.at, append.id_index);
            if is_committed {
                self.state_written(ctx, owner, &append.target, append.continuation);
            } else {
                self.state_not_written(ctx, owner, append.continuation, ErrorCode::NotCoordinator);
            }
        }
    }

    /// Fails the write of a record that was not replicated in time. The record stays in the log.
    pub(in crate::sim::cluster) fn on_state_append_expired(
        &mut self,
        ctx: &mut Context<'_>,
        number: u32,
    ) {
        let appends = &mut self.transactions.appends;
        let Some(at) = appends.iter().position(|append| append.number == number) else {
            return;
        };
        let append = appends.remove(at);
        let owner = (append.at, append.id_index);
        let error = ErrorCode::CoordinatorNotAvailable;
        self.state_not_written(ctx, owner, append.continuation, error);
    }

    fn state_written(
        &mut self,
        ctx: &mut Context<'_>,
        (at, id_index): (BrokerIndex, IdIndex),
        target: &TransactionMetadata,
        continuation: Continuation,
    ) {
        let index = self.transactions.id(id_index).partition;
        let high_watermark = self.partitions[index.index()].high_watermark;
        let id = self.transactions.id_mut(id_index);
        let replicated = id
            .written
            .partition_point(|(offset, _)| *offset < high_watermark);
        id.written.drain(..replicated.saturating_sub(RECORDS_KEPT));
        id.loaded = Some(Loaded {
            metadata: target.clone(),
            pending: None,
        });
        self.transactions
            .note_step(id_index, ctx.now, continuation.ended_by());
        self.emit_transaction(ctx, at, id_index);
        let id = self.transactions.id(id_index);
        let name = &id.name;
        let number = id.partition.name().number;
        match continuation {
            Continuation::Initialised(request) => {
                ctx.log_broker(
                    at,
                    BrokerEvent::Initialized(Arc::clone(name), target.producer(), number),
                );
                let response = TxnAnswer::Producer(target.producer());
                self.reply(ctx, (at, request), response);
            }
            Continuation::Fenced(request) => {
                if let Some(request) = request {
                    let response = TxnAnswer::Error(ErrorCode::ConcurrentTransactions);
                    self.reply(ctx, (at, request), response);
                } else {
                    ctx.log_broker(at, BrokerEvent::RolledBack(Arc::clone(name)));
                }
                self.begin_completion(ctx, at, id_index);
            }
            Continuation::Added(requester) => self.added(ctx, at, requester, None),
            Continuation::Ended(request) => {
                let response = TxnAnswer::Producer(target.after_end());
                self.reply(ctx, (at, request), response);
                self.begin_completion(ctx, at, id_index);
            }
            Continuation::Completed => self.forget_completion(id_index),
            Continuation::Terminating => self.begin_completion(ctx, at, id_index),
            Continuation::Terminated(_) => self.end_termination(id_index, ctx.now),
        }
    }

    fn state_not_written(
        &mut self,
        ctx: &mut Context<'_>,
        (at, id_index): (BrokerIndex, IdIndex),
        continuation: Continuation,
        error: ErrorCode,
    ) {
        let index = self.transactions.id(id_index).partition;
        let is_completing = continuation == Continuation::Completed;
        if let Some(loaded) = &mut self.transactions.id_mut(id_index).loaded
            && !is_completing
        {
            loaded.pending = None;
        }
        match continuation {
            Continuation::Initialised(request)
            | Continuation::Ended(request)
            | Continuation::Fenced(Some(request)) => {
                self.reply(ctx, (at, request), TxnAnswer::Error(error));
            }
            Continuation::Added(requester) => self.added(ctx, at, requester, Some(error)),
            Continuation::Completed if self.partitions[index.index()].is_led_by(at) => {
                let event = Event::TransactionCompletion(id_index);
                let later = ctx.now + COMPLETION_RETRY;
                ctx.queue.push(later, Rank::broker(at), event);
            }
            Continuation::Terminated(tries) => retry_termination(ctx, id_index, tries),
            Continuation::Fenced(None) | Continuation::Completed | Continuation::Terminating => {}
        }
    }

    fn added(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        requester: AddRequester,
        error: Option<ErrorCode>,
    ) {
        match requester {
            AddRequester::Client(request) => {
                let response = error.map_or(TxnAnswer::Done, TxnAnswer::Error);
                self.reply(ctx, (at, request), response);
            }
            AddRequester::Peer(call) => self.respond_to_add(ctx, call, error),
        }
    }

    fn emit_transaction(&self, ctx: &mut Context<'_>, at: BrokerIndex, id_index: IdIndex) {
        let id = self.transactions.id(id_index);
        let Some(loaded) = &id.loaded else { return };
        let metadata = &loaded.metadata;
        let fact = Fact::TransactionChanged {
            transactional_id: Arc::clone(&id.name),
            state: metadata.state,
            producer_id: metadata.producer_id,
            epoch: metadata.epoch,
            partitions: metadata.partitions().collect(),
        };
        ctx.fact(Rank::broker(at), fact);
    }

    /// Loads a partition of `__transaction_state` at its new leader, and resends all markers of
    /// prepared transactions.
    pub(in crate::sim::cluster) fn load_transactions(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        index: PartitionIndex,
    ) {
        if !self.transactions.log.contains(&index) {
            return;
        }
        let end_offset = self.partitions[index.index()].log.end_offset();
        let mut decided = Vec::new();
        let mut changed = Vec::new();
        for (id_index, id) in (0..).zip(&mut self.transactions.ids) {
            if id.partition != index {
                continue;
            }
            id.written.retain(|(offset, _)| *offset < end_offset);
            id.loaded = id.written.last().map(|(_, metadata)| Loaded {
                metadata: TransactionMetadata {
                    last_epoch: NO_PRODUCER_EPOCH,
                    ..metadata.clone()
                },
                pending: None,
            });
            let Some(loaded) = &id.loaded else { continue };
            let state = loaded.metadata.state;
            let producer = loaded.metadata.producer();
            if state.prepared().is_some() {
                decided.push(id_index);
            }
            let is_known = id.steps.back();
            if is_known.is_none_or(|step| (step.state, step.producer) != (state, producer)) {
                changed.push(id_index);
            }
        }
        // Report the transitions that the previous coordinator wrote but never reported.
        for id_index in changed {
            self.transactions.note_step(id_index, ctx.now, None);
            self.emit_transaction(ctx, at, id_index);
        }
        for id_index in decided {
            self.begin_completion(ctx, at, id_index);
        }
    }

    /// Drops the coordinator work that a dead broker had in flight.
    pub(in crate::sim::cluster) fn drop_transaction_work(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
    ) {
        let mut lost = Vec::new();
        self.transactions.appends.retain(|append| {
            if append.at == at {
                lost.push((append.id_index, append.continuation));
            }
            append.at != at
        });
        for (id_index, continuation) in lost {
            match continuation {
                Continuation::Initialised(request)
                | Continuation::Ended(request)
                | Continuation::Fenced(Some(request))
                | Continuation::Added(AddRequester::Client(request)) => {
                    ctx.requests.release(request);
                }
                Continuation::Terminated(tries) => retry_termination(ctx, id_index, tries),
                Continuation::Fenced(None)
                | Continuation::Added(AddRequester::Peer(_))
                | Continuation::Completed
                | Continuation::Terminating => {}
            }
        }
        self.transactions
            .completions
            .retain(|completion| completion.at != at);
        self.drop_verifications(ctx, at);
        self.drop_peer_calls(ctx, at);
    }
}

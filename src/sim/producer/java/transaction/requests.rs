//! The Java producer's priority queue of transactional requests, such as `AddPartitionsToTxn` and
//! `EndTxn`. One is in flight at a time.

use std::sync::Arc;

use crate::kafka::transaction::{ProducerIdAndEpoch, TransactionResult, TransactionVersion};
use crate::sim::ids::BrokerIndex;
use crate::sim::producer::api::Outcome;
use crate::sim::producer::connections::Slot;
use crate::sim::producer::java::transaction::state::State;
use crate::sim::producer::java::transaction::{Started, TransactionManager};
use crate::sim::producer::memberships::Membership;
use crate::sim::time::SimTime;

/// A request that is to be sent (`TxnRequestHandler`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TxnRequest {
    /// The API and its arguments.
    pub kind: TxnRequestKind,
    /// Whether it is a retry, which waits for the backoff.
    pub(crate) attempt: Attempt,
    /// Whether a call waits for its outcome.
    pub(crate) is_for: Requester,
}

/// Whether a request was tried before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Attempt {
    First,
    Retry,
}

/// The originator of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Requester {
    /// The blocked application call.
    Call,
    /// The client itself.
    Client,
}

/// A transactional request's API and arguments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum TxnRequestKind {
    FindCoordinator(CoordinatorType),
    /// With producer id and epoch when the client has them and wants another epoch.
    InitProducerId(Option<ProducerIdAndEpoch>),
    /// Adds the partitions of `queues`; `backoff_ms` is the sleep before a retry.
    AddPartitions {
        queues: Vec<u32>,
        backoff_ms: u64,
    },
    AddOffsets,
    CommitOffsets,
    EndTxn {
        result: TransactionResult,
        producer: ProducerIdAndEpoch,
        version: TransactionVersion,
    },
}

/// The kind of coordinator to find.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CoordinatorType {
    Transaction,
    Group,
}

/// The progress of the current request.
#[derive(Clone, Debug)]
pub(crate) enum RequestProgress {
    /// The thread waits for the node to be ready, until a deadline.
    AwaitingNode(TxnRequest, Slot, SimTime),
    /// Any node will do; the thread waits for this one, which was already being connected.
    AwaitingAny(TxnRequest, Slot),
    /// The thread sleeps before it sends a request again.
    Sleeping(TxnRequest, Slot, SimTime),
    /// The thread sleeps because the node that it chose could not be reached.
    Pausing(SimTime),
    /// The request awaits its response.
    InFlight(TxnRequest),
}

/// The result of `next_request`.
pub(crate) enum NextRequest {
    Request(TxnRequest),
    /// A request was dropped without being sent; there may be more.
    GivenUp,
    Nothing,
}

impl TxnRequest {
    pub fn new(kind: TxnRequestKind, is_for: Requester) -> Self {
        Self {
            kind,
            attempt: Attempt::First,
            is_for,
        }
    }

    /// `Priority`.
    fn priority(&self) -> u8 {
        match self.kind {
            TxnRequestKind::FindCoordinator(_) => 0,
            TxnRequestKind::InitProducerId(None) => 1,
            TxnRequestKind::AddPartitions { .. }
            | TxnRequestKind::AddOffsets
            | TxnRequestKind::CommitOffsets => 2,
            TxnRequestKind::EndTxn { .. } => 3,
            TxnRequestKind::InitProducerId(Some(_)) => 4,
        }
    }

    /// The coordinator that must receive it; `None` if any broker will do.
    pub(crate) fn coordinator(&self) -> Option<CoordinatorType> {
        match self.kind {
            TxnRequestKind::FindCoordinator(_) => None,
            TxnRequestKind::CommitOffsets => Some(CoordinatorType::Group),
            _ => Some(CoordinatorType::Transaction),
        }
    }
}

impl TransactionManager {
    pub(super) fn enqueue(&mut self, request: TxnRequest) {
        let priority = request.priority();
        let position = self
            .pending
            .partition_point(|other| other.priority() <= priority);
        self.pending.insert(position, request);
    }

    /// Queues a retry, which waits for the backoff.
    pub(super) fn reenqueue(&mut self, mut request: TxnRequest) {
        request.attempt = Attempt::Retry;
        self.enqueue(request);
    }

    /// Queues a retry after a new coordinator look-up.
    pub(super) fn redirect(&mut self, request: TxnRequest) {
        if let Some(who) = request.coordinator() {
            self.look_up(who);
        }
        self.reenqueue(request);
    }

    /// Forgets a coordinator and queues `FindCoordinator`.
    fn look_up(&mut self, who: CoordinatorType) {
        match who {
            CoordinatorType::Transaction => self.coordinator = None,
            CoordinatorType::Group => self.group_coordinator = None,
        }
        let kind = TxnRequestKind::FindCoordinator(who);
        self.enqueue(TxnRequest::new(kind, Requester::Client));
    }

    pub(super) fn known_coordinator(&self, who: CoordinatorType) -> Option<BrokerIndex> {
        match who {
            CoordinatorType::Transaction => self.coordinator,
            CoordinatorType::Group => self.group_coordinator,
        }
    }

    /// Tells the coordinator of all partitions that are new to the transaction, in one request.
    pub(super) fn enqueue_new_partitions(&mut self) {
        if self.memberships.queues_with(Membership::New).is_empty() {
            return;
        }
        self.memberships
            .replace(Membership::New, Membership::Requested);
        // Includes partitions that are still being added.
        let queues = self.memberships.queues_with(Membership::Requested);
        let kind = TxnRequestKind::AddPartitions {
            queues,
            backoff_ms: self.retry_backoff_ms,
        };
        self.enqueue(TxnRequest::new(kind, Requester::Client));
    }

    /// The next request, if it may be sent now (`nextRequest`).
    pub(super) fn next_request(&mut self, has_incomplete_batches: bool) -> NextRequest {
        self.enqueue_new_partitions();
        let Some(first) = self.pending.first() else {
            return NextRequest::Nothing;
        };
        let is_end = matches!(first.kind, TxnRequestKind::EndTxn { .. });
        if is_end && has_incomplete_batches {
            return NextRequest::Nothing;
        }
        let request = self.pending.remove(0);
        if let Some(error) = self.last_error.clone().filter(|_| self.has_error()) {
            let finds = matches!(request.kind, TxnRequestKind::FindCoordinator(_));
            if !finds || self.state == State::FatalError {
                self.finish_call_of(&request, Err(error));
                return NextRequest::GivenUp;
            }
        }
        if is_end && self.started == Started::No {
            // The coordinator never heard of this transaction, so there is nothing to end.
            self.reset();
            self.finish_call_of(&request, Ok(()));
            return NextRequest::GivenUp;
        }
        NextRequest::Request(request)
    }

    /// Gives a request's result to the call that made it. Offsets whose call has timed out do not
    /// complete a later commit or abort.
    pub(super) fn finish_call_of(&mut self, request: &TxnRequest, outcome: Outcome) {
        let has_offsets = matches!(
            request.kind,
            TxnRequestKind::AddOffsets | TxnRequestKind::CommitOffsets
        );
        let is_stale = has_offsets && self.is_completing();
        if request.is_for == Requester::Call && !is_stale {
            self.finish(outcome);
        }
    }

    /// The `transactional.id`.
    pub(super) fn id(&self) -> Arc<str> {
        Arc::clone(&self.transactional_id)
    }
}

//! librdkafka's transaction manager: the transaction state, pending coordinator requests, and the
//! API call in progress.
//!
//! `state` has the states and errors, `calls` the application's calls, `ending` commit and abort,
//! `requests` and `responses` the protocol, `coordinator` its connection, and `purge` the
//! messages of a failed transaction. It uses transaction version 1: the client registers every
//! partition with the coordinator before it sends to it.
//!
//! Source: `rdkafka_txnmgr.c`, `rdkafka_txnmgr.h`, `rdkafka_idempotence.c`.
//!
//! Simplification: a resumed call does not repeat a request that is in flight.

mod calls;
mod coordinator;
mod ending;
mod purge;
mod requests;
mod responses;
mod state;

use std::sync::Arc;

use crate::kafka::rdkafka_error::RdkafkaError;
use crate::kafka::settings::RdkafkaProducerSettings;
use crate::kafka::transaction::{ProducerIdAndEpoch, TransactionResult};
use crate::kafka::transaction_message::AwaitedOperation;
use crate::sim::fact::Exception;
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex, TopicPartition};
use crate::sim::producer::api::Outcome;
use crate::sim::producer::memberships::{Membership, Memberships};
use crate::sim::time::SimTime;
use crate::sim::view::TransactionalClientView;

use state::State;

/// The transactions of one client.
#[derive(Clone, Debug)]
pub struct Transactions {
    /// `transactional.id`.
    id: Arc<str>,
    /// `transaction.timeout.ms`.
    timeout_ms: u64,
    state: State,
    /// The first error of the present transaction, or the fatal one (`txn_err`).
    error: Option<Arc<Exception>>,
    /// The call in progress, or waiting to be resumed (`txn_curr_api`).
    call: Option<ApiCall>,
    /// Producer id and epoch, once there are any.
    latest: Option<ProducerIdAndEpoch>,
    /// The error of the last failed `InitProducerId` (`txn_init_err`).
    init_error: Option<RdkafkaError>,
    coordinator: Option<BrokerIndex>,
    /// The `FindCoordinator` request.
    query: RequestStage,
    /// The `AddPartitionsToTxn` request for pending partitions.
    registration: RequestStage,
    /// By toppar index: whether the partition is in the transaction.
    memberships: Memberships,
    /// Requests after which the coordinator may know of this transaction (`txn_req_cnt`).
    known: u32,
    /// Messages of this transaction that failed (`txn_dr_fails`).
    failed: u64,
    /// Whether the epoch is bumped when the transaction has been aborted.
    bump: Bump,
    /// The current call's request, for offsets or `EndTxn`.
    call_request: Option<CallRequest>,
    /// The offsets being sent, with their group and deadline.
    offsets: Option<SentOffsets>,
    group_coordinator: Option<BrokerIndex>,
}

/// Consumer offsets being added to a transaction.
#[derive(Clone, Debug)]
struct SentOffsets {
    group: GroupIndex,
    offsets: Vec<(TopicPartition, u64)>,
    deadline: SimTime,
}

/// A request of the main thread with a timer of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RequestStage {
    /// No request is needed.
    Idle,
    /// The request is due at this time.
    At(SimTime),
    /// The request is in flight.
    Requested,
}

/// The request that an API call needs next. There is one at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct CallRequest {
    kind: CallRequestKind,
    stage: RequestStage,
    /// Retries so far.
    retries: u32,
}

/// The API of such a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CallRequestKind {
    /// `AddOffsetsToTxn`, to the transaction coordinator.
    AddOffsets,
    /// `FindCoordinator`, to any broker.
    FindGroupCoordinator,
    /// `TxnOffsetCommit`, to the group coordinator.
    CommitOffsets,
    /// `EndTxn`, to the transaction coordinator.
    EndTxn(TransactionResult),
}

/// Whether an abort needs another epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Bump {
    /// It does not.
    No,
    /// It does (`txn_requires_epoch_bump`).
    AfterAbort,
}

/// A call of the application.
#[derive(Clone, Debug)]
struct ApiCall {
    operation: AwaitedOperation,
    caller: Caller,
    stage: Stage,
    outcome: Option<Outcome>,
}

/// Whether an application thread waits for a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Caller {
    /// A thread is blocked in it.
    Waits,
    /// It returned a timeout or retriable error; repeating the call resumes it.
    Gone,
}

/// The progress of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// It waits for a response.
    Requesting,
    /// It waits until no message is left, and then ends the transaction.
    Flushing(TransactionResult),
}

impl Transactions {
    /// A new client's transaction manager; `None` without `transactional.id`.
    pub fn new(settings: &RdkafkaProducerSettings) -> Option<Box<Self>> {
        let id = settings.transactional_id.as_deref()?;
        Some(Box::new(Self {
            id: id.into(),
            timeout_ms: settings.transaction_timeout_ms,
            state: State::Init,
            error: None,
            call: None,
            latest: None,
            init_error: None,
            coordinator: None,
            query: RequestStage::Idle,
            registration: RequestStage::Idle,
            memberships: Memberships::default(),
            known: 0,
            failed: 0,
            bump: Bump::No,
            call_request: None,
            offsets: None,
            group_coordinator: None,
        }))
    }

    /// A snapshot of its id, state and producer epoch.
    pub fn view(&self, producer: ProducerIndex) -> TransactionalClientView {
        TransactionalClientView {
            producer,
            transactional_id: Arc::clone(&self.id),
            state: self.state.name(),
            owns: self.latest,
        }
    }

    /// The id, as Produce requests carry it.
    pub fn id(&self) -> Arc<str> {
        Arc::clone(&self.id)
    }

    /// Whether messages of a partition may be sent (`rd_kafka_txn_may_send_msg`,
    /// `rd_kafka_txn_toppar_may_send_msg`).
    pub(crate) fn lets_pass(&self, toppar_index: u32) -> bool {
        self.state.sends() && self.memberships.of(toppar_index) == Membership::In
    }

    /// Schedules a partition's registration for `at`, and returns whether it is new to the
    /// transaction (`rd_kafka_txn_add_partition`).
    pub fn join(&mut self, toppar_index: u32, at: SimTime) -> bool {
        if self.memberships.of(toppar_index) != Membership::Out {
            return false;
        }
        self.memberships.set(toppar_index, Membership::New);
        self.schedule_registration(at);
        true
    }

    /// A partition was removed from its topic.
    pub(crate) fn leave(&mut self, toppar_index: u32) {
        self.memberships.set(toppar_index, Membership::Out);
    }

    /// Starts the registration timer, unless it is running.
    fn schedule_registration(&mut self, at: SimTime) {
        if self.registration == RequestStage::Idle {
            self.registration = RequestStage::At(at);
        }
    }

    fn schedule_query(&mut self, at: SimTime) {
        if self.query == RequestStage::Idle {
            self.query = RequestStage::At(at);
        }
    }

    fn queue_request(&mut self, kind: CallRequestKind, at: SimTime, retries: u32) {
        self.call_request = Some(CallRequest {
            kind,
            stage: RequestStage::At(at),
            retries,
        });
    }

    /// A message failed (`rd_kafka_dr_msgq`).
    pub(crate) fn count_failed(&mut self, messages: u64) {
        self.failed += messages;
    }
}

//! The Java producer's `TransactionManager`: the transaction state, queued coordinator requests,
//! and the result that a blocked call awaits.
//!
//! `state` has the state machine, `calls` the application's calls, `requests` the request queue,
//! `serve` the sender thread's part, and `responses` the response handlers. Producer id, epoch and
//! sequences are in `idempotence`.

mod calls;
mod requests;
mod responses;
mod serve;
mod state;

use std::sync::Arc;

use crate::kafka::settings::JavaProducerSettings;
use crate::kafka::transaction::{ProducerIdAndEpoch, TransactionVersion};
use crate::kafka::transaction_message::AwaitedOperation;
use crate::kafka::version::KafkaVersion;
use crate::sim::fact::Exception;
use crate::sim::fact::log_event::ProducerEvent;
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex, TopicPartition};
use crate::sim::producer::api::Outcome;
use crate::sim::producer::java::transaction::requests::{RequestProgress, TxnRequest};
use crate::sim::producer::memberships::{Membership, Memberships};
use crate::sim::time::SimTime;
use crate::sim::view::TransactionalClientView;

pub(crate) use serve::Serving;
pub(crate) use state::State;

/// The transactions of one client.
#[derive(Clone, Debug)]
pub(crate) struct TransactionManager {
    transactional_id: Arc<str>,
    client: KafkaVersion,
    /// The transaction protocol version that both client and cluster support.
    version: TransactionVersion,
    timeout_ms: u64,
    retry_backoff_ms: u64,
    state: State,
    last_error: Option<Arc<Exception>>,
    /// A transition to an error state that the sender has not logged yet.
    unlogged: Option<ProducerEvent>,
    /// Producer id and epoch, once there are any; the same as in `idempotence`.
    producer: Option<ProducerIdAndEpoch>,
    /// By queue: whether its partition takes part in the transaction.
    memberships: Memberships,
    /// Whether the coordinator knows, or will have to know, of this transaction.
    started: Started,
    /// Whether the client requests an epoch bump after this transaction.
    epoch_bump: EpochBump,
    /// Queued requests, by priority and then in FIFO order.
    pending: Vec<TxnRequest>,
    /// The request being sent or awaited.
    current: Option<RequestProgress>,
    coordinator: Option<BrokerIndex>,
    /// The coordinator of the group whose offsets were sent last.
    group_coordinator: Option<BrokerIndex>,
    /// Offsets that are not committed yet.
    offsets: Option<(GroupIndex, Vec<(TopicPartition, u64)>)>,
    /// The call that is blocked, or that timed out.
    awaited: Option<Awaited>,
    /// When the latest transactional call began.
    called_at: SimTime,
}

/// Whether a transaction has to be ended at its coordinator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Started {
    No,
    Yes,
}

/// Whether the client requests an epoch bump itself (transaction version 1).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum EpochBump {
    No,
    AfterEnd,
}

/// A call that needs the coordinator.
#[derive(Clone, Debug)]
struct Awaited {
    operation: AwaitedOperation,
    outcome: Option<Outcome>,
}

impl TransactionManager {
    /// A new client's transaction manager; `None` without `transactional.id`.
    pub fn new(settings: &JavaProducerSettings, version: TransactionVersion) -> Option<Box<Self>> {
        let transactional_id = settings.transactional_id.as_deref()?;
        Some(Box::new(Self {
            transactional_id: transactional_id.into(),
            client: settings.version,
            version: version.of_client(settings.version),
            timeout_ms: settings.transaction_timeout_ms,
            retry_backoff_ms: settings.retry_backoff_ms,
            state: State::Uninitialized,
            last_error: None,
            unlogged: None,
            producer: None,
            memberships: Memberships::default(),
            started: Started::No,
            epoch_bump: EpochBump::No,
            pending: Vec::new(),
            current: None,
            coordinator: None,
            group_coordinator: None,
            offsets: None,
            awaited: None,
            called_at: SimTime::ZERO,
        }))
    }

    /// Its state.
    pub fn state(&self) -> State {
        self.state
    }

    /// A snapshot of its id, state and producer epoch.
    pub fn view(&self, producer: ProducerIndex) -> TransactionalClientView {
        TransactionalClientView {
            producer,
            transactional_id: Arc::clone(&self.transactional_id),
            state: self.state.name(),
            owns: self.producer,
        }
    }

    /// The transactional id and protocol version for Produce requests.
    pub(crate) fn produces(&self) -> (Arc<str>, TransactionVersion) {
        (Arc::clone(&self.transactional_id), self.version)
    }

    /// Whether batches of a queue may be drained (`isSendToPartitionAllowed`).
    pub(crate) fn lets_pass(&self, queue: u32) -> bool {
        self.state != State::FatalError && self.memberships.of(queue) == Membership::In
    }

    /// Whether a commit or abort is in progress (`isCompleting`), which overrides linger.
    pub(crate) fn is_completing(&self) -> bool {
        matches!(
            self.state,
            State::CommittingTransaction | State::AbortingTransaction
        )
    }

    /// Whether a transaction is open (`hasOngoingTransaction`).
    pub(crate) fn is_ongoing(&self) -> bool {
        let is_open = matches!(self.state, State::InTransaction | State::AbortableError);
        is_open || self.is_completing()
    }

    /// Whether a request is queued or in progress.
    pub(crate) fn has_pending_request(&self) -> bool {
        self.state != State::FatalError && (!self.pending.is_empty() || self.current.is_some())
    }

    /// The transaction is over (`resetTransactionState`).
    fn reset(&mut self) {
        self.state = match self.epoch_bump {
            EpochBump::AfterEnd => State::Initializing,
            EpochBump::No => State::Ready,
        };
        self.last_error = None;
        self.epoch_bump = EpochBump::No;
        self.started = Started::No;
        self.memberships.clear();
    }

    /// Sets the awaited call's result, unless it has one.
    fn finish(&mut self, outcome: Outcome) {
        if let Some(awaited) = &mut self.awaited {
            awaited.outcome.get_or_insert(outcome);
        }
    }
}

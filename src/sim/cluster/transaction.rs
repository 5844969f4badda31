//! The brokers' transaction coordinators: the owner and state of each transactional id, and the
//! completion of its transactions.
//!
//! An id maps to a partition of `__transaction_state`, whose leader is its coordinator. `metadata`
//! is the state machine, `state_log` persists its transitions, `requests` serves producers,
//! `verification` serves partition leaders, `markers` writes commit and abort markers, `timeouts`
//! aborts overdue transactions, `offsets` commits consumer offsets in transactions, `peers` carries
//! inter-broker requests, and `tool` and `terminate` implement `kafka-transactions.sh`.
//!
//! Source: `TransactionCoordinator`, `TransactionStateManager`, `TransactionMarkerChannelManager`,
//! `AddPartitionsToTxnManager`.
//!
//! Simplifications: `__transaction_state` exists from the start of a run that has a transactional
//! producer, its replicas are assigned round-robin, and a new coordinator loads it at once;
//! coordinators' writes take no disk time.

mod client_errors;
mod markers;
mod metadata;
mod offsets;
mod peers;
mod requests;
mod skipped;
mod state_log;
mod terminate;
mod timeouts;
mod tool;
mod verification;

use std::collections::VecDeque;
use std::sync::Arc;

use crate::compact::SortedMap;
use crate::kafka::hash::coordinator_partition;
use crate::kafka::settings::TopicSettings;
use crate::kafka::transaction::TransactionState;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::transaction::markers::{Completion, MarkerQueue, MarkerWait};
use crate::sim::cluster::transaction::state_log::StateAppend;
use crate::sim::cluster::transaction::verification::Verification;
use crate::sim::config::{Config, HistoryDetail};
use crate::sim::fact::SkippedMarker;
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicIndex, TopicPartition};
use crate::sim::log::partition::Partition;
use crate::sim::protocol::PeerCallId;
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{Abort, EndedBy, TransactionStep, TransactionView};

use metadata::TransactionMetadata;

use peers::Peers;
pub(super) use timeouts::{schedule_scan, schedule_scans};

/// The state of all transaction coordinators, including their work in flight.
#[derive(Clone, Debug, Default)]
pub(super) struct Transactions {
    /// The partitions of `__transaction_state` by number; none where there is no such topic.
    log: Vec<PartitionIndex>,
    ids: Vec<TransactionalId>,
    by_name: SortedMap<Arc<str>, IdIndex>,
    /// Records of `__transaction_state` that wait for their replicas.
    appends: Vec<StateAppend>,
    appended: u32,
    /// Transactions whose markers are in flight.
    completions: Vec<Completion>,
    queues: SortedMap<(BrokerIndex, BrokerIndex), MarkerQueue>,
    /// Markers that wait for their replicas.
    marker_waits: Vec<MarkerWait>,
    /// Skipped markers that left a transaction open, by the offset of its last batch.
    unmarked: SortedMap<(PartitionIndex, u64), SkippedMarker>,
    /// Requests that wait for verification by a coordinator.
    verifications: Vec<Verification>,
    peers: Peers,
}

/// The number of state transitions kept per id, for views.
const STEPS_KEPT: usize = 8;

/// An index into `Transactions::ids`.
pub(super) type IdIndex = u32;

/// One transactional id.
#[derive(Clone, Debug)]
struct TransactionalId {
    name: Arc<str>,
    /// Its partition of `__transaction_state`.
    partition: PartitionIndex,
    /// The state in the coordinator's memory.
    loaded: Option<Loaded>,
    /// Its records in the log, with their offsets: the last few replicated ones, and all later
    /// ones.
    written: Vec<(u64, TransactionMetadata)>,
    /// Its last replicated transitions, for views.
    steps: VecDeque<TransactionStep>,
    last_abort: Option<Abort>,
    /// When it last expired, and the `transactional.id.expiration.ms` at that time.
    expired: Option<(SimTime, SimSpan)>,
    /// Transactions that were aborted after `transaction.timeout.ms`.
    timeouts: u64,
    /// When each `forceTerminateTransaction` that has no epoch yet gives up, earliest first.
    termination_deadlines: VecDeque<SimTime>,
}

/// An id in its coordinator's memory.
#[derive(Clone, Debug)]
struct Loaded {
    metadata: TransactionMetadata,
    /// The transition that is being written, or that waits for markers.
    pending: Option<TransactionState>,
}

/// Creates the partitions of `__transaction_state`, which follow all others in the list.
pub(super) fn lay_out_state_log(config: &Config) -> Vec<Partition> {
    let Some(first) = config.brokers.first() else {
        return Vec::new();
    };
    let settings = &first.settings.transactions;
    let brokers = config.brokers.len() as u32;
    let topic = TopicIndex::TRANSACTION_STATE;
    let of_topic = TopicSettings {
        min_insync_replicas: settings.state_log_min_isr,
        unclean_leader_election: false,
        // The topic is compacted, so retention does not apply.
        retention_ms: None,
        retention_bytes: None,
        ..TopicSettings::clone(&first.settings.topic_defaults)
    };
    let partition = |number: u32| {
        let replicas: Vec<_> = (0..u32::from(settings.state_log_replication_factor))
            .map(|position| BrokerIndex(((number + position) % brokers) as u16))
            .collect();
        let topic_partition = (topic, number);
        Partition::new(
            topic_partition,
            &of_topic,
            &replicas,
            0,
            HistoryDetail::Sums,
        )
    };
    (0..config.internal_partitions(topic))
        .map(partition)
        .collect()
}

impl Transactions {
    /// The state for `count` partitions of `__transaction_state`, starting at index `first`.
    pub(super) fn new(first: usize, count: usize) -> Self {
        let topic = TopicIndex::TRANSACTION_STATE;
        let index = |number: u32| {
            PartitionIndex::new(first as u32 + number, TopicPartition { topic, number })
        };
        Self {
            log: (0..count as u32).map(index).collect(),
            ..Self::default()
        }
    }

    /// The partitions of `__transaction_state`, by number.
    pub(super) fn state_log(&self) -> &[PartitionIndex] {
        &self.log
    }

    /// Whether this is a partition of `__transaction_state` to which no known id maps.
    pub(super) fn is_unused(&self, index: PartitionIndex) -> bool {
        self.log.contains(&index) && !self.ids.iter().any(|id| id.partition == index)
    }

    /// The partition of `__transaction_state` that an id belongs to.
    fn partition_of(&self, transactional_id: &str) -> Option<PartitionIndex> {
        let number = coordinator_partition(transactional_id, self.log.len() as u32);
        self.log.get(number as usize).copied()
    }

    fn index_of(&self, transactional_id: &str) -> Option<IdIndex> {
        self.by_name.get(transactional_id).copied()
    }

    fn id(&self, id_index: IdIndex) -> &TransactionalId {
        &self.ids[id_index as usize]
    }

    fn id_mut(&mut self, id_index: IdIndex) -> &mut TransactionalId {
        &mut self.ids[id_index as usize]
    }

    /// The index of an id, which is added if it is new.
    fn enter(&mut self, name: &Arc<str>, partition: PartitionIndex) -> IdIndex {
        if let Some(id_index) = self.index_of(name) {
            return id_index;
        }
        let id_index = self.ids.len() as IdIndex;
        self.ids.push(TransactionalId {
            name: Arc::clone(name),
            partition,
            loaded: None,
            written: Vec::new(),
            steps: VecDeque::new(),
            last_abort: None,
            expired: None,
            timeouts: 0,
            termination_deadlines: VecDeque::new(),
        });
        self.by_name.insert(Arc::clone(name), id_index);
        id_index
    }

    /// Records an id's state transition once it is replicated.
    fn note_step(&mut self, id_index: IdIndex, at: SimTime, ended_by: Option<EndedBy>) {
        let id = self.id_mut(id_index);
        let Some(loaded) = &id.loaded else { return };
        if loaded.metadata.state == TransactionState::PrepareAbort {
            id.timeouts += u64::from(ended_by == Some(EndedBy::Timeout));
            id.last_abort = Some(Abort {
                at,
                started: loaded.metadata.started.unwrap_or(at),
                timeout_ms: loaded.metadata.timeout_ms,
                by: ended_by,
            });
        }
        if id.steps.len() == STEPS_KEPT {
            id.steps.pop_front();
        }
        id.steps.push_back(TransactionStep {
            at,
            state: loaded.metadata.state,
            producer: loaded.metadata.producer(),
            ended_by,
        });
    }

    /// Whether any state record or marker awaits replication.
    #[inline]
    pub(super) fn waits_for_replicas(&self) -> bool {
        !self.appends.is_empty() || !self.marker_waits.is_empty()
    }
}

impl Cluster {
    /// Whether tools list `__transaction_state`: once it is used, or counted as under-replicated.
    pub(crate) fn shows_state_log(&self) -> bool {
        let lacks_replicas = |&it: &PartitionIndex| !self.is_fully_replicated(it);
        !self.transactions.ids.is_empty() || self.transactions.log.iter().any(lacks_replicas)
    }

    pub(crate) fn transaction_timeouts(&self, transactional_id: &str) -> u64 {
        let id_index = self.transactions.index_of(transactional_id);
        id_index.map_or(0, |id_index| self.transactions.id(id_index).timeouts)
    }

    pub(crate) fn last_abort(&self, transactional_id: &str) -> Option<Abort> {
        self.transactions
            .id(self.transactions.index_of(transactional_id)?)
            .last_abort
    }

    /// When an id expired and after how long, unless a producer has initialized it since.
    pub(crate) fn id_expiry(&self, transactional_id: &str) -> Option<(SimTime, SimSpan)> {
        let id = self
            .transactions
            .id(self.transactions.index_of(transactional_id)?);
        id.expired.filter(|_| id.written.is_empty())
    }

    /// The partition of `__transaction_state` that holds a known id.
    pub(crate) fn state_partition(&self, transactional_id: &str) -> Option<PartitionIndex> {
        Some(
            self.transactions
                .id(self.transactions.index_of(transactional_id)?)
                .partition,
        )
    }

    /// The sender and receiver of an inter-broker call.
    pub(crate) fn peer_ends(&self, id: PeerCallId) -> Option<(BrokerIndex, BrokerIndex)> {
        let call = self.transactions.peers.get(id)?;
        Some((call.from, call.to))
    }

    /// Completes waiting state records and markers after the high watermark has moved or the leader
    /// has resigned.
    pub(super) fn complete_own_appends(&mut self, ctx: &mut Context<'_>, index: PartitionIndex) {
        self.complete_state_appends(ctx, index);
        self.complete_marker_waits(ctx, index);
    }

    /// An id's coordinator: the leader of its `__transaction_state` partition, if it has one.
    pub(crate) fn transaction_leader(&self, transactional_id: &str) -> Option<BrokerIndex> {
        let partition = self.transactions.partition_of(transactional_id)?;
        let (leader, _) = self.partitions[partition.index()].serving?;
        Some(leader)
    }

    pub(crate) fn transactional_ids(&self) -> impl Iterator<Item = &str> {
        self.transactions.by_name.keys().map(|id| &**id)
    }

    /// Every transactional id that coordinators know, in the order of their names.
    pub(crate) fn transaction_views(&self) -> Vec<TransactionView> {
        let id_indexes = self.transactions.by_name.values();
        let views = id_indexes.filter_map(|&id_index| {
            let id = self.transactions.id(id_index);
            let metadata = &id.loaded.as_ref()?.metadata;
            let partition = &self.partitions[id.partition.index()];
            Some(TransactionView {
                transactional_id: Arc::clone(&id.name),
                coordinator: partition.serving.map(|(leader, _)| leader),
                state: metadata.state,
                producer: metadata.producer(),
                partitions: metadata.partitions().collect(),
                started: metadata.started,
                updated: metadata.updated,
                timeout_ms: metadata.timeout_ms,
                steps: id.steps.iter().copied().collect(),
            })
        });
        views.collect()
    }
}

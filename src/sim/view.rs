//! Read-only snapshots of the engine's producers, consumers, brokers, partitions, groups and
//! transactions, as plain values for the dashboard, time series and reports.
//!
//! Taking one never changes the run: each is built through `&self`, and has the values that a
//! real client or broker would show at the current time.

pub(crate) mod batches;
pub(crate) mod log;
pub(crate) mod queues;
pub(crate) mod quorum;
pub(crate) mod unsent;

use std::sync::Arc;

use crate::kafka::error::ErrorCode;
use crate::kafka::rdkafka_metric::{
    RdkafkaBrokerMetric, RdkafkaMetric, RdkafkaPartitionMetric, RdkafkaTopicMetric,
};
use crate::kafka::settings::Assignor;
use crate::kafka::transaction::{ProducerIdAndEpoch, TransactionResult, TransactionState};
use crate::sim::fact::{BlockedOn, BrokerState, LinkState, Node};
use crate::sim::ids::{
    BrokerIndex, ConsumerIndex, GroupIndex, PartitionIndex, ProducerIndex, TopicIndex,
    TopicPartition,
};
use crate::sim::time::{SimSpan, SimTime};

pub(crate) use crate::sim::log::batches::{Content, LogBatch};

/// A producer's application and client.
#[derive(Clone, Debug, PartialEq)]
pub struct ProducerView {
    /// The producer.
    pub index: ProducerIndex,
    /// Whether its process and client run.
    pub state: ProcessState,
    /// Accumulator and buffer pool of a Java client.
    pub buffer: BufferView,
    /// The queue of a librdkafka client.
    pub queue: Option<QueueView>,
    /// Application threads, loads first, the script's last.
    pub threads: Vec<ThreadView>,
    /// Connections that exist, bootstrap first.
    pub connections: Vec<ConnectionView>,
    /// Producer id and epoch, once assigned.
    pub producer_id: Option<(i64, i16)>,
    /// Records per second that the application tries now, throttle included.
    pub(crate) rate_asked: f64,
    /// Counts since the start of the run.
    pub totals: ProducerTotals,
}

/// Whether an application process and its client run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProcessState {
    /// Its `start` time has not come yet.
    NotStarted,
    /// The process is running.
    Running,
    /// Stopped by a command.
    Paused,
    /// The client is closed, but the process is still running.
    Closed,
    /// The process has ended.
    Exited,
}

/// The use of `buffer.memory`. Every batch counts with its full allocated size.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct BufferView {
    /// `buffer.memory`.
    pub(crate) total_bytes: u64,
    /// `buffer-available-bytes`.
    pub(crate) available_bytes: u64,
    /// Bytes of batches that still accept records.
    pub(crate) open_bytes: u64,
    /// Bytes of batches waiting to be drained for the first time.
    pub(crate) ready_bytes: u64,
    /// Bytes of batches on the wire or at the broker.
    pub(crate) in_flight_bytes: u64,
    /// Bytes of batches waiting to be retried.
    pub(crate) retrying_bytes: u64,
    /// Bytes actually written into the batches, as opposed to allocated.
    pub written_bytes: u64,
    /// Batches of all kinds.
    pub batches: u32,
    /// Records in them.
    pub records: u64,
    /// Threads in `BufferPool.allocate`.
    pub(crate) waiting_threads: u32,
    /// Age of the oldest batch.
    pub(crate) oldest_batch_age: Option<SimSpan>,
}

/// librdkafka's queue: every message from `produce()` until its report is served.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct QueueView {
    /// `msg_cnt`.
    pub messages: u64,
    /// `queue.buffering.max.messages`; `None` is unlimited.
    pub messages_max: Option<u32>,
    /// `msg_size`: bytes of values.
    pub value_bytes: u64,
    /// `queue.buffering.max.kbytes` in bytes.
    pub value_bytes_max: u64,
    /// Messages that wait for metadata of their topic.
    pub unassigned: u64,
    /// Messages that wait to be sent for the first time.
    pub waiting: u64,
    /// Messages in requests that are queued or awaiting a response.
    pub in_flight: u64,
    /// Messages that wait to be sent again.
    pub retrying: u64,
    /// Messages whose delivery report waits for `poll()`.
    pub reported: u64,
    /// `replyq`: operations that wait for `poll()`.
    pub reports: u64,
    /// Calls of `produce()` that ended in `_QUEUE_FULL` so far.
    pub full: u64,
    /// Age of the oldest message that is not done.
    pub(crate) oldest_age: Option<SimSpan>,
}

/// One metric of librdkafka's statistics, with the object that it belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RdkafkaFigure {
    /// Of the whole client.
    Client(RdkafkaMetric),
    /// Of one of `brokers`.
    Broker(BrokerIndex, RdkafkaBrokerMetric),
    /// Of one of `topics`.
    Topic(TopicIndex, RdkafkaTopicMetric),
    /// Of one of a topic's `partitions`.
    Partition(TopicPartition, RdkafkaPartitionMetric),
}

/// One application thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ThreadView {
    /// Its current activity.
    pub state: ThreadState,
    /// Records of an open-loop load that are queued in front of `send()`.
    pub(crate) outside: u64,
    /// Records in its spill queue.
    pub(crate) spilled: u64,
}

/// An application thread's current activity.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ThreadState {
    /// Its own work between calls.
    Working,
    /// Blocked in a client call.
    Blocked {
        /// The resource that it waits for.
        on: BlockedOn,
        /// The start of the wait.
        since: SimTime,
    },
    /// Backing off after a rejected `send()`.
    Pausing {
        /// End of the pause.
        until: SimTime,
    },
    /// Has nothing more to do.
    Done,
}

/// One connection of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConnectionView {
    /// The node at the other end.
    pub node: Node,
    /// Its state.
    pub state: ConnectionState,
    /// Requests without response.
    pub in_flight: u32,
    /// The state of the underlying link.
    pub link: LinkState,
    /// Whether a broker's throttle time keeps the client from sending.
    pub(crate) is_throttled: bool,
}

/// A connection's state, by `ConnectionState` of Kafka's `NetworkClient`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConnectionState {
    /// TCP handshake.
    Connecting,
    /// `ApiVersions` in flight.
    CheckingApiVersions,
    /// Usable.
    Ready,
    /// Waits out `reconnect.backoff.ms`.
    Disconnected,
}

/// Counts since the start of the run, over all clients of one producer. They are the engine's own
/// (`kdrill-`), beside the client's metrics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ProducerTotals {
    /// Records that the client accepted.
    pub records_sent: u64,
    /// Records acknowledged.
    pub records_acked: u64,
    /// Records whose callback reported an error.
    pub records_failed: u64,
    /// Records that `send()` refused (each refusal counts, also of a record tried again).
    pub records_refused: u64,
    /// Records lost when their process ended.
    pub records_abandoned: u64,
    /// The total time that its threads spent in `BufferPool.allocate`. Unlike
    /// `bufferpool-wait-time-ns-total`, it includes unfinished waits.
    pub true_wait: SimSpan,
    /// Bytes of Produce requests to brokers of another rack, each attempt counted; 0 while the
    /// producer or the broker has none.
    pub(crate) cross_rack_bytes: u64,
}

/// One broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BrokerView {
    /// The broker.
    pub index: BrokerIndex,
    /// Process and registration.
    pub state: BrokerState,
    /// Partitions that it leads.
    pub(crate) leaders: u32,
    /// Requests received and not yet responded to, including those in purgatory.
    pub requests: u32,
    /// The time until all queued disk writes are done.
    pub disk_backlog: SimSpan,
    /// The current handler time per Produce request, excluding disk time.
    pub(crate) request_time: SimSpan,
    /// Bytes appended so far, as leader and as follower.
    pub(crate) bytes_appended: u64,
    /// Produce responses sent so far.
    pub produce_requests: u64,
    /// The total quota throttle time of all producers so far.
    pub(crate) throttled: SimSpan,
    /// Whether it is also the active controller.
    pub(crate) role: BrokerRole,
}

/// The role of a broker's process in the controller quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BrokerRole {
    /// Only a broker, or a standby controller.
    Broker,
    /// The active controller.
    ActiveController,
}

/// One partition.
#[derive(Clone, Debug, PartialEq)]
pub struct PartitionView {
    /// The partition.
    pub index: PartitionIndex,
    /// Its topic.
    pub topic: TopicIndex,
    /// Its number in the topic.
    pub number: u32,
    /// Its leader.
    pub leader: Option<BrokerIndex>,
    /// Its leader epoch.
    pub leader_epoch: u32,
    /// The broker that serves as leader, and its epoch. It lags `leader` and `leader_epoch` until
    /// the broker applies the metadata.
    pub office: Option<(BrokerIndex, u32)>,
    /// In-sync replicas.
    pub isr: Vec<BrokerIndex>,
    /// In-sync replicas that acks=all needs: `min(min.insync.replicas, replicas)`.
    pub min_isr: usize,
    /// Eligible leader replicas: those that left the ISR while it was below its minimum.
    pub(crate) elr: Vec<BrokerIndex>,
    /// The last leader, while the partition has none.
    pub(crate) last_known_leader: Option<BrokerIndex>,
    /// All replicas, in assignment order.
    pub replicas: Vec<BrokerIndex>,
    /// Replicas that a reassignment is adding.
    pub(crate) adding: Vec<BrokerIndex>,
    /// Replicas that a reassignment is removing.
    pub(crate) removing: Vec<BrokerIndex>,
    /// First offset kept.
    pub log_start_offset: u64,
    /// Next offset to be written (LEO of the leader).
    pub log_end_offset: u64,
    /// First offset that consumers may not read yet.
    pub high_watermark: u64,
    /// First offset of an open transaction, or the high watermark.
    pub last_stable_offset: u64,
    /// Records appended so far.
    pub records_in: u64,
    /// Records in the log now.
    pub records_kept: u64,
    /// Bytes appended so far.
    pub(crate) bytes_in: u64,
    /// Batches for it in all accumulators, in flight included.
    pub(crate) queued_batches: u32,
    /// Bytes in those batches.
    pub queued_bytes: u64,
}

impl PartitionView {
    /// Its topic and partition number.
    #[inline]
    pub const fn name(&self) -> TopicPartition {
        self.index.name()
    }
}

/// How often a key was sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct KeyCount {
    /// The serialized key.
    pub key: Vec<u8>,
    /// The number of its partition; `None` if its records go to several.
    pub partition: Option<u32>,
    /// Records so far.
    pub records: u64,
}

/// A consumer's application and client.
#[derive(Clone, Debug, PartialEq)]
pub struct ConsumerView {
    /// The consumer.
    pub index: ConsumerIndex,
    /// Its consumer group.
    pub group: GroupIndex,
    /// Whether its process and client run.
    pub state: ProcessState,
    /// Its membership state.
    pub stage: MemberStage,
    /// The generation that it is in; -1 outside the group.
    pub generation: i32,
    /// Its application's current activity.
    pub application: LoopState,
    /// When it last called `poll()`.
    pub(crate) last_poll: SimTime,
    /// Partitions that it reads, in order.
    pub assigned: Vec<AssignedView>,
    /// Records that are fetched and not yet returned by `poll()`.
    pub(crate) buffered_records: u64,
    /// Records per second that its application can process; `None` takes no time.
    pub rate: Option<f64>,
    /// Counts since the start of the run.
    pub totals: ConsumerTotals,
}

/// One partition of a consumer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AssignedView {
    /// The partition.
    pub partition: PartitionIndex,
    /// The next offset that `poll()` returns, once known.
    pub position: Option<u64>,
}

/// The current activity of a consumer's application.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LoopState {
    /// It is inside `poll()`.
    Polling,
    /// It processes what `poll()` returned.
    Processing {
        /// The time at which it finishes.
        until: SimTime,
    },
}

/// A consumer's membership state, after `AbstractCoordinator.MemberState`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MemberStage {
    /// Not a member.
    Unjoined,
    /// Commits before it joins again.
    Preparing,
    /// `JoinGroup` in flight.
    Joining,
    /// `SyncGroup` in flight.
    Syncing,
    /// A member with its partitions, or without any.
    Stable,
}

/// Counts of one consumer since the start of the run, over all its processes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ConsumerTotals {
    /// Records that `poll()` returned.
    pub records: u64,
    /// Bytes in them, on disk.
    pub bytes: u64,
    /// Calls of `poll()` that returned records.
    pub(crate) polls: u64,
    /// Fetch responses received.
    pub(crate) fetches: u64,
}

/// A group's state at its coordinator, by `ClassicGroupState`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
pub enum GroupState {
    /// No members.
    Empty,
    /// Waiting for members to join.
    PreparingRebalance,
    /// Waiting for the group leader's assignment.
    CompletingRebalance,
    /// Every member has its assignment.
    Stable,
}

impl GroupState {
    /// The name that Kafka's tools print.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// A consumer group.
#[derive(Clone, Debug, PartialEq)]
pub struct GroupView {
    /// The group.
    pub index: GroupIndex,
    /// Its state.
    pub state: GroupState,
    /// Its generation.
    pub generation: i32,
    /// The broker that coordinates it.
    pub(crate) coordinator: Option<BrokerIndex>,
    /// The assignor in use.
    pub(crate) assignor: Option<Assignor>,
    /// Members at the coordinator.
    pub members: u32,
    /// The number of members without partitions.
    pub idle: u32,
    /// Its partitions, in order of topics and numbers: those of topics that it subscribes to and
    /// those that it has committed.
    pub partitions: Vec<GroupPartitionView>,
}

/// A member as its group's coordinator knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupMemberView {
    /// The consumer.
    pub consumer: ConsumerIndex,
    /// The number in its member id.
    pub id: u32,
    /// `client.id`.
    pub client_id: String,
    /// Its assigned partitions.
    pub assigned: Vec<PartitionIndex>,
}

/// A group's progress in one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GroupPartitionView {
    /// The partition.
    pub partition: PartitionIndex,
    /// The member to which it is assigned.
    pub owner: Option<ConsumerIndex>,
    /// The group's committed offset.
    pub(crate) committed: Option<u64>,
    /// The next offset that its owner's `poll()` returns.
    pub position: Option<u64>,
    /// First offset that consumers may not read yet.
    pub high_watermark: u64,
}

impl GroupPartitionView {
    /// The lag: the high watermark minus the committed offset, or minus the position if nothing is
    /// committed. `None` if there is neither.
    pub fn lag(&self) -> Option<u64> {
        let offset = self.committed.or(self.position)?;
        Some(self.high_watermark.saturating_sub(offset))
    }

    /// Records that are written and not yet given to an application.
    pub fn unread(&self) -> Option<u64> {
        Some(self.high_watermark.saturating_sub(self.position?))
    }
}

impl GroupView {
    /// The total lag over the partitions where it is known; `None` if there are none.
    pub fn lag(&self) -> Option<u64> {
        self.partitions
            .iter()
            .filter_map(GroupPartitionView::lag)
            .reduce(|sum, lag| sum + lag)
    }

    /// Whether the group has a committed offset in any partition.
    pub(crate) fn has_committed(&self) -> bool {
        self.partitions.iter().any(|it| it.committed.is_some())
    }
}

/// The outcome of an operator's election for one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ElectionOutcome {
    /// A new leader was elected.
    Elected,
    /// The partition already has the leader that it should.
    NotNeeded,
    /// The first replica of the assignment may not lead.
    PreferredLeaderNotAvailable,
    /// No replica is alive.
    EligibleLeadersNotAvailable,
}

impl ElectionOutcome {
    /// The controller's error, if a needed election failed.
    pub const fn error(self) -> Option<ErrorCode> {
        match self {
            Self::Elected | Self::NotNeeded => None,
            Self::PreferredLeaderNotAvailable => Some(ErrorCode::PreferredLeaderNotAvailable),
            Self::EligibleLeadersNotAvailable => Some(ErrorCode::EligibleLeadersNotAvailable),
        }
    }
}

/// One transactional id, as its coordinator knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionView {
    /// The transactional id.
    pub transactional_id: Arc<str>,
    /// Its coordinator, if there is one.
    pub(crate) coordinator: Option<BrokerIndex>,
    /// Its state.
    pub state: TransactionState,
    /// Its producer id and epoch.
    pub producer: ProducerIdAndEpoch,
    /// Partitions of topics in the transaction.
    pub partitions: Vec<PartitionIndex>,
    /// When the transaction began, or the last one did.
    pub(crate) started: Option<SimTime>,
    /// When it last changed.
    pub(crate) updated: SimTime,
    /// `transaction.timeout.ms` of its owner.
    pub timeout_ms: u64,
    /// Its latest state transitions, oldest first.
    pub steps: Vec<TransactionStep>,
}

/// A record of an id in `__transaction_state`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TransactionStep {
    /// When it was replicated.
    pub at: SimTime,
    /// The new state.
    pub state: TransactionState,
    /// Producer id and epoch.
    pub producer: ProducerIdAndEpoch,
    /// The cause, if the record ends a transaction. `None` otherwise, or if the coordinator died
    /// before reporting it.
    pub(crate) ended_by: Option<EndedBy>,
}

/// A coordinator's decision to abort a transaction.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Abort {
    pub(crate) at: SimTime,
    /// When the transaction began.
    pub(crate) started: SimTime,
    pub(crate) timeout_ms: u64,
    /// `None` if the coordinator died before reporting the cause.
    pub(crate) by: Option<EndedBy>,
}

/// The party that ended a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EndedBy {
    /// Its owner: `commitTransaction()` or `abortTransaction()`.
    Owner,
    /// Another owner of the id: `initTransactions()`.
    NewOwner,
    /// The coordinator, after `transaction.timeout.ms`.
    Timeout,
}

/// A client with a transactional id, as it sees itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TransactionalClientView {
    /// The producer.
    pub producer: ProducerIndex,
    /// Its transactional id.
    pub transactional_id: Arc<str>,
    /// `TransactionManager.State`, by its name.
    pub state: &'static str,
    /// The producer id and epoch that it holds, which may be fenced.
    pub(crate) owns: Option<ProducerIdAndEpoch>,
}

/// A transactional batch or a marker in a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TransactionalEntry {
    /// Its first offset.
    pub offset: u64,
    /// Its producer id and epoch.
    pub producer: ProducerIdAndEpoch,
    /// Its contents.
    pub what: EntryKind,
}

/// The contents of a transactional entry in a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EntryKind {
    /// Records of a transaction.
    Records {
        /// The number of records.
        records: u32,
        /// Sequence of the first.
        base_sequence: i32,
        /// Bytes with header.
        bytes: u32,
    },
    /// A control record.
    Marker(TransactionResult),
}

//! The commands that a scenario or user can give the engine: faults, admin changes and queries.
//! Names are already resolved to indices; [`crate::command`] parses the typed grammar.

pub(crate) mod deploy;
pub(crate) mod effects;
mod groups;
mod inspect;
pub(crate) mod operation;
pub(crate) mod property;
pub(crate) mod tool;
mod topics;

use crate::kafka::acl::{Acl, AclFilter};
use crate::kafka::config::catalog::Component;
use crate::kafka::error::ErrorCode;
use crate::kafka::listeners;
use crate::kafka::quota::QuotaEntity;
use crate::kafka::transaction::ProducerIdAndEpoch;
use crate::sim::config::{Config, Peer};
use crate::sim::ids::{
    BrokerIndex, ConsumerIndex, GroupIndex, ProducerIndex, TopicIndex, TopicPartition,
};
use crate::sim::time::SimSpan;
use crate::sim::view::ProcessState;

use deploy::Deploy;
use operation::{Address, AddressFault, Credential, Deferred, RequestDelay, Validity};
use tool::{GroupReset, ToolProducer};

pub(crate) use groups::{
    DryRun, GroupDetail, GroupScope, GroupsInquiry, OffsetTime, OffsetsInquiry, ResetOffsets,
    ResetTo, TopicFilter,
};
pub(crate) use inspect::{DumpDepth, Inspection, LogPath};
pub(crate) use topics::{IfNeedless, Layout, NewTopic};

/// One action applied to the simulation at one instant. Add new variants last: a variant's index is
/// part of the digest.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Command {
    /// Injects or clears a fault at a broker.
    Broker(BrokerIndex, BrokerFault),
    /// Injects or clears a fault on the links between two endpoints.
    Link(Peer, Peer, LinkFault),
    /// Drops a broker's next `count` Produce responses, each with all later responses on its
    /// connection.
    SwallowResponses {
        /// The broker whose responses are dropped.
        broker: BrokerIndex,
        /// The number of connections affected.
        count: u32,
    },
    /// Fails a partition's next `count` batches with an error. They are appended only if Kafka
    /// returns that error after the append (`REQUEST_TIMED_OUT`,
    /// `NOT_ENOUGH_REPLICAS_AFTER_APPEND`).
    Inject {
        /// The error to return.
        error: ErrorCode,
        /// The affected partition.
        partition: TopicPartition,
        /// The number of batches.
        count: u32,
    },
    /// Adds partitions to a topic (`kafka-topics.sh --alter`).
    AddPartitions {
        /// The topic to grow.
        topic: TopicIndex,
        /// The new total number of partitions.
        partitions: u32,
    },
    /// A read-only query, with no effect on the simulation.
    Inquire(Inquiry),
    /// Pauses, resumes, crashes or restarts a producer's process.
    Producer(ProducerIndex, ProducerFault),
    /// Changes a producer's configuration, which restarts its client.
    SetClient {
        /// The producer to reconfigure.
        producer: ProducerIndex,
        /// Configuration name.
        key: String,
        /// Its value, as text.
        value: String,
    },
    /// Sets the combined rate of a producer's generated loads.
    SetRate {
        /// The producer whose rate changes.
        producer: ProducerIndex,
        /// Millionths of records per second.
        micro_records_per_second: u64,
    },
    /// Pauses, resumes, stops or restarts a consumer's process.
    Consumer(ConsumerIndex, ConsumerFault),
    /// Applies a consumer fault to every member of a group.
    Group(GroupIndex, ConsumerFault),
    /// Sets the processing rate of every member of a group.
    SetConsumerRate {
        /// The consumer group.
        group: GroupIndex,
        /// Millionths of records per second, above 0.
        micro_records_per_second: u64,
    },
    /// Sets or removes a per-broker producer quota (`kafka-configs.sh --alter` of users and
    /// clients).
    SetQuota {
        /// The user or client id to which it applies.
        entity: QuotaEntity,
        /// `producer_byte_rate` in bytes per second; `None` removes the quota.
        producer_byte_rate: Option<u64>,
    },
    /// Changes a topic's configuration (`kafka-configs.sh --alter` of a topic).
    SetTopic {
        /// The topic to reconfigure.
        topic: TopicIndex,
        /// Keys with their values as text, already validated. `None` reverts a key to the broker
        /// default.
        changes: Vec<(String, Option<String>)>,
    },
    /// Follows the records of a key, with no effect on the simulation.
    Follow {
        /// The key, as it was typed.
        key: String,
        /// One record of the key, counted from 1 in send order.
        record: Option<u32>,
    },
    /// Requests a leader election (`kafka-leader-election.sh`).
    ElectLeaders {
        /// The type of election.
        election: ElectionType,
        /// The partition; `None` means all.
        partition: Option<TopicPartition>,
    },
    /// Moves partitions to other brokers (`kafka-reassign-partitions.sh`).
    Reassign(Reassign),
    /// Aborts an open transaction in one partition, bypassing its coordinator
    /// (`kafka-transactions.sh abort`).
    AbortTransaction(AbortTransaction),
    /// Sets a group's offsets (`kafka-consumer-groups.sh --reset-offsets --execute`).
    ResetOffsets(ResetOffsets),
    /// Deletes a group's committed offsets (`kafka-consumer-groups.sh --delete-offsets`).
    DeleteOffsets {
        /// The consumer group.
        group: GroupIndex,
        /// The partitions whose offsets are deleted.
        scope: GroupScope,
    },
    /// Deletes a group (`kafka-consumer-groups.sh --delete`).
    DeleteGroup(GroupIndex),
    /// Fences the owner of a transactional id, and aborts its open transaction
    /// (`kafka-transactions.sh forceTerminateTransaction`).
    ForceTerminate(String),
    /// Adds partitions to a topic with a manual assignment (`kafka-topics.sh --alter
    /// --replica-assignment`).
    PlacePartitions {
        /// The topic to grow.
        topic: TopicIndex,
        /// The replicas of all its partitions, those that exist included, preferred leaders first.
        replicas: Vec<Vec<BrokerIndex>>,
    },
    /// Kills the broker that coordinates a transactional id.
    KillCoordinator(CoordinatorKill),
    /// Starts another instance of a producer, with the same configuration and loads.
    CloneProducer {
        /// The producer to copy.
        original: ProducerIndex,
        /// The index of the new producer.
        clone: ProducerIndex,
    },
    /// Changes dynamic broker configuration (`kafka-configs.sh --alter` of brokers).
    SetBroker {
        /// The broker; `None` is the cluster-wide default.
        broker: Option<BrokerIndex>,
        /// Keys with their values as text. `None` deletes a key.
        changes: Vec<(String, Option<String>)>,
    },
    /// Creates a topic (`kafka-topics.sh --create`).
    CreateTopic(NewTopic),
    /// Deletes the named topic with all its records (`kafka-topics.sh --delete`).
    DeleteTopic(String, IfNeedless),
    /// A controlled shutdown, if the broker is running, and a start.
    RestartBroker(BrokerIndex),
    /// Starts a broker, as soon as it has stopped.
    StartWhenDown(BrokerIndex),
    /// Clears one fault of a link and keeps the others.
    RevertLink(Peer, Peer, LinkFault),
    /// Returns a disk to its configured `append-rate`.
    RevertDiskRate(BrokerIndex),
    /// Gives a disk this many bytes.
    ResizeDisk(BrokerIndex, u64),
    /// Gives a heap this many bytes, from the next start on.
    ResizeHeap(BrokerIndex, u64),
    /// Adds a broker to the rolling restart that follows a change of its heap.
    Roll(BrokerIndex),
    /// A restart that waits for earlier ones of its kind, and for every ISR to be full.
    RestartInTurn(BrokerIndex),
    /// Marks the end of a producer's burst, which its schedule already has.
    RevertRate(ProducerIndex),
    DelayRequest(RequestDelay),
    /// Sets or removes the middlebox between two endpoints.
    IdleTimeout(Peer, Peer, Option<SimSpan>),
    /// Returns a link to its configured middlebox.
    RevertIdleTimeout(Peer, Peer),
    /// Breaks or restores an address, for the clients that the peer stands for.
    Address(Address, Peer, Option<AddressFault>),
    /// Breaks the metrics endpoint of a broker or a producer.
    FailScrapes(Peer),
    HealScrapes(Peer),
    Credential(Credential, Validity),
    AddAcls(Vec<Acl>),
    RemoveAcls(AclFilter),
    Deploy(Deploy),
    Produce(Box<ToolProducer>),
    ResetGroups(GroupReset),
    /// Sets a quota that is not simulated to the bits of an `f64`, or deletes it.
    StoreQuota(QuotaEntity, &'static str, Option<u64>),
    /// The only command of a line whose names are resolved when it is due.
    Deferred(Deferred),
}

impl Command {
    /// Whether it is reported on its own, as a `Fact::CommandApplied` that the event log words and
    /// the digest includes. Any other command is reported by the typed line of its operation, and
    /// only its effects enter the digest.
    pub(crate) const fn has_own_fact(&self) -> bool {
        match self {
            Self::Broker(..)
            | Self::Link(..)
            | Self::SwallowResponses { .. }
            | Self::Inject { .. }
            | Self::AddPartitions { .. }
            | Self::Inquire(_)
            | Self::Producer(..)
            | Self::SetClient { .. }
            | Self::SetRate { .. }
            | Self::Consumer(..)
            | Self::Group(..)
            | Self::SetConsumerRate { .. }
            | Self::SetQuota { .. }
            | Self::SetTopic { .. }
            | Self::Follow { .. }
            | Self::ElectLeaders { .. }
            | Self::Reassign(_)
            | Self::AbortTransaction(_)
            | Self::ResetOffsets(_)
            | Self::DeleteOffsets { .. }
            | Self::DeleteGroup(_)
            | Self::ForceTerminate(_)
            | Self::PlacePartitions { .. }
            | Self::KillCoordinator(_)
            | Self::CloneProducer { .. }
            | Self::SetBroker { .. }
            | Self::CreateTopic(_)
            | Self::DeleteTopic(..) => true,
            Self::RestartBroker(_)
            | Self::StartWhenDown(_)
            | Self::RevertLink(..)
            | Self::RevertDiskRate(_)
            | Self::ResizeDisk(..)
            | Self::ResizeHeap(..)
            | Self::Roll(_)
            | Self::RestartInTurn(_)
            | Self::RevertRate(_)
            | Self::DelayRequest(_)
            | Self::IdleTimeout(..)
            | Self::RevertIdleTimeout(..)
            | Self::Address(..)
            | Self::FailScrapes(_)
            | Self::HealScrapes(_)
            | Self::Credential(..)
            | Self::AddAcls(_)
            | Self::RemoveAcls(_)
            | Self::Deploy(_)
            | Self::Produce(_)
            | Self::ResetGroups(_)
            | Self::StoreQuota(..)
            | Self::Deferred(_) => false,
        }
    }

    /// The configuration keys that this command sets without effect on the simulation.
    pub(crate) fn unsimulated_keys(&self, config: &Config) -> Vec<&String> {
        let (component, mut keys) = match self {
            Self::SetClient { producer, key, .. } => (
                config.producers[producer.index()].client.component(),
                vec![key],
            ),
            Self::SetTopic {
                topic: TopicIndex::CONSUMER_OFFSETS,
                changes,
            } => return changes.iter().map(|(key, _)| key).collect(),
            Self::SetTopic { changes, .. } => (
                Component::Topic,
                changes.iter().map(|(key, _)| key).collect(),
            ),
            Self::SetBroker { changes, .. } => (
                Component::Broker,
                changes.iter().map(|(key, _)| key).collect(),
            ),
            Self::CreateTopic(new) => (
                Component::Topic,
                new.given.iter().map(|(key, _)| key).collect(),
            ),
            _ => return Vec::new(),
        };
        // Listeners are read once, at the start of a run.
        keys.retain(|key| {
            !component.simulates(key) || listeners::DYNAMIC_KEYS.contains(&key.as_str())
        });
        keys
    }

    /// The topic that this command grows or creates, and its new partition count.
    pub(crate) fn growth(&self) -> Option<(TopicIndex, u32)> {
        match self {
            Self::AddPartitions { topic, partitions } => Some((*topic, *partitions)),
            Self::PlacePartitions { topic, replicas } => Some((*topic, replicas.len() as u32)),
            Self::CreateTopic(new) => Some((new.topic, new.layout.partitions().unwrap_or(1))),
            _ => None,
        }
    }
}

/// A kill of a transactional id's coordinator, the leader of its `__transaction_state` partition.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct CoordinatorKill {
    /// The id whose coordinator is killed.
    pub transactional_id: String,
    /// Records lost at the end of each of its logs.
    pub(crate) lose_tail_records: u64,
    /// The broker that was killed; `None` until the command has run.
    pub found: Option<BrokerIndex>,
}

/// The arguments of `kafka-transactions.sh abort`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct AbortTransaction {
    /// The partition that gets the ABORT marker.
    pub partition: TopicPartition,
    /// The transaction to abort.
    pub(crate) which: TransactionToAbort,
}

/// The way a transaction is identified.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum TransactionToAbort {
    /// `--start-offset`: the first offset of an open transaction.
    StartOffset(u64),
    /// `--producer-id`, `--producer-epoch` and `--coordinator-epoch`: the marker's fields.
    Producer(ProducerIdAndEpoch, u32),
}

/// `--election-type`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ElectionType {
    /// The first replica of the assignment, if it is in sync.
    Preferred,
    /// Any live replica, for partitions without a leader.
    Unclean,
}

/// An action of `kafka-reassign-partitions.sh`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Reassign {
    /// `--execute`: begins to move partitions.
    Execute {
        /// The target assignment.
        plan: Vec<Placement>,
        /// `--throttle`, in bytes per second.
        throttle_bytes_per_second: Option<u64>,
        /// `--additional`.
        earlier: EarlierMoves,
    },
    /// `--verify`: reports progress, and removes the throttles once all moves are complete.
    Verify {
        /// The assignment to verify.
        plan: Vec<Placement>,
        /// `--preserve-throttles`.
        throttles: Throttles,
    },
    /// `--cancel`: cancels moves in progress.
    Cancel {
        /// The plan whose moves are cancelled.
        plan: Vec<Placement>,
        /// `--preserve-throttles`.
        throttles: Throttles,
    },
}

/// The target replicas of one partition.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Placement {
    /// The partition to move.
    pub partition: TopicPartition,
    /// Its brokers, the preferred leader first.
    pub replicas: Vec<BrokerIndex>,
}

/// Whether a reassignment may start while another is in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum EarlierMoves {
    /// The command fails if one is in progress.
    Forbidden,
    /// Those in progress continue.
    Continue,
}

/// Whether replication throttles are removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Throttles {
    /// They are removed once no move is in progress.
    Lifted,
    /// They are kept.
    Preserved,
}

/// A read-only query by one of Kafka's tools.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Inquiry {
    /// `kafka-topics.sh --list`.
    ListTopics,
    /// `kafka-topics.sh --describe`, of one topic or of all.
    DescribeTopics(Option<TopicIndex>),
    /// `kafka-configs.sh --describe` of a topic.
    DescribeTopicConfigs(TopicIndex),
    /// `kafka-configs.sh --describe` of users or clients.
    DescribeQuotas(QuotaEntity),
    /// `kafka-reassign-partitions.sh --list`.
    ListReassignments,
    /// The read-only actions of `kafka-transactions.sh`.
    Transactions(TransactionsInquiry),
    /// `kafka-topics.sh --describe` with a filter, of one topic or of all.
    FilterTopics(Option<TopicIndex>, TopicFilter),
    /// The read-only actions of `kafka-consumer-groups.sh`.
    Groups(GroupsInquiry),
    /// `kafka-get-offsets.sh`.
    Offsets(OffsetsInquiry),
    /// `kafka-reassign-partitions.sh --generate`.
    ProposeMoves {
        /// The topics to move.
        topics: Vec<TopicIndex>,
        /// The target brokers, in ascending order.
        brokers: Vec<BrokerIndex>,
        /// False with `--disable-rack-aware`.
        is_rack_aware: bool,
    },
    /// `kafka-configs.sh --describe` of these brokers, in order; `None` is the cluster default.
    DescribeBrokerConfigs(Vec<Option<BrokerIndex>>),
    /// `kafka-dump-log.sh`, `kafka-metadata-quorum.sh` and `kafka-features.sh`.
    Inspect(Inspection),
}

/// A query of `kafka-transactions.sh`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum TransactionsInquiry {
    /// `list`.
    List {
        /// `--duration-filter`: only transactions that began longer ago, in milliseconds.
        longer_than_ms: Option<u64>,
    },
    /// `describe`: one transactional id.
    Describe(String),
    /// `describe-producers`.
    DescribeProducers {
        /// The partition whose producers are described.
        partition: TopicPartition,
        /// `--broker-id`: the replica to query; `None` is the leader.
        broker: Option<BrokerIndex>,
    },
    /// `find-hanging`.
    FindHanging {
        /// The partitions to search.
        scope: HangingScope,
        /// `--max-transaction-timeout`, in minutes. More recently active transactions are ignored.
        max_transaction_timeout_minutes: u32,
    },
}

/// The partitions that `find-hanging` searches.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum HangingScope {
    /// `--broker-id`: every partition that has a replica there.
    Broker(BrokerIndex),
    /// `--topic`; with `--broker-id`, only its partitions with a replica on that broker.
    Topic(TopicIndex, Option<BrokerIndex>),
    /// `--topic` and `--partition`.
    Partition(TopicPartition),
}

/// A fault at a broker, or the recovery from one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum BrokerFault {
    /// The process dies; unflushed records at the tail of each log may be lost with it.
    Kill {
        /// Records lost at the end of each of its logs.
        lose_tail_records: u64,
    },
    /// Controlled shutdown.
    Stop,
    /// The process starts (again).
    Start,
    /// The process hangs: connections stay open, but it sends no responses or heartbeats.
    Pause,
    /// A paused process resumes.
    Resume,
    /// Limits disk writes to this many bytes per second; `None` removes the limit.
    DiskRate(Option<u64>),
    /// The log directory fills up: appends fail with `KAFKA_STORAGE_ERROR`.
    DiskFull,
    /// Restores the disk's configured rate, and frees its space.
    DiskHeal,
    /// Every request takes this much longer from now on.
    Slow(SimSpan),
    /// The controller fences the broker now, and unfences it at its next heartbeat.
    Fence,
}

/// A fault on a network link, or the recovery from one. TCP delays data, but does not lose it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum LinkFault {
    /// A black hole: nothing is delivered, and connections stay open.
    Cut,
    /// Connections are reset and new ones refused.
    Refuse,
    /// Restores the link's configured behaviour.
    Heal,
    /// One-way delay added to the configured latency.
    Delay(SimSpan),
    /// Bytes per second from now on; `None` lifts the limit.
    Limit(Option<u64>),
    /// The share of messages delayed by TCP retransmission, in parts per million.
    Loss(u32),
    /// Resets client connections at both ends, as a firewall or load balancer that has lost their
    /// state does. New connections succeed.
    Reset,
}

/// A fault in a producer's process, or the recovery from one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ProducerFault {
    /// The process is stopped (a long garbage collection, a frozen pod).
    Pause,
    /// A paused process resumes.
    Resume,
    /// The process dies, and its buffered records are lost.
    Crash,
    /// The process dies and starts again with an empty client.
    Restart,
}

impl ProducerFault {
    /// Why the fault does not apply to a process in this state, if it does not.
    pub(crate) const fn check(self, state: ProcessState) -> Result<(), &'static str> {
        match (self, state) {
            (Self::Pause, ProcessState::Running) | (Self::Resume, ProcessState::Paused) => Ok(()),
            (Self::Pause, _) => Err("the producer is not running"),
            (Self::Resume, _) => Err("the producer is not paused"),
            (_, ProcessState::NotStarted) => Err("the producer has not started yet"),
            (Self::Crash, ProcessState::Exited) => Err("the producer has already exited"),
            (Self::Crash | Self::Restart, _) => Ok(()),
        }
    }
}

/// A fault in a consumer's process, or the recovery from one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ConsumerFault {
    /// The process is stopped: no heartbeats, no `poll()`.
    Pause,
    /// A paused process resumes.
    Resume,
    /// The process dies without leaving its group.
    Crash,
    /// The process is killed, if it is running, and starts again as a new member.
    Restart,
    /// `close()`: it commits and leaves its group.
    Close,
}

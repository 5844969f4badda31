//! Structured events for the simulated logs of brokers, the controller and clients, with the values
//! that the process knows at the time.
//!
//! Log events do not enter the digest or affect the run. `logs` turns them into text.

use std::sync::Arc;

use crate::kafka::acl::{Acl, AclOperation, ResourceType};
use crate::kafka::error::ErrorCode;
use crate::kafka::listeners::Disagreement;
use crate::kafka::settings::Assignor;
use crate::kafka::transaction::ProducerIdAndEpoch;
use crate::kafka::transaction_message::AwaitedOperation;
use crate::kafka::transport::ClientTransport;
use crate::kafka::version::KafkaVersion;
use crate::sim::Simulation;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::{Disconnect, Exception, MemberLoss, Node};
use crate::sim::ids::{
    BrokerIndex, ConsumerIndex, GroupIndex, PartitionIndex, ProducerIndex, TopicIndex,
};
use crate::sim::protocol::metadata::PartitionImage;
use crate::sim::time::SimTime;

/// An event lists at most this many partitions or members.
pub(crate) const LISTED_MAX: usize = 50;

/// The owner of a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Process {
    /// Whichever controller is active.
    Controller,
    Broker(BrokerIndex),
    Producer(ProducerIndex),
    Consumer(ConsumerIndex),
}

impl Process {
    /// Whether the process is simulated exactly, and not as a background flow.
    pub(crate) fn is_exact(self, simulation: &Simulation) -> bool {
        match self {
            Self::Producer(it) => simulation.focus().has_producer(it),
            Self::Consumer(it) => simulation.focus().has_consumer(it, simulation.config()),
            Self::Controller | Self::Broker(_) => true,
        }
    }

    pub(crate) const fn client(self) -> Option<ClientIndex> {
        match self {
            Self::Producer(it) => Some(ClientIndex::Producer(it)),
            Self::Consumer(it) => Some(ClientIndex::Consumer(it)),
            Self::Controller | Self::Broker(_) => None,
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) struct LogEntry {
    pub(crate) at: SimTime,
    pub(crate) process: Process,
    /// The producer's client name, which `set producer` can change.
    pub(crate) client: Option<Arc<str>>,
    pub(crate) event: LogEvent,
}

#[derive(Clone, Debug)]
pub(crate) enum LogEvent {
    /// With the node, unless controllers are dedicated.
    Controller(Option<BrokerIndex>, ControllerEvent),
    Broker(BrokerEvent),
    Group(GroupIndex, GroupEvent),
    /// Of a Java producer or consumer.
    Network(NetworkEvent),
    Producer(ProducerEvent),
    Consumer(ConsumerEvent),
    Rdkafka(RdkafkaEvent),
    /// An error that reached the application.
    Application(Failure, Arc<Exception>),
    /// With a random number that varies the text.
    Routine(Routine, u32),
}

/// Harmless noise that a process logs in an incident variant.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Routine {
    /// A client that is not simulated closed its connection before the response.
    ClientGone,
    RepeatedFetch,
    /// An idle connection to this broker was closed.
    IdlePeer(BrokerIndex),
    FetchSessionEvicted(BrokerIndex),
    Position(PartitionIndex, u64),
    HealthCheck,
    FlagsRefreshed,
    SpansDropped,
}

#[derive(Clone, Debug)]
pub(crate) enum ControllerEvent {
    Elected {
        epoch: u32,
    },
    LostMajority {
        epoch: u32,
        timeout_ms: u64,
    },
    SessionExpired(BrokerIndex),
    /// The periodic summary, with a random number that varies its values.
    Performance(u32),
    /// A change of a broker's registration, and the number of partitions that it affects.
    Registration(BrokerIndex, Registration, u32),
    /// The states before and after, and the metadata version.
    Unclean(PartitionIndex, Arc<([PartitionImage; 2], u64)>),
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Registration {
    Fenced,
    Unfenced,
    ShuttingDown,
    AfterCrash,
}

#[derive(Clone, Debug)]
pub(crate) enum BrokerEvent {
    /// The process died or was paused. Nothing is logged until it starts or resumes.
    Silenced,
    Resumed,
    Starting {
        logs: u32,
        is_clean: bool,
    },
    Started,
    ShuttingDown,
    Stopped,
    HeartbeatFailed,
    /// A write to this partition failed, or else one to the metadata log.
    DiskFull(Option<PartitionIndex>),
    Halted,
    StartFailed,
    OutOfMemory,
    NewEpoch(PartitionIndex, Arc<Transition>),
    Shrinking(PartitionIndex, Arc<Shrink>),
    IsrUpdated(PartitionIndex, Arc<Isr>),
    NotEnoughReplicas(PartitionIndex, Arc<Isr>),
    LeaderLost(BrokerIndex),
    Truncated(PartitionIndex, u64),
    LogStart(PartitionIndex, u64),
    /// With the partition of `__transaction_state`.
    Initialized(Arc<str>, ProducerIdAndEpoch, u32),
    RolledBack(Arc<str>),
    AuthenticationFailed(Arc<str>),
    /// It closed a connection because of this exception.
    UnexpectedRequest(&'static str),
    Denied(Arc<Denial>),
}

#[derive(Debug)]
pub(crate) struct Isr {
    pub(crate) members: Vec<BrokerIndex>,
    pub(crate) min: usize,
    /// The metadata version, in place of a partition epoch.
    pub(crate) version: u64,
}

/// A replica enters a leader epoch.
#[derive(Debug)]
pub(crate) struct Transition {
    pub(crate) leader: Option<BrokerIndex>,
    pub(crate) epoch: u32,
    pub(crate) previous: Option<(Option<BrokerIndex>, u32)>,
    pub(crate) end_offset: u64,
    pub(crate) high_watermark: u64,
    pub(crate) isr: Isr,
}

#[derive(Debug)]
pub(crate) struct Shrink {
    pub(crate) from: Vec<BrokerIndex>,
    pub(crate) to: Vec<BrokerIndex>,
    pub(crate) high_watermark: u64,
    pub(crate) end_offset: u64,
    /// Each with its end offset, and when it last caught up.
    pub(crate) laggards: Vec<(BrokerIndex, Option<u64>, SimTime)>,
}

#[derive(Debug, PartialEq, Eq, Hash)]
pub struct Denial {
    pub(crate) principal: Arc<str>,
    pub(crate) operation: AclOperation,
    pub(crate) resource: (ResourceType, String),
    pub(crate) rule: Option<Acl>,
}

/// A consumer and the number in its member id.
pub(crate) type Member = (ConsumerIndex, u32);

#[derive(Clone, Debug)]
pub(crate) enum GroupEvent {
    /// With the old generation.
    Rebalancing(Member, Reason, i32),
    Left(Member, MemberLoss),
    Late(Arc<[Member]>),
    Generation {
        number: i32,
        members: u32,
    },
    StaticRejoin,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Reason {
    Added,
    LeaderRejoined,
    Updated,
    Left(MemberLoss),
}

/// A Java client's connection.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Endpoint {
    Node(Node),
    Coordinator(BrokerIndex),
}

#[derive(Clone, Debug)]
pub(crate) enum NetworkEvent {
    /// With the milliseconds that a connection attempt took.
    Disconnected(Endpoint, Disconnect, u64),
    UnknownHost(Endpoint),
    /// Nothing listens at the address that the broker advertises.
    WrongAddress(Endpoint),
    AuthenticationFailed(Endpoint, Arc<Exception>),
    /// The broker closed the connection during the TLS handshake.
    ClosedInHandshake(Endpoint),
    /// With the correlation id.
    TopicError(TopicIndex, ErrorCode, u64),
}

#[derive(Clone, Debug)]
pub(crate) enum ProducerEvent {
    Started {
        version: KafkaVersion,
        is_idempotent: bool,
        is_transactional: bool,
    },
    Closing,
    Rebootstrapped,
    ProducerId(ProducerIdAndEpoch),
    Cancelled {
        node: Node,
        correlation_id: u64,
        elapsed_ms: u64,
        timeout_ms: u64,
    },
    Retry(Retry),
    Abortable(Arc<Exception>),
    Fatal(Arc<Exception>),
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Retry {
    pub(crate) partition: PartitionIndex,
    pub(crate) correlation_id: u64,
    pub(crate) attempts_left: u32,
    pub(crate) error: ErrorCode,
    /// The node, if the connection to it ended before the response.
    pub(crate) lost: Option<Node>,
    pub(crate) is_split: bool,
}

#[derive(Clone, Debug)]
pub(crate) enum ConsumerEvent {
    Subscribed,
    FetchLost(BrokerIndex),
    CoordinatorFound(BrokerIndex),
    /// With the error, unless the connection ended.
    CoordinatorLost(BrokerIndex, Option<ErrorCode>),
    /// No heartbeat response arrived for a whole session timeout.
    CoordinatorSilent(BrokerIndex),
    Rebalancing,
    Joining,
    Joined {
        generation: i32,
        member: u32,
        assignor: Assignor,
    },
    /// The error, and the API that returned it.
    Expelled(ErrorCode, &'static str),
    Assigned(Arc<[PartitionIndex]>),
    Revoked(Arc<[PartitionIndex]>),
    Lost(Arc<[PartitionIndex]>),
    PollTimeout,
    Leaving {
        member: u32,
        coordinator: BrokerIndex,
        is_closing: bool,
    },
    OutOfRange(Position),
    /// With the offset at which the logs diverge, and the leader epochs before and after.
    Truncated(Position, u64, [i32; 2]),
    Reset(Position),
    CommitFailed(PartitionIndex, u64, ErrorCode),
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Position {
    pub(crate) partition: PartitionIndex,
    pub(crate) offset: u64,
    pub(crate) leader: BrokerIndex,
    pub(crate) epoch: u32,
}

#[derive(Clone, Debug)]
pub(crate) enum RdkafkaEvent {
    Started,
    Thread(Arc<(Node, ClientTransport, ThreadEvent)>),
    AllBrokersDown,
    PartitionCount {
        topic: TopicIndex,
        from: u32,
        to: u32,
    },
    /// With the state of the transaction, and whether the error requires an epoch bump.
    Abortable(&'static str, Arc<Exception>, bool),
    Fatal(Arc<Exception>),
}

/// Something that a broker thread of librdkafka logs.
#[derive(Debug)]
pub(crate) enum ThreadEvent {
    Failed {
        why: Lost,
        state: &'static str,
        after_ms: u64,
        suppressed: u32,
    },
    /// The API and age in milliseconds of the first requests, and the counts of all.
    TimedOut {
        first: Vec<(&'static str, u64)>,
        in_flight: usize,
        queued: usize,
        /// Whether one of the queued requests was partly written.
        has_partial: bool,
    },
}

/// Why librdkafka lost a connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Lost {
    Refused,
    /// Nothing listens at the address that the broker advertises.
    WrongAddress,
    Unresolvable,
    SetupTimeout,
    ApiVersionsTimeout,
    Closed,
    Reset,
    Rejected(Arc<Exception>),
    /// The listener has another security protocol, and closed the connection.
    Mismatch(Disagreement),
}

/// The operation that failed for the application.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Failure {
    Records(TopicIndex, Option<u32>, u32),
    Transaction(AwaitedOperation),
    /// A scripted call, counted from 0.
    Call(u32),
    Exit,
}

/// The start of a list, with one more item than is shown if it goes on.
pub(crate) fn listed<T>(items: impl IntoIterator<Item = T>) -> Arc<[T]> {
    items.into_iter().take(LISTED_MAX + 1).collect()
}

//! The timer events and network messages that the simulation engine schedules. They are small and
//! copied, and refer to larger data in pools by id.

use crate::sim::ids::{BrokerIndex, ConsumerIndex, GroupIndex, ProducerIndex, TopicPartition};
use crate::sim::protocol::PeerCallId;
use crate::sim::protocol::consumer::{CallId, ConnectionId};
use crate::sim::protocol::request::RequestId;
use crate::sim::protocol::source::Signal;
use crate::sim::runtime::network::{Lane, LinkIndex};

/// An event in the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Event {
    /// A producer's wake-up: for a record, a timer, or the end of its run-ahead. Only the latest
    /// `turn` is valid; earlier ones have been replaced.
    Run { producer: ProducerIndex, turn: u32 },
    /// A message reaches the other end of its link.
    Deliver(Message),
    /// A message has passed its receiver's network interface.
    Received(Message),
    /// A stalled connection of this link moves again.
    StallOver(LinkIndex),
    /// Brokers check for connections that have been idle for too long.
    IdleCheck,
    /// Brokers with a limited heap collect garbage.
    HeapCheck,
    /// The background flows advance by one tick.
    BackgroundTick,
    /// A broker whose log directory failed halts.
    LogDirectoryFailed {
        broker: BrokerIndex,
        incarnation: u32,
    },
    /// The `--for` of an operation is over; the number indexes the list of actions.
    Revert(u32),
    /// A broker's request handler and disk are done with a request.
    RequestHandled {
        broker: BrokerIndex,
        incarnation: u32,
        request: RequestId,
    },
    /// An acks=all request has waited as long as its `timeoutMs` allows.
    PurgatoryExpired(RequestId),
    /// A follower's disk has written the fetched records.
    FollowerAppended(Fetcher),
    /// A broker checks for lagging followers (task `isr-expiration`).
    IsrExpiration {
        broker: BrokerIndex,
        incarnation: u32,
    },
    /// A broker is due to send a heartbeat to the controller.
    Heartbeat {
        broker: BrokerIndex,
        incarnation: u32,
    },
    /// The controller checks for expired broker sessions.
    SessionCheck,
    /// The metadata log reaches a broker.
    MetadataApplied {
        broker: BrokerIndex,
        incarnation: u32,
    },
    /// The controller moves leaders back to the preferred replicas
    /// (`leader.imbalance.check.interval.seconds`).
    LeaderRebalance,
    /// A topic's committed records reach a load that replays them.
    ReplayFetch {
        /// The load's producer.
        producer: ProducerIndex,
        /// The index of the load.
        load: u16,
    },
    /// The consumer of a `source` load returns from `poll()`.
    SourcePolled(ProducerIndex),
    /// The producer of a `source` load signals its consumer.
    SourceSignal(ProducerIndex, Signal),
    /// The log cleaner checks for compacted logs that are dirty enough.
    LogCleaner,
    /// A starting broker is ready to register.
    Registration {
        broker: BrokerIndex,
        incarnation: u32,
    },
    /// A broker in controlled shutdown may exit.
    ShutdownDone {
        broker: BrokerIndex,
        incarnation: u32,
    },
    /// A broker's request to change the in-sync replicas of partitions that it leads reaches the
    /// controller.
    AlterPartition {
        broker: BrokerIndex,
        incarnation: u32,
    },
    /// A consumer's wake-up; only the latest `turn` is valid.
    ConsumerTurn { consumer: ConsumerIndex, turn: u32 },
    /// A handler finishes a consumer's request that had to wait.
    CallHandled {
        broker: BrokerIndex,
        incarnation: u32,
        call: CallId,
    },
    /// A consumer's fetch has waited for `fetch.max.wait.ms`.
    FetchExpired(CallId),
    /// A group coordinator checks whether a member's session has expired.
    GroupSession { group: GroupIndex, member: u32 },
    /// A rebalance has waited as long as it may for members to join.
    GroupRebalance { group: GroupIndex, turn: u32 },
    /// A submitted command, by its index in the list of actions.
    Command(u32),
    /// A broker unmutes a connection after its quota throttle time.
    ThrottleOver {
        broker: BrokerIndex,
        channel: Channel,
    },
    /// Brokers check for segments that exceed a retention limit.
    LogRetention,
    /// Leaders check for expired producer ids.
    ProducerIdExpiration,
    /// The controller's `AlterPartition` response reaches the leader.
    IsrAltered {
        broker: BrokerIndex,
        incarnation: u32,
    },
    /// A follower's fetch has waited for `replica.fetch.wait.max.ms`.
    FetchWaited(Fetcher),
    /// A follower retries a partition whose fetch was rejected.
    FetchRetried {
        follower: BrokerIndex,
        partition: TopicPartition,
    },
    /// A replica fetcher reconnects.
    FetcherStarted(Fetcher),
    /// The controller holds unclean elections for leaderless partitions that allow them
    /// (`unclean.leader.election.interval.ms`).
    UncleanElection,
    /// A leader rechecks its throttled replica fetches (`leader.replication.throttled.rate`).
    ReplicationQuota {
        broker: BrokerIndex,
        incarnation: u32,
    },
    /// A broker's message to itself, or the local failure of an inter-broker call.
    Loopback(Message),
    /// A call between brokers has waited for `request.timeout.ms`.
    PeerCallExpired(PeerCallId),
    /// The `__transaction_state` write with this number times out.
    StateAppendExpired(u32),
    /// A coordinator retries completing the transaction of the id with this index.
    TransactionCompletion(u32),
    /// A coordinator checks for timed-out transactions and expired ids.
    TransactionScan {
        /// The coordinator.
        broker: BrokerIndex,
        /// The broker process that scheduled the scan.
        incarnation: u32,
    },
    /// A leader retries a request's verification after `CONCURRENT_TRANSACTIONS`.
    VerifyAgain(RequestId),
    /// A leader that could not reach the controller checks its ISRs again.
    IsrRetry {
        /// The leader.
        broker: BrokerIndex,
        /// The broker process that scheduled the check.
        incarnation: u32,
    },
    /// The controller quorum checks its leader, or holds an election.
    QuorumTick,
    /// `kafka-transactions.sh forceTerminateTransaction` retries its `InitProducerId`.
    TransactionTermination {
        /// The index of the transactional id.
        id_index: u32,
        /// The number of attempts so far.
        tries: u16,
    },
}

/// The queue keeps every event beside its key, and moves both around.
const _: () = assert!(size_of::<Event>() <= 16, "events must stay small");

/// A message on a network link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Message {
    /// TCP SYN of a client.
    Connect(Channel),
    /// The broker accepted the connection.
    Accepted(Channel),
    /// The connection was refused, by a closed port or a firewall.
    Refused(Channel),
    /// The client's kernel has had no response to its SYN.
    SynTimeout(Channel),
    /// The connection is reset, from the broker's side.
    Reset(Channel),
    /// The client closed its end.
    Closed(Channel),
    /// A request, towards its broker.
    Request(RequestId),
    /// Its response, towards the client.
    Response(RequestId),
    /// A follower's fetch request, towards the leader.
    Fetch(Fetcher),
    /// The fetched records, towards the follower.
    Fetched(Fetcher),
    /// A consumer's request, or its connection attempt, towards the broker.
    Call(CallId),
    /// The response, towards the consumer.
    ConsumerResponse(CallId),
    /// A firewall's refusal of a consumer's connection attempt, which passes a refusing link.
    Refusal(CallId),
    /// A consumer's connection is reset, from the broker's side.
    ConsumerReset(ConnectionId),
    /// A consumer closed its end of a connection.
    ConsumerClosed(ConnectionId),
    /// An inter-broker request.
    PeerRequest(PeerCallId),
    /// Its response, or a network error.
    PeerResponse(PeerCallId),
}

/// One TCP connection of a client: the slot in its connection table and how often that slot was
/// used, so that what belongs to an earlier connection is recognised.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Channel {
    /// The producer.
    pub producer: ProducerIndex,
    /// Bootstrap addresses first, then brokers.
    pub(crate) slot: u16,
    /// The number of connections made in this slot.
    pub generation: u32,
}

impl Channel {
    /// The broker at the other end, given the number of brokers.
    #[inline]
    pub fn broker(self, brokers: usize) -> BrokerIndex {
        let slot = usize::from(self.slot);
        BrokerIndex(slot.checked_sub(brokers).unwrap_or(slot) as u16)
    }

    /// Its lane on the link to that broker, given the number of brokers.
    #[inline]
    pub fn lane(self, brokers: usize) -> Lane {
        if (self.slot as usize) < brokers {
            Lane::Bootstrap
        } else {
            Lane::Regular
        }
    }
}

/// The replica fetcher thread of one broker for one other (`num.replica.fetchers` = 1).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Fetcher {
    /// The broker that fetches.
    pub(crate) follower: BrokerIndex,
    /// The broker that it fetches from.
    pub leader: BrokerIndex,
    /// Counts the fetcher's restarts, so that messages of an earlier one are recognised.
    pub(crate) turn: u32,
}

//! The typed meaning of each link of a causal chain, and the remedies that it calls for.

use std::mem::discriminant;

use super::{Context, Effect};
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::measurement::obstacle::Obstacle;
use crate::remedy::Remedy;
use crate::sim::fact::symptom::SymptomKind;
use crate::sim::fact::{BrokerState, LinkState};
use crate::sim::ids::{BrokerIndex, PartitionIndex, ProducerIndex};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mechanism {
    /// A step between two others, or the command at the root. A summary leaves it out.
    Detail,
    /// It explains the link before it, and has no remedy of its own.
    Reason,
    /// The condition that a warning checks, whether or not the warning was raised.
    Condition(WarningKind, Subject),
    /// Kafka or the application works as designed, as in fencing a zombie.
    Intended,
    /// A client's process is paused or has ended.
    Stopped,
    RetriesSpent,
    /// A request gets no response, and keeps its connection.
    Unanswered,
    /// A broker is dead, but still a leader or in the ISR.
    Failover,
    /// Too few controllers run to fence a broker or elect a leader.
    NoQuorum,
    SlowFollower,
    SlowBroker(BrokerIndex),
    /// A producer sends more than a saturated resource takes, which an earlier link names.
    Overload(ProducerIndex),
    /// The round-trip time and the in-flight limit bound the throughput.
    RoundTrips,
    LinkSaturated,
    /// The links between brokers limit replication. Only a replay finds this.
    ReplicationSaturated,
    /// A process ended while it held records that another fault had delayed.
    HeldRecords,
    Linger,
    /// The application waits for each acknowledgement or commit.
    Synchronous,
    RecordTooLarge,
    /// The records fit the topic's limit, but their batch does not.
    BatchTooLarge,
    MissingKey,
    WeakAcks,
    UncleanElection,
    /// Too few replicas had the acknowledged records.
    FewCopies,
    NoIdempotence,
    ProducerIdExpired,
    /// Records were sent again after the client had given them up.
    Resend,
    /// Instances that work side by side have one transactional id.
    SharedId,
    /// A replaced instance has fenced its successor.
    Refencing,
    TimeoutAboveCap,
    /// There are too few brokers to create `__transaction_state`.
    NoStateLog,
    Hanging,
    SlowConsumers,
    /// Consumers wait for fetches that carry too little.
    SmallFetches,
    /// A rebalance waits for a member to process the records of one `poll()`.
    LongPoll,
    /// Records that were read count as lag until their offsets are committed.
    CommitInterval,
    /// A partitioner spreads keyless records unevenly.
    Partitioner,
    /// A consumer has stopped, but keeps its partitions.
    AbsentMember,
    /// Consumers have not yet seen the partitions that were added.
    StaleMetadata,
}

impl Mechanism {
    /// Of those with one approach, the most likely comes first.
    pub(crate) fn remedies(self) -> &'static [Remedy] {
        match self {
            Self::Detail | Self::Reason | Self::Intended => &[],
            Self::Condition(kind, _) => kind.definition().remedies,
            Self::Stopped => &[
                Remedy::ReuseTransactionalId,
                Remedy::ShorterTransactions,
                Remedy::RestoreProcess,
            ],
            Self::RetriesSpent => &[Remedy::Retry],
            Self::Unanswered => &[Remedy::ShorterRequests],
            Self::Failover => &[Remedy::ControlledShutdown, Remedy::FasterFailover],
            Self::NoQuorum => &[Remedy::DedicatedControllers],
            Self::SlowFollower => &[Remedy::FasterIsrShrink],
            Self::SlowBroker(_) => &[
                Remedy::AdaptivePartitioner,
                Remedy::LargerRequests,
                Remedy::LargerBatches,
                Remedy::MoreHandlers,
                Remedy::RepairBroker,
            ],
            Self::Overload(_) => &[Remedy::AddQuota, Remedy::Compress, Remedy::LowerRate],
            Self::RoundTrips => &[
                Remedy::LargerRequests,
                Remedy::MoreInFlight,
                Remedy::LargerBatches,
            ],
            Self::LinkSaturated | Self::ReplicationSaturated => {
                &[Remedy::Compress, Remedy::MoreBandwidth]
            }
            Self::HeldRecords => &[Remedy::KeepRunning, Remedy::DurableSource],
            Self::Linger => &[
                Remedy::Asynchronous,
                Remedy::SmallerBatches,
                Remedy::NoLinger,
            ],
            Self::Synchronous => &[
                Remedy::NoLinger,
                Remedy::Asynchronous,
                Remedy::LargerTransactions,
            ],
            Self::RecordTooLarge => &[Remedy::LargerRecords],
            Self::BatchTooLarge => &[Remedy::FitBatches],
            Self::MissingKey => &[Remedy::EntityKeys, Remedy::NoCompaction],
            Self::WeakAcks => &[Remedy::AcksAll, Remedy::TwoInSync],
            Self::UncleanElection => &[Remedy::CleanElections, Remedy::TwoInSync],
            Self::FewCopies => &[Remedy::TwoInSync, Remedy::Replicate],
            Self::NoIdempotence => &[Remedy::Idempotence, Remedy::UpgradeClient],
            Self::ProducerIdExpired => &[Remedy::KeepProducerIds],
            Self::Resend => &[Remedy::Retry, Remedy::OutlastOutage],
            Self::SharedId => &[Remedy::UniqueTransactionalId],
            Self::Refencing => &[Remedy::ExitWhenFenced],
            Self::TimeoutAboveCap => &[Remedy::AllowTransactionTimeout],
            Self::NoStateLog => &[Remedy::SmallerStateLog],
            Self::Hanging => &[
                Remedy::VerifyTransactions,
                Remedy::Replicate,
                Remedy::AbortHanging,
            ],
            Self::SlowConsumers => &[
                Remedy::MoreConsumers,
                Remedy::MorePartitions,
                Remedy::FasterConsumers,
            ],
            Self::SmallFetches => &[Remedy::LargerFetches],
            Self::LongPoll => &[Remedy::ShorterPolls],
            Self::CommitInterval => &[Remedy::CommitOffsetsSooner],
            Self::Partitioner => &[Remedy::DefaultPartitioner, Remedy::AdaptivePartitioner],
            Self::AbsentMember => &[Remedy::ShorterSession],
            Self::StaleMetadata => &[Remedy::FindNewPartitions],
        }
    }

    /// Whether it has so many causes that its remedies apply only where no specific one does.
    pub(crate) const fn is_general(self) -> bool {
        use WarningKind::{LagGrows, LostAtExit, NoProgress, ReadersWaitForTransaction};
        matches!(
            self,
            Self::Condition(
                LagGrows | NoProgress | LostAtExit | ReadersWaitForTransaction,
                _
            )
        )
    }

    /// What its remedies change, if that is not the victim.
    pub(crate) const fn subject(self) -> Option<Subject> {
        match self {
            Self::Condition(_, subject) => Some(subject),
            Self::Overload(producer) => Some(Subject::Producer(producer)),
            Self::SlowBroker(broker) => Some(Subject::Broker(broker)),
            _ => None,
        }
    }

    /// Whether both are of one kind, whatever their subjects.
    pub(crate) fn is_like(self, other: Self) -> bool {
        match (self, other) {
            (Self::Condition(one, _), Self::Condition(two, _)) => {
                let is_disk = |it| matches!(it, WarningKind::DiskFull | WarningKind::DiskFilling);
                one == two || (is_disk(one) && is_disk(two))
            }
            _ => discriminant(&self) == discriminant(&other),
        }
    }

    pub(super) const fn of_producer(kind: WarningKind, producer: ProducerIndex) -> Self {
        Self::Condition(kind, Subject::Producer(producer))
    }
}

impl Effect {
    /// Whether it names a resource that is saturated. Only then is a send rate to blame.
    pub(super) const fn is_saturation(&self) -> bool {
        matches!(
            self,
            Self::DiskBehind(_)
                | Self::LinkSaturated(..)
                | Self::RoundTrips(..)
                | Self::Condition(..)
        )
    }
}

impl Context<'_> {
    pub(super) fn mechanism(self, effect: Effect) -> Mechanism {
        use WarningKind as Kind;
        let of_topic = |kind, partition: PartitionIndex| {
            Mechanism::Condition(kind, Subject::Topic(partition.name().topic))
        };
        let of_broker = |kind, broker| Mechanism::Condition(kind, Subject::Broker(broker));
        let of_group = |kind, group| Mechanism::Condition(kind, Subject::Group(group));
        match effect {
            Effect::Condition(kind, subject) | Effect::Warned(kind, subject) => {
                Mechanism::Condition(kind, subject)
            }
            Effect::Full(it) => Mechanism::of_producer(Kind::BufferBound, it),
            Effect::Throttled(it) => Mechanism::of_producer(Kind::Throttled, it),
            Effect::NoMetadata(it) => Mechanism::of_producer(Kind::MetadataBlocked, it),
            Effect::Leaderless(it) => of_topic(Kind::PartitionsOffline, it),
            Effect::TooFewInSync(it) => of_topic(Kind::UnderMinIsr, it),
            Effect::Skewed(it) => of_topic(Kind::SkewedPartitions, it),
            Effect::OpenTransaction(it) => of_topic(Kind::ReadersWaitForTransaction, it),
            Effect::MarkerSkipped(it) => of_topic(Kind::MarkerSkipped, it),
            Effect::DiskBehind(it) => of_broker(Kind::DiskBound, it),
            Effect::Halted(it, SymptomKind::LogDirectoryFailed) => of_broker(Kind::DiskFull, it),
            Effect::Halted(it, SymptomKind::OutOfMemory) => of_broker(Kind::HeapPressure, it),
            Effect::Rebalances(it) => of_group(Kind::RepeatedRebalances, it),
            Effect::SourceDuplicates(it) => of_group(Kind::SourceDuplicates, it),
            Effect::Unavailable(_) if self.lacks_quorum() => Mechanism::NoQuorum,
            Effect::Unavailable(it) => match self.simulation.broker(it).state {
                BrokerState::Dead | BrokerState::Paused => Mechanism::Failover,
                _ => Mechanism::Detail,
            },

            Effect::NoResponse(
                _,
                _,
                Obstacle::Withheld | Obstacle::Broker(BrokerState::Fenced),
            ) => Mechanism::Unanswered,
            Effect::LinkBroken(one, other)
                if self.simulation.link_state(one, other) == LinkState::Degraded =>
            {
                let excess = self.excess_load(one, other);
                excess.map_or(Mechanism::RoundTrips, |_| Mechanism::LinkSaturated)
            }
            Effect::Load(it) if self.draining(it).is_none() => Mechanism::Detail,
            Effect::RoundTrips(..) => Mechanism::RoundTrips,
            Effect::LinkSaturated(..) => Mechanism::LinkSaturated,
            Effect::FollowerBehind(_, Some(_)) => Mechanism::SlowFollower,
            Effect::SlowRequests(it) => Mechanism::SlowBroker(it),
            Effect::SlowConsumers(_) => Mechanism::SlowConsumers,
            Effect::Hanging(_) => Mechanism::Hanging,
            Effect::SharedId(it) => self.fencing_kind(it),
            Effect::ProcessStopped(_) => Mechanism::Stopped,
            Effect::Waits(_)
            | Effect::NoResponse(..)
            | Effect::Unfinished(_)
            | Effect::LinkBroken(..)
            | Effect::Deposed(..)
            | Effect::GroupBehind(_) => Mechanism::Detail,
            Effect::Restarting(_)
            | Effect::Coordinator(_)
            | Effect::Load(_)
            | Effect::FollowerBehind(_, None)
            | Effect::Truncated(_)
            | Effect::Favored(_)
            | Effect::OutOfSync(..)
            | Effect::Stalled(_)
            | Effect::Halted(..)
            | Effect::Restarts(_)
            | Effect::SourceRewound(_) => Mechanism::Reason,
        }
    }
}

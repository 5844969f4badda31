//! The events that the simulation engine outputs: facts and flows.
//!
//! A [`Fact`] is a notable event, which may be shown, counted and searched. Facts are ordered by
//! time, precedence, entity rank and sequence number. A [`Flow`] is a routine step of one batch.
//! There are millions, ordered only within each entity, so folds over them must not depend on the
//! order across entities. Both enter the digest per entity, which needs no such order either.

pub mod event_batch;
pub(crate) mod exception;
mod flow;
pub(crate) mod latency;
pub(crate) mod log_event;
mod skipped_marker;
pub(crate) mod symptom;

use std::borrow::Cow;
use std::sync::Arc;

use crate::kafka::error::ErrorCode;
use crate::kafka::settings::Assignor;
use crate::kafka::transaction::{TransactionResult, TransactionState};
use crate::kafka::transaction_message::AwaitedOperation;
use crate::kafka::transactions_command::TransactionsAnswer;
use crate::sim::command::operation::Operation;
use crate::sim::command::{Command, TransactionsInquiry};
use crate::sim::config::Peer;
use crate::sim::fact::symptom::Symptom;
use crate::sim::ids::{
    BrokerIndex, ConsumerIndex, GroupIndex, PartitionIndex, ProducerIndex, TopicIndex,
};
use crate::sim::time::{SimSpan, SimTime};

pub use crate::sim::fact::exception::{ErrorClass, Exception, Remedy};
pub(crate) use crate::sim::fact::flow::UnassignedEnd;
pub use crate::sim::fact::flow::{Acknowledged, Appended, Consumed, Flow};
pub(crate) use crate::sim::fact::skipped_marker::SkippedMarker;
pub(crate) use crate::sim::log::segments::Retention;

/// A fact with its position in the run's event order.
#[derive(Clone, Debug, PartialEq)]
pub struct Stamped {
    /// The simulated time.
    pub at: SimTime,
    /// Rank of the entity it happened to.
    pub(crate) rank: u32,
    /// That entity's sequence number.
    pub number: u64,
    /// The event.
    pub fact: Fact,
}

/// A notable event. Add new variants last: a variant's index is part of every run's digest.
#[derive(Clone, Debug, PartialEq, Hash)]
pub enum Fact {
    /// A command took effect.
    CommandApplied(Arc<Command>),
    /// A command had no effect.
    CommandRefused {
        /// The command.
        command: Arc<Command>,
        /// The reason, as a message.
        reason: Cow<'static, str>,
    },

    /// A thread waits for buffer memory, after none did for a second or more.
    PoolExhausted {
        /// The producer.
        producer: ProducerIndex,
    },
    /// An application thread has been blocked in or on the client for a second, or for any time on
    /// metadata.
    ThreadBlocked {
        /// The producer.
        producer: ProducerIndex,
        /// The index of the application thread.
        thread: u32,
        /// The resource that it waits for.
        on: BlockedOn,
        /// The simulated time that it has waited so far.
        waited: SimSpan,
    },
    /// A blocked thread continues. Emitted only after a [`Fact::ThreadBlocked`].
    ThreadUnblocked {
        /// The producer.
        producer: ProducerIndex,
        /// The index of the application thread.
        thread: u32,
        /// The resource that it waited for.
        on: BlockedOn,
        /// The simulated time that it waited.
        waited: SimSpan,
    },
    /// `send()` ended in an exception: thrown, or in a future that is already failed.
    RecordRefused {
        /// The producer.
        producer: ProducerIndex,
        /// The index of the application thread.
        thread: u32,
        /// The destination topic.
        topic: TopicIndex,
        /// The partition, if one had been chosen.
        partition: Option<PartitionIndex>,
        /// The exception that the application received.
        exception: Arc<Exception>,
    },
    /// A batch failed permanently: every callback of its records gets this exception.
    BatchFailed {
        /// The producer.
        producer: ProducerIndex,
        /// The batch's partition.
        partition: PartitionIndex,
        /// The number of records in the batch.
        records: u32,
        /// The exception that the application received.
        exception: Arc<Exception>,
    },
    /// A batch was re-enqueued for a retry.
    BatchRetried {
        /// The producer.
        producer: ProducerIndex,
        /// The batch's partition.
        partition: PartitionIndex,
        /// The number of records in the batch.
        records: u32,
        /// The number of retries so far.
        attempts: u32,
        /// The error that caused the retry.
        error: ErrorCode,
    },
    /// A batch was split after `MESSAGE_TOO_LARGE`.
    BatchSplit {
        /// The producer.
        producer: ProducerIndex,
        /// The batch's partition.
        partition: PartitionIndex,
        /// The number of records in the batch.
        records: u32,
        /// The number of resulting batches.
        into: u32,
    },
    /// A load's throttle changed its rate factor.
    LoadThrottled {
        /// The producer.
        producer: ProducerIndex,
        /// The index of the load.
        load: u32,
        /// The factor, in parts per million.
        factor_ppm: u32,
    },
    /// A scripted call returned or threw.
    CallReturned {
        /// The producer.
        producer: ProducerIndex,
        /// The index of the call in the script, from 0.
        call: u32,
        /// The exception, if the call threw.
        exception: Option<Arc<Exception>>,
    },
    /// The application's process ended; records that its client still held are gone.
    ApplicationExited {
        /// The producer.
        producer: ProducerIndex,
        /// Records that were still in the client.
        records_lost: u64,
    },
    /// The client was constructed, or constructed again.
    ClientStarted {
        /// The producer.
        producer: ProducerIndex,
        /// `client.id`.
        client_id: Arc<str>,
    },
    /// The client was closed.
    ClientClosed {
        /// The producer.
        producer: ProducerIndex,
    },

    /// A client's connection is READY.
    Connected {
        /// The producer.
        producer: ProducerIndex,
        /// The node that it connected to.
        node: Node,
    },
    /// A client's connection was lost, or could not be established.
    Disconnected {
        /// The producer.
        producer: ProducerIndex,
        /// The node at the other end.
        node: Node,
        /// The cause.
        why: Disconnect,
    },
    /// A producer's metadata was refreshed.
    MetadataUpdated {
        /// The producer.
        producer: ProducerIndex,
        /// Topics that the client knows now.
        topics: u32,
    },
    /// All known brokers were unusable: the client went back to `bootstrap.servers` and forgot its
    /// topics (KIP-899, KIP-1102).
    Rebootstrapped {
        /// The producer.
        producer: ProducerIndex,
    },
    /// The client has a producer id (first time, or a bumped epoch).
    ProducerIdAssigned {
        /// The producer.
        producer: ProducerIndex,
        /// The assigned producer id.
        producer_id: i64,
        /// Its epoch.
        epoch: i16,
    },

    /// A consumer's process started.
    ConsumerStarted {
        /// The consumer.
        consumer: ConsumerIndex,
    },
    /// A consumer's process ended.
    ConsumerExited {
        /// The consumer.
        consumer: ConsumerIndex,
    },
    /// `poll()` threw something that ends the application.
    ConsumerFailed {
        /// The consumer.
        consumer: ConsumerIndex,
        /// The exception that the application received.
        exception: Arc<Exception>,
    },
    /// A member is no longer in its group.
    MemberLeft {
        /// The consumer.
        consumer: ConsumerIndex,
        /// The cause.
        why: MemberLoss,
    },
    /// A rebalance started: all members must rejoin.
    GroupRebalancing {
        /// The consumer group.
        group: GroupIndex,
        /// The number of members, including new ones.
        members: u32,
    },
    /// A rebalance completed, and the group has its assignment.
    GroupStable {
        /// The consumer group.
        group: GroupIndex,
        /// The new generation.
        generation: i32,
        /// The number of members.
        members: u32,
        /// The number of members without partitions.
        idle: u32,
        /// The assignor that was used.
        assignor: Assignor,
    },
    /// A group has no members any more.
    GroupEmpty {
        /// The consumer group.
        group: GroupIndex,
    },
    /// A consumer's metadata shows a changed partition count for a topic.
    PartitionsDiscovered {
        /// The consumer.
        consumer: ConsumerIndex,
        /// The topic.
        topic: TopicIndex,
        /// The new partition count.
        partitions: u32,
    },
    /// A consumer without a valid offset was positioned by `auto.offset.reset`.
    OffsetReset {
        /// The consumer.
        consumer: ConsumerIndex,
        /// The partition.
        partition: PartitionIndex,
        /// The first offset that it will read.
        offset: u64,
    },
    /// The coordinator rejected a commit, so records since the last one may be read again.
    CommitFailed {
        /// The consumer.
        consumer: ConsumerIndex,
        /// The coordinator's error.
        error: ErrorCode,
    },

    /// A broker's process or registration changed.
    BrokerChanged {
        /// The broker.
        broker: BrokerIndex,
        /// Its new state.
        state: BrokerState,
    },
    /// A partition has another leader, or none.
    LeaderChanged {
        /// The partition.
        partition: PartitionIndex,
        /// The new leader, if any.
        leader: Option<BrokerIndex>,
        /// The new leader epoch.
        epoch: u32,
        /// Whether the election was unclean, and so may lose records.
        unclean: bool,
    },
    /// A partition's in-sync replicas changed.
    IsrChanged {
        /// The partition.
        partition: PartitionIndex,
        /// The new ISR.
        isr: Vec<BrokerIndex>,
    },
    /// A partition lost records: its new leader lacks them, or a crashed broker lost its log's
    /// tail.
    RecordsTruncated {
        /// The partition.
        partition: PartitionIndex,
        /// The first offset that is gone.
        from_offset: u64,
        /// The number of records.
        records: u64,
    },
    /// A link's state changed.
    LinkChanged {
        /// One end.
        a: Peer,
        /// The other end.
        b: Peer,
        /// The link's new state.
        state: LinkState,
    },

    /// A named limit of the engine was hit.
    LimitReached {
        /// The limit.
        limit: Limit,
    },
    /// The run is over.
    Ended,

    /// A topic has more partitions (`kafka-topics.sh --alter`).
    PartitionsAdded {
        /// The topic.
        topic: TopicIndex,
        /// The previous partition count.
        from: u32,
        /// The new partition count.
        to: u32,
    },
    /// A producer's metadata shows more partitions for a known topic. It now uses all of them,
    /// which remaps its keys.
    PartitionsLearned {
        /// The producer.
        producer: ProducerIndex,
        /// The topic.
        topic: TopicIndex,
        /// The partition count that it knew before.
        from: u32,
        /// The new partition count.
        to: u32,
    },
    /// The log cleaner compacted a partition.
    LogCleaned {
        /// The partition.
        partition: PartitionIndex,
        /// The offset up to which the log was cleaned.
        end_offset: u64,
        /// The number of records removed.
        removed: u64,
        /// The number of records that remain before that offset.
        kept: u64,
    },
    /// A key that already had records was written to a further partition, so its order is no longer
    /// guaranteed. Emitted only for topics whose records are tracked.
    KeySplit {
        /// The topic.
        topic: TopicIndex,
        /// The serialized key.
        key: Arc<[u8]>,
        /// All partitions with records of the key, in order of first use.
        partitions: Vec<u32>,
    },
    /// An idempotent producer had a fatal error, and can no longer send.
    ClientFailed {
        /// The producer.
        producer: ProducerIndex,
        /// The error, with its reason.
        exception: Arc<Exception>,
    },
    /// Messages that had no partition yet failed (librdkafka only).
    UnassignedFailed {
        /// The producer.
        producer: ProducerIndex,
        /// The destination topic.
        topic: TopicIndex,
        /// The number of records.
        records: u32,
        /// The exception that the application received.
        exception: Arc<Exception>,
    },
    /// A group read a record after a later record of the same key from another partition. Emitted
    /// once per key, for topics whose records are tracked.
    OutOfOrderRead {
        /// The consumer that read it.
        consumer: ConsumerIndex,
        /// The serialized key.
        key: Arc<[u8]>,
        /// The record's partition.
        partition: PartitionIndex,
        /// The record's offset.
        offset: u64,
        /// The partition of the later record.
        overtaken_on: PartitionIndex,
        /// How much later that one was written.
        by: SimSpan,
    },
    /// Retention deleted old segments of a partition.
    SegmentsDeleted {
        /// The partition.
        partition: PartitionIndex,
        /// The new log start offset.
        log_start_offset: u64,
        /// The number of records deleted.
        records: u64,
        /// The retention limit that was exceeded.
        limit: Retention,
    },
    /// A leader expired the state of a producer that has not written for
    /// `producer.id.expiration.ms`. It now accepts any sequence from it, including duplicates.
    ProducerForgotten {
        /// The partition.
        partition: PartitionIndex,
        /// The producer whose state expired.
        producer: ProducerIndex,
    },
    /// A follower truncated the tail of its log that diverged from the leader's.
    TailCut {
        /// The partition.
        partition: PartitionIndex,
        /// The follower.
        broker: BrokerIndex,
        /// The first truncated offset.
        from_offset: u64,
        /// The number of records.
        records: u64,
    },
    /// A transactional id's new state was written to its coordinator's log.
    TransactionChanged {
        /// The transactional id.
        transactional_id: Arc<str>,
        /// Its new state.
        state: TransactionState,
        /// Its producer id.
        producer_id: i64,
        /// Its epoch.
        epoch: i16,
        /// The partitions of topics that take part in the transaction.
        partitions: Vec<PartitionIndex>,
    },
    /// A control record ends a transaction in one partition.
    MarkerWritten {
        /// The partition.
        partition: PartitionIndex,
        /// The marker's offset.
        offset: u64,
        /// The transaction's producer id.
        producer_id: i64,
        /// The epoch that it carries.
        epoch: i16,
        /// How the transaction ended.
        result: TransactionResult,
    },
    /// A transactional call of a generated load threw.
    TransactionCallFailed {
        /// The producer.
        producer: ProducerIndex,
        /// The call that threw.
        operation: AwaitedOperation,
        /// The exception that the application received.
        exception: Arc<Exception>,
    },
    /// A `kafka-transactions.sh` query in the timeline returned a result.
    TransactionsShown {
        /// The query.
        inquiry: TransactionsInquiry,
        /// Its result.
        answer: Arc<TransactionsAnswer>,
    },
    /// A transaction of a librdkafka client can only be aborted.
    TransactionFailed {
        /// The producer.
        producer: ProducerIndex,
        /// The abortable error.
        exception: Arc<Exception>,
    },
    /// The active controller changed, or none is active any more.
    ControllerChanged {
        /// The new active controller, if any.
        broker: Option<BrokerIndex>,
        /// The epoch of the quorum.
        epoch: u32,
    },
    /// The commands of an operation that have no fact of their own took effect.
    OperationApplied(Arc<Operation>),
    /// A `--for` is over. The operation has the original line, and the commands that undid it.
    OperationReverted(Arc<Operation>),
    /// An operation had no effect.
    OperationRefused {
        /// The operation.
        operation: Arc<Operation>,
        /// The reason, as a message.
        reason: Cow<'static, str>,
    },
    /// A command set this configuration key, which the simulation does not model.
    ConfigNotSimulated(String),
    /// A connection, login, disk or heap failed.
    Symptom(Arc<Symptom>),
    /// A static member took its assignment back without a rebalance.
    StaticMemberRejoined(ConsumerIndex),
    /// A coordinator completed a transaction without a partition that had no leader.
    MarkerSkipped(Arc<SkippedMarker>),
    /// Brokers created a topic because a client asked for its metadata.
    TopicAutoCreated(TopicIndex),
    /// A consumer found that the leader lacks records which it has read (KIP-320).
    TruncationDetected {
        /// The consumer.
        consumer: ConsumerIndex,
        /// The partition.
        partition: PartitionIndex,
        /// The offset that it would have read next.
        position: u64,
        /// The offset at which the leader's log diverges, to which it goes back.
        offset: u64,
    },
    /// The Prometheus rule of this name began to fire, with the summary in the second field.
    AlertFiring(String, String),
    /// The rule of this name has no firing alerts any more.
    AlertResolved(String),
    /// The rule cannot be evaluated or finds no series, as the second field says.
    RuleProblem(String, String),
}

/// The order of simultaneous facts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Precedence {
    Cause,
    Effect,
    Notice,
}

/// What a fact is to its run, which decides its order and whether it enters the digest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    /// An operation, a revert or a symptom, which the other facts of that time follow from.
    Cause,
    /// A change of the simulated system. Only these enter the digest.
    Effect,
    /// An effect that is seen only where records are tracked, which must not change the digest.
    TrackedEffect,
    /// A remark on the effects of that time.
    Notice,
}

impl Fact {
    pub(crate) const fn role(&self) -> Role {
        match self {
            Self::OperationApplied(_) | Self::OperationReverted(_) | Self::Symptom(_) => {
                Role::Cause
            }
            Self::CommandApplied(_)
            | Self::CommandRefused { .. }
            | Self::PoolExhausted { .. }
            | Self::ThreadBlocked { .. }
            | Self::ThreadUnblocked { .. }
            | Self::RecordRefused { .. }
            | Self::BatchFailed { .. }
            | Self::BatchRetried { .. }
            | Self::BatchSplit { .. }
            | Self::LoadThrottled { .. }
            | Self::CallReturned { .. }
            | Self::ApplicationExited { .. }
            | Self::ClientStarted { .. }
            | Self::ClientClosed { .. }
            | Self::Connected { .. }
            | Self::Disconnected { .. }
            | Self::MetadataUpdated { .. }
            | Self::Rebootstrapped { .. }
            | Self::ProducerIdAssigned { .. }
            | Self::ConsumerStarted { .. }
            | Self::ConsumerExited { .. }
            | Self::ConsumerFailed { .. }
            | Self::MemberLeft { .. }
            | Self::GroupRebalancing { .. }
            | Self::GroupStable { .. }
            | Self::GroupEmpty { .. }
            | Self::PartitionsDiscovered { .. }
            | Self::OffsetReset { .. }
            | Self::CommitFailed { .. }
            | Self::BrokerChanged { .. }
            | Self::LeaderChanged { .. }
            | Self::IsrChanged { .. }
            | Self::RecordsTruncated { .. }
            | Self::LinkChanged { .. }
            | Self::LimitReached { .. }
            | Self::Ended
            | Self::PartitionsAdded { .. }
            | Self::PartitionsLearned { .. }
            | Self::LogCleaned { .. }
            | Self::ClientFailed { .. }
            | Self::UnassignedFailed { .. }
            | Self::SegmentsDeleted { .. }
            | Self::ProducerForgotten { .. }
            | Self::TailCut { .. }
            | Self::TransactionChanged { .. }
            | Self::MarkerWritten { .. }
            | Self::TransactionCallFailed { .. }
            | Self::TransactionsShown { .. }
            | Self::TransactionFailed { .. }
            | Self::ControllerChanged { .. } => Role::Effect,
            Self::KeySplit { .. } | Self::OutOfOrderRead { .. } => Role::TrackedEffect,
            Self::OperationRefused { .. }
            | Self::ConfigNotSimulated(_)
            | Self::StaticMemberRejoined(_)
            | Self::MarkerSkipped(_)
            | Self::TopicAutoCreated(_)
            | Self::TruncationDetected { .. }
            | Self::AlertFiring(..)
            | Self::AlertResolved(_)
            | Self::RuleProblem(..) => Role::Notice,
        }
    }

    pub(crate) const fn precedence(&self) -> Precedence {
        match self.role() {
            Role::Cause => Precedence::Cause,
            Role::Effect | Role::TrackedEffect => Precedence::Effect,
            Role::Notice => Precedence::Notice,
        }
    }

    /// Whether it is a rare fact that explains the others. It stays out of the digest, which has
    /// its effects, and the event log never folds it.
    pub(crate) const fn is_aside(&self) -> bool {
        !matches!(self.precedence(), Precedence::Effect)
    }

    /// The symptom that it reports, if any.
    pub(crate) fn symptom(&self) -> Option<&Symptom> {
        match self {
            Self::Symptom(symptom) => Some(symptom),
            _ => None,
        }
    }
}

impl Stamped {
    /// A fact that has no place in an entity's sequence.
    pub(crate) const fn aside(at: SimTime, rank: u32, fact: Fact) -> Self {
        Self {
            at,
            rank,
            number: 0,
            fact,
        }
    }
}

/// Why a member is no longer in its group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum MemberLoss {
    /// It left (`close()`).
    Left,
    /// It sent no heartbeat for `session.timeout.ms`.
    SessionTimeout,
    /// It did not call `poll()` for `max.poll.interval.ms`, and left by itself.
    PollInterval,
    /// It did not rejoin or sync in a rebalance within `max.poll.interval.ms`.
    RebalanceTimeout,
}

/// The resource that a blocked application thread waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum BlockedOn {
    /// `BufferPool.allocate`: this many bytes.
    Memory {
        /// The size of the allocation.
        bytes: u32,
    },
    /// `KafkaProducer.waitOnMetadata`: this topic.
    Metadata {
        /// The topic.
        topic: TopicIndex,
    },
    /// Acknowledgement of its own records (`.get()`).
    Acks,
    /// `flush()`.
    Flush,
    /// `close()`.
    Close,
    /// `rd_kafka_produce()` with `RD_KAFKA_MSG_F_BLOCK`: free capacity in the queue.
    Room,
    /// `rd_kafka_poll()`: a delivery report.
    Reports,
    /// A transactional call: its coordinator and, for a commit, all earlier records.
    Transaction(AwaitedOperation),
}

/// A node as a client knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Node {
    /// An address of `bootstrap.servers`, shown as `-1`, `-2`, ….
    Bootstrap(BrokerIndex),
    /// A broker from metadata.
    Broker(BrokerIndex),
}

/// Why a connection ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Disconnect {
    /// The other side, or the network, reset it.
    Reset,
    /// The connect was refused.
    Refused,
    /// `socket.connection.setup.timeout.ms` passed.
    SetupTimeout,
    /// A request on it timed out: after `request.timeout.ms`, or librdkafka's `socket.timeout.ms`.
    RequestTimeout,
    /// `connections.max.idle.ms` passed.
    Idle,
    /// The client closed it (rebootstrap, close).
    Local,
}

/// A broker's combined process and registration state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum BrokerState {
    /// Serving.
    Running,
    /// Process hangs.
    Paused,
    /// Controlled shutdown in progress.
    ShuttingDown,
    /// Process gone; the controller has not noticed yet.
    Dead,
    /// The controller has fenced it.
    Fenced,
    /// Process starting: registration, log recovery.
    Starting,
}

/// A link's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum LinkState {
    /// Passes everything.
    Up,
    /// Black hole.
    Cut,
    /// Resets and refuses.
    Refusing,
    /// Passes everything, slower than configured.
    Degraded,
}

/// A named limit of the engine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Limit {
    /// Records of an open-loop load queued in front of `send()` (see `OUTSIDE_RECORDS_MAX`).
    OutsideQueue,
    /// Records in an application's spill queue.
    SpillQueue,
    /// Batches tracked for one partition.
    History,
    /// Events at one instant, which indicate that simulated time is stuck.
    EventsAtOneMoment,
    /// Individually tracked records.
    Records,
}

//! Arguments and results of application calls such as `send()` and `commitTransaction()`, shared by
//! the Java and librdkafka producer models.

use std::sync::Arc;

use crate::kafka::custom_partitioner::Destination;
use crate::kafka::transaction_message::AwaitedOperation;
use crate::sim::fact::Exception;
use crate::sim::ids::TopicIndex;
use crate::sim::time::SimTime;
use crate::sim::view::batches::BatchTotals;

/// The result of a transactional call.
pub type Outcome = Result<(), Arc<Exception>>;

/// How a record's partition is found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Route {
    /// The application names it.
    Partition(u32),
    /// `toPositive(murmur2(key))`, modulo the number of partitions.
    Hash(u32),
    /// The client's partitioner chooses without a key, and may stick to its choice for a while.
    Sticky,
    /// A random partition for each record (librdkafka only).
    Drawn,
    /// The application's custom partitioner chose this destination.
    Custom(Destination),
}

/// The behaviour of `rd_kafka_produce()` when the queue is full.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OnFull {
    /// It fails with `_QUEUE_FULL`.
    Refuse,
    /// It blocks until there is space (`RD_KAFKA_MSG_F_BLOCK`).
    Wait,
}

/// One `send()` call, from its start to its return.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SendCall {
    /// The index of the calling application thread.
    pub thread: u32,
    /// The destination topic.
    pub topic: TopicIndex,
    /// How the partition is found.
    pub(crate) route: Route,
    /// `payload(key, value, headers)` of the record, in bytes.
    pub(crate) payload: u32,
    /// The value alone, in bytes.
    pub value: u32,
    /// When the call began.
    pub(crate) started: SimTime,
    /// When the first call for this record began. It is earlier if that call was refused.
    pub(crate) first_called: SimTime,
    /// When the metadata wait ended; the rest of `max.block.ms` is for buffer memory.
    pub(crate) has_metadata: Option<SimTime>,
    /// Bytes of buffer memory granted to the thread while it waited.
    pub memory: Option<u64>,
    /// The partition that the `partitioner.class` returned.
    pub(crate) chosen: Option<u32>,
    /// How many times that partitioner has been called for this record.
    pub(crate) partitioner_calls: u8,
    /// The behaviour when the queue is full (librdkafka only).
    pub(crate) on_full: OnFull,
}

/// The result of one attempt to complete a `send()` call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Sent {
    /// The record was appended to this batch (Java) or queue (librdkafka).
    Appended(u32),
    /// The thread waits for topic metadata until this deadline.
    WaitsForMetadata(SimTime),
    /// The thread waits for this many bytes of buffer memory until this deadline.
    WaitsForMemory(u32, SimTime),
    /// The queue is full, and the call blocks until there is space.
    WaitsForSpace,
    /// The future is already failed, or the call threw.
    Failed(Arc<Exception>),
    /// The call threw after appending the record to this batch, outside a transaction.
    TakenAndThrown(u32, Arc<Exception>),
}

/// Whether `close()` was called.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Closing {
    /// The client is open.
    No,
    /// Closing: all batches are sent at once, and the client ends when none is pending.
    Gracefully,
    /// Closed, with nothing pending.
    Done,
}

/// Per-client totals that the simulator keeps beside the client's own metrics.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Counts {
    /// Records appended.
    pub sent: u64,
    /// Records acknowledged.
    pub acked: u64,
    /// Records failed by their batch.
    pub failed: u64,
    /// Bytes of Produce requests to brokers in another rack.
    pub(crate) cross_rack_bytes: u64,
    pub(crate) batches: BatchTotals,
}

/// The immediate result of a transactional call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Transacted {
    /// It returned.
    Returned,
    /// It threw.
    Threw(Arc<Exception>),
    /// It blocks on this operation until this deadline.
    Waits(AwaitedOperation, SimTime),
}

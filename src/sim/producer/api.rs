//! Arguments and results of the calls that an application makes on either client.

use std::sync::Arc;

use crate::kafka::custom_partitioner::Destination;
use crate::kafka::transaction_message::AwaitedOperation;
use crate::sim::fact::Exception;
use crate::sim::ids::TopicIndex;
use crate::sim::time::SimTime;

/// The result of a transactional call.
pub type Outcome = Result<(), Arc<Exception>>;

/// How a record's partition is found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Route {
    /// The application names it.
    Partition(u32),
    /// `toPositive(murmur2(key))`, modulo the number of partitions.
    Hash(u32),
    /// No key decides: the client chooses, or its class, and may stick with the choice for a while.
    Sticky,
    /// The client draws one for this record alone (librdkafka only).
    Drawn,
    /// A partitioner of the application wants it there.
    Custom(Destination),
}

/// What a full queue means to a call of `rd_kafka_produce()`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnFull {
    /// It fails with `_QUEUE_FULL`.
    Refuse,
    /// It waits for room (`RD_KAFKA_MSG_F_BLOCK`).
    Wait,
}

/// One `send()` call, from its start to its return.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SendCall {
    /// Which application thread calls.
    pub thread: u32,
    /// Where to.
    pub topic: TopicIndex,
    /// How the partition is found.
    pub route: Route,
    /// `payload(key, value, headers)` of the record, in bytes.
    pub payload: u32,
    /// The value alone, in bytes.
    pub value: u32,
    /// When the call began.
    pub started: SimTime,
    /// When it was through with metadata; the rest of `max.block.ms` is for memory.
    pub has_metadata: Option<SimTime>,
    /// Memory that the thread was given while it waited.
    pub memory: Option<u64>,
    /// What a partitioner of a class said.
    pub chosen: Option<u32>,
    /// How often it was asked.
    pub asked: u8,
    /// What a full queue means to the call (librdkafka only).
    pub on_full: OnFull,
}

/// How a call goes on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Sent {
    /// The record is taken: into this batch of a Java client, into this queue of librdkafka's.
    Appended(u32),
    /// The thread waits for metadata of the topic, up to this moment.
    WaitsForMetadata(SimTime),
    /// The thread waits for so many bytes, up to this moment.
    WaitsForMemory(u32, SimTime),
    /// The queue is full, and the call waits for room in it.
    WaitsForRoom,
    /// The future is already failed, or the call threw.
    Failed(Arc<Exception>),
    /// The call threw, and the record is in a batch all the same: outside of a transaction.
    TakenAndThrown(u32, Arc<Exception>),
}

/// Whether `close()` was called.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Closing {
    /// No.
    No,
    /// Yes: everything is sent at once, and the client ends when nothing is left.
    Gracefully,
    /// Nothing is left.
    Done,
}

/// Counts that the client itself does not have.
#[derive(Clone, Copy, Debug, Default)]
pub struct Counts {
    /// Records appended.
    pub sent: u64,
    /// Records acknowledged.
    pub acked: u64,
    /// Records failed by their batch.
    pub failed: u64,
    /// Bytes of Produce requests to brokers that stand in another rack.
    pub cross_rack_bytes: u64,
}

/// How a transactional call goes on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Transacted {
    /// It returned.
    Returned,
    /// It threw.
    Threw(Arc<Exception>),
    /// It waits, up to this moment.
    Waits(AwaitedOperation, SimTime),
}

//! The interface between a simulated producer application and its client, Java or librdkafka.
//!
//! The application code is shared and monomorphised for each client, so neither pays for the other.
//! [`Library`] dispatches once per action, never per record.

use std::sync::Arc;

use crate::kafka::metric_name::ProducerMetric;
use crate::kafka::settings::CompressionType;
use crate::kafka::transaction_message::AwaitedOperation;
use crate::sim::LongQueue;
use crate::sim::config::Call;
use crate::sim::fact::latency::RecordLatency;
use crate::sim::fact::{BlockedOn, Disconnect, Exception};
use crate::sim::ids::PartitionIndex;
use crate::sim::producer::api::{Counts, Route, SendCall, Sent, Transacted};
use crate::sim::producer::application::{Application, Load};
use crate::sim::producer::connections::Connections;
use crate::sim::producer::java::client::Client;
use crate::sim::producer::rdkafka::Rdkafka;
use crate::sim::producer::send_times::Stopwatch;
use crate::sim::producer::thread_time::ThreadTime;
use crate::sim::protocol::request::RequestId;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Channel;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::tracking::records::{NotedValue, Room};
use crate::sim::workload::HashedKey;

/// A handle to a record whose acknowledgement a thread awaits: an index and a serial number, which
/// only the client interprets.
pub(crate) type Receipt = (u32, u64);

/// A client library, as its application sees it.
pub trait Dialect: Sized {
    /// Whether the application waits before retrying a refused record. Java's `send()` has already
    /// blocked.
    const WAITS_BEFORE_A_RETRY: bool;

    /// Whether delivery callbacks run on the thread that polls, instead of one of the client's.
    const RUNS_CALLBACKS_IN_POLL: bool;

    /// Whether a record refused with this exception may be accepted on a retry.
    fn may_come_right(exception: &Exception) -> bool;

    /// Whether the fast loop can run this load.
    fn takes_in_a_loop(load: &Load) -> bool;

    /// Appends one thread's records in the fast loop, until `limit` or the slow path is needed.
    fn run_loop(
        application: &mut Application,
        ctx: &mut Context<'_>,
        client: &mut Self,
        thread_index: usize,
        limit: SimTime,
    );

    /// How the partition of a record with this key, or none, is found.
    fn route(&self, key: Option<(&[u8], HashedKey)>) -> Route;

    /// A key as this client hashes it.
    fn hash(&self, key: &[u8]) -> HashedKey;

    /// Calls `send()` or `produce()`, or resumes a blocked call.
    fn send(&mut self, ctx: &mut Context<'_>, call: &mut SendCall) -> Sent;

    /// Times out a blocked call, and returns its exception.
    fn time_out(&mut self, ctx: &mut Context<'_>, on: BlockedOn, call: &SendCall)
    -> Arc<Exception>;

    /// Counts `calls` identical refusals that were not simulated individually.
    fn count_refusals(&mut self, now: SimTime, exception: &Exception, calls: u64);

    /// Starts a transactional call.
    fn transact(&mut self, ctx: &mut Context<'_>, call: &Call) -> Transacted;

    /// The result of the blocked transactional call, once known.
    fn transacted(&mut self, ctx: &Context<'_>) -> Option<Result<(), Arc<Exception>>>;

    /// Times out a blocked transactional call, and returns its exception.
    fn transaction_timed_out(&mut self, operation: AwaitedOperation) -> Arc<Exception>;

    /// The partition that a call would go to, for facts; none while it is undecided.
    fn partition_of(&self, call: &SendCall) -> Option<PartitionIndex>;

    /// Logs the key and value of the record just accepted. `queue_index` is from `Sent::Appended`.
    fn note(
        &mut self,
        ctx: &mut Context<'_>,
        queue_index: u32,
        key: Option<&[u8]>,
        value: NotedValue,
    ) -> Room;

    /// The partition and ordinal of the record just accepted; `None` while it has no partition.
    fn identity(&self, queue_index: u32) -> Option<(PartitionIndex, u64)>;

    /// A handle with which to await the record just accepted.
    fn receipt(&mut self, queue_index: u32) -> Receipt;

    /// Whether the application still awaits this record's delivery result.
    fn is_open(&self, receipt: Receipt) -> bool;

    /// Starts `flush()`. Returns the marker for `is_flushed`, or `None` if nothing is pending.
    fn begin_flush(&mut self, now: SimTime) -> Option<u64>;

    /// Whether a flush is over.
    fn is_flushed(&self, upto: u64) -> bool;

    /// Ends a flush and records its duration.
    fn end_flush(&mut self, took: SimSpan);

    /// `close()` begins: everything queued is sent at once; then the client ends.
    fn close(&mut self, ctx: &mut Context<'_>);

    /// Fails the remaining records when `close(timeout)` expires.
    fn close_forcefully(&mut self, ctx: &mut Context<'_>);

    /// Whether nothing is left after `close()`.
    fn is_closed(&self) -> bool;

    /// Serves queued delivery reports.
    fn poll(&mut self, ctx: &mut Context<'_>);

    /// Whether `poll()` has anything to serve.
    fn has_reports(&self) -> bool;

    /// A metric of the Java client as this one would report it.
    fn metric(&self, metric: ProducerMetric, now: SimTime) -> Option<f64>;

    /// When the client's background threads next wake.
    fn wakes_at(&self) -> SimTime;

    /// Runs the client's background threads at the current time.
    fn run_threads(&mut self, ctx: &mut Context<'_>);

    /// Passes queued notifications to the application's threads.
    fn hand_over(&mut self, ctx: &mut Context<'_>, application: &mut Application);

    /// Whether `channel` is the current connection of its slot.
    fn is_current(&self, channel: Channel) -> bool {
        self.connections().is_current(channel)
    }

    /// Handles a response on a current connection, and wakes the background threads.
    fn on_response(&mut self, ctx: &mut Context<'_>, id: RequestId);

    /// Makes the thread that serves this connection due.
    fn wake_for(&mut self, slot: u16, now: SimTime);

    /// Until when it cannot read from its sockets, if it is busy at `now`.
    fn busy_until(&self, now: SimTime) -> Option<SimTime>;

    /// The codec that `send()` runs on the calling thread.
    fn send_codec(&self) -> CompressionType;

    /// Time spent in callbacks and compression.
    fn thread_time(&self) -> &ThreadTime;

    /// The TCP connection is established.
    fn on_accepted(&mut self, ctx: &mut Context<'_>, slot: u16);

    /// A connection is gone, or could not be made.
    fn disconnect(&mut self, ctx: &mut Context<'_>, slot: u16, why: Disconnect);

    /// Its connections.
    fn connections(&self) -> &Connections;

    /// Its connections, mutably.
    fn connections_mut(&mut self) -> &mut Connections;

    /// Whether Produce requests get no response (`acks=0`).
    fn is_unanswered(&self) -> bool;

    /// Its record and byte totals.
    fn counts(&self) -> Counts;

    /// Visits the accepted records whose callbacks have not run, with their age, except those in
    /// the returned queues.
    fn waiting_records(
        &self,
        stopwatch: Stopwatch,
        visit: &mut dyn FnMut(RecordLatency),
    ) -> Vec<LongQueue<'_>>;

    /// Drops all pending records and closes the sockets, as when the process dies. Returns the
    /// number of records lost.
    fn abandon(&mut self, ctx: &mut Context<'_>) -> u64;
}

/// A client of either library.
#[derive(Clone, Debug)]
pub(crate) enum Library {
    /// Apache Kafka's Java client.
    Java(Box<Client>),
    /// librdkafka.
    Rdkafka(Box<Rdkafka>),
}

/// Runs code with the client inside a [`Library`]; it is compiled for each.
macro_rules! with_client {
    ($library:expr, $client:ident => $code:expr) => {
        match $library {
            $crate::sim::producer::dialect::Library::Java($client) => $code,
            $crate::sim::producer::dialect::Library::Rdkafka($client) => $code,
        }
    };
}

pub(super) use with_client;

impl Library {
    /// The Java client, if it is one.
    pub fn java(&self) -> Option<&Client> {
        match self {
            Self::Java(client) => Some(client),
            Self::Rdkafka(_) => None,
        }
    }

    /// The librdkafka client, if it is one.
    pub fn rdkafka(&self) -> Option<&Rdkafka> {
        match self {
            Self::Java(_) => None,
            Self::Rdkafka(client) => Some(client),
        }
    }
}

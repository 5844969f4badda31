//! The model of librdkafka's producer, from `rd_kafka_produce()` to the wire and back to
//! `rd_kafka_poll()`.
//!
//! [`Rdkafka`] holds the parts. `produce` has the application's calls, `partitioning` the
//! partitioner, `serve` the broker and main threads, `build` batching, `responses` and `retry`
//! response handling, `expiry` timeouts, `connect` connections and their backoff, `brokers` the
//! broker list, `metadata` Metadata requests, `topics` their results, `idempotence` producer ids,
//! `transaction` transactions, `reports` delivery reports, and `end` shutdown.
//!
//! Simplifications:
//! - Threads spend time only on compression and callbacks. Each runs when something has changed, or
//!   when its sleep of whole milliseconds ends.
//! - A broker in `bootstrap.servers` and the same broker from metadata share the first connection.
//!   The real client opens it on creation, and then replaces it.
//! - Retried messages that are batched with others make one batch on the wire and several runs in
//!   the log.

mod alarms;
mod batch;
mod brokers;
mod build;
mod connect;
mod end;
mod expiry;
mod idempotence;
mod library;
mod log_events;
mod metadata;
mod metrics;
mod partitioning;
mod plain;
mod prefetch;
mod produce;
mod reports;
mod responses;
mod retry;
mod serve;
mod statistics;
mod topics;
mod toppar;
mod transaction;
mod view;

use std::sync::Arc;

use crate::compact::SortedMap;
use crate::kafka::compression::{Codec, Writer};
use crate::kafka::rdkafka_error::RdkafkaError;
use crate::kafka::settings::RdkafkaProducerSettings;
use crate::sim::Sparse;
use crate::sim::config::Config;
use crate::sim::fact::Exception;
use crate::sim::fact::exception::{ExceptionKind, Remedy};
use crate::sim::ids::{BrokerIndex, PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::producer::api::{Closing, Counts, Route};
use crate::sim::producer::compressor::Compressor;
use crate::sim::producer::connections::{Connections, Slot};
use crate::sim::producer::thread_time::ThreadTime;
use crate::sim::runtime::queue::Rank;
use crate::sim::runtime::rng::{Purpose, Stream};
use crate::sim::runtime::sparse::IndexSet;
use crate::sim::time::{SimSpan, SimTime};

use alarms::Alarms;
use batch::Batches;
use brokers::Bootstrap;
use idempotence::ProducerIds;
use metadata::Metadata;
use partitioning::Topic;
use reports::Reports;
use serve::BrokerThread;
use statistics::{BrokerStatistics, Statistics};
use toppar::Toppar;
use transaction::Transactions;

/// How often the main thread scans topics, and every thread scans for timeouts.
const SCAN_INTERVAL: SimSpan = SimSpan::from_seconds(1);

/// A librdkafka producer, from `rd_kafka_new()` to its end.
#[derive(Clone, Debug)]
#[repr(C, align(64))]
pub struct Rdkafka {
    /// When one of its threads next does something.
    wakes_at: SimTime,
    me: ProducerIndex,
    rank: Rank,
    /// `client.id`.
    pub client_id: Arc<str>,
    settings: RdkafkaProducerSettings,
    /// Partitions of known topics.
    toppars: Vec<Toppar>,
    /// Partitions with queued messages, and those that no thread has found empty since.
    active: IndexSet,
    /// By topic.
    topics: Sparse<Topic>,
    batches: Batches,
    compressor: Compressor,
    /// By broker, and then that of `TxnCoordinator` if the client is transactional.
    threads: Vec<BrokerThread>,
    broker_count: u16,
    /// Whether a broker thread left work for the main thread.
    is_main_due: bool,
    alarms: Alarms,
    connections: Connections,
    metadata: Metadata,
    bootstrap: Bootstrap,
    producer_ids: ProducerIds,
    /// Present if the client has a `transactional.id`.
    transactions: Option<Box<Transactions>>,
    queue: QueueCount,
    reports: Reports,
    time: ThreadTime,
    statistics: Statistics,
    draws: Draws,
    closing: Closing,
    /// The number of `flush()` calls in progress.
    flushes: u32,
    /// The error after which nothing is sent.
    pub(crate) fatal: Option<Arc<Exception>>,
    /// When the client was created.
    start: SimTime,
    wakeups: Vec<Wakeup>,
    counts: Counts,
    /// By partition: the number of this client's first message, after those of earlier clients.
    first_ordinals: SortedMap<PartitionIndex, u64>,
    /// By thread.
    last_errors: SortedMap<usize, log_events::LastError>,
}

/// The producer queue's usage: messages queued, in flight, or with an unserved delivery report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct QueueCount {
    /// `msg_cnt`.
    messages: u64,
    /// `msg_size`: bytes of values alone.
    value_bytes: u64,
}

/// The client's random streams.
#[derive(Clone, Debug)]
struct Draws {
    partition: Stream,
    retry_backoff: Stream,
    reconnect: Stream,
    broker: Stream,
}

/// A notification for application threads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Wakeup {
    /// Queue space was freed in a way that wakes blocked `produce()` calls.
    QueueSpace,
    /// Delivery reports were served, or no message is left.
    Completed,
    /// The blocked transactional call has its result.
    Transaction,
    /// Delivery reports of failed messages were served.
    Failed {
        topic: TopicIndex,
        route: Route,
        records: u32,
        payload: u32,
        value: u32,
        /// Partition and number of the first, where they had a partition.
        first: Option<(PartitionIndex, u64)>,
    },
}

impl Rdkafka {
    /// A client that was just made, in its `incarnation`th process.
    pub(crate) fn new(
        config: &Config,
        me: ProducerIndex,
        settings: &RdkafkaProducerSettings,
        (incarnation, now): (u16, SimTime),
        time: ThreadTime,
    ) -> Self {
        let brokers = config.brokers.len();
        let threads = brokers + usize::from(settings.transactional_id.is_some());
        let rank = Rank::producer(config, me);
        let codec = Codec {
            compression: settings.compression,
            writer: Writer::Librdkafka,
        };
        let stream = |purpose| Stream::new(config.seed, purpose, u32::from(me.0), incarnation);
        Self {
            me,
            rank,
            client_id: settings.client_id.as_str().into(),
            toppars: Vec::new(),
            active: IndexSet::default(),
            topics: Sparse::default(),
            batches: Batches::default(),
            compressor: Compressor::new(config, me, codec),
            threads: vec![BrokerThread::new(now, settings); threads],
            broker_count: brokers as u16,
            is_main_due: false,
            alarms: Alarms::default(),
            connections: Connections::new((me, rank), brokers, settings.transport),
            metadata: Metadata::new(now, settings.metadata.refresh_interval_ms),
            bootstrap: Bootstrap::NEW,
            producer_ids: ProducerIds::new(settings, now),
            transactions: Transactions::new(settings),
            queue: QueueCount::default(),
            reports: Reports::default(),
            time,
            statistics: Statistics::new(threads, settings.statistics_interval_ms, now),
            draws: Draws {
                partition: stream(Purpose::Sticky),
                retry_backoff: stream(Purpose::RetryBackoff),
                reconnect: stream(Purpose::Reconnect),
                broker: stream(Purpose::LeastLoadedNode),
            },
            closing: Closing::No,
            flushes: 0,
            fatal: None,
            start: now,
            wakes_at: now,
            wakeups: Vec::new(),
            counts: Counts::default(),
            first_ordinals: SortedMap::new(),
            last_errors: SortedMap::new(),
            settings: settings.clone(),
        }
    }

    /// Continues the connection generations and message ordinals of the producer's previous client.
    pub fn follow(&mut self, earlier: &Self) {
        self.connections.go_on_counting_from(&earlier.connections);
        self.first_ordinals.clone_from(&earlier.first_ordinals);
        let used = earlier.toppars.iter().filter(|it| it.next_ordinal > 0);
        self.first_ordinals
            .extend(used.map(|it| (it.partition, it.next_ordinal)));
    }

    /// The topics that it has produced to.
    fn used_topics(&self) -> Vec<TopicIndex> {
        let topics = self.topics.iter();
        topics.map(|it| TopicIndex(it.0 as u16)).collect()
    }

    fn active_toppars(&self) -> impl Iterator<Item = &Toppar> + Clone {
        self.active
            .iter()
            .map(|toppar_index| &self.toppars[toppar_index as usize])
    }

    /// Whether a connection is that of `TxnCoordinator`.
    const fn is_coordinator(&self, slot: Slot) -> bool {
        slot < self.broker_count
    }

    /// The index of a connection's thread, and of its statistics.
    fn thread_index(&self, slot: Slot) -> usize {
        let broker = slot.checked_sub(self.broker_count);
        broker.unwrap_or(self.broker_count).into()
    }

    fn thread(&self, slot: Slot) -> &BrokerThread {
        &self.threads[self.thread_index(slot)]
    }

    fn thread_mut(&mut self, slot: Slot) -> &mut BrokerThread {
        let index = self.thread_index(slot);
        &mut self.threads[index]
    }

    fn statistics_of(&mut self, slot: Slot) -> &mut BrokerStatistics {
        let index = self.thread_index(slot);
        &mut self.statistics.brokers[index]
    }

    /// Whether any message waits for a connection.
    fn has_queued(&self, slot: Slot) -> bool {
        let mut toppar_indexes = self.thread(slot).active.iter();
        toppar_indexes.any(|toppar_index| self.toppars[toppar_index as usize].queued.messages > 0)
    }

    /// Marks a partition for its broker thread to visit until the thread finds it empty.
    #[inline]
    fn activate(&mut self, toppar_index: u32) {
        let toppar = &mut self.toppars[toppar_index as usize];
        if !std::mem::replace(&mut toppar.is_active, true) {
            self.active.insert(toppar_index);
            if let Some(broker) = toppar.thread {
                self.threads[broker.index()].active.insert(toppar_index);
            }
        }
    }

    /// Broker threads that have partitions to serve.
    pub(crate) fn threads_with_partitions(&self) -> usize {
        self.threads
            .iter()
            .filter(|thread| !thread.toppars.is_empty())
            .count()
    }

    /// Makes the client wake no later than `at`.
    fn wake_by(&mut self, at: SimTime) {
        self.wakes_at = self.wakes_at.min(at);
    }

    /// Wakes a broker's thread at once.
    fn wake_thread(&mut self, broker: BrokerIndex, now: SimTime) {
        self.alarms.set(broker, now);
        self.wake_by(now);
    }

    /// Wakes a connection's thread. That of `TxnCoordinator` runs whenever the main thread does.
    fn wake_slot(&mut self, slot: Slot, now: SimTime) {
        match slot.checked_sub(self.broker_count) {
            Some(broker) => self.wake_thread(BrokerIndex(broker), now),
            None => self.wake_by(now),
        }
    }

    /// Wakes a thread for an operation or state change, so that it also scans for message timeouts.
    fn interrupt_slot(&mut self, slot: Slot, now: SimTime) {
        self.thread_mut(slot).is_scan_due = true;
        self.wake_slot(slot, now);
    }

    fn interrupt_thread(&mut self, broker: BrokerIndex, now: SimTime) {
        self.interrupt_slot(self.connections.slot_of(broker), now);
    }

    fn wake_all_threads(&mut self, now: SimTime) {
        for broker in self.brokers() {
            self.interrupt_thread(broker, now);
        }
    }

    /// The effective linger: at most 1 µs during a flush or close.
    fn linger(&self) -> SimSpan {
        let is_flushing = self.flushes > 0 || self.closing != Closing::No;
        let micros = if is_flushing {
            self.settings.linger_us.min(1)
        } else {
            self.settings.linger_us
        };
        SimSpan::from_micros(micros)
    }
}

/// The first time after `now` of a periodic timer that was due at `due`.
fn next_tick(due: SimTime, interval: SimSpan, now: SimTime) -> SimTime {
    due + interval.times(now.since(due).as_nanos() / interval.as_nanos() + 1)
}

/// An error with its text, to hand to the application.
fn exception(error: RdkafkaError) -> Arc<Exception> {
    Exception::shared(error, error.text())
}

fn exception_for(error: RdkafkaError, text: impl Into<String>, remedy: Remedy) -> Arc<Exception> {
    Arc::new(Exception {
        class: error.into(),
        kind: ExceptionKind::Plain,
        text: text.into(),
        remedy,
    })
}

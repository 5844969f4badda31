//! The state of a Java producer client: everything between `send()` and the wire.
//!
//! [`Client`] holds the parts. `append` implements `send()`, `sender` the sender thread's loop,
//! `responses` response handling, and `network` connections and their timeouts. Notifications for
//! blocked application threads are queued in `wakeups`.

use std::sync::Arc;

use smallvec::SmallVec;

use crate::compact::SortedMap;
use crate::kafka::compression::{Codec, Writer};
use crate::kafka::settings::JavaProducerSettings;
use crate::sim::Sparse;
use crate::sim::config::Config;
use crate::sim::fact::Exception;
use crate::sim::ids::{PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::producer::api::{Closing, Counts};
use crate::sim::producer::compressor::Compressor;
use crate::sim::producer::connections::{Connections, Slot};
use crate::sim::producer::java::accumulator::{Accumulator, Queue, Urgency};
use crate::sim::producer::java::batch::{BatchId, Origin};
use crate::sim::producer::java::buffer_pool::{BufferPool, Waiter};
use crate::sim::producer::java::choice::ClassPartitioner;
use crate::sim::producer::java::idempotence::Idempotence;
use crate::sim::producer::java::metadata::ClientMetadata;
use crate::sim::producer::java::metrics::ClientMetrics;
use crate::sim::producer::java::partitioner::Sticky;
use crate::sim::producer::java::sleep::Sleep;
use crate::sim::producer::java::transaction::TransactionManager;
use crate::sim::producer::thread_time::ThreadTime;
use crate::sim::protocol::request::RequestId;
use crate::sim::runtime::queue::Rank;
use crate::sim::runtime::rng::{Purpose, Stream};
use crate::sim::time::SimTime;

/// A Java client, from construction to `close()` or the end of its process.
#[derive(Clone, Debug)]
#[expect(clippy::struct_field_names, reason = "`client.id` is Kafka's own name")]
#[repr(C, align(64))]
pub struct Client {
    /// No batch expires before this moment of the client's clock.
    pub(crate) expiry_not_before_ms: u64,
    /// Until when the sender sleeps.
    pub(crate) sleep: Sleep,
    pub(crate) me: ProducerIndex,
    pub(crate) rank: Rank,
    pub(crate) client_id: Arc<str>,
    pub(crate) settings: Arc<JavaProducerSettings>,
    pub(crate) accumulator: Accumulator,
    pub(crate) pool: BufferPool,
    pub(crate) connections: Connections,
    pub(crate) metadata: ClientMetadata,
    pub(crate) idempotence: Idempotence,
    /// Present if the client is transactional.
    pub(crate) transaction: Option<Box<TransactionManager>>,
    /// By topic.
    pub(crate) sticky: Sparse<Box<Sticky>>,
    /// By topic, of clients with a class: their own or, before 3.3, the default one.
    pub(crate) class_partitioners: Sparse<ClassPartitioner>,
    /// By broker: the queues of the partitions that it leads, in queue order.
    pub(crate) leader_partitions: Vec<LeaderPartitions>,
    /// The number of `flush()` calls in progress.
    pub(crate) flushes: u32,
    pub(crate) closing: Closing,
    /// No connection, and no request, times out before this moment of the client's clock.
    pub(crate) timeout_not_before_ms: u64,
    /// When a sender wake-up for a new batch was last skipped as having nothing to do.
    pub(crate) ready_check_skipped_at: SimTime,
    /// Whether the last sender pass left work undone.
    pub(crate) remaining_work: RemainingWork,
    pub(crate) time: ThreadTime,
    /// The Produce response whose callbacks the sender is running.
    pub(crate) completing: Option<RequestId>,
    /// Whether a request with `acks=0` may be waiting for space in its socket.
    pub(super) has_blocked_write: bool,
    /// When a denied `InitProducerId` is repeated, on the client's clock.
    pub(crate) producer_id_retry_ms: u64,
    /// By connection: its latest authentication failure, until it is ready again.
    pub(crate) authentication_errors: SortedMap<Slot, Arc<Exception>>,
    pub(crate) draws: Draws,
    /// The client's fatal error, if any.
    pub(crate) fatal: Option<Arc<Exception>>,
    pub(crate) wakeups: Vec<Wakeup>,
    pub(crate) counts: Counts,
    /// By partition: the ordinal of this client's first record, after those of earlier clients.
    pub(crate) first_ordinals: SortedMap<PartitionIndex, u64>,
    pub(crate) metrics: ClientMetrics,
    /// The correlation id of the request whose response or loss is being handled.
    pub(super) correlation_id: u32,
}

/// Whether the last sender pass left batches that were due, or that a response may unblock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RemainingWork {
    /// Any queued batches are only lingering.
    None,
    /// Such batches may remain.
    Possible,
}

/// The partitions that one broker leads, according to the client's metadata.
#[derive(Clone, Debug, Default)]
pub(crate) struct LeaderPartitions {
    /// Indexes of their queues.
    pub(crate) queues: SmallVec<[u32; 4]>,
    /// Where the next drain starts.
    pub(crate) cursor: usize,
}

/// The client's random streams.
#[derive(Clone, Debug)]
pub(crate) struct Draws {
    pub(crate) retry_backoff: Stream,
    pub(crate) reconnect: Stream,
    pub(crate) least_loaded_node: Stream,
}

/// A notification for application threads.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Wakeup {
    /// A thread has its memory.
    Memory(Waiter),
    /// Metadata changed.
    Metadata,
    /// A batch was completed.
    Completed,
    /// The blocked transactional call has its result.
    Transaction,
    /// A batch failed, and its records' callbacks ran with an exception.
    Failed {
        /// The index of the batch's queue.
        queue: u32,
        /// The number of records.
        records: u32,
        /// Payload of the largest of them, in bytes.
        payload: u32,
        /// Ordinal of the first.
        first_ordinal: u64,
    },
}

impl Client {
    /// A client that was just constructed, in its `incarnation`th process.
    pub(crate) fn new(
        config: &Config,
        me: ProducerIndex,
        settings: Arc<JavaProducerSettings>,
        incarnation: u16,
        time: ThreadTime,
    ) -> Self {
        let transport = settings.transport;
        let seed = config.seed;
        let brokers = config.brokers.len();
        let major = u32::from(me.0);
        let stream = |purpose| Stream::new(seed, purpose, major, incarnation);
        let client_id = settings
            .client_id
            .as_deref()
            .unwrap_or(crate::sim::config::FIRST_CLIENT_ID)
            .to_owned();
        let codec = Codec {
            compression: settings.compression,
            writer: Writer::Java,
        };
        Self {
            me,
            rank: Rank::producer(config, me),
            client_id: client_id.into(),
            accumulator: Accumulator::new(Compressor::new(config, me, codec)),
            pool: BufferPool::new(settings.buffer_memory, settings.batch_size),
            connections: Connections::new((me, Rank::producer(config, me)), brokers, transport),
            metadata: ClientMetadata::new(),
            idempotence: Idempotence::new(settings.idempotence),
            transaction: TransactionManager::new(&settings, config.transactions.version),
            metrics: ClientMetrics::new(&settings, brokers),
            correlation_id: 0,
            sticky: Sparse::default(),
            class_partitioners: Sparse::default(),
            leader_partitions: vec![LeaderPartitions::default(); brokers],
            flushes: 0,
            closing: Closing::No,
            sleep: Sleep::none(SimTime::ZERO),
            expiry_not_before_ms: 0,
            timeout_not_before_ms: 0,
            ready_check_skipped_at: SimTime::NEVER,
            remaining_work: RemainingWork::Possible,
            draws: Draws {
                retry_backoff: stream(Purpose::RetryBackoff),
                reconnect: stream(Purpose::Reconnect),
                least_loaded_node: stream(Purpose::LeastLoadedNode),
            },
            time,
            completing: None,
            has_blocked_write: false,
            producer_id_retry_ms: 0,
            authentication_errors: SortedMap::new(),
            fatal: None,
            wakeups: Vec::new(),
            counts: Counts::default(),
            first_ordinals: SortedMap::new(),
            settings,
        }
    }

    /// Passes a batch failure or `send()` exception to the transaction manager, if there is one.
    pub(crate) fn fail_transaction(&mut self, error: &Arc<Exception>) {
        if let Some(mut manager) = self.transaction.take() {
            manager.on_failed(error);
            self.put_back(manager);
        }
    }

    /// Whether linger is overridden.
    pub(crate) fn urgency(&self) -> Urgency {
        let is_completing = self.transaction.as_ref().is_some_and(|t| t.is_completing());
        let idle = self.flushes == 0 && self.closing == Closing::No && !is_completing;
        if idle && !self.pool.is_exhausted() {
            Urgency::None
        } else {
            Urgency::SendAll
        }
    }

    /// Creates queues for a topic's newly discovered partitions. A stale response never removes
    /// any.
    pub(crate) fn learn_partitions(&mut self, topic: TopicIndex, partitions: &[PartitionIndex]) {
        let known = self.metadata.topic(topic).queues.len();
        self.accumulator
            .reserve(partitions.len().saturating_sub(known));
        for &partition in partitions.iter().skip(known) {
            // Queues are keyed by name: batches of a deleted partition go to the recreated topic.
            let mut queues = self.accumulator.queues.iter();
            if self.metadata.topic(topic).deletions > 0
                && let Some(queue_index) = queues.position(|queue| queue.partition == partition)
            {
                self.metadata
                    .topic_mut(topic)
                    .queues
                    .push(queue_index as u32);
                continue;
            }
            let mut queue = Queue::new(partition);
            queue.next_ordinal = self.first_ordinals.get(&partition).copied().unwrap_or(0);
            self.accumulator.add_queue(queue);
            let queue_index = self.accumulator.queues.len() as u32 - 1;
            self.metadata.topic_mut(topic).queues.push(queue_index);
        }
        self.metadata.topic_mut(topic).is_known = true;
    }

    /// Builds the lists of what each broker leads, after leaders changed.
    pub(crate) fn sort_by_leader(&mut self) {
        for led in &mut self.leader_partitions {
            led.queues.clear();
        }
        for (queue_index, front) in (0..).zip(self.accumulator.fronts()) {
            let Some(leader) = front.leader else { continue };
            self.leader_partitions[leader.index()]
                .queues
                .push(queue_index);
        }
        for led in &mut self.leader_partitions {
            led.cursor = if led.queues.is_empty() {
                0
            } else {
                led.cursor % led.queues.len()
            };
        }
    }

    /// Continues the connection generations, record ordinals and compression ratios of the
    /// producer's previous client.
    pub(crate) fn follow(&mut self, earlier: &Self) {
        self.connections.go_on_counting_from(&earlier.connections);
        self.first_ordinals.clone_from(&earlier.first_ordinals);
        let compressor = &mut self.accumulator.compressor;
        compressor.follow(&earlier.accumulator.compressor);
        let used = earlier.accumulator.queues.iter().filter(|it| it.is_used);
        self.first_ordinals
            .extend(used.map(|it| (it.partition, it.next_ordinal)));
    }

    /// Forgets the partitions of a deleted topic; their batches wait without a leader. Returns
    /// false if the response predates a deletion that the client knows of.
    pub(crate) fn follow_deletions(&mut self, topic: TopicIndex, deletions: u32) -> bool {
        let state = self.metadata.topic_mut(topic);
        if state.deletions < deletions {
            state.deletions = deletions;
            state.is_known = false;
            for queue_index in std::mem::take(&mut state.queues) {
                self.accumulator.front_mut(queue_index).leader = None;
            }
            self.sticky.remove(topic.index());
            self.class_partitioners.remove(topic.index());
        }
        state.deletions == deletions
    }

    /// The client's rack: `client.rack`, or else that of its host.
    pub(crate) fn rack(&self, config: &Config) -> Option<String> {
        let configured = self.settings.client_rack.clone();
        configured.or_else(|| config.producers[self.me.index()].rack.clone())
    }

    /// Gives a completed batch's memory back and lets waiting threads take it. Parts of a split
    /// batch have none of the pool's.
    pub(crate) fn free_memory(&mut self, id: BatchId, now: SimTime) {
        let batch = self.accumulator.batches.get(id);
        if batch.origin == Origin::Split {
            return;
        }
        let size = u64::from(batch.limit);
        self.pool.deallocate(size);
        self.serve_waiters(now);
    }

    /// Notifies threads that wait for batches. Consecutive notifications are merged.
    pub(crate) fn notify_completed(&mut self) {
        if self.wakeups.last() != Some(&Wakeup::Completed) {
            self.wakeups.push(Wakeup::Completed);
        }
    }

    /// Wakes the first waiter while memory is free. Kafka does that whenever memory is returned,
    /// and whenever a call leaves `allocate`.
    pub(crate) fn serve_waiters(&mut self, now: SimTime) {
        while self.pool.available_bytes() > 0
            && let Some(slept_ns) = self.pool.note_wake_up(now)
        {
            self.metrics.pool_wait(slept_ns, now.as_millis());
            let Some(waiter) = self.pool.serve() else {
                break;
            };
            self.wakeups.push(Wakeup::Memory(waiter));
        }
    }

    /// Whether the batch with this serial, or a part of it, has yet to complete.
    pub(crate) fn is_incomplete(&self, id: BatchId, serial: u64) -> bool {
        self.accumulator.batches.is_incomplete(id, serial)
    }
}

//! Read-only views of a producer for screens and reports: its buffer, threads, connections, totals
//! and metrics.

use crate::kafka::metric_name::{ProducerMetric, ProducerNodeMetric, ProducerTopicMetric};
use crate::sim::config::Pacing;
use crate::sim::fact::Node;
use crate::sim::ids::{PartitionIndex, TopicIndex};
use crate::sim::producer::Producer;
use crate::sim::producer::application::{Application, Thread, Waiting};
use crate::sim::producer::connections::Connections;
use crate::sim::producer::dialect::{Dialect, Library, with_client};
use crate::sim::producer::java::batch::Stage;
use crate::sim::producer::java::client::Client;
use crate::sim::producer::java::idempotence::ProducerIdState;
use crate::sim::protocol::request::Requests;
use crate::sim::runtime::network::Network;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::batches::BatchTotals;
use crate::sim::view::queues::{PartitionQueue, Queued};
use crate::sim::view::unsent::Unsent;
use crate::sim::view::{
    BufferView, ConnectionState, ConnectionView, ProcessState, ProducerTotals, ProducerView,
    RdkafkaFigure, ThreadState, ThreadView, TransactionalClientView,
};

impl Producer {
    /// A snapshot of the whole producer.
    pub fn view(&self, network: &Network, now: SimTime) -> ProducerView {
        let client = self.live_client();
        let java = client.and_then(Library::java);
        let rdkafka = client.and_then(Library::rdkafka);
        let application = self.application.as_ref();
        ProducerView {
            index: self.me,
            state: self.state,
            buffer: java.map(|client| client.buffer(now)).unwrap_or_default(),
            queue: rdkafka.map(|client| client.queue_view(now)),
            threads: application
                .map(|app| app.threads_at(now))
                .unwrap_or_default(),
            connections: client
                .map(|client| with_client!(client, client => client.connections()))
                .map(|connections| connections.views(network, now))
                .map(|views| {
                    if rdkafka.is_some() {
                        one_per_broker(views)
                    } else {
                        views
                    }
                })
                .unwrap_or_default(),
            producer_id: client
                .and_then(|client| with_client!(client, client => client.producer_id())),
            rate_asked: application.map_or(0.0, |app| app.rate_asked(now)),
            totals: self.totals(now),
        }
    }

    /// Undelivered records that were appended at `time` or earlier; a Java batch by its first.
    pub(crate) fn records_waiting_since(&self, time: SimTime) -> u64 {
        match self.live_client() {
            Some(Library::Java(client)) => client.accumulator.records_waiting_since(time),
            Some(Library::Rdkafka(client)) => client.records_waiting_since(time),
            None => 0,
        }
    }

    /// Records that the client holds and has not reported to the application yet.
    pub(crate) fn records_pending(&self) -> u64 {
        match self.live_client() {
            Some(Library::Java(client)) => client.accumulator.records_pending(),
            Some(Library::Rdkafka(client)) => client.records_pending(),
            None => 0,
        }
    }

    pub(crate) fn records_unsent(&self, now: SimTime) -> Unsent {
        let present = self.application.as_ref().map(|it| it.unsent(now));
        present.unwrap_or_default() + self.earlier_unsent(now)
    }

    /// The unsent records of the processes that have ended. Being down is no stall.
    pub(super) fn earlier_unsent(&self, now: SimTime) -> Unsent {
        let Some(ended) = &self.ended else {
            return self.earlier.unsent;
        };
        Unsent {
            longest_stall: self.earlier.unsent.longest_stall,
            ..self.earlier.unsent + ended.unsent(now.min(self.load_end)).given_up()
        }
    }

    /// The thread time that `send()` has been blocked for metadata, apart from brief waits and
    /// start-up.
    pub(crate) fn metadata_wait(&self, now: SimTime) -> SimSpan {
        let present = self.application.as_ref().map(|it| it.counts_at(now));
        self.earlier.application.metadata_wait + present.unwrap_or_default().metadata_wait
    }

    /// The client, while its process exists.
    fn live_client(&self) -> Option<&Library> {
        self.client
            .as_ref()
            .filter(|_| self.state != ProcessState::Exited)
    }

    /// The Java client, even after its process ended.
    fn java_client(&self) -> Option<&Client> {
        self.client.as_ref()?.java()
    }

    /// Its transactions as the client sees them; nothing without a client or a transactional id.
    pub(crate) fn transaction_view(&self) -> Option<TransactionalClientView> {
        match self.client.as_ref()? {
            Library::Java(client) => Some(client.transaction.as_ref()?.view(self.me)),
            Library::Rdkafka(client) => client.transaction_view(),
        }
    }

    /// Counts since the start of the run.
    pub(crate) fn totals(&self, now: SimTime) -> ProducerTotals {
        let mut client = self.earlier.client;
        if let Some(present) = &self.client {
            client.add(with_client!(present, present => present.counts()));
        }
        let mut application = self.earlier.application;
        if let Some(present) = &self.application {
            application.add(present.counts_at(now));
        }
        ProducerTotals {
            records_sent: client.sent,
            records_acked: client.acked,
            records_failed: client.failed,
            records_refused: application.refused,
            records_abandoned: self.earlier.abandoned,
            true_wait: application.memory_wait,
            cross_rack_bytes: client.cross_rack_bytes,
        }
    }

    pub(crate) fn batch_totals(&self) -> BatchTotals {
        let mut totals = self.earlier.client.batches;
        if let Some(present) = &self.client {
            totals.add(with_client!(present, present => present.counts()).batches);
        }
        totals
    }

    /// A topic's partition count in the client's metadata; 0 if it has none.
    pub(crate) fn known_partitions(&self, topic: TopicIndex) -> usize {
        match &self.client {
            Some(Library::Java(client)) => client.metadata.topic(topic).queues.len(),
            Some(Library::Rdkafka(client)) => client.known_partitions(topic),
            None => 0,
        }
    }

    /// The partition of every record with this key; `None` if the key alone does not decide.
    pub(crate) fn partition_of_key(&self, key: &[u8], partitions: u32) -> Option<u32> {
        self.settings.partition_of_key(key, partitions)
    }

    /// A metric as the client would report it now.
    #[inline]
    pub fn metric(&self, metric: ProducerMetric, now: SimTime) -> Option<f64> {
        self.live_client()?.java()?.metric(metric, now)
    }

    /// `io-waittime-total`, which Kafka 4.0 removed.
    pub(crate) fn legacy_io_wait(&self, now: SimTime) -> Option<SimSpan> {
        let client = self.live_client()?.java()?;
        (!client.settings.version.at_least(4, 0)).then(|| client.time.outside_callbacks(now))
    }

    /// `bufferpool-wait-ratio` as it would read if all waits ended now.
    pub(crate) fn true_wait_ratio(&self, now: SimTime) -> Option<f64> {
        let client = self.java_client()?;
        let unfinished: u64 = client
            .pool
            .waiters()
            .map(|waiter| now.since(waiter.recorded).as_nanos())
            .sum();
        client.metrics.true_wait_ratio(unfinished, now.as_millis())
    }

    /// A metric of one topic.
    pub(crate) fn topic_metric(
        &self,
        topic: TopicIndex,
        metric: ProducerTopicMetric,
        now: SimTime,
    ) -> Option<f64> {
        self.java_client()?
            .metrics
            .read_topic(topic.index(), metric, now.as_millis())
    }

    /// A metric of one connection.
    pub(crate) fn node_metric(
        &self,
        node: Node,
        metric: ProducerNodeMetric,
        now: SimTime,
    ) -> Option<f64> {
        let client = self.java_client()?;
        let slot = match node {
            Node::Bootstrap(broker) => Connections::bootstrap_slot(broker),
            Node::Broker(broker) => client.connections.slot_of(broker),
        };
        client
            .metrics
            .read_node(slot as usize, metric, now.as_millis())
    }

    /// A value from librdkafka's statistics, as the client would report it.
    pub fn rdkafka_figure(
        &self,
        requests: &Requests,
        figure: RdkafkaFigure,
        now: SimTime,
    ) -> Option<f64> {
        let client = self.live_client()?.rdkafka()?;
        match figure {
            RdkafkaFigure::Client(metric) => Some(client.metric(metric, now)),
            RdkafkaFigure::Broker(broker, metric) => {
                client.broker_metric(requests, (broker, metric), now)
            }
            RdkafkaFigure::Topic(topic, metric) => client.topic_metric(topic, metric, now),
            RdkafkaFigure::Partition(partition, metric) => {
                client.partition_metric(partition, metric)
            }
        }
    }

    /// The partitions that it has sent to, without their leaders.
    pub(crate) fn partition_queues(&self) -> Vec<PartitionQueue> {
        let mut queues = match self.live_client() {
            Some(Library::Java(client)) => client.partition_queues(),
            Some(Library::Rdkafka(client)) => client.partition_queues(),
            None => Vec::new(),
        };
        queues.retain(|queue| queue.records_sent > 0 || queue.len() > 0);
        queues
    }

    /// Visits the partitions with a record from before `time` that is queued or in flight. A
    /// partition can occur several times. Idle partitions cost nothing.
    pub(crate) fn for_each_overdue(&self, time: SimTime, mut visit: impl FnMut(PartitionIndex)) {
        let accumulator = match self.live_client() {
            Some(Library::Java(client)) => &client.accumulator,
            Some(Library::Rdkafka(client)) => return client.for_each_overdue(time, visit),
            None => return,
        };
        accumulator.for_each_group(|first, _| {
            if first.created < time && first.stage != Stage::Free {
                visit(accumulator.queues[first.queue as usize].partition);
            }
        });
    }

    /// Visits the batches that are queued or in flight. A partition can occur several times.
    pub(crate) fn for_each_queued(&self, mut add: impl FnMut(PartitionIndex, Queued)) {
        let client = match &self.client {
            Some(Library::Java(client)) => client,
            Some(Library::Rdkafka(client)) => return client.for_each_queued(add),
            None => return,
        };
        client.accumulator.for_each_group(|first, totals| {
            let partition = client.accumulator.queues[first.queue as usize].partition;
            let queued = Queued {
                batches: totals.batches,
                bytes: totals.written_bytes,
            };
            add(partition, queued);
        });
    }
}

impl Client {
    /// A metric as this client would report it at `now`: a sensor or a gauge.
    pub fn metric(&self, metric: ProducerMetric, now: SimTime) -> Option<f64> {
        use ProducerMetric as M;
        match metric {
            M::RequestsInFlight => Some(self.connections.in_flight() as f64),
            M::MetadataAge => {
                let since = now.as_millis() - self.metadata.last_success_ms?.min(now.as_millis());
                Some(since as f64 / 1000.0)
            }
            M::BufferTotalBytes => Some(self.pool.total_bytes() as f64),
            M::BufferAvailableBytes => Some(self.pool.available_bytes() as f64),
            M::WaitingThreads => Some(self.pool.waiters().len() as f64),
            M::ConnectionCount => {
                let open = |(_, c): &(u16, &super::connections::Connection)| {
                    c.state != ConnectionState::Disconnected
                };
                Some(self.connections.iter().filter(open).count() as f64)
            }
            M::IoWaitRatio => Some(self.time.share_outside_callbacks(now)),
            // KIP-773 added these names.
            M::IoWaitTimeNsTotal | M::IoTimeNsTotal if !self.settings.version.at_least(3, 1) => {
                None
            }
            M::IoWaitTimeNsTotal => Some(self.time.outside_callbacks(now).as_nanos() as f64),
            M::IoRatio | M::IoTimeNsTotal => Some(0.0),
            metric => self.metrics.read(metric, now.as_millis()),
        }
    }

    fn producer_id(&self) -> Option<(i64, i16)> {
        match self.idempotence.state {
            ProducerIdState::Ready { producer_id, epoch } => Some((producer_id, epoch)),
            _ => None,
        }
    }

    fn partition_queues(&self) -> Vec<PartitionQueue> {
        let all = self.accumulator.queues.iter();
        let mut queues: Vec<_> = all
            .map(|it| PartitionQueue::empty(it.partition, it.next_ordinal))
            .collect();
        self.accumulator.for_each_group(|first, totals| {
            let queue = &mut queues[first.queue as usize];
            let batches = u64::from(totals.batches);
            match first.stage {
                Stage::Open => queue.open += batches,
                Stage::Closed => queue.ready += batches,
                Stage::InFlight | Stage::ExpiredInFlight => queue.in_flight += batches,
                Stage::Retrying => queue.retrying += batches,
                Stage::Free => return,
            }
            queue.share += totals.pool_bytes as f64 / self.pool.total_bytes() as f64;
            queue.oldest = queue.oldest.min(first.created);
        });
        queues
    }

    fn buffer(&self, now: SimTime) -> BufferView {
        let mut view = BufferView {
            total_bytes: self.pool.total_bytes(),
            available_bytes: self.pool.available_bytes(),
            waiting_threads: self.pool.waiters().len() as u32,
            ..BufferView::default()
        };
        self.accumulator.for_each_group(|first, totals| {
            let bytes = totals.pool_bytes;
            match first.stage {
                Stage::Open => view.open_bytes += bytes,
                Stage::Closed => view.ready_bytes += bytes,
                Stage::InFlight | Stage::ExpiredInFlight => view.in_flight_bytes += bytes,
                Stage::Retrying => view.retrying_bytes += bytes,
                Stage::Free => return,
            }
            view.written_bytes += totals.written_bytes;
            view.batches += totals.batches;
            view.records += totals.records;
            view.oldest_batch_age = view.oldest_batch_age.max(Some(now.since(first.created)));
        });
        view
    }
}

impl Connections {
    /// Views of the connections that were ever attempted.
    fn views(&self, network: &Network, now: SimTime) -> Vec<ConnectionView> {
        self.iter()
            .filter(|(_, connection)| connection.generation > 0)
            .map(|(slot, connection)| ConnectionView {
                node: self.node_of(slot),
                state: connection.state,
                in_flight: connection.in_flight.len() as u32,
                is_throttled: connection.is_throttled(now),
                link: network.state(network.client(self.me, self.broker_of(slot))),
            })
            .collect()
    }
}

/// librdkafka's bootstrap slots hold its connections to transaction coordinators. One of them is
/// shown only if its broker has no other connection.
fn one_per_broker(mut views: Vec<ConnectionView>) -> Vec<ConnectionView> {
    while let Some(Node::Bootstrap(broker)) = views.first().map(|it| it.node) {
        let mut coordinator = views.remove(0);
        coordinator.node = Node::Broker(broker);
        if views.iter().all(|it| it.node != coordinator.node) {
            views.push(coordinator);
        }
    }
    views
}

impl Application {
    fn threads_at(&self, now: SimTime) -> Vec<ThreadView> {
        self.threads
            .iter()
            .map(|thread| self.thread_at(thread, now))
            .collect()
    }

    fn thread_at(&self, thread: &Thread, now: SimTime) -> ThreadView {
        let state = match thread.waiting {
            Waiting::Working | Waiting::NewClient => ThreadState::Working,
            Waiting::Blocked { on, since, .. } => ThreadState::Blocked { on, since },
            Waiting::Pausing => ThreadState::Pausing {
                until: thread.next_at,
            },
            Waiting::Done => ThreadState::Done,
        };
        let load = thread.load.map(|at| &self.loads[at]);
        let outside = load
            .filter(|load| load.config.pacing == Pacing::Open && state != ThreadState::Done)
            .map_or(0, |load| {
                let interval = (load.pace.step(now).interval >> 32).max(1);
                let late = u128::from(now.since(thread.arrives_at).as_nanos());
                if now < thread.arrives_at {
                    0
                } else {
                    (late / interval) as u64 + 1
                }
            });
        ThreadView {
            state,
            outside,
            spilled: thread.backlog.len() as u64,
        }
    }
}

#[cfg(test)]
pub(super) mod tests;

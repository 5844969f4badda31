//! Read-only queries of the simulation's infrastructure, for diagnoses and monitoring: sockets,
//! hosts, threads, disks, heaps and logins.

use crate::compact::SortedSet;
use crate::kafka::acl::Authorizer;
use crate::kafka::quota::QuotaSensor;
use crate::kafka::transport::Mechanism;
use crate::sim::command::operation::{Address, AddressFault, Credential, Validity};
use crate::sim::config::host::ClientIndex;
use crate::sim::config::{Config, Peer};
use crate::sim::fact::symptom::{Logins, Seen, SymptomKind};
use crate::sim::ids::{BrokerIndex, PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::runtime::access::Access;
use crate::sim::runtime::network::Direction;
use crate::sim::simulation::Simulation;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::Abort;

pub(crate) use super::operations::NO_AUTHORIZER;

/// The mount point of a broker's volume.
pub(crate) const MOUNT_POINT: &str = "/var/lib/kafka";
/// A broker's `log.dirs` is this and its id.
pub(crate) const LOG_DIR: &str = "/var/lib/kafka/kafka-logs-";
/// Kafka's default log directory, which stored scripts name.
const DEFAULT_LOG_DIR: &str = "/tmp/kafka-logs-";

/// The rest of a path in a broker's log directory, beginning with the broker's id.
pub(crate) fn in_log_dir(path: &str) -> Option<&str> {
    path.strip_prefix(LOG_DIR)
        .or_else(|| path.strip_prefix(DEFAULT_LOG_DIR))
}

/// Shares of recent time, from 0 to about 1.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ThreadShares {
    pub(crate) callbacks: f64,
    /// Per thread that compresses.
    pub(crate) compression: f64,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Handlers {
    pub(crate) threads: u32,
    pub(crate) queue_size: usize,
    /// How long a request that arrived last waits for a handler.
    pub(crate) queue_time: SimSpan,
    /// Idle time per handler since the start of the run, in seconds.
    pub(crate) idle_seconds: f64,
}

/// [`Simulation::check_credential`] before there is a simulation.
pub(crate) fn check_credential(config: &Config, credential: &Credential) -> Result<(), String> {
    Access::new(config).check(credential)
}

impl Simulation {
    /// The latest symptom of one kind and client, or of the brokers themselves, by broker.
    pub(crate) fn symptoms(
        &self,
        kind: SymptomKind,
        client: Option<ClientIndex>,
    ) -> impl Iterator<Item = &Seen> {
        self.outbox.symptoms.of(kind, client)
    }

    /// The number of brokers that a rolling restart has yet to stop.
    pub(crate) fn brokers_to_roll(&self) -> usize {
        self.cluster.brokers_to_roll()
    }

    /// An estimate of the time until a rolling restart is complete; zero without one.
    pub(crate) fn roll_time_left(&self) -> SimSpan {
        self.cluster.roll_time_left(self.now())
    }

    pub(crate) fn is_rolling(&self) -> bool {
        self.cluster.is_rolling()
    }

    /// Whether the broker leads a partition of the topic.
    pub(crate) fn leads_in(&self, broker: BrokerIndex, topic: TopicIndex) -> bool {
        let image = self.cluster.controller().image();
        let mut partitions = image.topic(topic).partitions.iter();
        partitions.any(|&it| image.partition(it).leader == Some(broker))
    }

    /// The time from `at` to the broker's next heartbeat, at the phase of its last one.
    pub(crate) fn until_heartbeat(&self, broker: BrokerIndex, at: SimTime) -> SimSpan {
        let settings = &self.config.brokers[broker.index()].settings.controller;
        let interval = SimSpan::from_millis(settings.broker_heartbeat_interval_ms.max(1));
        let last = self.cluster.controller().last_heartbeat(broker);
        let [last, at] = [last, at].map(|it| it.as_nanos() % interval.as_nanos());
        SimSpan::from_nanos((last + interval.as_nanos() - at) % interval.as_nanos())
    }

    /// The times at which a rolling restart stopped a broker.
    pub(crate) fn rolled_at(&self, broker: BrokerIndex) -> impl Iterator<Item = SimTime> {
        self.cluster.rolled_at(broker)
    }

    /// Whether `responses swallow` has hit a producer's connection to a broker.
    pub(crate) fn swallows(&self, broker: BrokerIndex, producer: ProducerIndex) -> bool {
        self.cluster.swallows(broker, producer)
    }

    /// Produce requests that a broker has handled, including those with `acks=0`.
    pub(crate) fn produce_requests_handled(&self, broker: BrokerIndex) -> u64 {
        let broker = self.cluster.broker(broker);
        broker.produce_responses() + broker.requests_without_response
    }

    pub(crate) fn transaction_timeouts(&self, transactional_id: &str) -> u64 {
        self.cluster.transaction_timeouts(transactional_id)
    }

    pub(crate) fn last_abort(&self, transactional_id: &str) -> Option<Abort> {
        self.cluster.last_abort(transactional_id)
    }

    /// When an id expired and after how long, unless a producer has initialized it since.
    pub(crate) fn id_expiry(&self, transactional_id: &str) -> Option<(SimTime, SimSpan)> {
        self.cluster.id_expiry(transactional_id)
    }

    /// The partition of `__transaction_state` that holds a known id.
    pub(crate) fn state_partition(&self, transactional_id: &str) -> Option<PartitionIndex> {
        self.cluster.state_partition(transactional_id)
    }

    pub(crate) fn authorizer(&self) -> Option<&Authorizer> {
        self.access.authorizer.as_ref()
    }

    /// Fails if no client depends on this credential.
    pub(crate) fn check_credential(&self, credential: &Credential) -> Result<(), String> {
        self.access.check(credential)
    }

    pub(crate) fn has_login(&self, principal: &str, mechanism: Mechanism) -> bool {
        self.access.has_login(principal, mechanism)
    }

    /// The principal of a client that has started.
    pub(crate) fn principal_of(&self, client: ClientIndex) -> Option<&str> {
        self.access.known_principal(client).map(|it| &**it)
    }

    /// The principals whose password or certificate has expired.
    pub(crate) fn expired_principals(&self) -> SortedSet<&str> {
        self.access.expired_principals().collect()
    }

    /// When one of these credentials last expired or was renewed.
    pub(crate) fn credential_change(&self, of: &[Credential]) -> Option<(Validity, SimTime)> {
        self.access.last_change(of)
    }

    /// The fault, if any, that a client's new connection to an address would meet.
    pub(crate) fn address_fault(&self, client: Peer, address: Address) -> Option<AddressFault> {
        self.access.address_fault(client, address)
    }

    /// The round-trip time and the loss, in parts per million, of the link between two hosts.
    pub(crate) fn link_quality(&self, a: Peer, b: Peer) -> Option<(SimSpan, u32)> {
        let link = *self.network.between(a, b).first()?;
        let round_trip = self.network.latency(link).times(2);
        Some((round_trip, self.network.loss_ppm(link)))
    }

    /// The bytes per second that a link carries in each direction, if it has a limit.
    pub(crate) fn link_bandwidth(&self, a: Peer, b: Peer) -> Option<u64> {
        self.network.bandwidth(*self.network.between(a, b).first()?)
    }

    /// Whether a producer's requests to a broker wait for the bandwidth of their link.
    pub(crate) fn has_link_backlog(&self, producer: ProducerIndex, broker: BrokerIndex) -> bool {
        let link = self.network.client(producer, broker);
        self.network.is_saturated(link, self.now)
    }

    /// The shortest idle timeout of a middlebox on a host's links.
    pub(crate) fn idle_timeout(&self, host: Peer) -> Option<SimSpan> {
        self.network.idle_timeout(host)
    }

    /// A running broker's sensor for the quota that applies to a producer.
    pub(crate) fn quota_sensor(&self, ends: (BrokerIndex, ProducerIndex)) -> Option<&QuotaSensor> {
        self.meters(ends.0)?;
        Some(self.cluster.quota_sensor(ends, &self.access)?.1)
    }

    /// The first producer of each quota that a broker measures.
    pub(crate) fn quota_holders(&self, broker: BrokerIndex) -> Vec<ProducerIndex> {
        let mut seen = SortedSet::new();
        let is_first = |producer: &ProducerIndex| {
            let sensor = self.cluster.quota_sensor((broker, *producer), &self.access);
            sensor.is_some_and(|(key, _)| seen.insert(key))
        };
        self.config.producer_indices().filter(is_first).collect()
    }

    /// The time that a Java client before 4.0 reports as `io-waittime-total`.
    pub(crate) fn legacy_io_wait(&self, producer: ProducerIndex) -> Option<SimSpan> {
        self.producers[producer.index()].legacy_io_wait(self.now)
    }

    pub(crate) fn logins(&self, producer: ProducerIndex) -> Logins {
        self.producers[producer.index()].logins()
    }

    /// Whether a Java producer waits for a producer id that it will never request again.
    pub(crate) fn has_lost_producer_id_request(&self, producer: ProducerIndex) -> bool {
        self.producers[producer.index()].has_lost_producer_id_request()
    }

    /// Whether a producer's client will never send a record again, so that it needs a restart.
    pub(crate) fn is_client_unusable(&self, producer: ProducerIndex) -> bool {
        self.producers[producer.index()].is_client_unusable()
    }

    pub(crate) fn has_failed_to_construct(&self, producer: ProducerIndex) -> bool {
        self.producers[producer.index()].has_failed_to_construct()
    }

    /// Whether the process is down because of `on-failed = "exit"`.
    pub(crate) fn has_exited_on_failure(&self, producer: ProducerIndex) -> bool {
        self.producers[producer.index()].has_exited_on_failure()
    }

    pub(crate) fn thread_shares(&self, producer: ProducerIndex) -> ThreadShares {
        let (callbacks, compression) = self.producers[producer.index()].thread_shares(self.now);
        ThreadShares {
            callbacks,
            compression,
        }
    }

    /// The share of recent time in which the sender of records waited for the TCP window: a
    /// producer towards a broker, or a broker towards a consumer.
    pub(crate) fn window_closed_share(&self, client: ClientIndex, broker: BrokerIndex) -> f64 {
        let (link, direction) = match client {
            ClientIndex::Producer(it) => (self.network.client(it, broker), Direction::Forward),
            ClientIndex::Consumer(it) => (self.network.consumer(it, broker), Direction::Reverse),
        };
        self.network.window_closed_share(link, direction, self.now)
    }

    /// The share of recent time in which a leader waited for the TCP window towards a follower.
    pub(crate) fn replication_window_closed_share(
        &self,
        leader: BrokerIndex,
        follower: BrokerIndex,
    ) -> f64 {
        let link = self.network.replica(leader, follower);
        self.network
            .window_closed_share(link, Direction::between(leader, follower), self.now)
    }

    /// The share of `host-bandwidth` in use; 0 without a limit.
    pub(crate) fn client_utilization(&self, client: ClientIndex) -> f64 {
        self.network.client_utilization(client, self.now)
    }

    pub(crate) fn broker_utilization(&self, broker: BrokerIndex) -> f64 {
        self.network.broker_utilization(broker, self.now)
    }

    pub(crate) fn handlers(&self, index: BrokerIndex) -> Handlers {
        let broker = self.cluster.broker(index);
        Handlers {
            threads: broker.handler_threads(),
            queue_size: broker.request_queue_size(self.now),
            queue_time: broker.request_queue_time(self.now),
            idle_seconds: self.now.as_seconds() - broker.handlers_busy(self.now).as_seconds(),
        }
    }

    pub(crate) fn disk_used(&self, broker: BrokerIndex) -> u64 {
        self.cluster.disk_used(broker)
    }

    /// The size of the file that `disk full` has left; 0 on a disk without a size.
    pub(crate) fn disk_filler(&self, broker: BrokerIndex) -> Option<u64> {
        self.cluster.disk_filler(broker)
    }

    /// Bytes used by Kafka's data and the `disk full` file.
    pub(crate) fn volume_used(&self, broker: BrokerIndex) -> u64 {
        self.disk_used(broker) + self.disk_filler(broker).unwrap_or(0)
    }

    pub(crate) fn disk_busy_time(&self, broker: BrokerIndex) -> SimSpan {
        self.cluster.disk_busy_time(broker, self.now)
    }

    /// Bytes that a broker has written in this run.
    pub(crate) fn disk_written(&self, broker: BrokerIndex) -> u64 {
        self.cluster.broker(broker).bytes_appended()
    }

    /// The most bytes per second that a broker's disk writes, if there is a limit.
    pub(crate) fn disk_rate(&self, broker: BrokerIndex) -> Option<u64> {
        self.cluster.broker(broker).disk_rate()
    }

    /// The bytes of each replica on a broker's disk, whether or not the broker runs.
    pub(crate) fn replica_sizes(
        &self,
        broker: BrokerIndex,
    ) -> impl Iterator<Item = (crate::sim::ids::PartitionIndex, u64)> {
        let replicas = self.cluster.replicas_of(broker).iter();
        replicas
            .filter(|it| self.find_partition(it.name()).is_some())
            .map(move |&it| (it, self.cluster.partition(it).replica_bytes(broker)))
    }

    pub(crate) fn disk_size(&self, broker: BrokerIndex) -> Option<u64> {
        self.cluster.broker(broker).disk_size()
    }

    /// The share of `disk-size` in use.
    pub(crate) fn disk_share(&self, broker: BrokerIndex) -> Option<f64> {
        let size = self.disk_size(broker)?;
        Some(self.disk_used(broker) as f64 / size as f64)
    }

    pub(crate) fn is_disk_full(&self, broker: BrokerIndex) -> bool {
        self.cluster.broker(broker).is_full()
    }

    pub(crate) fn producer_id_count(&self, broker: BrokerIndex) -> u64 {
        self.cluster.producer_id_count(broker)
    }

    /// The bytes of live data, and `heap-size`.
    pub(crate) fn heap_bytes(&self, broker: BrokerIndex) -> Option<(u64, u64)> {
        self.cluster.heap_bytes(broker)
    }

    /// Live data as a share of `heap-size`.
    pub(crate) fn heap_share(&self, broker: BrokerIndex) -> Option<f64> {
        self.cluster.heap_share(broker)
    }

    /// Clients that a producer has created so far.
    pub(crate) fn clients_created(&self, producer: ProducerIndex) -> u64 {
        self.producers[producer.index()].clients_created()
    }
}

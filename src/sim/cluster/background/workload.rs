//! The traffic model of a background producer service: estimates one load's record rate, partition
//! shares and batch sizes from its client configuration.

use std::sync::Arc;

use crate::kafka::backoff::ExponentialBackoff;
use crate::kafka::compression::{Codec, Curve, Writer};
use crate::kafka::settings::{Acks, CompressionType, StoredCompression};
use crate::kafka::size::BATCH_OVERHEAD;
use crate::sim::cluster::broker::bulk::Batching;
use crate::sim::config::focus::Service;
use crate::sim::config::{ClientConfig, Config, LinkConfig, LoadConfig, Rate};
use crate::sim::ids::{ProducerIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::workload::{Pace, payload};

/// About this many small requests fill a TCP window, whatever the client allows.
const ON_LINK_MAX: u32 = 100;
/// Each retry is a visit, so this bounds the cost of a partition that refuses its bulks.
const RETRY_BACKOFF_MIN_MS: u64 = 100;

#[derive(Debug)]
pub(super) struct Workload {
    /// The producer whose links, identity and quota represent all instances.
    pub(super) producer: ProducerIndex,
    pub(super) topic: TopicIndex,
    pub(super) instances: f64,
    pub(super) client: ClientConfig,
    pub(super) acks: Acks,
    /// The codec stored in the log, which also determines the size on the network.
    pub(super) codec: CompressionType,
    /// The mean size of a record in a batch, before compression.
    pub(super) record_bytes: f64,
    /// The buffer capacity of all instances together, in records.
    pub(super) capacity: f64,
    pub(super) records_max: f64,
    pub(super) request_timeout: SimSpan,
    pub(super) peak_bytes_per_second: f64,
    load: LoadConfig,
    start: SimTime,
    pace: Pace,
    batch_records_max: f64,
    /// The socket's send buffer size, in bytes.
    send_window: u32,
    curve: Option<Arc<Curve>>,
}

/// The rates and network path of one partition's share of the load.
#[derive(Clone, Copy, Debug)]
pub(super) struct Route {
    /// Records per second of all instances.
    pub(super) rate: f64,
    /// Records per second that one instance adds to the partition's batch while that is open.
    pub(super) batch_rate: f64,
    /// The partition's share of a connection to its leader.
    pub(super) connection_share: f64,
    pub(super) link: LinkConfig,
    /// The leader's receive buffer size, in bytes.
    pub(super) receive_window: u32,
    /// The time a request spends at the leader.
    pub(super) at_broker: SimSpan,
    /// The interval that one bulk covers.
    pub(super) period: SimSpan,
}

impl Workload {
    pub(super) fn of(service: &Service, config: &Config) -> impl Iterator<Item = Self> {
        let producer = &config.producers[service.first().index()];
        let transport = producer.client.transport();
        producer.loads.iter().map(move |load| {
            let instances = service.producers.len() as f64;
            let client = &producer.client;
            let (value_bytes, record_bytes) = load.mean_sizes();
            let (batch_records, buffer_records, request_timeout_ms) = match client {
                ClientConfig::Java(it) => (
                    f64::from(it.batch_size) / record_bytes,
                    it.buffer_memory as f64 / record_bytes,
                    it.request_timeout_ms,
                ),
                ClientConfig::Rdkafka(it) => (
                    f64::from(it.batch_messages_max)
                        .min(f64::from(it.batch_size_bytes) / record_bytes),
                    (it.queue.value_bytes_max as f64 / value_bytes.max(1.0))
                        .min(it.queue.messages_max.map_or(f64::INFINITY, f64::from)),
                    it.request_timeout_ms,
                ),
            };
            let codec = stored_codec(client, load.topic, config);
            let is_compressed = codec.compression.codec != CompressionType::None;
            let curve = || payload::curve(config, service.first(), load.topic, codec);
            let peak = match &load.rate {
                Rate::Steps(steps) => steps.iter().map(|it| it.micro_records_per_second).max(),
                Rate::Max => None,
            };
            Self {
                producer: service.first(),
                topic: load.topic,
                instances,
                client: client.clone(),
                acks: client.acks().unwrap_or(Acks::All),
                codec: codec.compression.codec,
                record_bytes,
                capacity: instances * buffer_records.max(1.0) / producer.loads.len() as f64,
                records_max: load
                    .records_max
                    .map_or(f64::INFINITY, |it| it as f64 * instances),
                request_timeout: SimSpan::from_millis(request_timeout_ms),
                peak_bytes_per_second: peak.unwrap_or(0) as f64 / 1e6 * instances * record_bytes,
                load: load.clone(),
                start: producer.start,
                pace: Pace::new(&load.rate, 1),
                batch_records_max: batch_records.floor().max(1.0),
                send_window: transport.buffers.send_window,
                curve: is_compressed.then(curve).flatten(),
            }
        })
    }

    /// Records per second of one instance.
    pub(super) fn rate(&self, now: SimTime) -> f64 {
        if now < self.start {
            return 0.0;
        }
        self.pace.micro_rate(now) as f64 / 1e6
    }

    pub(super) fn shares(&self, partitions: usize) -> (Vec<f64>, bool) {
        self.load.shares(&self.client, partitions)
    }

    /// The requests that a connection completes in the route's period, but at least one. The broker
    /// handles them one at a time, and the others travel meanwhile.
    fn round_trips(&self, route: Route) -> f64 {
        let whole = (route.link.latency.times(2) + route.at_broker).as_seconds();
        let on_link = f64::from(self.client.max_in_flight().clamp(1, ON_LINK_MAX));
        let each = route.at_broker.as_seconds().max(whole / on_link);
        (route.period.as_seconds() / each).max(1.0)
    }

    /// How many of a partition's `waiting` records reach the broker in the route's period. Those
    /// that are `unsent` leave in full batches.
    pub(super) fn allowance(&self, (waiting, unsent): (f64, f64), route: Route) -> f64 {
        // A librdkafka request carries one partition, so the partitions take turns.
        let share = self.client.java().map_or(route.connection_share, |_| 1.0);
        let full = self.instances * self.batch_records_max * share;
        // Requests grow only once all others wait in the socket, each with one turn's records.
        let least = self.instances * route.connection_share * self.per_request(route);
        let turn = (route.rate * route.at_broker.as_seconds()).min(full);
        let buffers = f64::from(self.send_window) + f64::from(route.receive_window);
        let in_socket = (turn * f64::from(self.client.max_in_flight().saturating_sub(1)))
            .min(self.instances * route.connection_share * buffers / self.record_bytes);
        let round_trips = self.round_trips(route);
        let on_link = route.link.bandwidth.map_or(f64::INFINITY, |it| {
            let all = it as f64 * self.instances * route.connection_share;
            all * route.period.as_seconds() / self.record_bytes
        });
        let offered = (waiting - in_socket).max(unsent + least * round_trips);
        offered.min(full * round_trips).min(on_link)
    }

    /// The records of a batch that is sent after `linger.ms`.
    fn per_linger(&self, rate: f64) -> f64 {
        1.0 + rate * self.client.linger().as_seconds()
    }

    /// The records of a request. A Java request carries batches for all partitions on a broker.
    fn per_request(&self, route: Route) -> f64 {
        let share = self.client.java().map_or(1.0, |_| route.connection_share);
        self.per_linger(route.batch_rate / share)
    }

    /// The records of each retry. The Java client repeats its first batch, which has the records
    /// that were `unsent` before the first attempt, and librdkafka builds a full one.
    pub(super) fn retried(&self, unsent: f64) -> f64 {
        let full = self.instances * self.batch_records_max;
        self.client
            .java()
            .map_or(full, |_| unsent.clamp(self.instances, full))
    }

    /// The mean wait before a retry, after so many earlier `refusals`.
    pub(super) fn retry_backoff(&self, refusals: u32) -> SimSpan {
        let backoff = match &self.client {
            ClientConfig::Java(it) => it.retry_backoff,
            ClientConfig::Rdkafka(it) => {
                ExponentialBackoff::new(it.retry_backoff_ms, it.retry_backoff_max_ms)
            }
        };
        let millis = backoff.backoff_ms(refusals, u32::MAX / 2);
        SimSpan::from_millis(millis.max(RETRY_BACKOFF_MIN_MS))
    }

    /// Estimates a bulk's batches: new records by linger, and a backlog in full batches.
    pub(super) fn batching(&self, records: f64, route: Route) -> Batching {
        let fresh = records.min((route.rate * route.period.as_seconds()).ceil());
        let backlog = records - fresh;
        let round_trips = self.round_trips(route);
        let batches = (fresh / self.per_linger(route.batch_rate)).min(self.instances * round_trips);
        let batches =
            (batches + backlog / self.batch_records_max).max(records / self.batch_records_max);
        let per_request = self.per_request(route) / self.per_linger(route.batch_rate);
        let plain = records / batches * self.record_bytes;
        let stored = self
            .curve
            .as_ref()
            .map_or(plain, |it| it.compressed(plain as u32).into());
        Batching {
            batches,
            requests: (batches / per_request)
                .min(self.instances * route.connection_share * round_trips),
            bytes: batches * (stored + f64::from(BATCH_OVERHEAD)),
        }
    }
}

fn stored_codec(client: &ClientConfig, topic: TopicIndex, config: &Config) -> Codec {
    let existing = config.topics[topic.index()].existing.as_ref();
    match existing.map(|it| it.settings.compression) {
        Some(StoredCompression::With(compression))
            if compression.codec != client.codec().compression.codec =>
        {
            Codec {
                compression,
                writer: Writer::Java,
            }
        }
        _ => client.codec(),
    }
}

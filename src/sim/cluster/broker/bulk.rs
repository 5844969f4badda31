//! Broker handling of bulks, the aggregated requests of background clients. A bulk waits in the
//! same queues as a request, and takes the time of all the requests that it represents.

use super::Space;
use crate::kafka::settings::{Acks, CompressionType};
use crate::sim::cluster::Cluster;
use crate::sim::cluster::background::TICK;
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicIndex};
use crate::sim::log::batches::{LogBatch, Stamp};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::network::{Direction, Side};
use crate::sim::runtime::speedup::Speedup;
use crate::sim::time::{SimSpan, SimTime};

/// A larger bulk is stored as several batches, so that fetch limits and segments still apply.
const STORED_BYTES_MAX: u64 = 1 << 20;

/// The batches, requests and bytes in which a bulk's records travel to the leader.
#[derive(Clone, Copy, Debug)]
pub(in crate::sim::cluster) struct Batching {
    pub(in crate::sim::cluster) batches: f64,
    pub(in crate::sim::cluster) requests: f64,
    pub(in crate::sim::cluster) bytes: f64,
}

/// The Produce requests of one service for one partition, since the last bulk.
#[derive(Clone, Copy, Debug)]
pub(in crate::sim::cluster) struct Bulk {
    pub(in crate::sim::cluster) broker: BrokerIndex,
    incarnation: u32,
    pub(in crate::sim::cluster) records: u64,
    bytes: u64,
    batches: u32,
    requests: u32,
    pub(in crate::sim::cluster) sent: SimTime,
    /// The time at which its disk write completes.
    pub(in crate::sim::cluster) done: SimTime,
    /// How long each of its requests waits for a handler, and then for the disk.
    waits: (SimSpan, SimSpan),
}

impl Bulk {
    pub(in crate::sim::cluster) fn speed_up(&mut self, speedup: &Speedup) {
        let (queue_time, local_time) = self.waits;
        let dequeued = speedup.apply(self.sent + queue_time);
        let handled = speedup.apply(self.sent + queue_time + local_time);
        self.waits = (dequeued.since(self.sent), handled.since(dequeued));
        self.done = speedup.apply(self.done);
    }
}

impl Cluster {
    /// How long a Produce request that arrives now takes until it is appended.
    pub(in crate::sim::cluster) fn produce_delay(
        &self,
        ctx: &Context<'_>,
        at: BrokerIndex,
    ) -> SimSpan {
        let broker = &self.brokers[at.index()];
        let queues = broker
            .request_queue_time(ctx.now)
            .max(broker.disk_backlog(ctx.now))
            .max(ctx.network.host_backlog((at, Side::Ingress), ctx.now));
        queues + broker.time_of_a_request()
    }

    /// How long the slowest follower in the ISR takes to confirm an append, at the present queues.
    pub(in crate::sim::cluster) fn follower_delay(
        &self,
        ctx: &Context<'_>,
        at: BrokerIndex,
        index: PartitionIndex,
    ) -> SimSpan {
        let followers = self.partitions[index.index()]
            .isr
            .iter()
            .filter(|it| **it != at);
        let delays = followers.map(|&it| self.fetch_delay(ctx, it, at));
        delays.max().unwrap_or_default()
    }

    /// An acknowledgement releases a connection's next request just after the follower's fetch was
    /// answered. If the fetcher is busy, that request therefore waits for two of its round trips.
    fn fetch_delay(&self, ctx: &Context<'_>, follower: BrokerIndex, at: BrokerIndex) -> SimSpan {
        let network = &*ctx.network;
        let now = ctx.now;
        let socket = network.fetcher_socket(self.fetcher(follower, at));
        let latency = network.latency(socket.link);
        let one_way = |from, to| {
            network.host_backlog((from, Side::Egress), now)
                + latency
                + network.host_backlog((to, Side::Ingress), now)
        };
        let disk = self.brokers[follower.index()].disk_backlog(now);
        let next = one_way(at, follower) + disk + one_way(follower, at);
        let fetcher = &self.fetchers[self.fetcher_index(follower, at)];
        fetcher.in_flight_for(now).map_or(next, |elapsed| {
            let left = network.backlog(socket, Direction::between(at, follower), now) + latency;
            next.max(elapsed + left).times(2)
        })
    }

    /// Passes a bulk through the network interface, the handlers and the disk.
    pub(in crate::sim::cluster) fn queue_bulk(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        records: u64,
        Batching {
            batches,
            requests,
            bytes,
        }: Batching,
    ) -> Bulk {
        let now = ctx.now;
        let bytes = bytes.round() as u64;
        let received = ctx.network.pass_bulk((at, Side::Ingress), now, bytes);
        let written = bytes * u64::from(self.reserve_space(ctx, at, bytes));
        let broker = &mut self.brokers[at.index()];
        let service = broker.time_of_a_request();
        let mut waits = None;
        let threads = broker.handler_threads();
        let work = (requests, service, TICK);
        let handled = broker.handlers.serve_many(now, threads, work, |start| {
            let ready = start + service;
            waits = Some((
                start.since(now),
                ready.max(broker.disk.free_at).since(start),
            ));
            broker.disk.write(now, ready, written)
        });
        let waits = waits.unwrap_or_default();
        let requests = requests.round().max(1.0) as u32;

        Bulk {
            broker: at,
            incarnation: broker.incarnation,
            records,
            bytes,
            batches: batches.round().max(1.0) as u32,
            requests,
            sent: now,
            done: handled.max(received),
            waits,
        }
    }

    /// Appends a bulk. Returns the offset after it, or `None` if the broker rejects it.
    pub(in crate::sim::cluster) fn append_bulk(
        &mut self,
        ctx: &mut Context<'_>,
        index: PartitionIndex,
        bulk: &Bulk,
        (acks, codec): (Acks, CompressionType),
    ) -> Option<u64> {
        let broker = &mut self.brokers[bulk.broker.index()];
        let partition = &mut self.partitions[index.index()];
        if broker.incarnation != bulk.incarnation
            || !broker.is_serving()
            || broker.disk.space == Space::Full
            || !partition.is_led_by(bulk.broker)
        {
            return None;
        }
        let (queue_time, local_time) = bulk.waits;
        broker
            .meters
            .queue_time
            .record_many(queue_time, bulk.requests);
        broker
            .meters
            .local_time
            .record_many(local_time, bulk.requests);
        let traffic = broker.meters.traffic_mut(partition.topic);
        traffic.produce_requests += u64::from(bulk.batches);
        if acks == Acks::All && !partition.has_enough_in_sync(bulk.broker) {
            traffic.failed_produce_requests += u64::from(bulk.batches);
            return None;
        }
        let mut records = bulk.records;
        let mut bytes = bulk.bytes;
        for left in (1..=bytes.div_ceil(STORED_BYTES_MAX).min(records)).rev() {
            let batch = LogBatch {
                records: (records / left) as u32,
                codec,
                ..LogBatch::of_broker((bytes / left) as u32, Stamp::NONE)
            };
            partition.extend_log(batch, ctx.now);
            records = records - records / left;
            bytes = bytes - bytes / left;
        }
        traffic.messages_in += bulk.records;
        traffic.bytes_in += bulk.bytes;
        let end = partition.log.end_offset();
        if partition.advance_high_watermark() {
            self.check_purgatory(ctx, index);
        }
        self.mark_dirty(index, bulk.broker);
        self.has_new_bulks |= 1 << bulk.broker.0;
        Some(end)
    }

    /// Updates the request metrics for a bulk that waited `replication` for its followers.
    pub(in crate::sim::cluster) fn complete_bulk(&mut self, bulk: &Bulk, replication: SimSpan) {
        let broker = &mut self.brokers[bulk.broker.index()];
        let total = bulk.waits.0 + bulk.waits.1 + replication;
        broker.produce_requests += u64::from(bulk.requests);
        broker
            .meters
            .remote_time
            .record_many(replication, bulk.requests);
        broker.meters.total_time.record_many(total, bulk.requests);
    }

    /// Sends a bulk to consumers, and returns the time it leaves the broker. During `period`, each
    /// of the `connections` fetches once per round trip, with at most one fetch per record.
    pub(in crate::sim::cluster) fn send_bulk(
        &mut self,
        ctx: &mut Context<'_>,
        (at, topic): (BrokerIndex, TopicIndex),
        bytes: u64,
        (connections, records, period): (f64, f64, SimSpan),
    ) -> SimTime {
        let broker = &mut self.brokers[at.index()];
        broker.meters.consumed(topic, bytes);
        let sent = ctx.network.pass_bulk((at, Side::Egress), ctx.now, bytes);
        // A fetch occupies a handler only while the broker is slowed down.
        if broker.slowed_by == SimSpan::ZERO {
            return sent;
        }
        let round_trip = broker.request_queue_time(ctx.now) + broker.slowed_by;
        let round_trips = (period.as_seconds() / round_trip.as_seconds()).max(1.0);
        let work = (
            (connections * round_trips).min(records),
            broker.slowed_by,
            TICK,
        );
        let threads = broker.handler_threads();
        sent.max(
            broker
                .handlers
                .serve_many(ctx.now, threads, work, |start| start),
        )
    }
}

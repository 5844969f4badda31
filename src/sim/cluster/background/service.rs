//! One load of a background producer service, approximated as a flow: a shared buffer, and one bulk
//! (aggregated Produce requests) in flight per partition.
//!
//! A broker handles one request of a connection at a time. A partition therefore gets at most one
//! request's worth per round trip, and nothing while its connection waits for a response.

use std::sync::Arc;

use super::queue::{Queue, Stage};
use super::workload::{Route, Workload};
use super::{Cadence, TICK};
use crate::kafka::acl::{AclOperation, ResourceType};
use crate::kafka::settings::Acks;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::broker::Process;
use crate::sim::cluster::broker::bulk::Bulk;
use crate::sim::config::Config;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::LinkState;
use crate::sim::ids::{BrokerIndex, PartitionIndex, ProducerIndex};
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};

#[derive(Clone, Debug)]
pub(super) struct ServiceFlow {
    workload: Arc<Workload>,
    cadence: Cadence,
    /// By partition number.
    queues: Vec<Queue>,
    /// By broker.
    connections: Vec<Connection>,
    /// Records that the buffers have accepted so far.
    accepted: f64,
    appended: u64,
    /// Unkeyed records that were repartitioned because their partition was offline.
    diverted: f64,
    /// Whole records that the queues held back at their last visits.
    backlog: u64,
    is_keyed: bool,
    is_authorized: bool,
}

/// The connections of all instances to one broker.
#[derive(Clone, Copy, Debug, Default)]
struct Connection {
    /// The broker incarnation that accepted the connections.
    incarnation: u32,
    /// How many of the flow's partitions the broker leads, counted once a second.
    partitions: u32,
    /// The number of a partition whose bulk was still unacknowledged at its last visit.
    blocked_by: Option<u32>,
    throttled_until: SimTime,
    /// The next TCP retransmission after the link was last seen cut. Nothing passes before then.
    stalled_until: SimTime,
}

impl ServiceFlow {
    pub(super) fn new(workload: Workload, cadence: Cadence, config: &Config) -> Self {
        Self {
            workload: Arc::new(workload),
            cadence,
            queues: Vec::new(),
            connections: vec![Connection::default(); config.brokers.len()],
            accepted: 0.0,
            appended: 0,
            diverted: 0.0,
            backlog: 0,
            is_keyed: false,
            is_authorized: true,
        }
    }

    /// Rechecks the ACLs, and tracks topic creation, deletion and added partitions.
    pub(super) fn follow_metadata(&mut self, cluster: &mut Cluster, ctx: &mut Context<'_>) {
        let topic = self.workload.topic;
        let client = self.client();
        let resource = (ResourceType::Topic, &*ctx.config.topics[topic.index()].name);
        self.is_authorized = ctx.access.allows(client, AclOperation::Write, resource);
        if self.queues.is_empty() && self.workload.rate(ctx.now) > 0.0 {
            cluster.auto_create(ctx, &[topic]);
        }
        let partitions = Arc::clone(&cluster.controller.image().topic(topic).partitions);
        if partitions.len() == self.queues.len() {
            return;
        }
        if partitions.len() < self.queues.len() {
            self.queues.clear();
            self.backlog = 0;
        }
        for &partition in &partitions[self.queues.len()..] {
            if self.workload.client.is_idempotent() {
                cluster.partitions[partition.index()].background_ids +=
                    self.workload.instances as u32;
            }
            let seen = self.accepted + self.diverted;
            self.queues.push(Queue::new(partition, seen, ctx.now));
        }
        let (shares, is_keyed) = self.workload.shares(self.queues.len());
        self.is_keyed = is_keyed;
        for (queue, share) in self.queues.iter_mut().zip(shares) {
            queue.share = share;
        }
    }

    /// Counts the partitions that share each connection. Those without records take no share.
    pub(super) fn follow_leaders(&mut self, cluster: &Cluster) {
        for connection in &mut self.connections {
            connection.partitions = 0;
        }
        for queue in self.queues.iter().filter(|it| it.share > 0.0) {
            if let Some((leader, _)) = cluster.partitions[queue.partition.index()].serving {
                self.connections[leader.index()].partitions += 1;
            }
        }
    }

    /// Buffers one tick's records unless the buffers are full, and lists the partitions to visit.
    pub(super) fn advance(
        &mut self,
        now: SimTime,
        tick: usize,
    ) -> impl Iterator<Item = usize> + use<> {
        let workload = &self.workload;
        if self.is_authorized && (self.backlog as f64) < workload.capacity {
            let offered = workload.rate(now) * workload.instances * TICK.as_seconds();
            self.accepted = (self.accepted + offered).min(workload.records_max);
        }
        self.cadence.due(tick, self.queues.len())
    }

    /// Sends or appends a partition's records. Returns the time of an extra visit, if needed.
    pub(super) fn visit(
        &mut self,
        cluster: &mut Cluster,
        ctx: &mut Context<'_>,
        number: usize,
    ) -> Option<SimTime> {
        let queue = self.queues.get_mut(number)?;
        let before = queue.waiting as u64;
        let fresh = queue.share * (self.accepted + self.diverted - queue.seen);
        queue.seen = self.accepted + self.diverted;
        queue.waiting += fresh;
        queue.expire(ctx.now, self.workload.client.delivery_timeout());
        let next = match queue.stage {
            Stage::Queued(bulk) if bulk.done <= ctx.now => {
                // If the bulk outlasted a regular visit, the next one follows at once.
                let is_late = bulk.sent + self.cadence.period() <= ctx.now;
                self.append(cluster, ctx, number, bulk)
                    .or(is_late.then_some(ctx.now + TICK))
            }
            Stage::Queued(_) => None,
            _ => self.send(cluster, ctx, number),
        };
        if !self.is_keyed && self.queues[number].leader.is_none() {
            self.divert(number, fresh);
        }
        self.backlog = self.backlog + self.queues[number].waiting as u64 - before;
        next
    }

    fn send(
        &mut self,
        cluster: &mut Cluster,
        ctx: &mut Context<'_>,
        number: usize,
    ) -> Option<SimTime> {
        if let Some(broker) = self.queues[number].settle(cluster, ctx.now) {
            self.connections[broker.index()].blocked_by = Some(number as u32);
            return None;
        }
        let leader = self.find_leader(cluster, ctx, number)?;
        let workload = &self.workload;
        let route = self.route(number, leader, cluster, ctx);
        let queue = &mut self.queues[number];
        let (records, size) = queue.take(workload, route, ctx.now)?;
        let bulk = cluster.queue_bulk(ctx, leader, records, size);
        let throttle = cluster.charge_quota(ctx, (leader, workload.producer), size.bytes as u32);
        self.connections[leader.index()].throttled_until =
            ctx.now + SimSpan::from_millis(throttle.into());
        queue.stage = Stage::Queued(bulk);
        if bulk.done > ctx.now + TICK {
            return Some(bulk.done);
        }
        self.append(cluster, ctx, number, bulk)
    }

    /// Returns the time of an extra visit: for a retry, or for the records behind one.
    fn append(
        &mut self,
        cluster: &mut Cluster,
        ctx: &mut Context<'_>,
        number: usize,
        bulk: Bulk,
    ) -> Option<SimTime> {
        let workload = &self.workload;
        let queue = &mut self.queues[number];
        let format = (workload.acks, workload.codec);
        let Some(end) = cluster.append_bulk(ctx, queue.partition, &bulk, format) else {
            return Some(queue.refuse(&bulk, workload, ctx.now));
        };
        self.appended += bulk.records;
        let stage = if workload.acks == Acks::All {
            Stage::Appended(bulk, end)
        } else {
            cluster.complete_bulk(&bulk, SimSpan::ZERO);
            Stage::Idle
        };
        queue.accept(stage).then_some(ctx.now + TICK)
    }

    /// The partition's leader, if a request can go there now.
    fn find_leader(
        &mut self,
        cluster: &Cluster,
        ctx: &Context<'_>,
        number: usize,
    ) -> Option<BrokerIndex> {
        let client = self.client();
        let workload = &self.workload;
        let queue = &mut self.queues[number];
        let link = |broker| ctx.network.client(workload.producer, broker);
        // Clients refresh the leader only after an error, and an unresponsive broker sends none.
        if let Some(known) = queue.leader
            && ctx.now < queue.last_sent + workload.request_timeout
        {
            let stalled_until = &mut self.connections[known.index()].stalled_until;
            if ctx.network.state(link(known)) == LinkState::Cut {
                *stalled_until = ctx.network.next_retransmission(link(known), ctx.now + TICK);
            }
            if ctx.now < *stalled_until || cluster.brokers[known.index()].process == Process::Paused
            {
                return None;
            }
        }
        let serving = cluster.partitions[queue.partition.index()].serving;
        let known = std::mem::replace(&mut queue.leader, serving.map(|it| it.0));
        let reachable = queue.leader.filter(|&it| {
            let state = ctx.network.state(link(it));
            cluster.brokers[it.index()].is_serving()
                && !matches!(state, LinkState::Cut | LinkState::Refusing)
        });
        if reachable.is_none() || (reachable != known && known.is_some()) {
            queue.disconnect();
        }
        let leader = reachable?;
        let broker = &cluster.brokers[leader.index()];
        let connection = &mut self.connections[leader.index()];
        // After a request timeout, a new connection replaces a stalled one.
        connection.stalled_until = SimTime::ZERO;
        if connection.incarnation != broker.incarnation && ctx.can_connect(client, leader) {
            connection.incarnation = broker.incarnation;
        }
        let blocker = connection
            .blocked_by
            .and_then(|it| self.queues.get(it as usize));
        if blocker.and_then(|it| it.unacknowledged(cluster)) == Some(leader) {
            return None;
        }
        connection.blocked_by = None;
        let is_ready =
            connection.incarnation == broker.incarnation && connection.throttled_until <= ctx.now;
        is_ready.then_some(leader)
    }

    /// The partitioner avoids a partition without a leader.
    fn divert(&mut self, number: usize, fresh: f64) {
        if self.queues.iter().any(|it| it.leader.is_some()) {
            let queue = &mut self.queues[number];
            queue.waiting = (queue.waiting - fresh).max(0.0);
            self.diverted += fresh;
        }
    }

    fn route(
        &self,
        number: usize,
        leader: BrokerIndex,
        cluster: &Cluster,
        ctx: &Context<'_>,
    ) -> Route {
        let workload = &self.workload;
        let queue = &self.queues[number];
        let rate = workload.rate(ctx.now);
        let replication = match workload.acks {
            Acks::All => cluster.follower_delay(ctx, leader, queue.partition),
            Acks::Leader | Acks::None => SimSpan::ZERO,
        };
        Route {
            rate: rate * workload.instances * queue.share,
            batch_rate: if self.is_keyed {
                rate * queue.share
            } else {
                rate
            },
            connection_share: 1.0 / f64::from(self.connections[leader.index()].partitions.max(1)),
            link: ctx
                .network
                .link_config(ctx.network.client(workload.producer, leader)),
            receive_window: ctx.config.broker_transport(leader).listener.receive_window,
            at_broker: cluster.produce_delay(ctx, leader) + replication,
            period: ctx.now.since(queue.last_sent).min(self.cadence.period()),
        }
    }

    /// The bulks that wait at a broker, with their partition numbers.
    pub(super) fn bulks_at(
        &mut self,
        broker: BrokerIndex,
    ) -> impl Iterator<Item = (usize, &mut Bulk)> {
        let queues = self.queues.iter_mut().enumerate();
        queues.filter_map(move |(number, queue)| match &mut queue.stage {
            Stage::Queued(bulk) if bulk.broker == broker => Some((number, bulk)),
            _ => None,
        })
    }

    pub(super) fn producer(&self) -> ProducerIndex {
        self.workload.producer
    }

    pub(super) fn appended_each(&self) -> f64 {
        self.appended as f64 / self.workload.instances
    }

    fn client(&self) -> ClientIndex {
        ClientIndex::Producer(self.workload.producer)
    }

    pub(super) fn for_each_backlog(&self, add: &mut impl FnMut(PartitionIndex, u64)) {
        let queues = self.queues.iter().take_while(|_| self.backlog > 0);
        for queue in queues.filter(|it| it.waiting >= 1.0) {
            add(
                queue.partition,
                (queue.waiting * self.workload.record_bytes) as u64,
            );
        }
    }

    pub(super) fn bytes_copied(&self) -> usize {
        size_of_val(self.queues.as_slice()) + size_of_val(self.connections.as_slice())
    }
}

//! Finds and ranks the obstacles that delay a producer's records, such as a dead leader, a slow
//! disk or a quota. The flow view, warnings and `why` all use this ranking.
//!
//! It reads only the engine's present state. `why` adds the commands that led to that state.

mod text;

pub(crate) use text::poll_qualifier;

use std::cmp::Reverse;
use std::mem::discriminant;

use crate::compact::Sort;
use crate::insight::measurement::accounts::Health;
use crate::insight::measurement::condition;
use crate::kafka::metric_name::ProducerMetric;
use crate::kafka::quota::{Quota, quota_of};
use crate::kafka::rdkafka_metric::{RdkafkaBrokerMetric, WindowField};
use crate::kafka::settings::Acks;
use crate::sim::Simulation;
use crate::sim::config::host::ClientIndex;
use crate::sim::config::{Call, Config, Peer};
use crate::sim::fact::symptom::{Detail, Seen, SymptomKind};
use crate::sim::fact::{BlockedOn, BrokerState, LinkState, Node};
use crate::sim::ids::{BrokerIndex, PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::queues::PartitionQueue;
use crate::sim::view::{
    ConnectionState, ConnectionView, PartitionView, ProducerView, RdkafkaFigure,
};

/// A queue is backed up when its oldest record has waited this much longer than `linger.ms`.
pub(crate) const BACKED_UP: SimSpan = SimSpan::from_millis(100);
/// The buffer or queue fill at which even a short delay is a bottleneck.
const CROWDED: f64 = 0.5;
/// The share of librdkafka's queue from which unpolled delivery reports are a bottleneck.
const UNPOLLED_MIN: f64 = 0.02;
/// The share of its quota below which a client no longer counts as throttled.
const QUOTA_USED: f64 = 0.9;
/// The replication delay at which `acks=all` counts as waiting for followers.
const REPLICATION_SLOW: SimSpan = SimSpan::from_millis(10);
/// The time per request at which a broker's handlers count as slow.
const REQUEST_SLOW: SimSpan = SimSpan::from_millis(5);
/// The write backlog at which a disk delays requests.
pub(in crate::insight) const DISK_DELAYS: SimSpan = SimSpan::from_millis(20);
/// The write backlog at which a disk can skew a sticky partitioner.
pub(in crate::insight) const DISK_SKEWS: SimSpan = SimSpan::from_millis(100);
/// The write backlog at which a broker is disk-bound.
pub(crate) const DISK_BOUND: SimSpan = SimSpan::from_seconds(1);

/// Why a producer's records are delayed. `Broker` and later variants are obstacles at a broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Obstacle {
    /// A condition about the producer, such as a failed login or slow callbacks.
    Client,
    /// librdkafka's queue holds mostly delivery reports.
    Unpolled,
    Linger,
    NoMetadata,
    NoTopic(TopicIndex),
    NoLeader(PartitionIndex),
    Broker(BrokerState),
    /// The link between this peer and the broker.
    Link(LinkState, Peer),
    /// Fewer replicas are in sync than `min.insync.replicas`.
    MinIsr(PartitionIndex),
    /// A request began to wait before `min.insync.replicas` was lowered, and nothing completes it.
    Stalled(PartitionIndex),
    /// A command delays a request, or drops its response.
    Withheld,
    Quota,
    /// `acks=all` waits for followers; one is named if it has an obstacle of its own.
    Replicas(PartitionIndex, Option<BrokerIndex>),
    /// The broker's request handlers.
    Handlers,
    Disk,
    /// A condition about the broker, such as a full heap or a saturated network interface.
    Overloaded,
    Disconnected,
    /// The link has healed, but TCP's backoff still delays what it dropped.
    Retransmission,
    Retries,
    /// Nothing is at fault, but all in-flight slots are taken.
    InFlightLimit,
}

/// The kind of request that an obstacle holds up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Awaited {
    Produce,
    Metadata,
    /// A request to the transaction coordinator, or its markers.
    Transaction,
}

/// An obstacle, and the brokers that share it.
#[derive(Clone, Debug)]
pub(crate) struct Bottleneck {
    /// The obstacle at the first of `brokers`.
    pub(crate) obstacle: Obstacle,
    /// The worst first; empty if the obstacle is not at a broker.
    pub(crate) brokers: Vec<BrokerIndex>,
    pub(crate) awaited: Awaited,
    /// Whether it is serious enough to be shown unprompted.
    pub(crate) is_flagged: bool,
}

/// The partitions that one broker leads.
#[derive(Debug)]
pub(crate) struct Route {
    pub(crate) leader: Option<BrokerIndex>,
    /// In the order of topics and numbers; never empty.
    pub(crate) queues: Vec<PartitionQueue>,
    pub(crate) obstacle: Option<Obstacle>,
    pub(in crate::insight) urgency: Urgency,
    /// Whether the obstacle is a cause, and not only a sign of load or of an earlier fault.
    is_fault: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::insight) enum Urgency {
    Unflagged,
    /// The leader is unreachable, or the buffer is crowded.
    Flagged,
    BackedUp,
    /// Records wait for partitions without a leader.
    Offline,
}

impl Obstacle {
    /// Whether no write gets through.
    pub(crate) const fn is_outage(self) -> bool {
        matches!(
            self,
            Self::NoLeader(_)
                | Self::Broker(_)
                | Self::Link(LinkState::Cut | LinkState::Refusing, _)
                | Self::MinIsr(_)
                | Self::Stalled(_)
                | Self::Withheld
                | Self::Disconnected
        )
    }

    /// Whether both are of one kind, whatever their subjects.
    fn is_like(self, other: Self) -> bool {
        match (self, other) {
            (Self::Link(one, _), Self::Link(two, _)) => one == two,
            (Self::Broker(one), Self::Broker(two)) => one == two,
            _ => discriminant(&self) == discriminant(&other),
        }
    }
}

impl Bottleneck {
    fn new(obstacle: Obstacle, broker: Option<BrokerIndex>, awaited: Awaited) -> Self {
        Self {
            obstacle,
            brokers: Vec::from_iter(broker),
            awaited,
            is_flagged: true,
        }
    }
}

impl Route {
    /// The share of the buffer that the route's queues hold.
    pub(crate) fn share(&self) -> f64 {
        self.queues.iter().map(|queue| queue.share).sum()
    }

    fn new(view: &ProducerView, queues: &[PartitionQueue], simulation: &Simulation) -> Self {
        let mut held: Vec<_> = queues.iter().filter(|queue| queue.len() > 0).collect();
        held.stable_sort_by_key(|queue| queue.oldest);
        let leader = queues[0].leader;
        let oldest = held.first().copied();
        let is_backed_up = oldest.is_some_and(|it| it.oldest < overdue(view.index, simulation));
        let is_pressed = is_backed_up || (oldest.is_some() && CROWDED <= view.fill().0);
        let outage = match leader {
            Some(leader) => unreachable(Peer::Producer(view.index), leader, simulation),
            None => Some(Obstacle::NoLeader(oldest.unwrap_or(&queues[0]).partition)),
        };
        let partitions: Vec<_> = held.iter().map(|queue| queue.partition).collect();
        let fault =
            outage.or_else(|| at_leader(view, oldest.and(leader)?, &partitions, simulation));
        let sign = || sign_of_load(view, oldest.filter(|_| is_pressed)?, simulation);
        Self {
            leader,
            queues: queues.to_vec(),
            obstacle: fault.or_else(sign),
            urgency: match leader {
                None if oldest.is_some() => Urgency::Offline,
                _ if is_backed_up => Urgency::BackedUp,
                _ if is_pressed || outage.is_some() => Urgency::Flagged,
                _ => Urgency::Unflagged,
            },
            is_fault: fault.is_some(),
        }
    }
}

/// A queue whose oldest record is older than this is backed up.
pub(in crate::insight) fn overdue(producer: ProducerIndex, simulation: &Simulation) -> SimTime {
    simulation.now() - simulation.client_settings(producer).linger() - BACKED_UP
}

fn has_record_before(time: SimTime, view: &ProducerView, simulation: &Simulation) -> bool {
    view.oldest_age()
        .is_some_and(|age| simulation.now() - age < time)
}

/// Visits the partitions whose queue in a producer is backed up, some of them several times.
pub(in crate::insight) fn for_each_backed_up(
    view: &ProducerView,
    simulation: &Simulation,
    visit: impl FnMut(PartitionIndex),
) {
    let overdue = overdue(view.index, simulation);
    if has_record_before(overdue, view, simulation) {
        simulation.for_each_overdue(view.index, overdue, visit);
    }
}

/// Offline partitions first, then by broker.
pub(in crate::insight) fn routes(view: &ProducerView, simulation: &Simulation) -> Vec<Route> {
    let mut queues = simulation.partition_queues(view.index);
    queues.stable_sort_by_key(|queue| (queue.leader, queue.partition.name()));
    let by_leader = queues.chunk_by(|a, b| a.leader == b.leader);
    by_leader
        .map(|queues| Route::new(view, queues, simulation))
        .collect()
}

/// The first of [`ranked`].
pub(in crate::insight) fn first(
    view: &ProducerView,
    simulation: &Simulation,
) -> Option<Bottleneck> {
    let all = ranked(view, &routes(view, simulation), simulation);
    all.into_iter().next()
}

/// A producer's obstacles, in this order: those that stop the whole client, offline partitions,
/// faults that back queues up, signs of load, and those that have caused no delay yet. The share of
/// the buffer breaks ties.
pub(in crate::insight) fn ranked(
    view: &ProducerView,
    routes: &[Route],
    simulation: &Simulation,
) -> Vec<Bottleneck> {
    let mut order: Vec<&Route> = routes.iter().collect();
    order.stable_sort_by(|a, b| b.share().total_cmp(&a.share()));
    order.stable_sort_by_key(|it| Reverse((it.urgency, it.is_fault)));
    let mut all = Vec::from_iter(of_client(view, simulation));
    match order.first().filter(|it| Urgency::BackedUp <= it.urgency) {
        Some(worst) if worst.is_fault => {}
        Some(_) => all.extend(indirect(view, simulation)),
        None => all.extend(lingering(view, simulation)),
    }
    let mut of_routes: Vec<Bottleneck> = Vec::new();
    for (route, obstacle) in order.iter().filter_map(|it| Some((it, it.obstacle?))) {
        match of_routes
            .iter_mut()
            .find(|it| it.obstacle.is_like(obstacle))
        {
            Some(known) => known.brokers.extend(route.leader),
            None => of_routes.push(Bottleneck {
                is_flagged: route.urgency != Urgency::Unflagged,
                ..Bottleneck::new(obstacle, route.leader, Awaited::Produce)
            }),
        }
    }
    all.extend(of_routes);
    all.stable_sort_by_key(|it| !it.is_flagged);
    all
}

/// The obstacle that delays all partitions of a producer.
fn of_client(view: &ProducerView, simulation: &Simulation) -> Option<Bottleneck> {
    let at_client = |obstacle| Bottleneck::new(obstacle, None, Awaited::Produce);
    if condition::holding_up(view.index, simulation).is_some() {
        return Some(at_client(Obstacle::Client));
    }
    let queue = view.queue.unwrap_or_default();
    let wait = view.longest_wait();
    let overdue = overdue(view.index, simulation);
    let is_old = has_record_before(overdue, view, simulation);
    let (bottleneck, is_flagged) = match wait {
        Some((BlockedOn::Metadata { .. }, since)) => {
            (of_metadata(view.index, simulation), since < overdue)
        }
        Some((BlockedOn::Transaction(_), _)) => (of_coordinator(view.index, simulation)?, true),
        _ if queue.reported > queue.messages / 2 => {
            (at_client(Obstacle::Unpolled), UNPOLLED_MIN <= view.fill().0)
        }
        _ if queue.unassigned > queue.messages / 2 => (of_metadata(view.index, simulation), is_old),
        _ => return None,
    };
    Some(Bottleneck {
        is_flagged,
        ..bottleneck
    })
}

fn lingering(view: &ProducerView, simulation: &Simulation) -> Option<Bottleneck> {
    let linger = simulation.client_settings(view.index).linger();
    let is_open = view.buffer.open_bytes > view.buffer.total_bytes / 2;
    (view.oldest_age()? <= linger || is_open).then(|| Bottleneck {
        is_flagged: CROWDED <= view.fill().0,
        ..Bottleneck::new(Obstacle::Linger, None, Awaited::Produce)
    })
}

/// Why a producer lacks the metadata of a topic.
pub(in crate::insight) fn of_metadata(
    producer: ProducerIndex,
    simulation: &Simulation,
) -> Bottleneck {
    let config = simulation.config();
    let mut topics = config.topic_indices();
    let missing =
        topics.find(|&it| simulation.partitions_of(it) == 0 && writes_to(producer, it, config));
    let outage = |broker| unreachable(Peer::Producer(producer), broker, simulation);
    let first = missing
        .map(Obstacle::NoTopic)
        .or_else(|| config.broker_indices().find_map(outage))
        .unwrap_or(Obstacle::NoMetadata);
    let is_similar = |&broker: &BrokerIndex| outage(broker).is_some_and(|it| it.is_like(first));
    Bottleneck {
        brokers: config.broker_indices().filter(is_similar).collect(),
        ..Bottleneck::new(first, None, Awaited::Metadata)
    }
}

/// The obstacle that keeps a producer's transaction coordinator from responding or writing markers.
pub(in crate::insight) fn of_coordinator(
    producer: ProducerIndex,
    simulation: &Simulation,
) -> Option<Bottleneck> {
    let id = simulation.client_settings(producer).transactional_id()?;
    let log = simulation.partition_state(simulation.state_partition(id)?);
    let write = |writer: Peer, partition: &PartitionView| {
        let Some(leader) = partition.leader else {
            return Some((Obstacle::NoLeader(partition.index), None));
        };
        let partitions = std::slice::from_ref(partition);
        let obstacle = unreachable(writer, leader, simulation)
            .or_else(|| under_min_isr(partitions))
            .or_else(|| slow_follower(partitions, SimSpan::ZERO, simulation))
            .or_else(|| link(writer, leader, simulation))?;
        Some((obstacle, Some(leader)))
    };
    let withheld = || {
        let swallowing = log.leader.filter(|&it| simulation.swallows(it, producer));
        let holding = || Some(held_request(producer, None, simulation)?.symptom.broker);
        Some((Obstacle::Withheld, Some(swallowing.or_else(holding)?)))
    };
    let markers = || {
        let coordinator = Peer::Broker(log.leader?);
        let ids = simulation.transactions();
        let view = ids.iter().find(|view| &*view.transactional_id == id)?;
        view.state.prepared()?;
        let mut partitions = view.partitions.iter();
        partitions.find_map(|&it| write(coordinator, &simulation.partition_state(it)))
    };
    let (obstacle, broker) = write(Peer::Producer(producer), &log)
        .or_else(withheld)
        .or_else(markers)?;
    Some(Bottleneck::new(obstacle, broker, Awaited::Transaction))
}

/// The obstacle of a producer whose leaders are healthy: a request to a former leader or for a
/// producer id, or its transaction coordinator.
pub(in crate::insight) fn indirect(
    view: &ProducerView,
    simulation: &Simulation,
) -> Option<Bottleneck> {
    let mut busy = view.connections.iter().filter(|it| it.in_flight > 0);
    let stuck = busy.find_map(|connection| {
        let (Node::Broker(broker) | Node::Bootstrap(broker)) = connection.node;
        unreachable(Peer::Producer(view.index), broker, simulation).zip(Some(broker))
    });
    let held = || {
        let hold = held_request(view.index, None, simulation)?;
        Some((Obstacle::Withheld, hold.symptom.broker))
    };
    let found = stuck.or_else(held);
    found
        .map(|(obstacle, broker)| Bottleneck::new(obstacle, Some(broker), Awaited::Produce))
        .or_else(|| of_coordinator(view.index, simulation))
}

/// The fault that stops or delays a producer's writes to these partitions of one leader.
pub(in crate::insight) fn at_leader(
    view: &ProducerView,
    leader: BrokerIndex,
    partitions: &[PartitionIndex],
    simulation: &Simulation,
) -> Option<Obstacle> {
    let producer = view.index;
    let broker = simulation.broker(leader);
    let awaits_replicas = simulation.client_settings(producer).acks() == Some(Acks::All);
    let replicated = partitions.iter().filter(|_| awaits_replicas);
    let replicated: Vec<_> = replicated
        .map(|&it| simulation.partition_state(it))
        .collect();
    let is_withheld = || {
        simulation.swallows(leader, producer)
            || held_request(producer, Some(leader), simulation).is_some()
    };
    unreachable(Peer::Producer(producer), leader, simulation)
        .or_else(|| under_min_isr(&replicated))
        .or_else(|| {
            let stalled = replicated.iter().find(|it| simulation.is_stalled(it.index));
            stalled.map(|it| Obstacle::Stalled(it.index))
        })
        .or_else(|| is_withheld().then_some(Obstacle::Withheld))
        .or_else(|| is_throttled(view, leader, simulation).then_some(Obstacle::Quota))
        .or_else(|| slow_follower(&replicated, broker.disk_backlog, simulation))
        .or_else(|| slow_broker(leader, simulation))
        .or_else(|| link(Peer::Producer(producer), leader, simulation))
        // One connection queues one request at a time, so a slowed disk may show little backlog.
        .or_else(|| {
            (SimSpan::ZERO < broker.disk_backlog && is_disk_slowed(leader, simulation))
                .then_some(Obstacle::Disk)
        })
}

/// The limit on a queue whose leader has no fault.
fn sign_of_load(
    view: &ProducerView,
    queue: &PartitionQueue,
    simulation: &Simulation,
) -> Option<Obstacle> {
    let leader = queue.leader?;
    let client = simulation.client_settings(view.index);
    let partition = simulation.partition_state(queue.partition);
    let awaits_replicas = client.acks() == Some(Acks::All) && partition.isr.len() > 1;
    let known = connection(view, leader);
    Some(
        match known.filter(|it| it.state == ConnectionState::Ready) {
            // A client connects only once it has a batch to send.
            None if known.is_none() && overdue(view.index, simulation) <= queue.oldest => {
                return None;
            }
            None => Obstacle::Disconnected,
            _ if simulation
                .awaits_retransmission(Peer::Producer(view.index), Peer::Broker(leader)) =>
            {
                Obstacle::Retransmission
            }
            _ if awaits_replicas
                && REPLICATION_SLOW <= replication_time(&partition, simulation) =>
            {
                Obstacle::Replicas(queue.partition, None)
            }
            _ if SimSpan::ZERO < simulation.broker(leader).disk_backlog => Obstacle::Disk,
            _ if queue.retrying > 0 => Obstacle::Retries,
            Some(it) if client.max_in_flight() <= it.in_flight => Obstacle::InFlightLimit,
            Some(_) => return None,
        },
    )
}

/// The obstacle that keeps a peer from reaching a broker at all.
fn unreachable(peer: Peer, broker: BrokerIndex, simulation: &Simulation) -> Option<Obstacle> {
    let state = simulation.broker(broker).state;
    link(peer, broker, simulation)
        .filter(|it| !matches!(it, Obstacle::Link(LinkState::Degraded, _)))
        .or_else(|| (state != BrokerState::Running).then_some(Obstacle::Broker(state)))
}

fn link(peer: Peer, broker: BrokerIndex, simulation: &Simulation) -> Option<Obstacle> {
    let other = Some(Peer::Broker(broker)).filter(|&it| it != peer)?;
    let state = simulation.link_state(peer, other);
    (state != LinkState::Up).then_some(Obstacle::Link(state, peer))
}

fn under_min_isr(partitions: &[PartitionView]) -> Option<Obstacle> {
    let partition = partitions
        .iter()
        .find(|it| Health::of(it) == Health::UnderMinIsr)?;
    Some(Obstacle::MinIsr(partition.index))
}

/// The obstacle that slows a running broker down.
pub(in crate::insight) fn slow_broker(
    broker: BrokerIndex,
    simulation: &Simulation,
) -> Option<Obstacle> {
    let view = simulation.broker(broker);
    let is_disk_behind = DISK_DELAYS <= view.disk_backlog;
    // Slow requests also queue up in front of the disk, unless that is slowed itself.
    if REQUEST_SLOW <= view.request_time && !(is_disk_behind && is_disk_slowed(broker, simulation))
    {
        return Some(Obstacle::Handlers);
    }
    is_disk_behind
        .then_some(Obstacle::Disk)
        .or_else(|| condition::overloading(broker, simulation).map(|_| Obstacle::Overloaded))
}

/// Whether a command has changed the disk's configured rate.
pub(crate) fn is_disk_slowed(broker: BrokerIndex, simulation: &Simulation) -> bool {
    simulation.disk_rate(broker) != simulation.config().brokers[broker.index()].append_rate
}

/// The obstacle, at the follower, that keeps it from replicating.
pub(in crate::insight) fn of_follower(
    follower: BrokerIndex,
    leader: BrokerIndex,
    simulation: &Simulation,
) -> Option<Obstacle> {
    let state = simulation.broker(follower).state;
    (state != BrokerState::Running)
        .then_some(Obstacle::Broker(state))
        .or_else(|| link(Peer::Broker(leader), follower, simulation))
        .or_else(|| link(Peer::Controller, follower, simulation))
        .or_else(|| slow_broker(follower, simulation))
}

/// The in-sync follower with an obstacle that is furthest behind, if it costs more time than the
/// write backlog of the leader.
fn slow_follower(
    partitions: &[PartitionView],
    leader_backlog: SimSpan,
    simulation: &Simulation,
) -> Option<Obstacle> {
    partitions.iter().find_map(|partition| {
        let leader = partition.leader?;
        let is_waiting = partition.high_watermark < partition.log_end_offset
            && (leader_backlog < DISK_DELAYS
                || leader_backlog.times(2) < replication_time(partition, simulation));
        let mut followers = is_waiting.then(|| simulation.replica_ends(partition.index))?;
        followers.retain(|(broker, _)| *broker != leader && partition.isr.contains(broker));
        followers.stable_sort_by_key(|(_, end)| *end);
        let mut followers = followers.into_iter().map(|(broker, _)| broker);
        let follower = followers.find(|&it| of_follower(it, leader, simulation).is_some())?;
        Some(Obstacle::Replicas(partition.index, Some(follower)))
    })
}

/// How long the record at the high watermark has waited for the followers.
fn replication_time(partition: &PartitionView, simulation: &Simulation) -> SimSpan {
    let appended = simulation.appended_at(partition.index, partition.high_watermark);
    simulation.now().since(appended)
}

/// The `request delay` that is holding a request of this producer, to one broker or to any.
pub(in crate::insight) fn held_request(
    producer: ProducerIndex,
    broker: Option<BrokerIndex>,
    simulation: &Simulation,
) -> Option<&Seen> {
    let client = Some(ClientIndex::Producer(producer));
    let mut holds = simulation.symptoms(SymptomKind::RequestDelayed, client);
    holds.find(|hold| {
        matches!(hold.symptom.detail, Detail::RequestDelayed(delay)
            if simulation.now() <= hold.last + delay.by + simulation.config().sample)
            && broker.is_none_or(|broker| broker == hold.symptom.broker)
    })
}

pub(in crate::insight) fn is_throttled(
    view: &ProducerView,
    broker: BrokerIndex,
    simulation: &Simulation,
) -> bool {
    let is_muted = connection(view, broker).is_some_and(|connection| connection.is_throttled);
    let throttle_ms = if view.queue.is_none() {
        // The client's metric outlasts the throttling by up to a minute and a half.
        let metric = simulation.producer_metric(view.index, ProducerMetric::ProduceThrottleTimeAvg);
        metric.filter(|&ms| ms > 0.0 && uses_up_quota(view.index, broker, simulation))
    } else {
        let average = RdkafkaBrokerMetric::Throttle(WindowField::Avg);
        let metric = simulation.rdkafka_figure(view.index, RdkafkaFigure::Broker(broker, average));
        // A long throttle time leaves a window of the statistics without a response.
        metric.filter(|&ms| ms > 0.0).or_else(|| {
            let sensor = simulation.quota_sensor((broker, view.index))?;
            let is_current = uses_up_quota(view.index, broker, simulation);
            is_current.then(|| sensor.throttle_time_ms(simulation.now().as_millis()))
        })
    };
    is_muted || throttle_ms.is_some_and(|it| it > 0.0)
}

/// Whether a broker measures a byte rate near or above the producer's quota.
fn uses_up_quota(producer: ProducerIndex, broker: BrokerIndex, simulation: &Simulation) -> bool {
    let sensor = simulation.quota_sensor((broker, producer));
    let rate = sensor.and_then(|it| it.byte_rate(simulation.now().as_millis()));
    rate.zip(quota(producer, simulation))
        .is_some_and(|(rate, quota)| QUOTA_USED * quota.producer_byte_rate as f64 <= rate)
}

/// The quota that applies to a producer that has started.
pub(in crate::insight) fn quota(
    producer: ProducerIndex,
    simulation: &Simulation,
) -> Option<&Quota> {
    quota_among(simulation.quotas(), producer, simulation)
}

pub(crate) fn quota_among<'a>(
    quotas: &'a [Quota],
    producer: ProducerIndex,
    simulation: &Simulation,
) -> Option<&'a Quota> {
    let principal = simulation.principal_of(ClientIndex::Producer(producer))?;
    let user = principal.strip_prefix("User:").unwrap_or(principal);
    let client_id = simulation.client_settings(producer).client_id();
    quota_of(quotas, user, client_id)
}

/// The producers that are configured with this one's `client.id`, itself included.
pub(crate) fn with_client_id_of(
    producer: ProducerIndex,
    simulation: &Simulation,
) -> impl Iterator<Item = ProducerIndex> {
    let id = |it| simulation.client_settings(it).client_id();
    simulation
        .exact_producers()
        .filter(move |&it| id(it) == id(producer))
}

pub(crate) fn connection(view: &ProducerView, broker: BrokerIndex) -> Option<&ConnectionView> {
    let mut connections = view.connections.iter();
    connections.find(|connection| connection.node == Node::Broker(broker))
}

pub(in crate::insight) fn writes_to(
    producer: ProducerIndex,
    topic: TopicIndex,
    config: &Config,
) -> bool {
    let producer = &config.producers[producer.index()];
    let mut script = producer.script.iter();
    producer.loads.iter().any(|load| load.topic == topic)
        || script.any(|step| matches!(&step.call, Call::Produce(record) if record.topic == topic))
}

//! The KRaft controller: tracks broker sessions, fences brokers and publishes metadata versions.
//!
//! Source: `BrokerHeartbeatManager`, `ReplicationControlManager`, `PartitionChangeBuilder`.
//!
//! `change` decides each partition's metadata, and `quorum` which controller is active.

pub(super) mod change;
pub(super) mod configs;
mod creation;
mod deletion;
pub(super) mod election;
mod growth;
pub(super) mod placement;
pub(super) mod quorum;
pub(super) mod reassign;

use std::ops::Range;
use std::sync::{Arc, OnceLock};

use crate::compact::SortedMap;
use crate::kafka::version::KafkaVersion;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::broker::{Fencing, Heartbeats, Process};
use crate::sim::cluster::controller::election::{Eligible, Retirement};
use crate::sim::cluster::controller::quorum::TASKS_BEGIN;
use crate::sim::config::Config;
use crate::sim::fact::log_event::{BrokerEvent, ControllerEvent, Registration};
use crate::sim::fact::{BrokerState, Fact};
use crate::sim::ids::{BrokerIndex, PartitionIndex, ProducerIndex, TopicIndex, TopicPartition};
use crate::sim::protocol::metadata::Image;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::time::{SimSpan, SimTime};

/// Producer ids that a broker reserves at once (`ProducerIdsBlock.PRODUCER_ID_BLOCK_SIZE`).
const PRODUCER_ID_BLOCK: i64 = 1000;
/// A second stale broker is fenced this long after the first.
const NEXT_FENCING: SimSpan = SimSpan::from_millis(10);

/// A producer counts as writing during a handover if it has one of the last so many records of the
/// partition, and that is no older than this.
const HANDOVER_RECORDS: u64 = 1000;
const HANDOVER_TIME: SimSpan = SimSpan::from_seconds(5);

/// The controller's state: the latest metadata, broker sessions and producer id blocks.
#[derive(Clone, Debug)]
pub(crate) struct Controller {
    image: Arc<Image>,
    last_heartbeat: Vec<SimTime>,
    leaving: Vec<bool>,
    /// The time of the next check for expired sessions.
    next_check: SimTime,
    producer_ids: Vec<Range<i64>>,
    blocks_given: i64,
    /// The first producer id to allocate.
    first_producer_id: i64,
    eligible: Eligible,
    kafka: KafkaVersion,
    /// The number of partitions that each broker leads in `image`, computed lazily.
    leader_counts: OnceLock<Vec<u32>>,
    unclean_elections: u64,
    /// The last time that a running leader gave up a partition to which a producer was writing.
    handovers: SortedMap<ProducerIndex, (SimTime, PartitionIndex)>,
}

impl Controller {
    pub(super) fn new(config: &Config, first_check: SimSpan, image: Arc<Image>) -> Self {
        let brokers = config.brokers.len();
        Self {
            image,
            last_heartbeat: vec![SimTime::ZERO; brokers],
            leaving: vec![false; brokers],
            producer_ids: vec![0..0; brokers],
            next_check: SimTime::ZERO + first_check,
            blocks_given: 0,
            first_producer_id: config.transactions.next_producer_id,
            eligible: Eligible::of(config),
            kafka: config.kafka,
            leader_counts: OnceLock::new(),
            unclean_elections: 0,
            handovers: SortedMap::new(),
        }
    }

    pub(crate) const fn unclean_elections(&self) -> u64 {
        self.unclean_elections
    }

    pub(crate) fn last_handover(
        &self,
        producer: ProducerIndex,
    ) -> Option<(SimTime, PartitionIndex)> {
        self.handovers.get(&producer).copied()
    }

    /// Whether eligible leader replicas are tracked (KIP-966).
    pub(super) fn tracks_elr(&self) -> bool {
        self.eligible == Eligible::Tracked
    }

    /// Extends the metadata to `count` topics; the new ones have no partitions.
    pub(super) fn reserve_topics(&mut self, count: usize) {
        Arc::make_mut(&mut self.image)
            .topics
            .resize_with(count, Default::default);
    }

    /// Zero if the broker has no session.
    pub(crate) fn last_heartbeat(&self, broker: BrokerIndex) -> SimTime {
        self.last_heartbeat[broker.index()]
    }

    pub(super) fn renew_session(&mut self, broker: BrokerIndex, now: SimTime) {
        self.last_heartbeat[broker.index()] = now;
    }

    pub(super) fn end_session(&mut self, broker: BrokerIndex) {
        self.last_heartbeat[broker.index()] = SimTime::ZERO;
    }

    /// The broker may neither lead nor join an ISR until it is unfenced again.
    pub(super) fn begin_controlled_shutdown(&mut self, broker: BrokerIndex) {
        self.leaving[broker.index()] = true;
    }

    pub(super) fn is_in_controlled_shutdown(&self, broker: BrokerIndex) -> bool {
        self.leaving[broker.index()]
    }

    /// Whether a broker may lead or join an ISR.
    pub(super) fn is_active(&self, image: &Image, broker: BrokerIndex) -> bool {
        image.unfenced[broker.index()] && !self.is_in_controlled_shutdown(broker)
    }

    /// The latest metadata, for a broker to keep.
    pub(super) fn shared_image(&self) -> Arc<Image> {
        Arc::clone(&self.image)
    }

    /// The latest metadata.
    pub(crate) fn image(&self) -> &Image {
        &self.image
    }

    /// Whether the controller has fenced a broker.
    #[inline]
    pub(crate) fn fencing(&self, broker: BrokerIndex) -> Fencing {
        if self.image.unfenced[broker.index()] {
            Fencing::Unfenced
        } else {
            Fencing::Fenced
        }
    }

    /// The next producer id from the block of this broker.
    pub(super) fn next_producer_id(&mut self, broker: BrokerIndex) -> i64 {
        let block = &mut self.producer_ids[broker.index()];
        if block.is_empty() {
            let first = self.first_producer_id + self.blocks_given * PRODUCER_ID_BLOCK;
            *block = first..first + PRODUCER_ID_BLOCK;
            self.blocks_given += 1;
        }
        block.next().unwrap_or_default()
    }

    /// Discards the rest of a broker's id block when its process ends (`RPCProducerIdManager`).
    pub(super) fn lose_producer_ids(&mut self, broker: BrokerIndex) {
        self.producer_ids[broker.index()] = 0..0;
    }
}

/// Sessions are checked every eighth of the session timeout (`maybeFenceStaleBroker`).
fn check_period(session: SimSpan) -> SimSpan {
    SimSpan::from_nanos((session.as_nanos() / 8).max(1_000_000))
}

impl Cluster {
    /// The partitions that a broker leads, without those of internal topics.
    pub(crate) fn leader_count(&self, broker: BrokerIndex) -> u32 {
        let count = || {
            let mut counts = vec![0; self.brokers.len()];
            let image = &self.controller.image;
            let indexes = self.topics.iter().flat_map(|it| it.iter());
            for leader in indexes.filter_map(|&it| image.partition(it).leader) {
                counts[leader.index()] += 1;
            }
            counts
        };
        self.controller.leader_counts.get_or_init(count)[broker.index()]
    }

    /// A broker's heartbeat is due.
    pub(super) fn on_heartbeat(
        &mut self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        incarnation: u32,
    ) {
        let broker = &mut self.brokers[at.index()];
        if broker.incarnation != incarnation {
            return;
        }
        broker.meters.tick(ctx.now, broker.handlers.busy(ctx.now));
        let broker = &self.brokers[at.index()];
        let interval = broker
            .settings
            .controller
            .broker_heartbeat_interval_ms
            .max(1);
        if broker.process == Process::Paused {
            // Heartbeats restart when the process resumes.
            self.brokers[at.index()].heartbeats = Heartbeats::Stopped;
            return;
        }
        let next = ctx.now + SimSpan::from_millis(interval);
        ctx.queue.push(
            next,
            Rank::broker(at),
            Event::Heartbeat {
                broker: at,
                incarnation,
            },
        );
        if !broker.is_serving() || !self.reaches_controller(ctx, at) {
            ctx.log_broker(at, BrokerEvent::HeartbeatFailed);
            return;
        }
        self.controller.renew_session(at, ctx.now);
        if self.controller.fencing(at) == Fencing::Fenced && broker.process == Process::Up {
            self.unfence(ctx, at);
        } else if broker.process == Process::ShuttingDown
            && !self.controller.is_in_controlled_shutdown(at)
        {
            self.transfer_leadership(ctx, at);
        } else if broker.image.version < self.controller.image.version {
            self.send_metadata(ctx, at);
        }
    }

    /// Fences at most one broker whose session has expired, and schedules the next check.
    pub(super) fn on_session_check(&mut self, ctx: &mut Context<'_>) {
        let session = self.session();
        if ctx.now != self.controller.next_check {
            return; // It belongs to an earlier controller.
        }
        let can_fence = self.is_controlled(ctx);
        let stale: Vec<_> = (0..self.brokers.len() as u16)
            .map(BrokerIndex)
            .filter(|&b| can_fence && self.controller.fencing(b) == Fencing::Unfenced)
            .filter(|&b| ctx.now.since(self.controller.last_heartbeat(b)) > session)
            .collect();
        let next = if stale.len() > 1 {
            NEXT_FENCING
        } else {
            check_period(session)
        };
        self.plan_session_check(ctx, ctx.now + next);
        if let Some(&broker) = stale.first() {
            self.log_controller(ctx, ControllerEvent::SessionExpired(broker));
            self.fence(ctx, broker);
        }
    }

    fn plan_session_check(&mut self, ctx: &mut Context<'_>, at: SimTime) {
        self.controller.next_check = at;
        ctx.queue.push(at, Rank::CONTROLLER, Event::SessionCheck);
    }

    /// Restarts all broker sessions, since a newly elected controller has seen no heartbeats.
    pub(super) fn begin_sessions(&mut self, ctx: &mut Context<'_>) {
        for broker in 0..self.brokers.len() as u16 {
            if self.controller.fencing(BrokerIndex(broker)) == Fencing::Unfenced {
                self.controller.last_heartbeat[usize::from(broker)] = ctx.now;
            }
        }
        let first = ctx.now + TASKS_BEGIN + check_period(self.session());
        self.plan_session_check(ctx, first);
        for broker in 0..self.brokers.len() as u16 {
            self.send_metadata(ctx, BrokerIndex(broker));
        }
    }

    /// `broker.session.timeout.ms`.
    fn session(&self) -> SimSpan {
        let settings = self.brokers.first().map(|first| &first.settings.controller);
        SimSpan::from_millis(settings.map_or(0, |settings| settings.broker_session_timeout_ms))
    }

    /// Takes a broker out of every ISR and every leadership.
    pub(super) fn fence(&mut self, ctx: &mut Context<'_>, broker: BrokerIndex) {
        let mut image = (*self.controller.image).clone();
        image.unfenced[broker.index()] = false;
        self.retire(&mut image, broker, Retirement::Clean);
        self.log_registration(ctx, (broker, Registration::Fenced), &image);
        let state = self.brokers[broker.index()].state(Fencing::Fenced);
        ctx.fact(Rank::CONTROLLER, Fact::BrokerChanged { broker, state });
        self.publish(ctx, image);
    }

    /// Unfences a broker, so that it may lead again, and retries the elections of all leaderless
    /// partitions.
    pub(super) fn unfence(&mut self, ctx: &mut Context<'_>, broker: BrokerIndex) {
        let mut image = (*self.controller.image).clone();
        image.unfenced[broker.index()] = true;
        self.controller.leaving[broker.index()] = false;
        // Also those without a replica on this broker, which may allow unclean elections by now.
        for partition_index in 0..image.partitions.len() {
            if image.partitions[partition_index].leader.is_none()
                && !image.partitions[partition_index].is_deleted
            {
                let index = self.partition_at(partition_index);
                self.change_partition(&mut image, index, self.automatic_election(index));
            }
        }
        self.log_registration(ctx, (broker, Registration::Unfenced), &image);
        ctx.fact(
            Rank::CONTROLLER,
            Fact::BrokerChanged {
                broker,
                state: BrokerState::Running,
            },
        );
        self.publish(ctx, image);
    }

    /// Creates a topic that a client asked for, if brokers do so (`auto.create.topics.enable`).
    pub(super) fn auto_create(&mut self, ctx: &mut Context<'_>, topics: &[TopicIndex]) {
        if !self.is_controlled(ctx) {
            return;
        }
        for &topic in topics {
            self.create_again(ctx, topic);
        }
        let mut image: Option<Image> = None;
        for &topic in topics {
            let current = image.as_ref().unwrap_or(&self.controller.image);
            let laid_out = &self.topics[topic.index()];
            if current.topic(topic).partitions.is_empty() && !laid_out.is_empty() {
                image
                    .get_or_insert_with(|| (*self.controller.image).clone())
                    .topics[topic.index()]
                .partitions = Arc::clone(laid_out);
                let created = Fact::TopicAutoCreated(topic);
                ctx.fact(Rank::CONTROLLER, created);
            }
        }
        if let Some(image) = image {
            self.publish(ctx, image);
        }
    }

    /// Publishes a new metadata version: emits its facts, and sends it to all reachable brokers.
    pub(super) fn publish(&mut self, ctx: &mut Context<'_>, mut image: Image) {
        image.version += 1;
        self.controller.leader_counts.take();
        let before = std::mem::replace(&mut self.controller.image, Arc::new(image));
        let after = self.controller.image.clone();
        self.elect_coordinators();
        for (partition_index, (old, new)) in
            before.partitions.iter().zip(&after.partitions).enumerate()
        {
            let partition = self.partition_at(partition_index);
            if old.is_deleted || new.is_deleted || self.transactions.is_unused(partition) {
                continue;
            }
            if old.leader != new.leader {
                self.log_if_unclean(ctx, partition, [old, new]);
                let was_outside = new
                    .leader
                    .is_some_and(|leader| !old.isr.contains(&leader) && !old.elr.contains(&leader));
                // Kafka also counts and logs a replica that joins the ISR and takes over in one
                // change, which completes a reassignment. It has every committed record.
                let mut proposed = self.partitions[partition.index()]
                    .pending_isr
                    .iter()
                    .flatten();
                let unclean = was_outside && !proposed.any(|&member| Some(member) == new.leader);
                if new.leader.is_some() {
                    self.note_handover(ctx.now, partition, old.leader);
                }
                if was_outside {
                    self.count_unclean_election(ctx);
                }
                let leader = new.leader;
                let epoch = new.epoch;
                let fact = Fact::LeaderChanged {
                    partition,
                    leader,
                    epoch,
                    unclean,
                };
                ctx.fact(Rank::CONTROLLER, fact);
            }
            if old.isr != new.isr {
                let fact = Fact::IsrChanged {
                    partition,
                    isr: new.isr.clone(),
                };
                ctx.fact(Rank::CONTROLLER, fact);
            }
        }
        for broker in 0..self.brokers.len() as u16 {
            self.send_metadata(ctx, BrokerIndex(broker));
        }
    }

    /// Notes the producers that were writing when a running leader gave a partition up.
    fn note_handover(&mut self, now: SimTime, index: PartitionIndex, old: Option<BrokerIndex>) {
        if old.is_some_and(|it| self.brokers[it.index()].is_serving()) {
            let log = &self.partitions[index.index()].log;
            let tail = log.batches_from(log.end_offset().saturating_sub(HANDOVER_RECORDS));
            for batch in tail.filter(|it| now.since(it.appended) <= HANDOVER_TIME) {
                self.controller
                    .handovers
                    .insert(batch.producer, (now, index));
            }
        }
    }

    fn partition_at(&self, position: usize) -> PartitionIndex {
        let name = TopicPartition {
            topic: self.partitions[position].topic,
            number: self.partitions[position].number,
        };
        PartitionIndex::new(position as u32, name)
    }

    /// Every controller that replays the election counts it.
    fn count_unclean_election(&mut self, ctx: &Context<'_>) {
        self.controller.unclean_elections += 1;
        for &voter in &ctx.config.controllers {
            if self.brokers[voter.index()].process != Process::Down {
                self.brokers[voter.index()].meters.unclean_elections += 1;
            }
        }
    }

    /// Applies the latest metadata on every broker that the controller can reach, without delay.
    pub(crate) fn deliver_metadata(&mut self, ctx: &mut Context<'_>) {
        for to in (0..self.brokers.len() as u16).map(BrokerIndex) {
            if ctx.network.is_open(ctx.network.controller(to)) {
                self.on_metadata_applied(ctx, to, self.brokers[to.index()].incarnation);
            }
        }
    }

    /// Schedules a broker's metadata update, after the append linger and one round trip.
    pub(super) fn send_metadata(&mut self, ctx: &mut Context<'_>, to: BrokerIndex) {
        let broker = &self.brokers[to.index()];
        let link = ctx.network.controller(to);
        if broker.process == Process::Down || !ctx.network.is_open(link) {
            return;
        }
        let linger = SimSpan::from_millis(broker.settings.controller.append_linger_ms);
        let arrives = ctx.now + linger + ctx.network.latency(link).times(2);
        let incarnation = broker.incarnation;
        let event = Event::MetadataApplied {
            broker: to,
            incarnation,
        };
        ctx.queue.push(arrives, Rank::CONTROLLER, event);
    }
}

//! The replicas and leaders of `__consumer_offsets`, which decide each group's coordinator.
//!
//! Simplifications: the topic has no log, so every live replica is in sync, a reassignment
//! completes at once, and a new coordinator loads its groups in no time.

use std::sync::Arc;

use crate::kafka::error::ErrorCode;
use crate::kafka::hash::coordinator_partition;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::group::FirstJoin;
use crate::sim::config::{Config, PARTITIONS_MAX};
use crate::sim::ids::{BrokerIndex, GroupIndex, TopicIndex, TopicPartition};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::view::GroupState;

/// By partition number.
#[derive(Clone, Debug)]
pub(in crate::sim::cluster) struct OffsetsTopic(Arc<Vec<OffsetsPartition>>);

#[derive(Clone, Debug)]
struct OffsetsPartition {
    /// Never empty.
    replicas: Vec<BrokerIndex>,
    leader: Option<BrokerIndex>,
}

impl OffsetsTopic {
    /// Assigns the replicas round-robin.
    pub(in crate::sim::cluster) fn new(config: &Config) -> Self {
        let count = config.brokers.len() as u32;
        let partitions = config.brokers.iter().take(1).flat_map(|first| {
            let settings = first.settings.groups;
            let factor = u32::from(settings.offsets_replication_factor).clamp(1, count);
            (0..settings.offsets_num_partitions.min(PARTITIONS_MAX)).map(move |number| {
                let broker = |position| BrokerIndex(((number + position) % count) as u16);
                OffsetsPartition {
                    replicas: (0..factor).map(broker).collect(),
                    leader: Some(broker(0)),
                }
            })
        });
        Self(Arc::new(partitions.collect()))
    }
}

impl Cluster {
    /// A group's coordinator: the leader of its `__consumer_offsets` partition.
    pub(crate) fn coordinator_of(&self, config: &Config, group: GroupIndex) -> Option<BrokerIndex> {
        let name = &config.groups[group.index()].name;
        let all = &self.offsets_topic.0;
        let number = coordinator_partition(name, all.len().max(1) as u32);
        all.get(number as usize)?.leader
    }

    /// The partitions of `__consumer_offsets`; none until a group has used the topic.
    pub(crate) fn offsets_partitions(&self) -> impl Iterator<Item = TopicPartition> + use<> {
        let mut groups = (0..self.groups.len() as u16).map(GroupIndex);
        // A deleted group keeps its `turn`.
        let exists = groups.any(|it| self.is_group_known(it) || self.groups[it.index()].turn > 0);
        let topic = TopicIndex::CONSUMER_OFFSETS;
        let numbers = 0..self.offsets_topic.0.len() as u32 * u32::from(exists);
        numbers.map(move |number| TopicPartition { topic, number })
    }

    /// The replicas and leader of a `__consumer_offsets` partition; `None` for other topics.
    pub(crate) fn offsets_partition(
        &self,
        name: TopicPartition,
    ) -> Option<(&[BrokerIndex], Option<BrokerIndex>)> {
        let partition = self.offsets_topic.0.get(name.number as usize)?;
        let is_own = name.topic == TopicIndex::CONSUMER_OFFSETS;
        is_own.then_some((&partition.replicas, partition.leader))
    }

    pub(crate) fn move_offsets_partition(&mut self, name: TopicPartition, to: &[BrokerIndex]) {
        Arc::make_mut(&mut self.offsets_topic.0)[name.number as usize].replicas = to.to_vec();
    }

    /// Returns whether the leader has changed.
    pub(crate) fn elect_preferred_coordinator(&mut self, name: TopicPartition) -> bool {
        let Some((&[preferred, ..], leader)) = self.offsets_partition(name) else {
            return false;
        };
        let moves = leader != Some(preferred)
            && self
                .controller
                .is_active(self.controller.image(), preferred);
        if moves {
            Arc::make_mut(&mut self.offsets_topic.0)[name.number as usize].leader = Some(preferred);
        }
        moves
    }

    /// Replaces the leaders that have gone. A broker that returns does not take its groups back.
    pub(crate) fn elect_coordinators(&mut self) {
        let is_active = |it: &BrokerIndex| self.controller.is_active(self.controller.image(), *it);
        for number in 0..self.offsets_topic.0.len() {
            let OffsetsPartition { replicas, leader } = &self.offsets_topic.0[number];
            let current = leader.filter(|it| replicas.contains(it));
            let elected = current.iter().chain(replicas).copied().find(is_active);
            if elected != *leader {
                Arc::make_mut(&mut self.offsets_topic.0)[number].leader = elected;
            }
        }
    }

    /// Loads the groups that a broker has gained with new metadata, and fails the waiting requests
    /// of those that it has lost.
    pub(crate) fn apply_coordinators(&mut self, ctx: &mut Context<'_>, at: BrokerIndex) {
        for index in (0..self.groups.len() as u16).map(GroupIndex) {
            let Some(host) = self.groups[index.index()].host else {
                continue;
            };
            if self.coordinator_of(ctx.config, index) == Some(at) {
                self.load_group(ctx, at, index);
            } else if host == at {
                self.groups[index.index()].abandon_requests();
            }
            let is_here = |id: &mut _| ctx.calls.get(*id).is_none_or(|it| it.wire.broker() == at);
            let abandoned = &mut self.groups[index.index()].abandoned;
            for id in abandoned.extract_if(.., is_here).collect::<Vec<_>>() {
                self.refuse(ctx, id, ErrorCode::NotCoordinator);
            }
        }
    }

    /// Loads a group at a new coordinator, which restarts its sessions and any rebalance timer.
    pub(super) fn load_group(&mut self, ctx: &mut Context<'_>, at: BrokerIndex, index: GroupIndex) {
        let initial = self.initial_rebalance_delay(at);
        let group = &mut self.groups[index.index()];
        if group.host.replace(at).is_none_or(|host| host == at) {
            return;
        }
        group.abandon_requests();
        group.pending.clear();
        for member in &mut group.members {
            member.last_seen = ctx.now;
            member.sync_deadline = None;
        }
        if group.state == GroupState::PreparingRebalance {
            // Kafka has not stored the members of a first rebalance, so it begins again.
            let wait = match group.first_join {
                FirstJoin::Waiting { .. } => group.await_first_members(initial),
                FirstJoin::No => group.rebalance_timeout(),
            };
            group.turn += 1;
            let turn = group.turn;
            let deadline = ctx.now + wait;
            let event = Event::GroupRebalance { group: index, turn };
            ctx.queue.push(deadline, Rank::broker(at), event);
        }
    }
}

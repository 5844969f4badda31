//! Decides whether a cluster has finished reacting to its faults, for tests that wait for that.
//!
//! A settled cluster need not be healthy: a broker that stays down has been fenced, and has left
//! every ISR.

use std::sync::Arc;

use crate::sim::command::Command;
use crate::sim::command::effects::Assignment;
use crate::sim::command::property::Property;
use crate::sim::config::Peer;
use crate::sim::fact::{BrokerState, LinkState};
use crate::sim::ids::{BrokerIndex, GroupIndex, PartitionIndex};
use crate::sim::simulation::Simulation;
use crate::sim::time::SimTime;
use crate::sim::view::GroupState;

/// Something that a cluster is still waiting for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Unsettled {
    /// A step of the timeline, or the end of a `--for`, is due at this time of the run.
    Scheduled(SimTime),
    /// It is down, paused or cut off from the controller, but not fenced.
    NotFenced(BrokerIndex),
    /// It is starting or shutting down, or waits to be unfenced.
    InTransition(BrokerIndex),
    NoLeader(PartitionIndex),
    Reassigning(PartitionIndex),
    /// A replica that can fetch is not in the ISR.
    CatchingUp(PartitionIndex, BrokerIndex),
    /// A replica that cannot fetch is still in the ISR.
    StillInIsr(PartitionIndex, BrokerIndex),
    Rebalancing(GroupIndex),
    /// `forceTerminateTransaction` is still retrying for this transactional id.
    Terminating(Arc<str>),
}

impl Simulation {
    /// The first thing that the cluster is waiting for; `None` if it has settled.
    pub(crate) fn unsettled(&self) -> Option<Unsettled> {
        let is_rebalancing = |group: &GroupIndex| {
            let state = self.group(*group).state;
            matches!(
                state,
                GroupState::PreparingRebalance | GroupState::CompletingRebalance
            )
        };
        let mut brokers = self.config.broker_indices();
        let mut groups = self.config.group_indices();
        self.barriers
            .front()
            .copied()
            .map(Unsettled::Scheduled)
            .or_else(|| brokers.find_map(|broker| self.unsettled_broker(broker)))
            .or_else(|| {
                self.partitions()
                    .find_map(|it| self.unsettled_partition(it))
            })
            .or_else(|| groups.find(is_rebalancing).map(Unsettled::Rebalancing))
            .or_else(|| self.unsettled_termination(|_| true))
    }

    /// A `forceTerminateTransaction` that would not have returned yet, of an id that is wanted.
    pub(crate) fn unsettled_termination(
        &self,
        is_wanted: impl Fn(&str) -> bool,
    ) -> Option<Unsettled> {
        let id = self
            .cluster
            .terminating_ids(self.now)
            .find(|id| is_wanted(id))?;
        Some(Unsettled::Terminating(Arc::clone(id)))
    }

    /// Whether a broker is down or paused, and no scheduled command could bring it back.
    pub(crate) fn stays_down(&self, broker: BrokerIndex) -> bool {
        let process = Property::Process(Peer::Broker(broker));
        let restores = |command: &Command| {
            let assignments = command.effects(self.config()).assignments;
            let starts = |it: &Assignment| it.property == process && !it.value.is_fault();
            // The broker of a deferred command is not known until it is due.
            matches!(command, Command::Deferred(_)) || assignments.iter().any(starts)
        };
        let mut scheduled = self.actions.iter().filter(|(at, _)| self.now < *at);

        !self.is_serving(broker)
            && self.cluster.state_of(broker) != BrokerState::Starting
            && !scheduled.any(|(_, operation)| operation.commands.iter().any(restores))
    }

    fn reaches(&self, broker: BrokerIndex, other: Peer) -> bool {
        let link = self.link_state(Peer::Broker(broker), other);
        self.cluster.broker(broker).is_serving()
            && matches!(link, LinkState::Up | LinkState::Degraded)
    }

    fn unsettled_broker(&self, broker: BrokerIndex) -> Option<Unsettled> {
        let is_changing = matches!(
            self.cluster.state_of(broker),
            BrokerState::Starting | BrokerState::ShuttingDown
        );
        let sends_heartbeats = self.reaches(broker, Peer::Controller);
        match (sends_heartbeats, self.cluster.is_unfenced(broker)) {
            _ if is_changing => Some(Unsettled::InTransition(broker)),
            (true, false) => Some(Unsettled::InTransition(broker)),
            (false, true) => Some(Unsettled::NotFenced(broker)),
            _ => None,
        }
    }

    fn unsettled_partition(&self, partition: PartitionIndex) -> Option<Unsettled> {
        let view = self.partition_state(partition);
        let is_serving = |leader: &BrokerIndex| view.office == Some((*leader, view.leader_epoch));
        let Some(leader) = view.leader.filter(is_serving) else {
            return Some(Unsettled::NoLeader(partition));
        };
        if !view.adding.is_empty() || !view.removing.is_empty() {
            return Some(Unsettled::Reassigning(partition));
        }
        let mut followers = view.replicas.iter().filter(|&&broker| broker != leader);
        followers.find_map(|&follower| {
            let can_fetch =
                self.cluster.is_unfenced(follower) && self.reaches(follower, Peer::Broker(leader));
            match (can_fetch, view.isr.contains(&follower)) {
                (true, false) => Some(Unsettled::CatchingUp(partition, follower)),
                (false, true) => Some(Unsettled::StillInIsr(partition, follower)),
                _ => None,
            }
        })
    }
}

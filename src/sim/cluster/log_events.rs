//! The events that brokers and the controller write to their simulated server logs: process states,
//! leader changes and ISR changes.

use std::sync::Arc;

use crate::sim::cluster::Cluster;
use crate::sim::cluster::broker::{LastEnd, Process as State};
use crate::sim::fact::log_event::{
    BrokerEvent, ControllerEvent, Isr, LogEvent, Process, Registration, Shrink, Transition,
};
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::log::partition::Partition;
use crate::sim::protocol::metadata::{Image, PartitionImage};
use crate::sim::runtime::context::Context;

impl Cluster {
    pub(super) fn log_controller(&self, ctx: &mut Context<'_>, event: ControllerEvent) {
        let event = LogEvent::Controller(self.active_controller(), event);
        ctx.log(Process::Controller, None, event);
    }

    /// Logs a registration change. Call it before `image` is published.
    pub(super) fn log_registration(
        &self,
        ctx: &mut Context<'_>,
        (broker, change): (BrokerIndex, Registration),
        image: &Image,
    ) {
        let replicas = self.brokers[broker.index()].replica_of.iter();
        let changed = replicas.filter(|&&it| image.find(it) != self.controller.image().find(it));
        let event = ControllerEvent::Registration(broker, change, changed.count() as u32);
        self.log_controller(ctx, event);
    }

    /// Logs an unclean election, if the published change is one.
    pub(super) fn log_if_unclean(
        &self,
        ctx: &mut Context<'_>,
        partition: PartitionIndex,
        [old, new]: [&PartitionImage; 2],
    ) {
        if new
            .leader
            .is_some_and(|it| !old.isr.contains(&it) && !old.elr.contains(&it))
        {
            let change = ([old.clone(), new.clone()], self.controller.image().version);
            self.log_controller(ctx, ControllerEvent::Unclean(partition, Arc::new(change)));
        }
    }

    /// Logs the new state of a broker's process.
    pub(super) fn log_process(&self, ctx: &mut Context<'_>, at: BrokerIndex) {
        let broker = &self.brokers[at.index()];
        let event = match broker.process {
            State::Down | State::Paused => BrokerEvent::Silenced,
            State::Up => BrokerEvent::Resumed,
            State::ShuttingDown => BrokerEvent::ShuttingDown,
            State::Starting => BrokerEvent::Starting {
                logs: broker.replica_of.len() as u32,
                is_clean: broker.last_end != LastEnd::Crash,
            },
        };
        ctx.log_broker(at, event);
    }

    /// Logs the disconnect at each reachable follower. Call it before the leader's process ends.
    pub(super) fn log_lost_leader(&self, ctx: &mut Context<'_>, leader: BrokerIndex) {
        let mut followers = vec![false; self.brokers.len()];
        for index in &self.brokers[leader.index()].replica_of {
            for replica in &self.partitions[index.index()].replicas {
                followers[replica.broker.index()] |= replica.source.is_from(leader);
            }
        }
        for (follower, follows) in (0..).map(BrokerIndex).zip(followers) {
            if follows && ctx.network.is_open(ctx.network.replica(follower, leader)) {
                ctx.log_broker(follower, BrokerEvent::LeaderLost(leader));
            }
        }
    }

    /// Logs the leader epochs that a broker has just applied. `before` is `None` for a new process.
    pub(super) fn log_epochs(
        &self,
        ctx: &mut Context<'_>,
        at: BrokerIndex,
        before: Option<&Image>,
    ) {
        let broker = &self.brokers[at.index()];
        for &index in &broker.replica_of {
            let Some(new) = broker.image.find(index).filter(|it| !it.is_deleted) else {
                continue;
            };
            let previous = before
                .and_then(|it| it.find(index))
                .map(|it| (it.leader, it.epoch));
            if previous == Some((new.leader, new.epoch)) {
                continue;
            }
            let partition = &self.partitions[index.index()];
            let high_watermark = match partition.replica(at) {
                Some(replica) if new.leader != Some(at) => replica.high_watermark,
                _ => partition.high_watermark_at(at),
            };
            let transition = Transition {
                leader: new.leader,
                epoch: new.epoch,
                previous,
                end_offset: partition.replica_end(at),
                high_watermark,
                isr: isr(&new.isr, partition, broker.image.version),
            };
            ctx.log_broker(at, BrokerEvent::NewEpoch(index, Arc::new(transition)));
        }
    }

    /// Logs an ISR shrink, if the proposed ISR is smaller.
    pub(super) fn log_shrink(
        &self,
        ctx: &mut Context<'_>,
        (at, index): (BrokerIndex, PartitionIndex),
        to: &[BrokerIndex],
    ) {
        let partition = &self.partitions[index.index()];
        if to.len() < partition.isr.len() {
            let out = partition.isr.iter().filter(|it| !to.contains(it));
            let out = out.filter_map(|&it| partition.replica(it));
            let shrink = Shrink {
                from: partition.isr.clone(),
                to: to.to_vec(),
                high_watermark: partition.high_watermark,
                end_offset: partition.log.end_offset(),
                laggards: out
                    .map(|it| (it.broker, it.known_end_offset, it.caught_up))
                    .collect(),
            };
            ctx.log_broker(at, BrokerEvent::Shrinking(index, Arc::new(shrink)));
        }
    }

    /// Logs the new ISR, if the controller has accepted the proposal.
    pub(super) fn log_isr(
        &self,
        ctx: &mut Context<'_>,
        (at, index): (BrokerIndex, PartitionIndex),
        proposed: &[BrokerIndex],
    ) {
        let partition = &self.partitions[index.index()];
        if partition.isr == proposed {
            let isr = isr(proposed, partition, self.controller.image().version);
            ctx.log_broker(at, BrokerEvent::IsrUpdated(index, Arc::new(isr)));
        }
    }
}

/// Logs that a leader rejected a batch with `NOT_ENOUGH_REPLICAS`.
#[cold]
pub(super) fn log_small_isr(
    ctx: &mut Context<'_>,
    (at, index): (BrokerIndex, PartitionIndex),
    partition: &Partition,
) {
    if partition.is_led_by(at) {
        let isr = isr(&partition.isr, partition, 0);
        ctx.log_broker(at, BrokerEvent::NotEnoughReplicas(index, Arc::new(isr)));
    }
}

fn isr(members: &[BrokerIndex], partition: &Partition, version: u64) -> Isr {
    Isr {
        members: members.to_vec(),
        min: partition.effective_min_isr(),
        version,
    }
}

//! The controller's computation of one change to a partition's metadata: it completes a
//! reassignment, updates the eligible leader replicas (ELR, KIP-966) and elects a leader, in order.
//!
//! A replica that left the ISR while fewer than `min.insync.replicas` remained has every committed
//! record, so it may lead once the ISR is empty. Without ELR, the last member stays in the ISR.
//!
//! Source: `PartitionChangeBuilder`, `PartitionReassignmentReplicas`.

use crate::compact::Sort;
use crate::kafka::version::KafkaVersion;
use crate::sim::cluster::Cluster;
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicPartition};
use crate::sim::log::partition::{Assignment, Replica};
use crate::sim::protocol::metadata::{Image, PartitionImage, Recovery};

/// Which replicas an election considers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Election {
    /// The leader stays if it can. Otherwise the first replica of the ISR or the ELR leads.
    #[default]
    Online,
    /// Like `Online`, but the preferred replica takes precedence over the current leader.
    Preferred,
    /// As a last resort, any live replica leads.
    Unclean,
}

/// A requested partition change. `None` keeps the current value.
#[derive(Clone, Debug, Default)]
pub(crate) struct Change {
    pub(crate) election: Election,
    pub(crate) isr: Option<Vec<BrokerIndex>>,
    pub(crate) assignment: Option<Assignment>,
    /// A broker that registers after an unclean shutdown, and so leaves the ELR.
    pub(crate) crashed: Option<BrokerIndex>,
}

impl From<Election> for Change {
    fn from(election: Election) -> Self {
        Self {
            election,
            ..Self::default()
        }
    }
}

pub(super) fn without(brokers: &[BrokerIndex], others: &[BrokerIndex]) -> Vec<BrokerIndex> {
    let rest = brokers.iter().filter(|it| !others.contains(it));
    rest.copied().collect()
}

/// The added replicas must be in sync. Whether the other target replicas must be depends on the
/// release.
fn complete_reassignment(
    kafka: KafkaVersion,
    assignment: &mut Assignment,
    isr: &mut Vec<BrokerIndex>,
) {
    if !assignment.is_moving() {
        return;
    }
    let target = without(&assignment.replicas, &assignment.removing);
    let target_isr = without(isr, &assignment.removing);
    let is_shrinking = assignment.adding.len() < assignment.removing.len();
    let are_in_sync = |brokers: &[BrokerIndex]| brokers.iter().all(|it| target_isr.contains(it));
    if !target_isr.is_empty()
        && are_in_sync(&assignment.adding)
        && (!kafka.reassignment_awaits_all_targets(is_shrinking) || are_in_sync(&target))
    {
        *assignment = target.into();
        *isr = target_isr;
    }
}

impl Cluster {
    /// The election that a broker's fencing or return causes, by `unclean.leader.election.enable`.
    pub(crate) fn automatic_election(&self, index: PartitionIndex) -> Change {
        let settings = &self.partitions[index.index()].settings;
        if settings.unclean_leader_election {
            Election::Unclean.into()
        } else {
            Election::Online.into()
        }
    }

    /// Applies a change to `image`, which is still to be published, and to the assignment.
    pub(crate) fn change_partition(
        &mut self,
        image: &mut Image,
        index: PartitionIndex,
        change: Change,
    ) {
        let Some((state, assignment)) = self.changed(image, index, change) else {
            return;
        };
        image.partitions[index.index()] = state;
        if assignment == self.partitions[index.index()].full_assignment() {
            return;
        }
        let partition = &mut self.partitions[index.index()];
        for &broker in &assignment.replicas {
            if partition.replica(broker).is_none() {
                let start_offset = partition.log.start_offset();
                partition.replicas.push(Replica::new(broker, start_offset));
                self.brokers[broker.index()].replica_of.push(index);
            }
        }
        partition.assign(assignment);
    }

    /// The result of a change, unless it changes nothing.
    pub(super) fn changed(
        &self,
        image: &Image,
        index: PartitionIndex,
        change: Change,
    ) -> Option<(PartitionImage, Assignment)> {
        let old = image.partition(index);
        let current = self.partitions[index.index()].full_assignment();
        let mut assignment = change.assignment.unwrap_or_else(|| current.clone());
        let mut new = old.clone();
        if let Some(isr) = change.isr {
            new.isr = isr;
        }
        complete_reassignment(self.controller.kafka, &mut assignment, &mut new.isr);
        let tracks_elr = self.controller.tracks_elr();
        if tracks_elr && new.isr.len() < self.controller_min_isr(index) {
            new.elr.extend(without(&old.isr, &old.elr));
            new.elr = without(&new.elr, &new.isr);
            new.elr.retain(|&it| Some(it) != change.crashed);
            new.elr.stable_sort();
        } else {
            new.elr.clear();
        }
        self.elect(image, &mut new, &assignment.replicas, change.election);
        if new.isr.is_empty() && !tracks_elr {
            new.isr.clone_from(&old.isr);
        }
        if new.leader != old.leader {
            new.epoch += 1;
            new.last_known_leader = old.leader.filter(|_| tracks_elr && new.leader.is_none());
        }
        let is_changed = new != *old || assignment != current;
        new.partition_epoch += 1;
        is_changed.then_some((new, assignment))
    }

    /// `min.insync.replicas`, which the controller caps at the replica count of partition 0.
    fn controller_min_isr(&self, index: PartitionIndex) -> usize {
        let first = self.find(TopicPartition {
            number: 0,
            ..index.name()
        });
        let first = &self.partitions[first.unwrap_or(index).index()];
        let least = self.partitions[index.index()].settings.min_insync_replicas;
        first.assignment().count().min(least as usize)
    }

    fn elect(
        &self,
        image: &Image,
        state: &mut PartitionImage,
        replicas: &[BrokerIndex],
        election: Election,
    ) {
        let is_active = |it: &BrokerIndex| self.controller.is_active(image, *it);
        let eligible = if state.isr.is_empty() {
            &state.elr
        } else {
            &state.isr
        };
        let preferred = replicas.first().filter(|_| election == Election::Preferred);
        let mut candidates = preferred.into_iter().chain(&state.leader).chain(replicas);
        let is_valid = |it: &&_| replicas.contains(it) && eligible.contains(it) && is_active(it);
        if let Some(&leader) = candidates.find(is_valid) {
            if state.isr.is_empty() {
                state.isr.push(leader);
                state.elr.retain(|&it| it != leader);
            }
            state.leader = Some(leader);
            return;
        }
        let last_known = state.last_known_leader.filter(|_| eligible.is_empty());
        let any = replicas.iter().filter(|_| election == Election::Unclean);
        let mut candidates = last_known.iter().chain(any).copied();
        state.leader = candidates.find(|it| replicas.contains(it) && is_active(it));
        if let Some(leader) = state.leader {
            state.isr = vec![leader];
            state.recovery = Recovery::Recovering;
            state.elr.clear();
        }
    }

    /// Any change of `min.insync.replicas` clears the ELR and the last known leader, since writes
    /// may now succeed without those replicas (`ClearElrRecord`). Returns whether there were any.
    pub(crate) fn clear_elr(image: &mut Image, partitions: &[PartitionIndex]) -> bool {
        let mut is_changed = false;
        for index in partitions {
            let state = &mut image.partitions[index.index()];
            is_changed |= state.last_known_leader.take().is_some() || !state.elr.is_empty();
            state.elr.clear();
        }
        is_changed
    }
}

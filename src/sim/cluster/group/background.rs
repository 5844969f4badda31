//! The group coordinator's assignments and commits for background consumer groups, which are
//! approximated as flows. Their members have no sessions, so they never leave.

use super::Member;
use crate::sim::cluster::Cluster;
use crate::sim::config::Config;
use crate::sim::ids::{ConsumerIndex, GroupIndex, PartitionIndex};
use crate::sim::protocol::consumer::Join;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::GroupState;

impl Cluster {
    /// Starts the next generation, with these members and their partitions.
    pub(in crate::sim::cluster) fn assign_flow(
        &mut self,
        config: &Config,
        index: GroupIndex,
        members: Vec<(ConsumerIndex, Vec<PartitionIndex>)>,
    ) {
        let group = &mut self.groups[index.index()];
        let member = |(id, (consumer, assignment)): (_, (ConsumerIndex, _))| {
            let own = &config.consumers[consumer.index()];
            Member {
                id,
                consumer,
                join: Join {
                    group: index,
                    member: id,
                    instance: None,
                    topics: own.topics.clone(),
                    assignors: own.settings.assignors.clone(),
                    owned: Vec::new(),
                    session: SimSpan::ZERO,
                    rebalance: SimSpan::ZERO,
                    protocols: None,
                },
                last_seen: SimTime::ZERO,
                joining: None,
                syncing: None,
                sync_deadline: None,
                assignment,
            }
        };
        group.members = (1..).zip(members).map(member).collect();
        group.assignor = Some(group.choose_assignor());
        group.state = GroupState::Stable;
        group.generation += 1;
    }

    /// Each assigned partition of a group, with its owner.
    pub(crate) fn assignments(
        &self,
        index: GroupIndex,
    ) -> impl Iterator<Item = (ConsumerIndex, PartitionIndex)> {
        let members = self.groups[index.index()].members.iter();
        members.flat_map(|member| member.assignment.iter().map(|it| (member.consumer, *it)))
    }

    /// Commits offsets, if the coordinator responds.
    pub(in crate::sim::cluster) fn commit_flow(
        &mut self,
        config: &Config,
        index: GroupIndex,
        offsets: impl Iterator<Item = (PartitionIndex, u64)>,
    ) {
        let coordinator = self.coordinator_of(config, index);
        if coordinator.is_some_and(|it| self.brokers[it.index()].is_serving()) {
            self.groups[index.index()].committed.extend(offsets);
        }
    }
}

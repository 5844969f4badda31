//! Views of consumer groups, which combine the coordinator's state with the members' positions.

use crate::sim::ids::{ConsumerIndex, GroupIndex};
use crate::sim::simulation::Simulation;
use crate::sim::view::{GroupMemberView, GroupView};
use std::collections::BTreeMap;

impl Simulation {
    /// A consumer group.
    pub fn group(&self, index: GroupIndex) -> GroupView {
        let mut owners = BTreeMap::new();
        let members = (0_u16..).zip(&self.config.consumers);
        for (member, _) in members.filter(|(_, config)| config.group == index) {
            for assigned in self.consumers[usize::from(member)].assigned_views() {
                owners.insert(
                    assigned.partition,
                    (ConsumerIndex(member), assigned.position),
                );
            }
        }
        self.cluster.group_view(&self.config, index, &owners)
    }

    /// The `group.instance.id` of a static member.
    pub(crate) fn instance_id(&self, consumer: ConsumerIndex) -> Option<&str> {
        self.consumers[consumer.index()].instance_id()
    }

    /// The members of a consumer group, in the order in which they joined.
    pub fn group_members(&self, index: GroupIndex) -> Vec<GroupMemberView> {
        self.cluster.group_members(index, |member| {
            self.consumers[member.index()].client_id().to_owned()
        })
    }
}

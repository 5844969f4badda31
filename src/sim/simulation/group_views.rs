//! Views of consumer groups, which combine the coordinator's state with the members' positions.

use crate::compact::{Sort, SortedSet};
use crate::sim::config::Config;
use crate::sim::ids::{ConsumerIndex, GroupIndex, PartitionIndex, TopicIndex};
use crate::sim::simulation::Simulation;
use crate::sim::time::SimTime;
use crate::sim::view::{AssignedView, GroupMemberView, GroupPartitionView, GroupView};

/// The members that a group has had so far, and their topics.
#[derive(Clone, Debug, Default)]
pub(super) struct Roster {
    pub(super) members: Vec<ConsumerIndex>,
    pub(super) topics: SortedSet<TopicIndex>,
}

impl Roster {
    pub(super) fn of_groups(config: &Config) -> Vec<Self> {
        let mut rosters = vec![Self::default(); config.groups.len()];
        for (member, consumer) in (0..).map(ConsumerIndex).zip(config.first_consumers()) {
            let roster = &mut rosters[consumer.group.index()];
            roster.members.push(member);
            roster.topics.extend(consumer.topics.iter().copied());
        }
        rosters
    }
}

impl Simulation {
    /// A consumer group.
    pub fn group(&self, index: GroupIndex) -> GroupView {
        let mut partitions = Vec::new();
        let members = self.members_of(index);
        let members = members.map(|it| (it, self.consumers[it.index()].assigned_views()));
        self.list_group_partitions(index, members, &mut partitions);
        self.cluster.group_view(&self.config, index, partitions)
    }

    /// When a member starts or was scaled in; `None` while its group is scaled to fewer members.
    pub(crate) fn deployed_at(&self, consumer: ConsumerIndex) -> Option<SimTime> {
        self.consumers.get(consumer.index())?.deployed_at()
    }

    /// The configured members of a group, and those that scaling has added so far.
    pub(crate) fn members_of(&self, group: GroupIndex) -> impl Iterator<Item = ConsumerIndex> {
        self.rosters[group.index()].members.iter().copied()
    }

    /// The topics that a group subscribes to or has committed offsets for, some of them twice.
    pub(super) fn topics_of(&self, group: GroupIndex) -> impl Iterator<Item = TopicIndex> {
        let subscribed = self.rosters[group.index()].topics.iter();
        subscribed
            .chain(self.cluster.committed_topics(group))
            .copied()
    }

    /// Replaces `views` with the partitions of a group, in order of topics and numbers.
    pub(super) fn list_group_partitions(
        &self,
        group: GroupIndex,
        members: impl Iterator<Item = (ConsumerIndex, impl Iterator<Item = AssignedView>)>,
        views: &mut Vec<GroupPartitionView>,
    ) {
        let view = |partition: PartitionIndex| GroupPartitionView {
            partition,
            owner: None,
            committed: None,
            position: None,
            high_watermark: self.cluster.partition(partition).high_watermark,
        };
        let image = self.cluster.controller().image();
        let topics = &self.rosters[group.index()].topics;
        views.clear();
        views.extend(
            topics
                .iter()
                .flat_map(|&it| image.partitions_of(it))
                .map(view),
        );
        let subscribed = views.len();
        let mut hint = 0;
        for (partition, offset) in self.cluster.committed(group) {
            let found = find(&views[..subscribed], partition, &mut hint);
            if found.is_none() {
                views.push(view(partition));
            }
            let index = found.unwrap_or(views.len() - 1);
            views[index].committed = Some(offset);
        }
        if views.len() > subscribed {
            views.stable_sort_by_key(|it| it.partition.name());
        }
        if !self.config.focus.has_group(group) || self.has_real_members(group) {
            for (member, partition) in self.cluster.assignments(group) {
                if let Some(index) = find(views, partition, &mut hint) {
                    views[index].owner = Some(member);
                }
            }
        }
        for (member, assigned) in members {
            // A paused member does not know that its partitions have gone to others.
            let is_paused = self.consumers[member.index()].is_paused();
            for AssignedView {
                partition,
                position,
            } in assigned
            {
                if let Some(index) = find(views, partition, &mut hint)
                    && !(is_paused && views[index].position.is_some())
                {
                    views[index].owner = Some(member);
                    views[index].position = position;
                }
            }
        }
    }

    /// The backlog of a group that runs as a background flow, once that has started.
    pub(crate) fn unread_in_background(&self, group: GroupIndex) -> Option<u64> {
        self.cluster.unread_in_background(group)
    }

    /// The records that a group has consumed as a background flow, and not through its members.
    pub(crate) fn consumed_in_background(&self, group: GroupIndex) -> u64 {
        self.cluster.consumed_in_background(group)
    }

    pub(crate) fn consumer_client_id(&self, consumer: ConsumerIndex) -> &str {
        self.consumers[consumer.index()].client_id()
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

/// The index of a partition in sorted views. `first` remembers where the last topic began.
fn find(views: &[GroupPartitionView], wanted: PartitionIndex, first: &mut usize) -> Option<usize> {
    let name = wanted.name();
    let guess = *first + name.number as usize;
    if views.get(guess).is_some_and(|it| it.partition == wanted) {
        return Some(guess);
    }
    let index = views
        .binary_search_by_key(&name, |it| it.partition.name())
        .ok()?;
    *first = index.saturating_sub(name.number as usize);
    Some(index)
}

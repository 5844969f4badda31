//! The consumer groups and member slots that real Kafka consumers (`kdrill serve`) add to a run.

use std::sync::Arc;

use crate::kafka::settings::ConsumerSettings;
use crate::kafka::version::KafkaVersion;
use crate::sim::config::host::ClientHost;
use crate::sim::config::{CONSUMERS_MAX, ConsumerConfig, GroupConfig};
use crate::sim::ids::{ConsumerIndex, GroupIndex, PartitionIndex};
use crate::sim::protocol::consumer::{Identity, Join, MemberId};
use crate::sim::protocol::external::GroupDescription;
use crate::sim::protocol::request::RequestId;
use crate::sim::simulation::Simulation;
use crate::sim::simulation::group_views::Roster;
use crate::sim::time::SimTime;

/// Real clients cannot add a group, or a member of a group, beyond these.
const GROUPS_MAX: usize = 1_000;
const MEMBERS_MAX: usize = 1_000;

impl Simulation {
    /// The group of this name, which is added if it is new. `None` at the limit.
    pub(crate) fn group_named(&mut self, name: &str) -> Option<GroupIndex> {
        let groups = &self.config.groups;
        if let Some(index) = groups.iter().position(|it| it.name == name) {
            return Some(GroupIndex(index as u16));
        }
        let index = Some(groups.len()).filter(|it| *it < GROUPS_MAX)?;
        let name = name.to_owned();
        Arc::make_mut(&mut self.config)
            .groups
            .push(GroupConfig { name });
        let rosters = self.rosters.iter().cloned();
        self.rosters = rosters.chain([Roster::default()]).collect();
        self.cluster.add_group();
        self.coverage.add_group();
        self.reconfigurations += 1;
        Some(GroupIndex(index as u16))
    }

    /// Only a group without simulated members takes real ones.
    pub(crate) fn has_real_members(&self, group: GroupIndex) -> bool {
        self.external.is_some() && self.members_of(group).next().is_none()
    }

    /// Whether the group can take this member at all.
    pub(crate) fn can_join(&self, join: &Join) -> bool {
        self.has_real_members(join.group) && self.cluster.supports(join)
    }

    /// Whether a `SyncGroup` with this protocol type and protocol is refused.
    pub(crate) fn contradicts_group(&self, member: Identity, protocol: [Option<&str>; 2]) -> bool {
        self.cluster.contradicts(member, protocol)
    }

    /// Whether the group has reached a limit on members.
    pub(crate) fn is_full(&self, group: GroupIndex) -> bool {
        self.cluster.member_slots(group).count() >= MEMBERS_MAX
            || self.config.consumers.len() >= CONSUMERS_MAX
    }

    /// The member id that a `group.instance.id` has now.
    pub(crate) fn static_member(&self, group: GroupIndex, instance: &str) -> Option<MemberId> {
        let mut members = self.cluster.member_slots(group);
        members.find(|it| it.2 == Some(instance)).map(|it| it.0)
    }

    /// Whether real clients have only asked about a group, or have deleted it.
    pub(crate) fn is_only_named(&self, group: GroupIndex) -> bool {
        self.has_real_members(group) && !self.is_group_known(group)
    }

    /// `None` if the coordinator does not know the group.
    pub(crate) fn describe_group(&self, group: GroupIndex) -> Option<GroupDescription> {
        self.is_group_known(group)
            .then(|| self.cluster.describe_group(group))
    }

    /// The partitions for which a group has committed an offset.
    pub(crate) fn committed_partitions(&self, group: GroupIndex) -> Vec<PartitionIndex> {
        self.cluster.committed(group).map(|it| it.0).collect()
    }

    pub(crate) fn committed_offset_of(
        &self,
        group: GroupIndex,
        partition: PartitionIndex,
    ) -> Option<u64> {
        Some(
            self.cluster
                .committed(group)
                .find(|it| it.0 == partition)?
                .1,
        )
    }

    /// The consumer that stands for a real member in events and views. It never starts.
    pub(super) fn reserve_slot(
        &mut self,
        id: RequestId,
        join: &Join,
        client_id: &str,
    ) -> ConsumerIndex {
        let external = self.external.as_mut();
        let mut joining = external.map_or_else(Vec::new, |it| std::mem::take(&mut it.joining));
        joining.retain(|it| self.requests.is_live(it.0));
        let slot = self.slot_for(join, client_id, &joining);
        joining.push((id, slot));
        if let Some(external) = &mut self.external {
            external.joining = joining;
        }
        slot
    }

    fn slot_for(
        &mut self,
        join: &Join,
        client_id: &str,
        joining: &[(RequestId, ConsumerIndex)],
    ) -> ConsumerIndex {
        let group = join.group;
        let topics = &mut Arc::make_mut(&mut self.rosters)[group.index()].topics;
        topics.extend(join.topics.iter().copied());
        let members = self.cluster.member_slots(group);
        if let Some((_, slot, _)) = members.clone().find(|it| it.0 == join.member) {
            return slot;
        }
        let slots = (0..).map(ConsumerIndex).zip(&self.config.consumers);
        let slots: Vec<_> = slots.filter(|it| it.1.group == group).collect();
        let is_free = |(slot, config): &&(ConsumerIndex, &ConsumerConfig)| {
            config.settings.client_id.as_deref() == Some(client_id)
                && members.clone().all(|it| it.1 != *slot)
                && joining.iter().all(|it| it.1 != *slot)
        };
        if let Some((slot, _)) = slots.iter().find(is_free) {
            return *slot;
        }
        let number = slots.len() as u16 + 1;
        drop(members);
        let config = Arc::make_mut(&mut self.config);
        let mut settings = ConsumerSettings::defaults(KafkaVersion::DEFAULT);
        settings.client_id = Some(client_id.to_owned());
        config.consumers.push(ConsumerConfig {
            group,
            number,
            name: format!("{}-{number}", config.groups[group.index()].name),
            settings,
            topics: join.topics.clone(),
            micro_records_per_second: None,
            start: SimTime::NEVER,
            given: Vec::new(),
            instance_id: None,
            host: ClientHost::default(),
            is_reserved: false,
        });
        self.add_consumer_slots();
        self.reconfigurations += 1;
        ConsumerIndex(self.consumers.len() as u16 - 1)
    }
}

//! The cluster side of `kafka-consumer-groups.sh` (`ConsumerGroupCommand`): resetting offsets, and
//! deleting offsets and groups.
//!
//! Simplification: the tool's requests take no time.

use std::borrow::Cow;

use crate::compact::Sort;
use crate::sim::cluster::Cluster;
use crate::sim::cluster::group::Group;
use crate::sim::command::{GroupScope, ResetOffsets, ResetTo};
use crate::sim::config::Config;
use crate::sim::ids::{GroupIndex, PartitionIndex, TopicIndex};
use crate::sim::view::GroupState;

/// The tool's error message.
type Refusal = Cow<'static, str>;

/// The message of `GROUP_SUBSCRIBED_TO_TOPIC`.
const SUBSCRIBED: &str = "Deleting offsets of a topic is forbidden while the consumer group is \
                          actively subscribed to it.";

const NO_COORDINATOR: &str = "TimeoutException: the group has no coordinator, because its \
                              partition of __consumer_offsets has no leader";

impl Cluster {
    /// Whether a group's coordinator knows it: it has, or had, members, or offsets.
    pub(crate) fn is_group_known(&self, index: GroupIndex) -> bool {
        let group = &self.groups[index.index()];
        group.generation > 0
            || !group.members.is_empty()
            || !group.committed.is_empty()
            || group.protocol_type.is_some()
    }

    /// Fails if the group has no coordinator, which the tool needs to describe or change it.
    pub(crate) fn check_coordinator(
        &self,
        config: &Config,
        index: GroupIndex,
    ) -> Result<(), Refusal> {
        let coordinator = self.coordinator_of(config, index);
        coordinator.map(drop).ok_or_else(|| NO_COORDINATOR.into())
    }

    /// Offsets that a reset would write, in the order of topics and numbers.
    pub(crate) fn plan_reset(
        &self,
        config: &Config,
        reset: &ResetOffsets,
    ) -> Result<Vec<(PartitionIndex, u64)>, Refusal> {
        self.check_coordinator(config, reset.group)?;
        let name = &config.groups[reset.group.index()].name;
        let group = &self.groups[reset.group.index()];
        if group.state != GroupState::Empty {
            return Err(format!(
                "Assignments can only be reset if the group '{name}' is inactive, but the current \
                 state is {}.",
                group.state.name()
            )
            .into());
        }
        let partitions = self.partitions_in_scope(reset.group, &reset.scope);
        let is_offline =
            |it: &&PartitionIndex| self.controller.image().partition(**it).leader.is_none();
        let offline = partitions.iter().filter(is_offline);
        let offline: Vec<_> = offline.map(|it| config.partition_name(it.name())).collect();
        if !offline.is_empty() {
            let names = offline.join(",");
            return Err(format!("The partitions \"{names}\" have no leader").into());
        }
        let planned = partitions.into_iter().map(|partition| {
            let offset = self.offset_after(group, partition, reset.to)?;
            Ok((partition, offset))
        });
        planned.collect()
    }

    /// `--reset-offsets --execute`.
    pub(in crate::sim) fn reset_offsets(
        &mut self,
        config: &Config,
        reset: &ResetOffsets,
    ) -> Result<(), Refusal> {
        let planned = self.plan_reset(config, reset)?;
        self.groups[reset.group.index()].committed.extend(planned);
        Ok(())
    }

    /// Fails if a member subscribes to the topic, which forbids deleting its offsets.
    pub(crate) fn check_delete_offsets(
        &self,
        index: GroupIndex,
        topic: TopicIndex,
    ) -> Result<(), Refusal> {
        let mut members = self.groups[index.index()].members.iter();
        if members.any(|member| member.join.topics.contains(&topic)) {
            return Err(SUBSCRIBED.into());
        }
        Ok(())
    }

    /// `--delete-offsets`. Skips subscribed topics, and fails only if that leaves no partition.
    pub(in crate::sim) fn delete_offsets(
        &mut self,
        config: &Config,
        index: GroupIndex,
        scope: &GroupScope,
    ) -> Result<(), Refusal> {
        self.check_coordinator(config, index)?;
        let mut partitions = self.partitions_in_scope(index, scope);
        let requested = partitions.len();
        partitions.retain(|it| self.check_delete_offsets(index, it.name().topic).is_ok());
        if requested > 0 && partitions.is_empty() {
            return Err(SUBSCRIBED.into());
        }
        let committed = &mut self.groups[index.index()].committed;
        committed.retain(|partition| !partitions.contains(partition));
        Ok(())
    }

    /// Fails unless the group exists and is empty.
    pub(crate) fn check_delete_group(&self, index: GroupIndex) -> Result<(), Refusal> {
        if !self.is_group_known(index) {
            return Err("The group id does not exist.".into());
        }
        match self.groups[index.index()].state {
            GroupState::Empty => Ok(()),
            _ => Err("The group is not empty.".into()),
        }
    }

    /// `--delete`.
    pub(in crate::sim) fn delete_group(
        &mut self,
        config: &Config,
        index: GroupIndex,
    ) -> Result<(), Refusal> {
        self.check_coordinator(config, index)?;
        self.check_delete_group(index)?;
        let group = &mut self.groups[index.index()];
        // Keep the counters, so that member ids are not reused and old timers stay stale.
        *group = Group {
            last_member: group.last_member,
            turn: group.turn + 1,
            pending: std::mem::take(&mut group.pending),
            sources: std::mem::take(&mut group.sources),
            host: group.host,
            abandoned: std::mem::take(&mut group.abandoned),
            ..Group::new()
        };
        Ok(())
    }

    /// The partitions that an action is about, in the order of topics and numbers.
    pub(crate) fn partitions_in_scope(
        &self,
        index: GroupIndex,
        scope: &GroupScope,
    ) -> Vec<PartitionIndex> {
        let group = &self.groups[index.index()];
        let mut partitions: Vec<PartitionIndex> = match scope {
            GroupScope::AllTopics => group.committed.offsets().map(|it| it.0).collect(),
            GroupScope::Topics(topics) => self
                .indices()
                .filter(|partition| topics.contains(&partition.name().topic))
                .collect(),
            GroupScope::Partitions(names) => {
                names.iter().filter_map(|name| self.find(*name)).collect()
            }
        };
        partitions.stable_sort_by_key(|partition| partition.name());
        partitions
    }

    fn offset_after(
        &self,
        group: &Group,
        partition: PartitionIndex,
        to: ResetTo,
    ) -> Result<u64, Refusal> {
        let known = self.partition(partition);
        let earliest = known.log.start_offset();
        let latest = known.high_watermark;
        let committed = group.committed.get(partition).map(|it| it.offset);
        let wanted = match to {
            ResetTo::Earliest => earliest,
            ResetTo::Latest => latest,
            ResetTo::Current => committed.unwrap_or(latest),
            ResetTo::Offset(offset) => offset,
            ResetTo::ShiftBy(by) => match committed {
                Some(committed) => committed.saturating_add_signed(by),
                None => {
                    return Err(
                        "Cannot shift offset for partition without a committed offset".into(),
                    );
                }
            },
        };
        Ok(wanted.clamp(earliest, latest.max(earliest)))
    }
}

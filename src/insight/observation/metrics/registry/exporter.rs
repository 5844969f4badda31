//! The registry's metrics that imitate `kafka_exporter`, which collects them with Metadata,
//! `ListOffsets` and `OffsetFetch` requests.
//!
//! It has no offsets for a partition whose leader is down, or for a group whose coordinator is
//! down.

use super::{exported, growing};
use crate::insight::observation::metrics::reading::Reading;
use crate::sim::ids::{GroupIndex, TopicIndex, TopicPartition};
use crate::sim::view::{GroupPartitionView, GroupView, PartitionView};

table! {
    TOPIC: TopicIndex;
    "partitions" Count
        "Number of partitions."
        => exported("kafka_topic_partitions", |run, &it| {
            let count = run.simulation.partitions_of(it);
            (count > 0 && has_broker(run)).then_some(count.into())
        });
}

table! {
    PARTITION: PartitionView;
    "current_offset" Count
        "High watermark, while the leader responds."
        => growing(exported("kafka_topic_partition_current_offset", |run, it| {
            is_led(run, it).then_some(it.high_watermark as f64)
        }));
    "oldest_offset" Count
        "First retained offset, while the leader responds."
        => growing(exported("kafka_topic_partition_oldest_offset", |run, it| {
            is_led(run, it).then_some(it.log_start_offset as f64)
        }));
    "leader" Count
        "The leader's broker ID."
        => exported("kafka_topic_partition_leader", |run, it| {
            Some(run.simulation.config().brokers[listed(run, it)?.leader?.index()].id.into())
        });
    "leader_is_preferred" Count
        "1 if the preferred replica leads; otherwise 0."
        => exported("kafka_topic_partition_leader_is_preferred", |run, it| {
            Some((listed(run, it)?.leader == it.replicas.first().copied()).into())
        });
    "replicas" Count
        "Number of replicas, including those that a reassignment adds."
        => exported("kafka_topic_partition_replicas", |run, it| {
            Some(listed(run, it)?.replicas.len() as f64)
        });
    "in_sync_replica" Count
        "Size of the ISR."
        => exported("kafka_topic_partition_in_sync_replica", |run, it| {
            Some(listed(run, it)?.isr.len() as f64)
        });
    "under_replicated_partition" Count
        "1 if the ISR lacks any of these replicas; otherwise 0."
        => exported("kafka_topic_partition_under_replicated_partition", |run, it| {
            Some((listed(run, it)?.isr.len() < it.replicas.len()).into())
        });
}

table! {
    GROUP: GroupView;
    "members" Count
        "Members, while the coordinator responds."
        => exported("kafka_consumergroup_members", |run, it| {
            is_described(run, it).then_some(it.members.into())
        });
}

table! {
    GROUP_TOPIC: (GroupIndex, TopicIndex);
    "current_offset_sum" Count
        "Sum of `current_offset` over the topic's partitions."
        => growing(exported("kafka_consumergroup_current_offset_sum", |run, &(group, topic)| {
            Some(consumed(run, group, topic)?.iter().map(offset).sum())
        }));
    "lag_sum" Records
        "Sum of `lag` over the partitions with a committed offset."
        => exported("kafka_consumergroup_lag_sum", |run, &(group, topic)| {
            let all = consumed(run, group, topic)?.iter().filter(|it| it.committed.is_some());
            Some(all.filter_map(|it| lag(run, it)).sum())
        });
}

table! {
    GROUP_PARTITION: (GroupIndex, TopicPartition);
    "current_offset" Count
        "Committed offset, or -1; absent until the group commits in the topic."
        => growing(exported("kafka_consumergroup_current_offset", |run, &(group, name)| {
            numbered(consumed(run, group, name.topic)?, name).map(offset)
        }));
    "lag" Records
        "High watermark minus committed offset, or -1; absent while the leader is down."
        => exported("kafka_consumergroup_lag", |run, &(group, name)| {
            lag(run, numbered(consumed(run, group, name.topic)?, name)?)
        });
}

/// Whether any broker responds to a Metadata request.
fn has_broker(run: &Reading<'_>) -> bool {
    run.simulation
        .config()
        .broker_indices()
        .any(|it| run.simulation.is_serving(it))
}

fn listed<'a>(run: &Reading<'_>, partition: &'a PartitionView) -> Option<&'a PartitionView> {
    let exists = partition.number < run.simulation.partitions_of(partition.topic);
    (exists && has_broker(run)).then_some(partition)
}

fn is_led(run: &Reading<'_>, partition: &PartitionView) -> bool {
    let leader = listed(run, partition).and_then(|it| it.leader);
    leader.is_some_and(|it| run.simulation.is_serving(it))
}

fn is_described(run: &Reading<'_>, group: &GroupView) -> bool {
    let is_serving = |it| run.simulation.is_serving(it);
    group.coordinator.is_some_and(is_serving) && run.simulation.is_group_known(group.index)
}

/// A group's partitions of one topic, if it has committed an offset in any.
fn consumed<'a>(
    run: &Reading<'a>,
    group: GroupIndex,
    topic: TopicIndex,
) -> Option<&'a [GroupPartitionView]> {
    let group = run.groups.get(group.index())?;
    let all = &group.partitions;
    let first = all.partition_point(|it| it.partition.name().topic < topic);
    let after = all.partition_point(|it| it.partition.name().topic <= topic);
    let has_commit = all[first..after].iter().any(|it| it.committed.is_some());
    (has_commit && is_described(run, group)).then(|| &all[first..after])
}

fn numbered(all: &[GroupPartitionView], name: TopicPartition) -> Option<&GroupPartitionView> {
    let found = all.binary_search_by_key(&name, |it| it.partition.name());
    all.get(found.ok()?)
}

fn offset(partition: &GroupPartitionView) -> f64 {
    partition.committed.map_or(-1.0, |it| it as f64)
}

/// The lag, which is negative after a truncation below the committed offset.
fn lag(run: &Reading<'_>, partition: &GroupPartitionView) -> Option<f64> {
    let behind = |it| partition.high_watermark as f64 - it as f64;
    is_led(run, run.partition(partition.partition.name())?)
        .then(|| partition.committed.map_or(-1.0, behind))
}

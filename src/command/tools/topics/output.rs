//! Formats the output of the simulated `kafka-topics.sh --list` and `--describe`.
//!
//! Simplifications: topics are described in scenario order, where the real tool iterates a hash
//! map; `TopicId` is derived from the name and the seed; `Configs` is not in hash order.

use crate::command::problem::Problem;
use crate::command::reply::Reply;
use crate::command::tools::common::{all_topics, broker_ids, joined, topic_name, uuid};
use crate::compact::Sort;
use crate::kafka::config::broker::dynamic::Level;
use crate::kafka::message::TOPICS_COMMAND_ERROR;
use crate::kafka::settings::{CleanupPolicy, TopicSettings};
use crate::sim::Simulation;
use crate::sim::command::TopicFilter;
use crate::sim::ids::{BrokerIndex, TopicIndex};
use crate::sim::view::PartitionView;
use crate::text::strings::escaped;

/// Wraps an error text as a `kafka-topics.sh` failure that spans the whole `line`.
pub fn refusal(text: &str, line: &str) -> Problem {
    Problem::new(
        format!("{TOPICS_COMMAND_ERROR}{text}"),
        0..line.trim_end().len(),
    )
}

pub(crate) fn list(simulation: &Simulation) -> String {
    let mut names: Vec<&str> = all_topics(simulation)
        .map(|topic| topic_name(simulation, topic))
        .collect();
    names.stable_sort();
    names.join("\n") + "\n"
}

/// Describes one topic, or all of them.
pub(crate) fn describe_topics(
    only: Option<TopicIndex>,
    filter: Option<TopicFilter>,
    simulation: &Simulation,
) -> String {
    let of = |topic| match filter {
        Some(filter) => filtered(simulation, topic, filter),
        None => describe(simulation, topic),
    };
    if let Some(topic) = only {
        return of(topic);
    }
    let is_counted = |&it: &TopicIndex| it != TopicIndex::CONSUMER_OFFSETS || !is_health(filter);
    all_topics(simulation).filter(is_counted).map(of).collect()
}

/// Whether a filter selects the partitions that a broker metric counts.
fn is_health(filter: Option<TopicFilter>) -> bool {
    filter.is_some_and(|it| it != TopicFilter::WithOverrides)
}

/// A filter over all topics. It agrees with the metrics, which do not count `__consumer_offsets`.
pub(crate) fn filter_all(filter: TopicFilter, simulation: &Simulation) -> Reply {
    let topic = TopicIndex::CONSUMER_OFFSETS;
    let mut reply = Reply::from(describe_topics(None, Some(filter), simulation));
    if is_health(Some(filter))
        && simulation.internal_topics().any(|it| it == topic)
        && !filtered(simulation, topic, filter).is_empty()
    {
        reply.stderr += "# kdrill: as in the metrics, __consumer_offsets is left out; name it with \
                         --topic\n";
    }
    reply
}

/// The lines of a topic's description that pass a filter.
fn filtered(simulation: &Simulation, topic: TopicIndex, filter: TopicFilter) -> String {
    let views = simulation.described_partitions(topic);
    if filter == TopicFilter::WithOverrides {
        return summary(simulation, topic, &views).unwrap_or_default();
    }
    // Unlike a broker, the tool does not cap the setting at the replication factor.
    let settings = topic
        .internal_name()
        .is_none()
        .then(|| simulation.topic_settings(topic))
        .flatten();
    let least =
        |view: &PartitionView| settings.map_or(view.min_isr, |it| it.min_insync_replicas as usize);
    let is_shown = |view: &PartitionView| match filter {
        TopicFilter::WithOverrides => false,
        TopicFilter::UnderReplicated => view.isr.len() < replication_factor(view),
        TopicFilter::Unavailable => view.leader.is_none(),
        TopicFilter::UnderMinIsr => view.leader.is_none() || view.isr.len() < least(view),
        TopicFilter::AtMinIsr => view.isr.len() == least(view),
    };
    let shown = views.into_iter().filter(is_shown);
    shown
        .map(|it| describe_partition(simulation, &it))
        .collect()
}

fn describe(simulation: &Simulation, topic: TopicIndex) -> String {
    let views = simulation.described_partitions(topic);
    let Some(mut text) = summary(simulation, topic, &views) else {
        return String::new();
    };
    text.extend(views.iter().map(|it| describe_partition(simulation, it)));
    text
}

/// The first line of a topic's description, if the topic exists.
fn summary(simulation: &Simulation, topic: TopicIndex, views: &[PartitionView]) -> Option<String> {
    let first = views.first()?;
    let internal = TopicSettings {
        min_insync_replicas: first.min_isr as u32,
        ..TopicSettings::defaults()
    };
    let settings = match topic.internal_name() {
        Some(_) => &internal,
        None => simulation.topic_settings(topic)?,
    };
    let name = topic_name(simulation, topic);
    Some(format!(
        "Topic: {name}\tTopicId: {}\tPartitionCount: {}\tReplicationFactor: {}\tConfigs: {}\n",
        uuid(
            name,
            simulation.config().seed ^ u64::from(simulation.deletions_of(topic))
        ),
        views.len(),
        replication_factor(first),
        configs(settings, simulation.topic_configs(topic)),
    ))
}

/// The replica count, excluding replicas that a reassignment is adding.
fn replication_factor(view: &PartitionView) -> usize {
    view.replicas.len() - view.adding.len()
}

fn describe_partition(simulation: &Simulation, view: &PartitionView) -> String {
    let ids = |brokers: &[BrokerIndex]| broker_ids(simulation, brokers);
    let leader = view
        .leader
        .map_or_else(|| "none".to_owned(), |it| ids(&[it]));
    let moving = if view.adding.is_empty() && view.removing.is_empty() {
        String::new()
    } else {
        let adding = ids(&view.adding);
        let removing = ids(&view.removing);
        format!("\tAdding Replicas: {adding}\tRemoving Replicas: {removing}")
    };
    format!(
        "\tTopic: {}\tPartition: {}\tLeader: {leader}\tReplicas: {}\tIsr: {}{moving}\tElr: {}\t\
         LastKnownElr: {}\n",
        topic_name(simulation, view.topic),
        view.number,
        ids(&view.replicas),
        ids(&view.isr),
        ids(&view.elr),
        ids(view.last_known_leader.as_slice()),
    )
}

/// The `Configs` column: non-default settings; always `min.insync.replicas` (it is set on every
/// cluster with eligible leader replicas); then the topic's other overrides.
fn configs(settings: &TopicSettings, overrides: &Level) -> String {
    let values = |it: &TopicSettings| {
        let policy = match it.cleanup_policy {
            CleanupPolicy::Delete => "delete",
            CleanupPolicy::Compact => "compact",
            CleanupPolicy::CompactAndDelete => "compact,delete",
            CleanupPolicy::Keep => "",
        };
        let values: [(&str, &dyn ToString); 9] = [
            ("cleanup.policy", &policy),
            ("max.message.bytes", &it.max_message_bytes),
            ("segment.bytes", &it.segment_bytes),
            ("segment.ms", &it.segment_ms),
            ("delete.retention.ms", &it.delete_retention_ms),
            ("min.compaction.lag.ms", &it.min_compaction_lag_ms),
            ("max.compaction.lag.ms", &it.max_compaction_lag_ms),
            ("min.cleanable.dirty.ratio", &it.min_cleanable_dirty_ratio),
            (
                "unclean.leader.election.enable",
                &it.unclean_leader_election,
            ),
        ];
        values.map(|(key, value)| (key, value.to_string()))
    };
    let defaults = values(&TopicSettings::defaults());
    let mut shown = Vec::from(values(settings));
    shown.retain(|it| !defaults.contains(it));
    shown.push((
        "min.insync.replicas",
        settings.min_insync_replicas.to_string(),
    ));
    for (key, value) in overrides {
        if !shown.iter().any(|it| it.0 == key) {
            shown.push((key, escaped(value)));
        }
    }
    joined(shown.iter().map(|(key, value)| format!("{key}={value}")))
}

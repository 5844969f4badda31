//! Detects partition skew from a sticky partitioner, when keyless records are small or rare.

use super::FLAG_FACTOR;
use crate::insight::observation::message::Message;
use crate::insight::observation::metrics::reading::Spread;
use crate::insight::observation::names;
use crate::insight::observation::placing::placers;
use crate::kafka::settings::PartitionerClass;
use crate::sim::Simulation;
use crate::sim::config::ClientConfig;
use crate::sim::ids::PartitionIndex;
use crate::sim::view::{GroupPartitionView, GroupView, PartitionView};
use crate::text::number::count;

/// The share of a topic's records that counts as skew even with only two partitions.
const SKEWED_SHARE: f64 = 0.9;
/// The consecutive records and seconds on one partition that warn even without consumer lag.
const LONG_RUN: (f64, f64) = (100.0, 15.0);
/// The consecutive records on one partition, and unread there, that affect a consumer group.
const BACKLOG_RECORDS: u64 = 20;

/// The partition of a topic that a sticky partitioner overloads, and the warning's text.
pub(in crate::insight) fn find(
    simulation: &Simulation,
    partitions: &[PartitionView],
    groups: &[GroupView],
) -> Option<(PartitionIndex, Message)> {
    let spread = Spread::of(partitions)?;
    let number = partitions.len() as u32;
    let config = simulation.config();
    let topic = partitions[0].topic;
    if number == 1
        || !simulation.focus().has_topic(topic)
        || spread.max_over_mean <= FLAG_FACTOR.min(SKEWED_SHARE * f64::from(number))
        || !placers(config, topic).all(|it| it.is_free(number))
    {
        return None;
    }
    let fullest = partitions.iter().find(|it| it.index == spread.fullest)?;
    let total: u64 = partitions.iter().map(|it| it.records_in).sum();
    let is_backlogged = groups.iter().any(|it| is_backlogged(it, fullest.index));
    placers(config, topic).find_map(|load| {
        let rate = simulation.producer(load.producer).rate_asked;
        let (records, setting) = match simulation.client_settings(load.producer) {
            ClientConfig::Java(it) if it.partitioner.class == PartitionerClass::BuiltIn => (
                f64::from(it.batch_size) * fullest.records_in as f64 / fullest.bytes_in as f64,
                format!("batch.size={}", it.batch_size),
            ),
            ClientConfig::Rdkafka(it) if load.load.keys.keys.is_empty() => (
                rate * it.sticky_linger_ms as f64 / 1e3,
                format!("sticky.partitioning.linger.ms={}", it.sticky_linger_ms),
            ),
            _ => return None,
        };
        let is_long =
            LONG_RUN.0 <= records.min(total as f64) && 0.0 < rate && LONG_RUN.1 <= records / rate;
        (is_long || (is_backlogged && BACKLOG_RECORDS <= records as u64)).then(|| {
            let headline = format!("topic `{}` is skewed", names::topic(config, topic));
            let detail = format!(
                ": {} has {} of its {} records, because the sticky partitioner of producer \
                     `{}` sends about {} records in a row to one partition ({setting})",
                names::partition(config, fullest.index),
                count(fullest.records_in),
                count(total),
                names::producer(config, load.producer),
                count(records as u64)
            );
            let message = Message::new(headline).and(detail);
            (fullest.index, message)
        })
    })
}

/// Whether one member of several has most of its group's unread records, in this partition.
fn is_backlogged(group: &GroupView, partition: PartitionIndex) -> bool {
    let all = group.partitions.iter();
    let total: u64 = all.clone().filter_map(GroupPartitionView::unread).sum();
    let mut of_partition = all.filter(|it| it.partition == partition);
    let unread = of_partition
        .find_map(GroupPartitionView::unread)
        .unwrap_or(0);
    1 < group.members && BACKLOG_RECORDS.max(total / 2) <= unread
}

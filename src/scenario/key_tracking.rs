//! Turns on record history for the topics whose keys a command may move to other partitions,
//! whether the command is in the timeline or typed.

use super::Scenario;
use crate::insight::observation::placing::placers;
use crate::sim::command::Command;
use crate::sim::command::operation::Operation;
use crate::sim::config::buffer_limit::peak_rate;
use crate::sim::config::{Config, HistoryDetail, Peer};
use crate::sim::ids::TopicIndex;

/// Tracking this many records one by one takes well under a second.
const WATCHED_RECORDS_MAX: u64 = 500_000;

/// The `topics` whose keys the operations may move, by adding partitions or changing a
/// partitioner. None if the run's keyed loads send more than [`WATCHED_RECORDS_MAX`] records.
pub(super) fn moved<'a>(
    topics: &[TopicIndex],
    operations: impl Iterator<Item = &'a Operation>,
    config: &Config,
) -> Vec<TopicIndex> {
    let mut grown = Vec::new();
    let mut repartitioned = Vec::new();
    for operation in operations {
        if let Some((topic, partitions)) = operation.command().and_then(Command::growth)
            && topics.contains(&topic)
            && config.has_grown(topic, partitions)
        {
            grown.push(topic);
        }
        for deploy in operation.client_changes() {
            if deploy
                .settings
                .iter()
                .any(|(key, _)| key.starts_with("partitioner"))
            {
                repartitioned.extend(deploy.target.hosts());
            }
        }
    }
    // Producers with different partitioners may split their keys from the start.
    let is_mixed = |&topic: &TopicIndex| {
        let keyed = placers(config, topic).filter(|it| it.is_keyed(config.partitions_of(topic)));
        let mut placings = keyed.map(|it| it.placing);
        placings
            .next()
            .is_some_and(|first| placings.any(|it| it != first))
    };
    grown.extend(topics.iter().copied().filter(is_mixed));
    if grown.is_empty() && repartitioned.is_empty() || keyed_records(config) > WATCHED_RECORDS_MAX {
        return Vec::new();
    }
    let may_move = |topic: &TopicIndex| {
        placers(config, *topic).any(|placer| {
            placer.first_key().is_some()
                && (grown.contains(topic)
                    || repartitioned.contains(&Peer::Producer(placer.producer)))
        })
    };
    topics.iter().copied().filter(may_move).collect()
}

pub(super) fn history(config: &Config, topic: TopicIndex) -> Option<HistoryDetail> {
    Some(config.topics[topic.index()].existing.as_ref()?.history)
}

pub(super) fn track(config: &mut Config, topics: &[TopicIndex]) {
    for topic in topics {
        if let Some(existing) = &mut config.topics[topic.index()].existing {
            existing.history = HistoryDetail::Records;
        }
    }
}

/// The most records with keys that the loads can send.
fn keyed_records(config: &Config) -> u64 {
    let loads = config.producers.iter().flat_map(|producer| &producer.loads);
    let records = loads.filter(|load| !load.keys.keys.is_empty()).map(|load| {
        let unlimited = peak_rate(load) * config.duration.as_seconds();
        load.records_max
            .unwrap_or(u64::MAX)
            .min(unlimited.ceil() as u64)
    });
    records.fold(0, u64::saturating_add)
}

impl Scenario {
    /// The values of `--set` that keep this run's history where a file with these operations would
    /// derive another, as after a command that moved keys was left out or rewound.
    pub(crate) fn history_overrides<'a>(
        &self,
        operations: impl Iterator<Item = &'a Operation>,
        config: &Config,
    ) -> Vec<String> {
        let topics: Vec<_> = self.config.topic_indices().collect();
        let moved = moved(&topics, operations, config);
        let pinned = topics.iter().filter_map(|topic| {
            let value = match (history(config, *topic)?, moved.contains(topic)) {
                (HistoryDetail::Records, false) if self.optional_history.contains(topic) => {
                    "records"
                }
                (HistoryDetail::Sums, true) if !self.is_rehearsal() => "sums",
                _ => return None,
            };
            Some(format!(
                "topic.{}.history={value}",
                config.topics[topic.index()].name
            ))
        });
        pinned.collect()
    }
}

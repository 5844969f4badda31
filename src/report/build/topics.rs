//! Builds the topic section of a report: totals, partition skew and the hottest keys.

use std::collections::BTreeMap;

use crate::insight::measurement::skew::{self, Finding};
use crate::insight::observation::metrics::reading::Spread;
use crate::insight::observation::names;
use crate::report::model::{HotKey, Measured, SkewSummary, TopicSummary, rounded};
use crate::session::Session;
use crate::sim::ids::TopicIndex;
use crate::sim::view::PartitionView;

/// The most hot keys reported per topic.
const HOTTEST_MAX: usize = 10;

/// The summary of each topic, by name.
pub(super) fn of(session: &Session) -> BTreeMap<String, TopicSummary> {
    let views = session.simulation().partition_views();
    let topics = views.chunk_by(|one, next| one.topic == next.topic);
    let named = topics.filter_map(|partitions| {
        let topic = partitions.first()?.topic;
        let name = names::topic(session.simulation().config(), topic);
        Some((name.to_owned(), summary(session, topic, partitions)))
    });
    named.collect()
}

/// The number of records appended to each topic, by topic index.
pub(super) fn totals(session: &Session) -> Vec<u64> {
    let simulation = session.simulation();
    let mut totals = vec![0; simulation.config().topics.len()];
    for partition in simulation.partitions() {
        let (topic, records) = simulation.records_in(partition);
        totals[topic.index()] += records;
    }
    totals
}

fn summary(session: &Session, topic: TopicIndex, partitions: &[PartitionView]) -> TopicSummary {
    let simulation = session.simulation();
    let config = simulation.config();
    let spread = Spread::of(partitions);
    let skew = match skew::find(simulation, topic, partitions) {
        Finding::Skewed(skew) => Some(SkewSummary {
            partition: names::partition(config, skew.spread.fullest),
            cause: skew.name(simulation),
            text: skew.text(simulation),
        }),
        Finding::Even | Finding::TooFew => None,
    };
    let (_, keyed) = simulation.keys_sent(topic);
    let hottest = simulation.hottest_keys(topic, HOTTEST_MAX);
    TopicSummary {
        partitions: partitions.len() as u64,
        records_in: partitions
            .iter()
            .map(|partition| partition.records_in)
            .sum(),
        bytes_in: partitions.iter().map(|partition| partition.bytes_in).sum(),
        max_over_mean: Measured::new(spread.map(|spread| spread.max_over_mean)),
        cv: Measured::new(spread.map(|spread| spread.cv)),
        hottest_keys: hottest
            .iter()
            .map(|key| HotKey {
                key: skew::shown(&key.key),
                partition: key.partition,
                records: key.records,
                share: rounded(key.records as f64 / keyed.max(1) as f64),
            })
            .collect(),
        skew,
    }
}

//! Detects partition skew, where one partition has far more records than the others, and its cause.
//!
//! Causes are tried in order of how actionable they are: an explicit partition, a null key, fewer
//! keys than partitions, a hot key, then hash collisions. If keys do not decide the partition, the
//! causes are those that partitioners react to: racks, and slow brokers or links.

pub(crate) mod load;
pub(in crate::insight) mod sticky;

use std::collections::BTreeSet;

use crate::compact::SortedSet;
use crate::insight::measurement::obstacle::{DISK_SKEWS, for_each_backed_up, of_follower};
use crate::kafka::settings::PartitionerClass;
use crate::sim::Simulation;
use crate::sim::config::Config;
use crate::sim::fact::{LinkState, Node};
use crate::sim::ids::{BrokerIndex, TopicIndex};
use crate::sim::time::SimSpan;
use crate::sim::view::{BrokerView, PartitionView};

use crate::insight::observation::metrics::reading::Spread;
use crate::insight::observation::metrics::sampler::traffic::Volume;
use crate::insight::observation::names;
use crate::insight::observation::placing::{Placer, Placing, placers};

/// A partition with more than this many times its topic's mean records is flagged.
pub(crate) const FLAG_FACTOR: f64 = 2.0;
/// The minimum mean records per partition for judging the skew of keyed records.
const SPREAD_RECORDS: u64 = 100;
/// The minimum mean bytes per partition for judging the skew of keyless records, which stick to one
/// partition for a whole batch.
const SPREAD_BYTES: u64 = 1024 * 1024;
/// The share of a partition's records that makes one key the cause.
const CAUSE_SHARE: f64 = 0.5;
/// The share of a partition's excess over the mean that makes an unusually frequent key the cause.
const CAUSE_EXCESS_SHARE: f64 = 0.6;
/// How many of the hottest keys are examined.
const HOTTEST_MAX: usize = 64;
/// A broker is slow if its time per request exceeds the fastest broker's by this much.
const REQUEST_TIME_BEHIND: SimSpan = SimSpan::from_millis(5);
/// A broker is slow if its pending requests exceed this multiple of the mean of all brokers.
const REQUESTS_OVER_MEAN: f64 = 2.0;
/// Fewer pending requests than this never make a broker slow.
const REQUESTS_MIN: u32 = 4;
/// The maximum characters of a key in a message.
const KEY_CHARS_MAX: usize = 40;

/// Why a partition has far more records than the others.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Cause {
    /// The application sets the partition explicitly.
    Named,
    /// There are fewer keys than partitions.
    FewKeys(u64),
    /// One key has most of its records.
    HotKey {
        /// The key, escaped for a terminal.
        key: String,
        /// Its share of the topic's records.
        share: f64,
    },
    /// Many keys hash there.
    Hashing,
    /// The partitioner hashes the null key like any other key.
    NullKey,
    /// Producers prefer leaders in this rack, which is the rack of the partition's leader.
    Rack(String),
    /// Its leader is slow, and records without a deciding key stick to it.
    SlowBroker(BrokerIndex),
    /// The link to its leader is slow, with the same effect.
    SlowLink(BrokerIndex),
    /// The leaders of other partitions are slow or unavailable, and producers avoid them.
    SlowOthers,
    /// Keys do not decide, and the partitioner happened to choose it more often.
    Chance,
}

/// A topic that is spread unevenly.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Skew {
    /// The degree of skew.
    pub(crate) spread: Spread,
    /// The cause of the skew.
    pub cause: Cause,
}

/// The result of a topic's skew analysis.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Finding {
    /// There are too few records to judge.
    TooFew,
    /// No partition has more than [`FLAG_FACTOR`] times the mean.
    Even,
    /// A partition exceeds that factor.
    Skewed(Skew),
}

impl Skew {
    /// `None` if real clients write to the topic, whose keys and partitioner are unknown.
    fn known_cause(&self, simulation: &Simulation) -> Option<&Cause> {
        let is_real = simulation.has_real_records(self.spread.fullest.name().topic);
        (!is_real).then_some(&self.cause)
    }

    /// [`Cause::words`], as far as the cause is known.
    pub(crate) fn text(&self, simulation: &Simulation) -> String {
        self.cause
            .text_for(self.spread.fullest.name().topic, simulation)
    }

    /// [`Cause::name`], as far as the cause is known.
    pub(crate) fn name(&self, simulation: &Simulation) -> &'static str {
        self.known_cause(simulation).map_or("unknown", Cause::name)
    }
}

impl Cause {
    /// [`Cause::words`], unless real clients write to the topic.
    pub(in crate::insight) fn text_for(
        &self,
        topic: TopicIndex,
        simulation: &Simulation,
    ) -> String {
        if simulation.has_real_records(topic) {
            return "the keys or partitioner of a real client favor it".to_owned();
        }
        self.words(simulation.config())
    }

    /// A description of the cause: `key tenant-1 has 15.8% of the records`.
    pub fn words(&self, config: &Config) -> String {
        match self {
            Self::Named => "the application sets the partition explicitly".to_owned(),
            Self::FewKeys(1) => "there is only one key".to_owned(),
            Self::FewKeys(keys) => format!("there are only {keys} keys"),
            Self::HotKey { key, share } => {
                format!("key {key} has {:.1}% of the records", share * 100.0)
            }
            Self::SlowBroker(broker) => {
                format!("broker {} is slow", names::broker(config, *broker))
            }
            Self::SlowLink(broker) => {
                format!(
                    "the link to broker {} is slow",
                    names::broker(config, *broker)
                )
            }
            Self::SlowOthers => "other partition leaders are slow or unavailable".to_owned(),
            Self::Hashing => "many keys hash to it".to_owned(),
            Self::NullKey => "null keys hash to it".to_owned(),
            Self::Rack(rack) => {
                let rack = names::shown(rack);
                format!("producers prefer leaders in rack {rack}")
            }
            Self::Chance => "the partitioner chose it more often, regardless of key".to_owned(),
        }
    }

    /// A short description for a pane: `hot key tenant-1 15.8%`.
    pub(crate) fn brief(&self, config: &Config) -> String {
        match self {
            Self::Named => "explicit partition".to_owned(),
            Self::FewKeys(1) => "only one key".to_owned(),
            Self::FewKeys(keys) => format!("only {keys} keys"),
            Self::HotKey { key, share } => format!("hot key {key} {:.1}%", share * 100.0),
            Self::NullKey => "null keys hash to it".to_owned(),
            Self::Rack(rack) => format!("preferred rack {}", names::shown(rack)),
            Self::SlowOthers => "other leaders are slow".to_owned(),
            Self::Chance => "partitioner's choice".to_owned(),
            Self::SlowBroker(_) | Self::SlowLink(_) | Self::Hashing => self.words(config),
        }
    }

    /// The machine-readable name.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Named => "named-partition",
            Self::FewKeys(_) => "few-keys",
            Self::HotKey { .. } => "hot-key",
            Self::SlowBroker(_) => "slow-broker",
            Self::SlowLink(_) => "slow-link",
            Self::SlowOthers => "slow-others",
            Self::Hashing => "hashing",
            Self::NullKey => "null-key",
            Self::Rack(_) => "rack",
            Self::Chance => "chance",
        }
    }
}

/// Analyses the skew of all records of a topic so far, given the views of its partitions.
pub fn find(simulation: &Simulation, topic: TopicIndex, partitions: &[PartitionView]) -> Finding {
    // The keys of a background flow are not counted, so its skew has no known cause.
    let is_exact = simulation.focus().has_topic(topic);
    let Some(spread) = is_exact.then(|| Spread::of(partitions)).flatten() else {
        return Finding::TooFew;
    };
    if !is_enough(simulation.config(), topic, partitions) {
        return Finding::TooFew;
    }
    let fullest = partitions
        .iter()
        .find(|partition| partition.index == spread.fullest);
    match fullest {
        Some(fullest) if FLAG_FACTOR < spread.max_over_mean => Finding::Skewed(Skew {
            spread,
            cause: cause(simulation, partitions, fullest),
        }),
        _ => Finding::Even,
    }
}

/// Why `fullest` has so many of the records of `partitions`, which are those of its topic.
pub fn cause(
    simulation: &Simulation,
    partitions: &[PartitionView],
    fullest: &PartitionView,
) -> Cause {
    let config = simulation.config();
    let topic = fullest.topic;
    let count = partitions.len() as u32;
    let loads: Vec<Placer<'_>> = placers(config, topic).collect();
    if loads
        .iter()
        .any(|load| load.placing == Placing::Named(fullest.number))
    {
        return Cause::Named;
    }
    let null_key_partition = |load: &Placer<'_>| {
        let is_null = load.load.keys.keys.is_empty();
        is_null.then(|| load.placing.place(None, count)).flatten()
    };
    if loads
        .iter()
        .any(|load| null_key_partition(load) == Some(fullest.number))
    {
        return Cause::NullKey;
    }
    if loads.iter().any(|load| load.is_keyed(count)) {
        cause_among_keys(simulation, partitions, fullest)
    } else {
        cause_without_keys(simulation, &loads, partitions, fullest)
    }
}

/// Whether only the random choices of sticky partitioners skew these partitions of one topic. Such
/// a skew evens out, unlike that of a rack, a slow broker or the `RoundRobinPartitioner`.
pub(crate) fn evens_out(simulation: &Simulation, partitions: &[PartitionView]) -> bool {
    let Some(fullest) = partitions.iter().max_by_key(|it| it.records_in) else {
        return false;
    };
    let is_random = |load: Placer<'_>| match load.current(simulation).placing {
        Placing::Java(settings) if settings.class == PartitionerClass::RoundRobin => false,
        _ => load.is_free(partitions.len() as u32),
    };

    placers(simulation.config(), fullest.topic).all(is_random)
        && cause(simulation, partitions, fullest) == Cause::Chance
}

/// The cause if keys determine the partition.
fn cause_among_keys(
    simulation: &Simulation,
    partitions: &[PartitionView],
    fullest: &PartitionView,
) -> Cause {
    let topic = fullest.topic;
    let (keys, keyed) = simulation.keys_sent(topic);
    let total: u64 = partitions
        .iter()
        .map(|partition| partition.records_in)
        .sum();
    // The keys of other loads may be absent, or too many to be counted.
    let has_few = |load: Placer<'_>| {
        (1..=HOTTEST_MAX.max(partitions.len())).contains(&load.load.keys.keys.len())
    };
    let is_complete = total <= keyed || placers(simulation.config(), topic).all(has_few);
    let keyed = if is_complete { keyed } else { total };
    if is_complete && 0 < keys && keys < partitions.len() as u64 {
        return Cause::FewKeys(keys);
    }
    let in_partition = simulation.hottest_keys_of(topic, fullest.number, HOTTEST_MAX);
    let excess = fullest.records_in as f64 - total as f64 / partitions.len() as f64;
    let is_cause = |records: f64| {
        let is_frequent =
            !is_complete || FLAG_FACTOR * keyed as f64 / keys.max(1) as f64 <= records;
        CAUSE_SHARE * fullest.records_in as f64 <= records
            || (is_frequent && 0.0 < excess && CAUSE_EXCESS_SHARE * excess <= records)
    };
    match in_partition.first() {
        Some(hot) if is_cause(hot.records as f64) => {
            // Other producers may send the key elsewhere: its share is that of all its records.
            let everywhere = simulation.hottest_keys(topic, HOTTEST_MAX);
            let same = everywhere.iter().find(|count| count.key == hot.key);
            Cause::HotKey {
                key: shown(&hot.key),
                share: same.unwrap_or(hot).records as f64 / keyed.max(1) as f64,
            }
        }
        _ => Cause::Hashing,
    }
}

/// The cause if keys do not determine the partition.
fn cause_without_keys(
    simulation: &Simulation,
    loads: &[Placer<'_>],
    partitions: &[PartitionView],
    fullest: &PartitionView,
) -> Cause {
    let Some(leader) = fullest.leader else {
        return Cause::Chance;
    };
    if let Some(rack) = preferred_rack(simulation.config(), loads, leader) {
        return Cause::Rack(rack.to_owned());
    }
    let slow = slow_brokers(simulation);
    if slow.contains(&leader) {
        return Cause::SlowBroker(leader);
    }
    if is_link_slow(simulation, loads, leader) {
        return Cause::SlowLink(leader);
    }
    let others: SortedSet<_> = partitions.iter().map(|other| other.leader).collect();
    let is_behind = |other: Option<BrokerIndex>| {
        other.is_none_or(|other| slow.contains(&other) || is_link_slow(simulation, loads, other))
    };
    let awaits_follower = |other: &PartitionView| {
        let leader = other.leader.filter(|_| other.index != fullest.index);
        let is_held = |&it: &BrokerIndex| {
            leader
                .and_then(|leader| of_follower(it, leader, simulation))
                .is_some()
        };
        other.isr.iter().any(is_held)
    };
    if others.into_iter().any(is_behind) || partitions.iter().any(awaits_follower) {
        return Cause::SlowOthers;
    }
    Cause::Chance
}

/// The rack of a broker, if one of these loads prefers leaders there.
fn preferred_rack<'a>(
    config: &'a Config,
    loads: &[Placer<'_>],
    leader: BrokerIndex,
) -> Option<&'a str> {
    let rack = config.brokers.get(leader.index())?.rack.as_deref()?;
    let prefers = |load: &Placer<'_>| match load.placing {
        Placing::Java(settings) => settings.preferred_rack.as_deref() == Some(rack),
        Placing::Librdkafka(_) | Placing::Named(_) => false,
    };
    loads.iter().any(prefers).then_some(rack)
}

/// Whether the link from any of these loads' producers to a broker is degraded or down.
fn is_link_slow(simulation: &Simulation, loads: &[Placer<'_>], broker: BrokerIndex) -> bool {
    loads.iter().any(|load| {
        let connections = simulation.producer(load.producer).connections;
        let mut in_partition = connections
            .iter()
            .filter(|it| it.node == Node::Broker(broker));
        in_partition.any(|connection| connection.link != LinkState::Up)
    })
}

/// The slow brokers: those with a write backlog, slow request handlers, or many pending requests
/// that hold up a producer.
pub(crate) fn slow_brokers(simulation: &Simulation) -> BTreeSet<BrokerIndex> {
    let brokers = simulation.config().broker_indices();
    let views: Vec<BrokerView> = brokers.map(|index| simulation.broker(index)).collect();
    let requests: u32 = views.iter().map(|view| view.requests).sum();
    let mean = f64::from(requests) / views.len().max(1) as f64;
    let quickest = views.iter().map(|view| view.request_time).min();
    let is_slow = |view: &&BrokerView| {
        let has_many =
            REQUESTS_MIN <= view.requests && REQUESTS_OVER_MEAN * mean < f64::from(view.requests);
        let takes_long =
            quickest.is_some_and(|least| least + REQUEST_TIME_BEHIND <= view.request_time);
        let is_awaited = |producer| {
            let mut waits = false;
            for_each_backed_up(&simulation.producer(producer), simulation, |partition| {
                waits |= simulation.leader_of(partition) == Some(view.index);
            });
            waits
        };
        DISK_SKEWS <= view.disk_backlog
            || (has_many && simulation.exact_producers().any(is_awaited))
            || takes_long
    };
    views
        .iter()
        .filter(is_slow)
        .map(|view| view.index)
        .collect()
}

/// Whether any load chooses the partition per record, by key or explicitly.
fn is_keyed(config: &Config, topic: TopicIndex, partitions: u32) -> bool {
    placers(config, topic).any(|load| !load.is_free(partitions))
}

/// A key, escaped for a terminal and truncated.
pub fn shown(key: &[u8]) -> String {
    let text = names::key(key);
    match text.char_indices().nth(KEY_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}

/// The least that a topic with `count` partitions must have received before its skew is judged.
fn volume_min(config: &Config, topic: TopicIndex, count: u64) -> Volume {
    let mut volume = Volume::default();
    if is_keyed(config, topic, count as u32) {
        volume.records = SPREAD_RECORDS * count;
    } else {
        volume.bytes = SPREAD_BYTES * count;
    }
    volume
}

fn is_enough(config: &Config, topic: TopicIndex, partitions: &[PartitionView]) -> bool {
    let sum = |value: fn(&PartitionView) -> u64| partitions.iter().map(value).sum::<u64>();
    let appended = Volume {
        records: sum(|partition| partition.records_in),
        bytes: sum(|partition| partition.bytes_in),
    };
    appended.reaches(volume_min(config, topic, partitions.len() as u64))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_in_messages_are_escaped_and_truncated() {
        assert_eq!(shown("tenant-1".as_bytes()), "tenant-1");
        assert_eq!(shown(b"\x00\x00\x04\x1b"), "\\0\\0\\u{4}\\u{1b}");
        assert_eq!(shown(&[b'k'; 100]).chars().count(), KEY_CHARS_MAX + 1);
    }
}

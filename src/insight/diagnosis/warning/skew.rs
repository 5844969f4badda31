//! Warning checks for partitioning: hot or unused partitions, and producers that hash a key
//! differently.

use std::borrow::Cow;
use std::cell::LazyCell;

use super::{Checked, Checkup};
use crate::compact::SortedSet;
use crate::insight::measurement::skew::load::{Reason, SUSTAINED_FACTOR, TopicLoad};
use crate::insight::measurement::skew::{self, sticky};
use crate::insight::observation::message::Message;
use crate::insight::observation::metrics::reading::{Spread, of_topic};
use crate::insight::observation::names;
use crate::insight::observation::placing::{Placer, Placing, placers};
use crate::kafka::settings::PartitionerClass;
use crate::sim::config::Call;
use crate::sim::ids::{ProducerIndex, TopicIndex};
use crate::sim::view::{PartitionView, ProcessState};

/// The maximum number of a writer's keys that are compared with another's.
const COMPARED_KEYS_MAX: usize = 4_096;

/// With fewer partitions, a few keys leave half of them unused by chance.
const PARTITIONS_MIN: usize = 4;
/// The records of each used partition from which the others are no longer about to get their turn.
const RECORDS_MIN: u64 = 50;
/// A partition with this many times the mean is hot, even before that warning has enough samples.
const HOT: u64 = 3;

/// Half of the partitions get nothing, which leaves the others just below the limit for skew.
pub(super) fn unused_partitions(topic: TopicIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let config = checkup.config();
    let partitions = of_topic(checkup.partitions, topic);
    let count = partitions.len();
    let unused = partitions.iter().filter(|it| it.records_in == 0).count();
    if count < PARTITIONS_MIN || 2 * unused < count || config.has_grown(topic, count as u32) {
        return None;
    }

    // Any other partitioner reaches every available partition in time.
    let is_fixed = |placer: Placer<'_>| match placer.current(checkup.simulation).placing {
        Placing::Java(it) if it.class == PartitionerClass::RoundRobin => true,
        Placing::Named(_) => false,
        _ => placer.is_keyed(count as u32),
    };
    let is_settled =
        |it: &PartitionView| it.leader.is_some() && !(1..RECORDS_MIN).contains(&it.records_in);
    let records = partitions.iter().map(|it| it.records_in);
    let busiest = records.clone().max().unwrap_or(0);
    let holds = busiest * (count as u64) < HOT * records.sum::<u64>()
        && partitions.iter().all(is_settled)
        && placers(config, topic).next().is_some()
        && placers(config, topic).all(is_fixed)
        && skewed_partitions(topic, checkup).is_none();
    holds.then(|| {
        let name = names::topic(config, topic);
        Checked::Raised(Message::new(format!(
            "{unused} of the {count} partitions of `{name}` get no records"
        )))
    })
}

/// One partition gets far more than its share.
pub(super) fn skewed_partitions(topic: TopicIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let simulation = checkup.simulation;
    let config = checkup.config();
    let partitions = of_topic(checkup.partitions, topic);
    // An even topic is spared the search for its window.
    Spread::of(partitions).filter(|spread| {
        SUSTAINED_FACTOR < spread.max_over_mean || config.has_grown(topic, partitions.len() as u32)
    })?;
    let load = TopicLoad::of(simulation, checkup.traffic, partitions, checkup.groups)?;
    let hot = load.hot.first().filter(|hot| hot.sticky.is_none())?;
    let view = partitions.iter().find(|view| view.index == hot.partition)?;
    let headline = format!(
        "{} is a hot partition",
        names::partition(config, hot.partition)
    );
    let detail = format!(
        ": it received {:.1} times the mean of topic `{}` {} because {}",
        hot.factor,
        names::topic(config, topic),
        load.window_text(),
        Reason::of(simulation, partitions, view).text
    );
    Some(Checked::Raised(Message::new(headline).and(detail)))
}

/// A sticky partitioner overloads one partition.
pub(super) fn sticky_skew(topic: TopicIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let partitions = of_topic(checkup.partitions, topic);
    let (_, message) = sticky::find(checkup.simulation, partitions, checkup.groups)?;
    Some(Checked::Raised(message))
}

/// Two producers put the same key on different partitions.
pub(super) fn mixed_hashing(topic: TopicIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let partitions = of_topic(checkup.partitions, topic);
    let is_exact = checkup.simulation.focus().has_topic(topic);
    if !is_exact || partitions.iter().all(|partition| partition.records_in == 0) {
        return None;
    }
    let config = checkup.config();
    let writers = distinct(checkup, topic);
    let count = partitions.len() as u32;
    for (at, one) in writers.iter().enumerate() {
        for other in &writers[at + 1..] {
            if let Some(key) = key_mapped_differently(one, other, count) {
                let headline = format!(
                    "key {} of topic `{}` is on several partitions",
                    skew::shown(key),
                    names::topic(config, topic)
                );
                let detail = format!(
                    ": producer `{}` {}, producer `{}` {}; per-key ordering is lost",
                    names::producer(config, one.producer),
                    one.placing.words(key, count),
                    names::producer(config, other.producer),
                    other.placing.words(key, count)
                );
                return Some(Checked::Raised(Message::new(headline).and(detail)));
            }
        }
    }
    None
}

/// The keys that a load or a script sends to a topic.
struct Writer<'a> {
    producer: ProducerIndex,
    placing: Placing<'a>,
    keys: Cow<'a, [Vec<u8>]>,
}

/// A topic's started writers of keys, one for each distinct combination of partitioner and keys.
fn distinct<'a>(checkup: &Checkup<'a>, topic: TopicIndex) -> Vec<Writer<'a>> {
    let config = checkup.config();
    let simulation = checkup.simulation;
    let loads = placers(config, topic).map(|placer| Writer {
        producer: placer.producer,
        placing: placer.current(simulation).placing,
        keys: Cow::Borrowed(&placer.load.keys.keys),
    });
    let scripts = config.producer_indices().filter_map(|producer| {
        let steps = config.producers[producer.index()].script.iter();
        let keys = steps.filter_map(|step| match &step.call {
            Call::Produce(it) if it.topic == topic && it.partition.is_none() => it.key.clone(),
            _ => None,
        });
        let keys: Cow<'_, [_]> = keys.take(COMPARED_KEYS_MAX).collect();
        (!keys.is_empty()).then(|| Writer {
            producer,
            placing: Placing::of_client(simulation.client_settings(producer)),
            keys,
        })
    });
    let mut distinct: Vec<Writer<'_>> = Vec::new();
    let writers = loads.filter(|it| !it.keys.is_empty()).chain(scripts);
    let has_started =
        |it: &Writer<'_>| simulation.producer(it.producer).state != ProcessState::NotStarted;
    for writer in writers.filter(has_started) {
        let is_known = distinct.iter().any(|known| {
            known.placing == writer.placing && known.keys.as_ptr() == writer.keys.as_ptr()
        });
        if !is_known {
            distinct.push(writer);
        }
    }
    distinct
}

/// A key that two different producers send to different partitions.
fn key_mapped_differently<'a>(
    one: &'a Writer<'_>,
    other: &'a Writer<'_>,
    partitions: u32,
) -> Option<&'a Vec<u8>> {
    if one.placing == other.placing || one.producer == other.producer {
        return None;
    }
    let compared = |writer: &'a Writer<'_>| writer.keys.iter().take(COMPARED_KEYS_MAX);
    let known = LazyCell::new(|| compared(one).collect::<SortedSet<_>>());
    compared(other).enumerate().find_map(|(index, key)| {
        let targets = [one.placing, other.placing].map(|it| it.place(Some(key), partitions));
        // Writers of the same keys usually list them in the same order.
        let is_shared = || one.keys.get(index) == Some(key) || known.contains(&key);
        (targets[0] != targets[1] && is_shared()).then_some(key)
    })
}

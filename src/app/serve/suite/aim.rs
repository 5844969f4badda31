//! Chooses, from a healthy run, the topic that a fault aims at and the progress that starts it.
//!
//! The batch that fires the trigger supplies the names for the fault's placeholders, because
//! partitions and transactional ids differ between runs.

use std::cmp::Reverse;

use super::trial::Observed;
use crate::compact::Sort;
use crate::scenario::served::fault::{Fault, Sizes};
use crate::scenario::served::placeholders;
use crate::sim::time::SimSpan;
use crate::wire::traffic::{Guarantee, SLOT, Slot, Trigger};

/// The most topics for which a fault on one topic is repeated.
pub(super) const TOPICS_MAX: usize = 3;
/// A fault starts after this fraction of a topic's activity.
const START_DIVISOR: u64 = 3;
/// The quota is this fraction of what one broker receives of the topic in a second.
const QUOTA_DIVISOR: u64 = 4;

#[derive(Clone, Debug)]
pub(super) struct Aim {
    pub(super) trigger: Trigger,
    pub(super) sizes: Sizes,
}

/// The aims of a fault's runs, or why it does not apply. `only` restricts them to one topic.
pub(super) fn of(
    fault: &Fault,
    healthy: &Observed,
    only: Option<&str>,
) -> Result<Vec<Aim>, String> {
    let needs_group = fault.names(placeholders::GROUP);
    let needs_transaction = fault.names(placeholders::TRANSACTIONAL_ID);
    let traffic = &healthy.traffic;
    let mut topics = ranked(healthy);
    let seeds = seeds(healthy);
    topics.retain(|name| only.map_or(!seeds.contains(name), |only| only == *name));
    let subject = only.map_or("the application", |_| "that topic's producer");
    if needs_transaction {
        topics.retain(|name| traffic.topics[*name].has_transactions());
        if topics.is_empty() {
            return Err(format!("{subject} uses no transactions"));
        }
    }
    let group = match &traffic.group {
        None if needs_group => return Err("the application uses no group".to_owned()),
        group => group.as_ref().filter(|_| needs_group),
    };
    let aim = |name: &str| {
        let topic = &traffic.topics[name];
        let guarantee = if needs_transaction {
            Guarantee::Transactional
        } else {
            topic.guarantee()
        };
        let slots = &topic.writers[&guarantee].slots;
        let (from, to) = group.map_or((0, slots.len()), |group| {
            (
                slots.partition_point(|slot| slot.start < group.first),
                slots.partition_point(|slot| slot.start <= group.last + SLOT),
            )
        });
        let start = from + start_of(slots.get(from..to)?)?;
        let topic = healthy.topics.get(name)?;
        Some(Aim {
            trigger: Trigger {
                topic: name.to_owned(),
                records: slots[..start].iter().map(|slot| slot.records).sum::<u64>()
                    + slots[start].records / START_DIVISOR,
                guarantee,
                needs_group,
            },
            sizes: Sizes {
                partitions: topic.partitions,
                replicas: topic.replicas,
                low_byte_rate: low_byte_rate(&slots[start..], topic.leaders.len()),
            },
        })
    };
    let mut aims: Vec<_> = topics.into_iter().filter_map(aim).collect();
    if aims.is_empty() {
        return Err("it writes nothing while its group is active".to_owned());
    }
    aims.retain(|aim| aim.sizes.replicas > 1 || !fault.needs_followers());
    if aims.is_empty() {
        return Err("the topic has only one replica".to_owned());
    }
    aims.truncate(if fault.is_per_topic() { TOPICS_MAX } else { 1 });
    Ok(aims)
}

/// The topics to aim at: those with the weakest producer settings first, and then the busiest. An
/// output counts twice as much as a topic that may be the application's own input. Seed data is
/// last.
pub(super) fn ranked(healthy: &Observed) -> Vec<&str> {
    let traffic = &healthy.traffic;
    let mut topics: Vec<_> = traffic.topics.iter().collect();
    topics.retain(|(name, _)| {
        healthy
            .topics
            .get(*name)
            .is_some_and(|topic| topic.partitions > 0)
    });
    if topics.iter().any(|(name, _)| !is_streams_internal(name)) {
        topics.retain(|(name, _)| !is_streams_internal(name));
    }
    let seeds = seeds(healthy);
    topics.stable_sort_by_key(|(name, topic)| {
        let is_output = topic.has_transactions() || !traffic.fetched.contains(*name);
        let activity = topic.slots().map(weight).sum::<u64>() * if is_output { 2 } else { 1 };
        (
            seeds.contains(&name.as_str()),
            topic.guarantee().min(Guarantee::Idempotent),
            Reverse(activity),
        )
    });
    topics.into_iter().map(|(name, _)| name.as_str()).collect()
}

/// The topics that the command fills as the input of its own consumer: it reads them, and began to
/// write them before any topic that it does not consume.
pub(super) fn seeds(healthy: &Observed) -> Vec<&str> {
    let traffic = &healthy.traffic;
    let is_read = |name: &str| {
        if healthy.contents.records.consumed.is_empty() {
            traffic.fetched.contains(name)
        } else {
            !healthy.consumed(name).is_empty()
        }
    };
    let starts = traffic
        .topics
        .iter()
        .filter(|(name, _)| !is_streams_internal(name));
    let mut starts: Vec<_> = starts
        .filter_map(|(name, topic)| Some((topic.slots().map(|it| it.start).min()?, name.as_str())))
        .collect();
    starts.stable_sort();
    let first_output = starts
        .iter()
        .position(|(_, name)| !is_read(name) || traffic.topics[*name].has_transactions());
    // Later ones that begin after the group has are stages of a pipeline.
    let joined = traffic.group.as_ref().map(|it| it.first);
    let seeds = starts[..first_output.unwrap_or(0)]
        .iter()
        .enumerate()
        .filter(|(index, (start, _))| *index == 0 || Some(*start) < joined);
    seeds.map(|(_, (_, name))| *name).collect()
}

/// Kafka Streams decides by the clock what it writes to these topics, and purges them.
pub(super) fn is_streams_internal(topic: &str) -> bool {
    topic.ends_with("-changelog") || topic.ends_with("-repartition")
}

/// The square root keeps both a seeding burst and a long trickle from outweighing the main traffic.
fn weight(slot: &Slot) -> u64 {
    slot.records.isqrt()
}

/// The index of the slot in which a fault starts.
fn start_of(slots: &[Slot]) -> Option<usize> {
    let before = slots.iter().map(weight).sum::<u64>() / START_DIVISOR;
    let mut sum = 0;
    slots.iter().position(|slot| {
        sum += weight(slot);
        sum > before
    })
}

fn low_byte_rate(slots: &[Slot], leaders: usize) -> u64 {
    let end = slots[0].start + SimSpan::from_seconds(1);
    let in_one_second = slots.iter().take_while(|slot| slot.start < end);
    let bytes: u64 = in_one_second.map(|slot| slot.bytes).sum();
    (bytes / leaders.max(1) as u64 / QUOTA_DIVISOR).max(1)
}

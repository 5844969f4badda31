//! Warning checks for partitions that are offline or below `min.insync.replicas`.

use super::{Checkup, Verdict};
use crate::insight::names;
use crate::sim::Simulation;
use crate::sim::ids::{BrokerIndex, TopicIndex, TopicPartition};
use crate::sim::view::PartitionView;

pub(super) const TOO_FEW_REPLICAS_FIX: &str = "Raise the replication factor above \
    `min.insync.replicas`, or lower the minimum. From Kafka 3.7, brokers cap it at the factor.";

/// Whether a topic would be under min ISR even with all its replicas in sync.
pub(super) fn has_too_few_replicas(topic: TopicIndex, simulation: &Simulation) -> bool {
    let first = simulation.find_partition(TopicPartition { topic, number: 0 });
    let first = first.map(|partition| simulation.partition_state(partition));
    first.is_some_and(|partition| partition.replicas.len() < partition.min_isr)
}

/// A partition has no leader (Kafka's `OfflinePartitionsCount`).
pub(super) fn partitions_offline(topic: TopicIndex, checkup: &Checkup<'_>) -> Option<Verdict> {
    let (first, more) = first_matching(topic, checkup, |p| p.leader.is_none())?;
    let candidates = leader_candidates(first).into_iter();
    let candidates: Vec<String> = candidates
        .map(|broker| names::broker(checkup.config(), broker))
        .collect();
    let until = match &candidates[..] {
        [] => ", and no replica is eligible, so it needs an unclean election".to_owned(),
        candidates => format!(" until broker {} returns", candidates.join(" or ")),
    };
    let name = names::partition(checkup.config(), first.index);
    Some(Verdict::Raised(match more {
        0 => format!("{name} is offline: it has no leader{until}"),
        more => format!("{name} and {more} more are offline: {name} has no leader{until}"),
    }))
}

/// The ISR is smaller than `acks=all` requires (Kafka's `UnderMinIsrPartitionCount`).
pub(super) fn under_min_isr(topic: TopicIndex, checkup: &Checkup<'_>) -> Option<Verdict> {
    let is_under = |p: &PartitionView| p.leader.is_some() && p.isr.len() < p.min_isr;
    let (first, more) = first_matching(topic, checkup, is_under)?;
    let in_sync = first.isr.len();
    let needed = first.min_isr;
    let name = names::partition(checkup.config(), first.index);
    let subject = match more {
        0 => name,
        more => format!("{name} (and {more} more)"),
    };
    let reason = match first.replicas.len() {
        factor if factor < needed => {
            format!(", because the replication factor of {factor} is below the minimum")
        }
        _ => String::new(),
    };
    Some(Verdict::Raised(format!(
        "{subject} is under min ISR (ISR size {in_sync}, min.insync.replicas={needed}): acks=all \
         writes are rejected{reason}"
    )))
}

/// The first partition of a topic for which `holds` is true, and the number of others.
fn first_matching<'a>(
    topic: TopicIndex,
    checkup: &Checkup<'a>,
    holds: impl Fn(&PartitionView) -> bool,
) -> Option<(&'a PartitionView, usize)> {
    let mut found = checkup.partitions_of(topic).filter(|p| holds(p));
    let first = found.next()?;
    Some((first, found.count()))
}

/// The replicas that can lead an offline partition as soon as they return.
pub(in crate::insight) fn leader_candidates(partition: &PartitionView) -> Vec<BrokerIndex> {
    let mut candidates = partition.isr.clone();
    candidates.extend(&partition.elr);
    if candidates.is_empty() {
        candidates.extend(partition.last_known_leader);
    }
    candidates.retain(|it| partition.replicas.contains(it));
    candidates
}

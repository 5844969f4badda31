//! Warning checks for partitions that are offline or below `min.insync.replicas`.

use super::{Checked, Checkup};
use crate::compact::SortedMap;
use crate::insight::measurement::accounts::Health;
use crate::insight::observation::events::message::count;
use crate::insight::observation::message::Message;
use crate::insight::observation::names;
use crate::sim::Simulation;
use crate::sim::ids::{BrokerIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::PartitionView;

/// A partition has no leader (Kafka's `OfflinePartitionsCount`).
pub(super) fn partitions_offline(topic: TopicIndex, checkup: &Checkup<'_>) -> Option<Checked> {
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
    Some(Checked::Raised(match more {
        0 => Message::new(format!("{name} is offline")).and(format!(": it has no leader{until}")),
        more => Message::new(format!("{name} and {more} more are offline"))
            .and(format!(": {name} has no leader{until}")),
    }))
}

/// The ISR is smaller than `acks=all` requires (Kafka's `UnderMinIsrPartitionCount`).
pub(super) fn under_min_isr(topic: TopicIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let is_under = |p: &PartitionView| Health::of(p) == Health::UnderMinIsr;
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
    let headline =
        format!("{subject} is under min ISR (ISR size {in_sync}, min.insync.replicas={needed})");
    let detail = format!(": acks=all writes are rejected{reason}");
    Some(Checked::Raised(Message::new(headline).and(detail)))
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

/// How long new replicas may fail to gain on their leaders.
const MOVE_STALLED: SimSpan = SimSpan::from_seconds(30);

/// The progress of each topic's reassignments.
#[derive(Clone, Debug, Default)]
pub(crate) struct Moves(SortedMap<TopicIndex, Move>);

#[derive(Clone, Copy, Debug, Default)]
struct Move {
    /// The new replicas, and the records that they lack.
    replicas: usize,
    lag: u64,
    /// The lowest lag of these replicas so far, and its time.
    least: u64,
    since: SimTime,
}

impl Moves {
    pub(crate) fn note(&mut self, partitions: &[PartitionView], simulation: &Simulation) {
        let earlier = std::mem::take(&mut self.0);
        for view in partitions.iter().filter(|it| !it.adding.is_empty()) {
            let progress = self.0.entry(view.topic).or_default();
            for replica in simulation
                .log_view(view.index)
                .replicas()
                .filter(|it| view.adding.contains(&it.broker) && !view.isr.contains(&it.broker))
            {
                progress.replicas += 1;
                progress.lag += view.log_end_offset.saturating_sub(replica.end_offset);
            }
        }
        for (topic, progress) in self.0.iter_mut() {
            let best = earlier
                .get(topic)
                .filter(|it| it.replicas == progress.replicas && it.least <= progress.lag);
            progress.least = best.map_or(progress.lag, |it| it.least);
            progress.since = best.map_or(simulation.now(), |it| it.since);
        }
    }
}

pub(super) fn reassignment_stalled(topic: TopicIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let progress = checkup.evidence.moves.0.get(&topic)?;
    (progress.lag > 0 && MOVE_STALLED <= checkup.now().since(progress.since)).then(|| {
        let headline = format!(
            "the reassignment of topic `{}` does not catch up",
            names::topic(checkup.config(), topic)
        );
        let detail = format!(
            ": its new replicas lack {}, and copy no faster than producers write",
            count(progress.lag, "record")
        );
        Checked::Raised(Message::new(headline).and(detail))
    })
}

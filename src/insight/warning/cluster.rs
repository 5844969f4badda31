//! Diagnoses about brokers, topics and the run as a whole.

use super::{Checkup, Verdict};
use crate::insight::events::message::count;
use crate::insight::names;
use crate::sim::fact::BrokerState;
use crate::sim::ids::BrokerIndex;
use crate::sim::time::SimSpan;
use crate::sim::view::PartitionView;
use crate::text::number::bytes;

/// Share of all pools that partitions without a leader must hold.
const PINNED_SHARE: f64 = 0.25;
/// A disk that is this far behind holds up whoever waits for it.
const DISK_BEHIND: SimSpan = SimSpan::from_millis(1_000);

/// Acknowledged records are in no log.
pub(super) fn acknowledged_loss(checkup: &Checkup<'_>) -> Option<Verdict> {
    let lost = checkup.ledger.total().acknowledged_lost;
    if lost == 0 {
        return None;
    }
    let (is, are) = if lost == 1 {
        ("was", "is")
    } else {
        ("were", "are")
    };
    Some(Verdict::Raised(format!(
        "{} {is} acknowledged but {are} missing from the log",
        count(lost, "record")
    )))
}

/// Batches for partitions without a live leader hold the memory that all others need.
pub(super) fn dead_leader_pins_pool(checkup: &Checkup<'_>) -> Option<Verdict> {
    let simulation = checkup.simulation;
    let brokers = 0..checkup.config().brokers.len();
    let dead: Vec<bool> = brokers
        .map(|broker| simulation.broker(BrokerIndex(broker as u16)))
        .map(|broker| broker.state != BrokerState::Running)
        .collect();
    let is_live = |partition: &PartitionView| {
        partition
            .leader
            .is_some_and(|leader| !dead.get(leader.index()).copied().unwrap_or(false))
    };
    let pinning: Vec<&PartitionView> = checkup
        .partitions
        .iter()
        .filter(|partition| 0 < partition.queued_batches && !is_live(partition))
        .collect();
    let pinned: u64 = pinning.iter().map(|partition| partition.queued_bytes).sum();
    let pools: u64 = checkup
        .producers
        .iter()
        .map(|view| view.buffer.total_bytes)
        .sum();
    let first = pinning.first()?;
    if (pinned as f64) < PINNED_SHARE * pools as f64 {
        return None;
    }
    let name = names::partition(checkup.config(), first.index);
    let who = match pinning.len() {
        1 => format!("{name} has no live leader, and its batches hold"),
        more => format!(
            "{name} and {} more have no live leader, and their batches hold",
            more - 1
        ),
    };
    Some(Verdict::Raised(format!(
        "{who} {} of buffer.memory ({}) until delivery.timeout.ms; this can block sends to \
         healthy partitions",
        bytes(pinned),
        bytes(pools),
    )))
}

/// A disk takes less than what comes.
pub(super) fn disk_bound(broker: BrokerIndex, checkup: &Checkup<'_>) -> Option<Verdict> {
    let view = checkup.simulation.broker(broker);
    if view.disk_backlog < DISK_BEHIND {
        return None;
    }
    Some(Verdict::Raised(format!(
        "broker {} is disk-bound: its write backlog is {:.1} s",
        names::broker(checkup.config(), broker),
        view.disk_backlog.as_seconds(),
    )))
}

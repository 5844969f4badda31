//! Warning checks for lost acknowledged records, buffer memory pinned by partitions without a live
//! leader, and disk-bound brokers.

use super::{Checked, Checkup};
use crate::insight::measurement::obstacle::DISK_BOUND;
use crate::insight::observation::events::message::count;
use crate::insight::observation::message::Message;
use crate::insight::observation::names;
use crate::sim::fact::BrokerState;
use crate::sim::ids::BrokerIndex;
use crate::text::number::plural;

/// Share of a buffer or queue that partitions without a leader must hold.
const PINNED_SHARE: f64 = 0.25;

pub(super) fn acknowledged_loss(checkup: &Checkup<'_>) -> Option<Checked> {
    let lost = checkup.ledger.total().acknowledged_lost;
    if lost == 0 {
        return None;
    }
    let were = plural(lost, "was", "were");
    let are = plural(lost, "is", "are");
    Some(Checked::raised(format!(
        "{} {were} acknowledged but {are} missing from the log",
        count(lost, "record")
    )))
}

/// Records for partitions without a live leader hold much of a producer's buffer or queue.
pub(super) fn dead_leader_pins_pool(checkup: &Checkup<'_>) -> Option<Checked> {
    let simulation = checkup.simulation;
    let config = checkup.config();
    let is_live = |leader: BrokerIndex| simulation.broker(leader).state == BrokerState::Running;
    let live: Vec<bool> = config.broker_indices().map(is_live).collect();
    checkup.producers.iter().find_map(|view| {
        let (used, limit) = view.fill();
        let timeout = view
            .queue
            .map_or("delivery.timeout.ms", |_| "message.timeout.ms");
        if used < PINNED_SHARE {
            return None;
        }
        let mut queues = simulation.partition_queues(view.index);
        let all = queues.len();
        queues.retain(|it| it.leader.is_none_or(|leader| !live[leader.index()]));
        let harm = if queues.len() < all {
            "; this can block sends to healthy partitions"
        } else {
            ""
        };
        queues.retain(|it| 0 < it.len());
        let share: f64 = queues.iter().map(|it| it.share).sum();
        let name = names::partition(config, queues.first()?.partition);
        let subject = match queues.len() - 1 {
            0 => format!("{name} has no live leader, and its"),
            more => format!("{name} and {more} more have no live leader, and their"),
        };
        (PINNED_SHARE <= share).then(|| {
            let headline = format!(
                "{subject} records hold {:.0}% of {limit} of producer `{}` until {timeout}",
                share * 100.0,
                names::producer(config, view.index)
            );
            Checked::Raised(Message::new(headline).and(harm))
        })
    })
}

/// A broker's disk cannot keep up with the incoming writes.
pub(super) fn disk_bound(broker: BrokerIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let view = checkup.simulation.broker(broker);
    if view.disk_backlog < DISK_BOUND {
        return None;
    }
    let headline = format!(
        "broker {} is disk-bound",
        names::broker(checkup.config(), broker)
    );
    let detail = format!(
        ": its write backlog is {:.1} s",
        view.disk_backlog.as_seconds()
    );
    Some(Checked::Raised(Message::new(headline).and(detail)))
}

//! Diagnoses about librdkafka's queue.

use super::{Checkup, Verdict, bottleneck};
use crate::insight::events::message::count;
use crate::sim::ids::ProducerIndex;

/// Share of the queue that is worth a word when it waits for `poll()`.
const UNPOLLED_SHARE: f64 = 0.25;
/// Share of it from which on the queue counts as full.
const FULL_SHARE: f64 = 0.99;

/// Messages are done, and nobody polls their reports.
pub(super) fn reports_unpolled(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Verdict> {
    let (view, _, name) = checkup.producer(producer)?;
    let queue = view.queue.as_ref()?;
    let (used, limit) = queue.fill();
    let share = used * queue.reported as f64 / queue.messages.max(1) as f64;
    if share < UNPOLLED_SHARE {
        return None;
    }
    Some(Verdict::Raised(format!(
        "producer {name} does not poll: the delivery reports of {} occupy {:.0}% of {limit} \
         until it calls rd_kafka_poll()",
        count(queue.reported, "message"),
        share * 100.0,
    )))
}

/// The queue is full of messages that are not done.
pub(super) fn queue_full(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Verdict> {
    let (view, _, name) = checkup.producer(producer)?;
    let queue = view.queue.as_ref()?;
    let (used, limit) = queue.fill();
    let under_way = queue.messages - queue.reported;
    if used < FULL_SHARE || under_way < queue.reported {
        return None;
    }
    let text = format!(
        "producer {name} has a full queue ({limit}) of {}, so produce() blocks or fails with \
         _QUEUE_FULL",
        count(under_way, "undelivered message"),
    );
    Some(bottleneck::raise(text, producer, checkup.simulation))
}

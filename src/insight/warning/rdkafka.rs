//! Diagnoses about librdkafka's queue.

use super::{Checkup, Verdict};
use crate::sim::ids::ProducerIndex;

/// Share of `queue.buffering.max.messages` that is worth a word when it waits for `poll()`.
const UNPOLLED_SHARE: f64 = 0.25;
/// Share of it from which on the queue counts as full.
const FULL_SHARE: f64 = 0.99;

/// Messages are done, and nobody polls their reports.
pub(super) fn reports_unpolled(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Verdict> {
    let (view, _, name) = checkup.producer(producer)?;
    let queue = view.queue.as_ref()?;
    let most = queue.messages_max?;
    if (queue.reported as f64) < UNPOLLED_SHARE * f64::from(most) {
        return None;
    }
    Some(Verdict::Raised(format!(
        "producer {name} does not poll: delivery reports occupy {} of {most} queue slots \
         until it calls rd_kafka_poll()",
        queue.reported,
    )))
}

/// The queue is full of messages that are not done.
pub(super) fn queue_full(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Verdict> {
    let (view, _, name) = checkup.producer(producer)?;
    let queue = view.queue.as_ref()?;
    let by_count = queue
        .messages_max
        .is_some_and(|most| queue.messages as f64 >= FULL_SHARE * f64::from(most));
    let by_bytes = queue.value_bytes as f64 >= FULL_SHARE * queue.value_bytes_max as f64;
    let under_way = queue.messages - queue.reported;
    if !(by_count || by_bytes) || under_way < queue.reported {
        return None;
    }
    let limit = if by_count {
        "queue.buffering.max.messages"
    } else {
        "queue.buffering.max.kbytes"
    };
    Some(Verdict::Raised(format!(
        "producer {name} has a full queue ({limit}): {under_way} messages await delivery, \
         and produce() fails with _QUEUE_FULL",
    )))
}

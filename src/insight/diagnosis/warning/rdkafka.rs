//! Warning checks for librdkafka's producer queue: unpolled delivery reports and a full queue.

use super::{Checked, Checkup, bottleneck};
use crate::insight::measurement::obstacle::poll_qualifier;
use crate::insight::observation::events::message::count;
use crate::insight::observation::message::Message;
use crate::sim::ids::ProducerIndex;

/// The share of the queue in unpolled delivery reports that raises a warning.
const UNPOLLED_SHARE: f64 = 0.25;
/// The fill at which the queue counts as full.
const FULL_SHARE: f64 = 0.99;

/// Delivery reports occupy the queue, because the application does not poll.
pub(super) fn reports_unpolled(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (view, _, name) = checkup.producer(producer)?;
    let queue = view.queue.as_ref()?;
    let (used, limit) = queue.fill();
    let share = used * queue.reported as f64 / queue.messages.max(1) as f64;
    if share < UNPOLLED_SHARE {
        return None;
    }
    let qualifier = poll_qualifier(producer, checkup.simulation);
    let headline = format!("producer `{name}` does not poll{qualifier}");
    let detail = format!(
        ": the delivery reports of {} occupy {:.0}% of {limit} until it calls \
             rd_kafka_poll()",
        count(queue.reported, "message"),
        share * 100.0
    );
    Some(Checked::Raised(Message::new(headline).and(detail)))
}

/// The queue is full, mostly of undelivered messages.
pub(super) fn queue_full(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (view, _, name) = checkup.producer(producer)?;
    let queue = view.queue.as_ref()?;
    let (used, limit) = queue.fill();
    let pending = queue.messages - queue.reported;
    if used < FULL_SHARE || pending < queue.reported {
        return None;
    }
    let message = Message::new(format!(
        "producer `{name}` has a full queue ({limit}) of {}, so produce() blocks or fails with \
         _QUEUE_FULL",
        count(pending, "undelivered message")
    ));
    Some(bottleneck::raise(message, producer, checkup.simulation))
}

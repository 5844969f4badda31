//! Extends the text of a producer's warning with what holds that producer up most, such as a slow
//! disk or a quota. The causes are ranked in `insight::obstacle`.

use super::Checked;
use crate::insight::measurement::obstacle;
use crate::insight::observation::message::Message;
use crate::sim::Simulation;
use crate::sim::ids::ProducerIndex;

/// The producer's first obstacle, if it is flagged.
pub(super) fn of(producer: ProducerIndex, simulation: &Simulation) -> Option<String> {
    let first = obstacle::first(&simulation.producer(producer), simulation)?;
    first.is_flagged.then(|| first.text(producer, simulation))
}

/// Raises `message`, followed by the bottleneck if one is known.
pub(super) fn raise(message: Message, producer: ProducerIndex, simulation: &Simulation) -> Checked {
    Checked::Raised(match of(producer, simulation) {
        Some(bottleneck) => message.and(format_args!("; {bottleneck}")),
        None => message,
    })
}

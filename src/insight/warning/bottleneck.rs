//! Adds a producer's main bottleneck, from the obstacle ranking, to the text of a warning.

use super::Verdict;
use crate::insight::obstacle;
use crate::sim::Simulation;
use crate::sim::ids::ProducerIndex;

/// The producer's first obstacle, if it is flagged.
pub(super) fn of(producer: ProducerIndex, simulation: &Simulation) -> Option<String> {
    let first = obstacle::first(&simulation.producer(producer), simulation)?;
    first.is_flagged.then(|| first.text(producer, simulation))
}

/// Raises `text`, followed by the bottleneck if one is known.
pub(super) fn raise(text: String, producer: ProducerIndex, simulation: &Simulation) -> Verdict {
    Verdict::Raised(match of(producer, simulation) {
        Some(bottleneck) => format!("{text}; {bottleneck}"),
        None => text,
    })
}

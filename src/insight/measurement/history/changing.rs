//! Which parts of a history have anything to tell, so that the dashboard can give them its height.

use super::History;
use crate::compact::SortedSet;
use crate::insight::measurement::impact::{Impact, Track};
use crate::sim::Simulation;
use crate::sim::ids::PartitionIndex;
use crate::sim::time::SimSpan;

/// A buffer that stays below this share is a flat line.
const FILL_MIN: f64 = 0.1;

/// The parts of a history that are not flat.
#[derive(Clone, Debug, Default)]
pub(crate) struct Changing {
    pub(crate) levels: SortedSet<Level>,
    /// Those that were delayed, harmed, hot or not read.
    pub(crate) partitions: SortedSet<PartitionIndex>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Level {
    Acked,
    Harmed,
    Latency,
    Unread,
    Replicas,
    Disk,
    /// Of any producer.
    Fill,
    Wait,
}

impl Changing {
    pub(crate) fn is_empty(&self) -> bool {
        self.levels.is_empty() && self.partitions.is_empty()
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.levels.extend(other.levels.iter().copied());
        self.partitions.extend(other.partitions.iter().copied());
    }
}

impl History {
    pub(crate) fn changing(&self, simulation: &Simulation) -> Changing {
        let has_impact = |track: &Track| track.periods.worst() != Impact::None;
        let mut fills = self.producers.values().map(|it| &it.fill);
        let waits = self.producers.iter().any(|(&producer, own)| {
            own.fill.periods.worst() == Impact::Problem
                || simulation.producer_totals(producer).true_wait > SimSpan::ZERO
        });
        let levels = [
            (Level::Acked, has_impact(&self.acked)),
            // Late records have a colour in that lane, but no height.
            (Level::Harmed, self.harmed.series.total().max > 0.0),
            (Level::Latency, has_impact(&self.latency)),
            (Level::Unread, has_impact(&self.unread)),
            (Level::Replicas, has_impact(&self.replicas)),
            (Level::Disk, has_impact(&self.disk)),
            (
                Level::Fill,
                fills.any(|it| FILL_MIN <= it.series.total().max),
            ),
            (Level::Wait, waits),
        ];
        let levels = levels
            .into_iter()
            .filter_map(|(it, is_so)| is_so.then_some(it));
        Changing {
            levels: levels.collect(),
            partitions: self.partitions.affected().collect(),
        }
    }
}

//! The findings about one partition, as the log pane heads it.

use crate::insight::measurement::accounts::Health;
use crate::insight::observation::ledger::Ledger;
use crate::sim::Simulation;
use crate::sim::view::PartitionView;

/// The most keys of a topic that are checked for stale values.
const STALE_CHECKED_MAX: usize = 24;

/// A number is one of records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PartitionFinding {
    Lost(u64),
    Duplicated(u64),
    Reordered(u64),
    FailedButWritten(u64),
    AbandonedButWritten(u64),
    Offline,
    UnderMinIsr,
    /// Other partitions have lost records, but this one has not.
    NoneLost,
    /// Likewise for reordered records.
    InOrder,
}

impl PartitionFinding {
    /// The offsets of tracked keys that have a newer value in another partition.
    pub(crate) fn stale_offsets(
        view: &PartitionView,
        simulation: &Simulation,
    ) -> impl Iterator<Item = u64> {
        simulation
            .tracked_keys(view.topic)
            .take(STALE_CHECKED_MAX)
            .flat_map(|key| simulation.stale_values(view.topic, key))
            .filter(|(span, _)| span.partition == view.index)
            .map(|(span, _)| span.last_offset)
    }

    /// The worst first.
    pub(crate) fn of(view: &PartitionView, simulation: &Simulation, ledger: &Ledger) -> Vec<Self> {
        let tally = ledger.of_partition(view.index);
        let mut all = Vec::new();
        let mut add =
            |kind: fn(u64) -> Self, records| all.extend((records > 0).then(|| kind(records)));
        add(Self::Lost, tally.acknowledged_lost);
        add(Self::Duplicated, tally.duplicated);
        add(Self::Reordered, tally.reordered);
        add(Self::FailedButWritten, tally.failed_present);
        add(Self::AbandonedButWritten, tally.abandoned_present);
        match Health::of(view) {
            Health::Offline => all.push(Self::Offline),
            Health::UnderMinIsr => all.push(Self::UnderMinIsr),
            _ => {}
        }
        if all.is_empty() && tally.acknowledged_present > 0 {
            let total = ledger.total();
            if total.acknowledged_lost > 0 && tally.unconfirmed == 0 {
                all.push(Self::NoneLost);
            }
            // Brokers cannot know the order in which real clients sent their records.
            if total.reordered > 0 && !simulation.log_view(view.index).has_real_records() {
                all.push(Self::InOrder);
            }
        }
        all
    }
}

//! The measurements of a run: one account for each producer, group and partition. The dashboard,
//! reports, limits, fixes and runbooks all read them.
//!
//! Invariants:
//! - No expectation, warning or diagnosis changes an account.
//! - An account does not depend on the scenario's `sample`. What must be followed over time is read
//!   once in every [`READING_INTERVAL`].

mod group;
mod partition;
mod producer;
pub(crate) mod thresholds;
pub(crate) mod unfinished;
mod waits;

use crate::compact::SortedMap;
use crate::insight::observation::ledger::{Aborted, Ledger};
use crate::insight::observation::metrics::latency::by_record::RecordLatencies;
use crate::sim::Simulation;
use crate::sim::ids::{GroupIndex, ProducerIndex};
use crate::sim::simulation::sample::Views;
use crate::sim::time::SimSpan;
use crate::sim::view::{GroupView, PartitionView};
pub(crate) use group::GroupAccount;
pub(crate) use partition::{Health, PartitionAccount};
pub(crate) use producer::{Delivery, Missed, ProducerAccount};
use unfinished::Unfinished;

pub(crate) const READING_INTERVAL: SimSpan = SimSpan::from_millis(100);

/// The accounts of a run at its present time. Reading one is cheap enough for every frame.
#[derive(Clone, Copy)]
pub(crate) struct Accounts<'a> {
    pub(crate) simulation: &'a Simulation,
    pub(crate) views: &'a Views,
    pub(crate) ledger: &'a Ledger,
    pub(crate) aborted: &'a Aborted,
    pub(crate) latencies: &'a RecordLatencies,
    /// In the order of the groups' views.
    pub(crate) groups: &'a [GroupAccount],
    /// `None` until the run has ended.
    pub(crate) settlement: Option<&'a Settlement>,
}

/// What becomes of the records whose outcome is open at the end of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Settlement {
    /// For each producer that is behind: its pending records that are not seen to be delivered.
    pub(crate) unsettled: SortedMap<ProducerIndex, u64>,
    /// Acknowledged records that are not known to be lost, but may be.
    pub(crate) at_risk: SortedMap<ProducerIndex, u64>,
    /// What a copy of the engine has shown about the producers whose records were late.
    pub(crate) followed: Vec<Unfinished>,
}

impl<'a> Accounts<'a> {
    pub(crate) fn group(self, group: GroupIndex) -> Option<&'a GroupAccount> {
        self.groups.get(group.index())
    }

    /// A group's lag in this view of it; `None` until some of it is known.
    pub(crate) fn lag(self, view: &GroupView) -> Option<u64> {
        self.group(view.index)?.lag_in(view, self.simulation)
    }

    /// The offsets that a group has passed over without reading them.
    pub(crate) fn offsets_skipped(self, view: &GroupView) -> u64 {
        let account = self.group(view.index);
        self.simulation.offsets_skipped(view)
            + account.map_or(0, |it| it.skipped_at_start(view.index, self.simulation))
    }

    /// The group with the most [`Self::unreadable`] records, if any has some.
    pub(crate) fn most_unreadable(self) -> Option<(u64, GroupIndex)> {
        let mut partitions = self.views.partitions.iter();
        partitions.find(|it| Health::of(it) == Health::UnderMinIsr)?;

        let groups = self.views.groups.iter();
        let most = groups.map(|it| (self.unreadable(it), it.index)).max();
        most.filter(|&(records, _)| records > 0)
    }

    /// The records that a group cannot read, and that are in no lag: below `min.insync.replicas`,
    /// the high watermark stands still.
    pub(crate) fn unreadable(self, group: &GroupView) -> u64 {
        let views = &self.views.partitions;
        let own = group.partitions.iter().filter_map(|it| {
            let index = views.binary_search_by_key(&it.partition.name(), PartitionView::name);
            views.get(index.ok()?)
        });
        own.filter(|it| Health::of(it) == Health::UnderMinIsr)
            .map(|it| it.log_end_offset.saturating_sub(it.high_watermark))
            .sum()
    }
}

/// The producers whose clients are simulated.
pub(crate) fn simulated(simulation: &Simulation) -> impl Iterator<Item = ProducerIndex> {
    simulation
        .exact_producers()
        .filter(|&it| simulation.external_producer() != Some(it))
}

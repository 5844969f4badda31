//! Ledger queries for the checks at the end of a run that need more than totals: acknowledged
//! records at risk, gaps in a log, and records that the application resent.

use super::entry::Entry;
use super::{Ledger, Records};
use crate::insight::observation::interval::IntervalSet;
use crate::sim::Simulation;
use crate::sim::ids::{PartitionIndex, ProducerIndex};
use crate::sim::time::SimSpan;

/// An `acks=0` record counts as in flight while its partition has had an append this recently.
const IN_FLIGHT_MAX: SimSpan = SimSpan::from_seconds(1);

impl Ledger {
    /// A copy of the entry, also for records that are in order and have none.
    fn entry_of(&self, producer: ProducerIndex, partition: PartitionIndex) -> Entry {
        let records = self.records.get(partition.index());
        match records
            .and_then(|it| it.get(producer.index()))
            .copied()
            .unwrap_or_default()
        {
            Records::Entered(index) => self.entries[index as usize].clone(),
            Records::InOrder(prefix) => {
                let mut entry = Entry::new(producer, self.confirmation_of(producer));
                prefix.enter(&mut entry);
                entry
            }
        }
    }

    /// Visits each producer's acknowledged records of a partition that may yet be lost: those that
    /// a failing leader has not replicated, and those with `acks=0` that are overdue.
    pub(crate) fn for_each_at_risk(
        &self,
        simulation: &Simulation,
        partition: PartitionIndex,
        mut visit: impl FnMut(ProducerIndex, u64),
    ) {
        let first = simulation.first_offset_at_risk(partition);
        let last_append = self.last_appends.get(partition.index()).copied();
        let is_overdue = last_append.unwrap_or_default() + IN_FLIGHT_MAX < simulation.now();
        if first.is_none() && (!is_overdue || self.total.unconfirmed == 0) {
            return;
        }
        let log = &simulation.partition_log(partition).log;
        let batches: Vec<_> = first
            .into_iter()
            .flat_map(|it| log.batches_from(it))
            .collect();
        for (producer, _) in self.records_of(partition) {
            let entry = self.entry_of(producer, partition);
            let mut records = entry.tally().unconfirmed;
            for batch in batches.iter().filter(|it| it.producer == producer) {
                let end = batch.first_ordinal + u64::from(batch.records);
                records += entry.acknowledged_within(batch.first_ordinal..end);
            }
            visit(producer, records);
        }
    }

    /// The copies of a producer's records that were appended to a partition and not truncated, and
    /// a set whose gaps are those of its first `sent` ordinals that are neither there nor
    /// acknowledged. `None` if the partition has had too many gaps to tell.
    pub(crate) fn written_and_accounted(
        &self,
        (producer, partition): (ProducerIndex, PartitionIndex),
        sent: u64,
    ) -> Option<(u64, IntervalSet)> {
        let entry = self.entry_of(producer, partition);
        let (present, floor) = entry.present();
        (floor == 0).then(|| (present.sum_within(0, sent), entry.accounted(sent)))
    }

    /// The failed records that are not in a log themselves, but were sent again by their
    /// application. `None` if there were too many to follow.
    pub(crate) fn replaced(&self) -> Option<u64> {
        self.resent.replaced(&self.entries)
    }
}

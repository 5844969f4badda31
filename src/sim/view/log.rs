//! A read-only view of one partition's log and replicas, for the log pane.

use std::ops::Range;

use crate::sim::ids::BrokerIndex;
use crate::sim::log::batches::LogBatch;
use crate::sim::log::compaction::CleanRecord;
use crate::sim::log::leader_epochs::EpochStart;
use crate::sim::log::partition::Partition;
use crate::sim::log::transactions::lane::Run;
use crate::sim::time::SimTime;

#[derive(Clone, Copy)]
pub(crate) struct LogView<'a>(pub(in crate::sim) &'a Partition);

#[derive(Clone, Copy, Debug)]
pub(crate) struct ReplicaView {
    pub(crate) broker: BrokerIndex,
    pub(crate) end_offset: u64,
    /// Up to this offset, it has the same records as the log.
    pub(crate) shared_end: u64,
    /// Whether the log is this replica's.
    pub(crate) is_leader: bool,
    /// Whether it acts as the leader, even if it has been replaced.
    pub(crate) claims_leadership: bool,
}

impl ReplicaView {
    /// The offsets at which it has other records than the log.
    pub(crate) const fn tail(self) -> Range<u64> {
        self.shared_end..self.end_offset
    }
}

impl<'a> LogView<'a> {
    pub(crate) fn replicas(self) -> impl DoubleEndedIterator<Item = ReplicaView> + Clone + use<'a> {
        let Self(partition) = self;
        partition.replicas.iter().map(|it| ReplicaView {
            broker: it.broker,
            end_offset: it.end_offset,
            shared_end: partition.shared_end(it),
            is_leader: partition.is_led_by(it.broker),
            claims_leadership: partition.leads(it.broker),
        })
    }

    pub(crate) fn end_offset(self) -> u64 {
        self.0.log.end_offset()
    }

    /// The first offset whose batch is still known.
    pub(crate) fn oldest_remembered(self) -> u64 {
        self.0.log.oldest_remembered()
    }

    pub(crate) fn batches_from(self, offset: u64) -> impl Iterator<Item = LogBatch> + use<'a> {
        self.0.log.batches_from(offset)
    }

    pub(crate) fn run_at(self, offset: u64) -> Run {
        self.0.run_at(offset)
    }

    /// The records that compaction has kept.
    pub(crate) fn clean_records(self) -> &'a [CleanRecord] {
        self.0.clean_records()
    }

    /// The leader epochs, oldest first.
    pub(crate) fn epochs(self) -> impl DoubleEndedIterator<Item = EpochStart> + use<'a> {
        self.0.epochs.before(u64::MAX)
    }

    /// The time of the first append to the oldest segment.
    pub(crate) fn first_append(self) -> Option<SimTime> {
        self.0.segments.list().iter().next().map(|it| it.first_at)
    }

    pub(crate) fn has_transactions(self) -> bool {
        self.0.transactions().is_some()
    }

    pub(crate) const fn is_compacted(self) -> bool {
        self.0.compaction.is_some()
    }

    pub(crate) fn has_real_records(self) -> bool {
        self.0.log.has_real_records()
    }
}

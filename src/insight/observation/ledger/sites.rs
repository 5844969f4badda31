//! The ledger's record of where in a partition's log something irregular happened: truncations,
//! duplicates, reordered records and aborts. It outlives the batches, which a long log summarizes.
//!
//! Only irregular events write to it, so it costs a healthy run nothing.

use std::ops::Range;
use std::sync::Arc;

use super::{DuplicateCause, Ledger, Records};
use crate::compact::SortedMap;
use crate::kafka::transaction::TransactionResult;
use crate::sim::fact::{Appended, Fact};
use crate::sim::ids::{ConsumerIndex, PartitionIndex, ProducerIndex};
use crate::sim::time::SimTime;
use crate::sim::trace::Trace;

/// The most sites, and the most truncations, kept per partition. The oldest are dropped.
const SITES_MAX: usize = 128;
const CUTS_MAX: usize = 8;

/// What is irregular about stored records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SiteKind {
    /// The log already had a copy of them.
    Duplicate(DuplicateCause),
    /// They follow records that their producer sent later.
    Reordered,
    /// They have no successful delivery result. The ledger derives this kind on request.
    Unacknowledged,
    /// The leader recognized a retry of them, and did not append it.
    Deduplicated,
}

/// Consecutive offsets with the same irregularity.
#[derive(Clone, Debug)]
pub(crate) struct Site {
    pub(crate) offsets: Range<u64>,
    pub(crate) kind: SiteKind,
    pub(crate) at: SimTime,
}

/// The offsets that a truncation removed from the log, or from a follower's divergent tail.
#[derive(Clone, Debug)]
pub(crate) struct Cut {
    pub(crate) offsets: Range<u64>,
    pub(crate) at: SimTime,
    /// The end of the offsets that `ordinals` describe. A stale leader appended the rest.
    known_end: u64,
    ordinals: Vec<(ProducerIndex, Range<u64>)>,
}

/// The irregularities of one partition, oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct PartitionSites {
    pub(crate) sites: Vec<Site>,
    pub(crate) cuts: Vec<Cut>,
    /// The offset of the latest ABORT marker.
    pub(crate) last_abort: Option<u64>,
    /// The leader epoch that the latest unclean election began.
    pub(crate) unclean_epoch: Option<u32>,
    /// By consumer: the truncated offsets that it last found to have read.
    pub(crate) read_and_cut: SortedMap<ConsumerIndex, Range<u64>>,
}

/// The irregularities of all partitions. Snapshots share those of a partition until they change.
#[derive(Clone, Debug, Default)]
pub(super) struct Sites {
    partitions: SortedMap<PartitionIndex, Arc<PartitionSites>>,
}

impl Sites {
    fn of(&mut self, partition: PartitionIndex) -> &mut PartitionSites {
        Arc::make_mut(self.partitions.entry(partition).or_default())
    }

    pub(super) fn observe(&mut self, fact: &Fact, at: SimTime) {
        match *fact {
            Fact::TruncationDetected {
                consumer,
                partition,
                position,
                offset,
            } => {
                self.of(partition)
                    .read_and_cut
                    .insert(consumer, offset..position);
            }
            Fact::RecordsTruncated {
                partition,
                from_offset,
                records,
            } => {
                let log = self.of(partition);
                log.sites.retain_mut(|site| {
                    site.offsets.end = site.offsets.end.min(from_offset);
                    !site.offsets.is_empty()
                });
                let end = from_offset + records;
                log.cut(from_offset..end, end, at);
            }
            Fact::TailCut {
                partition,
                from_offset,
                records,
                ..
            } => {
                let log = self.of(partition);
                let end = from_offset + records;
                match log
                    .cuts
                    .iter_mut()
                    .rfind(|cut| cut.offsets.contains(&from_offset))
                {
                    // A stale leader kept appending after the election.
                    Some(cut) if cut.offsets.end < end => {
                        cut.offsets.end = end;
                        cut.at = at;
                    }
                    Some(_) => {}
                    None => log.cut(from_offset..end, from_offset, at),
                }
            }
            Fact::LeaderChanged {
                partition,
                epoch,
                unclean: true,
                ..
            } => self.of(partition).unclean_epoch = Some(epoch),
            Fact::MarkerWritten {
                partition,
                offset,
                result: TransactionResult::Abort,
                ..
            } => self.of(partition).last_abort = Some(offset),
            _ => {}
        }
    }

    /// Adds a truncated batch, which began at `offset`, to the truncation of its time.
    pub(super) fn note_truncated(&mut self, trace: &Trace, offset: u64) {
        let mut cuts = self.of(trace.partition).cuts.iter_mut();
        let Some(cut) = cuts.rfind(|cut| cut.at == trace.at && cut.offsets.contains(&offset))
        else {
            return;
        };
        let end = trace.first_ordinal + u64::from(trace.records);
        let mut runs = cut.ordinals.iter_mut();
        match runs.rfind(|(producer, _)| *producer == trace.producer) {
            Some((_, run)) if run.end == trace.first_ordinal => run.end = end,
            _ => cut
                .ordinals
                .push((trace.producer, trace.first_ordinal..end)),
        }
    }

    /// Notes that these ordinals of an appended batch are irregular.
    #[cold]
    pub(super) fn note_appended(&mut self, batch: &Appended, ordinals: Range<u64>, kind: SiteKind) {
        let offset = |ordinal: u64| batch.base_offset + (ordinal - batch.first_ordinal);
        let offsets = offset(ordinals.start)..offset(ordinals.end);
        self.note(batch.partition, offsets, kind, batch.at);
    }

    pub(super) fn note(
        &mut self,
        partition: PartitionIndex,
        offsets: Range<u64>,
        kind: SiteKind,
        at: SimTime,
    ) {
        let log = self.of(partition);
        // The truncations of an event batch are observed before its appends.
        let is_cut =
            |cut: &Cut| at < cut.at && (cut.offsets.start..cut.known_end).contains(&offsets.start);
        if log.cuts.iter().any(is_cut) {
            return;
        }
        match log.sites.last_mut() {
            Some(last)
                if last.kind == kind
                    && (last.offsets.start..=last.offsets.end).contains(&offsets.start) =>
            {
                last.offsets.end = last.offsets.end.max(offsets.end);
            }
            _ => log.sites.push(Site { offsets, kind, at }),
        }
        if log.sites.len() > SITES_MAX {
            log.sites.remove(0);
        }
    }
}

impl PartitionSites {
    fn cut(&mut self, offsets: Range<u64>, known_end: u64, at: SimTime) {
        if self.cuts.len() == CUTS_MAX {
            self.cuts.remove(0);
        }
        self.cuts.push(Cut {
            offsets,
            at,
            known_end,
            ordinals: Vec::new(),
        });
    }
}

impl Ledger {
    pub(crate) fn sites_of(&self, partition: PartitionIndex) -> Option<&PartitionSites> {
        self.sites.partitions.get(&partition).map(Arc::as_ref)
    }

    /// The acknowledged records of a truncation that are in no log now. `None` unless the ledger
    /// knows every record up to the offset `end`.
    pub(crate) fn lost_in(&self, partition: PartitionIndex, cut: &Cut, end: u64) -> Option<u64> {
        let lost = |(producer, ordinals): &(ProducerIndex, Range<u64>)| {
            self.existing_entry(*producer, partition)?
                .lost_within(ordinals)
        };
        (cut.known_end == end).then(|| cut.ordinals.iter().map(lost).sum())?
    }

    /// Whether any of these records failed, or was abandoned by its process.
    pub(crate) fn is_unacknowledged(
        &self,
        (producer, partition): (ProducerIndex, PartitionIndex),
        ordinals: &Range<u64>,
    ) -> bool {
        let entry = self.existing_entry(producer, partition);
        entry.is_some_and(|entry| entry.has_failed_within(ordinals))
    }

    /// The producer of a partition's records, if it has only one.
    pub(crate) fn only_producer_of(&self, partition: PartitionIndex) -> Option<ProducerIndex> {
        let mut producers = self.records_of(partition).map(|(producer, _)| producer);
        producers.next().filter(|_| producers.next().is_none())
    }

    /// The producer of a partition's lost records, if only one has any.
    pub(crate) fn only_loser_in(&self, partition: PartitionIndex) -> Option<ProducerIndex> {
        let producers = self.records_of(partition).map(|(producer, _)| producer);
        let mut losers = producers.filter(|&producer| {
            let entry = self.existing_entry(producer, partition);
            entry.is_some_and(|entry| entry.tally().acknowledged_lost > 0)
        });
        losers.next().filter(|_| losers.next().is_none())
    }

    fn existing_entry(
        &self,
        producer: ProducerIndex,
        partition: PartitionIndex,
    ) -> Option<&super::Entry> {
        match *self.records.get(partition.index())?.get(producer.index())? {
            Records::Entered(index) => self.entries.get(index as usize),
            Records::InOrder(_) => None,
        }
    }
}

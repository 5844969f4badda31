//! The record audit of `kdrill swarm`: each record's delivery result and number of copies in the
//! log.
//!
//! Results come from callbacks and copies from the logs, independently of the ledger.

use crate::sim::Simulation;
use crate::sim::fact::{Flow, UnassignedEnd};
use crate::sim::ids::{PartitionIndex, ProducerIndex};

/// The audit of one producer.
#[derive(Clone, Debug, Default)]
pub(crate) struct ProducerAudit {
    /// By partition and ordinal.
    pub records: Vec<Vec<Record>>,
    /// Records that failed before they had a partition.
    pub(crate) failed_unassigned: u64,
    /// Records that were lost with their process before they had a partition.
    pub(crate) abandoned_unassigned: u64,
    /// Records that the application gave up after a refusal.
    pub refused: u64,
}

/// One record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Record {
    pub acknowledged: u8,
    pub failed: u8,
    abandoned: u8,
    /// Its number of copies in the log.
    pub(crate) copies: u16,
    /// Whether any leader ever appended it.
    pub(crate) was_appended: bool,
}

/// The outcome of one record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Outcome {
    /// Acknowledged, and a log holds it.
    AcknowledgedPresent,
    /// Acknowledged, and no log holds it.
    AcknowledgedLost,
    /// Failed, and no log holds it.
    FailedAbsent,
    /// Failed, but a log holds it.
    FailedPresent,
    /// Its process ended before a delivery result, and no log holds it.
    AbandonedAbsent,
    /// Its process ended before a delivery result, but a log holds it.
    AbandonedPresent,
    /// No delivery result yet.
    Pending,
    /// More than one delivery result.
    Contradicted,
}

impl Record {
    /// The record's outcome.
    pub fn outcome(self) -> Outcome {
        let is_present = self.copies > 0;
        match (self.acknowledged, self.failed, self.abandoned) {
            (0, 0, 0) => Outcome::Pending,
            (1, 0, 0) if is_present => Outcome::AcknowledgedPresent,
            (1, 0, 0) => Outcome::AcknowledgedLost,
            (0, 1, 0) if is_present => Outcome::FailedPresent,
            (0, 1, 0) => Outcome::FailedAbsent,
            (0, 0, 1) if is_present => Outcome::AbandonedPresent,
            (0, 0, 1) => Outcome::AbandonedAbsent,
            _ => Outcome::Contradicted,
        }
    }

    pub(crate) fn is_acknowledged(self) -> bool {
        self.acknowledged > 0
    }
}

/// All records of a run.
#[derive(Clone, Debug)]
pub(crate) struct RecordAudit {
    pub producers: Vec<ProducerAudit>,
}

impl RecordAudit {
    /// An empty audit.
    pub fn new(producers: usize) -> Self {
        Self {
            producers: vec![ProducerAudit::default(); producers],
        }
    }

    /// Records appends and delivery results.
    pub(crate) fn observe(&mut self, flows: &[Flow]) {
        for flow in flows {
            match *flow {
                Flow::Appended(ref batch) => {
                    let index = (batch.producer, batch.partition);
                    self.mark(index, (batch.first_ordinal, batch.records), |record| {
                        record.was_appended = true;
                    });
                }
                Flow::Acknowledged(ref batch) => {
                    let index = (batch.producer, batch.partition);
                    self.mark(index, (batch.first_ordinal, batch.records), |record| {
                        record.acknowledged = record.acknowledged.saturating_add(1);
                    });
                }
                Flow::Failed {
                    producer,
                    partition,
                    first_ordinal,
                    records,
                } => self.mark((producer, partition), (first_ordinal, records), |record| {
                    record.failed = record.failed.saturating_add(1);
                }),
                Flow::Abandoned {
                    producer,
                    partition,
                    first_ordinal,
                    records,
                } => self.mark((producer, partition), (first_ordinal, records), |record| {
                    record.abandoned = record.abandoned.saturating_add(1);
                }),
                Flow::Refused {
                    producer, records, ..
                } => self.producers[producer.index()].refused += u64::from(records),
                Flow::Unassigned {
                    producer,
                    records,
                    end,
                    ..
                } => {
                    let audit = &mut self.producers[producer.index()];
                    match end {
                        UnassignedEnd::Failed => audit.failed_unassigned += u64::from(records),
                        UnassignedEnd::Abandoned => {
                            audit.abandoned_unassigned += u64::from(records);
                        }
                    }
                }
                _ => {}
            }
        }
    }

    /// Counts each record's copies in the logs.
    pub(crate) fn read_logs(&mut self, simulation: &Simulation) {
        for audit in &mut self.producers {
            for record in audit.records.iter_mut().flatten() {
                record.copies = 0;
            }
        }
        for partition in simulation.partitions() {
            for (_, producer, ordinal) in simulation.log_records(partition) {
                self.mark((producer, partition), (ordinal, 1), |record| {
                    record.copies = record.copies.saturating_add(1);
                });
            }
        }
    }

    /// The audit of one producer.
    pub fn of(&self, producer: ProducerIndex) -> &ProducerAudit {
        &self.producers[producer.index()]
    }

    fn mark(
        &mut self,
        (producer, partition): (ProducerIndex, PartitionIndex),
        (first, count): (u64, u32),
        change: impl Fn(&mut Record),
    ) {
        let partitions = &mut self.producers[producer.index()].records;
        if partitions.len() <= partition.index() {
            partitions.resize_with(partition.index() + 1, Vec::new);
        }
        let records = &mut partitions[partition.index()];
        let end = first as usize + count as usize;
        let first = first as usize;
        if records.len() < end {
            records.resize(end, Record::default());
        }
        records[first..end].iter_mut().for_each(change);
    }
}

impl ProducerAudit {
    /// The records sent to one partition, by ordinal.
    pub(crate) fn in_partition(&self, partition: PartitionIndex) -> &[Record] {
        self.records
            .get(partition.index())
            .map_or(&[], Vec::as_slice)
    }

    /// Every record that was assigned a partition, as (partition index, ordinal, record).
    pub fn records(&self) -> impl Iterator<Item = (usize, u64, Record)> + '_ {
        self.records.iter().enumerate().flat_map(|(index, all)| {
            let numbered = (0_u64..).zip(all);
            numbered.map(move |(ordinal, record)| (index, ordinal, *record))
        })
    }

    /// The number of records with this outcome.
    pub fn count(&self, outcome: Outcome) -> u64 {
        let counted = self
            .records()
            .filter(|(_, _, record)| record.outcome() == outcome);
        counted.count() as u64
    }

    /// Records with a result, including those that were never assigned a partition.
    pub(super) fn ended(&self) -> u64 {
        let assigned = self.records().count() as u64 - self.count(Outcome::Pending);
        assigned + self.failed_unassigned + self.abandoned_unassigned
    }

    /// Copies beyond the first, over all records.
    pub(crate) fn duplicates(&self) -> u64 {
        let copies = self
            .records()
            .map(|(_, _, record)| u64::from(record.copies));
        copies.map(|copies| copies.saturating_sub(1)).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_record_with_two_delivery_results_has_a_contradicted_outcome() {
        let record = |acknowledged, failed, copies| Record {
            acknowledged,
            failed,
            abandoned: 0,
            was_appended: true,
            copies,
        };
        assert_eq!(record(0, 0, 1).outcome(), Outcome::Pending);
        assert_eq!(record(1, 0, 0).outcome(), Outcome::AcknowledgedLost);
        assert_eq!(record(0, 1, 2).outcome(), Outcome::FailedPresent);
        assert_eq!(record(1, 1, 1).outcome(), Outcome::Contradicted);
        assert_eq!(record(2, 0, 1).outcome(), Outcome::Contradicted);
    }
}

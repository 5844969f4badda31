//! Test oracle for expectation verdicts: a simple per-record model of the partition logs, built
//! from the engine's flows. It shares no code with the ledger.

use std::collections::{BTreeMap, BTreeSet};

use kdrill::scenario::Scenario;
use kdrill::sim::Simulation;
use kdrill::sim::fact::Flow;
use kdrill::sim::fact::event_batch::EventBatch;
use kdrill::sim::time::{SimSpan, SimTime};

/// A partition and an ordinal there. The scenarios have one producer.
type Id = (u32, u64);

#[derive(Default)]
pub struct Oracle {
    /// By partition: each record's ordinal and the time of its append.
    logs: BTreeMap<u32, Vec<(u64, SimTime)>>,
    keys: BTreeMap<Id, String>,
    /// Every record that was ever appended.
    appended: BTreeSet<Id>,
    acknowledged: BTreeSet<Id>,
    failed: BTreeSet<Id>,
    abandoned: BTreeSet<Id>,
    dropped: u32,
    is_reordered: bool,
    /// Each offset once, in the order of reading: its record, and when it was appended.
    reads: Vec<(Id, SimTime)>,
    read_offsets: BTreeSet<(u32, usize)>,
}

fn ids(partition: u32, first: u64, records: u32) -> impl Iterator<Item = Id> {
    (first..first + u64::from(records)).map(move |ordinal| (partition, ordinal))
}

impl Oracle {
    pub fn of(scenario: &Scenario, keys: impl Iterator<Item = String>) -> Self {
        let mut simulation = Simulation::new(scenario.config.clone());
        let mut oracle = Self::default();
        let mut output = EventBatch::default();
        while simulation.now() < simulation.end() {
            let _reached =
                simulation.advance_to(simulation.now() + SimSpan::from_millis(1), u64::MAX);
            simulation.drain(&mut output);
            output.flows.iter().for_each(|flow| oracle.take(flow));
        }
        for key in keys {
            for (_, partition, ordinal, _) in simulation.records_of_key(key.as_bytes()) {
                oracle
                    .keys
                    .insert((partition.name().number, ordinal), key.clone());
            }
        }
        oracle
    }

    fn take(&mut self, flow: &Flow) {
        match *flow {
            Flow::Appended(batch) => {
                for id in ids(
                    batch.partition.name().number,
                    batch.first_ordinal,
                    batch.records,
                ) {
                    let log = self.logs.entry(id.0).or_default();
                    self.is_reordered |=
                        log.iter().all(|it| it.0 != id.1) && log.iter().any(|it| it.0 > id.1);
                    log.push((id.1, batch.at));
                    self.appended.insert(id);
                }
            }
            Flow::Truncated {
                partition,
                first_ordinal,
                records,
                ..
            } => {
                for (partition, ordinal) in ids(partition.name().number, first_ordinal, records) {
                    let log = self.logs.entry(partition).or_default();
                    log.remove(
                        log.iter()
                            .rposition(|it| it.0 == ordinal)
                            .expect("it was appended"),
                    );
                }
            }
            Flow::Acknowledged(batch) => {
                self.acknowledged.extend(ids(
                    batch.partition.name().number,
                    batch.first_ordinal,
                    batch.records,
                ));
            }
            Flow::Failed {
                partition,
                first_ordinal,
                records,
                ..
            } => {
                self.failed
                    .extend(ids(partition.name().number, first_ordinal, records));
            }
            Flow::Abandoned {
                partition,
                first_ordinal,
                records,
                ..
            } => {
                self.abandoned
                    .extend(ids(partition.name().number, first_ordinal, records));
            }
            Flow::Refused { records, .. } | Flow::Unassigned { records, .. } => {
                self.dropped += records;
            }
            Flow::Consumed(read) => {
                let partition = read.partition.name().number;
                for offset in read.from_offset as usize..read.to_offset as usize {
                    let (ordinal, at) = self.logs[&partition][offset];
                    if self.read_offsets.insert((partition, offset)) {
                        self.reads.push(((partition, ordinal), at));
                    }
                }
            }
        }
    }

    /// Whether each item of a `no` list has occurred.
    pub fn outcomes(&self) -> [(&'static str, bool); 7] {
        let logs = self.logs.iter();
        let stored: Vec<Id> = logs
            .flat_map(|(&it, log)| log.iter().map(move |record| (it, record.0)))
            .collect();
        let present: BTreeSet<Id> = stored.iter().copied().collect();
        let places: BTreeSet<_> = self
            .appended
            .iter()
            .map(|id| (&self.keys[id], id.0))
            .collect();
        let keys: BTreeSet<_> = places.iter().map(|it| it.0).collect();
        let mut latest = BTreeMap::new();
        let is_late = |&(id, at): &(Id, SimTime)| {
            latest.insert(&self.keys[&id], at).is_some_and(|it| at < it)
        };
        let is_given_up = !self.failed.is_subset(&present) || !self.abandoned.is_subset(&present);
        [
            ("acknowledged-loss", !self.acknowledged.is_subset(&present)),
            ("duplicate", stored.len() > present.len()),
            ("reorder", self.is_reordered),
            ("split-key", places.len() > keys.len()),
            ("out-of-order-read", self.reads.iter().any(is_late)),
            ("failed-present", !self.failed.is_disjoint(&present)),
            ("unwritten", is_given_up || self.dropped > 0),
        ]
    }

    /// The lines of a `log` expectation.
    pub fn lines(&self, partition: u32) -> Vec<String> {
        let log = self.logs[&partition].iter().enumerate();
        log.map(|(offset, it)| format!("{offset} {}", self.keys[&(partition, it.0)]))
            .collect()
    }
}

//! Audits the record ledger against the clients' own counts and the complete partition logs.

use super::{Ledger, Records};
use crate::compact::SortedMap;
use crate::insight::observation::interval::CountMap;
use crate::sim::Simulation;
use crate::sim::ids::{PartitionIndex, ProducerIndex};

/// The result of comparing the ledger with the partition logs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Audit {
    /// No log is complete: older batches were summarised, compacted or deleted by retention.
    NothingSeen,
    /// This many logs were compared, and all match the ledger.
    Agrees(u32),
    /// A description of the first mismatch.
    Differs(String),
}

impl Ledger {
    /// Compares the partition logs with the ledger. Only logs of topics with `history = "records"`
    /// or `"batches"` can be compared, and only while nothing has been removed from them.
    pub fn audit(&self, simulation: &Simulation) -> Audit {
        for producer in simulation.exact_producers() {
            let account = self.checked_account(simulation, std::iter::once(producer));
            if let Some(text) = account.imbalance() {
                let name = &simulation.config().producers[producer.index()].name;
                return Audit::Differs(format!("{name}: {text}"));
            }
        }
        let mut seen = 0;
        for partition in simulation.partitions() {
            if !is_whole(simulation, partition) {
                continue;
            }
            seen += 1;
            if let Some(text) = self.difference(simulation, partition) {
                return Audit::Differs(text);
            }
        }
        if seen == 0 {
            Audit::NothingSeen
        } else {
            Audit::Agrees(seen)
        }
    }

    fn difference(&self, simulation: &Simulation, partition: PartitionIndex) -> Option<String> {
        let mut logs = SortedMap::<ProducerIndex, (CountMap, Records)>::new();
        for (_, producer, ordinal) in simulation.log_records(partition) {
            logs.entry(producer)
                .or_default()
                .0
                .add(ordinal, ordinal + 1, 1);
        }
        for (producer, records) in self.records_of(partition) {
            logs.entry(producer).or_default().1 = records;
        }
        for (producer, (mut log, records)) in logs {
            let in_ledger = match records {
                Records::InOrder(prefix) => prefix.present(),
                Records::Entered(index) => {
                    let entry = &self.entries[index as usize];
                    let (present, floor) = entry.present();
                    log.cut_below(floor);
                    present.clone()
                }
            };
            if log != in_ledger {
                return Some(format!(
                    "{} holds {} records of {}, but the ledger counts {}",
                    simulation.partition_name(partition),
                    log.sum_within(0, u64::MAX),
                    simulation.config().producers[producer.index()].name,
                    in_ledger.sum_within(0, u64::MAX),
                ));
            }
        }
        None
    }
}

/// Whether a partition's log still lists every record since its start offset.
fn is_whole(simulation: &Simulation, partition: PartitionIndex) -> bool {
    let view = simulation.partition_state(partition);
    let name = partition.name();
    if simulation.deletions_of(name.topic) > 0 {
        return false;
    }
    let config = simulation.config();
    let topic = config.topics[name.topic.index()].existing.as_ref();
    let start = topic.and_then(|topic| topic.start_offsets.get(name.number as usize));
    let start = start.copied().unwrap_or(0);
    let first = simulation.log_records(partition).next();
    let first = first.map_or(view.log_end_offset, |(offset, ..)| offset);
    let kept = view.log_end_offset - view.log_start_offset;
    view.log_start_offset == start && first == start && view.records_kept == kept
}

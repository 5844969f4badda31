//! The ledger's count of acknowledged records whose transaction was aborted.
//!
//! An acknowledgement can arrive before or after the abort marker; the later of the two counts.

use std::collections::VecDeque;

use crate::compact::SortedMap;
use crate::insight::observation::interval::IntervalSet;
use crate::insight::observation::names::transactional_id;
use crate::kafka::transaction::TransactionResult;
use crate::sim::config::Config;
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::{Fact, Flow};
use crate::sim::ids::{PartitionIndex, ProducerIndex};

/// The maximum intervals per set. Beyond that, the older half is dropped.
const INTERVALS_MAX: usize = 1_024;

#[derive(Clone, Debug, Default)]
pub(crate) struct Aborted {
    producer_ids: SortedMap<ProducerIndex, i64>,
    writers: SortedMap<(PartitionIndex, ProducerIndex), Writer>,
    records: SortedMap<ProducerIndex, u64>,
}

/// The ordinals of one transactional producer in one partition.
#[derive(Clone, Debug, Default)]
struct Writer {
    /// Batches that no marker has ended yet, by offset.
    open: VecDeque<Batch>,
    acknowledged: IntervalSet,
    aborted: IntervalSet,
}

#[derive(Clone, Copy, Debug)]
struct Batch {
    producer_id: i64,
    offset: u64,
    start: u64,
    end: u64,
}

impl Aborted {
    pub(crate) fn of(&self, producer: ProducerIndex) -> u64 {
        self.records.get(&producer).copied().unwrap_or(0)
    }

    pub(crate) fn total(&self) -> u64 {
        self.records.values().sum()
    }

    pub(crate) fn observe(&mut self, batch: &EventBatch, config: &Config) {
        if !config.is_transactional() {
            return;
        }
        for stamped in &batch.facts {
            match stamped.fact {
                Fact::ProducerIdAssigned {
                    producer,
                    producer_id,
                    ..
                } if transactional_id(config, producer).is_some() => {
                    self.producer_ids.insert(producer, producer_id);
                }
                _ => {}
            }
        }
        for flow in &batch.flows {
            self.observe_flow(flow);
        }
        for stamped in &batch.facts {
            if let Fact::MarkerWritten {
                partition,
                offset,
                producer_id,
                result,
                ..
            } = stamped.fact
            {
                self.end(partition, offset, producer_id, result);
            }
        }
    }

    fn observe_flow(&mut self, flow: &Flow) {
        match *flow {
            Flow::Appended(it) => {
                let Some(&producer_id) = self.producer_ids.get(&it.producer) else {
                    return;
                };
                let writer = self.writers.entry((it.partition, it.producer)).or_default();
                writer.open.push_back(Batch {
                    producer_id,
                    offset: it.base_offset,
                    start: it.first_ordinal,
                    end: it.first_ordinal + u64::from(it.records),
                });
            }
            Flow::Acknowledged(it) => {
                let Some(writer) = self.writers.get_mut(&(it.partition, it.producer)) else {
                    return;
                };
                let start = it.first_ordinal;
                let end = it.first_ordinal + u64::from(it.records);
                insert(&mut writer.acknowledged, start, end);
                let aborted = writer.aborted.count_within(start, end);
                if aborted > 0 {
                    *self.records.entry(it.producer).or_default() += aborted;
                }
            }
            Flow::Truncated {
                producer,
                partition,
                first_ordinal,
                records,
            } => {
                let gone = first_ordinal..first_ordinal + u64::from(records);
                if let Some(writer) = self.writers.get_mut(&(partition, producer)) {
                    writer.open.retain(|batch| !gone.contains(&batch.start));
                }
            }
            _ => {}
        }
    }

    /// Applies the marker at `offset` to the batches before it.
    fn end(
        &mut self,
        partition: PartitionIndex,
        offset: u64,
        producer_id: i64,
        result: TransactionResult,
    ) {
        let all = (partition, ProducerIndex(0))..=(partition, ProducerIndex(u16::MAX));
        let keys: Vec<_> = self.writers.range(all).map(|(key, _)| *key).collect();
        for key in keys {
            let writer = self.writers.entry(key).or_default();
            let mut records = 0;
            writer.open.retain(|batch| {
                let is_ended = batch.producer_id == producer_id && batch.offset < offset;
                let is_new = || writer.aborted.count_within(batch.start, batch.end) == 0;
                if is_ended && result == TransactionResult::Abort && is_new() {
                    records += writer.acknowledged.count_within(batch.start, batch.end);
                    insert(&mut writer.aborted, batch.start, batch.end);
                }
                !is_ended
            });
            if records > 0 {
                *self.records.entry(key.1).or_default() += records;
            }
        }
    }
}

fn insert(set: &mut IntervalSet, start: u64, end: u64) {
    set.insert(start, end);
    if set.intervals().len() > INTERVALS_MAX {
        set.cut_below(set.intervals()[INTERVALS_MAX / 2].0);
    }
}

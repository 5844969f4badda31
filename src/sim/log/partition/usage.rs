//! A partition's use of broker resources: replica bytes on disk, and producer ids on the heap.

use super::Partition;
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::log::compaction::Compaction;
use crate::sim::log::segments::Segments;
use crate::sim::log::transactions::producer_states::ProducerStates;
use crate::sim::time::SimSpan;

/// Earlier producer ids of one simulated application that are kept in full.
const PREDECESSORS_MAX: usize = 8;
/// Retired producer ids whose last writes are this close expire together.
const RETIREMENT_STEP: SimSpan = SimSpan::from_seconds(1);

impl Partition {
    /// Bytes of one replica. One that lags has the share of the log that its offsets make up.
    pub(crate) fn replica_bytes(&self, broker: BrokerIndex) -> u64 {
        let clean = self
            .compaction
            .as_deref()
            .map_or(0, Compaction::clean_bytes);
        let bytes = clean
            + self
                .written_segments()
                .list()
                .iter()
                .map(|it| it.bytes)
                .sum::<u64>();
        let start = self.log.start_offset();
        let end = self.log.end_offset();
        let held = self.replica_end(broker).clamp(start, end) - start;
        (u128::from(bytes) * u128::from(held) / u128::from((end - start).max(1))) as u64
    }

    pub(crate) fn active_segment_bytes(&self) -> u64 {
        self.written_segments()
            .list()
            .back()
            .map_or(0, |segment| segment.bytes)
    }

    fn written_segments(&self) -> &Segments {
        self.compaction
            .as_deref()
            .map_or(&self.segments, Compaction::segments)
    }

    /// Producer ids that each replica remembers.
    pub(crate) fn producer_id_count(&self) -> u64 {
        let transactional = self
            .transactions()
            .map_or(0, ProducerStates::producer_count);
        let retired: u64 = self.retired.iter().map(|(_, count)| count).sum();
        (self.plain_producers().count() + transactional) as u64
            + retired
            + u64::from(self.background_ids)
    }

    /// A simulated application uses one id at a time, so its oldest are only counted. Any id of the
    /// real clients may write again.
    #[inline]
    pub(super) fn retire_oldest(&mut self, producer: ProducerIndex) {
        let Some(state) = self.producers.get_mut(producer.index()) else {
            return;
        };
        let others = &mut state.predecessors;
        if others.len() <= PREDECESSORS_MAX || self.log.has_real_records() {
            return;
        }
        let oldest = (0..others.len()).min_by_key(|&it| others[it].last_write());
        let last_write = others.remove(oldest.unwrap_or(0)).last_write();
        match self.retired.back_mut() {
            Some((first, count)) if last_write.since(*first) < RETIREMENT_STEP => *count += 1,
            _ => self.retired.push_back((last_write, 1)),
        }
    }
}

//! Reads a simulated partition's records and looks up offsets by timestamp, for tools such as the
//! console consumer.
//!
//! Simplification: where batches are summarized, offsets and timestamps are interpolated between
//! the starts of segments and the oldest stored batch.

use crate::sim::ids::{PartitionIndex, ProducerIndex};
use crate::sim::log::partition::Partition;
use crate::sim::log::transactions::producer_states::Fate;
use crate::sim::simulation::Simulation;
use crate::sim::simulation::files::StoredRecord;
use crate::sim::simulation::tools::OffsetSource;
use crate::sim::time::SimTime;
use crate::sim::tracking::records::NotedValue;

/// `isolation.level`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Visibility {
    Uncommitted,
    Committed,
}

/// A record in a log.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LogRecord<'a> {
    pub(crate) offset: u64,
    /// `None` in a summarized batch.
    pub(crate) producer: Option<ProducerIndex>,
    pub(crate) stored: Option<StoredRecord<'a>>,
}

impl Simulation {
    /// The offset that a consumer reads up to.
    pub(crate) fn readable_end(&self, index: PartitionIndex, visibility: Visibility) -> u64 {
        let partition = self.cluster.partition(index);
        match visibility {
            Visibility::Uncommitted => partition.high_watermark,
            Visibility::Committed => partition.last_stable_offset(),
        }
    }

    /// The records that a consumer gets from this offset on.
    pub(crate) fn read_from(
        &self,
        index: PartitionIndex,
        from: u64,
        visibility: Visibility,
    ) -> impl Iterator<Item = LogRecord<'_>> {
        let partition = self.cluster.partition(index);
        let from = from.max(partition.log.start_offset());
        let end = self.readable_end(index, visibility);
        let summarized = (from..summarized_end(partition)).map(|offset| (offset, None));
        let stored = partition.records_from(from);
        let stored = stored.map(|(offset, producer, ordinal)| (offset, Some((producer, ordinal))));
        let is_hidden = move |offset| {
            partition.transactions().is_some_and(|states| {
                let is_aborted = matches!(states.fate(offset), Some((_, Fate::Aborted)));
                states.marker_at(offset).is_some()
                    || (is_aborted && visibility == Visibility::Committed)
            })
        };
        summarized
            .chain(stored)
            .take_while(move |(offset, _)| *offset < end)
            .filter(move |(offset, identity)| {
                !is_hidden(*offset) && identity.is_none_or(|it| it.0 != ProducerIndex::NOBODY)
            })
            .map(move |(offset, identity)| LogRecord {
                offset,
                producer: identity.map(|it| it.0),
                stored: identity.and_then(|it| self.noted_record(index, it)),
            })
    }

    /// The position in its producer's script of the call that sent a record.
    pub(crate) fn script_call_of(
        &self,
        producer: ProducerIndex,
        partition: PartitionIndex,
        ordinal: u64,
    ) -> Option<usize> {
        match self.records.find(producer, partition, ordinal)?.value {
            NotedValue::Scripted(_, call) => Some(call.into()),
            NotedValue::Tombstone | NotedValue::Payload(_) => None,
        }
    }

    /// The Unix timestamp of a simulated time, in milliseconds. It is never negative.
    pub(crate) fn epoch_ms(&self, at: SimTime) -> i64 {
        let start = self.config.start_epoch_ms.max(0);
        start.saturating_add_unsigned(at.as_millis())
    }

    /// The simulated time of a Unix timestamp; zero for one before the run.
    pub(crate) fn time_of_epoch_ms(&self, epoch_ms: i64) -> SimTime {
        let millis = epoch_ms.saturating_sub(self.config.start_epoch_ms).max(0) as u64;
        SimTime::from_nanos(millis.saturating_mul(1_000_000))
    }

    /// The first committed offset whose record is not older than `since`.
    pub(crate) fn offset_at(
        &self,
        index: PartitionIndex,
        since: SimTime,
    ) -> Option<(u64, OffsetSource)> {
        let partition = self.cluster.partition(index);
        let points = summarized_points(partition);
        let found = match points.iter().position(|(_, at)| *at >= since) {
            Some(0) => Some((points[0].0, OffsetSource::Exact)),
            Some(after) => {
                let [low, high] =
                    [after - 1, after].map(|it| (points[it].1.as_nanos(), points[it].0));
                let offset = interpolate(low, high, since.as_nanos());
                Some((offset, OffsetSource::Estimated))
            }
            None if self.remembers_records(index.name().topic) => self
                .record_moments(index)
                .find(|(_, at)| *at >= since)
                .map(|(offset, _)| (offset, OffsetSource::Exact)),
            None => partition
                .log
                .batches()
                .find(|batch| batch.appended >= since)
                .map(|batch| (batch.base_offset, OffsetSource::Exact)),
        };
        found.filter(|(offset, _)| *offset < partition.high_watermark)
    }

    /// When the transaction that starts at this offset wrote its first batch.
    pub(crate) fn opened_at(&self, index: PartitionIndex, offset: u64) -> SimTime {
        let states = self.cluster.partition(index).transactions();
        let exact = states.and_then(|it| it.opened_at(offset));
        exact.unwrap_or_else(|| self.appended_at(index, offset))
    }

    /// When the batch with this offset was appended. In a summarized part, that is an estimate.
    pub(crate) fn appended_at(&self, index: PartitionIndex, offset: u64) -> SimTime {
        let partition = self.cluster.partition(index);
        if offset >= summarized_end(partition) {
            let batch = partition.log.batches_from(offset).next();
            return batch.map_or(self.now, |it| it.appended);
        }
        let points = summarized_points(partition);
        let after = points.partition_point(|(base, _)| *base <= offset);
        let point = |at: usize| points.get(at).map(|it| (it.0, it.1.as_nanos()));
        let pair = point(after.saturating_sub(1)).zip(point(after));
        pair.map_or(self.now, |(low, high)| {
            SimTime::from_nanos(interpolate(low, high, offset))
        })
    }
}

/// Offsets below this are known only as sums. A compacted log keeps its cleaned records.
fn summarized_end(partition: &Partition) -> u64 {
    match partition.compaction {
        Some(_) => 0,
        None => partition.log.oldest_remembered(),
    }
}

/// The known offsets and append times of the summarized part, and its end; none if it is empty.
fn summarized_points(partition: &Partition) -> Vec<(u64, SimTime)> {
    let end = summarized_end(partition);
    if end <= partition.log.start_offset() {
        return Vec::new();
    }
    let segments = partition.segments.list().iter();
    let starts = segments.map(|it| (it.base_offset, it.first_at));
    let oldest = partition.log.batches().next();
    starts
        .filter(|(offset, _)| *offset < end)
        .chain(oldest.map(|it| (end, it.appended)))
        .collect()
}

/// The value at `x` on the line through two points.
fn interpolate(low: (u64, u64), high: (u64, u64), x: u64) -> u64 {
    let rise = u128::from(high.1.saturating_sub(low.1)) * u128::from(x.saturating_sub(low.0));
    low.1 + (rise / u128::from(high.0.saturating_sub(low.0).max(1))) as u64
}

//! Samples the record and byte rates of every partition into a coarse history, including the
//! partitions that have no metric series.

use std::sync::Arc;

use super::pressure::RATE_INTERVAL;
use crate::insight::metrics::reading::Reading;
use crate::sim::ids::PartitionIndex;
use crate::sim::time::{SimSpan, SimTime};

/// Beyond this many columns, or cells in all of them (4 MiB), the resolution halves.
const COLUMNS_MAX: usize = 256;
const CELLS_MAX: usize = 1 << 18;
const COLUMNS_MIN: usize = 8;
/// Columns share their cells in chunks of this many, as long as none of them changes.
const CHUNK: usize = 32;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Cell {
    /// Twice the records, plus one while the partition is offline.
    records_and_offline: u64,
    bytes: u64,
}

impl Cell {
    const fn records(self) -> u64 {
        self.records_and_offline >> 1
    }
}

/// The counters of all partitions at one time, shared by snapshots.
#[derive(Clone, Debug, Default)]
struct Column {
    at: SimTime,
    chunks: Arc<Vec<Arc<[Cell; CHUNK]>>>,
    len: usize,
}

/// The records and bytes appended to a partition per second.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Rates {
    pub(crate) records: f64,
    pub(crate) bytes: f64,
    /// Whether the partition had no leader at the end of the interval.
    pub(crate) is_offline: bool,
}

/// The time between two columns.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Interval<'a>(&'a Column, &'a Column);

#[derive(Clone, Debug, Default)]
pub(crate) struct Traffic {
    history: Vec<Column>,
    resolution: SimSpan,
    recent: [Column; 2],
    current: Column,
}

impl Traffic {
    pub(super) fn sample(&mut self, reading: &Reading<'_>, now: SimTime) {
        self.current.update(reading, now);
        if now.since(self.recent[1].at) >= RATE_INTERVAL {
            self.recent.swap(0, 1);
            self.recent[1] = self.current.clone();
        }
        if self
            .history
            .last()
            .is_some_and(|last| now.since(last.at) < self.resolution)
        {
            return;
        }
        self.history.push(self.current.clone());
        let limit = (CELLS_MAX / reading.partitions.len().max(1)).clamp(COLUMNS_MIN, COLUMNS_MAX);
        if self.history.len() > limit {
            self.history = self.history.drain(..).step_by(2).collect();
            self.resolution = self.history[1].at.since(self.history[0].at);
        }
    }

    /// The last complete second.
    pub(crate) const fn recent(&self) -> Interval<'_> {
        Interval(&self.recent[0], &self.recent[1])
    }

    /// The recorded interval closest to `from..to`; `None` for the future.
    pub(crate) fn between(&self, from: SimTime, to: SimTime) -> Option<Interval<'_>> {
        let index = |at| {
            self.history
                .partition_point(|it| it.at <= at)
                .checked_sub(1)
        };
        let first = index(from)?;
        let last = self.history.get(index(to)?.max(first + 1))?;
        Some(Interval(&self.history[first], last))
    }
}

impl Column {
    fn update(&mut self, reading: &Reading<'_>, at: SimTime) {
        self.at = at;
        if reading.changed.len() == reading.partitions.len() {
            // Some may have been deleted.
            (self.chunks, self.len) = Default::default();
        }
        for &position in reading.changed {
            let view = &reading.partitions[position as usize];
            let cell = Cell {
                records_and_offline: view.records_in << 1 | u64::from(view.leader.is_none()),
                bytes: view.bytes_in,
            };
            if self.cell(view.index) != Some(cell) {
                let (chunks, index) = (Arc::make_mut(&mut self.chunks), view.index.index());
                self.len = self.len.max(index + 1);
                chunks.resize_with(self.len.div_ceil(CHUNK), Arc::default);
                Arc::make_mut(&mut chunks[index / CHUNK])[index % CHUNK] = cell;
            }
        }
    }

    fn cell(&self, partition: PartitionIndex) -> Option<Cell> {
        let index = partition.index();
        (index < self.len).then(|| self.chunks[index / CHUNK][index % CHUNK])
    }
}

impl Interval<'_> {
    /// `None` if the partition did not exist yet.
    pub(crate) fn rates(self, partition: PartitionIndex) -> Option<Rates> {
        let after = self.1.cell(partition)?;
        let before = self.0.cell(partition).unwrap_or_default();
        let seconds = self.1.at.since(self.0.at).as_seconds();
        Some(Rates {
            records: after.records().saturating_sub(before.records()) as f64 / seconds,
            bytes: after.bytes.saturating_sub(before.bytes) as f64 / seconds,
            is_offline: after.records_and_offline & 1 == 1,
        })
    }
}

//! Rates and a coarse history of every partition, including those that have no series.

use std::sync::Arc;

use super::pressure::RATE_INTERVAL;
use crate::sim::ids::PartitionIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::PartitionView;

/// Beyond this many columns, or cells in all of them (12 MiB), the resolution halves.
const COLUMNS_MAX: usize = 256;
const CELLS_MAX: usize = 1 << 19;
const COLUMNS_MIN: usize = 8;

#[derive(Clone, Copy, Debug, Default)]
struct Cell {
    records: u64,
    bytes: u64,
    is_offline: bool,
}

/// The counters of all partitions at one time, shared by snapshots.
#[derive(Clone, Debug, Default)]
struct Column {
    at: SimTime,
    cells: Arc<[Cell]>,
}

/// What a partition received per second.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Rates {
    pub(crate) records: f64,
    pub(crate) bytes: f64,
    /// It had no leader at the end of the interval.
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
}

impl Traffic {
    pub(super) fn sample(&mut self, partitions: &[PartitionView], now: SimTime) {
        if now.since(self.recent[1].at) >= RATE_INTERVAL {
            self.recent.swap(0, 1);
            self.recent[1] = Column::of(partitions, now);
        }
        if self
            .history
            .last()
            .is_some_and(|last| now.since(last.at) < self.resolution)
        {
            return;
        }
        self.history.push(Column::of(partitions, now));
        let limit = (CELLS_MAX / partitions.len().max(1)).clamp(COLUMNS_MIN, COLUMNS_MAX);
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
    fn of(partitions: &[PartitionView], at: SimTime) -> Self {
        let count = partitions.iter().map(|view| view.index.index() + 1).max();
        let mut cells = vec![Cell::default(); count.unwrap_or(0)];
        for view in partitions {
            cells[view.index.index()] = Cell {
                records: view.records_in,
                bytes: view.bytes_in,
                is_offline: view.leader.is_none(),
            };
        }
        Self {
            at,
            cells: cells.into(),
        }
    }
}

impl Interval<'_> {
    /// `None` if the partition did not exist yet.
    pub(crate) fn rates(self, partition: PartitionIndex) -> Option<Rates> {
        let after = self.1.cells.get(partition.index())?;
        let before = self
            .0
            .cells
            .get(partition.index())
            .copied()
            .unwrap_or_default();
        let seconds = self.1.at.since(self.0.at).as_seconds();
        Some(Rates {
            records: after.records.saturating_sub(before.records) as f64 / seconds,
            bytes: after.bytes.saturating_sub(before.bytes) as f64 / seconds,
            is_offline: after.is_offline,
        })
    }
}

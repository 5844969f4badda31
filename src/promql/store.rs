//! The in-memory time series store of the `PromQL` engine: samples by metric name, with one column
//! of values for each timestamp. Clones share all columns.

use std::sync::Arc;

use super::index::Index;
use super::labels::name_id;
use super::{Labels, Point, Selector, Vector, Work};
use crate::compact::{Sort, SortedMap};

/// How far an instant selector looks back for a sample.
pub(super) const LOOKBACK_MS: i64 = 300_000;

// A column holds the bits of floats. These two are signalling NaNs, which no sample uses.
const MISSING: u64 = 0x7ff0_0000_0000_0001;
const STALE: u64 = 0x7ff0_0000_0000_0002;

/// The series ids of one writer's latest samples, by the id of their metric name.
pub(super) type Written = Arc<SortedMap<u64, Vec<u64>>>;

#[derive(Clone, Debug, Default)]
pub(crate) struct Store {
    /// By the id of the metric name.
    metrics: Arc<SortedMap<u64, Arc<Metric>>>,
    scraped: Written,
}

#[derive(Clone, Debug, Default)]
struct Metric {
    series: Arc<Series>,
    /// Ordered by time.
    columns: Vec<Column>,
}

#[derive(Clone, Debug, Default)]
struct Series {
    labels: Vec<Labels>,
    rows: Index,
    /// The memory of the labels.
    bytes: usize,
}

/// A metric's size in the store. Its series count until their samples have expired.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Size {
    pub(super) series: usize,
    pub(super) bytes: usize,
}

#[derive(Clone, Debug)]
struct Column {
    at_ms: i64,
    /// One for each series that was known at the time.
    cells: Arc<Vec<u64>>,
}

impl Column {
    fn cell(&self, row: usize) -> u64 {
        self.cells.get(row).copied().unwrap_or(MISSING)
    }
}

impl Store {
    /// Appends one scrape, and marks series stale that only the previous scrape had.
    ///
    /// The first sample of a series at any one time wins.
    pub(crate) fn scrape(&mut self, at_ms: i64, samples: impl IntoIterator<Item = (Labels, f64)>) {
        let previous = Arc::clone(&self.scraped);
        self.scraped = self.write(at_ms, &previous, samples);
    }

    /// Drops samples before `ms`, and eventually the series that have none left.
    pub(crate) fn retain_since(&mut self, ms: i64) {
        Arc::make_mut(&mut self.metrics).retain(|_, metric| {
            let expired = metric.columns.partition_point(|it| it.at_ms < ms);
            if expired > 0 {
                let metric = Arc::make_mut(metric);
                metric.columns.drain(..expired);
                metric.compact();
            }
            !metric.columns.is_empty()
        });
    }

    /// Appends one writer's samples, and marks the rest of its `previous` series stale.
    pub(super) fn write(
        &mut self,
        at_ms: i64,
        previous: &Written,
        samples: impl IntoIterator<Item = (Labels, f64)>,
    ) -> Written {
        let mut batches: SortedMap<u64, Vector> =
            previous.keys().map(|name| (*name, Vec::new())).collect();
        for sample in samples {
            batches.entry(sample.0.name_id()).or_default().push(sample);
        }
        let mut written = SortedMap::new();
        for (name, batch) in batches {
            let ids: Vec<_> = batch.iter().map(|(labels, _)| labels.id()).collect();
            let stale = previous.get(&name).filter(|before| **before != ids);
            let metric = Arc::make_mut(&mut self.metrics).entry(name).or_default();
            Arc::make_mut(metric).write(at_ms, batch, stale.map_or(&[], Vec::as_slice));
            if !ids.is_empty() {
                written.insert(name, ids);
            }
        }
        if written == **previous {
            return Arc::clone(previous);
        }
        Arc::new(written)
    }

    /// The size that a metric would have after one more write of these samples.
    pub(super) fn size_with(&self, name_id: u64, samples: &Vector) -> Size {
        let empty = Metric::default();
        let metric = self.metrics.get(&name_id).map_or(&empty, |it| it);
        let mut series = metric.series.labels.len();
        let mut bytes = metric.series.bytes;
        for (labels, _) in samples {
            if metric.series.rows.get(labels.id()).is_none() {
                series += 1;
                bytes += labels.bytes();
            }
        }
        bytes += (metric.columns.len() + 1) * (64 + 8 * series);
        Size { series, bytes }
    }

    /// The labels of every stored series of the selected metrics, whether they match or not.
    pub(crate) fn candidates(&self, selector: &Selector) -> impl Iterator<Item = &Labels> {
        let metrics = self.select(selector, &Work::default()).into_iter();
        metrics.flat_map(|metric| &metric.series.labels)
    }

    /// Maps the latest sample of each selected series that is not stale.
    pub(super) fn instant(
        &self,
        selector: &Selector,
        at_ms: i64,
        map: fn(Point) -> f64,
        work: &Work,
    ) -> Vector {
        let mut vector = Vec::new();
        let mut accepts = selector.label_filter();
        for metric in self.select(selector, work) {
            let columns = metric.between(at_ms - LOOKBACK_MS, at_ms);
            vector.reserve(metric.series.labels.len());
            for (row, labels) in metric.series.labels.iter().enumerate() {
                let mut cells = columns.iter().rev().map(|it| (it.at_ms, it.cell(row)));
                let latest = cells.find(|(_, cell)| *cell != MISSING);
                work.add((columns.len() - cells.len()) / 4);
                if let Some((at_ms, cell)) = latest
                    && cell != STALE
                    && accepts(labels)
                {
                    vector.push((labels.clone(), map((at_ms, f64::from_bits(cell)))));
                }
            }
        }
        vector
    }

    /// Visits each selected series that has samples in the range, which excludes its start.
    pub(super) fn range(
        &self,
        selector: &Selector,
        (start_ms, end_ms): (i64, i64),
        work: &Work,
        visit: &mut dyn FnMut(&Labels, &[Point]),
    ) {
        let mut accepts = selector.label_filter();
        for metric in self.select(selector, work) {
            let columns = metric.between(start_ms, end_ms).iter();
            let columns: Vec<_> = columns.map(|it| (it.at_ms, &it.cells[..])).collect();
            work.add(columns.len() / 4);
            let mut points = vec![(0, 0.0); columns.len()];
            let series = metric.series.labels.iter().enumerate();
            for (row, labels) in series.filter(|(_, labels)| accepts(labels)) {
                if work.spend(columns.len() / 4).is_err() {
                    return;
                }
                let mut count = 0;
                for (at_ms, cells) in &columns {
                    let cell = cells.get(row).copied().unwrap_or(MISSING);
                    points[count] = (*at_ms, f64::from_bits(cell));
                    count += usize::from(!matches!(cell, MISSING | STALE));
                }
                if count > 0 {
                    visit(labels, &points[..count]);
                }
            }
        }
    }

    /// The metrics whose name matches, ordered by name.
    fn select(&self, selector: &Selector, work: &Work) -> Vec<&Metric> {
        let ids = selector.name().map(name_id);
        let ids = ids.map_or(0..=u64::MAX, |id| id..=id);
        let mut metrics: Vec<_> = self.metrics.range(ids).map(|(_, it)| &**it).collect();
        let visited = metrics.len();
        metrics.retain(|metric| selector.matches_name(metric.name()));
        let series: usize = metrics.iter().map(|it| it.series.labels.len()).sum();
        work.add((8 + visited + series) * (1 + selector.matchers()));
        metrics.stable_sort_by_key(|metric| metric.name());
        metrics
    }
}

impl Metric {
    fn name(&self) -> &str {
        let first = self.series.labels.first();
        first.and_then(Labels::name).unwrap_or("")
    }

    /// The columns after `start_ms`, up to and including `end_ms`.
    fn between(&self, start_ms: i64, end_ms: i64) -> &[Column] {
        let columns = &self.columns[..self.columns.partition_point(|it| it.at_ms <= end_ms)];
        &columns[columns.partition_point(|it| it.at_ms <= start_ms)..]
    }

    /// Series in `stale` get a marker unless they have a sample at this time.
    fn write(&mut self, at_ms: i64, samples: Vector, stale: &[u64]) {
        let at = self.columns.partition_point(|it| it.at_ms < at_ms);
        if self.columns.get(at).is_none_or(|it| it.at_ms != at_ms) {
            let cells = Arc::default();
            self.columns.insert(at, Column { at_ms, cells });
        }
        let cells = Arc::make_mut(&mut self.columns[at].cells);
        cells.resize(self.series.labels.len(), MISSING);
        let mut next = 0;
        for (labels, value) in samples {
            // Series usually arrive in the same order every time.
            let expected = self.series.labels.get(next).map(Labels::id);
            let row = (expected == Some(labels.id())).then_some(next);
            let row = row.or_else(|| self.series.rows.get(labels.id()));
            let row = row.unwrap_or_else(|| {
                cells.push(MISSING);
                Arc::make_mut(&mut self.series).push(labels)
            });
            if cells[row] == MISSING {
                cells[row] = if value.is_nan() { f64::NAN } else { value }.to_bits();
            }
            next = row + 1;
        }
        for row in stale.iter().filter_map(|id| self.series.rows.get(*id)) {
            if cells[row] == MISSING {
                cells[row] = STALE;
            }
        }
        if let [.., before, column] = &mut self.columns[..=at]
            && before.cells == column.cells
        {
            column.cells = Arc::clone(&before.cells);
        }
    }

    /// Removes the series without samples, once they are the majority.
    fn compact(&mut self) {
        let count = self.series.labels.len();
        let is_used = |row: &usize| self.columns.iter().rev().any(|it| it.cell(*row) != MISSING);
        let rows: Vec<_> = (0..count).filter(is_used).collect();
        if rows.len() * 2 >= count {
            return;
        }
        let mut series = Series::default();
        for row in &rows {
            series.push(self.series.labels[*row].clone());
        }
        self.series = Arc::new(series);
        for column in &mut self.columns {
            column.cells = Arc::new(rows.iter().map(|row| column.cell(*row)).collect());
        }
    }
}

impl Series {
    fn push(&mut self, labels: Labels) -> usize {
        let (row, _) = self.rows.insert(labels.id());
        self.bytes += labels.bytes();
        self.labels.push(labels);
        row
    }
}

//! Samples the record and byte rates of every partition into a coarse history, including the
//! partitions that have no metric series.

use std::sync::Arc;

use super::pressure::RATE_INTERVAL;
use crate::insight::observation::load_scale::{Peak, offered_now};
use crate::insight::observation::metrics::reading::Reading;
use crate::sim::ids::{PartitionIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::PartitionView;

/// Beyond this many columns, or cells in all of them (4 MiB), the resolution halves.
const COLUMNS_MAX: usize = 256;
const CELLS_MAX: usize = 1 << 18;
const COLUMNS_MIN: usize = 8;
/// Columns share their cells in chunks of this many, as long as none of them changes.
const CHUNK: usize = 32;
/// A rate is sustained if it lasts this long.
const SUSTAINED: SimSpan = SimSpan::from_seconds(3);
/// Traffic is a catch-up if more than this share of it comes out of the producers' queues.
const DRAINED_MAX: f64 = 0.05;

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
    /// The records of each topic.
    topics: Arc<Vec<u64>>,
}

/// The records and bytes appended to a partition per second.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Rates {
    pub(crate) records: f64,
    pub(crate) bytes: f64,
    /// Whether the partition had no leader at the end of the interval.
    pub(crate) is_offline: bool,
}

/// Records and bytes appended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Volume {
    pub(crate) records: u64,
    pub(crate) bytes: u64,
}

impl Volume {
    pub(crate) const fn reaches(self, least: Self) -> bool {
        least.records <= self.records && least.bytes <= self.bytes
    }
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
    /// The start of the interval in which sustained rates are being measured.
    sustained_since: Column,
    /// By topic.
    sustained: Vec<Sustained>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Sustained {
    /// In records per second.
    peak: Peak,
    /// The bytes that producers held for the topic at the start of the interval.
    queued_bytes: u64,
}

impl Traffic {
    pub(super) fn sample(&mut self, reading: &Reading<'_>, now: SimTime) {
        self.current.update(reading, now);
        if now.since(self.recent[1].at) >= RATE_INTERVAL {
            self.recent.swap(0, 1);
            self.recent[1] = self.current.clone();
        }
        if now.since(self.sustained_since.at) >= SUSTAINED {
            self.note_sustained(reading);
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

    /// Ends an interval of [`SUSTAINED`]. What exceeds the offered load does not count.
    fn note_sustained(&mut self, reading: &Reading<'_>) {
        let config = reading.simulation.config();
        let start = std::mem::replace(&mut self.sustained_since, self.current.clone());
        let interval = Interval(&start, &self.current);
        let seconds = self.current.at.since(start.at).as_seconds();
        self.sustained
            .resize(config.topics.len(), Sustained::default());

        for partitions in reading
            .partitions
            .chunk_by(|one, next| one.topic == next.topic)
        {
            let topic = partitions[0].topic;
            let Some(sustained) = self.sustained.get_mut(topic.index()) else {
                continue;
            };
            let queued = partitions.iter().map(|it| it.queued_bytes).sum();
            let drained =
                std::mem::replace(&mut sustained.queued_bytes, queued).saturating_sub(queued);
            let total = interval.totals(partitions);
            if total.records == 0 || DRAINED_MAX * (total.bytes as f64) < drained as f64 {
                continue;
            }

            let rates = partitions.iter().filter_map(|it| interval.rates(it.index));
            let busiest = rates.fold(0.0, |max, it| it.records.max(max));
            let all = total.records as f64 / seconds;
            if busiest <= sustained.peak.partition && all <= sustained.peak.topic {
                continue;
            }

            let offered = offered_now(config, reading.producers, topic, partitions.len() as u32);
            let share = if offered > 0.0 {
                (offered / all).min(1.0)
            } else {
                1.0
            };
            sustained.peak = sustained.peak.max(Peak {
                partition: busiest * share,
                topic: all * share,
            });
        }
    }

    /// A topic's highest sustained rates so far, without catch-up bursts.
    pub(crate) fn sustained(&self, topic: TopicIndex) -> Peak {
        let sustained = self.sustained.get(topic.index());
        sustained.map(|it| it.peak).unwrap_or_default()
    }

    /// The last complete second.
    pub(crate) const fn recent(&self) -> Interval<'_> {
        Interval(&self.recent[0], &self.recent[1])
    }

    /// The shortest interval that lasts `span` and has `volume` in these partitions, or else the
    /// longest one. It ends with the last complete second, or earlier if they have been idle since.
    pub(crate) fn latest(
        &self,
        partitions: &[PartitionView],
        span: SimSpan,
        volume: Volume,
    ) -> Option<Interval<'_>> {
        let history = &self.history;
        let mut end = &self.recent[1];
        if self.recent().totals(partitions).records == 0 {
            let has_later = |column: &Column| Interval(column, end).totals(partitions).records > 0;
            let idle = history.get(history.partition_point(has_later));
            end = idle.filter(|column| column.at < end.at).unwrap_or(end);
        }
        let early = &history[..history.partition_point(|column| column.at + span <= end.at)];
        let is_enough = |column: &Column| Interval(column, end).totals(partitions).reaches(volume);
        let start = match early.last() {
            Some(last) if is_enough(last) => last,
            _ => history.get(early.partition_point(is_enough).saturating_sub(1))?,
        };
        Some(Interval(start, end))
    }

    /// The interval from the first sample to the end of another.
    pub(crate) fn until_end_of<'a>(&'a self, other: Interval<'a>) -> Interval<'a> {
        Interval(self.history.first().unwrap_or(other.0), other.1)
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
            (self.chunks, self.len, self.topics) = Default::default();
        }
        for &position in reading.changed {
            let view = &reading.partitions[position as usize];
            let cell = Cell {
                records_and_offline: view.records_in << 1 | u64::from(view.leader.is_none()),
                bytes: view.bytes_in,
            };
            let earlier = self.cell(view.index);
            if earlier != Some(cell) {
                let topics = Arc::make_mut(&mut self.topics);
                topics.resize(topics.len().max(view.topic.index() + 1), 0);
                let total = &mut topics[view.topic.index()];
                *total = (*total + cell.records()).saturating_sub(earlier.map_or(0, Cell::records));

                let chunks = Arc::make_mut(&mut self.chunks);
                let index = view.index.index();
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
    /// Its start and end.
    pub(crate) const fn times(self) -> (SimTime, SimTime) {
        (self.0.at, self.1.at)
    }

    /// What was appended to these partitions together.
    pub(crate) fn totals(self, partitions: &[PartitionView]) -> Volume {
        let mut sum = Volume::default();
        for view in partitions {
            let [before, after] =
                [self.0, self.1].map(|it| it.cell(view.index).unwrap_or_default());
            sum.records += after.records().saturating_sub(before.records());
            sum.bytes += after.bytes.saturating_sub(before.bytes);
        }
        sum
    }

    /// The records that were appended to a topic.
    pub(crate) fn records_of(self, topic: TopicIndex) -> u64 {
        let [before, after] = [self.0, self.1].map(|it| it.topics.get(topic.index()).copied());
        after.unwrap_or(0).saturating_sub(before.unwrap_or(0))
    }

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

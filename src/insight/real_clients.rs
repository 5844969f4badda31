//! What is known of the buffers of real clients: their telemetry (KIP-714), and an estimate.

use strum::{EnumCount, VariantArray};

use super::metrics::series::Series;
use crate::compact::SortedMap;
use crate::sim::time::{SimSpan, SimTime};

/// How often clients are asked to push their metrics.
pub(crate) const PUSH_INTERVAL: SimSpan = SimSpan::from_seconds(1);
/// An older value leaves a gap in the chart. A client adds up to half an interval of jitter.
const AGE_MAX: SimSpan = SimSpan::from_millis(1_600);
const BUCKETS_MAX: usize = 4_096;

#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumCount, VariantArray)]
pub(crate) enum Gauge {
    /// The share of `buffer.memory` in use.
    BufferFill,
    /// `bufferpool-wait-ratio`.
    WaitRatio,
    /// `record-queue-time-avg`, in seconds.
    QueueTime,
    /// Seconds from a batch's first timestamp until it was read from the socket.
    EstimatedQueueTime,
}

#[derive(Clone, Debug)]
pub(crate) struct RealClients {
    /// The value of `bootstrap.servers`.
    pub(crate) bootstrap: String,
    /// By error code. Each attempt counts.
    pub(crate) batches_rejected: SortedMap<i16, u64>,
    tracks: [Track; Gauge::COUNT],
}

#[derive(Clone, Debug)]
struct Track {
    /// By connection: its last value, until that is too old.
    recent: SortedMap<u64, (SimTime, f64)>,
    last_at: Option<SimTime>,
    series: Series,
}

impl RealClients {
    pub(crate) fn new(bootstrap: String, start: SimTime, sample: SimSpan) -> Self {
        let track = |_| Track {
            recent: SortedMap::new(),
            last_at: None,
            series: Series::new(start, sample, BUCKETS_MAX),
        };
        Self {
            bootstrap,
            batches_rejected: SortedMap::new(),
            tracks: std::array::from_fn(track),
        }
    }

    pub(crate) fn record(&mut self, gauge: Gauge, connection: u64, now: SimTime, value: f64) {
        if value.is_finite() && value >= 0.0 {
            let track = &mut self.tracks[gauge as usize];
            track.recent.insert(connection, (now, value));
            track.last_at = Some(now);
        }
    }

    pub(crate) fn sample(&mut self, now: SimTime) {
        for &gauge in Gauge::VARIANTS {
            let recent = &mut self.tracks[gauge as usize].recent;
            recent.retain(|_, (at, _)| now.since(*at) <= AGE_MAX);
            let value = self.value(gauge);
            self.tracks[gauge as usize].series.push(value);
        }
    }

    /// The highest recent value of any connection.
    pub(crate) fn value(&self, gauge: Gauge) -> Option<f64> {
        let values = self.tracks[gauge as usize].recent.values();
        values.map(|it| it.1).reduce(f64::max)
    }

    /// When the last value came; `None` if none ever did.
    pub(crate) const fn last_at(&self, gauge: Gauge) -> Option<SimTime> {
        self.tracks[gauge as usize].last_at
    }

    pub(crate) const fn series(&self, gauge: Gauge) -> &Series {
        &self.tracks[gauge as usize].series
    }
}

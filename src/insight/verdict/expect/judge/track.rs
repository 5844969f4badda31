//! One series of a metric expectation, reduced over the samples of its window.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::Arc;

use super::Outcome;
use super::proof::latency::LatencyBound;
use crate::compact::Sort;
use crate::insight::observation::metrics::Metric;
use crate::insight::observation::metrics::sampler::{Sampler, Watched};
use crate::insight::observation::metrics::series::Bucket;
use crate::insight::verdict::expect::expectation::{Across, Bound, Reduce};
use crate::kafka::metric_name::MetricUnit;
use crate::sim::config::Config;
use crate::sim::time::SimTime;

/// One series that is compared with the bound: a metric, or an aggregate of several.
#[derive(Clone, Debug)]
pub(super) struct Track {
    pub(super) ids: Arc<[Metric]>,
    pub(super) metrics: Vec<Watched>,
    /// The metric's meaning and subject.
    pub(super) label: String,
    pub(super) unit: MetricUnit,
    /// Says which match or aggregate of a wildcard this is.
    pub(super) path: Option<String>,
    pub(super) seen: Bucket,
    /// The samples since the last one that had a value.
    pub(super) missing: u64,
    /// For each of `ids`, the time of its last value.
    pub(super) last_seen: Vec<Option<SimTime>>,
    pub(super) sampled_at: SimTime,
    /// Those that were no longer observed when the window closed, with that time.
    pub(super) gaps: Vec<(Metric, SimTime)>,
    /// The largest values, for the 99th percentile.
    pub(super) top: BinaryHeap<Reverse<Ordered>>,
    pub(super) top_max: usize,
    pub(super) twins: Vec<(Twin, Self)>,
    /// Whether a sample outside the bound counts as an excursion. One that a start-up explains does
    /// not, until the bound has held once.
    pub(super) is_warm: bool,
    /// The sample that was furthest outside the bound.
    pub(super) excursion: Option<Excursion>,
    /// One for each of `ids`, if the bound is an upper limit on a latency.
    pub(super) latency_limits: Vec<LatencyBound>,
}

/// A related series, whose verdict may be the one that was meant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Twin {
    /// The latency by record, for one that counts batches.
    ByRecord,
    /// The latency of the last seconds, for one of the whole run.
    Recent,
    /// The counter of a client's rate.
    Total,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Excursion {
    pub(super) value: f64,
    pub(super) at: SimTime,
    /// See [`margin`].
    pub(super) margin: f64,
}

/// Orders values from the furthest outside a bound to the furthest inside it.
pub(super) fn margin(bound: Bound, value: f64) -> f64 {
    match bound {
        Bound::Below(limit) => limit - value,
        Bound::Above(limit) => value - limit,
        Bound::Equals(expected) => -(value - expected).abs(),
        Bound::Between(low, high) => (value - low).min(high - value),
    }
}

/// An `f64` with a total order.
#[derive(Clone, Copy, Debug)]
pub(super) struct Ordered(pub(super) f64);

impl PartialEq for Ordered {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Ordered {}

impl PartialOrd for Ordered {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Ordered {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.0.total_cmp(&other.0)
    }
}

impl Track {
    /// Also follows a twin from this time on, if this track's metrics have one.
    pub(super) fn add_twin(
        &mut self,
        twin: Twin,
        from: SimTime,
        sampler: &mut Sampler,
        config: &Config,
    ) {
        let of = |metric: &Metric| match twin {
            Twin::ByRecord => metric.by_record(),
            Twin::Recent => metric.recent(),
            Twin::Total => metric.total(),
        };
        if let Some(ids) = self.ids.iter().map(of).collect::<Option<Vec<_>>>() {
            let track = Self {
                metrics: sampler.probe_from(from, &ids, config),
                ids: ids.into(),
                twins: Vec::new(),
                ..self.clone()
            };
            self.twins.push((twin, track));
        }
    }

    pub(super) fn twin(&self, twin: Twin) -> Option<&Self> {
        let found = self.twins.iter().find(|(it, _)| *it == twin);
        found.map(|(_, track)| track)
    }

    /// Notes the sample that was just taken, if it is the furthest outside the bound so far.
    pub(super) fn note_excursion(&mut self, bound: Bound) {
        let Some(value) = self.reduced(Reduce::Last).filter(|_| self.missing == 0) else {
            return;
        };
        let margin = margin(bound, value);
        if bound.holds(value) {
            self.is_warm = true;
        } else if self.is_warm && self.excursion.is_none_or(|it| margin < it.margin) {
            let at = self.sampled_at;
            self.excursion = Some(Excursion { value, at, margin });
        }
    }

    pub(super) fn take(&mut self, sampler: &Sampler, across: Across, now: SimTime) {
        self.sampled_at = now;
        for (_, track) in &mut self.twins {
            track.take(sampler, across, now);
        }
        for (seen, &metric) in self.last_seen.iter_mut().zip(&self.metrics) {
            *seen = sampler.watched(metric).map(|_| now).or(*seen);
        }
        let value = across.combine(self.metrics.iter().map(|&it| sampler.watched(it)));
        self.seen.push(value);
        self.missing = if value.is_some() { 0 } else { self.missing + 1 };
        if let Some(value) = value
            && 0 < self.top_max
        {
            self.top.push(Reverse(Ordered(value)));
            if self.top_max < self.top.len() {
                self.top.pop();
            }
        }
    }

    pub(super) fn reduced(&self, reduce: Reduce) -> Option<f64> {
        let seen = (!self.seen.is_empty()).then_some(self.seen)?;
        match reduce {
            Reduce::Min => Some(seen.min),
            Reduce::Max => Some(seen.max),
            Reduce::Mean => seen.mean(),
            Reduce::Last => Some(seen.last),
            Reduce::Sum => Some(seen.sum),
            Reduce::FurthestFrom(it) => {
                let is_higher = it - seen.min < seen.max - it;
                Some(if is_higher { seen.max } else { seen.min })
            }
            Reduce::P99 => {
                // Nearest rank: the smallest value that 99 % of the samples do not exceed.
                let from_top = (seen.count / 100) as usize;
                let mut top: Vec<f64> = self.top.iter().map(|value| value.0.0).collect();
                top.stable_sort_by(f64::total_cmp);
                top.iter().rev().nth(from_top).or(top.first()).copied()
            }
        }
    }

    /// The reduced value, if it can move in only one direction.
    pub(super) fn extreme(&self, reduce: Reduce) -> Option<f64> {
        match reduce {
            Reduce::Min | Reduce::Max => self.reduced(reduce),
            _ => None,
        }
    }

    /// The outcome if no later sample can change it.
    pub(super) fn early_outcome(&self, bound: Bound, reduce: Reduce) -> Outcome {
        let Some(value) = self.extreme(reduce) else {
            return Outcome::Pending;
        };
        match (reduce, bound) {
            (Reduce::Max, Bound::Below(limit)) if limit <= value => Outcome::Failed,
            (Reduce::Max, Bound::Between(_, limit)) if limit < value => Outcome::Failed,
            (Reduce::Min, Bound::Above(limit)) if value <= limit => Outcome::Failed,
            (Reduce::Min, Bound::Between(limit, _)) if value < limit => Outcome::Failed,
            (Reduce::Max, Bound::Above(limit)) if limit < value => Outcome::Held,
            (Reduce::Min, Bound::Below(limit)) if value < limit => Outcome::Held,
            _ => Outcome::Pending,
        }
    }
}

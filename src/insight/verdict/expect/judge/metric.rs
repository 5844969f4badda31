//! Evaluates metric expectations: reduces the samples of a time window and checks the bound.

mod caveats;
mod retiming;
mod text;

use std::collections::BinaryHeap;

use super::breach::{Breach, Concern};
use super::proof::latency::LatencyBound;
use super::track::{Ordered, Track, Twin, margin};
use super::{Decision, Outcome, wording};
use crate::insight::observation::metrics::latency::by_record::RecordLatencies;
use crate::insight::observation::metrics::sampler::Sampler;
use crate::insight::observation::metrics::series::Bucket;
use crate::insight::observation::metrics::subject::Subject;
use crate::insight::observation::metrics::{Metric, pattern};
use crate::insight::observation::outcome::RecordOutcome;
use crate::insight::verdict::expect::expectation::{Across, Bound, MetricCheck, Reduce, Window};
use crate::kafka::metric_name::MetricUnit;
use crate::sim::Simulation;
use crate::sim::config::{Config, Peer};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};

/// The maximum values kept for a 99th percentile, which is exact up to 100 times as many samples.
const TOP_VALUES_MAX: u64 = 1_000_000;

/// The observations of a metric expectation.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct MetricState {
    window: Window,
    bound: Bound,
    across: Across,
    interval: SimSpan,
    /// At least one.
    tracks: Vec<Track>,
    /// Whether the last sample of the window has been taken.
    is_closed: bool,
    are_gaps_known: bool,
    notes_excursions: bool,
    /// The window ends with the run, and a reading at that time counts even between two samples.
    pub(super) reads_end: bool,
    /// The tracks as of a real application's last record. Set for a rate or an average, which the
    /// idle time after that record would distort.
    traffic: Option<Traffic>,
}

#[derive(Clone, Debug, Default)]
struct Traffic {
    until: SimTime,
    tracks: Vec<Track>,
}

/// What is uncertain about a series that satisfies its bound.
pub(super) struct Observation<'a> {
    pub(super) metrics: &'a [Metric],
    /// One whose missing values could have broken the bound, with the time of its last value.
    pub(super) gap: Option<(Metric, SimTime)>,
    /// By how much a count may still rise, if it has an upper bound until the end of the run.
    pub(super) headroom: Option<u64>,
    /// Whether the window lasts to the end of the run, and the bound allows zero and no more than a
    /// limit.
    pub(super) is_final_limit: bool,
    /// The value with which a counter broke the bound, before a new client reset it.
    pub(super) reset_from: Option<f64>,
    pub(super) latency_limits: &'a [LatencyBound],
}

impl MetricState {
    /// Starts sampling the metrics, or says why the path is invalid.
    pub(super) fn open(
        check: &MetricCheck,
        is_lesson: bool,
        sampler: &mut Sampler,
        config: &Config,
    ) -> Result<Self, String> {
        let metrics = pattern::expand(&check.path, config).map_err(|it| it.to_string())?;
        let across = check.across;
        let watched = sampler.watch(&metrics, config);
        let top_max = match check.window {
            Window::Reduced {
                from,
                to,
                reduce: Reduce::P99,
            } => {
                let samples = to.since(from).as_nanos() / config.sample.as_nanos().max(1) + 1;
                (samples / 100 + 1).min(TOP_VALUES_MAX)
            }
            _ => 0,
        };
        let groups = across.groups(&watched).zip(across.groups(&metrics));
        let groups = groups.map(|(group, ids)| (group, ids, ids[0]));
        let aggregate = |count| {
            across
                .is_aggregate()
                .then(|| format!("{across} of {count} series"))
        };
        let tracks = groups.map(|(group, ids, metric)| Track {
            ids: ids.into(),
            metrics: group.to_vec(),
            label: format!(
                "{} ({})",
                wording::meaning(metric),
                aggregate(group.len()).unwrap_or_else(|| wording::subject(metric.subject, config))
            ),
            unit: metric.definition().unit,
            path: aggregate(group.len())
                .or_else(|| check.path.contains('*').then(|| metric.path(config))),
            seen: Bucket::EMPTY,
            missing: 0,
            last_seen: vec![None; ids.len()],
            sampled_at: SimTime::ZERO,
            gaps: Vec::new(),
            top: BinaryHeap::new(),
            top_max: top_max as usize,
            twins: Vec::new(),
            is_warm: check.bound.holds(0.0) && metric.timed_producer().is_none(),
            excursion: None,
            latency_limits: LatencyBound::all(ids, check.bound, config),
        });
        let is_rate = metrics.iter().copied().any(is_rate);
        let is_average = matches!(
            check.window,
            Window::Reduced {
                reduce: Reduce::Mean | Reduce::P99 | Reduce::Sum,
                ..
            }
        );
        let (Window::At(end) | Window::Reduced { to: end, .. }) = check.window;
        let tracks = tracks.map(|it| with_twins(it, check.window, is_lesson, sampler, config));
        Ok(Self {
            reads_end: end == SimTime::ZERO + config.duration
                && !is_average
                && metrics.iter().all(|it| it.is_instant()),
            notes_excursions: check.is_last_by_default && metrics.iter().all(|it| it.is_gauge()),
            traffic: (is_rate || is_average).then(Traffic::default),
            window: check.window,
            bound: check.bound,
            across,
            interval: config.sample,
            tracks: tracks.collect(),
            is_closed: false,
            are_gaps_known: false,
        })
    }

    /// Real clients are active at `now`, which has been sampled. An open window ends here if
    /// `may_end` and they stay idle, and can be decided early only here.
    pub(super) fn note_traffic(
        &mut self,
        sampler: &Sampler,
        now: SimTime,
        may_end: bool,
    ) -> Option<Decision> {
        let traffic = self.traffic.as_mut()?;
        let mut tracks = self.tracks.clone();
        match self.window {
            Window::At(SimTime::NEVER) => {
                for track in &mut tracks {
                    track.take(sampler, self.across, now);
                }
            }
            Window::Reduced {
                from,
                to: SimTime::NEVER,
                ..
            } if from <= now => {}
            _ => return None,
        }
        if may_end {
            *traffic = Traffic { until: now, tracks };
        }
        let outcome = self.outcome();
        (outcome != Outcome::Pending).then(|| outcome.with(self.observed(None)))
    }

    /// Ends a window that has begun and has no end. `now` has been sampled.
    pub(super) fn close_if_open(&mut self, sampler: &Sampler, now: SimTime) -> Option<Decision> {
        if let Some(traffic) = self.traffic.take().filter(|it| !it.tracks.is_empty()) {
            let (Window::At(end) | Window::Reduced { to: end, .. }) = &mut self.window;
            *end = traffic.until;
            self.tracks = traffic.tracks;
            self.is_closed = true;
            return Some(self.outcome().with(self.observed(Some(traffic.until))));
        }
        match &mut self.window {
            Window::At(end @ SimTime::NEVER) => {
                *end = now;
                self.sample(sampler, now)
            }
            Window::Reduced { from, to, .. } if *to == SimTime::NEVER && *from <= now => {
                *to = now;
                self.is_closed = true;
                Some(self.outcome().with(self.observed(Some(now))))
            }
            _ => None,
        }
    }

    /// Takes the sample of `now`. Returns a decision if there is one and it may have changed.
    pub(super) fn sample(&mut self, sampler: &Sampler, now: SimTime) -> Option<Decision> {
        if self.is_closed {
            return None;
        }
        let (Window::At(end) | Window::Reduced { to: end, .. }) = self.window;
        self.is_closed = end <= now || (!self.reads_end && end < now + self.interval);
        let is_in_window = match self.window {
            Window::At(_) => self.is_closed,
            Window::Reduced { from, .. } => from <= now,
        };
        let reduce = self.reduce();
        let mut is_changed = self.is_closed;
        if is_in_window {
            for track in &mut self.tracks {
                let before = track.extreme(reduce);
                track.take(sampler, self.across, now);
                is_changed |= track.extreme(reduce) != before;
                if self.notes_excursions {
                    track.note_excursion(self.bound);
                }
            }
        }
        let outcome = is_changed.then(|| self.outcome())?;
        let until = self.is_closed.then_some(end);
        // Idle time after a real application's last record must not decide.
        if end == SimTime::NEVER && self.traffic.is_some() {
            return None;
        }
        (outcome != Outcome::Pending).then(|| outcome.with(self.observed(until)))
    }

    /// The run ends at `now`, possibly before the window does.
    pub(super) fn finish(&self, now: SimTime) -> Decision {
        self.outcome()
            .with(self.observed(Some(self.covered_until(now))))
    }

    fn covered_until(&self, now: SimTime) -> SimTime {
        match self.window {
            Window::Reduced { from, .. } if !self.is_closed && from <= now => now,
            Window::At(end) | Window::Reduced { to: end, .. } => end,
        }
    }

    /// Once the window has closed, asks `is_gap` about each metric that has lost its value.
    pub(super) fn find_gaps(&mut self, is_gap: impl Fn(Metric, SimTime) -> bool) {
        if !self.is_closed || std::mem::replace(&mut self.are_gaps_known, true) {
            return;
        }
        for track in &mut self.tracks {
            let seen = track.ids.iter().zip(&track.last_seen);
            let seen = seen.filter_map(|(&metric, &at)| Some((metric, at?)));
            track.gaps = seen
                .filter(|&(metric, at)| at < track.sampled_at && is_gap(metric, at))
                .collect();
        }
    }

    /// The series that satisfy the bound, in a run that ends at `end`.
    pub(super) fn observations(
        &self,
        end: SimTime,
        config: &Config,
    ) -> impl Iterator<Item = Observation<'_>> {
        let reduce = self.reduce();
        let (Window::At(to) | Window::Reduced { to, .. }) = self.window;
        // An expectation about a given time says nothing about what follows.
        let is_final = end <= to && !matches!(self.window, Window::At(_));
        self.tracks
            .iter()
            .filter(|it| self.holds(it))
            .map(move |track| {
                let is_open = track.early_outcome(self.bound, reduce) == Outcome::Pending;
                let value = track.reduced(reduce).unwrap_or_default();
                let headroom = match self.bound {
                    // A bound that requires harm describes the run as far as it went.
                    _ if !self.bound.holds(0.0) => None,
                    Bound::Above(_) => None,
                    Bound::Below(limit) => Some((limit - value).ceil() - 1.0),
                    Bound::Equals(limit) | Bound::Between(_, limit) => Some(limit - value),
                };
                // An aggregate stands without a broker or consumer, whose work others take over.
                let counts = |metric: Metric| {
                    track.missing > 0 && !self.is_replaced(track)
                        || headroom.is_some()
                            && matches!(metric.subject.client(config), Some(Peer::Producer(_)))
                };
                let is_total =
                    reduce == Reduce::Last && track.ids[0].definition().name.ends_with("-total");
                let mut gaps = track.gaps.iter().copied();
                Observation {
                    metrics: &track.ids,
                    reset_from: track
                        .reduced(Reduce::Max)
                        .filter(|&it| is_total && !self.bound.holds(it)),
                    is_final_limit: end <= to && is_open && headroom.is_some(),
                    latency_limits: if is_open { &track.latency_limits } else { &[] },
                    gap: gaps.find(|&(metric, _)| is_open && counts(metric)),
                    headroom: headroom.filter(|_| is_open && is_final).map(|it| it as u64),
                }
            })
    }

    /// The first series, reduced over the samples so far.
    pub(super) fn value(&self) -> Option<f64> {
        self.tracks.first()?.reduced(self.reduce())
    }

    /// The unit of a [`Self::value`].
    pub(super) fn unit(&self) -> MetricUnit {
        self.tracks[0].unit
    }

    /// Whether any sample was above zero.
    pub(super) fn has_seen_any(&self) -> bool {
        self.tracks
            .iter()
            .any(|track| track.reduced(Reduce::Max).is_some_and(|it| it > 0.0))
    }

    const fn reduce(&self) -> Reduce {
        match self.window {
            Window::At(_) => Reduce::Last,
            Window::Reduced { reduce, .. } => reduce,
        }
    }

    fn holds(&self, track: &Track) -> bool {
        track
            .reduced(self.reduce())
            .is_some_and(|value| self.bound.holds(value))
    }

    fn outcome(&self) -> Outcome {
        let outcomes = self.tracks.iter().map(|track| {
            if self.is_closed {
                let value = track.reduced(self.reduce());
                value.map_or(Outcome::Inconclusive, |it| {
                    Outcome::of(self.bound.holds(it))
                })
            } else {
                track.early_outcome(self.bound, self.reduce())
            }
        });
        // One success decides `any`, and one failure decides the others.
        let decisive = Outcome::of(self.across == Across::Any);
        outcomes
            .max_by_key(|&it| {
                (
                    it == decisive,
                    it == Outcome::Pending,
                    it == Outcome::Inconclusive,
                )
            })
            .unwrap_or(Outcome::Inconclusive)
    }

    /// The worst series, or the best one for `any`.
    fn deciding(&self) -> &Track {
        let sign = if self.across == Across::Any {
            -1.0
        } else {
            1.0
        };
        let rank = |track: &&Track| {
            let value = track.reduced(self.reduce());
            // A series without a value ranks between those that fail and those that pass.
            let passes = value.map(|value| self.bound.holds(value));
            let class = passes.map_or(0.0, |passes| if passes { 1.0 } else { -1.0 });
            let margin = value.map_or(0.0, |value| margin(self.bound, value));
            (Ordered(sign * class), Ordered(sign * margin))
        };
        let track = self.tracks.iter().min_by_key(rank);
        track.unwrap_or(&self.tracks[0])
    }

    /// Whether a track is of a broker that has gone, so that an upper limit on all brokers is about
    /// the remaining ones.
    fn is_replaced(&self, track: &Track) -> bool {
        let remains = |it: &Track| it.missing == 0 && !it.seen.is_empty();
        self.bound.is_upper()
            && track.missing > 0
            && matches!(track.ids[0].subject, Subject::Broker(_))
            && self.tracks.iter().any(remains)
    }

    /// Decides a window that has just closed again, without the spare producers and the replaced
    /// brokers that have no value.
    pub(super) fn drop_spares(&mut self, simulation: &Simulation) -> Option<Decision> {
        let is_spare = |track: &Track| {
            let mut limits = track.latency_limits.iter();
            track.seen.is_empty()
                && (self.is_replaced(track) || limits.any(|it| it.is_spare(simulation)))
        };
        let kept: Vec<_> = self
            .tracks
            .iter()
            .filter(|it| !is_spare(it))
            .cloned()
            .collect();
        if kept.is_empty() {
            return None;
        }
        self.tracks = kept;
        Some(self.finish(simulation.now()))
    }

    pub(super) fn latency_limited(&self) -> impl Iterator<Item = ProducerIndex> {
        self.tracks
            .iter()
            .flat_map(|it| &it.latency_limits)
            .map(|it| it.producer)
    }

    pub(super) fn sample_latency_limits(
        &mut self,
        latencies: &RecordLatencies,
        simulation: &Simulation,
    ) {
        if self.reduce() == Reduce::Last && !self.is_closed {
            return;
        }
        let sampled = self
            .tracks
            .iter_mut()
            .filter(|it| it.sampled_at == simulation.now());
        for limit in sampled.flat_map(|it| &mut it.latency_limits) {
            limit.sample(latencies, simulation);
        }
    }

    /// What the series that has failed is about.
    pub(super) fn breach(&self) -> Option<Breach> {
        let track = self.deciding();
        let metric = track.ids.first()?;
        let value = track.reduced(self.reduce())?;
        let outcomes = RecordOutcome::counted_by(metric.definition().name);
        let concern = if !outcomes.is_empty() {
            Concern::Outcomes(outcomes)
        } else if metric.timed_producer().is_some() {
            Concern::Latency(SimSpan::from_micros((value * 1e3) as u64))
        } else {
            Concern::Other
        };
        // Too little harm or latency is nothing to explain.
        if matches!(self.bound, Bound::Above(_)) && !matches!(concern, Concern::Other) {
            return None;
        }
        let subjects = track.ids.iter().map(|it| it.subject).collect();
        Some(Breach { concern, subjects })
    }
}

/// Formats a value with at most four decimals and no trailing zeros.
pub(super) fn number(value: f64) -> String {
    if value.fract() == 0.0 && value.abs() < 1e15 {
        // Adding zero turns -0 into 0.
        return format!("{:.0}", value + 0.0);
    }
    let text = format!("{value:.4}");
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

fn with_twins(
    mut track: Track,
    window: Window,
    is_lesson: bool,
    sampler: &mut Sampler,
    config: &Config,
) -> Track {
    let needed = first_needed(window, config.sample);
    track.add_twin(Twin::ByRecord, needed, sampler, config);
    if let Window::Reduced { from, .. } = window
        && !is_lesson
    {
        track.add_twin(Twin::Total, from, sampler, config);
        if from > SimTime::ZERO {
            track.add_twin(Twin::Recent, needed, sampler, config);
        }
    }
    track
}

/// The time from which samples can affect a window's result.
fn first_needed(window: Window, interval: SimSpan) -> SimTime {
    let (Window::At(end) | Window::Reduced { to: end, .. }) = window;
    match window {
        _ if end == SimTime::NEVER => SimTime::ZERO,
        Window::Reduced { from, reduce, .. } if reduce != Reduce::Last => from,
        _ => end - interval,
    }
}

fn is_rate(metric: Metric) -> bool {
    use MetricUnit::{BytesPerSecond, PerSecond, RecordsPerSecond};
    matches!(
        metric.definition().unit,
        BytesPerSecond | RecordsPerSecond | PerSecond
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_means_to_within_rounding_of_the_last_digit_written() {
        assert!(Bound::Equals(0.4).holds(0.449));
        assert!(!Bound::Equals(0.4).holds(0.451));
        assert!(Bound::Equals(30_720.0).holds(30_720.0));
        assert!(!Bound::Equals(30_720.0).holds(30_721.0));
    }

    #[test]
    fn trailing_zeros_add_precision_and_zero_is_exact() {
        for (written, inside, outside) in [
            ("0.40", 0.404, 0.406),
            ("4.0e-1", 0.396, 0.394),
            ("1.0", 1.04, 1.06),
            ("17", 17.4, 17.6),
            ("1e3", 1000.4, 1000.6),
            ("0", 0.0, 1e-9),
            ("-0.000", 0.0, 1e-9),
        ] {
            let bound = Bound::equal_to(written.parse().unwrap(), written);
            assert!(bound.holds(inside) && !bound.holds(outside), "{written}");
        }
    }

    #[test]
    fn below_and_above_are_strict_and_between_has_both_ends() {
        assert!(!Bound::Below(1.0).holds(1.0) && !Bound::Above(1.0).holds(1.0));
        let both = Bound::Between(1.0, 2.0);
        assert!(both.holds(1.0) && both.holds(2.0));
    }

    #[test]
    fn numbers_are_formatted_without_trailing_zeros_or_excess_decimals() {
        let texts = [16_384.0, 0.4, 0.123_456, -0.0, 1e18].map(number);
        assert_eq!(
            texts,
            ["16384", "0.4", "0.1235", "0", "1000000000000000000"]
        );
    }
}

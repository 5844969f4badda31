//! Finds the ways in which a metric expectation's verdict answers another question than it seems
//! to. Each compares the verdict with that of a second reading.

use super::MetricState;
use crate::insight::observation::metrics::Metric;
use crate::insight::observation::metrics::subject::Subject;
use crate::insight::verdict::caveat::{CaveatKind, Doubt};
use crate::insight::verdict::expect::expectation::{
    Across, Bound, Check, Expectation, Reduce, Window,
};
use crate::insight::verdict::expect::judge::Outcome;
use crate::insight::verdict::expect::judge::track::{Track, Twin};
use crate::insight::verdict::expect::judge::wording::{self, quantity, time};
use crate::sim::config::{Config, Peer};
use crate::sim::time::{SimSpan, SimTime};

/// The Java client's default `metrics.num.samples` times `metrics.sample.window.ms`.
const RATE_WINDOW: SimSpan = SimSpan::from_seconds(60);

/// An expectation, evaluated on the twins of its metrics.
pub(super) struct TwinResult {
    pub(super) metric: Metric,
    /// With its unit.
    pub(super) value: String,
    outcome: Outcome,
}

impl MetricState {
    /// The first that applies to an expectation with this outcome.
    pub(in crate::insight::verdict::expect::judge) fn doubt(
        &self,
        expectation: &Expectation,
        outcome: Outcome,
        config: &Config,
    ) -> Option<Doubt> {
        let has_held = outcome == Outcome::Held;
        let by_batch = has_held.then(|| self.counts_batches()).flatten();
        if by_batch.is_some() || expectation.is_lesson || !self.is_closed {
            return by_batch;
        }

        let is_last =
            has_held && matches!(&expectation.check, Check::Metric(it) if it.is_last_by_default);
        self.ignores_window(outcome)
            .or_else(|| self.counts_from_start(outcome))
            .or_else(|| self.has_unfilled_window(outcome, config))
            .or_else(|| is_last.then(|| self.misses_excursion()).flatten())
    }

    pub(super) fn twin(&self, twin: Twin) -> Option<TwinResult> {
        let tracks = self.tracks.iter().map(|it| it.twin(twin).cloned());
        let state = Self {
            tracks: tracks.collect::<Option<_>>()?,
            traffic: None,
            ..*self
        };
        let track = state.deciding();
        Some(TwinResult {
            metric: track.ids[0],
            value: wording::with_unit(&state.shown(track.reduced(state.reduce())?), track.unit),
            outcome: state.outcome(),
        })
    }

    fn counts_batches(&self) -> Option<Doubt> {
        let result = self.twin(Twin::ByRecord)?;
        (result.outcome == Outcome::Failed).then(|| Doubt {
            kind: CaveatKind::LatencyByBatch,
            claim: format!("counts batches, and fails by record with {}", result.value),
            detail: format!("use {}", result.metric.definition().name),
        })
    }

    fn ignores_window(&self, outcome: Outcome) -> Option<Doubt> {
        let result = self.twin(Twin::Recent)?;
        let is_decided = matches!(result.outcome, Outcome::Held | Outcome::Failed);
        (is_decided && result.outcome != outcome).then(|| Doubt {
            kind: CaveatKind::WindowIgnored,
            claim: "includes the records before `from`, which `max-p99` leaves out".to_owned(),
            detail: format!(
                "in this window, {} is {}",
                result.metric.definition().name,
                result.value
            ),
        })
    }

    fn counts_from_start(&self, outcome: Outcome) -> Option<Doubt> {
        let Window::Reduced { from, reduce, .. } = self.window else {
            return None;
        };
        let track = self.deciding();
        let increase = track.reduced(Reduce::Max)? - track.reduced(Reduce::Min)?;
        let is_about_end = matches!(reduce, Reduce::Max | Reduce::Last);
        let differs = Outcome::of(self.bound.holds(increase)) != outcome;
        (from > SimTime::ZERO && track.ids[0].is_count() && is_about_end && differs).then(|| {
            Doubt {
                kind: CaveatKind::WindowIgnored,
                claim: "counts from the start of the run, whatever `from` says".to_owned(),
                detail: format!(
                    "in this window, it rises by {}; `min-delivered` and rates follow a window",
                    quantity(increase, track.unit)
                ),
            }
        })
    }

    /// The Java client divides by a whole window, even before that has passed.
    fn has_unfilled_window(&self, outcome: Outcome, config: &Config) -> Option<Doubt> {
        let Window::Reduced { from, reduce, .. } = self.window else {
            return None;
        };
        let track = self.deciding();
        let total = track.twin(Twin::Total)?;
        let Peer::Producer(producer) = track.ids[0].subject.client(config)? else {
            return None;
        };
        let start = config.producers[producer.index()].start;
        let first_counted = match reduce {
            Reduce::Last => total.sampled_at,
            Reduce::Sum => return None,
            _ => from,
        };

        let increase = total.reduced(Reduce::Max)? - total.reduced(Reduce::Min)?;
        let seconds = total.sampled_at.since(from.max(start)).as_seconds();
        let rate = increase / seconds;
        let differs = seconds > 0.0 && Outcome::of(self.bound.holds(rate)) != outcome;
        (first_counted < start + RATE_WINDOW && differs).then(|| Doubt {
            kind: CaveatKind::RateWindowNotFull,
            claim: "reads a rate whose window of 60 s is not yet full".to_owned(),
            detail: format!(
                "the true rate is {}; check {}, or a time after the first minute",
                quantity((rate * 10.0).round() / 10.0, track.unit),
                total.ids[0].definition().name
            ),
        })
    }

    fn misses_excursion(&self) -> Option<Doubt> {
        let passing = self.tracks.iter().filter(|it| self.holds(it));
        if self.across == Across::Any && passing.clone().any(|it| it.excursion.is_none()) {
            return None;
        }
        let excursions = passing.filter_map(|it: &Track| Some((it, it.excursion?)));
        let (track, worst) = excursions.min_by(|(_, a), (_, b)| a.margin.total_cmp(&b.margin))?;

        let is_high = match self.bound {
            Bound::Below(_) => true,
            Bound::Above(_) => false,
            Bound::Equals(limit) | Bound::Between(_, limit) => limit < worst.value,
        };
        let reduce = if is_high { "max" } else { "min" };
        let metric = track.ids[0];
        let limit = match metric.subject {
            _ if !is_high => "",
            Subject::Group(_) if metric.definition().name == "kdrill-lag" => " or `max-lag`",
            _ if metric.is_buffer_wait() => " or `max-blocked`",
            _ => "",
        };
        Some(Doubt {
            kind: CaveatKind::LastSampleOnly,
            claim: format!("checks only the last sample, unlike `reduce = \"{reduce}\"`{limit}"),
            detail: format!(
                "the value was {} at {}; write `reduce = \"last\"` if only the end matters",
                quantity(worst.value, track.unit),
                time(worst.at)
            ),
        })
    }

    /// The metrics, if the bound is an upper limit that lasts until `end`.
    pub(in crate::insight::verdict::expect::judge) fn limited_until(
        &self,
        end: SimTime,
    ) -> impl Iterator<Item = Metric> {
        let is_upper = self.bound.is_upper();
        let lasts = matches!(self.window, Window::Reduced { to, .. } if end <= to);
        let tracks = self.tracks.iter().filter(move |_| is_upper && lasts);
        tracks.flat_map(|it| it.ids.iter().copied())
    }
}

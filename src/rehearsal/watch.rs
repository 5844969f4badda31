//! Tracks how long the condition of a rehearsal's alert, step or goal, or of a caption, has held
//! without interruption.
//!
//! Invariant: a watch depends only on events and samples, not on how a run was sliced.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::insight::Insight;
use crate::insight::observation::metrics::Metric;
use crate::insight::observation::metrics::sampler::Watched;
use crate::insight::verdict::expect::expectation::{Across, Bound};
use crate::insight::verdict::expect::judge;
use crate::sim::config::Config;
use crate::sim::fact::Fact;
use crate::sim::time::{SimSpan, SimTime};

use super::playbook::Predicate;

/// The most samples that `increase-over` covers: ten minutes at the default interval.
const LOOKBACK_SAMPLES_MAX: u64 = 6_000;
/// Trouble that lasts is noted at least this often, or else at each sample.
const TROUBLE_INTERVAL: SimSpan = SimSpan::from_seconds(1);

#[derive(Clone, Debug)]
pub(super) struct Watch {
    predicate: Arc<Predicate>,
    /// One for each value that a metric condition compares with its bound.
    tracks: Vec<Track>,
    /// Samples that `increase-over` covers; 0 without it.
    lookback: usize,
    sample: SimSpan,
    events: u64,
    /// When a client that must be healthy was last seen not to be, without being in trouble.
    lapsed: SimTime,
    since: Option<SimTime>,
    seen: Option<f64>,
    /// Whether a Prometheus rule fires; it applies `for` itself.
    is_firing: Option<bool>,
}

#[derive(Clone, Debug, Default)]
struct Track {
    metrics: Vec<Watched>,
    /// Samples for `increase-over`, oldest first.
    history: VecDeque<f64>,
    since: Option<SimTime>,
    seen: Option<f64>,
}

impl Watch {
    /// Starts sampling the metrics that the condition needs.
    pub(super) fn new(predicate: Predicate, insight: &mut Insight, config: &Config) -> Self {
        Self::with(predicate, config, |metrics| insight.watch(metrics))
    }

    /// Like [`Watch::new`], but adds no series to reports.
    pub(super) fn unreported(predicate: Predicate, insight: &mut Insight, config: &Config) -> Self {
        Self::with(predicate, config, |metrics| insight.probe(metrics))
    }

    fn with(
        predicate: Predicate,
        config: &Config,
        watch: impl FnOnce(&[Metric]) -> Vec<Watched>,
    ) -> Self {
        let mut tracks = Vec::new();
        let mut lookback = 0;
        if let Predicate::Metric {
            metrics,
            across,
            growth,
            ..
        } = &predicate
        {
            tracks.extend(across.groups(&watch(metrics)).map(|group| Track {
                metrics: group.to_vec(),
                ..Track::default()
            }));
            lookback = growth.map_or(0, |span| {
                (span.as_nanos() / config.sample.as_nanos().max(1)).clamp(1, LOOKBACK_SAMPLES_MAX)
            });
        }
        Self {
            predicate: Arc::new(predicate),
            tracks,
            lookback: lookback as usize,
            sample: config.sample,
            events: 0,
            lapsed: SimTime::ZERO,
            since: None,
            seen: None,
            is_firing: None,
        }
    }

    #[inline]
    pub(super) fn observe(&mut self, event: &Fact, config: &Config) {
        if let Predicate::Event(check) = &*self.predicate {
            self.events += u64::from(judge::matches(check, event, config));
        }
    }

    pub(super) const fn lapse(&mut self, now: SimTime) {
        self.lapsed = now;
    }

    /// Evaluates the condition at `now`. `firing` has the state of each alert.
    pub(super) fn sample(&mut self, insight: &Insight, state_now: (SimTime, &[bool])) {
        self.sample_with(insight, state_now, &|_, value| Some(value));
    }

    /// [`Watch::sample`], where `correct` replaces the sampled value of each metric.
    pub(super) fn sample_with(
        &mut self,
        insight: &Insight,
        (now, firing): (SimTime, &[bool]),
        correct: &dyn Fn(Metric, f64) -> Option<f64>,
    ) {
        let holds = match &*self.predicate {
            Predicate::Metric {
                metrics,
                across,
                bound,
                ..
            } => {
                for (track, ids) in self.tracks.iter_mut().zip(across.groups(metrics)) {
                    let values = track
                        .metrics
                        .iter()
                        .zip(ids)
                        .map(|(&it, &id)| correct(id, insight.sampler().watched(it)?));
                    let value = across.combine(values);
                    track.seen = value.map(|value| track.increase(value, self.lookback));
                    let holds = track.seen.is_some_and(|value| bound.holds(value));
                    track.since = holds.then(|| track.since.unwrap_or(now));
                }
                // As in Prometheus, `for` applies to each series separately.
                let start = |track: &&Track| track.since.unwrap_or(SimTime::NEVER);
                let deciding = match across {
                    Across::Any => self.tracks.iter().min_by_key(start),
                    _ => self.tracks.iter().max_by_key(start),
                };
                (self.since, self.seen) = deciding.map_or((None, None), |it| (it.since, it.seen));
                return;
            }
            Predicate::Event(check) => {
                self.seen = Some(self.events as f64);
                (check.at_least..=check.at_most.unwrap_or(u64::MAX)).contains(&self.events)
            }
            Predicate::Rule(rule) => {
                let active = insight.monitor().active(*rule);
                (self.since, self.seen) = active.map(|it| (it.since, it.value)).unzip();
                self.is_firing = Some(active.is_some_and(|it| it.is_firing));
                return;
            }
            Predicate::Healthy(clients) => {
                let periods = clients
                    .iter()
                    .filter_map(|&it| insight.trouble_of(it).last());
                let last = periods.map(|it| it.to).fold(self.lapsed, SimTime::max);
                self.since = (TROUBLE_INTERVAL.max(self.sample) < now.since(last)).then_some(last);
                return;
            }
            Predicate::Warning(kind) => insight.warnings().active().any(|it| it.kind == *kind),
            Predicate::Alert(index) => firing.get(*index).copied().unwrap_or(false),
        };
        self.since = holds.then(|| self.since.unwrap_or(now));
    }

    pub(super) fn predicate(&self) -> &Predicate {
        &self.predicate
    }

    /// The metrics that meet the condition now.
    pub(super) fn holding(&self) -> impl Iterator<Item = &Metric> {
        let groups = match &*self.predicate {
            Predicate::Metric {
                metrics, across, ..
            } => Some(across.groups(metrics)),
            _ => None,
        };
        let all = groups.into_iter().flatten().zip(&self.tracks);
        all.filter(|(_, track)| track.since.is_some())
            .flat_map(|(metrics, _)| metrics)
    }

    /// Whether a series of its Prometheus rule has started firing after this time.
    pub(super) fn has_new_series(&self, insight: &Insight, after: SimTime) -> bool {
        let mut recent = insight
            .monitor()
            .firings()
            .rev()
            .take_while(|it| after < it.at);
        recent.any(|it| *self.predicate == Predicate::Rule(it.rule))
    }

    /// Whether it follows a Prometheus rule.
    pub(super) fn is_rule(&self) -> bool {
        matches!(*self.predicate, Predicate::Rule(_))
    }

    pub(super) fn since(&self) -> Option<SimTime> {
        self.since
    }

    /// Whether it limits an increase, so that its window only confirms that the increase is over.
    fn limits_increase(&self) -> bool {
        matches!(
            *self.predicate,
            Predicate::Metric { growth: Some(_), bound, .. }
                if !matches!(bound, Bound::Above(_)) && bound.holds(0.0)
        )
    }

    /// [`Watch::since`], without the time that it took to confirm the condition.
    pub(super) fn began(&self) -> Option<SimTime> {
        let samples = self.lookback as u64 * u64::from(self.limits_increase());
        Some(self.since? - self.sample.times(samples))
    }

    pub(super) fn is_confirming(&self) -> bool {
        let is_still = |track: &Track| {
            let mut values = track.history.iter().rev();
            values.next() <= values.next()
        };
        self.limits_increase() && self.tracks.iter().all(is_still)
    }

    /// Whether the condition has held for `hold` at `now`.
    pub(super) fn holds(&self, hold: SimSpan, now: SimTime) -> bool {
        let has_held = || self.since.is_some_and(|since| hold <= now.since(since));
        self.is_firing.unwrap_or_else(has_held)
    }

    /// The last value, or the number of events.
    pub(super) fn seen(&self) -> Option<f64> {
        self.seen
    }
}

impl Track {
    /// The increase over `lookback` samples, or the value itself if that is 0.
    fn increase(&mut self, value: f64, lookback: usize) -> f64 {
        if lookback == 0 {
            return value;
        }
        if lookback < self.history.len() {
            self.history.pop_front();
        }
        self.history.push_back(value);
        value - self.history[0]
    }
}

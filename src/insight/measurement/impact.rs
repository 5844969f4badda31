//! How badly something was affected, and when.

use std::sync::Arc;

use crate::insight::observation::metrics::series::Series;
use crate::sim::time::{SimSpan, SimTime};

/// Beyond this many periods, the two that together are shortest become one.
const PERIODS_MAX: usize = 128;
/// A shorter pause in a client's trouble is no recovery.
pub(crate) const RECOVERY: SimSpan = SimSpan::from_seconds(10);
/// Trouble is observed at least this often.
pub(crate) const PRECISION: SimSpan = SimSpan::from_seconds(1);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Impact {
    #[default]
    None,
    /// Records are delayed, or a reserve is in use.
    Cost,
    /// Records are harmed, or do not get through.
    Problem,
}

impl Impact {
    /// This impact if the condition holds, and otherwise none.
    pub(crate) const fn when(self, holds: bool) -> Self {
        if holds { self } else { Self::None }
    }

    /// The worse impact whose condition holds.
    #[expect(
        clippy::fn_params_excessive_bools,
        reason = "one for each level, the worst first"
    )]
    pub(crate) const fn of(is_problem: bool, is_cost: bool) -> Self {
        if is_problem {
            Self::Problem
        } else {
            Self::Cost.when(is_cost)
        }
    }
}

/// Consecutive samples with the same impact, from the first to the last.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Period {
    pub(crate) from: SimTime,
    pub(crate) to: SimTime,
    pub(crate) impact: Impact,
}

/// The periods with an impact, in time order. Snapshots share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Periods(Arc<Vec<Period>>);

/// The time of a sample, and the interval between two samples.
#[derive(Clone, Copy, Debug)]
pub(super) struct Tick {
    pub(super) now: SimTime,
    pub(super) sample: SimSpan,
}

impl Periods {
    /// Notes that a client is in trouble now. It has recovered only after [`RECOVERY`] without any.
    pub(super) fn note_trouble(&mut self, now: SimTime) {
        let tick = Tick {
            now,
            sample: RECOVERY,
        };
        self.note(tick, Impact::Problem);
    }

    /// Trouble without an acknowledgement since `last_ack` lasts until the one that has come `now`.
    /// An acknowledgement in the sample of the `last_harm` came before it, if silence followed.
    pub(super) fn note_ack(&mut self, last_ack: SimTime, last_harm: SimTime, now: SimTime) {
        let is_before_harm = last_ack == last_harm && RECOVERY < now.since(last_ack);
        if self
            .0
            .last()
            .is_some_and(|it| last_ack < it.to || is_before_harm)
            && let Some(last) = Arc::make_mut(&mut self.0).last_mut()
        {
            last.to = now;
        }
    }

    pub(super) fn note(&mut self, tick: Tick, impact: Impact) {
        if impact == Impact::None {
            return;
        }

        let periods = Arc::make_mut(&mut self.0);
        match periods.last_mut() {
            Some(last) if last.impact == impact && tick.now.since(last.to) <= tick.sample => {
                last.to = tick.now;
            }
            _ => periods.push(Period {
                from: tick.now,
                to: tick.now,
                impact,
            }),
        }

        if periods.len() > PERIODS_MAX {
            let span = |index: &usize| periods[*index].to.since(periods[index - 1].from);
            let index = (1..periods.len()).min_by_key(span).unwrap_or(1);
            let later = periods.remove(index);
            let earlier = &mut periods[index - 1];
            earlier.to = later.to;
            earlier.impact = earlier.impact.max(later.impact);
        }
    }

    pub(crate) fn all(&self) -> &[Period] {
        &self.0
    }

    /// The worst impact at or after this time.
    pub(crate) fn since(&self, time: SimTime) -> Impact {
        let later = self.0.iter().rev().take_while(|it| time <= it.to);
        later.map(|it| it.impact).max().unwrap_or_default()
    }

    pub(crate) fn worst(&self) -> Impact {
        self.since(SimTime::ZERO)
    }
}

/// A level at one sample.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Point {
    pub(crate) value: f64,
    pub(crate) impact: Impact,
    /// The index of the producer or group that has this level, if it is the worst of several.
    pub(crate) subject: usize,
}

impl Point {
    pub(super) const fn new(value: f64, impact: Impact) -> Self {
        Self {
            value,
            impact,
            subject: 0,
        }
    }

    /// The one with the greater impact, or else the higher value.
    pub(super) fn worse(self, other: Self) -> Self {
        if (self.impact, self.value) < (other.impact, other.value) {
            other
        } else {
            self
        }
    }
}

/// A level at every sample, with the impact that it had then.
#[derive(Clone, Debug)]
pub(crate) struct Track {
    pub(crate) series: Series,
    pub(crate) periods: Periods,
    pub(crate) last: Point,
    /// The highest level that had an impact.
    pub(crate) peak: Option<Point>,
}

impl Track {
    pub(super) fn new(tick: Tick, buckets: usize) -> Self {
        Self {
            series: Series::new(tick.now, tick.sample, buckets),
            periods: Periods::default(),
            last: Point::default(),
            peak: None,
        }
    }

    pub(super) fn push(&mut self, tick: Tick, point: Point) {
        self.push_with_height(tick, point, point.value);
    }

    /// [`Self::push`] with another value for the series.
    pub(super) fn push_with_height(&mut self, tick: Tick, point: Point, height: f64) {
        self.series.push(Some(height));
        self.periods.note(tick, point.impact);
        self.last = point;
        if point.impact != Impact::None && self.peak.is_none_or(|it| it.value < point.value) {
            self.peak = Some(point);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn noted(impacts: impl IntoIterator<Item = Impact>) -> Periods {
        let mut periods = Periods::default();
        for (second, impact) in (0..).zip(impacts) {
            let tick = Tick {
                now: SimTime::from_seconds(second),
                sample: SimSpan::from_seconds(1),
            };
            periods.note(tick, impact);
        }
        periods
    }

    #[test]
    fn a_period_ends_at_a_healthy_sample_or_another_impact() {
        use Impact::{Cost, None, Problem};
        let periods = noted([None, Cost, Cost, Problem, None, Problem, Cost, None]);

        let seconds = |at: SimTime| at.as_millis() / 1_000;
        let all = periods.all().iter();
        let all: Vec<_> = all
            .map(|it| (seconds(it.from), seconds(it.to), it.impact))
            .collect();
        let expected = [(1, 2, Cost), (3, 3, Problem), (5, 5, Problem), (6, 6, Cost)];
        assert_eq!(all, expected);

        let since = |second| periods.since(SimTime::from_seconds(second));
        assert_eq!([5, 6, 7].map(since), [Problem, Cost, None]);
    }

    #[test]
    fn merged_periods_still_cover_every_sample_with_an_impact() {
        let impact = |second: u64| Impact::of(second.is_multiple_of(97), second.is_multiple_of(3));
        let periods = noted((0..3_000).map(impact));

        assert_eq!(periods.all().len(), PERIODS_MAX);
        for second in 0..3_000 {
            let at = SimTime::from_seconds(second);
            let mut all = periods.all().iter();
            let covering = all.find(|it| (it.from..=it.to).contains(&at));
            assert!(impact(second) <= covering.map_or(Impact::None, |it| it.impact));
        }
    }
}

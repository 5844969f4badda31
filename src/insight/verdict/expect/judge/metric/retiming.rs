//! Adapts a metric expectation to a run that is continued, or whose fault is moved.

use super::{MetricState, TOP_VALUES_MAX};
use crate::insight::observation::metrics::Metric;
use crate::insight::observation::outcome::RecordOutcome;
use crate::insight::verdict::expect::expectation::{Reduce, Window};
use crate::sim::time::SimTime;

impl MetricState {
    pub(in crate::insight::verdict::expect::judge) fn metrics(
        &self,
    ) -> impl Iterator<Item = Metric> {
        self.tracks.iter().flat_map(|it| it.ids.iter().copied())
    }

    /// Whether any longer run would raise its value, as it does an offset or a total.
    pub(in crate::insight::verdict::expect::judge) fn grows_with_time(&self) -> bool {
        let metric = self.tracks[0].ids[0];
        let counts_harm = !RecordOutcome::counted_by(metric.definition().name).is_empty();
        let adds_up = self.reduce() == Reduce::Sum || metric.accumulates() && !counts_harm;
        adds_up && self.has_seen_any()
    }

    /// Whether the samples so far break the bound, unless only a gauge's last one counts.
    pub(in crate::insight::verdict::expect::judge) fn breaks_bound(&self) -> bool {
        let track = self.deciding();
        let value = track.reduced(self.reduce());
        let is_passing = self.reduce() == Reduce::Last && track.ids[0].is_gauge();
        !is_passing && value.is_some_and(|it| !self.bound.holds(it))
    }

    /// Opens its window again, until the run is finished.
    pub(in crate::insight::verdict::expect::judge) fn reopen(&mut self) {
        if let Window::Reduced { to, .. } = &mut self.window {
            *to = SimTime::NEVER;
        }
        self.is_closed = false;
        self.are_gaps_known = false;
        for track in self.tracks.iter_mut().filter(|it| it.top_max > 0) {
            track.top_max = TOP_VALUES_MAX as usize;
        }
    }

    pub(in crate::insight::verdict::expect::judge) fn retime(
        &mut self,
        moved: impl Fn(SimTime) -> SimTime,
    ) {
        if let Window::Reduced { from, .. } = &mut self.window
            && SimTime::ZERO < *from
        {
            *from = moved(*from);
        }
        let (Window::At(end) | Window::Reduced { to: end, .. }) = &mut self.window;
        *end = moved(*end);
    }
}

//! Formats a run's times as the time of day, like logs, or as seconds since the start.

use crate::sim::time::SimTime;
use crate::text::number;

/// The start of the run in milliseconds since 1970; `None` shows seconds since that start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Clock(pub(crate) Option<i64>);

impl Clock {
    /// `HH:MM:SS` in UTC, or `12.5 s`.
    pub(crate) fn show(self, seconds: f64) -> String {
        let Some(start) = self.0 else {
            return format!("{seconds:.1} s");
        };
        number::time_of_day(start + (seconds * 1e6).round() as i64 / 1_000)
    }

    /// [`Clock::show`] for a simulated time.
    pub(crate) fn at(self, at: SimTime) -> String {
        self.show(at.as_seconds())
    }

    /// [`Clock::show`] to the millisecond.
    pub(crate) fn precise(self, seconds: f64) -> String {
        let Some(start) = self.0 else {
            return format!("{seconds:.3} s");
        };
        let millis = start + (seconds * 1e3).round() as i64;
        format!("{}.{:03}", number::time_of_day(millis), millis % 1_000)
    }

    /// `HH:MM:SS` in UTC, or `12.500s`.
    pub(crate) fn time(self, at: SimTime) -> String {
        self.0
            .map_or_else(|| at.to_string(), |_| self.show(at.as_seconds()))
    }

    /// `HH:MM:SS` in UTC, or `12.5s`.
    pub(crate) fn short_time(self, at: SimTime) -> String {
        self.0.map_or_else(|| number::moment(at), |_| self.time(at))
    }
}

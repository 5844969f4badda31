//! Shows simulated times on the clock of logs and tools.

use crate::sim::time::SimTime;

const DAY_SECONDS: i64 = 86_400;

/// The start of the run in milliseconds since 1970; `None` shows seconds since that start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Clock(pub(crate) Option<i64>);

impl Clock {
    /// `HH:MM:SS` in UTC, or `12.5 s`.
    pub(crate) fn show(self, seconds: f64) -> String {
        let Some(start) = self.0 else {
            return format!("{seconds:.1} s");
        };
        let millis = start.max(0) + (seconds * 1e6).round() as i64 / 1_000;
        let of_day = millis / 1_000 % DAY_SECONDS;
        format!(
            "{:02}:{:02}:{:02}",
            of_day / 3_600,
            of_day / 60 % 60,
            of_day % 60
        )
    }

    /// `HH:MM:SS` in UTC, or `12.500s`.
    pub(crate) fn time(self, at: SimTime) -> String {
        (self.0).map_or_else(|| at.to_string(), |_| self.show(at.as_seconds()))
    }
}

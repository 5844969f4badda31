//! Writes the times of a run on the dashboard.

use crate::session::Session;
use crate::sim::time::SimTime;
use crate::text::clock::Clock;
use crate::text::number;

/// A run of this length shows minutes.
const MINUTES_FROM: SimTime = SimTime::from_seconds(600);

/// The one format of all times of a run: the time of day, seconds, or minutes and seconds.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct RunClock {
    pub(crate) day: Clock,
    has_minutes: bool,
}

impl RunClock {
    pub(crate) fn of(session: &Session) -> Self {
        let day = session.clock();
        Self {
            day,
            has_minutes: day.0.is_none() && MINUTES_FROM <= session.end(),
        }
    }

    /// `23.500s`, or `25:00.000`.
    pub(crate) fn exact(self, at: SimTime) -> String {
        if !self.has_minutes {
            return self.day.time(at);
        }
        let millis = at.as_millis();
        let seconds = millis / 1_000 % 60;
        format!("{}:{seconds:02}.{:03}", millis / 60_000, millis % 1_000)
    }

    /// `23.5s`, or `25:00`.
    pub(crate) fn short(self, at: SimTime) -> String {
        if !self.has_minutes {
            return self.day.short_time(at);
        }
        let exact = self.exact(at);
        exact.trim_end_matches('0').trim_end_matches('.').to_owned()
    }

    /// `23.0s`, or `25:00.0`, for a column of times.
    pub(crate) fn tenths(self, at: SimTime) -> String {
        match self.day {
            Clock(Some(_)) => self.day.time(at),
            _ if self.has_minutes => {
                let tenths = (at.as_millis() + 50) / 100;
                format!("{}:{:02}.{}", tenths / 600, tenths / 10 % 60, tenths % 10)
            }
            _ => format!("{:.1}s", at.as_seconds()),
        }
    }

    /// [`Self::short`] to a tenth of a second.
    pub(crate) fn rounded(self, at: SimTime) -> String {
        self.short(SimTime::from_millis(at.as_millis() / 100 * 100))
    }
}

/// The time of day that the logs give for `at`.
pub(crate) fn wall(session: &Session, at: SimTime) -> String {
    number::time_of_day(session.simulation().epoch_ms(at))
}

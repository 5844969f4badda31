//! How the dashboard moves through a run: its pace, a seek in progress, and the end.

use std::time::Duration;

use crate::sim::time::{SimSpan, SimTime};
use crate::tui::state::pace::Pace;
use crate::tui::state::pacing::Pacing;

/// The state that the header and the timeline show.
#[derive(Clone, Debug)]
pub struct Playback {
    /// How simulated time follows real time.
    pub pace: Pace,
    /// The seek in progress, if any.
    pub seek: Option<Seek>,
    /// Whether the run has reached its end.
    pub life: Life,
    /// The run's simulated duration.
    pub(crate) length: SimSpan,
    pub(crate) time: TimeSource,
    /// Set for a lesson that a person watches, until they choose a speed.
    pub(crate) pacing: Option<Pacing>,
}

/// Whether a run has reached its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Life {
    /// The end of the scenario is still ahead.
    Going,
    /// The end of the scenario is reached.
    Over,
}

/// The clock that advances the run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum TimeSource {
    #[default]
    Pace,
    /// Real clients take part.
    WallClock,
}

/// The progress of a seek that continues over several frames.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Seek {
    /// The simulated time at which the frame-by-frame part began.
    pub from: SimTime,
    /// The real time spent so far.
    pub(crate) spent: Duration,
    /// The notice to show on arrival.
    pub words: String,
}

impl Seek {
    /// The estimated real time remaining, extrapolated from the progress so far.
    pub fn left(&self, now: SimTime, to: SimTime) -> Option<Duration> {
        let covered = now.since(self.from).as_seconds();
        let rest = to.since(now).as_seconds();
        // The first frames after restoring a large snapshot are too slow to extrapolate from.
        (covered > rest / 200.0).then(|| self.spent.mul_f64(rest / covered))
    }
}

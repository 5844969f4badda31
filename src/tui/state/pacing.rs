//! The pace of a lesson that a person watches: the clock stops at each caption, and speeds up once
//! that has been read.

use std::time::Duration;

use crate::sim::time::SimTime;
use crate::tui::state::pace::Speed;

const CHARACTERS_PER_SECOND: f64 = 18.0;
/// The shortest pause at a caption, in seconds.
const PAUSE_MIN: f64 = 1.5;
/// The speed doubles every second, up to this power of two.
const POWER_MAX: u64 = 10;

/// The seconds that it takes to read a caption.
pub(crate) fn reading_time(text: &str) -> f64 {
    (1.0 + text.chars().count() as f64 / CHARACTERS_PER_SECOND).max(3.0)
}

/// The seconds to pause at a caption that then stays for `moving` seconds. The key caption pauses
/// for its whole reading time.
pub(crate) fn pause(text: &str, is_key: bool, moving: f64) -> f64 {
    (reading_time(text) - if is_key { 0.0 } else { moving }).max(PAUSE_MIN)
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Pacing {
    /// The simulated time of the last paced frame. At any other time, the user has moved the run.
    pub(crate) at: SimTime,
    /// The number of captions that have been shown.
    pub(crate) captions: usize,
    /// The real time for which the latest of them has been shown.
    pub(crate) shown: Duration,
    /// The part of that for which the clock stands still, and the part before it speeds up.
    pub(crate) pause: Duration,
    pub(crate) reading: Duration,
}

impl Pacing {
    /// `None` while the clock stands still.
    pub(crate) fn speed(self) -> Option<Speed> {
        let power = self
            .shown
            .saturating_sub(self.reading)
            .as_secs()
            .min(POWER_MAX);
        (self.pause <= self.shown).then_some(Speed::Power(power as i8))
    }
}

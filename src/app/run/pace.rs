//! Paces a headless run in real time for Prometheus scrapes.

#![expect(clippy::disallowed_methods, reason = "Prometheus scrapes in real time")]

use std::time::{Duration, Instant};

use crate::sim::time::SimTime;

/// Real time between two steps of a run that is not behind.
const STEP: Duration = Duration::from_millis(50);
const NOTICED_SECONDS: f64 = 5.0;

/// A real-time clock that starts at simulated time zero.
pub(super) struct Pace {
    began: Instant,
    /// Simulated seconds per real second.
    speed: f64,
    /// The simulated time up to which the run may advance.
    due: SimTime,
}

impl Pace {
    /// Starts the clock now. An infinite `speed` never waits.
    pub(super) fn new(speed: f64) -> Self {
        let due = if speed.is_finite() {
            SimTime::ZERO
        } else {
            SimTime::NEVER
        };
        Self {
            began: Instant::now(),
            speed,
            due,
        }
    }

    /// Whether the run has been slower than real time for a noticeable while, at a speed of 1 or
    /// more.
    pub(super) fn is_behind(&self, reached: SimTime) -> bool {
        let elapsed = self.began.elapsed().as_secs_f64();
        self.speed >= 1.0 && elapsed > NOTICED_SECONDS && reached.as_seconds() < 0.9 * elapsed
    }

    pub(super) fn due(&self) -> SimTime {
        self.due
    }

    /// Sleeps for one step and moves the due time on, unless the run is behind.
    pub(super) fn wait(&mut self, reached: SimTime) {
        if self.due <= reached {
            std::thread::sleep(STEP);
            let nanos = self.began.elapsed().as_nanos() as f64 * self.speed;
            self.due = SimTime::from_nanos(nanos as u64);
        }
    }
}

//! Remembers the furthest time that a session reached and its event markers, so that the dashboard
//! can still show them after a rewind.
//!
//! The run is deterministic, so it repeats itself up to that time. A new command invalidates both.

use crate::insight::observation::events::log::Marker;
use crate::sim::time::SimTime;

/// The progress of a run that survives a rewind.
#[derive(Clone, Debug, Default)]
pub(super) struct Known {
    /// The furthest time that the run has reached with its current journal.
    pub(super) furthest: SimTime,
    /// The markers up to the time from which the user rewound.
    pub(super) marks: Vec<Marker>,
}

impl Known {
    /// Records that the run has reached `now`.
    pub(super) fn reach(&mut self, now: SimTime) {
        self.furthest = self.furthest.max(now);
    }

    /// Keeps `marks` if they extend further than the saved ones.
    pub(super) fn note(&mut self, marks: &[Marker]) {
        if self.marks.len() < marks.len() {
            self.marks = marks.to_vec();
        }
    }

    /// Discards the known future, because the run diverges at `now`.
    pub(super) fn forget_after(&mut self, now: SimTime) {
        self.furthest = now;
        self.marks.clear();
    }
}

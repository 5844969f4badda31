//! Rewinds and seeks in a session, by restoring a snapshot and replaying the command journal.
//!
//! Snapshots share the data that can no longer change: series, heat map columns, and the packed
//! backlog of a replica that is down.

use crate::rehearsal::Mode;
use crate::sim::time::{SimSpan, SimTime};

use super::Session;
use super::snapshot::NOTICEABLE;

/// A search for the previous event starts at a multiple of this interval.
const GRID: SimSpan = SimSpan::from_millis(100);

impl Session {
    /// Rewinds to the state after all events up to `at`. Later commands stay in the journal and are
    /// replayed, unless a new command is given first. Does nothing if `at` is not in the past, or
    /// no snapshots are kept.
    #[doc(hidden)]
    pub fn rewind_to(&mut self, at: SimTime) {
        if at < self.now() && self.approach(at) {
            let _reached = self.advance_to(at, u64::MAX);
        }
    }

    /// Restores the latest snapshot at or before `at`, in either direction, if that is nearer than
    /// the current time. [`Session::advance_to`] covers the rest. Returns `false` if `at` is in the
    /// past and no snapshots are kept.
    #[doc(hidden)]
    pub fn approach(&mut self, at: SimTime) -> bool {
        let is_ahead = self.now() <= at;
        // When seeking forwards, restore only a snapshot that is later than the current time.
        let found = self.snapshots.before(at);
        if found.is_none_or(|it| is_ahead && it.simulation.now() <= self.now()) {
            return is_ahead;
        }
        self.spec.attempt.is_unscored |= !is_ahead && self.spec.attempt.mode == Mode::Operator;
        self.restore_before(at)
    }

    /// Restores the latest snapshot at or before `at`, and returns whether there is one.
    pub(super) fn restore_before(&mut self, at: SimTime) -> bool {
        let Some(snapshot) = self.snapshots.before(at) else {
            return false;
        };
        self.known.note(self.insight.log().markers());
        self.simulation.restore(&snapshot.simulation);
        self.rehearsal.clone_from(&snapshot.rehearsal);
        self.narrator.clone_from(&snapshot.narrator);
        self.insight = snapshot.insight.clone();
        self.logs = snapshot.logs.clone();
        self.given = snapshot.given;
        self.next_sample = snapshot.next_sample;
        self.is_finished = false;
        self.continued = None;
        self.is_sample_stale = false;
        self.follow_config();
        self.follow_playbook();

        true
    }

    /// A copy of the run at an earlier time, for a replay that the operator does not see.
    pub(crate) fn copy_near(&self, at: SimTime) -> Option<Self> {
        let mut copy = self.clone();
        let is_reachable = copy.approach(at);
        copy.spec.attempt.is_unscored = self.spec.attempt.is_unscored;
        is_reachable.then_some(copy)
    }

    /// Rewinds to the last earlier time at which the engine emitted a fact or a batch's progress,
    /// or to the start if there is none.
    #[doc(hidden)]
    pub fn step_back(&mut self) {
        let now = self.now();
        if now == SimTime::ZERO || !self.snapshots.are_kept() {
            return;
        }
        let mut latest = SimTime::from_nanos(now.as_nanos() - 1);
        let mut cells = 1;
        while SimTime::ZERO < latest {
            let from = grid_before(latest, cells);
            self.rewind_to(from);
            self.keep_near();
            if let Some(last) = self.last_emitted(latest) {
                self.rewind_to(last);
                return;
            }
            // Nothing was emitted after `from`: search further back, in longer steps.
            latest = from;
            cells *= 4;
        }
        self.rewind_to(SimTime::ZERO);
    }

    /// Whether [`Session::step_back`] would take a noticeable time.
    pub(crate) fn is_slow_to_step_back(&self) -> bool {
        let before = SimTime::from_nanos(self.now().as_nanos().saturating_sub(1));
        self.is_far_back(grid_before(before, 1)) || self.replay_time(GRID.times(2)) > NOTICEABLE
    }

    /// Advances to `to`, and returns the last time at which the engine emitted anything.
    fn last_emitted(&mut self, to: SimTime) -> Option<SimTime> {
        let mut digest = self.digest();
        let mut last = None;
        while self.now() < to {
            let event = self.simulation.next_at().unwrap_or(to);
            let _reached = self.advance_to(self.next_stop(event.min(to)), u64::MAX);
            if self.digest() != digest {
                digest = self.digest();
                last = Some(self.now());
            }
        }
        last
    }

    /// The number of snapshots kept.
    #[doc(hidden)]
    pub fn snapshots_kept(&self) -> usize {
        self.snapshots.len()
    }

    /// The approximate memory used by the snapshots, in bytes.
    #[doc(hidden)]
    pub fn snapshots_bytes(&self) -> usize {
        self.snapshots.bytes()
    }
}

/// The multiple of [`GRID`] that is `cells` intervals before `at`, or else time zero.
fn grid_before(at: SimTime, cells: u64) -> SimTime {
    let grid = GRID.as_nanos();
    let last = at.as_nanos().saturating_sub(1) / grid;
    SimTime::from_nanos(last.saturating_sub(cells - 1) * grid)
}

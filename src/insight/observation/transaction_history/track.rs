//! One track of the transaction timeline: the times of one kind of event or state, in bounded
//! memory.
//!
//! A full track merges neighbours whose distance is small compared with their age. Charts end at
//! the present, so merged entries would be about one column apart. Counts stay exact.

use crate::sim::time::SimTime;

const RUNS_MAX: usize = 256;

/// One event, one period in a state, or several of either that were merged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Run {
    pub(crate) from: SimTime,
    /// [`SimTime::NEVER`] while a state lasts.
    pub(crate) to: SimTime,
    pub(crate) count: u64,
}

/// Runs in time order.
#[derive(Clone, Debug, Default)]
pub(crate) struct Track(Vec<Run>);

impl Track {
    pub(crate) fn runs(&self) -> &[Run] {
        &self.0
    }

    pub(super) fn is_active(&self) -> bool {
        self.0.last().is_some_and(|run| run.to == SimTime::NEVER)
    }

    /// Enters or leaves the state.
    pub(super) fn set(&mut self, at: SimTime, active: bool) {
        if active == self.is_active() {
            return;
        }
        if active {
            self.push(at, SimTime::NEVER);
        } else if let Some(last) = self.0.last_mut() {
            last.to = at;
        }
    }

    pub(super) fn push(&mut self, from: SimTime, to: SimTime) {
        if self.0.len() == RUNS_MAX {
            self.compact(from);
        }
        self.0.push(Run { from, to, count: 1 });
    }

    fn compact(&mut self, now: SimTime) {
        // At a resolution of 1, ages double from run to run, which leaves at most 65.
        let mut resolution = RUNS_MAX as u64;
        while self.0.len() > RUNS_MAX * 3 / 4 {
            self.0.dedup_by(|later, earlier| {
                let distance = later.from.since(earlier.to).as_nanos();
                let is_close = distance <= now.since(later.from).as_nanos() / resolution;
                if is_close {
                    earlier.to = later.to;
                    earlier.count += later.count;
                }
                is_close
            });
            resolution /= 2;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_track_keeps_counts_outages_and_recent_events() {
        let mut track = Track::default();
        for at in (0..50_000).chain(60_000..110_000).map(SimTime::from_millis) {
            track.push(at, at);
            assert!(track.runs().len() <= RUNS_MAX);
        }
        let runs = track.runs();
        assert_eq!(runs.iter().map(|run| run.count).sum::<u64>(), 100_000);
        assert_eq!(runs[0].to, SimTime::from_millis(49_999));
        assert_eq!(runs[1].from, SimTime::from_millis(60_000));
        assert!(runs.iter().rev().take(100).all(|run| run.count == 1));
    }
}

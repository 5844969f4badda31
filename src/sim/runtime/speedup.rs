//! Moves the completion of queued work forward when a disk or link gets faster.
//!
//! Completion times are computed when work is queued, which saves events. Everything that holds
//! such a time maps it through one [`Speedup`], which keeps their order.

use std::ops::Range;

use crate::sim::time::{SimSpan, SimTime};

#[derive(Clone, Debug)]
pub(crate) struct Speedup {
    /// The future periods in which the resource was to be busy.
    busy: Vec<Range<SimTime>>,
    /// In bytes per second.
    old_rate: u64,
    new_rate: u64,
}

impl Speedup {
    /// `None` unless work is left at `now`, and the rate rises. A rate of `None` is unlimited.
    pub(crate) fn new(
        now: SimTime,
        busy: impl IntoIterator<Item = Range<SimTime>>,
        old_rate: Option<u64>,
        new_rate: Option<u64>,
    ) -> Option<Self> {
        let future = busy.into_iter().map(|it| it.start.max(now)..it.end);
        let speedup = Self {
            busy: future.filter(|it| !it.is_empty()).collect(),
            old_rate: old_rate?,
            new_rate: new_rate.unwrap_or(u64::MAX),
        };
        (speedup.old_rate < speedup.new_rate && !speedup.busy.is_empty()).then_some(speedup)
    }

    /// The new time of something that was due at `at`.
    pub(crate) fn apply(&self, at: SimTime) -> SimTime {
        self.apply_after(SimSpan::ZERO, at)
    }

    /// The same for something that follows the resource's work by `delay`.
    pub(crate) fn apply_after(&self, delay: SimSpan, at: SimTime) -> SimTime {
        let worked =
            |period: &Range<SimTime>| (at - delay).min(period.end).since(period.start).as_nanos();
        let old: u64 = self.busy.iter().map(worked).sum();
        let new = u128::from(old) * u128::from(self.old_rate) / u128::from(self.new_rate);
        at - SimSpan::from_nanos(old - new as u64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_remaining_busy_time_shrinks() {
        let at = SimTime::from_seconds;
        let speedup =
            Speedup::new(at(2), [at(0)..at(6), at(10)..at(18)], Some(1), Some(4)).unwrap();
        // 4 s of work take 1 s, the gap keeps its 4 s, and 8 s of work take 2 s.
        assert_eq!(
            [1, 6, 10, 18, 20].map(|it| speedup.apply(at(it))),
            [1, 3, 7, 9, 11].map(at)
        );
    }
}

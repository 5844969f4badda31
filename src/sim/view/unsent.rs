//! Counts of the records that a simulated application was due to send but has not, because it was
//! blocked or down.

use crate::sim::time::SimSpan;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Unsent {
    /// They will never be sent: a closed load was held up, or the process was down.
    pub(crate) skipped: u64,
    /// They still wait in the application, or in a blocked `send()`.
    pub(crate) backlog: u64,
    /// The part of `backlog` that a closed load with a fixed number of records has yet to generate.
    pub(crate) postponed: u64,
    /// Two parts of [`Self::missed`] for loads that wait for their acknowledgements or commits: the
    /// records that were due during start-up, and during waits within the limit for late records.
    pub(crate) in_start_up: u64,
    pub(crate) in_ordinary_waits: u64,
    /// How far the longest wait of such a load has exceeded that limit.
    pub(crate) longest_stall: SimSpan,
}

impl Unsent {
    pub(crate) const fn total(self) -> u64 {
        self.skipped + self.backlog
    }

    /// The records that closed loads did not generate on schedule.
    pub(crate) const fn missed(self) -> u64 {
        self.skipped + self.postponed
    }

    /// The missed records that a healthy cluster would cause too.
    pub(crate) const fn excusable(self) -> u64 {
        self.in_start_up + self.in_ordinary_waits
    }

    /// The missed records that a healthy cluster would not cause.
    pub(crate) const fn stalled(self) -> u64 {
        self.missed().saturating_sub(self.excusable())
    }

    /// Without up to this many of the stalled records that it has skipped.
    pub(crate) fn less(self, records: u64) -> Self {
        Self {
            skipped: self.skipped.saturating_sub(records.min(self.stalled())),
            ..self
        }
    }

    /// The same records once their process has ended, and will not catch up.
    pub(crate) const fn given_up(self) -> Self {
        Self {
            skipped: self.total(),
            backlog: 0,
            postponed: 0,
            ..self
        }
    }
}

impl std::ops::Add for Unsent {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            skipped: self.skipped + other.skipped,
            backlog: self.backlog + other.backlog,
            postponed: self.postponed + other.postponed,
            in_start_up: self.in_start_up + other.in_start_up,
            in_ordinary_waits: self.in_ordinary_waits + other.in_ordinary_waits,
            longest_stall: self.longest_stall.max(other.longest_stall),
        }
    }
}

impl std::iter::Sum for Unsent {
    fn sum<I: Iterator<Item = Self>>(all: I) -> Self {
        all.fold(Self::default(), std::ops::Add::add)
    }
}

//! Counts of the records that a simulated application was due to send but has not, because it was
//! blocked or down.

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Unsent {
    /// They will never be sent: a closed load was held up, or the process was down.
    pub(crate) skipped: u64,
    /// They still wait in the application, or in a blocked `send()`.
    pub(crate) backlog: u64,
    /// The part of `backlog` that a closed load with a fixed number of records has yet to generate.
    pub(crate) postponed: u64,
}

impl Unsent {
    pub(crate) const fn total(self) -> u64 {
        self.skipped + self.backlog
    }
}

impl std::iter::Sum for Unsent {
    fn sum<I: Iterator<Item = Self>>(all: I) -> Self {
        all.fold(Self::default(), |sum, other| Self {
            skipped: sum.skipped + other.skipped,
            backlog: sum.backlog + other.backlog,
            postponed: sum.postponed + other.postponed,
        })
    }
}

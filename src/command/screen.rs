//! What commands, options and scenarios can name on the dashboard: panes and their views, presets,
//! the branch of a fork, and a time to seek.

pub(crate) mod named;
pub mod pane;
pub mod preset;
pub mod view;

use crate::sim::time::{SimSpan, SimTime};

/// One of the two branches of a forked run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Branch {
    /// The branch that continues the original run.
    A,
    /// The branch for trying an alternative.
    B,
}

impl Branch {
    /// The branch's letter.
    pub const fn name(self) -> &'static str {
        match self {
            Self::A => "A",
            Self::B => "B",
        }
    }

    /// The other branch.
    #[must_use]
    pub(crate) const fn other(self) -> Self {
        match self {
            Self::A => Self::B,
            Self::B => Self::A,
        }
    }
}

/// The target of `goto`: an absolute or relative time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    /// An absolute time.
    At(SimTime),
    /// This long after the current time.
    Later(SimSpan),
    /// This long before the current time.
    Earlier(SimSpan),
    /// The end of the run.
    End,
}

impl Moment {
    /// The start of the run.
    pub const START: Self = Self::At(SimTime::ZERO);

    /// Resolves to an absolute time, given the current time and the end of the run.
    pub fn from(self, now: SimTime, end: SimTime) -> SimTime {
        match self {
            Self::At(at) => at.min(end),
            Self::Later(span) => (now + span).min(end),
            Self::Earlier(span) => now - span,
            Self::End => end,
        }
    }
}

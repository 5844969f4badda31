//! The exit codes of the `kdrill` process, and their precedence when results are combined.

use std::process::ExitCode;

use super::interrupt::Interrupted;

/// The process's exit status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// Success: no expectation failed or remained undecided.
    Held,
    /// An expectation failed.
    Failed,
    /// The command line or a scenario is invalid.
    Usage,
    /// A run ended before an expectation could be decided.
    Inconclusive,
    /// The report could not be written.
    Unwritten,
    /// The user pressed Ctrl+C.
    Interrupted,
}

impl Exit {
    /// The more severe of two statuses.
    #[must_use]
    pub(crate) fn merge(self, other: Self) -> Self {
        if other.badness() <= self.badness() {
            self
        } else {
            other
        }
    }

    /// The numeric exit code.
    pub const fn code(self) -> u8 {
        match self {
            Self::Held => 0,
            Self::Failed => 1,
            Self::Usage => 2,
            Self::Inconclusive => 3,
            Self::Unwritten => 4,
            Self::Interrupted => 130,
        }
    }

    const fn badness(self) -> u8 {
        match self {
            Self::Held => 0,
            Self::Inconclusive => 1,
            Self::Failed => 2,
            Self::Usage => 3,
            Self::Unwritten => 4,
            Self::Interrupted => 5,
        }
    }
}

impl From<Interrupted> for Exit {
    fn from(_: Interrupted) -> Self {
        Self::Interrupted
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit.code())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_worst_code_wins_whatever_the_order() {
        let worst_first = [
            Exit::Interrupted,
            Exit::Unwritten,
            Exit::Usage,
            Exit::Failed,
            Exit::Inconclusive,
            Exit::Held,
        ];
        for (place, worse) in worst_first.into_iter().enumerate() {
            for better in &worst_first[place..] {
                assert_eq!(worse.merge(*better), worse);
                assert_eq!(better.merge(worse), worse);
            }
        }
    }

    #[test]
    fn exit_codes_have_their_documented_values() {
        let codes = [
            Exit::Held,
            Exit::Failed,
            Exit::Usage,
            Exit::Inconclusive,
            Exit::Unwritten,
        ];
        assert_eq!(codes.map(Exit::code), [0, 1, 2, 3, 4]);
    }
}

//! [`Deed`]: the public record of an operator's action in a rehearsal, such as a command or hint.

use crate::sim::command::Command;
use crate::sim::time::SimTime;

/// The log size at which reads and other actions that change nothing are no longer recorded.
pub const DEEDS_MAX: usize = 10_000;

/// One operator action.
#[derive(Clone, Debug, PartialEq)]
pub struct Deed {
    /// The simulated time of the action.
    pub at: SimTime,
    /// The command line as typed.
    pub line: String,
    /// The kind of action.
    pub kind: DeedKind,
}

/// The kind of an operator action.
#[derive(Clone, Debug, PartialEq)]
pub enum DeedKind {
    /// A command that changes the cluster or a client.
    Acted(Command),
    /// A read-only command.
    Looked(Command),
    /// A refused command, with the reason.
    Refused(String),
    /// A dashboard pane was opened.
    Viewed,
    /// A page was acknowledged.
    Acknowledged,
    /// A hint was taken.
    Hint(HintId),
    /// The operator gave up.
    GaveUp,
}

/// Identifies one hint of one playbook step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HintId {
    /// The step's index in the plan.
    pub step: usize,
    /// The hint's index in the step.
    pub hint: usize,
}

impl DeedKind {
    /// The kind's display name.
    pub const fn word(&self) -> &'static str {
        match self {
            Self::Acted(_) => "acted",
            Self::Looked(_) => "looked",
            Self::Refused(_) => "refused",
            Self::Viewed => "viewed",
            Self::Acknowledged => "acknowledged",
            Self::Hint(_) => "hint",
            Self::GaveUp => "gave up",
        }
    }

    /// The command, if the action is an accepted command.
    pub const fn command(&self) -> Option<&Command> {
        match self {
            Self::Acted(command) | Self::Looked(command) => Some(command),
            _ => None,
        }
    }

    /// Whether the action shows that the operator has noticed the incident.
    pub const fn is_detection(&self) -> bool {
        !matches!(self, Self::GaveUp)
    }
}

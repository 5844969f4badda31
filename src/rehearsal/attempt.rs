//! What the operator did in one attempt, by meaning.

use crate::sim::time::SimTime;

use super::meaning::Meaning;
use super::operator::Mode;

/// The state of an attempt. Like the journal, it survives a rewind.
#[derive(Clone, Debug, Default)]
pub(crate) struct Attempt {
    pub(crate) mode: Mode,
    /// In time order.
    pub(crate) actions: Vec<Performed>,
    /// The cause that the operator named last.
    pub(crate) diagnosis: Option<String>,
    /// Time went backwards in operator mode.
    pub(crate) is_unscored: bool,
    /// The cause was shown, so no diagnosis counts any more.
    pub(crate) is_revealed: bool,
}

/// One accepted command, or its effect on one process.
#[derive(Clone, Debug)]
pub(crate) struct Performed {
    pub(crate) at: SimTime,
    pub(crate) line: String,
    pub(crate) meaning: Meaning,
    /// It interrupts a running process, or cannot be undone.
    pub(crate) is_disruptive: bool,
    /// When it takes effect, if that is later, and what the operator is told then.
    pub(crate) completion: Option<(SimTime, String)>,
}

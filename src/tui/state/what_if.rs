//! The state of a what-if: a changed run that the dashboard compares with the one before it.

use crate::insight::diagnosis::triage::Symptom;
use crate::session::undo::TypedChange;
use crate::sim::time::SimTime;

/// Present while the run is a what-if, and the previous run is kept for comparison.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct WhatIf {
    /// Set until the run has caught up with the previous one.
    pub(crate) replay: Option<Replay>,
    pub(crate) relation: Relation,
    /// Those of the previous run, the worst first.
    pub(crate) problems: Vec<Symptom>,
    /// The last typed change before it. Any other was typed later, and is undone first.
    pub(crate) last_change: Option<TypedChange>,
}

/// How a what-if relates to the run before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Relation {
    SameFiles,
    Edited,
    /// Edited, with other hosts or commands. A command cannot go to both.
    Restructured,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Replay {
    pub(crate) to: SimTime,
    /// Whether time was passing when the replay began.
    pub(crate) resumes: bool,
}

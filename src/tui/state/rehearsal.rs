//! The state of a rehearsal on the dashboard: its stage, what was announced, and its debrief.

use crate::rehearsal::debrief::Debrief;

/// How far the user has come in a rehearsal.
#[derive(Clone, Debug, Default)]
pub struct RehearsalState {
    pub(crate) stage: Rehearsing,
    /// A copy of `Session::is_on_call`, because the keymap sees only the model.
    pub(crate) is_on_call: bool,
    pub(crate) has_prompted_for_diagnosis: bool,
    /// The number of completed actions and replies that were announced.
    pub(crate) announced: usize,
    /// The debrief at the verdict. A later rewind or restart does not change it.
    pub debrief: Option<Debrief>,
}

/// The phase of a rehearsal.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Rehearsing {
    /// The run is not a rehearsal.
    #[default]
    Not,
    /// The initial briefing is open, and the run is paused.
    Briefing,
    /// In progress. A blind rehearsal hides the cause.
    UnderWay,
    /// Won or lost. Nothing is hidden any more.
    Decided,
}

//! The card at the end of a lesson, and where it leads.

use crate::tui::run::Run;

impl Run {
    /// The library scenario to open in place of the picker, when the user leaves this run.
    #[expect(clippy::unused_self, reason = "no card names a scenario yet")]
    pub(crate) const fn next_scenario(&self) -> Option<&str> {
        None
    }
}

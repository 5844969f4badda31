//! The released form of the dashboard's scenario loader, which returns a [`Scenario`]. Kept for API
//! compatibility.

use crate::scenario::{Loaded, Scenario};
use crate::tui::state::msg::{Effect, Msg};

use super::Run;

/// Loads a scenario by name, from the file given on the command line or from the library. The error
/// is text formatted for a terminal.
pub type Load = Box<dyn Fn(&str) -> Result<Scenario, String>>;

impl Run {
    /// Applies a message and performs its effects on the session. Returns the effects that need the
    /// terminal or the user's files.
    pub fn apply(&mut self, msg: Msg, load: &Load) -> Vec<Effect> {
        self.handle(msg, &|name| load(name).map(Loaded::restore))
    }
}

//! The released loader, which returns a [`Scenario`].

use crate::scenario::{Loaded, Scenario};
use crate::tui::state::msg::{Effect, Msg};

use super::Run;

/// Loads a scenario by its name: the file that was named on the command line again, or one of the
/// library. What is wrong comes back as text, as a terminal would show it.
pub type Load = Box<dyn Fn(&str) -> Result<Scenario, String>>;

impl Run {
    /// Takes a message, lets the session do what it asks for, and returns what is left for the
    /// terminal and the person's folders.
    pub fn apply(&mut self, msg: Msg, load: &Load) -> Vec<Effect> {
        self.handle(msg, &|name| load(name).map(Loaded::restore))
    }
}

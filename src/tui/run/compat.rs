//! The released form of the dashboard's inputs, which are all a [`Msg`], and of its scenario
//! loader, which returns a [`Scenario`].

use crossterm::event::KeyEvent;

use crate::scenario::{Loaded, Scenario};
use crate::tui::state::input::InputMsg;
use crate::tui::state::msg::{Effect, Msg};

use super::Run;

/// Loads a scenario by name, from the file given on the command line or from the library. The error
/// is text formatted for a terminal.
pub type Load = Box<dyn Fn(&str) -> Result<Scenario, String>>;

impl Run {
    /// Maps a key to a message in the current state.
    pub fn meaning(&self, key: &KeyEvent) -> Option<Msg> {
        Some(self.input_of(key)?.take_released())
    }

    /// Applies a message and performs its effects on the session. Returns the effects that need the
    /// terminal or the user's files.
    pub fn apply(&mut self, msg: Msg, load: &Load) -> Vec<Effect> {
        let input = InputMsg::from_released(msg);
        self.handle(input, &|name| load(name).map(Loaded::restore))
    }
}

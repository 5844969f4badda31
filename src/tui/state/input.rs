//! `InputMsg`: what a key press, a frame tick or a library user sends to the dashboard.

use crate::tui::state::msg::Msg;
use crate::tui::state::view::action::Action;

/// An input that has not yet been given to a part of the screen.
#[derive(Clone, Debug, PartialEq)]
pub enum InputMsg {
    Msg(Msg),
    Action(Action),
}

impl From<Msg> for InputMsg {
    fn from(msg: Msg) -> Self {
        Self::Msg(msg)
    }
}

impl From<Action> for InputMsg {
    fn from(action: Action) -> Self {
        Self::Action(action)
    }
}

impl PartialEq<Msg> for InputMsg {
    fn eq(&self, other: &Msg) -> bool {
        matches!(self, Self::Msg(msg) if msg == other)
    }
}

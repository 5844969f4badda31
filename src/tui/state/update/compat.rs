//! The released form of the dashboard's `update`, which takes no session.

use super::dashboard;
use crate::tui::state::model::Model;
use crate::tui::state::msg::{Effect, Msg};

/// Applies one message to the model, and returns the effects for the caller to perform in order.
pub fn update(model: &mut Model, msg: Msg) -> Vec<Effect> {
    Vec::from_iter(dashboard::update(model, msg))
}

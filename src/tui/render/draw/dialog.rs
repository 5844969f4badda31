//! Draws the open dialog: the producer controls or the action menu.

use ratatui::buffer::Buffer;

use super::{menu, tuner};
use crate::tui::render::plan::Plan;
use crate::tui::scene::Scene;
use crate::tui::state::dialog::Kind;

pub(super) fn draw(scene: &Scene<'_>, plan: &Plan, buffer: &mut Buffer) {
    let Some(dialog) = scene.model.dialog() else {
        return;
    };
    match &dialog.kind {
        Kind::Controls(it) => tuner::draw(scene, dialog, it, plan.band, buffer),
        Kind::Menu(it) => menu::draw(scene, dialog, it, plan.dashboard.body, buffer),
    }
}

/// All rows of the open dialog as text.
pub(crate) fn text(scene: &Scene<'_>, width: u16) -> Option<String> {
    let dialog = scene.model.dialog()?;
    let rows = match &dialog.kind {
        Kind::Controls(it) => tuner::lines(scene, dialog, it),
        Kind::Menu(it) => menu::lines(scene, dialog, it, width).0,
    };
    Some(rows.iter().map(|row| row.to_string() + "\n").collect())
}

//! The key map of pane 3: the partitions that each key was written to, and by whom.

use ratatui::layout::Rect;

use crate::tui::panel::{Selectable, with_rows};
use crate::tui::render::scene::Scene;

pub(in crate::tui::panel) fn read<'a>(scene: &'a Scene<'a>, area: Rect) -> Selectable<'a> {
    with_rows(super::Partitions::read_rows(scene, area))
}

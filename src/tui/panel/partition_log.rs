//! The log view of pane 4: the replicas of a partition on one offset axis.

use ratatui::layout::Rect;

use super::{Selectable, markers, without_rows};
use crate::tui::render::scene::Scene;

pub(super) fn read<'a>(scene: &'a Scene<'a>, area: Rect) -> Selectable<'a> {
    without_rows(markers::Markers::read(scene, area))
}

/// The lines that the view can fill.
pub(crate) fn lines(_scene: &Scene<'_>) -> u16 {
    8
}

/// Whether a log has had something to see, such as lost or duplicated records. It stays true.
pub(crate) fn has_harm(_scene: &Scene<'_>) -> bool {
    false
}

//! The released `read` constructors of the dashboard's panes, kept for API compatibility. The
//! dashboard itself uses variants that return row keys or take a height.

use ratatui::layout::Rect;

use super::cluster::Cluster;
use super::events::Events;
use super::ledger::Ledger;
use super::partitions::Partitions;
use super::warnings::Warnings;
use crate::tui::render::scene::Scene;

impl<'a> Cluster<'a> {
    /// Reads the pane's current content.
    pub fn read(scene: &'a Scene<'a>) -> Self {
        Self::read_rows(scene, u16::MAX).0
    }
}

impl<'a> Events<'a> {
    /// Reads the pane's current content. Only the entries that fit are formatted.
    pub fn read(scene: &'a Scene<'a>, area: Rect) -> Self {
        Self::read_rows(scene, area).0
    }
}

impl<'a> Ledger<'a> {
    /// Reads the pane's current content.
    pub fn read(scene: &'a Scene<'a>) -> Self {
        let producers = scene.session.insight().producers().iter();
        let threads = producers.flat_map(|view| &view.threads);
        let mut pane = Self::for_height(scene, u16::MAX);
        pane.outside = threads.map(|thread| thread.outside + thread.spilled).sum();
        pane
    }
}

impl<'a> Partitions<'a> {
    /// Reads the pane's current content.
    pub fn read(scene: &'a Scene<'a>, area: Rect) -> Self {
        Self::read_rows(scene, area).0
    }
}

impl<'a> Warnings<'a> {
    /// Reads the pane's current content.
    pub fn read(scene: &'a Scene<'a>, area: Rect) -> Self {
        Self::read_rows(scene, area).0
    }
}

//! The released `read` constructors of the dashboard's panes, kept for API compatibility. The
//! dashboard itself uses variants that return row keys or take a height.

use ratatui::layout::Rect;

use super::cluster::Cluster;
use super::events::Events;
use super::ledger::Ledger;
use super::partitions::{HotKey, Partitions};
use super::warnings::Warnings;
use crate::sim::view::KeyCount;
use crate::tui::render::scene::Scene;
use crate::tui::style::text;

const HOT_KEYS_MAX: usize = 8;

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
        let (mut pane, _) = Self::read_rows(scene, area);
        let written = pane.rows.iter().find(|row| row.records_total > 0);
        let least_even = pane.spread.map(|spread| spread.fullest.name().topic);
        if let Some(topic) = least_even.or(written.map(|row| row.topic)) {
            let simulation = scene.session.simulation();
            let (_, total) = simulation.keys_sent(topic);
            let hot_key = |key: KeyCount| HotKey {
                key: text::visible_bytes(&key.key),
                share: key.records as f64 / total.max(1) as f64,
                partition: key.partition,
            };
            let keys = simulation.hottest_keys(topic, HOT_KEYS_MAX).into_iter();
            pane.hottest = keys.map(hot_key).collect();
        }
        pane
    }
}

impl<'a> Warnings<'a> {
    /// Reads the pane's current content.
    pub fn read(scene: &'a Scene<'a>, area: Rect) -> Self {
        Self::read_rows(scene, area).0
    }
}

//! The contents of the dashboard's panes. A pane is a place on the screen with one or more views,
//! and a `Panel` implements one view. A panel first reads its data from the session into plain
//! values, then draws them.

mod activity;
pub(super) mod board;
pub(crate) mod caption;
pub(super) mod card;
mod changes;
pub(super) mod cluster;
mod consumers;
pub(super) mod end_card;
pub(super) mod events;
pub(super) mod expectations;
mod fidelity;
pub(super) mod fill;
pub(crate) mod flow;
pub(super) mod footer;
pub(super) mod header;
pub(super) mod help;
pub(crate) mod lanes;
pub(super) mod ledger;
pub(super) mod lesson;
mod logs;
pub(super) mod markers;
pub(super) mod metrics;
mod overview;
pub(super) mod partition_log;
pub mod partitions;
pub(super) mod playbook;
pub(super) mod producers;
mod real_clients;
mod remark;
mod rollup;
mod runbook;
pub(super) mod settings;
pub(super) mod sheet;
mod text_pane;
pub(super) mod timeline;
pub(super) mod trend;
mod views;
pub(super) mod wait;
pub(super) mod warnings;
pub(crate) mod what_if;
pub(super) mod why;

use std::fmt::Debug;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Line;

use crate::command::screen::pane::Pane;
use crate::tui::scene::Scene;
use crate::tui::state::listing::Listing;
use crate::tui::state::panes::RowKey;
use crate::tui::state::scroll::Extent;
use crate::tui::style::theme::Theme;

/// A pane's content, read from the session and ready to draw.
pub trait Panel: Debug {
    /// The summary value for the pane's title, given `width` free cells.
    fn value(&self, width: u16) -> Line<'static>;

    /// The total and the visible number of lines in `area`.
    fn extent(&self, area: Rect) -> Extent;

    /// Whether the content can be filtered and sorted.
    fn listing(&self) -> Listing {
        Listing::Lines
    }

    /// The lines of `area` that the content needs. Trends may use the rest.
    fn height(&self, area: Rect) -> u16 {
        self.extent(area).lines
    }

    /// Draws into the inside of the pane.
    fn draw(&self, area: Rect, buffer: &mut Buffer);
}

/// Reads a pane's current content, laid out for the inner `area`.
pub fn read<'a>(scene: &'a Scene<'a>, pane: Pane, area: Rect) -> Box<dyn Panel + 'a> {
    read_rows(scene, pane, area).0
}

/// A panel, and the key of each selectable row.
type Selectable<'a> = (Box<dyn Panel + 'a>, Vec<RowKey>);

/// Like [`read`], but also returns the keys of the selectable rows.
pub(crate) fn read_rows<'a>(scene: &'a Scene<'a>, pane: Pane, area: Rect) -> Selectable<'a> {
    if let Some(panel) = remark::read(scene, pane, area) {
        return without_rows(panel);
    }
    scene.read_view(pane, area)
}

fn with_rows<'a>((panel, rows): (impl Panel + 'a, Vec<RowKey>)) -> Selectable<'a> {
    (Box::new(panel), rows)
}

fn without_rows<'a>(panel: impl Panel + 'a) -> Selectable<'a> {
    (Box::new(panel), Vec::new())
}

/// Highlights a selected line, and marks it in the margin to its left.
pub(super) fn highlight(buffer: &mut Buffer, theme: &Theme, line: Rect) {
    buffer.set_style(line, theme.styles.text.selected);
    let x = line.x.saturating_sub(1);
    let style = theme.styles.text.accent;
    buffer.set_string(x, line.y, theme.glyphs.selected, style);
}

/// The extent of content that fills `area` exactly, and so never scrolls.
pub(crate) const fn whole(area: Rect) -> Extent {
    Extent {
        lines: area.height,
        visible: area.height,
    }
}

/// The extent of a list of `lines` lines, of which `visible` fit.
pub(crate) fn list(lines: usize, visible: u16) -> Extent {
    Extent {
        lines: u16::try_from(lines).unwrap_or(u16::MAX),
        visible,
    }
}

impl Scene<'_> {
    /// The rows visible in `height` lines at the pane's scroll position.
    pub(crate) fn visible<'r, T>(&self, pane: Pane, rows: &'r [T], height: u16) -> &'r [T] {
        let first = usize::from(self.model.panes.scroll_of(pane, list(rows.len(), height)));
        &rows[first..rows.len().min(first + usize::from(height))]
    }
}

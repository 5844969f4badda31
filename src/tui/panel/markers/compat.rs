//! The released `Markers` pane, kept for API compatibility. It draws the log view.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Line;
use ratatui::widgets::Widget;

use super::{NONE, counts, title, transactions};
use crate::tui::panel::{Panel, list, partition_log};
use crate::tui::render::scene::Scene;
use crate::tui::state::model::Extent;
use crate::tui::state::pane::Pane;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

/// The logs of a run with transactions, by offset.
#[derive(Debug)]
pub struct Markers<'a> {
    /// The colours and glyphs to draw with.
    pub theme: &'a Theme,
    /// The lines of the log view; empty if no producer is transactional.
    pub lines: Vec<Line<'static>>,
    /// Transactions that are open or being ended.
    pub open: usize,
    /// Transactions that are open in a partition, and that no coordinator knows of.
    pub hanging: usize,
    /// First line shown.
    pub first: u16,
}

impl<'a> Markers<'a> {
    /// Reads the pane's current content.
    pub fn read(scene: &'a Scene<'a>, area: Rect) -> Self {
        let transactions = transactions(scene);
        let (open, hanging) = counts(scene, &transactions);
        Self {
            theme: scene.theme(),
            open,
            hanging,
            lines: if scene.config().is_transactional() {
                partition_log::LogPane::read(scene, area).lines
            } else {
                Vec::new()
            },
            first: scene.model.scroll[Pane::Markers.index()],
        }
    }

    fn lines(&self) -> Vec<Line<'static>> {
        if !self.lines.is_empty() {
            return self.lines.clone();
        }
        vec![Line::styled(NONE, self.theme.styles.text.dim)]
    }
}

impl Panel for Markers<'_> {
    fn value(&self, _width: u16) -> Line<'static> {
        title(
            self.theme,
            (!self.lines.is_empty()).then_some((self.open, self.hanging)),
        )
    }

    fn extent(&self, area: Rect) -> Extent {
        list(self.lines().len(), area.height)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        self.render(area, buffer);
    }
}

impl Widget for &Markers<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        let lines = self.lines();
        let first = self.first.min(self.extent(area).scroll_max());
        let ellipsis = self.theme.glyphs.ellipsis;
        for (row, line) in (0..area.height).zip(lines.iter().skip(usize::from(first))) {
            text::put_line_cut(buffer, area, row, line, ellipsis);
        }
    }
}

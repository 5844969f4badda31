//! The horizontal axis. Marks and tick labels never share a row.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use crate::text::number;
use crate::tui::text;
use crate::tui::theme::Theme;
use crate::tui::widget::timeline::{Mark, MarkKind};
use crate::tui::zoom::TimeWindow;

/// Cells per tick, at least.
const TICK_CELLS: u16 = 7;
/// The joint with lines to the left, right and bottom.
const TICK_JOINT: usize = 0b1110;

pub(crate) struct TimeAxis<'a> {
    pub(crate) theme: &'a Theme,
    pub(crate) window: TimeWindow,
    pub(crate) marks: &'a [Mark],
}

impl TimeAxis<'_> {
    /// In two rows, draws a line with marks above the labels; in one row, only the labelled line.
    pub(crate) fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let (glyphs, style) = (self.theme.glyphs, self.theme.styles.chart.axis);
        text::put(
            buffer,
            area,
            (0, 0),
            &glyphs.axis_x.repeat(area.width.into()),
            style,
        );
        let row = u16::from(area.height > 1);
        let mut free = 0;
        for at in self.window.ticks((area.width / TICK_CELLS).max(1)) {
            let label = number::moment(at);
            if let Some(column) = self.window.column(at, area.width)
                && let Some(last) = area.width.checked_sub(text::width(&label))
                && free <= column.min(last)
            {
                text::put(buffer, area, (column, 0), glyphs.joints[TICK_JOINT], style);
                free = text::put(buffer, area, (column.min(last), row), &label, style) + 1;
            }
        }
        if row > 0 {
            self.draw_marks(area, buffer);
        }
    }

    /// Draws the marks in the top row of `area`.
    pub(super) fn draw_marks(&self, area: Rect, buffer: &mut Buffer) {
        for mark in self.marks.iter().filter(|mark| mark.kind != MarkKind::Harm) {
            if let Some(column) = self.window.column(mark.at, area.width) {
                let (glyph, style) = mark.kind.look(self.theme);
                let cell = &mut buffer[(area.x + column, area.y)];
                cell.reset();
                cell.set_symbol(glyph).set_style(style);
            }
        }
    }
}

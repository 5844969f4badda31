//! The terminal UI's table widget: aligned columns of text and numbers under dim headings.
//!
//! ratatui's `Table` cuts the cells that do not fit, and part of a number would be read as a whole
//! one. With cells that are fitted beforehand, as here, it costs a fleet's frame at 200×60 5% more
//! instructions, and saves no code.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Span;
use ratatui::widgets::Widget;

use crate::tui::style::shorten::Shortener;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

/// A column's alignment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Align {
    /// Left-aligned, for text.
    Left,
    /// Right-aligned, for numbers.
    Right,
}

/// One column.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Column {
    /// Its heading.
    pub(crate) heading: &'static str,
    /// Its width in cells.
    pub cells: u16,
    /// The alignment of its cells.
    pub(crate) align: Align,
}

impl Column {
    /// A left-aligned text column.
    pub const fn words(heading: &'static str, cells: u16) -> Self {
        Self {
            heading,
            cells,
            align: Align::Left,
        }
    }

    /// A column of numbers.
    pub const fn numbers(heading: &'static str, cells: u16) -> Self {
        Self {
            heading,
            cells,
            align: Align::Right,
        }
    }
}

/// A table; rows and columns of numbers that do not fit are left out.
#[derive(Debug)]
pub struct Table<'a> {
    /// The colours and glyphs to draw with.
    pub theme: &'a Theme,
    /// Columns from left to right, one blank between them.
    pub(crate) columns: &'a [Column],
    /// Rows of one span a column.
    pub rows: &'a [Vec<Span<'a>>],
}

impl<'a> Table<'a> {
    pub(crate) const fn new(
        theme: &'a Theme,
        columns: &'a [Column],
        rows: &'a [Vec<Span<'a>>],
    ) -> Self {
        Self {
            theme,
            columns,
            rows,
        }
    }
}

impl Widget for &Table<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        let area = area.intersection(buffer.area);
        let mut x = 0;
        for (index, column) in self.columns.iter().enumerate() {
            let cells = column.cells.min(area.width.saturating_sub(x));
            // Half a number would be read as a whole one.
            if cells == 0 || (cells < column.cells && column.align == Align::Right) {
                break;
            }
            let cell_area = Rect {
                x: area.x + x,
                width: cells,
                ..area
            };
            let heading = Span::styled(column.heading, self.theme.styles.text.heading);
            let names = self.rows.iter().filter_map(|spans| spans.get(index));
            let names = names.map(|span| span.content.as_ref());
            let ellipsis = self.theme.glyphs.ellipsis;
            let shortener = match column.align {
                Align::Left => Shortener::of(names, cells, ellipsis),
                Align::Right => Shortener::at_ends(ellipsis),
            };
            put(buffer, cell_area, 0, column.align, &heading, shortener);
            for (dy, spans) in (1..area.height).zip(self.rows) {
                if let Some(span) = spans.get(index) {
                    put(buffer, cell_area, dy, column.align, span, shortener);
                }
            }
            x = x.saturating_add(column.cells + 1);
        }
    }
}

/// Draws one cell, aligned and shortened as its column requires.
fn put(
    buffer: &mut Buffer,
    cell_area: Rect,
    dy: u16,
    align: Align,
    span: &Span<'_>,
    shortener: Shortener,
) {
    let shown = shortener.fit(&span.content, cell_area.width);
    let start = match align {
        Align::Left => 0,
        Align::Right => cell_area.width.saturating_sub(text::width(&shown)),
    };
    text::put(buffer, cell_area, (start, dy), &shown, span.style);
}

/// Cells that columns take together, with the blanks between them.
pub(crate) fn total_cells(columns: &[Column]) -> u16 {
    columns
        .iter()
        .map(|column| column.cells + 1)
        .sum::<u16>()
        .saturating_sub(1)
}

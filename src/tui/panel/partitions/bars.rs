//! The bar table of the load pane: a few columns, then a stacked bar with the mean marked, then a
//! note. The partitions and the topics views both draw one. No note shortens a bar.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use super::notes::{Note, Tone};
use crate::tui::layout::{below, right_of};
use crate::tui::style::text;
use crate::tui::style::theme::{Charset, Theme};
use crate::tui::widget::table::{Column, Table, total_cells};

/// The number of segments that have a pattern of their own.
pub(super) const SEGMENTS_MAX: usize = 4;
/// Narrower bars are left out.
const BAR_CELLS_MIN: u16 = 4;
/// Notes need this many cells for themselves and the bars.
const NOTES_WIDTH_MIN: u16 = 34;

/// The pattern of a part of a bar.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fill {
    /// A bar in a table that has no segments.
    Whole,
    /// The segment with this index in the legend.
    Segment(usize),
    /// What no segment covers.
    Rest,
}

impl Fill {
    /// No glyph has the height of a cell, so the bars of adjacent rows stay apart.
    pub(super) fn glyph(self, theme: &Theme) -> &'static str {
        let (whole, segments, rest) = match theme.charset {
            Charset::Unicode => ("▆", ["▇", "■", "▅", "●"], "▃"),
            Charset::Ascii => ("#", ["#", "=", "%", "+"], "-"),
        };
        match self {
            Self::Whole => whole,
            Self::Segment(index) => segments[index % SEGMENTS_MAX],
            Self::Rest => rest,
        }
    }

    pub(super) fn style(self, theme: &Theme) -> Style {
        let buffer = theme.styles.buffer;
        let styles = theme.styles;
        match self {
            Self::Whole | Self::Rest => buffer.ready,
            Self::Segment(index) => [
                buffer.in_flight,
                styles.tone.good,
                styles.text.plain,
                buffer.open,
            ][index % SEGMENTS_MAX],
        }
    }
}

const fn mean_glyph(theme: &Theme) -> &'static str {
    match theme.charset {
        Charset::Unicode => "╎",
        Charset::Ascii => "|",
    }
}

#[derive(Debug)]
pub(super) struct BarRow {
    pub(super) cells: Vec<Span<'static>>,
    pub(super) value: f64,
    /// The segments from the left, each with its share of the bar.
    pub(super) segments: Vec<(Fill, f64)>,
    /// The mean of the row's topic, if that has several partitions.
    pub(super) mean: Option<f64>,
    pub(super) is_hot: bool,
    /// Whether one of its cells already has the mark of its note.
    pub(super) is_marked: bool,
    pub(super) note: Option<Note>,
}

#[derive(Debug, Default)]
pub(super) struct BarTable {
    pub(super) columns: Vec<Column>,
    pub(super) rows: Vec<BarRow>,
    /// What the bars measure, unless it is the last column.
    pub(super) heading: &'static str,
    /// Whether the counts include transaction markers, which the heading then says.
    pub(super) has_markers: bool,
    /// The label of the mean, if all rows have the same.
    pub(super) mean_label: Option<String>,
    /// The value of a full bar.
    pub(super) top: f64,
    /// Whether notes have a column beside the bars, if the pane is wide enough.
    pub(super) has_notes: bool,
}

impl BarTable {
    /// Marks the value of each row whose note is a warning, and gives a repeated detail once.
    pub(super) fn marked(mut self, theme: &Theme) -> Self {
        let mut said = Vec::new();
        for row in &mut self.rows {
            let Some(note) = &mut row.note else {
                continue;
            };
            if note.tone > Tone::Remark
                && !row.is_marked
                && let Some(value) = row.cells.last_mut()
            {
                let marked = format!("{}{}", note.tone.glyph(theme), value.content);
                *value = Span::styled(marked, note.style(theme));
            }
            if said.contains(&note.text) {
                note.drop_detail();
            }
            said.push(note.text.clone());
        }
        self
    }

    /// The cells that are left for bars and notes in a pane of this width.
    fn space(&self, width: u16) -> u16 {
        width.saturating_sub(total_cells(&self.columns) + 1)
    }

    /// The cells that a note has beside a full bar.
    pub(super) fn note_cells(&self, width: u16) -> u16 {
        match self.space(width) {
            space @ NOTES_WIDTH_MIN.. if self.has_notes => space / 5 * 3,
            _ => 0,
        }
    }

    pub(super) fn has_bars(&self, width: u16) -> bool {
        BAR_CELLS_MIN <= self.space(width)
    }

    /// Draws the line above the bars. `mean` is the column of the first row's mean.
    fn draw_heading(&self, theme: &Theme, mean: Option<u16>, area: Rect, buffer: &mut Buffer) {
        let markers =
            Some("with markers").filter(|it| self.has_markers && text::width(it) <= area.width);
        let markers = markers.unwrap_or_default();
        let heading = format!("{} {markers}", self.heading);
        let end = text::put(
            buffer,
            area,
            (0, 0),
            heading.trim(),
            theme.styles.text.heading,
        );
        if let Some((label, x)) = self.mean_label.as_ref().zip(mean) {
            let glyph = mean_glyph(theme);
            let label = if text::width(label) + 2 <= area.width {
                label
            } else {
                "mean"
            };
            let cells = text::width(label) + 1;
            let (x, label) = if x + cells < area.width {
                (x, format!("{glyph} {label}"))
            } else {
                (x.saturating_sub(cells), format!("{label} {glyph}"))
            };
            let x = x.max(end + 2 * u16::from(end > 0));
            if x + text::width(&label) <= area.width {
                text::put(buffer, area, (x, 0), &label, theme.styles.text.heading);
            }
        }
    }

    pub(super) fn draw(&self, theme: &Theme, area: Rect, buffer: &mut Buffer) {
        let cells: Vec<_> = self.rows.iter().map(|row| row.cells.clone()).collect();
        Table::new(theme, &self.columns, &cells).render(area, buffer);
        if cells.is_empty() {
            text::put(
                buffer,
                area,
                (0, 1),
                "no matching rows",
                theme.styles.text.dim,
            );
        }
        if !self.has_bars(area.width) {
            return;
        }
        let note_cells = self.note_cells(area.width);
        let area = right_of(area, area.width - self.space(area.width));
        let bar_cells = area.width - note_cells - u16::from(note_cells > 0);
        let mean_cell = |row: &BarRow| row.mean_cell(self.top, bar_cells);
        self.draw_heading(theme, self.rows.first().and_then(mean_cell), area, buffer);
        let segments = self.rows.iter().flat_map(|row| &row.segments);
        let rest = segments.last().map_or(Fill::Whole, |_| Fill::Rest);
        for (line, row) in below(area, 1).rows().zip(&self.rows) {
            text::put_line(buffer, line, 0, &row.bar(theme, rest, self.top, bar_cells));
            if let Some(note) = &row.note
                && let Some(shown) = text::clauses_in(&note.text, note_cells)
            {
                text::put(buffer, line, (bar_cells + 1, 0), shown, note.style(theme));
            }
        }
    }
}

/// The cells of a value, in a bar of `cells` that `top` fills.
fn cells_of(value: f64, top: f64, cells: u16) -> u16 {
    ((value / top * f64::from(cells)).round() as u16).min(cells)
}

impl BarRow {
    fn mean_cell(&self, top: f64, cells: u16) -> Option<u16> {
        let mean = self.mean.filter(|mean| *mean > 0.0)?;
        // In the first cell, it would hide the whole of a short bar.
        Some(
            cells_of(mean, top, cells)
                .max(1)
                .min(cells.saturating_sub(1)),
        )
    }

    /// The bar in exactly `cells`, with the mean marked, and with an arrow if it is clipped.
    pub(super) fn bar(&self, theme: &Theme, rest: Fill, top: f64, cells: u16) -> Line<'static> {
        let length = cells_of(self.value, top, cells).max(u16::from(self.value > 0.0));
        let mut glyphs = Vec::new();
        let mut sum = 0.0;
        for &(fill, share) in self.segments.iter().chain([&(rest, 1.0)]) {
            sum += share;
            let end = (f64::min(sum, 1.0) * f64::from(length)).round() as usize;
            let style = match fill {
                Fill::Whole if self.is_hot => theme.styles.tone.warn,
                _ => fill.style(theme),
            };
            glyphs.resize(end, Span::styled(fill.glyph(theme), style));
        }
        glyphs.resize(cells.into(), Span::raw(" "));

        let strong = theme.styles.text.strong;
        if let Some(cell) = self
            .mean_cell(top, cells)
            .and_then(|x| glyphs.get_mut(usize::from(x)))
        {
            *cell = Span::styled(mean_glyph(theme), strong);
        }
        if let Some(last) = glyphs.last_mut().filter(|_| top < self.value) {
            *last = Span::styled(theme.glyphs.selected, strong);
        }
        glyphs.into()
    }
}

/// A bar of one piece for a table cell; `share` is from 0 to 1.
pub(super) fn gauge(theme: &Theme, share: f64, cells: u16) -> Span<'static> {
    let length = (share * f64::from(cells)).ceil() as usize;
    let bar = Fill::Whole.glyph(theme).repeat(length.min(cells.into()));
    Span::styled(bar, theme.styles.buffer.open)
}

/// One small vertical bar for each value, where `top` is the highest.
pub(super) fn levels(theme: &Theme, values: impl Iterator<Item = f64>, top: f64) -> String {
    let glyphs = theme.glyphs.levels;
    let glyph = |value: f64| {
        let level = (value / top * glyphs.len() as f64).ceil() as usize;
        glyphs[..level.min(glyphs.len())]
            .last()
            .map_or(" ", |it| *it)
    };
    values.map(glyph).collect()
}

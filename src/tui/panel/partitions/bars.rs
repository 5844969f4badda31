//! The bar table of the load pane: a few columns, then a stacked bar with the mean marked, then a
//! note. The partitions and the topics views both draw one.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use super::notes::Note;
use crate::tui::render::layout::{below, right_of};
use crate::tui::render::scene::Scene;
use crate::tui::state::pane::Pane;
use crate::tui::state::steady::Part;
use crate::tui::style::text;
use crate::tui::style::theme::{Charset, Theme};
use crate::tui::widget::chart::nice_top;
use crate::tui::widget::table::{Column, Table, total_cells};

/// The number of segments that have a pattern of their own.
pub(super) const SEGMENTS_MAX: usize = 4;
/// Narrower bars are left out.
const BAR_CELLS_MIN: u16 = 4;
/// Notes need this many cells for themselves and the bars.
const NOTES_WIDTH_MIN: u16 = 34;
/// A full bar is at least this many times the mean, so that an even load looks like one.
const HEADROOM: f64 = 1.3;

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
    pub(super) fn glyph(self, theme: &Theme) -> &'static str {
        let (whole, segments, rest) = match theme.charset {
            Charset::Unicode => ("▆", ["█", "▒", "▞", "▓"], "░"),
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
        let tone = theme.styles.tone;
        match self {
            Self::Whole | Self::Rest => buffer.ready,
            Self::Segment(index) => {
                [buffer.in_flight, tone.warn, tone.good, buffer.open][index % SEGMENTS_MAX]
            }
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
    /// Whether the bars are records so far, and not rates.
    pub(super) shows_totals: bool,
    /// The cells that a full bar leaves for notes.
    pub(super) reserved: u16,
}

impl BarTable {
    /// Chooses a scale for values up to `largest`, and gives a repeated note's detail once.
    pub(super) fn scaled(mut self, largest: f64, width: u16) -> Self {
        let means = self.rows.iter().filter_map(|row| row.mean);
        let top = means.fold(largest, |top, mean| top.max(HEADROOM * mean));
        self.top = nice_top(top);
        let cells = self.note_cells(width);
        let mut said = Vec::new();
        for note in self.rows.iter_mut().filter_map(|row| row.note.as_mut()) {
            if said.contains(&note.text) {
                note.drop_detail();
            }
            said.push(note.text.clone());
            self.reserved = self.reserved.max(text::width(note.fitting(cells)));
        }
        self
    }

    /// Widens the scale to that of the run that this one is compared with, and of earlier frames.
    pub(super) fn share_scale(&mut self, scene: &Scene<'_>, other: Option<&Self>) {
        if let Some(other) = other.filter(|it| it.shows_totals == self.shows_totals) {
            self.top = self.top.max(other.top);
            self.reserved = self.reserved.max(other.reserved);
        }
        self.top = if self.shows_totals {
            scene.scale(Part::Totals, self.top)
        } else {
            scene.pane_scale(Pane::Partitions, self.top)
        };
        self.reserved = scene.scale(Part::NoteWidth, self.reserved.into()) as u16;
    }

    /// The cells that are left for bars and notes in a pane of this width.
    fn space(&self, width: u16) -> u16 {
        width.saturating_sub(total_cells(&self.columns) + 1)
    }

    /// The cells that a note has beside a full bar. Bars without a mean need less detail.
    pub(super) fn note_cells(&self, width: u16) -> u16 {
        match self.space(width) {
            ..NOTES_WIDTH_MIN => 0,
            space if self.rows.iter().all(|row| row.mean.is_none()) => space / 3 * 2,
            space => space / 2,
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
            text::put(buffer, area, (x, 0), &label, theme.styles.text.heading);
        }
    }

    pub(super) fn draw(&self, theme: &Theme, area: Rect, buffer: &mut Buffer) {
        let cells: Vec<_> = self.rows.iter().map(|row| row.cells.clone()).collect();
        Table::new(theme, &self.columns, &cells).render(area, buffer);
        if !self.has_bars(area.width) {
            return;
        }
        let note_cells = self.note_cells(area.width);
        let area = right_of(area, area.width - self.space(area.width));
        let reserved = self.reserved.min(note_cells);
        let bar_cells = area.width - reserved - u16::from(reserved > 0);
        // The cast turns the NaN of an empty table into 0.
        let cell_of =
            |value: f64| ((value / self.top * f64::from(bar_cells)).round() as u16).min(bar_cells);
        let mean_cell = |row: &BarRow| {
            let mean = row.mean.filter(|mean| *mean > 0.0)?;
            Some(cell_of(mean).min(bar_cells - 1))
        };
        self.draw_heading(theme, self.rows.first().and_then(mean_cell), area, buffer);
        let segments = self.rows.iter().flat_map(|row| &row.segments);
        let rest = segments.last().map_or(Fill::Whole, |_| Fill::Rest);
        for (line, row) in below(area, 1).rows().zip(&self.rows) {
            let length = cell_of(row.value).max(u16::from(row.value > 0.0));
            text::put_line(buffer, line, 0, &row.bar(theme, length, rest));
            let mean = mean_cell(row);
            if let Some(x) = mean {
                text::put(
                    buffer,
                    line,
                    (x, 0),
                    mean_glyph(theme),
                    theme.styles.text.strong,
                );
            }
            if let Some(note) = row.note.as_ref().filter(|_| note_cells > 0) {
                // A long note begins as far left as its bar allows.
                let free = length.max(mean.map_or(0, |x| x + 1)) + 1;
                let shown = note.fitting(note_cells);
                let x = area
                    .width
                    .saturating_sub(text::width(shown))
                    .clamp(free, bar_cells + 1);
                let shown = Line::from(Span::styled(shown, note.style(theme)));
                text::put_line_cut(buffer, right_of(line, x), 0, &shown, theme.glyphs.ellipsis);
            }
        }
    }
}

impl BarRow {
    fn bar(&self, theme: &Theme, length: u16, rest: Fill) -> Line<'static> {
        let mut line = Line::default();
        let mut sum = 0.0;
        let mut start = 0;
        for &(fill, share) in self.segments.iter().chain([&(rest, 1.0)]) {
            sum += share;
            let end = (f64::min(sum, 1.0) * f64::from(length)).round() as usize;
            let style = match fill {
                Fill::Whole if self.is_hot => theme.styles.tone.warn,
                _ => fill.style(theme),
            };
            line.push_span(Span::styled(fill.glyph(theme).repeat(end - start), style));
            start = end;
        }
        line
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

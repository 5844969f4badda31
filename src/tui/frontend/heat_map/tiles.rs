//! Draws one layer (metric) of the sweep heat map: axis labels, coloured tiles and a legend.

use std::ops::Range;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};
use ratatui::text::{Line, Span};

use super::{Axis, Heat, Layer, Layout, Tile};
use crate::tui::style::text;
use crate::tui::style::theme::{Charset, Theme};

/// The widths of a tile with its gap. The narrowest holds `[invalid]`.
const TILE_WIDTH_MIN: u16 = 10;
const TILE_WIDTH_MAX: u16 = 20;
/// The height of a tile with its gap.
const TILE_HEIGHT_MAX: u16 = 4;
const LABEL_WIDTH_MAX: u16 = 24;
const LEVELS: usize = 4;
/// The lines of the pane that hold no tiles: two of headings, and the legend.
pub(super) const EXTRA_LINES: u16 = 3;

/// A layer's pane.
pub(super) struct Map<'a> {
    pub(super) layout: &'a Layout,
    pub(super) layer: &'a Layer,
    pub(super) theme: &'a Theme,
    pub(super) tile: &'a dyn Fn(usize) -> Tile,
    pub(super) selected: Option<usize>,
    /// The width of the longest text of a tile, as far as it is known.
    pub(super) text_width: u16,
}

/// The visible part of the grid, and the size of its tiles with their gaps.
struct Window {
    rows: Range<usize>,
    columns: Range<usize>,
    label_width: u16,
    size: (u16, u16),
}

fn widest(labels: &[String]) -> u16 {
    text::widest(labels.iter().map(String::as_str))
}

fn axis_width(axis: &Axis) -> u16 {
    widest(&axis.labels)
        .max(text::width(&axis.name))
        .min(LABEL_WIDTH_MAX)
        + 2
}

/// Returns `available` indexes that include `selected`, moving `first` as little as possible.
fn visible(first: &mut usize, selected: usize, available: usize, all: usize) -> Range<usize> {
    let available = available.clamp(1, all);
    *first = (*first)
        .clamp((selected + 1).saturating_sub(available), selected)
        .min(all - available);
    *first..*first + available
}

impl Map<'_> {
    fn tile_width(&self) -> u16 {
        let labels = self
            .layout
            .across
            .as_ref()
            .map_or(0, |it| widest(&it.labels));
        let wanted = labels
            .saturating_add(2)
            .max(self.text_width.saturating_add(3));
        wanted.clamp(TILE_WIDTH_MIN, TILE_WIDTH_MAX)
    }

    /// The width at which every column is visible.
    pub(super) fn full_width(&self) -> u16 {
        let labels: u16 = self.layout.down.iter().map(axis_width).sum();
        labels + self.tile_width() * self.layout.columns() as u16
    }

    fn window(&self, area: Rect, scroll: &mut (usize, usize)) -> Window {
        let rows = self.layout.rows();
        let columns = self.layout.columns();
        let labels: u16 = self.layout.down.iter().map(axis_width).sum();
        let label_width = labels.min(area.width.saturating_sub(self.tile_width()));
        let available = (
            area.width - label_width,
            area.height.saturating_sub(EXTRA_LINES),
        );
        let share = |available: u16, count: usize| (usize::from(available) / count) as u16;
        let width = share(available.0, columns).clamp(self.tile_width(), TILE_WIDTH_MAX);
        let height = share(available.1, rows).clamp(1, TILE_HEIGHT_MAX);
        // Text cannot be centred in two lines.
        let height = if height == 3 { 2 } else { height };
        let selected = self.selected.unwrap_or(0);
        Window {
            rows: visible(
                &mut scroll.0,
                selected / columns,
                (available.1 / height).into(),
                rows,
            ),
            columns: visible(
                &mut scroll.1,
                selected % columns,
                (available.0 / width).into(),
                columns,
            ),
            label_width,
            size: (width, height),
        }
    }

    /// Draws into the inside of a pane, and scrolls the selected cell into view.
    pub(super) fn draw(&self, buffer: &mut Buffer, area: Rect, scroll: &mut (usize, usize)) {
        let window = self.window(area, scroll);
        let (width, height) = window.size;
        self.draw_headings(buffer, area, &window);
        for (line, row) in (0..).zip(window.rows.clone()) {
            let tile_height = (height - 1).max(1);
            let y = area.y + 2 + line * height;
            let labels = Rect::new(area.x, y + tile_height / 2, window.label_width, 1);
            self.draw_row_labels(buffer, labels.intersection(area), row, line == 0);
            for (nth, column) in (0..).zip(window.columns.clone()) {
                let x = area.x + window.label_width + nth * width;
                let tile_area = Rect::new(x, y, width - 1, tile_height).intersection(area);
                self.draw_tile(buffer, tile_area, row * self.layout.columns() + column);
            }
        }
        let last = area.height.saturating_sub(1);
        text::put_line(buffer, area, last, &self.legend());
        let rows = self.layout.rows();
        let columns = self.layout.columns();
        let more = [
            (window.rows.start > 0, "↑"),
            (window.rows.end < rows, "↓"),
            (window.columns.start > 0, "←"),
            (window.columns.end < columns, "→"),
        ];
        let arrows: String = more.iter().filter(|it| it.0).map(|it| it.1).collect();
        if !arrows.is_empty() {
            let accent = self.theme.styles.text.accent;
            text::put_right(buffer, area, 0, &format!(" more {arrows}"), accent);
        }
    }

    fn label_style(&self, is_selected: bool) -> Style {
        let styles = self.theme.styles.text;
        if is_selected {
            styles.selected
        } else {
            styles.plain
        }
    }

    fn draw_headings(&self, buffer: &mut Buffer, area: Rect, window: &Window) {
        let heading = self.theme.styles.text.heading;
        let ellipsis = self.theme.glyphs.ellipsis;
        let labels = Rect {
            width: window.label_width,
            ..area
        };
        let mut x = 0;
        for axis in &self.layout.down {
            let name = fit_end(&axis.name, axis_width(axis) - 2, ellipsis);
            text::put(buffer, labels, (x, 1), &name, heading);
            x += axis_width(axis);
        }
        let Some(across) = &self.layout.across else {
            return;
        };
        text::put(buffer, area, (window.label_width, 0), &across.name, heading);
        let width = window.size.0;
        for (nth, column) in (0..).zip(window.columns.clone()) {
            let label = text::fit(&across.labels[column], width - 1, ellipsis);
            let x = window.label_width + nth * width + (width - 1 - text::width(&label)) / 2;
            let is_selected = self
                .selected
                .is_some_and(|it| it % across.labels.len() == column);
            text::put(buffer, area, (x, 1), &label, self.label_style(is_selected));
        }
    }

    /// An outer axis is labelled only where its value changes.
    fn draw_row_labels(&self, buffer: &mut Buffer, area: Rect, row: usize, is_first: bool) {
        let is_selected = self
            .selected
            .is_some_and(|it| it / self.layout.columns() == row);
        let mut x = 0;
        let mut rows_per_value = self.layout.rows();
        for axis in &self.layout.down {
            rows_per_value /= axis.labels.len();
            if is_first || is_selected || row.is_multiple_of(rows_per_value) {
                let label = &axis.labels[row / rows_per_value % axis.labels.len()];
                let label = text::fit(label, axis_width(axis) - 2, self.theme.glyphs.ellipsis);
                text::put(buffer, area, (x, 0), &label, self.label_style(is_selected));
            }
            x += axis_width(axis);
        }
    }

    fn draw_tile(&self, buffer: &mut Buffer, area: Rect, cell: usize) {
        if area.width < 3 || area.height == 0 {
            return;
        }
        let tile = (self.tile)(cell);
        let (style, fill, glyph) = appearance(tile.heat, self.theme);
        for y in 0..area.height {
            text::put(buffer, area, (0, y), &fill.repeat(area.width.into()), style);
        }
        let label = format!("{glyph} {}", tile.text);
        let label = text::fit(label.trim(), area.width - 2, self.theme.glyphs.ellipsis);
        let x = (area.width - text::width(&label)) / 2;
        let y = area.height / 2;
        let padded = if x > 1 {
            (x - 1, format!(" {label} "))
        } else {
            (x, label.into_owned())
        };
        text::put(buffer, area, (padded.0, y), &padded.1, style);
        if self.selected == Some(cell) {
            let marker = Style::reset().patch(self.theme.styles.text.strong);
            for y in 0..area.height {
                text::put(buffer, area, (0, y), "[", marker);
                text::put(buffer, area, (area.width - 1, y), "]", marker);
            }
        }
    }

    fn legend(&self) -> Line<'static> {
        let dim = self.theme.styles.text.dim;
        let swatch = |heat| {
            let (style, fill, glyph) = appearance(heat, self.theme);
            let middle = if glyph.is_empty() { fill } else { glyph };
            Span::styled(format!("{fill}{middle}{fill}"), style)
        };
        let Some([low, high]) = &self.layer.scale else {
            let heats = [
                (Heat::Good, "all seeds"),
                (Heat::Mixed, "some"),
                (Heat::Bad, "none"),
            ];
            let entry = |(heat, name)| [swatch(heat), Span::styled(format!(" {name}   "), dim)];
            return heats.into_iter().flat_map(entry).collect();
        };
        let levels = (0..LEVELS).map(|it| swatch(Heat::Level(it as f64 / LEVELS as f64)));
        let mut line = Line::from(Span::styled(format!("{low} "), dim));
        line.extend(levels.chain([Span::styled(format!(" {high}"), dim)]));
        line
    }
}

/// Truncates from the left, because the end of a setting's path is the informative part.
fn fit_end(name: &str, cells: u16, ellipsis: &str) -> String {
    let mut ends = name.char_indices().map(|(at, _)| &name[at..]);
    match ends.find(|it| text::width(it) < cells) {
        Some(end) if text::width(name) > cells => format!("{ellipsis}{end}"),
        _ => name.to_owned(),
    }
}

/// A tile's style, fill and glyph. Without colours, the fill tells tiles apart.
fn appearance(heat: Heat, theme: &Theme) -> (Style, &'static str, &'static str) {
    let styles = theme.styles;
    let glyphs = theme.glyphs;
    let shades = match theme.charset {
        Charset::Unicode => ["·", "░", "▒", "▓"],
        Charset::Ascii => [".", ":", "=", "#"],
    };
    let (style, shade, glyph) = match heat {
        Heat::Pending => return (styles.text.dim, " ", glyphs.pending),
        Heat::Invalid => return (styles.text.dim, " ", ""),
        Heat::Good => (styles.tone.good, 0, glyphs.held),
        Heat::Mixed => (styles.tone.warn, 1, glyphs.alert),
        Heat::Bad => (styles.tone.bad, 3, glyphs.failed),
        Heat::Level(share) => {
            let level = ((share * LEVELS as f64) as usize).min(LEVELS - 1);
            let ramp = [
                styles.buffer.ready,
                styles.text.accent,
                styles.tone.warn,
                styles.tone.bad,
            ];
            (ramp[level], level, "")
        }
    };
    match style.fg {
        Some(_) => (style.add_modifier(Modifier::REVERSED), " ", glyph),
        None => (styles.text.plain, shades[shade], glyph),
    }
}

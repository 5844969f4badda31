//! Labelled curves of the chart widget, with strokes that can be told apart without colour.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::{Chart, Sample, stack};
use crate::tui::style::text;
use crate::tui::style::theme::{Marker, Theme};
use crate::tui::widget::raster::{self, DOTS_X, DOTS_Y, Raster};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stroke {
    Thin,
    Thick,
    /// Every other dot of a thin line.
    Dashed,
}

impl Stroke {
    /// The stroke's legend symbol, two cells wide.
    pub(crate) fn key(self, theme: &Theme) -> String {
        let bits = if self == Self::Thin { 0x24 } else { 0x36 };
        self.glyph(theme.marker, bits).to_string().repeat(2)
    }

    fn glyph(self, marker: Marker, bits: u8) -> char {
        match (self, marker) {
            (Self::Thin, Marker::Ascii) => '.',
            (Self::Thick, Marker::Ascii) => '*',
            (Self::Dashed, Marker::Ascii) => '~',
            (Self::Dashed, Marker::Block | Marker::Dot) => '╌',
            (Self::Thin, Marker::Block | Marker::Dot) => '·',
            (_, Marker::Braille) => raster::braille(bits),
            (_, Marker::Block) => raster::block(bits),
            (_, Marker::Dot) => '•',
        }
    }
}

/// A line through the means of its samples.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Curve<'a> {
    pub(crate) name: &'a str,
    pub(crate) samples: &'a [Option<Sample>],
    pub(crate) stroke: Stroke,
    pub(crate) style: Style,
}

impl Chart<'_> {
    /// Later curves give a shared cell its style; in braille it keeps the dots of all.
    pub(super) fn draw_curves(&self, curves: &[Curve<'_>], plot: Rect, buffer: &mut Buffer) {
        if curves.is_empty() {
            return;
        }
        let mut all = Raster::new(plot.width, plot.height);
        for curve in curves {
            let dots = self.trace(curve, plot);
            for at in plot.positions() {
                let x = usize::from(at.x - plot.x);
                let y = usize::from(at.y - plot.y);
                if dots.bits(x, y) != 0 {
                    let bits = all.add_bits(x, y, dots.bits(x, y));
                    let glyph = curve.stroke.glyph(self.theme.marker, bits);
                    let style = match curve.stroke {
                        Stroke::Dashed => stack::line_style(&buffer[at], curve.style),
                        Stroke::Thin | Stroke::Thick => Some(curve.style),
                    };
                    if let Some(style) = style {
                        buffer[at].reset();
                        buffer[at].set_char(glyph).set_style(style);
                    }
                }
            }
        }
    }

    fn trace(&self, curve: &Curve<'_>, plot: Rect) -> Raster {
        let mut dots = Raster::new(plot.width, plot.height);
        let is_doubled = curve.stroke == Stroke::Thick && self.theme.marker == Marker::Braille;
        let mut previous = None;
        for (column, sample) in curve.samples.iter().enumerate() {
            let current = sample.map(|sample| self.row(sample.mean, dots.rows()));
            if curve.stroke == Stroke::Dashed && column % DOTS_X == 1 {
                continue;
            }
            if let Some(row) = current {
                let from = previous.unwrap_or(row);
                dots.set_run(column, row.min(from), row.max(from));
                if is_doubled {
                    dots.set(column, row.checked_sub(1).unwrap_or(1));
                }
            }
            previous = current;
        }
        dots
    }

    /// The cell of each sample, the earliest first.
    fn points(&self, curve: &Curve<'_>, plot: Rect) -> Vec<(u16, u16)> {
        let rows = usize::from(plot.height) * DOTS_Y;
        let point = |(column, sample): (usize, &Option<Sample>)| {
            let y = (rows - 1 - self.row(sample.as_ref()?.mean, rows)) / DOTS_Y;
            Some(((column / DOTS_X) as u16, y as u16))
        };
        curve.samples.iter().enumerate().filter_map(point).collect()
    }

    /// Writes the name at the first free position along the curve that touches no other curve. New
    /// samples do not move it.
    pub(super) fn label_curve(
        &self,
        curve: &Curve<'_>,
        all: &[&Curve<'_>],
        plot: Rect,
        buffer: &mut Buffer,
    ) {
        let glyphs = self.theme.glyphs;
        let width = text::width(curve.name);
        let points = self.points(curve, plot);
        let others = all.iter().filter(|it| it.name != curve.name);
        let others: Vec<_> = others.flat_map(|it| self.points(it, plot)).collect();
        let is_apart = |&(x, y): &(u16, u16)| {
            let near = x.saturating_sub(2)..x + width + 2;
            others
                .iter()
                .all(|it| !near.contains(&it.0) || 1 < it.1.abs_diff(y))
        };
        let settled = &points[..points.len().saturating_sub(usize::from(width) * DOTS_X)];
        let along = settled.iter().step_by(DOTS_X).flat_map(|&(x, y)| {
            [y.saturating_sub(1), y + 1].map(|y| (x.saturating_sub(width / 2), y))
        });
        let is_free = |&(x, y): &(u16, u16)| {
            let background = [" ", glyphs.threshold, glyphs.fault_line];
            let mut padded = x.saturating_sub(1)..(x + width + 1).min(plot.width);
            x + width <= plot.width
                && y < plot.height
                && padded.all(|x| background.contains(&buffer[(plot.x + x, plot.y + y)].symbol()))
        };
        if let Some((x, y)) = along.filter(is_free).find(is_apart) {
            for x in x.saturating_sub(1)..(x + width + 1).min(plot.width) {
                buffer[(plot.x + x, plot.y + y)].reset();
            }
            text::put(buffer, plot, (x, y), curve.name, curve.style);
        }
    }
}

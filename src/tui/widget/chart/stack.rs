//! Stacked areas of the chart widget, drawn in the glyphs of the bar whose history they show. In
//! colour they are solid, like the eighth blocks at their edges: a second tone would look like
//! another band.
//!
//! Edges are rounded to an eighth of a row. Where a cell cannot show an edge between two bands, it
//! goes to the thicker one, so a thin band never looks larger than it is.

use ratatui::buffer::{Buffer, Cell};
use ratatui::layout::Rect;
use ratatui::style::{Color, Style};

use super::{Chart, Sample};
use crate::tui::widget::bar::Part;
use crate::tui::widget::raster::DOTS_X;

const EIGHTHS: [&str; 8] = [" ", "▁", "▂", "▃", "▄", "▅", "▆", "▇"];

/// One layer of a stack.
#[derive(Clone, Debug)]
pub(crate) struct Band {
    /// The mean of each cell.
    pub(super) values: Vec<Option<f64>>,
    glyph: &'static str,
    style: Style,
}

impl Band {
    pub(crate) fn new(samples: &[Option<Sample>], part: Part) -> Self {
        let mean = |cell: &[Option<Sample>]| {
            cell.iter()
                .flatten()
                .map(|it| it.mean)
                .reduce(f64::midpoint)
        };
        Self {
            values: samples.chunks(DOTS_X).map(mean).collect(),
            glyph: part.glyph,
            style: part.style,
        }
    }

    fn solid(&self) -> Style {
        let color = self.style.fg.filter(|_| !self.glyph.is_ascii());
        color.map_or(self.style, |color| self.style.bg(color))
    }

    fn value(&self, x: u16) -> f64 {
        self.values
            .get(usize::from(x))
            .copied()
            .flatten()
            .unwrap_or(0.0)
    }
}

/// Replaces the samples of each cell by one value per band, so that the stack is at least as high
/// as the largest sample of any band. Means would flatten a spike that is shorter than a cell.
pub(crate) fn keep_peaks(bands: &mut [Vec<Option<Sample>>]) {
    let columns = bands.iter().map(Vec::len).min().unwrap_or(0);
    for start in (0..columns).step_by(DOTS_X) {
        let cell = start..columns.min(start + DOTS_X);
        let mut sum = 0.0;
        let mut highest = (0.0, 0);
        for (index, band) in bands.iter_mut().enumerate() {
            let samples = band[cell.clone()].iter().flatten();
            let max = samples.clone().map(|it| it.max).fold(0.0, f64::max);
            let mean = samples.map(|it| it.mean).reduce(f64::midpoint);
            band[cell.clone()].fill(mean.map(Sample::of));
            sum += mean.unwrap_or(0.0);
            if highest.0 < max {
                highest = (max, index);
            }
        }
        let (max, index) = highest;
        for sample in bands[index][cell].iter_mut().flatten() {
            *sample = sample.plus(Sample::of((max - sum).max(0.0)));
        }
    }
}

/// A band in one column, with its lower and upper edge in eighths of a row.
type Extent<'a> = (&'a Band, usize, usize);

impl Chart<'_> {
    pub(super) fn draw_stack(&self, bands: &[Band], plot: Rect, buffer: &mut Buffer) {
        let eighths_per_unit = 8.0 * f64::from(plot.height) / self.top;
        let mut column: Vec<Extent<'_>> = Vec::new();
        for x in 0..plot.width {
            let mut sum = 0.0;
            let mut end = 0;
            column.clear();
            for band in bands {
                sum += band.value(x).max(0.0) * eighths_per_unit;
                let start = std::mem::replace(&mut end, sum.round() as usize);
                column.extend((start < end).then_some((band, start, end)));
            }
            for (y, bottom) in (plot.y..plot.bottom()).rev().zip((0..end).step_by(8)) {
                paint(&mut buffer[(plot.x + x, y)], &column, bottom, end);
            }
        }
    }
}

/// The style of a line through this cell that leaves the stack whole: it is cut out of a solid
/// cell, and `None` at the top edge.
pub(super) fn line_style(cell: &Cell, style: Style) -> Option<Style> {
    match cell.bg {
        Color::Reset if EIGHTHS[1..].contains(&cell.symbol()) => None,
        Color::Reset => Some(style),
        color => Some(Style::new().fg(color).reversed()),
    }
}

/// Paints the cell that starts at the eighth `bottom`, of a column that ends at `end`.
fn paint(cell: &mut Cell, column: &[Extent<'_>], bottom: usize, end: usize) {
    let inside = || {
        column
            .iter()
            .filter(|it| it.1 < bottom + 8 && bottom < it.2)
    };
    let (Some(lowest), Some(thickest)) = (inside().next(), inside().max_by_key(|it| it.2 - it.1))
    else {
        return;
    };
    cell.reset();
    // The edge below or above the thickest band.
    let (lower, edge, upper) = match inside().next_back() {
        Some(highest) if lowest.1 == thickest.1 => (thickest.0, thickest.2, highest.0),
        _ => (lowest.0, thickest.1, thickest.0),
    };
    let has_edge = edge < bottom + 8 && !lower.glyph.is_ascii();
    match upper.style.fg {
        _ if end < bottom + 8 => cell
            .set_symbol(EIGHTHS[end - bottom])
            .set_style(thickest.0.style),
        Some(color) if has_edge => cell
            .set_symbol(EIGHTHS[edge - bottom])
            .set_style(lower.style.bg(color)),
        _ => cell
            .set_symbol(thickest.0.glyph)
            .set_style(thickest.0.solid()),
    };
}

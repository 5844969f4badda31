//! Stacked areas, in the glyphs of the bar whose history they show.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::{Chart, Sample};
use crate::tui::widget::bar::Part;
use crate::tui::widget::raster::DOTS_X;

/// A band at least this many rows thick is rounded up to one row, as parts of the bar are.
const VISIBLE_ROWS: f64 = 0.1;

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

    fn value(&self, x: u16) -> f64 {
        self.values
            .get(usize::from(x))
            .copied()
            .flatten()
            .unwrap_or(0.0)
    }
}

impl Chart<'_> {
    pub(super) fn draw_stack(&self, bands: &[Band], plot: Rect, buffer: &mut Buffer) {
        let rows_per_unit = f64::from(plot.height) / self.top;
        for x in 0..plot.width {
            let heights: Vec<f64> = bands.iter().map(|it| it.value(x) * rows_per_unit).collect();
            let is_sliver = heights.iter().sum::<f64>() < 0.5;
            let cells = bands
                .iter()
                .zip(apportion(&heights))
                .flat_map(|(band, rows)| std::iter::repeat_n(band, rows.into()));
            for (y, band) in (plot.y..plot.bottom()).rev().zip(cells) {
                let glyph = if is_sliver {
                    self.theme.glyphs.levels[0]
                } else {
                    band.glyph
                };
                let cell = &mut buffer[(plot.x + x, y)];
                cell.reset();
                cell.set_symbol(glyph).set_style(band.style);
            }
        }
    }
}

/// Whole rows for each height. They add up to the rounded total, or to 1 if that is small.
fn apportion(heights: &[f64]) -> Vec<u16> {
    let total: f64 = heights.iter().sum();
    let mut rows = vec![0; heights.len()];
    for given in 0..(total.round() as u16).max((total > 0.0).into()) {
        // Thin bands get their row once more than half of the column is given out.
        let is_due = |band: usize| {
            f64::from(given) > total / 2.0 && rows[band] == 0 && heights[band] >= VISIBLE_ROWS
        };
        let missing = |band: usize| heights[band] - f64::from(rows[band]);
        let next = (0..rows.len()).max_by(|&a, &b| {
            is_due(a)
                .cmp(&is_due(b))
                .then(missing(a).total_cmp(&missing(b)))
        });
        if let Some(band) = next {
            rows[band] += 1;
        }
    }
    rows
}

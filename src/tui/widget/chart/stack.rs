//! Stacked areas, in the glyphs of the bar whose history they show.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::{Chart, Sample};
use crate::tui::widget::bar::Part;
use crate::tui::widget::raster::DOTS_X;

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
    /// Each cell shows the band that covers most of it.
    pub(super) fn draw_stack(&self, bands: &[Band], plot: Rect, buffer: &mut Buffer) {
        let rows_per_unit = f64::from(plot.height) / self.top;
        for x in 0..plot.width {
            for row in 0..plot.height {
                let (mut edge, mut most, mut winner) = (-f64::from(row), 0.0, None);
                for band in bands {
                    let bottom = edge.max(0.0);
                    edge += band.value(x) * rows_per_unit;
                    let covered = edge.min(1.0) - bottom;
                    if covered > most {
                        (most, winner) = (covered, Some(band));
                    }
                }
                // A small total still shows, as a sliver.
                let Some(band) = winner.filter(|_| row == 0 || edge >= 0.5) else {
                    break;
                };
                let glyph = if edge < 0.5 {
                    self.theme.glyphs.levels[0]
                } else {
                    band.glyph
                };
                let cell = &mut buffer[(plot.x + x, plot.bottom() - 1 - row)];
                cell.reset();
                cell.set_symbol(glyph).set_style(band.style);
            }
        }
    }
}

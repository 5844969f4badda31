//! The terminal UI's sparkline widget: a metric's history as a row of small bars.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::widgets::Widget;

use crate::tui::style::theme::Theme;

/// A sparkline. Its bars are lower than a full cell, so that stacked sparklines stay distinct.
#[derive(Debug)]
pub(crate) struct Sparkline<'a> {
    /// The colours and glyphs to draw with.
    pub theme: &'a Theme,
    /// One value a cell; `None` where there is none.
    pub values: &'a [Option<f64>],
    /// The value of the highest bar, above 0.
    pub(crate) top: f64,
}

impl Widget for &Sparkline<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        let levels = self.theme.glyphs.levels;
        for (at, value) in area.intersection(buffer.area).positions().zip(self.values) {
            let level = (value.unwrap_or(0.0) / self.top * levels.len() as f64).ceil() as usize;
            if let Some(glyph) = levels[..level.min(levels.len())].last() {
                buffer[at]
                    .set_symbol(glyph)
                    .set_style(self.theme.styles.buffer.ready);
            }
        }
    }
}

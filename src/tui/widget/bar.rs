//! Horizontal bar widgets of the terminal UI: a stacked bar, and a gauge with half-cell resolution.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::widgets::Widget;

use crate::tui::style::theme::Theme;

/// One part of a stacked bar.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Part {
    /// The part's size, in the unit of the bar's `total`.
    pub value: u64,
    /// The glyph that tells it apart.
    pub(crate) glyph: &'static str,
    /// Its style.
    pub style: Style,
}

/// A bar divided into parts in proportion to `total`.
#[derive(Debug)]
pub(crate) struct StackedBar<'a> {
    /// The parts from left to right.
    pub parts: &'a [Part],
    /// The value that the full width represents.
    pub(crate) total: u64,
    /// The glyph and style of the width that no part covers.
    pub rest: Part,
}

impl Widget for &StackedBar<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        let area = area.intersection(buffer.area);
        if area.is_empty() {
            return;
        }
        let mut x = area.x;
        for (part, cells) in self
            .parts
            .iter()
            .zip(shares(self.parts, self.total, area.width))
        {
            for _ in 0..cells {
                paint(buffer, (x, area.y), part);
                x += 1;
            }
        }
        for x in x..area.right() {
            paint(buffer, (x, area.y), &self.rest);
        }
    }
}

fn paint(buffer: &mut Buffer, at: (u16, u16), part: &Part) {
    buffer[at].set_symbol(part.glyph).set_style(part.style);
}

/// The cells of each part. Cumulative ends are rounded, so a tiny part may get none.
fn shares(parts: &[Part], total: u64, width: u16) -> Vec<u16> {
    let cell_at = |sum: u64| {
        let cells = (u128::from(sum) * u128::from(width) + u128::from(total) / 2)
            / u128::from(total.max(1));
        cells.min(u128::from(width)) as u16
    };
    let mut sum = 0_u64;
    let mut end = 0;
    parts
        .iter()
        .map(|part| {
            sum = sum.saturating_add(part.value);
            let start = std::mem::replace(&mut end, cell_at(sum));
            end - start
        })
        .collect()
}

/// A thin bar that fills by halves of a cell.
#[derive(Debug)]
pub(crate) struct Gauge<'a> {
    /// The colours and glyphs to draw with.
    pub theme: &'a Theme,
    /// How full, from 0 to 1.
    pub share: f64,
    /// Style of the filled part.
    pub style: Style,
}

impl Widget for &Gauge<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        let area = area.intersection(buffer.area);
        if area.is_empty() {
            return;
        }
        let halves = (self.share.clamp(0.0, 1.0) * f64::from(area.width) * 2.0).round() as u16;
        for x in 0..halves.div_ceil(2).min(area.width) {
            let glyph = if halves - x * 2 == 1 {
                self.theme.glyphs.bar_half
            } else {
                self.theme.glyphs.bar
            };
            buffer[(area.x + x, area.y)]
                .set_symbol(glyph)
                .set_style(self.style);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parts(values: &[u64]) -> Vec<Part> {
        values
            .iter()
            .map(|&value| Part {
                value,
                glyph: "#",
                style: Style::new(),
            })
            .collect()
    }

    #[test]
    fn bar_segments_are_proportional_to_their_values() {
        assert_eq!(shares(&parts(&[50, 25, 25]), 100, 40), [20, 10, 10]);
    }

    #[test]
    fn a_tiny_part_is_not_enlarged() {
        assert_eq!(shares(&parts(&[1, 0, 999]), 1000, 10), [0, 0, 10]);
        assert_eq!(shares(&parts(&[990, 1, 9]), 1000, 10), [10, 0, 0]);
    }

    #[test]
    fn parts_never_overrun_the_bar() {
        for width in 0..20 {
            let cells: u16 = shares(&parts(&[7, 1, 1, 3]), 5, width).iter().sum();
            assert!(cells <= width);
        }
        assert_eq!(shares(&parts(&[u64::MAX, u64::MAX]), 0, 9), [9, 0]);
    }
}

//! A horizontal bar that is divided into parts.

use ratatui::style::Style;
use ratatui::text::{Line, Span};

/// One part of a stacked bar.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Part {
    /// The part's size, in the unit of the bar's `total`.
    pub(crate) value: u64,
    /// The glyph that tells it apart.
    pub(crate) glyph: &'static str,
    pub(crate) style: Style,
}

/// A bar of `width` cells, which `total` would fill. What no part covers looks like `rest`.
pub(crate) fn stacked(parts: &[Part], total: u64, rest: Part, width: u16) -> Line<'static> {
    let mut cells = shares(parts, total, width);
    cells.push(width - cells.iter().sum::<u16>());
    let span = |(it, cells): (&Part, u16)| Span::styled(it.glyph.repeat(cells.into()), it.style);
    parts.iter().chain([&rest]).zip(cells).map(span).collect()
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

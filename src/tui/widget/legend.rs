//! Legends for the terminal UI's bars and charts: each glyph with its name and, optionally, its
//! value.

use std::fmt::Display;

use ratatui::style::Style;
use ratatui::text::{Line, Span};

use crate::tui::style::theme::Theme;
use crate::tui::widget::bar::Part;

/// The fixed width of a value, so that the legend does not shift as values change.
const VALUE_CELLS: usize = 8;
/// The maximum number of lines. A value that does not fit is also in the pane's title.
const LINES_MAX: usize = 2;

/// The named parts of a bar in lines of `width` cells, each with its value; empty parts are dim.
pub(crate) fn legend(
    theme: &Theme,
    width: u16,
    parts: impl IntoIterator<Item = (&'static str, Part)>,
    format_value: fn(u64) -> String,
) -> Vec<Line<'static>> {
    let dim = theme.styles.text.dim;
    let gap = if width >= 50 { "   " } else { " " };
    let mut lines = vec![Line::default()];
    for (name, part) in parts {
        let (glyph, value) = if part.value == 0 {
            (dim, dim)
        } else {
            (part.style, theme.styles.text.plain)
        };
        let item = [
            Span::styled(format!("{} ", part.glyph), glyph),
            Span::styled(name, dim),
            Span::styled(
                format!(" {:>VALUE_CELLS$}", format_value(part.value)),
                value,
            ),
        ];
        let cells: usize = item.iter().map(Span::width).sum();
        let used = lines.last().map_or(0, Line::width);
        if used > 0 && used + gap.len() + cells > usize::from(width) {
            if lines.len() == LINES_MAX {
                break;
            }
            lines.push(Line::default());
        }
        if let Some(line) = lines.last_mut() {
            if line.width() > 0 {
                line.push_span(gap);
            }
            line.extend(item);
        }
    }
    lines
}

/// Glyphs with their names and styles, wrapped to lines of `width` cells.
pub(crate) fn keys(
    theme: &Theme,
    width: u16,
    keys: impl IntoIterator<Item = (&'static str, impl Display, Style)>,
) -> Vec<Line<'static>> {
    let gap = if width >= 64 { "  " } else { " " };
    let mut lines: Vec<Line<'_>> = Vec::new();
    for (glyph, name, style) in keys {
        let name = Span::styled(format!(" {name}"), theme.styles.text.dim);
        let key = Line::from(vec![Span::styled(glyph, style), name]);
        match lines.last_mut() {
            Some(line) if line.width() + gap.len() + key.width() <= width.into() => {
                line.push_span(gap);
                line.extend(key);
            }
            _ => lines.push(key),
        }
    }
    lines
}

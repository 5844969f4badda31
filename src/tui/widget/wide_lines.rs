//! Draws horizontally scrollable lines inside a pane's border, for the dashboard's console and
//! sheets.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Line;
use ratatui::widgets::{Clear, Paragraph, Widget};

use crate::tui::style::text::cut;
use crate::tui::style::theme::Theme;
use crate::tui::widget::frame::inside;

/// Draws lines inside a frame from column `left` on, with `<` and `>` on the border where they
/// continue.
pub(in crate::tui) fn draw(
    buffer: &mut Buffer,
    theme: &Theme,
    outline: Rect,
    lines: &[Line<'_>],
    left: u16,
) {
    for (row, line) in inside(outline).rows().zip(lines) {
        let right = left.saturating_add(row.width);
        let paragraph = Paragraph::new(line.clone()).scroll((0, left));
        paragraph.render(row, buffer);
        let text = line.to_string();
        for number in [left, right]
            .map(|it| cut::number_at(&text, it))
            .into_iter()
            .flatten()
        {
            let from = number.start.max(left);
            let to = number.end.min(right);
            Clear.render(
                Rect::new(row.x + (from - left), row.y, to - from, 1),
                buffer,
            );
        }
        let style = theme.styles.text.accent;
        if left > 0 && line.width() > 0 {
            buffer.set_string(outline.x, row.y, "<", style);
        }
        if line.width() > usize::from(right) {
            buffer.set_string(outline.right() - 1, row.y, ">", style);
        }
    }
}

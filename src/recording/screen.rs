//! Encodes the difference between two dashboard frames as terminal output, for the asciicast files
//! of `kdrill record`.
//!
//! ratatui finds the changed cells. Its `CrosstermBackend` would write them as fast, but the demo
//! of `acks-1-loss` would be 12% larger. It also turns the 16 basic colours into 256-colour codes,
//! and makes the file depend on `NO_COLOR`.

use std::fmt::Write;

use ratatui::buffer::{Buffer, Cell};
use ratatui::layout::Position;

use crate::recording::screenshot::ansi::Look;

/// Hides the cursor and clears the screen.
const CLEAR: &str = "\x1b[0m\x1b[?25l\x1b[2J";

/// The frame and cursor that the terminal currently shows.
#[derive(Debug, Default)]
pub(super) struct Shown {
    frame: Option<Buffer>,
    cursor: Option<Position>,
}

impl Shown {
    /// The output that turns the current frame into `next`; empty if nothing changed.
    pub(super) fn show(&mut self, next: Buffer, cursor: Option<Position>) -> String {
        let mut bytes = String::new();
        let before = self.frame.get_or_insert_with(|| {
            bytes.push_str(CLEAR);
            Buffer::empty(next.area)
        });
        let changed = before.diff(&next);
        if self.cursor.is_some() && (!changed.is_empty() || self.cursor != cursor) {
            bytes.push_str("\x1b[?25l");
            self.cursor = None;
        }
        write_cells(&mut bytes, &changed);
        if let Some(Position { x, y }) = cursor
            && self.cursor != cursor
        {
            let _always = write!(bytes, "\x1b[{};{}H\x1b[?25h", y + 1, x + 1);
            self.cursor = cursor;
        }
        self.frame = Some(next);
        bytes
    }

    /// The last frame and its cursor.
    pub(super) fn frame(&self) -> Option<(&Buffer, Option<Position>)> {
        Some((self.frame.as_ref()?, self.cursor))
    }

    /// Makes the next frame a full redraw, for a player that jumps to it.
    pub(super) fn forget(&mut self) {
        *self = Self::default();
    }
}

fn write_cells(bytes: &mut String, changed: &[(u16, u16, &Cell)]) {
    let mut look = Look::PLAIN;
    let mut next = None;
    for &(x, y, cell) in changed {
        if next != Some((x, y)) {
            let _always = write!(bytes, "\x1b[{};{}H", y + 1, x + 1);
        }
        look.change_to(Look::of(cell), bytes);
        bytes.push_str(cell.symbol());
        next = Some((x + crate::tui::style::text::width(cell.symbol()).max(1), y));
    }
    look.change_to(Look::PLAIN, bytes);
}

#[cfg(test)]
mod tests {
    use super::*;
    use ratatui::layout::Rect;
    use ratatui::style::Style;

    fn frame(text: &str) -> Buffer {
        let mut buffer = Buffer::empty(Rect::new(0, 0, 10, 2));
        buffer.set_string(2, 1, text, Style::new());
        buffer
    }

    #[test]
    fn only_changed_cells_are_written() {
        let mut shown = Shown::default();
        assert_eq!(
            shown.show(frame("one"), None),
            "\x1b[0m\x1b[?25l\x1b[2J\x1b[2;3Hone"
        );
        assert_eq!(shown.show(frame("one"), None), "");
        assert_eq!(shown.show(frame("ore"), None), "\x1b[2;4Hr");
    }

    #[test]
    fn the_whole_frame_is_rewritten_after_forget() {
        let mut shown = Shown::default();
        let first = shown.show(frame("one"), None);
        shown.forget();
        assert_eq!(shown.show(frame("one"), None), first);
    }

    #[test]
    fn the_cursor_is_shown_only_while_a_frame_has_a_cursor_position() {
        let mut shown = Shown::default();
        let _first = shown.show(frame(":"), None);
        let typed = shown.show(frame(":a"), Some(Position::new(4, 1)));
        assert_eq!(typed, "\x1b[2;4Ha\x1b[2;5H\x1b[?25h");
        assert_eq!(shown.show(frame(":a"), Some(Position::new(4, 1))), "");
        assert_eq!(shown.show(frame(":a"), None), "\x1b[?25l");
    }
}

//! Large seven-segment-style digits, three cells wide and three lines high, for the dashboard's
//! presenter clock.

use crate::tui::style::theme::{Charset, Theme};

/// Lines of a large digit.
pub const LINES: u16 = 3;

const UNICODE: [&str; 3] = [
    "█▀█ ▀█  ▀▀█ ▀▀█ █ █ █▀▀ █▀▀ ▀▀█ █▀█ █▀█ ",
    "█ █  █  █▀▀ ▀▀█ ▀▀█ ▀▀█ █▀█   █ █▀█ ▀▀█ ",
    "▀▀▀ ▀▀▀ ▀▀▀ ▀▀▀   ▀ ▀▀▀ ▀▀▀   ▀ ▀▀▀ ▀▀▀ ",
];
const ASCII: [&str; 3] = [
    " _       _   _       _   _   _   _   _  ",
    "| |   |  _|  _| |_| |_  |_    | |_| |_| ",
    "|_|   | |_   _|   |  _| |_|   | |_|  _| ",
];
/// Cells of a digit and the gap behind it.
const CELLS: usize = 4;

/// The three lines of a number. Characters other than digits, `.` and `:` become digit-wide blanks.
pub(crate) fn large(theme: &Theme, number: &str) -> [String; 3] {
    let (font, point) = match theme.charset {
        Charset::Unicode => (UNICODE, "▀ "),
        Charset::Ascii => (ASCII, ". "),
    };
    [0, 1, 2].map(|row| {
        let part = |c: char| match c.to_digit(10) {
            Some(digit) => font[row]
                .chars()
                .skip(digit as usize * CELLS)
                .take(CELLS)
                .collect(),
            None if c == '.' => ["  ", "  ", point][row].to_owned(),
            None if c == ':' => ["  ", point, point][row].to_owned(),
            None => " ".repeat(CELLS),
        };
        number.chars().map(part).collect()
    })
}

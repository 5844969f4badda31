//! Colour detection and standard error.

use std::io::{IsTerminal, Write};

/// How text for a terminal is drawn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Paint {
    /// Letters only.
    Plain,
    /// With ANSI colours.
    Coloured,
}

/// Whether text for `stream` is coloured: where a terminal shows it, and `NO_COLOR` is empty.
pub fn paint_for(stream: &impl IsTerminal) -> Paint {
    let no_color = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
    if stream.is_terminal() && !no_color {
        Paint::Coloured
    } else {
        Paint::Plain
    }
}

/// Prints a line on standard error, and ignores a failure to do so.
pub fn print_error(text: &str) {
    let _written = writeln!(std::io::stderr().lock(), "{}", text.trim_end());
}

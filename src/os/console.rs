//! Console helpers: decides whether a stream gets ANSI colours, and prints to standard error.

use std::io::{IsTerminal, Write};

/// Whether terminal output is coloured.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Paint {
    /// Without escape sequences.
    Plain,
    /// With ANSI colours.
    Coloured,
}

/// Colours `stream` if it is a terminal and `NO_COLOR` is unset or empty.
pub(crate) fn paint_for(stream: &impl IsTerminal) -> Paint {
    let no_color = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
    if stream.is_terminal() && !no_color {
        Paint::Coloured
    } else {
        Paint::Plain
    }
}

/// Prints a line on standard error, and ignores a failure to do so.
pub(crate) fn print_error(text: &str) {
    let _written = writeln!(std::io::stderr().lock(), "{}", text.trim_end());
}

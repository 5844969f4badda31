//! Text styles for the output of `kdrill keys`: ANSI colours on a terminal, plain text otherwise.

use anstyle::{AnsiColor, Style};

use crate::app::keys::show::width;
use crate::scenario::Paint;

/// The semantic style of a piece of text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::app::keys) enum Tone {
    Plain,
    Dim,
    Bold,
    Heading,
    Warn,
    Bar,
}

/// Applies tones, unless colour is off.
#[derive(Clone, Copy, Debug)]
pub(in crate::app::keys) struct Ink(pub(in crate::app::keys) Paint);

impl Ink {
    /// `text` in the style of `tone`.
    pub(in crate::app::keys) fn paint(self, tone: Tone, text: &str) -> String {
        let style = match (self.0, tone) {
            (Paint::Plain, _) | (_, Tone::Plain) => return text.to_owned(),
            (_, Tone::Dim | Tone::Heading) => Style::new().dimmed(),
            (_, Tone::Bold) => Style::new().bold(),
            (_, Tone::Warn) => AnsiColor::Yellow.on_default(),
            (_, Tone::Bar) => AnsiColor::Cyan.on_default(),
        };
        format!("{style}{text}{style:#}")
    }

    /// `text` in the style of `tone`, right-aligned in `columns`.
    pub(super) fn paint_right(self, tone: Tone, text: &str, columns: usize) -> String {
        " ".repeat(columns.saturating_sub(width(text))) + &self.paint(tone, text)
    }
}

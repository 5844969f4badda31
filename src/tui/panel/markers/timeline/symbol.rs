//! The symbols of the dashboard's transaction timeline: the glyph, word and style of each state and
//! event. No glyph is a letter, so neighbouring glyphs never read as a word.

use ratatui::style::{Modifier, Style};

use crate::tui::style::theme::{Charset, Theme};

/// What a cell shows: states, then events, each in ascending order of importance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Symbol {
    Idle,
    Open,
    Completing,
    Paused,
    /// The last stable offset is below the high watermark.
    Blocked,
    /// It has stayed there for longer than a routine commit takes.
    Stalled,
    Write,
    Begin,
    Init,
    Commit,
    Error,
    Abort,
    Exit,
    Crash,
    Timeout,
    Fenced,
}

pub(super) struct Appearance {
    pub(super) glyph: &'static str,
    /// Its name in the legend.
    pub(super) name: &'static str,
    pub(super) style: Style,
}

impl Symbol {
    pub(super) fn appearance(self, theme: &Theme) -> Appearance {
        let glyphs = theme.glyphs;
        let text = theme.styles.text;
        let tone = theme.styles.tone;
        let either = |unicode, ascii| match theme.charset {
            Charset::Unicode => unicode,
            Charset::Ascii => ascii,
        };
        let (glyph, name, style) = match self {
            Self::Idle => (glyphs.free, "idle", text.dim),
            Self::Open => (glyphs.bar, "open", text.accent),
            Self::Completing => (either("┅", "~"), "markers pending", tone.warn),
            Self::Paused => (glyphs.threshold, "paused", text.plain),
            Self::Blocked => (either("░", "#"), "blocks read_committed", text.dim),
            Self::Stalled => (either("▒", "&"), "blocked for long", tone.warn),
            Self::Write => (either("●", "*"), "write", text.accent),
            Self::Begin => (glyphs.selected, "begin", text.strong),
            Self::Init => (either("○", ":"), "init", text.plain),
            Self::Commit => (glyphs.held, "commit", tone.good),
            Self::Error => (either("✗", "?"), "error", tone.bad),
            Self::Abort => (either("■", "%"), "abort", tone.warn),
            Self::Exit => (either("┤", "|"), "exit", tone.bad),
            Self::Crash => (either("┫", "]"), "crash", tone.bad),
            Self::Timeout => ("@", "timeout", tone.bad),
            Self::Fenced => ("/", "fenced", tone.bad),
        };
        Appearance { glyph, name, style }
    }

    /// The word for one such event. Outcomes are in capitals.
    pub(super) const fn word(self) -> Option<&'static str> {
        Some(match self {
            Self::Begin => "begin",
            Self::Init => "init",
            Self::Commit => "COMMIT",
            Self::Error => "error",
            Self::Abort => "ABORT",
            Self::Exit => "EXIT",
            Self::Crash => "CRASH",
            Self::Timeout => "TIMEOUT",
            Self::Fenced => "FENCED",
            _ => return None,
        })
    }

    pub(super) fn word_style(self, theme: &Theme) -> Style {
        let style = self.appearance(theme).style;
        if self >= Self::Commit && self != Self::Error {
            style.add_modifier(Modifier::BOLD | Modifier::REVERSED)
        } else {
            style
        }
    }

    /// The labels for a long run of this symbol, the longest first.
    pub(super) const fn run_labels(self) -> &'static [&'static str] {
        match self {
            Self::Open => &["open"],
            Self::Completing => &["markers pending"],
            Self::Paused => &["paused"],
            Self::Blocked | Self::Stalled => &["read_committed readers wait", "readers wait"],
            Self::Write => &["writes"],
            Self::Commit => &["commits"],
            Self::Error => &["errors"],
            Self::Abort => &["aborts"],
            _ => &[],
        }
    }
}

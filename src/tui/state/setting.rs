//! The dashboard settings that have a fixed list of values, such as the theme, and the conversion
//! of values to and from their names.

use clap::ValueEnum;

use crate::command::screen::preset::Preset;
use crate::tui::style::theme::{Charset, Colors, ThemeName};

/// The value that selects detection from the terminal.
pub(crate) const AUTO: &str = "auto";

/// On or off.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Switch {
    /// Off.
    Off,
    /// On.
    On,
}

/// A setting that is one of a few words. What is said of each here is its help.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Setting {
    /// Colour theme.
    Theme,
    /// Colour depth; auto detects it from the terminal.
    Colors,
    /// Character set; auto detects it from the locale.
    Charset,
    /// Pane layout.
    Preset,
    /// Click panes, scroll, drag along the time axis; Shift selects text.
    Mouse,
    /// Show captions and a large clock, and pause at each timeline mark.
    Presenter,
    /// Keep the last frame in the terminal on exit.
    LeaveLastFrame,
}

impl Setting {
    /// The setting's allowed values.
    pub fn values(self) -> Vec<String> {
        let or_auto = |words: Vec<String>| [vec![AUTO.to_owned()], words].concat();
        match self {
            Self::Theme => words::<ThemeName>(),
            Self::Colors => or_auto(words::<Colors>()),
            Self::Charset => or_auto(words::<Charset>()),
            Self::Preset => words::<Preset>(),
            Self::Mouse | Self::Presenter | Self::LeaveLastFrame => words::<Switch>(),
        }
    }

    /// The setting's one-line description.
    pub(crate) fn help(self) -> String {
        let help = self
            .to_possible_value()
            .and_then(|value| value.get_help().map(ToString::to_string));
        help.unwrap_or_default()
    }
}

/// A value as it is written on the command line and in the file.
pub fn word<T: ValueEnum>(value: &T) -> String {
    value
        .to_possible_value()
        .map_or_else(String::new, |value| value.get_name().to_owned())
}

/// The names of all values of a type.
pub fn words<T: ValueEnum>() -> Vec<String> {
    T::value_variants().iter().map(word).collect()
}

/// Parses the name of a value.
pub(crate) fn meant<T: ValueEnum>(word: &str) -> Option<T> {
    T::from_str(word, false).ok()
}

/// The element `steps` after `from`, wrapping around; the first if `from` is absent.
pub(crate) fn cycle<'a, T: PartialEq>(ring: &'a [T], from: &T, steps: isize) -> Option<&'a T> {
    let index = ring.iter().position(|one| one == from);
    let next = |index| (index as isize + steps).rem_euclid(ring.len() as isize) as usize;
    ring.get(index.map_or(0, next))
}

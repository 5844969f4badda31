//! The user's dashboard preferences: theme, colours, layout, mouse and keys. One list of
//! [`Setting`]s serves the settings overlay, the configuration file, its template and its schema.

pub mod describe;
pub mod file;

use ratatui::style::{Color, Style};

use crate::command::screen::preset::Preset;
use crate::tui::keys::bindings::Keymap;
use crate::tui::state::layouts::Layouts;
use crate::tui::state::setting::AUTO;
use crate::tui::style::theme::{Charset, Colors, Theme, ThemeName};

pub(crate) use crate::tui::state::setting::cycle;
pub use crate::tui::state::setting::{Setting, word};
pub(crate) use crate::tui::state::setting::{Switch, meant, words};

/// The user's dashboard preferences.
#[derive(Clone, Debug, PartialEq)]
pub struct Settings {
    /// Colour theme.
    pub theme: ThemeName,
    /// The colour depth; `None` uses the terminal's.
    pub(crate) colors: Option<Colors>,
    /// The character set; `None` follows the locale.
    pub(crate) charset: Option<Charset>,
    /// Pane layout.
    pub preset: Preset,
    /// Whether mouse input is enabled.
    pub(crate) mouse: Switch,
    /// Captions, a big clock, a pause at each mark.
    pub(crate) presenter: Switch,
    /// Whether the last frame stays in the terminal.
    pub(crate) leave_last_frame: Switch,
    /// The key bindings.
    pub(crate) keymap: Keymap,
    /// The panes of each preset.
    pub layouts: Layouts,
    /// Overrides of the theme's styles, by name.
    pub styles: Vec<(&'static str, Style)>,
    terminal: (Colors, Charset),
    /// Whether the background is known to be light, which a theme for any background must respect.
    pub(crate) is_on_light: bool,
    /// Scenarios may not change the preset.
    is_preset_forced: bool,
    /// Whether a scenario's captions are shown.
    pub(crate) captions: Switch,
}

impl Settings {
    /// The defaults for a terminal with these capabilities.
    pub fn new(colors: Colors, charset: Charset) -> Self {
        Self {
            theme: ThemeName::Terminal,
            colors: None,
            charset: None,
            preset: Preset::Overview,
            mouse: Switch::Off,
            presenter: Switch::Off,
            leave_last_frame: Switch::Off,
            keymap: Keymap::default(),
            layouts: Layouts::default(),
            styles: Vec::new(),
            terminal: (colors, charset),
            is_on_light: false,
            is_preset_forced: false,
            captions: Switch::On,
        }
    }

    /// Sets a preset that overrides the scenario's, even if it is the overview.
    pub fn force_preset(&mut self, preset: Preset) {
        self.preset = preset;
        self.is_preset_forced = true;
    }

    /// Whether a preset other than the default applies.
    pub(crate) fn has_chosen_preset(&self) -> bool {
        self.preset != Preset::Overview || self.is_preset_forced
    }

    /// The theme that these settings produce.
    pub fn looks(&self) -> Theme {
        let (colors, charset) = self.terminal;
        let styles = self
            .theme
            .styles(self.colors.unwrap_or(colors), &self.styles);
        Theme::new(&styles, self.charset.unwrap_or(charset))
    }

    /// The background of a fault's band, if the terminal has a colour that is faint enough.
    pub(crate) fn shade(&self) -> Option<Color> {
        let colors = self.colors.unwrap_or(self.terminal.0);
        self.theme.shade(colors, self.is_on_light)
    }

    /// The value of a setting: one of its [`Setting::values`].
    pub fn get(&self, setting: Setting) -> String {
        match setting {
            Setting::Theme => word(&self.theme),
            Setting::Colors => self.colors.as_ref().map_or(AUTO.to_owned(), word),
            Setting::Charset => self.charset.as_ref().map_or(AUTO.to_owned(), word),
            Setting::Preset => word(&self.preset),
            Setting::Mouse => word(&self.mouse),
            Setting::Presenter => word(&self.presenter),
            Setting::LeaveLastFrame => word(&self.leave_last_frame),
        }
    }

    /// Changes a setting; `None` if `value` is not allowed.
    pub fn set(&mut self, setting: Setting, value: &str) -> Option<()> {
        match setting {
            Setting::Theme => self.theme = meant(value)?,
            Setting::Colors if value == AUTO => self.colors = None,
            Setting::Colors => self.colors = Some(meant(value)?),
            Setting::Charset if value == AUTO => self.charset = None,
            Setting::Charset => self.charset = Some(meant(value)?),
            Setting::Preset => self.preset = meant(value)?,
            Setting::Mouse => self.mouse = meant(value)?,
            Setting::Presenter => self.presenter = meant(value)?,
            Setting::LeaveLastFrame => self.leave_last_frame = meant(value)?,
        }
        Some(())
    }

    /// Moves a setting through its values by `steps`, wrapping around.
    pub(crate) fn turn(&mut self, setting: Setting, steps: isize) {
        if let Some(value) = cycle(&setting.values(), &self.get(setting), steps) {
            self.set(setting, value);
        }
    }
}

impl Default for Settings {
    /// Ignores the terminal, so that generated files are the same on every machine.
    fn default() -> Self {
        Self::new(Colors::True, Charset::Unicode)
    }
}

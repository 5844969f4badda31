//! The command-line options for the dashboard and its appearance, and their merging with the
//! configuration file.

use std::io::IsTerminal;
use std::path::PathBuf;

use clap::Args;

use super::speed;
use crate::app::refuse;
use crate::command::screen::preset::Preset;
use crate::os::{Exit, home};
use crate::report::summary::Style;
use crate::tui::state::settings::{Settings, Switch, file};
use crate::tui::style::theme::{Charset, Colors, Environment, ThemeName};

/// Dashboard options.
#[derive(Clone, Debug, Default, Args)]
#[expect(clippy::struct_excessive_bools, reason = "flags are given or not")]
pub(crate) struct ScreenOptions {
    /// Simulated seconds per real second, such as 4, 1/2 or max. By default, captions set the pace.
    #[arg(long, value_name = "FACTOR", value_parser = speed)]
    pub(crate) speed: Option<f64>,
    /// Print one line per change, for screen readers and logs; implied by TERM=dumb.
    #[arg(long)]
    pub(crate) plain: bool,
    /// Enable the mouse: click panes, scroll, drag along the time axis; Shift selects text.
    #[arg(long)]
    pub(crate) mouse: bool,
    /// Keep the last frame in the terminal on exit.
    #[arg(long)]
    pub(crate) leave_last_frame: bool,
    #[command(flatten)]
    pub(crate) appearance: AppearanceOptions,
}

/// Appearance options for the dashboard, screenshots and recordings.
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct AppearanceOptions {
    /// Colour theme.
    #[arg(long, value_name = "NAME", help_heading = "Appearance")]
    pub(crate) theme: Option<ThemeName>,
    /// Colour depth; by default detected from the terminal, and truecolor in files.
    #[arg(long, value_name = "COUNT", help_heading = "Appearance")]
    pub(crate) colors: Option<Colors>,
    /// Draw with ASCII characters only.
    #[arg(long, help_heading = "Appearance")]
    pub(crate) ascii: bool,
    /// Pane layout.
    #[arg(long, value_name = "NAME", help_heading = "Appearance")]
    pub(crate) preset: Option<Preset>,
    /// Show captions and a large clock, and pause at each timeline mark.
    #[arg(long, help_heading = "Appearance")]
    pub(crate) presenter: bool,
    /// Read settings from FILE. By default the dashboard reads your configuration file; screenshots
    /// and recordings read none.
    #[arg(long, value_name = "FILE", help_heading = "Appearance")]
    pub(crate) config: Option<PathBuf>,
}

impl ScreenOptions {
    /// Whether to print lines instead of drawing panes.
    pub(crate) fn is_plain(&self) -> bool {
        self.plain || Environment::of_process().is_dumb()
    }

    /// A report follows the terminal's settings only if it is printed there.
    pub(crate) fn report_style(&self, is_printed: bool) -> Style {
        let is_shown = is_printed && std::io::stdout().is_terminal();
        match is_shown.then(|| self.settings()) {
            Some(Ok(settings)) => Style {
                is_ascii: self.is_plain() || settings.charset == Some(Charset::Ascii),
                has_colour: !self.is_plain() && settings.colors != Some(Colors::None),
            },
            _ => Style {
                is_ascii: self.appearance.ascii,
                has_colour: false,
            },
        }
    }

    /// Settings for this terminal and this user.
    pub(crate) fn settings(&self) -> Result<Settings, Exit> {
        let terminal = Environment::of_process();
        let mut defaults = Settings::new(terminal.colors(), terminal.charset());
        defaults.is_on_light = Environment::has_light_background();
        let own = home::config_file().filter(|path| path.exists());
        let mut settings = self.appearance.layered(defaults, own)?;
        if self.mouse {
            settings.mouse = Switch::On;
        }
        if self.leave_last_frame {
            settings.leave_last_frame = Switch::On;
        }
        Ok(settings)
    }
}

impl AppearanceOptions {
    /// Settings for a screenshot or recording, which ignore the terminal and the user's file.
    pub(crate) fn settings(&self) -> Result<Settings, Exit> {
        self.layered(Settings::default(), None)
    }

    /// Applies the configuration file to the defaults, and then the flags.
    fn layered(&self, defaults: Settings, own: Option<PathBuf>) -> Result<Settings, Exit> {
        let mut settings = match self.config.clone().or(own) {
            Some(path) => file::load(&path, defaults).map_err(refuse)?,
            None => defaults,
        };
        settings.theme = self.theme.unwrap_or(settings.theme);
        settings.colors = self.colors.or(settings.colors);
        if let Some(preset) = self.preset {
            settings.force_preset(preset);
        }
        if self.ascii {
            settings.charset = Some(Charset::Ascii);
        }
        if self.presenter {
            settings.presenter = Switch::On;
        }
        Ok(settings)
    }
}

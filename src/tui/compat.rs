//! The released entry point of the dashboard, whose loader returns a `Scenario`.

use std::path::PathBuf;
use std::{fmt, io};

use crate::os::home::State;
use crate::report::serve::Exporter;
use crate::scenario::Loaded;
use crate::tui::state::pace::Speed;
use crate::tui::state::settings::Settings;
use crate::tui::{Launch, Outcome, Start, dashboard};

pub use crate::tui::run::Load;

/// Start-up options of the dashboard and plain mode.
pub struct Options {
    /// The user's display and key preferences.
    pub settings: Settings,
    /// The initial playback speed.
    pub speed: Speed,
    /// Loads a scenario by name, for a restart or for the picker.
    pub load: Load,
    /// Persistent state: the prompt history, the log, and whether the tour was shown.
    pub state: State,
    /// The file that changed settings are saved to, if any.
    pub config_file: Option<PathBuf>,
    /// The exporter that serves Prometheus scrapes, if any.
    pub exporter: Option<Exporter>,
}

impl Options {
    /// Calls a front end with these options.
    pub(super) fn launch<T>(&self, front_end: impl FnOnce(Launch<'_>) -> T) -> T {
        front_end(Launch {
            settings: self.settings.clone(),
            speed: self.speed,
            paces_lessons: false,
            load: &|name| (self.load)(name).map(Loaded::restore),
            state: &self.state,
            config_file: self.config_file.as_deref(),
            exporter: self.exporter.as_ref(),
            observer: &|_| {},
            save_demo: None,
            save_screenshot: None,
        })
    }
}

impl fmt::Debug for Options {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Options")
            .field("settings", &self.settings)
            .field("speed", &self.speed)
            .finish_non_exhaustive()
    }
}

/// Shows the dashboard until the user quits.
pub fn show(start: Start, options: Options) -> io::Result<Outcome> {
    let outcome = options.launch(|launch| dashboard(start, launch));
    drop(options);
    outcome
}

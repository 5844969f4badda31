//! Start-up and exit code shared by the dashboard and plain mode: launch options, opening a run,
//! saving prompt history and settings, and the exit status.

use std::path::Path;

use ratatui::buffer::Buffer;

use crate::command::words;
use crate::insight::observation::events::message::count;
use crate::os::Content;
use crate::os::home::State;
use crate::report::serve::Exporter;
use crate::scenario::secrets::redact_override;
use crate::scenario::{self, Overrides, Paint, Scenario, Source};
use crate::secrets::is_scenario_path;
use crate::session::Session;
use crate::tui::frontend::input_log::InputLog;
use crate::tui::run::{Loader, Run};
use crate::tui::state::checklist::Checklist;
use crate::tui::state::footer::{Notice, Trouble};
use crate::tui::state::front_end::Origin;
use crate::tui::state::lesson::Lesson;
use crate::tui::state::model::Model;
use crate::tui::state::msg::parts::FrontEndMsg;
use crate::tui::state::pace::Speed;
use crate::tui::state::prompt::Prompt;
use crate::tui::state::settings::{Setting, Settings, file, word};

/// Writes the inputs that led to a run as a demo, and returns the confirmation or the error.
pub(crate) type SaveDemo<'a> =
    dyn Fn(&InputLog, &Run, (&Path, Content)) -> Result<String, String> + 'a;

/// Writes the screen of a run as an image, and returns the confirmation or the error.
pub(crate) type SaveScreenshot = fn(&Run, (&Path, Content)) -> Result<String, String>;

/// The options that a front end starts with.
pub struct Launch<'a> {
    pub(crate) settings: Settings,
    /// The runbook to show beside each run.
    pub(crate) checklist: Option<Checklist>,
    /// Set in `kdrill learn`.
    pub(crate) lesson: Option<Lesson>,
    /// The initial playback speed.
    pub(crate) speed: Speed,
    /// Whether a lesson may set its own pace instead.
    pub(crate) paces_lessons: bool,
    pub(crate) load: &'a Loader<'a>,
    /// Persistent state: the prompt history, the log, and whether the tour was shown.
    pub(crate) state: &'a State,
    /// Where changed settings are saved.
    pub(crate) config_file: Option<&'a Path>,
    pub(crate) exporter: Option<&'a Exporter>,
    /// Sees the run after each input, before the result is shown.
    pub(crate) observer: &'a dyn Fn(&Run),
    /// Sees each run that the user leaves.
    pub(crate) on_close: &'a dyn Fn(&Run),
    pub(crate) save_demo: Option<&'a SaveDemo<'a>>,
    pub(crate) save_screenshot: Option<SaveScreenshot>,
}

impl<'a> Launch<'a> {
    /// Plays in real time, and neither exports metrics nor saves settings, demos or images.
    pub fn new(settings: Settings, load: &'a Loader<'a>, state: &'a State) -> Self {
        Self {
            settings,
            checklist: None,
            lesson: None,
            speed: Speed::REAL,
            paces_lessons: false,
            load,
            state,
            config_file: None,
            exporter: None,
            observer: &|_| {},
            on_close: &|_| {},
            save_demo: None,
            save_screenshot: None,
        }
    }
}

/// The first screen to show.
#[derive(Debug)]
pub enum Start {
    /// The scenario picker.
    Picker,
    /// A run.
    Run(Box<Session>),
    /// Two runs side by side.
    Pair(Box<[Session; 2]>),
}

impl Start {
    /// Returns a loader that reopens these scenarios with their overrides, and others from the
    /// library.
    pub(crate) fn loader(&self) -> impl Fn(&str) -> Result<Scenario, String> + use<> {
        let sessions = match self {
            Self::Picker => &[],
            Self::Run(one) => std::slice::from_ref(&**one),
            Self::Pair(both) => &both[..],
        };
        let scenarios = sessions.iter().map(Session::scenario);
        let named: Vec<_> = scenarios
            .map(|one| (one.name.clone(), one.origin.clone()))
            .collect();
        move |name| {
            let loaded = match named.iter().find(|(known, _)| known == name) {
                Some((_, origin)) => scenario::open(origin.source.clone(), &origin.overrides),
                None => scenario::open(Source::Embedded(name.to_owned()), &Overrides::default()),
            };
            loaded.map_err(|problems| problems.render(Paint::Plain))
        }
    }
}

/// The result of a front end that has exited.
#[derive(Debug)]
pub struct Outcome {
    /// The reason for the exit.
    pub(crate) exit: Exit,
    /// The run that was open at the exit, if any.
    pub run: Option<Box<Run>>,
    /// The run's last frame, if the settings ask to leave it in the terminal.
    pub(crate) last_frame: Option<Buffer>,
}

/// The reason that a front end exited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Exit {
    /// The user quit.
    Quit,
    /// The signal with this number ended it.
    Signal(i32),
}

impl Exit {
    /// The process exit code: 0, or 128 plus the signal number.
    pub fn code(self) -> u8 {
        match self {
            Self::Quit => 0,
            Self::Signal(signal) => u8::try_from(128 + signal).unwrap_or(255),
        }
    }
}

impl Launch<'_> {
    /// Wraps a session in a `Run`, with the prompt history and any start-up notice.
    pub(crate) fn open(&self, session: Session, origin: Origin) -> Box<Run> {
        let scenario = session.scenario();
        self.state.log(&format!(
            "kdrill {} runs {} with seed {}",
            env!("CARGO_PKG_VERSION"),
            scenario.name,
            scenario.config.seed
        ));
        let notes = scenario
            .path
            .as_ref()
            .filter(|_| !scenario.is_blind() && self.lesson.is_none())
            .map_or(0, |_| session.scenario().run_notes().count());
        let model = Model {
            lesson: self.lesson.clone(),
            ..Model::new(&session, self.settings.clone(), self.speed, origin)
        };
        let mut run = Run::of(model, session).briefed();
        if let Some(checklist) = &self.checklist {
            run.open_checklist(checklist);
        }
        run.send(FrontEndMsg::Prompt(Box::new(Prompt::after(
            self.state.history(),
        ))));
        run.share_secrets();
        if notes > 0 {
            run.notify(Notice::Done(format!(
                "this scenario has {}; `kdrill check` lists them",
                count(notes as u64, "note")
            )));
        }
        if let Some(exporter) = self.exporter {
            run.notify(Notice::Done(format!(
                "serving metrics at {}",
                exporter.url()
            )));
        }
        if let Some(text) = self.state.repair_history() {
            run.notify(Notice::Failed(Trouble::new(text)));
        }
        Box::new(run)
    }

    /// Publishes the run's current metrics to the exporter, if there is one.
    pub(crate) fn publish(&self, run: &Run) {
        if let Some(exporter) = self.exporter {
            exporter.publish(&run.session);
        }
    }

    /// Adds a prompt line to the history and the log, unless it holds a secret or a line break.
    pub(crate) fn remember(&self, run: &Run, line: &str) {
        let secrets = &run.model.prompt.secrets;
        // `password=$P` shows that an earlier `P=…` had a secret.
        self.state
            .forget(&|earlier| !secrets.disclosures(earlier).is_empty());
        // The history file has one command per line.
        if line.contains('\n') || !secrets.spans(line).is_empty() || overrides_secret(line) {
            return;
        }
        self.state.remember(line);
        self.state.log_command(run.session.now(), line);
    }

    /// Saves a setting to the configuration file, and returns the confirmation.
    pub(crate) fn save_setting(&self, run: &Run, setting: Setting) -> Result<String, Trouble> {
        let path = self.config_file.ok_or_else(|| {
            Trouble::new("cannot locate the configuration directory: set HOME or XDG_CONFIG_HOME")
        })?;
        match file::keep(path, setting, &run.model.settings) {
            Ok(()) => Ok(format!("saved {} to {}", word(&setting), path.display())),
            Err(cause) => Err(Trouble::new(format!(
                "could not write {}: {cause}",
                path.display()
            ))),
        }
    }

    /// Logs the time and digest at which the user left a run.
    pub(crate) fn close(&self, run: &Run) {
        let now = run.session.now();
        let digest = run.session.digest();
        self.state.log(&format!("{now} quit, digest {digest:016x}"));
        (self.on_close)(run);
    }
}

/// Whether a line has a scenario's `PATH=VALUE` whose value the screen hides.
fn overrides_secret(line: &str) -> bool {
    words::split(line).unwrap_or_default().iter().any(|word| {
        let set = word.text.trim_start_matches("--set=");
        let path = set.split_once('=').map(|(path, _)| path);
        path.is_some_and(is_scenario_path) && redact_override(set) != set
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::session::Memory;
    use crate::tui::state::msg::Msg;

    #[test]
    fn a_restart_keeps_everything_of_a_file_that_vanishes_after_loading() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("own.toml");
        std::fs::write(&path, "extends = 'full-buffer'").unwrap();
        let overrides = Overrides {
            seed: Some(77),
            ..Overrides::default()
        };
        let loaded = scenario::open(Source::Path(path.clone()), &overrides).unwrap();
        let session = Session::open(loaded, Memory::Snapshots);
        let load = Start::Run(Box::new(session.clone())).loader();
        let mut run = Run::new(session, Settings::default(), Speed::REAL, Origin::Picker);

        std::fs::write(&path, "extends = 'full-buffer'\nview.focus = 'ledger'").unwrap();
        run.handle(Msg::Restart, &|name| {
            load(name).inspect(|_| std::fs::remove_file(&path).unwrap())
        });
        assert!(!path.exists());
        assert_eq!(run.session.view().focus.map(|it| it.name), Some("ledger"));
        assert_eq!(run.session.scenario().config.seed, 77);
    }
}

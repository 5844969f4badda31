//! Starts the interactive front end for a subcommand: the dashboard, or the line-based plain mode.

mod demo;

use std::cell::Cell;
use std::io::{self, IsTerminal};
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Once;
use std::sync::mpsc::{Receiver, sync_channel};

use super::options::screen::ScreenOptions;
use super::{print, refuse, unwritten_to};
use crate::os::home::{self, State};
use crate::os::output::Destination;
use crate::os::{Content, Exit, print_error};
use crate::recording::saved;
use crate::recording::screenshot::ansi;
use crate::report::serve::Exporter;
use crate::scenario::Scenario;
use crate::session::{Memory, Session};
use crate::text::strings::escaped;
use crate::tui::frontend::event_loop::{self, Cue, Library};
use crate::tui::frontend::input_log::InputLog;
use crate::tui::frontend::picker::Activity;
use crate::tui::frontend::plain;
use crate::tui::state::lesson::Lesson;
use crate::tui::state::pace::Speed;
use crate::tui::{Checklist, Launch, Outcome, Run, Start};
use crate::wire::ServeFrame;

use demo::Invocation;

/// Optional inputs of the front end, which only some subcommands provide.
#[derive(Default)]
pub(crate) struct Extras<'a> {
    pub(crate) exporter: Option<&'a Exporter>,
    pub(crate) server: Option<ServeFrame<'a>>,
    pub(crate) checklist: Option<Checklist>,
    pub(crate) lesson: Option<Lesson>,
    pub(crate) cue: Option<Cue>,
    /// The arguments that select the first run, if its scenario does not know them.
    pub(crate) arguments: Option<&'a str>,
    pub(crate) observer: Option<&'a dyn Fn(&Run)>,
    /// Set if the user can go on to other scenarios.
    pub(crate) library: Option<Library<'a>>,
}

/// Whether standard input and output are both a terminal.
pub(crate) fn has_terminal() -> bool {
    io::stdin().is_terminal() && io::stdout().is_terminal()
}

/// A run of `scenario` at time zero.
pub(crate) fn start(scenario: Scenario) -> Start {
    Start::Run(Box::new(Session::open(scenario, Memory::Snapshots)))
}

/// Listens for scrapes, if `--serve-metrics` was given.
pub(crate) fn serve(address: Option<SocketAddr>) -> Result<Option<Exporter>, Exit> {
    let exporter = address.map(Exporter::bind).transpose();
    exporter.map_err(|error| refuse(format!("error: {error}")))
}

/// Shows the front end until the user quits.
pub(crate) fn show(
    start: Start,
    screen: &ScreenOptions,
    extras: Extras<'_>,
) -> Result<Outcome, Exit> {
    browse(start, screen, extras).map(|(outcome, _)| outcome)
}

/// [`show`], which also ends when the user chooses an activity in the picker.
pub(crate) fn browse(
    start: Start,
    screen: &ScreenOptions,
    extras: Extras<'_>,
) -> Result<(Outcome, Option<Activity>), Exit> {
    static PANIC_LOG: Once = Once::new();
    if extras.lesson.is_none() {
        print_notes(&start);
    }
    let reload = start.loader();
    let is_watched = has_terminal() || extras.exporter.is_some();
    let config_file = screen.appearance.config.clone().or_else(home::config_file);
    let invocation = Invocation {
        arguments: extras.arguments,
        config_file: config_file.as_deref(),
    };
    let save_demo = |log: &InputLog, run: &_, wanted: (&Path, Content)| {
        let command = |size, file: &Path| demo::command(&log.first, size, file, invocation);
        saved::save(log, run, wanted, command)
    };
    let state = State::open(home::state_folder().filter(|_| has_terminal()));
    // Held back until the terminal is restored.
    let farewell = Cell::new(None);
    let on_close = |run: &Run| farewell.set(keep(run, &state).or(farewell.take()));
    let launch = Launch {
        settings: screen.settings()?,
        checklist: extras.checklist,
        lesson: extras.lesson,
        speed: screen.speed.map_or(
            if is_watched { Speed::REAL } else { Speed::Max },
            Speed::nearest,
        ),
        paces_lessons: screen.speed.is_none() && extras.exporter.is_none(),
        load: match (&start, &extras.library) {
            (Start::Picker, Some(library)) => library.load,
            _ => &reload,
        },
        state: &state,
        config_file: config_file.as_deref(),
        exporter: extras.exporter,
        observer: extras.observer.unwrap_or(&|_| {}),
        on_close: &on_close,
        save_demo: Some(&save_demo),
        save_screenshot: Some(crate::recording::screenshot::save),
    };
    let is_lesson = launch.lesson.is_some();
    PANIC_LOG.call_once(|| launch.state.log_panics());
    let (outcome, activity) = match start {
        Start::Run(session) if screen.is_plain() || (is_lesson && !has_terminal()) => {
            let keyboard = (has_terminal() || is_lesson).then(typed_lines);
            let out = &mut Destination::stdout().stream();
            let printed = plain::print(*session, &launch, keyboard.as_ref(), out);
            (printed.map_err(|error| unwritten_to(None, &error))?, None)
        }
        start => event_loop::browse(start, launch, extras.server, extras.library, extras.cue)
            .map_err(|error| refuse(format!("error: cannot use the terminal: {error}")))?,
    };
    if let Some(frame) = &outcome.last_frame {
        let _printed = print(&ansi::render(frame));
    }
    if let Some(message) = farewell.take() {
        print_error(&escaped(&message));
    }
    Ok((outcome, activity))
}

/// Prints the notes on a scenario file, which stay in the terminal after the run.
fn print_notes(start: &Start) {
    if let Start::Run(session) = start
        && session.scenario().path.is_some()
        && !session.scenario().is_blind()
    {
        for note in session.scenario().run_notes() {
            print_error(&note.rendered);
        }
    }
}

/// Saves a run that has typed commands in the state directory, and returns the message about it.
fn keep(run: &Run, state: &State) -> Option<String> {
    let file = state.file("last-run.toml")?;
    let mut branches = std::iter::once(&run.session).chain(&run.other);
    let kept = branches.find(|it| it.is_worth_keeping())?.keep(&file);
    Some(match kept {
        Ok(()) => format!(
            "To open this run with your commands again: kdrill run {}",
            shell_words::quote(&file.to_string_lossy())
        ),
        Err(error) => format!("warning: your commands were not kept: {error}"),
    })
}

/// Reads input lines on a thread, because reading blocks. It leaves line editing to the terminal,
/// which screen readers support.
fn typed_lines() -> Receiver<String> {
    let (sender, lines) = sync_channel(0);
    std::thread::spawn(move || {
        let mut command = String::new();
        io::stdin()
            .lines()
            .map_while(Result::ok)
            .try_for_each(|line| {
                command.push_str(line.strip_suffix('\\').unwrap_or(&line));
                if line.ends_with('\\') {
                    Ok(())
                } else {
                    sender.send(std::mem::take(&mut command))
                }
            })
    });
    lines
}

//! Starts the dashboard or plain front end.

use std::io::{self, IsTerminal};
use std::process::ExitCode;
use std::sync::mpsc::{Receiver, sync_channel};

use kdrill::cli::{RunArgs, RunOptions, ScreenArgs};
use kdrill::headless::{Exit, catalog, print_error, select};
use kdrill::home::{self, State};
use kdrill::report::Report;
use kdrill::report::output::Destination;
use kdrill::report::serve::Exporter;
use kdrill::scenario::{Loaded, Origin, Overrides, Paint, Source, load};
use kdrill::session::{Memory, Session};
use kdrill::still::ansi;
use kdrill::tui::pace::Speed;
use kdrill::tui::theme::Environment;
use kdrill::tui::{self, Checklist, Load, Options, Outcome, Start, plain};

use crate::{config, wrong_usage};

/// Whether somebody sits at a terminal.
pub fn has_terminal() -> bool {
    io::stdin().is_terminal() && io::stdout().is_terminal()
}

/// Whether lines are wanted instead of panes.
pub fn is_plain(screen: &ScreenArgs) -> bool {
    screen.plain || Environment::of_process().is_dumb()
}

/// Shows a scenario, or the library where none is named.
pub fn run(args: &RunArgs, options: &RunOptions) -> Result<ExitCode, Exit> {
    let overrides = Overrides {
        seed: args.seed,
        until: args.until,
        set: args.set.clone(),
        vary: None,
    };
    let start = match args.scenarios.first() {
        None if is_plain(&args.screen) => return Ok(catalog::list().into()),
        None => Start::Picker,
        Some(wanted) => Start::Run(Box::new(session(
            select::open_one(wanted, &overrides).map_err(wrong_usage)?,
        ))),
    };
    let exporter = args
        .outputs
        .serve_metrics
        .map(|it| options.serve(it))
        .transpose();
    let exporter = exporter.map_err(|error| wrong_usage(format!("error: {error}")))?;
    let outcome = show(start, &args.screen, exporter)?;
    Ok(match outcome.run {
        // Lines in a log end as a headless run does.
        Some(run) if !has_terminal() => Exit::of(&Report::of(&run.session)).into(),
        _ => outcome.exit.code().into(),
    })
}

/// A run of a scenario, at its start.
pub fn session(scenario: Loaded) -> Session {
    Session::open(scenario, Memory::Snapshots)
}

/// Shows it until somebody leaves. What went wrong has been said.
pub fn show(
    start: Start,
    screen: &ScreenArgs,
    exporter: Option<Exporter>,
) -> Result<Outcome, Exit> {
    show_with(start, screen, exporter, None)
}

/// [`show`], with a runbook.
pub fn show_with(
    start: Start,
    screen: &ScreenArgs,
    exporter: Option<Exporter>,
    checklist: Option<Checklist>,
) -> Result<Outcome, Exit> {
    if let Start::Run(session) = &start
        && session.scenario().path.is_some()
        && !session.scenario().is_blind()
    {
        for note in &session.scenario().notes {
            print_error(&note.rendered);
        }
    }
    let is_watched = has_terminal() || exporter.is_some();
    let mut options = Options {
        settings: config::for_terminal(screen)?,
        speed: screen.speed.map_or(
            if is_watched { Speed::REAL } else { Speed::Max },
            Speed::nearest,
        ),
        load: reload(&start),
        state: State::open(home::state_folder().filter(|_| has_terminal())),
        config_file: screen.looks.config.clone().or_else(home::config_file),
        exporter,
    };
    if let Some(checklist) = checklist {
        checklist.attach(&mut options.settings);
    }
    options.state.log_panics();
    let outcome = match start {
        Start::Run(session) if is_plain(screen) => {
            let keyboard = has_terminal().then(typed_lines);
            plain::tell(
                *session,
                &options,
                keyboard.as_ref(),
                &mut Destination::stdout().stream(),
            )
            .map_err(|error| unwritten(&error))?
        }
        start => tui::show(start, options)
            .map_err(|error| wrong_usage(format!("error: cannot use the terminal: {error}")))?,
    };
    if let Some(frame) = &outcome.last_frame {
        let _printed = catalog::print(&ansi::render(frame));
    }
    Ok(outcome)
}

fn unwritten(error: &io::Error) -> Exit {
    print_error(&format!("error: could not write standard output: {error}"));
    Exit::Unwritten
}

/// The terminal's own line editing is what screen readers know; reading it blocks.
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

/// Reads a scenario of the command line again, with what the command line changes about it; or one
/// of the library as it is.
fn reload(start: &Start) -> Load {
    let sessions = match start {
        Start::Picker => &[],
        Start::Run(one) => std::slice::from_ref(&**one),
        Start::Pair(both) => &both[..],
    };
    let scenarios = sessions.iter().map(Session::scenario);
    let named: Vec<(String, Origin)> = scenarios
        .map(|one| (one.name.clone(), one.origin.clone()))
        .collect();
    Box::new(move |name| {
        let loaded = match named.iter().find(|(known, _)| known == name) {
            Some((_, origin)) => load(origin.source.clone(), &origin.overrides),
            None => load(Source::Embedded(name.to_owned()), &Overrides::default()),
        };
        loaded.map_err(|problems| problems.render(Paint::Plain))
    })
}

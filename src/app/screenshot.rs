//! `kdrill shot`: writes one dashboard frame atomically.
//!
//! The frame depends only on the scenario, time, size and appearance options, never on the terminal
//! or environment.

pub mod ansi;
mod glyph;
mod palette;
pub(crate) mod raster;
pub(crate) mod svg;

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use crate::os::progress::{ProgressLine, interrupt_flag};
use crate::os::{Exit, open_output, print_error};
use crate::scenario::select;
use crate::scenario::{Loaded, Overrides, Scenario};
use crate::session::{Memory, Session};
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::Run;
use crate::tui::model::{Detail, Origin};
use crate::tui::pace::Speed;
use crate::tui::pane::Pane;
use crate::tui::settings::Settings;
use crate::tui::text::{self, cells};
use crate::tui::view::View;

pub use palette::Background;

/// What a still is written as.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StillFormat {
    /// Characters only.
    Text,
    /// Characters with the escape sequences of a terminal.
    Ansi,
    /// A picture that looks the same whatever fonts there are: lines, bars and dots are drawn.
    Svg(Background),
}

/// Which frame, and where it goes.
#[derive(Clone, Debug)]
pub struct Request {
    /// A file, or the name of a scenario of the library.
    pub scenario: PathBuf,
    /// Seed and changed values.
    pub overrides: Overrides,
    /// The moment; the end of the run where none is given.
    pub at: Option<SimSpan>,
    /// Columns and lines.
    pub size: (u16, u16),
    /// The pane that takes the whole screen; all of them where none is named.
    pub pane: Option<Pane>,
    /// Looks.
    pub settings: Settings,
    /// What it is written as.
    pub format: StillFormat,
    /// Where it goes; `None` is standard output.
    pub output: Option<PathBuf>,
}

impl Request {
    /// Expands the logs, which [`Pane`] has no variant for.
    pub fn show_logs(&mut self) {
        self.pane = Some(Pane::Events);
        self.settings.view.chosen[Pane::Events.index()] = Some(View::Logs);
    }
}

/// Runs the scenario up to the moment and writes the frame.
pub fn run(request: &Request) -> Exit {
    write(request, |scenario, interrupted| {
        Ok(Still::of(scenario, request, interrupted))
    })
}

/// Like [`run`], at the scenario's key moment instead of [`Request::at`].
pub fn run_at_key(request: &Request) -> Exit {
    write(request, |scenario, interrupted| {
        let mut run = start(scenario, request);
        go_to_key(&mut run, interrupted)?;
        Ok(Still::draw(run, request))
    })
}

/// Advances to the key caption or, in a rehearsal without one, to the first page.
fn go_to_key(run: &mut Run, interrupted: &AtomicBool) -> Result<(), &'static str> {
    let has_key = run.session.narration().iter().any(|it| it.is_key);
    if !has_key && run.session.rehearsal().is_none() {
        return Err("the scenario has no [[narration]] with `key = true`");
    }
    let mut progress = ProgressLine::new(&run.session.scenario().name, run.session.end());
    while progress.continues(run.session.now(), interrupted) {
        let session = &run.session;
        if let Some((_, key)) = session.captions().find(|(_, it)| it.is_key) {
            // Another caption may have fired at the same sample.
            if session.caption() != Some(key) {
                run.model.caption = Some(key.say.clone());
            }
            return Ok(());
        }
        if !has_key && session.rehearsal().is_some_and(|it| !it.pages().is_empty()) {
            return Ok(());
        }
        if session.end() <= session.now() {
            return Err("the key moment does not occur in this run");
        }
        run.go_to(session.now() + session.scenario().config.sample);
    }
    Ok(())
}

fn start(scenario: Loaded, request: &Request) -> Run {
    // Only a rehearsal's debrief looks back.
    let memory = match scenario.plan {
        Some(_) => Memory::Snapshots,
        None => Memory::ForwardsOnly,
    };
    let session = Session::open(scenario, memory);
    let mut run = Run::new(
        session,
        request.settings.clone(),
        Speed::REAL,
        Origin::CommandLine,
    );
    lay_out(&mut run, request);
    run
}

fn lay_out(run: &mut Run, request: &Request) -> Rect {
    if let Some(pane) = request.pane {
        run.model.view_mut().charted.clear();
        if let Some(view) = request.settings.view.chosen[pane.index()] {
            run.model.show(pane, view);
        }
        run.model.focus = pane;
        run.model.detail = Detail::Expanded;
    }
    let area = Rect::new(0, 0, request.size.0, request.size.1);
    run.measure(area);
    area
}

fn write(
    request: &Request,
    take: impl FnOnce(Loaded, &AtomicBool) -> Result<Still, &'static str>,
) -> Exit {
    let scenario = match select::open_one(&request.scenario, &request.overrides) {
        Ok(scenario) => scenario,
        Err(problem) => {
            print_error(&problem);
            return Exit::Usage;
        }
    };
    let interrupted = interrupt_flag();
    let destination = match open_output(request.output.as_deref(), scenario.files()) {
        Ok(destination) => destination,
        Err(exit) => return exit,
    };
    let still = match take(scenario, &interrupted) {
        Ok(_) if interrupted.load(Ordering::Relaxed) => return Exit::Interrupted,
        Ok(still) => still,
        Err(problem) => {
            print_error(&format!("error: {problem}\n\ngive --at a time instead"));
            return Exit::Usage;
        }
    };
    match destination.write(&still.render(request.format)) {
        Ok(()) => Exit::Held,
        Err(error) => {
            print_error(&format!("error: {error}"));
            Exit::Unwritten
        }
    }
}

/// One frame, and what it shows.
#[derive(Debug)]
pub struct Still {
    /// The cells.
    buffer: Buffer,
    /// What it shows, for those who cannot see it.
    title: String,
}

impl Still {
    /// Lets the scenario run to the moment and draws.
    pub fn take(scenario: Scenario, request: &Request) -> Self {
        Self::of(Arc::new(scenario).into(), request, &AtomicBool::new(false))
    }

    fn of(scenario: Loaded, request: &Request, interrupted: &AtomicBool) -> Self {
        let mut run = start(scenario, request);
        let at = request
            .at
            .map_or(run.session.end(), |at| SimTime::ZERO + at);
        run.go_showing_progress(at, interrupted);
        Self::draw(run, request)
    }

    fn draw(mut run: Run, request: &Request) -> Self {
        let area = lay_out(&mut run, request);
        let (name, at) = (&run.session.scenario().name, run.session.now());
        let mut buffer = Buffer::empty(area);
        let _cursor = run.draw(&mut buffer);
        let title = format!("kdrill: {name} at {at}");
        Self { buffer, title }
    }

    /// The frame as it is written.
    pub fn render(&self, format: StillFormat) -> String {
        match format {
            StillFormat::Text => text::of_buffer(&self.buffer),
            StillFormat::Ansi => ansi::render(&self.buffer),
            StillFormat::Svg(background) => svg::render(&self.buffer, &self.title, background),
        }
    }
}

//! `kdrill shot`: runs a scenario to a given time, and writes one dashboard frame atomically as
//! text, ANSI, SVG or PNG.
//!
//! The frame depends only on the scenario, time, size and appearance options, never on the terminal
//! or environment.

pub mod ansi;
mod glyph;
mod palette;
mod png;
pub(crate) mod raster;
pub(crate) mod svg;

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::{refuse, unwritten};
use crate::app::placement::ClusterOptions;
use crate::os::output::{Destination, has_extension, unused_names};
use crate::os::progress::{ProgressLine, interrupt_flag, supervise};
use crate::os::{Exit, open_output};
use crate::scenario::{Overrides, Scenario};
use crate::session::{Memory, Session};
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::Run;
use crate::tui::state::model::{Layer, Model, Origin};
use crate::tui::state::pace::Speed;
use crate::tui::state::pane::Pane;
use crate::tui::state::settings::Settings;
use crate::tui::state::update::front_end::FrontEndMsg;
use crate::tui::state::update::panes::PanesMsg;
use crate::tui::state::view::{View, named};
use crate::tui::style::text::{self, cells};

pub use palette::Background;

/// The format of a screenshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StillFormat {
    /// Plain text.
    Text,
    /// Text with ANSI escape sequences.
    Ansi,
    /// An SVG image. Lines, bars and dots are drawn as paths, so they do not depend on fonts.
    Svg(Background),
}

/// The frame to capture, and its destination.
#[derive(Clone, Debug)]
pub struct Request {
    /// A scenario file or library name.
    pub scenario: PathBuf,
    /// The seed and `--set` overrides.
    pub overrides: Overrides,
    /// The simulated time; the end of the run by default.
    pub at: Option<SimSpan>,
    /// The terminal size in columns and rows.
    pub size: (u16, u16),
    /// The pane to expand to the whole screen; `None` shows all panes.
    pub pane: Option<Pane>,
    /// The dashboard's appearance settings.
    pub settings: Settings,
    /// The output format.
    pub format: StillFormat,
    /// The output file; `None` is standard output.
    pub output: Option<PathBuf>,
}

impl Request {
    /// Expands the logs, which [`Pane`] has no variant for.
    pub fn show_logs(&mut self) {
        self.show_view("logs");
    }

    /// Expands the view of this name, if it is one.
    pub(crate) fn show_view(&mut self, name: &str) {
        if let Some((pane, view @ Some(_))) = named::resolve(name) {
            self.pane = Some(pane);
            self.settings.view.chosen[pane.index()] = view;
        }
    }
}

/// The options that [`Request`] cannot hold.
#[derive(Default)]
#[non_exhaustive]
pub(crate) struct Options {
    /// Stop at the scenario's key moment instead of [`Request::at`].
    pub(crate) is_at_key: bool,
    /// Write a PNG image of this scale in place of an SVG image.
    pub(crate) png: Option<raster::Scale>,
    pub(crate) cluster: ClusterOptions,
}

/// Runs the scenario up to the requested time and writes the frame.
pub(crate) fn execute(request: &Request, options: &Options) -> Result<Exit, Exit> {
    let scenario = options.cluster.open(&request.scenario, &request.overrides);
    let scenario = scenario.map_err(refuse)?;
    let interrupted = interrupt_flag();
    let destination = open_output(request.output.as_deref(), scenario.files())?;
    let mut run = start(scenario, request);
    let _progress = supervise(&run.session.scenario().name, Some(interrupted.clone()));
    if options.is_at_key || request.at.is_none() {
        run.session.play_unchanged_lesson()?;
    }
    if options.is_at_key {
        go_to_key(&mut run, &interrupted)
            .map_err(|why| refuse(format!("error: {why}\n\ngive --at a time instead")))?;
    } else {
        go_to_time(&mut run, request.at, &interrupted);
    }
    let still = Still::draw(run, request);
    if interrupted.load(Ordering::Relaxed) {
        return Err(Exit::Interrupted);
    }
    let bytes = match (request.format, options.png) {
        (StillFormat::Svg(background), Some(scale)) => {
            png::render(&still.buffer, background, scale)
        }
        (format, _) => still.render(format).into_bytes(),
    };
    destination.write_bytes(&bytes).map_err(unwritten)?;
    Ok(Exit::Held)
}

/// Writes the screen of a run, without its prompt, to `wanted` or to a numbered name if that
/// exists. Returns the confirmation.
pub(crate) fn save(run: &Run, wanted: &Path) -> Result<String, String> {
    let file = unused_names(wanted)
        .next()
        .ok_or("no unused file name is available")?;
    let destination = Destination::file(&file).map_err(|it| it.to_string())?;
    let model = Model {
        layer: Layer::None,
        ..run.model.clone()
    };
    let mut buffer = Buffer::empty(model.area);
    let _cursor =
        crate::tui::render::draw::draw(&mut buffer, &model, (&run.session, run.other.as_ref()));

    let terminal = if model.settings.is_on_light {
        Background::Light
    } else {
        Background::Dark
    };
    let background = Background::wanted_by(model.settings.theme).unwrap_or(terminal);
    let bytes = if has_extension(&file, "png") {
        png::render(&buffer, background, raster::Scale(1))
    } else {
        let title = format!(
            "kdrill: {} at {}",
            run.session.shown_name(),
            run.session.now()
        );
        svg::render(&buffer, &title, background).into_bytes()
    };
    destination
        .write_bytes(&bytes)
        .map_err(|it| it.to_string())?;
    Ok(format!("saved {}", file.display()))
}

/// Advances to `at`, or to the end of the run.
fn go_to_time(run: &mut Run, at: Option<SimSpan>, interrupted: &AtomicBool) {
    let at = at.map_or(run.session.end(), |at| SimTime::ZERO + at);
    run.go_showing_progress(at, interrupted);
}

/// Advances to the key moment or, in a rehearsal without a key caption, to the first page.
fn go_to_key(run: &mut Run, interrupted: &AtomicBool) -> Result<(), &'static str> {
    let has_key = run.session.narration().iter().any(|it| it.is_key);
    if !has_key && run.session.rehearsal().is_none() {
        let mut whole = run.clone();
        whole.go_showing_progress(SimTime::NEVER, interrupted);
        if !interrupted.load(Ordering::Relaxed) {
            let key = whole
                .session
                .key_moment()
                .ok_or("the run has no problem, and no [[narration]] with `key = true`")?;
            run.send(PanesMsg::Problem(key));
            run.go_showing_progress(key.at, interrupted);
        }
        return Ok(());
    }

    let mut progress = ProgressLine::new(&run.session.scenario().name, run.session.end());
    while progress.continues(run.session.now(), interrupted) {
        let session = &run.session;
        if session.key_caption_time().is_some() {
            // Another caption may have fired at the same sample.
            let key = session.captions().find(|(_, caption)| caption.is_key);
            if let Some((_, key)) = key
                && session.caption() != Some(key)
            {
                run.send(FrontEndMsg::Caption(key.say.clone()));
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

fn start(scenario: Scenario, request: &Request) -> Run {
    // Only a rehearsal's debrief needs snapshots of the past.
    let memory = if scenario.is_rehearsal() {
        Memory::Snapshots
    } else {
        Memory::ForwardsOnly
    };
    let session = Session::open(scenario, memory);
    let mut run = Run::new(
        session,
        request.settings.clone(),
        Speed::REAL,
        Origin::CommandLine,
    );
    run.send(FrontEndMsg::UseDirectControls);
    lay_out(&mut run, request);
    run
}

fn lay_out(run: &mut Run, request: &Request) -> Rect {
    if let Some(pane) = request.pane {
        let view = match pane {
            Pane::Warnings => Some(View::Standard),
            _ => request.settings.view.chosen[pane.index()],
        };
        run.send(PanesMsg::Maximize(pane, view));
    }
    let area = Rect::new(0, 0, request.size.0, request.size.1);
    run.measure(area);
    area
}

/// A captured dashboard frame.
#[derive(Debug)]
pub struct Still {
    buffer: Buffer,
    /// A description for screen readers.
    title: String,
}

impl Still {
    fn draw(mut run: Run, request: &Request) -> Self {
        let area = lay_out(&mut run, request);
        let name = &run.session.scenario().name;
        let at = run.session.now();
        let mut buffer = Buffer::empty(area);
        let _cursor = run.draw(&mut buffer);
        let title = format!("kdrill: {name} at {at}");
        Self { buffer, title }
    }

    /// Renders the frame in `format`.
    pub fn render(&self, format: StillFormat) -> String {
        match format {
            StillFormat::Text => text::of_buffer(&self.buffer),
            StillFormat::Ansi => ansi::render(&self.buffer),
            StillFormat::Svg(background) => svg::render(&self.buffer, &self.title, background),
        }
    }
}

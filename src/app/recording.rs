//! `kdrill record`: renders a run as an asciinema recording or a GIF, without a terminal.
//!
//! Invariants: frames come from simulated time and a fixed frame rate, so that the same request
//! gives the same bytes on every machine; only cells that changed are written, except after a
//! marker, where players may jump to; the file is written whole or not at all.

mod animation;
pub(crate) mod attempt;
mod auto;
mod cast;
mod compat;
mod director;
mod journal;
mod screen;
mod script;

use std::io::Write;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;

use crate::app::rehearse::ClusterOptions;
use crate::app::screenshot::Background;
use crate::app::{refuse, unwritten, unwritten_to};
use crate::os::interrupt;
use crate::os::progress::{interrupt_flag, supervise};
use crate::os::{Exit, open_output, print_error};
use crate::rehearsal::result_note::ResultNote;
use crate::scenario::select;
use crate::scenario::{Loaded, Overrides};
use crate::session::Session;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::strings::escaped;
use crate::tui::state::pace::Speed;
use crate::tui::state::settings::Settings;

pub use cast::Asciicast;
pub use compat::{run, run_with};
pub use script::{Script, ScriptProblem};

use animation::Animation;
use cast::Cast;
use director::{Director, Take};
use journal::Journal;
use screen::Shown;

/// The maximum number of frames: two and a half hours at 15 per second.
const FRAMES_MAX: u64 = 135_000;
/// How long the last frame is shown.
const TAIL_MICROS: u64 = 2_000_000;

/// The run to record, and the options of the recording.
#[derive(Clone, Debug)]
pub struct Request {
    /// A scenario file or library name.
    pub scenario: PathBuf,
    /// The seed and `--set` overrides.
    pub overrides: Overrides,
    /// The terminal size in columns and rows.
    pub size: (u16, u16),
    /// Frames per second, 5 to 60.
    pub fps: u32,
    /// Simulated seconds per second of the recording.
    pub speed: Speed,
    /// The simulated time of the first frame.
    pub from: SimSpan,
    /// The simulated time of the last frame; the end of the run by default.
    pub to: Option<SimSpan>,
    /// The dashboard's appearance settings.
    pub settings: Settings,
    /// The keys to press and the text to type.
    pub script: Script,
    /// A saved run of the scenario, whose commands are typed at their original times.
    pub journal: Option<PathBuf>,
    /// The asciicast version.
    pub format: Asciicast,
    /// The output file; `None` is standard output.
    pub output: Option<PathBuf>,
}

/// The extension point for [`Request`], which is exhaustive.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Options {
    /// Choose speeds and pauses automatically, instead of the request's speed and script.
    pub is_auto: bool,
    /// Never lower the frame rate of a GIF to limit its size.
    pub keeps_fps: bool,
    /// The rehearsal attempt to replay, in operator mode.
    pub(crate) attempt: Option<attempt::Attempt>,
    pub(crate) cluster: ClusterOptions,
}

/// Records a GIF if the output is named `*.gif`, and an asciicast otherwise.
pub(crate) fn execute(request: &Request, options: &Options) -> Result<Exit, Exit> {
    let (scenario, session, journal, note) = if let Some(attempt) = &options.attempt {
        let (scenario, replay, journal) =
            attempt.open(request, &options.cluster).map_err(refuse)?;
        (scenario, Some(replay.session), journal, replay.note)
    } else {
        let (scenario, journal) = load(request, &options.cluster).map_err(refuse)?;
        (scenario, None, journal, None)
    };
    let interrupted = interrupt_flag();
    let inputs = scenario.files().iter().chain([&request.scenario]);
    let destination = open_output(request.output.as_deref(), inputs)?;
    // A key script may type a long command.
    let supervision = supervise(&scenario.name, Some(interrupted.clone()));
    let recorded = record(scenario, session, journal, request, options, &interrupted);
    let Some((bytes, result)) = recorded.filter(|_| interrupt::check().is_ok()) else {
        return Err(Exit::Interrupted);
    };
    drop(supervision);
    let mut stream = destination.stream();
    let written = stream.write_all(&bytes).and_then(|()| stream.flush());
    written.map_err(|cause| unwritten_to(request.output.as_deref(), &cause))?;
    stream.commit().map_err(unwritten)?;
    if let Some(path) = &request.output {
        print_error(&format!("wrote {}", escaped(&path.to_string_lossy())));
    }
    // `--to` can end the recording before the verdict.
    let note = note.filter(|_| result.is_some() || request.to.is_none());
    Ok(note.map_or(Exit::Held, |note| attempt::compare(&note, result.as_ref())))
}

fn load(request: &Request, cluster: &ClusterOptions) -> Result<(Loaded, Journal), String> {
    let scenario = cluster.open(&request.scenario, &request.overrides)?;
    let loaded = match &request.journal {
        None => (scenario, Journal::new()),
        Some(path) => journal::split(select::open_one(path, &request.overrides)?, &scenario)?,
    };
    let from = request.from;
    let end = loaded.0.config.duration;
    let to = request.to.map_or(end, |to| to.min(end));
    if to < from {
        return Err(format!(
            "error: the recording would end at {to}, before it begins at {from}\n\ngive an earlier --from"
        ));
    }
    Ok(loaded)
}

/// The contents of the file and the result in its debrief, or `None` if interrupted.
fn record(
    scenario: Loaded,
    on_call: Option<Session>,
    journal: Journal,
    request: &Request,
    options: &Options,
    interrupted: &AtomicBool,
) -> Option<(Vec<u8>, Option<ResultNote>)> {
    let title = scenario.title.clone();
    let background = Background::wanted_by(request.settings.theme);
    let mut director = match on_call {
        Some(session) => Director::on_call((scenario, session, journal), request),
        None => Director::new(scenario, journal, request, interrupted),
    };
    if options.is_auto {
        director.automate(request.fps, interrupted)?;
    }
    let extension = request.output.as_ref().and_then(|path| path.extension());
    if extension.is_some_and(|it| it.eq_ignore_ascii_case("gif")) {
        let mut animation =
            Animation::new(request.size, request.fps, background.unwrap_or_default());
        each_frame(&mut director, request.fps, interrupted, |_, _, shown| {
            if let Some((frame, cursor)) = shown.frame() {
                animation.push(frame, cursor);
            }
        })?;
        let bytes = animation.finish(options.keeps_fps, interrupted)?;
        return Some((bytes, director.result()));
    }
    let mut cast = Cast::new(request.format, request.size, &title, background);
    each_frame(
        &mut director,
        request.fps,
        interrupted,
        |at_micros, take, _| {
            for marker in &take.markers {
                cast.marker(at_micros, marker);
            }
            cast.output(at_micros, &take.bytes);
            if take.is_last {
                // Restores the player's cursor, in place of the footer.
                let leave = format!("\x1b[{};1H\x1b[K\x1b[?25h", request.size.1);
                cast.output(at_micros + TAIL_MICROS, &leave);
            }
        },
    )?;
    Some((cast.finish().into_bytes(), director.result()))
}

/// Passes each frame to `write`, with its time in microseconds. `None` if interrupted.
fn each_frame(
    director: &mut Director,
    fps: u32,
    interrupted: &AtomicBool,
    mut write: impl FnMut(u64, &Take, &Shown),
) -> Option<()> {
    let mut progress = director.progress();
    for frame in 0..FRAMES_MAX {
        if !progress.continues(director.now(), interrupted) {
            return None;
        }
        let at_micros = frame * 1_000_000 / u64::from(fps);
        let take = director.shoot(at_micros);
        write(at_micros, &take, &director.shown);
        if take.is_last {
            if let Some(why) = director.left_over().or_else(|| director.overrun()) {
                print_error(&format!("note: {why}"));
            }
            return Some(());
        }
    }
    print_error("note: the recording was truncated at its maximum length");
    Some(())
}

/// The simulated time `span` after the start of the run.
fn moment(span: SimSpan) -> SimTime {
    SimTime::ZERO + span
}

//! `kdrill record`: renders a run as an asciinema recording or a GIF, without a terminal.
//!
//! Invariants: frames come from simulated time and a fixed frame rate, so that the same request
//! gives the same bytes on every machine; only cells that changed are written, except at a
//! marker, where players may jump to; the file is written whole or not at all.

mod animation;
pub(crate) mod attempt;
mod auto;
mod cast;
mod director;
pub(crate) mod fix;
mod header;
mod journal;
mod request;
pub(crate) mod saved;
mod screen;
mod script;
mod story;
mod storyboard;
mod transcribe;

use crate::app::placement::ClusterOptions;
use crate::app::screenshot::Background;
use crate::app::screenshot::raster::Scale;
use crate::app::{refuse, unwritten};
use crate::os::interrupt::Interrupted;
use crate::os::output::has_extension;
use crate::os::progress::{interrupt_flag, supervise};
use crate::os::{Exit, open_output, print_error};
use crate::scenario::{Scenario, select};
use crate::session::{Memory, Session};
use crate::sim::time::SimSpan;
use crate::text::strings::escaped;

pub use cast::Asciicast;
pub(crate) use request::FPS;
pub use request::Request;
pub use script::{Script, ScriptProblem};

use animation::Animation;
use attempt::Replay;
use cast::Cast;
use director::Director;
use journal::Journal;
use request::TAIL_MICROS;

/// The extension point for [`Request`], which is exhaustive.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "flags are given or not")]
pub struct Options {
    /// Choose speeds and pauses automatically, instead of the request's speed and script.
    pub is_auto: bool,
    /// Never lower the frame rate of a GIF to limit its size.
    pub keeps_fps: bool,
    /// The rehearsal attempt to replay, in operator mode.
    pub(crate) attempt: Option<attempt::Attempt>,
    pub(crate) cluster: ClusterOptions,
    /// The change that an automatic recording applies after the problem.
    pub(crate) fix: Option<fix::Wanted>,
    pub(crate) shows_keys: bool,
    pub(crate) scale: Scale,
}

/// Records a GIF if the output is named `*.gif`, and an asciicast otherwise.
pub(crate) fn execute(request: &Request, options: &Options) -> Result<Exit, Exit> {
    let Replay {
        mut session,
        journal,
        note,
    } = open(request, options).map_err(refuse)?;
    let interrupted = interrupt_flag();
    let inputs = session.scenario().files().iter().chain([&request.scenario]);
    let destination = open_output(request.output.as_deref(), inputs)?;
    let supervision = supervise(&session.scenario().name, Some(interrupted.clone()));
    let mut director = match &request.script.header {
        _ if options.attempt.is_some() => Director::on_call(session, journal, request),
        Some(header) => {
            request.script.teach(session.secrets());
            let run = header.open(session, &request.settings, request.speed, &interrupted);
            Director::of_session(run, Vec::new(), request)
        }
        None => Director::new(session, journal, request, &interrupted),
    };
    if options.is_auto {
        director.automate(request, options.fix.as_ref())?;
    }
    director.badge.shows_keys = options.shows_keys;
    let bytes = render(&mut director, request, options)?;
    drop(supervision);
    if let Some(note) = director.note() {
        print_error(&format!("note: {note}"));
    }
    destination.write_bytes(&bytes).map_err(unwritten)?;
    if let Some(path) = &request.output {
        print_error(&format!("wrote {}", escaped(&path.to_string_lossy())));
    }
    let result = director.result();
    // `--to` can end the recording before the verdict.
    let note = note.filter(|_| result.is_some() || request.to.is_none());
    Ok(note.map_or(Exit::Held, |note| attempt::compare(&note, result.as_ref())))
}

fn open(request: &Request, options: &Options) -> Result<Replay, String> {
    if let Some(attempt) = &options.attempt {
        return attempt.open(request, &options.cluster);
    }
    let header = request.script.header.as_ref();
    if header.is_some() && (SimSpan::ZERO < request.from || request.journal.is_some()) {
        return Err(
            "error: --from and --follow-journal do not apply to a saved session".to_owned(),
        );
    }
    let (session, journal) = if let Some(mode) = header.and_then(header::Header::rehearsal) {
        (
            attempt::begin_rehearsal(request, &options.cluster, mode)?,
            Journal::new(),
        )
    } else {
        let (scenario, journal) = load(request, &options.cluster)?;
        (Session::open(scenario, Memory::Snapshots), journal)
    };
    Ok(Replay {
        session,
        journal,
        note: None,
    })
}

fn load(request: &Request, cluster: &ClusterOptions) -> Result<(Scenario, Journal), String> {
    let mut overrides = request.overrides.clone();
    overrides.until = overrides
        .until
        .or_else(|| request.script.header.as_ref()?.until);
    let scenario = cluster.open(&request.scenario, &overrides)?;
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

/// The contents of the file.
fn render(
    director: &mut Director,
    request: &Request,
    options: &Options,
) -> Result<Vec<u8>, Interrupted> {
    let background = Background::wanted_by(request.settings.theme);
    if request
        .output
        .as_ref()
        .is_some_and(|it| has_extension(it, "gif"))
    {
        let mut animation = Animation::new(
            request.size,
            request.fps,
            background.unwrap_or_default(),
            options.scale,
        );
        director.each_frame(request.fps, |_, _, shown| {
            if let Some((frame, cursor)) = shown.frame() {
                animation.push(frame, cursor);
            }
        })?;
        return animation.finish(options.keeps_fps);
    }
    let mut cast = Cast::new(
        request.format,
        request.size,
        &director.scenario.title,
        background,
    );
    director.each_frame(request.fps, |at_micros, take, _| {
        cast.output(at_micros, &take.bytes);
        // A player that pauses at the marker has drawn its frame.
        if let Some(marker) = &take.marker {
            cast.marker(at_micros, marker);
        }
        if take.is_last {
            // Restores the player's cursor, in place of the footer. A demo has its caption there.
            let (columns, rows) = request.size;
            let leave = if options.is_auto {
                format!("\x1b[{rows};{columns}H\x1b[?25h")
            } else {
                format!("\x1b[{rows};1H\x1b[K\x1b[?25h")
            };
            cast.output(at_micros + TAIL_MICROS, &leave);
        }
    })?;
    Ok(cast.finish().into_bytes())
}

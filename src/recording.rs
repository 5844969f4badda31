//! Renders the dashboard without a terminal: a run as an asciinema recording or a GIF, and one
//! frame as a screenshot.
//!
//! Invariants: frames come from simulated time and a fixed frame rate, so that the same input
//! gives the same bytes on every machine; only cells that changed are written, except at a
//! marker, where players may jump to; the file is written whole or not at all.

mod animation;
mod auto;
mod cast;
mod director;
mod figures;
pub(crate) mod fix;
mod header;
pub(crate) mod journal;
pub(crate) mod saved;
mod screen;
pub(crate) mod screenshot;
mod script;
pub(crate) mod spec;
mod storyboard;
mod transcribe;
mod window;

use std::sync::atomic::AtomicBool;

use crate::os::Exit;
use crate::os::interrupt::Interrupted;
use crate::rehearsal::result_note::ResultNote;
use crate::session::Session;
use screenshot::Background;
use screenshot::raster::Scale;

use animation::Animation;
use cast::Cast;
use director::Director;
use journal::Journal;
use spec::{Direction, Encoding, RecordingSpec, TAIL_MICROS};

pub(crate) use cast::Asciicast;

pub(crate) use script::Script;

/// A finished recording.
pub(crate) struct Recording {
    /// The contents of the file.
    pub(crate) bytes: Vec<u8>,
    /// What the recording lacks.
    pub(crate) note: Option<String>,
    /// The result of a rehearsal that was decided.
    pub(crate) result: Option<ResultNote>,
}

impl Recording {
    /// Records `session`, and types the commands of `journal` at their times.
    pub(crate) fn of(
        mut session: Session,
        journal: Journal,
        spec: &RecordingSpec,
        interrupted: &AtomicBool,
    ) -> Result<Self, Exit> {
        let mut director = match (&spec.direction, &spec.script.header) {
            (Direction::OnCall, _) => Director::on_call(session, journal, spec),
            (_, Some(header)) => {
                spec.script.teach(session.secrets());
                let run = header.open(session, &spec.settings, spec.speed, interrupted);
                Director::of_session(run, Vec::new(), spec)
            }
            (_, None) => Director::new(session, journal, spec, interrupted),
        };
        if let Direction::Auto(wishes) = &spec.direction {
            director.automate(spec, wishes)?;
        }
        director.badge.shows_keys = spec.shows_keys;
        Ok(Self {
            bytes: render(&mut director, spec)?,
            note: director.note(),
            result: director.result(),
        })
    }
}

/// The contents of the file.
fn render(director: &mut Director, spec: &RecordingSpec) -> Result<Vec<u8>, Interrupted> {
    match spec.encoding {
        Encoding::Cast(format) => render_cast(director, spec, format),
        Encoding::Gif { scale, keeps_fps } => render_gif(director, spec, scale, keeps_fps),
    }
}

fn render_gif(
    director: &mut Director,
    spec: &RecordingSpec,
    scale: Scale,
    keeps_fps: bool,
) -> Result<Vec<u8>, Interrupted> {
    let background = Background::wanted_by(spec.settings.theme);
    let mut animation = Animation::new(spec.size, spec.fps, background.unwrap_or_default(), scale);
    director.each_frame(spec.fps, |_, _, shown| {
        if let Some((frame, cursor)) = shown.frame() {
            animation.push(frame, cursor);
        }
    })?;
    animation.finish(keeps_fps)
}

fn render_cast(
    director: &mut Director,
    spec: &RecordingSpec,
    format: Asciicast,
) -> Result<Vec<u8>, Interrupted> {
    let background = Background::wanted_by(spec.settings.theme);
    let mut cast = Cast::new(format, spec.size, &director.scenario.title, background);
    director.each_frame(spec.fps, |at_micros, take, _| {
        cast.output(at_micros, &take.bytes);
        // A player that pauses at the marker has drawn its frame.
        if let Some(marker) = &take.marker {
            cast.marker(at_micros, marker);
        }
        if take.is_last {
            // Restores the player's cursor, in place of the footer. A demo has its caption there.
            let (columns, rows) = spec.size;
            let leave = if matches!(spec.direction, Direction::Auto(_)) {
                format!("\x1b[{rows};{columns}H\x1b[?25h")
            } else {
                format!("\x1b[{rows};1H\x1b[K\x1b[?25h")
            };
            cast.output(at_micros + TAIL_MICROS, &leave);
        }
    })?;
    Ok(cast.finish().into_bytes())
}

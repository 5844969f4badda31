//! What a recording shows, how it is stored, and its default timing.

use super::cast::Asciicast;
use super::fix::Wanted;
use super::script::Script;
use crate::recording::screenshot::raster::Scale;
use crate::sim::time::SimSpan;
use crate::tui::state::pace::Speed;
use crate::tui::state::settings::Settings;

/// The default frame rate.
pub(crate) const FPS: u32 = 15;
/// How long the last frame is shown.
pub(super) const TAIL_MICROS: u64 = 2_000_000;

/// What the frames of a recording show, and how they are stored.
#[derive(Clone, Debug)]
pub(crate) struct RecordingSpec {
    /// The terminal size in columns and rows.
    pub(crate) size: (u16, u16),
    /// Frames per second, 5 to 60.
    pub(crate) fps: u32,
    /// Simulated seconds per second of the recording.
    pub(crate) speed: Speed,
    /// The simulated time of the first frame.
    pub(crate) from: SimSpan,
    /// The simulated time of the last frame; the end of the run by default.
    pub(crate) to: Option<SimSpan>,
    /// The dashboard's appearance settings.
    pub(crate) settings: Settings,
    /// The keys to press and the text to type.
    pub(crate) script: Script,
    pub(crate) direction: Direction,
    pub(crate) encoding: Encoding,
    /// Whether each pressed key is shown in a corner.
    pub(crate) shows_keys: bool,
}

/// What decides the keys and the pace.
#[derive(Clone, Debug)]
pub(crate) enum Direction {
    /// The key script, at the given speed.
    Scripted,
    /// The commands of a rehearsal, from the page to the debrief.
    OnCall,
    /// The timeline of the incident, and then the run with a change.
    Auto(Wishes),
}

/// What the user has asked of a demo.
#[derive(Clone, Debug)]
pub(crate) struct Wishes {
    pub(crate) fix: Option<Wanted>,
    /// How many times faster than usual it plays.
    pub(crate) pace: f64,
}

/// The kind of file.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Encoding {
    Cast(Asciicast),
    Gif {
        scale: Scale,
        /// Whether the frame rate must not be lowered to limit the size.
        keeps_fps: bool,
    },
}

impl RecordingSpec {
    /// An asciicast of `script` over the whole run, in real time.
    pub(crate) fn new(size: (u16, u16), settings: Settings, script: Script) -> Self {
        Self {
            size,
            fps: FPS,
            speed: Speed::REAL,
            from: SimSpan::ZERO,
            to: None,
            settings,
            script,
            direction: Direction::Scripted,
            encoding: Encoding::Cast(Asciicast::V2),
            shows_keys: false,
        }
    }
}

//! What `kdrill record` is asked to record, and its default timing.

use std::path::PathBuf;

use super::cast::Asciicast;
use super::script::Script;
use crate::scenario::Overrides;
use crate::sim::time::SimSpan;
use crate::tui::state::pace::Speed;
use crate::tui::state::settings::Settings;

/// The default frame rate.
pub(crate) const FPS: u32 = 15;
/// How long the last frame is shown.
pub(super) const TAIL_MICROS: u64 = 2_000_000;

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

//! From the command line to a recording.

use kdrill::cli::{AsciicastName, RecordArgs};
use kdrill::headless::{Exit, protect_inputs};
use kdrill::recording::{self, Asciicast, Request, Script};
use kdrill::scenario::Overrides;
use kdrill::tui::pace::Speed;

use crate::config;

/// Makes the recording that is asked for.
pub fn run(args: RecordArgs) -> Result<Exit, Exit> {
    protect_inputs(
        args.output.as_deref(),
        args.keys.iter().chain(&args.looks.config),
    )?;
    let script = args
        .keys
        .as_deref()
        .map_or(Ok(Script::default()), Script::read)
        .map_err(crate::wrong_usage)?;
    Ok(recording::run(&Request {
        settings: config::for_file(&args.looks)?,
        journal: args.follow_journal,
        scenario: args.scenario,
        overrides: Overrides {
            seed: args.seed,
            until: None,
            set: args.set,
            vary: None,
        },
        size: args.size,
        fps: args.fps,
        speed: Speed::nearest(args.speed),
        from: args.from,
        to: args.to,
        script,
        format: match args.asciicast {
            AsciicastName::V2 => Asciicast::V2,
            AsciicastName::V3 => Asciicast::V3,
        },
        output: args.output,
    }))
}

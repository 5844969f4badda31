//! From the command line to a recording.

use clap::ArgMatches;
use clap::parser::ValueSource;
use kdrill::cli::{AsciicastName, RecordArgs};
use kdrill::headless::{Exit, protect_inputs};
use kdrill::recording::{self, Asciicast, Request, Script};
use kdrill::scenario::Overrides;
use kdrill::tui::pace::Speed;

use crate::config;

/// Makes the recording that is asked for.
pub fn run(matches: &ArgMatches) -> Result<Exit, Exit> {
    let args: RecordArgs = crate::parsed(matches);
    let mut options = recording::Options::default();
    options.is_auto = matches.get_flag("auto");
    options.keeps_fps = matches.value_source("fps") == Some(ValueSource::CommandLine);
    protect_inputs(
        args.output.as_deref(),
        args.keys.iter().chain(&args.looks.config),
    )?;
    let script = args
        .keys
        .as_deref()
        .map_or(Ok(Script::default()), Script::read)
        .map_err(crate::wrong_usage)?;
    let request = Request {
        settings: config::for_file(&args.looks)?,
        journal: args.follow_journal,
        scenario: args.scenario,
        overrides: Overrides {
            seed: args.seed,
            until: None,
            set: [args.set, crate::monitor(matches)].concat(),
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
    };
    Ok(recording::run_with(&request, &options))
}

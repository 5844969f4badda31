//! Runs `kdrill shot`.

use kdrill::cli::{ShotArgs, StillFormatName};
use kdrill::headless::{Exit, protect_inputs};
use kdrill::scenario::Overrides;
use kdrill::still::{self, Background, Request, StillFormat};

use crate::config;

/// Writes the still that is asked for.
pub fn run(args: ShotArgs) -> Result<Exit, Exit> {
    protect_inputs(args.output.as_deref(), &args.looks.config)?;
    let settings = config::for_file(&args.looks)?;
    let background = args
        .background
        .or(Background::wanted_by(settings.theme))
        .unwrap_or_default();
    let format = match args.format() {
        StillFormatName::Txt => StillFormat::Text,
        StillFormatName::Ansi => StillFormat::Ansi,
        StillFormatName::Svg => StillFormat::Svg(background),
    };
    Ok(still::run(&Request {
        settings,
        pane: args.pane,
        scenario: args.scenario,
        overrides: Overrides {
            seed: args.seed,
            until: None,
            set: args.set,
            vary: None,
        },
        at: args.at,
        size: args.size,
        format,
        output: args.output,
    }))
}

//! Runs `kdrill shot`.

use clap::ArgMatches;
use kdrill::cli::{ShotArgs, StillFormatName};
use kdrill::headless::{Exit, protect_inputs};
use kdrill::scenario::Overrides;
use kdrill::still::{self, Background, Request, StillFormat};

use crate::config;

/// Writes the still that is asked for.
pub fn run(options: &ArgMatches) -> Result<Exit, Exit> {
    let args: ShotArgs = crate::parsed(options);
    let is_key = options
        .get_raw("at")
        .is_some_and(|mut at| at.any(|it| it == "key"));
    let run = if is_key {
        still::run_at_key
    } else {
        still::run
    };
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
    let mut request = Request {
        settings,
        pane: args.pane,
        scenario: args.scenario,
        overrides: Overrides {
            seed: args.seed,
            until: None,
            set: [args.set, crate::monitor(options)].concat(),
            vary: None,
        },
        at: args.at,
        size: args.size,
        format,
        output: args.output,
    };
    if options
        .get_raw("pane")
        .is_some_and(|mut pane| pane.any(|it| it == "logs"))
    {
        request.show_logs();
    }
    Ok(run(&request))
}

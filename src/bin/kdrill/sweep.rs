//! Runs `kdrill sweep` and `kdrill merge`.

use clap::ArgMatches;
use kdrill::cli::{LooksArgs, ScreenArgs};
use kdrill::headless::{Exit, protect_inputs};
use kdrill::merge::{self, MergeOptions};
use kdrill::sweep::{self, SweepOptions};
use kdrill::tui::Start;

use crate::{config, screen};

/// Shows the heat map on a terminal, unless a report is requested. Returns the exit code.
pub fn run(matches: &ArgMatches) -> Result<u8, Exit> {
    let (options, args): (SweepOptions, ScreenArgs) =
        (crate::parsed(matches), crate::parsed(matches));
    protect_inputs(options.output.as_deref(), &args.looks.config)?;
    if options.is_headless() || !screen::has_terminal() || screen::is_plain(&args) {
        return Ok(sweep::run(&options, &config::for_file(&args.looks)?).code());
    }
    let dashboard = |scenario| {
        let start = Start::Run(Box::new(screen::session(scenario)));
        screen::show(start, &args, None).map(|outcome| outcome.exit)
    };
    sweep::show(&options, &config::for_terminal(&args)?, &dashboard)
}

pub fn merge(matches: &ArgMatches) -> Result<Exit, Exit> {
    let (options, looks): (MergeOptions, LooksArgs) =
        (crate::parsed(matches), crate::parsed(matches));
    protect_inputs(options.output.as_deref(), &looks.config)?;
    Ok(merge::run(&options, &config::for_file(&looks)?))
}

//! From the command line to a comparison of two runs: on the screen, or as a report.

use std::process::ExitCode;

use kdrill::cli::{DiffArgs, DiffFormatName};
use kdrill::diff::{self, Format, Request};
use kdrill::headless::Exit;
use kdrill::tui::Start;

use crate::screen;

/// Compares two scenarios, or one with itself changed.
pub fn run(args: DiffArgs) -> Result<ExitCode, Exit> {
    let wants_report = args.headless || args.format.is_some() || args.output.is_some();
    let request = Request {
        b: args.b.unwrap_or_else(|| args.a.clone()),
        a: args.a,
        set: args.set,
        set_a: args.set_a,
        set_b: args.set_b,
        seed: args.seed,
        until: args.until,
        format: match args.format {
            None | Some(DiffFormatName::Text) => Format::Text,
            Some(DiffFormatName::Json) => Format::Json,
        },
        output: args.output,
    };
    if wants_report || !screen::has_terminal() || screen::is_plain(&args.screen) {
        return Ok(diff::run(&request).into());
    }
    let (a, b) = diff::open_both(&request).map_err(crate::wrong_usage)?;
    let both = Start::Pair(Box::new([a, b].map(screen::session)));
    Ok(screen::show(both, &args.screen, None)?.exit.code().into())
}

//! The `kdrill` command line: its clap definition, and the dispatch to each subcommand.
//!
//! The public `…Args` structs are exhaustive and never gain a field. Each subcommand's private
//! struct flattens them with its newer options.

mod completions;
mod config;
mod dashboard;
mod diff;
mod examples;
mod explain;
mod help;
mod keys;
mod learn;
mod man;
mod picker;
mod record;
mod rehearse;
mod run;
mod screen;
mod serve;
mod shot;
mod swarm;
mod sweep;
mod tree;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::parser::ValueSource;
use clap::{ArgMatches, CommandFactory, FromArgMatches};

use crate::app::refuse;
use crate::command::units;
use crate::os::print_error;
use crate::scenario::select;
use crate::sim::time::SimSpan;

pub use crate::app::batch::shard::{Shard, ShardOptions};
pub use crate::app::headless::options::{OutputArgs, RunOptions};

pub use crate::app::import_options::{ClientName, LintOptions, NewOptions};
pub use crate::app::monitor_options::MonitorOptions;
pub use crate::app::runbook::{ChecklistOptions, RunbookOptions};
pub use diff::{DiffArgs, DiffFormatName};
pub use keys::{KeysArgs, KeysFormat, ListedKeys, SerializerName};
pub use record::{AsciicastName, RecordArgs};
pub use rehearse::{DebriefFormatName, RehearseArgs};
pub use run::{FormatName, RunArgs};
pub use screen::{LooksArgs, ScreenArgs};
pub use shot::{ShotArgs, StillFormatName};
pub use swarm::SwarmArgs;

/// The complete command line.
pub fn command() -> clap::Command {
    let root = examples::add(tree::Root::command());
    let template = help::template(&root);
    root.help_template(template)
}

/// Runs `kdrill` with the arguments of the process. Exits after `--help` or invalid usage.
pub fn main() -> ExitCode {
    let command = command();
    let subcommands = command.get_subcommands().map(clap::Command::get_name);
    let subcommands: Vec<_> = subcommands.chain(["help"]).collect();
    // clap would take a misspelt subcommand for a scenario, and complain about its options.
    if let Some(first) = std::env::args_os().nth(1)
        && let Some(error) = select::misspelt_command(&first.to_string_lossy(), &subcommands)
    {
        return refuse(error.to_string()).into();
    }
    let matches = command.get_matches();
    let root = tree::Root::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    suggest_format(&matches);
    root.run(&matches)
}

/// Notes an output file whose extension names a format, where only `--format` selects one.
fn suggest_format(matches: &ArgMatches) {
    let (name, own) = matches.subcommand().unwrap_or(("run", matches));
    let formats: &[&str] = match name {
        "run" | "serve" => &["json", "xml", "csv"],
        "runbook" | "alerts" => &["json", "xml"],
        "keys" => &["json", "csv"],
        "diff" => &["json"],
        _ => return,
    };
    if own.value_source("format") == Some(ValueSource::CommandLine) {
        return;
    }

    let output = own.get_one::<PathBuf>("output");
    let extension = output.and_then(|it| it.extension()).unwrap_or_default();
    if let Some(&found) = formats.iter().find(|it| extension.eq_ignore_ascii_case(it)) {
        let format = if found == "xml" { "junit" } else { found };
        print_error(&format!(
            "note: the report is text, although the file ends in .{found}; add --format {format}"
        ));
    }
}

fn duration(text: &str) -> Result<SimSpan, units::QuantityError> {
    units::duration(text)
}

/// Parses `--speed`: a factor above 0, a fraction, or `max` for infinity.
fn speed(text: &str) -> Result<f64, &'static str> {
    const EXPECTED: &str = "expected a number above 0, a fraction such as 1/2, or max";
    if text == "max" {
        return Ok(f64::INFINITY);
    }
    let (above, below) = text.split_once('/').unwrap_or((text, "1"));
    let number = |text: &str| text.trim().parse::<f64>().map_err(|_not_a_number| EXPECTED);
    let factor = number(above)? / number(below)?;
    if factor.is_finite() && 0.0 < factor {
        Ok(factor)
    } else {
        Err(EXPECTED)
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn the_cli_definition_passes_claps_debug_assertions() {
        command().debug_assert();
    }

    #[test]
    fn a_scenario_needs_no_subcommand() {
        let matches = command().get_matches_from(["kdrill", "full-buffer", "--seed", "3"]);
        assert!(matches.subcommand().is_none());
        assert_eq!(
            matches.get_one("scenarios"),
            Some(&PathBuf::from("full-buffer"))
        );
        assert_eq!(matches.get_one("seed"), Some(&3_u64));
    }

    #[test]
    fn speeds_are_factors_fractions_or_max() {
        assert_eq!(speed("4"), Ok(4.0));
        assert_eq!(speed("1/4"), Ok(0.25));
        assert_eq!(speed("max"), Ok(f64::INFINITY));
        assert!(
            ["0", "-1", "1/0", "fast", "nan", ""]
                .iter()
                .all(|text| speed(text).is_err())
        );
    }
}

//! The `kdrill` command line: its clap definition, and the dispatch to each subcommand.
//!
//! The public `…Args` structs are exhaustive and never gain a field. Each subcommand's private
//! struct flattens them with its newer options.

mod completions;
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
use crate::os::print_error;
use crate::scenario::select;

pub use crate::app::runbook::ChecklistOptions;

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
}

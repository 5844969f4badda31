//! The `kdrill` command line: the tree of subcommands, its help, completions and man pages, and
//! `main`. Each subcommand has its flags and its work in [`crate::app`].

mod completions;
mod examples;
mod help;
mod man;
mod tree;

use std::process::ExitCode;

use clap::{CommandFactory, FromArgMatches};

use crate::app::refuse;
use crate::scenario::select;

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
    root.run()
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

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

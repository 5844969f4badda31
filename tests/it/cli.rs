//! Tests of the command line: subcommands, reports, output files and secrets.

mod basics;
mod checks;
mod diff;
mod first_scenario;
mod formats;
mod keys;
mod ordinary_input;
mod outputs;
mod plain;
mod report_api;
mod safety;
mod saved;
mod secrets;
mod settings;
mod side_effects;
mod sweep;
mod trace;
mod untested;

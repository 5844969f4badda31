//! `kdrill rehearse`: what can be written.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

use super::ScreenArgs;
use crate::rehearsal::Mode;

/// Options of `kdrill rehearse`.
#[derive(Debug, Args)]
#[command(
    after_help = "Exit codes: 0 won, 1 lost, 2 invalid usage or scenario, 4 the debrief could not \
 be written."
)]
pub struct RehearseArgs {
    /// Incident file or library name; a random incident by default.
    #[arg(value_name = "NAME")]
    pub scenario: Option<PathBuf>,
    /// Pick a random incident (the default without NAME).
    #[arg(long, conflicts_with = "scenario")]
    pub random: bool,
    /// Pick among incidents of this level: 1 is the easiest.
    #[arg(long, value_name = "1..3", value_parser = clap::value_parser!(u8).range(1..=3))]
    pub level: Option<u8>,
    /// Seed for the simulation, the choice of incident and its varied parameters.
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Run headless with the commands in FILE, such as `at 75s broker start 2` or `at page+5s
    /// hint`.
    #[arg(long, value_name = "FILE")]
    pub script: Option<PathBuf>,
    /// Write the debrief to FILE atomically, as Markdown.
    #[arg(long, value_name = "FILE")]
    pub debrief: Option<PathBuf>,
    /// Debrief format.
    #[arg(long, value_name = "FORMAT", value_enum, default_value_t)]
    pub format: DebriefFormatName,
    /// Dashboard options.
    #[command(flatten)]
    pub screen: ScreenArgs,
}

/// What a debrief is printed as.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum DebriefFormatName {
    /// Markdown.
    #[default]
    Text,
    /// Machine-readable JSON.
    Json,
}

/// `--mode`, which [`RehearseArgs`] cannot hold.
pub(super) fn mode() -> clap::Arg {
    clap::Arg::new("mode")
        .long("mode")
        .value_name("MODE")
        .value_parser(clap::value_parser!(Mode))
        .help("What you can see and do; operator on a terminal, practice with --script")
}

//! `kdrill merge`: combines the results files of all shards into the report of a single run.

use std::path::PathBuf;

use clap::Args;

use super::batch::journal::Kind;
use super::batch::shards::Shards;
use super::sweep::SweepFormat;
use super::{refuse, swarm, sweep};
use crate::os::{Exit, protect_inputs};
use crate::tui::state::settings::Settings;

/// Options of `kdrill merge`.
#[derive(Clone, Debug, Args)]
#[non_exhaustive]
pub struct MergeOptions {
    /// The results file of every shard, in any order.
    #[arg(required = true, value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// Format of a sweep's report; by default the extension of --output, or text.
    #[arg(long, value_name = "FORMAT", value_enum)]
    pub format: Option<SweepFormat>,
    /// Write a sweep's report to this file, or a swarm's failing scenarios to this folder.
    #[arg(short, long, value_name = "PATH")]
    pub output: Option<PathBuf>,
    /// Also write a sweep's runs to the new FILE, from which `kdrill sweep --results` shows the
    /// heat map.
    #[arg(long, value_name = "FILE")]
    pub results: Option<PathBuf>,
}

/// Checks the shards and writes the report. `settings` style an SVG.
pub fn run(options: &MergeOptions, settings: &Settings) -> Exit {
    merge(options, settings).unwrap_or_else(|exit| exit)
}

fn merge(options: &MergeOptions, settings: &Settings) -> Result<Exit, Exit> {
    let output = options.output.as_deref();
    let results = options.results.as_deref();
    protect_inputs(output, &options.files)?;
    let shards = Shards::check(&options.files).map_err(refuse)?;
    match shards.first.header.kdrill {
        Kind::Sweep => sweep::merge(&shards, (options.format, output), results, settings),
        Kind::Swarm if options.format.is_some_and(|it| it != SweepFormat::Text) => {
            Err(refuse("error: a swarm's report is text only"))
        }
        Kind::Swarm if results.is_some() => Err(refuse("error: --results applies only to a sweep")),
        Kind::Swarm => swarm::merge(&shards, output),
    }
}

//! `kdrill merge`: combines the results files of all shards into the report of a single run.

use std::path::PathBuf;

use clap::Args;

use super::batch::journal::Kind;
use super::batch::shards::Shards;
use super::options::screen::AppearanceOptions;
use super::sweep::{self, SweepFormat};
use super::{refuse, swarm};
use crate::os::{Content, Exit, check_output, protect_inputs};

const HELP: &str = "Exit codes: those of the sweep or swarm; 2 if a shard is missing, \
    incomplete, repeated or mismatched.";

/// Combine the shards of a sweep into one report.
#[derive(Args)]
#[command(after_help = HELP)]
#[command(mut_arg("preset", |it| it.hide(true)), mut_arg("presenter", |it| it.hide(true)))]
pub(crate) struct MergeArgs {
    /// The results file of every shard, in any order.
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Format of a sweep's report; by default the extension of --output, or text.
    #[arg(long, value_name = "FORMAT", value_enum)]
    format: Option<SweepFormat>,
    /// Write a sweep's report to this file, or a swarm's failing scenarios to this folder.
    #[arg(short, long, value_name = "PATH")]
    output: Option<PathBuf>,
    /// Also write a sweep's runs to the new FILE, from which `kdrill sweep --results` shows the
    /// heat map.
    #[arg(long, value_name = "FILE")]
    results: Option<PathBuf>,
    #[command(flatten)]
    appearance: AppearanceOptions,
}

impl MergeArgs {
    /// Checks the shards and writes the report.
    pub(crate) fn run(&self) -> Result<Exit, Exit> {
        let output = self.output.as_deref();
        let results = self.results.as_deref();
        sweep::check_output((self.format, output), &self.appearance)?;
        check_output(results, &[Content::JsonLines])?;
        let settings = self.appearance.settings()?;
        protect_inputs(output, &self.files)?;
        let shards = Shards::check(&self.files).map_err(refuse)?;
        match shards.first.header.kdrill {
            Kind::Sweep => sweep::merge(&shards, (self.format, output), results, &settings),
            Kind::Swarm if self.format.is_some_and(|it| it != SweepFormat::Text) => {
                Err(refuse("error: a swarm's report is text only"))
            }
            Kind::Swarm if results.is_some() => {
                Err(refuse("error: --results applies only to a sweep"))
            }
            Kind::Swarm => swarm::merge(&shards, output),
        }
    }
}

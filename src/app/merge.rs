//! `kdrill merge`: combines the results files of all shards into the report of a single run.

use std::path::{Path, PathBuf};

use clap::Args;

use super::batch::journal::{self, Kind, Reader};
use super::batch::shard::Shard;
use super::sweep::SweepFormat;
use super::{refuse, swarm, sweep};
use crate::compact::SortedMap;
use crate::os::{Exit, input, protect_inputs};
use crate::tui::state::settings::Settings;

/// The maximum number of missing shards that an error lists.
const LISTED_MAX: usize = 20;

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
    protect_inputs(options.output.as_deref(), &options.files)?;
    let shards = Shards::check(&options.files).map_err(refuse)?;
    match shards.first.header.kdrill {
        Kind::Sweep => sweep::merge(&shards, options, settings),
        Kind::Swarm if options.format.is_some_and(|it| it != SweepFormat::Text) => {
            Err(refuse("error: a swarm's report is text only"))
        }
        Kind::Swarm if options.results.is_some() => {
            Err(refuse("error: --results applies only to a sweep"))
        }
        Kind::Swarm => swarm::merge(&shards, options.output.as_deref()),
    }
}

/// Every shard of one sweep or swarm, exactly once.
pub(crate) struct Shards<'a> {
    /// The first file, for the header that all shards share.
    pub(crate) first: Reader,
    files: SortedMap<u64, &'a Path>,
}

impl<'a> Shards<'a> {
    /// Reports all mismatched, repeated and missing shards together.
    fn check(paths: &'a [PathBuf]) -> Result<Self, String> {
        // Thousands of shards cannot all stay open, so each is opened twice.
        let is_stream = |it: &PathBuf| {
            !it.is_file() && (input::is_inherited(it) || (it.exists() && !it.is_dir()))
        };
        if paths.iter().any(is_stream) {
            return Err("error: merge reads regular files, not pipes or devices".to_owned());
        }
        let first = Reader::open(paths.first().ok_or("error: no results file given")?)?;
        let (mut files, mut problems) = (SortedMap::new(), Vec::new());
        for path in paths {
            let reader = match Reader::open(path) {
                Ok(reader) => reader,
                Err(problem) => {
                    problems.push(problem);
                    continue;
                }
            };
            let (name, shard) = (&reader.name, reader.shard);
            let count = (shard.count != first.shard.count).then(|| {
                format!(
                    "it is one of {} shards, not {}",
                    shard.count, first.shard.count
                )
            });
            if let Some(why) = reader.header.mismatch(&first.header).or(count) {
                let first = &first.name;
                problems.push(format!(
                    "error: mismatched shard: {name} does not match {first}: {why}"
                ));
            } else if let Some(other) = files.insert(shard.index, path.as_path()) {
                let other = journal::shown(other);
                problems.push(format!("error: repeated shard {shard}: {other} and {name}"));
            }
        }
        problems.extend(missing(&files, first.shard.count));
        if problems.is_empty() {
            Ok(Self { first, files })
        } else {
            Err(problems.join("\n"))
        }
    }

    /// Passes each shard's file to `read`, which returns whether it is complete.
    pub(crate) fn read(
        &self,
        mut read: impl FnMut(Reader) -> Result<bool, String>,
    ) -> Result<(), Exit> {
        let mut problems = Vec::new();
        for path in self.files.values() {
            let reader = Reader::open(path).map_err(refuse)?;
            let (name, shard) = (reader.name.clone(), reader.shard);
            if !read(reader).map_err(refuse)? {
                problems.push(format!(
                    "error: incomplete shard {shard}: runs are missing from {name}"
                ));
            }
        }
        if problems.is_empty() {
            return Ok(());
        }
        Err(refuse(format!(
            "{}\n\nrun the command of each incomplete shard again to resume it",
            problems.join("\n")
        )))
    }
}

fn missing(files: &SortedMap<u64, &Path>, count: u64) -> Option<String> {
    let missing: Vec<_> = (1..=count).filter(|it| !files.contains_key(it)).collect();
    let shown = |&index: &u64| Shard { index, count }.to_string();
    let listed: Vec<_> = missing.iter().take(LISTED_MAX).map(shown).collect();
    let listed = listed.join(", ");
    Some(match missing.len() {
        0 => return None,
        1 => format!("error: missing shard {listed}"),
        2..=LISTED_MAX => format!("error: missing shards {listed}"),
        all => format!(
            "error: missing shards {listed} and {} more",
            all - LISTED_MAX
        ),
    })
}

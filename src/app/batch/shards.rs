//! The input of `kdrill merge`: checks that the results files are exactly the shards of one sweep
//! or swarm, and reads them in order.

use std::path::{Path, PathBuf};

use super::journal::{self, Reader};
use super::shard::Shard;
use crate::app::refuse;
use crate::compact::SortedMap;
use crate::os::{Exit, input};

/// The maximum number of missing shards that an error lists.
const LISTED_MAX: usize = 20;

/// Every shard of one sweep or swarm, exactly once.
pub(crate) struct Shards<'a> {
    /// The first file, for the header that all shards share.
    pub(crate) first: Reader,
    files: SortedMap<u64, &'a Path>,
}

impl<'a> Shards<'a> {
    /// Reports all mismatched, repeated and missing shards together.
    pub(crate) fn check(paths: &'a [PathBuf]) -> Result<Self, String> {
        // Thousands of shards cannot all stay open, so each is opened twice.
        let is_stream = |it: &PathBuf| {
            !it.is_file() && (input::is_inherited(it) || (it.exists() && !it.is_dir()))
        };
        if paths.iter().any(is_stream) {
            return Err("error: merge reads regular files, not pipes or devices".to_owned());
        }
        let first = Reader::open(paths.first().ok_or("error: no results file given")?)?;
        let mut files = SortedMap::new();
        let mut problems = Vec::new();
        for path in paths {
            let reader = match Reader::open(path) {
                Ok(reader) => reader,
                Err(problem) => {
                    problems.push(problem);
                    continue;
                }
            };
            let name = &reader.name;
            let shard = reader.shard;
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

    /// Passes each shard's file to `read`, which returns whether it is complete. Returns the oldest
    /// version that wrote one.
    pub(crate) fn read(
        &self,
        mut read: impl FnMut(Reader) -> Result<bool, String>,
    ) -> Result<String, Exit> {
        let mut problems = Vec::new();
        let mut versions = Vec::new();
        for path in self.files.values() {
            let reader = Reader::open(path).map_err(refuse)?;
            let name = reader.name.clone();
            let shard = reader.shard;
            versions.push(reader.header.version.clone());
            if !read(reader).map_err(refuse)? {
                problems.push(format!(
                    "error: incomplete shard {shard}: runs are missing from {name}"
                ));
            }
        }
        if problems.is_empty() {
            return Ok(journal::combine_versions(versions));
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

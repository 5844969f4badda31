//! `--shard I/N` of `kdrill sweep` and `kdrill swarm`: selects every Nth unit of work, so that a
//! job scheduler can spread the runs over machines.

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;

use clap::Args;

const SHARDS_MAX: u64 = 100_000;

/// One of several equal parts of a sweep or swarm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Shard {
    /// From 1 to `count`.
    pub(crate) index: u64,
    pub(crate) count: u64,
}

impl Shard {
    pub(crate) const WHOLE: Self = Self { index: 1, count: 1 };

    /// Whether the unit of work with this index, from 0, belongs to the shard.
    pub(crate) const fn has(self, unit: u64) -> bool {
        unit % self.count == self.index - 1
    }

    /// How many of `units` belong to the shard.
    pub(crate) const fn share_of(self, units: u64) -> u64 {
        units.saturating_sub(self.index - 1).div_ceil(self.count)
    }
}

impl FromStr for Shard {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let number = |text: &str| text.trim().parse::<u64>().ok();
        let (index, count) = text
            .split_once('/')
            .and_then(|(index, count)| number(index).zip(number(count)))
            .ok_or("expected I/N, such as 2/8")?;
        if !(1..=SHARDS_MAX).contains(&count) {
            return Err(format!("N must be between 1 and {SHARDS_MAX}"));
        }
        if !(1..=count).contains(&index) {
            return Err(format!("shards are numbered from 1 to {count}"));
        }
        Ok(Self { index, count })
    }
}

impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.index, self.count)
    }
}

// clap would use a doc comment as the description of the command.
#[cfg_attr(doc, doc = "The results file and shard of a sweep or swarm.")]
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct ShardOptions {
    /// Append each finished run to FILE, and skip the runs that it already has.
    #[arg(long, value_name = "FILE")]
    pub(crate) results: Option<PathBuf>,
    /// Run only part I of N, from 1, and write its results file for `kdrill merge`; by default
    /// NAME.I-of-N.jsonl.
    #[arg(long, value_name = "I/N", conflicts_with = "output")]
    pub(crate) shard: Option<Shard>,
}

impl ShardOptions {
    /// The results file that was named, or else that of the shard.
    pub(crate) fn file(&self, name: &str) -> Option<PathBuf> {
        let default = |it: Shard| format!("{name}.{}-of-{}.jsonl", it.index, it.count).into();
        self.results.clone().or(self.shard.map(default))
    }
}

//! The grid of `kdrill sweep`: its axes, cells and runs. It follows from the header of a results
//! file alone, so merging needs no scenario.

use serde::{Deserialize, Serialize};

use super::range::{Item, Range, Value, kafka_key};
use super::search;
use crate::app::batch::shard::Shard;
use crate::compact::SortedSet;
use crate::text::number;
use crate::text::strings::escaped;

const AXES_MAX: usize = 16;
const CELLS_MAX: u64 = 100_000;
const RUNS_MAX: u64 = 1_000_000;
pub(super) const METRICS_MAX: usize = 32;

/// Everything that decides the runs and the report.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Spec {
    pub(super) scenario: String,
    pub(super) title: String,
    /// A checksum of the scenario's files and of `--set`.
    pub(super) inputs: u32,
    /// The `--set` overrides, with secrets redacted.
    pub(super) set: Vec<String>,
    pub(super) vary: Vec<String>,
    pub(super) find: Option<String>,
    /// The first seed.
    pub(super) seed: u64,
    pub(super) seeds: u32,
    /// Each metric's path and unit.
    pub(super) metrics: Vec<(String, String)>,
    pub(super) has_expectations: bool,
}

/// One `--vary`.
#[derive(Clone, Debug)]
pub(super) struct Axis {
    pub(super) path: String,
    pub(super) values: Vec<Value>,
}

/// `--find`.
#[derive(Clone, Debug)]
pub(super) struct Find {
    pub(super) path: String,
    pub(super) range: Range,
}

/// One combination of values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Point {
    /// The index of the cell; the last axis changes fastest.
    pub(super) cell: usize,
    /// The position in the range of `--find`, or else 0.
    pub(super) at: u64,
}

/// One run: a point and a seed, counted from the first.
pub(super) type Run = (Point, u32);

#[derive(Clone, Debug)]
pub(super) struct Plan {
    pub(super) spec: Spec,
    pub(super) axes: Vec<Axis>,
    pub(super) find: Option<Find>,
}

impl Plan {
    /// Whether it varies the size of the cluster or of the load.
    pub(super) fn is_sizing(&self) -> bool {
        let varied = self.axes.iter().map(|it| &it.path);
        varied
            .chain(self.find.iter().map(|it| &it.path))
            .any(|path| {
                let key = path.rsplit('.').next();
                matches!(key, Some("brokers" | "partitions" | "rate" | "count"))
            })
    }

    /// Parses the axes. A grid that is too large is refused before it is expanded.
    pub(super) fn new(spec: Spec) -> Result<Self, String> {
        if spec.vary.len() > AXES_MAX || spec.metrics.len() > METRICS_MAX || spec.seeds == 0 {
            return Err(format!(
                "error: a sweep takes at most {AXES_MAX} --vary and {METRICS_MAX} metrics, and at \
                 least one seed"
            ));
        }
        let lists = spec.vary.iter().map(|it| option("--vary", it, Item::list));
        let lists = lists.collect::<Result<Vec<_>, _>>()?;
        let find = spec
            .find
            .as_deref()
            .map(|it| option("--find", it, Range::searched));
        let find = find.transpose()?.map(|(path, range)| Find { path, range });
        let counts = lists
            .iter()
            .map(|(_, items)| items.iter().map(Item::count).sum());
        check_size(&counts.collect::<Vec<_>>(), spec.seeds, find.as_ref())?;
        let axes = lists.into_iter().map(|(path, items)| {
            let mut seen = SortedSet::new();
            let values = items.into_iter().flat_map(Item::values);
            let values = values.filter(|it| seen.insert(it.text.clone())).collect();
            Axis { path, values }
        });
        let axes = axes.collect();
        let plan = Self { spec, axes, find };
        let mut seen = SortedSet::new();
        for path in plan.paths() {
            let plain = path.replace(['"', '\'', ' '], "");
            if plain == "scenario.seed" {
                return Err("error: vary the seed with --seed and --seeds".to_owned());
            }
            if !seen.insert(plain) {
                return Err(format!("error: {} is varied twice", escaped(path)));
            }
        }
        Ok(plan)
    }

    fn paths(&self) -> impl Iterator<Item = &str> {
        let axes = self.axes.iter().map(|it| it.path.as_str());
        axes.chain(self.find.iter().map(|it| it.path.as_str()))
    }

    /// A path for headings: only the Kafka property, unless two paths end in the same one.
    pub(super) fn heading(&self, path: &str) -> String {
        let is_unique =
            |key: &&str| self.paths().filter(|it| kafka_key(it) == Some(key)).count() == 1;
        escaped(kafka_key(path).filter(is_unique).unwrap_or(path))
    }

    pub(super) fn cells(&self) -> usize {
        self.axes.iter().map(|it| it.values.len()).product()
    }

    /// The cell's value on each axis.
    pub(super) fn values(&self, mut cell: usize) -> Vec<&Value> {
        let mut values = Vec::new();
        for axis in self.axes.iter().rev() {
            values.push(&axis.values[cell % axis.values.len()]);
            cell /= axis.values.len();
        }
        values.reverse();
        values
    }

    /// The point as values of `--set`.
    pub(super) fn overrides(&self, point: Point) -> Vec<String> {
        let found = self.find.as_ref().map(|it| it.range.value_at(point.at));
        let values = self.values(point.cell).into_iter().chain(&found);
        let pairs = self.paths().zip(values);
        pairs
            .map(|(path, value)| format!("{path}={}", value.text))
            .collect()
    }

    pub(super) fn seed(&self, nth: u32) -> u64 {
        self.spec.seed.wrapping_add(nth.into())
    }

    /// Whether a run belongs to `shard`. A grid is distributed run by run, and a search cell by
    /// cell, because its runs depend on each other.
    pub(super) fn is_in(&self, shard: Shard, (point, nth): Run) -> bool {
        shard.has(match self.find {
            Some(_) => point.cell as u64,
            None => point.cell as u64 * u64::from(self.spec.seeds) + u64::from(nth),
        })
    }

    /// The runs of a shard; for a search, an upper bound.
    pub(super) fn runs(&self, shard: Shard) -> u64 {
        let cells = self.cells() as u64;
        let seeds = u64::from(self.spec.seeds);
        match &self.find {
            Some(find) => shard.share_of(cells) * seeds * search::points_max(&find.range),
            None => shard.share_of(cells * seeds),
        }
    }

    /// `seed 7`, or `5 seeds from 7`.
    pub(super) fn seeds_label(&self) -> String {
        match self.spec.seeds {
            1 => format!("seed {}", self.spec.seed),
            seeds => format!(
                "{} seeds from {}",
                number::count(seeds.into()),
                self.spec.seed
            ),
        }
    }
}

/// Parses `PATH=VALUES`.
fn option<T>(
    flag: &str,
    text: &str,
    parse: impl Fn(&str, &str) -> Result<T, String>,
) -> Result<(String, T), String> {
    let example = "producer.trips.config.linger.ms=0..20";
    let (path, values) = text
        .split_once('=')
        .filter(|(path, _)| !path.trim().is_empty())
        .ok_or_else(|| format!("error: {flag} expects PATH=VALUES, such as {example}"))?;
    let path = path.trim();
    let parsed = parse(path, values);
    let parsed = parsed.map_err(|why| escaped(&format!("error: {flag} {path}: {why}")))?;
    Ok((path.to_owned(), parsed))
}

fn check_size(counts: &[f64], seeds: u32, find: Option<&Find>) -> Result<(), String> {
    let cells: f64 = counts.iter().product();
    let probes = find.map(|it| search::points_max(&it.range));
    let runs = cells * f64::from(seeds) * probes.unwrap_or(1) as f64;
    if cells <= CELLS_MAX as f64 && runs <= RUNS_MAX as f64 {
        return Ok(());
    }
    // Above 2^53 the count is no longer exact.
    let shown = |count: &f64| match *count {
        ..9e15 => number::count(*count as u64),
        _ => format!("{count:.1e}"),
    };
    let factors: Vec<_> = counts.iter().map(shown).collect();
    let product = match factors.len() {
        0 | 1 => String::new(),
        _ => format!("{} = ", factors.join(" × ")),
    };
    let probes = probes.map_or_else(String::new, |it| format!(" × up to {it} values of --find"));
    Err(format!(
        "error: the sweep is too large: {product}{} cells × {} seeds{probes} = {} runs\n\n\
         the limits are {} cells and {} runs; use a larger step, or --find for a boundary",
        shown(&cells),
        number::count(seeds.into()),
        shown(&runs),
        number::count(CELLS_MAX),
        number::count(RUNS_MAX),
    ))
}

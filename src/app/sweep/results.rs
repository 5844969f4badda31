//! Stores the finished runs of `kdrill sweep`, and summarizes each point across its seeds. A run
//! takes 4 bytes, and 8 per metric and per measure of its summary.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::plan::{Plan, Point, Run};
use crate::app::batch::shard::Shard;
use crate::compact::{Sort, SortedMap, push_new};
use crate::insight::comparison::Measure;
use crate::report::Measured;
use crate::session::assumptions::Assumptions;
use crate::text::strings::escaped;

/// The measures that are stored of each run's summary, in the order of their columns.
pub(super) const MEASURES: [Measure; 8] = [
    Measure::Delivered,
    Measure::Latency,
    Measure::SendBlocked,
    Measure::BatchSize,
    Measure::RequestRate,
    Measure::Written,
    Measure::Throughput,
    Measure::Lag,
];

/// How a run ended, from the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Outcome {
    Held,
    /// No expectation failed, but one was not decided.
    Inconclusive,
    Failed,
    /// The scenario rejects these values.
    Invalid,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Verdict {
    pub(super) outcome: Outcome,
    /// The expectations that did not hold, or the scenario's problem.
    pub(super) why: Vec<String>,
    /// The summaries of the run's caveats.
    pub(super) caveats: Vec<String>,
    /// The rows of its summary that have a problem, and those that are undecided.
    pub(super) problems: Vec<String>,
    pub(super) undecided: Vec<String>,
    /// Only the first seed of a point has them.
    pub(super) assumptions: Assumptions,
}

/// One line of the results file.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Record {
    cell: usize,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    at: Option<u64>,
    pub(super) seed: u64,
    pub(super) outcome: Outcome,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    why: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) caveats: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    problems: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    undecided: Vec<String>,
    #[serde(default, skip_serializing_if = "Assumptions::is_empty")]
    assumptions: Assumptions,
    /// As text, because `serde_json` may misread the last bit of a float.
    metrics: Vec<Option<Box<RawValue>>>,
    /// The measures that have a value. A stored run may have none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    summary: BTreeMap<String, Box<RawValue>>,
}

impl Record {
    /// `values` has the metrics and then the [`MEASURES`]. NaN stands for no value.
    pub(super) fn new(plan: &Plan, (point, nth): Run, verdict: Verdict, values: &[f64]) -> Self {
        let (metrics, measures) = values.split_at(plan.spec.metrics.len());
        let measures = MEASURES.iter().zip(measures);
        let raw = |it: &f64| {
            it.is_finite()
                .then(|| RawValue::from_string(it.to_string()).ok())?
        };
        Self {
            cell: point.cell,
            at: plan.find.as_ref().map(|_| point.at),
            seed: plan.seed(nth),
            outcome: verdict.outcome,
            why: verdict.why,
            caveats: verdict.caveats,
            problems: verdict.problems,
            undecided: verdict.undecided,
            assumptions: if nth == 0 {
                verdict.assumptions
            } else {
                Assumptions::default()
            },
            metrics: metrics.iter().map(raw).collect(),
            summary: measures
                .filter_map(|(measure, value)| Some((measure.key().to_owned(), raw(value)?)))
                .collect(),
        }
    }

    fn run(&self, plan: &Plan) -> Option<Run> {
        let nth = u32::try_from(self.seed.wrapping_sub(plan.spec.seed)).ok()?;
        let at = match (&plan.find, self.at) {
            (None, None) => 0,
            (Some(find), Some(at)) if at <= find.range.last() => at,
            _ => return None,
        };
        let cell = self.cell;
        (cell < plan.cells() && nth < plan.spec.seeds).then_some((Point { cell, at }, nth))
    }
}

/// The runs of one point.
#[derive(Debug)]
struct Seeds {
    /// For each seed, 0 until it has run, and then its verdict's number, from 1.
    verdicts: Box<[u32]>,
    /// For each seed, its metrics and measures.
    values: Box<[f64]>,
}

#[derive(Debug, Default)]
pub(super) struct Results {
    points: SortedMap<Point, Seeds>,
    /// The distinct verdicts, stored once because most runs share theirs with many others.
    verdicts: Vec<Verdict>,
    numbers: SortedMap<Verdict, u32>,
    /// The smallest and largest value of each metric and measure in any run.
    pub(super) extremes: SortedMap<usize, (f64, f64)>,
    pub(super) runs: u64,
}

impl Results {
    /// Adds a run, unless it is repeated or not part of the shard.
    pub(super) fn add(
        &mut self,
        plan: &Plan,
        shard: Shard,
        mut record: Record,
    ) -> Result<(), String> {
        let run = record.run(plan).filter(|it| plan.is_in(shard, *it));
        let (point, nth) =
            run.ok_or_else(|| format!("this run is not part of shard {shard} of the sweep"))?;
        let seeds = plan.spec.seeds as usize;
        let metrics = plan.spec.metrics.len();
        let number = |raw: &Option<Box<RawValue>>| match raw {
            Some(raw) => raw.get().parse().ok().filter(|it: &f64| it.is_finite()),
            None => Some(f64::NAN),
        };
        let values: Option<Vec<_>> = record.metrics.iter().map(number).collect();
        let values = values.filter(|it| it.len() == metrics);
        let mut values = values.ok_or_else(|| format!("expected {metrics} numbers as metrics"))?;
        for key in MEASURES.map(Measure::key) {
            let value = number(&record.summary.remove(key));
            values.push(value.ok_or_else(|| format!("expected a number as {key}"))?);
        }
        if let Some(key) = record.summary.keys().next() {
            return Err(format!("unknown measure `{}`", escaped(key)));
        }

        if self.has((point, nth)) {
            return Err(format!(
                "cell {}, seed {} is repeated",
                point.cell, record.seed
            ));
        }
        let is_full = (self.points.len() * seeds) as u64 >= plan.runs(Shard::WHOLE);
        if is_full && !self.points.contains_key(&point) {
            return Err("there are more runs than the sweep can have".to_owned());
        }
        let verdict = Verdict {
            outcome: record.outcome,
            why: record.why.into_iter().map(|it| escaped(&it)).collect(),
            assumptions: record.assumptions,
            problems: record.problems.iter().map(|it| escaped(it)).collect(),
            undecided: record.undecided.iter().map(|it| escaped(it)).collect(),
            caveats: record.caveats.iter().map(|it| escaped(it)).collect(),
        };
        let number = *self.numbers.entry(verdict).or_insert_with_key(|verdict| {
            self.verdicts.push(verdict.clone());
            self.verdicts.len() as u32
        });
        let stored = self.points.entry(point).or_insert_with(|| Seeds {
            verdicts: vec![0; seeds].into(),
            values: vec![f64::NAN; seeds * values.len()].into(),
        });
        stored.verdicts[nth as usize] = number;
        stored.values[nth as usize * values.len()..][..values.len()].copy_from_slice(&values);
        for (metric, value) in values
            .into_iter()
            .enumerate()
            .filter(|(_, it)| !it.is_nan())
        {
            let (min, max) = self.extremes.entry(metric).or_insert((value, value));
            *min = min.min(value);
            *max = max.max(value);
        }
        self.runs += 1;
        Ok(())
    }

    pub(super) fn assumptions(&self) -> Assumptions {
        Assumptions::union(self.verdicts.iter().map(|it| &it.assumptions))
    }

    pub(super) fn has(&self, (point, nth): Run) -> bool {
        self.points
            .get(&point)
            .is_some_and(|it| it.verdicts[nth as usize] != 0)
    }

    /// The finished seeds of a point, with their verdicts and metrics.
    fn finished(&self, point: Point) -> impl Iterator<Item = (u32, &Verdict, &[f64])> {
        self.points.get(&point).into_iter().flat_map(move |seeds| {
            let metrics = seeds.values.len() / seeds.verdicts.len();
            let numbers = seeds.verdicts.iter().enumerate();
            numbers
                .filter(|(_, it)| **it != 0)
                .map(move |(nth, &number)| {
                    let values = &seeds.values[nth * metrics..][..metrics];
                    (nth as u32, &self.verdicts[number as usize - 1], values)
                })
        })
    }

    /// The worst outcome of a point, once all its seeds have run.
    pub(super) fn outcome(&self, point: Point) -> Option<Outcome> {
        let is_complete = !self.points.get(&point)?.verdicts.contains(&0);
        self.finished(point)
            .map(|(_, it, _)| it.outcome)
            .max()
            .filter(|_| is_complete)
    }

    /// Every run, in the order of the grid.
    pub(super) fn records<'a>(&'a self, plan: &'a Plan) -> impl Iterator<Item = Record> + 'a {
        self.points.keys().flat_map(move |&point| {
            self.finished(point).map(move |(nth, verdict, values)| {
                Record::new(plan, (point, nth), verdict.clone(), values)
            })
        })
    }

    pub(super) fn summary(&self, plan: &Plan, point: Point) -> Summary {
        let mut summary = Summary::default();
        let mut values = vec![Vec::new(); plan.spec.metrics.len() + MEASURES.len()];
        for (nth, verdict, metrics) in self.finished(point) {
            let Verdict {
                outcome,
                why,
                caveats,
                ..
            } = verdict;
            for caveat in caveats {
                push_new(&mut summary.caveats, caveat.clone());
            }
            for row in &verdict.problems {
                push_new(&mut summary.problems, row.clone());
            }
            for row in &verdict.undecided {
                push_new(&mut summary.undecided, row.clone());
            }
            summary.runs += 1;
            match outcome {
                Outcome::Held => summary.held += 1,
                Outcome::Invalid => {
                    summary.invalid.get_or_insert_with(|| why.join("; "));
                }
                Outcome::Failed | Outcome::Inconclusive => {
                    summary.inconclusive += u32::from(*outcome == Outcome::Inconclusive);
                    summary.first_failure.get_or_insert(nth);
                    for name in why {
                        summary.count_failure(name);
                    }
                }
            }
            for (values, value) in values
                .iter_mut()
                .zip(metrics)
                .filter(|(_, it)| !it.is_nan())
            {
                values.push(*value);
            }
        }
        summary.metrics = values.into_iter().map(Spread::of).collect();
        summary.measures = summary.metrics.split_off(plan.spec.metrics.len());
        summary
    }
}

/// The aggregate of a point's finished seeds.
#[derive(Debug, Default)]
pub(super) struct Summary {
    pub(super) runs: u32,
    pub(super) held: u32,
    pub(super) inconclusive: u32,
    /// Why the values are invalid.
    pub(super) invalid: Option<String>,
    /// The expectations that did not always hold, and in how many seeds.
    pub(super) failures: Vec<(String, u32)>,
    pub(super) first_failure: Option<u32>,
    /// Those of any seed.
    pub(super) caveats: Vec<String>,
    pub(super) problems: Vec<String>,
    pub(super) undecided: Vec<String>,
    /// `None` where no seed has a value.
    pub(super) metrics: Vec<Option<Spread>>,
    /// The same for each of the [`MEASURES`].
    pub(super) measures: Vec<Option<Spread>>,
}

impl Summary {
    fn count_failure(&mut self, name: &str) {
        match self.failures.iter_mut().find(|(known, _)| known == name) {
            Some((_, count)) => *count += 1,
            None => self.failures.push((name.to_owned(), 1)),
        }
    }

    /// The share of seeds whose expectations held, if there is one.
    pub(super) fn share(&self, plan: &Plan) -> Option<f64> {
        let is_judged =
            plan.spec.has_expectations && self.invalid.is_none() && self.runs > self.inconclusive;
        Measured::new(is_judged.then(|| f64::from(self.held) / f64::from(self.runs))).get()
    }

    pub(super) fn status(&self, plan: &Plan) -> &'static str {
        match self.held {
            _ if self.invalid.is_some() => "invalid",
            _ if !plan.spec.has_expectations => "measured",
            held if held == self.runs => "held",
            held if held + self.inconclusive == self.runs => "inconclusive",
            0 => "failed",
            _ => "mixed",
        }
    }

    /// Why the expectations did not hold; empty if they did.
    pub(super) fn note(&self) -> String {
        let verb = match self.runs - self.held {
            others if others == self.inconclusive => "inconclusive",
            _ => "failed",
        };
        match (&self.invalid, &self.failures[..]) {
            (Some(problem), _) => format!("invalid: {problem}"),
            (None, []) => String::new(),
            (None, [(name, _)]) => format!("{verb}: {name}"),
            (None, [(name, _), more @ ..]) => format!("{verb}: {name}, and {} more", more.len()),
        }
    }
}

/// A metric across seeds.
#[derive(Clone, Copy, Debug, Serialize)]
pub(super) struct Spread {
    pub(super) median: f64,
    pub(super) min: f64,
    pub(super) max: f64,
    /// The seeds in which the metric has a value.
    pub(super) seeds: usize,
}

impl Spread {
    fn of(mut values: Vec<f64>) -> Option<Self> {
        values.stable_sort_by(f64::total_cmp);
        let min = *values.first()?;
        let max = *values.last()?;
        let seeds = values.len();
        let median = f64::midpoint(values[(seeds - 1) / 2], values[seeds / 2]);
        Some(Self {
            median: Measured::new(Some(median)).get()?,
            min,
            max,
            seeds,
        })
    }
}

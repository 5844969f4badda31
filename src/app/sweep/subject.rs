//! The scenario under test in `kdrill sweep`: validates the options against it, and simulates one
//! run of a cell.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::SweepArgs;
use super::plan::{METRICS_MAX, Plan, Point, Run, Spec};
use super::range::part;
use super::results::{MEASURES, Outcome, Record, Verdict};
use crate::app::rendered;
use crate::insight::observation::metrics::{Metric, path, pattern};
use crate::insight::verdict::expect::judge::{self, overruling::Ground};
use crate::os::{input, interrupt, print_error};
use crate::report::Measured;
use crate::report::summary::{Mark, SummaryTable, stored};
use crate::scenario::secrets::redact_override;
use crate::scenario::transplant::standalone::without_host_path;
use crate::scenario::{Overrides, Problem, Problems, Scenario};
use crate::session::assumptions::Assumptions;
use crate::session::{Memory, Session};
use crate::sim::time::SimTime;
use crate::text::strings::escaped;

/// The maximum number of cells that are loaded to find a valid one before the sweep starts.
const TRIED_CELLS_MAX: u64 = 64;

/// The metrics of a moved scenario without `--metric`. Its expectations are only the host's.
pub(super) const HARM: [&str; 4] = [
    "ledger.records-failed",
    "ledger.records-refused",
    "ledger.records-lost-acknowledged",
    "ledger.records-duplicated",
];

pub(super) struct Subject {
    pub(super) plan: Plan,
    /// The scenario with `--set`, but nothing varied.
    pub(super) base: Scenario,
    /// A run stops here, unless its scenario ends earlier.
    until: SimTime,
    _frozen: input::Frozen,
}

impl Subject {
    /// The error is a complete message.
    pub(super) fn new(args: &SweepArgs) -> Result<Self, String> {
        let plan = Plan::new(Spec {
            vary: args.vary.clone(),
            find: args.find.clone(),
            seeds: args.seeds,
            ..Spec::default()
        })?;
        let frozen = input::freeze();
        let overrides = Overrides {
            seed: args.seed,
            set: [args.set.clone(), args.cluster.overrides()].concat(),
            ..Overrides::default()
        };
        let base = args.cluster.open(&args.scenario, &overrides)?;
        let mut subject = Self {
            plan,
            base,
            until: SimTime::NEVER,
            _frozen: frozen,
        };
        subject.plan.spec.seed = subject.base.config.seed;
        let valid = subject.first_valid()?;
        for note in &valid.notes {
            print_error(&note.rendered);
        }
        subject.refuse_secrets()?;
        let is_moved = !args.cluster.is_as_written();
        let mut metrics = args.metrics.clone();
        if is_moved && metrics.is_empty() {
            metrics = HARM.map(str::to_owned).to_vec();
        }
        if is_moved && !valid.expectations.is_empty() {
            let names = valid.expectations.iter().map(|it| escaped(&it.name));
            let names = names.collect::<Vec<_>>().join("; ");
            print_error(&format!(
                "note: `held` checks only these expectations: {names}"
            ));
        }
        if is_moved && args.seeds > 1 {
            print_error(
                "note: all seeds have the same targets, whereas `run --seed` can choose others. To \
                 repeat a run, use the scenario that `kdrill show` prints with this sweep's --on, \
                 --variant, --seed and --set",
            );
        }
        let spec = Spec {
            scenario: subject.base.name.clone(),
            title: subject.base.title.clone(),
            inputs: subject.checksum(is_moved),
            set: overrides.set.iter().map(|it| redact_override(it)).collect(),
            metrics: subject.expand_metrics(&metrics, &valid)?,
            has_expectations: !valid.expectations.is_empty(),
            ..subject.plan.spec.clone()
        };
        if !spec.has_expectations && spec.find.is_some() {
            return Err(
                "error: the scenario has no expectations\n\nadd an [[expect]] table".to_owned(),
            );
        }
        subject.plan.spec = spec;
        Ok(subject)
    }

    /// A single cell, with `seeds` runs from the seed of `base`.
    pub(super) fn of_seeds(base: Scenario, seeds: u32, until: SimTime) -> Result<Self, String> {
        let plan = Plan::new(Spec {
            seed: base.config.seed,
            seeds,
            ..Spec::default()
        })?;
        Ok(Self {
            plan,
            base,
            until,
            _frozen: input::freeze(),
        })
    }

    /// Loads the scenario of one run.
    pub(super) fn open(&self, (point, nth): Run) -> Result<Scenario, Problems> {
        self.open_with(self.plan.overrides(point), self.plan.seed(nth))
    }

    fn open_with(&self, set: Vec<String>, seed: u64) -> Result<Scenario, Problems> {
        let mut overrides = self.base.origin.overrides.clone();
        overrides.set.extend(set);
        overrides.seed = Some(seed);
        self.base.reopen(&overrides)
    }

    /// Points across the whole grid, each of which is loaded on demand.
    fn spread(&self) -> impl Iterator<Item = Result<Scenario, Problems>> {
        let cells = self.plan.cells() as u64;
        let tried = cells.min(TRIED_CELLS_MAX);
        let positions = match &self.plan.find {
            Some(find) => (0..=8).rev().map(|nth| find.range.sample(nth, 8)).collect(),
            None => vec![0],
        };
        (0..tried).flat_map(move |nth| {
            let cell = part(cells - 1, nth, (tried - 1).max(1)) as usize;
            let positions = positions.clone().into_iter();
            positions.map(move |at| self.open((Point { cell, at }, 0)))
        })
    }

    /// A valid cell. If there is none, the mistake is most likely in a path.
    fn first_valid(&self) -> Result<Scenario, String> {
        let mut rejections = Vec::new();
        for loaded in self.spread() {
            match loaded {
                Ok(loaded) => return Ok(loaded),
                Err(problems) => rejections.push(problems),
            }
        }
        let is_exhaustive = self.plan.cells() as u64 <= TRIED_CELLS_MAX;
        let is_about_path = |problems: &Problems| problems.iter().any(|it| it.is_about_path);
        match rejections.first() {
            Some(first) if is_exhaustive || rejections.iter().all(is_about_path) => Err(format!(
                "{}\nerror: no cell of the sweep is valid",
                rendered(first)
            )),
            _ => Ok(self.base.clone()),
        }
    }

    /// Refuses to vary a secret, because varied values appear in every report. This also catches a
    /// mistyped Kafka property, which would make all cells equal.
    fn refuse_secrets(&self) -> Result<(), String> {
        let found = self
            .plan
            .find
            .iter()
            .map(|it| (&it.path, it.range.value_at(0).text));
        let varied = self.plan.axes.iter().flat_map(|axis| {
            axis.values
                .iter()
                .map(move |it| (&axis.path, it.text.clone()))
        });
        for (path, value) in varied.chain(found) {
            // A short number is shown under an unknown name too, but a word is not.
            let sets = [value.as_str(), "word"].map(|it| format!("{path}={it}"));
            if sets.iter().any(|it| redact_override(it) != *it) {
                return Err(format!(
                    "error: cannot vary {}: the property is unknown, or its values may be secret",
                    escaped(path)
                ));
            }
        }
        Ok(())
    }

    /// Covers `--set`, the scenario's files, and the files that varied values name.
    fn checksum(&self, is_moved: bool) -> u32 {
        let mut hasher = crc32fast::Hasher::new();
        hasher.update(self.base.origin.overrides.set.join("\n").as_bytes());
        let moved = is_moved.then(|| without_host_path(&self.base));
        hasher.update(moved.as_ref().unwrap_or(&self.base.text).as_bytes());
        input::hash(self.base.files(), &mut hasher);
        for axis in &self.plan.axes {
            // Amounts start with a digit and have no extension, unlike `2024.csv`.
            let may_name_file = |text: &&String| {
                let extension = text.rsplit_once('.').map_or("0", |(_, it)| it);
                ![text.as_str(), extension]
                    .iter()
                    .all(|it| it.starts_with(char::is_numeric))
            };
            for text in axis.values.iter().map(|it| &it.text).filter(may_name_file) {
                let loaded = self.open_with(vec![format!("{}={text}", axis.path)], 0);
                let mut files = loaded.map_or_else(|it| it.files(), |it| it.files().to_vec());
                files.retain(|it| !self.base.files().contains(it));
                input::hash(&files, &mut hasher);
            }
        }
        hasher.finalize()
    }

    /// The path and unit of each metric. A metric need not exist in every cell.
    fn expand_metrics(
        &self,
        wanted: &[String],
        valid: &Scenario,
    ) -> Result<Vec<(String, String)>, String> {
        let mut all = Vec::new();
        for text in wanted {
            let (written, reduction) = split_reduction(text);
            let expand = |loaded: &Scenario| {
                let describe = |it: Metric| {
                    let unit = it.definition().unit.symbol().to_owned();
                    (format!("{}{reduction}", it.path(&loaded.config)), unit)
                };
                let metrics = pattern::expand(written, &loaded.config).or_else(|problem| {
                    match &loaded.config.producers[..] {
                        [_only] => {
                            pattern::expand(&format!("producer.*.{written}"), &loaded.config)
                                .or(Err(problem))
                        }
                        _ => Err(problem),
                    }
                });
                metrics.map(|it| it.into_iter().map(describe).collect::<Vec<_>>())
            };
            let elsewhere = || self.spread().flatten().find_map(|it| expand(&it).ok());
            let metrics = expand(valid).or_else(|problem| elsewhere().ok_or(problem));
            for metric in metrics.map_err(|it| unknown_metric(text, it))? {
                if !all.contains(&metric) {
                    all.push(metric);
                }
            }
        }
        if all.len() > METRICS_MAX {
            let count = all.len();
            return Err(format!(
                "error: --metric selects {count} metrics; the limit is {METRICS_MAX}"
            ));
        }
        Ok(all)
    }

    /// Performs one run; `None` if it was stopped.
    pub(super) fn run(&self, run: Run, stop: &Arc<AtomicBool>) -> Option<Record> {
        let invalid = |why: String| {
            let metrics = vec![f64::NAN; self.plan.spec.metrics.len() + MEASURES.len()];
            let verdict = Verdict {
                outcome: Outcome::Invalid,
                why: vec![why],
                caveats: Vec::new(),
                problems: Vec::new(),
                undecided: Vec::new(),
                assumptions: Assumptions::default(),
            };
            Some((verdict, metrics))
        };
        let simulate = || match self.open(run) {
            Ok(scenario) => self.simulate(scenario, stop),
            Err(problems) => invalid(problems.iter().next().map_or("", Problem::title).to_owned()),
        };
        let (verdict, metrics) = catch_unwind(AssertUnwindSafe(simulate))
            .unwrap_or_else(|_printed| invalid("the simulator panicked".to_owned()))?;
        Some(Record::new(&self.plan, run, verdict, &metrics))
    }

    fn simulate(&self, scenario: Scenario, stop: &Arc<AtomicBool>) -> Option<(Verdict, Vec<f64>)> {
        let config = Arc::clone(&scenario.config);
        let mut session = Session::open(scenario, Memory::ForwardsOnly);
        let mut tracked = Vec::new();
        for (text, _) in &self.plan.spec.metrics {
            let (written, reduction) = split_reduction(text);
            let metric = path::resolve(written, &config).ok();
            tracked.push(metric.and_then(|it| Some((session.track(it).ok()?, reduction))));
        }
        let _settling = interrupt::stop_at(stop);
        let continues = |_now| !stop.load(Ordering::Relaxed);
        session.advance_while(self.until, continues).ok()?;
        session.finish();
        let sampler = session.insight().sampler();
        let metrics = tracked.into_iter().map(|tracked| {
            let value = tracked.and_then(|(id, reduction)| {
                let samples = sampler.series(id).total();
                match reduction {
                    ":min" => Some(samples.min),
                    ":max" => Some(samples.max),
                    ":mean" => samples.mean(),
                    _ => sampler.value(id),
                }
            });
            // Adding zero turns -0 into 0.
            Measured::new(value).get().map_or(f64::NAN, |it| it + 0.0)
        });
        let summary = session.run_summary();
        let value = |measure| stored(measure, summary.value(measure)?).as_f64();
        let measures = MEASURES.map(|it| value(it).unwrap_or(f64::NAN));
        let values = metrics.chain(measures).collect();
        interrupt::check().ok()?;
        let table = SummaryTable::of(&session, &summary);
        Some((verdict(&session, &self.plan, &table), values))
    }
}

fn verdict(session: &Session, plan: &Plan, table: &SummaryTable) -> Verdict {
    let judgements = session.insight().judgements();
    let overall = judge::Outcome::overall(judgements.iter().map(|it| it.outcome));
    let deciding = judgements.iter().filter(|it| it.outcome == overall);
    let (outcome, mut why) = match overall {
        judge::Outcome::Held => (Outcome::Held, Vec::new()),
        judge::Outcome::Failed => {
            // Each run has a time of its own, which a cell of many runs would repeat.
            let reasons = deciding.map(|it| match it.ground {
                Some(Ground::Continued(_)) => format!("{} (if the run continues)", it.name),
                Some(Ground::Moved(_)) => format!("{} (with the fault moved)", it.name),
                _ => it.name.clone(),
            });
            (Outcome::Failed, reasons.map(|it| escaped(&it)).collect())
        }
        judge::Outcome::Inconclusive | judge::Outcome::Pending => {
            let reasons = deciding.map(|it| escaped(&format!("{} ({})", it.name, it.observed)));
            (Outcome::Inconclusive, reasons.collect())
        }
    };
    why.dedup();
    let caveats = session.caveats().into_iter();
    let caveats = caveats.map(|it| it.summary).collect();
    Verdict {
        outcome,
        why,
        caveats,
        problems: table.marked(Mark::Problem),
        undecided: table.marked(Mark::Unknown),
        assumptions: Assumptions::of_compared(session, plan.is_sizing()),
    }
}

/// Splits `PATH:max` before the colon.
fn split_reduction(text: &str) -> (&str, &str) {
    let mut reductions = [":last", ":min", ":max", ":mean"].into_iter();
    let split = reductions.find_map(|it| Some((text.strip_suffix(it)?, it)));
    split.unwrap_or((text, ""))
}

fn unknown_metric(text: &str, problem: path::PathProblem) -> String {
    let hint = match problem.nearest {
        _ if split_reduction(text).0.contains(':') => {
            "a metric may end in :last, :min, :max or :mean".to_owned()
        }
        Some(near) => format!("did you mean `{}`?", escaped(&near)),
        None => "`kdrill metrics SCENARIO` lists the available metrics".to_owned(),
    };
    let text = escaped(text);
    let message = escaped(&problem.message);
    format!("error: --metric {text}: {message}\n\n{hint}")
}

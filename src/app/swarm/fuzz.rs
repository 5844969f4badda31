//! `kdrill swarm`: runs seeds in parallel and reports the results.

use std::fmt::Write as _;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::check::DUPLICATES_KEY;
use super::exemption::Coverage;
use super::{Broken, Invariant, Shrunk, SwarmArgs, Verdict, draw, run_plan, shrink};
use crate::app::batch::pool::{self, Pool};
use crate::app::batch::progress::Progress;
use crate::app::{print, refuse, rendered, unwritten};
use crate::compact::Sort;
use crate::os::output::Destination;
use crate::os::progress::interrupt_flag;
use crate::os::{Content, Exit, print_error};
use crate::scenario::{Overrides, open, select};
use crate::text::strings::escaped;

/// The maximum number of failures to minimize. The rest show only their first violation.
const SHRUNK_MAX: usize = 10;

/// Runs the swarm and prints the results.
pub(super) fn run(args: &SwarmArgs) -> Exit {
    let interrupted = interrupt_flag();
    if args.scenarios.is_empty() {
        let found = run_all(args, &interrupted);
        report(found, args.seed, args.output.as_deref(), &interrupted)
    } else {
        check_files(args, &interrupted)
    }
}

/// Totals of the runs so far. They do not depend on the order of the runs.
#[derive(Debug, Default)]
pub(super) struct Totals {
    pub(super) runs: u64,
    records: u64,
    pub(super) coverage: Coverage,
    outcomes: Vec<(String, u64)>,
    /// Failing seeds and their violations.
    pub(super) failures: Vec<(u64, Vec<Broken>)>,
}

impl Totals {
    /// Adds one run's counts, and its violations if it has any.
    pub(super) fn add(
        &mut self,
        seed: u64,
        broken: Vec<Broken>,
        records: u64,
        outcomes: impl Iterator<Item = (String, u64)>,
        coverage: &Coverage,
    ) {
        self.runs += 1;
        self.records = self.records.saturating_add(records);
        self.coverage.merge(coverage);
        for (what, count) in outcomes {
            match self.outcomes.iter_mut().find(|(known, _)| *known == what) {
                Some((_, sum)) => *sum = sum.saturating_add(count),
                None => self.outcomes.push((what, count)),
            }
        }

        if !broken.is_empty() {
            self.failures.push((seed, broken));
        }
    }
}

/// Prints the summary, and each failure with its minimized scenario.
pub(super) fn report(
    mut found: Totals,
    first_seed: u64,
    output: Option<&Path>,
    interrupted: &AtomicBool,
) -> Exit {
    found.failures.stable_sort_by_key(|(seed, _)| *seed);
    let mut text = summary(first_seed, &found);
    let mut exit = Exit::Held;
    for (index, (seed, broken)) in found.failures.iter().enumerate() {
        exit = exit.merge(Exit::Failed);
        let Some(first) = broken.first() else {
            continue;
        };
        if index >= SHRUNK_MAX || interrupted.load(Ordering::Relaxed) {
            let _written = writeln!(text, "\nseed {seed}: {first}");
            continue;
        }
        exit = exit.merge(report_failure(output, &mut text, *seed, broken, first));
    }
    if interrupted.load(Ordering::Relaxed) {
        exit = exit.merge(Exit::Interrupted);
    }
    exit.merge(print(&text))
}

/// Runs all seeds on a pool of worker threads.
fn run_all(args: &SwarmArgs, interrupted: &Arc<AtomicBool>) -> Totals {
    let mut found = Totals::default();
    let mut progress = Progress::new(args.runs);
    let pool = Pool {
        jobs: pool::jobs(args.jobs),
        stop: interrupted,
    };
    let seeds = (0..args.runs).map(|index| args.seed.wrapping_add(index));
    let judge = |seed| (seed, run_plan(&draw(seed)));
    pool.run(seeds, judge, |(seed, (verdict, coverage))| {
        if let Some(first) = verdict.broken.first() {
            progress.print(&format!("seed {seed}: {}", one_line(first)));
        }
        let outcomes = verdict.fates.iter();
        let outcomes = outcomes.map(|&(what, count)| (what.to_owned(), count));
        found.add(seed, verdict.broken, verdict.records, outcomes, &coverage);
        progress.show(found.runs, found.failures.len());
    });
    found
}

fn one_line(broken: &Broken) -> String {
    let text = broken.to_string();
    text.lines().next().unwrap_or_default().to_owned()
}

fn summary(first_seed: u64, found: &Totals) -> String {
    let last = first_seed.wrapping_add(found.runs.saturating_sub(1));
    let mut text = format!(
        "{} runs, seeds {first_seed} to {last}: {} records, {} failures\n",
        found.runs,
        found.records,
        found.failures.len(),
    );
    for (what, count) in &found.outcomes {
        let what = if what == DUPLICATES_KEY {
            "duplicates"
        } else {
            what
        };
        let _written = writeln!(text, "  {what:<24} {count:>12}");
    }
    let _written = writeln!(text, "\n{}", found.coverage);
    text
}

/// Reports a failure: its violations, replay command and minimized scenario.
fn report_failure(
    output: Option<&Path>,
    text: &mut String,
    seed: u64,
    all: &[Broken],
    first: &Broken,
) -> Exit {
    let _written = writeln!(text, "\nseed {seed}");
    for broken in all {
        let _written = writeln!(text, "  {broken}");
    }
    let _written = writeln!(text, "  replay: kdrill swarm --runs 1 --seed {seed}");
    let plan = draw(seed);
    let shrunk = shrink(&plan, first);
    let _written = writeln!(
        text,
        "  minimized to {} of {} faults in {} runs",
        shrunk.plan.episodes.len(),
        plan.episodes.len(),
        shrunk.runs,
    );
    let file = file_of(&shrunk);
    let Some(folder) = output else {
        let _written = writeln!(text, "\n{file}");
        return Exit::Held;
    };
    write_file(&folder.join(format!("swarm-{seed}.toml")), &file, text)
}

fn write_file(path: &Path, file: &str, text: &mut String) -> Exit {
    // If the directory cannot be created, the write reports the error.
    let _made = path.parent().map(std::fs::create_dir_all);
    // An earlier file of this seed may have been edited since.
    let written = if std::fs::read_to_string(path).is_ok_and(|it| it == file) {
        Ok(path.to_owned())
    } else {
        Destination::unused(path, Content::Toml)
            .and_then(|(destination, path)| destination.write(file).map(|()| path))
    };
    match written {
        Ok(path) => {
            let path = escaped(&path.display().to_string());
            let _written = writeln!(text, "  wrote {path}; check it with: kdrill swarm {path}");
            Exit::Held
        }
        Err(error) => unwritten(error),
    }
}

/// A scenario that reproduces the failure.
fn file_of(shrunk: &Shrunk) -> String {
    let Shrunk { plan, broken, .. } = shrunk;
    let mut question = format!(
        "Why does swarm run {} violate {}?\n#\n# {}\n#\n# Check it: kdrill swarm FILE",
        plan.seed,
        broken.invariant.name(),
        one_line(broken),
    );
    if plan.seed > i64::MAX as u64 {
        question.push_str("\n#\n# The seed was truncated to 63 bits to fit a TOML integer.");
    }
    plan.toml(&question, expectation(broken.invariant))
}

/// The expectation that corresponds to an invariant, if any.
const fn expectation(invariant: Invariant) -> &'static str {
    match invariant {
        Invariant::AcknowledgedStays => "[[expect]]\nno = [\"acknowledged-loss\"]\n",
        Invariant::AtMostOnce | Invariant::TwiceOnlyIfRetried => {
            "[[expect]]\nno = [\"duplicate\"]\n"
        }
        Invariant::OrderKept => "[[expect]]\nno = [\"reorder\"]\n",
        Invariant::Drained => {
            "[[expect]]\nname = \"no records are pending\"\n\
             metric = \"ledger.records-under-way\"\nequals = 0\n"
        }
        _ => "",
    }
}

/// Appends the verdict on an existing scenario.
pub(super) fn report_file(text: &mut String, name: &str, broken: &[Broken]) -> Exit {
    let (verdict, exit) = match broken {
        [] => ("holds", Exit::Held),
        _ => ("BROKEN", Exit::Failed),
    };
    let _written = writeln!(text, "{name}: {verdict}");
    for broken in broken {
        let _written = writeln!(text, "  {broken}");
    }
    exit
}

/// Checks existing scenarios.
fn check_files(args: &SwarmArgs, interrupted: &AtomicBool) -> Exit {
    let mut exit = Exit::Held;
    let mut text = String::new();
    let mut total = Coverage::default();
    for wanted in select::select(&args.scenarios) {
        if interrupted.load(Ordering::Relaxed) {
            return Exit::Interrupted;
        }
        let opened = wanted.map_err(|it| it.to_string()).and_then(|source| {
            let name = select::shown(&source);
            let scenario = open(source, &Overrides::default()).map_err(|it| rendered(&it))?;
            Ok((name, scenario))
        });
        match opened {
            Ok((name, scenario)) => {
                let (Verdict { broken, .. }, coverage) =
                    super::judge_run(&scenario.config, super::Ending::Open);
                total.merge(&coverage);
                exit = exit.merge(report_file(&mut text, &name, &broken));
            }
            Err(problem) => exit = exit.merge(refuse(problem)),
        }
    }
    exit = exit.merge(print(&text));
    if !text.is_empty() {
        // Standard output holds only the results, for scripts.
        print_error(&total.to_string());
    }
    exit
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::Source;

    #[test]
    fn a_failure_file_is_a_loadable_scenario_that_names_the_violated_invariant() {
        let broken = Broken {
            invariant: Invariant::Drained,
            text: "one thing\nand more".to_owned(),
        };
        let plan = draw(3);
        let runs = 1;
        let text = file_of(&Shrunk { plan, broken, runs });
        assert!(text.starts_with("# Why does swarm run 3 violate drained?\n"));
        let name = "swarm-3".to_owned();
        let scenario = open(Source::Text { name, text }, &Overrides::default());
        assert_eq!(
            scenario.map(|scenario| scenario.expectations.len()).ok(),
            Some(1)
        );
    }
}

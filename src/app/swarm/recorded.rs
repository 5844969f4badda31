//! `kdrill swarm --results` and `--shard`: records each run in a results file, so that a swarm can
//! be resumed, split and merged.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use serde::{Deserialize, Serialize};
use strum::VariantArray;

use super::exemption::Coverage;
use super::fuzz::{self, Totals};
use super::{Broken, Ending, Invariant, SwarmArgs, Verdict, draw, judge_run, run_plan};
use crate::app::batch::journal::{self, Header, Journal, Kind};
use crate::app::batch::pool::{self, Pool};
use crate::app::batch::progress::Progress;
use crate::app::batch::shard::Shard;
use crate::app::batch::shards::Shards;
use crate::app::{print, refuse, rendered};
use crate::compact::{Sort, SortedMap, SortedSet};
use crate::os::progress::interrupt_flag;
use crate::os::{Exit, input, print_error};
use crate::scenario::{Overrides, Source, open, select};
use crate::text::strings::{append, escaped, escaped_lines};

/// Everything that determines the runs; stored in the results file's header.
#[derive(Debug, Serialize, Deserialize)]
struct Spec {
    runs: u64,
    seed: u64,
    /// The scenarios to check; empty if they are generated.
    scenarios: Vec<String>,
    /// A checksum of their files.
    inputs: u32,
}

/// One line of the results file.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Record {
    /// The index of the run, from 0.
    run: u64,
    records: u64,
    outcomes: Vec<(String, u64)>,
    exemptions: Coverage,
    /// Each violated invariant with its description.
    violations: Vec<(String, String)>,
}

impl Record {
    fn new(run: u64, (verdict, exemptions): (Verdict, Coverage)) -> Self {
        let violation = |it: Broken| (it.invariant.name().to_owned(), it.text);
        let outcomes = verdict.fates.into_iter();
        Self {
            run,
            records: verdict.records,
            outcomes: outcomes
                .map(|(what, count)| (what.to_owned(), count))
                .collect(),
            exemptions,
            violations: verdict.broken.into_iter().map(violation).collect(),
        }
    }
}

/// The runs that have finished.
struct Finished<'a> {
    spec: &'a Spec,
    runs: SortedSet<u64>,
    totals: Totals,
}

impl<'a> Finished<'a> {
    fn new(spec: &'a Spec) -> Self {
        let (runs, totals) = Default::default();
        Self { spec, runs, totals }
    }

    fn add(&mut self, record: Record, shard: Shard) -> Result<(), String> {
        if record.run >= self.spec.runs || !shard.has(record.run) {
            return Err(format!("run {} is not part of shard {shard}", record.run));
        }
        if !self.runs.insert(record.run) {
            return Err(format!("run {} is repeated", record.run));
        }
        let broken = record.violations.into_iter().map(|(name, text)| {
            let known = Invariant::VARIANTS.iter().find(|it| it.name() == name);
            let invariant = *known.ok_or_else(|| format!("unknown invariant `{name}`"))?;
            let text = escaped_lines(&text);
            Ok(Broken { invariant, text })
        });
        let broken = broken.collect::<Result<_, String>>()?;
        let outcomes = record
            .outcomes
            .iter()
            .map(|(what, count)| (escaped(what), *count));
        let seed = self.spec.seed.wrapping_add(record.run);
        self.totals
            .add(seed, broken, record.records, outcomes, &record.exemptions);
        Ok(())
    }

    /// Prints what a swarm without a results file prints.
    fn report(self, output: Option<&Path>, interrupted: &AtomicBool) -> Exit {
        if self.spec.scenarios.is_empty() {
            return fuzz::report(self.totals, self.spec.seed, output, interrupted);
        }
        let failures: SortedMap<_, _> = self.totals.failures.into_iter().collect();
        let mut text = String::new();
        let mut exit = Exit::Held;
        for (run, name) in (0..).zip(&self.spec.scenarios) {
            let broken = failures.get(&run).map_or(&[][..], Vec::as_slice);
            exit = exit.merge(fuzz::report_file(&mut text, &escaped(name), broken));
        }
        exit = exit.merge(print(&text));
        print_error(&self.totals.coverage.to_string());
        exit
    }

    /// Prints the size and the failures of one shard.
    fn report_shard(mut self, shard: Shard, file: &Path) -> Exit {
        self.totals.failures.stable_sort_by_key(|(seed, _)| *seed);
        let runs = self.totals.runs;
        let failures = &self.totals.failures;
        let file = journal::shown(file);
        let failed = failures.len();
        let mut text = format!("shard {shard}: {runs} runs, {failed} failures, in {file}\n");
        for (seed, broken) in failures {
            let scenario = usize::try_from(*seed)
                .ok()
                .and_then(|it| self.spec.scenarios.get(it));
            let name = scenario.map_or_else(|| format!("seed {seed}"), |it| escaped(it));
            for broken in broken {
                append(&mut text, format_args!("{name}: {broken}\n"));
            }
        }
        let exit = if failed == 0 {
            Exit::Held
        } else {
            Exit::Failed
        };
        exit.merge(print(&text))
    }
}

pub(super) fn record(args: &SwarmArgs, file: &Path) -> Result<Exit, Exit> {
    let _frozen = input::freeze();
    let (spec, sources) = specify(args).map_err(refuse)?;
    let shard = args.shards.shard.unwrap_or(Shard::WHOLE);
    let mut finished = Finished::new(&spec);
    let mut journal = Journal::open(file)?;
    let header = Header::new(Kind::Swarm, shard, &spec);
    journal.resume(&header, |record| finished.add(record, shard))?;
    let total = shard.share_of(spec.runs);
    let mut progress = Progress::resuming(total, finished.totals.runs, file);
    let resumed = finished.runs.clone();
    let stop = interrupt_flag();
    let runs = (0..total).map(|nth| nth * shard.count + shard.index - 1);
    let judge = |run: u64| match usize::try_from(run).ok().and_then(|it| sources.get(it)) {
        None => Record::new(run, run_plan(&draw(spec.seed.wrapping_add(run)))),
        Some(source) => Record::new(run, judge_source(source)),
    };
    let pool = Pool {
        jobs: pool::jobs(args.jobs),
        stop: &stop,
    };
    let mut written = Ok(());
    pool.run(runs.filter(|it| !resumed.contains(it)), judge, |record| {
        if written.is_ok() {
            written = journal.append(&record);
            let _new = finished.add(record, shard);
            progress.show(finished.totals.runs, finished.totals.failures.len());
        }
        stop.fetch_or(written.is_err(), Ordering::Relaxed);
    });
    drop(progress);
    let synced = written.and_then(|()| journal.sync());
    synced.map_err(|error| journal::unwritten(file, &error))?;
    journal.note_mixed_versions();
    if finished.totals.runs < total {
        let done = finished.totals.runs;
        let file = journal::shown(file);
        print_error(&format!(
            "stopped after {done} of {total} runs; the same command resumes from {file}"
        ));
        return Err(Exit::Interrupted);
    }
    Ok(match args.shards.shard {
        Some(shard) => finished.report_shard(shard, file),
        None => finished.report(args.output.as_deref(), &stop),
    })
}

fn judge_source(source: &Source) -> (Verdict, Coverage) {
    match open(source.clone(), &Overrides::default()) {
        Ok(scenario) => judge_run(&scenario.config, Ending::Open),
        Err(problems) => super::failed(Invariant::Loads, problems.to_string()),
    }
}

/// The runs of a swarm, and the scenarios that it names, all of which must be valid.
fn specify(args: &SwarmArgs) -> Result<(Spec, Vec<Source>), String> {
    let sources = select::select(&args.scenarios).into_iter();
    let sources = sources
        .collect::<Result<Vec<_>, _>>()
        .map_err(|it| it.to_string())?;
    let mut inputs = crc32fast::Hasher::new();
    for source in &sources {
        let scenario =
            open(source.clone(), &Overrides::default()).map_err(|problems| rendered(&problems))?;
        inputs.update(scenario.text.as_bytes());
        input::hash(scenario.files(), &mut inputs);
    }
    let (runs, seed) = match sources.len() {
        0 => (args.runs, args.seed),
        files => (files as u64, 0),
    };
    let spec = Spec {
        runs,
        seed,
        scenarios: sources.iter().map(select::shown).collect(),
        inputs: inputs.finalize(),
    };
    Ok((spec, sources))
}

/// Reports the shards as one swarm. Failures are minimized now, not by the shards.
pub(crate) fn merge(shards: &Shards<'_>, output: Option<&Path>) -> Result<Exit, Exit> {
    let spec: Spec = shards.first.plan().map_err(refuse)?;
    let mut finished = Finished::new(&spec);
    shards.read(|reader| {
        let shard = reader.shard;
        let before = finished.totals.runs;
        reader.runs(|record| finished.add(record, shard))?;
        Ok(finished.totals.runs - before == shard.share_of(spec.runs))
    })?;
    Ok(finished.report(output, &interrupt_flag()))
}

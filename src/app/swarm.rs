//! `kdrill swarm`: randomized testing of the simulator, which checks Kafka's invariants on random
//! clusters, clients, loads and faults.
//!
//! A seed generates a [`Plan`], which is a scenario file. The file is loaded, run in random slices,
//! and checked against the logs and the producers' delivery results. A plan that violates an
//! invariant is minimized to the faults that cause the violation.
//!
//! The same seed always gives the same plan and verdict. No check reads the bookkeeping that it
//! verifies.

mod audit;
mod check;
mod consumers;
mod delivery;
mod drive;
mod exemption;
mod fuzz;
mod generate;
mod invariant;
mod plan;
mod recorded;
mod rng;
mod shrink;
mod sources;
#[cfg(test)]
mod tests;
mod transactions;
mod watch;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;

use clap::Args;

use super::batch::shard::ShardOptions;
use crate::os::Exit;
use crate::scenario::{self, Overrides, Paint, Source};
use crate::sim::config::Config;

use exemption::{Coverage, exemptions_help};

pub use check::Ending;
pub use generate::draw;
pub(crate) use invariant::{Broken, Invariant};
pub(crate) use plan::Piece;
pub use plan::{Episode, Plan};
pub(crate) use recorded::merge;
pub(crate) use shrink::{Shrunk, shrink};

const SUMMARY: &str = "Invariants: each record has exactly one outcome; offsets have no gaps; the \
    high watermark never decreases within a leader epoch; no acknowledged \
    record is lost with acks=all, two in-sync replicas, clean elections and one \
    failure at a time; idempotent producers write no duplicates unless the \
    epoch is bumped; Kafka's ordering guarantees hold; no record stays pending \
    after recovery; consumer groups receive every record; a seed gives the same \
    run at any step size.\n\n\
    Each failure is printed with a replay command and a minimized scenario \
    file.\n\n\
    Exit codes: 0 all invariants held, 1 an invariant was violated, 2 invalid \
    usage.";

/// Check simulator invariants with random clusters and faults.
#[derive(Args)]
#[command(after_help = SUMMARY)]
#[command(after_long_help = format!("{SUMMARY}\n\n{}", exemptions_help()))]
pub(crate) struct SwarmArgs {
    /// Check these scenario files, folders or built-in names instead of random scenarios.
    #[arg(value_name = "SCENARIO")]
    scenarios: Vec<PathBuf>,
    /// Number of runs.
    #[arg(long, value_name = "N", default_value_t = 1_000)]
    runs: u64,
    /// Seed of the first run; incremented for each further run.
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// Number of parallel runs; one per core by default.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    jobs: Option<u16>,
    /// Write failing scenarios to FOLDER instead of printing them.
    #[arg(short, long, value_name = "FOLDER")]
    output: Option<PathBuf>,
    #[command(flatten)]
    shards: ShardOptions,
}

impl SwarmArgs {
    /// Runs the swarm, with a results file if the flags name one or a shard.
    pub(crate) fn run(&self) -> Result<Exit, Exit> {
        match self.shards.file("swarm") {
            Some(file) => recorded::record(self, &file),
            None => Ok(fuzz::run(self)),
        }
    }
}

/// The result of checking one run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// The violations found.
    pub broken: Vec<Broken>,
    /// Records that were sent.
    pub records: u64,
    /// Record counts by outcome, over all producers.
    pub fates: Vec<(&'static str, u64)>,
    /// The digest of the run, if it finished.
    pub digest: Option<u64>,
}

/// Runs a plan and checks it.
pub fn judge_plan(plan: &Plan) -> Verdict {
    run_plan(plan).0
}

fn run_plan(plan: &Plan) -> (Verdict, Coverage) {
    let text = plan.toml("Do the invariants hold under random faults?", "");
    let source = Source::Text {
        name: format!("swarm-{}", plan.seed),
        text,
    };
    match scenario::open(source, &Overrides::default()) {
        Ok(scenario) => judge_run(&scenario.config, Ending::Healed),
        Err(problems) => failed(Invariant::Loads, problems.render(Paint::Plain)),
    }
}

pub fn judge_run(config: &Config, ending: Ending) -> (Verdict, Coverage) {
    catch_panic(|| judge_observed(config, &drive::observe(config, config.seed), ending))
}

fn judge_observed(config: &Config, run: &drive::Observed, ending: Ending) -> (Verdict, Coverage) {
    let (mut broken, coverage) = check::check(run, ending);
    broken.extend(drive::replay(config, run));
    (verdict(run, broken), coverage)
}

fn catch_panic(judge: impl FnOnce() -> (Verdict, Coverage)) -> (Verdict, Coverage) {
    catch_unwind(AssertUnwindSafe(judge)).unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().cloned();
        let text = text.or_else(|| panic.downcast_ref::<&str>().map(ToString::to_string));
        let text = text.unwrap_or_else(|| "the engine panicked".to_owned());
        failed(Invariant::NoPanic, text)
    })
}

fn verdict(run: &drive::Observed, broken: Vec<Broken>) -> Verdict {
    let simulation = &run.simulation;
    let mut fates: Vec<(&'static str, u64)> = Vec::new();
    let mut records = 0;
    for producer in simulation.config().producer_indices() {
        records += simulation.producer_totals(producer).records_sent;
        for (what, count) in check::summary(run.audit.of(producer)) {
            match fates.iter_mut().find(|(known, _)| *known == what) {
                Some((_, sum)) => *sum += count,
                None => fates.push((what, count)),
            }
        }
    }
    Verdict {
        broken,
        records,
        fates,
        digest: Some(simulation.digest()),
    }
}

fn failed(invariant: Invariant, text: String) -> (Verdict, Coverage) {
    let verdict = Verdict {
        broken: vec![Broken { invariant, text }],
        records: 0,
        fates: Vec::new(),
        digest: None,
    };
    (verdict, Coverage::default())
}

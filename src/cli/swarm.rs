//! The arguments and help text of `kdrill swarm`, which checks the simulator's invariants on random
//! scenarios.

use std::path::PathBuf;

use clap::Args;

use crate::app::batch::pool;
use crate::app::swarm::{self, Request, exemptions_help};
use crate::os::Exit;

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

/// Options of `kdrill swarm`.
#[derive(Clone, Debug, Args)]
#[command(after_help = SUMMARY)]
pub struct SwarmArgs {
    /// Check these scenario files, folders or built-in names instead of random scenarios.
    #[arg(value_name = "SCENARIO")]
    pub scenarios: Vec<PathBuf>,
    /// Number of runs.
    #[arg(long, value_name = "N", default_value_t = 1_000)]
    pub runs: u64,
    /// Seed of the first run; incremented for each further run.
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,
    /// Number of parallel runs; one per core by default.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub jobs: Option<u16>,
    /// Write failing scenarios to FOLDER instead of printing them.
    #[arg(short, long, value_name = "FOLDER")]
    pub output: Option<PathBuf>,
}

#[derive(Args)]
#[command(after_long_help = format!("{SUMMARY}\n\n{}", exemptions_help()))]
pub(super) struct Swarm {
    #[command(flatten)]
    args: SwarmArgs,
    #[command(flatten)]
    options: swarm::Options,
}

impl Swarm {
    pub(super) fn run(self) -> Result<Exit, Exit> {
        let request = Request {
            scenarios: self.args.scenarios,
            runs: self.args.runs,
            seed: self.args.seed,
            jobs: pool::jobs(self.args.jobs),
            output: self.args.output,
        };
        swarm::execute(&request, &self.options)
    }
}

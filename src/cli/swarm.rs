//! `kdrill swarm` on the command line.

use std::path::PathBuf;

use clap::Args;

/// Options of `kdrill swarm`.
#[derive(Clone, Debug, Args)]
#[command(
    after_help = "Invariants: each record has exactly one outcome; offsets have no gaps; the \
     high watermark never decreases within a leader epoch; no acknowledged \
     record is lost with acks=all, two in-sync replicas, clean elections and one \
     failure at a time; idempotent producers write no duplicates unless the \
     epoch is bumped; Kafka's ordering guarantees hold; no record stays pending \
     after recovery; consumer groups receive every record; a seed gives the same \
     run at any step size.\n\n\
     Each failure is printed with a replay command and a minimized scenario \
     file.\n\n\
     Exit codes: 0 all invariants held, 1 an invariant was violated, 2 invalid \
     usage."
)]
pub struct SwarmArgs {
    /// Check these scenario files, folders or library names instead of random scenarios.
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

//! The command-line definition.

mod diff;
mod keys;
mod record;
mod rehearse;
mod screen;
mod shot;
mod swarm;
mod sweep;

use std::path::PathBuf;

use clap::{Args, CommandFactory, Parser, Subcommand, ValueEnum};

use crate::app::alerts::AlertsOptions;
use crate::app::swarm::exemptions_help;
use crate::command::units;
use crate::sim::time::SimSpan;

pub use crate::app::batch::shard::{Shard, ShardOptions};
pub use crate::app::headless::options::{OutputArgs, RunOptions};

pub use crate::app::import_options::{ClientName, LintOptions, NewOptions};
pub use crate::app::monitor_options::MonitorOptions;
pub use crate::app::rehearse::own_cluster::OwnClusterOptions;
pub use crate::app::runbook::{ChecklistOptions, RunbookOptions};
pub use diff::{DiffArgs, DiffFormatName};
pub use keys::{KeysArgs, KeysFormat, ListedKeys, SerializerName};
pub use record::{AsciicastName, RecordArgs};
pub use rehearse::{DebriefFormatName, RehearseArgs};
pub use screen::{ConfigAction, LooksArgs, ScreenArgs};
pub use shot::{ShotArgs, StillFormatName};
pub use swarm::SwarmArgs;

/// The complete command line. [`Cli`] and its parts are exhaustive and released, so newer options
/// and subcommands are added here.
pub fn command() -> clap::Command {
    let blank = |name, released: clap::Command| {
        clap::Command::new(name).display_order(released.get_display_order())
    };
    let input_format = clap::Arg::new("input-format")
        .long("input-format")
        .value_name("FORMAT")
        .value_parser(crate::import::keys::FORMATS.to_vec())
        .help("The format of the key list; detected by default");
    let scenario = clap::Arg::new("scenario")
        .value_name("SCENARIO")
        .value_parser(clap::value_parser!(PathBuf))
        .help("List only the metric paths of this scenario file or library name");
    let metrics = clap::Command::new("metrics")
        .about("List the metrics available to expectations, alerts and --metric")
        .arg(scenario);
    RunOptions::augment_args(Cli::command())
        .subcommand(metrics)
        .subcommand(AlertsOptions::augment_args(clap::Command::new("alerts")))
        .subcommand(sweep::sweep())
        .subcommand(sweep::merge())
        .mut_subcommand("swarm", ShardOptions::augment_args)
        .mut_subcommand("rehearse", |it| it.arg(rehearse::mode()))
        .subcommand(RunbookOptions::augment_args(clap::Command::new("runbook")))
        .mut_subcommand("rehearse", MonitorOptions::augment_args)
        .mut_subcommand("rehearse", OwnClusterOptions::augment_args)
        .mut_subcommand("rehearse", ChecklistOptions::augment_args)
        .mut_subcommand("shot", MonitorOptions::augment_args)
        .mut_subcommand("record", MonitorOptions::augment_args)
        .mut_subcommand("run", RunOptions::augment_args)
        .mut_subcommand("keys", |keys| keys.arg(input_format))
        .mut_subcommand("shot", |it| it.mut_arg("at", shot::accept_key))
        .mut_subcommand("shot", |it| it.mut_arg("pane", shot::accept_logs))
        .mut_subcommand("record", |it| it.arg(record::auto()))
        .mut_subcommand("swarm", |swarm| {
            let summary = swarm.get_after_help().cloned().unwrap_or_default();
            swarm.after_long_help(format!("{summary}\n\n{}", exemptions_help()))
        })
        .mut_subcommand("new", |new| NewOptions::augment_args(blank("new", new)))
        .mut_subcommand("lint", |lint| {
            LintOptions::augment_args(blank("lint", lint))
        })
}

/// Rehearse Kafka producer incidents in a terminal.
///
/// Without arguments, open the scenario picker. A scenario runs in the dashboard on a terminal, and
/// headless otherwise.
#[derive(Debug, Parser)]
#[command(name = "kdrill", version, args_conflicts_with_subcommands = true)]
#[command(max_term_width = 80)]
#[command(
    after_help = "Exit codes of headless runs: 0 all expectations passed, 1 an expectation \
     failed, 2 invalid usage or scenario, 3 the run ended with an expectation \
     undecided, 4 the report could not be written."
)]
pub struct Cli {
    /// The subcommand.
    #[command(subcommand)]
    pub action: Option<Action>,
    /// What to run when there is no subcommand.
    #[command(flatten)]
    pub run: RunArgs,
}

/// The subcommand.
#[derive(Debug, Subcommand)]
pub enum Action {
    /// Run scenarios (the default).
    Run(RunArgs),
    /// Validate scenario files without running them.
    Check {
        /// Scenario files, or folders of `*.toml` files.
        #[arg(required = true, value_name = "FILE|FOLDER")]
        paths: Vec<PathBuf>,
    },
    /// List the library scenarios.
    List,
    /// Print the TOML source of a library scenario.
    Show {
        /// Scenario name.
        name: String,
    },
    /// Rehearse an incident: respond to a page, then read the debrief.
    Rehearse(RehearseArgs),
    /// Render a run as an asciinema recording or a GIF.
    Record(RecordArgs),
    /// Save a dashboard screenshot as SVG, ANSI or text.
    Shot(ShotArgs),
    /// Compare two runs side by side or in a report.
    Diff(DiffArgs),
    /// Map keys to partitions with the Java and librdkafka partitioners.
    Keys(KeysArgs),
    /// Generate a scenario, from a template or from your own clients and cluster.
    New(NewArgs),
    /// Validate a producer configuration and explain its limits and guarantees.
    Lint(LintArgs),
    /// Check simulator invariants with random clusters, clients and faults.
    Swarm(SwarmArgs),
    /// Print the JSON Schema for scenario files.
    Schema,
    /// Manage the configuration file: theme, presets and key bindings.
    Config {
        /// The configuration subcommand.
        #[command(subcommand)]
        action: ConfigAction,
    },
    /// Generate shell completions.
    Completions {
        /// Target shell.
        #[arg(value_enum)]
        shell: clap_complete::Shell,
    },
    /// Print the man page, or write all man pages to a folder.
    Man {
        /// Output folder for kdrill.1, kdrill-run.1 and the other pages.
        #[arg(value_name = "FOLDER")]
        folder: Option<PathBuf>,
    },
}

/// The released subset of [`LintOptions`].
#[derive(Debug, Args)]
pub struct LintArgs {
    /// A client .properties file.
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// The client library.
    #[arg(long, value_name = "CLIENT", value_enum, default_value_t)]
    pub client: ClientName,
    /// The client's release, such as 3.9; the latest known one by default.
    #[arg(long, value_name = "VERSION")]
    pub version: Option<String>,
    /// Records per second.
    #[arg(long, value_name = "N", default_value_t = 10_000, value_parser = clap::value_parser!(u64).range(1..))]
    pub rate: u64,
    /// Size of a record's value in bytes.
    #[arg(long, value_name = "BYTES", default_value_t = 1_024, value_parser = clap::value_parser!(u32).range(0..1 << 30))]
    pub value_bytes: u32,
    /// Number of partitions that the producer writes to.
    #[arg(long, value_name = "N", default_value_t = 12, value_parser = clap::value_parser!(u32).range(1..))]
    pub partitions: u32,
}

/// The released subset of [`NewOptions`].
#[derive(Debug, Args)]
pub struct NewArgs {
    /// The producer's client configuration: a .properties file.
    #[arg(long, value_name = "FILE")]
    pub properties: Option<PathBuf>,
    /// The client library.
    #[arg(long, value_name = "CLIENT", value_enum, default_value_t)]
    pub client: ClientName,
    /// Output of `kafka-topics.sh --describe`.
    #[arg(long, value_name = "FILE")]
    pub describe: Option<PathBuf>,
    /// Write the scenario to FILE, which must not exist.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
}

/// Options of `kdrill run`.
#[derive(Debug, Args)]
pub struct RunArgs {
    /// Scenario file, folder or library name; an existing path takes precedence.
    #[arg(value_name = "SCENARIO")]
    pub scenarios: Vec<PathBuf>,
    /// Run without the dashboard and print a report.
    #[arg(long)]
    pub headless: bool,
    /// Override the random seed.
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Stop at this simulated time, such as 90s.
    #[arg(long, value_name = "TIME", value_parser = duration)]
    pub until: Option<SimSpan>,
    /// Override a scenario value, such as producer.trips.config.linger.ms=20.
    #[arg(long, value_name = "PATH=VALUE")]
    pub set: Vec<String>,
    /// Add a metric to --format csv and openmetrics, such as producer.trips.record-error-rate; * is
    /// a wildcard.
    #[arg(long = "metric", value_name = "PATH")]
    pub metrics: Vec<String>,
    /// Report format; implies --headless.
    #[arg(long, value_name = "FORMAT", value_enum)]
    pub format: Option<FormatName>,
    /// Write the report to FILE atomically; implies --headless.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    /// Metrics endpoint and trace options.
    #[command(flatten)]
    pub outputs: OutputArgs,
    /// Dashboard options.
    #[command(flatten)]
    pub screen: ScreenArgs,
}

/// A report format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum FormatName {
    /// Human-readable text.
    Text,
    /// Machine-readable JSON.
    Json,
    /// XML test results for CI.
    Junit,
    /// Metric samples as rows.
    Csv,
    /// Timestamped samples for Prometheus backfill.
    Openmetrics,
}

fn duration(text: &str) -> Result<SimSpan, units::QuantityError> {
    units::duration(text)
}

/// A factor above 0; `max` is infinite.
fn speed(text: &str) -> Result<f64, &'static str> {
    const EXPECTED: &str = "expected a number above 0, a fraction such as 1/2, or max";
    if text == "max" {
        return Ok(f64::INFINITY);
    }
    let (above, below) = text.split_once('/').unwrap_or((text, "1"));
    let number = |text: &str| text.trim().parse::<f64>().map_err(|_not_a_number| EXPECTED);
    let factor = number(above)? / number(below)?;
    if factor.is_finite() && 0.0 < factor {
        Ok(factor)
    } else {
        Err(EXPECTED)
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn the_definition_is_consistent() {
        command().debug_assert();
    }

    #[test]
    fn a_scenario_needs_no_subcommand() {
        let cli = Cli::parse_from(["kdrill", "full-buffer", "--seed", "3"]);
        assert!(cli.action.is_none());
        assert_eq!(cli.run.scenarios, [PathBuf::from("full-buffer")]);
        assert_eq!(cli.run.seed, Some(3));
    }

    #[test]
    fn speeds_are_factors_fractions_or_max() {
        assert_eq!(speed("4"), Ok(4.0));
        assert_eq!(speed("1/4"), Ok(0.25));
        assert_eq!(speed("max"), Ok(f64::INFINITY));
        assert!(
            ["0", "-1", "1/0", "fast", "nan", ""]
                .iter()
                .all(|text| speed(text).is_err())
        );
    }
}

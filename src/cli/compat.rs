//! The clap command tree of the first release, kept for library users. It lacks the newer
//! subcommands and options, and the program itself does not use it.

use std::path::PathBuf;

use clap::{Args, Parser, Subcommand};

use super::tree::EXIT_CODES;
use super::{
    ClientName, DiffArgs, KeysArgs, RecordArgs, RehearseArgs, RunArgs, ShotArgs, SwarmArgs,
};

pub use crate::app::rehearse::own_cluster::OwnClusterOptions;

/// Rehearse Kafka producer incidents in a terminal.
///
/// Without arguments, open the scenario picker. A scenario runs in the dashboard on a terminal, and
/// headless otherwise.
#[derive(Debug, Parser)]
#[command(name = "kdrill", version, args_conflicts_with_subcommands = true)]
#[command(max_term_width = 80)]
#[command(after_help = EXIT_CODES)]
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
    /// List the built-in scenarios.
    List,
    /// Print the TOML source of a built-in scenario.
    Show {
        /// Scenario name.
        name: String,
    },
    /// Rehearse an incident: respond to a page, then read the debrief.
    Rehearse(RehearseArgs),
    /// Render a run as an asciinema recording or a GIF.
    Record(RecordArgs),
    /// Save a dashboard screenshot as SVG, PNG, ANSI or text.
    Shot(ShotArgs),
    /// Compare two runs side by side or in a report.
    Diff(DiffArgs),
    /// Map keys to partitions with the Java and librdkafka partitioners.
    Keys(KeysArgs),
    /// Generate a scenario from a template, or your clients and cluster.
    New(NewArgs),
    /// Validate a producer configuration, and explain its guarantees.
    Lint(LintArgs),
    /// Check simulator invariants with random clusters and faults.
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

/// The released subset of [`LintOptions`](super::LintOptions).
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

/// The released subset of [`NewOptions`](super::NewOptions).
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

/// Subcommands of `kdrill config`.
#[derive(Debug, Subcommand)]
pub enum ConfigAction {
    /// Create a commented configuration file if none exists.
    Init,
    /// Print the path of the configuration file.
    Path,
    /// Validate the configuration file.
    Check {
        /// File to validate instead of your configuration file.
        #[arg(value_name = "FILE")]
        file: Option<PathBuf>,
    },
    /// Print the default settings, presets, key bindings and styles.
    Defaults,
    /// Print the JSON Schema for the configuration file.
    Schema,
}

//! The list of `kdrill` subcommands in the order of `--help`, and the dispatch to each one's entry
//! function.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{ArgMatches, Parser};

use super::{diff, keys, learn, man, record, rehearse, run, serve, shot, swarm, sweep};
use crate::app::config;
use crate::app::options::client_file::{LintOptions, NewOptions};
use crate::app::{alerts, catalog, explain, lint, runbook, scaffold};
use crate::os::Exit;

pub(super) const EXIT_CODES: &str = "Exit codes of headless runs: 0 all expectations held, 1 an \
    expectation failed with any seed, or --strict met a caveat, 2 invalid usage or scenario, 3 \
    the run ended with an expectation inconclusive, 4 the report could not be written.";

/// Rehearse Kafka producer incidents in a terminal.
///
/// Without arguments, open the scenario picker. A scenario runs in the dashboard on a terminal, and
/// headless otherwise.
#[derive(Parser)]
#[command(name = "kdrill", version, args_conflicts_with_subcommands = true)]
#[command(max_term_width = 80, after_help = EXIT_CODES)]
pub(super) struct Root {
    #[command(subcommand)]
    subcommand: Option<Subcommand>,
    #[command(flatten)]
    run: Box<run::Run>,
}

// `--help` lists each subcommand under the nearest `subcommand_help_heading` above it.
// A variant without a doc comment takes the description of its struct.
#[derive(clap::Subcommand)]
enum Subcommand {
    /// Run scenarios (the default).
    #[command(subcommand_help_heading = "Run and explore", after_help = EXIT_CODES)]
    Run(Box<run::Run>),
    Learn(learn::Learn),
    Explain(explain::ExplainOptions),
    /// List or search the built-in scenarios.
    List(catalog::ListOptions),
    /// Print the TOML source of a built-in scenario.
    Show(catalog::ShowOptions),
    /// Compare two runs side by side or in a report.
    Diff(diff::Diff),
    /// List the metrics available to expectations, alerts and --metric.
    Metrics(catalog::MetricsOptions),

    /// Rehearse an incident: respond to a page, then read the debrief.
    #[command(subcommand_help_heading = "Rehearse")]
    Rehearse(rehearse::Rehearse),
    Runbook(runbook::RunbookOptions),
    Alerts(alerts::AlertsOptions),
    Serve(Box<serve::Serve>),

    #[command(subcommand_help_heading = "Bring your own files")]
    New(NewOptions),
    /// Validate scenario files without running them.
    Check(catalog::CheckOptions),
    Lint(LintOptions),
    /// Map keys to partitions with the Java and librdkafka partitioners.
    Keys(keys::Keys),

    /// Run a scenario over a grid of settings, or find where it holds.
    #[command(subcommand_help_heading = "Search and test")]
    Sweep(sweep::Sweep),
    /// Check simulator invariants with random clusters and faults.
    Swarm(swarm::Swarm),
    /// Combine the shards of a sweep into one report.
    Merge(sweep::Merge),

    /// Render a run as an asciinema recording or a GIF.
    #[command(subcommand_help_heading = "Share")]
    Record(record::Record),
    /// Save a dashboard screenshot as SVG, PNG, ANSI or text.
    Shot(shot::Shot),

    /// Generate shell completions.
    #[command(subcommand_help_heading = "Set up")]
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
    /// Manage the configuration file: theme, presets and key bindings.
    Config {
        #[command(subcommand)]
        action: config::Subcommand,
    },
    /// Print the JSON Schema for scenario files.
    Schema,
}

impl Root {
    /// Runs the subcommand. `matches` has the raw values that the released structs cannot hold.
    pub(super) fn run(self, matches: &ArgMatches) -> ExitCode {
        let matches = matches.subcommand().map_or(matches, |(_, own)| own);
        match self.subcommand.unwrap_or(Subcommand::Run(self.run)) {
            Subcommand::Run(it) => code(it.run()),
            Subcommand::Learn(it) => code(it.run()),
            Subcommand::Explain(it) => code(super::explain::run(&it)),
            Subcommand::List(it) => catalog::print_library(&it).into(),
            Subcommand::Show(it) => catalog::print_source(&it).into(),
            Subcommand::Diff(it) => code(it.run()),
            Subcommand::Metrics(it) => catalog::print_metrics(&it).into(),
            Subcommand::Rehearse(it) => code(it.run(None)),
            Subcommand::Runbook(it) => it.run().into(),
            Subcommand::Alerts(it) => alerts::run(&it).into(),
            Subcommand::Serve(it) => code(it.run()),
            Subcommand::New(it) => scaffold::generate(&it).into(),
            Subcommand::Check(it) => catalog::print_problems(&it).into(),
            Subcommand::Lint(it) => lint::explain(&it).into(),
            Subcommand::Keys(it) => code(it.run()),
            Subcommand::Sweep(it) => code(it.run()),
            Subcommand::Swarm(it) => code(it.run()),
            Subcommand::Merge(it) => code(it.run()),
            Subcommand::Record(it) => code(it.run(matches)),
            Subcommand::Shot(it) => code(it.run(matches)),
            Subcommand::Completions { shell } => super::completions::print(shell).into(),
            Subcommand::Man { folder } => man::pages(folder.as_deref()).into(),
            Subcommand::Config { action } => code(config::run(action)),
            Subcommand::Schema => catalog::print(&crate::scenario::schema()).into(),
        }
    }
}

fn code(outcome: Result<impl Into<ExitCode>, Exit>) -> ExitCode {
    outcome.map_or_else(Into::into, Into::into)
}

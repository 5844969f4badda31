//! The list of `kdrill` subcommands in the order of `--help`, and the dispatch to each one's entry
//! function.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Parser;

use super::{completions, man};
use crate::app::{
    alerts, catalog, config, diff, explain, keys, learn, lint, merge, print, record, rehearse, run,
    runbook, scaffold, serve, shot, swarm, sweep,
};
use crate::os::Exit;

/// Rehearse Kafka producer incidents in a terminal.
///
/// Without arguments, open the scenario picker. A scenario runs in the dashboard on a terminal, and
/// headless otherwise.
#[derive(Parser)]
#[command(name = "kdrill", version, args_conflicts_with_subcommands = true)]
#[command(max_term_width = 80)]
pub(super) struct Root {
    #[command(subcommand)]
    subcommand: Option<Subcommand>,
    #[command(flatten)]
    run: Box<run::RunArgs>,
}

// `--help` lists each subcommand under the nearest `subcommand_help_heading` above it.
// The doc comment of its struct is its description.
#[derive(clap::Subcommand)]
enum Subcommand {
    #[command(subcommand_help_heading = "Run and explore")]
    Run(Box<run::RunArgs>),
    Learn(learn::LearnArgs),
    Explain(explain::ExplainArgs),
    List(catalog::ListArgs),
    Show(catalog::ShowArgs),
    Diff(diff::DiffArgs),
    Metrics(catalog::MetricsArgs),

    #[command(subcommand_help_heading = "Rehearse")]
    Rehearse(rehearse::RehearseArgs),
    Runbook(runbook::RunbookArgs),
    Alerts(alerts::AlertsArgs),
    Serve(Box<serve::ServeArgs>),

    #[command(subcommand_help_heading = "Bring your own files")]
    New(scaffold::NewArgs),
    Check(catalog::CheckArgs),
    Lint(lint::LintArgs),
    Keys(keys::KeysArgs),

    #[command(subcommand_help_heading = "Search and test")]
    Sweep(sweep::SweepArgs),
    Swarm(swarm::SwarmArgs),
    Merge(merge::MergeArgs),

    #[command(subcommand_help_heading = "Share")]
    Record(record::RecordArgs),
    Shot(shot::ShotArgs),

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
    Config(config::ConfigArgs),
    /// Print the JSON Schema for scenario files.
    Schema,
}

impl Root {
    pub(super) fn run(self) -> ExitCode {
        match self.subcommand.unwrap_or(Subcommand::Run(self.run)) {
            Subcommand::Run(it) => code(it.run()),
            Subcommand::Learn(it) => code(it.run()),
            Subcommand::Explain(it) => code(it.run()),
            Subcommand::List(it) => it.run().into(),
            Subcommand::Show(it) => it.run().into(),
            Subcommand::Diff(it) => code(it.run()),
            Subcommand::Metrics(it) => it.run().into(),
            Subcommand::Rehearse(it) => code(it.run(None)),
            Subcommand::Runbook(it) => code(it.run()),
            Subcommand::Alerts(it) => code(it.run()),
            Subcommand::Serve(it) => code(it.run()),
            Subcommand::New(it) => code(it.run()),
            Subcommand::Check(it) => it.run().into(),
            Subcommand::Lint(it) => code(it.run()),
            Subcommand::Keys(it) => code(it.run()),
            Subcommand::Sweep(it) => code(it.run()),
            Subcommand::Swarm(it) => code(it.run()),
            Subcommand::Merge(it) => code(it.run()),
            Subcommand::Record(it) => code(it.run()),
            Subcommand::Shot(it) => code(it.run()),
            Subcommand::Completions { shell } => completions::print(shell).into(),
            Subcommand::Man { folder } => man::pages(folder.as_deref()).into(),
            Subcommand::Config(it) => code(it.run()),
            Subcommand::Schema => print(&crate::scenario::schema()).into(),
        }
    }
}

fn code(outcome: Result<impl Into<ExitCode>, Exit>) -> ExitCode {
    outcome.map_or_else(Into::into, Into::into)
}

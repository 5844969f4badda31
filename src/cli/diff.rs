//! The arguments of `kdrill diff`, which compares two runs side by side in the dashboard or in a
//! report.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, ValueEnum};

use crate::app::dashboard::{self, Extras};
use crate::app::diff::{self, Format, Request};
use crate::app::options::screen::ScreenArgs;
use crate::app::refuse;
use crate::command::units::duration;
use crate::os::Exit;
use crate::session::{Memory, Session};
use crate::sim::time::SimSpan;
use crate::tui::Start;

/// Options of `kdrill diff`.
#[derive(Debug, Args)]
#[command(
    after_help = "Exit codes: 0 the runs are identical, 1 they differ, 2 invalid usage or \
     scenario, 4 the report could not be written."
)]
pub struct DiffArgs {
    /// Scenario file or built-in name; an existing path takes precedence.
    #[arg(value_name = "A")]
    pub a: PathBuf,
    /// Scenario to compare with; A by default.
    #[arg(value_name = "B", required_unless_present_any = ["set_a", "set_b"])]
    pub b: Option<PathBuf>,
    /// Override a value in A only.
    #[arg(long = "a", value_name = "PATH=VALUE")]
    pub set_a: Vec<String>,
    /// Override a value in B only, such as producer.trips.config.linger.ms=20.
    #[arg(long = "b", value_name = "PATH=VALUE")]
    pub set_b: Vec<String>,
    /// Override a value in both scenarios.
    #[arg(long, value_name = "PATH=VALUE")]
    pub set: Vec<String>,
    /// Override the random seed of both runs.
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Stop at this simulated time, such as 90s.
    #[arg(long, value_name = "TIME", value_parser = duration)]
    pub until: Option<SimSpan>,
    /// Run without the dashboard and print the differences.
    #[arg(long)]
    pub headless: bool,
    /// Report format; implies --headless.
    #[arg(long, value_name = "FORMAT", value_enum)]
    pub format: Option<DiffFormatName>,
    /// Write the report to FILE atomically; implies --headless.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    /// Dashboard options.
    #[command(flatten)]
    pub screen: ScreenArgs,
}

/// A diff report format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum DiffFormatName {
    /// Human-readable text.
    Text,
    /// JSON with every value that differs.
    Json,
}

#[derive(Args)]
pub(super) struct Diff {
    #[command(flatten)]
    args: DiffArgs,
    #[command(flatten)]
    options: diff::Options,
}

impl Diff {
    pub(super) fn run(self) -> Result<ExitCode, Exit> {
        let args = self.args;
        let wants_report = args.headless || args.format.is_some() || args.output.is_some();
        let wants_report = wants_report || self.options.is_brief;
        let request = Request {
            b: args.b.unwrap_or_else(|| args.a.clone()),
            a: args.a,
            set: args.set,
            set_a: args.set_a,
            set_b: args.set_b,
            seed: args.seed,
            until: args.until,
            format: match args.format {
                None | Some(DiffFormatName::Text) => Format::Text,
                Some(DiffFormatName::Json) => Format::Json,
            },
            output: args.output,
        };
        if wants_report || !dashboard::has_terminal() || args.screen.is_plain() {
            return diff::execute(&request, &self.options).map(Into::into);
        }
        let (a, b) = diff::open_sides(&request, &self.options).map_err(refuse)?;
        let both = Start::Pair(Box::new(
            [a, b].map(|it| Session::open(it, Memory::Snapshots)),
        ));
        let outcome = dashboard::show(both, &args.screen, Extras::default())?;
        Ok(outcome.exit.code().into())
    }
}

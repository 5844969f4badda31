//! The arguments of `kdrill run`, which is also the default subcommand, and the choice between the
//! dashboard and a headless run.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, ValueEnum};

use super::picker;
use crate::app::dashboard::{self, has_terminal};
use crate::app::headless::options::{OutputArgs, RunOptions};
use crate::app::headless::{self, Request};
use crate::app::options::screen::ScreenArgs;
use crate::app::{catalog, refuse};
use crate::command::units::duration;
use crate::os::Exit;
use crate::report::Format;
use crate::scenario::{Overrides, select};
use crate::sim::time::SimSpan;
use crate::tui::Start;

/// Options of `kdrill run`.
#[derive(Debug, Args)]
pub struct RunArgs {
    /// Scenario file, folder or built-in name; an existing path takes precedence.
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

#[derive(Args)]
pub(super) struct Run {
    #[command(flatten)]
    args: RunArgs,
    #[command(flatten)]
    options: RunOptions,
}

impl Run {
    /// Uses the dashboard on a terminal, unless an option asks for a report.
    pub(super) fn run(self) -> Result<ExitCode, Exit> {
        let Self {
            mut args,
            mut options,
        } = self;
        args.set.extend(options.monitor.overrides());
        args.set.extend(options.cluster.overrides());
        if args.scenarios.is_empty() && !options.monitor.rules.is_empty() {
            return Err(refuse("error: --rules needs a scenario"));
        }
        if args.scenarios.is_empty() && !options.cluster.focus.focus.is_empty() {
            return Err(refuse("error: --focus needs a scenario"));
        }
        if args.scenarios.is_empty() && !options.cluster.is_as_written() {
            return Err(refuse(
                "error: --on and --variant need a scenario\n\n\
                 `kdrill list` shows the library, and `kdrill rehearse` picks an incident",
            ));
        }
        let wants_report = args.headless || args.format.is_some() || args.output.is_some();
        let wants_report = wants_report || args.outputs.trace.is_some() || options.wants_report();
        if (has_terminal() || args.screen.plain)
            && !wants_report
            && !select::is_several(&args.scenarios)
        {
            return on_screen(&args, &options);
        }
        if args.scenarios.is_empty() {
            return Err(refuse(
                "error: no scenario given, and the scenario picker needs a terminal\n\n\
                 `kdrill list` shows the library",
            ));
        }
        options.style = args.screen.report_style(args.output.is_none());
        headless::execute(&request(args), &options).map(Into::into)
    }
}

/// Shows a scenario, or the picker if none is named.
fn on_screen(args: &RunArgs, options: &RunOptions) -> Result<ExitCode, Exit> {
    let overrides = Overrides {
        seed: args.seed,
        until: args.until,
        set: args.set.clone(),
        vary: None,
    };
    let start = match args.scenarios.first() {
        None if args.screen.is_plain() => {
            return Ok(catalog::print_library(&catalog::ListOptions::default()).into());
        }
        None => Start::Picker,
        Some(wanted) => dashboard::start(options.cluster.open(wanted, &overrides).map_err(refuse)?),
    };
    let exporter = dashboard::serve(args.outputs.serve_metrics)?;
    // Options that come with a scenario are meant for that one.
    let set = args
        .scenarios
        .is_empty()
        .then(|| options.monitor.overrides());
    let arguments = args.scenarios.first().map(|it| {
        options
            .cluster
            .arguments(&it.display().to_string(), &overrides)
    });
    picker::show(
        start,
        &args.screen,
        exporter.as_ref(),
        set.unwrap_or_default(),
        arguments.as_deref(),
    )
}

fn request(args: RunArgs) -> Request {
    Request {
        scenarios: args.scenarios,
        seed: args.seed,
        until: args.until,
        set: args.set,
        metrics: args.metrics,
        format: match args.format {
            None | Some(FormatName::Text) => Format::Text,
            Some(FormatName::Json) => Format::Json,
            Some(FormatName::Junit) => Format::Junit,
            Some(FormatName::Csv) => Format::Csv,
            Some(FormatName::Openmetrics) => Format::Openmetrics,
        },
        output: args.output,
        outputs: args.outputs,
        speed: args.screen.speed,
    }
}

//! `kdrill run`, which is also the default subcommand: its flags, and the choice between the
//! dashboard and a headless run.

mod headless;
mod metrics;
mod outputs;
mod pace;
mod picker;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;

use super::catalog::ListArgs;
use super::dashboard::{self, has_terminal};
use super::options::monitor::MonitorOptions;
use super::options::screen::ScreenOptions;
use super::options::{self, address};
use super::placement::ClusterOptions;
use super::refuse;
use crate::command::units::duration;
use crate::experiment::replay::Budget;
use crate::insight::observation::events::kind::FactKind;
use crate::os::{Content, Exit, check_output, format_of, output_format};
use crate::report::{Format, Verbosity};
use crate::scenario::{Overrides, select};
use crate::sim::time::{SimSpan, SimTime};
use crate::text::strings::nearest;
use crate::tui::Start;

const EXIT_CODES: &str = "Exit codes of headless runs: 0 all expectations held, 1 an \
    expectation failed with any seed, or --strict met a caveat, 2 invalid usage or scenario, 3 \
    the run ended with an expectation inconclusive, 4 the report could not be written.";

/// Run scenarios (the default).
#[derive(Args)]
#[command(after_help = EXIT_CODES)]
#[expect(clippy::struct_excessive_bools, reason = "flags are given or not")]
pub(crate) struct RunArgs {
    /// Scenario file, folder or built-in name; an existing path takes precedence.
    #[arg(value_name = "SCENARIO")]
    scenarios: Vec<PathBuf>,
    /// Run without the dashboard and print a report.
    #[arg(long)]
    headless: bool,
    /// Override the random seed.
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Stop at this simulated time, such as 90s.
    #[arg(long, value_name = "TIME", value_parser = duration)]
    until: Option<SimSpan>,
    /// Override a scenario value, such as producer.trips.config.linger.ms=20.
    #[arg(long, value_name = "PATH=VALUE")]
    set: Vec<String>,
    /// Add a metric to --format csv and openmetrics, such as producer.trips.record-error-rate; * is
    /// a wildcard.
    #[arg(long = "metric", value_name = "PATH")]
    metrics: Vec<String>,
    /// Report format; by default the extension of --output, or text. Implies --headless.
    #[arg(long, value_name = "FORMAT", value_enum)]
    format: Option<Format>,
    /// Write the report to FILE atomically; implies --headless.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Serve Prometheus metrics at ADDRESS/metrics and service discovery at ADDRESS/targets, such
    /// as 127.0.0.1:9464; port 0 picks a free port. Headless runs then follow real time, scaled
    /// by --speed.
    #[arg(long, value_name = "ADDRESS", value_parser = address)]
    serve_metrics: Option<SocketAddr>,
    /// Write events to FILE atomically as JSON lines; - prints them instead of the report. Implies
    /// --headless.
    #[arg(long, value_name = "FILE")]
    trace: Option<PathBuf>,
    /// Trace only these event kinds, such as leader-changed,batch-failed.
    #[arg(long, value_name = "KIND", requires = "trace")]
    #[arg(value_delimiter = ',', value_parser = kind)]
    trace_kind: Vec<FactKind>,
    /// Trace only these entities: producer.NAME, consumer.GROUP, broker.N, topic.T, topic.T.P,
    /// txn.ID.
    #[arg(long, value_name = "ENTITY", requires = "trace", value_delimiter = ',')]
    trace_entity: Vec<String>,
    /// Start the trace at this simulated time.
    #[arg(long, value_name = "TIME", requires = "trace", value_parser = duration)]
    trace_from: Option<SimSpan>,
    /// Trace up to and including this simulated time.
    #[arg(long, value_name = "TIME", requires = "trace", value_parser = duration)]
    trace_to: Option<SimSpan>,
    /// Maximum number of events to trace; 100000 by default.
    #[arg(long, value_name = "N", requires = "trace")]
    trace_limit: Option<u64>,
    #[command(flatten)]
    screen: ScreenOptions,
    #[command(flatten)]
    monitor: MonitorOptions,
    /// Write the log of each broker and client to a file in FOLDER. Implies --headless.
    #[arg(long, value_name = "FOLDER")]
    logs: Option<PathBuf>,
    #[command(flatten)]
    cluster: ClusterOptions,
    /// Engine events for the replays that test a report's causes and fixes: a number such as 50M,
    /// 0 or unlimited. They are exact; by default, a run of over 12M events is tested on a coarse
    /// copy if that is faithful. Implies --headless.
    #[arg(long, value_name = "EVENTS")]
    replay_budget: Option<Budget>,
    /// Run N seeds, starting with --seed or the scenario's, and fail if any of them fails. The
    /// report describes the first that does. Implies --headless.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    #[arg(conflicts_with = "serve_metrics")]
    seeds: Option<u32>,
    /// Also fail if the report has a caveat. Implies --headless.
    #[arg(long = "strict")]
    is_strict: bool,
    /// Print only the summary and the answer, as on a terminal. Implies --headless.
    #[arg(long, short = 'q', conflicts_with = "verbose")]
    brief: bool,
    /// Print the details after the answer, as in a pipe or file. Implies --headless.
    #[arg(long, short = 'v')]
    verbose: bool,
}

impl RunArgs {
    /// Uses the dashboard on a terminal, unless an option asks for a report.
    pub(crate) fn run(&self) -> Result<ExitCode, Exit> {
        output_format(self.format, self.output.as_deref())?;
        check_output(self.trace.as_deref(), &[Content::JsonLines])?;
        if self.scenarios.is_empty() && !self.monitor.rules.is_empty() {
            return Err(refuse("error: --rules needs a scenario"));
        }
        if self.scenarios.is_empty() && !self.cluster.focus.focus.is_empty() {
            return Err(refuse("error: --focus needs a scenario"));
        }
        if self.scenarios.is_empty() && !self.cluster.is_as_written() {
            return Err(refuse(
                "error: --on and --variant need a scenario\n\n\
                 `kdrill list` shows the library, and `kdrill rehearse` picks an incident",
            ));
        }
        if (has_terminal() || self.screen.plain)
            && !self.wants_report()
            && !select::is_several(&self.scenarios)
        {
            return self.on_screen();
        }
        if self.scenarios.is_empty() {
            return Err(refuse(
                "error: no scenario given, and the scenario picker needs a terminal\n\n\
                 `kdrill list` shows the library",
            ));
        }
        headless::execute(self).map(Into::into)
    }

    /// Shows a scenario, or the picker if none is named.
    fn on_screen(&self) -> Result<ExitCode, Exit> {
        let overrides = Overrides {
            until: self.until,
            ..self.overrides()
        };
        let wanted = self.scenarios.first();
        let start = match wanted {
            None if self.screen.is_plain() => return Ok(ListArgs::default().run().into()),
            None => Start::Picker,
            Some(wanted) => {
                dashboard::start(self.cluster.open(wanted, &overrides).map_err(refuse)?)
            }
        };
        let exporter = dashboard::serve(self.serve_metrics)?;
        // Options that come with a scenario are meant for that one.
        let set = wanted.map_or_else(|| self.monitor.overrides(), |_| Vec::new());
        let arguments = wanted.map(|it| {
            self.cluster
                .arguments(&it.display().to_string(), &overrides)
        });
        picker::show(
            start,
            &self.screen,
            exporter.as_ref(),
            set,
            arguments.as_deref(),
        )
    }

    /// Whether an option asks for a report instead of the dashboard.
    fn wants_report(&self) -> bool {
        self.headless
            || self.format.is_some()
            || self.output.is_some()
            || self.trace.is_some()
            || self.logs.is_some()
            || self.replay_budget.is_some()
            || self.seeds.is_some()
            || self.is_strict
            || self.verbosity().is_some()
    }

    /// The seed and the values of `--set`, with those that other flags stand for.
    fn overrides(&self) -> Overrides {
        options::overrides(
            self.seed,
            &self.set,
            &[self.monitor.overrides(), self.cluster.overrides()],
        )
    }

    fn format(&self) -> Format {
        format_of(self.format, self.output.as_deref())
    }

    /// The time of `--until`.
    fn stop(&self) -> SimTime {
        SimTime::limit(self.until)
    }

    /// `None` if the destination decides.
    fn verbosity(&self) -> Option<Verbosity> {
        let verbose = self.verbose.then_some(Verbosity::Verbose);
        verbose.or(self.brief.then_some(Verbosity::Brief))
    }

    /// Whether the trace goes to standard output, where it replaces the report.
    fn prints_trace(&self) -> bool {
        self.trace.as_deref() == Some(Path::new("-"))
    }
}

fn kind(text: &str) -> Result<FactKind, String> {
    FactKind::from_name(text).ok_or_else(|| {
        let known: Vec<&str> = FactKind::all().map(FactKind::name).collect();
        match nearest(text, known.iter().copied()) {
            Some(near) => format!("unknown event kind; did you mean `{near}`?"),
            None => format!("unknown event kind; expected one of {}", known.join(", ")),
        }
    })
}

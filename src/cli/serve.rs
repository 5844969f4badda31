//! The arguments of `kdrill serve`, which lets real Kafka clients connect to a scenario, in the
//! dashboard or headless.

use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, ValueEnum};

use crate::app::dashboard::{self, Extras, has_terminal};
use crate::app::options::address;
use crate::app::options::focus::FocusOptions;
use crate::app::options::monitor::MonitorOptions;
use crate::app::options::screen::{LooksArgs, ScreenArgs};
use crate::app::refuse;
use crate::app::serve::suite::{Suite, SuiteOptions};
use crate::app::serve::{Headless, ServerOptions};
use crate::os::Exit;
use crate::report::Format;
use crate::report::serve::Exporter;
use crate::scenario::Overrides;
use crate::session::Session;
use crate::tui::{self, Outcome, Start};
use crate::wire::ServeFrame;

/// Let real Kafka clients connect to a scenario's cluster.
///
/// The timeline starts at the first produced record. With a COMMAND, kdrill runs it with
/// `KAFKA_BOOTSTRAP_SERVERS` set, ends when it exits, and fails if it or an expectation fails.
/// With --suite it needs no scenario, and reports which faults the COMMAND survives.
#[derive(Args)]
#[command(mut_arg("presenter", |it| it.hide(true)))]
pub(super) struct Serve {
    /// Scenario file or built-in name.
    #[arg(value_name = "SCENARIO", required_unless_present = "suite")]
    scenario: Option<PathBuf>,
    #[command(flatten)]
    server: ServerOptions,
    /// Run without the dashboard and print a report.
    #[arg(long)]
    headless: bool,
    /// Override the random seed.
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Override a scenario value, such as scenario.duration=10m.
    #[arg(long, value_name = "PATH=VALUE")]
    set: Vec<String>,
    /// Report format; implies --headless.
    #[arg(long, value_name = "FORMAT", value_enum)]
    format: Option<FormatName>,
    /// Write the report to FILE atomically; implies --headless.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Serve Prometheus metrics at ADDRESS/metrics, such as 127.0.0.1:9464.
    #[arg(long = "serve-metrics", value_name = "ADDRESS", value_parser = address)]
    #[arg(conflicts_with = "suite")]
    metrics_address: Option<SocketAddr>,
    #[command(flatten)]
    monitor: MonitorOptions,
    #[command(flatten)]
    focus: FocusOptions,
    #[command(flatten)]
    looks: LooksArgs,
    /// The application or test to run; implies --headless.
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<OsString>,
    #[command(flatten)]
    suite: SuiteOptions,
}

#[derive(Clone, Copy, ValueEnum)]
enum FormatName {
    /// Human-readable text.
    Text,
    /// Machine-readable JSON.
    Json,
    /// XML test results for CI.
    Junit,
    /// Metric samples as rows.
    Csv,
}

impl From<FormatName> for Format {
    fn from(name: FormatName) -> Self {
        match name {
            FormatName::Text => Self::Text,
            FormatName::Json => Self::Json,
            FormatName::Junit => Self::Junit,
            FormatName::Csv => Self::Csv,
        }
    }
}

fn show<'a>(
    session: Session,
    serve: ServeFrame<'a>,
    screen: &ScreenArgs,
    exporter: Option<&'a Exporter>,
) -> Result<Outcome, Exit> {
    let extras = Extras {
        exporter,
        server: Some(serve),
        ..Extras::default()
    };
    dashboard::show(Start::Run(Box::new(session)), screen, extras)
}

fn watch(suite: &Suite<'_>, screen: &ScreenArgs) -> Result<Exit, Exit> {
    if !has_terminal() || screen.is_plain() {
        return Err(refuse(
            "error: --watch needs a terminal; omit it for a report",
        ));
    }
    suite.watch(|session, serve| {
        let outcome = show(session, serve, screen, None)?;
        let run = outcome.run.filter(|_| outcome.exit == tui::Exit::Quit);
        Ok(run.map(|run| run.session))
    })
}

impl Serve {
    pub(super) fn run(self) -> Result<ExitCode, Exit> {
        let screen = ScreenArgs {
            speed: None,
            plain: false,
            mouse: false,
            leave_last_frame: false,
            looks: self.looks,
        };
        let wants_report = self.headless || self.format.is_some() || self.output.is_some();
        let wants_report = wants_report || self.server.starts_on_request();
        let has_command = !self.command.is_empty();
        let is_shown = has_terminal() && !screen.is_plain() && !wants_report && !has_command;
        let overrides = Overrides {
            seed: self.seed,
            set: [self.set, self.monitor.overrides(), self.focus.overrides()].concat(),
            ..Overrides::default()
        };
        let format = self.format.map_or(Format::Text, Format::from);
        let Some(scenario) = self.scenario.as_ref().filter(|_| !self.suite.suite) else {
            let suite = Suite {
                options: &self.suite,
                server: &self.server,
                scenario: self.scenario.as_deref(),
                overrides: &overrides,
                command: &self.command,
            };
            if self.suite.watch {
                return watch(&suite, &screen).map(Into::into);
            }
            return suite.run(format, self.output.as_deref()).map(Into::into);
        };
        let (session, mut server) =
            self.server
                .open(scenario, &overrides, is_shown || has_command)?;
        let exporter = dashboard::serve(self.metrics_address)?;
        if is_shown {
            let serve = &mut |session: &mut Session, span| server.serve_frame(session, span);
            let outcome = show(session, serve, &screen, exporter.as_ref())?;
            return Ok(outcome.exit.code().into());
        }
        let headless = Headless {
            command: &self.command,
            format,
            output: self.output.as_deref(),
            exporter,
        };
        headless.run(session, server).map(Into::into)
    }
}

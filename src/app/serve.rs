//! `kdrill serve`: lets real Kafka clients connect to a scenario's simulated cluster, and reports
//! on a headless run with them.

mod application;
mod checks;
mod control;
mod processes;
mod suite;

use std::ffi::OsString;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{ExitCode, ExitStatus};
use std::sync::atomic::Ordering;
use std::time::Duration;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, ValueEnum};

use super::dashboard::{self, Extras, has_terminal};
use super::options::focus::FocusOptions;
use super::options::monitor::MonitorOptions;
use super::options::screen::{AppearanceOptions, ScreenOptions};
use super::options::{self, address};
use super::{refuse, unwritten};
use crate::command::units;
use crate::insight::observation::real_clients::TimelineStart;
use crate::os::progress::supervise;
use crate::os::{Exit, open_output, output_format, print_error};
use crate::report::serve::Exporter;
use crate::report::{Format, Outcome, Presentation, Report, Verbosity, render};
use crate::scenario::served::{ADDED_PRODUCER, with_added_producer};
use crate::scenario::{Clients, Overrides, Scenario, Source, select};
use crate::session::{Memory, Session};
use crate::sim::command::ProducerFault;
use crate::tui::{self, Start};
use crate::wire::{Listen, ServeFrame, Server};

use application::{Application, Termination};
use control::{Control, TOKEN_VARIABLE};
use suite::{Suite, SuiteOptions};

/// Real time between two checks of the command's status and of signals.
const STEP: Duration = Duration::from_millis(20);

/// Let real Kafka clients connect to a scenario's cluster.
///
/// The timeline starts at the first produced record. With a COMMAND, kdrill runs it with
/// `KAFKA_BOOTSTRAP_SERVERS` set, ends when it exits, and fails if it or an expectation fails.
/// With --suite it needs no scenario, and reports which faults the COMMAND survives.
#[derive(Args)]
#[command(mut_arg("presenter", |it| it.hide(true)))]
pub(crate) struct ServeArgs {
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
    /// Report format; by default the extension of --output, or text. Implies --headless.
    #[arg(long, value_name = "FORMAT", value_parser = format())]
    format: Option<Format>,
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
    appearance: AppearanceOptions,
    /// The application or test to run; implies --headless.
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<OsString>,
    #[command(flatten)]
    suite: SuiteOptions,
}

#[derive(Clone, Debug, Args)]
pub(crate) struct ServerOptions {
    /// Put the real clients in the place of this producer; by default they join as real-app.
    #[arg(long = "as", value_name = "PRODUCER")]
    producer: Option<String>,
    /// Port of the first broker, which the others follow; by default free ports.
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
    port: Option<u16>,
    /// Listen on this IP address. Any but loopback needs --advertise, and has no authentication.
    #[arg(long, value_name = "IP", default_value_t = Ipv4Addr::LOCALHOST.into())]
    listen: IpAddr,
    /// Host name or IP address at which clients reach the brokers.
    #[arg(long, value_name = "HOST", value_parser = host)]
    advertise: Option<String>,
    /// Memory for the records of real clients; beyond it the oldest can no longer be fetched.
    #[arg(long, value_name = "SIZE", default_value = "1GiB", value_parser = units::size)]
    max_stored: u64,
    /// Start the timeline after this many records, or with `request` when the control endpoint is
    /// asked to; by default at the first record.
    #[arg(long, value_name = "N|request", value_parser = timeline_start)]
    start: Option<TimelineStart>,
}

/// A run in real time has no backfill.
fn format() -> impl TypedValueParser<Value = Format> {
    let formats = Format::value_variants()
        .iter()
        .filter(|it| **it != Format::Openmetrics);
    PossibleValuesParser::new(formats.filter_map(Format::to_possible_value))
        .try_map(|name| Format::from_str(&name, false))
}

fn timeline_start(text: &str) -> Result<TimelineStart, &'static str> {
    match (text, text.parse()) {
        ("request", _) => Ok(TimelineStart::OnRequest),
        (_, Ok(count)) => Ok(TimelineStart::AfterRecords(count)),
        _ => Err("expected a number of records, or `request`"),
    }
}

fn host(text: &str) -> Result<String, &'static str> {
    let is_name = |c: char| c.is_ascii_alphanumeric() || "-._".contains(c);
    let is_valid = (1..=253).contains(&text.len()) && text.chars().all(is_name);
    (is_valid || text.parse::<IpAddr>().is_ok())
        .then(|| text.to_owned())
        .ok_or("expected a host name or IP address, without a port")
}

impl ServerOptions {
    /// Whether only the control endpoint of a headless run can start the timeline.
    fn starts_on_request(&self) -> bool {
        self.start == Some(TimelineStart::OnRequest)
    }

    fn listen(&self) -> Result<Listen, Exit> {
        let address = self.listen;
        if !address.is_loopback() {
            if self.advertise.is_none() {
                return Err(refuse(format!(
                    "error: --listen {address} needs --advertise HOST, the name by which clients \
                     reach this machine"
                )));
            }
            print_error(&format!(
                "warning: there is no authentication; anyone who reaches {address} can read and \
                 write all records"
            ));
        }
        Ok(Listen {
            address,
            port: self.port,
            advertised: self
                .advertise
                .clone()
                .unwrap_or_else(|| address.to_string()),
        })
    }

    /// The flags and values that give these options again.
    fn arguments(&self) -> Vec<(&'static str, String)> {
        let listen = (!self.listen.is_loopback()).then(|| self.listen.to_string());
        let all = [
            ("--as", self.producer.clone()),
            ("--port", self.port.map(|port| port.to_string())),
            ("--listen", listen),
            ("--advertise", self.advertise.clone()),
        ];
        all.into_iter()
            .filter_map(|(flag, value)| Some((flag, value?)))
            .collect()
    }

    /// Loads the scenario and opens the brokers' ports.
    fn open(
        &self,
        scenario: &Path,
        overrides: &Overrides,
        is_open_ended: bool,
    ) -> Result<(Session, Server), Exit> {
        let listen = self.listen()?;
        let source = select::one(scenario).map_err(refuse)?;
        self.bind(self.load(&source, overrides, is_open_ended)?, &listen)
    }

    fn load(
        &self,
        source: &Source,
        overrides: &Overrides,
        is_open_ended: bool,
    ) -> Result<Scenario, Exit> {
        let with_added = with_added_producer(overrides);
        let open = |overrides| select::open_source(Clients::Real, source.clone(), overrides);
        let loaded = match &self.producer {
            None => open(&with_added).map_err(refuse)?,
            Some(_) => open(overrides).map_err(|problem| match open(&with_added) {
                Ok(it) if it.config.producers.len() == 1 => {
                    refuse("error: the scenario has no producer to replace; omit --as")
                }
                _ => refuse(problem),
            })?,
        };
        let served = loaded.served(
            self.producer.as_deref().unwrap_or(ADDED_PRODUCER),
            is_open_ended,
        );
        served.map_err(|problem| refuse(format!("error: {problem}")))
    }

    fn bind(&self, scenario: Scenario, listen: &Listen) -> Result<(Session, Server), Exit> {
        let mut session = Session::open(scenario, Memory::ForwardsOnly);
        let server = Server::bind(&mut session, listen, self.max_stored)
            .map_err(|error| refuse(format!("error: cannot listen on {error}")))?;
        session.set_timeline_start(self.start.unwrap_or_default());
        Ok((session, server))
    }
}

const fn note_of(fault: ProducerFault) -> &'static str {
    match fault {
        ProducerFault::Pause => "note: the timeline pauses the command",
        ProducerFault::Resume => "note: the timeline resumes the command",
        ProducerFault::Crash => "note: the timeline kills the command, and the run goes on",
        ProducerFault::Restart => "note: the timeline restarts the command",
    }
}

fn show<'a>(
    session: Session,
    serve: ServeFrame<'a>,
    screen: &ScreenOptions,
    exporter: Option<&'a Exporter>,
) -> Result<tui::Outcome, Exit> {
    let extras = Extras {
        exporter,
        server: Some(serve),
        ..Extras::default()
    };
    dashboard::show(Start::Run(Box::new(session)), screen, extras)
}

fn watch(suite: &Suite<'_>, screen: &ScreenOptions) -> Result<Exit, Exit> {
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

impl ServeArgs {
    pub(crate) fn run(&self) -> Result<ExitCode, Exit> {
        let format = output_format(self.format, self.output.as_deref())?;
        let screen = ScreenOptions {
            appearance: self.appearance.clone(),
            ..ScreenOptions::default()
        };
        let wants_report = self.headless || self.format.is_some() || self.output.is_some();
        let wants_report = wants_report || self.server.starts_on_request();
        let has_command = !self.command.is_empty();
        let is_shown = has_terminal() && !screen.is_plain() && !wants_report && !has_command;
        let overrides = options::overrides(
            self.seed,
            &self.set,
            &[self.monitor.overrides(), self.focus.overrides()],
        );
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
        self.headless(session, server, format, exporter.as_ref())
            .map(Into::into)
    }

    /// Serves until the command exits, or else until the scenario ends or a signal comes.
    fn headless(
        &self,
        mut session: Session,
        mut server: Server,
        format: Format,
        exporter: Option<&Exporter>,
    ) -> Result<Exit, Exit> {
        let termination = Termination::listen();
        let destination = open_output(self.output.as_deref(), format, session.files())?;
        for note in &session.scenario().notes {
            print_error(&note.rendered);
        }
        let control = self.control(&session)?;
        let bootstrap = server.bootstrap();
        print_error(&format!("serving Kafka at {bootstrap}"));
        if let Some(control) = control.as_ref().filter(|_| self.command.is_empty()) {
            print_error(&format!("serving control at {}", control.url()));
        }
        // A machine-readable report must not share standard output with the command.
        let keeps_stdout = self.output.is_some() || format == Format::Text;
        let command = application::command(&self.command, &bootstrap, keeps_stdout);
        let application = command.map(|mut command| {
            command.envs(control.iter().flat_map(Control::environment));
            Application::start(command, cfg!(unix) && session.live().control_real_process())
        });
        let application = application.transpose()?;
        let status = serve(
            &mut session,
            &mut server,
            application,
            control,
            exporter,
            &termination,
        )?;
        let is_command_down = session.has_outlasted_application();
        if let Some(real) = session.real_clients_mut() {
            real.is_command_down = is_command_down;
        }
        let unplayed = checks::unplayed_timeline(&session);
        let has_command = !self.command.is_empty();
        let mut is_left_running = false;
        if has_command {
            is_left_running = server.disconnect(&mut session)
                && status.is_some()
                && !processes::descendants(None).is_empty();
            let _progress = supervise(&session.scenario().name, Some(termination.flag.clone()));
            // After a signal, the report shows the run as far as it has come.
            let _interrupted = session.settle_cluster();
        } else {
            // Requests with `acks=0` may still be in the sockets.
            server.serve_for(&mut session, STEP);
        }
        server.finish(&mut session);
        let mut report = Report::untested(&session, format);
        checks::add(&mut report.expectations, &session, status, unplayed);
        report
            .expectations
            .extend(is_left_running.then(checks::left_running));
        // Without a command, a signal is the usual way to end the run.
        let exit = if has_command && termination.flag.load(Ordering::Relaxed) {
            Exit::Interrupted
        } else {
            Exit::of(&report)
        };
        let presentation = Presentation {
            verbosity: Verbosity::of(&destination),
            ..Presentation::default()
        };
        let outcomes = [Outcome::Ran(Box::new(report))];
        let written = destination.write(&render(&outcomes, format, presentation));
        written
            .map(|()| exit)
            .map_err(|it| exit.merge(unwritten(it)))
    }

    fn control(&self, session: &Session) -> Result<Option<Control>, Exit> {
        let control = Control::open(!self.command.is_empty())?;
        let start = session.real_clients().map(|real| real.timeline_start);
        if control.is_none() && start == Some(TimelineStart::OnRequest) {
            return Err(refuse(format!(
                "error: --start request needs the control endpoint\n\n\
                 give a command after `--`, or set {TOKEN_VARIABLE}"
            )));
        }
        Ok(control)
    }
}

/// Returns the application's exit status, unless the timeline has left it paused or dead.
fn serve(
    session: &mut Session,
    server: &mut Server,
    mut application: Option<Application>,
    mut control: Option<Control>,
    exporter: Option<&Exporter>,
    termination: &Termination,
) -> Result<Option<ExitStatus>, Exit> {
    while !session.is_at_end() && !session.has_outlasted_application() {
        if termination.flag.load(Ordering::Relaxed) {
            drop(control);
            let mut serve = || server.serve_for(session, STEP);
            return Ok(application.and_then(|mut it| it.terminate(termination, &mut serve)));
        }
        server.serve_for(session, STEP);
        if let Some(control) = &mut control {
            control.step(session, server);
        }
        for note in server.take_notes() {
            print_error(&format!("note: {}", note.text));
        }
        if let Some(exporter) = exporter {
            exporter.publish(session);
        }
        if let Some(application) = &mut application {
            // Ctrl+C can end the command before its children.
            let is_running = !termination.flag.load(Ordering::Relaxed);
            if let Some(status) = is_running.then(|| application.exit_status()).flatten() {
                return Ok(Some(status));
            }
            for fault in session.live().take_process_faults() {
                print_error(note_of(fault));
                application.apply(fault)?;
            }
        }
    }
    let status = application.and_then(|mut it| it.kill());
    Ok(status.filter(|_| !session.has_outlasted_application()))
}

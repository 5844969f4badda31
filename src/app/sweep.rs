//! `kdrill sweep`: runs a scenario over a grid of settings and seeds, or searches for a boundary.
//!
//! A `Plan` lists the runs, the `Runner` performs those that `Results` lacks, and every report is a
//! function of the plan and the results alone. Jobs, interruptions and shards cannot change it.

mod cell;
mod map;
mod measures;
mod plan;
mod range;
mod report;
mod results;
mod runner;
mod search;
pub(crate) mod seeds;
mod subject;

use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use clap::{Args, ValueEnum};

use super::batch::journal::{self, Header, Journal, Kind};
use super::batch::pool::{self, Pool};
use super::batch::progress::Progress;
use super::batch::shard::{Shard, ShardOptions};
use super::batch::shards::Shards;
use super::dashboard::{self, Extras};
use super::options::screen::{AppearanceOptions, ScreenOptions};
use super::placement::ClusterOptions;
use super::{print, refuse, unwritten};
use crate::os::output::Destination;
use crate::os::progress::interrupt_flag;
use crate::os::{
    Content, Exit, format_of, open_output, output_format, print_error, protect_inputs,
};
use crate::tui::frontend::heat_map::{self, Choice, Cursor};
use crate::tui::state::settings::Settings;

use plan::Plan;
use report::Report;
use results::Results;
use runner::Runner;
use subject::Subject;

const HELP: &str = "\
Values of --vary:
  0,1,all            a list; its items may be ranges
  1..5               every integer
  10s..60s:10s       steps of 10s
  1MiB..64MiB:x2     doubling
  0..100:lin5        5 evenly spaced values
  1ms..1s:log4       4 logarithmically spaced values
Kafka properties accept units here, such as buffer.memory=32MiB.

Exit codes: 0 the sweep finished, 1 --find found no value at which the expectations hold, \
2 invalid usage, scenario or results file, 3 as 1, but some values are inconclusive, 4 a file \
could not be written, 130 stopped early.";

/// Run a scenario over a grid of settings, or find where it holds.
#[derive(Args)]
#[command(after_help = HELP)]
#[command(mut_arg("plain", |it| it.help("Print the report instead of the heat map")))]
#[command(mut_arg("leave_last_frame", |it| it.hide(true)))]
pub(crate) struct SweepArgs {
    /// Scenario file or built-in name.
    #[arg(value_name = "SCENARIO")]
    scenario: PathBuf,
    /// Try these values of a setting, such as producer.trips.config.linger.ms=0,5,20; repeat it for
    /// a grid.
    #[arg(long, value_name = "PATH=VALUES")]
    vary: Vec<String>,
    /// Find the value at which the expectations start or stop holding, in each cell; add :STEP for
    /// a coarser result.
    #[arg(long, value_name = "PATH=LOW..HIGH")]
    find: Option<String>,
    /// Number of seeds per cell.
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
    seeds: u32,
    /// The first seed; the scenario's by default.
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Override a value in every cell.
    #[arg(long, value_name = "PATH=VALUE")]
    set: Vec<String>,
    #[command(flatten)]
    cluster: ClusterOptions,
    /// Report a metric's final value, or with :min, :max or :mean that of the whole run; * is a
    /// wildcard.
    #[arg(long = "metric", value_name = "PATH")]
    metrics: Vec<String>,
    /// Number of parallel runs; one per core by default.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    jobs: Option<u16>,
    #[command(flatten)]
    shards: ShardOptions,
    /// Print the report instead of showing the heat map.
    #[arg(long)]
    headless: bool,
    /// Report format; by default the extension of --output, or text. Implies --headless.
    #[arg(long, value_name = "FORMAT", value_enum, conflicts_with = "shard")]
    format: Option<SweepFormat>,
    /// Write the report to FILE atomically; implies --headless.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    #[command(flatten)]
    screen: ScreenOptions,
}

impl SweepArgs {
    /// Shows the heat map on a terminal, unless a report is requested.
    pub(crate) fn run(&self) -> Result<ExitCode, Exit> {
        let screen = &self.screen;
        check_output((self.format, self.output.as_deref()), &screen.appearance)?;
        if self.is_headless() || !dashboard::has_terminal() || screen.is_plain() {
            return report(self, &screen.appearance.settings()?).map(Into::into);
        }
        show(self, &screen.settings()?).map(Into::into)
    }

    /// Whether the options ask for a report or a shard, or leave no grid to show.
    fn is_headless(&self) -> bool {
        let wants_report = self.headless || self.format.is_some() || self.output.is_some();
        wants_report || self.shards.shard.is_some() || self.vary.is_empty()
    }
}

/// A format of a sweep's report.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum SweepFormat {
    /// A table.
    Text,
    /// One row per cell.
    Csv,
    /// JSON.
    Json,
    /// Heat maps of the expectations and of each metric.
    Svg,
}

crate::os::contents!(SweepFormat: Text => Text, Csv => Csv, Json => Json, Svg => Svg);

/// Refuses an output file that is the configuration file, or that cannot take the report.
pub(super) fn check_output(
    (format, file): (Option<SweepFormat>, Option<&Path>),
    appearance: &AppearanceOptions,
) -> Result<(), Exit> {
    protect_inputs(file, &appearance.config)?;
    output_format(format, file).map(drop)
}

/// The report's destination. It is opened before the runs, so that a bad path wastes none.
struct Output<'a> {
    destination: Destination,
    format: SweepFormat,
    settings: &'a Settings,
    /// Whether the user sees the warnings in the report itself.
    shows_warnings: bool,
}

impl<'a> Output<'a> {
    fn open(
        plan: &Plan,
        (format, file): (Option<SweepFormat>, Option<&Path>),
        settings: &'a Settings,
    ) -> Result<Self, Exit> {
        let format = format_of(format, file);
        if format == SweepFormat::Svg {
            map::check_picture(plan).map_err(refuse)?;
        }
        Ok(Self {
            destination: open_output(file, format, [])?,
            format,
            settings,
            shows_warnings: format == SweepFormat::Text && file.is_none(),
        })
    }

    fn write(self, plan: &Plan, results: &Results) -> Result<Exit, Exit> {
        let report = Report { plan, results };
        write_to(self.destination, |out| match self.format {
            SweepFormat::Text => report.text(out),
            SweepFormat::Csv => report.csv(out),
            SweepFormat::Json => report.json(out),
            SweepFormat::Svg => out.write_all(map::picture(report, self.settings).as_bytes()),
        })?;
        if matches!(self.format, SweepFormat::Csv | SweepFormat::Svg) {
            for (label, text) in results.assumptions().rows() {
                print_error(&format!("note: {}: {text}", label.to_lowercase()));
            }
        }
        if !self.shows_warnings {
            report.warnings().for_each(|it| print_error(&it));
        }
        Ok(report.exit())
    }
}

fn write_to(
    destination: Destination,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> Result<(), Exit> {
    let mut stream = destination.stream();
    let mut out = BufWriter::new(&mut stream);
    let written = write(&mut out).and_then(|()| out.flush());
    drop(out);
    written
        .map_err(|error| format!("could not write the output: {error}"))
        .and_then(|()| stream.commit().map_err(|error| error.to_string()))
        .map_err(unwritten)
}

/// A sweep with its files open.
struct Started<'a> {
    args: &'a SweepArgs,
    runner: Runner,
    journal: Option<Journal>,
    output: Output<'a>,
}

impl<'a> Started<'a> {
    fn new(args: &'a SweepArgs, settings: &'a Settings) -> Result<Self, Exit> {
        let subject = Subject::new(args).map_err(refuse)?;
        let file = args.output.as_deref();
        protect_inputs(file, subject.base.files())?;
        let output = Output::open(&subject.plan, (args.format, file), settings)?;
        let runner = Runner::new(subject, args.shards.shard);
        let journal = runner.resume(args)?;
        protect_inputs(file, &journal.as_ref().map(|it| it.path().to_owned()))?;
        Ok(Self {
            args,
            runner,
            journal,
            output,
        })
    }

    /// Writes the report, if all runs have finished.
    fn finish(self, recorded: io::Result<()>) -> Result<Exit, Exit> {
        let runner = &self.runner;
        let shards = &self.args.shards;
        let file = self
            .journal
            .as_ref()
            .map(|it| it.path().to_owned())
            .unwrap_or_default();
        recorded.map_err(|error| journal::unwritten(&file, &error))?;
        self.journal.iter().for_each(Journal::note_mixed_versions);
        if !runner.is_complete() {
            return Err(runner.stopped(self.journal.as_ref()));
        }
        if let Some(shard) = shards.shard {
            let runs = runner.results().runs;
            let file = journal::shown(&file);
            return Ok(print(&format!("shard {shard}: {runs} runs in {file}\n")));
        }
        let exit = self.output.write(&runner.subject.plan, &runner.results())?;
        if shards.results.is_none() && self.journal.is_some() {
            // The default file exists only for resuming.
            let _removed = std::fs::remove_file(file);
        }
        Ok(exit)
    }
}

/// Runs the sweep behind a progress bar, and writes its report. `settings` style an SVG.
fn report(args: &SweepArgs, settings: &Settings) -> Result<Exit, Exit> {
    let mut sweep = Started::new(args, settings)?;
    let runner = &sweep.runner;
    let stop = interrupt_flag();
    let file = sweep.journal.as_ref().map_or(Path::new(""), Journal::path);
    let total = runner.subject.plan.runs(runner.shard);
    let done = runner.results().runs;
    let mut progress = Progress::resuming(total, done, file);
    let pool = Pool {
        jobs: pool::jobs(args.jobs),
        stop: &stop,
    };
    let recorded = runner.run(pool, sweep.journal.as_mut(), |done| progress.show(done, 0));
    drop(progress);
    sweep.finish(recorded)
}

/// Runs the sweep under a live heat map, then prints its report. Returns the exit code.
fn show(args: &SweepArgs, settings: &Settings) -> Result<u8, Exit> {
    let mut sweep = Started::new(args, settings)?;
    let runner = &sweep.runner;
    let journal = sweep.journal.as_mut();
    let stop = Arc::new(AtomicBool::new(false));
    let pool = Pool {
        jobs: pool::jobs(args.jobs),
        stop: &stop,
    };
    let (left, recorded) = std::thread::scope(|scope| {
        let worker = scope.spawn(move || runner.run(pool, journal, |_| {}));
        let live = map::Live::new(runner, &stop);
        let left = browse(&live, settings, &args.screen);
        stop.store(true, Ordering::Relaxed);
        let recorded = worker.join();
        (
            left,
            recorded.unwrap_or_else(|panic| std::panic::resume_unwind(panic)),
        )
    });
    let exit = sweep.finish(recorded).unwrap_or_else(|exit| exit);
    Ok(match left? {
        crate::tui::Exit::Quit => exit.code(),
        signal @ crate::tui::Exit::Signal(_) => signal.code(),
    })
}

/// Alternates between the heat map and the dashboard.
fn browse(
    live: &map::Live<'_>,
    settings: &Settings,
    screen: &ScreenOptions,
) -> Result<crate::tui::Exit, Exit> {
    let dashboard = |scenario| {
        let outcome = dashboard::show(dashboard::start(scenario), screen, Extras::default());
        outcome.map(|it| it.exit)
    };
    let mut cursor = Cursor::default();
    loop {
        let choice = heat_map::show(live, &mut cursor, &settings.looks())
            .map_err(|error| refuse(format!("error: cannot use the terminal: {error}")))?;
        let exit = match choice {
            Choice::Leave(exit) => return Ok(exit),
            Choice::Open => live.scenario(cursor).map(dashboard).transpose()?,
        };
        if let Some(signal @ crate::tui::Exit::Signal(_)) = exit {
            return Ok(signal);
        }
    }
}

/// Reports the shards as one sweep. `merged` names a new results file for all their runs.
pub(crate) fn merge(
    shards: &Shards<'_>,
    (format, file): (Option<SweepFormat>, Option<&Path>),
    merged: Option<&Path>,
    settings: &Settings,
) -> Result<Exit, Exit> {
    let plan = shards.first.plan().and_then(Plan::new).map_err(refuse)?;
    let output = Output::open(&plan, (format, file), settings)?;
    let mut results = Results::default();
    let version = shards.read(|reader| {
        let shard = reader.shard;
        let before = results.runs;
        reader.runs(|record| results.add(&plan, shard, record))?;
        let runs = results.runs - before;
        Ok(runner::is_complete(&plan, &results, shard, runs))
    })?;
    if let Some(merged) = merged {
        if merged.exists() {
            return Err(refuse(format!(
                "error: {} already exists",
                journal::shown(merged)
            )));
        }
        let mut header = Header::new(Kind::Sweep, Shard::WHOLE, &plan.spec);
        header.version = version;
        write_to(open_output(Some(merged), Content::JsonLines, [])?, |out| {
            let records = results.records(&plan).map(|it| journal::line(&it));
            let mut lines = std::iter::once(journal::line(&header)).chain(records);
            lines.try_for_each(|line| out.write_all(line.as_bytes()))
        })?;
        protect_inputs(file, [&merged.to_owned()])?;
    }
    output.write(&plan, &results)
}

//! `kdrill diff`: runs two scenarios in lock-step and reports when they diverge and which final
//! values differ.
//!
//! Each run is identical to `kdrill run`. The report is written atomically.

mod consumers;
mod differences;
mod picture;
mod text;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, ValueEnum};

use super::dashboard::{self, Extras};
use super::options;
use super::options::image::size;
use super::options::screen::ScreenOptions;
use super::placement::{ClusterOptions, Placed};
use super::{refuse, rendered, unwritten};
use crate::command::units::duration;
use crate::compact::push_new;
use crate::insight::comparison::{Summary, changes};
use crate::os::progress::{ProgressLine, interrupt_flag, supervise};
use crate::os::{Exit, interrupt, open_output, output_format};
use crate::report::Report;
use crate::report::summary::SummaryTable;
use crate::scenario::{Scenario, Source, secrets, select};
use crate::session::assumptions::Assumptions;
use crate::session::pair::{Pair, Parting};
use crate::session::{Memory, Session};
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::Start;

use differences::Comparison;

/// Compare two runs side by side or in a report.
#[derive(Args)]
#[command(
    after_help = "Exit codes: 0 the runs are identical, 1 they differ, 2 invalid usage or \
     scenario, 4 the report could not be written."
)]
pub(crate) struct DiffArgs {
    /// Scenario file or built-in name; an existing path takes precedence.
    #[arg(value_name = "A")]
    a: PathBuf,
    /// Scenario to compare with; A by default.
    #[arg(value_name = "B", required_unless_present_any = ["set_a", "set_b"])]
    b: Option<PathBuf>,
    /// Override a value in A only.
    #[arg(long = "a", value_name = "PATH=VALUE")]
    set_a: Vec<String>,
    /// Override a value in B only, such as producer.trips.config.linger.ms=20.
    #[arg(long = "b", value_name = "PATH=VALUE")]
    set_b: Vec<String>,
    /// Override a value in both scenarios.
    #[arg(long, value_name = "PATH=VALUE")]
    set: Vec<String>,
    /// Override the random seed of both runs.
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Stop at this simulated time, such as 90s.
    #[arg(long, value_name = "TIME", value_parser = duration)]
    until: Option<SimSpan>,
    /// Run without the dashboard and print the differences.
    #[arg(long)]
    headless: bool,
    /// Report format; by default the extension of --output, or text. Implies --headless.
    #[arg(long, value_name = "FORMAT", value_enum)]
    format: Option<Format>,
    /// Write the report to FILE atomically; implies --headless.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Size of an image in columns and rows.
    #[arg(long, value_name = "WxH", default_value = "120x36", value_parser = size)]
    size: (u16, u16),
    #[command(flatten)]
    screen: ScreenOptions,
    #[command(flatten)]
    cluster: ClusterOptions,
    /// Print only the summaries, the changes and the caveats. Implies --headless.
    #[arg(long = "brief", short = 'q')]
    is_brief: bool,
}

/// A diff report format.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Format {
    /// Human-readable text.
    Text,
    /// JSON with every value that differs.
    Json,
    /// SVG image of both runs in paired lanes.
    Svg,
    /// The same as a PNG image.
    Png,
}

crate::os::contents!(Format: Text => Text, Json => Json, Svg => Svg, Png => Png);

/// One of the two runs.
#[derive(Clone, Debug)]
pub(crate) struct Side {
    /// Its report.
    pub report: Report,
    /// What was changed in it.
    pub changes: Vec<String>,
}

impl DiffArgs {
    /// Uses the dashboard on a terminal, unless an option asks for a report.
    pub(crate) fn run(&self) -> Result<ExitCode, Exit> {
        let format = output_format(self.format, self.output.as_deref())?;
        let (a, b) = open_sides(self).map_err(refuse)?;
        if matches!(format, Format::Svg | Format::Png) {
            return picture::write(self, format, [a, b]).map(Into::into);
        }
        let wants_report =
            self.headless || self.format.is_some() || self.output.is_some() || self.is_brief;
        if wants_report || !dashboard::has_terminal() || self.screen.is_plain() {
            return report(self, format, a, b).map(Into::into);
        }
        let both = Start::Pair(Box::new(
            [a, b].map(|it| Session::open(it, Memory::Snapshots)),
        ));
        let outcome = dashboard::show(both, &self.screen, Extras::default())?;
        Ok(outcome.exit.code().into())
    }
}

/// Runs both scenarios and writes their differences.
fn report(args: &DiffArgs, format: Format, a: Scenario, b: Scenario) -> Result<Exit, Exit> {
    let interrupted = interrupt_flag();
    let destination = open_output(
        args.output.as_deref(),
        format,
        a.files().iter().chain(b.files()),
    )?;
    let mut pair = Pair::new(
        Session::open(a, Memory::Snapshots),
        Session::open(b, Memory::Snapshots),
    );
    let until = SimTime::limit(args.until);
    let mut progress = ProgressLine::new(&pair.a.scenario().name, until.min(pair.a.end()));
    let _settling = supervise(&pair.a.scenario().name, Some(interrupted.clone()));
    pair.advance_while(until, move |now| progress.continues(now, &interrupted))?;
    pair.finish();
    let runs = [&pair.a, &pair.b].map(|it| (it, it.run_summary()));
    let summaries = runs.each_ref().map(|(run, it)| SummaryTable::of(run, it));
    interrupt::check()?;
    let comparison = compare(&pair, args);
    // JSON has the p99 of each producer, and text that of each service, as in the summaries.
    let [before, after] = [&pair.a, &pair.b].map(|run| match format {
        Format::Json => Summary::of(run.simulation(), run.insight())
            .with_instances(run.simulation(), run.insight()),
        _ => run.summary(),
    });
    let [a, b] = [&pair.a, &pair.b];
    let mut changes = changes(&before, &after);
    let mut caveats = [a, b].map(|run| {
        // A comparison does not say why an expectation is inconclusive, so it lists every gap.
        let mut all = run.gaps();
        for caveat in run.caveats() {
            push_new(&mut all, caveat);
        }
        all
    });
    caveats[0].extend(consumers::later_starts(a, b));
    caveats[1].extend(consumers::later_starts(b, a));
    let is_sizing = a.scenario().config.brokers.len() != b.scenario().config.brokers.len();
    let assumptions = Assumptions::union(&[a, b].map(|it| Assumptions::of_compared(it, is_sizing)));
    let text = if format == Format::Json {
        comparison.json(&summaries, &changes, &caveats, &assumptions)
    } else {
        changes.retain(|it| !consumers::is_commit_timing(it, [a, b]));
        let opening = text::opening(&comparison, &summaries, &changes, &caveats, &assumptions);
        opening + &text::details(&comparison, &summaries, args.is_brief)
    };
    match destination.write(&text) {
        Ok(()) if comparison.is_same() => Ok(Exit::Held),
        Ok(()) => Ok(Exit::Failed),
        Err(error) => Err(unwritten(error)),
    }
}

/// Loads both scenarios, or reports all their problems.
fn open_sides(args: &DiffArgs) -> Result<(Scenario, Scenario), String> {
    let shared = options::overrides(args.seed, &args.set, &[args.cluster.overrides()]);
    // `--a` and `--b` apply afterwards, so that they cannot change the victims.
    let source = |path| args.cluster.apply(source(path)?, &shared);
    let a = source(&args.a);
    let other = args.b.as_ref().filter(|b| **b != args.a);
    let b = other.map_or_else(|| a.clone(), source);
    let until = args.until.filter(|until| *until > SimSpan::ZERO);
    let open = |placed: Result<Placed, String>, own: &[String]| {
        let mut overrides = shared.clone();
        overrides.set.extend_from_slice(own);
        placed?
            .open_until(overrides, until)
            .map_err(|problems| rendered(&problems))
    };
    match (open(a, &args.set_a), open(b, &args.set_b)) {
        (Ok(a), Ok(b)) => Ok((a, b)),
        (Err(problems), Ok(_)) | (Ok(_), Err(problems)) => Err(problems),
        (Err(of_a), Err(of_b)) if of_a == of_b => Err(of_a),
        (Err(of_a), Err(of_b)) => Err(format!("{of_a}\n{of_b}")),
    }
}

/// Compares two finished runs.
fn compare(pair: &Pair, args: &DiffArgs) -> Comparison {
    let side = |session: &Session, changes: &[String]| Side {
        report: Report::of(session),
        changes: changes
            .iter()
            .map(|it| secrets::redact_override(it))
            .collect(),
    };
    let parting: Option<Parting> = pair.parting().cloned();
    Comparison::new(
        side(&pair.a, &args.set_a),
        side(&pair.b, &args.set_b),
        parting,
    )
}

fn source(path: &PathBuf) -> Result<Source, String> {
    let mut found = select::select(std::slice::from_ref(path));
    let (Some(source), 0) = (found.pop(), found.len()) else {
        let what = "error: diff compares two scenarios, not folders";
        return Err(format!("{what}\n\nname a file instead of a folder"));
    };
    source.map_err(|nothing| nothing.to_string())
}

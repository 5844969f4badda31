//! `kdrill diff`: runs two scenarios in lock-step and reports when they diverge and which final
//! values differ.
//!
//! Each run is identical to `kdrill run`. The report is written atomically.

mod consumers;
mod differences;
mod text;

use std::path::PathBuf;

use clap::Args;

use super::{refuse, rendered, unwritten};
use crate::app::placement::{ClusterOptions, Placed};
use crate::insight::comparison::{Summary, changes};
use crate::os::progress::{ProgressLine, interrupt_flag, supervise};
use crate::os::{Exit, interrupt, open_output};
use crate::report::Report;
use crate::report::summary::SummaryTable;
use crate::scenario::{Overrides, Scenario, Source, secrets, select};
use crate::session::assumptions::Assumptions;
use crate::session::pair::{Pair, Parting};
use crate::session::{Memory, Session};
use crate::sim::time::{SimSpan, SimTime};

pub use differences::Comparison;

/// The format of the diff report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Format {
    /// Human-readable text, 80 columns wide.
    #[default]
    Text,
    /// Machine-readable JSON.
    Json,
}

/// The two runs to compare, and the destination of the report.
#[derive(Clone, Debug, Default)]
pub struct Request {
    /// Scenario A: a file or a library name.
    pub a: PathBuf,
    /// Scenario B: a file or a library name.
    pub b: PathBuf,
    /// `path=value` overrides for both scenarios.
    pub set: Vec<String>,
    /// Overrides for A only.
    pub set_a: Vec<String>,
    /// Overrides for B only.
    pub set_b: Vec<String>,
    /// A seed that overrides both scenarios' seeds.
    pub seed: Option<u64>,
    /// The simulated time at which both runs stop.
    pub until: Option<SimSpan>,
    /// The format of the report.
    pub format: Format,
    /// The output file; `None` is standard output.
    pub output: Option<PathBuf>,
}

/// The options that [`Request`] cannot hold.
#[derive(Default, Args)]
pub(crate) struct Options {
    #[command(flatten)]
    cluster: ClusterOptions,
    /// Print only the summaries, the changes and the caveats. Implies --headless.
    #[arg(long = "brief", short = 'q')]
    pub(crate) is_brief: bool,
}

/// One of the two, as people know it.
#[derive(Clone, Debug)]
pub struct Side {
    /// What it amounts to.
    pub report: Report,
    /// What was changed in it.
    pub changes: Vec<String>,
}

/// Runs both scenarios and writes their differences.
pub(crate) fn execute(request: &Request, options: &Options) -> Result<Exit, Exit> {
    let (a, b) = open_sides(request, options).map_err(refuse)?;
    let interrupted = interrupt_flag();
    let destination = open_output(request.output.as_deref(), a.files().iter().chain(b.files()))?;
    let mut pair = Pair::new(
        Session::open(a, Memory::Snapshots),
        Session::open(b, Memory::Snapshots),
    );
    let until = SimTime::limit(request.until);
    let mut progress = ProgressLine::new(&pair.a.scenario().name, until.min(pair.a.end()));
    let _settling = supervise(&pair.a.scenario().name, Some(interrupted.clone()));
    pair.advance_while(until, move |now| progress.continues(now, &interrupted))?;
    pair.finish();
    let runs = [&pair.a, &pair.b].map(|it| (it, it.run_summary()));
    let summaries = runs.each_ref().map(|(run, it)| SummaryTable::of(run, it));
    interrupt::check()?;
    let comparison = compare(&pair, request);
    // JSON has the p99 of each producer, and text that of each service, as in the summaries.
    let [before, after] = [&pair.a, &pair.b].map(|run| match request.format {
        Format::Text => run.summary(),
        Format::Json => Summary::of(run.simulation(), run.insight())
            .with_instances(run.simulation(), run.insight()),
    });
    let [a, b] = [&pair.a, &pair.b];
    let mut changes = changes(&before, &after);
    let mut caveats = runs.map(|(run, it)| run.untested_caveats(&it.triage));
    caveats[0].extend(consumers::later_starts(a, b));
    caveats[1].extend(consumers::later_starts(b, a));
    let is_sizing = a.scenario().config.brokers.len() != b.scenario().config.brokers.len();
    let assumptions = Assumptions::union(&[a, b].map(|it| Assumptions::of_compared(it, is_sizing)));
    let text = match request.format {
        Format::Text => {
            changes.retain(|it| !consumers::is_commit_timing(it, [a, b]));
            let opening = text::opening(&comparison, &summaries, &changes, &caveats, &assumptions);
            opening + &text::details(&comparison, &summaries, options.is_brief)
        }
        Format::Json => comparison.json(&summaries, &changes, &caveats, &assumptions),
    };
    match destination.write(&text) {
        Ok(()) if comparison.is_same() => Ok(Exit::Held),
        Ok(()) => Ok(Exit::Failed),
        Err(error) => Err(unwritten(error)),
    }
}

/// Loads both scenarios, or reports all their problems.
pub(crate) fn open_sides(
    request: &Request,
    options: &Options,
) -> Result<(Scenario, Scenario), String> {
    let shared = Overrides {
        seed: request.seed,
        set: [request.set.clone(), options.cluster.overrides()].concat(),
        ..Overrides::default()
    };
    // `--a` and `--b` apply afterwards, so that they cannot change the victims.
    let source = |path| options.cluster.apply(source(path)?, &shared);
    let a = source(&request.a);
    let b = if request.a == request.b {
        a.clone()
    } else {
        source(&request.b)
    };
    let until = request.until.filter(|until| *until > SimSpan::ZERO);
    let open = |placed: Result<Placed, String>, own: &[String]| {
        let mut overrides = shared.clone();
        overrides.set.extend_from_slice(own);
        placed?
            .open_until(overrides, until)
            .map_err(|problems| rendered(&problems))
    };
    match (open(a, &request.set_a), open(b, &request.set_b)) {
        (Ok(a), Ok(b)) => Ok((a, b)),
        (Err(problems), Ok(_)) | (Ok(_), Err(problems)) => Err(problems),
        (Err(of_a), Err(of_b)) if of_a == of_b => Err(of_a),
        (Err(of_a), Err(of_b)) => Err(format!("{of_a}\n{of_b}")),
    }
}

/// Compares two finished runs.
fn compare(pair: &Pair, request: &Request) -> Comparison {
    let side = |session: &Session, changes: &[String]| Side {
        report: Report::of(session),
        changes: changes
            .iter()
            .map(|it| secrets::redact_override(it))
            .collect(),
    };
    let parting: Option<Parting> = pair.parting().cloned();
    Comparison::new(
        side(&pair.a, &request.set_a),
        side(&pair.b, &request.set_b),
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

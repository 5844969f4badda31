//! `kdrill run --headless`: runs a list of scenarios without the dashboard, and gives one report
//! and one exit code.
//!
//! The [`Session`] advances in slices so that Ctrl+C takes effect promptly. The report is written
//! atomically; errors, notes and progress go to standard error.

use std::io::Write;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::outputs::Outputs;
use super::pace::Pace;
use super::{RunArgs, metrics};
use crate::app::placement::{Placed, Skipped};
use crate::app::{refuse, rendered, sweep, unwritten};
use crate::experiment::replay::Budget;
use crate::experiment::replay::findings::Findings;
use crate::insight::run_summary::RunSummary;
use crate::insight::verdict::expect::judge;
use crate::os::progress::{ProgressLine, interrupt_flag, loading, supervise, termination_flag};
use crate::os::{Exit, interrupt, open_output, print_error, protect_inputs};
use crate::report::backfill::Backfill;
use crate::report::trace::entity;
use crate::report::{Format, Outcome, Presentation, Report, Verbosity, text_so_far};
use crate::scenario::{Overrides, Problems, Scenario, select};
use crate::session::{Memory, Session};
use crate::sim::Progress;
use crate::sim::time::SimSpan;
use crate::text::strings::escaped;

/// The approximate number of engine events between two checks for Ctrl+C.
const EVENTS_PER_SLICE: u64 = 100_000;
/// The maximum simulated time between two checks of the interrupt flag.
const SLICE: SimSpan = SimSpan::from_seconds(10);

/// Prints a report up to its summary, whose replays are still to come.
type Preview<'a> = &'a mut dyn FnMut(&Session, &RunSummary);
type Selected = Vec<Result<Placed, select::NothingThere>>;

/// Runs the requested scenarios and writes the report.
pub(super) fn execute(args: &RunArgs) -> Result<Exit, Exit> {
    check_outputs(args)?;
    let (scenarios, skipped) = scenarios(args).map_err(refuse)?;
    let interrupted = listen_for_signals(args);
    let destination = open_output(args.output.as_deref(), args.format(), &args.scenarios)?;
    let mut outputs = Outputs::open(args)?;
    let mut exit = Exit::Held;
    let mut outcomes = Vec::new();

    let verbosity = args.verbosity().unwrap_or(Verbosity::of(&destination));
    let presentation = Presentation {
        verbosity,
        style: args.screen.report_style(args.output.is_none()),
    };
    let is_watched = destination.is_terminal() && args.format() == Format::Text;
    let mut printed = 0;
    for wanted in scenarios {
        let mut preview = |session: &Session, summary: &RunSummary| {
            let text = text_so_far(&outcomes, presentation, session, summary);
            let _reported_by_the_last_write =
                std::io::stdout().write_all(after_lines(&text, printed).as_bytes());
            printed = text.lines().count();
        };
        let preview: Option<Preview<'_>> = is_watched.then_some(&mut preview);
        let outcome = match wanted {
            Ok(placed) => one(placed, args, &mut outputs, &interrupted, preview)
                .map_err(|stopped| exit.merge(stopped))?,
            Err(problem) => unloadable(problem.wanted.clone(), problem.to_string()),
        };
        exit = exit.merge(match &outcome {
            Outcome::Ran(report) => Exit::of(report),
            Outcome::Unloadable { .. } | Outcome::Skipped { .. } => Exit::Usage,
        });
        outcomes.push(outcome);
    }
    for Skipped { scenario, reason } in skipped {
        print_error(&format!("skipped: {reason}"));
        if matches!(args.format(), Format::Json | Format::Junit) {
            outcomes.push(Outcome::Skipped { scenario, reason });
        }
    }
    let nothing_ran = !outcomes
        .iter()
        .any(|outcome| matches!(outcome, Outcome::Ran(_)));
    if nothing_ran && args.format() == Format::Text {
        // The errors have already been printed.
        return Err(exit.merge(Exit::Usage));
    }
    let backfill = outputs.backfill.take();
    if !nothing_ran && let Err(unwritten) = outputs.commit() {
        exit = exit.merge(unwritten);
    }
    if args.output.is_none() && args.prints_trace() {
        return Ok(exit);
    }
    let render = || crate::report::render(&outcomes, args.format(), presentation);
    let text = backfill.map_or_else(render, Backfill::text);
    let written = destination.write(after_lines(&text, printed));
    written.map_err(|error| exit.merge(unwritten(error)))?;
    if let (Some(path), Format::Junit, Exit::Failed) = (&args.output, args.format(), exit) {
        // A CI job's log would otherwise show only the exit code.
        let path = escaped(&path.to_string_lossy());
        print_error(&format!("note: the check failed; the report is in {path}"));
    }
    Ok(exit)
}

/// What a preview has not printed. Its lines can have other bytes in the final text, in which the
/// axis of a summary marks the actions.
fn after_lines(text: &str, printed: usize) -> &str {
    let start = text.split_inclusive('\n').take(printed);
    &text[start.map(str::len).sum::<usize>()..]
}

/// Refuses the outputs of a single run if there are several.
fn check_outputs(args: &RunArgs) -> Result<(), Exit> {
    if args.logs.is_some() && select::is_several(&args.scenarios) {
        return Err(refuse("error: --logs takes one scenario"));
    }
    let has_files = args.logs.is_some() || args.trace.is_some();
    if args.seeds.is_some() && (has_files || args.format().shows_series()) {
        return Err(refuse(
            "error: a trace, logs and metric samples describe one run, so they cannot be used \
             with --seeds\n\nchoose the run with --seed",
        ));
    }
    Ok(())
}

/// The scenarios that the arguments name, and those that do not apply to the chosen cluster.
fn scenarios(args: &RunArgs) -> Result<(Selected, Vec<Skipped>), String> {
    let selected = select::select(&args.scenarios);
    if args.cluster.is_as_written() {
        let placed = selected.into_iter().map(|it| it.map(Placed::from));
        return Ok((placed.collect(), Vec::new()));
    }
    let sources: Result<_, _> = selected.into_iter().collect();
    let sources = sources.map_err(|nothing| nothing.to_string())?;
    let (moved, skipped) = args.cluster.apply_all(sources, &args.overrides())?;
    Ok((moved.into_iter().map(Ok).collect(), skipped))
}

/// A flag that Ctrl+C sets, and SIGTERM if there is a server to stop or partial output to remove.
fn listen_for_signals(args: &RunArgs) -> Arc<AtomicBool> {
    if args.serve_metrics.is_some() || args.trace.is_some() || args.logs.is_some() {
        return termination_flag();
    }
    interrupt_flag()
}

/// Prints why a scenario cannot run, and returns that for the report.
fn unloadable(scenario: String, problem: String) -> Outcome {
    print_error(&problem);
    Outcome::Unloadable { scenario, problem }
}

/// Runs one scenario. After an error, no further scenario runs and no report is written.
fn one(
    placed: Placed,
    args: &RunArgs,
    outputs: &mut Outputs<'_>,
    interrupted: &Arc<AtomicBool>,
    preview: Option<Preview<'_>>,
) -> Result<Outcome, Exit> {
    let name = select::shown(&placed.source);
    let overrides = args.overrides();

    let until = args.until;
    let load = move || placed.open_until(overrides, until);
    let loaded = loading(&name, interrupted, load).ok_or(Exit::Interrupted)?;
    let inputs = loaded
        .as_ref()
        .map_or_else(Problems::files, |it| it.files().to_vec());
    for output in [&args.output, &args.trace] {
        protect_inputs(output.as_deref(), &inputs)?;
    }
    let scenario = match loaded {
        Ok(scenario) => scenario,
        Err(problems) => return Ok(unloadable(name, rendered(&problems))),
    };
    for note in scenario.run_notes() {
        print_error(&note.rendered);
    }
    let Some(count) = args.seeds else {
        return report(scenario, &name, args, outputs, interrupted, preview);
    };

    let seeds = sweep::seeds::run(scenario.clone(), count, args.stop(), interrupted)?;
    let overrides = Overrides {
        seed: Some(seeds.deciding(args.is_strict)),
        ..scenario.origin.overrides.clone()
    };
    let mut outcome = match scenario.reopen(&overrides) {
        Ok(scenario) => report(scenario, &name, args, outputs, interrupted, None)?,
        Err(problems) => unloadable(name, rendered(&problems)),
    };
    if let Outcome::Ran(report) = &mut outcome {
        report.add_seeds(seeds);
    }
    Ok(outcome)
}

/// Runs a scenario with its own seed, and tests its causes and fixes.
fn report(
    scenario: Scenario,
    name: &str,
    args: &RunArgs,
    outputs: &mut Outputs<'_>,
    interrupted: &Arc<AtomicBool>,
    preview: Option<Preview<'_>>,
) -> Result<Outcome, Exit> {
    let mut session = Session::open(scenario, Memory::ForwardsOnly);
    if args.replay_budget != Some(Budget::NONE) {
        session.keep_forks();
    }
    if let Err(problem) = prepare(&mut session, args) {
        return Ok(unloadable(name.to_owned(), problem));
    }
    if let Some(folder) = &args.logs {
        outputs.begin_logs(folder, &session, session.scenario().files())?;
    }

    let progress = supervise(&session.scenario().name, Some(Arc::clone(interrupted)));
    finish(&mut session, args, outputs, interrupted)?;

    if args.format().shows_series() && !args.is_strict {
        return Ok(Outcome::Ran(Box::new(Report::untested(
            &session,
            args.format(),
        ))));
    }

    let is_printed = args.output.is_some() || !args.prints_trace();
    let budget = if is_printed {
        args.replay_budget.unwrap_or_default()
    } else {
        Budget::NONE
    };
    let summary = session.run_summary();
    interrupt::check()?;
    drop(progress);

    // Without replays, the rest of the report follows at once.
    let has_replays = budget != Budget::NONE && Findings::needs_replays(&session, &summary);
    if has_replays && let Some(preview) = preview {
        preview(&session, &summary);
    }

    let _progress = supervise(&session.scenario().name, Some(Arc::clone(interrupted)));
    let mut report = Report::tested(&session, &summary, budget, args.format());
    if args.is_strict || args.seeds.is_some() {
        report.begin_check(args.is_strict);
    }
    if !is_printed || args.format().shows_series() {
        report.strict_failures().for_each(|it| print_error(&it));
    }
    interrupt::check().map_err(|_interrupted| Exit::Interrupted)?;
    Ok(Outcome::Ran(Box::new(report)))
}

/// Checks `--trace-entity` and tracks each `--metric`. The error names what this run lacks.
fn prepare(session: &mut Session, args: &RunArgs) -> Result<(), String> {
    for wanted in &args.trace_entity {
        entity::check(wanted, &session.scenario().config)
            .and_then(|()| entity::check_exact(wanted, session.simulation()))
            .map_err(|problem| format!("error: --trace-entity: {problem}"))?;
    }
    metrics::ask(session, &args.metrics)
}

/// Runs `session` to its end, or to `--until`, and settles the pending expectations.
fn finish(
    session: &mut Session,
    args: &RunArgs,
    outputs: &mut Outputs<'_>,
    interrupted: &AtomicBool,
) -> Result<(), Exit> {
    let mut pace = Pace::new(match args.serve_metrics {
        Some(_) => args.screen.speed.unwrap_or(1.0),
        None => f64::INFINITY,
    });
    let target = args.stop().min(session.end());
    let mut progress = ProgressLine::new(&session.scenario().name, target);
    if let Some(backfill) = &mut outputs.backfill {
        backfill.begin(session);
    }
    let mut advice = session.focus_advice();
    loop {
        if interrupted.load(Ordering::Relaxed) {
            return Err(Exit::Interrupted);
        }
        let stop = target.min(session.now() + SLICE).min(pace.due());
        let advance = outputs.advance(session, stop, EVENTS_PER_SLICE)?;
        let is_there = advance.progress != Progress::BudgetSpent && target <= advance.reached;
        if is_there || advance.progress == Progress::Ended {
            session.finish();
            interrupt::check()?;
            outputs.end_logs()?;
            if let Some(backfill) = &mut outputs.backfill {
                backfill.end(session);
            }
            return Ok(());
        }
        if !args.prints_trace() {
            progress.show(advance.reached);
        }
        if let Some(advice) = advice.take_if(|_| pace.is_behind(advance.reached)) {
            progress.note(&format!("note: the run is slower than real time; {advice}"));
        }
        pace.wait(advance.reached);
    }
}

impl Exit {
    /// The exit code of one run.
    pub fn of(report: &Report) -> Self {
        match report.verdict() {
            judge::Outcome::Held => Self::Held,
            judge::Outcome::Failed => Self::Failed,
            judge::Outcome::Inconclusive | judge::Outcome::Pending => Self::Inconclusive,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::after_lines;

    #[test]
    fn a_report_goes_on_after_the_lines_of_its_preview() {
        let preview = "0s ▼   9s\nin sync at the end\n";
        let report = "0s ▼ ● 9s\nin sync at the end\n\nResult\n";
        assert_eq!(after_lines(report, preview.lines().count()), "\nResult\n");
        assert_eq!(after_lines(report, 0), report);
    }
}

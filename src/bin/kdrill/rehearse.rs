//! From the command line to a rehearsal: which one, on the screen or by a script.

use std::process::ExitCode;
use std::time::{SystemTime, UNIX_EPOCH};

use kdrill::cli::{ChecklistOptions, DebriefFormatName, OwnClusterOptions, RehearseArgs};
use kdrill::headless::attempts::{self, Attempt};
use kdrill::headless::rehearse::{
    Format, Request, begin, open_rehearsal_with, own_cluster, publish_review, run_in,
};
use kdrill::headless::{Exit, print_error, protect_inputs, select, wheel};
use kdrill::rehearsal::Mode;
use kdrill::rehearsal::debrief::Debrief;
use kdrill::report::output::Destination;
use kdrill::scenario::Source;
use kdrill::tui::{Checklist, Start};

use crate::screen;

/// Seeds that are drawn are small enough to be typed again.
const DRAWN_SEEDS: u64 = 1_000_000;

/// Rehearses.
pub fn run(
    args: &RehearseArgs,
    own: &OwnClusterOptions,
    set: &[String],
    mode: Option<Mode>,
    runbook: &ChecklistOptions,
) -> ExitCode {
    let checklist = match runbook.open(screen::has_terminal(), args.debrief.as_deref()) {
        Ok(checklist) => checklist,
        Err(exit) => return exit.into(),
    };
    let set = &[set, &own.set].concat();
    // What is picked without a name is drawn anew each time.
    let seed = args
        .seed
        .or_else(|| args.scenario.is_none().then(fresh_seed));
    let source = match &own.on {
        None => source(args, seed.unwrap_or(0)),
        Some(on) if args.scenario.is_none() => {
            own_cluster::pick(on, seed.unwrap_or(0), args.level, set)
        }
        Some(on) => {
            // The combined scenario does not refer to the incident's file.
            if let Err(exit) = protect_inputs(args.debrief.as_deref(), &args.scenario) {
                return exit.into();
            }
            source(args, 0).and_then(|incident| own_cluster::apply(&incident, on, seed, set))
        }
    };
    let source = match source {
        Ok(source) => source,
        Err(problem) => {
            print_error(&problem);
            return Exit::Usage.into();
        }
    };

    if screen::has_terminal() && args.script.is_none() {
        return on_screen(args, &source, (seed, mode), set, checklist);
    }
    let request = Request {
        source,
        seed,
        script: args.script.clone(),
        debrief: args.debrief.clone(),
        format: format(args),
    };
    run_in(&request, set, mode).into()
}

fn format(args: &RehearseArgs) -> Format {
    match args.format {
        DebriefFormatName::Text => Format::Text,
        DebriefFormatName::Json => Format::Json,
    }
}

/// A seed that nobody has seen.
#[expect(
    clippy::disallowed_methods,
    reason = "a person wants another incident each time; the run is a function of this seed"
)]
fn fresh_seed() -> u64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH);
    let nanos = now.map_or(0, |since| since.subsec_nanos());
    u64::from(nanos) / 7 % DRAWN_SEEDS
}

fn source(args: &RehearseArgs, seed: u64) -> Result<Source, String> {
    let Some(wanted) = &args.scenario else {
        let earlier = attempts::file().map(|file| attempts::read(&file));
        let last = earlier.as_ref().and_then(|all| all.last());
        // With a seed of one's own the same incident comes again.
        let last = last.filter(|_| args.seed.is_none());
        let last = last.map(|attempt| attempt.scenario.as_str());
        return wheel::pick(seed, args.level, last)
            .ok_or_else(|| "error: the library has no incident of this level".to_owned());
    };
    match select::select(std::slice::from_ref(wanted)).pop() {
        Some(Ok(source)) => Ok(source),
        Some(Err(nothing)) => Err(nothing.to_string()),
        None => Err("error: no incident given".to_owned()),
    }
}

fn on_screen(
    args: &RehearseArgs,
    source: &Source,
    (seed, mode): (Option<u64>, Option<Mode>),
    set: &[String],
    checklist: Option<Checklist>,
) -> ExitCode {
    let scenario = match open_rehearsal_with(source, seed, set) {
        Ok(scenario) => scenario,
        Err(problem) => {
            print_error(&problem);
            return Exit::Usage.into();
        }
    };
    if let Err(exit) = protect_inputs(
        args.debrief.as_deref(),
        scenario.files().iter().chain(&args.screen.looks.config),
    ) {
        return exit.into();
    }
    let file = match args.debrief.as_deref().map(Destination::file).transpose() {
        Ok(file) => file,
        Err(error) => {
            print_error(&format!("error: {error}"));
            return Exit::Unwritten.into();
        }
    };
    let start = match begin(&scenario, mode) {
        Ok(session) => Start::Run(Box::new(session)),
        Err(problem) => return crate::wrong_usage(problem).into(),
    };
    let outcome = match screen::show_with(start, &args.screen, None, checklist) {
        Ok(outcome) => outcome,
        Err(exit) => return exit.into(),
    };
    let is_decided = (outcome.run.as_ref()).is_some_and(|run| run.is_decided());
    let Some(review) = outcome.run.and_then(|mut run| run.review()) else {
        return outcome.exit.code().into();
    };
    let exit = publish_review(&review, file, format(args));
    if is_decided && review.is_scored {
        remember(&review.debrief);
    }
    match (exit, review.debrief.verdict) {
        (Exit::Held, _) if !is_decided => outcome.exit.code().into(),
        (Exit::Held, "won") => Exit::Held.into(),
        (Exit::Held, _) => Exit::Failed.into(),
        (unwritten, _) => unwritten.into(),
    }
}

/// Compares with the last attempt, and remembers this one.
fn remember(debrief: &Debrief) {
    let attempt = Attempt::of(debrief);
    let Some(file) = attempts::file() else {
        return;
    };
    print_error(&attempts::compared(&attempt, &attempts::read(&file)));
    if let Err(error) = attempts::remember(&file, &attempt) {
        print_error(&format!("warning: {error}"));
    }
}

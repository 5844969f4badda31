//! Shows the picker or a scenario that leads to it, and starts the course or a rehearsal when the
//! user chooses one there.

use std::process::ExitCode;

use crate::app::attempts::{self, Attempt};
use crate::app::dashboard::{self, Extras, has_terminal};
use crate::app::learn::Course;
use crate::app::options::screen::ScreenOptions;
use crate::app::{learn, rehearse};
use crate::os::{Exit, Paint};
use crate::report::Report;
use crate::report::serve::Exporter;
use crate::scenario::{self, Overrides, Source};
use crate::tui::Start;
use crate::tui::frontend::event_loop::{Library, is_ending};
use crate::tui::frontend::picker::{Activity, Completed, Tally};
use crate::tui::state::lesson::Progress;

/// Shows `start` until the user quits. `set` overrides values of the scenarios that are picked.
/// `arguments` select `start`.
pub(super) fn show(
    mut start: Start,
    screen: &ScreenOptions,
    exporter: Option<&Exporter>,
    set: Vec<String>,
    arguments: Option<&str>,
) -> Result<ExitCode, Exit> {
    let overrides = Overrides {
        set,
        ..Overrides::default()
    };
    let load = |name: &str| {
        let loaded = scenario::open(Source::Embedded(name.to_owned()), &overrides);
        loaded.map_err(|problems| problems.render(Paint::Plain))
    };
    let mut previous = None;
    loop {
        let extras = Extras {
            exporter,
            arguments,
            library: Some(Library {
                load: &load,
                progress: Progress::of_library(),
                completed,
                previous,
            }),
            ..Extras::default()
        };
        let (outcome, activity) = dashboard::browse(start, screen, extras)?;
        let code = match (activity, outcome.run) {
            (Some(Activity::Course), _) => learn::resume(screen, exporter)?,
            (Some(Activity::Rehearsal), _) => rehearse::random(screen, exporter)?,
            // Plain mode without a terminal exits like a headless run.
            (None, Some(run)) if !has_terminal() => Exit::of(&Report::of(&run.session)).into(),
            (None, _) => outcome.exit.code().into(),
        };
        if activity.is_none() || is_ending() || !has_terminal() {
            return Ok(code);
        }
        start = Start::Picker;
        previous = activity;
    }
}

/// What the state files record. A file that cannot be read counts as empty; the next write to it
/// warns.
fn completed() -> Completed {
    let won = attempts::earlier().into_iter().filter(Attempt::is_won);
    let mut completed = Completed {
        scenarios: Progress::of_library().solved().unwrap_or_default(),
        ..Completed::default()
    };
    completed
        .scenarios
        .extend(won.map(|attempt| attempt.scenario));
    if let Ok(mut course) = Course::open(None) {
        let _unreadable = course.read_progress();
        completed.challenges = Tally {
            done: course.solved(),
            all: course.entries.len(),
        };
        let numbered = |index| Some((index + 1, course.title(index).ok()?));
        completed.next_challenge = course.next().and_then(numbered);
    }
    completed
}

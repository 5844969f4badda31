//! Seeking on the dashboard's timeline: the marks, the destination of a key or `:goto`, and moving
//! the session there.
//!
//! A checkpoint covers most of the distance, and the rest is simulated at full speed. After
//! [`AT_ONCE`] the seek continues frame by frame, so that the screen updates and the seek can be
//! stopped.

use std::time::Duration;

use tokio::time::Instant;

use crate::command::screen::Moment;
use crate::insight::observation::events::kind::{Severity, severity};
use crate::session::Session;
use crate::sim::time::SimTime;
use crate::tui::state::footer::Trouble;
use crate::tui::widget::time_axis::{Mark, MarkKind};

/// The destination of a seek.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Target {
    /// An absolute or relative time, as `goto` accepts it.
    Moment(Moment),
    /// The last mark before now.
    MarkBefore,
    /// The first mark after now.
    MarkAfter,
}

/// Real time that a seek may take before anything is drawn.
const AT_ONCE: Duration = Duration::from_millis(100);

/// How long a seek may block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wait {
    /// Briefly, so that the screen stays responsive.
    Short,
    /// Until it arrives, for non-interactive use.
    Long,
}

/// Which faults have a mark.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Told {
    /// All, including future ones.
    All,
    /// Only the user's own commands, since a blind rehearsal hides the others.
    Typed,
}

/// The timeline's marks: past and future faults and commands, and the errors, pages and steps
/// simulated so far. If two share a cell, the later in this list is drawn.
pub fn marks(session: &Session, visibility: Told) -> Vec<Mark> {
    let mut marks = Vec::new();
    let mut add = |kind, instants: &mut dyn Iterator<Item = SimTime>| {
        marks.extend(instants.map(|at| Mark { at, kind }));
    };
    let harms = session
        .marks()
        .iter()
        .filter(|mark| severity(&mark.fact) == Severity::Error && !session.is_on_call());
    add(MarkKind::Harm, &mut harms.map(|mark| mark.at));
    if let Some(rehearsal) = session.rehearsal() {
        let steps = (0..rehearsal.playbook().steps.len()).filter(|it| session.shows_step(*it));
        add(
            MarkKind::Step,
            &mut steps.filter_map(|index| rehearsal.step(index).opened),
        );
        add(
            MarkKind::Page,
            &mut rehearsal.pages().iter().map(|page| page.fired),
        );
    }
    if visibility == Told::All {
        let simulation = session.simulation();
        let waiting = session.is_live().then(|| session.now());
        let start = simulation
            .timeline_start()
            .or(waiting)
            .unwrap_or(SimTime::ZERO);
        let times = session.timeline_times();
        add(
            MarkKind::Fault,
            &mut times.map(|at| start + at.since(SimTime::ZERO)),
        );
    }
    add(MarkKind::Fault, &mut session.change_times().into_iter());
    marks
}

/// Resolves a target to a simulated time.
pub fn moment(session: &Session, target: Target, marks: &[Mark]) -> Result<SimTime, Trouble> {
    let now = session.now();
    let marks = || marks.iter().map(|mark| mark.at);
    let none = |side: &str| Trouble::new(format!("no known mark {side} the current time"));
    match target {
        Target::Moment(time) => Ok(time.from(now, session.end())),
        Target::MarkBefore => marks()
            .filter(|mark| *mark < now)
            .max()
            .ok_or_else(|| none("before")),
        Target::MarkAfter => marks()
            .filter(|mark| now < *mark && *mark <= session.end())
            .min()
            .ok_or_else(|| none("after")),
    }
}

/// Moves the session towards `to`. With a short wait it may stop early.
pub(crate) fn go(session: &mut Session, to: SimTime, wait: Wait) -> Result<(), Trouble> {
    session.prepare_for_steps_back(to);
    if !session.approach(to) {
        return Err(Trouble::new(
            "cannot rewind: this run has no earlier checkpoint",
        ));
    }
    let began = Instant::now();
    session.advance_for_frame(to, &|| wait == Wait::Short && AT_ONCE <= began.elapsed());
    Ok(())
}

/// The notice to show on arrival at `at`.
pub fn words(session: &Session, at: SimTime) -> String {
    let ahead = session.change_times().into_iter().filter(|it| at < *it);
    let ahead = ahead.count();
    let at = crate::tui::style::clock::RunClock::of(session).exact(at);
    match ahead {
        0 => format!("at {at}"),
        1 => format!("at {at}; 1 later command will be replayed unless you enter a new one"),
        count => {
            format!("at {at}; {count} later commands will be replayed unless you enter a new one")
        }
    }
}

//! What the operator did, as a debrief lists it: commands, replies, playbook steps and diagnosis.

use serde::Serialize;

use crate::rehearsal::attempt::Attempt;
use crate::rehearsal::log::{Entry, Kind};
use crate::rehearsal::playbook::{Playbook, Task};
use crate::rehearsal::{Rehearsal, Verdict, grade, steps};
use crate::sim::command::operation::Verb;
use crate::sim::time::SimTime;
use crate::text::clock::Clock;

/// One operator action.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ActionLine {
    /// The time of the action.
    pub at: f64,
    /// `acted`, `looked`, `refused`, `hint` …
    pub kind: &'static str,
    /// The command line as typed.
    pub line: String,
}

/// The requirement of one playbook step.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RequirementLine {
    /// The required command or condition, as text.
    pub what: String,
    /// When the step opened.
    pub(crate) opened: Option<f64>,
    /// When the requirement was met.
    pub done: Option<f64>,
    /// Whether the time limit expired first.
    pub is_missed: bool,
}

/// How the attempt did at a step that requires something.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "two are fields of the JSON")]
pub(crate) struct StepLine {
    pub(crate) say: String,
    /// The input that met it.
    pub(crate) command: Option<String>,
    pub(crate) is_complete: bool,
    /// It asks for a change that the attempt did not need in order to win.
    pub(crate) is_waived: bool,
    /// It asks for the cause, and the attempt did not name the right one.
    #[serde(skip)]
    pub(crate) is_misdiagnosed: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Diagnosis {
    pub(crate) named: Option<String>,
    pub(crate) accepted: Vec<String>,
    /// `None` if the scenario has no `diagnosis`.
    pub(crate) is_correct: Option<bool>,
    /// Wrong, but related to the cause.
    pub(crate) is_near: bool,
}

impl Diagnosis {
    pub(super) fn of(playbook: &Playbook, attempt: &Attempt) -> Self {
        Self {
            named: attempt.diagnosis.clone(),
            accepted: playbook.diagnoses.clone(),
            is_correct: grade::is_diagnosed(playbook, attempt),
            is_near: grade::is_near(playbook, attempt),
        }
    }
}

pub(super) fn command(entry: &Entry) -> ActionLine {
    ActionLine {
        at: entry.at.as_seconds(),
        kind: entry.kind.name(),
        line: entry.line.clone(),
    }
}

pub(super) fn inputs(attempt: &Attempt) -> Vec<ActionLine> {
    let line = |entries: &[Entry]| {
        let change = entries.iter().find(|it| it.kind == Kind::Change);
        let main = change.or_else(|| entries.iter().find(|it| !it.has_verb(Verb::Wait)));
        ActionLine {
            at: entries[0].at.as_seconds(),
            kind: match main {
                None => "waited",
                Some(it) if it.has_verb(Verb::Diagnose) => "diagnosed",
                Some(it) => it.kind.name(),
            },
            line: entries[0].quoted().to_owned(),
        }
    };
    attempt.log.inputs().map(line).collect()
}

pub(super) fn replies(attempt: &Attempt, now: SimTime, clock: Clock) -> Vec<String> {
    let asked = attempt
        .log
        .entries()
        .iter()
        .filter(|it| it.team().is_some());
    let given = asked
        .filter_map(|it| attempt.log.completion(it))
        .filter(|(at, _)| *at <= now);
    given
        .map(|(at, reply)| format!("{}: {reply}", clock.time(at)))
        .collect()
}

/// Both lines of each step that requires something.
pub(super) fn required_steps(
    rehearsal: &Rehearsal,
    attempt: &Attempt,
) -> (Vec<RequirementLine>, Vec<StepLine>) {
    let all = rehearsal.step_states().enumerate();
    let lines = all.filter_map(|(index, (step, state))| {
        let entries = attempt.log.entries().iter();
        let mut then = entries.filter(|it| Some(it.at) == state.done);
        let taken = then.find_map(|it| Some((it, steps::meets(it, step.required())?)));
        // A step with alternatives is listed by the one that was taken.
        let what = match (step.require.as_ref()?, taken) {
            (_, Some((entry, 1..))) => &entry.line,
            (Task::Commands { text, .. }, _) => text,
            (Task::State(check), _) => &check.text,
        };
        let requirement = RequirementLine {
            what: what.clone(),
            opened: state.opened.map(SimTime::as_seconds),
            done: state.done.map(SimTime::as_seconds),
            is_missed: state.missed.is_some(),
        };
        // Steps end with the run, but the cause can be named until the debrief.
        let asks_for_cause = step.required().iter().any(|it| it.verb == Verb::Diagnose);
        let is_diagnosed =
            grade::is_diagnosed(&rehearsal.playbook, attempt).filter(|_| asks_for_cause);
        let line = StepLine {
            say: step.say.clone(),
            command: taken.map(|(entry, _)| entry.quoted().to_owned()),
            is_complete: is_diagnosed.unwrap_or_else(|| rehearsal.is_step_complete(index)),
            is_misdiagnosed: is_diagnosed == Some(false),
            is_waived: matches!(rehearsal.verdict, Verdict::Won { .. })
                && step.requires_change()
                && state.done.is_none()
                && state.missed.is_none(),
        };
        Some((requirement, line))
    });
    lines.unzip()
}

//! What happened, as a debrief lists it: key times, pages, goals and faults.

use serde::Serialize;

use crate::insight::verdict::expect::judge::quantity;
use crate::rehearsal::log::{Entry, Kind};
use crate::rehearsal::playbook::{Check, Predicate};
use crate::rehearsal::{GoalState, Rehearsal, Verdict};
use crate::sim::time::SimTime;
use crate::text::number;

/// The key times of an incident, in seconds since the start of the run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Times {
    /// When the incident begins.
    pub begins: f64,
    /// When the first alert fired.
    pub page: Option<f64>,
    /// The operator's first action at or after the first page.
    pub detect: Option<f64>,
    /// When all goals began to hold; `None` unless the rehearsal was won.
    pub mitigate: Option<f64>,
    /// When the verdict was reached.
    pub(crate) decided: Option<f64>,
    /// The deadline for meeting the goals.
    pub deadline: f64,
}

/// One firing of an alert.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct PageLine {
    /// The alert's name.
    pub alert: String,
    /// When it fired.
    pub fired: f64,
    /// When it was resolved.
    pub resolved: Option<f64>,
}

/// One victory goal.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct GoalLine {
    /// The goal's name.
    pub name: String,
    /// Whether the goal has held for long enough.
    pub is_reached: bool,
    /// The last metric value, or the number of events.
    pub seen: Option<f64>,
    /// What the goal needs and its last value, if it has one.
    #[serde(skip)]
    pub(crate) condition: Option<String>,
}

/// A command of the scenario's timeline, or the start of a client.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct FaultLine {
    /// Seconds since the start of the run.
    pub(crate) at: f64,
    pub(crate) text: String,
}

pub(super) fn times(rehearsal: &Rehearsal, entries: &[Entry], verdict: Verdict) -> Times {
    let page = rehearsal.pages().first().map(|page| page.fired);
    let detect = page.and_then(|page| {
        let mut after = entries.iter().filter(|it| page <= it.at);
        after.find(|it| it.kind != Kind::GaveUp)
    });
    let seconds = |time: SimTime| time.as_seconds();
    Times {
        begins: seconds(rehearsal.playbook.begins),
        page: page.map(seconds),
        detect: detect.map(|it| seconds(it.at)),
        mitigate: match verdict {
            Verdict::Won { since, .. } => Some(seconds(since)),
            _ => None,
        },
        decided: match verdict {
            Verdict::Won { at, .. } | Verdict::Lost { at, .. } => Some(seconds(at)),
            Verdict::UnderWay => None,
        },
        deadline: seconds(rehearsal.deadline()),
    }
}

pub(super) fn pages(rehearsal: &Rehearsal) -> Vec<PageLine> {
    let lines = rehearsal.pages().iter().map(|page| PageLine {
        alert: rehearsal.playbook.alerts[page.alert].name.clone(),
        fired: page.fired.as_seconds(),
        resolved: page.resolved.map(SimTime::as_seconds),
    });
    lines.collect()
}

pub(super) fn goals(rehearsal: &Rehearsal) -> Vec<GoalLine> {
    let goals = rehearsal.playbook.victory.iter().enumerate();
    let lines = goals.filter_map(|(index, goal)| {
        let state = rehearsal.goal(index)?;
        Some(GoalLine {
            name: goal.name.clone(),
            is_reached: state.is_reached,
            seen: state.seen,
            condition: condition(&goal.check, state),
        })
    });
    lines.collect()
}

/// What a goal needs, and its state at the end.
fn condition(check: &Check, state: GoalState) -> Option<String> {
    let seen = state.seen?;
    let seen = match &check.predicate {
        Predicate::Metric {
            metrics, growth, ..
        } => {
            let verb = if growth.is_some() { "rose by" } else { "was" };
            let seen = if seen.abs() < 100.0 {
                seen
            } else {
                seen.round()
            };
            format!(
                "it {verb} {}",
                quantity(seen, metrics.first()?.definition().unit)
            )
        }
        Predicate::Event(..) if seen < 2.0 => {
            format!("there was {}", if seen < 1.0 { "none" } else { "one" })
        }
        Predicate::Event(..) => format!("there were {}", number::signed_count(seen)),
        Predicate::Alert(_)
        | Predicate::Warning(_)
        | Predicate::Rule(_)
        | Predicate::Healthy(_) => return None,
    };
    let brief = state.since.map_or("", |_| ", but not for long enough");
    Some(format!("needs {}; at the end {seen}{brief}", check.text))
}

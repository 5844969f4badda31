//! The debrief at the end of an incident rehearsal: response times, operator actions, record
//! outcomes, score, root cause and reference solution.

pub(crate) mod page;
mod text;

use serde::Serialize;

use crate::insight::Insight;
use crate::insight::diagnosis::why::Chain;
use crate::insight::observation::events::action;
use crate::insight::observation::ledger::Account;
use crate::rehearsal::handover::Handover;
use crate::sim::Simulation;
use crate::sim::time::SimTime;

use super::attempt::Attempt;
use super::clock::Clock;
use super::log::{Entry, Kind};
use super::playbook::Task;
use super::score::{Budget, Item};
use super::{Loss, Rehearsal, Verdict, grade, steps};

/// The result of a rehearsal. Times are simulated seconds since the start of the run.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Debrief {
    /// The version of the JSON format.
    pub format: u32,
    /// The scenario's name.
    pub scenario: String,
    /// The scenario's title.
    pub title: String,
    /// The seed of the run.
    pub seed: u64,
    /// `won`, `lost`, or `under way`.
    pub verdict: &'static str,
    /// The verdict as a sentence.
    pub verdict_text: String,
    /// The score, out of 100.
    pub score: u32,
    /// The deductions from the score.
    pub costs: Vec<Item>,
    /// The key times of the incident.
    pub times: Times,
    /// All alert firings.
    pub pages: Vec<PageLine>,
    /// The operator's actions, including read-only commands.
    pub deeds: Vec<DeedLine>,
    /// The requirements of the playbook's steps.
    pub requirements: Vec<RequirementLine>,
    /// The victory goals.
    pub goals: Vec<GoalLine>,
    /// Record counts by outcome.
    pub records: Records,
    /// The error budget, if the scenario has an objective.
    pub budget: Option<Budget>,
    /// The scenario's timeline commands so far, with their times.
    pub faults: Vec<Moment>,
    /// Each warning's first message and time.
    pub warnings: Vec<Moment>,
    /// Causal chains, each from the page to its fault. Empty if none was found.
    pub chains: Vec<Vec<String>>,
    /// The description of the root cause.
    pub cause: String,
    /// The commands of the reference solution.
    pub solution: Vec<String>,
    /// The commands of a common fix that does not work.
    pub trap: Vec<String>,
}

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
    pub decided: Option<f64>,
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

/// One operator action.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct DeedLine {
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
    pub opened: Option<f64>,
    /// When the requirement was met.
    pub done: Option<f64>,
    /// Whether the time limit expired first.
    pub is_missed: bool,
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
}

/// Record counts by outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Records {
    /// Accepted by `send()`.
    pub sent: u64,
    /// Reported to the application as delivered.
    pub acknowledged: u64,
    /// Acknowledged, but not in the partition's log.
    pub lost: u64,
    /// Pending when their process exited, and not in the log.
    pub abandoned: u64,
    /// Extra copies in the log.
    pub duplicated: u64,
    /// Acknowledged later than the objective allows.
    pub delayed: u64,
    /// Refused by `send()`, and dropped by the application.
    pub refused: u64,
    /// Reported to their callback as failed.
    pub failed: u64,
    /// Appended after a record that was sent later.
    pub reordered: u64,
    /// Pending: neither acknowledged nor failed yet.
    pub under_way: u64,
}

/// A timestamped line of the debrief's timeline.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Moment {
    /// Seconds since the start of the run.
    pub at: f64,
    /// The description of the event.
    pub text: String,
}

impl Debrief {
    /// The debrief of an attempt so far. `name` and `title` are the scenario's.
    pub(crate) fn new(
        name: &str,
        title: &str,
        rehearsal: &Rehearsal,
        attempt: &Attempt,
        handover: &Handover,
        insight: &Insight,
        simulation: &Simulation,
    ) -> Self {
        let now = simulation.now();
        let entries = attempt.log.until(now);
        let verdict = rehearsal.verdict_after(entries);
        let sent = |it| simulation.producer_totals(it).records_sent;
        let account = insight.ledger().counted(simulation, sent);
        let plan = &rehearsal.playbook;
        let late = rehearsal.late();
        let budget = plan.objective.map(|objective| {
            let overdue = simulation.records_waiting_over(objective.within);
            let mut budget = Budget::of(objective, &account, late + overdue);
            budget.bad = budget.bad.saturating_sub(plan.unavoidable);
            budget.with_unsent(objective, handover.withheld)
        });
        let times = times(rehearsal, entries, verdict);
        let (score, costs) = grade::score(rehearsal, attempt, handover, budget, now);
        let config = simulation.config();
        Self {
            format: 1,
            scenario: name.to_owned(),
            title: title.to_owned(),
            seed: config.seed,
            verdict: match verdict {
                Verdict::Won { .. } => "won",
                Verdict::Lost { .. } => "lost",
                Verdict::UnderWay => "under way",
            },
            verdict_text: verdict_text(verdict, handover, Clock(None)),
            score,
            costs,
            times,
            pages: pages(rehearsal),
            deeds: entries.iter().map(line_of).collect(),
            requirements: requirements(rehearsal, entries),
            goals: goals(rehearsal),
            records: records(&account, rehearsal),
            budget,
            faults: config
                .timeline
                .iter()
                .filter(|(at, _)| *at <= now)
                .filter_map(|(at, operation)| {
                    Some(Moment {
                        at: at.as_seconds(),
                        text: action::words(operation.command()?, config)?,
                    })
                })
                .collect(),
            warnings: insight
                .warnings()
                .with_history()
                .map(|(warning, history)| Moment {
                    at: warning.first.as_seconds(),
                    text: history.periods[0].text.to_string(),
                })
                .collect(),
            chains: rehearsal
                .chains()
                .iter()
                .map(|it| chain_lines(it, Clock(None)))
                .collect(),
            cause: plan.cause.trim().to_owned(),
            solution: plan
                .solution
                .lines
                .iter()
                .map(ToString::to_string)
                .collect(),
            trap: plan.trap.lines.iter().map(ToString::to_string).collect(),
        }
    }

    /// Renders the debrief as JSON with sorted keys.
    pub fn json(&self) -> String {
        sorted_json(self)
    }

    /// Renders the debrief as Markdown.
    pub fn markdown(&self) -> String {
        page::Page::of(self, None).markdown()
    }
}

pub(super) fn sorted_json(report: &impl Serialize) -> String {
    // `Value` sorts its keys, and a derived `Serialize` cannot fail.
    let value = serde_json::to_value(report).unwrap_or_default();
    serde_json::to_string_pretty(&value).unwrap_or_default() + "\n"
}

/// The text of each link of a causal chain, with its time.
pub(super) fn chain_lines(chain: &Chain, clock: Clock) -> Vec<String> {
    let lines = chain.iter().map(|link| match link.at {
        Some(at) => format!("{} ({})", link.text, clock.show(at.as_seconds())),
        None => link.text.clone(),
    });
    lines.collect()
}

pub(super) fn verdict_text(verdict: Verdict, handover: &Handover, clock: Clock) -> String {
    if let (
        Verdict::Lost {
            at,
            how: Loss::TooLate,
        },
        Some(loss),
    ) = (verdict, handover.loss())
    {
        return format!("Lost at {}: {loss}.", clock.time(at));
    }
    match verdict {
        Verdict::Won { since, at } => {
            let since = clock.time(since);
            let at = clock.time(at);
            format!("Won: all goals met from {since}, confirmed at {at}.")
        }
        Verdict::Lost {
            at,
            how: Loss::TooLate,
        } => format!("Lost: the deadline passed at {}.", clock.time(at)),
        Verdict::Lost {
            at,
            how: Loss::GaveUp,
        } => format!("Lost: gave up at {}.", clock.time(at)),
        Verdict::UnderWay => "In progress.".to_owned(),
    }
}

fn times(rehearsal: &Rehearsal, entries: &[Entry], verdict: Verdict) -> Times {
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

fn line_of(entry: &Entry) -> DeedLine {
    DeedLine {
        at: entry.at.as_seconds(),
        kind: entry.kind.name(),
        line: entry.line.clone(),
    }
}

fn pages(rehearsal: &Rehearsal) -> Vec<PageLine> {
    let lines = rehearsal.pages().iter().map(|page| PageLine {
        alert: rehearsal.playbook.alerts[page.alert].name.clone(),
        fired: page.fired.as_seconds(),
        resolved: page.resolved.map(SimTime::as_seconds),
    });
    lines.collect()
}

fn requirements(rehearsal: &Rehearsal, entries: &[Entry]) -> Vec<RequirementLine> {
    let required = rehearsal.step_states().filter_map(|(step, state)| {
        let mut then = entries.iter().filter(|it| Some(it.at) == state.done);
        let taken = then.find_map(|it| Some((it, steps::meets(it, step.required())?)));
        // A step with alternatives is listed by the one that was taken.
        let what = match (step.require.as_ref()?, taken) {
            (_, Some((entry, 1..))) => &entry.line,
            (Task::Commands { text, .. }, _) => text,
            (Task::State(check), _) => &check.text,
        };
        Some(RequirementLine {
            what: what.clone(),
            opened: state.opened.map(SimTime::as_seconds),
            done: state.done.map(SimTime::as_seconds),
            is_missed: state.missed.is_some(),
        })
    });
    required.collect()
}

fn goals(rehearsal: &Rehearsal) -> Vec<GoalLine> {
    let goals = rehearsal.playbook.victory.iter().enumerate();
    let lines = goals.filter_map(|(index, goal)| {
        let state = rehearsal.goal(index)?;
        Some(GoalLine {
            name: goal.name.clone(),
            is_reached: state.is_reached,
            seen: state.seen,
        })
    });
    lines.collect()
}

fn records(account: &Account, rehearsal: &Rehearsal) -> Records {
    let tally = &account.tally;
    Records {
        sent: account.sent,
        acknowledged: tally.acknowledged(),
        lost: tally.acknowledged_lost + rehearsal.deleted,
        abandoned: tally.abandoned_absent,
        duplicated: tally.duplicated,
        delayed: rehearsal.late,
        refused: tally.refused,
        failed: tally.failed(),
        reordered: tally.reordered,
        under_way: account.under_way,
    }
}

//! What a rehearsal came to: times, deeds, damage, score, cause and reference solution.

pub(crate) mod page;
mod text;

use serde::Serialize;

use crate::insight::Insight;
use crate::insight::events::action;
use crate::insight::ledger::Account;
use crate::insight::why::Chain;
use crate::sim::Simulation;
use crate::sim::time::SimTime;

use super::attempt::Attempt;
use super::clock::Clock;
use super::log::{Entry, Kind};
use super::playbook::Task;
use super::score::{Budget, Item};
use super::{Loss, Rehearsal, Verdict, grade, steps};

/// What a rehearsal came to. Times are simulated seconds since the start of the run.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Debrief {
    /// Version of this form.
    pub format: u32,
    /// The scenario's name.
    pub scenario: String,
    /// Its title.
    pub title: String,
    /// Its seed.
    pub seed: u64,
    /// `won`, `lost`, or `under way`.
    pub verdict: &'static str,
    /// In a sentence.
    pub verdict_text: String,
    /// Points, of 100.
    pub score: u32,
    /// What cost points.
    pub costs: Vec<Item>,
    /// Times of what matters.
    pub times: Times,
    /// Every time that an alert fired.
    pub pages: Vec<PageLine>,
    /// What was typed, looks too.
    pub deeds: Vec<DeedLine>,
    /// What playbook steps asked for.
    pub requirements: Vec<RequirementLine>,
    /// What had to be reached.
    pub goals: Vec<GoalLine>,
    /// What became of the records.
    pub records: Records,
    /// The error budget, where there is one.
    pub budget: Option<Budget>,
    /// What the scenario did, with its times.
    pub faults: Vec<Moment>,
    /// What each warning said when it was first raised, and when that was.
    pub warnings: Vec<Moment>,
    /// From the page, first, to its fault, last. Empty if no such chain was found.
    pub chains: Vec<Vec<String>>,
    /// What really happened, in words.
    pub cause: String,
    /// Commands that win.
    pub solution: Vec<String>,
    /// What is usually tried, and does not help.
    pub trap: Vec<String>,
}

/// Times of what matters, in seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Times {
    /// When it could begin to go wrong.
    pub begins: f64,
    /// When the first alert fired.
    pub page: Option<f64>,
    /// The first thing that was typed after the first page.
    pub detect: Option<f64>,
    /// When everything that had to be reached began to hold.
    pub mitigate: Option<f64>,
    /// When it was decided.
    pub decided: Option<f64>,
    /// When it would have been lost.
    pub deadline: f64,
}

/// One time that an alert fired.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct PageLine {
    /// Which alert.
    pub alert: String,
    /// When it fired.
    pub fired: f64,
    /// When it was resolved.
    pub resolved: Option<f64>,
}

/// One thing that was typed.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct DeedLine {
    /// When.
    pub at: f64,
    /// `acted`, `looked`, `refused`, `hint` …
    pub kind: &'static str,
    /// As it was typed.
    pub line: String,
}

/// What a step asked for.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RequirementLine {
    /// In words.
    pub what: String,
    /// When it was asked for.
    pub opened: Option<f64>,
    /// When it was done.
    pub done: Option<f64>,
    /// Whether its time ran out before.
    pub is_missed: bool,
}

/// What had to be reached.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct GoalLine {
    /// Its name.
    pub name: String,
    /// Whether it is.
    pub is_reached: bool,
    /// The last figure, or number of events.
    pub seen: Option<f64>,
}

/// What became of the records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Records {
    /// Taken by the clients.
    pub sent: u64,
    /// Acknowledged.
    pub acknowledged: u64,
    /// Acknowledged, and in no log.
    pub lost: u64,
    /// Gone with their process, and in no log.
    pub abandoned: u64,
    /// In a log more than once.
    pub duplicated: u64,
    /// Acknowledged later than the objective allows.
    pub delayed: u64,
    /// Refused by `send()` and given up.
    pub refused: u64,
    /// Failed in their callback.
    pub failed: u64,
    /// Behind a later record.
    pub reordered: u64,
    /// Neither acknowledged nor failed yet.
    pub under_way: u64,
}

/// Something with its time.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Moment {
    /// When.
    pub at: f64,
    /// What.
    pub text: String,
}

impl Debrief {
    /// The debrief of an attempt so far. `name` and `title` are the scenario's.
    pub(crate) fn new(
        name: &str,
        title: &str,
        rehearsal: &Rehearsal,
        attempt: &Attempt,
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
            budget
        });
        let times = times(rehearsal, entries, verdict);
        let (score, costs) = grade::score(rehearsal, attempt, budget, now);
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
            verdict_text: verdict_text(verdict, Clock(None)),
            score,
            costs,
            times,
            pages: pages(rehearsal),
            deeds: entries.iter().map(line_of).collect(),
            requirements: requirements(rehearsal, entries),
            goals: goals(rehearsal),
            records: records(&account, late),
            budget,
            faults: config
                .timeline
                .iter()
                .filter(|(at, _)| *at <= now)
                .map(|(at, command)| Moment {
                    at: at.as_seconds(),
                    text: action::words(command, config),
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
                .map(|it| told(it, Clock(None)))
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

    /// As JSON with sorted keys.
    pub fn json(&self) -> String {
        sorted_json(self)
    }

    /// As Markdown, for people.
    pub fn markdown(&self) -> String {
        page::Page::of(self, None).markdown()
    }
}

pub(super) fn sorted_json(report: &impl Serialize) -> String {
    // A value's maps are sorted, and a derived form cannot fail to serialize.
    let value = serde_json::to_value(report).unwrap_or_default();
    serde_json::to_string_pretty(&value).unwrap_or_default() + "\n"
}

/// The links of a chain in words.
pub(super) fn told(chain: &Chain, clock: Clock) -> Vec<String> {
    let words = chain.iter().map(|link| match link.at {
        Some(at) => format!("{} ({})", link.text, clock.show(at.as_seconds())),
        None => link.text.clone(),
    });
    words.collect()
}

pub(super) fn verdict_text(verdict: Verdict, clock: Clock) -> String {
    match verdict {
        Verdict::Won { since, at } => {
            let (since, at) = (clock.time(since), clock.time(at));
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
    let asked = rehearsal.step_states().filter_map(|(step, state)| {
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
    asked.collect()
}

fn goals(rehearsal: &Rehearsal) -> Vec<GoalLine> {
    let goals = rehearsal.playbook.victory.iter().enumerate();
    let lines = goals.filter_map(|(place, goal)| {
        let state = rehearsal.goal(place)?;
        Some(GoalLine {
            name: goal.name.clone(),
            is_reached: state.is_reached,
            seen: state.seen,
        })
    });
    lines.collect()
}

fn records(account: &Account, late: u64) -> Records {
    let tally = &account.tally;
    Records {
        sent: account.sent,
        acknowledged: tally.acknowledged(),
        lost: tally.acknowledged_lost,
        abandoned: tally.abandoned_absent,
        duplicated: tally.duplicated,
        delayed: late,
        refused: tally.refused,
        failed: tally.failed(),
        reordered: tally.reordered,
        under_way: account.under_way,
    }
}

//! [`Plan`]: the public summary of a rehearsal's alerts, steps and goals, for library users.
//! Rehearsals themselves run on the private playbook.

use super::playbook::{Check, Opening, Playbook, PlaybookStep, Predicate, Task};
use super::script::ScriptLine;
use crate::insight::observation::metrics::metric::Metric;
use crate::insight::verdict::expect::expectation::{Bound, EventCheck};
use crate::insight::verdict::expect::spec::Options;
use crate::sim::command::Command;
use crate::sim::command::operation::Operation;
use crate::sim::time::{SimSpan, SimTime};

/// The parts of a scenario that make it a rehearsal.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Plan {
    /// Whether the cause is hidden until the debrief.
    pub secrecy: Secrecy,
    /// The text shown to the on-call operator at the start.
    pub briefing: String,
    /// The root cause, shown in the debrief.
    pub cause: String,
    /// The timed commands of the reference solution.
    pub solution: Vec<ScriptLine>,
    /// The timed commands of a common fix that does not work.
    pub trap: Vec<ScriptLine>,
    /// When the incident begins. No verdict is reached before this time.
    pub begins: SimTime,
    /// The rehearsal is lost if it is not won by this time; `None` is the end of the run.
    pub deadline: Option<SimTime>,
    /// The service level objective, which defines the error budget.
    pub objective: Option<Objective>,
    /// The alerts that page the operator.
    pub alerts: Vec<AlertRule>,
    /// The playbook's steps, in file order.
    pub steps: Vec<StepRule>,
    /// The goals, all of which must hold at once.
    pub victory: Vec<Goal>,
}

/// Whether the cause is hidden.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Secrecy {
    /// Nothing is hidden.
    #[default]
    Open,
    /// Title, timeline and cause are hidden until the debrief.
    Blind,
}

/// A service level objective: which share of records has to be acknowledged in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Objective {
    /// The required share of records, in parts per million.
    pub share_ppm: u32,
    /// The latency limit, from the call of `send()` to the record's callback.
    pub within: SimSpan,
}

/// A condition that is evaluated at every sample.
#[derive(Clone, Debug, PartialEq)]
pub enum Condition {
    /// A sampled metric is within a bound.
    Figure {
        /// The metric to check.
        metric: Metric,
        /// The bound that it must satisfy.
        bound: Bound,
        /// If set, the metric's increase over this span is checked instead of its value.
        growth: Option<SimSpan>,
    },
    /// The number of matching events is within the check's range; `first_at` is ignored.
    Event(EventCheck),
    /// The alert at this index in the plan is firing.
    Alert(usize),
}

impl Condition {
    /// Stands for a condition that this type cannot express. No alert has this index.
    pub(super) const NEVER: Self = Self::Alert(usize::MAX);
}

/// A condition that must hold for some time without a break.
#[derive(Clone, Debug, PartialEq)]
pub struct Sustained {
    /// The condition to check.
    pub condition: Condition,
    /// How long the condition must hold.
    pub hold: SimSpan,
    /// The condition as text.
    pub words: String,
}

/// A `[[victory]]` table: one goal that must be met to win.
#[derive(Clone, Debug, PartialEq)]
pub struct Goal {
    /// The goal's name, or else its condition as text.
    pub name: String,
    /// The condition that meets the goal.
    pub sustained: Sustained,
}

/// An `[[alert]]` table, modelled on a Prometheus alerting rule.
#[derive(Clone, Debug, PartialEq)]
pub struct AlertRule {
    /// `alertname`.
    pub name: String,
    /// `expr` and `for`.
    pub sustained: Sustained,
    /// `annotations.summary`: the text of the page.
    pub say: String,
}

/// A `[[step]]` table: one step of the playbook.
#[derive(Clone, Debug, PartialEq)]
pub struct StepRule {
    /// When the step opens.
    pub when: Trigger,
    /// The instruction shown when the step opens.
    pub say: String,
    /// The requirement that completes the step.
    pub require: Option<Requirement>,
    /// The time limit, from the step's opening.
    pub before: Option<SimSpan>,
    /// Hints, the vaguest first. Each one taken lowers the score.
    pub hints: Vec<String>,
}

/// When a step opens.
#[derive(Clone, Debug, PartialEq)]
pub enum Trigger {
    /// At this time.
    At(SimTime),
    /// As soon as this condition has held for long enough.
    When(Sustained),
}

/// The requirement that completes a step.
#[derive(Clone, Debug, PartialEq)]
pub enum Requirement {
    /// Any of these commands, in any spelling. The string is the first one's text.
    Commands(Vec<Command>, String),
    /// A condition must hold.
    State(Sustained),
}

impl Requirement {
    /// The requirement as text.
    pub fn words(&self) -> &str {
        match self {
            Self::Commands(_, text) => text,
            Self::State(sustained) => &sustained.words,
        }
    }
}

impl Plan {
    pub(crate) fn summarizing(playbook: &Playbook) -> Self {
        let alerts = playbook.alerts.iter().map(|it| AlertRule {
            name: it.name.clone(),
            sustained: sustained(&it.check),
            say: it.say.clone(),
        });
        let victory = playbook.victory.iter().map(|it| Goal {
            name: it.name.clone(),
            sustained: sustained(&it.check),
        });
        Self {
            secrecy: playbook.secrecy,
            briefing: playbook.briefing.clone(),
            cause: playbook.cause.clone(),
            solution: playbook.solution.lines.clone(),
            trap: playbook.trap.lines.clone(),
            begins: playbook.begins,
            deadline: playbook.deadline,
            objective: playbook.objective,
            alerts: alerts.collect(),
            steps: playbook.steps.iter().map(step_rule).collect(),
            victory: victory.collect(),
        }
    }
}

fn step_rule(step: &PlaybookStep) -> StepRule {
    StepRule {
        when: match &step.opens {
            Opening::AtPage => Trigger::At(SimTime::ZERO),
            Opening::At(at) => Trigger::At(*at),
            Opening::When(check) => Trigger::When(sustained(check)),
        },
        say: step.say.clone(),
        require: step.require.as_ref().map(|it| match it {
            Task::Commands {
                text, operations, ..
            } => Requirement::Commands(
                operations
                    .iter()
                    .filter_map(Operation::command)
                    .cloned()
                    .collect(),
                text.clone(),
            ),
            Task::State(check) => Requirement::State(sustained(check)),
        }),
        before: step.before,
        hints: step.hints.clone(),
    }
}

fn sustained(check: &Check) -> Sustained {
    let condition = match check.predicate {
        Predicate::Metric { .. } => check.metric().and_then(|(metric, bound, growth)| {
            metric.released().map(|metric| Condition::Figure {
                metric,
                bound,
                growth,
            })
        }),
        Predicate::Event(ref event, ref options) if *options == Options::default() => {
            Some(Condition::Event(event.clone()))
        }
        Predicate::Alert(index) => Some(Condition::Alert(index)),
        _ => None,
    };
    Sustained {
        condition: condition.unwrap_or(Condition::NEVER),
        hold: check.hold,
        words: check.text.clone(),
    }
}

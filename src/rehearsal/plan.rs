//! The specification that a scenario lowers to: alerts, steps, what has to be reached.

use crate::compact::SortedMap;
use crate::insight::expect::expectation::{Bound, EventCheck};
use crate::insight::expect::spec::{Across, Options};
use crate::insight::metrics::MetricId;
use crate::insight::metrics::metric::Metric;
use crate::insight::monitor::RuleId;
use crate::sim::command::Command;
use crate::sim::time::{SimSpan, SimTime};

use super::script::ScriptLine;

/// Everything that makes a scenario a rehearsal.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Plan {
    /// Whether the cause is hidden until the debrief.
    pub secrecy: Secrecy,
    /// What the person on call knows at the start.
    pub briefing: String,
    /// What really happened, told in the debrief.
    pub cause: String,
    /// Commands that win, with their moments.
    pub solution: Vec<ScriptLine>,
    /// What is usually tried, and does not help.
    pub trap: Vec<ScriptLine>,
    /// Nothing is decided before this moment.
    pub begins: SimTime,
    /// The rehearsal is lost when it is not won by then; `None` is the end of the run.
    pub deadline: Option<SimTime>,
    /// What may go wrong at most.
    pub objective: Option<Objective>,
    /// Rules that page.
    pub alerts: Vec<AlertRule>,
    /// The playbook, in the order of the file.
    pub steps: Vec<StepRule>,
    /// All of them have to hold at once.
    pub victory: Vec<Goal>,
}

/// Whether the cause is hidden.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Secrecy {
    /// All is shown.
    #[default]
    Open,
    /// Title, timeline and cause are hidden until the debrief.
    Blind,
}

/// A service level objective: which share of records has to be acknowledged in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Objective {
    /// In parts per million.
    pub share_ppm: u32,
    /// From a batch's first record to its callback.
    pub within: SimSpan,
}

/// What can hold or not, at every sample.
#[derive(Clone, Debug, PartialEq)]
pub enum Condition {
    /// A sampled figure is within bounds.
    Figure {
        /// Which figure.
        metric: Metric,
        /// What it must satisfy.
        bound: Bound,
        /// The figure is what it grew by over this time, instead of its value.
        growth: Option<SimSpan>,
    },
    /// Something happened as often as this; `first_at` is not looked at.
    Event(EventCheck),
    /// An alert fires, by its place in the plan.
    Alert(usize),
}

/// The extension point for [`Condition`], which is exhaustive and never changes.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Predicate {
    Metric {
        metrics: Vec<MetricId>,
        across: Across,
        bound: Bound,
        growth: Option<SimSpan>,
    },
    Event(EventCheck, Options),
    Alert(usize),
    /// The warning of this name is active for any subject.
    Warning(&'static str),
    /// This Prometheus rule has a pending or firing alert.
    Rule(RuleId),
}

/// The conditions of a plan that [`Condition`] cannot express. In the plan, each is represented by
/// an alert index that no alert has, so without this table it never holds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Predicates(SortedMap<usize, Predicate>);

impl Predicates {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The condition that represents `predicate` in a plan.
    pub(crate) fn insert(&mut self, predicate: Predicate) -> Condition {
        let released = match predicate {
            Predicate::Metric {
                ref metrics,
                bound,
                growth,
                ..
            } => match metrics[..] {
                [only] => only.released().map(|metric| Condition::Figure {
                    metric,
                    bound,
                    growth,
                }),
                _ => None,
            },
            Predicate::Event(ref check, ref options) => {
                (*options == Options::default()).then(|| Condition::Event(check.clone()))
            }
            Predicate::Alert(index) => Some(Condition::Alert(index)),
            Predicate::Warning(_) | Predicate::Rule(_) => None,
        };
        released.unwrap_or_else(|| {
            let key = usize::MAX - self.0.len();
            self.0.insert(key, predicate);
            Condition::Alert(key)
        })
    }

    /// The inverse of [`Predicates::insert`].
    pub(crate) fn get(&self, condition: &Condition) -> Predicate {
        match *condition {
            Condition::Figure {
                metric,
                bound,
                growth,
            } => Predicate::Metric {
                metrics: vec![metric.into()],
                across: Across::All,
                bound,
                growth,
            },
            Condition::Event(ref check) => Predicate::Event(check.clone(), Options::default()),
            Condition::Alert(key) => self.0.get(&key).cloned().unwrap_or(Predicate::Alert(key)),
        }
    }
}

/// A condition that must hold for some time without a break.
#[derive(Clone, Debug, PartialEq)]
pub struct Sustained {
    /// What must hold.
    pub condition: Condition,
    /// For how long.
    pub hold: SimSpan,
    /// That in words.
    pub words: String,
}

/// `[[victory]]`
#[derive(Clone, Debug, PartialEq)]
pub struct Goal {
    /// Its name, or the condition in words.
    pub name: String,
    /// What must hold.
    pub sustained: Sustained,
}

/// `[[alert]]`: inactive, pending, firing, resolved, as Prometheus has it.
#[derive(Clone, Debug, PartialEq)]
pub struct AlertRule {
    /// `alertname`.
    pub name: String,
    /// `expr` and `for`.
    pub sustained: Sustained,
    /// `annotations.summary`: what the page says.
    pub say: String,
}

/// `[[step]]`
#[derive(Clone, Debug, PartialEq)]
pub struct StepRule {
    /// When it opens.
    pub when: Trigger,
    /// What is told then.
    pub say: String,
    /// What has to be done.
    pub require: Option<Requirement>,
    /// How long after it opened, at most.
    pub before: Option<SimSpan>,
    /// What helps, the vaguest first; each costs score.
    pub hints: Vec<String>,
}

/// When a step opens.
#[derive(Clone, Debug, PartialEq)]
pub enum Trigger {
    /// At a moment.
    At(SimTime),
    /// As soon as this holds.
    When(Sustained),
}

/// What a step asks for.
#[derive(Clone, Debug, PartialEq)]
pub enum Requirement {
    /// One of these commands, however it is written; with the first one's text.
    Commands(Vec<Command>, String),
    /// That something holds.
    State(Sustained),
}

impl Requirement {
    /// What is asked for, in words.
    pub fn words(&self) -> &str {
        match self {
            Self::Commands(_, text) => text,
            Self::State(sustained) => &sustained.words,
        }
    }
}

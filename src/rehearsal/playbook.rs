//! The playbook: the full specification of an incident rehearsal, with its alerts, steps, goals,
//! escalations and reference solution.

use super::script::ScriptLine;
use super::subject::Subject;
use crate::insight::diagnosis::warning::{self, WarningKind};
use crate::insight::observation::metrics::Metric;
use crate::insight::observation::monitor::RuleId;
use crate::insight::verdict::expect::expectation::{Across, Bound, EventCheck};
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::command::operation::{BROKER_START, Operation, Verb};
use crate::sim::command::{BrokerFault, Command};
use crate::sim::time::{SimSpan, SimTime};

/// The parts of a scenario that make it a rehearsal.
#[derive(Clone, Debug, Default)]
pub struct Playbook {
    pub(crate) purpose: Purpose,
    /// Whether the cause is hidden until the debrief.
    pub secrecy: Secrecy,
    /// The text shown to the operator at the start.
    pub briefing: String,
    /// The root cause, shown in the debrief.
    pub cause: String,
    /// When the incident begins. No verdict is reached before this time.
    pub(crate) begins: SimTime,
    /// The rehearsal is lost if it is not won by this time; `None` is the end of the run.
    pub deadline: Option<SimTime>,
    pub(crate) objective: Option<Objective>,
    /// The number that `--variant` replays; 0 is the incident as written.
    pub(crate) variant: u64,
    /// Bad records that cost no error budget, because the reference solution has them too.
    pub(crate) unavoidable: u64,
    /// The alerts that page the operator.
    pub alerts: Vec<Alert>,
    /// The steps, in file order.
    pub steps: Vec<PlaybookStep>,
    /// The goals, all of which must hold at once.
    pub(crate) victory: Vec<Victory>,
    /// The causes that count as a correct diagnosis.
    pub(crate) diagnoses: Vec<String>,
    /// The author's own causes, right or wrong, with their descriptions.
    pub(crate) causes: Vec<(String, String)>,
    pub(crate) escalations: Vec<Escalation>,
    /// The steps of the timeline that are no part of the incident.
    pub(crate) routine: Vec<Command>,
    /// The reference solution.
    pub solution: Script,
    /// A common fix that does not work.
    pub trap: Script,
    /// In a drill, the actions of the scenario's timeline. Unlike a solution, they excuse nothing.
    pub(crate) response: Vec<ScriptLine>,
    /// `None` unless `--twist` wrote the scenario.
    pub(crate) twist: Option<Twist>,
}

/// What a playbook is for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// The scenario is no rehearsal, and the playbook is empty.
    #[default]
    Unused,
    /// The scenario has alerts, steps, goals or a `[rehearsal]` table.
    Rehearsal,
    /// A runbook is played on a scenario without goals.
    Maintenance,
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
pub(crate) struct Objective {
    /// The required share of records, in parts per million.
    pub(crate) share_ppm: u32,
    /// The latency limit, from the call of `send()` to the record's callback.
    pub(crate) within: SimSpan,
}

/// What the debrief says about the twist of a game.
#[derive(Clone, Debug, PartialEq, serde::Serialize)]
pub(crate) struct Twist {
    pub(crate) name: String,
    pub(crate) description: String,
    /// No win is declared before this time, by which the twist has shown itself.
    #[serde(skip)]
    pub(crate) until: SimTime,
}

impl Playbook {
    pub(crate) const fn is_maintenance(&self) -> bool {
        matches!(self.purpose, Purpose::Maintenance)
    }

    pub(crate) const fn has_handover(&self) -> bool {
        self.is_maintenance() || !self.victory.is_empty()
    }

    /// The lines that an attempt is compared with.
    pub(crate) fn reference(&self) -> &[ScriptLine] {
        match &self.solution.lines[..] {
            [] => &self.response,
            lines => lines,
        }
    }

    /// The steps of the solution, and of the commands that the playbook requires.
    pub(crate) fn prescribed(&self) -> impl Iterator<Item = &Command> {
        let required = self.steps.iter().flat_map(PlaybookStep::operations);
        self.solution
            .operations
            .iter()
            .chain(required)
            .flat_map(|it| &it.commands)
    }

    /// Whether the solution or a step has a command with this meaning.
    pub(crate) fn calls_for(&self, typed: &Meaning) -> bool {
        let required = self.steps.iter().flat_map(PlaybookStep::required);
        self.solution
            .meanings
            .iter()
            .chain(required)
            .any(|it| it.is_met_by(typed))
    }

    /// [`Self::calls_for`] where the host has no fault. Starting a broker is no reason to restart
    /// it while it is healthy.
    pub(super) fn calls_for_on_healthy(&self, typed: &Meaning) -> bool {
        let is_restart = |command: &Command| matches!(command, Command::RestartBroker(_));
        self.calls_for(typed)
            && (typed.verb != Verb::RestartBroker || self.prescribed().any(is_restart))
    }

    /// The most brokers that the solution or a step stops together, and at least one.
    pub(super) fn brokers_down_max(&self) -> usize {
        let stops = &self.solution.stops;
        let together = stops.iter().map(|&first| {
            let overlaps = |it: &&SimSpan| (first..=first + BROKER_START).contains(it);
            stops.iter().filter(overlaps).count()
        });
        let required = self.steps.iter().flat_map(PlaybookStep::operations);
        together
            .chain(required.map(brokers_stopped))
            .fold(1, usize::max)
    }

    /// The conditions of the goals and steps, which decide the verdict and the score.
    pub(crate) fn judged_checks(&self) -> impl Iterator<Item = &Check> {
        let triggers = self.steps.iter().filter_map(|step| match &step.opens {
            Opening::When(check) => Some(check),
            Opening::AtPage | Opening::At(_) => None,
        });
        let requirements = self.steps.iter().filter_map(|step| match &step.require {
            Some(Task::State(check)) => Some(check),
            _ => None,
        });
        let goals = self.victory.iter().map(|it| &it.check);
        goals.chain(triggers).chain(requirements)
    }
}

/// Timed commands, with their parsed forms.
#[derive(Clone, Debug, Default)]
pub struct Script {
    /// The lines as they are written.
    pub lines: Vec<ScriptLine>,
    pub(crate) meanings: Vec<Meaning>,
    pub(crate) operations: Vec<Operation>,
    /// The index of each line of the fix, with the team if it is an escalation. An escalation that
    /// follows a change at the same time only hands over what is left, and is not listed.
    pub(crate) changes: Vec<(usize, Option<&'static str>)>,
    /// The time in its line of each stop or restart of a broker.
    pub(crate) stops: Vec<SimSpan>,
}

pub(crate) fn brokers_stopped(operation: &Operation) -> usize {
    let stops = operation.commands.iter().filter(|step| {
        matches!(
            step,
            Command::RestartBroker(_)
                | Command::Broker(_, BrokerFault::Stop | BrokerFault::Kill { .. })
        )
    });
    stops.count()
}

/// A condition that is evaluated at each sample.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Predicate {
    Metric {
        metrics: Vec<Metric>,
        across: Across,
        bound: Bound,
        growth: Option<SimSpan>,
    },
    Event(EventCheck),
    /// The alert with this index fires.
    Alert(usize),
    /// This warning is active for any subject.
    Warning(WarningKind),
    /// This Prometheus rule has a pending or firing alert.
    Rule(RuleId),
    /// None of these producers or groups is in trouble.
    Healthy(Vec<warning::Subject>),
}

/// A predicate that must hold for some time without a break.
#[derive(Clone, Debug)]
pub struct Check {
    pub(crate) predicate: Predicate,
    pub(crate) hold: SimSpan,
    /// The condition as text.
    pub text: String,
}

/// `[[alert]]`, or an alerting rule of a rule file.
#[derive(Clone, Debug)]
pub struct Alert {
    /// `alertname`.
    pub name: String,
    /// `expr` and `for`.
    pub check: Check,
    pub(crate) say: String,
    /// Whether it pages only after the first page, and then for each further series that fires.
    pub(crate) is_follow_up: bool,
}

/// A `[[victory]]` table: one goal that must be met to win.
#[derive(Clone, Debug)]
pub(crate) struct Victory {
    pub(crate) name: String,
    pub(crate) check: Check,
}

/// A `[[step]]` table.
#[derive(Clone, Debug, Default)]
pub struct PlaybookStep {
    pub(crate) opens: Opening,
    /// The index of the step that must be done first.
    pub(crate) after: Option<usize>,
    /// The instruction shown when the step opens.
    pub say: String,
    pub(crate) require: Option<Task>,
    /// The time limit, from its opening.
    pub(crate) before: Option<SimSpan>,
    pub(crate) is_optional: bool,
    pub(crate) forbidden: Vec<Meaning>,
    /// The vaguest first.
    pub hints: Vec<String>,
}

#[derive(Clone, Debug, Default)]
pub(crate) enum Opening {
    #[default]
    AtPage,
    At(SimTime),
    When(Check),
}

/// The requirement that completes a step.
#[derive(Clone, Debug)]
pub(crate) enum Task {
    Commands {
        /// The first alternative, as written.
        text: String,
        /// Any command that meets one of these.
        meanings: Vec<Meaning>,
        /// Or exactly one of these, even if it finds nothing to do.
        operations: Vec<Operation>,
    },
    State(Check),
}

/// The response of another team to an escalation.
#[derive(Clone, Debug)]
pub(crate) struct Escalation {
    pub(crate) team: &'static str,
    pub(crate) delay: SimSpan,
    pub(crate) operations: Vec<Operation>,
    pub(crate) reply: String,
    /// The subjects of a correct request; any subject if there are none.
    pub(crate) about: Vec<Subject>,
}

impl Escalation {
    /// Whether the team acts on a request about this subject. Only a variant's requests have one.
    pub(crate) fn covers(&self, subject: Option<&Subject>) -> bool {
        let is_listed = |subject| self.about.iter().any(|it| it.overlaps(subject));
        self.about.is_empty() || subject.is_none_or(is_listed)
    }
}

impl Check {
    /// The metric, its bound and `increase-over`, if it is about exactly one metric.
    pub(crate) fn metric(&self) -> Option<(Metric, Bound, Option<SimSpan>)> {
        match self.predicate {
            Predicate::Metric {
                ref metrics,
                bound,
                growth,
                ..
            } if metrics.len() == 1 => Some((metrics[0], bound, growth)),
            _ => None,
        }
    }
}

impl PlaybookStep {
    pub(crate) const fn opens_at_page(&self) -> bool {
        matches!(self.opens, Opening::AtPage)
    }

    /// The commands that complete it.
    pub(super) fn required(&self) -> &[Meaning] {
        match &self.require {
            Some(Task::Commands { meanings, .. }) => meanings,
            _ => &[],
        }
    }

    fn operations(&self) -> &[Operation] {
        match &self.require {
            Some(Task::Commands { operations, .. }) => operations,
            _ => &[],
        }
    }

    /// Whether it asks for an inspection, which looking at a pane does not complete.
    pub(crate) fn needs_command(&self) -> bool {
        let mut required = self.required().iter();
        !self.requires_change()
            && required.any(|it| !matches!(it.verb, Verb::Diagnose | Verb::Wait))
    }

    pub(crate) fn requires_change(&self) -> bool {
        self.required().iter().any(Meaning::is_change)
    }
}

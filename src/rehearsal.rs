//! On-call incident rehearsals: alerts that page the operator, playbook steps, victory goals, score
//! and debrief.
//!
//! [`Rehearsal`] is a fold over facts, samples and the operator's commands. The session passes it
//! the engine's output, and evaluates it at every sample.
//!
//! Invariants:
//! - It does not affect the engine: nothing here enters the digest of a run.
//! - Everything is decided at samples, and a command counts at the first sample *after* its time,
//!   so neither time slicing nor a replay from a snapshot changes the result.
//! - A verdict is final once it is reached.

pub(crate) mod attempt;
mod causes;
pub mod debrief;
mod goals;
pub(crate) mod grade;
pub(crate) mod handover;
pub(crate) mod inspection;
pub(crate) mod log;
pub(crate) mod narration;
pub(crate) mod operator;
mod page;
pub mod playbook;
pub(crate) mod result_note;
pub(crate) mod score;
pub mod script;
mod steps;
pub(crate) mod subject;
pub(crate) mod transcript;
mod verdict;
mod watch;

use std::sync::Arc;

use crate::compact::Sort;
use crate::insight::Insight;
use crate::rehearsal::goals::Losses;
use crate::rehearsal::handover::{OutageWatch, Pauses, Risk, State};
use crate::rehearsal::verdict::Recovery;
use crate::sim::Simulation;
use crate::sim::config::focus::Focus;
use crate::sim::config::{Config, Peer};
use crate::sim::fact::Fact;
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::latency::RecordState;
use crate::sim::time::{SimSpan, SimTime};

use attempt::Attempt;
use goals::Exemptions;
use log::{Entry, HintId, Kind};
use playbook::{Check, Opening, Playbook, PlaybookStep, Task};
use steps::{Progress, Sample};
use watch::Watch;

pub use operator::Mode;

/// The most pages that are recorded.
pub(crate) const PAGES_MAX: usize = 1_000;

/// The state of an alert, modelled on Prometheus.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum AlertState {
    /// The condition does not hold, and the alert has never fired.
    #[default]
    Inactive,
    /// Its condition holds, but not for long enough yet.
    Pending {
        /// When the condition began to hold.
        since: SimTime,
    },
    /// The condition has held for long enough, and the alert pages.
    Firing {
        /// When the alert began firing.
        since: SimTime,
    },
    /// The alert has fired, and its condition no longer holds.
    Resolved {
        /// When the alert was resolved.
        since: SimTime,
    },
}

impl AlertState {
    /// The state's display name.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Inactive => "inactive",
            Self::Pending { .. } => "pending",
            Self::Firing { .. } => "FIRING",
            Self::Resolved { .. } => "resolved",
        }
    }
}

/// One firing of an alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Page {
    /// The alert's index in the playbook.
    pub alert: usize,
    /// When it fired.
    pub fired: SimTime,
    /// When it was resolved.
    pub resolved: Option<SimTime>,
}

/// The progress of a playbook step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StepState {
    /// When the step was opened and shown to the operator.
    pub(crate) opened: Option<SimTime>,
    /// When its requirement was met; equal to `opened` if it has none.
    pub done: Option<SimTime>,
    /// When its time limit expired.
    pub(crate) missed: Option<SimTime>,
}

/// The result of a rehearsal so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Verdict {
    /// Undecided.
    #[default]
    UnderWay,
    /// All victory goals are met.
    Won {
        /// When all goals began to hold.
        since: SimTime,
        /// When they had held for long enough.
        at: SimTime,
    },
    /// The goals were not met.
    Lost {
        /// When the loss was decided.
        at: SimTime,
        /// The reason for the loss.
        how: Loss,
    },
}

impl Verdict {
    /// The verdict's name in a debrief and in stored attempts.
    const fn name(self) -> &'static str {
        match self {
            Self::Won { .. } => "won",
            Self::Lost { .. } => "lost",
            Self::UnderWay => "under way",
        }
    }
}

/// How a rehearsal is lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Loss {
    /// The deadline passed, or the operator destroyed or skipped records.
    TooLate,
    /// The operator gave up.
    GaveUp,
}

/// The progress of one victory goal.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct GoalState {
    /// When its condition began to hold; `None` if it does not hold now.
    pub since: Option<SimTime>,
    /// Whether it only waits for an earlier increase to leave its window.
    pub is_confirming: bool,
    /// Whether it has held for long enough, now or for the win.
    pub is_reached: bool,
    /// The last metric value, or the number of events.
    pub seen: Option<f64>,
}

/// The state of a running rehearsal.
#[derive(Clone, Debug)]
pub struct Rehearsal {
    playbook: Arc<Playbook>,
    config: Arc<Config>,
    /// The configuration at time zero. A deploy changes the loads of the other.
    written: Arc<Config>,
    alerts: Vec<(Watch, AlertState)>,
    pages: Vec<Page>,
    steps: Vec<Progress>,
    goals: Vec<Watch>,
    exemptions: Exemptions,
    /// The cluster just before the incident, and at the verdict. `None` without a handover.
    healthy: Option<Arc<State>>,
    final_state: Option<Arc<State>>,
    /// The risks to records that the solution or a step takes.
    allowed: Vec<Risk>,
    outages: OutageWatch,
    pub(crate) pauses: Pauses,
    /// The teams that own what paged before the operator's first change, each with the host.
    paged_owners: Vec<(&'static str, Peer)>,
    /// The hosts that paged or suffered before the operator's first change.
    victims: Vec<Peer>,
    /// The number of command log entries that have been evaluated.
    taken: usize,
    /// Records that were acknowledged later than the objective allows.
    late: u64,
    /// When the timeline's last fault strikes.
    last_fault: Option<SimTime>,
    verdict: Verdict,
    /// Set once all goals have held for long enough.
    recovery: Option<Recovery>,
    /// Says what is left to do at the recovery, if anything is.
    reminder: Option<String>,
    /// The time of the last sample.
    now: SimTime,
}

impl Rehearsal {
    /// A rehearsal at time zero. Starts sampling the metrics that its conditions need.
    pub(crate) fn open(
        playbook: &Arc<Playbook>,
        insight: &mut Insight,
        config: &Arc<Config>,
    ) -> Self {
        let mut watch = |it: &Check| Watch::new(it.predicate.clone(), insight, config);
        let alerts = playbook.alerts.iter();
        let alerts = alerts.map(|it| (watch(&it.check), AlertState::Inactive));
        let alerts = alerts.collect();
        let steps = playbook.steps.iter().map(|step| Progress {
            trigger: match &step.opens {
                Opening::When(check) => Some(watch(check)),
                Opening::AtPage | Opening::At(_) => None,
            },
            requirement: match &step.require {
                Some(Task::State(check)) => Some(watch(check)),
                _ => None,
            },
            state: StepState::default(),
        });
        let steps = steps.collect();
        let goals = playbook.victory.iter().map(|it| watch(&it.check)).collect();
        Self {
            playbook: Arc::clone(playbook),
            config: Arc::clone(config),
            written: Arc::clone(config),
            alerts,
            pages: Vec::new(),
            steps,
            goals,
            exemptions: Exemptions::new(playbook),
            healthy: None,
            final_state: None,
            allowed: Vec::new(),
            outages: OutageWatch::default(),
            pauses: Pauses::default(),
            paged_owners: Vec::new(),
            victims: Vec::new(),
            taken: 0,
            late: 0,
            last_fault: verdict::last_fault(playbook, config),
            verdict: Verdict::UnderWay,
            recovery: None,
            reminder: None,
            now: SimTime::ZERO,
        }
    }

    // === Updates ===

    /// Updates the configuration after commands have added producers or topics.
    pub(crate) fn follow_config(&mut self, config: &Arc<Config>) {
        self.config = Arc::clone(config);
    }

    /// Sets the number of bad records that the debrief's error budget excludes.
    pub(crate) fn set_unavoidable(&mut self, records: u64) {
        if self.playbook.unavoidable != records {
            Arc::make_mut(&mut self.playbook).unavoidable = records;
        }
    }

    /// Processes the engine's output since the last call.
    pub(crate) fn observe_batch(&mut self, output: &EventBatch, focus: &Focus) {
        if let Some(objective) = self.playbook.objective {
            let late = output.latencies.iter().filter(|it| {
                it.state == RecordState::Acknowledged
                    && objective.within < it.latency
                    && focus.counts(it.producer)
            });
            self.late += late.map(|it| u64::from(it.records)).sum::<u64>();
        }
        for event in &output.facts {
            self.observe_event(&event.fact);
        }
    }

    fn observe_event(&mut self, event: &Fact) {
        let alerts = self.alerts.iter_mut().map(|(watch, _)| watch);
        let steps = self
            .steps
            .iter_mut()
            .flat_map(|step| [&mut step.trigger, &mut step.requirement]);
        for watch in alerts.chain(steps.flatten()).chain(&mut self.goals) {
            watch.observe(event, &self.config);
        }
    }

    /// Evaluates the current sample, and the commands given before it.
    pub(crate) fn evaluate(
        &mut self,
        insight: &Insight,
        attempt: &Attempt,
        simulation: &Simulation,
    ) {
        let now = simulation.now();
        let previous = std::mem::replace(&mut self.now, now);
        let pages = self.pages.len();
        let given = attempt.log.entries();
        let given = &given[..given.partition_point(|it| it.at < now)];
        let is_last_healthy =
            now < self.playbook.begins && self.playbook.begins <= now + self.config.sample;
        if self.healthy.is_none()
            || (is_last_healthy && given.iter().all(|it| it.kind != Kind::Change))
        {
            self.set_healthy(simulation, insight);
        }
        self.sample_alerts(insight, previous);
        if pages < self.pages.len()
            && given
                .iter()
                .all(|it| it.kind != Kind::Change || it.team().is_some())
        {
            self.add_victims(pages, insight, simulation);
        }
        let firing = self.firing();
        let entries = given.get(self.taken..).unwrap_or_default();
        self.watch_operator(entries, now.since(previous), simulation, insight);
        self.taken += entries.len();
        // An escalation counts from the reply, or its step would reveal early that it is right.
        let past = attempt.log.until(now).iter();
        let replied = past.filter(|it| it.request.is_some() && !it.is_in_progress(now));
        let counted = entries.iter().filter(|it| it.request.is_none());
        let counted: Vec<&Entry> = counted.chain(replied).collect();
        let sample = Sample {
            now,
            insight,
            firing: &firing,
            entries: &counted,
            has_begun: self.called_at().is_some(),
            counts_early: attempt.mode == Mode::Operator,
        };
        for (index, step) in self.playbook.steps.iter().enumerate() {
            let is_unblocked = step.after.is_none_or(|earlier| {
                let state = self.steps[earlier].state;
                let is_optional = self.playbook.steps[earlier].is_optional;
                state.done.or(state.missed).is_some() || is_optional && state.opened.is_some()
            });
            self.steps[index].sample(step, is_unblocked, &sample);
        }
        let harms = self.losses(given, simulation, insight);
        let losses = Losses {
            harms: &harms,
            pauses: &self.pauses,
            written: &self.written,
            may_skip: self
                .config
                .group_indices()
                .map(|it| self.allows(Risk::Skipped(it)))
                .collect(),
        };
        self.exemptions
            .sample(&mut self.goals, simulation, &sample, &losses);
        self.decide(entries, &harms, attempt, simulation, insight);
    }

    // === Getters ===

    /// The alerts, steps and goals that are played.
    pub fn playbook(&self) -> &Playbook {
        &self.playbook
    }

    /// When the operator was called: at the first page, or when an incident without alerts begins.
    pub(crate) fn called_at(&self) -> Option<SimTime> {
        let has_begun = self.playbook.alerts.is_empty() && self.playbook.begins <= self.now;
        let page = self.pages.first().map(|page| page.fired);
        page.or(has_begun.then_some(self.playbook.begins))
    }

    /// The state of the alert at this index in the playbook.
    pub fn alert(&self, index: usize) -> AlertState {
        self.alerts
            .get(index)
            .map_or(AlertState::Inactive, |(_, state)| *state)
    }

    /// All alert firings, oldest first.
    pub fn pages(&self) -> &[Page] {
        &self.pages
    }

    /// The progress of the step at this index in the playbook.
    pub fn step(&self, index: usize) -> StepState {
        self.steps
            .get(index)
            .map_or_else(StepState::default, |step| step.state)
    }

    /// Whether a step is shown as done. A change that no step waits for restores the service, so
    /// it is done when the goals hold, in whatever way.
    pub(crate) fn is_step_complete(&self, index: usize) -> bool {
        let steps = &self.playbook.steps;
        let is_won = self.recovery.is_some() && !matches!(self.verdict, Verdict::Lost { .. });
        let restores = |step: &PlaybookStep| {
            step.requires_change()
                && (step.is_optional || steps.iter().all(|it| it.after != Some(index)))
        };
        let is_open =
            !is_won && !self.playbook.victory.is_empty() && steps.get(index).is_some_and(restores);
        let is_restored = is_won && steps.iter().position(restores) == Some(index);
        is_restored || (self.step(index).done.is_some() && !is_open)
    }

    pub(crate) fn step_states(&self) -> impl Iterator<Item = (&PlaybookStep, StepState)> {
        let states = self.steps.iter().map(|it| it.state);
        self.playbook.steps.iter().zip(states)
    }

    /// The names of the goals that have not held for long enough.
    pub(crate) fn unmet_goals(&self) -> impl Iterator<Item = &str> {
        let goals = self.playbook.victory.iter().zip(&self.goals);
        let unmet = goals.filter(|(goal, watch)| !watch.holds(goal.check.hold, self.now));
        unmet.map(|(goal, _)| goal.name.as_str())
    }

    /// The progress of the goal at this index in the playbook.
    pub(crate) fn goal(&self, index: usize) -> Option<GoalState> {
        let watch = self.goals.get(index)?;
        let goal = self.playbook.victory.get(index)?;
        Some(GoalState {
            since: watch.since(),
            is_confirming: watch.is_confirming(),
            is_reached: matches!(self.verdict, Verdict::Won { .. })
                || watch.holds(goal.check.hold, self.now),
            seen: watch.seen(),
        })
    }

    /// Records that were acknowledged later than the objective allows.
    pub fn late(&self) -> u64 {
        self.late
    }

    /// The time by which the goals must be met: the deadline, or the end of the run if earlier.
    pub(crate) fn deadline(&self) -> SimTime {
        let end = SimTime::ZERO + self.config.duration;
        self.playbook.deadline.unwrap_or(end).min(end)
    }

    /// The time left to meet a step's requirement; `None` unless it is open and has a limit.
    pub(crate) fn time_left(&self, index: usize) -> Option<SimSpan> {
        let state = self.step(index);
        let opened = state.opened?;
        let before = self.playbook.steps.get(index)?.before?;
        let is_open = state.done.is_none() && state.missed.is_none();
        is_open.then(|| (opened + before).since(self.now))
    }

    /// The untaken hints of the steps that are open, or that only wait for an earlier step. Those
    /// of steps that are not done come first.
    pub(crate) fn available_hints(&self, entries: &[Entry]) -> Vec<(HintId, &str)> {
        let mut hints = Vec::new();
        for (index, (step, state)) in self.step_states().enumerate() {
            if state.opened.is_some() || step.opens_at_page() && self.called_at().is_some() {
                let texts = step.hints.iter().enumerate();
                hints.extend(texts.map(|(hint, text)| (HintId { step: index, hint }, &**text)));
            }
        }
        hints.retain(|(id, _)| entries.iter().all(|it| it.kind != Kind::Hint(*id)));
        hints.stable_sort_by_key(|(id, _)| self.step(id.step).done.is_some());
        hints
    }
}

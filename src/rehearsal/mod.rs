//! Rehearsals: alerts that page, the playbook, what has to be reached, score and debrief.
//!
//! [`Rehearsal`] is a fold over facts, samples and what the person typed. The session hands it
//! what the engine said ([`Rehearsal::observe`]) and lets it look at every sample
//! ([`Rehearsal::sample`]).
//!
//! Invariants:
//! - The engine does not notice: nothing here enters the digest of a run.
//! - Everything is decided at samples, and a deed counts at the first sample *after* its moment,
//!   so neither slicing nor a replay from a snapshot changes what is decided.
//! - A verdict never changes once it is spoken.

pub(crate) mod attempt;
pub mod debrief;
mod goals;
pub(crate) mod grade;
pub(crate) mod meaning;
pub mod narration;
pub(crate) mod operator;
pub mod plan;
pub(crate) mod playbook;
pub(crate) mod review;
pub mod score;
pub mod script;
mod steps;
pub mod typed;
mod watch;

use std::sync::Arc;

use crate::insight::Insight;
use crate::insight::events::row::Event;
use crate::insight::why::{Chain, Question, why};
use crate::sim::config::Config;
use crate::sim::fact::Flow;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::{Output, Simulation};

use attempt::Attempt;
use goals::Referee;
use plan::{Plan, Predicates, Requirement, Sustained, Trigger};
use playbook::{Playbook, StepTerms};
use steps::{Progress, Sample};
use typed::{Deed, DeedKind, HintId};
use watch::Watch;

pub use operator::Mode;
pub use review::Review;

/// Pages that are remembered at most.
pub const PAGES_MAX: usize = 1_000;

/// How an alert stands, as Prometheus has it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum AlertState {
    /// Its condition does not hold, and never fired.
    #[default]
    Inactive,
    /// Its condition holds, but not for long enough yet.
    Pending {
        /// Since when it holds.
        since: SimTime,
    },
    /// It pages.
    Firing {
        /// Since when it fires.
        since: SimTime,
    },
    /// It fired, and its condition does not hold any more.
    Resolved {
        /// Since when.
        since: SimTime,
    },
}

impl AlertState {
    /// One word for people.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Inactive => "inactive",
            Self::Pending { .. } => "pending",
            Self::Firing { .. } => "FIRING",
            Self::Resolved { .. } => "resolved",
        }
    }
}

/// One time that an alert fired.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Page {
    /// Which alert, by its place in the plan.
    pub alert: usize,
    /// When it fired.
    pub fired: SimTime,
    /// When it was resolved.
    pub resolved: Option<SimTime>,
}

/// How a step of the playbook stands.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StepState {
    /// When it was told.
    pub opened: Option<SimTime>,
    /// When what it asks for was done; at once where it asks for nothing.
    pub done: Option<SimTime>,
    /// When its time ran out.
    pub missed: Option<SimTime>,
}

/// How the rehearsal stands.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Verdict {
    /// Undecided.
    #[default]
    UnderWay,
    /// All that had to be reached is.
    Won {
        /// Since when all of it held.
        since: SimTime,
        /// When it had held for long enough.
        at: SimTime,
    },
    /// It was not reached.
    Lost {
        /// When that was clear.
        at: SimTime,
        /// Why.
        how: Loss,
    },
}

/// How a rehearsal is lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Loss {
    /// Time ran out.
    TooLate,
    /// The person gave up.
    GaveUp,
}

/// How one goal stands.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct GoalState {
    /// Since when it holds.
    pub since: Option<SimTime>,
    /// Whether it has held for long enough.
    pub is_reached: bool,
    /// The last figure, or number of events.
    pub seen: Option<f64>,
}

/// A rehearsal while time passes.
#[derive(Clone, Debug)]
pub struct Rehearsal {
    plan: Arc<Plan>,
    playbook: Arc<Playbook>,
    config: Arc<Config>,
    alerts: Vec<(Watch, AlertState)>,
    pages: Vec<Page>,
    steps: Vec<Progress>,
    goals: Vec<Watch>,
    referee: Referee,
    /// Deeds that were looked at.
    deeds_taken: usize,
    actions_taken: usize,
    /// Records that were acknowledged later than the objective allows.
    late: u64,
    /// Where it came from, as it stood when an alert fired last: it is told in the debrief.
    chains: Vec<Chain>,
    verdict: Verdict,
    /// The last sample.
    now: SimTime,
}

impl Rehearsal {
    /// Nothing happened yet. Asks for the figures that its conditions look at.
    pub fn new(plan: &Arc<Plan>, insight: &mut Insight, config: &Arc<Config>) -> Self {
        Self::open(
            plan,
            (&Predicates::default(), &Arc::default()),
            insight,
            config,
        )
    }

    pub(crate) fn open(
        plan: &Arc<Plan>,
        (predicates, playbook): (&Predicates, &Arc<Playbook>),
        insight: &mut Insight,
        config: &Arc<Config>,
    ) -> Self {
        let mut watch = |it: &Sustained| Watch::new(predicates.get(&it.condition), insight, config);
        let alerts = plan.alerts.iter();
        let alerts = alerts.map(|rule| (watch(&rule.sustained), AlertState::Inactive));
        let alerts = alerts.collect();
        let steps = plan.steps.iter();
        let steps = steps.map(|step| {
            let trigger = match &step.when {
                Trigger::When(sustained) => Some(watch(sustained)),
                Trigger::At(_) => None,
            };
            let requirement = match &step.require {
                Some(Requirement::State(sustained)) => Some(watch(sustained)),
                _ => None,
            };
            Progress {
                trigger,
                requirement,
                state: StepState::default(),
            }
        });
        let steps = steps.collect();
        let goals = plan.victory.iter();
        let goals = goals.map(|goal| watch(&goal.sustained));
        let goals = goals.collect();
        Self {
            plan: Arc::clone(plan),
            playbook: Arc::clone(playbook),
            config: Arc::clone(config),
            alerts,
            pages: Vec::new(),
            steps,
            goals,
            referee: Referee::new(plan, config),
            deeds_taken: 0,
            actions_taken: 0,
            late: 0,
            chains: Vec::new(),
            verdict: Verdict::UnderWay,
            now: SimTime::ZERO,
        }
    }

    // === What the world did ===

    /// Commands have named more producers or topics.
    pub fn follow_config(&mut self, config: &Arc<Config>) {
        self.config = Arc::clone(config);
    }

    /// Takes what the engine said since the last time.
    pub fn observe(&mut self, output: &Output) {
        if let Some(objective) = self.plan.objective {
            let late = output.flows.iter().filter_map(|flow| match flow {
                Flow::Acknowledged(batch) if objective.within < batch.at.since(batch.created) => {
                    Some(u64::from(batch.records))
                }
                _ => None,
            });
            self.late += late.sum::<u64>();
        }
        for stamped in &output.facts {
            self.observe_event(Event::Fact(&stamped.fact));
        }
    }

    pub(crate) fn observe_event(&mut self, event: Event<'_>) {
        let alerts = self.alerts.iter_mut().map(|(watch, _)| watch);
        let steps = self
            .steps
            .iter_mut()
            .flat_map(|step| [&mut step.trigger, &mut step.requirement]);
        for watch in alerts.chain(steps.flatten()).chain(&mut self.goals) {
            watch.observe(event, &self.config);
        }
    }

    /// Looks at the samples of `now`, and at what was typed before it.
    pub fn sample(&mut self, insight: &Insight, deeds: &[Deed], simulation: &Simulation) {
        self.sample_attempt(insight, (deeds, &Attempt::default()), simulation);
    }

    /// [`Rehearsal::sample`], with commands matched by meaning.
    pub(crate) fn sample_attempt(
        &mut self,
        insight: &Insight,
        (deeds, attempt): (&[Deed], &Attempt),
        simulation: &Simulation,
    ) {
        let now = simulation.now();
        self.now = now;
        let plan = Arc::clone(&self.plan);
        let pages = self.pages.len();
        self.sample_alerts(&plan, insight, now);
        if pages < self.pages.len() && self.verdict == Verdict::UnderWay {
            self.ask_why(insight, simulation);
        }
        let firing = self.firing();
        let new = take_new(deeds, &mut self.deeds_taken, |deed| deed.at < now);
        let sample = Sample {
            now,
            insight,
            firing: &firing,
            deeds: new,
            actions: take_new(&attempt.actions, &mut self.actions_taken, |it| it.at < now),
            has_begun: self.called_at().is_some(),
            counts_early: attempt.mode == Mode::Operator,
        };
        let plain = StepTerms::default();
        for (index, rule) in plan.steps.iter().enumerate() {
            let terms = self.playbook.steps.get(index).unwrap_or(&plain);
            let is_unblocked = terms.after.is_none_or(|earlier| {
                let state = self.steps[earlier].state;
                let is_optional = self.playbook.steps[earlier].is_optional;
                state.done.or(state.missed).is_some() || is_optional && state.opened.is_some()
            });
            self.steps[index].sample((rule, terms), is_unblocked, &sample);
        }
        let moment = (sample.has_begun, firing.as_slice());
        self.referee
            .sample(&mut self.goals, (insight, simulation), moment);
        if self.verdict == Verdict::UnderWay {
            let gave_up = new.iter().find(|deed| deed.kind == DeedKind::GaveUp);
            self.verdict = match gave_up {
                Some(deed) => Verdict::Lost {
                    at: deed.at,
                    how: Loss::GaveUp,
                },
                None => self.judged(&plan, now),
            };
        }
    }

    /// The run goes no further: what is undecided is decided by how it stands.
    pub fn finish(&mut self, deeds: &[Deed], now: SimTime) {
        self.verdict = self.verdict(deeds);
        if self.verdict != Verdict::UnderWay || self.plan.victory.is_empty() {
            return;
        }
        let late = Verdict::Lost {
            at: now,
            how: Loss::TooLate,
        };
        // What nobody was paged for was prevented.
        self.verdict = match self.all_reached(now) {
            Some(since) if self.pages.is_empty() => Verdict::Won { since, at: now },
            _ => late,
        };
    }

    // === What can be read ===

    /// What is rehearsed.
    pub fn plan(&self) -> &Plan {
        &self.plan
    }

    /// When the operator was called: at the first page, or when an incident without alerts begins.
    pub(crate) fn called_at(&self) -> Option<SimTime> {
        let has_begun = self.plan.alerts.is_empty() && self.plan.begins <= self.now;
        let page = self.pages.first().map(|page| page.fired);
        page.or(has_begun.then_some(self.plan.begins))
    }

    /// How it stands. Who gave up has lost, though the next sample is still to come.
    pub fn verdict(&self, deeds: &[Deed]) -> Verdict {
        self.verdict_of(deeds.iter())
    }

    fn verdict_of<'a>(&self, deeds: impl Iterator<Item = &'a Deed>) -> Verdict {
        let mut deeds = deeds;
        let gave_up = deeds.find(|deed| deed.kind == DeedKind::GaveUp);
        match (self.verdict, gave_up) {
            (Verdict::UnderWay, Some(deed)) => Verdict::Lost {
                at: deed.at,
                how: Loss::GaveUp,
            },
            (verdict, _) => verdict,
        }
    }

    /// How an alert stands, by its place in the plan.
    pub fn alert(&self, place: usize) -> AlertState {
        self.alerts
            .get(place)
            .map_or(AlertState::Inactive, |(_, state)| *state)
    }

    /// The last figure that an alert looked at.
    pub fn alert_seen(&self, place: usize) -> Option<f64> {
        self.alerts.get(place).and_then(|(watch, _)| watch.seen())
    }

    /// The times that alerts fired, oldest first.
    pub fn pages(&self) -> &[Page] {
        &self.pages
    }

    /// How a step stands, by its place in the plan.
    pub fn step(&self, place: usize) -> StepState {
        self.steps
            .get(place)
            .map_or_else(StepState::default, |step| step.state)
    }

    /// How a goal stands, by its place in the plan.
    pub fn goal(&self, place: usize) -> Option<GoalState> {
        let (watch, goal) = (self.goals.get(place)?, self.plan.victory.get(place)?);
        Some(GoalState {
            since: watch.since(),
            is_reached: watch.holds(goal.sustained.hold, self.now),
            seen: watch.seen(),
        })
    }

    /// Records that were acknowledged later than the objective allows.
    pub fn late(&self) -> u64 {
        self.late
    }

    /// When the rehearsal is lost, at the latest.
    pub fn deadline(&self) -> SimTime {
        let end = SimTime::ZERO + self.config.duration;
        self.plan.deadline.unwrap_or(end).min(end)
    }

    /// How long a step's requirement may still take.
    pub fn time_left(&self, place: usize) -> Option<SimSpan> {
        let state = self.step(place);
        let (opened, before) = (state.opened?, self.plan.steps.get(place)?.before?);
        let is_open = state.done.is_none() && state.missed.is_none();
        is_open.then(|| (opened + before).since(self.now))
    }

    /// The next hint: of the first step that is not done, or else of any step.
    pub fn next_hint(&self, deeds: &[Deed]) -> Option<(HintId, &str)> {
        let hints = || self.untaken_hints(deeds);
        let pending = hints().find(|(id, _)| self.step(id.step).done.is_none());
        pending.or_else(|| hints().next())
    }

    /// How many hints are still to be had now.
    pub fn hints_left(&self, deeds: &[Deed]) -> usize {
        self.untaken_hints(deeds).count()
    }

    /// Hints of the steps that are open, or that only wait for an earlier step.
    fn untaken_hints(&self, deeds: &[Deed]) -> std::vec::IntoIter<(HintId, &str)> {
        let is_available = |index: usize| {
            let waits = self
                .playbook
                .steps
                .get(index)
                .is_some_and(|it| it.opens_at_page);
            self.step(index).opened.is_some() || waits && self.called_at().is_some()
        };
        let mut hints = Vec::new();
        for (step, rule) in self
            .plan
            .steps
            .iter()
            .enumerate()
            .filter(|it| is_available(it.0))
        {
            let texts = rule.hints.iter().enumerate();
            hints.extend(texts.map(|(hint, text)| (HintId { step, hint }, text.as_str())));
        }
        hints.retain(|(id, _)| deeds.iter().all(|deed| deed.kind != DeedKind::Hint(*id)));
        hints.into_iter()
    }

    /// From what was seen when an alert fired last to where it came from.
    pub fn chains(&self) -> &[Chain] {
        &self.chains
    }

    // === Inside ===

    fn ask_why(&mut self, insight: &Insight, simulation: &Simulation) {
        const QUESTIONS: [Question; 4] = [
            Question::Warnings,
            Question::Partitions,
            Question::Transactions,
            Question::Cluster,
        ];
        let mut answers = QUESTIONS
            .iter()
            .map(|asked| why(*asked, simulation, insight));
        if let Some(chains) = answers.find(|chains| !chains.is_empty()) {
            self.chains = chains;
        }
    }

    fn firing(&self) -> Vec<bool> {
        let states = self.alerts.iter();
        states
            .map(|(_, state)| matches!(state, AlertState::Firing { .. }))
            .collect()
    }

    fn sample_alerts(&mut self, plan: &Plan, insight: &Insight, now: SimTime) {
        for (place, ((watch, state), rule)) in self.alerts.iter_mut().zip(&plan.alerts).enumerate()
        {
            // An alert looks at figures and events, not at other alerts.
            watch.sample(insight, (now, &[]));
            let fires = watch.holds(rule.sustained.hold, now);
            *state = match (*state, watch.since()) {
                (AlertState::Firing { since }, _) if fires => AlertState::Firing { since },
                (AlertState::Firing { .. }, _) => {
                    let mut pages = self.pages.iter_mut().rev();
                    if let Some(page) = pages.find(|page| page.alert == place) {
                        page.resolved = Some(now);
                    }
                    AlertState::Resolved { since: now }
                }
                (_, Some(_)) if fires => {
                    // A team's rule can fire all the time, as a watchdog does.
                    let is_unrelated =
                        watch.is_rule() && !plan.victory.is_empty() && now <= plan.begins;
                    if self.pages.len() < PAGES_MAX && !is_unrelated {
                        self.pages.push(Page {
                            alert: place,
                            fired: now,
                            resolved: None,
                        });
                    }
                    AlertState::Firing { since: now }
                }
                (_, Some(since)) => AlertState::Pending { since },
                (AlertState::Resolved { since }, None) => AlertState::Resolved { since },
                (_, None) if self.pages.iter().any(|page| page.alert == place) => {
                    AlertState::Resolved { since: now }
                }
                (_, None) => AlertState::Inactive,
            };
        }
    }

    /// Since when everything holds, if all of it has held for long enough. What held before the
    /// first page says nothing, so the time that something has to hold begins there.
    fn all_reached(&self, now: SimTime) -> Option<SimTime> {
        let page = self.pages.first().map(|page| page.fired);
        let from = page.unwrap_or(self.plan.begins);
        let goals = self.goals.iter().zip(&self.plan.victory);
        let mut all_since = from;
        for (watch, goal) in goals {
            let since = watch.since()?.max(from);
            if now.since(since) < goal.sustained.hold {
                return None;
            }
            all_since = all_since.max(since);
        }
        Some(all_since)
    }

    fn judged(&self, plan: &Plan, now: SimTime) -> Verdict {
        if plan.victory.is_empty() || now < plan.begins {
            return Verdict::UnderWay;
        }
        let first_page = self.pages.first().map(|page| page.fired);
        let can_be_won = first_page.is_some() || plan.alerts.is_empty();
        let reached = can_be_won.then(|| self.all_reached(now)).flatten();
        match reached {
            Some(since) => Verdict::Won { since, at: now },
            None if self.deadline() <= now && first_page.is_some() => Verdict::Lost {
                at: now,
                how: Loss::TooLate,
            },
            None => Verdict::UnderWay,
        }
    }
}

/// The due items after the first `taken`, which it advances.
fn take_new<'a, T>(items: &'a [T], taken: &mut usize, is_due: impl Fn(&T) -> bool) -> &'a [T] {
    let from = (*taken).min(items.len());
    *taken = from + items[from..].iter().take_while(|it| is_due(it)).count();
    &items[from..*taken]
}

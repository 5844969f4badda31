//! Evaluates expectations.
//!
//! An outcome is decided as early as possible and never changes, but the observed value keeps being
//! updated. Both depend only on samples and events, not on how a run was sliced.

mod compat;
mod event;
mod log;
mod metric;

use std::sync::Arc;

use super::expectation::{Check, Harm};
use super::spec::Spec;
use crate::compact::SortedMap;
use crate::insight::ledger::Tally;
use crate::insight::metrics::sampler::Sampler;
use crate::sim::Simulation;
use crate::sim::config::Config;
use crate::sim::event_batch::Emitted;
use crate::sim::time::SimTime;

pub use compat::is_event;
use event::EventState;
pub(crate) use event::matches;
use metric::MetricState;

/// How an expectation stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Not decided yet.
    Pending,
    /// It holds.
    Held,
    /// It does not.
    Failed,
    /// The run ended before it could be decided.
    Inconclusive,
}

impl Outcome {
    const fn of(holds: bool) -> Self {
        if holds { Self::Held } else { Self::Failed }
    }

    fn with(self, observed: String) -> Decision {
        Decision {
            outcome: self,
            observed,
        }
    }

    /// One word for people.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Held => "held",
            Self::Failed => "FAILED",
            Self::Inconclusive => "inconclusive",
        }
    }
}

/// An expectation and how it stands.
#[derive(Clone, Debug, PartialEq)]
pub struct Judgement {
    /// What must hold, by name.
    pub name: String,
    /// How it stands.
    pub outcome: Outcome,
    /// What was seen so far, in words.
    pub observed: String,
    /// When it was decided.
    pub decided_at: Option<SimTime>,
}

/// All expectations of a run.
#[derive(Clone, Debug)]
pub struct Judge {
    expectations: Arc<[Spec]>,
    states: Vec<State>,
    judgements: Vec<Judgement>,
    /// Diffs of failed `log` expectations, by index.
    diffs: SortedMap<usize, String>,
}

/// What an expectation has seen so far.
#[derive(Clone, Debug)]
enum State {
    Metric(MetricState),
    Event(EventState),
    /// Decided from the logs and the ledger, at the end.
    AtEnd,
    /// Failed at the start, because its metric does not exist.
    Invalid,
}

/// The outcome, which may still be pending, and the observed value.
struct Decision {
    outcome: Outcome,
    observed: String,
}

impl Judgement {
    fn update(&mut self, decision: Decision, at: SimTime) {
        self.decide(decision.outcome, at);
        self.observed = decision.observed;
    }

    /// Only the first decision counts.
    fn decide(&mut self, outcome: Outcome, at: SimTime) {
        if self.outcome == Outcome::Pending && outcome != Outcome::Pending {
            self.outcome = outcome;
            self.decided_at = Some(at);
        }
    }
}

impl Judge {
    /// Opens all expectations, and asks for the series that they need.
    pub(crate) fn new(expectations: &Arc<[Spec]>, sampler: &mut Sampler, config: &Config) -> Self {
        let mut judge = Self {
            states: Vec::with_capacity(expectations.len()),
            judgements: Vec::with_capacity(expectations.len()),
            diffs: SortedMap::new(),
            expectations: Arc::clone(expectations),
        };
        for (index, spec) in expectations.iter().enumerate() {
            judge.judgements.push(Judgement {
                name: spec.expectation.name.clone(),
                outcome: Outcome::Pending,
                observed: "no data yet".to_owned(),
                decided_at: None,
            });
            let state = match &spec.expectation.check {
                Check::Metric(check) => {
                    match MetricState::open(check, spec.options.across, sampler, config) {
                        Ok(state) => State::Metric(state),
                        Err(observed) => {
                            judge.judgements[index]
                                .update(Outcome::Failed.with(observed), SimTime::ZERO);
                            State::Invalid
                        }
                    }
                }
                Check::Event(_) => State::Event(EventState::default()),
                Check::Log { .. } | Check::No(_) => State::AtEnd,
            };
            judge.states.push(state);
        }
        judge
    }

    /// All expectations, in the order of the scenario.
    pub fn judgements(&self) -> &[Judgement] {
        &self.judgements
    }

    /// How many stand at `outcome`.
    pub fn count(&self, outcome: Outcome) -> usize {
        self.judgements
            .iter()
            .filter(|judgement| judgement.outcome == outcome)
            .count()
    }

    pub(crate) fn log_diff(&self, index: usize) -> Option<&str> {
        self.diffs.get(&index).map(String::as_str)
    }

    /// Counts events, which are in time order.
    pub(crate) fn observe(&mut self, events: &[Emitted], config: &Config) {
        for ((spec, state), judgement) in self.each() {
            let (State::Event(state), Check::Event(check)) = (state, &spec.expectation.check)
            else {
                continue;
            };
            let mut is_changed = false;
            for event in events {
                if matches(check, &spec.options, event.into(), config) {
                    judgement.decide(state.record(check, event.at()), event.at());
                    is_changed = true;
                }
            }
            if is_changed {
                judgement.observed = state.observed();
            }
        }
    }

    /// Decides the windows that last until the end of a run with real clients.
    pub(crate) fn close_open_windows(&mut self, sampler: &Sampler, now: SimTime) {
        for ((_, state), judgement) in self.each() {
            if let State::Metric(state) = state
                && let Some(decision) = state.close_if_open(sampler, now)
            {
                judgement.update(decision, now);
            }
        }
    }

    /// Takes the samples of `now`.
    pub(crate) fn sample(&mut self, sampler: &Sampler, now: SimTime) {
        for ((spec, state), judgement) in self.each() {
            let is_pending = judgement.outcome == Outcome::Pending;
            let decision = match (state, &spec.expectation.check) {
                (State::Metric(state), _) => state.sample(sampler, now),
                (State::Event(state), Check::Event(check)) if is_pending => {
                    state.overdue(check, now)
                }
                _ => None,
            };
            if let Some(decision) = decision {
                judgement.update(decision, now);
            }
        }
    }

    /// Decides what is still pending and records the final observed values.
    pub(crate) fn finish(&mut self, simulation: &Simulation, ledger: Tally) {
        let now = simulation.now();
        let is_over = simulation.end() <= now;
        let mut diffs = SortedMap::new();
        for (index, ((spec, state), judgement)) in self.each().enumerate() {
            let (decision, is_certain) = match (state, &spec.expectation.check) {
                // A window that has closed is already decided.
                (State::Metric(state), _) => (state.finish(now), false),
                (State::Event(state), Check::Event(check)) => (state.finish(check), is_over),
                (_, Check::Log { partition, offsets }) => {
                    let (decision, diff) = log::check(simulation, partition, offsets);
                    diffs.extend(diff.filter(|_| is_over).map(|diff| (index, diff)));
                    (decision, is_over)
                }
                (_, Check::No(harms)) => {
                    let decision = no(harms, ledger, simulation);
                    let is_certain = is_over || decision.outcome == Outcome::Failed;
                    (decision, is_certain)
                }
                (_, Check::Metric(_) | Check::Event(_)) => continue,
            };
            if is_certain || judgement.outcome != Outcome::Pending {
                judgement.update(decision, now);
            } else {
                let observed = format!("run stopped at {now}; {}", decision.observed);
                judgement.update(Outcome::Inconclusive.with(observed), now);
            }
        }
        self.diffs = diffs;
    }

    fn each(&mut self) -> impl Iterator<Item = ((&Spec, &mut State), &mut Judgement)> {
        self.expectations
            .iter()
            .zip(&mut self.states)
            .zip(&mut self.judgements)
    }
}

/// What must not be in the ledger, among keys, or in what groups read.
fn no(harms: &[Harm], ledger: Tally, simulation: &Simulation) -> Decision {
    let found = harms.iter().map(|harm| match harm {
        Harm::AcknowledgedLoss => (ledger.acknowledged_lost, "acknowledged but lost"),
        Harm::Duplicate => (ledger.duplicated, "duplicated"),
        Harm::Reorder => (ledger.reordered, "reordered"),
        Harm::SplitKey => (simulation.split_keys_in_all(), "split keys"),
        Harm::OutOfOrderRead => (simulation.reads_out_of_order_in_all(), "read out of order"),
        Harm::FailedPresent => (ledger.failed_present, "failed but written"),
    });
    let observed: Vec<String> = found
        .clone()
        .map(|(n, what)| format!("{n} {what}"))
        .collect();
    let failed = found.clone().any(|(count, _)| 0 < count);
    Outcome::of(!failed).with(observed.join(", "))
}

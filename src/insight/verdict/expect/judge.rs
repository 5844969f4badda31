//! Evaluates a scenario's `[[expect]]` assertions against the samples and events of a run.
//!
//! An outcome is decided as early as possible, and only the end of the run can withdraw it; the
//! observed value keeps being updated. Neither depends on how a run was sliced.
//!
//! An expectation holds or fails only on what was observed. Otherwise it is inconclusive, and its
//! observed value gives the reason.

pub(crate) mod blind_spots;
pub(crate) mod breach;
mod event;
pub(crate) mod exposure;
mod forbidden;
pub(crate) mod gauge;
mod keys;
mod limit;
mod liveness;
mod log;
mod metric;
pub(crate) mod overruling;
mod proof;
mod scope;
mod track;
mod wording;

use std::sync::Arc;

use super::expectation::{Check, Expectation};
use super::limit::LimitKind;
use crate::compact::SortedMap;
use crate::insight::measurement::ending::Ending;
use crate::insight::observation::events::kind::FactKind;
use crate::insight::observation::events::message::limit_name;
use crate::insight::observation::metrics::latency::by_record::RecordLatencies;
use crate::insight::observation::metrics::sampler::Sampler;
use crate::insight::observation::monitor::Monitor;
use crate::insight::verdict::caveat::Caveat;
use crate::sim::Simulation;
use crate::sim::config::Config;
use crate::sim::fact::latency::RecordLatency;
use crate::sim::fact::{Fact, Limit, Stamped};
use crate::sim::ids::{ProducerIndex, TopicIndex};
use crate::sim::time::SimTime;

use event::EventState;
pub(crate) use event::matches;
use exposure::Exposure;
pub(crate) use forbidden::Records;
use limit::{End, LimitState};
use liveness::Liveness;
use metric::MetricState;
use overruling::Ground;
use proof::Proof;
pub(crate) use wording::quantity;

/// The result of an expectation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Not decided yet.
    Pending,
    /// The expectation holds.
    Held,
    /// The expectation does not hold.
    Failed,
    /// The run ended too early, or did not track what the expectation is about.
    Inconclusive,
}

impl Outcome {
    pub(crate) const fn of(holds: bool) -> Self {
        if holds { Self::Held } else { Self::Failed }
    }

    /// The verdict of a run whose expectations have these outcomes.
    pub(crate) fn overall(outcomes: impl Iterator<Item = Self>) -> Self {
        let severity =
            |it: &Self| [Self::Failed, Self::Inconclusive, Self::Pending].map(|worse| worse == *it);
        outcomes.max_by_key(severity).unwrap_or(Self::Held)
    }

    fn with(self, observed: String) -> Decision {
        Decision {
            outcome: self,
            observed,
        }
    }

    /// The label shown in reports.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Held => "held",
            Self::Failed => "FAILED",
            Self::Inconclusive => "inconclusive",
        }
    }
}

/// An expectation's name, outcome and observed value.
#[derive(Clone, Debug, PartialEq)]
pub struct Judgement {
    /// The expectation's name.
    pub name: String,
    /// The current outcome.
    pub outcome: Outcome,
    /// A description of the value observed so far.
    pub observed: String,
    /// The time at which the outcome was decided.
    pub decided_at: Option<SimTime>,
    /// The final observed value without names and units, unless it has only one wording.
    pub(crate) plain: Option<String>,
    /// The diff of a failed `log` expectation.
    pub(crate) diff: Option<String>,
    /// Set if the expectation held in the run as written, but that is not its outcome.
    pub(crate) ground: Option<Ground>,
}

/// The evaluator of all expectations of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Judge {
    expectations: Arc<[Expectation]>,
    states: Vec<State>,
    judgements: Vec<Judgement>,
    /// For each expectation, the topics whose keys it is about.
    key_topics: Arc<[Vec<TopicIndex>]>,
    /// The first limit of the engine that changed the run's course.
    limit: Option<(SimTime, Limit)>,
    liveness: Liveness,
    /// The caveats that only the end of the run shows, by index.
    blind_spots: SortedMap<usize, Caveat>,
    /// Why a limit that has held may not last, by index.
    forecasts: SortedMap<usize, String>,
    exposure: Exposure,
}

/// The observations of one expectation so far.
#[derive(Clone, Debug)]
enum State {
    Metric(MetricState),
    Event(EventState),
    Limit(LimitState),
    /// Decided from the logs and the ledger, at the end.
    AtEnd,
    /// Decided at the start, because its metric does not exist or it is left out.
    Invalid,
}

/// The outcome, which may still be pending, and the observed value.
struct Decision {
    outcome: Outcome,
    observed: String,
}

impl Decision {
    /// For a run that stops at `now`, before the expectation is decided.
    fn cut_short(self, now: SimTime) -> Self {
        let now = wording::time(now);
        let observed = self.observed;
        Outcome::Inconclusive.with(format!(
            "run stopped at {now}; {observed}; run it to its end"
        ))
    }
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
    /// Starts all expectations as pending, and has `sampler` sample the metrics that they need.
    pub(crate) fn new(
        expectations: &Arc<[Expectation]>,
        sampler: &mut Sampler,
        config: &Config,
    ) -> Self {
        let mut judge = Self {
            key_topics: expectations
                .iter()
                .map(|expectation| keys::topics(&expectation.check, config))
                .collect(),
            expectations: Arc::clone(expectations),
            ..Self::default()
        };
        for (index, expectation) in expectations.iter().enumerate() {
            judge.judgements.push(Judgement {
                name: expectation.name.clone(),
                outcome: Outcome::Pending,
                observed: "no data yet".to_owned(),
                decided_at: None,
                plain: None,
                diff: None,
                ground: None,
            });
            let state = match &expectation.check {
                Check::Metric(check) => {
                    match MetricState::open(check, expectation.is_lesson, sampler, config) {
                        Ok(state) => State::Metric(state),
                        Err(observed) => {
                            judge.judgements[index]
                                .update(Outcome::Failed.with(observed), SimTime::ZERO);
                            State::Invalid
                        }
                    }
                }
                Check::Event(check) => State::Event(EventState::new(check, config)),
                Check::Limit(limit) => State::Limit(LimitState::new(limit)),
                Check::Log { .. } | Check::No { .. } => State::AtEnd,
                Check::LeftOut(reason) => {
                    let observed = format!("nothing, because {reason}");
                    judge.judgements[index]
                        .update(Outcome::Inconclusive.with(observed), SimTime::ZERO);
                    State::Invalid
                }
            };
            judge.states.push(state);
        }
        judge
    }

    /// All expectations, in the order of the scenario.
    pub fn judgements(&self) -> &[Judgement] {
        &self.judgements
    }

    pub(crate) const fn expectations(&self) -> &Arc<[Expectation]> {
        &self.expectations
    }

    /// Describes the first limit of the engine that changed the run's course.
    pub(crate) fn limit_reached(&self) -> Option<String> {
        self.limit.map(limit_text)
    }

    /// Counts events, which are in time order.
    pub(crate) fn observe(&mut self, events: &[Stamped], config: &Config) {
        for stamped in events {
            if let Fact::LimitReached {
                limit: limit @ (Limit::SpillQueue | Limit::EventsAtOneMoment),
            } = stamped.fact
            {
                self.limit.get_or_insert((stamped.at, limit));
            }
            self.liveness.observe(stamped);
            self.exposure.observe(stamped, config);
        }
        for ((expectation, state), judgement) in self.each() {
            let (State::Event(state), Check::Event(check)) = (state, &expectation.check) else {
                continue;
            };
            let mut is_changed = false;
            for event in events {
                if matches(check, &event.fact, config) {
                    judgement.decide(state.record(check, event.at), event.at);
                    is_changed = true;
                }
            }
            if is_changed {
                judgement.observed = state.observed();
            }
        }
    }

    /// Whether an expectation needs to know how long this producer's unsent records were held up.
    pub(crate) fn needs_stalls_of(&self, producer: ProducerIndex) -> bool {
        self.states.iter().any(|state| match state {
            State::Metric(state) => state.latency_limited().any(|it| it == producer),
            State::Limit(state) => state.limit.kind == LimitKind::MaxP99,
            _ => false,
        })
    }

    pub(crate) fn observe_latencies(&mut self, groups: &[RecordLatency]) {
        for state in &mut self.states {
            if let State::Limit(state) = state {
                state.observe(groups);
            }
        }
    }

    pub(crate) fn read_limits(&mut self, records: Records<'_>) {
        self.exposure.read(records.simulation);
        for ((_, state), judgement) in self.each() {
            if let State::Limit(state) = state
                && let Some(decision) = state.read(records)
            {
                judgement.update(decision, records.simulation.now());
            }
        }
    }

    /// Counts the records that the latencies of the present sample leave out.
    pub(crate) fn sample_latency_limits(
        &mut self,
        latencies: &RecordLatencies,
        simulation: &Simulation,
    ) {
        for ((_, state), judgement) in self.each() {
            let State::Metric(state) = state else {
                continue;
            };
            if judgement.outcome == Outcome::Inconclusive
                && judgement.decided_at == Some(simulation.now())
                && let Some(decision) = state.drop_spares(simulation)
            {
                judgement.outcome = decision.outcome;
                judgement.observed = decision.observed;
            }
            if judgement.outcome != Outcome::Failed {
                state.sample_latency_limits(latencies, simulation);
            }
        }
    }

    /// At most one for each expectation whose verdict may mislead.
    pub(crate) fn caveats(&self, config: &Config) -> impl Iterator<Item = Caveat> {
        (0..self.states.len()).filter_map(move |index| {
            let judgement = &self.judgements[index];
            let doubt = match (&self.states[index], judgement.outcome) {
                (State::Metric(state), outcome @ (Outcome::Held | Outcome::Failed)) => {
                    state.doubt(&self.expectations[index], outcome, config)
                }
                _ => None,
            };
            let own = doubt.map(|it| it.about(&judgement.name));
            own.or_else(|| self.blind_spots.get(&index).cloned())
        })
    }

    /// Real clients have produced or consumed records since the sample before `now`.
    pub(crate) fn note_traffic(&mut self, sampler: &Sampler, now: SimTime, may_end: bool) {
        for ((_, state), judgement) in self.each() {
            if let State::Metric(state) = state
                && let Some(decision) = state.note_traffic(sampler, now, may_end)
            {
                judgement.update(decision, now);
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

    /// Closes the windows that wait for the end of a run, which lies between two samples.
    pub(crate) fn read_end(&mut self, sampler: &Sampler, now: SimTime) {
        for ((_, state), judgement) in self.each() {
            if let State::Metric(state) = state
                && state.reads_end
                && let Some(decision) = state.sample(sampler, now)
            {
                judgement.update(decision, now);
            }
        }
    }

    pub(crate) fn sample(&mut self, sampler: &Sampler, now: SimTime) {
        for ((expectation, state), judgement) in self.each() {
            let is_pending = judgement.outcome == Outcome::Pending;
            let decision = match (state, &expectation.check) {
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

    /// For each window that has just closed, finds the metrics that were no longer observed.
    pub(crate) fn find_gaps(&mut self, simulation: &Simulation) {
        for state in &mut self.states {
            if let State::Metric(state) = state {
                state.find_gaps(|metric, since| {
                    !self.liveness.is_idle(metric.subject, since, simulation)
                });
            }
        }
    }

    /// Decides what is still pending, records the final values, and finds the last caveats.
    pub(crate) fn finish(&mut self, records: Records<'_>, monitor: &Monitor, ending: &Ending) {
        let simulation = records.simulation;
        let now = simulation.now();
        self.exposure.read(simulation);

        for ((expectation, state), judgement) in self.each() {
            let is_over = simulation.end().max(expectation.end) <= now;
            let (decision, is_certain) = match (&mut *state, &expectation.check) {
                (State::Limit(state), _) => {
                    state.read_end(records);
                    continue;
                }
                // A window that has closed is already decided.
                (State::Metric(state), _) => (state.finish(now), false),
                (State::Event(state), Check::Event(check)) => (state.finish(check), is_over),
                (_, Check::Log { partition, offsets }) => {
                    let (decision, diff) = log::check(simulation, partition, offsets);
                    judgement.diff = diff.filter(|_| is_over);
                    (decision, is_over)
                }
                (_, Check::No { outcomes, only }) => {
                    let decision = forbidden::check(outcomes, *only, records);
                    let is_certain = is_over || decision.outcome == Outcome::Failed;
                    (decision, is_certain)
                }
                _ => continue,
            };
            let text = match state {
                State::Metric(state) => state.plain(now),
                State::Event(state) => state.plain(),
                State::Limit(_) | State::AtEnd | State::Invalid => decision.observed.clone(),
            };
            if is_certain || judgement.outcome != Outcome::Pending {
                judgement.plain = Some(text);
                judgement.update(decision, now);
            } else {
                judgement.plain = Some(format!("run stopped at {now}; {text}"));
                judgement.update(decision.cut_short(now), now);
            }
        }
        self.find_gaps(simulation);

        let proof = Proof::new(records);
        self.withdraw_unfounded(&proof, monitor);
        self.decide_limits(End {
            proof: &proof,
            ending,
        });
        if simulation.external_producer().is_none() {
            let run = blind_spots::Run {
                simulation,
                accounts: records.accounts,
                ending,
            };
            self.forecasts = run.forecasts(self).collect();
            self.blind_spots = run.caveats(self).into_iter().collect();
        }
    }

    fn decide_limits(&mut self, end: End<'_>) {
        let records = end.proof.records;
        let now = records.simulation.now();
        let engine_limit = self.limit;
        for ((expectation, state), judgement) in self.each() {
            let State::Limit(state) = state else {
                continue;
            };

            let is_over = records.simulation.end().max(expectation.end) <= now;
            let is_certain = is_over || state.is_closed;
            let mut decision = state.decide(records, is_certain.then_some(end));
            if decision.outcome == Outcome::Pending {
                decision = decision.cut_short(now);
            } else if let Some(limit) = engine_limit {
                let observed = format!("{}; but {}", decision.observed, limit_text(limit));
                decision = Outcome::Inconclusive.with(observed);
            }
            judgement.decided_at.get_or_insert(now);
            judgement.outcome = decision.outcome;
            judgement.observed = decision.observed;
        }
    }

    /// Makes an outcome inconclusive if it may be due to a limit of kdrill, or is not proved.
    fn withdraw_unfounded(&mut self, proof: &Proof<'_>, monitor: &Monitor) {
        let simulation = proof.records.simulation;

        let limit = self.limit;
        let key_topics = Arc::clone(&self.key_topics);
        for (index, ((expectation, state), judgement)) in self.each().enumerate() {
            let topics = &key_topics[index];
            let is_about_limit = event::counting(expectation, FactKind::LimitReached).is_some();
            let limit =
                limit.filter(|(at, _)| !is_about_limit && Some(*at) <= judgement.decided_at);
            let reason = limit.map(limit_text);
            // Gaps in tracking matter only if nothing was observed.
            let gap = || match &*state {
                State::Metric(state) if !state.has_seen_any() => {
                    keys::gap(simulation, topics.iter().copied())
                }
                State::Event(state) if !state.has_seen_any() => {
                    keys::gap(simulation, topics.iter().copied())
                        .or_else(|| event::alert_gap(expectation, monitor))
                        .or_else(|| event::focus_gap(expectation, simulation))
                }
                _ => None,
            };
            let has_held = judgement.outcome == Outcome::Held;
            let doubt = || has_held.then(|| proof.doubt(expectation, state)).flatten();
            if let Some(reason) = reason.or_else(gap).or_else(doubt) {
                judgement.outcome = Outcome::Inconclusive;
                for text in judgement.plain.iter_mut().chain([&mut judgement.observed]) {
                    *text = format!("{text}; but {reason}");
                }
            }
        }
    }

    fn each(&mut self) -> impl Iterator<Item = ((&Expectation, &mut State), &mut Judgement)> {
        self.expectations
            .iter()
            .zip(&mut self.states)
            .zip(&mut self.judgements)
    }
}

fn limit_text((at, limit): (SimTime, Limit)) -> String {
    format!("kdrill reached its limit on {} at {at}", limit_name(limit))
}

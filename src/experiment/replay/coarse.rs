//! The coarse copy of a large run, on which its experiments are replayed.
//!
//! Most events of a run are the small requests of its healthy periods, while a backlog fills its
//! batches anyway. So the copy's producers linger for longer, which leaves the harm as it is.
//!
//! Invariants:
//! - A copy is used only after it has reproduced the exact harm.
//! - It decides no verdict, no race, no short latency and nothing that changes the requests.

use std::rc::Rc;
use std::sync::Arc;

use super::actions::Response;
use super::budget::Budget;
use super::outcome::ReplayOutcome;
use super::{Replayer, Symptom};
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::{Amounts, Class};
use crate::scenario::Scenario;
use crate::session::fork::Forks;
use crate::session::until::Stride;
use crate::session::{Memory, Session};
use crate::sim::command::deploy::Deploy;
use crate::sim::command::{BrokerFault, Command};
use crate::sim::config::{Config, ProducerConfig};
use crate::sim::time::{SimSpan, SimTime};

pub(super) const ACTIVITY: &str = "replaying a coarse copy";
const LINGER: SimSpan = SimSpan::from_millis(500);
const SAMPLE: SimSpan = SimSpan::from_seconds(1);
/// The share of the exact harm by which that of a copy may differ.
const TOLERANCE: f64 = 0.02;
/// The same for each symptom whose cause it is to test.
const SYMPTOM_TOLERANCE: f64 = 0.05;
/// The time after each fault in which the copy is compared without a response.
const STRETCH: SimSpan = SimSpan::from_seconds(60);
const STRETCHES_MAX: usize = 8;
/// The linger shifts the beginning of a harm, by less than this many seconds of traffic.
const SHIFT_SECONDS: f64 = 2.0;
/// A copy that takes more than 1/N of the run's events is not worth its error.
const GAIN_MIN: u64 = 2;
const RACES: [Measure; 3] = [Measure::Lost, Measure::Duplicated, Measure::Reordered];

pub(super) struct CoarseCopy {
    /// At the end of the run.
    pub(super) run: Session,
    pub(super) forks: Forks,
    pub(super) outcome: Rc<ReplayOutcome>,
    /// Whether a replay has met a race, whose result only an exact one can give.
    pub(super) is_refuted: bool,
}

impl CoarseCopy {
    /// Whether a coarse replay has over twice the copy's own harm of a kind that is left to chance.
    pub(super) fn lacks_race_of(&self, replay: &ReplayOutcome) -> bool {
        let mut races = self.outcome.races.into_iter().zip(replay.races);
        races.any(|(own, replayed)| 2 * own < replayed)
    }
}

impl ReplayOutcome {
    /// Forgets what a coarse copy cannot tell. It has run until `end`.
    pub(super) fn coarsen(&mut self, end: SimTime) {
        use Measure as M;
        // A process that ends abandons the records that linger in it.
        let has_abandoned = self.shift(end) < self.amounts.total(M::Abandoned) as f64;
        let is_told = |measure, value: f64| match measure {
            M::Latency | M::InstanceLatency | M::BacklogWait => {
                LINGER.as_seconds() <= SYMPTOM_TOLERANCE * value
            }
            M::Abandoned => has_abandoned,
            M::BufferFull
            | M::Blocked
            | M::SendBlocked
            | M::Pending
            | M::Requests
            | M::Written
            | M::OutOfOrder => false,
            _ => !RACES.contains(&measure),
        };
        self.is_coarse = true;
        self.races = RACES.map(|it| self.amounts.total(it));
        self.findings.retain(|it| match it.symptom {
            Symptom::Records(measure) => is_told(measure, it.amount as f64),
            _ => true,
        });
        self.measures.retain(is_told);
        self.amounts.summary.retain(is_told);
    }

    /// The records by which the linger can change a harm.
    fn shift(&self, end: SimTime) -> f64 {
        let offered = self.measures.value(Measure::Offered).unwrap_or(0.0);
        SHIFT_SECONDS * offered / end.as_seconds()
    }
}

/// The coarse form of a variation of the `own` scenario. `None` if it has other requests than that,
/// or a client refuses the linger.
pub(super) fn scenario(variation: &Scenario, own: &Scenario) -> Option<Scenario> {
    if requests(&variation.config) != requests(&own.config) {
        return None;
    }
    let mut scenario = variation.clone();
    let config = scenario.config_mut();
    config.sample = config.sample.max(SAMPLE);
    let linger = LINGER.as_millis().to_string();
    for (index, producer) in variation
        .config
        .producer_indices()
        .zip(&variation.config.producers)
    {
        if producer.client.linger() < LINGER {
            let deploy = Deploy::of_setting(index, "linger.ms", &linger);
            deploy.apply_to_client(config, index).ok()?;
        }
    }
    Some(scenario)
}

/// The settings that decide how records are batched, and what a request costs.
fn requests(config: &Config) -> impl PartialEq + use<> {
    let of_producer = |it: &ProducerConfig| {
        let client = &it.client;
        let batches = (client.linger(), client.batch_size(), client.codec());
        let waits = (client.max_in_flight(), it.waits_for_results());
        (batches, waits, it.churns_clients())
    };
    let brokers = config.brokers.iter();
    let brokers = brokers.map(|it| (it.request_time, it.settings.requests.num_io_threads));
    let producers: Vec<_> = config.producers.iter().map(of_producer).collect();
    (producers, brokers.collect::<Vec<_>>())
}

/// Whether a command changes how records are batched, or what a request costs.
fn changes_requests(run: &Session) -> bool {
    let config = &run.scenario().config;
    let changes_cost = |step: &Command| match step {
        Command::Broker(_, BrokerFault::Slow(_)) => true,
        Command::SetBroker { changes, .. } => changes.iter().any(|it| it.0 == "num.io.threads"),
        _ => false,
    };
    run.changes_given().iter().any(|given| {
        let changes_batches = |deploy: &Deploy| {
            let mut changed = Config::clone(run.simulation().config());
            changed.producers[..config.producers.len()].clone_from_slice(&config.producers);
            let before = requests(&changed);
            deploy.apply(&mut changed).is_ok() && before != requests(&changed)
        };
        let deploys = given.command.operation.client_changes();
        run.resolved_commands(&given.command)
            .iter()
            .any(changes_cost)
            || deploys.iter().any(changes_batches)
    })
}

/// The records that are missed and late so far, and the peak lag.
#[derive(Clone, Copy)]
struct Harm([f64; 3]);

impl Harm {
    fn of(amounts: &Amounts) -> Self {
        use Measure as M;
        let missed = [M::Failed, M::Dropped, M::Abandoned].map(|it| amounts.total(it));
        let missed = missed.iter().sum::<u64>() + amounts.of(Symptom::Unsent);
        let late = amounts.total(M::Late) + amounts.total(M::Backlogged);
        Self([missed, late, amounts.total(M::PeakLag)].map(|it| it as f64))
    }

    /// Whether that of a `copy` differs by no more than the tolerance and `slack` records.
    fn is_reproduced_by(self, copy: Self, slack: f64) -> bool {
        let errors = self.0.iter().zip(copy.0).map(|(own, it)| (own - it).abs());
        errors.sum::<f64>() <= TOLERANCE * self.0.iter().sum::<f64>() + slack
    }
}

impl Replayer<'_> {
    /// Uses a coarse copy from now on, if the run is large and the copy is faithful.
    pub(super) fn try_coarse_copy(&mut self) -> Option<()> {
        let run = self.run;
        let lead = self.triage.leads().next()?;
        let mut producers = run.scenario().config.producers.iter();
        let is_suited = self.purse.is_for_large_run()
            && (Class::Delivery..=Class::Delay).contains(&lead.symptom.class())
            && !lead.depends_on_timing()
            && run.scenario().expectations.is_empty()
            && producers.all(|it| !it.waits_for_results() && it.script.is_empty())
            && !changes_requests(run);
        if !is_suited {
            return None;
        }

        let mut copy = self.coarse_copy()?;
        let [exact, coarse] = [&self.outcomes[0].1, &copy.outcome];
        let is_faithful = Harm::of(&exact.amounts).is_reproduced_by(Harm::of(&coarse.amounts), 0.0)
            && self.is_reproduced(lead.symptom, &copy)
            && copy.run.refusal_count() == run.refusal_count()
            && self.agrees_after_faults(&mut copy)?;
        is_faithful.then(|| {
            self.purse.cost = copy.run.events().max(1);
            self.copy = Some(copy);
        })
    }

    fn coarse_copy(&mut self) -> Option<CoarseCopy> {
        let run = self.run;
        let mut spec = run.spec().clone();
        spec.scenario = Arc::new(scenario(run.scenario(), run.scenario())?);
        let mut copy = Session::start(spec, Memory::ForwardsOnly);
        copy.reduce_to_replay();
        copy.keep_forks();

        let events_max = (run.events() / GAIN_MIN).min(self.purse.available());
        let is_spent = |it: &Session| events_max < it.events();
        let ended = copy.advance_until(ACTIVITY, run.now(), Stride::Samples, &is_spent);
        self.purse.charge(copy.events());
        ended.ok().filter(|()| run.now() <= copy.now())?;
        copy.finish();

        let mut outcome = ReplayOutcome::of_replay(&copy, &self.triage.culprits, false);
        outcome.coarsen(copy.now());
        Some(CoarseCopy {
            run: copy,
            forks: Forks::default(),
            outcome: Rc::new(outcome),
            is_refuted: false,
        })
    }

    fn is_reproduced(&self, symptom: Symptom, copy: &CoarseCopy) -> bool {
        let [exact, coarse] = [&self.outcomes[0].1, &copy.outcome].map(|it| it.amount(symptom));
        !symptom.is_left_to_chance()
            && exact.abs_diff(coarse) as f64 <= SYMPTOM_TOLERANCE * exact as f64
    }

    /// A response can end a fault before it shows that only the exact run suffers from it.
    fn agrees_after_faults(&mut self, copy: &mut CoarseCopy) -> Option<bool> {
        let run = self.run;
        let actions = Response::commands(run, &self.faults);
        let faults = self
            .faults
            .iter()
            .filter(|it| !actions.contains(&it.commands[0]));
        let mut times: Vec<SimTime> = faults.map(|it| it.at).collect();
        times.dedup();
        if STRETCHES_MAX < times.len() {
            return Some(false);
        }

        let slack = self.outcomes[0].1.shift(run.now());
        for at in times {
            let mut later = actions.clone();
            later.retain(|it| at < it.at);
            let mut stretch = |forks: &mut Forks, run: &Session| {
                let harm = |it: &Session| Harm::of(&Amounts::new(it.simulation(), it.insight())).0;
                let mut fork = forks.before(run, at).ok()?;
                let before = harm(&fork);
                let events = fork.events();
                fork.omit(&later);
                fork.run_to(ACTIVITY, run.now().min(at + STRETCH)).ok()?;
                self.purse.charge(fork.events() - events);
                let after = harm(&fork);
                Some(Harm(std::array::from_fn(|it| after[it] - before[it])))
            };
            let exact = stretch(&mut self.forks, run)?;
            let coarse = stretch(&mut copy.forks, &copy.run)?;
            if !exact.is_reproduced_by(coarse, slack) {
                return Some(false);
            }
        }
        Some(true)
    }

    /// Does `work` about a symptom. If the copy has not reproduced that, it stays untested.
    pub(super) fn about<T>(&mut self, symptom: Symptom, work: impl FnOnce(&mut Self) -> T) -> T {
        if self
            .copy
            .as_ref()
            .is_none_or(|it| self.is_reproduced(symptom, it))
        {
            return work(self);
        }
        let copy = self.copy.take();
        let budget = std::mem::replace(&mut self.purse.budget, Budget::NONE);
        let result = work(self);
        self.copy = copy;
        self.purse.budget = budget;
        result
    }
}

#[cfg(test)]
mod tests;

//! Tests the explanations of a finished run by replaying it without a fault or an action, or with a
//! fix.
//!
//! Invariants:
//! - A replay runs in a session of its own and never changes the run that it explains.
//! - Which replays run, and how far, depends only on counts of events, never on time or cores.

pub(crate) mod actions;
pub(crate) mod bottleneck;
pub(crate) mod causes;
pub(crate) mod chains;
pub(crate) mod findings;
pub(crate) mod fixes;
mod lookahead;
pub(crate) mod offers;
mod outcome;
pub(crate) mod outlook;
pub(crate) mod problem;
mod responses;
mod suggestions;
#[cfg(test)]
mod tests;
pub(crate) mod toll;

use std::collections::VecDeque;
use std::rc::Rc;
use std::str::FromStr;

use crate::compact::Sort;
use crate::insight::diagnosis::triage::{Symptom, Triage};
use crate::insight::run_summary::RunSummary;
use crate::os::interrupt;
use crate::os::task::{Task, cores};
use crate::rehearsal::log::Scheduled;
use crate::scenario::Scenario;
use crate::session::faults::Fault;
use crate::session::until::Stride;
use crate::session::{Memory, Session};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use outcome::ReplayOutcome;
use suggestions::Cutoff;

/// The most snapshots kept of the run, each from just before a fault.
const SNAPSHOTS_MAX: usize = 16;
/// A replay is budgeted at the run's cost plus 1/N of it.
const MARGIN_PARTS: u64 = 8;
/// The events of the largest run that is replayed by default.
const RUN_EVENTS_MAX: u64 = 12_000_000;
/// By default, the events for the cause and the fixes of each problem. A fix can make a stalled
/// run many times as busy, so this does not depend on the run.
const ESSENTIAL_EVENTS: u64 = 6 * RUN_EVENTS_MAX;
/// By default, the events for all other replays, such as those with other seeds.
const EXTRA_EVENTS: u64 = 4_000_000;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Budget {
    /// Enough to test each problem of a run of up to [`RUN_EVENTS_MAX`].
    #[default]
    Automatic,
    /// The engine events that all replays of one run may take together.
    Events(u64),
}

impl Budget {
    pub(crate) const NONE: Self = Self::Events(0);
}

impl FromStr for Budget {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (digits, factor) = match text.char_indices().next_back() {
            _ if text == "unlimited" => return Ok(Self::Events(u64::MAX)),
            Some((end, 'k')) => (&text[..end], 1_000),
            Some((end, 'M')) => (&text[..end], 1_000_000),
            _ => (text, 1),
        };
        let events = digits
            .parse()
            .ok()
            .and_then(|number: u64| number.checked_mul(factor));
        events
            .map(Self::Events)
            .ok_or("expected a number of events, such as 50M, or `unlimited`")
    }
}

/// How a replay differs from the run.
#[derive(Clone, Debug, Default, PartialEq)]
struct Variation {
    /// Indexes of the omitted faults, ascending.
    omitted: Vec<usize>,
    /// Omitted actions, in time order.
    withheld: Vec<Scheduled>,
    /// Whether the omitted deploys still restart their clients.
    keeps_restarts: bool,
    /// Added to the seed.
    seed: u64,
    /// Values of `--set`.
    overrides: Vec<String>,
}

impl Variation {
    /// Whether it is the run itself, apart from faults that it leaves out.
    const fn only_omits_faults(&self) -> bool {
        self.seed == 0 && self.overrides.is_empty() && self.withheld.is_empty()
    }
}

/// Why a replay has no outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Skipped {
    /// It exceeds the budget, or was stopped.
    Budget,
    /// The scenario rejects its overrides.
    Invalid,
}

/// The part of an automatic budget that pays for a replay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Priority {
    Essential,
    Extra,
    /// Only the outcomes of earlier replays are used.
    Known,
}

/// A replay on another thread.
struct Running {
    variation: Variation,
    task: Task<Played>,
}

struct Played {
    events: u64,
    /// `None` if it did not reach the end.
    outcome: Option<ReplayOutcome>,
    is_cut_off: bool,
}

/// Runs each variation once, within a budget.
struct Replayer<'a> {
    run: &'a Session,
    triage: &'a Triage,
    faults: Vec<Fault>,
    /// Cached outcomes. The first is that of the original run.
    outcomes: Vec<(Variation, Rc<ReplayOutcome>)>,
    invalid: Vec<Variation>,
    /// The replays that a [`Cutoff`] has ended. They have no outcome.
    cut_off: Vec<Variation>,
    /// The unchanged run just before each fault, taken on demand.
    snapshots: Vec<Session>,
    budget: Budget,
    /// Whether it tries no fix that leaves out a command.
    keeps_commands: bool,
    /// The number of problems whose fixes it tries.
    fixed_problems: usize,
    priority: Priority,
    /// In events: the original run's cost, the replays' total, and what is left at each priority.
    cost: u64,
    spent: u64,
    essential: u64,
    extra: u64,
}

impl<'a> Replayer<'a> {
    fn new(run: &'a Session, summary: &'a RunSummary, budget: Budget) -> Self {
        Self {
            run,
            keeps_commands: false,
            fixed_problems: findings::PROBLEMS_MAX,
            triage: &summary.triage,
            faults: run.suspect_faults(),
            outcomes: vec![(
                Variation::default(),
                Rc::new(ReplayOutcome::of(
                    run,
                    &summary.triage,
                    summary.measures.clone(),
                )),
            )],
            invalid: Vec::new(),
            cut_off: Vec::new(),
            snapshots: Vec::new(),
            budget,
            priority: Priority::Essential,
            cost: run.events().max(1),
            spent: 0,
            essential: ESSENTIAL_EVENTS,
            extra: EXTRA_EVENTS,
        }
    }

    fn original(&self) -> Rc<ReplayOutcome> {
        Rc::clone(&self.outcomes[0].1)
    }

    fn with_priority<T>(&mut self, priority: Priority, work: impl FnOnce(&mut Self) -> T) -> T {
        let outer = std::mem::replace(&mut self.priority, priority);
        let result = work(self);
        self.priority = outer;
        result
    }

    /// The events that further replays may take.
    const fn available(&self) -> u64 {
        match (self.budget, self.priority) {
            (_, Priority::Known) => 0,
            (Budget::Events(limit), _) => limit.saturating_sub(self.spent),
            (Budget::Automatic, _) if RUN_EVENTS_MAX < self.cost => 0,
            (Budget::Automatic, Priority::Essential) => self.essential,
            (Budget::Automatic, Priority::Extra) => self.extra,
        }
    }

    const fn charge(&mut self, events: u64) {
        self.spent += events;
        let left = match self.priority {
            Priority::Essential => &mut self.essential,
            Priority::Extra | Priority::Known => &mut self.extra,
        };
        *left = left.saturating_sub(events);
    }

    /// How many full replays are expected to fit in the budget.
    const fn affordable(&self) -> u64 {
        self.available() / (self.cost + self.cost / MARGIN_PARTS)
    }

    fn known(&self, variation: &Variation) -> Option<Rc<ReplayOutcome>> {
        let (_, outcome) = self.outcomes.iter().find(|(done, _)| done == variation)?;
        Some(Rc::clone(outcome))
    }

    fn amount(&mut self, variation: &Variation, symptom: Symptom) -> Option<u64> {
        Some(self.replay(variation).ok()?.amount(symptom))
    }

    fn replay(&mut self, variation: &Variation) -> Result<Rc<ReplayOutcome>, Skipped> {
        self.replay_all(vec![variation.clone()]);
        if self.invalid.contains(variation) {
            return Err(Skipped::Invalid);
        }
        self.known(variation).ok_or(Skipped::Budget)
    }

    /// Runs the first variations that fit in the budget in parallel,
    /// each with an equal share of it.
    fn replay_all(&mut self, variations: Vec<Variation>) {
        self.replay_until(variations, &Cutoff::default());
    }

    fn replay_until(&mut self, variations: Vec<Variation>, cutoff: &Cutoff) {
        let most = self
            .affordable()
            .max((self.cost <= self.available()).into());
        let mut due = Vec::new();
        for it in variations {
            if (due.len() as u64) < most
                && self.known(&it).is_none()
                && !self.invalid.contains(&it)
                && !due.contains(&it)
            {
                due.push(it);
            }
        }
        let share = self.available() / due.len().max(1) as u64;
        // The others can run while this thread takes the snapshots.
        due.stable_sort_by_key(|it| !it.omitted.is_empty() || !it.withheld.is_empty());
        let mut running = VecDeque::new();
        for variation in due {
            if running.len() == cores()
                && let Some(oldest) = running.pop_front()
            {
                self.finish(oldest);
            }
            match self.start(&variation, share, cutoff.clone()) {
                Ok(task) => running.push_back(Running { variation, task }),
                Err(Skipped::Invalid) => self.invalid.push(variation),
                Err(Skipped::Budget) => {}
            }
        }
        for replay in running {
            self.finish(replay);
        }
    }

    fn finish(&mut self, Running { variation, task }: Running) {
        let Ok(played) = task.wait() else {
            return;
        };
        self.charge(played.events);
        if let Some(outcome) = played.outcome {
            self.outcomes.push((variation, Rc::new(outcome)));
        } else if played.is_cut_off {
            self.cut_off.push(variation);
        }
    }

    fn start(
        &mut self,
        variation: &Variation,
        share: u64,
        cutoff: Cutoff,
    ) -> Result<Task<Played>, Skipped> {
        interrupt::check().map_err(|_interrupted| Skipped::Budget)?;
        let spent = self.spent;
        let shares_start = variation.only_omits_faults() && self.faults.len() > 1;
        let mut session = match (variation.omitted.first(), variation.withheld.first()) {
            (Some(&first), _) if shares_start => self.before(self.faults[first].at, share)?,
            (None, Some(first)) => self.before(first.at, share)?,
            _ => self.open(variation)?,
        };
        let share = share.saturating_sub(self.spent - spent);
        session.reduce_to_replay();
        if variation.seed > 0 {
            session.stop_diagnosing();
        }
        session.omit(&variation.withheld);
        for &fault in &variation.omitted {
            session.omit(&self.faults[fault].commands);
            if variation.keeps_restarts {
                session.restart_only(&self.faults[fault].commands);
            }
        }
        let end = self.run.now();
        let culprits = self.triage.culprits.clone();
        let variation = variation.clone();
        Ok(Task::start(move || {
            let start = session.events();
            let is_spent = exceeds(start.saturating_add(share));
            let must_stop = |it: &Session| is_spent(it) || cutoff.is_reached(it);
            let outcome = play(&mut session, end, &must_stop, &culprits, &variation);
            Played {
                events: session.events() - start,
                outcome: outcome.ok(),
                is_cut_off: cutoff.is_reached(&session),
            }
        }))
    }

    fn open(&self, variation: &Variation) -> Result<Session, Skipped> {
        let spec = self.run.spec();
        let mut scenario = match &variation.overrides[..] {
            [] => Scenario::clone(&spec.scenario),
            sets => spec
                .scenario
                .with_sets(sets)
                .map_err(|_problems| Skipped::Invalid)?,
        };
        if variation.seed > 0 {
            scenario.config_mut().seed = self.seed(variation.seed);
        }
        Ok(Session::start(
            self.run.spec_for(scenario),
            Memory::ForwardsOnly,
        ))
    }

    fn seed(&self, offset: u64) -> u64 {
        self.run.scenario().config.seed.wrapping_add(offset)
    }

    /// A copy of the run from before any event at time `at`.
    fn before(&mut self, at: SimTime, share: u64) -> Result<Session, Skipped> {
        let earlier = self
            .snapshots
            .iter()
            .filter(|it| it.now() < at)
            .max_by_key(|it| it.now());
        let mut session = earlier.map_or_else(|| self.run.rerun(), Session::clone);
        session.reduce_to_replay();
        let stop = at - SimSpan::from_nanos(1);
        if session.now() < stop {
            let start = session.events();
            let reached = advance(&mut session, stop, &exceeds(start.saturating_add(share)));
            self.charge(session.events() - start);
            reached?;
            if self.snapshots.len() < SNAPSHOTS_MAX {
                self.snapshots.push(session.clone());
            }
        }
        Ok(session)
    }
}

/// Plays a replay to `end`, unless it must stop earlier.
fn play(
    session: &mut Session,
    end: SimTime,
    must_stop: &dyn Fn(&Session) -> bool,
    culprits: &[ProducerIndex],
    variation: &Variation,
) -> Result<ReplayOutcome, Skipped> {
    advance(session, end, must_stop)?;
    session.finish();
    interrupt::check().map_err(|_interrupted| Skipped::Budget)?;
    Ok(ReplayOutcome::of_replay(session, culprits, variation))
}

fn advance(
    session: &mut Session,
    to: SimTime,
    must_stop: &dyn Fn(&Session) -> bool,
) -> Result<(), Skipped> {
    let _interrupted = session.advance_until("replaying", to, Stride::Samples, must_stop);
    if session.now() < to.min(session.end()) {
        return Err(Skipped::Budget);
    }
    Ok(())
}

fn exceeds(events_max: u64) -> impl Fn(&Session) -> bool {
    move |session| events_max < session.events()
}

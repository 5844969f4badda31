//! Tests the explanations of a finished run by replaying it without a fault, or with a fix.
//!
//! Invariant: a replay runs in a session of its own and never changes the run that it explains.

pub(crate) mod causes;
pub(crate) mod faults;
pub(crate) mod findings;
pub(crate) mod fixes;
pub(crate) mod offers;

use std::rc::Rc;
use std::str::FromStr;

use super::snapshot::Effort;
use super::until::Stride;
use super::{Memory, Session};
use crate::insight::Outcome as Judged;
use crate::insight::comparison::{Measure, Summary};
use crate::insight::judge::STUCK;
use crate::insight::metrics::reading::{Spread, of_topic};
use crate::insight::warning::{History, Subject, Warning, WarningKind};
use crate::insight::why::Diagnosis;
use crate::scenario::Loaded;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
pub(crate) use faults::Fault;

/// The most snapshots kept of the run, each from just before a fault.
const SNAPSHOTS_MAX: usize = 16;

/// A replay is budgeted at the run's cost plus 1/N of it.
const MARGIN_PARTS: u64 = 8;

/// The engine events that all replays of one run may take together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Budget(u64);

impl Budget {
    pub(crate) const NONE: Self = Self(0);
}

impl Default for Budget {
    fn default() -> Self {
        Self(4_000_000)
    }
}

impl FromStr for Budget {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (digits, factor) = match text.char_indices().next_back() {
            _ if text == "unlimited" => return Ok(Self(u64::MAX)),
            Some((end, 'k')) => (&text[..end], 1_000),
            Some((end, 'M')) => (&text[..end], 1_000_000),
            _ => (text, 1),
        };
        let events = digits
            .parse()
            .ok()
            .and_then(|number: u64| number.checked_mul(factor));
        events
            .map(Self)
            .ok_or("expected a number of events, such as 50M, or `unlimited`")
    }
}

/// A measurable problem in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Symptom {
    /// The number of records with one kind of harm.
    Records(Measure),
    /// The number of records that were due, but that `send()` never accepted.
    Unsent,
    /// The number of records that have been pending for [`STUCK`] at the end.
    Stuck,
    /// The number of failed expectations.
    Expectations,
    /// The number of late records.
    Late,
    /// The seconds for which warnings of one kind held, at least one for each.
    Warning(WarningKind),
}

/// How a replay differs from the run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Variation {
    /// Indexes of the omitted faults, ascending.
    omitted: Vec<usize>,
    /// Added to the seed.
    seed: u64,
    /// Values of `--set`.
    overrides: Vec<String>,
}

/// The results of a run or replay.
struct Outcome {
    summary: Summary,
    diagnoses: Vec<Diagnosis>,
    /// The kind of each warning, and the seconds for which it held. For skewed partitions, the
    /// percentage by which the topic's fullest partition exceeds its mean over the whole run.
    warnings: Vec<(Option<WarningKind>, u64)>,
    failed_expectations: u64,
    stuck: u64,
}

impl Outcome {
    fn of(session: &Session) -> Self {
        let insight = session.insight();
        let amount = |warning: &Warning, history: &History| match warning.subject {
            Subject::Topic(topic) if warning.kind() == Some(WarningKind::SkewedPartitions) => {
                let spread = Spread::of(of_topic(insight.partitions(), topic));
                spread.map_or(0.0, |spread| (100.0 * (spread.max_over_mean - 1.0)).round())
            }
            _ => history.held.as_seconds(),
        };
        let warnings = insight.warnings().with_history();
        let failed = insight
            .judgements()
            .iter()
            .filter(|it| it.outcome == Judged::Failed);
        Self {
            summary: session.summary(),
            diagnoses: insight.diagnoses().all().into_iter().cloned().collect(),
            warnings: warnings
                .map(|(it, history)| (it.kind(), (amount(it, history) as u64).max(1)))
                .collect(),
            failed_expectations: failed.count() as u64,
            stuck: session
                .simulation
                .exact_producers()
                .map(|it| stuck(session, it))
                .sum(),
        }
    }

    fn amount(&self, symptom: Symptom) -> u64 {
        match symptom {
            Symptom::Records(measure) => self.summary.value(measure).unwrap_or(0.0) as u64,
            Symptom::Unsent => self.amount(Symptom::Records(Measure::Unsent)),
            Symptom::Stuck => self.stuck,
            Symptom::Late => self.amount(Symptom::Records(Measure::Late)),
            Symptom::Expectations => self.failed_expectations,
            Symptom::Warning(kind) => {
                let of_kind = self
                    .warnings
                    .iter()
                    .filter(|(other, _)| *other == Some(kind));
                let amounts = of_kind.map(|&(_, amount)| amount);
                match kind {
                    WarningKind::SkewedPartitions => amounts.max().unwrap_or(0),
                    _ => amounts.sum(),
                }
            }
        }
    }
}

/// Why a replay has no outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Skipped {
    /// It exceeds the budget, or was interrupted.
    Budget,
    /// The scenario rejects its overrides.
    Invalid,
}

/// Runs each variation once, within a limit.
struct Replayer<'a> {
    run: &'a Session,
    faults: Vec<Fault>,
    /// Cached outcomes. The first is that of the original run.
    outcomes: Vec<(Variation, Rc<Outcome>)>,
    /// The unchanged run at time zero and just before each fault, taken on demand.
    snapshots: Vec<Session>,
    /// In events: the original run's cost, the replays' total so far, and the current limit.
    cost: u64,
    spent: u64,
    limit: u64,
}

impl<'a> Replayer<'a> {
    fn new(run: &'a Session) -> Self {
        Self {
            run,
            faults: run.applied_faults(),
            outcomes: vec![(Variation::default(), Rc::new(Outcome::of(run)))],
            snapshots: Vec::new(),
            cost: events(run).max(1),
            spent: 0,
            limit: 0,
        }
    }

    fn original(&self) -> Rc<Outcome> {
        Rc::clone(&self.outcomes[0].1)
    }

    /// Whether this many full replays are expected to fit in the budget.
    fn fits_budget(&self, replays: u64) -> bool {
        let needed = (self.cost + self.cost / MARGIN_PARTS).saturating_mul(replays);
        self.spent.saturating_add(needed) <= self.limit
    }

    fn known(&self, variation: &Variation) -> Option<Rc<Outcome>> {
        let (_, outcome) = self.outcomes.iter().find(|(done, _)| done == variation)?;
        Some(Rc::clone(outcome))
    }

    fn amount(&mut self, variation: Variation, symptom: Symptom) -> Option<u64> {
        Some(self.replay(variation).ok()?.amount(symptom))
    }

    fn replay(&mut self, variation: Variation) -> Result<Rc<Outcome>, Skipped> {
        if let Some(outcome) = self.known(&variation) {
            return Ok(outcome);
        }
        if self.spent.saturating_add(self.cost) > self.limit {
            return Err(Skipped::Budget);
        }
        let mut session = match variation.omitted.first() {
            Some(&first) if variation.seed == 0 => self.before(self.faults[first].at)?,
            _ => self.start(&variation)?,
        };
        // Only replays with the same seed and settings contribute causal chains.
        if variation.seed > 0 || !variation.overrides.is_empty() {
            session.insight.stop_diagnosing();
        }
        for &fault in &variation.omitted {
            session.omit(&self.faults[fault].commands);
        }
        self.advance(&mut session, self.run.now())?;
        session.finish();
        let outcome = Rc::new(Outcome::of(&session));
        self.outcomes.push((variation, Rc::clone(&outcome)));
        Ok(outcome)
    }

    fn start(&self, variation: &Variation) -> Result<Session, Skipped> {
        let spec = &self.run.spec;
        let mut scenario = match &variation.overrides[..] {
            [] => Loaded::clone(&spec.scenario),
            sets => spec
                .scenario
                .with_sets(sets)
                .map_err(|_problems| Skipped::Invalid)?,
        };
        if variation.seed > 0 {
            scenario.edit_config(|config| config.seed = self.seed(variation.seed));
        }
        Ok(Session::start(
            spec.with_scenario(scenario),
            Memory::ForwardsOnly,
        ))
    }

    fn seed(&self, offset: u64) -> u64 {
        self.run.spec.scenario.config.seed.wrapping_add(offset)
    }

    /// A copy of the run from before any event at time `at`.
    fn before(&mut self, at: SimTime) -> Result<Session, Skipped> {
        if self.snapshots.is_empty() {
            self.snapshots.push(self.run.rerun());
        }
        let ahead = self
            .faults
            .iter()
            .map(|fault| fault.at)
            .filter(|&due| due <= at);
        for due in ahead.collect::<Vec<_>>() {
            let last = self.snapshots.len() - 1;
            let stop = due - SimSpan::from_nanos(1);
            if self.snapshots[last].now() < stop && self.snapshots.len() < SNAPSHOTS_MAX {
                let mut session = self.snapshots[last].clone();
                self.advance(&mut session, stop)?;
                self.snapshots.push(session);
            }
        }
        let earlier = self.snapshots.iter().rfind(|session| session.now() < at);
        Ok(earlier.unwrap_or(&self.snapshots[0]).clone())
    }

    /// Advances a replay and charges its events. A replay busier than the run stops at the limit.
    fn advance(&mut self, session: &mut Session, to: SimTime) -> Result<(), Skipped> {
        let start = events(session);
        let most = start.saturating_add(self.limit.saturating_sub(self.spent));
        let is_spent = |session: &Session| most < events(session);
        let _interrupted = session.advance_until("replaying", to, Stride::Samples, &is_spent);
        self.spent += events(session) - start;
        (to <= session.now()).then_some(()).ok_or(Skipped::Budget)
    }
}

fn stuck(session: &Session, producer: ProducerIndex) -> u64 {
    let simulation = session.simulation();
    let limit = simulation.client_settings(producer).linger() + STUCK;
    simulation.records_waiting(producer, limit)
}

fn events(session: &Session) -> u64 {
    Effort::of(session.simulation()).events()
}

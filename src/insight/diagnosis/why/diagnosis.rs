//! Diagnoses harm to records during a run: groups failed, refused, lost, aborted, duplicated and
//! reordered records by their root cause.
//!
//! A chain describes the present, and a fault is often over before its records fail. Each sample
//! therefore also explains the retries and delays of producers, and keeps those [`Evidence`] until
//! a record is harmed.

use std::sync::Arc;

use super::delays::{Delay, Delays};
use super::evidence::{Evidence, Interruption};
use super::harm::{Harm, Incident};
use super::peak_lag::PeakLags;
use super::{Cause, Chain, Context, Explanation, Link, Mechanism};
use crate::compact::{Sort, SortedMap, SortedSet};
use crate::insight::Insight;
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::observation::ledger::{DuplicateCause, Tally};
use crate::insight::observation::names;
use crate::kafka::settings::Acks;
use crate::sim::Simulation;
use crate::sim::config::Config;
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::{Disconnect, Exception, Fact, Node, Stamped};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::trace::TraceStep;
use crate::sim::view::ProducerView;

/// The maximum diagnoses. Further records count under the latest one of their kind, if any.
const DIAGNOSES_MAX: usize = 1_024;
/// Harm that goes on is explained again after this long, because its cause may have changed.
const REVIEW: SimSpan = SimSpan::from_seconds(5);
/// The maximum producers whose clues are updated per sample, which bounds the cost in a fleet.
const UPDATES_MAX: usize = 8;

/// The fewest samples between two checks of a producer's unsent records.
const TURN_SAMPLES: usize = 10;

/// One kind of harm with one cause.
#[derive(Clone, Debug)]
pub(crate) struct Diagnosis {
    pub(crate) harm: Harm,
    pub(crate) producers: SortedSet<ProducerIndex>,
    /// For [`Harm::Refused`], calls of `send()`.
    pub(crate) records: u64,
    pub(crate) first: SimTime,
    pub(crate) last: SimTime,
    /// The first exception that the application got.
    exception: Option<Arc<Exception>>,
    pub(crate) cause: Explanation,
}

impl Diagnosis {
    /// Adds the records of another diagnosis of the same harm.
    pub(crate) fn absorb(&mut self, other: &Self) {
        self.records += other.records;
        self.first = self.first.min(other.first);
        self.last = self.last.max(other.last);
        self.producers.extend(other.producers.iter().copied());
    }

    /// From the harm down to the fault or setting.
    pub(crate) fn chain(&self, config: &Config) -> Chain {
        [&[self.headline(config)], self.cause.links()].concat()
    }

    /// The first link of the chain: the harm and the number of records.
    pub(crate) fn headline(&self, config: &Config) -> Link {
        let first = self.producers.first().copied();
        let name = first.map_or("", |it| names::producer(config, it));
        let owner = match self.producers.len() {
            0 | 1 => format!("`{name}`"),
            2 => format!("`{name}` and 1 other producer"),
            count => format!("`{name}` and {} other producers", count - 1),
        };
        let text = self
            .harm
            .text(self.records, &owner, self.exception.as_deref());
        Link::since(self.first, text)
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Diagnoses {
    found: Vec<Arc<Diagnosis>>,
    watches: SortedMap<ProducerIndex, Watch>,
    /// The sums of all producers at the last sample.
    counted: Counts,
    /// The producer whose clues are updated first in the next sample.
    next: usize,
    /// The number of samples so far.
    samples: usize,
    /// The cause of each warning when it was first raised, in their order.
    warnings: Vec<Explanation>,
    /// By the index of a warning about a group's lag: its causes over time.
    lags: SortedMap<usize, Delays>,
    pub(crate) peak_lags: PeakLags,
}

/// The diagnostic state of a producer that has had delays or errors.
#[derive(Clone, Debug, Default)]
struct Watch {
    evidence: Evidence,
    counted: Counts,
    harms: SortedMap<Harm, Ongoing>,
    delays: Delays,
}

#[derive(Clone, Debug)]
struct Ongoing {
    incident: Incident,
    /// Records since the last sample (negative if the ledger retracts some), and the first's time.
    new: Option<(i64, SimTime)>,
    /// The index of its diagnosis, and when that was made.
    diagnosis: Option<(usize, SimTime)>,
}

/// The ledger's counts of harm that emits no facts, in the order of [`Counts::harms`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Counts([u64; 4], [u64; DuplicateCause::COUNT]);

impl Counts {
    fn of(tally: &Tally, aborted: u64) -> Self {
        let lost = tally.acknowledged_lost;
        let reordered = tally.reordered;
        Self(
            [tally.abandoned(), lost, aborted, reordered],
            tally.duplicated_by,
        )
    }

    fn harms(self) -> impl Iterator<Item = (Harm, u64)> {
        let harms = [Harm::Abandoned, Harm::Lost, Harm::Aborted, Harm::Reordered];
        let duplicates = DuplicateCause::ALL.map(Harm::Duplicated);
        harms
            .into_iter()
            .zip(self.0)
            .chain(duplicates.into_iter().zip(self.1))
    }
}

impl Diagnoses {
    /// In the order in which their harm began.
    pub(crate) fn all(&self) -> Vec<&Diagnosis> {
        let mut all: Vec<_> = self
            .found
            .iter()
            .map(Arc::as_ref)
            .filter(|it| it.records > 0)
            .collect();
        all.stable_sort_by_key(|it| it.first);
        all
    }

    /// The causes that samples saw hold a producer up.
    pub(crate) fn delays(&self, producer: ProducerIndex) -> &[Delay] {
        self.watches.get(&producer).map_or(&[], |it| &it.delays.all)
    }

    /// The fault that last made a producer wait or retry, however briefly.
    pub(crate) fn last_fault(&self, producer: ProducerIndex) -> Option<Explanation> {
        self.evidence(producer)?.latest().map(|(cause, _)| cause)
    }

    /// `index` is the warning's index among all warnings.
    pub(crate) fn of_warning(&self, index: usize) -> Option<&Explanation> {
        self.lags
            .get(&index)
            .and_then(Delays::longest)
            .or(self.warnings.get(index))
    }

    pub(in crate::insight) fn observe(&mut self, batch: &EventBatch, config: &Config) {
        for stamped in &batch.facts {
            self.observe_fact(stamped, config);
        }
        for trace in &batch.traces {
            if let TraceStep::Truncated { .. } = trace.step {
                self.watch(trace.producer).evidence.truncated = Some((trace.partition, trace.at));
            }
        }
        for (&(producer, class), &calls) in &batch.repeated_refusals {
            if let Some(ongoing) = self.watch(producer).harms.get_mut(&Harm::Refused(class)) {
                ongoing.new.get_or_insert((0, SimTime::NEVER)).0 += calls.cast_signed();
            }
        }
    }

    pub(super) fn evidence(&self, producer: ProducerIndex) -> Option<&Evidence> {
        self.watches.get(&producer).map(|it| &it.evidence)
    }

    fn watch(&mut self, producer: ProducerIndex) -> &mut Watch {
        self.watches.entry(producer).or_default()
    }

    fn observe_fact(&mut self, stamped: &Stamped, config: &Config) {
        let at = stamped.at;
        let (producer, harm, records, target, exception) = match &stamped.fact {
            Fact::RecordRefused {
                producer,
                topic,
                partition,
                exception,
                ..
            } => (
                producer,
                Harm::Refused(exception.class),
                1,
                (*topic, *partition),
                exception,
            ),
            Fact::BatchFailed {
                producer,
                partition,
                records,
                exception,
            } => {
                let target = (partition.name().topic, Some(*partition));
                (
                    producer,
                    Harm::Failed(exception.class),
                    *records,
                    target,
                    exception,
                )
            }
            Fact::UnassignedFailed {
                producer,
                topic,
                records,
                exception,
            } => (
                producer,
                Harm::Failed(exception.class),
                *records,
                (*topic, None),
                exception,
            ),
            fact => return self.observe_interruption(fact, config),
        };
        let incident = Incident {
            topic: Some(target.0),
            partition: target.1,
            exception: Some(Arc::clone(exception)),
            ..Incident::new(*producer, harm, at)
        };
        self.watch(*producer).add(incident, i64::from(records));
    }

    fn observe_interruption(&mut self, fact: &Fact, config: &Config) {
        let (producer, interruption) = match *fact {
            Fact::BatchRetried {
                producer,
                partition,
                error,
                ..
            } => (producer, Interruption::Error(partition, Some(error))),
            // Without acknowledgements, a closed connection loses records and nothing retries them.
            Fact::Disconnected {
                producer,
                node: Node::Broker(broker),
                why: Disconnect::Reset | Disconnect::RequestTimeout,
            } if config.producers[producer.index()].client.acks() == Some(Acks::None) => {
                (producer, Interruption::Disconnect(broker))
            }
            _ => return,
        };
        self.watch(producer).evidence.note(interruption);
    }

    /// Explains what has happened since the last sample.
    pub(in crate::insight) fn sample(&mut self, simulation: &Simulation, insight: &Insight) {
        let context = Context {
            simulation,
            insight,
        };
        self.count(context);
        // A clue is only of use if it leads to a command.
        if !insight.history.is_empty() {
            self.update_evidence(context);
        }
        for (_, watch) in self.watches.iter_mut() {
            for ongoing in watch.harms.values_mut() {
                ongoing.diagnose(context, &mut watch.evidence, &mut self.found);
            }
        }
        self.explain_warnings(context);
        self.review_lag(context);
        self.peak_lags.sample(context);
        self.review_delays(context);
    }

    /// Reviews the late producer that has waited longest for that, and in turn one other whose
    /// unsent records have grown. Two per sample bound the cost in a fleet.
    fn review_delays(&mut self, context: Context<'_>) {
        let simulation = context.simulation;
        let unreviewed = Delays::default();
        let delays = |it: &ProducerIndex| self.watches.get(it).map_or(&unreviewed, |it| &it.delays);
        let is_due = |it: &ProducerIndex| delays(it).is_due(simulation.now());
        let late = simulation
            .exact_producers()
            .filter(|it| context.overdue(*it).is_some() && is_due(it))
            .min_by_key(|it| delays(it).reviewed);
        let views = context.insight.producers();
        let turn = views
            .get(self.samples % views.len().max(TURN_SAMPLES))
            .map(|it| it.index);
        let behind = turn.filter(|it| {
            Some(*it) != late
                && simulation.focus().has_producer(*it)
                && is_due(it)
                && delays(it).unsent < simulation.records_unsent(*it).total()
        });
        self.samples += 1;
        for producer in late.into_iter().chain(behind) {
            let watch = self.watch(producer);
            watch.delays.review(context, producer, &watch.evidence);
        }
    }

    /// Explains one lagging group again, because its cause can change while the warning holds.
    fn review_lag(&mut self, context: Context<'_>) {
        let now = context.simulation.now();
        let all = context.insight.warnings().all().iter().enumerate();
        let lagging = all.filter(|(_, it)| {
            matches!(it.subject, Subject::Group(_))
                && it.last == now
                && matches!(
                    it.kind,
                    WarningKind::LagGrows | WarningKind::ReadersWaitForTransaction
                )
        });
        if let Some((index, warning)) =
            lagging.min_by_key(|(index, _)| self.lags.get(index).map(|it| it.reviewed))
            && let Some(&effect) = context.of_warning(warning).first()
        {
            self.lags
                .entry(index)
                .or_default()
                .note(context.follow(Cause::Effect(effect)), now);
        }
    }

    fn explain_warnings(&mut self, context: Context<'_>) {
        for warning in &context.insight.warnings().all()[self.warnings.len()..] {
            let effects = context.of_warning(warning).into_iter();
            let cause = effects.map(Cause::Effect).next().unwrap_or(Cause::Unknown);
            let is_loss = warning.kind == WarningKind::AcknowledgedLoss;
            let loss = self
                .found
                .iter()
                .find(|it| is_loss && it.harm == Harm::Lost);
            let cause = loss.map_or_else(|| context.follow(cause), |it| it.cause.clone());
            // Without a fault, a producer that gets nowhere has the cause of its errors.
            let error = match (warning.kind, warning.subject) {
                (
                    WarningKind::NoProgress | WarningKind::ExitedOnFailedSend,
                    Subject::Producer(it),
                ) if !cause.is_fault => self.evidence(it).and_then(|it| it.last_error.clone()),
                (_, Subject::Producer(it)) if cause.has(Mechanism::Overload(it)) => self
                    .evidence(it)
                    .and_then(|evidence| evidence.draining(context, it)),
                _ => None,
            };
            self.warnings.push(error.unwrap_or(cause));
        }
    }

    fn count(&mut self, context: Context<'_>) {
        let ledger = context.insight.ledger();
        let aborted = context.insight.aborted();
        let total = Counts::of(&ledger.total(), aborted.total());
        if std::mem::replace(&mut self.counted, total) == total {
            return;
        }
        for producer in context.simulation.exact_producers() {
            let counts = Counts::of(&ledger.of(producer), aborted.of(producer));
            let known = self.watches.get(&producer).map(|it| it.counted);
            let before = known.unwrap_or_default();
            for ((harm, now), (_, before)) in counts.harms().zip(before.harms()) {
                if now != before {
                    let watch = self.watch(producer);
                    let incident = Incident::new(producer, harm, context.simulation.now());
                    watch.add(incident, now.cast_signed() - before.cast_signed());
                    watch.counted = counts;
                }
            }
        }
    }

    fn update_evidence(&mut self, context: Context<'_>) {
        let views = context.insight.producers();
        let (done, due) = views.split_at(self.next.min(views.len()));
        let mut updates = 0;
        let is_exact = |it: &&ProducerView| context.simulation.focus().has_producer(it.index);
        for view in due.iter().chain(done).filter(is_exact) {
            let evidence = self.watches.get(&view.index).map(|it| &it.evidence);
            let is_interrupted = evidence.is_some_and(Evidence::has_unexplained);
            let is_due = evidence.is_none_or(|it| it.is_due(context.simulation.now()));
            let delay = context.delay(view).filter(|_| is_due);
            if !is_interrupted && delay.is_none() {
                continue;
            }
            let evidence = &mut self.watch(view.index).evidence;
            if let Some(since) = delay {
                evidence.explain_delay(context, view.index, since);
            }
            evidence.explain_interruptions(context, view.index);
            updates += 1;
            if updates == UPDATES_MAX {
                self.next = view.index.index() + 1;
                return;
            }
        }
    }
}

impl Watch {
    fn add(&mut self, incident: Incident, records: i64) {
        let ongoing = self.harms.entry(incident.harm).or_insert_with(|| Ongoing {
            incident: incident.clone(),
            new: None,
            diagnosis: None,
        });
        let (sum, first) = ongoing.new.unwrap_or((0, SimTime::NEVER));
        ongoing.new = Some((sum + records, first.min(incident.at)));
        if first == SimTime::NEVER {
            ongoing.incident = incident;
        } else {
            ongoing.incident.at = incident.at;
        }
    }
}

impl Ongoing {
    fn diagnose(
        &mut self,
        context: Context<'_>,
        evidence: &mut Evidence,
        found: &mut Vec<Arc<Diagnosis>>,
    ) {
        let Some((records, first)) = self.new.take() else {
            return;
        };
        let now = context.simulation.now();
        if first == SimTime::NEVER {
            // Repeated refusals have no time of their own.
            self.incident.at = now;
        }
        let is_stale = |(_, diagnosed_at): (usize, SimTime)| {
            REVIEW <= now.since(diagnosed_at)
                || context.insight.history.has_steps_after(diagnosed_at)
        };
        if records > 0 && self.diagnosis.is_none_or(is_stale) {
            evidence.explain_interruptions(context, self.incident.producer);
            let cause = context.cause_of(&self.incident, evidence);
            let index = self.enter(cause, first.min(now), context.config(), found);
            self.diagnosis = index.map(|index| (index, now)).or(self.diagnosis);
        }
        if let Some((index, _)) = self.diagnosis {
            let diagnosis = Arc::make_mut(&mut found[index]);
            diagnosis.records = diagnosis.records.saturating_add_signed(records);
            if records > 0 {
                diagnosis.last = diagnosis.last.max(self.incident.at);
                diagnosis.producers.insert(self.incident.producer);
            }
        }
    }

    /// The index of the diagnosis with this cause, which is added if it is new.
    ///
    /// Producers share a diagnosis if they are instances of one service, or if one fault harmed
    /// them through the same setting.
    fn enter(
        &self,
        cause: Explanation,
        first: SimTime,
        config: &Config,
        found: &mut Vec<Arc<Diagnosis>>,
    ) -> Option<usize> {
        let service = |producer| names::service(names::producer(config, producer));
        let is_same = |other: &Diagnosis| {
            let incident_service = service(self.incident.producer);
            let is_service = other
                .producers
                .iter()
                .any(|&it| service(it) == incident_service);
            let a = &other.cause.chain;
            let b = &cause.chain;
            match (other.cause.is_fault, cause.is_fault) {
                (true, true) => a.last() == b.last() && (is_service || a.first() == b.first()),
                (false, false) => is_service && other.cause.has_root_of(&cause),
                _ => false,
            }
        };
        let harm = self.incident.harm;
        let known = found.iter().position(|it| it.harm == harm && is_same(it));
        if known.is_some() || found.len() == DIAGNOSES_MAX {
            return known.or_else(|| found.iter().rposition(|it| it.harm == harm));
        }
        found.push(Arc::new(Diagnosis {
            harm,
            producers: SortedSet::new(),
            records: 0,
            first,
            last: first,
            exception: self.incident.exception.clone(),
            cause,
        }));
        Some(found.len() - 1)
    }
}

//! Divides a symptom among its causes, from what was observed while it occurred.

use std::cmp::Reverse;

use super::expectations::Breaches;
use super::size::{self, Size};
use super::symptom::Stalls;
use super::{Amounts, Class, Symptom};
use crate::compact::Sort;
use crate::insight::Insight;
use crate::insight::diagnosis::warning::{Standing, Subject, Total, Warning, WarningKind};
use crate::insight::diagnosis::why::{self, Explanation, Link, Mechanism};
use crate::insight::measurement::accounts::Accounts;
use crate::insight::measurement::hazard::Threat;
use crate::insight::measurement::skew;
use crate::insight::measurement::skew::load::SUSTAINED_FACTOR;
use crate::insight::observation::metrics::reading::of_topic;
use crate::insight::observation::names;
use crate::sim::Simulation;
use crate::sim::command::Command;
use crate::sim::config::Peer;
use crate::sim::ids::{GroupIndex, ProducerIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;

/// A cause that was seen this long ago can still explain a producer's delay.
const PAUSE_MAX: SimSpan = SimSpan::from_seconds(30);

/// A share of a symptom, with its victims, mechanism and root.
#[derive(Clone, Debug, Default)]
pub(crate) struct SymptomPart {
    /// For a stall, an estimate from the time or growth that each cause had.
    pub(crate) amount: u64,
    pub(crate) victims: Vec<Subject>,
    pub(crate) cause: Explanation,
    pub(crate) first: SimTime,
    pub(crate) last: SimTime,
    /// Whether this is Kafka working as designed.
    pub(crate) is_intended: bool,
    pub(crate) size: Size,
}

impl SymptomPart {
    pub(crate) fn is_minor(&self) -> bool {
        self.size == Size::Minor
    }

    pub(crate) fn fails_expectation(&self) -> bool {
        self.size == Size::FailsExpectation
    }

    pub(crate) fn producers(&self) -> impl Iterator<Item = ProducerIndex> {
        self.victims.iter().filter_map(|it| match *it {
            Subject::Producer(producer) => Some(producer),
            _ => None,
        })
    }

    pub(crate) fn shares_victim(&self, other: &Self) -> bool {
        self.victims.iter().any(|it| other.victims.contains(it))
    }

    /// Adds another part, and keeps this one's cause.
    pub(crate) fn absorb(&mut self, other: &Self) {
        self.amount += other.amount;
        self.first = self.first.min(other.first);
        self.last = self.last.max(other.last);
        for victim in &other.victims {
            if !self.victims.contains(victim) {
                self.victims.push(*victim);
            }
        }
    }
}

/// One part for each diagnosis or warning of a symptom, in their
/// order, or for each root of a stall.
pub(super) fn of(
    symptom: Symptom,
    amounts: &Amounts,
    breaches: &Breaches,
    simulation: &Simulation,
    insight: &Insight,
) -> Vec<SymptomPart> {
    let mut parts = match symptom {
        Symptom::Records(measure) => {
            let diagnoses = insight
                .diagnoses()
                .all()
                .into_iter()
                .filter(|it| it.harm.measure() == measure);
            diagnoses
                .map(|it| SymptomPart {
                    amount: it.records,
                    victims: it
                        .producers
                        .iter()
                        .copied()
                        .map(Subject::Producer)
                        .collect(),
                    cause: it.cause.clone(),
                    first: it.first,
                    last: it.last,
                    ..SymptomPart::default()
                })
                .collect()
        }
        Symptom::Warning(kind) => of_warnings(kind, amounts, simulation, insight),
        Symptom::Ending(hazard) => {
            let threats = amounts.ending.threats(hazard);
            threats
                .map(|it| of_threat(it, simulation, insight))
                .collect()
        }
        Symptom::Expectations => vec![SymptomPart {
            amount: amounts.of(symptom),
            last: simulation.now(),
            ..breaches.cause().cloned().unwrap_or_default()
        }],
        Symptom::Unsent | Symptom::Stuck | Symptom::Late | Symptom::Backlogged => {
            let stalled = amounts.stalls.iter().filter(|it| it.of(symptom) > 0);
            stalled
                .flat_map(|it| of_stall(symptom, it, simulation, insight))
                .collect()
        }
    };
    for part in &mut parts {
        let has_stopped = matches!(part.cause.command(), Some((_, Command::Producer(..))));
        let is_replaced = has_stopped
            && symptom.class() > Class::Integrity
            && part.producers().any(|it| has_successor(it, simulation));
        let is_cleanup = matches!(
            part.cause.command(),
            Some((_, Command::AbortTransaction(_)))
        );
        part.is_intended = is_cleanup
            || part.cause.has(Mechanism::Intended)
            || (is_replaced && !part.cause.has(Mechanism::Refencing));
        if breaches.include(symptom, part, simulation) {
            part.size = Size::FailsExpectation;
            part.is_intended = false;
        }
    }
    if Symptom::STALLS.contains(&symptom) {
        return merged_by_root(parts);
    }
    parts
}

fn of_threat(threat: &Threat, simulation: &Simulation, insight: &Insight) -> SymptomPart {
    SymptomPart {
        amount: threat.amount,
        victims: vec![threat.subject],
        cause: why::threat_cause(threat, simulation, insight),
        first: threat.since,
        last: simulation.now(),
        ..SymptomPart::default()
    }
}

/// Whether a group has lagged since `first` only because of its load. It was neither stalled nor
/// slowed down, and has not needed more or faster members.
fn is_surge(
    group: GroupIndex,
    first: SimTime,
    cause: &Explanation,
    simulation: &Simulation,
    insight: &Insight,
) -> bool {
    let changes_rate = |command: &Command| match command {
        Command::Deploy(it) => {
            it.application.rate.is_some() && it.target.hosts().contains(&Peer::Group(group))
        }
        Command::SetConsumerRate { group: changed, .. } => *changed == group,
        _ => false,
    };
    let is_sticky_skew = |mechanism| match mechanism {
        Mechanism::Condition(WarningKind::SkewedPartitions, Subject::Topic(topic)) => {
            skew::evens_out(simulation, of_topic(insight.partitions(), topic))
        }
        _ => false,
    };
    // Such a skew and an open transaction have warnings of their own.
    let has_no_fault = cause.command().is_none()
        && (cause.mechanisms().all(Mechanism::is_general)
            || cause.mechanisms().any(is_sticky_skew));
    (has_no_fault || cause.has(Mechanism::SlowConsumers))
        && !insight
            .applied_commands()
            .any(|(_, command)| changes_rate(command))
        && simulation
            .members_of(group)
            .all(|it| simulation.deployed_at(it) < Some(first))
}

/// Whether a producer that started later has taken over this one's transactional id.
fn has_successor(producer: ProducerIndex, simulation: &Simulation) -> bool {
    let config = simulation.config();
    let id = names::transactional_id(config, producer);
    let order = |it: ProducerIndex| (config.producers[it.index()].start, it);
    id.is_some()
        && config.producer_indices().any(|it| {
            names::transactional_id(config, it) == id
                && order(producer) < order(it)
                && simulation.producer(it).state != ProcessState::NotStarted
        })
}

/// The factor by which a topic's partition count has risen.
fn growth_of(topic: TopicIndex, simulation: &Simulation) -> f64 {
    let existing = simulation.config().topics[topic.index()].existing.as_ref();
    existing.map_or(1.0, |it| {
        f64::from(simulation.partitions_of(topic)) / it.replicas.len() as f64
    })
}

fn of_warnings(
    kind: WarningKind,
    amounts: &Amounts,
    simulation: &Simulation,
    insight: &Insight,
) -> Vec<SymptomPart> {
    let all = insight.warnings().all().iter().enumerate();
    let parts = all
        .filter(|(_, warning)| warning.kind == kind)
        .map(|(index, warning)| {
            let history = &warning.history;
            let mut cause = insight
                .diagnoses()
                .of_warning(index)
                .cloned()
                .unwrap_or_default();
            if !cause.has_condition(kind) {
                // The last text of a period describes its end, not the problem.
                let longest = history
                    .periods
                    .iter()
                    .max_by_key(|it| it.last.since(it.first))
                    .unwrap_or_else(|| history.latest());
                let link = Link::new(Some(longest.first), longest.text.to_string());
                cause = cause.after(Mechanism::Condition(kind, warning.subject), link);
            }
            // Whether its text has a total that has grown since it was explained.
            let has_total = match kind.definition().total {
                Total::None => false,
                Total::OfRun => true,
                Total::OfPeriod => {
                    warning.standing == Standing::Active && history.periods.len() == 1
                }
            };
            if has_total {
                cause.sum_up(Mechanism::Condition(kind, warning.subject), &warning.text);
            }
            let amount = amounts.warnings[index].1;
            let is_minor = is_minor_warning(warning, amount, &cause, simulation, insight);
            // Large polls hide the growth of a lag from the warning.
            let peak_at = match warning.subject {
                Subject::Group(group) if kind == WarningKind::LagGrows => insight
                    .accounts(simulation)
                    .group(group)
                    .map(|it| it.peak_at),
                _ => None,
            };
            SymptomPart {
                amount,
                victims: vec![warning.subject],
                cause,
                first: warning.first,
                last: warning.last.max(peak_at.unwrap_or_default()),
                size: Size::minor_if(is_minor),
                is_intended: false,
            }
        });
    parts.collect()
}

fn is_minor_warning(
    warning: &Warning,
    amount: u64,
    cause: &Explanation,
    simulation: &Simulation,
    insight: &Insight,
) -> bool {
    let kind = warning.kind;
    let history = &warning.history;
    let is_active = warning.standing == Standing::Active;
    match warning.subject {
        Subject::Topic(topic) if kind == WarningKind::SkewedPartitions => {
            // A skew evens out if it was chance, or if the empty partitions are just new.
            let growth = growth_of(topic, simulation);
            (!is_active || growth > 1.0) && 1.0 + amount as f64 / 100.0 < SUSTAINED_FACTOR * growth
        }
        // Runs of keyless records even out, and only leave consumers idle meanwhile.
        Subject::Topic(topic) if kind == WarningKind::StickySkew => {
            let mut read = insight.groups().iter().flat_map(|it| &it.partitions);
            !is_active
                || growth_of(topic, simulation) > 1.0
                || !read.any(|it| it.partition.name().topic == topic)
        }
        Subject::Group(group) if kind == WarningKind::LagGrows => {
            let account = insight.accounts(simulation).group(group);
            // The account leaves out the wait for a transaction, which may be routine.
            let is_brief = account.and_then(|it| it.waits.has_been_long()) == Some(false)
                && !cause.has_condition(WarningKind::ReadersWaitForTransaction);
            // Brief lag and that of a surge are judged by how they end.
            account.is_none_or(|it| it.waits.stall.is_none())
                && (is_brief || is_surge(group, warning.first, cause, simulation, insight))
        }
        // A connection that fails is no problem for a group that has joined and kept up.
        Subject::Group(group) if kind == WarningKind::ConsumersLockedOut => {
            let account = insight.accounts(simulation).group(group);
            account.is_some_and(|it| it.joined_at.is_some() && it.trouble.all().is_empty())
        }
        // Regular commits are the application's choice.
        _ if kind == WarningKind::ReadersWaitForTransaction => {
            history.periods.len() > 1
                && cause.command().is_none()
                && cause.mechanisms().all(Mechanism::is_general)
        }
        _ => {
            let is_long = simulation.now() <= SimTime::ZERO + history.held.times(2);
            size::is_minor_warning(kind, is_active || is_long)
        }
    }
}

/// One part for each cause that held one producer up.
fn of_stall(
    symptom: Symptom,
    stalls: &Stalls,
    simulation: &Simulation,
    insight: &Insight,
) -> Vec<SymptomPart> {
    let now = simulation.now();
    let mut all = Vec::new();
    let producer = stalls.producer;
    let whole = SymptomPart {
        amount: stalls.of(symptom),
        victims: vec![Subject::Producer(producer)],
        first: now,
        last: now,
        ..SymptomPart::default()
    };
    let delays = insight.diagnoses().delays(producer);
    let accounts = insight.accounts(simulation);
    let is_slow_loop =
        accounts.producer(producer).skipped < simulation.records_unsent(producer).excusable();
    let has_other_cause = delays
        .iter()
        .any(|it| it.unsent > 0 && !is_own_waiting(&it.cause));
    let weights = delays.iter().map(|it| match symptom {
        Symptom::Late => it.late.as_seconds(),
        Symptom::Stuck => 0.0,
        _ if is_slow_loop => (it.unsent + it.excusable) as f64,
        // The review after a stall finds its last records, but only the application's own waits.
        Symptom::Unsent if is_own_waiting(&it.cause) && has_other_cause => 0.0,
        _ => it.unsent as f64,
    });
    let total: f64 = weights.clone().sum();
    for (delay, weight) in delays
        .iter()
        .zip(weights)
        .filter(|(_, weight)| *weight > 0.0)
    {
        // Records go unsent only during a part of their stall.
        let (first, last) = delays
            .iter()
            .filter(|it| symptom == Symptom::Unsent && it.cause.has_root_of(&delay.cause))
            .filter_map(|it| it.growing)
            .reduce(|(first, last), (start, end)| (first.min(start), last.max(end)))
            .unwrap_or((delay.first, delay.last));
        all.push(SymptomPart {
            amount: (whole.amount as f64 * weight / total).round() as u64,
            cause: delay.cause.clone(),
            first,
            last,
            ..whole.clone()
        });
    }
    if total == 0.0 {
        let cause = match symptom {
            Symptom::Stuck | Symptom::Unsent => lasting_cause(producer, simulation, insight),
            _ => insight.diagnoses().last_fault(producer).unwrap_or_default(),
        };
        all.push(SymptomPart { cause, ..whole });
    }
    mark_minor(&mut all, symptom, stalls, accounts);
    if symptom == Symptom::Late {
        mark_short_queues(&mut all, stalls, insight);
    }
    all
}

fn is_own_waiting(cause: &Explanation) -> bool {
    cause.command().is_none() && cause.mechanisms().next_back() == Some(Mechanism::Synchronous)
}

/// The cause of a producer's delay at the end. If that moment shows none, as during the pause of a
/// throttled client, it is the last one that was seen shortly before.
fn lasting_cause(
    producer: ProducerIndex,
    simulation: &Simulation,
    insight: &Insight,
) -> Explanation {
    let is_known = |it: &Explanation| it.command().is_some() || it.mechanisms().next().is_some();
    let current = why::delay_cause(producer, simulation, insight);
    if is_known(&current) {
        return current;
    }

    let delays = insight.diagnoses().delays(producer).iter();
    let recent = delays.filter(|it| is_known(&it.cause) && simulation.now() <= it.last + PAUSE_MAX);
    recent
        .max_by_key(|it| it.last)
        .map_or(current, |it| it.cause.clone())
}

/// On a narrow link or disk, a few records take long enough to be late. That is only a cost, unless
/// a fault has caused it. A backlog that rises is a symptom of its own.
fn mark_short_queues(parts: &mut [SymptomPart], stalls: &Stalls, insight: &Insight) {
    let curves = insight.curves.producers.get(&stalls.producer);
    let is_short = curves.is_some_and(|it| {
        size::is_short_queue(it.backlog.whole().max, stalls.excess(Symptom::Late))
    });
    let has_no_fault = |part: &SymptomPart| {
        matches!(
            part.cause.command(),
            None | Some((_, Command::SetRate { .. }))
        )
    };
    let is_narrow = |part: &SymptomPart| {
        part.cause.has(Mechanism::LinkSaturated)
            || part.cause.has_condition(WarningKind::Throttled)
            || (part.cause.has_condition(WarningKind::DiskBound)
                && part
                    .cause
                    .mechanisms()
                    .any(|it| it == Mechanism::Overload(stalls.producer)))
    };

    if is_short && parts.iter().any(is_narrow) && parts.iter().all(has_no_fault) {
        for part in parts {
            part.size = Size::Minor;
        }
    }
}

/// Judges the sum of a producer's stalls, apart from those that it causes by having no rate limit.
fn mark_minor(
    parts: &mut [SymptomPart],
    symptom: Symptom,
    stalls: &Stalls,
    accounts: Accounts<'_>,
) {
    let producer = stalls.producer;
    let is_unpaced = symptom == Symptom::Late && accounts.simulation.is_unpaced(producer);
    let is_own = |part: &SymptomPart| {
        let root = part.cause.mechanisms().next_back();
        is_unpaced
            && part.cause.command().is_none()
            && matches!(root, None | Some(Mechanism::Overload(_)))
    };
    let amounts = |own| {
        parts
            .iter()
            .filter(move |it| is_own(it) == own)
            .map(|it| it.amount)
    };
    let others = stalls.of(symptom).saturating_sub(amounts(true).sum());
    let largest = amounts(false).max().unwrap_or(0);

    let traffic = accounts.traffic(producer);
    let is_minor = match symptom {
        Symptom::Unsent => !accounts.has_notable_unsent(producer),
        _ => traffic.is_minor(others, stalls.excess(symptom)),
    };
    for part in parts {
        let is_negligible = traffic.is_minor_share(part.amount, largest);
        part.size = Size::minor_if(is_minor || is_negligible || is_own(part));
    }
}

/// The chain that held longest stands for its root.
fn merged_by_root(mut all: Vec<SymptomPart>) -> Vec<SymptomPart> {
    all.stable_sort_by_key(|it| Reverse(it.amount));
    let mut by_root: Vec<SymptomPart> = Vec::new();
    for part in all {
        match by_root.iter_mut().find(|it| {
            let [own, other] =
                [&it.cause, &part.cause].map(|it| it.command().map(|(_, step)| step));
            own == other && it.cause.has_root_of(&part.cause) && it.size == part.size
        }) {
            Some(known) => known.absorb(&part),
            None => by_root.push(part),
        }
    }
    by_root
}

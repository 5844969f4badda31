//! The ranked findings of a run: each symptom with its victims, mechanism and root. Reports, the
//! end card and `why` choose their problems from this list.
//!
//! Invariant: a symptom's cause is what was observed while it occurred, never another warning.

pub(crate) mod partition;
mod parts;
mod symptom;

use std::cmp::Reverse;

use strum::VariantArray;

use super::comparison::Measure;
use super::warning::{Subject, WarningKind};
use super::why::{self, CHAINS_MAX, Chain, Link, Mechanism, Question};
use super::{Insight, names};
use crate::compact::{Sort, SortedSet};
use crate::insight::events::message::count;
use crate::insight::skew::load::SUSTAINED_FACTOR;
use crate::sim::Simulation;
use crate::sim::fact::Fact;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
pub(crate) use parts::Part;
pub(crate) use symptom::{Amounts, Class, Symptom};

/// A stall is a problem above one record per this many acknowledged ones of its producer.
const ACKED_PER_STALLED: u64 = 100;
/// How many delayed records weigh as much as one that failed or was stored wrongly.
const HARM_WEIGHT: u64 = 20;
/// A cause of less than 1/N of a symptom is no problem of its own.
const PARTS: u64 = 10;
/// The longest time between an event in the cluster and the recovery that it explains.
const RECOVERY: SimSpan = SimSpan::from_seconds(2);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Role {
    /// It stands for a problem, which gets its own cause and fix.
    Problem,
    /// Kafka works as designed.
    Intended,
    /// It belongs to another problem, or is negligible.
    Secondary,
}

#[derive(Clone, Debug)]
pub(crate) struct Finding {
    pub(crate) symptom: Symptom,
    pub(crate) amount: u64,
    pub(crate) role: Role,
    /// Never empty.
    pub(crate) parts: Vec<Part>,
    /// The index of the largest part that no earlier problem covers.
    pub(crate) main: usize,
    /// Statements on how the problem spread or ended, without a full stop.
    pub(crate) notes: Vec<String>,
}

pub(crate) struct Triage {
    pub(crate) amounts: Amounts,
    /// The problems, the most harmful first, and then the other findings.
    pub(crate) findings: Vec<Finding>,
    /// The producers whose own load makes their records late, while others suffer from it.
    pub(crate) culprits: Vec<ProducerIndex>,
}

impl Finding {
    pub(crate) fn main(&self) -> &Part {
        &self.parts[self.main]
    }

    /// The index of the first part with this victim.
    pub(crate) fn part_of(&self, victim: Subject) -> Option<usize> {
        self.parts
            .iter()
            .position(|it| it.victims.contains(&victim))
    }

    /// What happened to the records of a stall, such as `40 records late`.
    pub(crate) fn stall_text(&self) -> Option<String> {
        let what = match self.symptom {
            Symptom::Stuck => "stuck: pending for over 5 s at the end",
            Symptom::Late => "late",
            Symptom::Backlogged => "late before send()",
            Symptom::Unsent => "due, but never sent",
            _ => return None,
        };
        Some(format!("{} {what}", count(self.amount, "record")))
    }

    /// Whether this problem accounts for a part of a symptom that comes after it.
    fn covers(&self, symptom: Symptom, part: &Part) -> bool {
        let own = &self.main().cause;
        // A process that has ended by itself did so at an error.
        let is_effect = |it| {
            own.has(it) || (it == Mechanism::Stopped && matches!(self.symptom, Symptom::Records(_)))
        };
        let is_related = own.has_root_of(&part.cause)
            || (part.cause.command().is_none()
                && part.cause.mechanisms().next_back().is_none_or(is_effect));
        match symptom.class() {
            Class::Sign => self.symptom != Symptom::Expectations,
            Class::Loss | Class::Expectation => false,
            // Keys that are misplaced also skew their partitions.
            Class::Keys | Class::Risk if self.symptom.class() == Class::Keys => {
                is_related || symptom.class() == Class::Keys || part.victims == self.main().victims
            }
            Class::Delay | Class::Risk => is_related,
            class => is_related && class == self.symptom.class(),
        }
    }

    /// The harm of its main part, in delayed records.
    fn weight(&self, amounts: &Amounts) -> u64 {
        let Part { amount, cause, .. } = self.main();
        let records = || {
            self.symptom
                .measure()
                .map_or(0, |it| amounts.total(it))
                .max(1)
        };
        match (self.symptom, self.symptom.class()) {
            (_, Class::Loss) => u64::MAX,
            // These do lasting damage whatever their number.
            _ if cause.has(Mechanism::Hanging) => u64::MAX,
            (Symptom::Warning(WarningKind::RepeatedRecords), _) => u64::MAX,
            (_, Class::Risk | Class::Expectation | Class::Sign) => 0,
            // A process that was stopped on purpose is not expected to send.
            (Symptom::Unsent, _) if cause.mechanisms().eq([Mechanism::Stopped]) => 0,
            (Symptom::Records(_), _) => amount * HARM_WEIGHT,
            (Symptom::Warning(_), Class::Integrity | Class::Keys) => records() * HARM_WEIGHT,
            (Symptom::Warning(_), _) => records(),
            _ => *amount,
        }
    }
}

impl Triage {
    /// A replay passes the `culprits` of its original, so that both count the same late records.
    pub(crate) fn of(
        simulation: &Simulation,
        insight: &Insight,
        culprits: Option<&[ProducerIndex]>,
    ) -> Self {
        let mut amounts = Amounts::new(simulation, insight);
        let culprits = culprits.map_or_else(
            || find_culprits(&amounts, simulation, insight),
            <[_]>::to_vec,
        );
        for stalls in amounts
            .stalls
            .iter_mut()
            .filter(|it| culprits.contains(&it.producer))
        {
            stalls.late = 0;
        }
        let harms: SortedSet<Measure> = insight
            .diagnoses()
            .all()
            .iter()
            .map(|it| it.harm.measure())
            .collect();
        let mut symptoms: Vec<_> = harms
            .into_iter()
            .map(Symptom::Records)
            .chain(Symptom::STALLS)
            .chain([Symptom::Expectations])
            .chain(WarningKind::VARIANTS.iter().copied().map(Symptom::Warning))
            .filter(|&it| amounts.of(it) > 0)
            .collect();
        symptoms.stable_sort_by_key(|it| it.class());
        let mut triage = Self {
            amounts,
            findings: Vec::new(),
            culprits,
        };
        for symptom in symptoms {
            let parts = parts::of(symptom, &triage.amounts, simulation, insight);
            if triage.is_notable(symptom, &parts, simulation) {
                triage.add(symptom, parts, simulation.now());
            }
        }
        triage.rank();
        for index in 0..triage.problems().count() {
            let finding = &triage.findings[index];
            triage.findings[index].notes = triage
                .spread(finding)
                .filter(|_| simulation.config().brokers.len() > 1)
                .into_iter()
                .chain(recovery(finding, simulation, insight))
                .collect();
        }
        triage
    }

    pub(crate) fn problems(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|it| it.role == Role::Problem)
    }

    /// A few stalled records are normal, unless a command delayed them.
    fn is_notable(&self, symptom: Symptom, parts: &[Part], simulation: &Simulation) -> bool {
        let acked = |producer| simulation.producer_totals(producer).records_acked;
        // A bulk load without a rate limit queues behind itself.
        let is_bulk = |part: &Part| {
            part.producers().all(|it| simulation.is_unpaced(it))
                && part.cause.command().is_none()
                && part
                    .cause
                    .mechanisms()
                    .next_back()
                    .is_none_or(|it| matches!(it, Mechanism::Overload(_)))
        };
        if symptom == Symptom::Late && parts.iter().all(is_bulk) {
            return false;
        }
        !Symptom::STALLS.contains(&symptom)
            || self
                .amounts
                .stalls
                .iter()
                .any(|it| it.of(symptom) > acked(it.producer) / ACKED_PER_STALLED)
            || (symptom == Symptom::Late && parts.iter().any(|it| it.cause.command().is_some()))
    }

    fn add(&mut self, symptom: Symptom, parts: Vec<Part>, now: SimTime) {
        let amount = self.amounts.of(symptom);
        let is_explained = |part: &Part| {
            self.findings.iter().any(|it| match it.role {
                // Beside a real problem, a risk that has passed is negligible.
                Role::Problem => {
                    it.covers(symptom, part) || (symptom.class() == Class::Risk && part.last < now)
                }
                Role::Intended => symptom.class() == Class::Sign,
                Role::Secondary => false,
            })
        };
        // A skew that has evened out was the partitioner's chance.
        let is_passing = |part: &Part| {
            symptom == Symptom::Warning(WarningKind::SkewedPartitions)
                && part.last < now
                && 1.0 + part.amount as f64 / 100.0 < SUSTAINED_FACTOR
        };
        let largest = parts
            .iter()
            .filter(|it| !it.is_intended)
            .map(|it| it.amount)
            .max();
        let role = |part: &Part| {
            if part.is_intended {
                Role::Intended
            } else if Some(part.amount * PARTS) < largest || is_explained(part) || is_passing(part)
            {
                Role::Secondary
            } else {
                Role::Problem
            }
        };
        let order = |part: &Part| {
            (
                role(part) != Role::Problem,
                part.is_intended,
                Reverse(part.amount),
            )
        };
        if let Some(main) = (0..parts.len()).min_by_key(|&it| order(&parts[it])) {
            self.findings.push(Finding {
                symptom,
                amount,
                role: role(&parts[main]),
                parts,
                main,
                notes: Vec::new(),
            });
        }
    }

    /// A problem weighs as much as the worst symptom that it accounts for.
    fn rank(&mut self) {
        let all = self.findings.clone();
        self.findings.stable_sort_by_cached_key(|finding| {
            let covered = all
                .iter()
                .filter(|it| it.role == Role::Secondary && finding.covers(it.symptom, it.main()));
            let weights = covered.chain([finding]).map(|it| it.weight(&self.amounts));
            let weight = (finding.role == Role::Problem)
                .then(|| [weights.max().unwrap_or(0), finding.weight(&self.amounts)]);
            (finding.role, Reverse(weight))
        });
    }

    /// How an outage of some partitions came to block the others.
    fn spread(&self, finding: &Finding) -> Option<String> {
        let has = |kind| {
            self.findings.iter().any(|it| {
                it.symptom == Symptom::Warning(kind)
                    && it.main().cause.has_root_of(&finding.main().cause)
            })
        };
        let is_full = finding.main().cause.has_condition(WarningKind::BufferBound)
            || has(WarningKind::BufferBound)
            || has(WarningKind::QueueFull);
        (finding.symptom.class() == Class::Delivery
            && is_full
            && has(WarningKind::PartitionsOffline)
            && has(WarningKind::DeadLeaderPinsPool))
        .then(|| {
            "records without a leader filled the buffer, which all partitions share".to_owned()
        })
    }
}

fn find_culprits(
    amounts: &Amounts,
    simulation: &Simulation,
    insight: &Insight,
) -> Vec<ProducerIndex> {
    let late = || {
        amounts
            .stalls
            .iter()
            .filter(|it| it.late > 0)
            .map(|it| it.producer)
    };
    let service = |it| names::service_of(simulation, it);
    let mut heavy = SortedSet::new();
    for victim in late() {
        for mechanism in insight
            .diagnoses()
            .delays(victim)
            .iter()
            .flat_map(|it| it.cause.mechanisms())
        {
            if let Mechanism::Overload(other) = mechanism
                && service(other) != service(victim)
            {
                heavy.insert(service(other));
            }
        }
    }
    let is_culprit = |it: ProducerIndex| simulation.is_unpaced(it) || heavy.contains(&service(it));
    if late().all(is_culprit) {
        return Vec::new();
    }
    simulation
        .exact_producers()
        .filter(|&it| is_culprit(it))
        .collect()
}

/// The event in the cluster that ended a delay.
fn recovery(finding: &Finding, simulation: &Simulation, insight: &Insight) -> Option<String> {
    let part = finding.main();
    let last_late = part
        .producers()
        .filter_map(|it| insight.latency().by_record.producer(it)?.last_late)
        .max()?;
    if finding.symptom != Symptom::Late || simulation.now() < last_late + RECOVERY {
        return None;
    }
    let config = simulation.config();
    let mut events = insight
        .log()
        .entries()
        .map(|it| &it.first)
        .filter(|it| it.at <= last_late && last_late.since(it.at) <= RECOVERY);
    let event = events.find_map(|it| match &it.fact {
        Fact::IsrChanged { partition, isr } if part.cause.has(Mechanism::SlowFollower) => {
            let replicas = simulation.partition_state(*partition).replicas;
            let gone = replicas.into_iter().find(|it| !isr.contains(it))?;
            Some(format!(
                "broker {} had left the ISR",
                names::broker(config, gone)
            ))
        }
        Fact::LeaderChanged {
            leader: Some(_), ..
        } if part.cause.has(Mechanism::Failover) => Some("new leaders had been elected".to_owned()),
        _ => None,
    })?;
    Some(format!(
        "writes recovered at {:.1} s, when {event}",
        last_late.as_seconds()
    ))
}

/// The answer of the dashboard's `why`: the present state and the harm so far, and then the
/// stalls whose roots these do not show.
pub(crate) fn explain(
    question: Question,
    simulation: &Simulation,
    insight: &Insight,
) -> Vec<Chain> {
    let mut chains = why::with_diagnoses(question, simulation, insight);
    for finding in Triage::of(simulation, insight, None).problems() {
        let part = finding.main();
        let is_selected = question
            .producer()
            .is_none_or(|selected| part.producers().any(|it| it == selected));
        let is_new = match part.cause.command() {
            Some(_) => chains
                .iter()
                .all(|it| it.last() != part.cause.links().last()),
            None => chains.is_empty(),
        };
        if let Some(text) = finding
            .stall_text()
            .filter(|_| is_selected && is_new && chains.len() < CHAINS_MAX)
        {
            chains.push(
                [
                    &[Link {
                        at: Some(part.first),
                        text,
                    }],
                    part.cause.links(),
                ]
                .concat(),
            );
        }
    }
    chains
}

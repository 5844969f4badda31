//! The ranked findings of a run: each symptom with its victims, mechanism and root. Reports, the
//! end card and `why` choose their problems from this list.
//!
//! Invariant: a symptom's cause is what was observed while it occurred, never another warning.

mod expectations;
pub(crate) mod partition;
mod parts;
mod rank;
mod size;
mod symptom;

use std::cmp::Reverse;

use strum::VariantArray;

use super::comparison::Measure;
use super::hazard::Hazard;
use super::warning::{Subject, WarningKind};
use super::why::{self, CHAINS_MAX, Chain, Link, Mechanism, Question};
use super::{Insight, names};
use crate::compact::{Sort, SortedSet};
use crate::insight::events::message::count;
use crate::sim::Simulation;
use crate::sim::fact::Fact;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use expectations::Breaches;
pub(crate) use parts::SymptomPart;
use rank::Severity;
pub(crate) use symptom::{Amounts, Class, Symptom};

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
    pub(crate) parts: Vec<SymptomPart>,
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
    pub(crate) fn main(&self) -> &SymptomPart {
        &self.parts[self.main]
    }

    /// The index of the first part with this victim.
    pub(crate) fn part_of(&self, victim: Subject) -> Option<usize> {
        self.parts
            .iter()
            .position(|it| it.victims.contains(&victim))
    }

    /// What happened to the records of a stall, such as `40 records late`.
    pub(crate) fn stall_text(&self, records: u64) -> Option<String> {
        let what = match self.symptom {
            Symptom::Stuck => "stuck: pending for over 5 s at the end",
            Symptom::Late => "late",
            Symptom::Backlogged => "late before send()",
            Symptom::Unsent => "due, but never sent",
            _ => return None,
        };
        Some(format!("{} {what}", count(records, "record")))
    }

    /// That of its main part. A warning's amount is a time, so its measure gives the records.
    fn severity(&self, amounts: &Amounts) -> Severity {
        let records = match (self.symptom, self.symptom.measure()) {
            (Symptom::Warning(_), Some(measure)) => amounts.total(measure),
            _ => self.main().amount,
        };
        Severity::of(self.symptom, self.main(), records)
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
            .chain(Hazard::VARIANTS.iter().copied().map(Symptom::Ending))
            .filter(|&it| amounts.of(it) > 0)
            .collect();
        // The trend of a lag describes it better than the warning.
        symptoms
            .stable_sort_by_key(|&it| (it.class(), it == Symptom::Warning(WarningKind::LagGrows)));
        let mut triage = Self {
            amounts,
            findings: Vec::new(),
            culprits,
        };
        let mut breaches = Breaches::of(simulation, insight);
        for symptom in symptoms {
            // A warning about the group explains its lag better.
            breaches.lag.take_if(|lag| {
                let mut known = triage.findings.iter().flat_map(|it| &it.parts);
                known.any(|it| it.fails_expectation() && it.victims == lag.victims)
            });
            let parts = parts::of(symptom, &triage.amounts, &breaches, simulation, insight);
            // Every warning has a finding, which gives its advice.
            if matches!(symptom, Symptom::Warning(_)) || parts.iter().any(|it| !it.is_minor()) {
                triage.add(symptom, parts, simulation.now());
            }
        }
        triage.rank();
        triage.merge();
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

    fn add(&mut self, symptom: Symptom, parts: Vec<SymptomPart>, now: SimTime) {
        let amount = self.amounts.of(symptom);
        let is_covered = |part: &SymptomPart| self.problems().any(|it| it.covers(symptom, part));
        let is_incidental = |part: &SymptomPart| {
            self.findings
                .iter()
                .any(|it| match (symptom.class(), it.role) {
                    // Beside a real problem, a risk that has passed is negligible.
                    (Class::Risk, Role::Problem) => part.last < now,
                    (Class::Sign, Role::Intended) => true,
                    (Class::Expectation, _) => it.parts.iter().any(SymptomPart::fails_expectation),
                    _ => false,
                })
        };
        let notable = parts.iter().filter(|it| !it.is_intended && !it.is_minor());
        let largest = notable.map(|it| it.amount).max();
        let role = |part: &SymptomPart| {
            let is_negligible =
                part.is_minor() || Some(part.amount * PARTS) < largest || is_incidental(part);
            if part.is_intended {
                Role::Intended
            } else if is_covered(part) || (is_negligible && !part.fails_expectation()) {
                Role::Secondary
            } else {
                Role::Problem
            }
        };
        let order = |part: &SymptomPart| {
            (
                role(part) != Role::Problem,
                part.is_minor(),
                part.is_intended,
                Reverse(Severity::of(symptom, part, part.amount)),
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

    /// A problem is as severe as the worst symptom that it accounts for.
    fn rank(&mut self) {
        let all = self.findings.clone();
        self.findings.stable_sort_by_cached_key(|finding| {
            let own = finding.severity(&self.amounts);
            let secondary = all
                .iter()
                .filter(|it| it.role == Role::Secondary && !it.main().is_minor());
            let covered = secondary.filter(|it| finding.covers(it.symptom, it.main()));
            let worst = covered
                .map(|it| it.severity(&self.amounts))
                .fold(own, Ord::max);
            let severity = (finding.role == Role::Problem).then_some([worst, own]);
            (finding.role, Reverse(severity))
        });
    }

    /// Of the ranked problems that one command has caused, keeps the worst.
    fn merge(&mut self) {
        for index in 1..self.problems().count() {
            let lesser = &self.findings[index];
            let cause = &lesser.main().cause;
            let mut worse = self.findings[..index]
                .iter()
                .filter(|it| it.role == Role::Problem);
            if cause.command().is_some()
                && worse.any(|it| it.main().cause.has_root_of(cause) && it.subsumes(lesser))
            {
                self.findings[index].role = Role::Secondary;
            }
        }
        self.findings.stable_sort_by_key(|it| it.role);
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
            .stall_text(finding.amount)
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

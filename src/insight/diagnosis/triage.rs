//! The findings of a run, one for each symptom, and its problems, one for each root cause. Reports,
//! the end card and `why` all use this list of problems.
//!
//! Invariant: a symptom's cause is what was observed while it occurred, never another warning.

mod expectations;
pub(crate) mod partition;
mod parts;
mod problem;
mod rank;
mod size;
mod symptom;

use std::cmp::Reverse;

use strum::VariantArray;

use crate::compact::{Sort, SortedSet};
use crate::insight::Insight;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::diagnosis::why::{self, CHAINS_MAX, Chain, Link, Mechanism, Question};
use crate::insight::measurement::hazard::Hazard;
use crate::insight::observation::names;
use crate::sim::Simulation;
use crate::sim::ids::ProducerIndex;
use expectations::Breaches;
pub(crate) use parts::SymptomPart;
pub(crate) use problem::{Problem, ProblemHarm};
use rank::Severity;
pub(crate) use symptom::{Amounts, Class, Symptom};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Role {
    /// It describes a problem.
    Problem,
    /// Kafka works as designed.
    Intended,
    /// It is a further harm of a problem, or is negligible.
    Secondary,
}

/// One symptom of a run.
#[derive(Clone, Debug)]
pub(crate) struct Finding {
    pub(crate) symptom: Symptom,
    pub(crate) amount: u64,
    pub(crate) role: Role,
    /// Never empty.
    pub(crate) parts: Vec<SymptomPart>,
    /// The index of the part that describes its first problem, or else of the worst part.
    pub(crate) main: usize,
}

pub(crate) struct Triage {
    pub(crate) amounts: Amounts,
    /// The most harmful first.
    pub(crate) problems: Vec<Problem>,
    /// Those that describe the problems, in that order, and then the others.
    pub(crate) findings: Vec<Finding>,
    /// The producers whose own load makes their records late, while others suffer from it.
    pub(crate) culprits: Vec<ProducerIndex>,
}

impl Finding {
    fn new(symptom: Symptom, amount: u64, parts: Vec<SymptomPart>) -> Option<Self> {
        let mut finding = Self {
            symptom,
            amount,
            role: Role::Secondary,
            parts,
            main: 0,
        };
        finding.main = *finding.worst_first().first()?;
        if finding.main().is_intended {
            finding.role = Role::Intended;
        }
        Some(finding)
    }

    pub(crate) fn main(&self) -> &SymptomPart {
        &self.parts[self.main]
    }

    /// The index of the first part with this victim.
    pub(crate) fn part_of(&self, victim: Subject) -> Option<usize> {
        self.parts
            .iter()
            .position(|it| it.victims.contains(&victim))
    }

    /// The indexes of its parts. Minor parts follow intended ones.
    fn worst_first(&self) -> Vec<usize> {
        let mut indexes: Vec<_> = (0..self.parts.len()).collect();
        indexes.stable_sort_by_key(|&index| {
            let part = &self.parts[index];
            let severity = Severity::of(self.symptom, part, part.amount);
            (
                part.is_minor(),
                part.is_intended,
                Reverse((severity, part.amount)),
            )
        });
        indexes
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
            problems: Vec::new(),
            findings: Vec::new(),
            culprits,
        };
        let mut breaches = Breaches::of(simulation, insight);
        for symptom in symptoms {
            // A warning about the group explains its lag better, and harm outranks ordinary waits.
            breaches.lag.take_if(|lag| {
                let mut known = triage.findings.iter().flat_map(|it| &it.parts);
                known.any(|it| it.fails_expectation() && it.victims == lag.victims)
            });
            breaches.own_waits.take_if(|_| {
                let mut known = triage.findings.iter().flat_map(|it| &it.parts);
                known.any(SymptomPart::fails_expectation)
            });
            let parts = parts::of(symptom, &triage.amounts, &breaches, simulation, insight);
            // Every warning has a finding, which gives its advice.
            let is_kept = matches!(symptom, Symptom::Warning(_))
                || symptom
                    .always_joins()
                    .is_some_and(|it| triage.amounts.of(it) > 0)
                || parts.iter().any(|it| !it.is_minor());
            if is_kept {
                let amount = triage.amounts.of(symptom);
                triage.findings.extend(Finding::new(symptom, amount, parts));
            }
        }

        triage.problems = problem::group(&triage.findings, simulation.now());
        rank::sort(&mut triage.problems, &triage.amounts);
        triage.assign_roles();
        triage
    }

    /// The harm that describes each problem.
    pub(crate) fn leads(&self) -> impl Iterator<Item = &ProblemHarm> {
        self.problems.iter().map(Problem::lead)
    }

    /// The finding that one of its harms is a share of.
    pub(crate) fn finding_of(&self, harm: &ProblemHarm) -> &Finding {
        let finding = self.findings.iter().find(|it| it.symptom == harm.symptom);
        finding.expect("every harm comes from a finding")
    }

    fn assign_roles(&mut self) {
        let leads: Vec<_> = self.leads().map(|it| (it.symptom, it.index)).collect();
        let rank = |finding: &Finding| leads.iter().position(|(it, _)| *it == finding.symptom);

        for finding in &mut self.findings {
            if let Some(rank) = rank(finding) {
                finding.role = Role::Problem;
                (_, finding.main) = leads[rank];
            }
        }
        self.findings.stable_sort_by_key(|it| (it.role, rank(it)));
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

/// The answer of the dashboard's `why`: the present state and the harm so far, and then the
/// stalls whose roots these do not show.
pub(crate) fn explain(
    question: Question,
    simulation: &Simulation,
    insight: &Insight,
) -> Vec<Chain> {
    let mut chains = why::with_diagnoses(question, simulation, insight);
    for harm in Triage::of(simulation, insight, None).leads() {
        let part = harm.main();
        let is_selected = question
            .producer()
            .is_none_or(|selected| part.producers().any(|it| it == selected));
        let is_new = match part.cause.command() {
            Some(_) => chains
                .iter()
                .all(|it| it.last() != part.cause.links().last()),
            None => chains.is_empty(),
        };
        if let Some(text) = harm
            .symptom
            .stall_text(harm.amount)
            .filter(|_| is_selected && is_new && chains.len() < CHAINS_MAX)
        {
            chains.push([&[Link::new(Some(part.first), text)], part.cause.links()].concat());
        }
    }
    if chains.is_empty() && question == Question::Partitions {
        chains.extend(why::marked_partition(simulation, insight));
    }
    chains
}

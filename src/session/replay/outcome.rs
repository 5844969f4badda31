//! What is kept of a run or replay to compare it with another.

use std::cell::LazyCell;

use super::Variation;
use crate::compact::SortedMap;
use crate::insight::Judgement;
use crate::insight::triage::{Amounts, Class, Finding, Symptom, Triage};
use crate::insight::warning::{Subject, Warning, WarningKind};
use crate::insight::why::Diagnosis;
use crate::session::fix::Fix;
use crate::session::{Session, faults};
use crate::sim::ids::ProducerIndex;

pub(super) struct ReplayOutcome {
    pub(super) amounts: Amounts,
    pub(super) diagnoses: Vec<Diagnosis>,
    pub(super) findings: Vec<Finding>,
    pub(super) judgements: Vec<Judgement>,
    /// The warnings that hold at the end.
    pub(super) active: Vec<WarningKind>,
    /// The acknowledged records of each simulated producer.
    acked: SortedMap<ProducerIndex, u64>,
    /// The problems of a replay for which a setting is known.
    pub(super) leftovers: Vec<Leftover>,
}

pub(super) struct Leftover {
    pub(super) victims: Vec<Subject>,
    pub(super) fix: Fix,
}

impl ReplayOutcome {
    pub(super) fn of(session: &Session, triage: &Triage) -> Self {
        let insight = session.insight();
        let simulation = session.simulation();
        let acked = |it| (it, simulation.producer_totals(it).records_acked);
        Self {
            amounts: triage.amounts.clone(),
            findings: triage.findings.clone(),
            diagnoses: insight.diagnoses().all().into_iter().cloned().collect(),
            judgements: insight.judgements().to_vec(),
            active: insight
                .warnings()
                .active()
                .filter_map(Warning::kind)
                .collect(),
            acked: simulation.exact_producers().map(acked).collect(),
            leftovers: Vec::new(),
        }
    }

    pub(super) fn of_replay(
        session: &Session,
        culprits: &[ProducerIndex],
        variation: &Variation,
    ) -> Self {
        let triage = Triage::of(&session.simulation, &session.insight, Some(culprits));
        let mut outcome = Self::of(session, &triage);

        let all = LazyCell::new(|| session.suspect_faults());
        // Another seed tests no fix.
        for finding in triage.problems().filter(|_| variation.seed == 0) {
            let causes = faults::behind(&all, finding);
            let is_setting = |it: &Fix| !it.changes.is_empty() && !it.is_last_resort();
            let fix = session
                .proposals(finding, &causes)
                .into_iter()
                .find(is_setting);
            outcome.leftovers.extend(fix.map(|fix| {
                Leftover {
                    victims: faults::addressed(finding)
                        .flat_map(|it| it.victims.clone())
                        .collect(),
                    fix,
                }
            }));
        }
        outcome
    }

    /// Whether a reassignment is stalled at the end only in this replay.
    pub(super) fn stalls_a_move(&self, original: &Self) -> bool {
        let [now, before] =
            [self, original].map(|it| it.active.contains(&WarningKind::ReassignmentStalled));
        now && !before
    }

    /// Whether more records are lost or skipped than in the original run.
    pub(super) fn loses_more(&self, original: &Self) -> bool {
        self.findings
            .iter()
            .any(|it| it.symptom.class() == Class::Loss && original.amount(it.symptom) < it.amount)
    }

    pub(super) fn acked(&self, producers: &[ProducerIndex]) -> u64 {
        let own = self.acked.iter().filter(|(it, _)| producers.contains(it));
        own.map(|(_, records)| records).sum()
    }

    pub(super) fn amount(&self, symptom: Symptom) -> u64 {
        self.amounts.of(symptom)
    }
}

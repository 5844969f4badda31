//! What is kept of a run or replay to compare it with another.

use std::cell::LazyCell;

use super::Variation;
use crate::insight::Judgement;
use crate::insight::triage::{Amounts, Class, Finding, Symptom, Triage};
use crate::insight::warning::{Subject, Warning, WarningKind};
use crate::insight::why::Diagnosis;
use crate::session::fix::Fix;
use crate::session::{Session, faults};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};

/// A backlog is judged over the last 1/N of a run.
const LAST_PARTS: u64 = 10;
/// It grows if it gains a record for this many acknowledged ones.
const ACKED_PER_GAINED: u64 = 50;

pub(super) struct ReplayOutcome {
    pub(super) amounts: Amounts,
    pub(super) diagnoses: Vec<Diagnosis>,
    pub(super) findings: Vec<Finding>,
    pub(super) judgements: Vec<Judgement>,
    /// The warnings that hold at the end.
    pub(super) active: Vec<WarningKind>,
    /// The producers that end a replay with late records and a growing backlog.
    pub(super) falling_behind: Vec<ProducerIndex>,
    /// Those whose backlog shrinks.
    pub(super) catching_up: Vec<ProducerIndex>,
    progress: Backlogs,
    /// The problems of a replay for which a setting is known.
    pub(super) leftovers: Vec<Leftover>,
}

pub(super) struct Leftover {
    pub(super) victims: Vec<Subject>,
    pub(super) fix: Fix,
}

/// Each simulated producer's progress at one time.
pub(super) struct Backlogs(Vec<Backlog>);

struct Backlog {
    producer: ProducerIndex,
    acked: u64,
    /// Unsent and pending records.
    waiting: u64,
}

impl Backlogs {
    /// The time from which the growth of a backlog counts, in a run that ends at `end`.
    pub(super) const fn start(end: SimTime) -> SimTime {
        SimTime::from_nanos(end.as_nanos() - end.as_nanos() / LAST_PARTS)
    }

    pub(super) fn of(session: &Session) -> Self {
        let simulation = session.simulation();
        let all = simulation.exact_producers().map(|producer| {
            let totals = simulation.producer_totals(producer);
            let account = session
                .insight
                .ledger()
                .account_of(producer, totals.records_sent);
            Backlog {
                producer,
                acked: totals.records_acked,
                waiting: account.under_way + simulation.records_unsent(producer).total(),
            }
        });
        Self(all.collect())
    }
}

impl ReplayOutcome {
    pub(super) fn of(session: &Session, triage: &Triage) -> Self {
        let insight = session.insight();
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
            falling_behind: Vec::new(),
            catching_up: Vec::new(),
            progress: Backlogs::of(session),
            leftovers: Vec::new(),
        }
    }

    pub(super) fn of_replay(
        session: &Session,
        earlier: &Backlogs,
        culprits: &[ProducerIndex],
        variation: &Variation,
    ) -> Self {
        let triage = Triage::of(&session.simulation, &session.insight, Some(culprits));
        let mut outcome = Self::of(session, &triage);
        for (before, after) in earlier.0.iter().zip(&outcome.progress.0) {
            let latency = session.insight.latency().by_record.producer(after.producer);
            let is_late = latency
                .and_then(|it| it.last_late)
                .is_some_and(|at| session.now().since(at) <= SimSpan::from_seconds(1));
            let margin = after.acked.saturating_sub(before.acked) / ACKED_PER_GAINED;
            if after.waiting + margin < before.waiting {
                outcome.catching_up.push(after.producer);
            }
            if is_late
                && before.waiting + margin < after.waiting
                && !session.simulation.is_unpaced(after.producer)
            {
                outcome.falling_behind.push(after.producer);
            }
        }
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
        let own = self
            .progress
            .0
            .iter()
            .filter(|it| producers.contains(&it.producer));
        own.map(|it| it.acked).sum()
    }

    pub(super) fn amount(&self, symptom: Symptom) -> u64 {
        self.amounts.of(symptom)
    }
}

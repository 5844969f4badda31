//! What is kept of a run or replay to compare it with another.

use std::cell::LazyCell;

use super::toll::Toll;
use crate::experiment::fix::Fix;
use crate::insight::comparison::{Measure, Summary};
use crate::insight::diagnosis::triage::{
    Amounts, Class, Finding, ProblemHarm, Symptom, SymptomPart, Triage,
};
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::diagnosis::why::Diagnosis;
use crate::insight::measurement::trend::recorder::Buffered;
use crate::insight::run_summary::RunSummary;
use crate::insight::verdict::expect::judge::{Judgement, Outcome};
use crate::rehearsal::Rehearsal;
use crate::session::{Session, faults};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;

/// The most proposals that are kept for a problem of a replay.
const LEFTOVER_FIXES_MAX: usize = 3;

pub(super) struct ReplayOutcome {
    pub(super) amounts: Amounts,
    pub(super) diagnoses: Vec<Diagnosis>,
    pub(super) findings: Vec<Finding>,
    pub(super) judgements: Vec<Judgement>,
    /// Whether a check of this run has these outcomes too.
    pub(super) is_decided: bool,
    /// The warnings that hold at the end.
    pub(super) active: Vec<WarningKind>,
    /// The measures by which a fix is judged. Another seed lacks those of a summary.
    pub(super) measures: Summary,
    /// The problems of a replay for which a setting is known.
    pub(super) leftovers: Vec<Leftover>,
    /// By producer: the peak use of its buffer.
    pub(super) peaks: Vec<Buffered>,
    /// The brokers that a rolling restart has not reached by the end.
    pub(super) unrolled: usize,
    pub(super) toll: Toll,
    /// The goals of a rehearsal that have not held for long enough at the end.
    pub(super) unmet_goals: Vec<String>,
    /// The rest of the run, if it has stopped at its recovery. Only its harm is then complete.
    pub(super) unplayed: SimSpan,
    pub(super) is_coarse: bool,
    /// The lost, duplicated and reordered records of a coarse replay, which no figure shows.
    pub(super) races: [u64; 3],
}

pub(super) struct Leftover {
    pub(super) symptom: Symptom,
    pub(super) harm: SymptomPart,
    /// Its first proposals.
    pub(super) fixes: Vec<Fix>,
}

impl ReplayOutcome {
    pub(super) fn of(session: &Session, triage: &Triage, measures: Summary) -> Self {
        let insight = session.insight();
        let peak = |producer| insight.curves.producers.get(&producer).map(|it| it.peak);
        let producers = session.simulation().config().producer_indices();
        let rehearsal = session.rehearsal().into_iter();
        let unmet_goals = rehearsal.flat_map(Rehearsal::unmet_goals);
        Self {
            peaks: producers.map(|it| peak(it).unwrap_or_default()).collect(),
            unrolled: session.simulation().brokers_to_roll(),
            toll: Toll::of(session),
            unmet_goals: unmet_goals.map(str::to_owned).collect(),
            amounts: triage.amounts.clone(),
            findings: triage.findings.clone(),
            diagnoses: insight.diagnoses().all().into_iter().cloned().collect(),
            judgements: insight.judgements().to_vec(),
            is_decided: session.is_decided_as_written(),
            active: insight.warnings().active().map(|it| it.kind).collect(),
            measures,
            leftovers: Vec::new(),
            unplayed: SimSpan::ZERO,
            is_coarse: false,
            races: [0; 3],
        }
    }

    pub(super) fn of_replay(
        session: &Session,
        culprits: &[ProducerIndex],
        is_other_seed: bool,
    ) -> Self {
        let simulation = session.simulation();
        let insight = session.insight();
        let triage = Triage::of(simulation, insight, Some(culprits));
        // Another seed tests no fix.
        if is_other_seed {
            return Self::of(session, &triage, triage.amounts.summary.clone());
        }
        let summary = RunSummary::with(triage, simulation, insight);
        let mut outcome = Self::of(session, &summary.triage, summary.measures.clone());

        let all = LazyCell::new(|| session.suspect_faults());
        let is_setting = |it: &Fix| !it.changes.is_empty() && !it.is_last_resort();
        for lead in summary.triage.leads() {
            let proposals = session.proposals(lead, &faults::behind(&all, lead));
            let fixes = proposals.into_iter().filter(is_setting);
            let fixes: Vec<_> = fixes.take(LEFTOVER_FIXES_MAX).collect();
            if !fixes.is_empty() {
                outcome.leftovers.push(Leftover {
                    symptom: lead.symptom,
                    harm: lead.whole(),
                    fixes,
                });
            }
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

    /// The offered records of these ascending producers that were not delivered. An abort counts
    /// unless the application intends it.
    pub(super) fn undelivered(&self, producers: &[ProducerIndex]) -> f64 {
        use Measure as M;
        let is_own = |part: &&SymptomPart| {
            part.producers()
                .any(|it| producers.binary_search(&it).is_ok())
        };
        let aborted = self
            .parts(Symptom::Records(M::Aborted))
            .filter(|it| !it.is_intended)
            .filter(is_own);

        let others = [
            M::Failed,
            M::Dropped,
            M::Abandoned,
            M::NeverSent,
            M::Unsettled,
        ];
        let others = others.iter().map(|&it| self.measures.sum_of(it, producers));
        others.chain(aborted.map(|it| it.amount as f64)).sum()
    }

    /// The records that these victims have had acknowledged, or have consumed.
    pub(super) fn completed(&self, victims: &[Subject]) -> f64 {
        let of = |victim: &Subject| match *victim {
            Subject::Producer(it) => Some(self.measures.sum_of(Measure::Acked, &[it])),
            Subject::Group(it) => self.measures.of_group(Measure::Consumed, it),
            _ => None,
        };
        victims.iter().filter_map(of).sum()
    }

    /// The expectations that have failed or are inconclusive.
    pub(super) fn unmet(&self) -> usize {
        let all = self.judgements.iter();
        all.filter(|it| it.outcome != Outcome::Held).count()
    }

    pub(super) fn parts(&self, symptom: Symptom) -> impl Iterator<Item = &SymptomPart> {
        let findings = self.findings.iter();
        findings
            .filter(move |it| it.symptom == symptom)
            .flat_map(|it| &it.parts)
    }

    /// The amount of a harm's symptom that its victims have here, from any cause.
    pub(super) fn amount_of_victims(&self, harm: &ProblemHarm) -> u64 {
        let total = self.amount(harm.symptom);
        if harm.symptom == Symptom::Expectations {
            return total;
        }

        let own = self.parts(harm.symptom).filter(|it| harm.shares_victim(it));
        total.min(own.map(|it| it.amount).sum())
    }

    /// What this replay leaves of a harm in the original run.
    pub(super) fn remainder(&self, harm: &ProblemHarm, original: &Self) -> u64 {
        // The amounts of other problems vary by chance, which could outweigh a small one.
        let is_shared = harm.amount < original.amount(harm.symptom);
        let [before, after] = [original, self].map(|it| {
            if is_shared {
                it.amount_of_victims(harm)
            } else {
                it.amount(harm.symptom)
            }
        });
        (harm.amount + after).saturating_sub(before)
    }

    pub(super) fn amount(&self, symptom: Symptom) -> u64 {
        // A warning that holds at a recovery goes on holding.
        let lasting = self
            .active
            .iter()
            .filter(|&&it| symptom == Symptom::Warning(it));
        self.amounts.of(symptom) + lasting.count() as u64 * self.unplayed.as_seconds() as u64
    }

    pub(super) fn is_whole(&self) -> bool {
        self.unplayed == SimSpan::ZERO
    }
}

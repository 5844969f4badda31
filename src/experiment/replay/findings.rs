//! Tests the findings of a finished run: replays confirm or correct the cause of each problem, and
//! try its fixes.

use super::actions::Response;
use super::causes::Causes;
use super::chains::{Explained, Revised};
use super::examine::Examined;
use super::outlook::Outlook;
use super::problem::TestedProblem;
use super::{Budget, Replayer};
use crate::compact::{Sort, SortedMap};
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::{Finding, Role, Symptom, SymptomPart};
use crate::insight::run_summary::RunSummary;
use crate::session::Session;
use crate::session::faults::Fault;
use crate::sim::time::SimTime;

/// The most problems whose fixes are tried.
pub(crate) const PROBLEMS_MAX: usize = 3;

#[derive(Clone, Debug, Default)]
pub(crate) struct Findings {
    pub(crate) faults: Vec<Fault>,
    /// The most harmful first.
    pub(crate) problems: Vec<TestedProblem>,
    /// In the order of the triage's findings.
    pub(crate) symptoms: Vec<TestedFinding>,
    /// In the order in which their harm began.
    pub(crate) diagnoses: Vec<Revised>,
    /// The explanation of each warning, in the order of the warnings.
    pub(crate) warnings: Vec<Explained>,
    /// When a buffer or queue was first full, in seconds.
    pub(crate) buffer_full: Option<f64>,
    /// The number of replays, and their events.
    pub(crate) replays: usize,
    pub(crate) events: u64,
    /// Whether they were those of a coarse copy.
    pub(crate) is_coarse: bool,
    pub(crate) outlook: Outlook,
    pub(crate) response: Response,
}

/// One symptom, whatever problems it belongs to.
#[derive(Clone, Debug)]
pub(crate) struct TestedFinding {
    pub(crate) finding: Finding,
    pub(crate) causes: Causes,
    /// The cause of its main part.
    pub(crate) explained: Explained,
}

impl Findings {
    /// An interruption ends the replays like a spent budget.
    pub(crate) fn of(run: &Session, budget: Budget) -> Self {
        Self::test(run, &run.run_summary(), budget)
    }

    /// Whether there is a problem to test, a remaining fault, or an action that may have averted a
    /// problem.
    pub(crate) fn needs_replays(run: &Session, summary: &RunSummary) -> bool {
        let triage = &summary.triage;
        !triage.problems.is_empty()
            || Outlook::of(run, triage, &[]).needs_continuation()
            || Response::may_have_averted(run)
    }

    /// [`Findings::of`], for a run whose summary is known.
    pub(crate) fn test(run: &Session, summary: &RunSummary, budget: Budget) -> Self {
        Self::by(Replayer::new(run, summary, budget), summary)
    }

    /// The problems and what each action saved, for a picture of the run.
    pub(crate) fn without_fixes(run: &Session, summary: &RunSummary) -> Self {
        let mut replayer = Replayer::new(run, summary, Budget::Automatic);
        replayer.fixed_problems = 0;
        Self::by(replayer, summary)
    }

    /// The problems with the causes at which their chains end.
    pub(crate) fn untested(run: &Session, summary: &RunSummary) -> Self {
        let mut replayer = Replayer::new(run, summary, Budget::NONE);
        replayer.fixed_problems = 0;
        replayer.measures_actions = false;
        Self::with(&mut replayer, summary)
    }

    /// The findings, with no fix that leaves out the command of a fault.
    pub(crate) fn keeping_commands(run: &Session, summary: &RunSummary) -> Self {
        let mut replayer = Replayer::new(run, summary, Budget::Automatic);
        replayer.keeps_commands = true;
        Self::by(replayer, summary)
    }

    /// The name of the error behind a part of a symptom, and when it first occurred.
    pub(crate) fn error_of(
        &self,
        symptom: Symptom,
        part: &SymptomPart,
    ) -> Option<(&'static str, SimTime)> {
        let all = self.diagnoses.iter().map(|it| &it.harm);
        let own = all.filter(|it| {
            Symptom::Records(it.harm.measure()) == symptom
                && part.first <= it.last
                && part
                    .producers()
                    .any(|victim| it.producers.contains(&victim))
        });
        let harm = own.clone().rev().max_by_key(|it| it.records)?.harm;
        let first = own.filter(|it| it.harm == harm).map(|it| it.first).min()?;
        Some((harm.error()?.name(), first))
    }

    fn by(mut replayer: Replayer<'_>, summary: &RunSummary) -> Self {
        replayer.try_coarse_copy();
        let findings = Self::with(&mut replayer, summary);
        if !replayer.copy.is_some_and(|it| it.is_refuted) {
            return findings;
        }
        let mut exact = Replayer {
            keeps_commands: replayer.keeps_commands,
            fixed_problems: replayer.fixed_problems,
            ..Replayer::new(replayer.run, summary, Budget::Automatic)
        };
        exact.purse.spent = replayer.purse.spent;
        Self::with(&mut exact, summary)
    }

    pub(super) fn with(replayer: &mut Replayer<'_>, summary: &RunSummary) -> Self {
        let run = replayer.run;
        let mut examined = Vec::new();
        let mut findings = Self {
            problems: replayer.test_problems(&mut examined),
            buffer_full: summary.value(Measure::BufferFull).filter(|&it| it > 0.0),
            ..Self::default()
        };

        let mut warnings = SortedMap::new();
        for finding in &summary.triage.findings {
            let symptom = finding.symptom;
            let known = examined.iter().rfind(|it| it.symptom == symptom).cloned();
            let Examined {
                causes,
                attributions,
                ..
            } = known.unwrap_or_else(|| replayer.about(symptom, |it| it.examine_lesser(finding)));
            let mut finding = finding.clone();
            let mut leads = findings.problems.iter().map(TestedProblem::lead);
            if finding.role == Role::Problem && leads.all(|it| it.symptom != symptom) {
                finding.role = Role::Secondary;
            }

            findings
                .diagnoses
                .extend(replayer.revise(symptom, &attributions));
            findings.symptoms.push(TestedFinding {
                explained: replayer.explain(&finding.main().cause, attributions[finding.main]),
                finding,
                causes,
            });
            let all = run.insight().warnings().all().iter().enumerate();
            let indexes = all
                .filter_map(|(index, it)| (Symptom::Warning(it.kind) == symptom).then_some(index));
            for (index, attribution) in indexes.zip(attributions) {
                warnings.insert(index, attribution);
            }
        }

        for (index, attribution) in warnings {
            let cause = run.insight().diagnoses().of_warning(index);
            findings
                .warnings
                .extend(cause.map(|it| replayer.explain(it, attribution)));
        }
        findings
            .diagnoses
            .stable_sort_by_key(|it| (it.harm.first, it.harm.harm));
        findings.correct_limits(run);
        if replayer.measures_actions {
            findings.response = replayer.measure_actions(&findings.problems);
            findings.drop_rebalances();
            let response = &findings.response;
            findings
                .problems
                .stable_sort_by_key(|it| response.costs_nothing_in(it));
            replayer.try_responses(&mut findings.problems, &findings.response);
        }
        findings.outlook = replayer.outlook(&findings.problems);
        findings.is_coarse = replayer.copy.is_some();
        findings.replays = replayer.outcomes.len() - 1 + replayer.cut_off;
        findings.events = replayer.purse.spent;
        findings.faults.clone_from(&replayer.faults);
        findings
    }

    /// A rebalance that an action has started is no problem beside one of the same group.
    fn drop_rebalances(&mut self) {
        let (rebalances, mut others): (Vec<_>, Vec<_>) = self
            .problems
            .drain(..)
            .enumerate()
            .partition(|(_, it)| self.response.has_started(it));
        for (rank, tested) in rebalances {
            if !others
                .iter()
                .any(|(_, it)| it.problem.shares_victim(tested.lead().main()))
            {
                others.push((rank, tested));
            }
        }
        others.stable_sort_by_key(|it| it.0);
        self.problems.extend(others.into_iter().map(|it| it.1));
    }

    /// Gives the chains of the details the limits that were found for the problems.
    fn correct_limits(&mut self, run: &Session) {
        for TestedProblem { bottleneck, .. } in &self.problems {
            for Revised { harm, explained } in &mut self.diagnoses {
                bottleneck.correct(&mut explained.cause, harm.producers.iter().copied(), run);
            }
            for TestedFinding {
                finding, explained, ..
            } in &mut self.symptoms
            {
                bottleneck.correct(&mut explained.cause, finding.main().producers(), run);
            }
        }
    }

    pub(crate) fn of_symptom(&self, symptom: Symptom) -> Option<&TestedFinding> {
        self.symptoms
            .iter()
            .find(|it| it.finding.symptom == symptom)
    }

    /// The first finding, if the scenario intends it.
    pub(crate) fn intended(&self) -> Option<&TestedFinding> {
        self.symptoms
            .first()
            .filter(|it| it.finding.role == Role::Intended)
    }
}

//! Tests the findings of a finished run: replays confirm or correct the cause of each problem, and
//! try its fixes.

use super::actions::Response;
use super::causes::{Attribution, Causes, Claim, Conclusion};
use super::chains::{Explained, Revised};
use super::outlook::Outlook;
use super::problem::TestedProblem;
use super::{Budget, Priority, Question, Replayer, Variation};
use crate::compact::{Sort, SortedMap, push_new};
use crate::experiment::fix::Fix;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::{
    Finding, Problem, ProblemHarm, Role, Symptom, SymptomPart,
};
use crate::insight::run_summary::RunSummary;
use crate::session::Session;
use crate::session::faults::{self, Fault};
use crate::sim::time::SimTime;

/// The most problems whose fixes are tried.
pub(crate) const PROBLEMS_MAX: usize = 3;
/// A problem belongs to another if that one's replays leave at most 1/N of it.
const PARTS: u64 = 4;
/// The most replays that search for a cause after a chain's root was not confirmed.
const SEARCH_REPLAYS: u64 = 8;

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

/// What the replays show about a symptom.
#[derive(Clone)]
pub(super) struct Examined {
    symptom: Symptom,
    pub(super) causes: Causes,
    /// One for each part of its finding.
    pub(super) attributions: Vec<Attribution>,
}

impl Examined {
    /// If the replays refute a harm's own cause: the earlier problem with that harm to its victims.
    fn absorbing(&self, harm: &ProblemHarm, problems: &[TestedProblem]) -> Option<usize> {
        let attribution = self.attributions[harm.index];
        let is_tested = !matches!(
            self.causes.conclusion,
            Conclusion::NoFault | Conclusion::Untested
        ) && attribution
            .fault
            .is_none_or(|it| !self.causes.untested.contains(&it));
        if attribution.is_confirmed || !is_tested {
            return None;
        }

        problems.iter().position(|earlier| {
            let mut harms = earlier.problem.harms.iter();
            harms.any(|it| it.symptom == harm.symptom && it.shares_victim(harm.main()))
        })
    }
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

    /// The findings with only such fixes as keep every command of the timeline.
    pub(crate) fn keeping_commands(run: &Session) -> Self {
        let summary = run.run_summary();
        let mut replayer = Replayer::new(run, &summary, Budget::Automatic);
        replayer.keeps_commands = true;
        Self::by(replayer, &summary)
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
        if !replayer.keeps_commands {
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

impl Replayer<'_> {
    /// The triage's problems, without those that the replays trace to an earlier one.
    fn test_problems(&mut self, examined: &mut Vec<Examined>) -> Vec<TestedProblem> {
        let suggestions = self.promising_suggestions();
        let mut problems: Vec<TestedProblem> = Vec::new();
        for problem in &self.triage.problems {
            self.about(problem.lead().symptom, |replayer| {
                let rival = replayer.rival(problem);
                let index = replayer.place(problem, &mut problems, examined, rival.is_none());
                if index < replayer.fixed_problems {
                    let tested = &mut problems[index];
                    replayer.with_cutoff(rival, |it| it.try_fixes(tested, &suggestions));
                }
            });
        }

        for tested in &mut problems {
            self.apportion(&mut tested.problem);
        }
        problems
    }

    /// Tests the cause of a problem, and adds it to the `problems` or to one of them. Returns its
    /// index. `tries_fix` tells whether its first fix is sure to need a whole replay.
    fn place(
        &mut self,
        problem: &Problem,
        problems: &mut Vec<TestedProblem>,
        examined: &mut Vec<Examined>,
        tries_fix: bool,
    ) -> usize {
        let lead = problem.lead();
        let is_tried = problems.len() < PROBLEMS_MAX;
        let owner = |replayer: &Self, fault| {
            let mut earlier = problems.iter();
            earlier.position(|it| replayer.accounts_for(it, problem, fault))
        };

        // The replays so far may make its own unnecessary.
        let mut fault = self.fault_of(&lead.main().cause);
        let mut index = owner(self, fault);
        if index.is_none() {
            let result = if is_tried {
                self.examine(problem, tries_fix && self.fixed_problems > 0)
            } else {
                self.examine_lesser(self.triage.finding_of(lead))
            };
            fault = result.attributions[lead.index].fault;
            index = owner(self, fault).or_else(|| result.absorbing(lead, problems));
            if index.is_none() {
                let mut tested = self.corrected(problem, &result);
                if is_tried {
                    self.purse.renew();
                    self.find_bottleneck(&mut tested);
                }
                index = problems
                    .iter()
                    .position(|it| it.bottleneck.is_same(&tested.bottleneck));
                problems.extend(index.is_none().then_some(tested));
            }
            examined.push(result);
        }

        if let Some(index) = index {
            self.merge(&mut problems[index], problem, fault);
        }
        index.unwrap_or(problems.len() - 1)
    }

    fn outlook(&mut self, problems: &[TestedProblem]) -> Outlook {
        self.purse.renew();
        let outlook = Outlook::of(self.run, self.triage, problems);
        let run = self.copy.as_ref().map_or(self.run, |it| &it.run);
        let tested = outlook
            .clone()
            .tested(run, self.triage, self.purse.available());
        if self.copy.is_some() && tested.has_race() {
            outlook
        } else {
            tested
        }
    }

    /// Whether a known replay leaves little of a problem's worst kind of harm. One record that
    /// happens to be spared is not enough.
    pub(super) fn removes(&self, variation: &Variation, problem: &Problem) -> bool {
        let class = problem.lead().symptom.class();
        let harms = problem
            .harms
            .iter()
            .filter(|it| it.symptom.class() == class);
        let total: u64 = harms.clone().map(|it| it.amount).sum();

        self.known_harm(variation).is_some_and(|replay| {
            let left: u64 = harms.map(|it| replay.amount_of_victims(it)).sum();
            left * PARTS <= total
        })
    }

    /// Whether the known replays show that a later problem with this fault belongs to an earlier
    /// one.
    fn accounts_for(&self, earlier: &TestedProblem, later: &Problem, fault: Option<usize>) -> bool {
        let harm = later.lead();
        let is_gone = |variation| self.removes(&variation, later);

        let root = earlier.explained.attribution.fault;
        let is_needed = |fault| match &earlier.causes.conclusion {
            Conclusion::Together(needed) => [root, Some(fault)]
                .iter()
                .flatten()
                .all(|it| needed.contains(it)),
            _ => false,
        };
        let has_root =
            fault.is_some_and(|it| earlier.faults.contains(&self.faults[it]) || is_needed(it));
        let has_cause = has_root || root.is_some_and(|it| is_gone(Variation::without(it, 0)));

        // A fault of another kind stays a problem of its own, even if one fix helps with both. So
        // does a harm that began before the faults.
        let is_earlier =
            root.is_some() && earlier.faults.iter().all(|it| harm.main().first < it.at);
        let fix = earlier.tested_fix().filter(|it| it.fix.remedies.len() <= 1);
        let has_fix = fix.is_some_and(|it| is_gone(self.variation(&it.fix)))
            && (has_cause
                || fault.map_or(!is_earlier, |it| earlier.has_fault_like(&self.faults[it])));

        has_fix || (has_cause && earlier.problem.admits(harm.symptom, harm.main()))
    }

    fn merge(&self, earlier: &mut TestedProblem, later: &Problem, fault: Option<usize>) {
        for harm in &later.harms {
            earlier.problem.add(harm.clone());
        }
        if let Some(fault) = fault.map(|it| &self.faults[it])
            && earlier.has_fault_like(fault)
        {
            push_new(&mut earlier.faults, fault.clone());
        }
    }

    /// The amount of a part that its fault accounts for. A producer that misses its rate anyway
    /// would have left some records unsent during an outage too.
    fn avoidable(&mut self, finding: &Finding, part: &SymptomPart) -> u64 {
        let own = || finding.parts.iter().filter(|it| it.shares_victim(part));
        let has_limit = finding.symptom == Symptom::Unsent
            && part.cause.is_fault()
            && own().any(|it| it.cause.command().is_none());
        let faultless = Variation {
            omitted: (0..self.faults.len()).collect(),
            ..Variation::default()
        };
        let Some(Ok(outcome)) = has_limit.then(|| self.replay(&faultless)) else {
            return part.amount;
        };

        let victims: Vec<_> = part.producers().collect();
        let [with, without] =
            [self.original(), outcome].map(|it| it.measures.sum_of(Measure::NeverSent, &victims));
        let claimed: u64 = own()
            .filter(|it| it.cause.is_fault())
            .map(|it| it.amount)
            .sum();
        let share = (with - without) / claimed.max(1) as f64;
        (part.amount as f64 * share.clamp(0.0, 1.0)).round() as u64
    }

    /// Gives a lasting limit the unsent records that no fault accounts for. Its fix cannot deliver
    /// them during an outage, so this follows the trials.
    fn apportion(&mut self, problem: &mut Problem) {
        let mut harms = problem.harms.iter_mut();
        let Some(harm) = harms.find(|it| it.symptom == Symptom::Unsent) else {
            return;
        };

        let finding = self.triage.finding_of(harm);
        let is_limit = finding.parts[harm.index].cause.command().is_none();
        for part in &finding.parts {
            // The replays say of a fault without any share that it has no effect.
            let avoidable = self.avoidable(finding, part);
            if avoidable == 0 || avoidable == part.amount || !harm.shares_victim(part) {
                continue;
            }

            let excess = part.amount - avoidable;
            let mut own = harm.parts.iter();
            if is_limit {
                harm.amount += excess;
                harm.parts[0].last = harm.parts[0].last.max(part.last);
            } else if own.any(|it| it.cause.has_root_of(&part.cause)) {
                harm.amount = harm.amount.saturating_sub(excess);
            }
        }
    }

    fn causes_of(&mut self, finding: &Finding) -> Examined {
        let claims = finding.parts.iter().map(|it| Claim {
            amount: self.avoidable(finding, it),
            since: it.first,
            until: it.last,
            fault: self.fault_of(&it.cause),
            victims: it.producers().filter(|_| !it.is_minor()).collect(),
        });
        let claims: Vec<_> = claims.collect();
        let (causes, attributions) = self.causes(finding.symptom, &claims);
        Examined {
            symptom: finding.symptom,
            causes,
            attributions,
        }
    }

    /// For a finding whose fixes are not tried. Only harm to records is worth further replays.
    fn examine_lesser(&mut self, finding: &Finding) -> Examined {
        let priority = match finding.symptom {
            Symptom::Warning(_) | Symptom::Ending(_) | Symptom::Late | Symptom::Backlogged => {
                Priority::Known
            }
            _ => Priority::Extra,
        };
        self.with_priority(priority, |it| it.causes_of(finding))
    }

    /// The root of a problem and its first fix are replayed side by side before anything else.
    fn examine(&mut self, problem: &Problem, tries_fix: bool) -> Examined {
        let lead = problem.lead();
        let finding = self.triage.finding_of(lead);
        let proposals = self
            .run
            .proposals(lead, &faults::behind(&self.faults, lead));
        let is_fix = |it: &&Fix| it.can_be_replayed() && !it.is_counterfactual();
        let fix = proposals.iter().find(is_fix).filter(|_| tries_fix);
        let fix = fix.map(|it| self.variation(&it.with_largest_buffers()));
        let limits = self.run.suspect_limits(lead);
        let relaxation = limits.first().map(|it| self.variation(&it.relaxation));
        let root = self
            .fault_of(&lead.main().cause)
            .map(|it| (Variation::without(it, 0), Question::Harm));
        let others = relaxation.into_iter().chain(fix);
        self.purse.renew();
        self.ask(
            root.into_iter()
                .chain(others.map(|it| (it, Question::Everything))),
        );

        let examined = self.with_priority(Priority::Extra, |it| it.causes_of(finding));
        if examined.attributions[lead.index].is_confirmed {
            return examined;
        }
        self.purse.allow(SEARCH_REPLAYS);
        self.causes_of(finding)
    }
}

//! Tests the findings of a finished run: replays confirm or correct the cause of each problem, and
//! try its fixes.

use super::causes::{Attribution, Causes, Claim};
use super::chains::{Explained, Revised};
use super::fixes::{FixVerdict, Trial};
use super::{Budget, ESSENTIAL_EVENTS, Priority, Replayer, Variation};
use crate::compact::{Sort, SortedMap};
use crate::insight::comparison::Measure;
use crate::insight::triage::{Class, Finding, Role, Symptom, Triage};
use crate::insight::why::Explanation;
use crate::remedy::{Approach, Remedy};
use crate::session::Session;
use crate::session::faults::{self, Fault};
use crate::session::fix::Fix;

/// The most problems whose fixes are tried.
const PROBLEMS_MAX: usize = 3;
/// A symptom belongs to another problem if that one's replays leave at most 1/N of it.
const PARTS: u64 = 4;
/// The most replays that search for a cause after a chain's root was not confirmed.
const SEARCH_REPLAYS: u64 = 8;

#[derive(Clone, Debug, Default)]
pub(crate) struct Findings {
    pub(crate) faults: Vec<Fault>,
    /// In the order of [`Triage::findings`].
    pub(crate) problems: Vec<Problem>,
    /// In the order in which their harm began.
    pub(crate) diagnoses: Vec<Revised>,
    /// The explanation of each warning, in the order of the warnings.
    pub(crate) warnings: Vec<Explained>,
    /// When a buffer or queue was first full, in seconds.
    pub(crate) buffer_full: Option<f64>,
    /// The number of replays, and their events.
    pub(crate) replays: usize,
    pub(crate) events: u64,
}

#[derive(Clone, Debug)]
pub(crate) struct Problem {
    pub(crate) finding: Finding,
    pub(crate) causes: Causes,
    /// Whom it harms and from when, as escaped text.
    pub(crate) victims: Option<String>,
    /// The cause of its main part.
    pub(crate) explained: Explained,
    /// The fault of that part, and those that did the same harm.
    pub(crate) faults: Vec<Fault>,
    /// The best first.
    pub(crate) trials: Vec<Trial>,
    /// The remedies that no replay can test.
    pub(crate) advice: Vec<Remedy>,
    /// The run without its fault, unless that is one of the trials.
    pub(crate) counterfactual: Option<Fix>,
    /// An unrelated problem with the same symptom. Its finding has another main part.
    pub(crate) sibling: Option<Box<Self>>,
}

impl Problem {
    /// Its share of the symptom.
    pub(crate) fn amount(&self) -> u64 {
        let finding = &self.finding;
        // Rounded shares need not add up to the whole.
        if faults::addressed(finding).count() == finding.parts.len() {
            return finding.amount;
        }
        finding
            .amount
            .min(faults::addressed(finding).map(|it| it.amount).sum())
    }

    /// Itself and its sibling.
    pub(crate) fn with_sibling(&self) -> impl Iterator<Item = &Self> {
        [self].into_iter().chain(self.sibling.as_deref())
    }

    /// Whether the replays have traced a lesser problem to this one's command.
    fn subsumes(&self, lesser: &Self) -> bool {
        let fault = lesser.explained.attribution.fault;
        fault.is_some()
            && fault == self.explained.attribution.fault
            && self.finding.subsumes(&lesser.finding)
    }

    /// A remedy that cannot be replayed, if the best trial is a last resort, or only works around
    /// faulty hardware.
    pub(crate) fn better_advice(&self) -> Option<Remedy> {
        let best = &self.trials.first()?.fix;
        let advice = *self.advice.first()?;
        let is_better = match best.approach() {
            Approach::Timer | Approach::Wait => advice.approach() == Approach::Hardware,
            _ => best.is_last_resort() && best.suggestion.is_none(),
        };
        (is_better && !best.remedies.contains(&advice)).then_some(advice)
    }

    /// The best trial, unless its replay has refuted it.
    pub(crate) fn proposed_fix(&self) -> Option<&Trial> {
        self.trials
            .first()
            .filter(|it| it.verdict <= FixVerdict::Untested)
    }

    pub(crate) fn tested_fix(&self) -> Option<&Trial> {
        self.trials
            .first()
            .filter(|it| it.verdict == FixVerdict::Helps)
    }
}

impl Findings {
    /// An interruption ends the replays like a spent budget.
    pub(crate) fn of(run: &Session, budget: Budget) -> Self {
        Self::test(
            run,
            &Triage::of(run.simulation(), run.insight(), None),
            budget,
        )
    }

    /// [`Findings::of`], for a run whose triage is known.
    pub(crate) fn test(run: &Session, triage: &Triage, budget: Budget) -> Self {
        let mut replayer = Replayer::new(run, triage, budget);
        let suggestions = replayer.promising_suggestions();
        let mut findings = Self {
            buffer_full: triage
                .amounts
                .summary
                .value(Measure::BufferFull)
                .filter(|&it| it > 0.0),
            ..Self::default()
        };
        let mut warnings = SortedMap::new();
        for finding in &triage.findings {
            let mut finding = finding.clone();
            if findings
                .leading()
                .flat_map(Problem::with_sibling)
                .any(|it| replayer.accounts_for(it, &finding))
            {
                finding.role = Role::Secondary;
            }
            let symptom = finding.symptom;
            let is_tried =
                finding.role == Role::Problem && findings.leading().count() < PROBLEMS_MAX;
            let (causes, attributions) = replayer.examine(&finding, is_tried);
            findings
                .diagnoses
                .extend(replayer.revise(symptom, &attributions));
            let mut problem = replayer.problem(finding, causes, &attributions);
            if is_tried && findings.leading().any(|it| it.subsumes(&problem)) {
                problem.finding.role = Role::Secondary;
            } else if is_tried {
                replayer.try_fixes(&mut problem, &suggestions);
                problem.sibling = replayer.sibling(&problem, &attributions, &findings);
            }
            let all = run.insight().warnings().all().iter().enumerate();
            let indexes = all.filter_map(|(index, it)| {
                (it.kind().map(Symptom::Warning) == Some(symptom)).then_some(index)
            });
            for (index, attribution) in indexes.zip(attributions) {
                warnings.insert(index, attribution);
            }

            findings.problems.push(problem);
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
        findings.replays = replayer.outcomes.len() - 1 + replayer.cut_off.len();
        findings.events = replayer.spent;
        findings.faults = replayer.faults;
        findings
    }

    /// The first finding, if the scenario intends it.
    pub(crate) fn intended(&self) -> Option<&Problem> {
        self.problems
            .first()
            .filter(|it| it.finding.role == Role::Intended)
    }

    /// The problems that have a cause and a fix of their own.
    pub(crate) fn leading(&self) -> impl Iterator<Item = &Problem> {
        self.problems
            .iter()
            .filter(|it| it.finding.role == Role::Problem)
    }
}

impl Replayer<'_> {
    /// Whether a problem's fix also removes a later finding, or its cause explains a lesser one.
    fn accounts_for(&self, problem: &Problem, finding: &Finding) -> bool {
        let fixed = problem
            .tested_fix()
            .filter(|it| it.fix.remedies.len() == 1)
            .map(|it| &it.fix)
            .or(problem
                .counterfactual
                .as_ref()
                .filter(|_| problem.finding.subsumes(finding)))
            .map(|it| self.variation(it));
        let is_lesser = finding.symptom.class() >= Class::Delay;
        let fault = problem.explained.attribution.fault.filter(|_| is_lesser);
        let root = self.fault_of(&finding.main().cause);
        let is_shared = is_lesser
            && problem
                .causes
                .effects
                .iter()
                .any(|&(it, _)| Some(it) == root);
        let mut replays = fixed
            .into_iter()
            .chain(fault.map(|it| Variation::without(it, 0)))
            .filter_map(|it| self.known(&it));
        finding.role == Role::Problem
            && (is_shared || replays.any(|it| it.amount(finding.symptom) * PARTS <= finding.amount))
    }

    /// The causes of a finding, and an attribution for each of its parts. If it `is_tried`, its
    /// root and its first fix are replayed side by side before anything else.
    fn examine(&mut self, finding: &Finding, is_tried: bool) -> (Causes, Vec<Attribution>) {
        let claims: Vec<_> = finding
            .parts
            .iter()
            .map(|it| Claim {
                amount: it.amount,
                since: it.first,
                until: it.last,
                fault: self.fault_of(&it.cause),
            })
            .collect();
        let symptom = finding.symptom;
        if !is_tried {
            let priority = match symptom {
                Symptom::Warning(_) | Symptom::Ending(_) | Symptom::Late | Symptom::Backlogged => {
                    Priority::Known
                }
                _ => Priority::Extra,
            };
            return self.with_priority(priority, |it| it.causes(symptom, &claims));
        }
        let proposals = self
            .run
            .proposals(finding, &faults::behind(&self.faults, finding));
        let fix = proposals
            .iter()
            .find(|it| it.can_be_replayed() && !it.is_counterfactual())
            .map(|it| self.variation(it));
        let root = claims[finding.main]
            .fault
            .map(|it| Variation::without(it, 0));
        self.essential = ESSENTIAL_EVENTS;
        self.replay_all(root.into_iter().chain(fix).collect());
        let (causes, attributions) =
            self.with_priority(Priority::Extra, |it| it.causes(symptom, &claims));
        if attributions[finding.main].is_confirmed {
            return (causes, attributions);
        }
        self.essential = self.cost.saturating_mul(SEARCH_REPLAYS);
        self.causes(symptom, &claims)
    }

    fn problem(
        &self,
        mut finding: Finding,
        causes: Causes,
        attributions: &[Attribution],
    ) -> Problem {
        let attribution = attributions[finding.main];
        let mut behind = faults::behind(&self.faults, &finding);
        behind.retain(|&fault| {
            attributions
                .iter()
                .any(|it| it.fault.is_some_and(|it| self.faults[it] == *fault))
        });
        let standing = standing_cause(&finding, &causes, attribution.fault);
        let cause = &mut finding.parts[finding.main].cause;
        if self.fault_of(cause) != attribution.fault {
            behind = Vec::from_iter(attribution.fault.map(|it| &self.faults[it]));
            // The remedies follow the corrected chain.
            if cause.command().is_some()
                && let Some(seen) = self.seen_cause(finding.symptom, attribution.fault)
            {
                *cause = seen;
            }
        } else if let Some(standing) = standing {
            *cause = standing;
        }
        // A change of settings can be a cause without being in the chain.
        for &(index, _) in &causes.effects {
            let fault = &self.faults[index];
            let has_own_part = attributions.iter().any(|it| it.fault == Some(index));
            if fault.repair() == Remedy::RollBack && !has_own_part && !behind.contains(&fault) {
                behind.push(fault);
            }
        }
        Problem {
            explained: self.explain(cause, attribution),
            victims: super::victims::of(&finding, self.run),
            faults: behind.into_iter().cloned().collect(),
            finding,
            causes,
            trials: Vec::new(),
            advice: Vec::new(),
            counterfactual: None,
            sibling: None,
        }
    }

    /// The largest part of a problem's symptom whose cause no problem so far has. It needs another
    /// victim, or else a confirmed command of its own and a notable share.
    fn sibling(
        &mut self,
        problem: &Problem,
        attributions: &[Attribution],
        earlier: &Findings,
    ) -> Option<Box<Problem>> {
        let finding = &problem.finding;
        let addressed: Vec<_> = faults::addressed(finding).collect();
        let is_unrelated = |&index: &usize| {
            let part = &finding.parts[index];
            let Attribution {
                fault,
                is_confirmed,
            } = attributions[index];
            let is_explained = |it: &Problem| match fault {
                Some(fault) => it.faults.contains(&self.faults[fault]),
                None if finding.symptom.has_separate_victims() => false,
                None => part
                    .cause
                    .mechanisms()
                    .next_back()
                    .is_none_or(|root| it.explained.cause.has(root)),
            };
            let is_new = |victim| addressed.iter().all(|it| !it.victims.contains(victim));
            let is_separate = part.victims.iter().all(is_new)
                || (fault.is_some() && is_confirmed && finding.amount <= part.amount * PARTS);
            let mut known = earlier
                .leading()
                .flat_map(Problem::with_sibling)
                .chain([problem]);
            let describes_it_better = |it: &Finding| {
                it.symptom.class() < finding.symptom.class() && it.covers(finding.symptom, part)
            };
            is_separate
                && !self.triage.problems().any(describes_it_better)
                && !part.is_minor()
                && !part.is_intended
                && !addressed.iter().any(|it| std::ptr::eq(*it, part))
                && !known.any(is_explained)
        };
        let others = (0..finding.parts.len()).filter(is_unrelated);
        let finding = Finding {
            main: others.max_by_key(|&it| finding.parts[it].amount)?,
            notes: Vec::new(),
            ..finding.clone()
        };
        // Without a command of its own, one fix for both makes them one problem.
        let left = problem.tested_fix().and_then(|it| it.amount);
        if attributions[finding.main].fault.is_none()
            && left.is_some_and(|it| it * PARTS <= finding.main().amount)
        {
            return None;
        }
        let mut sibling = self.problem(finding, problem.causes.clone(), attributions);
        self.try_fixes(&mut sibling, &[]);
        Some(Box::new(sibling))
    }

    /// The deploys behind a problem that do half of their harm without their settings too.
    fn harmful_restarts(&mut self, problem: &Problem) -> Vec<Fault> {
        let finding = &problem.finding;
        let mut restarts = Vec::new();
        for &(fault, without) in &problem.causes.effects {
            let restart = Variation {
                keeps_restarts: true,
                ..Variation::without(fault, 0)
            };
            if self.faults[fault].is_deploy()
                && self.amount(&restart, finding.symptom) > Some(without.midpoint(finding.amount))
            {
                restarts.push(self.faults[fault].clone());
            }
        }
        restarts
    }

    fn try_fixes(&mut self, problem: &mut Problem, suggestions: &[Fix]) {
        self.essential = ESSENTIAL_EVENTS;
        let restarts = self.harmful_restarts(problem);
        let causes: Vec<_> = problem.faults.iter().collect();
        let mut proposals = self.run.proposals(&problem.finding, &causes);
        // A rollback would be one more restart.
        proposals.retain(|fix| !fix.omitted.iter().any(|it| restarts.contains(it)));
        let root = problem
            .explained
            .attribution
            .fault
            .map(|it| &self.faults[it]);
        problem
            .faults
            .retain(|it| Some(it) == root || !restarts.contains(it));
        if root.is_some_and(|it| restarts.contains(it)) {
            let note = "the restart does this, with or without new settings";
            problem.finding.notes.push(note.to_owned());
        }
        problem.counterfactual = proposals.iter().find(|it| it.is_counterfactual()).cloned();
        let is_over = |fault: &Fault| fault.is_over(self.run.now());
        problem.advice = proposals
            .extract_if(.., |it| !it.can_be_replayed() || it.is_counterfactual())
            .filter(|it| it.approach() != Approach::Recovery || !it.omitted.iter().all(is_over))
            .flat_map(|it| it.remedies)
            .collect();
        problem.trials = self.trials(&problem.finding, &proposals, suggestions);
    }
}

/// The limit that harmed the same victims before a fault, if much of the harm that followed the
/// fault remains without it. The fault has then only made that limit worse.
fn standing_cause(finding: &Finding, causes: &Causes, fault: Option<usize>) -> Option<Explanation> {
    let main = finding.main();
    let &(_, without) = causes.effects.iter().find(|it| Some(it.0) == fault)?;
    let unexplained = main
        .amount
        .saturating_sub(finding.amount.saturating_sub(without));
    let earlier = finding.parts.iter().filter(|it| {
        it.first < main.first && it.victims == main.victims && it.cause.command().is_none()
    });
    let limit = earlier.max_by_key(|it| it.amount)?;
    let is_lasting = main.first.since(limit.last) < limit.last.since(limit.first);
    (is_lasting && main.amount <= unexplained * PARTS).then(|| limit.cause.clone())
}

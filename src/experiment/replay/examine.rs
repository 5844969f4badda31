//! Tests the cause of each problem of a run, and merges the problems that replays trace to one
//! cause or one fix.

use super::actions::Response;
use super::causes::{Attribution, Causes, Claim, Conclusion};
use super::findings::PROBLEMS_MAX;
use super::problem::TestedProblem;
use super::{Priority, Question, Replayer, Variation};
use crate::compact::push_new;
use crate::experiment::fix::Fix;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::{Finding, Problem, ProblemHarm, Symptom, SymptomPart};
use crate::session::faults;

/// A problem belongs to another if that one's replays leave at most 1/N of it.
const PARTS: u64 = 4;
/// The most replays that search for a cause after a chain's root was not confirmed.
const SEARCH_REPLAYS: u64 = 8;

/// What the replays show about a symptom.
#[derive(Clone)]
pub(super) struct Examined {
    pub(super) symptom: Symptom,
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

impl Replayer<'_> {
    /// The triage's problems, without those that the replays trace to an earlier one.
    pub(super) fn test_problems(&mut self, examined: &mut Vec<Examined>) -> Vec<TestedProblem> {
        let suggestions = self.promising_suggestions();
        let mut problems: Vec<TestedProblem> = Vec::new();
        let rival = self.rival();
        for problem in &self.triage.problems {
            let tries_fix = rival.is_none() || !problems.is_empty();
            let index = self.about(problem.lead().symptom, |it| {
                it.place(problem, &mut problems, examined, tries_fix)
            });
            if index < self.fixed_problems {
                let tested = &mut problems[index];
                let cutoff = rival.clone().filter(|_| index == 0);
                self.about(tested.lead().symptom, |replayer| {
                    replayer.with_cutoff(cutoff, |it| it.try_fixes(tested, &suggestions));
                });
            }
        }

        for tested in &mut problems {
            self.apportion(&mut tested.problem);
            tested.has_other_cause = self.has_other_cause(tested);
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
    pub(super) fn examine_lesser(&mut self, finding: &Finding) -> Examined {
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
        let others = relaxation.into_iter().chain(fix);
        self.purse.renew();
        // Its budget for further replays would not cover even one.
        let is_large = self.purse.is_for_large_run();
        let actions = is_large.then(|| Response::commands(self.run, &self.faults));
        let suspects = self.faults.iter().enumerate().filter(|(_, fault)| {
            fault.at <= lead.whole().last
                && actions
                    .as_ref()
                    .is_some_and(|it| !it.contains(&fault.commands[0]))
        });
        let without = |fault| (Variation::without(fault, 0), Question::Harm);
        let suspects: Vec<_> = suspects.rev().map(|it| without(it.0)).collect();
        let root = self.fault_of(&lead.main().cause).map(without);
        let others = others.map(|it| (it, Question::Everything));
        self.ask(root.into_iter().chain(others).chain(suspects));

        let examined = self.with_priority(Priority::Extra, |it| it.causes_of(finding));
        if examined.attributions[lead.index].is_confirmed {
            return examined;
        }
        self.purse.allow(SEARCH_REPLAYS);
        self.causes_of(finding)
    }
}

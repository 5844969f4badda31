//! One problem after its replays: its corrected cause, and the trials of its fixes.

use super::bottleneck::Bottleneck;
use super::causes::{self, Causes, Conclusion};
use super::chains::Explained;
use super::examine::Examined;
use super::fixes::{FixVerdict, Trial};
use super::{Replayer, Variation};
use crate::compact::push_new;
use crate::experiment::fix::Fix;
use crate::insight::diagnosis::triage::{
    Class, Finding, Problem, ProblemHarm, Symptom, SymptomPart,
};
use crate::insight::diagnosis::why::Explanation;
use crate::remedy::{Approach, Remedy};
use crate::session::faults::{self, Fault};

/// A fault has only made a limit worse if at least 1/N of the harm remains without it.
const PARTS: u64 = 4;

#[derive(Clone, Debug)]
pub(crate) struct TestedProblem {
    pub(crate) problem: Problem,
    /// Those of the symptom that describes it, which other problems can share.
    pub(crate) causes: Causes,
    /// The cause of its main part.
    pub(crate) explained: Explained,
    /// The fault of that part, and those that did the same harm.
    pub(crate) faults: Vec<Fault>,
    /// Whether the first of them is a deploy that does the harm without its settings too.
    pub(crate) is_restart: bool,
    /// Whether much of its harm remains without the first of them.
    pub(crate) has_other_cause: bool,
    pub(crate) bottleneck: Bottleneck,
    /// The best first.
    pub(crate) trials: Vec<Trial>,
    /// The remedies that no replay can test.
    pub(crate) advice: Vec<Remedy>,
    /// The run without its fault, unless that is one of the trials.
    pub(crate) counterfactual: Option<Fix>,
}

impl TestedProblem {
    pub(crate) fn lead(&self) -> &ProblemHarm {
        self.problem.lead()
    }

    /// Whether one of its faults has the same repair as this one. Each setting has its own.
    pub(super) fn has_fault_like(&self, fault: &Fault) -> bool {
        fault.repair() != Remedy::RollBack
            && self.faults.iter().any(|it| it.repair() == fault.repair())
    }

    /// A remedy that cannot be replayed, if the best trial is a last resort, needs hardware, or
    /// only works around faulty hardware.
    pub(crate) fn better_advice(&self) -> Option<Remedy> {
        let best = &self.trials.first()?.fix;
        let advice = *self.advice.first()?;
        let is_better = match best.approach() {
            Approach::Timer | Approach::Response | Approach::Wait => {
                advice.approach() == Approach::Hardware
            }
            Approach::Hardware => advice.approach() == Approach::Setting,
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

impl Replayer<'_> {
    /// A problem with the cause that its replays support.
    pub(super) fn corrected(&self, problem: &Problem, examined: &Examined) -> TestedProblem {
        let Examined {
            causes,
            attributions,
            ..
        } = examined;
        let mut causes = causes.clone();
        if let Conclusion::Together(needed) = &causes.conclusion {
            let is_needed = |&&it: &&usize| self.removes(&Variation::without(it, 0), problem);
            if needed.iter().filter(is_needed).count() == 1 {
                causes.conclusion = Conclusion::Effects;
            }
        }

        let mut problem = problem.clone();
        let lead = &mut problem.harms[0];
        let attribution = attributions[lead.index];
        let has_part = |index| attributions.iter().any(|it| it.fault == Some(index));

        let mut behind = faults::behind(&self.faults, lead);
        behind.retain(|&fault| {
            self.faults
                .iter()
                .position(|it| it == fault)
                .is_some_and(has_part)
        });
        let standing = standing_cause(
            self.triage.finding_of(lead),
            lead.main(),
            &causes,
            attribution.fault,
        );
        let cause = &mut lead.parts[0].cause;
        if self.fault_of(cause) != attribution.fault {
            behind = Vec::from_iter(attribution.fault.map(|it| &self.faults[it]));
            // The remedies follow the corrected chain.
            if cause.command().is_some()
                && let Some(seen) = self.seen_cause(lead.symptom, attribution.fault)
            {
                *cause = seen;
            }
            // A cause never follows its harm.
            for (part, fault) in lead.parts.iter_mut().zip(behind.iter().cycle()) {
                part.first = part.first.max(fault.at);
            }
        } else if let Some(standing) = standing {
            *cause = standing;
        }

        // A change of settings or of the rate can be a cause without being in the chain.
        let original = self.original();
        for &(index, _) in &causes.effects {
            let without = self.known_harm(&Variation::without(index, 0));
            let is_own = without.is_some_and(|it| it.remainder(lead, &original) < lead.amount);
            let repair = self.faults[index].repair();
            if is_own && matches!(repair, Remedy::RollBack | Remedy::LowerRate) && !has_part(index)
            {
                push_new(&mut behind, &self.faults[index]);
            }
        }

        TestedProblem {
            explained: self.explain(&lead.main().cause, attribution),
            faults: behind.into_iter().cloned().collect(),
            problem,
            causes,
            is_restart: false,
            has_other_cause: false,
            bottleneck: Bottleneck::Untested,
            trials: Vec::new(),
            advice: Vec::new(),
            counterfactual: None,
        }
    }

    /// Whether the replay without a problem's fault leaves a notable part of a harm that has more
    /// records than the one which describes the problem.
    pub(super) fn has_other_cause(&self, tested: &TestedProblem) -> bool {
        let fault = tested.explained.attribution.fault;
        let without = fault.and_then(|it| self.known_harm(&Variation::without(it, 0)));
        let original = self.original();
        let is_of_records = |it: &&ProblemHarm| {
            matches!(it.symptom, Symptom::Records(_)) || Symptom::STALLS.contains(&it.symptom)
        };
        let mut harms = tested.problem.harms.iter().filter(is_of_records);
        without.is_some_and(|without| {
            harms.any(|it| {
                tested.lead().amount < it.amount
                    && it.amount <= causes::PARTS * without.remainder(it, &original)
            })
        })
    }

    /// Replaces the limit that a problem's chains name by the one that replays find.
    pub(super) fn find_bottleneck(&mut self, tested: &mut TestedProblem) {
        tested.bottleneck = self.bottleneck(&tested.problem);
        let victims = tested.lead().whole();
        let TestedProblem {
            bottleneck,
            explained,
            problem,
            ..
        } = tested;

        bottleneck.correct(&mut explained.cause, victims.producers(), self.run);
        for part in problem.harms.iter_mut().flat_map(|it| &mut it.parts) {
            let harmed: Vec<_> = part.producers().collect();
            bottleneck.correct(&mut part.cause, harmed.into_iter(), self.run);
        }
    }

    /// The deploys behind a problem that do half of their harm without their settings too.
    fn harmful_restarts(&mut self, tested: &TestedProblem) -> Vec<Fault> {
        let symptom = tested.lead().symptom;
        let total = self.triage.amounts.of(symptom);
        let mut restarts = Vec::new();
        for (fault, without) in tested.causes.counted_effects() {
            let restart = Variation {
                keeps_restarts: true,
                ..Variation::without(fault, 0)
            };
            if self.faults[fault].is_deploy()
                && tested.faults.contains(&self.faults[fault])
                && self.amount(&restart, symptom) > Some(without.midpoint(total))
            {
                restarts.push(self.faults[fault].clone());
            }
        }
        restarts
    }

    /// Tries the fixes of the harm that describes a problem. While none helps, it goes on to the
    /// harms of other victims.
    pub(super) fn try_fixes(&mut self, tested: &mut TestedProblem, suggestions: &[Fix]) {
        self.purse.renew();
        let restarts = self.harmful_restarts(tested);
        let faults = tested.faults.clone();
        let causes: Vec<_> = faults.iter().collect();
        let run = self.run;
        let proposals_for = |harm| {
            let mut proposals = run.proposals(harm, &causes);
            // A rollback would be one more restart.
            proposals.retain(|fix| {
                fix.remedies != [Remedy::RollBack]
                    || !fix.omitted.iter().any(|it| restarts.contains(it))
            });
            proposals
        };
        let keeps_commands = self.keeps_commands;
        let is_advice = |it: &Fix| {
            !it.can_be_replayed()
                || it.is_counterfactual()
                || (keeps_commands && !it.omitted.is_empty())
        };

        let problem = &tested.problem;
        let (advice, proposals): (Vec<_>, Vec<_>) = proposals_for(problem.lead())
            .into_iter()
            .partition(is_advice);
        tested.counterfactual = advice.iter().find(|it| it.is_counterfactual()).cloned();
        tested.advice = advice
            .into_iter()
            .filter(|it| {
                !it.is_counterfactual()
                    || it.approach() != Approach::Recovery
                    || !it.omitted.iter().all(|fault| fault.is_over(run.now()))
            })
            .flat_map(|it| it.remedies)
            .collect();
        tested.trials = self.trials(problem, problem.lead(), &proposals, suggestions);

        for (index, harm) in problem.harms.iter().enumerate().skip(1) {
            let is_new = problem.harms[..index]
                .iter()
                .all(|it| !it.shares_victim(harm.main()));
            if tested.proposed_fix().is_none() && is_new && harm.symptom.class() <= Class::Delay {
                let mut proposals = proposals_for(harm);
                proposals.retain(|it| !is_advice(it));
                let trials = self.trials(problem, harm, &proposals, &[]);
                let helpful = trials
                    .into_iter()
                    .filter(|it| it.verdict == FixVerdict::Helps);
                tested.trials.splice(..0, helpful);
            }
        }

        let root = tested
            .explained
            .attribution
            .fault
            .map(|it| &self.faults[it]);
        tested
            .faults
            .retain(|it| Some(it) == root || !restarts.contains(it));
        tested.is_restart = root.is_some_and(|it| restarts.contains(it));
        // A review after the restart has seen only the new client, which was not to blame.
        if tested.is_restart
            && tested.lead().symptom == Symptom::Unsent
            && tested.lead().main().cause.command().is_none()
        {
            tested.explained.cause = self.found_by_replay(tested.explained.attribution.fault);
        }
    }
}

/// The limit that harmed the same victims before a fault, if much of the harm that followed the
/// fault remains without it. The fault has then only made that limit worse. For unsent records,
/// [`Replayer::avoidable`] has allowed for the limit already.
fn standing_cause(
    finding: &Finding,
    main: &SymptomPart,
    causes: &Causes,
    fault: Option<usize>,
) -> Option<Explanation> {
    let (_, without) = causes.counted_effects().find(|it| Some(it.0) == fault)?;
    let unexplained = main
        .amount
        .saturating_sub(finding.amount.saturating_sub(without));
    let earlier = finding.parts.iter().filter(|it| {
        it.first < main.first && it.victims == main.victims && it.cause.command().is_none()
    });
    let limit = earlier.max_by_key(|it| it.amount)?;
    let is_lasting = main.first.since(limit.last) < limit.last.since(limit.first);
    (is_lasting && main.amount <= unexplained * PARTS && finding.symptom != Symptom::Unsent)
        .then(|| limit.cause.clone())
}

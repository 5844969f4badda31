//! Builds the findings of a finished run: its problems, their causes as confirmed or corrected by
//! replays, and the fixes that were tried.

use std::cmp::Reverse;

use strum::VariantArray;

use super::causes::{Attribution, Causes, Claim};
use super::faults::{self, Fault};
use super::fixes::Trial;
use super::{Budget, Replayer, Symptom, stuck};
use crate::compact::{Sort, SortedSet};
use crate::insight::comparison::Measure;
use crate::insight::delay;
use crate::insight::events::action;
use crate::insight::fix::{self, Fix};
use crate::insight::warning::{Subject, WarningKind};
use crate::insight::why::{self, Chain, Diagnosis, Explanation, Link};
use crate::session::Session;
use crate::sim::command::operation::Step;
use crate::sim::ids::ProducerIndex;
use crate::text::strings::escaped;

/// Replays that do not decide between faults may use 1/N of the budget. The first divisor applies
/// if records were harmed or expectations failed, and the second otherwise.
const PARTS_FOR_HARM: u64 = 2;
const PARTS_FOR_DELAYS: u64 = 4;
/// Without such harm, a run is replayed only if the budget covers this many replays.
const RUNS_FOR_DELAYS: u64 = 16;
/// Failures and refusals are a side effect if the main problem is this many times larger.
const SIDE_EFFECT: u64 = 50;

/// Unsent or stuck records are a problem above one per this many acknowledged records.
const ACKED_PER_STALLED: u64 = 100;

#[derive(Clone, Debug, Default)]
pub(crate) struct Findings {
    pub(crate) faults: Vec<Fault>,
    /// Harmed records, failed expectations, undelivered records, and then warnings and late
    /// records.
    pub(crate) problems: Vec<Problem>,
    /// In the order in which their harm began.
    pub(crate) diagnoses: Vec<Revised>,
    /// The explanation of each warning, in the order of the warnings.
    pub(crate) warnings: Vec<Explained>,
    /// The number of replays, and their events.
    pub(crate) replays: usize,
    pub(crate) events: u64,
}

#[derive(Clone, Debug)]
pub(crate) struct Problem {
    pub(crate) symptom: Symptom,
    pub(crate) amount: u64,
    pub(crate) causes: Causes,
    pub(crate) trials: Vec<Trial>,
    /// For unsent, stuck and late records, which have no diagnosis.
    pub(crate) explained: Option<Explained>,
}

/// A diagnosis, with its causes as revised by the replays.
#[derive(Clone, Debug)]
pub(crate) struct Revised {
    pub(crate) harm: Diagnosis,
    pub(crate) explained: Explained,
}

#[derive(Clone, Debug)]
pub(crate) struct Explained {
    /// From the direct cause to the root; may be empty.
    pub(crate) links: Chain,
    pub(crate) attribution: Attribution,
}

impl Explained {
    /// The end of a warning's chain, unless the chain only restates the warning.
    pub(crate) fn root(&self) -> Option<&Link> {
        self.links
            .last()
            .filter(|_| self.links.len() > 1 || self.attribution.fault.is_some())
    }
}

impl Findings {
    /// An interruption ends the replays like a spent budget.
    pub(crate) fn of(run: &Session, budget: Budget) -> Self {
        let mut replayer = Replayer::new(run);
        let symptoms = replayer.symptoms();
        let claims: Vec<_> = symptoms.iter().map(|&it| replayer.claims(it)).collect();
        let has_harm = symptoms.iter().copied().any(is_harm);

        replayer.limit = budget.0;
        replayer.decide_between_faults(&symptoms, &claims);
        let share = match has_harm {
            true => budget.0 / PARTS_FOR_HARM,
            false if replayer.cost <= budget.0 / RUNS_FOR_DELAYS => budget.0 / PARTS_FOR_DELAYS,
            false => 0,
        };
        replayer.limit = budget.0.min(replayer.spent.saturating_add(share));

        let mut findings = Self::default();
        let mut warnings = Vec::new();
        for (&symptom, claims) in symptoms.iter().zip(&claims) {
            let is_secondary = has_harm && !is_harm(symptom);
            if is_secondary {
                replayer.limit = 0;
            }
            let (causes, attributions) = replayer.causes(symptom, claims);
            let mut explained = None;
            match symptom {
                Symptom::Unsent | Symptom::Stuck | Symptom::Late => {
                    explained = replayer
                        .stall(symptom)
                        .map(|(_, cause)| replayer.explain(&cause, attributions[0]));
                }
                Symptom::Records(_) => findings
                    .diagnoses
                    .extend(replayer.revise(symptom, &attributions)),
                Symptom::Warning(kind) => {
                    warnings.extend(replayer.warnings(kind).zip(attributions));
                }
                Symptom::Expectations => {}
            }
            let amount = replayer.original().amount(symptom);
            let is_side_effect = matches!(
                symptom,
                Symptom::Records(Measure::Failed | Measure::Refused)
            ) && findings
                .problems
                .first()
                .is_some_and(|main| amount * SIDE_EFFECT <= main.amount);
            let proposals = if is_secondary || is_side_effect {
                Vec::new()
            } else {
                replayer.proposals(symptom)
            };
            findings.problems.push(Problem {
                symptom,
                amount,
                causes,
                trials: replayer.trials(symptom, proposals),
                explained,
            });
        }
        warnings.stable_sort_by_key(|&(index, _)| index);
        findings.warnings = warnings
            .into_iter()
            .filter_map(|(index, attribution)| {
                Some(replayer.explain(run.insight().diagnoses().of_warning(index)?, attribution))
            })
            .collect();
        findings
            .diagnoses
            .stable_sort_by_key(|it| (it.harm.first, it.harm.harm));
        findings.replays = replayer.outcomes.len() - 1;
        findings.events = replayer.spent;
        findings.faults = replayer.faults;
        findings
    }
}

/// Whether a symptom is worse than a delay.
const fn is_harm(symptom: Symptom) -> bool {
    matches!(symptom, Symptom::Records(_) | Symptom::Expectations)
}

impl<'a> Replayer<'a> {
    /// Spends the budget first on harm with several suspect faults. The replays are cached.
    fn decide_between_faults(&mut self, symptoms: &[Symptom], claims: &[Vec<Claim>]) {
        // A decision takes another seed and at least two faults.
        if !self.fits_budget(3) {
            return;
        }
        let mut disputed: Vec<_> = symptoms.iter().copied().zip(claims).collect();
        disputed.retain(|&(symptom, claims)| is_harm(symptom) && self.suspects(claims).len() > 1);
        disputed.stable_sort_by_key(|(_, claims)| Reverse(claims.iter().map(|it| it.amount).max()));
        for (symptom, claims) in disputed {
            self.causes(symptom, claims);
        }
    }

    fn symptoms(&self) -> Vec<Symptom> {
        use WarningKind::{CompressedInVain, MoreMembersThanPartitions, TinyBatches};
        let original = self.original();
        let harms: SortedSet<_> = original
            .diagnoses
            .iter()
            .map(|it| it.harm.measure())
            .collect();
        // These waste resources, but delay nothing by themselves.
        let (wasteful, warnings): (Vec<_>, Vec<_>) = WarningKind::VARIANTS.iter().partition(|it| {
            matches!(
                it,
                TinyBatches | CompressedInVain | MoreMembersThanPartitions
            )
        });
        let least = original.amount(Symptom::Records(Measure::Acked)) / ACKED_PER_STALLED;
        let mut stalls = vec![Symptom::Unsent, Symptom::Stuck];
        stalls.retain(|&stall| original.amount(stall) > least);
        stalls.stable_sort_by_key(|&stall| Reverse(original.amount(stall)));
        // Late records need their own explanation only if none fared worse. For a few of them, the
        // load is no explanation.
        let is_notable = || {
            original.amount(Symptom::Late) > least
                || self
                    .stall(Symptom::Late)
                    .is_some_and(|(_, cause)| cause.command().is_some())
        };
        let late = (harms.is_empty() && stalls.is_empty() && is_notable()).then_some(Symptom::Late);
        let others = [Symptom::Expectations]
            .into_iter()
            .chain(stalls)
            .chain(warnings.into_iter().map(Symptom::Warning))
            .chain(late)
            .chain(wasteful.into_iter().map(Symptom::Warning));
        harms
            .iter()
            .map(|&measure| Symptom::Records(measure))
            .chain(others.filter(|&it| original.amount(it) > 0))
            .collect()
    }

    fn diagnoses(&self, symptom: Symptom) -> impl Iterator<Item = &'a Diagnosis> + use<'a> {
        let all = self.run.insight().diagnoses().all().into_iter();
        all.filter(move |it| Symptom::Records(it.harm.measure()) == symptom)
    }

    /// The indexes of the warnings of one kind.
    fn warnings(&self, kind: WarningKind) -> impl Iterator<Item = usize> + use<'a> {
        let all = self.run.insight().warnings().all().iter().enumerate();
        all.filter_map(move |(index, warning)| (warning.kind() == Some(kind)).then_some(index))
    }

    /// The producer with most unsent, stuck or late records, and why it has them.
    fn stall(&self, symptom: Symptom) -> Option<(ProducerIndex, Explanation)> {
        let simulation = self.run.simulation();
        let insight = self.run.insight();
        if symptom == Symptom::Late {
            let services = delay::by_service(simulation, &insight.latency().by_record);
            let mut producers = services
                .iter()
                .find(|it| it.late.records > 0)?
                .producers
                .iter();
            return producers.find_map(|&it| Some((it, insight.diagnoses().of_late(it)?)));
        }
        let amount = |&producer: &ProducerIndex| match symptom {
            Symptom::Unsent => simulation.records_unsent(producer).total(),
            Symptom::Stuck => stuck(self.run, producer),
            _ => 0,
        };
        let producer = simulation
            .exact_producers()
            .filter(|it| amount(it) > 0)
            .max_by_key(amount)?;
        // The condition that kept records from being sent may have ended.
        let warnings = insight.warnings().with_history().enumerate();
        let of_producer = warnings.filter(|(_, (it, _))| {
            symptom == Symptom::Unsent && it.subject == Subject::Producer(producer)
        });
        let longest = of_producer.max_by_key(|(_, (_, history))| history.held);
        let earlier = longest.and_then(|(index, _)| insight.diagnoses().of_warning(index).cloned());
        Some((
            producer,
            earlier.unwrap_or_else(|| why::delay_cause(producer, simulation, insight)),
        ))
    }

    fn fault_of(&self, explanation: &Explanation) -> Option<usize> {
        faults::find(&self.faults, explanation.command()?)
    }

    fn claims(&self, symptom: Symptom) -> Vec<Claim> {
        let insight = self.run.insight();
        let original = self.original();
        let claim = |amount, until, cause: Option<&Explanation>| Claim {
            amount,
            until,
            fault: cause.and_then(|cause| self.fault_of(cause)),
        };
        match symptom {
            Symptom::Records(_) => self
                .diagnoses(symptom)
                .map(|it| claim(it.records, it.last, Some(&it.cause)))
                .collect(),
            Symptom::Unsent | Symptom::Stuck | Symptom::Late | Symptom::Expectations => {
                let cause = self.stall(symptom).map(|(_, cause)| cause);
                vec![claim(
                    original.amount(symptom),
                    self.run.now(),
                    cause.as_ref(),
                )]
            }
            Symptom::Warning(kind) => self
                .warnings(kind)
                .map(|index| {
                    let amount = original.warnings[index].1;
                    let last = insight.warnings().all()[index].last;
                    claim(amount, last, insight.diagnoses().of_warning(index))
                })
                .collect(),
        }
    }

    /// Each fix with the amount that it targets. Empty for real clients: their config is unknown.
    fn proposals(&self, symptom: Symptom) -> Vec<(Fix, u64)> {
        let setup = self.run.spec.scenario.setup();
        let warnings = self.run.insight().warnings();
        match symptom {
            _ if self.run.is_live() => Vec::new(),
            Symptom::Unsent | Symptom::Stuck | Symptom::Late => {
                let stall = self.stall(symptom);
                let amount = self.original().amount(symptom);
                let fixes = stall.and_then(|(producer, cause)| {
                    Some(fix::for_stall(
                        producer,
                        cause.command()?.1,
                        symptom == Symptom::Unsent,
                        setup,
                    ))
                });
                fixes
                    .into_iter()
                    .flatten()
                    .map(|fix| (fix, amount))
                    .collect()
            }
            Symptom::Warning(kind) => {
                let all: Vec<_> = self.warnings(kind).map(|it| &warnings.all()[it]).collect();
                let amount = self.original().amount(symptom);
                fix::for_warnings(&all, setup)
                    .into_iter()
                    .map(|fix| (fix, amount))
                    .collect()
            }
            _ => fix::for_harm(self.diagnoses(symptom), warnings, setup),
        }
    }

    /// A diagnosis whose fault has changed joins one with that fault, or gets a new chain.
    fn revise(&self, symptom: Symptom, attributions: &[Attribution]) -> Vec<Revised> {
        let all = self.diagnoses(symptom).zip(attributions.iter().copied());
        let (kept, moved): (Vec<_>, Vec<_>) =
            all.partition(|(harm, to)| self.fault_of(&harm.cause) == to.fault);
        let revised = |harm: &Diagnosis, links, attribution| Revised {
            harm: harm.clone(),
            explained: Explained { links, attribution },
        };
        let mut result: Vec<_> = kept
            .into_iter()
            .map(|(harm, to)| revised(harm, harm.cause.links().to_vec(), to))
            .collect();
        for (harm, to) in moved {
            let is_same = |other: &&mut Revised| {
                other.explained.attribution.fault == to.fault && is_similar(&other.harm, harm)
            };
            match result.iter_mut().find(is_same) {
                Some(other) => other.harm.absorb(harm),
                None => result.push(revised(harm, self.mechanism(harm, to.fault), to)),
            }
        }
        result
    }

    /// The causal chain of the same harm in a replay, if it ends at this fault there. The links'
    /// times belong to the replay, and are removed.
    fn mechanism(&self, harm: &Diagnosis, fault: Option<usize>) -> Chain {
        let unfixed = self
            .outcomes
            .iter()
            .filter(|(variation, _)| variation.overrides.is_empty() && variation.seed == 0);
        let candidates = unfixed.flat_map(|(_, outcome)| &outcome.diagnoses);
        let seen =
            candidates.filter(|it| is_similar(it, harm) && self.fault_of(&it.cause) == fault);
        match seen.max_by_key(|it| it.records) {
            Some(seen) => {
                let mut links = seen.cause.links().to_vec();
                links.truncate(links.len() - usize::from(fault.is_some()));
                for link in &mut links {
                    link.at = None;
                }
                self.ending_at(links, fault)
            }
            None => self.redirected(&harm.cause, fault),
        }
    }

    /// The links that are not refuted, and then the fault.
    fn redirected(&self, cause: &Explanation, fault: Option<usize>) -> Chain {
        let kept = if cause.command().is_some() {
            &[]
        } else {
            cause.links()
        };
        self.ending_at(kept.to_vec(), fault)
    }

    fn ending_at(&self, mut links: Chain, fault: Option<usize>) -> Chain {
        links.extend(fault.map(|fault| {
            let fault = &self.faults[fault];
            let text = match fault.commands[0].operation.steps[..] {
                [Step::Command(ref command)] => {
                    action::words(command, self.run.simulation().config())
                }
                _ => escaped(&fault.line),
            };
            Link {
                at: Some(fault.at),
                text: format!("{text} (found by replay)"),
            }
        }));
        links
    }

    fn explain(&self, cause: &Explanation, attribution: Attribution) -> Explained {
        let links = if self.fault_of(cause) == attribution.fault {
            cause.links().to_vec()
        } else {
            self.redirected(cause, attribution.fault)
        };
        Explained { links, attribution }
    }
}

/// Whether two diagnoses have the same harm and at least one producer in common.
fn is_similar(one: &Diagnosis, other: &Diagnosis) -> bool {
    one.harm == other.harm && one.producers.iter().any(|it| other.producers.contains(it))
}

//! Tests the fixes that are proposed for a problem: replays the run with each, completes one that
//! leaves something to fix, and ranks them by benefit and side effects.

#[cfg(test)]
mod tests;
pub(super) mod verdict;

use super::outcome::Leftover;
use super::{Replayer, Variation};
use crate::compact::Sort;
use crate::insight::comparison::{Change, Measure};
use crate::insight::triage::{Problem, ProblemHarm, Symptom};
use crate::remedy::Approach;
use crate::scenario::lesson;
use crate::session::effects::MeasuredChange;
use crate::session::fix::Fix;
use crate::sim::time::SimSpan;

/// The most proposals that are tried for one problem.
const FIXES_MAX: usize = 8;
/// The most times that a fix is extended by what its replay calls for.
const EXTENSIONS_MAX: usize = 2;

#[derive(Clone, Debug)]
pub(crate) struct Trial {
    pub(crate) fix: Fix,
    pub(crate) verdict: FixVerdict,
    /// That of the harm which it was proposed for.
    pub(crate) symptom: Symptom,
    /// The whole run's amount of that symptom with the fix; `None` if it is untested.
    pub(crate) amount: Option<u64>,
    pub(crate) changes: Vec<Change>,
    /// The rows of its before-and-after table.
    pub(crate) effects: Vec<MeasuredChange>,
    /// What it leaves of each harm of the problem that it does not cure.
    pub(crate) leaves: Vec<(Symptom, u64)>,
    /// The longest latency of its victims' late records.
    pub(crate) longest_wait: Option<SimSpan>,
    /// The number of failed expectations without and with the fix.
    pub(crate) failed_expectations: [u64; 2],
    /// The name of an expectation that fails only with the fix.
    pub(crate) broken: Option<String>,
    /// The symptoms of the run that it at least halves.
    pub(crate) relieved: Vec<Symptom>,
    /// Whether it adds harm to records, but only to those that another problem harms anyway.
    pub(crate) worsens_other_problem: bool,
    is_cure: bool,
    /// The share of the problem that remains, in thousandths.
    left: u64,
}

/// Lower is better. The fields decide in their order.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    verdict: FixVerdict,
    is_last_resort: bool,
    added_harms: usize,
    is_partial: bool,
    /// 0 for every cure.
    left: u64,
    approach: Approach,
    remedies: usize,
}

/// The result of trying a fix. Trials are listed in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum FixVerdict {
    Helps,
    /// Another seed gives as little of the symptom without the fix.
    Inconclusive,
    Untested,
    /// There is less of the symptom, but worse harm or a broken expectation.
    Harmful,
    /// There is less of the symptom, but the records are not delivered, or the backlog grows.
    Postpones,
    NoEffect,
}

impl Trial {
    const fn untested(fix: Fix, symptom: Symptom) -> Self {
        Self {
            fix,
            symptom,
            verdict: FixVerdict::Untested,
            amount: None,
            changes: Vec::new(),
            effects: Vec::new(),
            leaves: Vec::new(),
            longest_wait: None,
            failed_expectations: [0; 2],
            broken: None,
            relieved: Vec::new(),
            worsens_other_problem: false,
            is_cure: false,
            left: 0,
        }
    }

    fn rank(&self) -> Rank {
        Rank {
            verdict: self.verdict,
            is_last_resort: self.fix.is_last_resort(),
            added_harms: self.added_harms(),
            is_partial: !self.is_cure,
            left: if self.is_cure { 0 } else { self.left },
            approach: self.fix.approach(),
            remedies: self.fix.remedies.len(),
        }
    }

    fn added_harms(&self) -> usize {
        // Transactions are meant to drop the unfinished work of a crash.
        let is_harm = |it: &Measure| {
            *it <= Measure::Repeated && !matches!(it, Measure::Abandoned | Measure::Aborted)
        };
        self.regressions()
            .filter_map(Change::measure)
            .filter(is_harm)
            .count()
    }

    /// Whether no other fix needs to be tried.
    fn is_final(&self) -> bool {
        self.verdict == FixVerdict::Helps && self.is_cure && self.added_harms() == 0
    }

    /// The measures that the fix makes worse.
    fn regressions(&self) -> impl Iterator<Item = &Change> {
        self.changes.iter().filter(|change| change.is_worse())
    }
}

impl Replayer<'_> {
    pub(super) fn variation(&self, fix: &Fix) -> Variation {
        Variation {
            omitted: (0..self.faults.len())
                .filter(|&it| fix.omitted.contains(&self.faults[it]))
                .collect(),
            overrides: lesson::overrides(&fix.changes),
            ..Variation::default()
        }
    }

    /// Tries the proposals for a harm in their order, until one is a cure. The best comes first.
    pub(super) fn trials(
        &mut self,
        problem: &Problem,
        harm: &ProblemHarm,
        proposals: &[Fix],
        suggestions: &[Fix],
    ) -> Vec<Trial> {
        let mut trials: Vec<_> = suggestions
            .iter()
            .filter(|it| proposals.iter().all(|own| own.changes != it.changes))
            .filter_map(|it| self.trial(problem, harm, it.clone()))
            .collect();
        trials.retain(|it| it.verdict == FixVerdict::Helps);
        let proposals = &proposals[..proposals.len().min(FIXES_MAX)];
        for alike in proposals.chunk_by(|a, b| a.approach() == b.approach()) {
            let start = trials.len();
            let is_done = |all: &[Trial]| {
                all.iter()
                    .any(|it| it.is_final() && it.fix.approach() <= alike[0].approach())
            };
            for fix in alike {
                // An alternative to a cure is listed only if it costs no replay.
                if !is_done(&trials) || self.known(&self.variation(fix)).is_some() {
                    trials.extend(self.trial(problem, harm, fix.clone()));
                }
            }
            if !is_done(&trials)
                && let Some(best) = trials[start..].iter_mut().min_by_key(|it| it.rank())
            {
                self.extend(problem, harm, best, proposals);
            }
        }
        trials.stable_sort_by_key(Trial::rank);
        // Two remedies can come to the same settings.
        let mut distinct: Vec<Trial> = Vec::new();
        for trial in trials {
            let variation = self.variation(&trial.fix);
            if distinct
                .iter()
                .all(|it| self.variation(&it.fix) != variation)
            {
                distinct.push(trial);
            }
        }
        distinct
    }

    /// Adds the first remedy of the victims' worst remaining problem, such as the next limit that
    /// they reach, and keeps it if the rank improves. Another problem of the run has its own fix.
    fn extend(
        &mut self,
        problem: &Problem,
        harm: &ProblemHarm,
        best: &mut Trial,
        proposals: &[Fix],
    ) -> Option<()> {
        let mut latest = best.clone();
        for _ in 0..EXTENSIONS_MAX {
            if latest.is_final() || latest.verdict == FixVerdict::NoEffect {
                break;
            }
            let outcome = self.known(&self.variation(&latest.fix))?;
            let is_others = |left: &Leftover| {
                let has_root = |it: &ProblemHarm| it.main().cause.has_root_of(&left.harm.cause);
                let is_own = has_root(harm) && problem.admits(left.symptom, &left.harm);
                let mut others = self.triage.leads();
                !is_own && others.any(|it| it.shares_victim(&left.harm) && has_root(it))
            };
            let mut leftovers = outcome.leftovers.iter();
            let next = leftovers.find(|it| problem.shares_victim(&it.harm) && !is_others(it))?;
            // A costlier proposal is tried alone, because it may need nothing else.
            let is_proposed = proposals.iter().any(|it| it.remedies == next.fix.remedies);
            if is_proposed && latest.fix.approach().max(Approach::Wait) < next.fix.approach() {
                break;
            }
            latest = self.trial(problem, harm, latest.fix.with(&next.fix)?)?;
            if latest.verdict == FixVerdict::Helps && latest.rank() < best.rank() {
                // A first remedy that did not help may not be needed at all.
                let alone = (best.verdict != FixVerdict::Helps
                    && best.fix.prices().next().is_some())
                .then(|| self.trial(problem, harm, next.fix.clone()));
                *best = alone
                    .flatten()
                    .filter(|it| it.rank() < latest.rank())
                    .unwrap_or_else(|| latest.clone());
            }
        }
        Some(())
    }
}

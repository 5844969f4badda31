//! Searches for the fix of a problem: replays the run with each proposal, tries the parts of one
//! that fails, pairs one that leaves something to fix, and ranks them by benefit and side effects.

mod sizing;
mod table;
#[cfg(test)]
mod tests;
pub(super) mod verdict;

use super::outcome::Leftover;
use super::{Replayer, Variation};
use crate::compact::Sort;
use crate::experiment::effects::MeasuredChange;
use crate::experiment::fix::Fix;
use crate::insight::comparison::{Change, Measure};
use crate::insight::diagnosis::triage::{Problem, ProblemHarm, Symptom};
use crate::remedy::Approach;
use crate::scenario::lesson;
use crate::session::faults;
use crate::sim::time::SimTime;

/// The most proposals that are tried for one problem.
const FIXES_MAX: usize = 8;
/// The most times that a fix is extended by what its replay calls for.
const EXTENSIONS_MAX: usize = 2;
/// The factor by which any change of timing can raise the records that are completed.
const THROUGHPUT_NOISE: f64 = 1.01;

#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct Trial {
    pub(crate) fix: Fix,
    pub(crate) verdict: FixVerdict,
    /// That of the harm which it was proposed for.
    pub(crate) symptom: Symptom,
    /// The whole run's amount of that symptom with the fix; `None` if it is untested.
    pub(crate) amount: Option<u64>,
    pub(crate) changes: Vec<Change>,
    /// All its differences to the run, and the rows of its before-and-after table.
    effects: Vec<MeasuredChange>,
    pub(crate) table: Vec<MeasuredChange>,
    /// What it leaves of each harm of the problem that it does not cure.
    pub(crate) leaves: Vec<(Symptom, u64)>,
    /// The number of failed expectations without and with the fix.
    pub(crate) failed_expectations: [u64; 2],
    /// The name of an expectation that fails only with the fix.
    pub(crate) broken: Option<String>,
    /// The brokers that a roll has not reached by the end, unless the original has such too.
    pub(crate) unrolled: usize,
    /// The symptoms of the run that it at least halves.
    pub(crate) relieved: Vec<Symptom>,
    /// Whether it adds harm to records, but only to those that another problem harms anyway.
    pub(crate) worsens_other_problem: bool,
    /// Whether it prevents a quarter of the harm, or may do so.
    pub(crate) has_effect: bool,
    is_cure: bool,
    /// Whether a limit of the user's on this harm still fails, or one fails only now.
    misses_limit: bool,
    pub(super) score: Score,
}

/// How far a replay has come towards a cure.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Score {
    /// The share of the problem that remains, in thousandths.
    pub(super) left: u64,
    /// The user's expectations that have not held.
    unmet: usize,
    /// Whether a victim ends with a backlog that does not drain.
    is_behind: bool,
    /// The records that the victims have completed, over those of the original run.
    pub(super) throughput: f64,
}

/// Lower is better. The fields decide in their order.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
#[expect(clippy::struct_excessive_bools, reason = "they are keys of one order")]
struct Rank {
    lacks_effect: bool,
    verdict: FixVerdict,
    is_last_resort: bool,
    added_harms: usize,
    is_partial: bool,
    misses_limit: bool,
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
    /// There is more of the symptom, worse harm, or a broken expectation.
    Harmful,
    /// There is less of the symptom, but the records are not delivered, or the backlog grows.
    Postpones,
    /// Some figures move, but over three quarters of the harm remain.
    Insufficient,
    NoEffect,
}

impl Trial {
    fn untested(fix: Fix, symptom: Symptom) -> Self {
        Self {
            fix,
            symptom,
            verdict: FixVerdict::Untested,
            amount: None,
            changes: Vec::new(),
            effects: Vec::new(),
            leaves: Vec::new(),
            table: Vec::new(),
            failed_expectations: [0; 2],
            broken: None,
            relieved: Vec::new(),
            worsens_other_problem: false,
            unrolled: 0,
            has_effect: true,
            is_cure: false,
            misses_limit: false,
            score: Score::default(),
        }
    }

    fn rank(&self) -> Rank {
        Rank {
            lacks_effect: !self.has_effect,
            verdict: self.verdict,
            is_last_resort: self.fix.is_last_resort(),
            added_harms: self.added_harms(),
            is_partial: !self.is_cure,
            misses_limit: self.misses_limit,
            left: if self.is_cure { 0 } else { self.score.left },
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
    pub(super) fn is_final(&self) -> bool {
        self.verdict == FixVerdict::Helps
            && self.is_cure
            && !self.misses_limit
            && self.added_harms() == 0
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
                let is_free =
                    || fix.rates().is_empty() && self.known(&self.variation(fix)).is_some();
                if !is_done(&trials) || is_free() {
                    trials.extend(self.attempt(problem, harm, fix));
                }
            }

            if self.waits_in_vain(harm, &trials[start..]) {
                continue;
            }

            // One setting can cancel another, as a larger buffer does a longer timeout.
            let failed = trials[start..]
                .iter()
                .filter(|it| FixVerdict::Untested < it.verdict);
            for part in failed.flat_map(|it| it.fix.parts()).collect::<Vec<_>>() {
                if !is_done(&trials) {
                    let trial = self.attempt(problem, harm, &part);
                    trials.extend(trial.filter(|it| it.verdict == FixVerdict::Helps));
                }
            }

            if !is_done(&trials)
                && let Some(best) = trials[start..].iter_mut().min_by_key(|it| it.rank())
            {
                self.extend(problem, harm, best, proposals);
            }
        }
        trials.stable_sort_by_key(Trial::rank);

        let helpful = trials
            .iter_mut()
            .filter(|it| it.verdict == FixVerdict::Helps);
        for (rank, trial) in helpful.enumerate() {
            self.minimize(problem, harm, trial, rank == 0);
        }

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

    /// Whether these trials only let records wait, and get no more of them past a fault that never
    /// ends. No part of them would, and no other setting beside them.
    fn waits_in_vain(&self, harm: &ProblemHarm, trials: &[Trial]) -> bool {
        let causes = faults::behind(&self.faults, harm);
        let never_ends = causes.iter().any(|it| it.is_in_force(SimTime::NEVER));
        let is_vain = |it: &Trial| {
            it.fix.approach() == Approach::Wait
                && FixVerdict::Untested < it.verdict
                && it.score.is_behind
                && it.score.throughput < THROUGHPUT_NOISE
        };
        never_ends && trials.iter().all(is_vain)
    }

    /// Adds a remedy for the victims' worst remaining problem, such as the next limit that they
    /// reach, and keeps the pair if the rank improves.
    fn extend(
        &mut self,
        problem: &Problem,
        harm: &ProblemHarm,
        best: &mut Trial,
        proposals: &[Fix],
    ) -> Option<()> {
        // A protection has done its job if the harm is gone and no other has taken its place.
        let is_gone = best.verdict == FixVerdict::Helps && best.amount == Some(0);
        if harm.depends_on_timing() && is_gone && best.added_harms() == 0 {
            return None;
        }

        let mut latest = best.clone();
        for _ in 0..EXTENSIONS_MAX {
            let outcome = self.known(&self.variation(&latest.fix))?;
            let mut leftovers = outcome.leftovers.iter();
            let next = leftovers.find(|it| self.is_next(it, problem, harm, &latest))?;

            // A costlier proposal is tried alone, because it may need nothing else.
            let approach = latest.fix.approach().max(Approach::Wait);
            let is_later = |fix: &&Fix| {
                approach < fix.approach() && proposals.iter().any(|it| it.remedies == fix.remedies)
            };
            let mut pairs: Vec<Trial> = Vec::new();
            for fix in next.fixes.iter().filter(|it| !is_later(it)) {
                if let Some(pair) = latest.fix.with(fix)
                    && !pairs.iter().any(Trial::is_final)
                {
                    pairs.extend(self.attempt(problem, harm, &pair));
                }
            }

            latest = pairs.into_iter().min_by_key(Trial::rank)?;
            if latest.verdict == FixVerdict::Helps && latest.rank() < best.rank() {
                best.clone_from(&latest);
            }
            if latest.is_final() || !latest.has_effect {
                break;
            }
        }
        Some(())
    }

    /// Whether a problem that a trial has left is worth a second remedy. Another problem of the run
    /// has its own fix, unless it defeats this one.
    fn is_next(
        &self,
        left: &Leftover,
        problem: &Problem,
        harm: &ProblemHarm,
        trial: &Trial,
    ) -> bool {
        let has_root = |it: &ProblemHarm| it.main().cause.has_root_of(&left.harm.cause);
        let is_own = has_root(harm) && problem.admits(left.symptom, &left.harm);
        let mut leads = self.triage.leads();
        let is_others = !is_own && leads.any(|it| it.shares_victim(&left.harm) && has_root(it));
        let is_new = left
            .fixes
            .iter()
            .any(|it| !trial.fix.remedies.contains(&it.remedies[0]));
        let has_moved = || {
            !left
                .harm
                .cause
                .mechanisms()
                .all(|it| harm.main().cause.has(it))
        };

        problem.shares_victim(&left.harm)
            && match trial.verdict {
                FixVerdict::Helps | FixVerdict::Inconclusive => !is_others,
                _ => trial.has_effect || (is_new && has_moved()),
            }
    }
}

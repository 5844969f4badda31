//! Tests the configuration fixes proposed for a run's problems: replays the run with each fix, and
//! ranks the fixes by benefit and side effects.

use super::causes::Noise;
use super::{Outcome, Replayer, Skipped, Symptom, Variation};
use crate::compact::Sort;
use crate::insight::comparison::{Change, Measure, changes};
use crate::insight::fix::Fix;
use crate::insight::warning::WarningKind;
use crate::scenario::Source;

/// The most fixes that are tried for one symptom.
const FIXES_MAX: usize = 5;
/// A fix that leaves at most 1/N of the symptom is a cure.
const CURED: u64 = 100;
/// The ways in which a record is not delivered by the end of a run.
pub(crate) const UNDELIVERED: [Measure; 5] = [
    Measure::Failed,
    Measure::Dropped,
    Measure::Abandoned,
    Measure::Pending,
    Measure::Unsent,
];

#[derive(Clone, Debug)]
pub(crate) struct Trial {
    pub(crate) fix: Fix,
    pub(crate) verdict: Verdict,
    /// The amount of the symptom with the fix; `None` if it is untested.
    pub(crate) amount: Option<u64>,
    pub(crate) changes: Vec<Change>,
    /// Records that have long been pending when the replay ends.
    pub(crate) stuck: u64,
    /// The number of failed expectations without and with the fix.
    pub(crate) failed_expectations: [u64; 2],
}

/// The result of trying a fix. Trials are listed in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum Verdict {
    Helps,
    /// There is less of the symptom, but the records are still not delivered or committed.
    Postpones,
    /// Another seed gives as little of the symptom without the fix.
    Inconclusive,
    NoEffect,
    Untested,
}

impl Trial {
    /// Lower is better: by verdict, remaining amount, and number of kinds of harm added.
    fn rank(&self) -> (Verdict, Option<u64>, usize) {
        let harms = self
            .regressions()
            .filter(|change| change.measure() <= Some(Measure::Reordered));
        (self.verdict, self.amount, harms.count())
    }

    /// The measures that the fix makes worse.
    pub(crate) fn regressions(&self) -> impl Iterator<Item = &Change> {
        self.changes.iter().filter(|change| change.is_worse())
    }
}

impl Replayer<'_> {
    /// Tries `proposals`, each a fix and the amount that it targets. Returns the best trial first.
    pub(super) fn trials(&mut self, symptom: Symptom, proposals: Vec<(Fix, u64)>) -> Vec<Trial> {
        let mut trials = Vec::<Trial>::new();
        let total = self.original().amount(symptom);
        for (fix, amount) in proposals {
            // Nothing is better than a cure that harms no other record.
            let is_cure = |trial: &Trial| match trial.rank() {
                (Verdict::Helps, Some(left), 0) => left * CURED <= total,
                _ => false,
            };
            if trials.len() == FIXES_MAX || trials.iter().any(is_cure) {
                break;
            }
            if trials.iter().all(|trial| trial.fix != fix) {
                trials.extend(self.trial(symptom, fix, amount));
            }
        }
        trials.stable_sort_by_key(Trial::rank);
        trials
    }

    /// `None` if the scenario rejects the fix.
    fn trial(&mut self, symptom: Symptom, fix: Fix, target: u64) -> Option<Trial> {
        let variation = Variation {
            overrides: fix.overrides(),
            ..Variation::default()
        };
        let mut trial = Trial {
            fix,
            verdict: Verdict::Untested,
            amount: None,
            changes: Vec::new(),
            stuck: 0,
            failed_expectations: [0; 2],
        };
        let Some(noise) = self.noise(symptom) else {
            return Some(trial);
        };
        match self.replay(variation) {
            Ok(outcome) => {
                let original = self.original();
                trial.verdict = judge(symptom, [&original, &outcome], target, noise);
                trial.amount = Some(outcome.amount(symptom));
                trial.changes = changes(&original.summary, &outcome.summary);
                trial.stuck = outcome.stuck;
                // The expectations of a lesson or a library incident describe its fault.
                let scenario = self.run.loaded();
                if !scenario.has_lesson_expectations()
                    && !matches!(scenario.origin.source, Source::Embedded(_))
                {
                    trial.failed_expectations =
                        [original, outcome].map(|it| it.failed_expectations);
                }
            }
            Err(Skipped::Budget) => {}
            Err(Skipped::Invalid) => return None,
        }
        Some(trial)
    }
}

/// A fix must prevent at least a quarter of the amount that it targets.
fn judge(symptom: Symptom, [before, after]: [&Outcome; 2], target: u64, noise: Noise) -> Verdict {
    let saved = before.amount(symptom).saturating_sub(after.amount(symptom));
    let increase = |measure| {
        let value = |outcome: &Outcome| outcome.summary.value(measure).unwrap_or(0.0);
        value(after) - value(before)
    };
    let is_postponed = match symptom {
        Symptom::Records(Measure::Aborted) | Symptom::Warning(WarningKind::TransactionTimedOut) => {
            increase(Measure::Commits) <= 0.0
        }
        Symptom::Records(failure @ (Measure::Failed | Measure::Refused | Measure::Abandoned)) => {
            let failure = if failure == Measure::Refused {
                Measure::Dropped
            } else {
                failure
            };
            // Most of the records that it saves are undelivered in another way.
            UNDELIVERED.into_iter().map(increase).sum::<f64>() >= increase(failure) / 2.0
                && (increase(failure) < 0.0 || increase(Measure::Acked) <= 0.0)
        }
        Symptom::Unsent | Symptom::Stuck => 2.0 * increase(Measure::Acked) < saved as f64,
        Symptom::Late => 2.0 * UNDELIVERED.into_iter().map(increase).sum::<f64>() >= saved as f64,
        _ => false,
    };
    if saved == 0 || 4 * saved < target {
        Verdict::NoEffect
    } else if is_postponed {
        Verdict::Postpones
    } else if noise.is_exceeded_by(after.amount(symptom)) {
        Verdict::Helps
    } else {
        Verdict::Inconclusive
    }
}

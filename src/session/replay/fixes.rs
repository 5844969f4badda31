//! Tries proposed fixes by replay.

use super::causes::Noise;
use super::{Outcome, Replayer, Skipped, Symptom, Variation};
use crate::compact::Sort;
use crate::insight::comparison::{Change, Measure, changes};
use crate::insight::fix::Fix;
use crate::insight::warning::WarningKind;

/// Fixes that are tried for one symptom at most.
const FIXES_MAX: usize = 5;
/// The ways in which a record is not delivered by the end of a run.
const UNDELIVERED: [Measure; 5] = [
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
}

/// In the order in which trials are listed.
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
    /// What gets worse.
    pub(crate) fn price(&self) -> impl Iterator<Item = &Change> {
        self.changes.iter().filter(|change| change.is_worse())
    }
}

impl Replayer<'_> {
    /// `proposals` has each fix with the amount that it is meant to prevent. The best is first.
    pub(super) fn trials(&mut self, symptom: Symptom, proposals: Vec<(Fix, u64)>) -> Vec<Trial> {
        let mut trials: Vec<Trial> = Vec::new();
        for (fix, amount) in proposals {
            // Nothing is better than a complete cure that harms no other record.
            let harms = |change: &Change| change.measure() <= Some(Measure::Reordered);
            let is_cure = |trial: &Trial| {
                trial.verdict == Verdict::Helps
                    && trial.amount == Some(0)
                    && !trial.price().any(harms)
            };
            if trials.len() == FIXES_MAX || trials.iter().any(is_cure) {
                break;
            }
            if trials.iter().all(|trial| trial.fix != fix) {
                trials.extend(self.trial(symptom, fix, amount));
            }
        }
        trials.stable_sort_by_key(|trial| (trial.verdict, trial.amount));
        trials
    }

    /// `None` if the scenario rejects the fix.
    fn trial(&mut self, symptom: Symptom, fix: Fix, aim: u64) -> Option<Trial> {
        let variation = Variation {
            overrides: fix.overrides(),
            ..Variation::default()
        };
        let mut trial = Trial {
            fix,
            verdict: Verdict::Untested,
            amount: None,
            changes: Vec::new(),
        };
        // A pipe cannot be read again.
        let is_readable = self.run.scenario.files().iter().all(|file| file.is_file());
        let Some(noise) = is_readable.then(|| self.noise(symptom)).flatten() else {
            return Some(trial);
        };
        match self.replay(variation) {
            Ok(outcome) => {
                let original = self.original();
                trial.verdict = judge(symptom, [&original, &outcome], aim, noise);
                trial.amount = Some(outcome.amount(symptom));
                trial.changes = changes(&original.summary, &outcome.summary);
            }
            Err(Skipped::Budget) => {}
            Err(Skipped::Invalid) => return None,
        }
        Some(trial)
    }
}

/// A fix must prevent a quarter of what it aims at.
fn judge(symptom: Symptom, [before, after]: [&Outcome; 2], aim: u64, noise: Noise) -> Verdict {
    let saved = before.amount(symptom).saturating_sub(after.amount(symptom));
    let increase = |measure| {
        let value = |outcome: &Outcome| outcome.summary.value(measure).unwrap_or(0.0);
        value(after) - value(before)
    };
    let is_postponed = match symptom {
        Symptom::Records(Measure::Aborted) | Symptom::Warning(WarningKind::TransactionTimedOut) => {
            increase(Measure::Commits) <= 0.0
        }
        Symptom::Records(own @ (Measure::Failed | Measure::Refused | Measure::Abandoned)) => {
            let own = if own == Measure::Refused {
                Measure::Dropped
            } else {
                own
            };
            // Most of the records that it saves are undelivered in another way.
            UNDELIVERED.into_iter().map(increase).sum::<f64>() >= increase(own) / 2.0
                && (increase(own) < 0.0 || increase(Measure::Acked) <= 0.0)
        }
        _ => false,
    };
    if saved == 0 || 4 * saved < aim {
        Verdict::NoEffect
    } else if is_postponed {
        Verdict::Postpones
    } else if noise.is_exceeded_by(after.amount(symptom)) {
        Verdict::Helps
    } else {
        Verdict::Inconclusive
    }
}

//! The extension point for [`Debrief`], which is exhaustive and never changes.

use serde::Serialize;

use super::attempt::Attempt;
use super::debrief::{self, Debrief};
use super::{Mode, Rehearsal, grade};

/// A debrief with the mode, the diagnosis, the mistakes and a comparison with other runs.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Review {
    /// The released part.
    #[serde(flatten)]
    pub debrief: Debrief,
    /// `operator` or `practice`.
    pub mode: &'static str,
    /// `false` after a rewind in operator mode.
    pub is_scored: bool,
    pub(crate) diagnosis: Diagnosis,
    /// What would cost points, also in an attempt that was lost.
    pub(crate) mistakes: Vec<String>,
    /// This attempt first.
    pub(crate) comparison: Vec<Outcome>,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Diagnosis {
    pub(crate) named: Option<String>,
    pub(crate) accepted: Vec<String>,
    /// `None` if the scenario has no `diagnosis`.
    pub(crate) is_correct: Option<bool>,
}

/// One run, up to its verdict.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Outcome {
    pub(crate) run: &'static str,
    pub(crate) verdict: &'static str,
    pub(crate) score: u32,
    /// Seconds from the page to recovery.
    pub(crate) recovery: Option<f64>,
    /// Records that were refused by `send()` or failed.
    pub(crate) failed: u64,
    /// Records that were acknowledged and lost, or abandoned.
    pub(crate) lost: u64,
    pub(crate) duplicated: u64,
    pub(crate) delayed: u64,
}

impl Outcome {
    pub(crate) fn of(run: &'static str, debrief: &Debrief) -> Self {
        let (times, records) = (debrief.times, debrief.records);
        Self {
            run,
            verdict: debrief.verdict,
            score: debrief.score,
            recovery: times
                .mitigate
                .map(|at| at - times.page.unwrap_or(times.begins)),
            failed: records.refused + records.failed,
            lost: records.lost + records.abandoned,
            duplicated: records.duplicated,
            delayed: records.delayed,
        }
    }
}

impl Review {
    pub(crate) fn of(debrief: Debrief, rehearsal: &Rehearsal, attempt: &Attempt) -> Self {
        let is_operator = attempt.mode == Mode::Operator && !attempt.is_unscored;
        let mistakes = grade::findings(rehearsal, attempt).into_iter();
        Self {
            mode: if is_operator { "operator" } else { "practice" },
            is_scored: !attempt.is_unscored,
            diagnosis: Diagnosis {
                named: attempt.diagnosis.clone(),
                accepted: rehearsal.playbook.diagnoses.clone(),
                is_correct: grade::is_diagnosed(&rehearsal.playbook, attempt),
            },
            mistakes: mistakes.map(|it| it.what).collect(),
            comparison: vec![Outcome::of("this attempt", &debrief)],
            debrief,
        }
    }

    /// As JSON with sorted keys.
    pub fn json(&self) -> String {
        debrief::sorted_json(self)
    }

    /// As Markdown.
    pub fn markdown(&self) -> String {
        debrief::text::markdown(&self.debrief, Some(self))
    }
}

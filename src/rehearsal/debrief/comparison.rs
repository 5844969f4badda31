//! The rows of a debrief's comparison: the attempt, doing nothing, and the reference solution.

use serde::Serialize;

use super::Debrief;
use crate::insight::comparison::{Change, Measure, Summary, changes};

/// The result of one run in the comparison, up to its verdict.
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
    /// The changes from this run to the attempt, in measures that have no field above.
    pub(crate) changes: Vec<Change>,
}

/// Measures that an [`Outcome`] has no field for, and that can be compared between runs of unequal
/// length. A latency percentile cannot: like a topic's skew, it changes as
/// healthy traffic goes on.
const FURTHER: [Measure; 11] = [
    Measure::Aborted,
    Measure::Reordered,
    Measure::Repeated,
    Measure::OutOfOrder,
    Measure::SplitKeys,
    Measure::Hanging,
    Measure::Timeouts,
    Measure::Aborts,
    Measure::Unsent,
    Measure::Blocked,
    Measure::Unread,
];

impl Outcome {
    pub(crate) fn of(run: &'static str, debrief: &Debrief) -> Self {
        let times = debrief.times;
        let records = debrief.records;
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
            changes: Vec::new(),
        }
    }

    /// This outcome with the changes from its run to the attempt.
    pub(crate) fn compared(&self, run: &Summary, attempt: &Summary) -> Self {
        let mut changes = changes(run, attempt);
        changes.retain(|change| change.measure().is_some_and(|it| FURTHER.contains(&it)));
        Self {
            changes,
            ..self.clone()
        }
    }
}

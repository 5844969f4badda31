//! How `kdrill sweep` shows the measures of its runs' summaries beside its metrics.

use super::plan::Plan;
use super::results::{MEASURES, Results, Spread};
use super::subject::HARM;
use crate::insight::comparison::Measure;

/// This many of the first [`MEASURES`] apply to every scenario.
pub(super) const COMMON: usize = 6;

/// The indexes of the measures that get a column. There are none with `--metric` or `--find`.
pub(super) fn shown(plan: &Plan, results: &Results) -> Vec<usize> {
    let metrics = &plan.spec.metrics;
    if plan.find.is_some() || !(metrics.is_empty() || metrics.iter().map(|(path, _)| path).eq(HARM))
    {
        return Vec::new();
    }
    let has_value = |index| results.extremes.contains_key(&(metrics.len() + index));
    (0..MEASURES.len())
        .filter(|&it| it < COMMON || has_value(it))
        .collect()
}

/// The median of the seeds, but the worst delivered share, because a median of 100% hides a loss.
pub(super) fn value(index: usize, spread: Option<Spread>) -> Option<f64> {
    spread.map(|it| {
        if MEASURES[index] == Measure::Delivered {
            it.min
        } else {
            it.median
        }
    })
}

pub(super) fn text(index: usize, spread: Option<Spread>) -> String {
    MEASURES[index].text(value(index, spread))
}

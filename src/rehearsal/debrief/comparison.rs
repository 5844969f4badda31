//! The rows of a debrief's comparison: the attempt, doing nothing, and the reference solution.

use serde::Serialize;

use super::Debrief;
use crate::insight::comparison::Measure;
use crate::insight::observation::names;
use crate::insight::run_summary::RunSummary;
use crate::sim::config::Config;
use crate::sim::ids::GroupIndex;

/// One run up to its verdict, with the counts of its summary.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Outcome {
    pub(crate) run: &'static str,
    pub(crate) verdict: &'static str,
    pub(crate) score: u32,
    /// The points that its handover costs.
    #[serde(skip)]
    pub(crate) handover_points: u32,
    /// Seconds from the page to recovery.
    pub(crate) recovery: Option<f64>,
    pub(super) failed: u64,
    pub(super) never_sent: u64,
    pub(super) abandoned: u64,
    pub(super) lost: u64,
    pub(super) duplicated: u64,
    pub(super) delayed: u64,
    /// By group.
    #[serde(skip)]
    pub(super) peak_lags: Vec<u64>,
    /// The group that its summary shows, with its name.
    #[serde(skip)]
    pub(super) group: Option<(GroupIndex, String)>,
}

impl Outcome {
    pub(crate) fn of(
        run: &'static str,
        debrief: &Debrief,
        summary: &RunSummary,
        config: &Config,
    ) -> Self {
        let peak_lag = |it| {
            summary
                .measures
                .of_group(Measure::PeakLag, it)
                .unwrap_or(0.0) as u64
        };
        let times = debrief.times;
        Self {
            run,
            verdict: debrief.verdict,
            score: debrief.score,
            handover_points: debrief.handover.rows().iter().map(|it| it.points).sum(),
            recovery: times
                .mitigate
                .map(|at| at - times.page.unwrap_or(times.begins)),
            failed: summary.count(Measure::Failed),
            never_sent: summary.count(Measure::NeverSent),
            abandoned: summary.count(Measure::Abandoned),
            lost: summary.count(Measure::Lost),
            duplicated: summary.count(Measure::Duplicated),
            delayed: summary.count(Measure::Late),
            peak_lags: config.group_indices().map(peak_lag).collect(),
            group: summary
                .worst_group
                .map(|it| (it, names::group(config, it).to_owned())),
        }
    }
}

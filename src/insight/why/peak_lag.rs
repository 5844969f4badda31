//! Explains each group's highest lag, which can fail an expectation without raising a warning.

use super::{Cause, Context, Effect, Explanation};
use crate::compact::SortedMap;
use crate::sim::ids::GroupIndex;
use crate::sim::view::GroupPartitionView;

/// A lag is explained again once it has grown by 1/N.
const GROWTH_PARTS: u64 = 4;

#[derive(Clone, Debug, Default)]
pub(crate) struct PeakLags(SortedMap<GroupIndex, Peak>);

#[derive(Clone, Debug, Default)]
struct Peak {
    lag: u64,
    /// `None` if most of the records were read, and only waited for their commit.
    cause: Option<Explanation>,
}

impl PeakLags {
    pub(crate) fn cause(&self, group: GroupIndex) -> Option<&Explanation> {
        self.0.get(&group)?.cause.as_ref()
    }

    pub(super) fn sample(&mut self, context: Context<'_>) {
        if context.insight.judgements().is_empty() {
            return;
        }
        for view in context.insight.groups() {
            let lag = view.lag().unwrap_or(0);
            let peak = self.0.entry(view.index).or_default();
            if peak.lag + peak.lag / GROWTH_PARTS < lag {
                let unread: u64 = view
                    .partitions
                    .iter()
                    .filter_map(GroupPartitionView::unread)
                    .sum();
                let explain = || context.follow(Cause::Effect(Effect::GroupBehind(view.index)));
                peak.lag = lag;
                peak.cause = (lag <= 2 * unread).then(explain);
            }
        }
    }
}

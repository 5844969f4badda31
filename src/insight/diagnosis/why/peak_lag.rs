//! Explains each group's highest lag, which can fail an expectation without raising a warning.

use super::{Cause, Context, Effect, Explanation, Link, Mechanism};
use crate::compact::SortedMap;
use crate::insight::observation::names;
use crate::sim::ids::GroupIndex;

/// A lag is explained again once it has grown by 1/N.
const GROWTH_PARTS: u64 = 4;

#[derive(Clone, Debug, Default)]
pub(crate) struct PeakLags(SortedMap<GroupIndex, Peak>);

#[derive(Clone, Debug, Default)]
struct Peak {
    lag: u64,
    /// `None` without any lag.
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
        let accounts = context.insight.accounts(context.simulation);
        for (view, account) in context.insight.groups().iter().zip(accounts.groups) {
            let lag = account.lag.unwrap_or(0);
            let peak = self.0.entry(view.index).or_default();
            if peak.lag + peak.lag / GROWTH_PARTS < lag {
                peak.lag = lag;
                peak.cause = Some(if 2 * account.uncommitted <= lag {
                    context.follow(Cause::Effect(Effect::GroupBehind(view.index)))
                } else {
                    let text = format!(
                        "group `{}` had read most of the records in its lag, but had not yet \
                         committed their offsets",
                        names::group(context.config(), view.index)
                    );
                    Explanation::default().after(Mechanism::CommitInterval, Link::now(text))
                });
            }
        }
    }
}

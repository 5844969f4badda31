//! The history of consumer groups: the records that they have yet to process, including those that
//! a broker does not yet let them read.

use super::{RECENT, Sources};
use crate::insight::measurement::accounts::GroupAccount;
use crate::insight::measurement::accounts::thresholds::{STALL, WAIT_COST, WAIT_PROBLEM};
use crate::insight::measurement::impact::{Impact, Point};
use crate::insight::observation::transaction_history::Activity;
use crate::sim::ids::PartitionIndex;
use crate::sim::time::SimTime;
use crate::sim::view::{GroupView, PartitionView};

/// The partitions whose leader has records above the high watermark, in the order of their names.
#[derive(Clone, Debug, Default)]
pub(super) struct Unreplicated(Vec<Tail>);

#[derive(Clone, Copy, Debug)]
struct Tail {
    partition: PartitionIndex,
    high_watermark: u64,
    /// The first sample that found records above this high watermark.
    since: SimTime,
    records: u64,
}

impl Unreplicated {
    pub(super) fn sample(&mut self, views: &[PartitionView], now: SimTime) {
        let tail = |view: &PartitionView| {
            let records = view.log_end_offset.saturating_sub(view.high_watermark);
            let earlier = (records > 0).then(|| self.find(view.index))?;
            let earlier = earlier.filter(|it| it.high_watermark == view.high_watermark);
            Some(Tail {
                partition: view.index,
                high_watermark: view.high_watermark,
                since: earlier.map_or(now, |it| it.since),
                records,
            })
        };
        self.0 = views.iter().filter_map(tail).collect();
    }

    fn find(&self, partition: PartitionIndex) -> Option<&Tail> {
        let found = self
            .0
            .binary_search_by_key(&partition.name(), |it| it.partition.name());
        self.0.get(found.ok()?)
    }

    /// The records of a group's partitions above a high watermark that has stalled.
    pub(super) fn unreadable(&self, group: &GroupView, now: SimTime) -> u64 {
        let is_stalled = |it: &Tail| STALL <= now.since(it.since);
        if !self.0.iter().any(is_stalled) {
            return 0;
        }
        let tails = group.partitions.iter();
        let tails = tails.filter_map(|it| self.find(it.partition));
        tails.filter(|it| is_stalled(it)).map(|it| it.records).sum()
    }
}

/// A group's unread records, of which `unreadable` are above a high watermark.
pub(super) fn unread(
    view: &GroupView,
    account: &GroupAccount,
    unreadable: u64,
    sources: Sources<'_>,
) -> Point {
    let is_held_up = unreadable > 0 || waits_for_transaction(view, sources);
    Point {
        value: f64::from(account.backlog.last()) + unreadable as f64,
        impact: backlog_impact(account, sources).max(Impact::Cost.when(is_held_up)),
        subject: view.index.index(),
    }
}

/// Whether a transaction that is open for unusually long keeps records from a `read_committed`
/// group.
fn waits_for_transaction(view: &GroupView, sources: Sources<'_>) -> bool {
    let lanes = &sources.transactions.partitions;
    let mut own = view.partitions.iter().map(|it| it.partition.name());
    let config = sources.accounts.simulation.config();
    !lanes.is_empty()
        && own.any(|it| lanes.get(&it).is_some_and(|it| it.is(Activity::Stalled)))
        && config.reads_committed(view.index)
}

fn backlog_impact(account: &GroupAccount, sources: Sources<'_>) -> Impact {
    let simulation = sources.accounts.simulation;
    let stall = account.waits.stall;
    let is_stalled = stall.is_some_and(|it| simulation.now().since(it.until) < RECENT);
    let backlog = &account.backlog;
    if backlog.last() == 0.0 {
        return Impact::Problem.when(is_stalled);
    }

    let is_rising =
        backlog.notable_level() < backlog.last() && backlog.rise(sources.calm, 1.0).is_some();
    let seconds = account.seconds_behind(simulation.config());
    Impact::of(
        is_stalled || is_rising || WAIT_PROBLEM <= seconds,
        WAIT_COST <= seconds,
    )
}

//! Ranks partitions by severity (availability, loss, queue, replication, skew, lag), so that the
//! dashboard lists the worst first. The steps are coarse, so rows rarely swap.

use std::sync::Arc;

use super::notes::has_lost_records;
use crate::insight::measurement::accounts::Health;
use crate::insight::measurement::skew::FLAG_FACTOR;
use crate::sim::view::PartitionView;
use crate::tui::scene::Scene;
use crate::tui::state::steady::Part;

/// Consumer lag below this many records affects the order only if it is an outlier.
pub(crate) const LAG_MIN: u64 = 10_000;

/// Whether a partition lags far more than the mean of its peers, and by more than a few records.
pub(crate) const fn is_lag_outlier(lag: u64, mean: u64) -> bool {
    lag >= 100 && lag / 3 > mean
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Availability {
    #[default]
    Writable,
    LostRecords,
    UnderMinIsr,
    Offline,
}

/// Greater is worse; earlier fields decide.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Severity {
    availability: Availability,
    /// 1 for a backlog, and 2 for one far above the mean of its topic.
    queue: u8,
    is_under_replicated: bool,
    /// Multiples of twice the topic's mean record count.
    skew: u32,
    lag: u32,
    has_records: bool,
}

impl Severity {
    /// The severity of a partition that may be hot although its record count is not yet.
    pub(super) fn with_flag(mut self, is_hot: bool) -> Self {
        self.skew = self.skew.max(u32::from(is_hot));
        self
    }
}

/// The severity of each partition of one topic.
pub(super) fn of_topic(
    views: &[PartitionView],
    lags: &Lags,
    scene: &Scene<'_>,
) -> impl Iterator<Item = Severity> {
    let backlogs = scene.backlogs();
    let has_any_loss = scene.session.insight().ledger().total().acknowledged_lost > 0;
    let total: u64 = views.iter().map(|view| view.records_in).sum();
    let skew_per_record = views.len() as f64 / (FLAG_FACTOR * total.max(1) as f64);
    let queued: u64 = views.iter().map(|view| view.queued_bytes).sum();
    let long_queue = FLAG_FACTOR * queued as f64 / views.len() as f64;
    let magnitude = |value: u64| value.checked_ilog2().map_or(0, |log| 1 + log / 2);
    let total_lag: u64 = views.iter().filter_map(|view| lags.unread(view)).sum();
    let mean_lag = total_lag / views.len().max(1) as u64;
    views.iter().map(move |view| Severity {
        availability: match Health::of(view) {
            Health::Offline => Availability::Offline,
            Health::UnderMinIsr => Availability::UnderMinIsr,
            _ if has_any_loss && has_lost_records(scene, view) => Availability::LostRecords,
            _ => Availability::Writable,
        },
        queue: if backlogs.has(view) {
            1 + u8::from(long_queue < view.queued_bytes as f64)
        } else {
            0
        },
        is_under_replicated: view.isr.len() < view.replicas.len(),
        skew: (view.records_in as f64 * skew_per_record) as u32,
        lag: lags.unread(view).map_or(0, |lag| {
            magnitude(lag / LAG_MIN) + u32::from(is_lag_outlier(lag, mean_lag))
        }),
        has_records: view.records_in > 0,
    })
}

/// The severity of each partition of any number of topics.
pub(super) fn of_all(views: &[PartitionView], lags: &Lags, scene: &Scene<'_>) -> Vec<Severity> {
    let topics = views.chunk_by(|a, b| a.topic == b.topic);
    topics
        .flat_map(|topic| of_topic(topic, lags, scene))
        .collect()
}

/// The lag of the slowest group, by partition index.
#[derive(Clone)]
pub(super) struct Lags(Arc<[Lag]>);

#[derive(Clone, Copy, Default)]
struct Lag {
    uncommitted: Option<u64>,
    unread: Option<u64>,
}

impl Lags {
    pub(super) fn read(scene: &Scene<'_>) -> Self {
        scene.per_sample(Part::Lags, || Self::of_sample(scene))
    }

    fn of_sample(scene: &Scene<'_>) -> Self {
        let mut lags = vec![Lag::default(); scene.session.simulation().partition_count()];
        let accounts = scene.session.accounts();
        for (group, account) in accounts.views.groups.iter().zip(accounts.groups) {
            for view in &group.partitions {
                let lag = account.partition_lag(group.index, view, accounts.simulation);
                if let Some(worst) = lags.get_mut(view.partition.index()) {
                    worst.uncommitted = lag.max(worst.uncommitted);
                    worst.unread = view.unread().or(lag).max(worst.unread);
                }
            }
        }
        Self(lags.into())
    }

    pub(super) fn of(&self, view: &PartitionView) -> Option<u64> {
        self.0.get(view.index.index())?.uncommitted
    }

    /// The part of the lag that does not rise and fall with each commit.
    pub(super) fn unread(&self, view: &PartitionView) -> Option<u64> {
        self.0.get(view.index.index())?.unread
    }
}

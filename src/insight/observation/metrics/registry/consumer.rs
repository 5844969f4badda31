//! The metric registry's table for consumer groups, such as lag and members.
//!
//! `kdrill-source-reprocessed` and `kdrill-source-duplicates` count offsets below the highest one
//! already read or sent, so new records at truncated offsets count too. A resent record counts even
//! if its first copy never left the client. The coordinator's decision says whether a transaction
//! was aborted, even if a marker was skipped. The ledger and `no = ["duplicate"]` treat each send
//! as a new record.

use super::{rate, value};
use crate::insight::observation::metrics::reading::Reading;
use crate::insight::observation::metrics::series::Bucket;
use crate::kafka::metric_name::{ConsumerMetric, MetricKind};
use crate::sim::ids::GroupIndex;
use crate::sim::view::{ConsumerView, GroupPartitionView, GroupView};

table! {
    GROUP: GroupView;
    /// A consumer group metric that kdrill measures itself.
    enum GroupMetric;

    Lag "kdrill-lag" Records
        "High watermark minus committed offset, summed over partitions (also without one)."
        => value(|run, it| Some(lags(run, it).reduce(|sum, lag| sum + lag)? as f64));
    "kdrill-lag-max" Records
        "Largest lag of any partition."
        => value(|run, it| Some(lags(run, it).max()? as f64));
    "kdrill-unread" Records
        "High watermark minus position (else committed offset, else log start), summed."
        => value(|run, it| Some(total_unread(run, it) as f64));
    "kdrill-members" Count
        "Members known to the coordinator."
        => value(|_, it| Some(it.members.into()));
    IdleMembers "kdrill-idle-members" Count
        "Members without assigned partitions."
        => value(|_, it| Some(it.idle.into()));
    "kdrill-generation" Count
        "Group generation; each rebalance adds one."
        => value(|_, it| Some(it.generation.into()));
    "kdrill-records-consumed" Records needs Members
        "Total records returned by poll(), across members and restarts."
        => value(|run, it| Some(consumed(run, it)));
    ConsumeRate "kdrill-consume-rate" RecordsPerSecond needs Members
        "Records returned by poll() over the last second."
        => rate(|run, it| Some(consumed(run, it)));
    "kdrill-buffered-records" Records needs Members
        "Records fetched but not yet returned by poll()."
        => value(|run, it| Some(sum(run, it, |member| member.buffered_records)));
    "kdrill-out-of-order-reads" Records needs KeyHistory
        "Records consumed after a later record with the same key (needs record history)."
        => value(|run, it| Some(run.simulation.reads_out_of_order(it.index)?.records as f64));
    "kdrill-out-of-order-keys" Count needs KeyHistory
        "Keys consumed out of order (needs record history)."
        => value(|run, it| Some(run.simulation.reads_out_of_order(it.index)?.keys as f64));
    "kdrill-source-reprocessed" Records
        "Records that poll() returned to the group's `source` loads more than once."
        => value(|run, it| Some(run.simulation.source_totals(it.index)?.reprocessed as f64));
    "kdrill-source-duplicates" Records
        "Records that the group's `source` loads sent again, outside aborted transactions."
        => value(|run, it| Some(run.simulation.source_totals(it.index)?.duplicates as f64));
}

/// The known lags of a group's partitions.
fn lags(run: &Reading<'_>, group: &GroupView) -> impl Iterator<Item = u64> {
    let partitions = group.partitions.iter();
    partitions.filter_map(|it| run.lag(group.index, it))
}

/// Records stay unread while no member has a position in their partition.
fn unread(run: &Reading<'_>, view: &GroupPartitionView) -> Option<u64> {
    view.unread().or(view.lag()).or_else(|| {
        let log_start = run.partition(view.partition.name())?.log_start_offset;
        Some(view.high_watermark.saturating_sub(log_start))
    })
}

pub(crate) fn total_unread(run: &Reading<'_>, group: &GroupView) -> u64 {
    group
        .partitions
        .iter()
        .filter_map(|it| unread(run, it))
        .sum()
}

pub(crate) fn consumed(run: &Reading<'_>, group: &GroupView) -> f64 {
    sum(run, group, |it| it.totals.records)
        + run.simulation.consumed_in_background(group.index) as f64
}

fn sum(run: &Reading<'_>, group: &GroupView, count: impl Fn(&ConsumerView) -> u64) -> f64 {
    let members = run.simulation.members_of(group.index);
    let members = members.filter_map(|it| run.consumers.get(it.index()));
    members.map(count).sum::<u64>() as f64
}

/// A client metric over all members of a group.
pub(super) fn combined(
    run: &Reading<'_>,
    group: GroupIndex,
    metric: ConsumerMetric,
) -> Option<f64> {
    let mut values = Bucket::EMPTY;
    for member in run.simulation.members_of(group) {
        values.push(run.simulation.consumer_metric(member, metric));
    }
    let mean = values.mean()?;
    Some(match metric.kind() {
        MetricKind::Avg => mean,
        MetricKind::Max => values.max,
        MetricKind::Gauge if metric.name().ends_with("-ago") => values.max,
        MetricKind::Rate | MetricKind::Total | MetricKind::Ratio | MetricKind::Gauge => values.sum,
    })
}

/// The prefix for the JMX group that a client metric belongs to.
pub(super) fn prometheus_prefix(name: &str) -> &'static str {
    let starts = |prefixes: &[&str]| prefixes.iter().any(|prefix| name.starts_with(prefix));
    if starts(&["records-", "bytes-", "fetch-"]) {
        "kafka_consumer_consumer_fetch_manager_metrics"
    } else if starts(&["last-poll", "time-between-poll"]) {
        "kafka_consumer_consumer_metrics"
    } else {
        "kafka_consumer_consumer_coordinator_metrics"
    }
}

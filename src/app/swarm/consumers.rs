//! The consumer group checks of `kdrill swarm`: after the cluster has recovered, each group has
//! read every record and has no lag.

use super::drive::Observed;
use super::exemption::{Coverage, Exemption};
use super::invariant::{Broken, Invariant, violation};
use super::transactions;
use crate::kafka::settings::{IsolationLevel, OffsetReset};
use crate::sim::ids::ProducerIndex;
use crate::sim::view::{GroupView, LogBatch, PartitionView};

/// A group that starts at the earliest offset has consumed every record and has no lag. `stuck`
/// lists the producers under [`Exemption::OutOfSequence`].
pub(super) fn unfinished(
    run: &Observed,
    group: &GroupView,
    stuck: &[ProducerIndex],
    coverage: &mut Coverage,
) -> Option<Broken> {
    let config = run.simulation.config();
    let members = || config.consumers.iter().filter(|c| c.group == group.index);
    let isolation = members().next()?.settings.fetch.isolation;
    let reads_all = members().all(|member| {
        member.settings.offset_reset == OffsetReset::Earliest
            && member.settings.fetch.isolation == isolation
    });
    if !reads_all {
        return None;
    }
    let name = &config.groups[group.index.index()].name;
    let is_subscribed = |view: &&PartitionView| members().any(|m| m.topics.contains(&view.topic));
    run.partitions
        .iter()
        .filter(is_subscribed)
        .find_map(|view| {
            let partition = run.simulation.partition_name(view.index);
            let watch = run.watch.partition(view.index);
            let end = required_end(run, view, isolation, stuck);
            let consumed = &watch.consumed[group.index.index()];
            let mut visible = transactions::visible(run, view.index, isolation);
            visible.retain(|offset| *offset < end);
            let is_missed = |offset: &&u64| consumed.count_within(**offset, **offset + 1) == 0;
            let expected = visible.len() as u64;
            let missed = visible.iter().filter(is_missed).count();
            let total = consumed.count_within(view.log_start_offset.min(end), end);
            let unread = (missed > 0 || total != expected).then(|| {
                let text = format!(
                    "{name}, {partition}: consumed {total} of {expected} records, missed {missed}"
                );
                violation(Invariant::EverythingRead, text)
            });
            let is_shortened = run.is_shortened(view);
            coverage
                .waive(Exemption::TruncatedLog, is_shortened, unread)
                .or_else(|| {
                    let progress = group
                        .partitions
                        .iter()
                        .find(|p| p.partition == view.index)?;
                    let offset = progress.committed.or(progress.position).unwrap_or(0);
                    // A source commits the offset after its last record, before any marker.
                    let end = match run.simulation.source_totals(group.index) {
                        Some(_) if progress.position >= Some(end) => visible.last()? + 1,
                        _ => end,
                    };
                    let text = format!("{name}, {partition}: stopped at offset {offset} of {end}");
                    (offset < end).then(|| violation(Invariant::GroupsDone, text))
                })
        })
}

/// The offset that a group must reach. A stuck producer keeps appending, so in its partitions that
/// is the end of the other producers' records.
fn required_end(
    run: &Observed,
    view: &PartitionView,
    isolation: IsolationLevel,
    stuck: &[ProducerIndex],
) -> u64 {
    let end = match isolation {
        IsolationLevel::ReadUncommitted => view.high_watermark,
        IsolationLevel::ReadCommitted => view.last_stable_offset,
    };
    if stuck
        .iter()
        .all(|producer| run.audit.of(*producer).in_partition(view.index).is_empty())
    {
        return end;
    }
    let others = run
        .data_batches(view.index)
        .filter(|batch| !stuck.contains(&batch.producer));
    end.min(others.last().map_or(0, LogBatch::end_offset))
}

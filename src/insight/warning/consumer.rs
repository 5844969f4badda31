//! Warning checks for consumer groups: growing lag, idle members and stalled rebalances.

use super::group_evidence::GroupEvidence;
use super::{Checkup, Verdict, records_per_second};
use crate::insight::names;
use crate::sim::ids::GroupIndex;
use crate::sim::view::{GroupState, GroupView, LoopState, ProcessState};
use crate::text::number::{self, plural};

/// Seconds over which unread records must grow without a break.
const GROWS_SECONDS: usize = 10;
/// The minimum growth, as a percentage of the records that arrived in that time.
const GROWS_SHARE_PERCENT: u64 = 5;
/// The minimum growth in records, since lag fluctuates by what one `poll()` returns.
const GROWS_RECORDS: u64 = 1_000;
/// The seconds after which a rebalance counts as stalled.
const STALLED_SECONDS: u64 = 10;

fn view_of<'a>(
    index: GroupIndex,
    checkup: &Checkup<'a>,
) -> Option<(&'a GroupView, &'a GroupEvidence, &'a str)> {
    let view = checkup.groups.get(index.index())?;
    let evidence = checkup.evidence.of_group(index)?;
    Some((view, evidence, names::group(checkup.config(), index)))
}

/// The group consumes more slowly than records are produced.
pub(super) fn lag_grows(group: GroupIndex, checkup: &Checkup<'_>) -> Option<Verdict> {
    let (view, evidence, name) = view_of(group, checkup)?;
    let Some((first, last)) = evidence.over(GROWS_SECONDS) else {
        return Some(Verdict::Unsure);
    };
    let grown = last.unread.saturating_sub(first.unread);
    let arrived = last.written.saturating_sub(first.written);
    if arrived < grown {
        // A position became known, or was reset, within the window.
        return Some(Verdict::Unsure);
    }
    let enough = (arrived * GROWS_SHARE_PERCENT / 100).max(GROWS_RECORDS.min(arrived / 2));
    if grown == 0 || grown < enough || !evidence.grew_every_second(GROWS_SECONDS) {
        return None;
    }
    let rate = |records: u64| records_per_second(records as f64 / GROWS_SECONDS as f64);
    let mut partitions = view.partitions.iter().filter(|_| 1 < view.partitions.len());
    let hot = partitions.find(|it| it.unread().is_some_and(|it| last.unread < 2 * it));
    let hot = hot.map_or(String::new(), |it| {
        let partition = names::partition(checkup.config(), it.partition);
        format!(", mostly on {partition}, which only one member can read")
    });
    let is_processing = |member| {
        let view = checkup.simulation.consumer(member);
        view.state == ProcessState::Running
            && matches!(view.application, LoopState::Processing { .. })
    };
    let consumed = if arrived == grown && checkup.simulation.members_of(group).any(is_processing) {
        format!("none polled for {GROWS_SECONDS} s while the last poll is processed")
    } else {
        format!("{} consumed over {GROWS_SECONDS} s", rate(arrived - grown))
    };
    Some(Verdict::Raised(format!(
        "group {name} has growing lag: {} produced, {consumed}, lag {}{hot}",
        rate(arrived),
        number::count(view.lag().unwrap_or(last.unread)),
    )))
}

/// Some members of a stable group have no partitions.
pub(super) fn more_members_than_partitions(
    group: GroupIndex,
    checkup: &Checkup<'_>,
) -> Option<Verdict> {
    let (view, _, name) = view_of(group, checkup)?;
    if view.state != GroupState::Stable {
        let has_spare = view.partitions.len() < view.members as usize;
        return has_spare.then_some(Verdict::Unsure);
    }
    if view.idle == 0 {
        return None;
    }
    let are = plural(view.idle, "is", "are");
    let they = plural(view.idle, "it takes", "they take");
    Some(Verdict::Raised(format!(
        "group {name} has {} members for {} partitions: {} {are} idle, and {they} over only \
         when another leaves",
        view.members,
        view.partitions.len(),
        view.idle,
    )))
}

/// A rebalance waits for a member that does not rejoin, and consumption is paused.
pub(super) fn rebalance_stalls(group: GroupIndex, checkup: &Checkup<'_>) -> Option<Verdict> {
    let (view, evidence, name) = view_of(group, checkup)?;
    if evidence.unstable_seconds < STALLED_SECONDS {
        return None;
    }
    Some(Verdict::Raised(format!(
        "group {name} has been rebalancing for {} s ({}): consumption is paused until all \
         members rejoin or time out",
        evidence.unstable_seconds,
        view.state.name(),
    )))
}

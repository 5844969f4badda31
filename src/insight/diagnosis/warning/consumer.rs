//! Warning checks for consumer groups: lag, skipped offsets, and idle, slow or stalled members.

use super::group_evidence::GroupEvidence;
use super::{Checked, Checkup, records_per_second};
use crate::compact::SortedMap;
use crate::insight::measurement::accounts::thresholds::WAIT_PROBLEM;
use crate::insight::measurement::accounts::{GroupAccount, READING_INTERVAL};
use crate::insight::measurement::condition::Observed;
use crate::insight::observation::events::message::count;
use crate::insight::observation::message::Message;
use crate::insight::observation::names;
use crate::kafka::settings::OffsetReset;
use crate::sim::Simulation;
use crate::sim::fact::{Fact, MemberLoss, Stamped};
use crate::sim::ids::{ConsumerIndex, GroupIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{
    GroupPartitionView, GroupState, GroupView, LoopState, MemberStage, ProcessState,
};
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

/// The group consumes more slowly than records are produced, or leaves a partition unread.
pub(super) fn lag_grows(group: GroupIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    match total_grows(group, checkup) {
        raised @ Some(Checked::Raised(_)) => raised,
        other => unread_partitions(group, checkup).or(other),
    }
}

fn unread_partitions(group: GroupIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (_, _, name) = view_of(group, checkup)?;
    let account = checkup.accounts.get(group.index())?;
    let stall = account.waits.stall?;
    if READING_INTERVAL.max(checkup.config().sample) <= checkup.now().since(stall.until) {
        return None;
    }

    let partition = names::partition(checkup.config(), stall.partition);
    let others = match stall.partitions - 1 {
        0 => String::new(),
        more => format!(" and {}", count(more, "other partition")),
    };
    let headline = format!("group `{name}` has growing lag");
    let detail = format!(
        ": it has not read {partition}{others} for {:.0} s, lag {}",
        stall.until.since(stall.since).as_seconds(),
        number::count(account.lag.unwrap_or(0))
    );
    Some(Checked::Raised(Message::new(headline).and(detail)))
}

fn total_grows(group: GroupIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (view, evidence, name) = view_of(group, checkup)?;
    let account = checkup.accounts.get(group.index())?;
    let Some((first, last)) = evidence.over(GROWS_SECONDS) else {
        return Some(Checked::Unsure);
    };
    let grown = last.unread.saturating_sub(first.unread);
    let arrived = last.written.saturating_sub(first.written);
    if arrived < grown {
        // A position became known, or was reset, within the window.
        return Some(Checked::Unsure);
    }
    let share = arrived * GROWS_SHARE_PERCENT / 100;
    let enough = share.max(GROWS_RECORDS.min(arrived / 2));
    let is_steady = enough <= grown && evidence.grew_every_second(GROWS_SECONDS);
    let is_far_behind = WAIT_PROBLEM <= account.seconds_behind(checkup.config());
    let step = if is_far_behind { share } else { enough };
    if grown == 0 || !(is_steady || evidence.trends_up(step.max(GROWS_RECORDS / 10))) {
        return None;
    }
    let rate = |records: u64| records_per_second(records as f64 / GROWS_SECONDS as f64);
    let mut partitions = view.partitions.iter().filter(|_| 1 < view.partitions.len());
    let hot = partitions.find(|it| it.unread().is_some_and(|it| 2 * last.unread < 3 * it));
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
    let headline = format!("group `{name}` has growing lag");
    let detail = format!(
        ": {} produced, {consumed}, lag {}{hot}",
        rate(arrived),
        number::count(account.lag.unwrap_or(last.unread))
    );
    Some(Checked::Raised(Message::new(headline).and(detail)))
}

/// Some members of a stable group have no partitions.
pub(super) fn more_members_than_partitions(
    group: GroupIndex,
    checkup: &Checkup<'_>,
) -> Option<Checked> {
    let (view, _, name) = view_of(group, checkup)?;
    if view.state != GroupState::Stable {
        let has_spare = view.partitions.len() < view.members as usize;
        return has_spare.then_some(Checked::Unsure);
    }
    if view.idle == 0 {
        return None;
    }
    let are = plural(view.idle, "is", "are");
    let they = plural(view.idle, "it takes", "they take");
    let headline = format!(
        "group `{name}` has {} members for {} partitions",
        view.members,
        view.partitions.len()
    );
    let detail = format!(
        ": {} {are} idle, and {they} over only when another leaves",
        view.idle
    );
    Some(Checked::Raised(Message::new(headline).and(detail)))
}

/// A rebalance waits for a member that does not rejoin, and consumption is paused.
pub(super) fn rebalance_stalls(group: GroupIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (view, evidence, name) = view_of(group, checkup)?;
    if evidence.unstable_seconds < STALLED_SECONDS {
        return None;
    }
    let headline = format!(
        "group `{name}` has been rebalancing for {} s ({})",
        evidence.unstable_seconds,
        view.state.name()
    );
    let detail = ": consumption is paused until all members rejoin or time out";
    Some(Checked::Raised(Message::new(headline).and(detail)))
}

pub(super) fn no_coordinator(group: GroupIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (view, _, name) = view_of(group, checkup)?;
    if view.coordinator.is_some()
        || checkup
            .simulation
            .offsets_partition_of(group)?
            .leader
            .is_some()
    {
        return None;
    }

    let headline = format!("group `{name}` has no coordinator");
    let detail = ", so it can neither commit offsets nor rebalance";
    Some(Checked::Raised(Message::new(headline).and(detail)))
}

/// The offsets that a group has passed over without reading them, and why.
pub(crate) fn skipped_text(
    group: &GroupView,
    accounts: &[GroupAccount],
    simulation: &Simulation,
) -> Option<String> {
    let config = simulation.config();

    let account = accounts.get(group.index.index());
    let at_start = account.map_or(0, |it| it.skipped_at_start(group.index, simulation));
    let mut offsets = at_start;
    let mut is_added = false;
    let mut is_deleted = false;
    for &GroupPartitionView { partition, .. } in &group.partitions {
        let skipped = simulation.skipped(group.index, partition);
        is_added |= skipped.at_start > 0;
        offsets += skipped.total();
        let log_start = || simulation.partition_state(partition).log_start_offset;
        is_deleted = is_deleted
            || skipped
                .gaps
                .last()
                .is_some_and(|gap| gap.start < log_start());
    }
    if offsets == 0 {
        return None;
    }
    let member = config.consumers.iter().find(|it| it.group == group.index)?;
    let reset = match member.settings.offset_reset {
        OffsetReset::Earliest => " (auto.offset.reset=earliest)",
        OffsetReset::Latest => " (auto.offset.reset=latest)",
        OffsetReset::None => "",
    };
    let skipped = format!("{} skipped", count(offsets, "offset"));
    Some(match (is_deleted, is_added) {
        (true, _) => format!("{skipped} after unread records were deleted{reset}"),
        (false, true) => format!("{skipped} in added partitions{reset}"),
        (false, false) if at_start > 0 => format!("{skipped} before a delayed start{reset}"),
        (false, false) => skipped,
    })
}

pub(super) fn offsets_skipped(group: GroupIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (view, _, name) = view_of(group, checkup)?;
    checkup.occasionally(|| {
        Some(Message::new(format!(
            "group `{name}` has {}",
            skipped_text(view, checkup.accounts, checkup.simulation)?
        )))
    })
}

pub(super) fn poll_interval_exceeded(group: GroupIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    Some(Checked::Raised(
        checkup
            .evidence
            .poll_timeouts
            .recent(group, checkup.simulation)?
            .message,
    ))
}

/// A member counts as failing for this many `max.poll.interval.ms` after it exceeded that.
const POLL_INTERVALS: u64 = 2;

/// The consumers whose present process has exceeded `max.poll.interval.ms`.
#[derive(Clone, Debug, Default)]
pub(crate) struct PollTimeouts(SortedMap<ConsumerIndex, PollTimeout>);

#[derive(Clone, Copy, Debug, Default)]
struct PollTimeout {
    times: u64,
    last: SimTime,
}

impl PollTimeouts {
    pub(super) fn observe(&mut self, stamped: &Stamped) {
        match stamped.fact {
            // A new process may have another limit.
            Fact::ConsumerStarted { consumer } => {
                self.0.remove(&consumer);
            }
            Fact::MemberLeft {
                consumer,
                why: MemberLoss::PollInterval,
            } => {
                let timeout = self.0.entry(consumer).or_default();
                timeout.times += 1;
                timeout.last = stamped.at;
            }
            _ => {}
        }
    }

    /// A running member that has recently left this group.
    pub(crate) fn recent(&self, group: GroupIndex, simulation: &Simulation) -> Option<Observed> {
        let config = simulation.config();
        let mut members = self
            .0
            .iter()
            .filter(|(it, _)| config.consumers[it.index()].group == group);
        members.find_map(|(&member, &PollTimeout { times, last })| {
            let view = simulation.consumer(member);
            let limit_ms = config.consumers[member.index()]
                .settings
                .max_poll_interval_ms;
            let is_recent = view.stage == MemberStage::Unjoined
                || simulation.now().since(last)
                    <= SimSpan::from_millis(limit_ms).times(POLL_INTERVALS);
            (view.state == ProcessState::Running && is_recent).then(|| Observed {
                at: Some(last),
                message: Message::new(format!(
                    "consumer `{}` has left the group {} for exceeding max.poll.interval.ms ({limit_ms} \
                     ms)",
                    names::consumer(config, member),
                    plural(times, "once", &count(times, "time"))
                )),
                seen: None,
            })
        })
    }
}

//! A consumer group's account: its lag and backlog over all the partitions that it should read, and
//! for how long their records wait unread.

use super::READING_INTERVAL;
use crate::compact::SortedMap;
use crate::insight::curve::Curve;
use crate::kafka::settings::{ConsumerSettings, IsolationLevel, OffsetReset};
use crate::sim::Simulation;
use crate::sim::ids::{GroupIndex, PartitionIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{ConsumerView, GroupPartitionView, GroupView, LoopState, ProcessState};

/// The longest start-up. A first rebalance takes 3 s, or 6 s with several members.
const JOIN_TIME: SimSpan = SimSpan::from_seconds(10);
/// A record that waits this long shows a stall. A rebalance or a failover takes less, and so does a
/// restart of 10 s, wherever it begins.
const STALL: SimSpan = SimSpan::from_millis(10_500);

#[derive(Clone, Debug, Default)]
pub(crate) struct GroupAccount {
    /// At the last reading; `None` until some of it is known.
    pub(crate) lag: Option<u64>,
    /// The part of that lag which members have read, and which only waits for its commit.
    pub(crate) uncommitted: u64,
    pub(crate) peak_lag: Option<u64>,
    /// Records that are written but not processed. Unlike lag, it does not depend on commits.
    pub(crate) backlog: Curve,
    /// When its start-up ended: simulated members had all positions, or time to get them.
    pub(crate) joined_at: Option<SimTime>,
    /// The longest that a readable record has waited; `None` unless its members are simulated.
    longest_wait: Option<SimSpan>,
    /// The latest time at which a partition had not been read for [`STALL`].
    pub(crate) stall: Option<Stall>,
    started_at: Option<SimTime>,
    /// The high watermarks above zero at that time, unless it starts at the earliest offsets.
    start_offsets: SortedMap<PartitionIndex, u64>,
    /// The partitions with unread records, in the order of the group's view.
    unread: Vec<Unread>,
    read_at: SimTime,
}

/// The partition that has gone unread for longest, and the number of such partitions.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stall {
    pub(crate) partition: PartitionIndex,
    pub(crate) partitions: u64,
    pub(crate) since: SimTime,
    pub(crate) until: SimTime,
}

/// Follows the newest record of a partition until it is read, and then the newest one again.
#[derive(Clone, Copy, Debug)]
struct Unread {
    partition: PartitionIndex,
    /// The offset after that record, and when it became readable.
    end: u64,
    since: SimTime,
    /// The group's next offset, and since when it has had that.
    next: u64,
    moved_at: SimTime,
}

impl Unread {
    /// The state after a reading. Whatever has changed did so after the `previous` reading.
    fn updated(self, next: u64, end: u64, previous: SimTime) -> Self {
        let is_read = self.end <= next || end < self.end;
        Self {
            partition: self.partition,
            end: if is_read { end } else { self.end },
            since: if is_read { previous } else { self.since },
            next,
            moved_at: if is_read || next != self.next {
                previous
            } else {
                self.moved_at
            },
        }
    }
}

fn settings(group: GroupIndex, simulation: &Simulation) -> Option<&ConsumerSettings> {
    let member = simulation.members_of(group).next()?;
    Some(&simulation.config().consumers[member.index()].settings)
}

/// Whether its members are simulated one by one, so that their positions are known.
fn has_positions(group: GroupIndex, simulation: &Simulation) -> bool {
    simulation.focus().has_group(group) && simulation.members_of(group).next().is_some()
}

impl GroupAccount {
    pub(crate) fn new(backlog: Curve) -> Self {
        Self {
            backlog,
            ..Self::default()
        }
    }

    /// Whether a record has waited as long as in a stall; `None` if that is not measured.
    pub(crate) fn has_waited_long(&self) -> Option<bool> {
        Some(STALL <= self.longest_wait?)
    }

    /// Whether the last reading was the first to find a partition stalled.
    pub(crate) fn has_just_stalled(&self) -> bool {
        self.stall.is_some_and(|it| {
            it.until == self.read_at && it.until.since(it.since) < STALL + READING_INTERVAL
        })
    }

    /// The lag from the committed offsets, or else from the members' positions. After start-up, a
    /// partition that has neither counts from where the group should have begun.
    pub(crate) fn lag_in(&self, view: &GroupView, simulation: &Simulation) -> Option<u64> {
        let partitions = view.partitions.iter();
        let lags = partitions.filter_map(|it| self.partition_lag(view.index, it, simulation));
        lags.reduce(|sum, lag| sum + lag)
    }

    #[inline]
    pub(crate) fn partition_lag(
        &self,
        group: GroupIndex,
        view: &GroupPartitionView,
        simulation: &Simulation,
    ) -> Option<u64> {
        self.started_at?;
        view.lag().or_else(|| {
            let is_counted = self.joined_at.is_some() && has_positions(group, simulation);
            let first = is_counted.then(|| self.first_offset(group, view, simulation))?;
            Some(view.high_watermark.saturating_sub(first))
        })
    }

    /// Where the input of a partition begins if the group has no offset for it.
    fn first_offset(
        &self,
        group: GroupIndex,
        view: &GroupPartitionView,
        simulation: &Simulation,
    ) -> u64 {
        let log_start = simulation.partition_log(view.partition).log.start_offset();
        if settings(group, simulation).is_some_and(|it| it.offset_reset == OffsetReset::Earliest) {
            return log_start;
        }

        let read = simulation.covered_by(group, view.partition);
        let at_start = self.start_offsets.get(&view.partition).copied();
        log_start.max(read.map(|it| it.next).or(at_start).unwrap_or(0))
    }

    /// Takes a reading. `members` are those that are simulated.
    pub(crate) fn read(
        &mut self,
        view: &GroupView,
        members: &[&ConsumerView],
        simulation: &Simulation,
    ) {
        self.follow_start(view, simulation);
        let mut unread = 0;
        let mut written = 0;
        let mut total = None;
        self.uncommitted = 0;
        for partition in &view.partitions {
            written += partition.high_watermark;
            if let Some(lag) = self.partition_lag(view.index, partition, simulation) {
                let own = partition.unread().unwrap_or(lag);
                *total.get_or_insert(0) += lag;
                unread += own;
                self.uncommitted += lag.saturating_sub(own);
            }
        }
        self.lag = total;
        self.peak_lag = self.peak_lag.max(total);

        let now = simulation.now();
        let mut backlog = members.iter().map(|it| in_processing(it, now)).sum();
        if let Some(unread) = simulation.unread_in_background(view.index) {
            self.joined_at.get_or_insert(now);
            backlog = unread as f64;
        } else if self.joined_at.is_some() {
            backlog += unread as f64;
            self.follow_unread(view, members, simulation);
        }
        self.backlog.push(backlog as f32, written);
        self.read_at = now;
    }

    /// Reads only the lag, at the end of a run that lies between two readings.
    pub(crate) fn read_end(&mut self, view: &GroupView, simulation: &Simulation) {
        self.lag = self.lag_in(view, simulation);
        self.peak_lag = self.peak_lag.max(self.lag);
    }

    fn follow_start(&mut self, view: &GroupView, simulation: &Simulation) {
        let now = simulation.now();
        if self.started_at.is_none() {
            // The start of real clients is unknown, so their offsets count at once.
            let mut members = simulation.members_of(view.index).peekable();
            let has_started = |it| simulation.deployed_at(it).is_some_and(|at| at <= now);
            if members.peek().is_some() && !members.any(has_started) {
                return;
            }

            self.started_at = Some(now);
            let written = view.partitions.iter().filter(|it| it.high_watermark > 0);
            self.start_offsets = written
                .map(|it| (it.partition, it.high_watermark))
                .collect();
        }

        if self.joined_at.is_none() && has_positions(view.index, simulation) {
            let partitions = &view.partitions;
            let is_reading =
                !partitions.is_empty() && partitions.iter().all(|it| it.position.is_some());
            let is_overdue = self.started_at.is_some_and(|it| JOIN_TIME <= now.since(it));
            self.joined_at = (is_reading || is_overdue).then_some(now);
        }
    }

    /// The group's next offset in a partition and the end of what it may read, if there is more.
    /// Records in an open transaction are not yet readable with `read_committed`.
    #[inline]
    fn readable(
        &self,
        group: GroupIndex,
        view: &GroupPartitionView,
        simulation: &Simulation,
    ) -> Option<(u64, u64)> {
        let next = view.position.unwrap_or_else(|| {
            let read = simulation.covered_by(group, view.partition);
            let known = read.map(|it| it.next).max(view.committed);
            known.unwrap_or_else(|| self.first_offset(group, view, simulation))
        });
        if view.high_watermark <= next {
            return None;
        }

        let end = match settings(group, simulation)?.fetch.isolation {
            IsolationLevel::ReadCommitted => {
                let log = simulation.partition_log(view.partition);
                log.last_stable_offset()
            }
            IsolationLevel::ReadUncommitted => view.high_watermark,
        };
        (next < end).then_some((next, end))
    }

    fn follow_unread(
        &mut self,
        view: &GroupView,
        members: &[&ConsumerView],
        simulation: &Simulation,
    ) {
        let now = simulation.now();
        let mut earlier = std::mem::take(&mut self.unread).into_iter().peekable();
        let mut longest = self.longest_wait.unwrap_or_default();
        let mut stall = None;
        for partition in &view.partitions {
            let Some((next, end)) = self.readable(view.index, partition, simulation) else {
                continue;
            };
            let index = partition.partition;
            while earlier
                .next_if(|it| it.partition.name() < index.name())
                .is_some()
            {}
            let known = earlier.next_if(|it| it.partition == index);
            let mut unread = known.unwrap_or(Unread {
                partition: index,
                end,
                since: self.read_at,
                next,
                moved_at: self.read_at,
            });
            unread = unread.updated(next, end, self.read_at);

            // A member that works through a backlog reads its partitions in turn.
            let is_busy = |it: &&ConsumerView| Some(it.index) == partition.owner && is_working(it);
            if unread.moved_at < self.read_at && members.iter().any(is_busy) {
                unread.moved_at = self.read_at;
            }
            if STALL <= now.since(unread.moved_at) {
                Stall::add(&mut stall, unread, now);
            }
            longest = longest.max(now.since(unread.since));
            self.unread.push(unread);
        }
        self.longest_wait = Some(longest);
        self.stall = stall.or(self.stall);
    }

    /// The approximate bytes that a clone copies.
    pub(crate) fn bytes(&self) -> usize {
        self.backlog.bytes()
            + size_of_val(self.unread.as_slice())
            + self.start_offsets.len() * size_of::<(PartitionIndex, u64)>()
    }
}

impl Stall {
    fn add(stall: &mut Option<Self>, unread: Unread, now: SimTime) {
        let partitions = stall.map_or(0, |it| it.partitions) + 1;
        let longest = stall.filter(|it| it.since <= unread.moved_at);
        *stall = Some(Self {
            partition: longest.map_or(unread.partition, |it| it.partition),
            since: longest.map_or(unread.moved_at, |it| it.since),
            partitions,
            until: now,
        });
    }
}

fn is_working(member: &ConsumerView) -> bool {
    member.state == ProcessState::Running
        && matches!(member.application, LoopState::Processing { .. })
}

/// The records that `poll()` has returned to a member, and that it has yet to process.
fn in_processing(member: &ConsumerView, now: SimTime) -> f64 {
    match (member.application, member.rate) {
        (LoopState::Processing { until }, Some(rate)) if until < SimTime::NEVER => {
            until.since(now).as_seconds() * rate
        }
        _ => 0.0,
    }
}

//! A consumer group's account: its lag and backlog over all the partitions that it should read.

use super::thresholds::WAIT_COST;
use super::waits::{Readable, Waits};
use crate::compact::SortedMap;
use crate::insight::measurement::curve::Curve;
use crate::insight::measurement::impact::Periods;
use crate::insight::observation::metrics::reading::GroupLags;
use crate::insight::observation::transaction_history::routine_wait;
use crate::kafka::settings::{ConsumerSettings, IsolationLevel, OffsetReset};
use crate::sim::Simulation;
use crate::sim::config::Config;
use crate::sim::ids::{GroupIndex, PartitionIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{ConsumerView, GroupPartitionView, GroupView, LoopState, ProcessState};

/// The longest start-up. A first rebalance takes 3 s, or 6 s with several members.
const JOIN_TIME: SimSpan = SimSpan::from_seconds(10);
/// A group has caught up with less than this many seconds of its traffic unread.
const CAUGHT_UP: f32 = 1.0;

#[derive(Clone, Debug, Default)]
pub(crate) struct GroupAccount {
    /// At the last reading; `None` until some of it is known.
    pub(crate) lag: Option<u64>,
    /// The part of that lag which members have read, and which only waits for its commit.
    pub(crate) uncommitted: u64,
    pub(crate) peak_lag: Option<u64>,
    pub(crate) peak_at: SimTime,
    /// Records that are written but not processed. Unlike lag, it does not depend on commits.
    pub(crate) backlog: Curve,
    /// The largest of them, and when it was last reached.
    pub(crate) peak_backlog: (f32, SimTime),
    /// When its start-up ended: simulated members had all positions, or time to get them.
    pub(crate) joined_at: Option<SimTime>,
    /// Measured after start-up, if its members are simulated.
    pub(crate) waits: Waits,
    /// When it was behind, to the second.
    pub(crate) trouble: Periods,
    is_behind: bool,
    started_at: Option<SimTime>,
    /// The high watermarks at that time that were above zero.
    start_offsets: SortedMap<PartitionIndex, u64>,
    /// With `auto.offset.reset=latest`, the partitions that had no offset by the end of start-up.
    late_partitions: Vec<PartitionIndex>,
}

fn settings(group: GroupIndex, simulation: &Simulation) -> Option<&ConsumerSettings> {
    let member = simulation.members_of(group).next()?;
    Some(&simulation.config().consumers[member.index()].settings)
}

fn starts_at_earliest(group: GroupIndex, simulation: &Simulation) -> bool {
    settings(group, simulation).is_some_and(|it| it.offset_reset == OffsetReset::Earliest)
}

/// The start of real clients is unknown, so their offsets count at once.
#[cold]
fn has_started(group: GroupIndex, simulation: &Simulation) -> bool {
    let now = simulation.now();
    let mut members = simulation.members_of(group).peekable();
    members.peek().is_none()
        || members.any(|it| simulation.deployed_at(it).is_some_and(|at| at <= now))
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
        // A sample can precede the reading that notes the start.
        if self.started_at.is_none() && !has_started(group, simulation) {
            return None;
        }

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
        if starts_at_earliest(group, simulation) {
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
        let now = simulation.now();
        self.set_lag(total, now);

        let mut backlog = members.iter().map(|it| in_processing(it, now)).sum();
        if let Some(unread) = simulation.unread_in_background(view.index) {
            self.joined_at.get_or_insert(now);
            backlog = unread as f64;
        } else if self.joined_at.is_some() {
            backlog += unread as f64;
            self.read_waits(view, members, simulation);
        }
        self.backlog.push(backlog as f32, written);
        if self.peak_backlog.0 <= backlog as f32 {
            self.peak_backlog = (backlog as f32, now);
        }
        if now.as_millis().is_multiple_of(1_000) {
            self.follow_trouble(simulation);
        }
    }

    /// Its backlog in seconds of its own traffic, less the time that a routine transaction keeps
    /// records from being read.
    pub(crate) fn seconds_behind(&self, config: &Config) -> f32 {
        let seconds = self.backlog.last() / self.backlog.notable_level();
        if seconds > CAUGHT_UP && config.is_transactional() {
            return seconds - routine_wait(config).as_seconds() as f32;
        }
        seconds
    }

    /// A group is behind from a stall or a costly backlog on, until it has caught up.
    fn follow_trouble(&mut self, simulation: &Simulation) {
        let now = simulation.now();
        let limit = if self.is_behind { CAUGHT_UP } else { WAIT_COST };
        self.is_behind = self.waits.stall.is_some_and(|it| it.until == now)
            || (self.backlog.last() > 0.0 && limit <= self.seconds_behind(simulation.config()));
        if self.is_behind {
            self.trouble.note_trouble(now);
        }
    }

    /// Reads only the lag, at the end of a run that lies between two readings.
    pub(crate) fn read_end(&mut self, view: &GroupView, simulation: &Simulation) {
        self.set_lag(self.lag_in(view, simulation), simulation.now());
    }

    fn set_lag(&mut self, lag: Option<u64>, now: SimTime) {
        self.lag = lag;
        if self.peak_lag < lag {
            self.peak_lag = lag;
            self.peak_at = now;
        }
    }

    /// The offsets that it has passed over because its start-up was held up, and it then began at
    /// the end of the log. The engine counts those of added partitions itself.
    pub(crate) fn skipped_at_start(&self, group: GroupIndex, simulation: &Simulation) -> u64 {
        let late = self.late_partitions.iter().copied();
        self.passed_over(group, late, simulation)
    }

    /// The same in all its partitions, however quickly it has joined.
    pub(crate) fn missed_while_joining(&self, view: &GroupView, simulation: &Simulation) -> u64 {
        if starts_at_earliest(view.index, simulation) {
            return 0;
        }

        let partitions = view.partitions.iter().map(|it| it.partition);
        self.passed_over(view.index, partitions, simulation)
    }

    fn passed_over(
        &self,
        group: GroupIndex,
        partitions: impl Iterator<Item = PartitionIndex>,
        simulation: &Simulation,
    ) -> u64 {
        let skipped = partitions.filter_map(|partition| {
            let first = simulation.covered_by(group, partition)?.first;
            let due = self.start_offsets.get(&partition).copied().unwrap_or(0);
            let is_counted = simulation.skipped(group, partition).at_start > 0;
            (!is_counted).then(|| first.saturating_sub(due))
        });
        skipped.sum()
    }

    fn follow_start(&mut self, view: &GroupView, simulation: &Simulation) {
        let now = simulation.now();
        if self.started_at.is_none() {
            if !has_started(view.index, simulation) {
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

            if is_overdue && !starts_at_earliest(view.index, simulation) {
                let late = partitions.iter().filter(|it| {
                    it.lag().is_none() && simulation.covered_by(view.index, it.partition).is_none()
                });
                self.late_partitions = late.map(|it| it.partition).collect();
            }
        }
    }

    /// `None` if there is nothing to read. With `read_committed`, the records of an open
    /// transaction are not yet readable.
    #[inline]
    fn readable(
        &self,
        group: GroupIndex,
        view: &GroupPartitionView,
        simulation: &Simulation,
    ) -> Option<Readable> {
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
        (next < end).then_some(Readable {
            partition: view.partition,
            owner: view.owner,
            next,
            end,
        })
    }

    fn read_waits(&mut self, view: &GroupView, members: &[&ConsumerView], simulation: &Simulation) {
        let is_busy = |owner| members.iter().any(|it| it.index == owner && is_working(it));
        let mut waits = std::mem::take(&mut self.waits);
        let partitions = view.partitions.iter();
        let readable = partitions.filter_map(|it| self.readable(view.index, it, simulation));
        waits.read(readable, is_busy, simulation.now());
        self.waits = waits;
    }

    /// The approximate bytes that a clone copies.
    pub(crate) fn bytes(&self) -> usize {
        self.backlog.bytes()
            + self.waits.bytes()
            + self.start_offsets.len() * size_of::<(PartitionIndex, u64)>()
    }
}

impl GroupLags for Vec<GroupAccount> {
    fn partition_lag(
        &self,
        group: GroupIndex,
        view: &GroupPartitionView,
        simulation: &Simulation,
    ) -> Option<u64> {
        self.get(group.index())?
            .partition_lag(group, view, simulation)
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

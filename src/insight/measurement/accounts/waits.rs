//! For how long the records of a group's partitions wait unread. That does not depend on the
//! amount of traffic, as lag does.

use super::READING_INTERVAL;
use crate::sim::ids::{ConsumerIndex, PartitionIndex};
use crate::sim::time::{SimSpan, SimTime};

/// A record that waits this long shows a stall. A rebalance or a failover takes less, and so does a
/// restart of 10 s, wherever it begins.
const STALL: SimSpan = SimSpan::from_millis(10_500);

#[derive(Clone, Debug, Default)]
pub(crate) struct Waits {
    /// The latest time at which a partition had not been read for [`STALL`].
    pub(crate) stall: Option<Stall>,
    /// `None` before the first reading.
    longest: Option<SimSpan>,
    /// In the order of topics and numbers.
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

/// A partition with records that the group could read.
#[derive(Clone, Copy)]
pub(super) struct Readable {
    pub(super) partition: PartitionIndex,
    pub(super) owner: Option<ConsumerIndex>,
    pub(super) next: u64,
    pub(super) end: u64,
}

/// Follows the newest record of a partition until it is read, and then the newest one again.
#[derive(Clone, Copy, Debug)]
struct Unread {
    partition: PartitionIndex,
    /// The offset after that record, and when it became readable.
    end: u64,
    since: SimTime,
    /// The group's next offset, and when the group last made progress.
    next: u64,
    moved_at: SimTime,
}

impl Waits {
    /// Whether a record has waited as long as in a stall; `None` if that is not measured.
    pub(crate) fn has_been_long(&self) -> Option<bool> {
        Some(STALL <= self.longest?)
    }

    /// Whether the last reading was the first to find a partition stalled.
    pub(crate) fn has_just_stalled(&self) -> bool {
        self.stall.is_some_and(|it| {
            it.until == self.read_at && it.until.since(it.since) < STALL + READING_INTERVAL
        })
    }

    /// Takes a reading, in the order of topics and numbers. A partition has not stalled while its
    /// member `is_busy`, because one that works through a backlog reads its partitions in turn.
    pub(super) fn read(
        &mut self,
        partitions: impl Iterator<Item = Readable>,
        is_busy: impl Fn(ConsumerIndex) -> bool,
        now: SimTime,
    ) {
        // Whatever has changed did so after the previous reading.
        let previous = now - READING_INTERVAL;
        let mut earlier = std::mem::take(&mut self.unread).into_iter().peekable();
        let mut longest = self.longest.unwrap_or_default();
        let mut stall = None;
        for Readable {
            partition,
            owner,
            next,
            end,
        } in partitions
        {
            let is_before = |it: &Unread| it.partition.name() < partition.name();
            while earlier.next_if(is_before).is_some() {}
            let known = earlier.next_if(|it| it.partition == partition);
            let waiting = known.filter(|it| next < it.end && it.end <= end);

            let stuck = waiting.filter(|it| it.next == next && !owner.is_some_and(&is_busy));
            let unread = Unread {
                partition,
                end: waiting.map_or(end, |it| it.end),
                since: waiting.map_or(previous, |it| it.since),
                next,
                moved_at: stuck.map_or(previous, |it| it.moved_at),
            };
            if STALL <= now.since(unread.moved_at) {
                stall = Some(Stall::with(stall, unread, now));
            }
            longest = longest.max(now.since(unread.since));
            self.unread.push(unread);
        }

        self.longest = Some(longest);
        self.stall = stall.or(self.stall);
        self.read_at = now;
    }

    /// The approximate bytes that a clone copies.
    pub(super) fn bytes(&self) -> usize {
        size_of_val(self.unread.as_slice())
    }
}

impl Stall {
    /// Adds one more partition to those that are `known` to have stalled.
    fn with(known: Option<Self>, unread: Unread, now: SimTime) -> Self {
        let longer = known.filter(|it| it.since <= unread.moved_at);
        Self {
            partition: longer.map_or(unread.partition, |it| it.partition),
            partitions: known.map_or(0, |it| it.partitions) + 1,
            since: longer.map_or(unread.moved_at, |it| it.since),
            until: now,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::testing;
    use crate::sim::Simulation;

    /// A partition gets a record at each of `readings`, and `next` gives the group's offset then.
    fn waits(readings: u64, next: fn(u64) -> u64, is_busy: bool) -> Waits {
        let simulation = Simulation::new(testing::config());
        let partition = simulation.partitions().next().unwrap();
        let mut waits = Waits::default();
        for end in 1..=readings {
            let readable = Readable {
                partition,
                owner: Some(ConsumerIndex(0)),
                next: next(end),
                end,
            };
            let now = SimTime::ZERO + READING_INTERVAL.times(end);
            waits.read([readable].into_iter(), |_| is_busy, now);
        }
        waits
    }

    #[test]
    fn a_partition_stalls_after_ten_and_a_half_seconds_without_a_read() {
        let [before, at, after] = [104, 105, 106].map(|it| waits(it, |_| 0, false));
        assert!(before.stall.is_none() && before.has_been_long() == Some(false));
        assert!(at.has_just_stalled() && at.has_been_long() == Some(true));
        assert!(after.stall.is_some() && !after.has_just_stalled());
    }

    #[test]
    fn a_busy_or_slow_member_makes_records_wait_but_has_not_stalled() {
        // At half the rate, a record that is written at 12.8 s is read at 25.6 s.
        for waits in [waits(200, |_| 0, true), waits(600, |end| end / 2, false)] {
            assert!(waits.stall.is_none() && waits.has_been_long() == Some(true));
        }
    }

    #[test]
    fn a_group_that_is_always_one_record_behind_has_no_long_wait() {
        assert_eq!(
            waits(600, |end| end - 1, false).has_been_long(),
            Some(false)
        );
    }
}

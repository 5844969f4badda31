//! The simulation engine's event queue, ordered by simulated time, then by the rank of the
//! scheduling entity, then by that entity's sequence number.
//!
//! The sequence number is per entity, because a global counter would depend on how far producers
//! ran ahead, and so on how a run is sliced.
//!
//! Events of the next milliseconds wait unsorted in a timing wheel, and are sorted a slot at a time
//! shortly before they are due. Everything else waits in a heap.

mod sorted;
mod timers;
mod wheel;

use std::cmp::Ordering;
use std::collections::BinaryHeap;

use sorted::Sorted;
pub(crate) use timers::Timer;
use timers::Timers;
use wheel::Wheel;

use crate::sim::time::SimTime;

/// Identifies the entity that scheduled an event. At equal times, lower ranks go first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Rank(pub u32);

impl Rank {
    /// A producer's wake-up, which follows all other events of that time except commands.
    pub(crate) const RUN: Self = Self((1 << RANK_BITS) - 2);
    /// A command, which comes last at its time, because a user who types it has seen all other
    /// events of that time.
    pub(crate) const COMMAND: Self = Self((1 << RANK_BITS) - 1);
}

/// Events that are sorted in advance, so that [`EventQueue::upcoming`] can name them.
const LOOKAHEAD: usize = 16;
/// More events are sorted once fewer than this are left, so that one call sorts several slots.
const LOOKAHEAD_MIN: usize = 8;
/// The most slots past the next event that are sorted in advance.
const LOOKAHEAD_SLOTS: u64 = 16;
/// An event that would move more sorted events than this goes to the heap instead.
const INSERTION_MAX: usize = 64;

/// Events in order.
#[derive(Clone, Debug)]
pub(crate) struct EventQueue<E> {
    /// Events of the slots that the wheel has passed, in order.
    sorted: Sorted<E>,
    wheel: Wheel<E>,
    heap: BinaryHeap<Entry<E>>,
    timers: Timers<E>,
    numbers: Vec<u64>,
}

#[derive(Clone, Copy, Debug)]
struct Entry<E> {
    /// Time, rank and sequence number, most significant first, compared as one.
    key: u128,
    event: E,
}

/// The bits of a key for the sequence number and for the rank. The time has the rest.
const NUMBER_BITS: u32 = 40;
const RANK_BITS: u32 = 24;

/// An entity's sequence number wraps after 10¹² events.
const NUMBER_MAX: u64 = (1 << NUMBER_BITS) - 1;

/// The key of no event.
const NEVER: u128 = u128::MAX;

impl<E: Copy> EventQueue<E> {
    /// An empty queue for entities with ranks below `ranks`.
    pub fn new(ranks: usize) -> Self {
        Self {
            sorted: Sorted::new(),
            wheel: Wheel::new(),
            heap: BinaryHeap::new(),
            timers: Timers::new(),
            numbers: vec![0; ranks],
        }
    }

    /// Makes room for the entities with ranks below `ranks`.
    pub(crate) fn reserve_ranks(&mut self, ranks: usize) {
        self.numbers.resize(ranks, 0);
    }

    /// Schedules `event` at `at`, on behalf of the entity `rank`.
    #[inline]
    pub fn push(&mut self, at: SimTime, rank: Rank, event: E) {
        let number = self.next_number(rank);
        self.push_numbered(at, rank, number, event);
    }

    /// Like [`EventQueue::push`], for an event that makes the timer's earlier ones pointless. They
    /// may be dropped, so that timeouts which rarely expire do not pile up.
    pub(crate) fn push_latest(&mut self, timer: Timer, (at, rank): (SimTime, Rank), event: E) {
        let entry = Entry::new(at, rank, self.next_number(rank), event);
        if self.wheel.reaches(at) {
            self.insert(entry);
        } else {
            self.timers.set(timer, entry);
        }
    }

    /// Schedules `event` under an explicit number, for the ranks above all entities.
    #[inline]
    pub(crate) fn push_numbered(&mut self, at: SimTime, rank: Rank, number: u64, event: E) {
        self.insert(Entry::new(at, rank, number, event));
    }

    #[inline]
    fn next_number(&mut self, rank: Rank) -> u64 {
        let number = &mut self.numbers[rank.0 as usize];
        *number += 1;
        *number
    }

    #[inline]
    fn insert(&mut self, entry: Entry<E>) {
        if self.wheel.reaches(entry.at()) && !self.wheel.has_passed(entry.at()) {
            self.wheel.push(entry);
        } else {
            self.insert_outside_wheel(entry);
        }
    }

    #[inline(never)]
    fn insert_outside_wheel(&mut self, entry: Entry<E>) {
        if !(self.wheel.reaches(entry.at()) && self.sorted.insert(entry, INSERTION_MAX)) {
            self.heap.push(entry);
        }
    }

    /// Gives each event the time that `new_time` returns, which must not be in the past. Events
    /// keep their rank and number. Those of [`EventQueue::push_latest`] may be left out.
    pub(crate) fn reschedule(&mut self, mut new_time: impl FnMut(SimTime, E) -> SimTime) {
        let mut entries = std::mem::take(&mut self.heap).into_vec();
        entries.extend(std::iter::from_fn(|| self.sorted.pop_front()));
        entries.extend(self.wheel.take_all());
        for mut entry in entries {
            let at = new_time(entry.at(), entry.event);
            entry.key = u128::from(at.as_nanos()) << u64::BITS | u128::from(entry.key as u64);
            self.insert(entry);
        }
    }

    /// The events in no particular order. Those of [`EventQueue::push_latest`] may be left out.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (SimTime, E)> {
        let near = self.sorted.iter().chain(self.wheel.iter());
        near.chain(&self.heap).map(|it| (it.at(), it.event))
    }

    /// Removes the matching events among those of [`EventQueue::iter`].
    pub(crate) fn remove(&mut self, matches: impl Fn(E) -> bool) {
        self.heap.retain(|it| !matches(it.event));

        let mut near: Vec<_> = std::iter::from_fn(|| self.sorted.pop_front()).collect();
        near.extend(self.wheel.take_all());
        for entry in near.into_iter().filter(|it| !matches(it.event)) {
            self.insert(entry);
        }
    }

    /// Events that are scheduled.
    pub fn len(&self) -> usize {
        self.sorted.len() + self.wheel.len() + self.heap.len() + self.timers.len()
    }

    /// No event is due before this time.
    pub fn next_at(&self) -> Option<SimTime> {
        let near = self.sorted.get(0).map(|it| it.key);
        let near = near.or_else(|| self.wheel.first_key()).unwrap_or(NEVER);
        let key = near.min(self.first_distant());
        (key != NEVER).then(|| time_of(key))
    }

    /// The event that will probably be taken after so many others.
    #[inline]
    pub(crate) fn upcoming(&self, after: usize) -> Option<&E> {
        self.sorted.get(after).map(|entry| &entry.event)
    }

    pub(crate) fn prefetch_timer(&self, timer: Timer) {
        self.timers.prefetch(timer);
    }

    /// Takes the next event, unless it is due after `limit`.
    #[inline]
    pub(crate) fn pop_until(&mut self, limit: SimTime) -> Option<(SimTime, E)> {
        if self.sorted.len() < LOOKAHEAD_MIN {
            self.sort_more(limit);
        }
        let distant = self.first_distant();
        let entry = match self.sorted.get(0) {
            Some(first) if first.key < distant && first.at() > limit => None,
            Some(first) if first.key < distant => self.sorted.pop_front(),
            _ => self.pop_distant(limit),
        };
        entry.map(|entry| (entry.at(), entry.event))
    }

    #[inline]
    fn first_distant(&self) -> u128 {
        let heap = self.heap.peek().map_or(NEVER, |it| it.key);
        heap.min(self.timers.first_key())
    }

    /// Turns the wheel until enough events are sorted, or the next ones are far off.
    fn sort_more(&mut self, limit: SimTime) {
        while self.sorted.len() < LOOKAHEAD {
            let (until, slack) = match self.sorted.get(0) {
                Some(first) => (first.at(), LOOKAHEAD_SLOTS),
                None => (limit.min(time_of(self.first_distant())), 0),
            };
            if !self.wheel.turn((until, slack), &mut self.sorted) {
                return;
            }
        }
        self.wheel.prefetch_next();
    }

    #[inline(never)]
    fn pop_distant(&mut self, limit: SimTime) -> Option<Entry<E>> {
        loop {
            self.sort_more(limit);
            let near = self.sorted.get(0).map_or(NEVER, |it| it.key);
            let key = near.min(self.first_distant());
            if key == NEVER || time_of(key) > limit {
                return None;
            }
            if key == near {
                return self.sorted.pop_front();
            }
            if key != self.timers.first_key() {
                return self.heap.pop();
            }
            if let Some(entry) = self.timers.pop() {
                return Some(entry);
            }
        }
    }
}

#[inline]
fn time_of(key: u128) -> SimTime {
    SimTime::from_nanos((key >> u64::BITS) as u64)
}

impl<E> Entry<E> {
    #[inline]
    fn new(at: SimTime, rank: Rank, number: u64, event: E) -> Self {
        let order = u64::from(rank.0) << NUMBER_BITS | (number & NUMBER_MAX);
        let key = u128::from(at.as_nanos()) << u64::BITS | u128::from(order);
        Self { key, event }
    }

    #[inline]
    fn at(&self) -> SimTime {
        time_of(self.key)
    }
}

impl<E> PartialEq for Entry<E> {
    fn eq(&self, other: &Self) -> bool {
        self.key == other.key
    }
}

impl<E> Eq for Entry<E> {}

impl<E> PartialOrd for Entry<E> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<E> Ord for Entry<E> {
    /// Reversed, because the standard heap returns its largest element first.
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        other.key.cmp(&self.key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::{BTreeMap, BTreeSet};

    #[test]
    fn equal_times_keep_the_order_of_ranks_and_then_of_scheduling() {
        let mut queue = EventQueue::new(3);
        queue.push(SimTime::from_millis(1), Rank(2), "c");
        queue.push(SimTime::from_millis(1), Rank(1), "a");
        queue.push(SimTime::from_millis(1), Rank(1), "b");
        queue.push_numbered(SimTime::from_millis(1), Rank::COMMAND, 0, "e");
        queue.push_numbered(SimTime::from_millis(1), Rank::RUN, 0, "d");
        let order: Vec<_> = std::iter::from_fn(|| queue.pop_until(SimTime::NEVER))
            .map(|(_, e)| e)
            .collect();
        assert_eq!(order, ["a", "b", "c", "d", "e"]);
    }

    #[test]
    fn nothing_comes_out_before_its_time() {
        let mut queue = EventQueue::new(1);
        queue.push(SimTime::from_millis(5), Rank(0), ());
        assert_eq!(queue.pop_until(SimTime::from_millis(4)), None);
        assert_eq!(queue.next_at(), Some(SimTime::from_millis(5)));
    }

    #[test]
    fn a_repeatedly_reset_timer_keeps_only_its_latest_queue_entry() {
        let mut queue = EventQueue::new(1);
        for number in 0..1_000 {
            let at = SimTime::from_millis(30_000 + number);
            queue.push_latest(Timer::Purgatory(0), (at, Rank(0)), number);
        }
        assert_eq!(queue.len(), 1);
        let last = (SimTime::from_millis(30_999), 999);
        assert_eq!(queue.pop_until(SimTime::NEVER), Some(last));
        assert_eq!(queue.pop_until(SimTime::NEVER), None);
    }

    proptest! {
        /// Delays range from ties to a minute, so every structure of the queue takes part.
        #[test]
        fn any_mix_of_pushes_and_pops_agrees_with_a_sorted_set(
            steps in prop::collection::vec((0_u32..37, any::<u64>(), 0_u32..4, 0..8), 0..2_000),
        ) {
            let mut queue = EventQueue::new(4);
            let mut expected = BTreeSet::<(SimTime, u32, usize)>::new();
            let mut now = 0;
            let mut latest = BTreeMap::new();
            for (id, (bits, draw, rank, kind)) in steps.into_iter().enumerate() {
                let at = SimTime::from_nanos(now + draw % (1 << bits));
                if kind == 0 {
                    let is_current = |id: &usize| expected.iter().any(|(.., it)| it == id);
                    let popped: Vec<_> = std::iter::from_fn(|| queue.pop_until(at))
                        .map(|(_, id)| id).filter(is_current).collect();
                    let later = expected.split_off(&(at, u32::MAX, 0));
                    let due = std::mem::replace(&mut expected, later);
                    prop_assert_eq!(popped, due.iter().map(|it| it.2).collect::<Vec<_>>());
                    now = at.as_nanos();
                    continue;
                }
                expected.insert((at, rank, id));
                if kind == 1 {
                    queue.push_latest(Timer::Fetch(rank), (at, Rank(rank)), id);
                    if let Some(superseded) = latest.insert(rank, (at, rank, id)) {
                        expected.remove(&superseded);
                    }
                } else {
                    queue.push(at, Rank(rank), id);
                }
                prop_assert!(queue.next_at().is_some_and(|next| next <= at));
            }
        }

        #[test]
        fn events_come_out_sorted_and_none_is_lost(
            times in prop::collection::vec((0_u64..50, 0_u32..4), 0..200),
        ) {
            let mut queue = EventQueue::new(4);
            for (i, (at, rank)) in times.iter().enumerate() {
                queue.push(SimTime::from_nanos(*at), Rank(*rank), i);
            }
            let out: Vec<_> = std::iter::from_fn(|| queue.pop_until(SimTime::NEVER)).collect();
            let mut expected: Vec<_> = times.iter().enumerate()
                .map(|(i, (at, rank))| (SimTime::from_nanos(*at), Rank(*rank), i)).collect();
            expected.sort();
            let expected: Vec<_> = expected.into_iter().map(|(at, _, i)| (at, i)).collect();
            prop_assert_eq!(out, expected);
        }
    }
}

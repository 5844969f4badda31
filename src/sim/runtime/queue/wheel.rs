//! The event queue's timing wheel: an unsorted event list for each short slot of the near future.

use super::Entry;
use super::sorted::Sorted;
use crate::sim::cache::prefetch_start;
use crate::sim::time::SimTime;

/// A slot lasts 2¹² ns, about 4 µs.
const SLOT_BITS: u32 = 12;
/// The wheel covers 17 ms: round trips, `linger.ms` and the gaps between records.
const SLOTS: u64 = 4_096;
const WORDS: usize = SLOTS as usize / 64;

#[derive(Clone, Debug)]
pub(super) struct Wheel<E> {
    /// The first slot that has not been passed.
    next: u64,
    /// One bit for each slot with events, and one for each word of those that is not zero.
    occupied: [u64; WORDS],
    summary: u64,
    /// By occupied slot: its index in `lists`.
    slots: Box<[u16; SLOTS as usize]>,
    lists: Vec<Vec<Entry<E>>>,
    free: Vec<u16>,
    len: usize,
}

const _: () = assert!(WORDS == 64, "the summary is one word");

#[inline]
const fn slot_of(at: SimTime) -> u64 {
    at.as_nanos() >> SLOT_BITS
}

impl<E: Copy> Wheel<E> {
    pub(super) fn new() -> Self {
        Self {
            next: 0,
            occupied: [0; WORDS],
            summary: 0,
            slots: Box::new([0; SLOTS as usize]),
            lists: Vec::new(),
            free: Vec::new(),
            len: 0,
        }
    }

    pub(super) const fn len(&self) -> usize {
        self.len
    }

    pub(super) const fn reaches(&self, at: SimTime) -> bool {
        slot_of(at) < self.next + SLOTS
    }

    pub(super) const fn has_passed(&self, at: SimTime) -> bool {
        slot_of(at) < self.next
    }

    /// Takes an event that the wheel reaches and has not passed.
    #[inline]
    pub(super) fn push(&mut self, entry: Entry<E>) {
        let slot = (slot_of(entry.at()) % SLOTS) as usize;
        let word = &mut self.occupied[slot / 64];
        let bit = 1 << (slot % 64);
        if *word & bit == 0 {
            *word |= bit;
            self.summary |= 1 << (slot / 64);
            self.slots[slot] = self.free.pop().unwrap_or_else(|| self.new_list());
        }
        self.lists[usize::from(self.slots[slot])].push(entry);
        self.len += 1;
    }

    #[cold]
    fn new_list(&mut self) -> u16 {
        self.lists.push(Vec::new());
        (self.lists.len() - 1) as u16
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Entry<E>> {
        self.lists.iter().flatten()
    }

    /// Removes all events, without turning.
    pub(super) fn take_all(&mut self) -> impl Iterator<Item = Entry<E>> + use<E> {
        let empty = Self {
            next: self.next,
            ..Self::new()
        };
        std::mem::replace(self, empty).lists.into_iter().flatten()
    }

    pub(super) fn first_key(&self) -> Option<u128> {
        let list = self.slots[(self.first_occupied()? % SLOTS) as usize];
        self.lists[usize::from(list)].iter().map(|it| it.key).min()
    }

    /// Appends the events of the first occupied slot to `sorted`, unless that lies more than
    /// `slack` slots after `until`. Returns whether it did.
    #[inline]
    pub(super) fn turn(&mut self, (until, slack): (SimTime, u64), sorted: &mut Sorted<E>) -> bool {
        let Some(first) = self.first_occupied() else {
            if until != SimTime::NEVER {
                self.next = self.next.max(slot_of(until));
            }
            return false;
        };
        if first > slot_of(until) + slack {
            self.next = self.next.max(slot_of(until));
            return false;
        }
        self.next = first + 1;
        let slot = (first % SLOTS) as usize;
        self.occupied[slot / 64] &= !(1 << (slot % 64));
        if self.occupied[slot / 64] == 0 {
            self.summary &= !(1 << (slot / 64));
        }
        self.free.push(self.slots[slot]);
        let list = &mut self.lists[usize::from(self.slots[slot])];
        self.len -= list.len();
        list.sort_unstable_by_key(|entry| entry.key);
        sorted.extend(list);
        list.clear();
        true
    }

    /// Prefetches the events that the next turn takes.
    pub(super) fn prefetch_next(&self) {
        if let Some(next) = self.first_occupied() {
            prefetch_start(&self.lists[usize::from(self.slots[(next % SLOTS) as usize])]);
        }
    }

    #[inline]
    fn first_occupied(&self) -> Option<u64> {
        if self.summary == 0 {
            return None;
        }
        let word = (self.next % SLOTS / 64) as u32;
        let bit = self.next % 64;
        let rest = self.occupied[word as usize] >> bit;
        if rest != 0 {
            return Some(self.next + u64::from(rest.trailing_zeros()));
        }
        // This may come round to the same word, whose lower bits are the last slots.
        let ahead = self.summary.rotate_right(word + 1).trailing_zeros() + 1;
        let found = self.occupied[(word + ahead) as usize % WORDS].trailing_zeros();
        Some(self.next - bit + u64::from(ahead * 64 + found))
    }
}

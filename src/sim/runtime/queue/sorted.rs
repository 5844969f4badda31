//! The next events of the simulation's event queue, in order, in one contiguous slice.
//!
//! Unlike a ring buffer, it needs no wrapping arithmetic to look ahead, which the engine does four
//! times for each event.

use super::Entry;

/// The free slots that are kept before the first entry, for insertions.
const SLACK: usize = 16;
/// The entries move back to the start once this many slots before them are free.
const FREE_MAX: usize = 128;

#[derive(Clone, Debug)]
pub(super) struct Sorted<E> {
    /// The slots before `first` hold stale copies.
    slots: Vec<Entry<E>>,
    first: usize,
}

impl<E: Copy> Sorted<E> {
    pub(super) const fn new() -> Self {
        Self {
            slots: Vec::new(),
            first: 0,
        }
    }

    #[inline]
    pub(super) fn len(&self) -> usize {
        self.slots.len() - self.first
    }

    #[inline]
    pub(super) fn get(&self, index: usize) -> Option<&Entry<E>> {
        self.slots.get(self.first + index)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Entry<E>> {
        self.slots[self.first..].iter()
    }

    #[inline]
    pub(super) fn pop_front(&mut self) -> Option<Entry<E>> {
        let entry = *self.get(0)?;
        self.first += 1;
        Some(entry)
    }

    /// Appends sorted entries that are later than all present ones.
    #[inline]
    pub(super) fn extend(&mut self, entries: &[Entry<E>]) {
        if self.first > FREE_MAX {
            self.slots.drain(..self.first - SLACK);
            self.first = SLACK;
        }
        self.slots.extend_from_slice(entries);
    }

    /// Inserts an entry in order, and returns `true`, unless `moves_max` entries precede it.
    pub(super) fn insert(&mut self, entry: Entry<E>, moves_max: usize) -> bool {
        let present = &self.slots[self.first..];
        if present
            .get(moves_max - 1)
            .is_some_and(|it| it.key < entry.key)
        {
            return false;
        }
        if self.first == 0 {
            self.make_room(entry);
        }
        self.first -= 1;
        let slots = &mut self.slots[self.first..];
        let mut index = 0;
        while let Some(&next) = slots.get(index + 1).filter(|it| it.key < entry.key) {
            slots[index] = next;
            index += 1;
        }
        slots[index] = entry;
        true
    }

    /// The room grows with the entries, so that insertions take amortized constant time.
    #[cold]
    fn make_room(&mut self, filler: Entry<E>) {
        self.first = SLACK + self.slots.len() / 4;
        self.slots
            .splice(..0, std::iter::repeat_n(filler, self.first));
    }
}

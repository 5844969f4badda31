//! The event queue's storage for timeouts that are usually reset long before they expire, such as
//! fetch and purgatory deadlines.
//!
//! Postponing one only overwrites it. Its heap entry moves when the old deadline comes up.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use super::{Entry, NEVER};
use crate::sim::cache::prefetch_at;

/// Names a timer.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Timer {
    /// Of the Produce request in this slot.
    Purgatory(u32),
    /// Of the consumer's Fetch request in this slot.
    Fetch(u32),
    /// Of the consumer with this index.
    Consumer(u32),
}

#[derive(Clone, Debug)]
pub(super) struct Timers<E> {
    /// By kind and number; `None` where the timer is not set.
    states: [Vec<Option<State<E>>>; 3],
    heap: BinaryHeap<Reverse<(u128, u32, u32)>>,
    first_key: u128,
}

#[derive(Clone, Copy, Debug)]
#[repr(align(64))]
struct State<E> {
    entry: Entry<E>,
    /// The key under which it is in the heap; never above its own.
    queued: u128,
}

impl Timer {
    #[inline]
    const fn index(self) -> (u32, u32) {
        match self {
            Self::Purgatory(number) => (0, number),
            Self::Fetch(number) => (1, number),
            Self::Consumer(number) => (2, number),
        }
    }
}

impl<E: Copy> Timers<E> {
    pub(super) fn prefetch(&self, timer: Timer) {
        let (kind, number) = timer.index();
        prefetch_at(&self.states[kind as usize], number as usize);
    }

    pub(super) fn new() -> Self {
        Self {
            states: Default::default(),
            heap: BinaryHeap::new(),
            first_key: NEVER,
        }
    }

    pub(super) fn len(&self) -> usize {
        self.heap.len()
    }

    /// No timer has a lower key.
    #[inline]
    pub(super) const fn first_key(&self) -> u128 {
        self.first_key
    }

    pub(super) fn set(&mut self, timer: Timer, entry: Entry<E>) {
        let (kind, number) = timer.index();
        let states = &mut self.states[kind as usize];
        if states.len() <= number as usize {
            states.resize(number as usize + 1, None);
        }
        match &mut states[number as usize] {
            Some(state) if state.queued <= entry.key => state.entry = entry,
            state => {
                let queued = entry.key;
                *state = Some(State { entry, queued });
                self.heap.push(Reverse((queued, kind, number)));
                self.first_key = self.first_key.min(queued);
            }
        }
    }

    /// Removes the first key, and returns its event unless the timer has moved since.
    pub(super) fn pop(&mut self) -> Option<Entry<E>> {
        let Reverse((key, kind, number)) = self.heap.pop()?;
        let state = &mut self.states[kind as usize][number as usize];
        let expired = state.take_if(|it| it.queued == key && it.entry.key == key);
        if let Some(postponed) = state.as_mut().filter(|it| it.queued == key) {
            postponed.queued = postponed.entry.key;
            self.heap.push(Reverse((postponed.queued, kind, number)));
        }
        self.first_key = self.heap.peek().map_or(NEVER, |first| first.0.0);
        expired.map(|it| it.entry)
    }
}

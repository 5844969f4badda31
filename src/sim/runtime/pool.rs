//! Slots that are reused without dropping their contents, so that buffers keep their capacity.

use std::ops::{Index, IndexMut};

#[derive(Clone, Debug)]
pub(crate) struct Pool<T> {
    slots: Vec<T>,
    free: Vec<u32>,
}

impl<T> Default for Pool<T> {
    fn default() -> Self {
        Self {
            slots: Vec::new(),
            free: Vec::new(),
        }
    }
}

impl<T> Pool<T> {
    /// The most recently released slot with its old contents, or a new one from `create`.
    #[inline]
    pub(crate) fn acquire(&mut self, create: impl FnOnce() -> T) -> u32 {
        self.free.pop().unwrap_or_else(|| {
            self.slots.push(create());
            self.slots.len() as u32 - 1
        })
    }

    #[inline]
    pub(crate) fn release(&mut self, slot: u32) {
        self.free.push(slot);
    }

    /// Every slot in index order, including released ones.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &T> {
        self.slots.iter()
    }

    #[cfg(test)]
    pub(crate) fn in_use(&self) -> usize {
        self.slots.len() - self.free.len()
    }
}

impl<T> Index<u32> for Pool<T> {
    type Output = T;

    #[inline]
    fn index(&self, slot: u32) -> &T {
        &self.slots[slot as usize]
    }
}

impl<T> IndexMut<u32> for Pool<T> {
    #[inline]
    fn index_mut(&mut self, slot: u32) -> &mut T {
        &mut self.slots[slot as usize]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_released_slot_is_reused_with_its_contents() {
        let mut pool = Pool::default();
        let [first, second] = ["first", "second"].map(|name| pool.acquire(|| name));
        pool.release(first);
        assert_eq!(pool.acquire(|| "third"), first);
        assert_eq!([pool[first], pool[second]], ["first", "second"]);
        assert_eq!(pool.in_use(), 2);
    }
}

//! An object pool for the engine's requests and sessions. Slots are reused without dropping their
//! contents, so that buffers keep their capacity.

use std::ops::{Index, IndexMut};

use smallvec::SmallVec;

#[derive(Clone, Debug)]
pub(crate) struct Pool<T> {
    slots: Vec<T>,
    free: Vec<u32>,
    /// One bit for each slot in use.
    used: SmallVec<[u64; 2]>,
}

impl<T> Default for Pool<T> {
    fn default() -> Self {
        Self {
            slots: Vec::new(),
            free: Vec::new(),
            used: SmallVec::new(),
        }
    }
}

impl<T> Pool<T> {
    /// The most recently released slot with its old contents, or a new one from `create`.
    #[inline]
    pub(crate) fn acquire(&mut self, create: impl FnOnce() -> T) -> u32 {
        let slot = self.free.pop().unwrap_or_else(|| {
            self.slots.push(create());
            self.used.resize(self.slots.len().div_ceil(64), 0);
            self.slots.len() as u32 - 1
        });
        self.used[slot as usize / 64] |= 1 << (slot % 64);
        slot
    }

    #[inline]
    pub(crate) fn release(&mut self, slot: u32) {
        self.used[slot as usize / 64] &= !(1 << (slot % 64));
        self.free.push(slot);
    }

    /// The slots in use, in index order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (u32, &T)> {
        let words = (0_u32..).step_by(64).zip(&self.used);
        let slots = words.flat_map(|(first, &word)| ones(word.into()).map(move |bit| first + bit));
        slots.map(|slot| (slot, &self[slot]))
    }

    /// Prefetches the start of a slot, which need not exist.
    #[inline]
    pub(crate) fn prefetch(&self, slot: u32) {
        super::cache::prefetch_at(&self.slots, slot as usize);
    }

    /// Slots, whether in use or not.
    pub(crate) fn capacity(&self) -> usize {
        self.slots.len()
    }

    #[inline]
    pub(crate) fn in_use(&self) -> usize {
        self.slots.len() - self.free.len()
    }
}

/// The positions of the bits that are set, lowest first.
#[inline]
pub(crate) fn ones(mut bits: u128) -> impl Iterator<Item = u32> {
    std::iter::from_fn(move || {
        let bit = (bits != 0).then(|| bits.trailing_zeros())?;
        bits &= bits - 1;
        Some(bit)
    })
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
        assert!(pool.iter().eq([(second, &"second")]));
        assert_eq!(pool.acquire(|| "third"), first);
        assert_eq!([pool[first], pool[second]], ["first", "second"]);
        assert_eq!(pool.in_use(), 2);
    }
}

//! Sets and maps over dense indexes, for owners that use only a few of many.
//!
//! A producer writes to a few topics and a partition has a few producers, so a `Vec` by index would
//! cost producers × topics. These are sorted lists whose first entries are stored inline.

use std::ops::{Index, IndexMut};

use smallvec::SmallVec;

/// Indexes in ascending order.
#[derive(Clone, Debug, Default)]
pub(crate) struct IndexSet(SmallVec<[u32; 6]>);

impl IndexSet {
    /// Where an index is, or would be inserted.
    #[inline]
    fn position(&self, index: u32) -> Result<usize, usize> {
        match *self.0 {
            [only] if only == index => Ok(0),
            ref all => all.binary_search(&index),
        }
    }

    #[inline]
    pub(crate) fn insert(&mut self, index: u32) {
        if let Err(position) = self.position(index) {
            self.0.insert(position, index);
        }
    }

    /// Returns whether it was there.
    pub(crate) fn remove(&mut self, index: u32) -> bool {
        self.position(index).map(|it| self.0.remove(it)).is_ok()
    }

    #[inline]
    pub(crate) fn as_slice(&self) -> &[u32] {
        &self.0
    }

    #[inline]
    pub(crate) fn iter(&self) -> impl Iterator<Item = u32> + Clone {
        self.0.iter().copied()
    }

    /// The positions in [`Self::as_slice`] of the indexes from `start` on, then of those before it.
    /// Unlike [`Self::rotated`], this copies nothing, so the set must not change meanwhile.
    #[inline]
    pub(crate) fn positions_from(&self, start: u32) -> impl Iterator<Item = usize> + use<> {
        let length = self.0.len();
        let first = self.0.partition_point(|&it| it < start);
        (first..first + length).map(move |it| it.checked_sub(length).unwrap_or(it))
    }

    /// All indexes from `start` on, then those before it.
    pub(crate) fn rotated(&self, start: u32) -> SmallVec<[u32; 16]> {
        let all = self.as_slice();
        let (before, after) = all.split_at(all.partition_point(|&it| it < start));
        let mut inline = [0; 16];
        if all.len() > inline.len() {
            return [after, before].concat().into();
        }
        // For so few, this is quicker than two calls of `memcpy`.
        for (slot, index) in inline.iter_mut().zip(after.iter().chain(before)) {
            *slot = *index;
        }
        SmallVec::from_buf_and_len(inline, all.len())
    }
}

/// Values by index, the first `N` of them inline. Writing to a missing index inserts the default;
/// reading one panics.
#[derive(Clone, Debug)]
pub(crate) struct Sparse<V, const N: usize = 1> {
    indexes: IndexSet,
    values: SmallVec<[V; N]>,
}

impl<V, const N: usize> Default for Sparse<V, N> {
    fn default() -> Self {
        Self {
            indexes: IndexSet::default(),
            values: SmallVec::new(),
        }
    }
}

impl<V, const N: usize> Sparse<V, N> {
    #[inline]
    pub(crate) fn get(&self, index: usize) -> Option<&V> {
        self.values.get(self.indexes.position(index as u32).ok()?)
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, index: usize) -> Option<&mut V> {
        let position = self.indexes.position(index as u32).ok()?;
        self.values.get_mut(position)
    }

    #[inline]
    pub(crate) fn get_or_insert_with(&mut self, index: usize, new: impl FnOnce() -> V) -> &mut V {
        let position = match self.indexes.position(index as u32) {
            Ok(position) => position,
            Err(position) => self.insert_at(position, index, new),
        };
        &mut self.values.as_mut_slice()[position]
    }

    #[cold]
    fn insert_at(&mut self, position: usize, index: usize, new: impl FnOnce() -> V) -> usize {
        if self.values.len() == self.values.capacity() {
            self.values.reserve_exact(self.values.len() / 4 + 1);
        }
        self.indexes.0.insert(position, index as u32);
        self.values.insert(position, new());
        position
    }

    pub(crate) fn remove(&mut self, index: usize) -> Option<V> {
        let position = self.indexes.position(index as u32).ok()?;
        self.indexes.0.remove(position);
        Some(self.values.remove(position))
    }

    /// Keeps the entries for which `keeps` holds; it may change them.
    pub(crate) fn retain(&mut self, mut keeps: impl FnMut(usize, &mut V) -> bool) {
        let mut indexes = std::mem::take(&mut self.indexes).0.into_iter();
        self.values.retain(|value| {
            let kept = indexes.next().filter(|&it| keeps(it as usize, value));
            self.indexes.0.extend(kept);
            kept.is_some()
        });
    }

    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (usize, &V)> {
        self.indexes.iter().map(|it| it as usize).zip(&self.values)
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = (usize, &mut V)> {
        let indexes = self.indexes.iter().map(|it| it as usize);
        indexes.zip(&mut self.values)
    }

    #[inline]
    pub(crate) fn values(&self) -> &[V] {
        &self.values
    }

    pub(crate) fn values_mut(&mut self) -> &mut [V] {
        &mut self.values
    }
}

impl<V, const N: usize> Index<usize> for Sparse<V, N> {
    type Output = V;

    #[inline]
    fn index(&self, index: usize) -> &V {
        self.get(index).expect("only present indexes are read")
    }
}

impl<V: Default, const N: usize> IndexMut<usize> for Sparse<V, N> {
    #[inline]
    fn index_mut(&mut self, index: usize) -> &mut V {
        self.get_or_insert_with(index, V::default)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeMap;

    #[test]
    fn a_rotation_begins_at_the_next_index_and_wraps() {
        let mut set = IndexSet::default();
        for index in [9, 2, 5, 2] {
            set.insert(index);
        }
        assert_eq!(*set.rotated(3), [5, 9, 2]);
        assert_eq!(*set.rotated(10), [2, 5, 9]);
    }

    proptest! {
        #[test]
        fn a_sparse_map_agrees_with_a_tree(
            steps in prop::collection::vec((0_usize..40, 0..8), 0..200),
        ) {
            let mut sparse = Sparse::<u32>::default();
            let mut tree = BTreeMap::new();
            for (index, kind) in steps {
                match kind {
                    0 => prop_assert_eq!(sparse.remove(index), tree.remove(&index)),
                    1 => {
                        sparse.retain(|other, _| other % 7 != index);
                        tree.retain(|other, _| other % 7 != index);
                    }
                    _ => {
                        sparse[index] += 1;
                        *tree.entry(index).or_insert(0_u32) += 1;
                    }
                }
                prop_assert!(sparse.iter().eq(tree.iter().map(|(index, value)| (*index, value))));
            }
        }
    }
}

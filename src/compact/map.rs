//! `SortedMap`: a replacement for `BTreeMap`, with the same interface and iteration order, that
//! keeps the binary small by storing its entries in sorted chunks.

use std::borrow::Borrow;
use std::iter::Flatten;
use std::ops::{Bound, Index, RangeBounds};
use std::{fmt, mem, vec};

use serde::{Serialize, Serializer};

/// The most entries in a chunk, and so the most that an insertion or removal moves.
const CHUNK_LEN_MAX: usize = 128;

/// Entries in key order, split into chunks.
///
/// Invariants: no chunk is empty, and `len` is the number of entries in all chunks.
#[derive(Clone)]
pub(crate) struct SortedMap<K, V> {
    chunks: Vec<Vec<(K, V)>>,
    len: usize,
}

/// A chunk, and an index in it. Positions order as the entries do.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Position {
    chunk: usize,
    index: usize,
}

impl<K, V> SortedMap<K, V> {
    pub(crate) const fn new() -> Self {
        Self {
            chunks: Vec::new(),
            len: 0,
        }
    }

    pub(crate) const fn len(&self) -> usize {
        self.len
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub(crate) fn clear(&mut self) {
        *self = Self::new();
    }

    pub(crate) fn iter(&self) -> Iter<'_, K, V> {
        Iter {
            chunks: &self.chunks,
            start: Position::default(),
            end: self.end(),
        }
    }

    pub(crate) fn keys(&self) -> impl DoubleEndedIterator<Item = &K> + Clone {
        self.iter().map(|(key, _)| key)
    }

    pub(crate) fn values(&self) -> impl DoubleEndedIterator<Item = &V> + Clone {
        self.iter().map(|(_, value)| value)
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = (&K, &mut V)> {
        let entries = self.chunks.iter_mut().flatten();
        entries.map(|(key, value)| (&*key, value))
    }

    pub(crate) fn values_mut(&mut self) -> impl Iterator<Item = &mut V> {
        self.iter_mut().map(|(_, value)| value)
    }

    pub(crate) fn into_values(self) -> impl DoubleEndedIterator<Item = V> {
        self.into_iter().map(|(_, value)| value)
    }

    pub(crate) fn retain(&mut self, mut keep: impl FnMut(&K, &mut V) -> bool) {
        self.retain_shared(&mut keep);
    }

    /// Takes a `dyn` closure, so that the body is compiled once for all callers.
    fn retain_shared(&mut self, keep: &mut dyn FnMut(&K, &mut V) -> bool) {
        self.len = 0;
        self.chunks.retain_mut(|chunk| {
            chunk.retain_mut(|(key, value)| keep(key, value));
            self.len += chunk.len();
            !chunk.is_empty()
        });
    }

    /// The position after the last entry.
    const fn end(&self) -> Position {
        Position {
            chunk: self.chunks.len(),
            index: 0,
        }
    }

    fn value_at(&mut self, at: Position) -> &mut V {
        &mut self.chunks[at.chunk][at.index].1
    }

    fn insert_at(&mut self, mut at: Position, entry: (K, V)) -> &mut V {
        if self.chunks.is_empty() {
            self.chunks.reserve_exact(1);
            self.chunks.insert(0, Vec::new());
        } else if self.chunks[at.chunk].len() == CHUNK_LEN_MAX {
            let half = CHUNK_LEN_MAX / 2;
            let upper = self.chunks[at.chunk].split_off(half);
            self.chunks.insert(at.chunk + 1, upper);
            if at.index > half {
                at.chunk += 1;
                at.index -= half;
            }
        }
        self.chunks[at.chunk].insert(at.index, entry);
        self.len += 1;
        self.value_at(at)
    }

    fn remove_at(&mut self, at: Position) -> (K, V) {
        let entry = self.chunks[at.chunk].remove(at.index);
        if self.chunks[at.chunk].is_empty() {
            self.chunks.remove(at.chunk);
        }
        self.len -= 1;
        entry
    }
}

impl<K: Ord, V> SortedMap<K, V> {
    /// The position of `key`, or else where to insert it, which may be the end of a chunk.
    fn search<Q: Ord + ?Sized>(&self, key: &Q) -> Result<Position, Position>
    where
        K: Borrow<Q>,
    {
        let Some((_, later)) = self.chunks.split_first() else {
            return Err(Position::default());
        };
        let chunk = later.partition_point(|chunk| chunk[0].0.borrow() <= key);
        match self.chunks[chunk].binary_search_by(|entry| entry.0.borrow().cmp(key)) {
            Ok(index) => Ok(Position { chunk, index }),
            Err(index) => Err(Position { chunk, index }),
        }
    }

    pub(crate) fn get_key_value<Q: Ord + ?Sized>(&self, key: &Q) -> Option<(&K, &V)>
    where
        K: Borrow<Q>,
    {
        let Ok(at) = self.search(key) else {
            return None;
        };
        let (key, value) = &self.chunks[at.chunk][at.index];
        Some((key, value))
    }

    #[inline]
    pub(crate) fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        Some(self.get_key_value(key)?.1)
    }

    pub(crate) fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        Some(self.value_at(self.search(key).ok()?))
    }

    #[inline]
    pub(crate) fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.search(key).is_ok()
    }

    pub(crate) fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        Some(self.remove_at(self.search(key).ok()?).1)
    }

    /// Returns the previous value of `key`, if any.
    pub(crate) fn insert(&mut self, key: K, value: V) -> Option<V> {
        match self.search(&key) {
            Ok(at) => Some(mem::replace(self.value_at(at), value)),
            Err(at) => {
                self.insert_at(at, (key, value));
                None
            }
        }
    }

    #[inline]
    pub(crate) fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        Entry {
            found: self.search(&key),
            map: self,
            key,
        }
    }

    /// Empty if the range is reversed.
    pub(crate) fn range<Q: Ord + ?Sized, R: RangeBounds<Q>>(&self, range: R) -> Iter<'_, K, V>
    where
        K: Borrow<Q>,
    {
        Iter {
            chunks: &self.chunks,
            start: match range.start_bound() {
                Bound::Included(key) => self.seek(key, 0),
                Bound::Excluded(key) => self.seek(key, 1),
                Bound::Unbounded => Position::default(),
            },
            end: match range.end_bound() {
                Bound::Included(key) => self.seek(key, 1),
                Bound::Excluded(key) => self.seek(key, 0),
                Bound::Unbounded => self.end(),
            },
        }
    }

    /// The position of the first entry at or after `key`, plus `skip` if `key` itself is present.
    fn seek<Q: Ord + ?Sized>(&self, key: &Q, skip: usize) -> Position
    where
        K: Borrow<Q>,
    {
        match self.search(key) {
            Ok(at) => at.plus(skip, &self.chunks),
            Err(_) if self.is_empty() => self.end(),
            Err(at) => at.plus(0, &self.chunks),
        }
    }
}

impl Position {
    /// Advances by `step`, which is 0 or 1. The end of a chunk becomes the start of the next.
    fn plus<T>(self, step: usize, chunks: &[Vec<T>]) -> Self {
        let chunk = self.chunk;
        let index = self.index + step;
        if index < chunks[chunk].len() {
            return Self { chunk, index };
        }
        Self {
            chunk: chunk + 1,
            index: 0,
        }
    }
}

/// A key that may be absent from its map.
pub(crate) struct Entry<'a, K, V> {
    map: &'a mut SortedMap<K, V>,
    key: K,
    found: Result<Position, Position>,
}

impl<'a, K, V> Entry<'a, K, V> {
    pub(crate) fn or_insert_with_key(self, make: impl FnOnce(&K) -> V) -> &'a mut V {
        match self.found {
            Ok(at) => self.map.value_at(at),
            Err(at) => {
                let value = make(&self.key);
                self.map.insert_at(at, (self.key, value))
            }
        }
    }

    pub(crate) fn or_insert_with(self, make: impl FnOnce() -> V) -> &'a mut V {
        self.or_insert_with_key(|_| make())
    }

    pub(crate) fn or_insert(self, value: V) -> &'a mut V {
        self.or_insert_with_key(|_| value)
    }

    #[inline]
    pub(crate) fn or_default(self) -> &'a mut V
    where
        V: Default,
    {
        self.or_insert_with_key(|_| V::default())
    }
}

/// The entries from `start` up to `end`. Neither is the end of a chunk.
pub(crate) struct Iter<'a, K, V> {
    chunks: &'a [Vec<(K, V)>],
    start: Position,
    end: Position,
}

impl<K, V> Clone for Iter<'_, K, V> {
    fn clone(&self) -> Self {
        Self { ..*self }
    }
}

impl<'a, K, V> Iterator for Iter<'a, K, V> {
    type Item = (&'a K, &'a V);

    fn next(&mut self) -> Option<Self::Item> {
        if self.start >= self.end {
            return None;
        }
        let (key, value) = &self.chunks[self.start.chunk][self.start.index];
        self.start = self.start.plus(1, self.chunks);
        Some((key, value))
    }
}

impl<K, V> DoubleEndedIterator for Iter<'_, K, V> {
    fn next_back(&mut self) -> Option<Self::Item> {
        if self.start >= self.end {
            return None;
        }
        if self.end.index == 0 {
            self.end.chunk -= 1;
            self.end.index = self.chunks[self.end.chunk].len();
        }
        self.end.index -= 1;
        let (key, value) = &self.chunks[self.end.chunk][self.end.index];
        Some((key, value))
    }
}

impl<'a, K, V> IntoIterator for &'a SortedMap<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = Iter<'a, K, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<K, V> IntoIterator for SortedMap<K, V> {
    type Item = (K, V);
    type IntoIter = Flatten<vec::IntoIter<Vec<(K, V)>>>;

    fn into_iter(self) -> Self::IntoIter {
        self.chunks.into_iter().flatten()
    }
}

impl<K: Ord, V> Extend<(K, V)> for SortedMap<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, entries: I) {
        for (key, value) in entries {
            self.insert(key, value);
        }
    }
}

impl<K: Ord, V> FromIterator<(K, V)> for SortedMap<K, V> {
    #[inline]
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut map = Self::new();
        map.extend(entries);
        map
    }
}

impl<K, V> Default for SortedMap<K, V> {
    fn default() -> Self {
        Self::new()
    }
}

impl<K: Ord + Borrow<Q>, Q: Ord + ?Sized, V> Index<&Q> for SortedMap<K, V> {
    type Output = V;

    #[inline]
    fn index(&self, key: &Q) -> &V {
        self.get(key).expect("the key is in the map")
    }
}

/// Equal maps may be split into different chunks.
impl<K: PartialEq, V: PartialEq> PartialEq for SortedMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.len == other.len && self.iter().eq(other)
    }
}

impl<K: Eq, V: Eq> Eq for SortedMap<K, V> {}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for SortedMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self).finish()
    }
}

impl<K: Serialize, V: Serialize> Serialize for SortedMap<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    /// Enough keys for several chunks, and few enough to repeat.
    const KEYS: u16 = 6 * CHUNK_LEN_MAX as u16;

    fn bound() -> impl Strategy<Value = Bound<u16>> {
        let key = || 0..KEYS;
        prop_oneof![
            key().prop_map(Bound::Included),
            key().prop_map(Bound::Excluded),
            Just(Bound::Unbounded)
        ]
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]

        #[test]
        fn every_result_equals_that_of_a_btree_map(
            steps in prop::collection::vec((0..400_u16, 0..KEYS), 0..1_500),
            ranges in prop::collection::vec((bound(), bound()), 20),
        ) {
            let mut map = SortedMap::new();
            let mut expected = BTreeMap::new();
            for (step, key) in steps {
                match step {
                    // Empties whole chunks.
                    0 => {
                        map.retain(|other: &u16, _| other.abs_diff(key) > KEYS / 4);
                        expected.retain(|other: &u16, _| other.abs_diff(key) > KEYS / 4);
                    }
                    1..80 => prop_assert_eq!(map.remove(&key), expected.remove(&key)),
                    80..200 => {
                        let value = map.entry(key).or_insert(step);
                        prop_assert_eq!(value, expected.entry(key).or_insert(step));
                    }
                    _ => prop_assert_eq!(map.insert(key, step), expected.insert(key, step)),
                }
                prop_assert_eq!(map.get(&(KEYS - key)), expected.get(&(KEYS - key)));
                prop_assert_eq!(map.len(), expected.len());
            }
            prop_assert_eq!(format!("{map:?}"), format!("{expected:?}"));
            prop_assert_eq!(&map, &expected.clone().into_iter().rev().collect());
            for range in ranges {
                let within = || expected.iter().filter(|(key, _)| range.contains(*key));
                prop_assert!(map.range(range).eq(within()));
                prop_assert!(map.range(range).rev().eq(within().rev()));
            }
            for (key, value) in expected {
                prop_assert_eq!(map.iter().next(), Some((&key, &value)));
                prop_assert_eq!(map.remove(&key), Some(value));
            }
            prop_assert!(map.is_empty() && map.range(0..KEYS).next().is_none());
        }
    }
}

//! Stable slice sorts that share one compiled copy of the algorithm, to keep the binary small. Each
//! comparison is an indirect call.

use std::cmp::Ordering;

/// Stable sorts that give the same order as the slice methods `sort`, `sort_by` and `sort_by_key`.
pub(crate) trait Sort<T> {
    fn stable_sort_by(&mut self, compare: impl FnMut(&T, &T) -> Ordering);

    fn stable_sort_by_key<K: Ord>(&mut self, mut key: impl FnMut(&T) -> K) {
        self.stable_sort_by(|a, b| key(a).cmp(&key(b)));
    }

    /// Computes each element's key once.
    fn stable_sort_by_cached_key<K: Ord>(&mut self, key: impl FnMut(&T) -> K);

    fn stable_sort(&mut self)
    where
        T: Ord,
    {
        self.stable_sort_by(T::cmp);
    }
}

impl<T> Sort<T> for [T] {
    fn stable_sort_by(&mut self, mut compare: impl FnMut(&T, &T) -> Ordering) {
        let order = sorted_indices(self.len(), &mut |a, b| compare(&self[a], &self[b]));
        permute(order, &mut |a, b| self.swap(a, b));
    }

    fn stable_sort_by_cached_key<K: Ord>(&mut self, key: impl FnMut(&T) -> K) {
        let keys: Vec<K> = self.iter().map(key).collect();
        let order = sorted_indices(keys.len(), &mut |a, b| keys[a].cmp(&keys[b]));
        permute(order, &mut |a, b| self.swap(a, b));
    }
}

/// The indices below `len` in sorted order. Empty if they are in order already.
#[inline(never)]
fn sorted_indices(len: usize, compare: &mut dyn FnMut(usize, usize) -> Ordering) -> Vec<usize> {
    if (1..len).all(|index| compare(index - 1, index).is_le()) {
        return Vec::new();
    }
    let mut order: Vec<usize> = (0..len).collect();
    order.sort_by(|&a, &b| compare(a, b));
    order
}

/// Moves the element at `order[index]` to `index`, one cycle of the permutation at a time.
#[inline(never)]
fn permute(mut order: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..order.len() {
        let mut index = start;
        loop {
            let source = std::mem::replace(&mut order[index], index);
            if source == start {
                break;
            }
            swap(index, source);
            index = source;
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        /// Few distinct keys give many ties, whose order the second field shows.
        #[test]
        fn results_equal_those_of_the_standard_library(
            pairs in prop::collection::vec((0..8_u8, any::<u8>()), 0..200),
        ) {
            let [mut expected, mut sorted, mut cached] = [(); 3].map(|()| pairs.clone());
            expected.sort_by_key(|pair| pair.0);
            sorted.stable_sort_by_key(|pair| pair.0);
            cached.stable_sort_by_cached_key(|pair| pair.0);
            prop_assert_eq!(&sorted, &expected);
            prop_assert_eq!(&cached, &expected);
            sorted.stable_sort_by_key(|pair| pair.0);
            prop_assert_eq!(&sorted, &expected);
        }
    }
}

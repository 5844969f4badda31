//! A list that grows at its end, in chunks that the snapshots of a run share.

use std::collections::VecDeque;
use std::sync::Arc;

const CHUNK: usize = 256;

#[derive(Clone, Debug)]
pub(crate) struct Chunks<T> {
    sealed: VecDeque<Arc<[T]>>,
    open: Vec<T>,
}

impl<T> Default for Chunks<T> {
    fn default() -> Self {
        Self {
            sealed: VecDeque::new(),
            open: Vec::new(),
        }
    }
}

impl<T: Clone> Chunks<T> {
    pub(crate) fn push(&mut self, entry: T) {
        if self.open.len() == CHUNK {
            self.sealed.push_back(std::mem::take(&mut self.open).into());
        }
        self.open.push(entry);
    }

    /// Removes the oldest chunk if at least `kept` entries remain without it.
    pub(crate) fn trim(&mut self, kept: usize) -> Option<Arc<[T]>> {
        if self.sealed.len() * CHUNK + self.open.len() < kept + CHUNK {
            return None;
        }
        self.sealed.pop_front()
    }

    /// Removes entries from the end for as long as they match.
    pub(crate) fn pop_while(&mut self, matches: impl Fn(&T) -> bool) {
        while self.open.pop_if(|it| matches(it)).is_some() {
            if self.open.is_empty()
                && let Some(last) = self.sealed.pop_back()
            {
                self.open = last.to_vec();
            }
        }
    }

    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = &T> {
        self.sealed
            .iter()
            .flat_map(|chunk| chunk.iter())
            .chain(&self.open)
    }

    /// Bytes that a clone copies.
    pub(crate) fn bytes_copied(&self) -> usize {
        size_of_val(self.open.as_slice()) + self.sealed.len() * size_of::<Arc<[T]>>()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_leave_at_both_ends_across_chunks_without_changing_a_clone() {
        let mut list = Chunks::default();
        for number in 0..4 * CHUNK {
            list.push(number);
        }
        let clone = list.clone();
        assert!(list.trim(3 * CHUNK + 1).is_none());
        assert!(list.trim(3 * CHUNK).is_some());
        list.pop_while(|&it| it >= 2 * CHUNK);
        list.push(2 * CHUNK);
        assert!(list.iter().copied().eq(CHUNK..=2 * CHUNK));
        assert!(clone.iter().copied().eq(0..4 * CHUNK));
    }
}

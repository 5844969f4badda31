//! The in-memory list of a partition log's batches, in offset order.
//!
//! While a replica is down, all batches that it has missed are kept, because an unclean election
//! must report which records it loses. The older part of such a backlog is packed, and shared
//! between snapshots of the simulation.

use std::collections::VecDeque;
use std::sync::Arc;

use super::LogBatch;
use super::packed::Packed;

/// Batches that are packed together.
const CHUNK: usize = 64;
/// Batches that are never packed: those of a healthy partition.
const RECENT_MIN: usize = super::TAIL_BATCHES + 8;

#[derive(Clone, Debug, Default)]
#[repr(C)]
pub(super) struct BatchList {
    /// Empty only if there are no older ones.
    recent: VecDeque<LogBatch>,
    /// All but the first have [`CHUNK`] batches.
    older: VecDeque<Arc<Packed>>,
    /// The arguments of the last [`BatchList::trim`] that had to unpack a chunk.
    trimmed: Option<(usize, u64)>,
}

impl BatchList {
    pub(super) fn len(&self) -> usize {
        self.start_of(self.older.len()) + self.recent.len()
    }

    /// The index of the first batch of a chunk.
    fn start_of(&self, chunk: usize) -> usize {
        match chunk {
            0 => 0,
            _ => self.older[0].len + (chunk - 1) * CHUNK,
        }
    }

    pub(super) fn first_offset(&self) -> Option<u64> {
        let older = self.older.front().map(|it| it.base_offset);
        older.or_else(|| self.recent.front().map(|it| it.base_offset))
    }

    pub(super) fn back(&self) -> Option<&LogBatch> {
        self.recent.back()
    }

    #[inline]
    pub(super) fn push(&mut self, batch: LogBatch) {
        if self.recent.len() == self.recent.capacity() {
            // Doubling would leave most tails half empty.
            self.recent.reserve_exact((self.recent.len() / 8).max(12));
        }
        self.recent.push_back(batch);
    }

    pub(super) fn pop(&mut self) -> Option<LogBatch> {
        let last = self.recent.pop_back();
        self.trimmed = None;
        self.refill();
        last
    }

    fn refill(&mut self) {
        if self.recent.is_empty()
            && let Some(chunk) = self.older.pop_back()
        {
            self.recent.extend(chunk.unpack());
        }
    }

    /// Packs the oldest batches if there are many.
    pub(super) fn pack(&mut self) {
        while self.recent.len() >= RECENT_MIN + CHUNK {
            let chunk = Packed::new(self.recent.drain(..CHUNK));
            self.older.push_back(Arc::new(chunk));
        }
    }

    /// Removes batches from the front until fewer than `keep` end at or before the offset, or only
    /// `keep` are left.
    #[inline]
    pub(super) fn trim(&mut self, keep: usize, offset: u64) {
        if self.older.is_empty() {
            while self.recent.len() > keep && self.recent[keep - 1].end_offset() <= offset {
                self.recent.pop_front();
            }
            return;
        }
        // The offset does not move while a replica stays down.
        if self.trimmed == Some((keep, offset)) {
            return;
        }
        let below = self.count_up_to(offset);
        self.trimmed = (below < self.len()).then_some((keep, offset));
        self.remove_first((below + 1).min(self.len()).saturating_sub(keep));
    }

    pub(super) fn remove_first(&mut self, mut count: usize) {
        while count > 0
            && let Some(chunk) = self.older.pop_front()
        {
            if count < chunk.len {
                let rest = Packed::new(chunk.unpack().skip(count));
                self.older.push_front(Arc::new(rest));
            }
            count = count.saturating_sub(chunk.len);
        }
        self.recent.drain(..count);
    }

    /// How many batches end at or before an offset. Nearly all offsets are near the end.
    #[inline]
    pub(super) fn count_up_to(&self, offset: u64) -> usize {
        let older = self.start_of(self.older.len());
        let mut last = self.recent.iter().enumerate().rev().take(4);
        if let Some((index, batch)) = last.find(|(_, batch)| batch.base_offset <= offset) {
            return older + index + usize::from(batch.end_offset() <= offset);
        }
        let is_before = |batch: &LogBatch| batch.end_offset() <= offset;
        let chunk = self.older.partition_point(|it| it.end_offset <= offset);
        match self.older.get(chunk) {
            Some(it) => self.start_of(chunk) + it.unpack().take_while(is_before).count(),
            None => older + self.recent.partition_point(is_before),
        }
    }

    /// The batches from an index on, unless they begin among the packed ones.
    #[inline]
    pub(super) fn recent_from(&self, index: usize) -> Option<impl Iterator<Item = LogBatch>> {
        let index = index.checked_sub(self.start_of(self.older.len()))?;
        Some(self.recent.range(index..).copied())
    }

    pub(super) fn iter_from(&self, index: usize) -> impl Iterator<Item = LogBatch> {
        let first = self.older.front().map_or(usize::MAX, |it| it.len);
        let chunk = index.checked_sub(first).map_or(0, |it| 1 + it / CHUNK);
        let chunk = chunk.min(self.older.len());
        let older = self.older.range(chunk..).flat_map(|it| it.unpack());
        let all = older.chain(self.recent.iter().copied());
        all.skip(index - self.start_of(chunk))
    }

    /// Keeps everything unpacked, which takes memory.
    pub(super) fn by_reference(&self) -> impl Iterator<Item = &LogBatch> {
        let older = self.older.iter().flat_map(|it| it.as_slice());
        older.chain(&self.recent)
    }

    /// Bytes that a clone copies.
    pub(super) fn bytes_copied(&self) -> usize {
        size_of::<LogBatch>() * self.recent.len() + size_of::<usize>() * self.older.len()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::kafka::transaction::TransactionResult;
    use crate::sim::ids::ProducerIndex;
    use crate::sim::log::batches::{Content, Stamp};
    use crate::sim::time::SimTime;

    fn batch(base_offset: u64, random: u64) -> LogBatch {
        let content = match random % 7 {
            0 => Content::Marker(TransactionResult::Abort, random as u32),
            _ => Content::Plain,
        };
        let stamp = Stamp {
            producer_id: random as i64 >> (random % 64),
            epoch: random as i16,
            base_sequence: (random >> 8) as i32,
            content,
        };
        LogBatch {
            base_offset,
            records: 1 + random as u32 % 3,
            producer: ProducerIndex([0, 1, u16::MAX][(random >> 20) as usize % 3]),
            first_ordinal: random.rotate_left(9),
            leader_epoch: (random >> 62) as u32,
            appended: SimTime::from_nanos(random >> 3),
            ..LogBatch::of_broker((random >> 16) as u32, stamp)
        }
    }

    proptest! {
        #[test]
        fn behaves_like_a_plain_list(steps in prop::collection::vec(any::<u64>(), 1..12)) {
            let mut list = BatchList::default();
            let mut plain = Vec::<LogBatch>::new();
            for step in steps {
                for index in 0..step % 300 {
                    let end = plain.last().map_or(5, LogBatch::end_offset);
                    plain.push(batch(end, step.wrapping_mul(2 * index + 1)));
                    list.push(plain[plain.len() - 1]);
                    list.pack();
                }
                let end = plain.last().map_or(0, LogBatch::end_offset);
                let offset = (step >> 12) % (end + 1);
                let below = plain.partition_point(|it| it.end_offset() <= offset);
                prop_assert_eq!(list.count_up_to(offset), below);
                prop_assert!(list.iter_from(below).eq(plain[below..].iter().copied()));
                if step >> 40 & 1 == 0 {
                    list.trim(64, offset);
                    while plain.len() > 64 && plain[63].end_offset() <= offset {
                        plain.remove(0);
                    }
                } else {
                    for _ in below..plain.len() {
                        prop_assert_eq!(list.pop(), plain.pop());
                    }
                }
                prop_assert_eq!(list.len(), plain.len());
                prop_assert_eq!(list.first_offset(), plain.first().map(|it| it.base_offset));
                prop_assert!(list.by_reference().eq(&plain));
            }
        }
    }
}

//! A partition's transaction index: the offsets that hold transactional records and markers, and
//! the aborted transactions.
//!
//! Like Kafka's, it covers the whole log and shrinks only with it.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

use crate::compact::SortedMap;
use crate::kafka::transaction::ProducerIdAndEpoch;

use super::Marker;

/// Spans per chunk. Snapshots share all chunks but the last.
const CHUNK_SPANS: usize = 512;

#[derive(Clone, Debug)]
pub(super) enum Span {
    /// Adjacent batches of one producer.
    Records(Range<u64>, ProducerIdAndEpoch),
    Marker(Marker),
}

impl Span {
    #[inline]
    pub(super) fn offsets(&self) -> Range<u64> {
        match self {
            Self::Records(offsets, _) => offsets.clone(),
            Self::Marker(marker) => marker.offset..marker.offset + 1,
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct TransactionIndex {
    /// In offset order; no chunk is empty.
    chunks: VecDeque<Arc<Vec<Span>>>,
    /// The first offset of each aborted transaction, by producer id and marker offset.
    aborted: Arc<SortedMap<(i64, u64), u64>>,
}

impl TransactionIndex {
    pub(super) fn push(&mut self, span: Span) {
        let Some(chunk) = self.chunks.back_mut().filter(|it| it.len() < CHUNK_SPANS) else {
            return self.chunks.push_back(Arc::new(vec![span]));
        };
        let chunk = Arc::make_mut(chunk);
        match (chunk.last_mut(), &span) {
            (Some(Span::Records(last, owner)), Span::Records(next, producer))
                if last.end == next.start && owner == producer =>
            {
                last.end = next.end;
            }
            _ => chunk.push(span),
        }
    }

    pub(super) fn bytes_copied(&self) -> usize {
        let last = self
            .chunks
            .back()
            .map_or(0, |it| it.capacity() * size_of::<Span>());
        last + self.chunks.len() * size_of::<usize>() + self.aborted.len() * size_of::<[u64; 3]>()
    }

    pub(super) fn abort(&mut self, first_offset: u64, marker: &Marker) {
        Arc::make_mut(&mut self.aborted).insert((marker.producer.0, marker.offset), first_offset);
    }

    pub(super) fn is_aborted(&self, producer_id: i64, offset: u64) -> bool {
        self.aborted_from(producer_id, offset).is_some()
    }

    pub(super) fn aborted_from(&self, producer_id: i64, offset: u64) -> Option<u64> {
        let mut later = self
            .aborted
            .range((producer_id, offset)..=(producer_id, u64::MAX));
        later.next().map(|it| *it.1).filter(|it| *it <= offset)
    }

    /// The spans that overlap `offsets`, in order.
    pub(super) fn spans(&self, offsets: Range<u64>) -> impl Iterator<Item = &Span> {
        let is_before = move |span: &Span| span.offsets().end <= offsets.start;
        self.chunks
            .range(self.chunks_before(offsets.start)..)
            .flat_map(move |chunk| &chunk[chunk.partition_point(is_before)..])
            .take_while(move |span| span.offsets().start < offsets.end)
    }

    /// The end of the last span that ends at or before `offset`.
    pub(super) fn end_before(&self, offset: u64) -> Option<u64> {
        let chunks = (self.chunks_before(offset) + 1).min(self.chunks.len());
        self.chunks.range(..chunks).rev().find_map(|chunk| {
            let spans = chunk.partition_point(|span| span.offsets().end <= offset);
            Some(chunk[..spans].last()?.offsets().end)
        })
    }

    /// Removes everything at and after `offset`.
    pub(super) fn truncate(&mut self, offset: u64) {
        let kept = self
            .chunks
            .partition_point(|chunk| chunk[0].offsets().start < offset);
        self.chunks.truncate(kept);
        if let Some(chunk) = self.chunks.back_mut().map(Arc::make_mut) {
            chunk.retain(|span| span.offsets().start < offset);
            if let Some(Span::Records(last, _)) = chunk.last_mut() {
                last.end = last.end.min(offset);
            }
        }
        Arc::make_mut(&mut self.aborted).retain(|(_, marker), _| *marker < offset);
    }

    /// Frees the chunks that end before `offset`.
    pub(super) fn remove_before(&mut self, offset: u64) {
        self.chunks.drain(..self.chunks_before(offset));
        let first = self
            .chunks
            .front()
            .map_or(offset, |chunk| chunk[0].offsets().start);
        Arc::make_mut(&mut self.aborted).retain(|(_, marker), _| *marker >= first);
    }

    fn chunks_before(&self, offset: u64) -> usize {
        self.chunks
            .partition_point(|chunk| chunk[chunk.len() - 1].offsets().end <= offset)
    }
}

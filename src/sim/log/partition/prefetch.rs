//! CPU cache prefetching of the partition fields that requests read. It affects only the
//! simulator's speed; see `simulation::prefetch`.

use std::mem::offset_of;

use super::{Partition, ProducerState};
use crate::sim::cache::{prefetch, prefetch_at, prefetch_from};
use crate::sim::ids::ProducerIndex;

impl Partition {
    /// Prefetches the fields that replication and fetches read.
    #[inline]
    pub(crate) fn prefetch_replicas(&self) {
        prefetch_from(&self.high_watermark, offset_of!(Self, decompression) + 1);
    }

    /// Prefetches the fields that an append or a view reads.
    #[inline]
    pub(crate) fn prefetch_all(&self) {
        prefetch_from(&self.high_watermark, offset_of!(Self, reassignment) + 1);
    }

    /// Prefetches the heap data that an append reads.
    #[inline]
    pub(crate) fn prefetch_tail(&self, producer: ProducerIndex) {
        prefetch_at(&self.isr, 0);
        self.log.prefetch_tail();
        self.segments.list().back().map(prefetch);
        self.producers
            .get(producer.index())
            .map(ProducerState::prefetch);
    }
}

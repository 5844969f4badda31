//! The Java producer's built-in sticky partitioner. It stays on a partition for `batch.size` bytes
//! (KIP-794), weights partitions by queue length, avoids unavailable leaders, and prefers the
//! client's rack (KIP-1123).
//!
//! Source: `BuiltInPartitioner`, `RecordAccumulator.updatePartitionLoadInfo`. The weights are in
//! `kafka::partition_load`.

use crate::kafka::partition_load::{Leadership, LoadTable, PartitionLoad, pick_evenly};
use crate::sim::runtime::rng::Stream;

/// The sticky choice of one topic.
#[derive(Clone, Debug)]
pub(crate) struct Sticky {
    /// The current partition for keyless records; `None` before first use.
    pub(crate) current: Option<u32>,
    produced_bytes: u64,
    threshold_bytes: u64,
    load: Option<LoadTable>,
    /// Queue lengths from the last sender pass, from which `load` is built on demand.
    backlogs: Option<Vec<Backlog>>,
    /// The number of leading partitions that have all been produced to.
    pub(super) used: usize,
    draws: Stream,
}

/// The queue of a partition that is not idle.
#[derive(Clone, Copy, Debug)]
pub(super) struct Backlog {
    pub(super) number: u32,
    pub(super) batches: u32,
    pub(super) is_late: bool,
}

impl Sticky {
    /// No choice yet; `threshold_bytes` is `batch.size`.
    pub fn new(threshold_bytes: u32, draws: Stream) -> Self {
        Self {
            current: None,
            produced_bytes: 0,
            threshold_bytes: u64::from(threshold_bytes.max(1)),
            load: None,
            backlogs: None,
            used: 0,
            draws,
        }
    }

    /// Where the next keyless record goes. `partitions` are all of the topic, in order.
    #[inline]
    pub(crate) fn choose(&mut self, partitions: impl Iterator<Item = Leadership> + Clone) -> u32 {
        match self.current {
            Some(number) => number,
            None => self.switch(partitions),
        }
    }

    /// Counts bytes appended to the current partition, and switches once there are enough.
    #[inline]
    pub(crate) fn note_appended(
        &mut self,
        bytes: u32,
        is_last_batch_full: bool,
        partitions: impl Iterator<Item = Leadership> + Clone,
    ) {
        self.produced_bytes += u64::from(bytes);
        let enough = self.produced_bytes >= self.threshold_bytes && is_last_batch_full;
        if enough || self.produced_bytes >= self.threshold_bytes * 2 {
            self.switch(partitions);
        }
    }

    /// Before an append: switches if enough bytes were produced and the current partition has no
    /// open batch. Returns whether it did.
    pub(crate) fn moves_on(
        &mut self,
        is_last_batch_full: bool,
        partitions: impl Iterator<Item = Leadership> + Clone,
    ) -> bool {
        let moves = is_last_batch_full && self.produced_bytes >= self.threshold_bytes;
        if moves {
            self.switch(partitions);
        }
        moves
    }

    /// Stores the queue lengths of a sender pass (`updatePartitionLoadInfo`).
    pub(super) fn weigh(&mut self, backlogs: impl Iterator<Item = Backlog>) {
        let known = self.backlogs.get_or_insert_default();
        known.clear();
        known.extend(backlogs);
    }

    /// Builds the load table from the stored queue lengths and these leaders.
    pub(super) fn fix_weights(&mut self, partitions: impl Iterator<Item = Leadership>) {
        let Some(backlogs) = self.backlogs.take() else {
            return;
        };

        let idle = |(number, leadership)| PartitionLoad {
            number,
            queue_size: 0,
            leadership,
            is_late: false,
        };
        let mut loads: Vec<_> = (0..).zip(partitions).map(idle).collect();
        for backlog in backlogs {
            let load = &mut loads[backlog.number as usize];
            load.queue_size = backlog.batches;
            load.is_late = backlog.is_late;
        }

        self.load = LoadTable::new(&loads);
    }

    /// Forgets the weights: adaptive partitioning is off, or a partition was never produced to.
    pub(crate) fn forget_weights(&mut self) {
        self.load = None;
        self.backlogs = None;
    }

    fn switch(&mut self, partitions: impl Iterator<Item = Leadership> + Clone) -> u32 {
        self.fix_weights(partitions.clone());
        let draw = self.draws.bits32() & 0x7fff_ffff;
        let number = match &self.load {
            Some(table) => table.pick(draw),
            None => pick_evenly(draw, partitions),
        };
        self.current = Some(number);
        self.produced_bytes = 0;
        number
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::runtime::rng::Purpose;

    fn sticky() -> Sticky {
        Sticky::new(16_384, Stream::new(1, Purpose::Sticky, 0, 0))
    }

    fn led() -> impl Iterator<Item = Leadership> + Clone {
        std::iter::repeat_n(Leadership::Elsewhere, 1000)
    }

    #[test]
    fn the_sticky_partition_changes_once_batch_size_is_reached_and_the_batch_is_full() {
        let mut sticky = sticky();
        let first = sticky.choose(led());
        sticky.note_appended(15_556, false, led());
        assert_eq!(sticky.choose(led()), first);
        sticky.note_appended(15_556, false, led());
        assert!(sticky.moves_on(true, led()));
    }

    #[test]
    fn the_sticky_partition_changes_at_twice_batch_size_even_if_the_batch_is_not_full() {
        let mut sticky = sticky();
        sticky.choose(led());
        sticky.note_appended(40_000, false, led());
        assert_eq!(sticky.produced_bytes, 0);
    }

    #[test]
    fn queue_size_weights_steer_the_partition_choice_until_they_are_cleared() {
        let long = |number| Backlog {
            number,
            batches: 1_000_000,
            is_late: false,
        };
        let mut sticky = sticky();
        sticky.weigh([0, 2].map(long).into_iter());
        assert_eq!(sticky.choose(led().take(3)), 1);
        sticky.forget_weights();
        sticky.note_appended(40_000, false, std::iter::once(Leadership::Elsewhere));
        assert_eq!(sticky.current, Some(0));
    }
}

//! The bytes of real batches, under the identity that the engine's logs and ledger know them by.
//!
//! A batch is its partition and the ordinal of its first record. A retry gets the ordinal of the
//! first attempt, so the ledger sees a duplicate if both are appended.

use std::collections::{BTreeMap, VecDeque};

use super::batch::Batch;
use crate::sim::ids::PartitionIndex;

/// What a stored batch takes beside its bytes: an estimate.
const OVERHEAD_BYTES: u64 = 300;
/// A retry is recognized until so many newer batches have come.
const ATTEMPTS_MAX: usize = 100_000;

/// What all attempts to send a batch have in common. An epoch bump changes the sequence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Fingerprint {
    checksum: u32,
    partition: usize,
    timestamp: i64,
    producer_id: i64,
    /// Only for transactions: what a new epoch sends is new.
    epoch: Option<i16>,
    records: u32,
}

#[derive(Clone, Copy, Debug)]
struct Attempt {
    ordinal: u64,
    /// `None` once it has failed. Otherwise an equal batch on this connection is a new one.
    connection: Option<u64>,
}

pub(super) struct Store {
    batches: BTreeMap<(usize, u64), Batch>,
    /// Their keys, oldest first.
    order: VecDeque<(usize, u64)>,
    bytes: u64,
    bytes_max: u64,
    /// By partition.
    next_ordinals: Vec<u64>,
    attempts: BTreeMap<Fingerprint, Attempt>,
    attempt_order: VecDeque<Fingerprint>,
}

/// What the store made of a batch.
#[derive(Clone, Copy, Debug)]
pub(super) struct Stored {
    pub(super) ordinal: u64,
    pub(super) is_retry: bool,
    pub(super) fingerprint: Fingerprint,
}

impl Store {
    pub(super) const fn new(bytes_max: u64) -> Self {
        Self {
            batches: BTreeMap::new(),
            order: VecDeque::new(),
            bytes: 0,
            bytes_max,
            next_ordinals: Vec::new(),
            attempts: BTreeMap::new(),
            attempt_order: VecDeque::new(),
        }
    }

    /// Drops the oldest batches if that exceeds the limit.
    pub(super) fn insert(
        &mut self,
        partition: PartitionIndex,
        batch: Batch,
        connection: u64,
    ) -> Stored {
        let partition = partition.index();
        let fingerprint = Fingerprint {
            checksum: crc32c::crc32c(batch.records_bytes()),
            partition,
            timestamp: batch.first_timestamp,
            producer_id: batch.producer_id,
            epoch: batch.is_transactional.then_some(batch.epoch),
            records: batch.records,
        };
        let connection = Some(connection);
        let earlier = self.attempts.get(&fingerprint);
        let retried = earlier
            .filter(|it| it.connection != connection)
            .map(|it| it.ordinal);
        let ordinal = retried.unwrap_or_else(|| self.next_ordinal(partition, batch.records));
        let attempt = Attempt {
            ordinal,
            connection,
        };
        if self.attempts.insert(fingerprint, attempt).is_none() {
            self.attempt_order.push_back(fingerprint);
        }
        if self.attempt_order.len() > ATTEMPTS_MAX {
            let oldest = self.attempt_order.pop_front();
            oldest.and_then(|it| self.attempts.remove(&it));
        }
        self.keep((partition, ordinal), batch);
        Stored {
            ordinal,
            is_retry: retried.is_some(),
            fingerprint,
        }
    }

    fn next_ordinal(&mut self, partition: usize, records: u32) -> u64 {
        if self.next_ordinals.len() <= partition {
            self.next_ordinals.resize(partition + 1, 0);
        }
        let next = &mut self.next_ordinals[partition];
        std::mem::replace(next, *next + u64::from(records))
    }

    fn keep(&mut self, key: (usize, u64), batch: Batch) {
        let size = |batch: &Batch| batch.bytes.len() as u64 + OVERHEAD_BYTES;
        self.bytes += size(&batch);
        match self.batches.insert(key, batch) {
            Some(replaced) => self.bytes -= size(&replaced),
            None => self.order.push_back(key),
        }
        while self.bytes > self.bytes_max
            && let Some(oldest) = self.order.pop_front()
        {
            self.bytes -= self.batches.remove(&oldest).as_ref().map_or(0, size);
        }
    }

    /// The client was told that the batch has failed, and may send it again.
    pub(super) fn fail(&mut self, fingerprint: &Fingerprint) {
        if let Some(attempt) = self.attempts.get_mut(fingerprint) {
            attempt.connection = None;
        }
    }

    /// `None` if it was dropped.
    pub(super) fn get(&self, partition: PartitionIndex, ordinal: u64) -> Option<&Batch> {
        self.batches.get(&(partition.index(), ordinal))
    }

    /// Whether any batch of the partition may have been dropped.
    pub(super) fn has_dropped(&self, partition: PartitionIndex) -> bool {
        let next = self.next_ordinals.get(partition.index());
        next.is_some_and(|it| *it > 0) && self.get(partition, 0).is_none()
    }
}

//! Stores the record batches of real clients for later fetches, since the engine's logs hold no
//! bytes, and recognizes retries.
//!
//! The engine identifies a batch by a range of record ordinals in its partition. A retried record
//! keeps the ordinal of its first attempt, so the ledger sees a duplicate if both are appended.

mod unacknowledged;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use bytes::Bytes;

use super::batch::Batch;
use super::records::{contents, cut};
use crate::insight::observation::real_clients::ContentId;
use crate::sim::external::Part;
use crate::sim::ids::PartitionIndex;
use crate::sim::log::batches::LogBatch;
use crate::sim::time::SimTime;

use unacknowledged::Unacknowledged;

/// The estimated memory overhead of a stored batch.
const OVERHEAD_BYTES: u64 = 300;
/// A retry is recognized until this many newer batches have arrived.
const ATTEMPTS_MAX: usize = 100_000;
/// The most equal batches searched for an idempotent retry: more than a client has in flight.
const EQUAL_BATCHES_MAX: usize = 32;
/// The most records remembered that were refused before they reached a partition.
const REFUSED_MAX: usize = 1_000_000;
/// The most pieces into which a batch is split. One that would need more counts as new records.
pub(super) const RUNS_MAX: usize = 64;

/// The connection on which a batch came, and when.
#[derive(Clone, Copy)]
pub(super) struct Origin {
    pub(super) connection: u64,
    pub(super) at: SimTime,
}

/// The identity that all attempts to send a batch share, unless the client renews its timestamp. It
/// omits the sequence, which an epoch bump changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Fingerprint {
    checksum: u32,
    partition: usize,
    producer_id: i64,
    /// Set only for transactions, where a batch in a new epoch is never a retry.
    epoch: Option<i16>,
    records: u32,
    /// Last, so that batches which differ only in this are neighbours.
    timestamp: i64,
}

impl Fingerprint {
    fn of(partition: usize, batch: &Batch) -> Self {
        Self {
            checksum: crc32c::crc32c(batch.records_bytes()),
            partition,
            producer_id: batch.producer_id,
            epoch: batch.is_transactional.then_some(batch.epoch),
            records: batch.records,
            timestamp: batch.first_timestamp,
        }
    }
}

#[derive(Clone, Copy, Debug)]
struct Attempt {
    ordinal: u64,
    /// `None` once it has failed. Otherwise an equal batch on this connection is a new one,
    /// unless it has the same sequence.
    connection: Option<u64>,
    /// The producer epoch and the first sequence.
    sequence: (i16, i32),
}

/// Partition, first ordinal and number of records.
type Key = (usize, u64, u32);

#[derive(Default)]
struct Partition {
    next_ordinal: u64,
    has_dropped: bool,
    unacknowledged: Unacknowledged,
}

pub(super) struct Store {
    batches: BTreeMap<Key, Batch>,
    /// The keys of `batches`, oldest first.
    order: VecDeque<Key>,
    bytes: u64,
    bytes_max: u64,
    partitions: Vec<Partition>,
    attempts: BTreeMap<Fingerprint, Attempt>,
    attempt_order: VecDeque<Fingerprint>,
    /// By producer id and epoch, when the application last requested an abort.
    pub(super) aborts: BTreeMap<(i64, i16), SimTime>,
    /// The records that were refused before they reached a partition.
    pub(super) refused: BTreeSet<ContentId>,
    /// Whether some of those could not be read or kept.
    pub(super) has_unread: bool,
}

/// A stored batch, or one piece of a split batch.
#[derive(Clone, Copy, Debug)]
pub(super) struct Stored {
    pub(super) ordinal: u64,
    pub(super) records: u32,
    pub(super) base_sequence: i32,
    /// The number of records that are not retries.
    pub(super) new_records: u64,
    pub(super) fingerprint: Fingerprint,
}

impl Store {
    pub(super) const fn new(bytes_max: u64) -> Self {
        Self {
            batches: BTreeMap::new(),
            order: VecDeque::new(),
            bytes: 0,
            bytes_max,
            partitions: Vec::new(),
            attempts: BTreeMap::new(),
            attempt_order: VecDeque::new(),
            aborts: BTreeMap::new(),
            refused: BTreeSet::new(),
            has_unread: false,
        }
    }

    /// Stores a batch, evicting the oldest ones beyond the size limit. A retry that mixes the
    /// records of several attempts is stored as one batch for each run of consecutive ordinals.
    pub(super) fn insert(
        &mut self,
        partition: PartitionIndex,
        batch: Batch,
        origin: Origin,
    ) -> Vec<Stored> {
        let partition = partition.index();
        if self.partitions.len() <= partition {
            self.partitions
                .resize_with(partition + 1, Partition::default);
        }
        let own = &self.partitions[partition];
        let fingerprint = Fingerprint::of(partition, &batch);
        let earlier = self.attempts.get(&fingerprint);
        let mut ordinal = own.next_ordinal;
        let is_retry = |it: &&Attempt| {
            it.connection != Some(origin.connection)
                || (batch.producer_id >= 0 && it.sequence == (batch.epoch, batch.base_sequence))
        };
        if let Some(earlier) = earlier.filter(is_retry) {
            ordinal = earlier.ordinal;
        } else if let Some(earlier) = self.restamped(fingerprint, &batch, origin) {
            ordinal = earlier;
        } else if !batch.is_transactional
            && let Some(runs) = own.unacknowledged.find(&batch, origin, own.next_ordinal)
        {
            if let [(first, _)] = runs[..] {
                ordinal = first;
            } else if let Some(pieces) = cut(&batch, runs.iter().map(|it| it.1)) {
                let place = |(piece, (ordinal, _))| {
                    self.place(Fingerprint::of(partition, &piece), ordinal, piece, origin)
                };
                return pieces.into_iter().zip(runs).map(place).collect();
            }
        }
        vec![self.place(fingerprint, ordinal, batch, origin)]
    }

    /// The ordinal of an earlier attempt with another timestamp, as `KafkaJS` sends them.
    fn restamped(&self, fingerprint: Fingerprint, batch: &Batch, origin: Origin) -> Option<u64> {
        let oldest = Fingerprint {
            timestamp: i64::MIN,
            ..fingerprint
        };
        let mut equal = self.attempts.range(oldest..fingerprint).map(|it| it.1);
        if batch.producer_id >= 0 {
            let mut recent = equal.rev().take(EQUAL_BATCHES_MAX);
            let same = recent.find(|it| it.sequence == (batch.epoch, batch.base_sequence));
            return same.map(|it| it.ordinal);
        }
        // Equal content proves nothing if the application has sent it twice before.
        let first = equal.next()?.ordinal;
        let is_unique = equal.next_back().is_none_or(|it| it.ordinal == first);
        let own = &self.partitions[fingerprint.partition].unacknowledged;
        let is_retry = is_unique
            && batch.first_timestamp == batch.max_timestamp
            && own.may_be_repeated((first, batch.records), origin);
        is_retry.then_some(first)
    }

    fn place(
        &mut self,
        fingerprint: Fingerprint,
        ordinal: u64,
        batch: Batch,
        origin: Origin,
    ) -> Stored {
        let partition = fingerprint.partition;
        let records = batch.records;
        let base_sequence = batch.base_sequence;
        let own = &mut self.partitions[partition];
        let new_records = (ordinal + u64::from(records)).saturating_sub(own.next_ordinal);
        own.next_ordinal += new_records;
        if !batch.is_transactional {
            own.unacknowledged.add(ordinal, &batch, origin);
        }
        let attempt = Attempt {
            ordinal,
            connection: Some(origin.connection),
            sequence: (batch.epoch, batch.base_sequence),
        };
        if self.attempts.insert(fingerprint, attempt).is_none() {
            self.attempt_order.push_back(fingerprint);
        }
        if self.attempt_order.len() > ATTEMPTS_MAX {
            let oldest = self.attempt_order.pop_front();
            oldest.and_then(|it| self.attempts.remove(&it));
        }
        self.keep((partition, ordinal, records), batch);
        Stored {
            ordinal,
            records,
            base_sequence,
            new_records,
            fingerprint,
        }
    }

    fn keep(&mut self, key: Key, batch: Batch) {
        let size = |batch: &Batch| batch.bytes.len() as u64 + OVERHEAD_BYTES;
        self.bytes += size(&batch);
        match self.batches.insert(key, batch) {
            Some(replaced) => self.bytes -= size(&replaced),
            None => self.order.push_back(key),
        }
        while self.bytes > self.bytes_max
            && let Some(oldest) = self.order.pop_front()
        {
            self.partitions[oldest.0].has_dropped = true;
            self.bytes -= self.batches.remove(&oldest).as_ref().map_or(0, size);
        }
    }

    /// Records a batch's produce result. The client may send a failed batch again.
    pub(super) fn settle(&mut self, part: &Part, fingerprint: &Fingerprint) {
        let own = &mut self.partitions[part.partition.index()].unacknowledged;
        let range = (part.first_ordinal, part.records);
        if part.error.is_none() {
            return own.remove(range);
        }
        own.fail(range);
        if let Some(attempt) = self.attempts.get_mut(fingerprint) {
            attempt.connection = None;
        }
    }

    /// A client can repeat at once what was in flight on a connection that has closed.
    pub(super) fn close(&mut self, connection: u64) {
        for partition in &mut self.partitions {
            partition.unacknowledged.close(connection);
        }
    }

    /// The stored bytes of a log batch; `None` if they were evicted.
    pub(super) fn get(&self, partition: PartitionIndex, batch: &LogBatch) -> Option<&Batch> {
        let key = (partition.index(), batch.first_ordinal, batch.records);
        self.batches.get(&key)
    }

    /// Remembers the records of a batch that goes to no partition.
    pub(super) fn keep_refused(&mut self, topic: &str, bytes: &Bytes) {
        let batch = Batch::parse(bytes.clone()).ok();
        match batch.and_then(|it| contents(&it, topic)) {
            Some(records) if self.refused.len() < REFUSED_MAX => self.refused.extend(records),
            _ => self.has_unread = true,
        }
    }

    /// The number of records that a partition has received, without retries.
    pub(super) fn received(&self, partition: PartitionIndex) -> u64 {
        let own = self.partitions.get(partition.index());
        own.map_or(0, |it| it.next_ordinal)
    }

    /// The batches of a partition with their first ordinals, in that order. They may overlap.
    pub(super) fn batches(&self, partition: PartitionIndex) -> impl Iterator<Item = (u64, &Batch)> {
        let keys = (partition.index(), 0, 0)..(partition.index() + 1, 0, 0);
        self.batches.range(keys).map(|(key, batch)| (key.1, batch))
    }

    /// Whether any batch of the partition was evicted.
    pub(super) fn has_dropped(&self, partition: PartitionIndex) -> bool {
        let own = self.partitions.get(partition.index());
        own.is_some_and(|it| it.has_dropped)
    }
}

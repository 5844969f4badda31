//! Key selection for generated producer loads: draws each record's key in constant time from an
//! alias table, with its hash and partition precomputed.

use std::hint::select_unpredictable;
use std::sync::Arc;

use crate::kafka::rdkafka_partitioner::KeyHash;
use crate::kafka::size::{RecordSize, payload_bytes};
use crate::sim::config::{KeyChoice, KeyConfig};
use crate::sim::runtime::rng::Stream;

/// The keys of a load. All producers and threads with the same keys share one table, so that it
/// stays in the CPU cache.
#[derive(Clone, Debug)]
pub(crate) struct KeyTable {
    cells: Vec<Cell>,
    targets: Vec<Target>,
    hashed: Vec<HashedKey>,
    cycles: Cycling,
    /// The partition count for which `Target::partition` was computed.
    pub partitions: u32,
    /// How keys are hashed.
    pub(crate) hash: KeyHash,
    payload_max: u32,
}

/// A key as its client hashes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct HashedKey {
    /// The hash.
    pub(crate) hash: u32,
    /// Length in bytes.
    pub length: u32,
}

impl HashedKey {
    pub(crate) fn new(hash: KeyHash, key: &[u8]) -> Self {
        Self {
            hash: hash.of(key),
            length: key.len() as u32,
        }
    }
}

/// One cell of Vose's alias table: a draw below `threshold` picks this cell's key, and any other
/// picks `other`. Draws touch all cells, so they are kept small.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Cell {
    threshold: u32,
    other: u32,
}

/// A key's partition and record size. Every record looks it up, so it is kept small.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Target {
    /// The key's hash, modulo the partitions of the table.
    pub partition: u32,
    /// The size of key and value; valid only for loads with a fixed value size.
    pub size: RecordSize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cycling {
    InTurn,
    Drawn,
}

/// One thread's key generator.
#[derive(Clone, Debug)]
pub(crate) struct KeySource {
    table: Arc<KeyTable>,
    draws: Stream,
    next: u32,
    stride: u32,
}

impl KeyTable {
    /// The table of a load whose values have `value_bytes` (none for null), for a topic with so
    /// many partitions.
    pub fn new(keys: &KeyConfig, hash: KeyHash, value_bytes: Option<u32>, partitions: u32) -> Self {
        let alias = match &keys.choice {
            KeyChoice::Weighted(weights) => alias_table(weights),
            KeyChoice::Uniform | KeyChoice::Cycle => Vec::new(),
        };
        let cell = |(threshold, other)| Cell { threshold, other };
        let hashed: Vec<_> = keys
            .keys
            .iter()
            .map(|key| HashedKey::new(hash, key))
            .collect();
        let target = |key: &HashedKey| {
            let payload = payload_bytes(Some(key.length), value_bytes, &[]);
            Target {
                partition: key.hash % partitions.max(1),
                size: RecordSize::new(payload),
            }
        };
        let is_cycle = keys.choice == KeyChoice::Cycle;
        let targets: Vec<_> = hashed.iter().map(target).collect();
        let payloads = targets.iter().map(|target| target.size.payload);
        Self {
            payload_max: payloads.max().unwrap_or(0),
            cells: alias.into_iter().map(cell).collect(),
            targets,
            hashed,
            cycles: if is_cycle {
                Cycling::InTurn
            } else {
                Cycling::Drawn
            },
            partitions,
            hash,
        }
    }

    /// The number of keys; 0 means that records have no key.
    pub fn len(&self) -> usize {
        self.targets.len()
    }

    /// Whether records have no key.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.targets.is_empty()
    }

    /// The hash and length of the key with this index.
    #[inline]
    pub(crate) fn hashed(&self, key: u32) -> Option<HashedKey> {
        self.hashed.get(key as usize).copied()
    }

    pub(crate) fn prefetch(&self, key: u32) {
        crate::sim::cache::prefetch_at(&self.hashed, key as usize);
    }

    /// The largest payload of all keys.
    pub(crate) fn payload_max(&self) -> u32 {
        self.payload_max
    }
}

impl KeySource {
    /// The generator for thread number `thread` of `threads`.
    pub fn new(table: Arc<KeyTable>, draws: Stream, (thread, threads): (u32, u32)) -> Self {
        let count = (table.len() as u32).max(1);
        Self {
            table,
            draws,
            next: thread % count,
            stride: threads,
        }
    }

    /// Draws the next key, as its index in the table.
    #[inline]
    pub fn draw(&mut self) -> u32 {
        if self.table.cycles == Cycling::InTurn {
            let key = self.next;
            self.next = (key + self.stride) % (self.table.len() as u32).max(1);
            return key;
        }
        let bits = self.draws.bits();
        self.key_for(bits)
    }

    /// The key that the next draw gives.
    #[inline]
    pub(crate) fn peek(&self) -> u32 {
        match self.table.cycles {
            Cycling::InTurn => self.next,
            Cycling::Drawn => self.key_for(self.draws.clone().bits()),
        }
    }

    #[inline]
    fn key_for(&self, bits: u64) -> u32 {
        let count = self.table.len() as u32;
        let cell_index = (((bits >> 32) * u64::from(count)) >> 32) as u32;
        let Some(cell) = self.table.cells.get(cell_index as usize) else {
            // All keys are equally likely.
            return cell_index;
        };
        // The branch is random, so avoid a misprediction.
        select_unpredictable((bits as u32) >= cell.threshold, cell.other, cell_index)
    }

    /// Draws from another table with the same keys.
    pub(crate) fn use_table(&mut self, table: &Arc<KeyTable>) {
        if !Arc::ptr_eq(&self.table, table) {
            self.table = Arc::clone(table);
        }
    }

    /// The next key with its target; the table must not be empty.
    #[inline]
    pub(crate) fn draw_target(&mut self) -> (u32, Target) {
        let key = self.draw();
        (key, self.table.targets[key as usize])
    }

    /// A key that was drawn, as its client hashes it.
    #[inline]
    pub(crate) fn hashed(&self, key: u32) -> HashedKey {
        self.table.hashed[key as usize]
    }
}

/// Vose's method, in plain IEEE arithmetic: the same table everywhere.
fn alias_table(weights: &[f64]) -> Vec<(u32, u32)> {
    let count = weights.len();
    let sum: f64 = weights.iter().sum();
    let mut scaled: Vec<f64> = weights
        .iter()
        .map(|weight| weight * count as f64 / sum)
        .collect();
    let mut table = vec![(u32::MAX, 0); count];
    let (mut small, mut large): (Vec<usize>, Vec<usize>) =
        (0..count).rev().partition(|&cell| scaled[cell] < 1.0);
    while let (Some(&less), Some(&more)) = (small.last(), large.last()) {
        small.pop();
        let threshold = (scaled[less] * f64::from(u32::MAX)) as u32;
        table[less] = (threshold, more as u32);
        scaled[more] -= 1.0 - scaled[less];
        if scaled[more] < 1.0 {
            large.pop();
            small.push(more);
        }
    }
    for cell in small.into_iter().chain(large) {
        table[cell] = (u32::MAX, cell as u32);
    }
    table
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::runtime::rng::Purpose;

    fn source(choice: KeyChoice, count: usize) -> KeySource {
        let keys = (0..count)
            .map(|n| format!("key-{n}").into_bytes())
            .collect();
        let config = KeyConfig {
            keys,
            choice,
            explicit_partition: None,
        };
        let draws = Stream::new(1, Purpose::Key, 0, 0);
        KeySource::new(
            Arc::new(KeyTable::new(&config, KeyHash::Murmur2, None, 1)),
            draws,
            (0, 1),
        )
    }

    #[test]
    fn cycled_keys_start_again_after_the_last_key() {
        let mut source = source(KeyChoice::Cycle, 3);
        let drawn: Vec<_> = (0..5).map(|_| source.draw()).collect();
        assert_eq!(drawn, [0, 1, 2, 0, 1]);
    }

    #[test]
    fn weighted_keys_come_as_often_as_they_weigh() {
        let mut source = source(KeyChoice::Weighted(vec![6.0, 3.0, 1.0]), 3);
        let mut counts = [0_u32; 3];
        for _ in 0..100_000 {
            counts[source.draw() as usize] += 1;
        }
        let shares = counts.map(|count| f64::from(count) / 100_000.0);
        for (share, expected) in shares.into_iter().zip([0.6, 0.3, 0.1]) {
            assert!((share - expected).abs() < 0.005, "{shares:?}");
        }
    }
}

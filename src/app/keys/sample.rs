//! What `kdrill keys` remembers of an input that has too many keys to merge: the heavy keys, and a
//! uniform sample of the different ones.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::block::Keys;
use super::place::{Placed, Places};
use super::tally::{Large, Tally};
use crate::compact::Sort;

/// The most sampled keys. With at least half as many, the standard error of the number of keys is
/// at most 1/√8,192 = 1.1%.
const SAMPLED_MAX: usize = 16_384;
/// The most heavy keys. One that has 1/N of the records of every block is counted exactly.
const HEAVY_MAX: usize = 64;
/// A key with less than 1/N of all records is not listed, because its rank would be chance.
const LISTED_PARTS: u64 = 10_000;

#[derive(Default)]
pub(super) struct Sample {
    /// A key is sampled if its hash has this many leading zeros, so each stands for 2^N keys.
    zeros: u32,
    /// The partitions of the sampled keys before and after the topic grows, by hash.
    keys: BTreeMap<u64, (Places, Option<Places>)>,
    /// By serialized key.
    heavy: BTreeMap<Option<Vec<u8>>, Large>,
}

/// The count from which a key is heavy: above that of all but the [`HEAVY_MAX`] largest.
fn least_heavy(counts: impl Iterator<Item = u64>) -> u64 {
    let mut counts: Vec<_> = counts.collect();
    if counts.len() <= HEAVY_MAX {
        return 0;
    }
    let (_, next, _) = counts.select_nth_unstable_by_key(HEAVY_MAX, |&it| Reverse(it));
    next.saturating_add(1)
}

impl Sample {
    /// The keys of one block are all different.
    pub(super) fn add_block(&mut self, block: &Keys) {
        let least = least_heavy(block.iter().map(|(it, _)| it.records));
        for (placed, hash) in block.iter() {
            if self.zeros <= hash.leading_zeros() && placed.key.is_some_and(|it| !it.is_empty()) {
                self.add_to_sample(&placed, hash);
            }
            if least <= placed.records {
                self.add_heavy(&placed);
            }
        }

        let least = least_heavy(self.heavy.values().map(|it| it.records));
        self.heavy.retain(|_, it| least <= it.records);
    }

    fn add_to_sample(&mut self, placed: &Placed<'_>, hash: u64) {
        self.keys.insert(hash, (placed.places, placed.grown));
        if SAMPLED_MAX < self.keys.len() {
            self.zeros += 1;
            self.keys.retain(|it, _| self.zeros <= it.leading_zeros());
        }
    }

    fn add_heavy(&mut self, placed: &Placed<'_>) {
        let key = placed.key.map(<[u8]>::to_vec);
        let large = self.heavy.entry(key).or_insert_with(|| Large {
            records: 0,
            ..Large::of(placed)
        });
        large.records = large.records.saturating_add(placed.records);
    }

    /// Replaces what a tally has counted once for each block.
    pub(super) fn correct(self, tally: &mut Tally) {
        let least = tally.all.records / LISTED_PARTS;
        let heavy = self.heavy.into_values().filter(|it| least <= it.records);
        let mut heavy: Vec<_> = heavy.collect();
        heavy.stable_sort_by_key(|it| Reverse(it.records));
        tally.estimate(self.keys.into_values(), 1 << self.zeros, heavy);
    }
}

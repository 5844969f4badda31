//! A set of different keys with their record counts, in the order of their first lines.
//!
//! A block is larger than the processor's cache, so [`Block::prefetch`] lets the memory accesses of
//! many look-ups overlap. The hash tables of libraries do not offer that.

use std::ops::Range;

use prefetch_index::prefetch_index;

use super::place::{Placed, Places};
use crate::compact::mix;

/// The most keys of a block.
pub(super) const KEYS_MAX: usize = 250_000;
/// The most bytes of its keys.
const BYTES_MAX: usize = 64 << 20;
/// The low bits of a slot, which hold a key's index plus 1. The others hold a part of its hash.
const INDEX_MASK: u32 = (1 << 18) - 1;
/// More than twice [`KEYS_MAX`], which keeps linear probes short.
const SLOTS: usize = 1 << 19;

/// One cache line.
#[repr(align(64))]
struct Entry {
    /// Where [`Keys::bytes`] has the serialized key; `None` is a NULL key.
    key: Option<Range<u32>>,
    /// Where it has the key as it was written.
    text: Range<u32>,
    hash: u64,
    records: u64,
    places: Places,
    grown: Option<Places>,
}

/// A list of keys that needs no allocation for each.
#[derive(Default)]
pub(super) struct Keys {
    bytes: Vec<u8>,
    entries: Vec<Entry>,
}

pub(super) struct Block {
    pub(super) keys: Keys,
    /// An open-addressing index of `keys`, in which 0 is a free slot.
    slots: Vec<u32>,
}

/// A hash that is the same on every platform. CRC-32C alone keeps the patterns of numbered keys.
pub(super) fn hash(key: Option<&[u8]>) -> u64 {
    mix(crc32c::crc32c(key.unwrap_or_default()).into())
}

const fn first_slot(hash: u64) -> usize {
    hash as usize % SLOTS
}

const fn tag(hash: u64) -> u32 {
    (hash >> 32) as u32 & !INDEX_MASK
}

impl Keys {
    pub(super) const fn len(&self) -> usize {
        self.entries.len()
    }

    pub(super) fn clear(&mut self) {
        self.bytes.clear();
        self.entries.clear();
    }

    pub(super) fn push(&mut self, placed: &Placed<'_>, hash: u64) {
        let text = self.store(placed.text);
        let key = match placed.key {
            Some(key) if key == placed.text => Some(text.clone()),
            key => key.map(|it| self.store(it)),
        };
        self.entries.push(Entry {
            key,
            text,
            hash,
            records: placed.records,
            places: placed.places,
            grown: placed.grown,
        });
    }

    fn store(&mut self, bytes: &[u8]) -> Range<u32> {
        let start = self.bytes.len() as u32;
        self.bytes.extend_from_slice(bytes);
        start..self.bytes.len() as u32
    }

    fn placed(&self, entry: &Entry) -> Placed<'_> {
        let slice = |range: &Range<u32>| &self.bytes[range.start as usize..range.end as usize];
        Placed {
            text: slice(&entry.text),
            key: entry.key.as_ref().map(slice),
            records: entry.records,
            places: entry.places,
            grown: entry.grown,
        }
    }

    /// Each key with its hash.
    pub(super) fn iter(&self) -> impl Iterator<Item = (Placed<'_>, u64)> + Clone {
        self.entries.iter().map(|it| (self.placed(it), it.hash))
    }
}

impl Block {
    pub(super) fn new() -> Self {
        Self {
            keys: Keys::default(),
            slots: vec![0; SLOTS],
        }
    }

    pub(super) const fn is_full(&self) -> bool {
        self.keys.len() == KEYS_MAX || BYTES_MAX <= self.keys.bytes.len()
    }

    pub(super) fn clear(&mut self) {
        self.keys.clear();
        self.slots.fill(0);
    }

    /// The indexes of the keys that may have this hash.
    fn candidates(&self, hash: u64) -> impl Iterator<Item = usize> {
        let slots = (first_slot(hash)..).map(|at| self.slots[at % SLOTS]);
        slots
            .take_while(|&slot| slot != 0)
            .filter(move |slot| slot & !INDEX_MASK == tag(hash))
            .map(|slot| (slot & INDEX_MASK) as usize - 1)
    }

    /// Begins to load what the look-ups of `batch` will read. Each step needs the one before.
    pub(super) fn prefetch(&self, batch: &Keys) {
        let hashes = || batch.entries.iter().map(|it| it.hash);
        let likely = || hashes().filter_map(|it| self.candidates(it).next());
        let Keys { bytes, entries } = &self.keys;

        for hash in hashes() {
            prefetch_index(&self.slots, first_slot(hash));
        }
        for index in likely() {
            prefetch_index(entries, index);
        }
        for index in likely() {
            prefetch_index(bytes, entries[index].text.start as usize);
        }
    }

    /// Adds the records of a key to an equal one, and returns whether there is one.
    pub(super) fn merge(&mut self, placed: &Placed<'_>, hash: u64) -> bool {
        let is_equal = |&at: &usize| self.keys.placed(&self.keys.entries[at]).key == placed.key;
        let Some(index) = self.candidates(hash).find(is_equal) else {
            return false;
        };
        let records = &mut self.keys.entries[index].records;
        *records = records.saturating_add(placed.records);
        true
    }

    /// The key must be new, and the block must not be full.
    pub(super) fn insert(&mut self, placed: &Placed<'_>, hash: u64) {
        self.keys.push(placed, hash);
        let mut at = first_slot(hash);
        while self.slots[at] != 0 {
            at = (at + 1) % SLOTS;
        }
        self.slots[at] = tag(hash) | self.keys.len() as u32;
    }
}

//! Merges the equal keys of `kdrill keys` in bounded memory.
//!
//! Keys are collected in a block, and reach the output in the order of their first lines. If the
//! input needs more than one block, the record counts stay exact, but a key gets a row in each
//! block that has it, and the numbers of keys come from a [`Sample`].

use std::io;
use std::ops::Range;

use hashbrown::HashTable;

use super::place::{Placed, Places};
use super::rows::Rows;
use super::sample::Sample;
use super::tally::Tally;

/// The most different keys that are merged exactly.
pub(super) const EXACT_KEYS_MAX: usize = 250_000;
/// The most bytes of such keys.
const EXACT_BYTES_MAX: usize = 64 << 20;

/// A key of the block.
struct Entry {
    /// Where [`Merger::bytes`] has the serialized key; `None` is a NULL key.
    key: Option<Range<u32>>,
    /// Where it has the key as it was first written.
    text: Range<u32>,
    records: u64,
    places: Places,
    grown: Option<Places>,
}

pub(super) struct Merger<'a> {
    rows: &'a mut dyn Rows,
    tally: Tally,
    bytes: Vec<u8>,
    entries: Vec<Entry>,
    /// Indexes into `entries`.
    index: HashTable<u32>,
    /// `None` while the first block has room.
    sample: Option<Sample>,
}

/// A hash that is the same on every platform. CRC-32C alone keeps the patterns of numbered keys.
pub(super) fn hash(key: &[u8]) -> u64 {
    const GOLDEN_RATIO: u64 = 0x9e37_79b9_7f4a_7c15;
    let mixed = u64::from(crc32c::crc32c(key)).wrapping_mul(GOLDEN_RATIO);
    (mixed ^ (mixed >> 32)).wrapping_mul(GOLDEN_RATIO)
}

impl Entry {
    fn placed<'b>(&self, bytes: &'b [u8]) -> Placed<'b> {
        let slice = |range: &Range<u32>| &bytes[range.start as usize..range.end as usize];
        Placed {
            text: slice(&self.text),
            key: self.key.as_ref().map(slice),
            records: self.records,
            places: self.places,
            grown: self.grown,
        }
    }
}

impl<'a> Merger<'a> {
    pub(super) fn new(rows: &'a mut dyn Rows, tally: Tally) -> Self {
        Self {
            rows,
            tally,
            bytes: Vec::new(),
            entries: Vec::new(),
            index: HashTable::with_capacity(EXACT_KEYS_MAX),
            sample: None,
        }
    }

    pub(super) fn is_unread(&self) -> bool {
        self.rows.is_unread()
    }

    pub(super) fn add(&mut self, placed: &Placed<'_>) -> io::Result<()> {
        let own_hash = hash(placed.key.unwrap_or_default());
        let is_equal = |&at: &u32| self.entries[at as usize].placed(&self.bytes).key == placed.key;
        if let Some(&at) = self.index.find(own_hash, is_equal) {
            let records = &mut self.entries[at as usize].records;
            *records = records.saturating_add(placed.records);
            self.tally.repeats += 1;
            return Ok(());
        }

        if self.entries.len() == EXACT_KEYS_MAX || EXACT_BYTES_MAX <= self.bytes.len() {
            self.sample.get_or_insert_default();
            self.end_block()?;
        }
        let text = self.store(placed.text);
        let key = placed.key.map(|key| {
            if key == placed.text {
                text.clone()
            } else {
                self.store(key)
            }
        });
        let rehash = |&at: &u32| {
            let key = self.entries[at as usize].placed(&self.bytes).key;
            hash(key.unwrap_or_default())
        };
        self.index
            .insert_unique(own_hash, self.entries.len() as u32, rehash);
        self.entries.push(Entry {
            key,
            text,
            records: placed.records,
            places: placed.places,
            grown: placed.grown,
        });
        Ok(())
    }

    fn store(&mut self, bytes: &[u8]) -> Range<u32> {
        let start = self.bytes.len() as u32;
        self.bytes.extend_from_slice(bytes);
        start..self.bytes.len() as u32
    }

    fn end_block(&mut self) -> io::Result<()> {
        let keys = self.entries.iter().map(|it| it.placed(&self.bytes));
        for placed in keys.clone() {
            self.rows.take(&placed, &mut self.tally)?;
        }
        if let Some(sample) = &mut self.sample {
            sample.add_block(keys);
        }

        self.bytes.clear();
        self.entries.clear();
        self.index.clear();
        Ok(())
    }

    pub(super) fn finish(mut self) -> io::Result<Tally> {
        self.end_block()?;
        if let Some(sample) = self.sample {
            sample.correct(&mut self.tally);
        }
        Ok(self.tally)
    }
}

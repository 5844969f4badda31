//! Tracks the key, size and send time of individual records, in topics with `history = "records"`.
//!
//! A record is identified by (producer, partition, ordinal). The producer registers it here on
//! accepting it, and readers of a log look it up, so nothing travels with requests. A producer that
//! runs ahead registers records early, which is harmless since no log refers to them yet.

use std::sync::Arc;

use crate::compact::SortedMap;
use crate::sim::config::{Config, HistoryDetail};
use crate::sim::ids::{PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::time::SimTime;

/// The most records tracked in a run. The keys of later ones are unknown.
pub(crate) const RECORDS_NOTED_MAX: u64 = 4_000_000;
/// Records in a sealed chunk, which clones of a run share.
const CHUNK_RECORDS: usize = 1_024;

/// A serialized key's index among all tracked keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct KeyId(u32);

/// The tracked details of one record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Noted {
    ordinal: u64,
    /// Its key; none for a record without one.
    pub key: Option<KeyId>,
    /// Its value's kind and size.
    pub value: NotedValue,
    /// When its client accepted it.
    pub at: SimTime,
}

/// A record's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NotedValue {
    /// Null, which deletes the key in a compacted topic.
    Tombstone,
    /// The combined bytes of key and value.
    Payload(u32),
    /// The combined bytes of a scripted record, and the index of its call in the script.
    Scripted(u32, u16),
}

/// Whether a record fitted within [`RECORDS_NOTED_MAX`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Room {
    /// It was tracked.
    Left,
    /// It was the first record beyond the limit.
    JustFull,
    /// The limit had been exceeded before.
    None,
}

/// All tracked records of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct RecordBook {
    keys: Arc<Keys>,
    /// By topic: whether its records are noted.
    is_noted: Vec<bool>,
    /// By producer and partition: its records in order of their ordinals.
    pages: Vec<Vec<Page>>,
    noted: u64,
    refused: u64,
}

/// The interned keys.
#[derive(Clone, Debug, Default)]
struct Keys {
    bytes: Vec<Arc<[u8]>>,
    ids: SortedMap<Arc<[u8]>, KeyId>,
}

#[derive(Clone, Debug, Default)]
struct Page {
    sealed: Vec<Arc<[Noted]>>,
    open: Vec<Noted>,
}

impl RecordBook {
    /// An empty book for a run.
    pub fn new(config: &Config) -> Self {
        let is_noted = |topic: &crate::sim::config::TopicConfig| {
            let existing = topic.existing.as_ref();
            existing.is_some_and(|existing| existing.history == HistoryDetail::Records)
        };
        Self {
            is_noted: config.topics.iter().map(is_noted).collect(),
            pages: vec![Vec::new(); config.producers.len()],
            ..Self::default()
        }
    }

    /// Adds a slot for one more producer.
    pub(crate) fn add_producer(&mut self) {
        self.pages.push(Vec::new());
    }

    /// Whether a topic's records are tracked.
    #[inline]
    pub fn notes(&self, topic: TopicIndex) -> bool {
        self.is_noted.get(topic.index()).copied().unwrap_or(false)
    }

    /// Whether a record came after [`RECORDS_NOTED_MAX`].
    pub(crate) const fn has_overflowed(&self) -> bool {
        self.refused > 0
    }

    /// Tracks a record that its producer has accepted. Ordinals must come in order.
    pub fn note(
        &mut self,
        producer: ProducerIndex,
        ((partition, ordinal), at): ((PartitionIndex, u64), SimTime),
        key: Option<&[u8]>,
        value: NotedValue,
    ) -> Room {
        if self.noted >= RECORDS_NOTED_MAX {
            self.refused += 1;
            return if self.refused == 1 {
                Room::JustFull
            } else {
                Room::None
            };
        }
        self.noted += 1;
        let key = key.map(|key| self.id(key));
        let pages = &mut self.pages[producer.index()];
        if pages.len() <= partition.index() {
            pages.resize(partition.index() + 1, Page::default());
        }
        pages[partition.index()].push(Noted {
            ordinal,
            key,
            value,
            at,
        });
        Room::Left
    }

    /// A record's details, if it is tracked.
    #[inline]
    pub fn find(
        &self,
        producer: ProducerIndex,
        partition: PartitionIndex,
        ordinal: u64,
    ) -> Option<Noted> {
        let page = self.pages.get(producer.index())?.get(partition.index())?;
        page.find(ordinal)
    }

    /// A key's records as (producer, partition index, ordinal, details), in that sort order.
    pub fn records_of(
        &self,
        key: KeyId,
    ) -> impl Iterator<Item = (ProducerIndex, usize, u64, Noted)> + '_ {
        let producers = (0_u16..).map(ProducerIndex).zip(&self.pages);
        producers.flat_map(move |(producer, pages)| {
            pages.iter().enumerate().flat_map(move |(index, page)| {
                let records = page.sealed.iter().flat_map(|chunk| chunk.iter());
                let records = records.chain(&page.open);
                let of_key = records.filter(move |noted| noted.key == Some(key));
                of_key.map(move |noted| (producer, index, noted.ordinal, *noted))
            })
        })
    }

    /// A key's bytes.
    pub fn key(&self, id: KeyId) -> &Arc<[u8]> {
        &self.keys.bytes[id.0 as usize]
    }

    /// The id of these key bytes, if a tracked record has them.
    pub(crate) fn find_key(&self, bytes: &[u8]) -> Option<KeyId> {
        self.keys.ids.get(bytes).copied()
    }

    fn id(&mut self, key: &[u8]) -> KeyId {
        if let Some(&id) = self.keys.ids.get(key) {
            return id;
        }
        let keys = Arc::make_mut(&mut self.keys);
        let id = KeyId(keys.bytes.len() as u32);
        let bytes = Arc::<[u8]>::from(key);
        keys.bytes.push(Arc::clone(&bytes));
        keys.ids.insert(bytes, id);
        id
    }
}

impl KeyId {
    /// Its index among all keys.
    pub const fn index(self) -> usize {
        self.0 as usize
    }
}

impl Page {
    fn push(&mut self, record: Noted) {
        self.open.push(record);
        if self.open.len() >= CHUNK_RECORDS {
            self.sealed.push(std::mem::take(&mut self.open).into());
        }
    }

    fn find(&self, ordinal: u64) -> Option<Noted> {
        let starts_before =
            |chunk: &Arc<[Noted]>| chunk.first().is_some_and(|first| first.ordinal <= ordinal);
        let chunk: &[Noted] = match self.open.first() {
            Some(first) if first.ordinal <= ordinal => &self.open,
            _ => {
                let after = self.sealed.partition_point(starts_before);
                self.sealed.get(after.checked_sub(1)?)?
            }
        };
        // Ordinals are consecutive, unless some records were not tracked.
        let expected = chunk.get((ordinal - chunk.first()?.ordinal) as usize);
        if let Some(record) = expected.filter(|it| it.ordinal == ordinal) {
            return Some(*record);
        }
        let index = chunk.binary_search_by_key(&ordinal, |record| record.ordinal);
        index.ok().map(|index| chunk[index])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::tests::support::world;

    const P: PartitionIndex = PartitionIndex::of_first_topic(0);
    const TRIPS: ProducerIndex = ProducerIndex(0);

    #[test]
    fn every_record_is_found_by_its_ordinal_however_many_there_are() {
        let mut book = RecordBook::new(&world());
        for ordinal in 0..5_000 {
            let key = format!("key-{}", ordinal % 7);
            let value = NotedValue::Payload(1);
            let location = ((P, ordinal), SimTime::ZERO);
            book.note(TRIPS, location, Some(key.as_bytes()), value);
        }
        for ordinal in [0, 1_023, 1_024, 3_333, 4_999] {
            let found = book.find(TRIPS, P, ordinal).and_then(|noted| noted.key);
            let key = format!("key-{}", ordinal % 7);
            assert_eq!(found, book.find_key(key.as_bytes()));
            assert_eq!(&**book.key(found.unwrap()), key.as_bytes());
        }
        assert_eq!(book.find(TRIPS, P, 5_000), None);
        assert_eq!(book.find_key(b"key-7"), None);
    }

    #[test]
    fn a_record_without_key_is_known_to_have_none() {
        let mut book = RecordBook::new(&world());
        let location = ((P, 9), SimTime::ZERO);
        book.note(TRIPS, location, None, NotedValue::Tombstone);
        assert_eq!(book.find(TRIPS, P, 9).map(|noted| noted.key), Some(None));
        assert_eq!(book.find(TRIPS, P, 8), None);
    }
}

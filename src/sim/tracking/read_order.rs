//! Checks whether a consumer group reads each key's records in the order they were written.
//!
//! Within a partition it always does. With a key on two partitions, a record is read out of order
//! if the group gets it after a later record of that key. The check only observes, and never
//! affects the run.
//!
//! Simplifications: a record counts as read when `poll()` returns it; a record that is read again
//! after a rebalance or a crash is judged only the first time. Only consumed topics with `history =
//! "records"` are watched, and at most
//! [`RECORDS_NOTED_MAX`](crate::sim::tracking::records::RECORDS_NOTED_MAX) records.

use std::sync::Arc;

use crate::compact::SortedMap;
use crate::sim::config::Config;
use crate::sim::ids::{GroupIndex, PartitionIndex, TopicIndex};
use crate::sim::time::SimTime;
use crate::sim::tracking::records::KeyId;

/// Records in a sealed chunk, which clones of a run share.
const CHUNK_RECORDS: usize = 1_024;

/// One record that was read out of order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LateRead {
    /// Its key.
    pub key: KeyId,
    /// Its partition.
    pub partition: PartitionIndex,
    /// Its offset there.
    pub offset: u64,
    /// When it was written.
    pub written: SimTime,
    /// The partition of the later record of its key that was read first.
    pub(crate) overtaken_on: PartitionIndex,
    /// When that one was written.
    pub(crate) overtaken_by: SimTime,
}

/// A group's out-of-order reads.
#[derive(Clone, Debug, Default)]
pub struct GroupReads {
    /// The number of records read after a later one of their key.
    pub records: u64,
    /// The number of keys with such records.
    pub keys: u64,
    /// The first of them.
    pub first: Option<LateRead>,
}

/// All watched records, and each group's progress through them.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReadOrder {
    /// By topic: whether it is watched.
    is_watched: Vec<bool>,
    /// By partition.
    logs: Vec<Written>,
    groups: Vec<Reader>,
}

/// One record with a key, in a log.
#[derive(Clone, Copy, Debug)]
struct Entry {
    offset: u64,
    key: KeyId,
    written: SimTime,
}

/// The records with keys of one partition, in order of offsets.
#[derive(Clone, Debug, Default)]
struct Written {
    sealed: Vec<Arc<[Entry]>>,
    open: Vec<Entry>,
}

/// One group's progress through its topics.
#[derive(Clone, Debug, Default)]
struct Reader {
    is_watched: bool,
    /// By partition: the offset after the last record that it has read.
    read_to: Vec<u64>,
    keys: SortedMap<(TopicIndex, KeyId), Latest>,
    reads: GroupReads,
}

/// Of the records of one key that a group has read, the one that was written last.
#[derive(Clone, Copy, Debug)]
struct Latest {
    written: SimTime,
    partition: PartitionIndex,
    order: Order,
}

/// Whether a key's records were read as they were written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Order {
    Kept,
    Broken,
}

impl ReadOrder {
    /// Nothing written and nothing read yet.
    pub fn new(config: &Config, notes: impl Fn(TopicIndex) -> bool) -> Self {
        let mut groups = vec![Reader::default(); config.groups.len()];
        let mut is_watched = vec![false; config.topics.len()];
        for consumer in &config.consumers {
            let watched = consumer
                .topics
                .iter()
                .copied()
                .filter(|&topic| notes(topic));
            for topic in watched {
                is_watched[topic.index()] = true;
                groups[consumer.group.index()].is_watched = true;
            }
        }
        Self {
            is_watched,
            logs: Vec::new(),
            groups,
        }
    }

    /// Whether reads of a topic are judged.
    pub(crate) fn watches(&self, topic: TopicIndex) -> bool {
        self.is_watched.get(topic.index()).copied().unwrap_or(false)
    }

    /// Records the append of a keyed record. Entries at or after its offset have been truncated.
    pub fn append(&mut self, partition: PartitionIndex, (offset, key): (u64, KeyId), at: SimTime) {
        if !self.watches(partition.name().topic) {
            return;
        }
        if self.logs.len() <= partition.index() {
            self.logs
                .resize_with(partition.index() + 1, Written::default);
        }
        let log = &mut self.logs[partition.index()];
        if log.last().is_some_and(|last| last.offset >= offset) {
            log.truncate(offset);
            for group in &mut self.groups {
                if let Some(read_to) = group.read_to.get_mut(partition.index()) {
                    *read_to = offset.min(*read_to);
                }
            }
        }
        log.push(Entry {
            offset,
            key,
            written: at,
        });
    }

    /// Applies a compaction up to `end_offset`. `kept` has each surviving record's offset and
    /// bytes, in order.
    pub(crate) fn clean(
        &mut self,
        partition: PartitionIndex,
        end_offset: u64,
        kept: &[(u64, u64)],
    ) {
        if let Some(log) = self.logs.get_mut(partition.index()) {
            let is_kept = |wanted| {
                kept.binary_search_by_key(&wanted, |&(offset, _)| offset)
                    .is_ok()
            };
            log.retain(|offset| offset >= end_offset || is_kept(offset));
        }
    }

    /// Records that a group has read the offsets `from..to`. Returns the first out-of-order record
    /// of each key that had none before.
    pub fn read(
        &mut self,
        group: GroupIndex,
        partition: PartitionIndex,
        (from, to): (u64, u64),
    ) -> Vec<LateRead> {
        let mut found = Vec::new();
        let topic = partition.name().topic;
        let (true, Some(reader)) = (self.watches(topic), self.groups.get_mut(group.index())) else {
            return found;
        };
        let partition_index = partition.index();
        if reader.read_to.len() <= partition_index {
            reader.read_to.resize(partition_index + 1, 0);
        }
        let from = from.max(reader.read_to[partition_index]);
        reader.read_to[partition_index] = to.max(reader.read_to[partition_index]);
        let Some(log) = self.logs.get(partition_index) else {
            return found;
        };
        for entry in log.between(from, to) {
            if let Some(late) = reader.judge(partition, *entry) {
                found.push(late);
            }
        }
        found
    }

    /// A group's out-of-order reads; `None` if none of its topics is watched.
    pub(crate) fn of_group(&self, group: GroupIndex) -> Option<&GroupReads> {
        let reader = self.groups.get(group.index())?;
        reader.is_watched.then_some(&reader.reads)
    }

    /// Records that groups read out of order, over all of them.
    pub(crate) fn late_reads(&self) -> u64 {
        self.groups.iter().map(|reader| reader.reads.records).sum()
    }
}

impl Reader {
    /// Checks a record that the group reads for the first time. Returns it if it is the first of
    /// its key to be out of order.
    fn judge(&mut self, partition: PartitionIndex, entry: Entry) -> Option<LateRead> {
        let this = Latest {
            written: entry.written,
            partition,
            order: Order::Kept,
        };
        let id = (partition.name().topic, entry.key);
        let latest = self.keys.entry(id).or_insert(this);
        // Records of one partition are never out of order, so the latest one is all that counts.
        if latest.written <= entry.written {
            *latest = Latest {
                order: latest.order,
                ..this
            };
            return None;
        }
        self.reads.records += 1;
        if latest.order == Order::Broken {
            return None;
        }
        latest.order = Order::Broken;
        let late = LateRead {
            key: entry.key,
            partition,
            offset: entry.offset,
            written: entry.written,
            overtaken_on: latest.partition,
            overtaken_by: latest.written,
        };
        self.reads.keys += 1;
        self.reads.first.get_or_insert(late);
        Some(late)
    }
}

impl Written {
    fn last(&self) -> Option<&Entry> {
        self.open.last().or_else(|| self.sealed.last()?.last())
    }

    #[inline]
    fn push(&mut self, entry: Entry) {
        self.open.push(entry);
        if self.open.len() >= CHUNK_RECORDS {
            self.sealed.push(std::mem::take(&mut self.open).into());
        }
    }

    fn truncate(&mut self, offset: u64) {
        self.open.retain(|entry| entry.offset < offset);
        while let Some(last) = self.sealed.pop_if(|chunk| {
            let last = chunk.last();
            last.is_some_and(|last| last.offset >= offset)
        }) {
            let kept = last.iter().filter(|entry| entry.offset < offset);
            self.open = kept.copied().collect();
        }
    }

    fn retain(&mut self, stays: impl Fn(u64) -> bool) {
        let chunks = std::mem::take(&mut self.sealed);
        let open = std::mem::take(&mut self.open);
        let all = chunks.iter().flat_map(|chunk| chunk.iter()).chain(&open);
        for entry in all.filter(|entry| stays(entry.offset)) {
            self.push(*entry);
        }
    }

    fn between(&self, from: u64, to: u64) -> impl Iterator<Item = &Entry> {
        let ends_before = |chunk: &Arc<[Entry]>| chunk.last().is_some_and(|e| e.offset < from);
        let first = self.sealed.partition_point(ends_before);
        let sealed = self.sealed[first..].iter().flat_map(|chunk| chunk.iter());
        let within = sealed.chain(&self.open);
        within
            .skip_while(move |entry| entry.offset < from)
            .take_while(move |entry| entry.offset < to)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::config::HistoryDetail;
    use crate::sim::tests::support::{with_group, world};
    use crate::sim::tracking::records::{NotedValue, RecordBook};

    const OLD: PartitionIndex = PartitionIndex::of_first_topic(0);
    const NEW: PartitionIndex = PartitionIndex::of_first_topic(3);
    const GROUP: GroupIndex = GroupIndex(0);

    /// A key's records: two on the old partition, then one on the new one, a second apart.
    fn moved() -> (ReadOrder, KeyId) {
        let config = with_group(world(), 1, &[]);
        let mut book = RecordBook::new(&config);
        let producer = crate::sim::tests::support::TRIPS;
        let taken = ((OLD, 0), SimTime::ZERO);
        book.note(producer, taken, Some(b"k"), NotedValue::Payload(1));
        let key = book.find_key(b"k").unwrap();
        let mut order = ReadOrder::new(&config, |_| true);
        for (partition, offset, second) in [(OLD, 0, 1), (OLD, 1, 2), (NEW, 0, 3)] {
            order.append(partition, (offset, key), SimTime::from_seconds(second));
        }
        (order, key)
    }

    #[test]
    fn reading_in_write_order_reports_no_out_of_order_reads() {
        let (mut order, _) = moved();
        assert!(order.read(GROUP, OLD, (0, 2)).is_empty());
        assert!(order.read(GROUP, NEW, (0, 1)).is_empty());
        assert_eq!(order.late_reads(), 0);
    }

    #[test]
    fn a_record_read_after_a_newer_one_of_its_key_is_reported_out_of_order() {
        let (mut order, key) = moved();
        order.read(GROUP, OLD, (0, 1));
        order.read(GROUP, NEW, (0, 1));
        let late = order.read(GROUP, OLD, (1, 2));
        assert_eq!(late.len(), 1);
        assert_eq!((late[0].key, late[0].offset), (key, 1));
        assert_eq!((late[0].partition, late[0].overtaken_on), (OLD, NEW));
    }

    #[test]
    fn only_the_first_out_of_order_read_of_a_key_is_reported_but_all_are_counted() {
        let (mut order, _) = moved();
        order.read(GROUP, NEW, (0, 1));
        assert_eq!(order.read(GROUP, OLD, (0, 2)).len(), 1);
        let reads = order.of_group(GROUP).unwrap();
        assert_eq!((reads.records, reads.keys), (2, 1));
    }

    #[test]
    fn rereading_records_is_not_reported_as_out_of_order() {
        let (mut order, _) = moved();
        order.read(GROUP, OLD, (0, 2));
        order.read(GROUP, NEW, (0, 1));
        assert!(order.read(GROUP, OLD, (0, 2)).is_empty());
    }

    #[test]
    fn records_removed_by_compaction_do_not_count_as_out_of_order_reads() {
        let (mut order, _) = moved();
        order.clean(OLD, 2, &[(1, 100)]);
        order.read(GROUP, NEW, (0, 1));
        order.read(GROUP, OLD, (0, 2));
        assert_eq!(order.late_reads(), 1);
    }

    #[test]
    fn a_record_that_reuses_a_truncated_offset_counts_as_a_first_read() {
        let (mut order, key) = moved();
        order.read(GROUP, OLD, (0, 2));
        order.append(OLD, (1, key), SimTime::from_seconds(2));
        order.read(GROUP, NEW, (0, 1));
        assert_eq!(order.read(GROUP, OLD, (1, 2)).len(), 1);
    }

    #[test]
    fn chunks_are_cut_and_searched_like_one_list() {
        let (mut order, key) = moved();
        for offset in 2..5_000 {
            order.append(OLD, (offset, key), SimTime::from_seconds(2));
        }
        let log = &mut order.logs[OLD.index()];
        log.truncate(1_500);
        let found: Vec<u64> = log
            .between(1_020, 9_000)
            .map(|entry| entry.offset)
            .collect();
        assert_eq!(found, (1_020..1_500).collect::<Vec<_>>());
    }

    #[test]
    fn read_order_is_not_checked_for_topics_without_record_tracking() {
        let config = with_group(world(), 1, &[]);
        let detail = config.topics[0]
            .existing
            .as_ref()
            .map(|topic| topic.history);
        assert_ne!(detail, Some(HistoryDetail::Records));
        let book = RecordBook::new(&config);
        let order = ReadOrder::new(&config, |topic| book.notes(topic));
        assert!(order.of_group(GROUP).is_none());
    }
}

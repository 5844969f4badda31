//! Audits the records of real clients at the end of a `kdrill serve` run: compares them by topic,
//! key and value to count those that were never written, left open, aborted or repeated.
//!
//! A record that was rejected or left in a transaction is not missing if the application sent it
//! again successfully, and only its content can show that.

use std::collections::BTreeMap;

use super::batch::Batch;
use super::context::Shared;
use super::records::contents;
use super::store::Store;
use crate::compact::Sort;
use crate::insight::observation::interval::IntervalSet;
use crate::insight::observation::names;
use crate::insight::observation::real_clients::{ContentId, Contents, Count, Followed, repeats};
use crate::kafka::error::ErrorCode;
use crate::session::Session;
use crate::sim::ids::{GroupIndex, PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::log::transactions::producer_states::Fate;

const NOT_KEPT: &str = "some records were deleted, unreadable or beyond --max-stored";
const AMBIGUOUS: &str = "a missing record has the same key and value as several others";
const CONNECTED: &str = "clients were still connected when the run ended";

/// The records of real clients by outcome. A topic's records are added before a client deletes it.
#[derive(Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct Census {
    records: Followed,
    /// The group whose committed offsets count.
    group: Option<GroupIndex>,
    /// How many readable records equal an earlier one that was in the topic at the same time.
    repeats: u64,
    /// The records that were read from each log, with the copies from retries.
    copies: BTreeMap<PartitionIndex, u64>,
    /// Whether a written record could not be read, and whether it may be in a transaction.
    lacks_written: bool,
    lacks_transactional: bool,
    /// Whether a record that was not written could not be read.
    lacks_unwritten: bool,
}

/// Runs the audit. If `is_connected`, a client may still retry records or end its transaction.
pub(super) fn compare(session: &Session, shared: &Shared, is_connected: bool) -> Contents {
    let simulation = session.simulation();
    let store = &shared.store;
    let (Some(producer), Some(real)) = (simulation.external_producer(), session.real_clients())
    else {
        return Contents::default();
    };
    let mut census = Census {
        group: shared
            .traffic
            .as_ref()
            .and_then(|it| Some(it.group.as_ref()?.index)),
        lacks_unwritten: store.has_unread,
        ..shared.deleted.clone()
    };
    census.records.unwritten.extend(&store.refused);
    census.add_logs(session, store, None);
    for &partition in &real.usage.partitions {
        census.add_missing(session, store, (producer, partition));
    }
    let Followed {
        readable,
        unwritten,
        left_open,
        aborted,
        overtaken,
        consumed,
    } = &mut census.records;
    for records in [readable, unwritten, left_open, aborted, overtaken, consumed] {
        records.stable_sort();
    }
    let gap = |is_lacking: bool| is_lacking.then(|| NOT_KEPT.to_owned());
    let count = |records: &[ContentId], is_lacking| {
        census
            .without_copy(records, is_connected)
            .plus(Count::new(0, gap(is_lacking)))
    };
    let unwritten = count(&census.records.unwritten, census.lacks_unwritten);
    let codes = real.batches_rejected.keys().filter(|_| unwritten.found > 0);
    let errors = codes.filter_map(|&it| ErrorCode::from_code(it));
    Contents {
        rejections: errors
            .filter(|it| !it.is_retriable())
            .map(ErrorCode::name)
            .collect(),
        unwritten,
        left_open: count(&census.records.left_open, census.lacks_transactional),
        aborted: count(&census.records.aborted, census.lacks_transactional),
        repeated: Count::new(census.repeats, gap(census.lacks_written)),
        records: census.records,
    }
}

impl Census {
    /// Adds the records in the logs of one topic, or of all.
    pub(super) fn add_logs(&mut self, session: &Session, store: &Store, only: Option<TopicIndex>) {
        let producer = session.simulation().external_producer();
        let (Some(producer), Some(real)) = (producer, session.real_clients()) else {
            return;
        };
        let first = self.records.readable.len();
        for &partition in &real.usage.partitions {
            if only.is_none_or(|it| it == partition.name().topic) {
                self.add_log(session, store, (producer, partition));
            }
        }
        let added = &mut self.records.readable[first..];
        added.stable_sort();
        self.repeats += repeats(added);
    }

    fn add_log(
        &mut self,
        session: &Session,
        store: &Store,
        (producer, partition): (ProducerIndex, PartitionIndex),
    ) {
        let simulation = session.simulation();
        let topic = names::topic(simulation.config(), partition.name().topic);
        let log = simulation.partition_log(partition);
        let is_aborted_by_client = |batch: &Batch, since| {
            let requested = store.aborts.get(&(batch.producer_id, batch.epoch));
            requested.is_some_and(|at| since <= *at)
        };
        let mut seen = IntervalSet::default();
        let committed = self
            .group
            .and_then(|it| simulation.committed_offset_of(it, partition));
        // By key, the greatest ordinal so far.
        let mut latest = BTreeMap::new();
        for entry in log.log.batches().filter(|it| it.producer == producer) {
            let Some((batch, records)) = store
                .get(partition, &entry)
                .and_then(|it| Some((it, contents(it, topic)?)))
            else {
                continue;
            };
            *self.copies.entry(partition).or_default() += u64::from(entry.records);
            let fate = log.transactions().and_then(|it| it.fate(entry.base_offset));
            let is_readable = matches!(fate, None | Some((_, Fate::Committed)));
            for (index, record) in (0..).zip(&records).filter(|_| is_readable) {
                let ordinal = entry.first_ordinal + index;
                if seen.count_within(ordinal, ordinal + 1) > 0 {
                    continue;
                }
                let latest = latest.entry(record.key).or_insert(ordinal);
                self.records
                    .overtaken
                    .extend((ordinal < *latest).then_some(record));
                *latest = ordinal.max(*latest);
                self.records
                    .consumed
                    .extend((Some(entry.base_offset + index) < committed).then_some(record));
            }
            let list = match fate {
                None | Some((_, Fate::Committed)) => &mut self.records.readable,
                Some((_, Fate::Aborted)) if is_aborted_by_client(batch, entry.appended) => {
                    &mut self.records.aborted
                }
                Some(_) => &mut self.records.left_open,
            };
            take_new(list, records, entry.first_ordinal, &mut seen);
        }
    }

    /// Adds the records that a partition received but never wrote, and flags an incomplete log.
    fn add_missing(
        &mut self,
        session: &Session,
        store: &Store,
        (producer, partition): (ProducerIndex, PartitionIndex),
    ) {
        let simulation = session.simulation();
        let topic = names::topic(simulation.config(), partition.name().topic);
        let copies = self.copies.get(&partition).copied().unwrap_or(0);
        let ledger = session.insight().ledger();
        let (written, accounted) = ledger
            .written_and_accounted((producer, partition), store.received(partition))
            .unzip();
        if written.is_none_or(|it| copies < it) {
            self.lacks_written = true;
            self.lacks_transactional |= !simulation.transactions().is_empty();
        }
        let Some(mut seen) = accounted else {
            self.lacks_unwritten = true;
            return;
        };
        for (first, batch) in store.batches(partition) {
            let end = first + u64::from(batch.records);
            if seen.count_within(first, end) < end - first
                && let Some(records) = contents(batch, topic)
            {
                take_new(&mut self.records.unwritten, records, first, &mut seen);
            }
        }
        self.lacks_unwritten |= seen.intervals().len() > 1 || seen.count_within(0, 1) == 0;
    }

    /// Counts those of `records` that have no readable copy.
    fn without_copy(&self, records: &[ContentId], is_connected: bool) -> Count {
        let mut count = Count::default();
        for record in records {
            let first = self.records.readable.partition_point(|it| it < record);
            let equal = self.records.readable[first..]
                .iter()
                .take(2)
                .filter(|it| *it == record);
            let gap = match equal.count() {
                1 => continue,
                2 => AMBIGUOUS,
                _ if is_connected => CONNECTED,
                _ if self.lacks_written => NOT_KEPT,
                _ => {
                    count.found += 1;
                    continue;
                }
            };
            count.gap.get_or_insert_with(|| gap.to_owned());
        }
        count
    }
}

/// Appends the records whose ordinals are not in `seen`, and adds the ordinals to it.
fn take_new(
    list: &mut Vec<ContentId>,
    records: Vec<ContentId>,
    first: u64,
    seen: &mut IntervalSet,
) {
    let end = first + records.len() as u64;
    let is_all_new = seen.count_within(first, end) == 0;
    let new = (first..)
        .zip(records)
        .filter(|&(it, _)| is_all_new || seen.count_within(it, it + 1) == 0);
    list.extend(new.map(|(_, record)| record));
    seen.insert(first, end);
}

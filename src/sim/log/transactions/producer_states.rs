//! A partition leader's state for transactional producers: epochs, sequences, open transactions and
//! aborted ones.
//!
//! Source: `ProducerStateManager`, `ProducerAppendInfo`, `TransactionIndex`,
//! `VerificationStateEntry`. All state derives from the log, so the transactional batches and
//! markers are kept in order beside it; a truncation removes the last ones and replays the rest.
//!
//! Simplification: the state belongs to the latest leader's log. A stale leader rejects
//! transactional batches.

use std::ops::Range;

use crate::compact::{Chunks, SortedMap};
use crate::kafka::error::ErrorCode;
use crate::kafka::transaction::{ProducerIdAndEpoch, TransactionResult, TransactionVersion};
use crate::sim::log::partition::{ProducerState, Verdict};
use crate::sim::protocol::request::Part;
use crate::sim::time::SimTime;
use crate::sim::view::{EntryKind, TransactionalEntry};

use index::{Span, TransactionIndex};

/// How many of the latest transactional batches and markers keep their sequence numbers and sizes.
/// What consumers read does not depend on this limit.
pub(crate) const ENTRIES_KEPT_MAX: usize = 50_000;

/// All transactional producers of one partition.
#[derive(Clone, Debug, Default)]
pub(crate) struct ProducerStates {
    /// The state before the first of `entries`.
    base: States,
    base_end_offset: u64,
    index: TransactionIndex,
    entries: Chunks<Entry>,
    /// `base` and `entries` together.
    now: States,
    verifying: SortedMap<i64, Verification>,
    verifications: u64,
}

/// A transactional batch or marker in the log.
#[derive(Clone, Copy, Debug)]
enum Entry {
    Data(DataBatch),
    Marker(Marker),
}

/// A transactional batch.
#[derive(Clone, Copy, Debug)]
struct DataBatch {
    base_offset: u64,
    producer_id: i64,
    epoch: i16,
    base_sequence: i32,
    records: u32,
    stored_bytes: u32,
    at: SimTime,
}

/// A control record that ends a transaction in one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Marker {
    /// Its offset.
    pub offset: u64,
    /// The transaction's producer id, and the epoch that the marker carries.
    pub producer: ProducerIdAndEpoch,
    /// How the transaction ended.
    pub result: TransactionResult,
    /// The epoch of the coordinator that sent it.
    pub(crate) coordinator_epoch: u32,
    /// When it was written.
    pub at: SimTime,
}

#[derive(Clone, Debug, Default)]
struct States {
    producers: SortedMap<i64, State>,
    /// Transactions whose marker may not be replicated yet.
    ended: Vec<Ended>,
}

/// `ProducerStateEntry`.
#[derive(Clone, Debug)]
struct State {
    batches: ProducerState,
    coordinator_epoch: Option<u32>,
    /// First offset of the open transaction.
    open_since: Option<u64>,
    /// The first offset and the append time of its latest transaction, unless it was rebuilt.
    opened: Option<(u64, SimTime)>,
}

#[derive(Clone, Copy, Debug)]
struct Ended {
    first_offset: u64,
    marker_offset: u64,
}

/// A leader's check with the coordinator that a batch belongs to a transaction (KIP-890).
#[derive(Clone, Copy, Debug)]
struct Verification {
    guard: u64,
    epoch: i16,
    lowest_sequence: i32,
    version: TransactionVersion,
    stage: Stage,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    Requested,
    Verified,
}

/// The precondition for appending a transactional batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Need {
    /// None: its transaction is already open in this partition.
    Nothing,
    /// It must be rejected, because its epoch is old.
    Refusal,
    /// Verification by the coordinator, whose response must match this guard.
    Verification(u64),
}

/// The outcome of a record's transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    /// Its transaction is open.
    Open,
    /// Committed.
    Committed,
    /// Aborted.
    Aborted,
}

/// Whether batches outside of verified transactions are refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verifying {
    /// `transaction.partition.verification.enable`, and always in version 2.
    On,
    /// Verification is disabled.
    Off,
}

impl ProducerStates {
    pub(crate) fn producer_count(&self) -> usize {
        self.now.producers.len()
    }

    /// Bytes that a clone copies, or that the original copies when it next changes.
    pub(crate) fn bytes_copied(&self) -> usize {
        let producers = self.base.producers.len() + self.now.producers.len();
        producers * size_of::<State>() + self.entries.bytes_copied() + self.index.bytes_copied()
    }

    /// The first transactional records at or after `offset`, and their producer.
    pub(crate) fn first_records_from(&self, offset: u64) -> Option<(u64, ProducerIdAndEpoch)> {
        self.index
            .spans(offset..u64::MAX)
            .find_map(|span| match span {
                Span::Records(offsets, producer) => Some((offsets.start.max(offset), *producer)),
                Span::Marker(_) => None,
            })
    }

    /// Starts a verification if the batch needs one, and returns its precondition.
    pub(crate) fn begin_verification(&mut self, part: &Part, version: TransactionVersion) -> Need {
        let producer_id = part.producer_id;
        let epoch = part.epoch;
        if self.is_open(producer_id, epoch) {
            return Need::Nothing;
        }
        if self.epoch(producer_id).is_some_and(|known| epoch < known) {
            return Need::Refusal;
        }
        let known = self.verifying.get(&producer_id);
        let known = known.filter(|known| known.epoch == epoch && known.version == version);
        let lowest = known.map_or(part.base_sequence, |known| known.lowest_sequence);
        let guard = if let Some(known) = known {
            known.guard
        } else {
            self.verifications += 1;
            self.verifications
        };
        let verification = Verification {
            guard,
            epoch,
            lowest_sequence: lowest.min(part.base_sequence),
            version,
            stage: Stage::Requested,
        };
        self.verifying.insert(producer_id, verification);
        Need::Verification(guard)
    }

    /// Records a successful verification, unless a marker has invalidated its guard.
    pub(crate) fn end_verification(&mut self, producer_id: i64, guard: u64) {
        if let Some(verification) = self.verifying.get_mut(&producer_id)
            && verification.guard == guard
        {
            verification.stage = Stage::Verified;
        }
    }

    /// Validates a batch, with the checks of `ProducerAppendInfo` in their order.
    pub fn judge(&self, part: &Part, verifying: Verifying) -> Verdict {
        let state = self.now.producers.get(&part.producer_id);
        if let Some(state) = state
            && let Some(offset) = state.batches.duplicate(part)
        {
            return Verdict::Duplicate(offset);
        }
        let verification = self
            .verifying
            .get(&part.producer_id)
            .filter(|known| known.epoch == part.epoch && known.stage == Stage::Verified);
        if !self.is_open(part.producer_id, part.epoch) {
            if state.is_some_and(|state| part.epoch < state.batches.epoch()) {
                return Verdict::Refuse(ErrorCode::InvalidProducerEpoch);
            }
            if verifying == Verifying::On && verification.is_none() {
                return Verdict::Refuse(ErrorCode::InvalidTxnState);
            }
        }
        let is_empty = state.is_none_or(|state| state.batches.is_empty());
        let starts_late = verification.is_some_and(|known| {
            let must_begin = known.version == TransactionVersion::Two && is_empty;
            (must_begin && part.base_sequence != 0) || part.base_sequence > known.lowest_sequence
        });
        if starts_late {
            return Verdict::Refuse(ErrorCode::OutOfOrderSequenceNumber);
        }
        match state {
            None => Verdict::Append,
            Some(state) if is_empty && part.epoch == state.batches.epoch() => {
                if part.base_sequence == 0 {
                    Verdict::Append
                } else {
                    Verdict::Refuse(ErrorCode::OutOfOrderSequenceNumber)
                }
            }
            Some(state) => state.batches.judge(part),
        }
    }

    /// Records an appended batch, with its offset and time.
    pub fn append(&mut self, part: &Part, (base_offset, at): (u64, SimTime)) {
        self.verifying.remove(&part.producer_id);

        self.enter(Entry::Data(DataBatch {
            base_offset,
            producer_id: part.producer_id,
            epoch: part.epoch,
            base_sequence: part.base_sequence,
            records: part.records,
            stored_bytes: part.stored_bytes,
            at,
        }));
    }

    /// Whether a marker may be written (`ProducerAppendInfo.checkProducerEpoch`,
    /// `checkCoordinatorEpoch`).
    pub(crate) fn check_marker(
        &self,
        (producer_id, epoch): ProducerIdAndEpoch,
        coordinator_epoch: u32,
        version: TransactionVersion,
    ) -> Result<(), ErrorCode> {
        let Some(state) = self.now.producers.get(&producer_id) else {
            return Ok(());
        };
        if state
            .coordinator_epoch
            .is_some_and(|known| coordinator_epoch < known)
        {
            return Err(ErrorCode::TransactionCoordinatorFenced);
        }
        let known = state.batches.epoch();
        let is_allowed = match version {
            TransactionVersion::One => epoch >= known,
            // The same epoch again is a marker that was written before.
            TransactionVersion::Two => {
                epoch > known || (epoch == known && state.open_since.is_none())
            }
        };
        if is_allowed {
            Ok(())
        } else {
            Err(ErrorCode::InvalidProducerEpoch)
        }
    }

    /// Records an appended marker.
    pub(crate) fn append_marker(&mut self, marker: Marker, version: TransactionVersion) {
        let (producer_id, epoch) = marker.producer;
        // Keep a verification for the next transaction, whose batches have the marker's epoch.
        let is_next = |known: &Verification| {
            version == TransactionVersion::Two
                && known.version == TransactionVersion::Two
                && known.epoch == epoch
        };
        if !self.verifying.get(&producer_id).is_some_and(is_next) {
            self.verifying.remove(&producer_id);
        }
        self.recall_marker(marker);
    }

    /// Replays a marker that was restored to the log.
    pub(crate) fn recall_marker(&mut self, marker: Marker) {
        self.enter(Entry::Marker(marker));
    }

    fn enter(&mut self, entry: Entry) {
        self.index.push(entry.span());
        if let Entry::Marker(marker) = &entry
            && marker.result == TransactionResult::Abort
            && let Some(state) = self.now.producers.get(&marker.producer.0)
            && let Some(first_offset) = state.open_since
        {
            self.index.abort(first_offset, marker);
        }
        self.now.enter(&entry);
        self.entries.push(entry);
        if let Some(removed) = self.entries.trim(ENTRIES_KEPT_MAX) {
            for oldest in removed.iter() {
                self.base.enter(oldest);
                self.base_end_offset = oldest.span().offsets().end;
            }
            // Markers this old count as replicated.
            self.base.ended.clear();
        }
    }

    /// Follows retention's deletion of the records before `log_start_offset`.
    pub(crate) fn remove_before(&mut self, log_start_offset: u64) {
        self.index
            .remove_before(log_start_offset.min(self.base_end_offset));
    }

    /// Removes everything from `offset` on, and rebuilds the state.
    pub fn truncate(&mut self, offset: u64) {
        self.entries.pop_while(|entry| offset <= entry.offset());
        self.verifying.clear();
        self.index.truncate(offset);
        if offset < self.base_end_offset {
            self.base = States::rebuild(self.index.spans(0..offset));
            self.base_end_offset = offset;
        }
        self.now = self.base.clone();
        for entry in self.entries.iter() {
            self.now.enter(entry);
        }
    }

    /// Forgets the ended transactions whose markers are below the high watermark.
    pub(crate) fn settle(&mut self, high_watermark: u64) {
        let is_unstable = |ended: &Ended| ended.marker_offset >= high_watermark;
        self.now.ended.retain(is_unstable);
    }

    /// First offset of a transaction that is open, or whose marker is not below the high watermark.
    #[inline]
    pub(crate) fn first_unstable_offset(&self, high_watermark: u64) -> Option<u64> {
        let open = self.now.producers.values();
        let open = open.filter_map(|state| state.open_since);
        let ended = self.now.ended.iter();
        let ended = ended.filter(|ended| ended.marker_offset >= high_watermark);
        open.chain(ended.map(|ended| ended.first_offset)).min()
    }

    /// When the first batch of a producer's latest transaction was appended at this offset.
    pub(crate) fn opened_at(&self, offset: u64) -> Option<SimTime> {
        let mut all = self.now.producers.values().filter_map(|state| state.opened);
        all.find_map(|(first, at)| (first == offset).then_some(at))
    }

    fn is_open(&self, producer_id: i64, epoch: i16) -> bool {
        let state = self.now.producers.get(&producer_id);
        state.is_some_and(|state| state.open_since.is_some() && state.batches.epoch() == epoch)
    }

    /// Whether a producer id has an open transaction in any epoch.
    pub(crate) fn has_open(&self, producer_id: i64) -> bool {
        self.epoch(producer_id)
            .is_some_and(|epoch| self.is_open(producer_id, epoch))
    }

    fn epoch(&self, producer_id: i64) -> Option<i16> {
        let state = self.now.producers.get(&producer_id)?;
        Some(state.batches.epoch())
    }

    /// Producers with an open transaction: producer id, epoch and first offset.
    pub fn open(&self) -> impl Iterator<Item = (ProducerIdAndEpoch, u64)> + '_ {
        self.now.producers.iter().filter_map(|(id, state)| {
            let first = state.open_since?;
            Some(((*id, state.batches.epoch()), first))
        })
    }

    /// The marker at an offset.
    pub(crate) fn marker_at(&self, offset: u64) -> Option<Marker> {
        match self.span_at(offset)? {
            Span::Marker(marker) => Some(*marker),
            Span::Records(..) => None,
        }
    }

    /// The producer and transaction outcome of the record at an offset; `None` if it is not
    /// transactional.
    pub(crate) fn fate(&self, offset: u64) -> Option<(ProducerIdAndEpoch, Fate)> {
        let Span::Records(_, producer) = *self.span_at(offset)? else {
            return None;
        };
        let state = self.now.producers.get(&producer.0);
        let is_open = state
            .and_then(|state| state.open_since)
            .is_some_and(|first| first <= offset);
        let fate = if is_open {
            Fate::Open
        } else if self.index.is_aborted(producer.0, offset) {
            Fate::Aborted
        } else {
            Fate::Committed
        };
        Some((producer, fate))
    }

    /// The transactional batches and markers that are remembered, in order.
    pub fn entries(&self) -> impl Iterator<Item = TransactionalEntry> + '_ {
        self.entries.iter().map(Entry::view)
    }

    /// The kept transactional batches and markers, newest first.
    pub(crate) fn entries_from_last(&self) -> impl Iterator<Item = TransactionalEntry> + '_ {
        self.entries.iter().rev().map(Entry::view)
    }

    /// The offsets around `offset` that hold one marker, adjacent records of one transaction, or
    /// nothing transactional.
    pub(crate) fn extent_at(&self, offset: u64) -> Range<u64> {
        match self.index.spans(offset..u64::MAX).next().map(Span::offsets) {
            Some(span) if span.contains(&offset) => span,
            next => {
                let start = self.index.end_before(offset).unwrap_or(0);
                start..next.map_or(u64::MAX, |span| span.start)
            }
        }
    }

    fn span_at(&self, offset: u64) -> Option<&Span> {
        self.index.spans(offset..offset.saturating_add(1)).next()
    }

    /// The first offset of the aborted transaction that has this offset, if there is one.
    pub(crate) fn aborted_from(&self, producer_id: i64, offset: u64) -> Option<u64> {
        self.index.aborted_from(producer_id, offset)
    }

    /// The offset ranges that a consumer must skip, in order: markers and, depending on `aborted`,
    /// the records of aborted transactions.
    pub fn hidden(&self, from: u64, to: u64, aborted: Hide) -> Vec<(u64, u64)> {
        let mut hidden: Vec<(u64, u64)> = Vec::new();
        for span in self.index.spans(from..to) {
            let offsets = span.offsets();
            let is_hidden = match span {
                Span::Marker(_) => true,
                Span::Records(_, (producer_id, _)) => {
                    aborted == Hide::MarkersAndAborted
                        && self.index.is_aborted(*producer_id, offsets.start)
                }
            };
            if !is_hidden {
                continue;
            }
            let stretch = (offsets.start.max(from), offsets.end.min(to));
            match hidden.last_mut() {
                Some(last) if last.1 == stretch.0 => last.1 = stretch.1,
                _ => hidden.push(stretch),
            }
        }
        hidden
    }
}

/// The records that a consumer must skip.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hide {
    /// Markers (`read_uncommitted`).
    Markers,
    /// Markers and aborted records (`read_committed`).
    MarkersAndAborted,
}

impl Entry {
    fn span(&self) -> Span {
        match self {
            Self::Data(batch) => Span::Records(
                batch.base_offset..batch.base_offset + u64::from(batch.records),
                (batch.producer_id, batch.epoch),
            ),
            Self::Marker(marker) => Span::Marker(*marker),
        }
    }

    fn view(&self) -> TransactionalEntry {
        match self {
            Self::Data(batch) => TransactionalEntry {
                offset: batch.base_offset,
                producer: (batch.producer_id, batch.epoch),
                what: EntryKind::Records {
                    records: batch.records,
                    base_sequence: batch.base_sequence,
                    bytes: batch.stored_bytes,
                },
            },
            Self::Marker(marker) => TransactionalEntry {
                offset: marker.offset,
                producer: marker.producer,
                what: EntryKind::Marker(marker.result),
            },
        }
    }

    fn offset(&self) -> u64 {
        match self {
            Self::Data(batch) => batch.base_offset,
            Self::Marker(marker) => marker.offset,
        }
    }
}

impl States {
    /// Recovers epochs and open transactions from the index, which has no sequence numbers.
    fn rebuild<'a>(spans: impl Iterator<Item = &'a Span>) -> Self {
        let mut states = Self::default();
        for span in spans {
            match span {
                Span::Records(offsets, producer) => {
                    let state = states.producer(*producer);
                    state.batches.move_to(producer.1);
                    state.open_since.get_or_insert(offsets.start);
                }
                Span::Marker(marker) => states.enter_marker(marker),
            }
        }
        states.ended.clear();
        states
    }

    fn producer(&mut self, producer: ProducerIdAndEpoch) -> &mut State {
        self.producers.entry(producer.0).or_insert_with(|| State {
            batches: ProducerState::new(producer),
            coordinator_epoch: None,
            open_since: None,
            opened: None,
        })
    }

    fn enter(&mut self, entry: &Entry) {
        match entry {
            Entry::Data(batch) => self.enter_data(batch),
            Entry::Marker(marker) => self.enter_marker(marker),
        }
    }

    fn enter_data(&mut self, batch: &DataBatch) {
        let state = self.producer((batch.producer_id, batch.epoch));
        state.batches.append_records(
            batch.epoch,
            batch.base_sequence,
            batch.records,
            batch.base_offset,
        );
        state.batches.note_write(batch.at);
        if state.open_since.is_none() {
            state.open_since = Some(batch.base_offset);
            state.opened = Some((batch.base_offset, batch.at));
        }
    }

    fn enter_marker(&mut self, marker: &Marker) {
        let state = self.producer(marker.producer);
        state.batches.move_to(marker.producer.1);
        state.batches.note_write(marker.at);
        state.coordinator_epoch = Some(marker.coordinator_epoch);
        let Some(first_offset) = state.open_since.take() else {
            return;
        };
        let marker_offset = marker.offset;
        self.ended.push(Ended {
            first_offset,
            marker_offset,
        });
    }
}

mod active;
mod index;
#[cfg(test)]
mod tests;

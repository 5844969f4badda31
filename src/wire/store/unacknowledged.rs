//! Tracks a real producer's unacknowledged batches, to recognize retried records that were put into
//! a new batch. librdkafka does that without idempotence, and with it under a new epoch or producer
//! id.

use std::cell::OnceCell;
use std::collections::{BTreeSet, VecDeque};

use super::{Origin, RUNS_MAX};
use crate::sim::time::{SimSpan, SimTime};
use crate::wire::batch::Batch;
use crate::wire::records::{RecordId, identify};

/// The limits on one partition's remembered batches; the oldest are dropped first.
const BYTES_MAX: usize = 4 << 20;
const BATCHES_MAX: usize = 1_000;
/// Equal records that arrive sooner on another connection are assumed to be another client's.
const RETRY_DELAY_MIN: SimSpan = SimSpan::from_millis(20);

/// A first ordinal, and a number of records.
type Run = (u64, u32);

struct Sent {
    ordinal: u64,
    batch: Batch,
    /// `None` once it has failed. A client does not repeat what is in flight on its connection.
    origin: Option<Origin>,
    ids: OnceCell<Vec<RecordId>>,
}

impl Sent {
    /// Whether the client may have given up on this batch by the time one arrives from `origin`.
    fn is_given_up(&self, origin: Origin) -> bool {
        self.origin.is_none_or(|first| {
            first.connection != origin.connection && first.at + RETRY_DELAY_MIN <= origin.at
        })
    }

    /// Whether `batch` can have records of this one. Within one epoch they keep their sequences.
    fn may_be_in(&self, batch: &Batch, origin: Origin) -> bool {
        let own = &self.batch;
        let is_same_epoch = (own.producer_id, own.epoch) == (batch.producer_id, batch.epoch);
        let is_retried = if own.producer_id < 0 || self.origin.is_none() {
            self.is_given_up(origin)
        } else if is_same_epoch {
            let offset = own.base_sequence.wrapping_sub(batch.base_sequence) & i32::MAX;
            (offset as u32) < batch.records
        } else {
            own.producer_id == batch.producer_id || self.is_given_up(origin)
        };
        is_retried
            && own.first_timestamp <= batch.max_timestamp
            && batch.first_timestamp <= own.max_timestamp
    }
}

/// The batches outside transactions that one partition has not acknowledged, oldest first.
#[derive(Default)]
pub(super) struct Unacknowledged {
    sent: VecDeque<Sent>,
    bytes: usize,
}

impl Unacknowledged {
    pub(super) fn add(&mut self, ordinal: u64, batch: &Batch, origin: Origin) {
        self.remove((ordinal, batch.records));
        while self.sent.len() >= BATCHES_MAX || self.bytes > BYTES_MAX {
            self.remove_at(0);
        }
        self.bytes += batch.bytes.len();
        self.sent.push_back(Sent {
            ordinal,
            batch: batch.clone(),
            origin: Some(origin),
            ids: OnceCell::new(),
        });
    }

    pub(super) fn remove(&mut self, range: Run) {
        if let Some(place) = self.position(range) {
            self.remove_at(place);
        }
    }

    pub(super) fn fail(&mut self, range: Run) {
        if let Some(place) = self.position(range) {
            self.sent[place].origin = None;
        }
    }

    /// Waives [`RETRY_DELAY_MIN`] for the batches of a connection.
    pub(super) fn close(&mut self, connection: u64) {
        let origins = self.sent.iter_mut().filter_map(|it| it.origin.as_mut());
        for origin in origins.filter(|it| it.connection == connection) {
            origin.at = SimTime::ZERO;
        }
    }

    pub(super) fn may_be_repeated(&self, range: Run, origin: Origin) -> bool {
        self.position(range)
            .is_some_and(|it| self.sent[it].is_given_up(origin))
    }

    fn position(&self, range: Run) -> Option<usize> {
        let mut sent = self.sent.iter();
        sent.position(|it| (it.ordinal, it.batch.records) == range)
    }

    fn remove_at(&mut self, place: usize) {
        self.bytes -= self.sent.remove(place).map_or(0, |it| it.batch.bytes.len());
    }

    /// Divides the batch into runs of consecutive ordinals. Records that repeat none count from
    /// `next_ordinal`. `None` if no earlier batch can have had any of them.
    pub(super) fn find(
        &self,
        batch: &Batch,
        origin: Origin,
        next_ordinal: u64,
    ) -> Option<Vec<Run>> {
        let mut known = BTreeSet::new();
        for sent in self.sent.iter().filter(|it| it.may_be_in(batch, origin)) {
            let ids = sent
                .ids
                .get_or_init(|| identify(&sent.batch).unwrap_or_default());
            known.extend(ids.iter().copied().zip(sent.ordinal..));
        }
        known.first()?;
        let mut runs = Vec::<Run>::new();
        let mut new = next_ordinal..;
        for id in identify(batch)? {
            let oldest = known.range((id, 0)..=(id, u64::MAX)).next().copied();
            let repeated = oldest.and_then(|it| known.take(&it)).map(|it| it.1);
            let ordinal = repeated.or_else(|| new.next())?;
            match runs.last_mut() {
                Some((first, count)) if *first + u64::from(*count) == ordinal => *count += 1,
                _ => runs.push((ordinal, 1)),
            }
        }
        (runs.len() <= RUNS_MAX).then_some(runs)
    }
}

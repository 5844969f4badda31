//! Recognizes a retry whose records were batched anew, as librdkafka does without idempotence.

use std::cell::OnceCell;
use std::collections::{BTreeMap, VecDeque};

use crate::wire::batch::Batch;
use crate::wire::records::{RecordId, identify};

/// Bytes of one partition's batches that are remembered; the oldest are forgotten first.
const BYTES_MAX: usize = 4 << 20;
const BATCHES_MAX: usize = 1_000;
/// Among equal records, so many are tried as the first of a retry.
const STARTS_MAX: usize = 16;

struct Sent {
    ordinal: u64,
    batch: Batch,
    /// `None` once it has failed. A client does not repeat what is in flight on its connection.
    connection: Option<u64>,
    ids: OnceCell<Vec<RecordId>>,
}

/// The batches without a producer id that one partition has not acknowledged, oldest first.
#[derive(Default)]
pub(super) struct Unacknowledged {
    sent: VecDeque<Sent>,
    bytes: usize,
}

impl Unacknowledged {
    pub(super) fn add(&mut self, ordinal: u64, batch: &Batch, connection: u64) {
        self.remove((ordinal, batch.records));
        while self.sent.len() >= BATCHES_MAX || self.bytes > BYTES_MAX {
            self.remove_at(0);
        }
        self.bytes += batch.bytes.len();
        self.sent.push_back(Sent {
            ordinal,
            batch: batch.clone(),
            connection: Some(connection),
            ids: OnceCell::new(),
        });
    }

    pub(super) fn remove(&mut self, range: (u64, u32)) {
        if let Some(place) = self.position(range) {
            self.remove_at(place);
        }
    }

    pub(super) fn fail(&mut self, range: (u64, u32)) {
        if let Some(place) = self.position(range) {
            self.sent[place].connection = None;
        }
    }

    fn position(&self, range: (u64, u32)) -> Option<usize> {
        let mut sent = self.sent.iter();
        sent.position(|it| (it.ordinal, it.batch.records) == range)
    }

    fn remove_at(&mut self, place: usize) {
        self.bytes -= self.sent.remove(place).map_or(0, |it| it.batch.bytes.len());
    }

    /// The ordinal from which the batch repeats consecutive records. It may go on with new ones,
    /// from `next_ordinal`.
    pub(super) fn find(&self, batch: &Batch, connection: u64, next_ordinal: u64) -> Option<u64> {
        let may_be_repeated = |it: &&Sent| {
            it.connection != Some(connection)
                && it.batch.first_timestamp <= batch.max_timestamp
                && batch.first_timestamp <= it.batch.max_timestamp
        };
        let mut known = BTreeMap::new();
        for sent in self.sent.iter().filter(may_be_repeated) {
            let ids = (sent.ids).get_or_init(|| identify(&sent.batch).unwrap_or_default());
            known.extend((sent.ordinal..).zip(ids));
        }
        known.first_key_value()?;
        let ids = identify(batch)?;
        let starts = known.iter().filter(|it| Some(*it.1) == ids.first());
        let mut starts = starts.map(|it| *it.0).take(STARTS_MAX);
        starts.find(|&start| {
            let mut repeated = (start..next_ordinal).zip(&ids);
            repeated.all(|(ordinal, id)| known.get(&ordinal) == Some(&id))
        })
    }
}

//! A compact in-memory encoding of a partition log's older batches, at about eight bytes each.
//!
//! Every field is stored as its difference from a prediction, which continues the same producer's
//! previous batch. A mask marks the non-zero differences.

use std::sync::OnceLock;

use super::{Content, LogBatch, Stamp};
use crate::kafka::settings::CompressionType;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;

/// A batch as numbers. The fields that change most often come first, so the mask is one byte.
type Fields = [u64; 10];
const APPENDED: usize = 0;
const ORDINAL: usize = 1;
const RECORDS: usize = 3;
const SEQUENCE: usize = 4;
const OFFSET: usize = 9;

/// Consecutive batches; at least one.
#[derive(Debug)]
pub(super) struct Packed {
    pub(super) base_offset: u64,
    pub(super) end_offset: u64,
    pub(super) len: usize,
    bytes: Box<[u8]>,
    kinds: Box<[(CompressionType, Content)]>,
    /// Only for callers that need references.
    unpacked: OnceLock<Vec<LogBatch>>,
}

impl Packed {
    pub(super) fn new(batches: impl Iterator<Item = LogBatch>) -> Self {
        let mut bytes = Vec::with_capacity(1024);
        let mut kinds = Vec::new();
        let mut model = Model::default();
        let mut offsets = None;
        let mut len = 0;
        for batch in batches {
            let kind = (batch.codec, batch.stamp.content);
            let kind = kinds.iter().position(|it| *it == kind).unwrap_or_else(|| {
                kinds.push(kind);
                kinds.len() - 1
            });
            let fields = fields_of(&batch, kind);
            let predicted = model.predict(batch.producer);
            let changed = || (0..fields.len()).filter(|&it| fields[it] != predicted[it]);
            write(&mut bytes, batch.producer.0.into());
            write(&mut bytes, changed().map(|it| 1 << it).sum());
            for field in changed() {
                let difference = fields[field].wrapping_sub(predicted[field]) as i64;
                write(&mut bytes, (difference << 1 ^ difference >> 63) as u64);
            }
            model.learn(batch.producer, fields);
            offsets.get_or_insert((batch.base_offset, 0)).1 = batch.end_offset();
            len += 1;
        }
        let (base_offset, end_offset) = offsets.unwrap_or_default();
        Self {
            base_offset,
            end_offset,
            len,
            bytes: bytes.as_slice().into(),
            kinds: kinds.as_slice().into(),
            unpacked: OnceLock::new(),
        }
    }

    pub(super) fn unpack(&self) -> impl Iterator<Item = LogBatch> {
        let mut bytes = self.bytes.iter().copied();
        let mut model = Model::default();
        (0..self.len).map(move |_| {
            let producer = ProducerIndex(read(&mut bytes) as u16);
            let mut fields = model.predict(producer);
            let mask = read(&mut bytes);
            for field in (0..fields.len()).filter(|it| mask >> it & 1 == 1) {
                let zigzag = read(&mut bytes);
                fields[field] =
                    fields[field].wrapping_add(zigzag >> 1 ^ (zigzag & 1).wrapping_neg());
            }
            model.learn(producer, fields);
            self.batch_of(producer, fields)
        })
    }

    /// Unpacks for as long as this lives.
    pub(super) fn as_slice(&self) -> &[LogBatch] {
        self.unpacked.get_or_init(|| self.unpack().collect())
    }

    fn batch_of(&self, producer: ProducerIndex, fields: Fields) -> LogBatch {
        let [appended, first_ordinal, bytes, records, sequence, rest @ ..] = fields;
        let [kind, producer_id, epoch, leader_epoch, base_offset] = rest;
        let (codec, content) = self.kinds[kind as usize];
        LogBatch {
            base_offset,
            records: records as u32,
            bytes: bytes as u32,
            producer,
            first_ordinal,
            leader_epoch: leader_epoch as u32,
            stamp: Stamp {
                producer_id: producer_id as i64,
                epoch: epoch as i16,
                base_sequence: sequence as i32,
                content,
            },
            codec,
            appended: SimTime::from_nanos(appended),
        }
    }
}

fn fields_of(batch: &LogBatch, kind: usize) -> Fields {
    [
        batch.appended.as_nanos(),
        batch.first_ordinal,
        batch.bytes.into(),
        batch.records.into(),
        batch.stamp.base_sequence as u64,
        kind as u64,
        batch.stamp.producer_id as u64,
        batch.stamp.epoch as u64,
        batch.leader_epoch.into(),
        batch.base_offset,
    ]
}

/// The batches seen so far.
#[derive(Default)]
struct Model {
    last: Fields,
    by_producer: Vec<(ProducerIndex, Fields)>,
}

impl Model {
    fn predict(&self, producer: ProducerIndex) -> Fields {
        let own = self.by_producer.iter().find(|it| it.0 == producer);
        let mut next = own.map_or(self.last, |it| it.1);
        next[ORDINAL] = next[ORDINAL].wrapping_add(next[RECORDS]);
        if next[SEQUENCE] as i64 >= 0 {
            next[SEQUENCE] += next[RECORDS];
        }
        next[APPENDED] = self.last[APPENDED];
        next[OFFSET] = self.last[OFFSET].wrapping_add(self.last[RECORDS]);
        next
    }

    fn learn(&mut self, producer: ProducerIndex, fields: Fields) {
        self.last = fields;
        match self.by_producer.iter_mut().find(|it| it.0 == producer) {
            Some(own) => own.1 = fields,
            None => self.by_producer.push((producer, fields)),
        }
    }
}

fn write(bytes: &mut Vec<u8>, mut value: u64) {
    while value >= 0x80 {
        bytes.push(value as u8 | 0x80);
        value >>= 7;
    }
    bytes.push(value as u8);
}

fn read(bytes: &mut impl Iterator<Item = u8>) -> u64 {
    let mut value = 0;
    for (byte, shift) in bytes.zip((0..).step_by(7)) {
        value |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            break;
        }
    }
    value
}

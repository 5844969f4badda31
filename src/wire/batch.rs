//! Parses, validates and writes Kafka record batches (message format v2) for real clients. Only the
//! batch header is parsed here, so any compression codec passes through.

use bytes::{Buf, BufMut, Bytes, BytesMut};

use super::context::Code;
use super::records::summarize;
use crate::kafka::error::ErrorCode;
use crate::kafka::settings::CompressionType;
use crate::kafka::transaction::TransactionResult;
use crate::sim::log::batches::{LogBatch, Stamp};

const HEADER_BYTES: usize = 61;
/// The size of the base offset and length fields, which the length does not include.
const PREFIX_BYTES: usize = 12;
/// Where the leader epoch ends, and where the part under the checksum begins.
const EPOCH_END: usize = 16;
const CHECKED_FROM: usize = 21;
const MAX_TIMESTAMP_FROM: usize = 35;
const MAGIC: i8 = 2;
const CODEC_MASK: i16 = 0x07;
const LOG_APPEND_TIME: i16 = 0x08;
const TRANSACTIONAL: i16 = 0x10;
const CONTROL: i16 = 0x20;

/// A valid batch from a client.
#[derive(Clone, Debug)]
pub(super) struct Batch {
    pub(super) bytes: Bytes,
    pub(super) codec: CompressionType,
    pub(super) is_transactional: bool,
    pub(super) first_timestamp: i64,
    pub(super) max_timestamp: i64,
    /// With `LogAppendTime`, the timestamp that consumers see. The two above remain the client's.
    pub(super) append_time: Option<i64>,
    pub(super) producer_id: i64,
    pub(super) epoch: i16,
    pub(super) base_sequence: i32,
    pub(super) records: u32,
}

impl Batch {
    /// A partition of a Produce request has exactly one batch.
    pub(super) fn parse(bytes: Bytes) -> Result<Self, Code> {
        let corrupt = ErrorCode::CorruptMessage;
        let invalid = ErrorCode::InvalidRecord;
        if bytes.is_empty() {
            return Err(invalid.into());
        }
        let mut header = bytes.get(..HEADER_BYTES).ok_or(corrupt)?;
        let base_offset = header.get_u64();
        let length = header.get_u32() as usize;
        let _leader_epoch = header.get_i32();
        let magic = header.get_i8();
        let checksum = header.get_u32();
        let attributes = header.get_i16();
        let last_offset_delta = header.get_i32();
        let mut batch = Self {
            codec: match attributes & CODEC_MASK {
                0 => CompressionType::None,
                1 => CompressionType::Gzip,
                2 => CompressionType::Snappy,
                3 => CompressionType::Lz4,
                4 => CompressionType::Zstd,
                _ => return Err(corrupt.into()),
            },
            is_transactional: attributes & TRANSACTIONAL != 0,
            first_timestamp: header.get_i64(),
            max_timestamp: header.get_i64(),
            append_time: None,
            producer_id: header.get_i64(),
            epoch: header.get_i16(),
            base_sequence: header.get_i32(),
            records: header.get_u32(),
            bytes: bytes.clone(),
        };
        let rest = bytes.len() - PREFIX_BYTES;
        if magic != MAGIC || length < rest {
            return Err(invalid.into());
        }
        if length > rest || checksum != crc32c::crc32c(&bytes[CHECKED_FROM..]) {
            return Err(corrupt.into());
        }
        let is_counted = batch.records.checked_sub(1) == u32::try_from(last_offset_delta).ok();
        let is_sequenced = if batch.producer_id < 0 {
            !batch.is_transactional
        } else {
            batch.base_sequence >= 0 && batch.epoch >= 0
        };
        let is_valid = is_counted && batch.records <= batch.records_max() && is_sequenced;
        if !is_valid || batch.records == 0 || attributes & CONTROL != 0 || base_offset != 0 {
            return Err(invalid.into());
        }
        // Sarama leaves the highest timestamp at -1, and the broker computes it.
        if batch.max_timestamp < batch.first_timestamp
            && let Some(highest) =
                summarize(&batch).and_then(|all| all.iter().map(|it| it.timestamp).max())
        {
            batch.rewrite(0, highest);
            batch.max_timestamp = highest;
        }
        Ok(batch)
    }

    /// No record takes less than 7 bytes, and no client compresses them below a bit each.
    fn records_max(&self) -> u32 {
        let bytes = self.records_bytes().len() as u32;
        match self.codec {
            CompressionType::None => bytes / 7,
            _ => bytes.saturating_mul(8),
        }
    }

    /// The records, as the client has compressed them.
    pub(super) fn records_bytes(&self) -> &[u8] {
        &self.bytes[HEADER_BYTES..]
    }

    /// Sets the `LogAppendTime` timestamp of all records.
    pub(super) fn set_append_time(&mut self, timestamp: i64) {
        self.rewrite(LOG_APPEND_TIME, timestamp);
        self.append_time = Some(timestamp);
    }

    /// Adds flags to the header's attributes, and replaces its highest timestamp.
    fn rewrite(&mut self, flags: i16, timestamp: i64) {
        let mut checked = self.bytes[CHECKED_FROM..].to_vec();
        let mut bytes = BytesMut::new();
        let attributes = (&checked[..]).get_i16();
        (&mut checked[..]).put_i16(attributes | flags);
        (&mut checked[MAX_TIMESTAMP_FROM - CHECKED_FROM..]).put_i64(timestamp);
        write_checked((0, 0), &checked, &mut bytes);
        self.bytes = bytes.freeze();
    }

    /// The highest timestamp that consumers see.
    pub(super) fn latest_timestamp(&self) -> i64 {
        self.append_time.unwrap_or(self.max_timestamp)
    }

    /// A batch with the same header, but these uncompressed records.
    pub(super) fn with_records(&self, count: u32, records: &[u8]) -> Self {
        let mut checked = &self.bytes[CHECKED_FROM..HEADER_BYTES];
        let attributes = checked.get_i16();
        let _last_offset_delta = checked.get_i32();
        let mut body = Vec::new();
        let mut bytes = BytesMut::new();
        body.put_i16(attributes & !CODEC_MASK);
        body.put_u32(count - 1);
        // The timestamps, producer id, epoch and sequence, without the count that follows them.
        body.put_slice(&checked[..checked.len() - 4]);
        body.put_u32(count);
        body.put_slice(records);
        write_checked((0, 0), &body, &mut bytes);
        Self {
            bytes: bytes.freeze(),
            codec: CompressionType::None,
            records: count,
            ..*self
        }
    }

    /// Writes the batch with its log offset and leader epoch, which the checksum does not cover.
    pub(super) fn write(&self, at: &LogBatch, out: &mut BytesMut) {
        out.put_u64(at.base_offset);
        out.put_u32((self.bytes.len() - PREFIX_BYTES) as u32);
        out.put_u32(at.leader_epoch);
        out.put_slice(&self.bytes[EPOCH_END..]);
    }
}

/// Writes the control batch that ends a transaction.
pub(super) fn write_marker(
    at: &LogBatch,
    (result, coordinator_epoch): (TransactionResult, u32),
    timestamp: i64,
    out: &mut BytesMut,
) {
    // Length, attributes, timestamp delta, offset delta and key length. Lengths are zigzag varints.
    let mut record = vec![2 * 16, 0, 0, 0, 2 * 4];
    record.put_u16(0);
    record.put_u16((result == TransactionResult::Commit).into());
    record.put_u8(2 * 6);
    record.put_u16(0);
    record.put_u32(coordinator_epoch);
    // No headers.
    record.put_u8(0);
    write_own(at, TRANSACTIONAL | CONTROL, timestamp, &record, out);
}

/// Writes a batch without records, as compaction leaves one. A consumer moves past its offsets.
pub(super) fn write_gap(from: u64, to: u64, leader_epoch: u32, out: &mut BytesMut) {
    let at = LogBatch {
        base_offset: from,
        records: (to - from).min(i32::MAX as u64) as u32,
        leader_epoch,
        ..LogBatch::of_broker(0, Stamp::NONE)
    };
    write_own(&at, 0, -1, &[], out);
}

/// Writes a batch that the broker generates. `record` is one record, or empty.
fn write_own(at: &LogBatch, attributes: i16, timestamp: i64, record: &[u8], out: &mut BytesMut) {
    let mut checked = Vec::new();
    checked.put_i16(attributes);
    checked.put_u32(at.records - 1);
    checked.put_i64(timestamp);
    checked.put_i64(timestamp);
    checked.put_i64(at.stamp.producer_id);
    checked.put_i16(at.stamp.epoch);
    checked.put_i32(-1);
    checked.put_u32((!record.is_empty()).into());
    checked.put_slice(record);
    write_checked((at.base_offset, at.leader_epoch), &checked, out);
}

/// Writes a batch's prefix and checksum, followed by `checked`.
fn write_checked((base_offset, leader_epoch): (u64, u32), checked: &[u8], out: &mut BytesMut) {
    out.put_u64(base_offset);
    out.put_u32((CHECKED_FROM - PREFIX_BYTES + checked.len()) as u32);
    out.put_u32(leader_epoch);
    out.put_i8(MAGIC);
    out.put_u32(crc32c::crc32c(checked));
    out.put_slice(checked);
}

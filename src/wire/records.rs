//! Decompresses and parses the records inside a real client's batch. This is needed only for a
//! rebatched retry, a search by timestamp, record validation, and the audit at the end of a run.

use std::io::Read;

use bytes::{Buf, BufMut};

use super::batch::Batch;
use super::decode::varint;
use crate::insight::observation::real_clients::ContentId;
use crate::kafka::settings::CompressionType;

/// A batch that decompresses to more is not read.
const PLAIN_BYTES_MAX: usize = 16 << 20;
/// The magic bytes of a snappy-java stream. Two four-byte versions follow.
const SNAPPY_MAGIC: &[u8] = b"\x82SNAPPY\0";

/// A record's timestamp, and the checksum of its key, value and headers.
pub(super) type RecordId = (i64, u32);

/// The fields of a record that validation checks.
pub(super) struct Summary {
    pub(super) timestamp: i64,
    pub(super) has_key: bool,
}

struct Record<'a> {
    timestamp_delta: i64,
    /// The key, value and headers.
    body: &'a [u8],
}

impl Record<'_> {
    fn id(&self, first_timestamp: i64) -> RecordId {
        let timestamp = first_timestamp.wrapping_add(self.timestamp_delta);
        (timestamp, crc32c::crc32c(self.body))
    }

    fn content(&self, topic: u32) -> ContentId {
        let mut rest = self.body;
        // Two checksums with different polynomials. A null field has the length -1.
        let mut field = || {
            let length = usize::try_from(zigzag(&mut rest)?).ok()?;
            let bytes = rest.split_off(..length)?;
            Some(u64::from(crc32c::crc32c(bytes)) << 32 | u64::from(crc32fast::hash(bytes)))
        };
        ContentId {
            topic,
            key: field(),
            value: field(),
        }
    }

    fn summary(&self, first_timestamp: i64) -> Summary {
        Summary {
            timestamp: first_timestamp.wrapping_add(self.timestamp_delta),
            has_key: zigzag(&mut { self.body }).is_some_and(|length| length >= 0),
        }
    }

    fn write(&self, offset_delta: i64, out: &mut Vec<u8>) {
        // The attributes are unused.
        let mut head = vec![0];
        put_zigzag(self.timestamp_delta, &mut head);
        put_zigzag(offset_delta, &mut head);
        put_zigzag((head.len() + self.body.len()) as i64, out);
        out.put_slice(&head);
        out.put_slice(self.body);
    }
}

/// `None` if the records are malformed or too large.
pub(super) fn identify(batch: &Batch) -> Option<Vec<RecordId>> {
    read(batch, |it| it.id(batch.first_timestamp))
}

/// `None` if the records are malformed or too large.
pub(super) fn summarize(batch: &Batch) -> Option<Vec<Summary>> {
    read(batch, |it| it.summary(batch.first_timestamp))
}

/// `None` if the records are malformed or too large.
pub(super) fn contents(batch: &Batch, topic: &str) -> Option<Vec<ContentId>> {
    let topic = ContentId::of_topic(topic);
    read(batch, |it| it.content(topic))
}

fn read<T>(batch: &Batch, each: impl Fn(&Record<'_>) -> T) -> Option<Vec<T>> {
    let plain = decompress(batch.codec, batch.records_bytes())?;
    let records = split(&plain).filter(|it| it.len() == batch.records as usize)?;
    Some(records.iter().map(each).collect())
}

/// Splits a batch into uncompressed ones with these numbers of records.
pub(super) fn cut(batch: &Batch, counts: impl Iterator<Item = u32>) -> Option<Vec<Batch>> {
    let plain = decompress(batch.codec, batch.records_bytes())?;
    let mut records = split(&plain)?.into_iter();
    let mut base_sequence = batch.base_sequence;
    let piece = |count: u32| {
        let mut bytes = Vec::new();
        for (offset_delta, record) in (0..count).zip(&mut records) {
            record.write(offset_delta.into(), &mut bytes);
        }
        let piece = Batch {
            base_sequence,
            ..batch.with_records(count, &bytes)
        };
        base_sequence = base_sequence.wrapping_add_unsigned(count) & i32::MAX;
        piece
    };
    Some(counts.map(piece).collect())
}

/// Reads any bytes as records of every codec.
#[cfg(any(test, fuzzing))]
pub(super) fn check_records(bytes: &[u8]) {
    use CompressionType::{Gzip, Lz4, None, Snappy, Zstd};
    for codec in [None, Gzip, Snappy, Lz4, Zstd] {
        let plain = decompress(codec, bytes).unwrap_or_default();
        for record in split(&plain).unwrap_or_default() {
            assert_eq!(record.summary(i64::MAX).timestamp, record.id(i64::MAX).0);
            record.content(0);
            record.write(record.id(i64::MAX).0, &mut Vec::new());
        }
    }
}

fn split(mut plain: &[u8]) -> Option<Vec<Record<'_>>> {
    let mut records = Vec::new();
    while !plain.is_empty() {
        let length = usize::try_from(zigzag(&mut plain)?).ok()?;
        let mut body = plain.split_off(..length)?;
        let _attributes = body.try_get_u8().ok()?;
        let timestamp_delta = zigzag(&mut body)?;
        let _offset_delta = zigzag(&mut body)?;
        records.push(Record {
            timestamp_delta,
            body,
        });
    }
    Some(records)
}

fn zigzag(bytes: &mut &[u8]) -> Option<i64> {
    let value = varint(bytes)?;
    Some((value >> 1) as i64 ^ -((value & 1) as i64))
}

fn put_zigzag(value: i64, out: &mut Vec<u8>) {
    let mut rest = ((value << 1) ^ (value >> 63)) as u64;
    while rest >= 0x80 {
        out.put_u8(rest as u8 | 0x80);
        rest >>= 7;
    }
    out.put_u8(rest as u8);
}

fn decompress(codec: CompressionType, bytes: &[u8]) -> Option<Vec<u8>> {
    match codec {
        CompressionType::None => read_all(bytes),
        CompressionType::Gzip => read_all(flate2::bufread::GzDecoder::new(bytes)),
        CompressionType::Lz4 => read_all(lz4::Decoder::new(bytes).ok()?),
        CompressionType::Zstd => read_all(zstd::Decoder::with_buffer(bytes).ok()?),
        CompressionType::Snappy => {
            let mut plain = Vec::new();
            let Some(stream) = bytes.strip_prefix(SNAPPY_MAGIC) else {
                return append_snappy(bytes, &mut plain).map(|()| plain);
            };
            let mut blocks = stream.get(8..)?;
            while !blocks.is_empty() {
                let length = blocks.try_get_u32().ok()? as usize;
                append_snappy(blocks.split_off(..length)?, &mut plain)?;
            }
            Some(plain)
        }
    }
}

fn read_all(reader: impl Read) -> Option<Vec<u8>> {
    let mut plain = Vec::new();
    let mut reader = reader.take(PLAIN_BYTES_MAX as u64 + 1);
    (reader.read_to_end(&mut plain).ok()? <= PLAIN_BYTES_MAX).then_some(plain)
}

fn append_snappy(block: &[u8], plain: &mut Vec<u8>) -> Option<()> {
    let length = snap::raw::decompress_len(block).ok();
    length.filter(|it| *it <= PLAIN_BYTES_MAX - plain.len())?;
    plain.extend(snap::raw::Decoder::new().decompress_vec(block).ok()?);
    Some(())
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    #[test]
    fn every_codec_gives_the_same_records() {
        // Two records without key or headers: `a`, and `b` from 1 ms earlier.
        let plain = [14, 0, 0, 0, 1, 2, b'a', 0, 14, 0, 1, 2, 1, 2, b'b', 0];
        let ids = [(50, b'a'), (49, b'b')].map(|it| (it.0, crc32c::crc32c(&[1, 2, it.1, 0])));
        let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        gzip.write_all(&plain).unwrap();
        let mut lz4 = lz4::EncoderBuilder::new().build(Vec::new()).unwrap();
        lz4.write_all(&plain).unwrap();
        let snappy = |bytes: &[u8]| snap::raw::Encoder::new().compress_vec(bytes).unwrap();
        let mut stream = [SNAPPY_MAGIC, &[0, 0, 0, 1, 0, 0, 0, 1]].concat();
        for block in plain.chunks(5).map(snappy) {
            stream.extend((block.len() as u32).to_be_bytes());
            stream.extend(block);
        }
        for (codec, bytes) in [
            (CompressionType::None, plain.to_vec()),
            (CompressionType::Gzip, gzip.finish().unwrap()),
            (CompressionType::Lz4, lz4.finish().0),
            (
                CompressionType::Zstd,
                zstd::encode_all(&plain[..], 1).unwrap(),
            ),
            (CompressionType::Snappy, snappy(&plain)),
            (CompressionType::Snappy, stream),
        ] {
            let plain = decompress(codec, &bytes).unwrap();
            let found: Vec<_> = split(&plain).unwrap().iter().map(|it| it.id(50)).collect();
            assert_eq!(found, ids, "{codec:?}");
        }
    }

    #[test]
    fn a_written_varint_reads_back() {
        for value in [0, -1, 63, 64, -65, 1 << 40, i64::MIN, i64::MAX] {
            let mut bytes = Vec::new();
            put_zigzag(value, &mut bytes);
            assert_eq!(zigzag(&mut &bytes[..]), Some(value));
        }
    }

    #[test]
    fn a_batch_that_decompresses_beyond_the_limit_is_not_read() {
        let bytes = zstd::encode_all(&vec![0; PLAIN_BYTES_MAX + 1][..], 1).unwrap();
        assert_eq!(decompress(CompressionType::Zstd, &bytes), None);
        assert_eq!(
            decompress(CompressionType::Snappy, &[0xff, 0xff, 0xff, 0x7f]),
            None
        );
    }
}

//! The records inside a batch. They are read only to recognize a retry that was batched anew.

use std::io::Read;

use bytes::Buf;

use super::batch::Batch;
use super::decode::varint;
use crate::kafka::settings::CompressionType;

/// A batch that decompresses to more is not read.
const PLAIN_BYTES_MAX: usize = 16 << 20;
/// How snappy-java begins a stream. Two versions of four bytes follow.
const SNAPPY_MAGIC: &[u8] = b"\x82SNAPPY\0";

/// A record's timestamp, and the checksum of its key, value and headers.
pub(super) type RecordId = (i64, u32);

/// `None` if the records are malformed or too large.
pub(super) fn identify(batch: &Batch) -> Option<Vec<RecordId>> {
    let plain = decompress(batch.codec, batch.records_bytes())?;
    let ids = split(&plain, batch.first_timestamp)?;
    (ids.len() == batch.records as usize).then_some(ids)
}

/// Reads any bytes as records of every codec.
#[cfg(any(test, fuzzing))]
pub(super) fn check_records(bytes: &[u8]) {
    use CompressionType::{Gzip, Lz4, None, Snappy, Zstd};
    for codec in [None, Gzip, Snappy, Lz4, Zstd] {
        let _ids = decompress(codec, bytes).and_then(|it| split(&it, i64::MAX));
    }
}

fn split(mut plain: &[u8], first_timestamp: i64) -> Option<Vec<RecordId>> {
    let mut ids = Vec::new();
    while !plain.is_empty() {
        let length = usize::try_from(zigzag(&mut plain)?).ok()?;
        let mut record = plain.split_off(..length)?;
        let _attributes = record.try_get_u8().ok()?;
        let timestamp = first_timestamp.wrapping_add(zigzag(&mut record)?);
        let _offset_delta = zigzag(&mut record)?;
        ids.push((timestamp, crc32c::crc32c(record)));
    }
    Some(ids)
}

fn zigzag(bytes: &mut &[u8]) -> Option<i64> {
    let value = varint(bytes)?;
    Some((value >> 1) as i64 ^ -((value & 1) as i64))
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
            let found = decompress(codec, &bytes).and_then(|it| split(&it, 50));
            assert_eq!(found.unwrap(), ids, "{codec:?}");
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

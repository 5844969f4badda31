//! Decodes untrusted Kafka protocol messages with bounded memory.
//!
//! `kafka-protocol` reserves memory for the declared length of an array before it reads an element,
//! so four bytes could abort the process. It therefore reads from a [`Guard`], which caps every
//! number that can be a length at [`FIELDS_MAX`], and ends before that many fields were read. An
//! array that is too long thus fails after a bounded allocation, whatever the schema. Only strings
//! and bytes get their real length back.

use std::ops::Range;

use bytes::{Buf, Bytes, TryGetError};
use kafka_protocol::protocol::Decodable;
use kafka_protocol::protocol::buf::{ByteBuf, NotEnoughBytesError};

/// The most fields in one message. A Fetch has about seven for each partition.
const FIELDS_MAX: u32 = 1 << 18;
/// [`FIELDS_MAX`] as a varint.
const FIELDS_MAX_VARINT: [u8; 3] = [0x80, 0x80, 0x10];
/// A longer varint exceeds any frame.
const VARINT_BYTES_MAX: usize = 4;

/// How a version of a message writes lengths.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lengths {
    Int32,
    /// The flexible versions (KIP-482).
    Varint,
}

/// Decodes a message from the front of `bytes`, and removes it.
pub(super) fn decode<T: Decodable>(bytes: &mut Bytes, version: i16, lengths: Lengths) -> Option<T> {
    let mut guard = Guard {
        bytes: bytes.clone(),
        lengths,
        fields_left: FIELDS_MAX - 2,
        excess: 0,
        varint: Bytes::new(),
    };
    let message = T::decode(&mut guard, version).ok()?;
    match lengths {
        // The guard capped other integers too. The lengths are safe, so decode again without it.
        Lengths::Int32 => T::decode(bytes, version).ok(),
        Lengths::Varint => {
            *bytes = guard.bytes;
            guard.varint.is_empty().then_some(message)
        }
    }
}

struct Guard {
    bytes: Bytes,
    lengths: Lengths,
    fields_left: u32,
    /// The amount by which the last field exceeded the cap.
    excess: usize,
    /// The unread bytes of the last varint.
    varint: Bytes,
}

impl Guard {
    fn take_varint(&mut self) -> Option<()> {
        let mut front = self.chunk().iter().take(VARINT_BYTES_MAX);
        let size = front.position(|byte| *byte < 0x80)? + 1;
        self.varint = self.get_bytes(size);
        let digits = self.varint.iter().rev();
        let value = digits.fold(0, |value, byte| value << 7 | u32::from(byte & 0x7f));
        if value > FIELDS_MAX {
            self.varint = Bytes::from_static(&FIELDS_MAX_VARINT);
            self.excess = (value - FIELDS_MAX) as usize;
        }
        Some(())
    }
}

impl Buf for Guard {
    fn remaining(&self) -> usize {
        self.chunk().len()
    }

    fn chunk(&self) -> &[u8] {
        if self.fields_left > 0 && self.varint.is_empty() {
            &self.bytes
        } else {
            &[]
        }
    }

    fn advance(&mut self, count: usize) {
        self.fields_left = self.fields_left.saturating_sub(1);
        self.excess = 0;
        self.bytes.advance(count);
    }

    fn try_get_i32(&mut self) -> Result<i32, TryGetError> {
        let value = self.try_get_u32()? as i32;
        let lowered = match self.lengths {
            Lengths::Int32 => value.min(FIELDS_MAX as i32),
            Lengths::Varint => value,
        };
        self.excess = (value - lowered) as usize;
        Ok(lowered)
    }

    /// The crate reads booleans and varints this way.
    fn try_get_u8(&mut self) -> Result<u8, TryGetError> {
        if self.lengths == Lengths::Int32 {
            return self.try_get_i8().map(|it| it as u8);
        }
        if self.varint.is_empty() {
            self.take_varint();
        }
        self.varint.try_get_u8()
    }
}

impl ByteBuf for Guard {
    fn peek_bytes(&mut self, range: Range<usize>) -> Bytes {
        self.bytes.slice(range)
    }

    fn get_bytes(&mut self, size: usize) -> Bytes {
        let bytes = self.bytes.slice(..size);
        self.advance(size);
        bytes
    }

    fn try_get_bytes(&mut self, size: usize) -> Result<Bytes, NotEnoughBytesError> {
        let size = size.saturating_add(self.excess);
        if size > self.remaining() {
            return Err(NotEnoughBytesError);
        }
        Ok(self.get_bytes(size))
    }
}

/// Takes an unsigned varint of up to ten bytes.
pub(super) fn varint(bytes: &mut &[u8]) -> Option<u64> {
    let size = bytes.iter().take(10).position(|byte| *byte < 0x80)? + 1;
    let digits = bytes.split_off(..size)?.iter().rev();
    Some(digits.fold(0, |value, byte| value << 7 | u64::from(byte & 0x7f)))
}

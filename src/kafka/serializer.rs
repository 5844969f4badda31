//! Kafka key serializers: convert a key written as text to the bytes that the partitioner hashes.
//!
//! The serializer affects the partition as much as the partitioner does: the string "42" is two
//! bytes, and the number 42 is four or eight different ones.
//!
//! Sources: `StringSerializer` (UTF-8), `IntegerSerializer`, `LongSerializer` (big-endian); JSON as
//! Jackson's default generator writes a string, which is what Java's JSON serializers use.

/// A serializer of keys. The descriptions are the help of `kdrill keys --serializer`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub(crate) enum KeySerializer {
    /// UTF-8 text.
    #[default]
    String,
    /// 4-byte big-endian integer.
    Int32,
    /// 8-byte big-endian integer.
    Int64,
    /// The text as a JSON string, quotes included.
    Json,
    /// Any bytes, written as hexadecimal digits.
    Hex,
}

/// Why a serializer rejects a key's text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unfit {
    /// It is not UTF-8.
    NotText,
    /// It is not an integer.
    NotWhole,
    /// It is an integer outside the type's range.
    OutOfRange(KeySerializer),
    /// It is not an even number of hexadecimal digits.
    NotHex,
}

impl std::fmt::Display for Unfit {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::NotText => f.write_str("is not UTF-8"),
            Self::NotWhole => f.write_str("is not an integer"),
            Self::OutOfRange(KeySerializer::Int32) => {
                write!(f, "does not fit into int32: {} to {}", i32::MIN, i32::MAX)
            }
            Self::OutOfRange(_) => {
                write!(f, "does not fit into int64: {} to {}", i64::MIN, i64::MAX)
            }
            Self::NotHex => f.write_str("is not an even number of hexadecimal digits"),
        }
    }
}

impl std::error::Error for Unfit {}

impl KeySerializer {
    /// Its name on the command line and in scenarios.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Appends the serialized `text` to `key`, which is unchanged on error.
    pub(crate) fn serialize(self, text: &[u8], key: &mut Vec<u8>) -> Result<(), Unfit> {
        if self == Self::Hex {
            return hex(text, key);
        }
        let text = std::str::from_utf8(text).map_err(|_invalid| Unfit::NotText)?;
        match self {
            Self::String | Self::Hex => key.extend_from_slice(text.as_bytes()),
            Self::Int32 => {
                let number: i32 = text.parse().map_err(|error| self.no_number(&error))?;
                key.extend_from_slice(&number.to_be_bytes());
            }
            Self::Int64 => {
                let number: i64 = text.parse().map_err(|error| self.no_number(&error))?;
                key.extend_from_slice(&number.to_be_bytes());
            }
            Self::Json => json(text, key),
        }
        Ok(())
    }

    fn no_number(self, error: &std::num::ParseIntError) -> Unfit {
        use std::num::IntErrorKind::{NegOverflow, PosOverflow};
        match error.kind() {
            PosOverflow | NegOverflow => Unfit::OutOfRange(self),
            _ => Unfit::NotWhole,
        }
    }
}

/// A JSON string with Jackson's escapes: short ones where they exist, else `\u00` and two digits
/// in capitals; everything that is not ASCII stays as it is.
fn json(text: &str, key: &mut Vec<u8>) {
    const DIGITS: &[u8; 16] = b"0123456789ABCDEF";
    key.push(b'"');
    for &byte in text.as_bytes() {
        let short = match byte {
            b'"' | b'\\' => byte,
            0x08 => b'b',
            b'\t' => b't',
            b'\n' => b'n',
            0x0c => b'f',
            b'\r' => b'r',
            0x00..=0x1f => {
                let high = usize::from(byte >> 4);
                let low = usize::from(byte & 15);
                key.extend_from_slice(&[b'\\', b'u', b'0', b'0', DIGITS[high], DIGITS[low]]);
                continue;
            }
            _ => {
                key.push(byte);
                continue;
            }
        };
        key.extend_from_slice(&[b'\\', short]);
    }
    key.push(b'"');
}

fn hex(text: &[u8], key: &mut Vec<u8>) -> Result<(), Unfit> {
    let digit = |byte: u8| char::from(byte).to_digit(16).map(|digit| digit as u8);
    let (pairs, []) = text.as_chunks::<2>() else {
        return Err(Unfit::NotHex);
    };
    let before = key.len();
    for [high, low] in pairs {
        let (Some(high), Some(low)) = (digit(*high), digit(*low)) else {
            key.truncate(before);
            return Err(Unfit::NotHex);
        };
        key.push(high << 4 | low);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(serializer: KeySerializer, text: &str) -> Result<Vec<u8>, Unfit> {
        let mut key = Vec::new();
        serializer
            .serialize(text.as_bytes(), &mut key)
            .map(|()| key)
    }

    #[test]
    fn the_key_42_serializes_differently_as_string_int32_int64_and_json() {
        assert_eq!(key(KeySerializer::String, "42"), Ok(b"42".to_vec()));
        assert_eq!(key(KeySerializer::Int32, "42"), Ok(vec![0, 0, 0, 42]));
        let long = vec![0, 0, 0, 0, 0, 0, 0, 42];
        assert_eq!(key(KeySerializer::Int64, "42"), Ok(long));
        assert_eq!(key(KeySerializer::Json, "42"), Ok(b"\"42\"".to_vec()));
    }

    #[test]
    fn negative_numbers_are_twos_complement() {
        assert_eq!(key(KeySerializer::Int32, "-1"), Ok(vec![255; 4]));
        assert_eq!(key(KeySerializer::Int64, "-2").map(|key| key[7]), Ok(254));
    }

    #[test]
    fn an_unserializable_key_returns_the_reason_and_leaves_the_buffer_unchanged() {
        let large = key(KeySerializer::Int32, "2147483648");
        assert_eq!(large, Err(Unfit::OutOfRange(KeySerializer::Int32)));
        assert_eq!(key(KeySerializer::Int64, "user-1"), Err(Unfit::NotWhole));
        assert_eq!(key(KeySerializer::Int64, ""), Err(Unfit::NotWhole));
        assert_eq!(key(KeySerializer::Hex, "abc"), Err(Unfit::NotHex));
        let mut left = b"before".to_vec();
        let not_text = KeySerializer::String.serialize(b"\xff", &mut left);
        assert_eq!((not_text, left), (Err(Unfit::NotText), b"before".to_vec()));
    }

    #[test]
    fn json_escapes_as_jackson_does_and_leaves_letters_alone() {
        let written = key(KeySerializer::Json, "a\"b\\\n\u{1f}/é").unwrap();
        assert_eq!(written, "\"a\\\"b\\\\\\n\\u001F/é\"".as_bytes());
    }

    #[test]
    fn the_hex_serializer_decodes_digits_of_either_case_to_bytes() {
        assert_eq!(key(KeySerializer::Hex, "00fFa1"), Ok(vec![0, 255, 0xa1]));
        assert_eq!(key(KeySerializer::Hex, ""), Ok(vec![]));
    }
}

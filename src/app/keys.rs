//! `kdrill keys`: maps keys to partitions with the Java and librdkafka partitioners.
//!
//! Keys are read in one pass, and equal ones are merged in bounded memory. Random and sticky
//! assignments are not guessed. Files are written atomically, and rows stop at the first key that
//! cannot be serialized.

mod block;
mod csv_rows;
mod input;
mod json_rows;
mod lines;
mod merge;
mod pass;
mod place;
mod progress;
mod rows;
mod sample;
mod show;
mod tally;
mod text;

use std::path::PathBuf;

use crate::kafka::serializer::KeySerializer;

pub use input::{Source, open};
pub use lines::{LINE_BYTES_MAX, LineError, Lines};
pub use pass::{Reading, literal_reader, pass_with};
pub use place::{Hashes, Placed, Places};
pub use rows::Rows;
pub(crate) use rows::{Options, execute};
pub use tally::{Amount, Large, Spread, Tally};

/// The maximum number of partitions.
pub const PARTITIONS_MAX: u32 = 1_000_000;
/// The number of keys that text output lists by default.
pub const LISTED_IN_TEXT: u64 = 40;

/// The input and options of `kdrill keys`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    /// The source of the keys.
    pub source: Source,
    /// Partitions of the topic, from 1 to [`PARTITIONS_MAX`].
    pub partitions: u32,
    /// The partition count after the topic grows; greater than `partitions`.
    pub grow: Option<u32>,
    /// The serializer that turns keys into bytes.
    pub serializer: KeySerializer,
    /// The separator between a key and its record count.
    pub separator: Separator,
    /// The text that stands for a null key.
    pub null_marker: Option<String>,
    /// The output format.
    pub format: Format,
    /// How many keys are listed individually; the others are only counted.
    pub list: List,
    /// The output file; `None` is standard output.
    pub output: Option<PathBuf>,
}

/// The separator between a key and its record count in an input line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Separator {
    /// The last occurrence of this byte in the line.
    Byte(u8),
    /// Lines have no counts.
    None,
}

/// How many keys are listed individually.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum List {
    /// All; in text, the first [`LISTED_IN_TEXT`].
    Usual,
    /// At most this many.
    First(u64),
    /// All.
    All,
}

/// The output format of `kdrill keys`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// Human-readable text.
    Text,
    /// Machine-readable JSON, with a summary.
    Json,
    /// CSV with a row for each key, or for each partition if no keys are listed.
    Csv,
}

impl Request {
    /// The maximum number of keys that are listed individually.
    pub fn listed_max(&self) -> u64 {
        match (self.list, self.format) {
            (List::First(most), _) => most,
            (List::Usual, Format::Text) => LISTED_IN_TEXT,
            (List::Usual | List::All, _) => u64::MAX,
        }
    }
}

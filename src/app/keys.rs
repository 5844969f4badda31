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

use std::path::{Path, PathBuf};

use clap::builder::TypedValueParser;
use clap::{Args, ValueEnum};

use super::refuse;
use crate::import::keys::FORMATS;
use crate::kafka::serializer::KeySerializer;
use crate::os::{Exit, format_of, output_format};

/// The maximum number of partitions.
const PARTITIONS_MAX: u32 = 1_000_000;
/// The number of keys that text output lists by default.
const LISTED_IN_TEXT: u64 = 40;

/// Map keys to partitions with the Java and librdkafka partitioners.
#[derive(Args)]
#[command(
    after_help = "Each input line is a key, optionally followed by a tab and a record count. \
     CSV, `uniq -c` and console consumer output are detected. An empty line \
     between keys is an empty key.\n\n\
     Keys that are not hashed (NULL, or empty with consistent_random) show \
     `random`: the partition is random or sticky. The Java client matches \
     murmur2_random.\n\n\
     To read the keys of a topic:\n  \
     kcat -C -t orders -e -f '%k\\n' | kdrill keys --partitions 24 --list 0"
)]
pub struct KeysArgs {
    /// Keys to map; read from standard input if neither keys nor --file are given.
    #[arg(value_name = "KEY", conflicts_with = "file")]
    keys: Vec<String>,
    /// Read keys from FILE, one per line; `-` is standard input.
    #[arg(short, long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// Number of partitions in the topic.
    #[arg(short, long, value_name = "N", default_value = "6", value_parser = partitions())]
    partitions: u32,
    /// Show which keys move if the topic grows to this many partitions.
    #[arg(short, long, value_name = "N", value_parser = partitions())]
    grow: Option<u32>,
    /// Key serializer; the string 42 and the integer 42 hash differently.
    #[arg(short, long, value_name = "NAME", value_enum, default_value_t)]
    serializer: KeySerializer,
    /// Separator between key and record count: one character, tab, or none.
    #[arg(long, value_name = "CHARACTER", default_value = "tab", value_parser = separator)]
    separator: Separator,
    /// Text that represents a null key.
    #[arg(long, value_name = "TEXT")]
    null_marker: Option<String>,
    /// Number of keys to list; statistics cover all keys. By default 40 for text, all for csv and
    /// json.
    #[arg(short, long, value_name = "N|all", value_parser = listed)]
    list: Option<ListedKeys>,
    /// Output format; by default the extension of --output, or text.
    #[arg(long, value_name = "FORMAT", value_enum)]
    format: Option<Format>,
    /// Write the output to FILE atomically.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// The format of the key list; detected by default.
    #[arg(id = "input-format", long, value_name = "FORMAT", value_parser = FORMATS.to_vec())]
    input_format: Option<String>,
}

/// The byte between a key and its count; `None` if lines have no count.
type Separator = Option<u8>;

/// Output format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    /// Human-readable text.
    Text,
    /// JSON with keys and summary statistics.
    Json,
    /// A row for each key, a column for each partitioner; with --list 0, a row for each partition.
    Csv,
}

crate::os::contents!(Format: Text => Text, Json => Json, Csv => Csv);

/// How many keys to list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ListedKeys {
    /// At most this many.
    First(u64),
    /// All keys.
    All,
}

impl KeysArgs {
    /// Maps the keys and writes the result.
    pub fn run(&self) -> Result<Exit, Exit> {
        output_format(self.format, self.output.as_deref())?;
        if let Some(grow) = self.grow.filter(|grow| *grow <= self.partitions) {
            return Err(refuse(format!(
                "error: a topic with {} partitions cannot grow to {grow}: Kafka only adds partitions",
                self.partitions
            )));
        }
        rows::write(self)
    }

    fn format(&self) -> Format {
        format_of(self.format, self.output.as_deref())
    }

    /// The file with a key in each line, where `-` is standard input; `None` if keys are given.
    fn file(&self) -> Option<&Path> {
        let file = self.file.as_deref().unwrap_or(Path::new("-"));
        self.keys.is_empty().then_some(file)
    }

    /// The maximum number of keys that are listed individually.
    fn listed_max(&self) -> u64 {
        match (self.list, self.format()) {
            (Some(ListedKeys::First(most)), _) => most,
            (None, Format::Text) => LISTED_IN_TEXT,
            (None | Some(ListedKeys::All), _) => u64::MAX,
        }
    }
}

fn partitions() -> impl TypedValueParser<Value = u32> {
    clap::value_parser!(u32).range(1..=i64::from(PARTITIONS_MAX))
}

fn listed(text: &str) -> Result<ListedKeys, &'static str> {
    match text {
        "all" => Ok(ListedKeys::All),
        number => number
            .parse()
            .map(ListedKeys::First)
            .map_err(|_no_number| "expected a number of keys, or all"),
    }
}

fn separator(text: &str) -> Result<Separator, &'static str> {
    match (text, text.as_bytes()) {
        ("tab" | "\\t", _) => Ok(Some(b'\t')),
        ("none", _) => Ok(None),
        (_, [byte]) if !byte.is_ascii_alphanumeric() && *byte != b'\n' => Ok(Some(*byte)),
        _ => Err("expected one non-alphanumeric character, tab, or none"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_separator_parses_from_one_character_or_a_name() {
        let read = ["tab", "\\t", ",", " ", "none"].map(separator);
        let bytes = [Some(b'\t'), Some(b'\t'), Some(b','), Some(b' '), None];
        assert_eq!(read, bytes.map(Ok));
        assert!(
            ["", "7", "ab", "→"]
                .iter()
                .all(|text| separator(text).is_err())
        );
    }

    #[test]
    fn keys_are_listed_up_to_a_number_or_all() {
        assert_eq!(listed("0"), Ok(ListedKeys::First(0)));
        assert_eq!(listed("all"), Ok(ListedKeys::All));
        assert!(listed("-1").is_err());
    }
}

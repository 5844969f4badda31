//! The arguments of `kdrill keys`, which maps record keys to partitions, and their conversion to a
//! request.

use std::path::PathBuf;

use clap::builder::TypedValueParser;
use clap::{Args, ValueEnum};

use crate::app::{keys, refuse};
use crate::kafka::serializer::KeySerializer;
use crate::os::Exit;

/// Options of `kdrill keys`.
#[derive(Clone, Debug, Args)]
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
    pub keys: Vec<String>,
    /// Read keys from FILE, one per line; `-` is standard input.
    #[arg(short, long, value_name = "FILE")]
    pub file: Option<PathBuf>,
    /// Number of partitions in the topic.
    #[arg(short, long, value_name = "N", default_value = "6", value_parser = partitions())]
    pub partitions: u32,
    /// Show which keys move if the topic grows to this many partitions.
    #[arg(short, long, value_name = "N", value_parser = partitions())]
    pub grow: Option<u32>,
    /// Key serializer; the string 42 and the integer 42 hash differently.
    #[arg(short, long, value_name = "NAME", value_enum, default_value_t)]
    pub serializer: SerializerName,
    /// Separator between key and record count: one character, tab, or none.
    #[arg(long, value_name = "CHARACTER", default_value = "tab", value_parser = separator)]
    pub separator: Separator,
    /// Text that represents a null key.
    #[arg(long, value_name = "TEXT")]
    pub null_marker: Option<String>,
    /// Number of keys to list; statistics cover all keys. By default 40 for text, all for csv and
    /// json.
    #[arg(short, long, value_name = "N|all", value_parser = listed)]
    pub list: Option<ListedKeys>,
    /// Output format.
    #[arg(long, value_name = "FORMAT", value_enum, default_value_t)]
    pub format: KeysFormat,
    /// Write the output to FILE atomically.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
}

/// The byte between a key and its count; `None` if lines have no count.
type Separator = Option<u8>;

/// How a key becomes bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum SerializerName {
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

/// Output format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum KeysFormat {
    /// Human-readable text.
    #[default]
    Text,
    /// JSON with keys and summary statistics.
    Json,
    /// A row for each key, a column for each partitioner; with --list 0, a row for each partition.
    Csv,
}

/// How many keys to list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ListedKeys {
    /// At most this many.
    First(u64),
    /// All keys.
    All,
}

#[derive(Args)]
pub(super) struct Keys {
    #[command(flatten)]
    args: KeysArgs,
    #[command(flatten)]
    options: keys::Options,
}

impl Keys {
    pub(super) fn run(self) -> Result<Exit, Exit> {
        let args = self.args;
        if let Some(grow) = args.grow.filter(|grow| *grow <= args.partitions) {
            return Err(refuse(format!(
                "error: a topic with {} partitions cannot grow to {grow}: Kafka only adds partitions",
                args.partitions
            )));
        }
        let request = keys::Request {
            source: match args.file {
                Some(path) => keys::Source::File(path),
                None if args.keys.is_empty() => keys::Source::Stdin,
                None => keys::Source::Arguments(args.keys),
            },
            partitions: args.partitions,
            grow: args.grow,
            serializer: match args.serializer {
                SerializerName::String => KeySerializer::String,
                SerializerName::Int32 => KeySerializer::Int32,
                SerializerName::Int64 => KeySerializer::Int64,
                SerializerName::Json => KeySerializer::Json,
                SerializerName::Hex => KeySerializer::Hex,
            },
            separator: args
                .separator
                .map_or(keys::Separator::None, keys::Separator::Byte),
            null_marker: args.null_marker,
            format: match args.format {
                KeysFormat::Text => keys::Format::Text,
                KeysFormat::Json => keys::Format::Json,
                KeysFormat::Csv => keys::Format::Csv,
            },
            list: match args.list {
                None => keys::List::Usual,
                Some(ListedKeys::First(most)) => keys::List::First(most),
                Some(ListedKeys::All) => keys::List::All,
            },
            output: args.output,
        };
        keys::execute(&request, &self.options)
    }
}

fn partitions() -> impl TypedValueParser<Value = u32> {
    clap::value_parser!(u32).range(1..=i64::from(keys::PARTITIONS_MAX))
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

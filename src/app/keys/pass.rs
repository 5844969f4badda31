//! The single pass of `kdrill keys` over its input: parses, serializes and hashes each key, and
//! collects the errors.

use std::io::{self, Read};

use super::KeysArgs;
use super::lines::{LINE_BYTES_MAX, LineError, Lines};
use super::merge::Merger;
use super::place::{Hashes, Placed};
use super::progress::Progress;
use super::rows::Rows;
use super::show::shown;
use super::tally::Tally;
use crate::import::keys::{KeyReader, Row};
use crate::kafka::serializer::{KeySerializer, Unfit};

/// The maximum number of errors that are printed; the others are counted.
const PROBLEMS_MAX: usize = 10;
/// The maximum number of characters of a key or count that an error quotes.
const QUOTED_CHARS_MAX: usize = 40;
/// Lines between two updates of the progress bar.
const KEYS_PER_LOOK: u64 = 32_768;

/// The state of a pass: the flags, a reusable key buffer and the errors so far.
pub(crate) struct Reading<'a> {
    args: &'a KeysArgs,
    /// The name of the input; `None` for keys on the command line.
    name: Option<&'a str>,
    key: Vec<u8>,
    problems: Problems,
}

/// How a pass ended.
#[derive(Debug)]
pub enum Ended {
    /// All keys were mapped to partitions.
    Whole(Box<Tally>),
    /// Some keys or counts are invalid.
    Unfit(Problems),
    /// Reading failed.
    Unread(io::Error),
    /// A row could not be written.
    Unwritten(io::Error),
    /// The user pressed Ctrl+C.
    Interrupted,
}

/// The error messages about invalid keys.
#[derive(Debug, Default)]
pub struct Problems {
    told: Vec<String>,
    untold: u64,
}

impl Problems {
    fn push(&mut self, problem: impl FnOnce() -> String) {
        if self.told.len() < PROBLEMS_MAX {
            self.told.push(problem());
        } else {
            self.untold += 1;
        }
    }

    fn is_empty(&self) -> bool {
        self.told.is_empty()
    }

    /// The messages, one per line.
    pub fn text(&self) -> String {
        let mut lines = self.told.clone();
        if 0 < self.untold {
            lines.push(format!("error: {} more keys are invalid", self.untold));
        }
        lines.join("\n")
    }
}

/// Maps the keys that `reader` finds in `lines` to partitions.
pub(super) fn pass_lines<R: Read>(
    reader: &mut KeyReader,
    lines: &mut Lines<'_, R>,
    args: &KeysArgs,
    rows: &mut Rows,
    (name, bytes): (&str, Option<u64>),
) -> Ended {
    let mut reading = Reading::new(args, name);
    let mut merger = Merger::new(rows, Tally::new(args.partitions, args.grow));
    let mut progress = Progress::new(bytes, args);
    loop {
        let number = lines.number() + 1;
        let line = match lines.next_line() {
            Ok(Some(line)) => line,
            Ok(None) => break,
            Err(LineError::TooLong) => {
                reading.problems.push(|| {
                    format!(
                        "error: {name}:{number}: the line is longer than {LINE_BYTES_MAX} bytes"
                    )
                });
                break;
            }
            Err(LineError::Unread(error)) => return Ended::Unread(error),
            Err(LineError::Interrupted) => return Ended::Interrupted,
        };
        let row = reader.row(line).unwrap_or_else(|why| {
            reading
                .problems
                .push(|| format!("error: {name}:{number}: {why}"));
            None
        });
        if let Some(row) = &row {
            let empty = Row::default();
            let skipped = (number - reader.take_empty_lines()..number).map(|line| (&empty, line));
            for (row, line) in skipped.chain([(row, number)]) {
                if let Some(placed) = reading.place(row, line)
                    && let Err(error) = merger.add(&placed)
                {
                    return Ended::Unwritten(error);
                }
            }
        }
        if number.is_multiple_of(KEYS_PER_LOOK) {
            if merger.is_unread() {
                break;
            }
            progress.show(number, lines.bytes_done());
        }
    }
    reading.end(merger)
}

/// Maps keys given as command-line arguments to partitions.
pub(super) fn pass_arguments(args: &KeysArgs, rows: &mut Rows) -> Ended {
    let mut reading = Reading::new(args, "");
    reading.name = None;
    let mut merger = Merger::new(rows, Tally::new(args.partitions, args.grow));
    for (number, key) in (1..).zip(&args.keys) {
        let is_null = args.null_marker.as_ref() == Some(key);
        if let Some(placed) = reading.placed(key.as_bytes(), is_null, 1, number)
            && let Err(error) = merger.add(&placed)
        {
            return Ended::Unwritten(error);
        }
    }
    reading.end(merger)
}

impl<'a> Reading<'a> {
    /// Starts a pass over the input called `name`.
    pub fn new(args: &'a KeysArgs, name: &'a str) -> Self {
        Self {
            args,
            name: Some(name),
            key: Vec::new(),
            problems: Problems::default(),
        }
    }

    fn end(self, merger: Merger<'_>) -> Ended {
        if !self.problems.is_empty() {
            return Ended::Unfit(self.problems);
        }
        merger
            .finish()
            .map_or_else(Ended::Unwritten, |it| Ended::Whole(Box::new(it)))
    }

    /// Maps a row with a key and an optional count; `None` if this or an earlier row is invalid.
    fn place<'s>(&'s mut self, row: &'s Row<'_>, number: u64) -> Option<Placed<'s>> {
        let Some(count) = &row.count else {
            return self.placed(&row.key, row.is_null, 1, number);
        };
        if let Some(records) = whole(count) {
            return self.placed(&row.key, row.is_null, records, number);
        }
        let name = self.name;
        self.problems.push(|| {
            format!(
                "error: {}: {} is not a record count; --separator sets the \
                 character between key and count, and --input-format console ignores values",
                position(name, number),
                quoted(count)
            )
        });
        None
    }

    /// Serializes and hashes a key; `None` if this or an earlier key is invalid.
    fn placed<'s>(
        &'s mut self,
        text: &'s [u8],
        is_null: bool,
        records: u64,
        number: u64,
    ) -> Option<Placed<'s>> {
        let args = self.args;

        self.key.clear();
        if !is_null && let Err(unfit) = args.serializer.serialize(text, &mut self.key) {
            let name = self.name;
            self.problems
                .push(|| unfit_text(name, number, text, unfit, args.serializer));
        }
        if !self.problems.is_empty() {
            return None;
        }
        let hashes = Hashes::of(&self.key);
        Some(Placed {
            text,
            key: (!is_null).then_some(&self.key),
            records,
            places: hashes.places(args.partitions),
            grown: args.grow.map(|grow| hashes.places(grow)),
        })
    }
}

/// A key's position for an error message: its file and line, or its argument number.
fn position(name: Option<&str>, number: u64) -> String {
    match name {
        Some(name) => format!("{name}:{number}"),
        None => format!("argument {number}"),
    }
}

fn unfit_text(
    name: Option<&str>,
    number: u64,
    text: &[u8],
    unfit: Unfit,
    serializer: KeySerializer,
) -> String {
    let place = position(name, number);
    let hint = match unfit {
        Unfit::NotText => "; --serializer hex accepts any bytes".to_owned(),
        Unfit::NotWhole | Unfit::OutOfRange(_) | Unfit::NotHex => {
            format!(" (--serializer {})", serializer.name())
        }
    };
    format!("error: {place}: {} {unfit}{hint}", quoted(text))
}

/// The start of `text`, escaped and quoted for an error message.
fn quoted(text: &[u8]) -> String {
    let mut shown: String = shown(text).chars().take(QUOTED_CHARS_MAX + 1).collect();
    if QUOTED_CHARS_MAX < shown.chars().count() {
        shown.pop();
        shown.push('…');
    }
    format!("\"{shown}\"")
}

/// Parses a record count, ignoring surrounding whitespace.
fn whole(text: &[u8]) -> Option<u64> {
    let text = text.trim_ascii();
    let is_number = !text.is_empty() && text.iter().all(u8::is_ascii_digit);
    let digits = is_number
        .then(|| std::str::from_utf8(text).ok())
        .flatten()?;
    digits.parse().ok()
}

//! The text output of `kdrill keys`: a table of each key's partition by partitioner, and advice. It
//! is 80 columns wide, and coloured on a terminal.

mod ink;
mod skew;

use super::place::Placed;
use super::show::{fit, percent, shown, width};
use super::tally::Tally;
use super::{KeysArgs, LISTED_IN_TEXT};
use crate::insight::observation::events::message;
use crate::kafka::rdkafka_partitioner::{Choice, RdkafkaPartitioner};
use crate::kafka::serializer::KeySerializer;
use crate::scenario::Paint;
use crate::text::number::count;
use crate::text::strings::append;
use crate::text::wrap::wrapped;

use ink::{Ink, Tone};

/// The maximum line width.
const COLUMNS: usize = 80;
/// The key column's width below which a narrower layout of the other columns is used.
const KEY_COLUMNS_MIN: usize = 14;
/// The bytes of a key that are kept for display.
const KEY_BYTES_KEPT: usize = 320;

/// The partitioners from left to right, grouped by hash, with the Java client's first.
const ORDER: [RdkafkaPartitioner; 7] = [
    RdkafkaPartitioner::Murmur2Random,
    RdkafkaPartitioner::Murmur2,
    RdkafkaPartitioner::ConsistentRandom,
    RdkafkaPartitioner::Consistent,
    RdkafkaPartitioner::Fnv1aRandom,
    RdkafkaPartitioner::Fnv1a,
    RdkafkaPartitioner::Random,
];

/// The listed keys and their partitions.
#[derive(Debug, Default)]
pub(super) struct TextRows {
    rows: Vec<Row>,
}

#[derive(Debug)]
struct Row {
    label: String,
    tone: Tone,
    records: u64,
    /// In the order of [`ORDER`].
    choices: [Choice; ORDER.len()],
    grown: Option<[Choice; ORDER.len()]>,
}

/// Partitioners that agree on every key of the input, and so share a column.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Family {
    /// Indexes into [`ORDER`]. The first one supplies the column's values.
    members: Vec<usize>,
}

impl Family {
    /// The partitioner that represents the family.
    pub(super) fn first(&self) -> RdkafkaPartitioner {
        ORDER[self.members[0]]
    }

    fn heading(&self, names: Names) -> Vec<&'static str> {
        let client = match (self.first(), names) {
            (RdkafkaPartitioner::Murmur2Random, Names::Whole) => &["Java client"][..],
            (RdkafkaPartitioner::Murmur2Random, Names::Broken) => &["Java"],
            (RdkafkaPartitioner::ConsistentRandom, Names::Whole) => &["librdkafka default"],
            (RdkafkaPartitioner::ConsistentRandom, Names::Broken) => &["librdkafka", "default"],
            _ => &[],
        };
        let members = self.members.iter();
        let own = members.flat_map(|&at| lines_of(ORDER[at].name(), names));
        client.iter().copied().chain(own).collect()
    }

    fn width(&self, names: Names) -> usize {
        let lines = self.heading(names).into_iter();
        lines.map(width).max().unwrap_or(0)
    }
}

/// How partitioner names are written in column headings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Names {
    /// In one line.
    Whole,
    /// With a line break before `_random`.
    Broken,
}

fn lines_of(name: &'static str, names: Names) -> Vec<&'static str> {
    match name.find('_') {
        Some(at) if names == Names::Broken => vec![&name[..at], &name[at..]],
        _ => vec![name],
    }
}

/// Groups the neighbours in [`ORDER`] that treat the tallied keys alike.
fn families_of(tally: &Tally) -> Vec<Family> {
    let agree = |one: &usize, other: &usize| {
        let alike = |kind| ORDER[*one].hash(kind) == ORDER[*other].hash(kind);
        let mut without_bytes = tally.without_bytes().into_iter();
        alike(Some(b"key")) && without_bytes.all(|(kind, amount)| amount.keys == 0 || alike(kind))
    };
    let places: Vec<_> = (0..ORDER.len()).collect();
    let family = |members: &[usize]| Family {
        members: members.to_vec(),
    };
    places.chunk_by(agree).map(family).collect()
}

impl TextRows {
    /// Adds the row of a key.
    pub(super) fn key(&mut self, placed: &Placed<'_>) {
        let kept = placed.text.get(..KEY_BYTES_KEPT).unwrap_or(placed.text);
        let (label, tone) = label(placed.key.map(|_| kept));
        self.rows.push(Row {
            label,
            tone,
            records: placed.records,
            choices: ORDER.map(|partitioner| placed.choice(partitioner)),
            grown: placed.grown.map(|_| {
                ORDER.map(|partitioner| placed.grown_choice(partitioner).unwrap_or(Choice::Free))
            }),
        });
    }

    /// Renders the whole output.
    pub(super) fn text(&self, args: &KeysArgs, tally: &Tally, paint: Paint) -> String {
        let ink = Ink(paint);
        let mut text = String::new();
        headline(&mut text, args, tally, ink);
        if !self.rows.is_empty() {
            text.push('\n');
            self.table(&mut text, &families_of(tally), ink);
            self.unlisted(&mut text, args, tally, ink);
        }
        if tally.all.records > 0 {
            skew::write(&mut text, args, tally, &families_of(tally), ink);
        }
        advice(&mut text, args, tally, ink);
        text
    }

    fn table(&self, text: &mut String, families: &[Family], ink: Ink) {
        let layout = self.layout(families);
        layout.heading(text, ink);
        for row in &self.rows {
            let label = fit(&row.label, layout.key);
            let padding = " ".repeat(layout.key - width(&label));
            text.push_str(&(ink.paint(row.tone, &label) + &padding));
            if layout.records > 0 {
                let room = layout.records + layout.gap;
                append(text, format_args!("{:>room$}", count(row.records)));
            }
            for column in &layout.columns {
                let (cell, tone) = row.cell(column.family.members[0]);
                let room = column.width + layout.gap;
                text.push_str(&ink.paint_right(tone, &cell, room));
            }
            text.push('\n');
        }
    }

    /// The widest layout that leaves room for keys.
    fn layout<'f>(&self, families: &'f [Family]) -> Layout<'f> {
        let has_counts = self.rows.iter().any(|row| row.records != 1);
        let counts = self.rows.iter().map(|row| width(&count(row.records)));
        let records = match counts.max() {
            Some(longest) if has_counts => longest.max("records".len()),
            _ => 0,
        };
        let longest = self.rows.iter().map(|row| width(&row.label));
        let longest = longest.max().unwrap_or(0).max("key".len());
        let layout = |(names, gap)| {
            let columns = families.iter().map(|family| self.column(family, names));
            let mut layout = Layout {
                columns: columns.collect(),
                names,
                records,
                gap,
                key: 0,
            };
            layout.key = longest.min(COLUMNS.saturating_sub(layout.beside()));
            layout
        };
        let enough = longest.min(KEY_COLUMNS_MIN);
        let roomy = [(Names::Whole, 2), (Names::Broken, 2)];
        let fitting = roomy
            .into_iter()
            .map(layout)
            .find(|layout| enough <= layout.key);
        fitting.unwrap_or_else(|| layout((Names::Broken, 1)))
    }

    fn column<'f>(&self, family: &'f Family, names: Names) -> Column<'f> {
        let at = family.members[0];
        let cells = self.rows.iter().map(|row| width(&row.cell(at).0));
        Column {
            width: cells.max().unwrap_or(0).max(family.width(names)),
            family,
        }
    }

    fn unlisted(&self, text: &mut String, args: &KeysArgs, tally: &Tally, ink: Ink) {
        let unlisted = tally.all.keys.saturating_sub(self.rows.len() as u64);
        if unlisted == 0 {
            return;
        }
        let how = if args.list.is_none() && self.rows.len() as u64 == LISTED_IN_TEXT {
            "; use --list all or --format csv to list every key"
        } else {
            ""
        };
        let line = format!("… and {} more{how}", count(unlisted));
        append(text, format_args!("{}\n", ink.paint(Tone::Dim, &line)));
    }
}

/// A family of partitioners and the width of its column.
struct Column<'f> {
    family: &'f Family,
    width: usize,
}

/// The column widths of the key table.
struct Layout<'f> {
    columns: Vec<Column<'f>>,
    names: Names,
    /// The width of the key column.
    key: usize,
    /// The width of the record count column; 0 if it is omitted.
    records: usize,
    /// Spaces before each further column.
    gap: usize,
}

impl Layout<'_> {
    /// The total width of all columns but the key.
    fn beside(&self) -> usize {
        let columns = self.columns.iter().map(|column| column.width + self.gap);
        let records = if self.records > 0 {
            self.records + self.gap
        } else {
            0
        };
        columns.sum::<usize>() + records
    }

    /// Appends the heading lines, with partitioner names above their columns.
    fn heading(&self, text: &mut String, ink: Ink) {
        let records = (self.records > 0).then(|| (vec!["records"], self.records + self.gap));
        let names = |it: &Column<'_>| (it.family.heading(self.names), it.width + self.gap);
        let columns: Vec<_> = records
            .into_iter()
            .chain(self.columns.iter().map(names))
            .collect();
        headings(text, "key", self.key, &columns, ink);
    }
}

/// The lines of each column's heading, right-aligned in its width. They end in the line of `label`.
fn headings(text: &mut String, label: &str, room: usize, columns: &[(Vec<&str>, usize)], ink: Ink) {
    let height = columns.iter().map(|it| it.0.len()).max().unwrap_or(1);
    for line in 0..height {
        let label = if line + 1 == height { label } else { "" };
        let mut cells = format!("{label:<room$}");
        for (lines, room) in columns {
            let at = (line + lines.len()).checked_sub(height);
            let name = at.and_then(|at| lines.get(at)).copied().unwrap_or_default();
            append(&mut cells, format_args!("{name:>room$}"));
        }
        let cells = ink.paint(Tone::Heading, cells.trim_end());
        append(text, format_args!("{cells}\n"));
    }
}

/// A key's label and style.
fn label(key: Option<&[u8]>) -> (String, Tone) {
    match key {
        None => ("(NULL)".to_owned(), Tone::Dim),
        Some([]) => ("(empty)".to_owned(), Tone::Dim),
        Some(text) => (shown(text), Tone::Plain),
    }
}

impl Row {
    /// The text and style of the cell for the partitioner at index `at` of [`ORDER`].
    fn cell(&self, at: usize) -> (String, Tone) {
        let Choice::Partition(now) = self.choices[at] else {
            return ("random".to_owned(), Tone::Dim);
        };
        match self.grown.map(|grown| grown[at]) {
            Some(Choice::Partition(then)) if then != now => (format!("{now}→{then}"), Tone::Warn),
            _ => (now.to_string(), Tone::Plain),
        }
    }
}

fn headline(text: &mut String, args: &KeysArgs, tally: &Tally, ink: Ink) {
    let topic = match args.grow {
        Some(grow) => format!(
            "{} → {} partitions",
            count(args.partitions.into()),
            count(grow.into())
        ),
        None => message::count(args.partitions.into(), "partition"),
    };
    let about = if tally.is_estimate { "about " } else { "" };
    let keys = message::count(tally.all.keys, "key");
    let records = if tally.all.records == tally.all.keys && !tally.is_estimate {
        String::new()
    } else {
        format!(", {} records", count(tally.all.records))
    };
    let bytes = match args.serializer {
        KeySerializer::String => "as UTF-8 text",
        KeySerializer::Int32 => "as int32, 4 bytes big-endian",
        KeySerializer::Int64 => "as int64, 8 bytes big-endian",
        KeySerializer::Json => "as JSON strings, in quotes",
        KeySerializer::Hex => "as hexadecimal bytes",
    };
    let line = ink.paint(Tone::Bold, &format!("{about}{keys}{records} over {topic}"));
    append(text, format_args!("{line}, {bytes}\n"));
}

/// Appends advice on mixed clients, unhashed keys and keys that move.
fn advice(text: &mut String, args: &KeysArgs, tally: &Tally, ink: Ink) {
    let mut say = |tone, words: &str| {
        let lines = ink.paint(tone, &wrapped(words, COLUMNS));
        append(text, format_args!("\n{lines}\n"));
    };
    let filled = tally.all.keys - tally.null.keys - tally.empty.keys;
    let apart = tally.apart.keys;
    if apart > 0 {
        let words = format!(
            "Java and librdkafka's default put {} of {} keys ({}) on different partitions. \
             If both produce to one topic, set partitioner=murmur2_random in librdkafka.",
            count(apart),
            count(filled),
            percent(apart, filled),
        );
        say(Tone::Warn, &words);
    }
    let default = tally.spread(RdkafkaPartitioner::ConsistentRandom);
    if default.drawn.keys > 0 {
        say(
            Tone::Plain,
            "random: the key is not hashed. librdkafka picks a random or briefly sticky \
             partition; Java sticks to one until a batch is full.",
        );
    }
    let moved = tally.moved(RdkafkaPartitioner::Murmur2Random);
    if let (Some(grow), Some(moved)) = (args.grow, moved.filter(|moved| moved.keys > 0)) {
        let keys = match moved.keys {
            1 => "one key".to_owned(),
            keys => format!("{} keys", count(keys)),
        };
        let words = format!(
            "Existing records do not move: with {grow} partitions, the records of {keys} \
             span two partitions, and per-key ordering is lost."
        );
        say(Tone::Plain, &words);
    }
}

//! The skew tables in the text output of `kdrill keys`: records per partition, the hottest keys,
//! and the keys that move when the topic grows.

use crate::app::keys::KeysArgs;
use crate::app::keys::show::{fit, percent, width};
use crate::app::keys::tally::{Amount, Spread, Tally};
use crate::kafka::rdkafka_partitioner::RdkafkaPartitioner;
use crate::text::number::count;
use crate::text::strings::append;

use super::ink::{Ink, Tone};
use super::{COLUMNS, Family, Names, headings, label, lines_of};

/// The maximum number of partitions that are listed individually.
const PARTITIONS_LISTED_MAX: usize = 32;
/// The width of the label column.
const LABEL_COLUMNS: usize = 14;
/// The maximum width of a partitioner's column.
const CELL_COLUMNS_MAX: usize = 24;
/// The minimum width of a bar; a cell with less space has none.
const BAR_COLUMNS_MIN: usize = 3;
/// The multiple of the mean above which a partition is flagged.
const FLAG_FACTOR: f64 = 2.0;
/// The width of a key in the list of hottest keys.
const LARGE_KEY_COLUMNS: usize = 40;

/// One partitioner's column.
struct Column {
    heading: &'static str,
    now: Spread,
    grown: Option<Spread>,
    moved: Option<Amount>,
}

/// Appends the tables.
pub(super) fn write(
    text: &mut String,
    args: &KeysArgs,
    tally: &Tally,
    families: &[Family],
    ink: Ink,
) {
    let decide = families
        .iter()
        .map(Family::first)
        .filter(|&partitioner| partitioner != RdkafkaPartitioner::Random);
    let columns: Vec<Column> = decide
        .map(|partitioner| Column {
            heading: partitioner.name(),
            now: tally.spread(partitioner),
            grown: tally.grown_spread(partitioner),
            moved: tally.moved(partitioner),
        })
        .collect();
    let table = Table {
        cell: ((COLUMNS - LABEL_COLUMNS) / columns.len().max(1)).min(CELL_COLUMNS_MAX),
        columns: &columns,
        ink,
    };
    text.push('\n');
    table.heading(text, "records");
    if args.partitions as usize <= PARTITIONS_LISTED_MAX {
        for partition in 0..args.partitions {
            table.partition(text, partition);
        }
    }
    table.sums(text, tally);
    largest(text, tally, ink);
}

struct Table<'a> {
    columns: &'a [Column],
    /// The width of each cell, including the gap before it.
    cell: usize,
    ink: Ink,
}

impl Table<'_> {
    fn heading(&self, text: &mut String, label: &str) {
        let longest = self.columns.iter().map(|column| column.heading.len());
        let names = if longest.max().unwrap_or(0) < self.cell {
            Names::Whole
        } else {
            Names::Broken
        };
        let column = |it: &Column| (lines_of(it.heading, names), self.cell);
        let columns: Vec<_> = self.columns.iter().map(column).collect();
        headings(text, label, LABEL_COLUMNS, &columns, self.ink);
    }

    /// Appends the row of one partition's records.
    fn partition(&self, text: &mut String, partition: u32) {
        let label = format!("partition {partition}");
        append(text, format_args!("{label:<LABEL_COLUMNS$}"));
        for column in self.columns {
            let records = column.now.records[partition as usize];
            let is_high = records as f64 > FLAG_FACTOR * column.now.mean();
            let share = percent(records, column.now.total());
            let longest = column.now.fullest().map_or(0, |(_, most)| most);
            // A flag, the record count, a space, and the share.
            let figures_width = 1 + width(&count(longest)) + 7;
            let flag = if is_high { "▲" } else { " " };
            let figures = format!(
                "{flag}{:>1$} {share:>6}",
                count(records),
                width(&count(longest))
            );
            let tone = match records {
                _ if is_high => Tone::Warn,
                0 => Tone::Dim,
                _ => Tone::Plain,
            };
            let room = self.cell.saturating_sub(figures_width + 2);
            if room < BAR_COLUMNS_MIN {
                let short = if figures_width < self.cell {
                    figures
                } else {
                    format!("{flag}{share}")
                };
                text.push_str(&self.ink.paint_right(tone, &short, self.cell));
            } else {
                let bar = bar(records, longest, room);
                let padding = " ".repeat(room - width(&bar));
                let bar_tone = if is_high { Tone::Warn } else { Tone::Bar };
                append(
                    text,
                    format_args!(
                        " {}{padding} {}",
                        self.ink.paint(bar_tone, &bar),
                        self.ink.paint(tone, &figures)
                    ),
                );
            }
        }
        text.push('\n');
    }

    /// Appends a row with one statistic for every partitioner.
    fn line(&self, text: &mut String, label: &str, figure: impl Fn(&Column) -> (String, Tone)) {
        append(text, format_args!("{label:<LABEL_COLUMNS$}"));
        for column in self.columns {
            let (cell, tone) = figure(column);
            text.push_str(&self.ink.paint_right(tone, &cell, self.cell));
        }
        text.push('\n');
    }

    fn sums(&self, text: &mut String, tally: &Tally) {
        self.line(text, "max/mean", |column| ratio(column.now.max_over_mean()));
        self.line(text, "stddev/mean", |column| {
            (figure(column.now.cv()), Tone::Plain)
        });
        self.line(text, "busiest", |column| {
            busiest(Some(&column.now), self.cell)
        });
        self.line(text, "unused", |column| {
            (count(column.now.idle() as u64), Tone::Plain)
        });
        if self
            .columns
            .iter()
            .any(|column| column.now.drawn.records > 0)
        {
            self.line(text, "random", |column| {
                (count(column.now.drawn.records), Tone::Plain)
            });
        }
        if self.columns.iter().all(|column| column.grown.is_none()) {
            return;
        }
        text.push('\n');
        self.heading(text, "after growing");
        let moved = |column: &Column| column.moved.unwrap_or_default();
        self.line(text, "keys that move", |column| {
            let keys = moved(column).keys;
            let share = percent(keys, tally.all.keys);
            (format!("{} {share:>6}", count(keys)), Tone::Warn)
        });
        if tally.all.records != tally.all.keys {
            self.line(text, "their records", |column| {
                let share = percent(moved(column).records, tally.all.records);
                (share, Tone::Warn)
            });
        }
        let grown = |column: &Column| column.grown.as_ref().and_then(Spread::max_over_mean);
        self.line(text, "max/mean", |column| ratio(grown(column)));
        self.line(text, "stddev/mean", |column| {
            let cv = column.grown.as_ref().and_then(Spread::cv);
            (figure(cv), Tone::Plain)
        });
        self.line(text, "busiest", |column| {
            busiest(column.grown.as_ref(), self.cell)
        });
    }
}

/// The share of the fullest partition, after its number if a cell of `room` columns holds both.
fn busiest(spread: Option<&Spread>, room: usize) -> (String, Tone) {
    let fullest = spread.and_then(|it| Some((it.fullest()?, it.total())));
    let Some(((partition, records @ 1..), all)) = fullest else {
        return ("–".to_owned(), Tone::Dim);
    };

    let share = percent(records, all);
    let whole = format!("{partition}: {share}");
    (if whole.len() < room { whole } else { share }, Tone::Plain)
}

fn ratio(value: Option<f64>) -> (String, Tone) {
    match value {
        Some(value) if value > FLAG_FACTOR => (format!("▲{value:.3}"), Tone::Warn),
        value => (figure(value), Tone::Plain),
    }
}

fn figure(value: Option<f64>) -> String {
    value.map_or("–".to_owned(), |value| format!("{value:.3}"))
}

/// A left-aligned bar, `room` columns long when `records` equals `longest`.
fn bar(records: u64, longest: u64, room: usize) -> String {
    const EIGHTHS: [&str; 8] = ["", "▏", "▎", "▍", "▌", "▋", "▊", "▉"];
    let eighths = records as f64 / longest.max(1) as f64 * room as f64 * 8.0;
    let eighths = eighths.round().clamp(0.0, room as f64 * 8.0) as usize;
    format!("{}{}", "█".repeat(eighths / 8), EIGHTHS[eighths % 8])
}

/// Appends the keys with the most records, if the input has counts.
fn largest(text: &mut String, tally: &Tally, ink: Ink) {
    if tally.all.records == tally.all.keys || tally.all.keys < 2 || tally.largest.is_empty() {
        return;
    }
    text.push('\n');
    let heading = if tally.is_estimate {
        "keys with the most records, at least"
    } else {
        "keys with the most records"
    };
    append(
        text,
        format_args!("{}\n", ink.paint(Tone::Heading, heading)),
    );
    for large in &tally.largest {
        let key = fit(&label(large.text.as_deref()).0, LARGE_KEY_COLUMNS);
        let share = percent(large.records, tally.all.records);
        let padding = " ".repeat(LARGE_KEY_COLUMNS - width(&key));
        append(
            text,
            format_args!("{key}{padding}{:>16} {share:>7}\n", count(large.records)),
        );
    }
}

//! The streaming JSON output of `kdrill keys`: keys first, then the summary. A `null` partition is
//! random or sticky.

use std::io::{self, Write};

use serde::Serialize;
use serde_json::Value;

use crate::compact::SortedMap;
use crate::kafka::rdkafka_partitioner::{Choice, RdkafkaPartitioner};
use crate::report::rounded;
use crate::text::strings::{append, escaped_json};

use super::KeysArgs;
use super::place::Placed;
use super::show::shown;
use super::tally::{Amount, Spread, Tally};

/// The version of the JSON format.
const FORMAT: u32 = 1;

/// A writer in the middle of the JSON object.
pub(super) struct JsonRows<W: Write> {
    output: W,
    rows: u64,
}

#[derive(Serialize)]
struct KeyRow {
    bytes: Option<String>,
    count: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    grown: Option<SortedMap<&'static str, Option<u32>>>,
    key: Option<String>,
    partitions: SortedMap<&'static str, Option<u32>>,
}

#[derive(Serialize)]
struct Summary {
    keys: u64,
    /// Keys that the two clients' defaults put on different partitions.
    keys_apart: u64,
    keys_estimated: bool,
    partitioners: SortedMap<&'static str, OfPartitioner>,
    records: u64,
    records_apart: u64,
}

#[derive(Serialize)]
struct OfPartitioner {
    #[serde(flatten)]
    now: Skew,
    #[serde(skip_serializing_if = "Option::is_none")]
    grown: Option<Skew>,
    #[serde(skip_serializing_if = "Option::is_none")]
    moved: Option<Moved>,
}

#[derive(Serialize)]
struct Skew {
    cv: Option<f64>,
    keys_random: u64,
    max_over_mean: Option<f64>,
    records_by_partition: Vec<u64>,
    records_random: u64,
}

#[derive(Serialize)]
struct Moved {
    keys: u64,
    keys_share: f64,
    records: u64,
    records_share: f64,
}

impl<W: Write> JsonRows<W> {
    /// Writes the object up to the start of the `keys` array.
    pub(super) fn new(mut output: W, args: &KeysArgs) -> io::Result<Self> {
        let grow = args.grow.map_or(Value::Null, Value::from);
        write!(output, "{{\"format\":{FORMAT},\"grow\":{grow},\"keys\":[")?;
        Ok(Self { output, rows: 0 })
    }

    /// Writes one element of the `keys` array.
    pub(super) fn key(&mut self, placed: &Placed<'_>) -> io::Result<()> {
        let row = KeyRow {
            bytes: placed.key.map(hex),
            count: placed.records,
            grown: placed
                .grown
                .map(|_| by_name(|partitioner| number(placed.grown_choice(partitioner)))),
            key: placed.key.map(|_| readable(placed.text)),
            partitions: by_name(|partitioner| number(Some(placed.choice(partitioner)))),
        };
        let comma = if self.rows == 0 { "\n" } else { ",\n" };
        self.rows += 1;
        let text = serde_json::to_string(&row)?;
        write!(self.output, "{comma}{}", escaped_json(&text))
    }

    /// Closes the `keys` array and writes the summary.
    pub(super) fn finish(mut self, args: &KeysArgs, tally: &Tally) -> io::Result<W> {
        let summary = Summary {
            keys: tally.all.keys,
            keys_apart: tally.apart.keys,
            keys_estimated: tally.is_estimate,
            partitioners: by_name(|partitioner| OfPartitioner {
                now: Skew::of(tally.spread(partitioner)),
                grown: tally.grown_spread(partitioner).map(Skew::of),
                moved: tally
                    .moved(partitioner)
                    .map(|moved| Moved::of(moved, tally.all)),
            }),
            records: tally.all.records,
            records_apart: tally.apart.records,
        };
        let gap = if self.rows == 0 { "" } else { "\n" };
        writeln!(
            self.output,
            "{gap}],\n\"partitions\":{},\"serializer\":\"{}\",\n\"summary\":{}}}",
            args.partitions,
            args.serializer.name(),
            serde_json::to_string(&summary)?,
        )?;
        Ok(self.output)
    }
}

impl Skew {
    fn of(spread: Spread) -> Self {
        Self {
            cv: spread.cv().map(rounded),
            keys_random: spread.drawn.keys,
            max_over_mean: spread.max_over_mean().map(rounded),
            records_random: spread.drawn.records,
            records_by_partition: spread.records,
        }
    }
}

impl Moved {
    fn of(moved: Amount, all: Amount) -> Self {
        let share = |part: u64, whole: u64| rounded(part as f64 / whole.max(1) as f64);
        Self {
            keys: moved.keys,
            keys_share: share(moved.keys, all.keys),
            records: moved.records,
            records_share: share(moved.records, all.records),
        }
    }
}

fn by_name<T>(value: impl Fn(RdkafkaPartitioner) -> T) -> SortedMap<&'static str, T> {
    let all = RdkafkaPartitioner::ALL.iter();
    all.map(|&partitioner| (partitioner.name(), value(partitioner)))
        .collect()
}

fn number(choice: Option<Choice>) -> Option<u32> {
    match choice? {
        Choice::Partition(number) => Some(number),
        Choice::Free => None,
    }
}

fn hex(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(2 * bytes.len());
    for byte in bytes {
        append(&mut text, format_args!("{byte:02x}"));
    }
    text
}

/// The key as it was written, or escaped if it is not valid UTF-8.
fn readable(text: &[u8]) -> String {
    std::str::from_utf8(text).map_or_else(|_invalid| shown(text), str::to_owned)
}

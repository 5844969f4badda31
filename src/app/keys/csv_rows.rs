//! The CSV output of `kdrill keys`: a row for each key, or for each partition if no keys are
//! listed.

use std::io::{self, Write};

use crate::kafka::rdkafka_partitioner::{Choice, RdkafkaPartitioner};
use crate::text::strings::csv_cell;

use super::place::Placed;
use super::show::shown;
use super::tally::Tally;

/// The cell for a key whose partition is random or sticky.
const RANDOM: &str = "random";

/// A table with a column for each partitioner, and another for each with `--grow`.
pub(super) struct CsvRows<W: Write> {
    table: csv::Writer<W>,
    /// The partition numbers, formatted once.
    numbers: Vec<String>,
}

impl<W: Write> CsvRows<W> {
    /// Writes the header row. `first` names the columns before those of the partitioners.
    pub(super) fn new(
        output: W,
        partitions: u32,
        grow: Option<u32>,
        first: &[&str],
    ) -> io::Result<Self> {
        let mut rows = Self {
            table: csv::Writer::from_writer(output),
            numbers: (0..grow.unwrap_or(partitions).max(partitions))
                .map(|number| number.to_string())
                .collect(),
        };
        for name in first {
            rows.table.write_field(name)?;
        }
        for partitioner in RdkafkaPartitioner::ALL {
            rows.table.write_field(partitioner.name())?;
        }
        if let Some(grow) = grow {
            for partitioner in RdkafkaPartitioner::ALL {
                let name = partitioner.name();
                rows.table.write_field(format!("{name}_of_{grow}"))?;
            }
        }
        rows.end_row()?;
        Ok(rows)
    }

    /// Writes the row of one key.
    pub(super) fn key(&mut self, placed: &Placed<'_>) -> io::Result<()> {
        // A NULL key is written as the marker that stood for it.
        if is_plain(placed.text) {
            self.table.write_field(placed.text)?;
        } else {
            self.table.write_field(csv_cell(&shown(placed.text)))?;
        }
        self.table.write_field(placed.records.to_string())?;
        for partitioner in RdkafkaPartitioner::ALL {
            self.choice(placed.choice(partitioner))?;
        }
        if placed.grown.is_some() {
            for partitioner in RdkafkaPartitioner::ALL {
                let choice = placed.grown_choice(partitioner);
                self.choice(choice.unwrap_or(Choice::Free))?;
            }
        }
        self.end_row()
    }

    /// Writes each partition's record count, and a last row for random assignments.
    pub(super) fn partitions(&mut self, tally: &Tally) -> io::Result<()> {
        let now = RdkafkaPartitioner::ALL.map(|partitioner| tally.spread(partitioner));
        let grown: Vec<_> = RdkafkaPartitioner::ALL
            .iter()
            .filter_map(|&partitioner| tally.grown_spread(partitioner))
            .collect();
        let spreads: Vec<_> = now.iter().chain(&grown).collect();
        for place in 0..self.numbers.len() {
            self.table.write_field(&self.numbers[place])?;
            for spread in &spreads {
                let records = spread.records.get(place);
                let text = records.map_or(String::new(), ToString::to_string);
                self.table.write_field(text)?;
            }
            self.end_row()?;
        }
        self.table.write_field(RANDOM)?;
        for spread in &spreads {
            self.table.write_field(spread.drawn.records.to_string())?;
        }
        self.end_row()
    }

    /// Flushes the table and returns the writer.
    pub(super) fn finish(self) -> io::Result<W> {
        self.table
            .into_inner()
            .map_err(csv::IntoInnerError::into_error)
    }

    fn choice(&mut self, choice: Choice) -> io::Result<()> {
        let text = match choice {
            Choice::Free => RANDOM,
            Choice::Partition(number) => self
                .numbers
                .get(number as usize)
                .map_or(RANDOM, String::as_str),
        };
        Ok(self.table.write_field(text)?)
    }

    fn end_row(&mut self) -> io::Result<()> {
        const NOTHING: [&str; 0] = [];
        Ok(self.table.write_record(NOTHING)?)
    }
}

/// Whether a key certainly needs no escaping.
fn is_plain(text: &[u8]) -> bool {
    text.first().is_none_or(u8::is_ascii_alphanumeric)
        && text.iter().all(|byte| (0x20..0x7f).contains(byte))
}

//! Reads records from simulated logs for `kafka-console-consumer.sh` and `kcat -C`, without joining
//! a group or putting load on a broker.
//!
//! A reader that starts at the end of the log runs a copy of the simulation for a few seconds, as
//! an operator would watch briefly before pressing Ctrl+C.

use crate::compact::SortedSet;
use crate::os::interrupt::{self, Status};
use crate::sim::command::operation::Address;
use crate::sim::config::{Config, LoadConfig};
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicIndex};
use crate::sim::simulation::reading::{LogRecord, Visibility};
use crate::sim::time::SimSpan;
use crate::sim::{Progress, Simulation};
use crate::text::strings::escaped;

/// The maximum number of records that one invocation prints.
const RECORDS_MAX: u64 = 10_000;
/// The longest that a reader waits for new records.
pub(super) const WAIT_MAX: SimSpan = SimSpan::from_seconds(5);
const POLL_INTERVAL: SimSpan = SimSpan::from_millis(100);
/// The maximum number of simulation events per poll interval.
const POLL_EVENTS_MAX: u64 = 200_000;
const NOT_STORED: &str = "<not stored>";

/// Where reading starts in each partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Start {
    Earliest,
    Latest,
    Offset(u64),
    /// This many offsets before the end.
    Tail(u64),
    /// Milliseconds since the Unix epoch.
    Time(i64),
}

#[derive(Clone, Debug)]
pub(super) struct Request {
    pub(super) topics: Vec<TopicIndex>,
    pub(super) partition: Option<u32>,
    pub(super) start: Start,
    pub(super) visibility: Visibility,
    pub(super) count: Option<u64>,
    /// How long to wait if there is nothing to read.
    pub(super) wait: SimSpan,
}

/// A key or value, escaped for the terminal.
#[derive(Clone, Debug)]
pub(super) struct Field {
    pub(super) text: String,
    pub(super) bytes: Option<u32>,
}

#[derive(Clone, Debug)]
pub(super) struct Record {
    pub(super) partition: PartitionIndex,
    pub(super) leader: BrokerIndex,
    pub(super) offset: u64,
    pub(super) epoch_ms: i64,
    pub(super) key: Option<Field>,
    pub(super) value: Option<Field>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Read {
    pub(super) records: Vec<Record>,
    /// The partitions that were read to their end, with that offset.
    pub(super) ends: Vec<(PartitionIndex, u64)>,
    /// Partitions without a leader that responds.
    silent: SortedSet<PartitionIndex>,
    has_placeholders: bool,
}

impl Request {
    pub(super) fn read(&self, simulation: &Simulation) -> Read {
        let partitions = simulation.partitions().filter(|it| {
            let name = it.name();
            self.topics.contains(&name.topic) && self.partition.is_none_or(|n| n == name.number)
        });
        let mut positions: Vec<_> = partitions
            .map(|it| (it, self.first(it, simulation)))
            .collect();
        let mut read = Read::default();
        self.poll(simulation, &mut positions, &mut read);
        if !read.records.is_empty() || self.wait == SimSpan::ZERO || positions.is_empty() {
            return read;
        }
        let mut ahead = simulation.clone();
        let mut output = EventBatch::default();
        let until = simulation.now() + self.wait.min(WAIT_MAX);
        while ahead.now() < until && self.room(&read) > 0 {
            let advance = ahead.advance_to(until.min(ahead.now() + POLL_INTERVAL), POLL_EVENTS_MAX);
            ahead.drain(&mut output);
            positions.retain(|(it, _)| ahead.find_partition(it.name()).is_some());
            self.poll(&ahead, &mut positions, &mut read);
            let status = Status {
                activity: "waiting for records",
                from: simulation.now(),
                now: ahead.now(),
                until,
            };
            if advance.progress != Progress::Reached || interrupt::checkpoint(status).is_err() {
                break;
            }
        }
        read
    }

    /// An offset outside the log resets to the end, as `auto.offset.reset` does by default.
    fn first(&self, partition: PartitionIndex, simulation: &Simulation) -> u64 {
        let view = simulation.partition_state(partition);
        let end = simulation.readable_end(partition, self.visibility);
        match self.start {
            Start::Earliest => view.log_start_offset,
            Start::Offset(it) if (view.log_start_offset..=view.log_end_offset).contains(&it) => it,
            Start::Latest | Start::Offset(_) => end,
            Start::Tail(count) => end.saturating_sub(count),
            Start::Time(epoch_ms) => {
                let found = simulation.offset_at(partition, simulation.time_of_epoch_ms(epoch_ms));
                found.map_or(end, |(offset, _)| offset)
            }
        }
    }

    fn room(&self, read: &Read) -> usize {
        let most = self.count.map_or(RECORDS_MAX, |it| it.min(RECORDS_MAX));
        (most as usize).saturating_sub(read.records.len())
    }

    fn poll(
        &self,
        simulation: &Simulation,
        positions: &mut [(PartitionIndex, u64)],
        read: &mut Read,
    ) {
        read.ends.clear();
        read.silent.clear();
        for (partition, position) in positions {
            let partition = *partition;
            let leader = simulation.partition_state(partition).leader;
            let responds =
                |&it: &BrokerIndex| simulation.responds_to_tools(it, Address::Advertised(it));
            let Some(leader) = leader.filter(responds) else {
                read.silent.insert(partition);
                continue;
            };
            let found = simulation.read_from(partition, *position, self.visibility);
            for record in found.take(self.room(read)) {
                *position = record.offset + 1;
                read.add(simulation, (partition, leader), &record);
            }
            if self.room(read) > 0 {
                let end = simulation.readable_end(partition, self.visibility);
                read.ends.push((partition, end));
            }
        }
    }

    /// Whether the requested number of records was read.
    pub(super) fn is_satisfied(&self, read: &Read) -> bool {
        self.count == Some(read.records.len() as u64)
    }

    /// Notes on differences from the real tool. `would_wait`: the real tool would still be running.
    pub(super) fn notes(&self, read: &Read, would_wait: bool) -> String {
        let mut notes = String::new();
        if read.has_placeholders {
            notes += "# kdrill: <…> stands for content that the simulation does not store\n";
        }
        if self.room(read) == 0 && !self.is_satisfied(read) {
            let note = format!("# kdrill: stopped after {RECORDS_MAX} records\n");
            notes += &note;
        } else if would_wait {
            notes += "# kdrill: interrupted; the real tool keeps waiting for records\n";
        }
        notes
    }
}

impl Read {
    pub(super) fn has_silent_partitions(&self) -> bool {
        !self.silent.is_empty()
    }

    fn add(
        &mut self,
        simulation: &Simulation,
        (partition, leader): (PartitionIndex, BrokerIndex),
        record: &LogRecord<'_>,
    ) {
        let config = simulation.config();
        let (key, value, at) = if let Some(stored) = record.stored {
            self.has_placeholders |= stored.value.is_none() && stored.value_bytes.is_some();
            let value = stored.value.map(Field::of);
            let value = value.or_else(|| stored.value_bytes.map(|it| Field::sized(Some(it))));
            (stored.key.map(Field::of), value, stored.created)
        } else {
            self.has_placeholders = true;
            let (key, value) = placeholders(config, partition.name().topic, record);
            (
                key,
                Some(value),
                simulation.appended_at(partition, record.offset),
            )
        };
        self.records.push(Record {
            partition,
            leader,
            offset: record.offset,
            epoch_ms: simulation.epoch_ms(at),
            key,
            value,
        });
    }
}

/// Placeholders for an unstored record's key and value, derived from the topic's loads.
fn placeholders(
    config: &Config,
    topic: TopicIndex,
    record: &LogRecord<'_>,
) -> (Option<Field>, Field) {
    let producers = match record.producer {
        Some(it) => std::slice::from_ref(&config.producers[it.index()]),
        None => &config.producers,
    };
    let loads = producers.iter().flat_map(|it| &it.loads);
    let loads: Vec<_> = loads.filter(|it| it.topic == topic).collect();
    let is_plain = |load: &&LoadConfig| load.replay.is_none() && load.keys.keys.is_empty();
    let has_no_key = !loads.is_empty() && loads.iter().all(is_plain);
    let size = |load: &&LoadConfig| load.values.fixed().filter(|_| load.replay.is_none());
    let first = loads.first().and_then(size);
    let bytes = first.filter(|_| loads.iter().all(|it| size(it) == first));
    (
        (!has_no_key).then(|| Field::sized(None)),
        Field::sized(bytes),
    )
}

impl Field {
    fn of(bytes: &[u8]) -> Self {
        Self {
            text: escaped(&String::from_utf8_lossy(bytes)),
            bytes: Some(bytes.len() as u32),
        }
    }

    fn sized(bytes: Option<u32>) -> Self {
        let text = bytes.map_or(NOT_STORED.to_owned(), |it| format!("<{it} bytes>"));
        Self { text, bytes }
    }
}

/// Escapes the control characters in a typed separator, except tabs and line feeds.
pub(super) fn separator(text: &str) -> String {
    let shown = |c: char| match c {
        '\t' | '\n' => c.to_string(),
        _ => escaped(&c.to_string()),
    };
    text.chars().map(shown).collect()
}

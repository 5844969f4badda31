//! The simulated log output of the Kafka controller, brokers and clients.
//!
//! A [`Fold`] merges the engine's log events with the facts and symptoms that a process would log.
//! [`Logs`] keeps the latest entries of each process, and [`export`] streams all of them to files.
//! Entries become text only when they are read.

pub(crate) mod export;
mod fold;
pub(crate) mod processes;
mod render;
mod routine;
mod settings;
mod templates;

use std::collections::{BinaryHeap, VecDeque};
use std::sync::Arc;

use crate::insight::observation::names;
use crate::sim::Simulation;
use crate::sim::config::{Config, Peer};
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::log_event::{
    ConsumerEvent, LogEntry, LogEvent, Process, ProducerEvent, RdkafkaEvent,
};
use crate::sim::ids::ConsumerIndex;
use crate::sim::time::SimTime;
use crate::text::strings::escaped;
use fold::Fold;

pub(crate) use render::{Level, Line};

/// The upper and lower bounds on the number of entries kept per process.
const TAIL_MAX: usize = 2_000;
const TAIL_MIN: usize = 10;
/// The entry budget divided among all brokers, and separately among all clients.
const SHARED_ENTRIES: usize = 50_000;
/// The estimated size of an entry, including its heap data.
const ENTRY_BYTES: usize = size_of::<LogEntry>() + 64;

/// The latest entries of one process. Clones share them until either adds one.
#[derive(Clone, Debug, Default)]
struct Tail {
    entries: VecDeque<LogEntry>,
    dropped: u64,
    /// The number of client start entries in `entries`.
    starts: usize,
    /// The time of the latest entry that is not routine.
    eventful_at: SimTime,
}

impl Tail {
    /// The client's latest start is never dropped, because it has the settings.
    fn push(&mut self, entry: LogEntry, capacity: usize) {
        self.starts += usize::from(is_client_start(&entry));
        if !matches!(entry.event, LogEvent::Routine(..)) {
            self.eventful_at = entry.at;
        }
        if self.entries.len() >= capacity {
            let is_kept = self.starts == 1 && is_client_start(&self.entries[0]);
            let oldest = self.entries.remove(usize::from(is_kept));
            self.starts -= usize::from(oldest.as_ref().is_some_and(is_client_start));
            self.dropped += 1;
        }
        self.entries.push_back(entry);
    }
}

const fn is_client_start(entry: &LogEntry) -> bool {
    matches!(
        entry.event,
        LogEvent::Producer(ProducerEvent::Started { .. })
            | LogEvent::Consumer(ConsumerEvent::Subscribed)
            | LogEvent::Rdkafka(RdkafkaEvent::Started)
    )
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Logs {
    fold: Fold,
    pub(crate) processes: processes::Processes,
    /// By kind of process, then by its index.
    tails: [Vec<Option<Arc<Tail>>>; 4],
    next_routine: SimTime,
}

impl Logs {
    pub(crate) fn observe(&mut self, batch: &EventBatch, simulation: &Simulation) {
        self.processes.observe(batch, simulation);
        let config = simulation.config();
        for entry in self.fold.entries(batch, config) {
            let sharing = match entry.process {
                Process::Controller => 1,
                Process::Broker(_) => config.brokers.len(),
                _ => config.first_producers().len() + config.consumers.len(),
            };
            let (kind, index) = slot(entry.process);
            let tails = &mut self.tails[kind];
            tails.resize(tails.len().max(index + 1), None);
            let tail = Arc::make_mut(tails[index].get_or_insert_default());
            let capacity = (SHARED_ENTRIES / sharing.max(1)).clamp(TAIL_MIN, TAIL_MAX);
            tail.push(entry, capacity);
        }
    }

    /// Bytes that are not yet shared with a clone, and that a new snapshot would keep alive.
    pub(crate) fn bytes_copied(&self) -> usize {
        let tails = self.tails.iter().flatten();
        let own = tails
            .clone()
            .flatten()
            .filter(|it| Arc::strong_count(it) == 1);
        let entries: usize = own.map(|it| it.entries.len()).sum();
        entries * ENTRY_BYTES + tails.count() * size_of::<usize>()
    }

    fn tail(&self, process: Process) -> Option<&Tail> {
        let (kind, index) = slot(process);
        self.tails[kind].get(index)?.as_deref()
    }

    /// The numbers of kept and dropped entries.
    pub(crate) fn counts(&self, process: Process) -> (usize, u64) {
        self.tail(process)
            .map_or((0, 0), |it| (it.entries.len(), it.dropped))
    }

    /// The lines of each entry up to `until`, newest entry first. If `source` stands for several
    /// processes, every line starts with the name of its process. A Java client's settings are
    /// left to [`Line::with_settings`].
    pub(crate) fn newest_first<'a>(
        &'a self,
        source: Peer,
        until: SimTime,
        simulation: &'a Simulation,
    ) -> impl Iterator<Item = Vec<Line>> + 'a {
        let config = simulation.config();
        let head = move |process, end: usize| {
            let index = end.checked_sub(1)?;
            Some((self.tail(process)?.entries[index].at, process, index))
        };
        let mut heads: BinaryHeap<_> = processes(config, source)
            .filter_map(|process| {
                let entries = &self.tail(process)?.entries;
                head(process, entries.partition_point(|it| it.at <= until))
            })
            .collect();
        std::iter::from_fn(move || {
            let (_, process, index) = heads.pop()?;
            heads.extend(head(process, index));
            let mut lines = render::lines(&self.tail(process)?.entries[index], simulation);
            if matches!(source, Peer::Any | Peer::Group(_)) {
                for line in &mut lines {
                    line.label = format!("{} | ", name(config, process));
                }
            }
            Some(lines)
        })
    }
}

const fn slot(process: Process) -> (usize, usize) {
    match process {
        Process::Controller => (0, 0),
        Process::Broker(it) => (1, it.index()),
        Process::Producer(it) => (2, it.index()),
        Process::Consumer(it) => (3, it.index()),
    }
}

/// The processes that `source` stands for.
pub(crate) fn processes(config: &Config, source: Peer) -> impl Iterator<Item = Process> {
    let brokers = config.broker_indices().map(Process::Broker);
    let producers = config.producer_indices();
    let consumers = (0..config.consumers.len() as u16).map(ConsumerIndex);
    std::iter::once(Process::Controller)
        .chain(brokers)
        .chain(producers.map(Process::Producer))
        .chain(consumers.map(Process::Consumer))
        .filter(move |&process| source.includes(peer(config, process)))
}

pub(crate) fn peer(config: &Config, process: Process) -> Peer {
    match process {
        Process::Controller => Peer::Controller,
        Process::Broker(it) => Peer::Broker(it),
        Process::Producer(it) => Peer::Producer(it),
        Process::Consumer(it) => {
            let consumer = &config.consumers[it.index()];
            Peer::Member(consumer.group, consumer.number)
        }
    }
}

pub(crate) fn name(config: &Config, process: Process) -> String {
    source_name(config, peer(config, process))
}

/// The name that the `logs` command takes.
pub(crate) fn source_name(config: &Config, source: Peer) -> String {
    escaped(&match source {
        Peer::Any => "all".to_owned(),
        Peer::Controller => "controller".to_owned(),
        Peer::Broker(it) => format!("broker-{}", names::broker(config, it)),
        Peer::Producer(it) => names::producer(config, it).to_owned(),
        Peer::Group(it) => names::group(config, it).to_owned(),
        Peer::Member(it, number) => format!("{}/{number}", names::group(config, it)),
    })
}

#[cfg(test)]
mod tests {
    #[test]
    fn templates_have_known_holes_and_at_most_one_exception() {
        for (name, template) in super::templates::ALL {
            let mut holes = template.text.split('%').skip(1);
            assert!(
                holes.all(|it| it.starts_with(['d', 's', 'n', 'l', 'c', 'b'])),
                "{name}"
            );
            assert!(template.text.lines().count() <= 2, "{name}");
        }
    }
}

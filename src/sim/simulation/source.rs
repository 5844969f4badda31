//! Connects the consumer and the producer of each consume-transform-produce application (a `source`
//! load), and counts the source records that are read or sent more than once.

use std::sync::Arc;

use crate::compact::SortedMap;
use crate::sim::cluster::Cluster;
use crate::sim::config::Config;
use crate::sim::config::source::SourceConfig;
use crate::sim::ids::{GroupIndex, PartitionIndex, ProducerIndex};
use crate::sim::protocol::source::{Completion, Polled, Signal};
use crate::sim::simulation::Simulation;
use crate::sim::time::SimTime;
use crate::sim::tracking::records::{NotedValue, RecordBook};
use crate::sim::view::ConsumerView;
use crate::sim::workload::replay::Replayed;

/// A partition, and how often its topic was deleted. A new topic uses the same offsets again.
type Log = (PartitionIndex, u32);

/// All source loads of a run.
#[derive(Clone, Debug, Default)]
pub(in crate::sim) struct Sources {
    members: SortedMap<ProducerIndex, Member>,
    groups: SortedMap<GroupIndex, SourceTotals>,
}

#[derive(Clone, Debug)]
struct Member {
    config: SourceConfig,
    group: GroupIndex,
    /// The source offsets of the current work or transaction, in send order.
    uncounted: Vec<(Log, u64)>,
}

/// Counts of the records that one group's source loads have repeated.
#[derive(Clone, Debug, Default)]
pub(crate) struct SourceTotals {
    /// Records that `poll()` returned again.
    pub(crate) reprocessed: u64,
    /// Records that were sent again, not counting aborted transactions.
    pub(crate) duplicates: u64,
    pub(crate) last_duplicate: Option<SimTime>,
    /// The latest work that ended without delivery, before `last_duplicate`.
    pub(crate) duplicate_cause: Option<Interruption>,
    last_interruption: Option<Interruption>,
    read_to: SortedMap<Log, u64>,
    sent_to: SortedMap<Log, u64>,
}

/// A reason to return to the committed offsets.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Interruption {
    pub(crate) at: SimTime,
    pub(crate) producer: ProducerIndex,
    pub(crate) kind: InterruptionKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum InterruptionKind {
    Exit,
    Pause,
    FailedSend,
}

impl Simulation {
    /// Makes members static, and connects each source to its producer.
    pub(super) fn connect_consumers(&mut self, run: &Config) {
        for (consumer, own) in self.consumers.iter_mut().zip(&run.consumers) {
            if let Some(id) = &own.instance_id {
                consumer.make_static(run, Arc::clone(id));
            }
        }
        for &config in &run.sources {
            self.producers[config.producer.index()].attach_source();
            self.consumers[config.consumer.index()].attach_source(config);
            let group = self.config.consumers[config.consumer.index()].group;
            let member = Member {
                config,
                group,
                uncounted: Vec::new(),
            };
            self.sources.members.insert(config.producer, member);
            self.sources.groups.entry(group).or_default();
        }
    }

    /// `None` for a group without a source load.
    pub(crate) fn source_totals(&self, group: GroupIndex) -> Option<&SourceTotals> {
        self.sources.groups.get(&group)
    }

    /// The source loads that read as `group`.
    pub(crate) fn sources_of(&self, group: GroupIndex) -> impl Iterator<Item = SourceConfig> {
        let members = self.sources.members.values();
        members.filter_map(move |it| (it.group == group).then_some(it.config))
    }

    /// The consumer that feeds a producer's `source` load.
    pub(crate) fn source_consumer(&self, producer: ProducerIndex) -> Option<ConsumerView> {
        Some(self.consumer(self.sources.members.get(&producer)?.config.consumer))
    }

    pub(super) fn on_source_polled(&mut self, at: SimTime, index: ProducerIndex) {
        self.network.expected(index, at);
        let Some(member) = self.sources.members.get(&index) else {
            return;
        };
        let consumer = member.config.consumer.index();
        let group = member.group;
        let (mut ctx, cluster, producers, consumers) = self.split_all(at);
        let producer = &mut producers[index.index()];
        let consumer = &mut consumers[consumer];
        producer.catch_up(&mut ctx);
        if consumer
            .closed_process()
            .is_some_and(|it| producer.is_process(it))
        {
            return producer.on_consumer_closed(&mut ctx);
        }
        let work = consumer.take_work();
        let Some(work) = work.filter(|it| producer.is_process(it.process)) else {
            return;
        };
        let mut offsets = Vec::new();
        let mut records = Vec::new();
        for range in &work.ranges {
            let topic = cluster
                .controller()
                .image()
                .topic(range.partition.name().topic);
            let log = (range.partition, topic.deletions);
            for (offset, record) in contents(cluster, ctx.records, range) {
                offsets.push((log, offset));
                records.push(record);
            }
        }
        cluster.set_group_metadata(index, work.identity);
        producer.on_work(&mut ctx, group, work, records);
        let totals = self.sources.groups.entry(group).or_default();
        totals.reprocessed += count_repeats(&mut totals.read_to, &offsets);
        if let Some(member) = self.sources.members.get_mut(&index) {
            member.uncounted.extend(offsets);
        }
    }

    pub(super) fn on_source_signal(&mut self, at: SimTime, index: ProducerIndex, signal: Signal) {
        let Some(member) = self.sources.members.get_mut(&index) else {
            return;
        };
        let totals = self.sources.groups.entry(member.group).or_default();
        totals.observe(at, member, signal);
        let consumer = member.config.consumer;
        let (mut ctx, consumers) = self.split_consumers(at);
        consumers[consumer.index()].on_signal(&mut ctx, signal);
    }
}

impl SourceTotals {
    fn observe(&mut self, at: SimTime, member: &mut Member, signal: Signal) {
        let unconfirmed = |sent: u32| {
            let is_aborted = member.config.commit.is_transactional();
            Some(if is_aborted { 0 } else { sent as usize })
        };
        let (sent, interruption) = match signal {
            Signal::Done(Completion::Delivered, _) => (Some(member.uncounted.len()), None),
            Signal::Done(Completion::Failed, sent) => {
                (unconfirmed(sent), Some(InterruptionKind::FailedSend))
            }
            Signal::Exited(sent) => (unconfirmed(sent), Some(InterruptionKind::Exit)),
            Signal::Paused => (None, Some(InterruptionKind::Pause)),
            Signal::Done(Completion::Open, _)
            | Signal::Started(_)
            | Signal::Resumed
            | Signal::Stopping => return,
        };
        if let Some(sent) = sent {
            member.uncounted.truncate(sent);
            let repeats = count_repeats(&mut self.sent_to, &member.uncounted);
            member.uncounted.clear();
            if repeats > 0 {
                self.duplicates += repeats;
                self.last_duplicate = Some(at);
                self.duplicate_cause = self.last_interruption;
            }
        }
        if let Some(kind) = interruption {
            let producer = member.config.producer;
            self.last_interruption = Some(Interruption { at, producer, kind });
        }
    }
}

/// Counts the offsets below their partition's end in `ends`, and raises the ends.
fn count_repeats(ends: &mut SortedMap<Log, u64>, offsets: &[(Log, u64)]) -> u64 {
    let mut repeats = 0;
    for &(partition, offset) in offsets {
        let end = ends.entry(partition).or_default();
        repeats += u64::from(offset < *end);
        *end = (offset + 1).max(*end);
    }
    repeats
}

/// The offset, key and size of each polled record. A record that is no longer tracked has no key
/// and the average size of its fetch.
fn contents(cluster: &Cluster, book: &RecordBook, range: &Polled) -> Vec<(u64, Replayed)> {
    let partition = cluster.partition(range.partition);
    let untracked = Replayed {
        key: None,
        value: NotedValue::Payload((range.bytes / (range.to - range.from).max(1)) as u32),
    };
    let stored = partition.records_from(range.from);
    let stored = stored.take_while(|(offset, ..)| *offset < range.to);
    let stored = stored.map(|(offset, producer, ordinal)| {
        let noted = book.find(producer, range.partition, ordinal);
        let record = noted.map(|noted| Replayed::of(book, noted));
        (offset, record.unwrap_or_else(|| untracked.clone()))
    });
    if partition.compaction.is_some() {
        return stored.collect();
    }
    // Retention or truncation may have removed records since they were fetched.
    let mut stored = stored.peekable();
    let offsets = range.from..range.to;
    offsets
        .map(|offset| {
            let found = stored.next_if(|(at, _)| *at == offset);
            found.unwrap_or_else(|| (offset, untracked.clone()))
        })
        .collect()
}

//! Records how real clients use the cluster, for `kdrill serve --suite`, and decides when their
//! progress starts a fault.

use kafka_protocol::protocol::StrBytes;

use super::batch::Batch;
use super::records::summarize;
use crate::compact::{SortedMap, SortedSet};
use crate::kafka::error::ErrorCode;
use crate::scenario::served::placeholders;
use crate::sim::Simulation;
use crate::sim::external::{ConsumerRequest, ExternalRequest, TxnAsk};
use crate::sim::ids::GroupIndex;
use crate::sim::time::{SimSpan, SimTime};

/// The resolution of [`Writer::slots`].
pub(crate) const SLOT: SimSpan = SimSpan::from_millis(100);
/// The most client names that are kept.
const CLIENTS_MAX: usize = 16;

#[derive(Clone, Debug, Default)]
pub(crate) struct Traffic {
    /// The topics that were sent records, by name.
    pub(crate) topics: SortedMap<String, TopicTraffic>,
    /// The topics that clients fetched from.
    pub(crate) fetched: SortedSet<String>,
    /// `None` if no client was a group's member or committed an offset.
    pub(crate) group: Option<GroupUse>,
    /// The `client.software.name` of each library.
    pub(crate) software: SortedSet<String>,
    /// Whether a broker told a transactional producer that it is fenced.
    pub(crate) was_fenced: bool,
    /// The longest time without an acknowledgement on a partition with waiting records, or on all
    /// partitions. It counts from the trigger, if there is one.
    pub(crate) longest_stall: SimSpan,
    pub(crate) trigger: Option<Trigger>,
    /// Set when the trigger has fired.
    pub(crate) victims: Option<Victims>,
    pub(crate) last_ack: Option<SimTime>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct TopicTraffic {
    /// By the settings of the producers that sent it.
    pub(crate) writers: SortedMap<Guarantee, Writer>,
    /// Whether the first record has a key.
    pub(crate) is_keyed: bool,
    /// The errors in Produce responses.
    pub(crate) errors: Vec<ErrorCode>,
    /// By partition number.
    last_acks: SortedMap<i32, SimTime>,
    /// Whether an idempotent producer gave new records a sequence number that it had used.
    pub(crate) has_reused_sequence: bool,
    /// The greatest first sequence number, by partition number, producer id and epoch.
    sequences: SortedMap<(i32, i64, i16), i32>,
}

/// The traffic to one topic from all producers with the same [`Guarantee`].
#[derive(Clone, Debug, Default)]
pub(crate) struct Writer {
    /// The periods in which new records arrived, in order.
    pub(crate) slots: Vec<Slot>,
    /// Excludes retries.
    pub(crate) records: u64,
    /// The `client.id` of the first of them.
    pub(crate) client_id: String,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Slot {
    pub(crate) start: SimTime,
    pub(crate) records: u64,
    pub(crate) bytes: u64,
}

/// A producer's settings as a broker sees them, weakest first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Guarantee {
    Acks0,
    Acks1,
    AcksAll,
    #[default]
    Idempotent,
    Transactional,
}

/// The latest active group, and the time in which any group was active.
#[derive(Clone, Debug)]
pub(crate) struct GroupUse {
    pub(crate) index: GroupIndex,
    pub(crate) name: String,
    pub(crate) first: SimTime,
    pub(crate) last: SimTime,
}

/// Fires on the first batch that takes the records of a [`Writer`] beyond `records`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Trigger {
    pub(crate) topic: String,
    pub(crate) guarantee: Guarantee,
    pub(crate) records: u64,
    /// Whether it also waits until a group is active.
    pub(crate) needs_group: bool,
}

/// What the application was using when a trigger fired.
#[derive(Clone, Debug, Default)]
pub(crate) struct Victims {
    pub(crate) topic: String,
    pub(crate) partition: i32,
    pub(crate) group: Option<String>,
    pub(crate) transactional_id: Option<String>,
    /// The records that the topic had received before.
    pub(crate) after_records: u64,
}

impl Victims {
    /// The names for the placeholders in a fault's commands.
    pub(crate) fn names(&self) -> Vec<(&'static str, String)> {
        let names = [
            (
                placeholders::PARTITION,
                Some(format!("{}-{}", self.topic, self.partition)),
            ),
            (placeholders::TOPIC, Some(self.topic.clone())),
            (placeholders::GROUP, self.group.clone()),
            (
                placeholders::TRANSACTIONAL_ID,
                self.transactional_id.clone(),
            ),
        ];
        names
            .into_iter()
            .filter_map(|(placeholder, name)| Some((placeholder, name?)))
            .collect()
    }
}

/// One batch of a Produce request.
pub(super) struct Arrival<'a> {
    pub(super) topic: &'a str,
    pub(super) partition: i32,
    pub(super) batch: &'a Batch,
    pub(super) acks: i16,
    pub(super) transactional_id: Option<&'a StrBytes>,
}

impl Traffic {
    pub(super) fn new(trigger: Option<Trigger>) -> Self {
        Self {
            trigger,
            ..Self::default()
        }
    }

    /// Records the use of a group, and the topics of a fetch.
    pub(super) fn note_request(&mut self, request: &ExternalRequest, simulation: &Simulation) {
        let config = simulation.config();
        let now = simulation.now();
        let group = match request {
            ExternalRequest::Consumer(ConsumerRequest::Fetch(fetch), _) => {
                for part in &fetch.parts {
                    let topic = &config.topics[part.partition.name().topic.index()].name;
                    if !self.fetched.contains(topic) {
                        self.fetched.insert(topic.clone());
                    }
                }
                // A member can be silent for a whole heartbeat interval.
                self.group.iter_mut().for_each(|group| group.last = now);
                return;
            }
            ExternalRequest::Consumer(
                ConsumerRequest::Sync(member, _)
                | ConsumerRequest::Heartbeat(member)
                | ConsumerRequest::Commit(member, _),
                _,
            ) => member.group,
            ExternalRequest::Transactional(TxnAsk::CommitOffsets { group, .. }, _) => *group,
            _ => return,
        };
        self.group = Some(GroupUse {
            index: group,
            name: config.groups[group.index()].name.clone(),
            first: self.group.as_ref().map_or(now, |group| group.first),
            last: now,
        });
    }

    /// Returns the victims if this batch fires the trigger. `new_records` excludes retries.
    pub(super) fn note_batch(
        &mut self,
        arrival: &Arrival<'_>,
        new_records: u64,
        client_id: &str,
        now: SimTime,
    ) -> Option<&Victims> {
        let topic = self.topics.entry(arrival.topic.to_owned()).or_default();
        if topic.writers.is_empty() {
            let records = summarize(arrival.batch).unwrap_or_default();
            topic.is_keyed = records.first().is_some_and(|record| record.has_key);
        }
        let batch = arrival.batch;
        if batch.producer_id >= 0 && new_records == u64::from(batch.records) {
            let greatest = topic
                .sequences
                .entry((arrival.partition, batch.producer_id, batch.epoch))
                .or_insert(-1);
            topic.has_reused_sequence |= batch.base_sequence <= *greatest;
            *greatest = batch.base_sequence.max(*greatest);
        }
        let after_records = topic.records();
        let guarantee = arrival.guarantee();
        let writer = topic.writers.entry(guarantee).or_insert_with(|| Writer {
            client_id: client_id.to_owned(),
            ..Writer::default()
        });
        writer.add(new_records, arrival.batch.bytes.len() as u64, now);
        let trigger = self.trigger.as_ref().filter(|_| self.victims.is_none())?;
        let fires = (trigger.topic == arrival.topic && trigger.guarantee == guarantee)
            && trigger.records < writer.records
            && (self.group.is_some() || !trigger.needs_group);
        if !fires {
            return None;
        }
        self.longest_stall = SimSpan::ZERO;
        self.last_ack = Some(now);
        Some(self.victims.insert(Victims {
            topic: arrival.topic.to_owned(),
            partition: arrival.partition,
            group: self.group.as_ref().map(|group| group.name.clone()),
            transactional_id: arrival.transactional_id.map(StrBytes::to_string),
            after_records,
        }))
    }

    /// Records an acknowledged batch. Its `age` is by its first timestamp, which an application may
    /// set to any time, so the partition's previous acknowledgement bounds it.
    pub(super) fn note_ack(&mut self, (topic, number): (&str, i32), age: SimSpan, now: SimTime) {
        let topic = self.topics.get_mut(topic);
        let on_partition = topic.and_then(|topic| topic.last_acks.insert(number, now));
        let waited = on_partition.map_or(SimSpan::ZERO, |last| now.since(last).min(age));
        let silence = now.since(self.last_ack.replace(now).unwrap_or(now));
        self.longest_stall = self.longest_stall.max(waited).max(silence);
    }

    pub(super) fn note_error(&mut self, topic: Option<&str>, code: i16) {
        let Some(error) = ErrorCode::from_code(code) else {
            return;
        };
        self.was_fenced |= matches!(
            error,
            ErrorCode::ProducerFenced | ErrorCode::InvalidProducerEpoch
        );
        if let Some(topic) = topic {
            let errors = &mut self.topics.entry(topic.to_owned()).or_default().errors;
            if !errors.contains(&error) {
                errors.push(error);
            }
        }
    }

    pub(super) fn note_software(&mut self, name: &str) {
        if self.software.len() < CLIENTS_MAX && !name.is_empty() {
            self.software.insert(name.to_owned());
        }
    }
}

impl Arrival<'_> {
    const fn guarantee(&self) -> Guarantee {
        match self.acks {
            0 => Guarantee::Acks0,
            1 => Guarantee::Acks1,
            _ if self.batch.producer_id < 0 => Guarantee::AcksAll,
            _ if self.batch.is_transactional => Guarantee::Transactional,
            _ => Guarantee::Idempotent,
        }
    }
}

impl TopicTraffic {
    /// Excludes retries.
    pub(crate) fn records(&self) -> u64 {
        self.writers.values().map(|writer| writer.records).sum()
    }

    pub(crate) fn slots(&self) -> impl Iterator<Item = &Slot> {
        self.writers.values().flat_map(|writer| &writer.slots)
    }

    /// The weakest settings of the topic's producers.
    pub(crate) fn guarantee(&self) -> Guarantee {
        self.writers.keys().next().copied().unwrap_or_default()
    }

    pub(crate) fn has_transactions(&self) -> bool {
        self.writers.contains_key(&Guarantee::Transactional)
    }
}

impl Writer {
    fn add(&mut self, records: u64, bytes: u64, now: SimTime) {
        self.records += records;
        match self.slots.last_mut() {
            _ if records == 0 => {}
            Some(slot) if now < slot.start + SLOT => {
                slot.records += records;
                slot.bytes += bytes;
            }
            _ => self.slots.push(Slot {
                start: now,
                records,
                bytes,
            }),
        }
    }
}

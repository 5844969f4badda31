//! The engine's input configuration: brokers, topics, clients, loads and timeline, as plain values.
//!
//! There is no serde, file access or defaulting here. `scenario` converts a file to these types and
//! validates them (unique names, counts within the limits, leaders among the replicas, ordered
//! times).

mod added;
pub(crate) mod buffer_limit;
mod client;
mod cluster;
mod estimates;
pub(crate) mod focus;
pub(crate) mod host;
mod indices;
pub(crate) mod source;

use std::sync::Arc;

use crate::kafka::acl::Acl;
use crate::kafka::quota::Quota;
use crate::kafka::settings::{ConsumerSettings, IsolationLevel, TopicSettings};
use crate::kafka::version::KafkaVersion;
use crate::sim::command::Command;
use crate::sim::command::operation::Operation;
use crate::sim::config::focus::Focus;
use crate::sim::config::host::ClientHost;
use crate::sim::config::source::SourceConfig;
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex, TopicIndex, TopicPartition};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::workload::payload::KnownCurve;

pub(crate) use added::Added;
pub use client::ClientConfig;
pub use cluster::MovedLeader;
pub(crate) use cluster::{BrokerConfig, LinkConfig, LinkOverride, Peer, TransactionConfig};

/// The maximum number of brokers.
pub(crate) const BROKERS_MAX: usize = 100;
/// The maximum number of producers, after `count` is expanded.
pub(crate) const PRODUCERS_MAX: usize = 10_000;
/// The maximum number of consumers, over all groups.
pub(crate) const CONSUMERS_MAX: usize = 10_000;
/// The maximum number of topics.
pub(crate) const TOPICS_MAX: usize = 10_000;
/// The maximum number of partitions, over all topics.
pub(crate) const PARTITIONS_MAX: u32 = 200_000;
/// The maximum number of application threads of one producer, over all its loads.
pub(crate) const THREADS_MAX: u32 = 256;
/// The maximum number of distinct keys of one load.
pub(crate) const KEYS_MAX: u32 = 1_000_000;
/// The maximum records per second of one load, which `rate = "max"` attempts.
pub(crate) const RATE_MAX: u64 = 10_000_000;
/// The maximum duration of a run.
pub(crate) const DURATION_MAX: SimSpan = SimSpan::from_seconds(30 * 24 * 3600);
/// The minimum one-way latency of a link, which producers rely on to run ahead.
pub(crate) const LATENCY_MIN: SimSpan = SimSpan::from_micros(1);

/// The configuration of one run.
#[derive(Clone, Debug, PartialEq)]
pub struct Config {
    /// Seed of every random stream.
    pub seed: u64,
    /// How long the run lasts.
    pub duration: SimSpan,
    /// The Kafka version whose behaviour the brokers follow.
    pub kafka: KafkaVersion,
    /// The simulated wall-clock time at time zero, in milliseconds since the Unix epoch.
    pub(crate) start_epoch_ms: i64,
    /// The metric sampling interval (`[scenario] sample`, 100 ms by default).
    pub(crate) sample: SimSpan,
    /// The cluster's brokers, by [`BrokerIndex`].
    pub brokers: Vec<BrokerConfig>,
    /// Links that differ from the default. Later entries take precedence.
    pub(crate) links: Vec<LinkOverride>,
    /// The link between every pair that no override names.
    pub link: LinkConfig,
    /// Middleboxes between clients and brokers. The last entry that matches a link applies.
    pub(crate) idle_timeouts: Vec<(Peer, Peer, SimSpan)>,
    /// The initial ACLs, if brokers have an authorizer.
    pub(crate) acls: Option<Vec<Acl>>,
    /// Topics, by [`TopicIndex`]: those of the cluster and names that only producers use.
    pub topics: Vec<TopicConfig>,
    /// Producers, by [`ProducerIndex`].
    pub producers: Vec<ProducerConfig>,
    /// Consumer groups, by [`GroupIndex`].
    pub groups: Vec<GroupConfig>,
    /// Consumers, by [`crate::sim::ids::ConsumerIndex`], with each group's members adjacent.
    /// Members that scaling adds follow all others, and have no start time.
    pub consumers: Vec<ConsumerConfig>,
    /// The consumers and producers that share a process.
    pub(crate) sources: Vec<SourceConfig>,
    /// The clients that are simulated record by record.
    pub(crate) focus: Focus,
    /// The producer that real clients replace.
    pub(crate) external: Option<ProducerIndex>,
    /// The initial client quotas.
    pub(crate) quotas: Vec<Quota>,
    /// Command lines with their times, in time order.
    pub timeline: Vec<(SimTime, Operation)>,
    /// Cluster-wide transaction settings.
    pub transactions: TransactionConfig,
    /// The brokers that are also controllers; the first is active at time zero. Empty with
    /// dedicated controllers, which never fail.
    pub(crate) controllers: Vec<BrokerIndex>,
    /// Whether `NOT_LEADER_OR_FOLLOWER` responses name the current leader.
    pub moved_leader: MovedLeader,
    /// The numbers of producers and topics that commands have added.
    pub(crate) added: Added,
}

impl Config {
    /// The times at which loads rise or producers start late, with those producers.
    pub(crate) fn rises(&self) -> impl Iterator<Item = (SimTime, ProducerIndex)> {
        let producers = self.producer_indices().zip(self.first_producers());
        let rises = producers.flat_map(|(index, producer)| {
            let schedules = producer.loads.iter().map(|it| match &it.rate {
                Rate::Steps(steps) => &steps[..],
                Rate::Max => &[],
            });
            let pairs = schedules.flat_map(|it| it.windows(2));
            let steps =
                pairs.filter(|it| it[0].micro_records_per_second < it[1].micro_records_per_second);
            let times = steps.map(|it| it[1].from).chain([producer.start]);
            times.map(move |at| (at, index))
        });
        rises.filter(|it| SimTime::ZERO < it.0)
    }

    /// The link between two hosts before any command.
    pub(crate) fn link_between(&self, ends: (Peer, Peer)) -> LinkConfig {
        let mut links = self.links.iter();
        let own = links.rfind(|it| super::command::property::joins((it.a, it.b), ends));
        own.map_or(self.link, |it| it.link)
    }

    /// Each command of the timeline, with its time.
    pub(crate) fn commands(&self) -> impl Iterator<Item = (SimTime, &Command)> {
        let timeline = self.timeline.iter();
        timeline.flat_map(|(at, it)| it.commands.iter().map(|command| (*at, command)))
    }

    /// Whether any producer is transactional.
    pub fn is_transactional(&self) -> bool {
        let mut producers = self.producers.iter();
        producers.any(|producer| producer.client.transactional_id().is_some())
    }

    /// Whether a producer's load reads its records from a topic.
    pub(crate) fn has_source(&self, producer: ProducerIndex) -> bool {
        self.sources.iter().any(|it| it.producer == producer)
    }

    /// Whether a member of this group has `isolation.level=read_committed`.
    pub(crate) fn reads_committed(&self, group: GroupIndex) -> bool {
        let mut members = self.consumers.iter().filter(|it| it.group == group);
        members.any(|it| it.settings.fetch.isolation == IsolationLevel::ReadCommitted)
    }

    /// A topic's initial partition count; 0 if it does not exist.
    pub(crate) fn partitions_of(&self, topic: TopicIndex) -> u32 {
        let topic = self.topics.get(topic.index());
        topic
            .and_then(|topic| topic.existing.as_ref())
            .map_or(0, |topic| topic.replicas.len() as u32)
    }

    /// Whether a topic existed at the start with fewer than `partitions` partitions.
    pub(crate) fn has_grown(&self, topic: TopicIndex, partitions: u32) -> bool {
        (1..partitions).contains(&self.partitions_of(topic))
    }

    /// A topic's highest partition count, initially or by any command in the timeline.
    pub(crate) fn partitions_planned(&self, topic: TopicIndex) -> u32 {
        let growths = self.commands().filter_map(|(_, it)| it.growth());
        let of_topic = growths.filter(|(grown, _)| *grown == topic);
        let planned = of_topic.map(|(_, partitions)| partitions).max();
        self.partitions_of(topic).max(planned.unwrap_or(0))
    }
}

/// One topic, or a name that producers use without the topic existing.
#[derive(Clone, Debug, PartialEq)]
pub struct TopicConfig {
    /// Kafka's topic name.
    pub name: String,
    /// `None`: the cluster has no such topic.
    pub existing: Option<ExistingTopic>,
}

/// The layout and settings of a topic that exists at time zero.
#[derive(Clone, Debug, PartialEq)]
pub struct ExistingTopic {
    /// Replicas of each partition in assignment order; the first is the preferred leader.
    pub replicas: Vec<Vec<BrokerIndex>>,
    /// The leader of each partition at time zero; `None` for the preferred leaders.
    pub(crate) initial_leaders: Option<Vec<BrokerIndex>>,
    /// First offset of each partition's log.
    pub(crate) start_offsets: Vec<u64>,
    /// The effective topic configuration.
    pub settings: TopicSettings,
    /// The overrides as written. Other keys have the broker defaults.
    pub(crate) given: Vec<(String, String)>,
    /// The detail in which its log history is tracked.
    pub(crate) history: HistoryDetail,
}

/// How much of a partition's log the engine remembers (`[[topic]] history`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HistoryDetail {
    /// Every record with its key.
    Records,
    /// Every batch.
    Batches,
    /// Sums only, once every replica holds a batch.
    Sums,
}

/// One producer: a client and the application that uses it.
#[derive(Clone, Debug, PartialEq)]
pub struct ProducerConfig {
    /// Name in the scenario.
    pub name: String,
    pub(crate) origin: ProducerOrigin,
    /// The client with its effective configuration.
    pub client: ClientConfig,
    /// The rack of its host, if known, for counting cross-rack bytes. The client's `client.rack`
    /// takes precedence.
    pub rack: Option<String>,
    pub(crate) host: ClientHost,
    /// The client's properties as written, to which later changes are applied.
    pub(crate) given: Vec<(String, String)>,
    /// When the application constructs the producer.
    pub start: SimTime,
    /// The monitoring agent that reads all its metrics, if any.
    pub(crate) monitor: Option<Monitor>,
    /// Generated loads, each with its own threads.
    pub loads: Vec<LoadConfig>,
    /// Exact calls of one more application thread, in order; empty when there is none.
    pub script: Vec<ScriptStep>,
    /// Keys whose records are all traced.
    pub trace: Vec<Vec<u8>>,
    /// The compression curves of its payloads, for the codecs that the run will use.
    pub(crate) curves: Arc<[KnownCurve]>,
}

/// What brings a producer into a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ProducerOrigin {
    Scenario,
    /// `producer clone`. The `original` is not a clone itself.
    Clone {
        original: ProducerIndex,
    },
    /// One of Kafka's tools, or `kcat`.
    Tool,
}

/// A monitoring agent beside a Java client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Monitor {
    /// The interval between reads; not zero.
    pub every: SimSpan,
    /// The time of the first read.
    pub from: SimTime,
}

/// One consumer group.
#[derive(Clone, Debug, PartialEq)]
pub struct GroupConfig {
    /// `group.id`.
    pub name: String,
}

/// One consumer: a Java client with its application, one member of a group.
#[derive(Clone, Debug, PartialEq)]
pub struct ConsumerConfig {
    /// The member's consumer group.
    pub group: GroupIndex,
    /// The member's number in its group, from 1.
    pub number: u16,
    /// Name in the scenario.
    pub name: String,
    /// The client's effective configuration.
    pub settings: ConsumerSettings,
    /// The client's properties as written, which a deploy starts from.
    pub(crate) given: Vec<(String, String)>,
    /// The id with which it starts as a static member: that of its settings, with its number if
    /// several members share them.
    pub(crate) instance_id: Option<Arc<str>>,
    pub(crate) host: ClientHost,
    /// Whether it is only a slot, which a deploy has yet to make a member.
    pub(crate) is_reserved: bool,
    /// Topics that it subscribes to, in ascending order, each once.
    pub topics: Vec<TopicIndex>,
    /// Millionths of records per second that its application can process; `None` takes no time.
    pub(crate) micro_records_per_second: Option<u64>,
    /// When the application constructs the consumer.
    pub start: SimTime,
}

/// `client.id` of a process's first Java producer that has none of its own.
pub(crate) const FIRST_CLIENT_ID: &str = "producer-1";

impl ProducerConfig {
    /// Whether a load replaces its client after a number of records.
    pub(crate) fn churns_clients(&self) -> bool {
        self.loads.iter().any(|it| it.records_per_client.is_some())
    }

    /// Whether a load waits for its acknowledgements or its commits before it sends more.
    pub(crate) fn waits_for_results(&self) -> bool {
        let waits = |it: &LoadConfig| it.await_acks != AwaitAcks::None || it.transaction.is_some();
        self.loads.iter().any(waits)
    }
}

/// Generated load.
#[derive(Clone, Debug, PartialEq)]
pub struct LoadConfig {
    /// The destination topic.
    pub topic: TopicIndex,
    /// A topic whose records are re-sent instead of generated ones.
    pub replay: Option<TopicIndex>,
    /// Records per second over all threads.
    pub rate: Rate,
    /// Whether a blocked `send()` slows the load (closed loop) or not (open loop).
    pub pacing: Pacing,
    /// The distribution of the time between records.
    pub(crate) arrival: Arrival,
    /// Application threads; each can block. At least 1.
    pub threads: u32,
    /// Keys; shared by producers that differ in nothing but their name.
    pub keys: Arc<KeyConfig>,
    /// Value sizes.
    pub values: ValueConfig,
    /// The compressed size of generated values, in parts per million of their bytes; `None` is
    /// incompressible. Ignored for a sample, whose content decides that.
    pub(crate) compresses_to_ppm: Option<u32>,
    /// How often the application waits for acknowledgements.
    pub(crate) await_acks: AwaitAcks,
    /// How the threads serve delivery reports; [`Polling::Never`] for a Java client, which runs
    /// callbacks itself.
    pub(crate) polling: Polling,
    /// The application's reaction when `send()` rejects a record.
    pub(crate) on_refused: OnRefused,
    /// The application's reaction when a callback reports an error.
    pub(crate) on_failed: OnFailed,
    /// The time that the delivery callback takes for each record.
    pub(crate) callback_time: SimSpan,
    /// The records after which the application closes its client and creates another.
    pub(crate) records_per_client: Option<u32>,
    /// Reduces the rate while a metric is above a threshold.
    pub(crate) throttle: Option<Throttle>,
    /// Records after which the load ends; `None` goes on to the end of the run.
    pub(crate) records_max: Option<u64>,
    /// The application's action when the load reaches `records_max`.
    pub at_end: AtEnd,
    /// When its transactions end, in a transactional producer.
    pub(crate) transaction: Option<LoadTransaction>,
}

/// How generated loads run in transactions; all loads of a producer share them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LoadTransaction {
    /// When a transaction is committed.
    pub ends: TransactionEnd,
    /// The application's reaction when its client is fenced or has a fatal error.
    pub(crate) on_fenced: OnFenced,
}

/// When a transaction is committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TransactionEnd {
    /// After this many records, at least 1.
    Records(u32),
    /// This long after it began.
    Every(SimSpan),
}

/// An application's reaction when its client is fenced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OnFenced {
    /// The application's process ends.
    Exit,
    /// The application creates a new client after this delay.
    Rebuild(SimSpan),
}

/// Records per second over time.
#[derive(Clone, Debug, PartialEq)]
pub enum Rate {
    /// As fast as `send()` returns; the engine tries `RATE_MAX`.
    Max,
    /// Steps in time order; before the first, nothing is sent.
    Steps(Vec<RateStep>),
}

impl LoadConfig {
    /// The records per second at which it starts; 0 without a limit.
    pub(crate) fn first_rate(&self) -> f64 {
        match &self.rate {
            Rate::Steps(steps) => steps
                .first()
                .map_or(0.0, |it| it.micro_records_per_second as f64 / 1e6),
            Rate::Max => 0.0,
        }
    }
}

/// One step of a rate schedule.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct RateStep {
    /// When this step begins.
    pub from: SimTime,
    /// Records per second, at least 0, in millionths so that fractions stay exact.
    pub(crate) micro_records_per_second: u64,
    /// Linear change from the previous rate over this time.
    pub ramp: SimSpan,
}

/// Whether a load slows down when `send()` blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pacing {
    /// A loop that spends 1/rate of its own time per record and then calls `send()`.
    Closed,
    /// Records keep arriving at the rate, and queue up in front of `send()`.
    Open,
}

/// The distribution of the time between records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Arrival {
    /// Evenly.
    Constant,
    /// Exponentially, with the same mean.
    Poisson,
}

/// The keys of a load.
#[derive(Clone, Debug, PartialEq)]
pub struct KeyConfig {
    /// Serialized keys; empty means that records have no key.
    pub keys: Vec<Vec<u8>>,
    /// How often each is drawn.
    pub choice: KeyChoice,
    /// The partition that every record names, when the application does so.
    pub(crate) explicit_partition: Option<u32>,
}

/// How keys are drawn.
#[derive(Clone, Debug, PartialEq)]
pub enum KeyChoice {
    /// Every key equally often, drawn at random.
    Uniform,
    /// In turn: first, second, …, and again. ("keys spread evenly")
    Cycle,
    /// By relative weight, one for each key.
    Weighted(Vec<f64>),
}

/// The value sizes of a load, in bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ValueConfig {
    /// A null value (tombstone).
    Null,
    /// Always the same size.
    Fixed(u32),
    /// Uniform between two sizes, both included.
    Uniform(u32, u32),
    /// Real payloads, one after the other and again from the first, whichever thread sends. At
    /// least one.
    Sample(Arc<[Box<[u8]>]>),
}

impl ValueConfig {
    /// The one size of all values, if they have one size and are not null.
    pub(crate) fn fixed(&self) -> Option<u32> {
        match self {
            Self::Fixed(bytes) => Some(*bytes),
            _ => None,
        }
    }
}

/// When the application waits for acknowledgements.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AwaitAcks {
    /// Never: callbacks only.
    None,
    /// After every `n` records, until all of them are done (`1` is the `.get()` loop).
    Every(u32),
}

/// How an application serves delivery reports with librdkafka's `rd_kafka_poll()`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Polling {
    /// Each thread polls after this many `produce()` calls, rejected ones included; at least 1.
    Calls(u32),
    /// A separate thread polls at this interval.
    Interval(SimSpan),
    /// No polling, except within `flush()` and `close()`.
    Never,
}

/// The application's reaction when `send()` rejects a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OnRefused {
    /// Counts the record and drops it.
    Drop,
    /// Retries the record at once, keeping the order.
    Retry,
    /// Puts the record in a counted local queue, which is re-sent in order once a send succeeds.
    Spill,
    /// Waits this long, then retries the record.
    Pause(SimSpan),
    /// `produce()` blocks without limit on a full queue (librdkafka's `RD_KAFKA_MSG_F_BLOCK`).
    /// Records rejected for other reasons are counted and dropped. Not for Java clients.
    Block,
}

/// The application's reaction when a callback reports an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OnFailed {
    /// Counts it.
    Count,
    /// Sends the record again.
    Resend,
    /// Puts the record in the local queue.
    Spill,
    /// The process ends without `flush()` or `close()`.
    Exit,
    /// The record is given up, and a source commits past it.
    Skip,
}

impl OnFailed {
    /// Whether the application keeps a failed record.
    pub(crate) const fn keeps_record(self) -> bool {
        matches!(self, Self::Resend | Self::Spill)
    }
}

/// Slow down while a sampled metric is above a bound.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Throttle {
    /// The producer metric, which is checked every second.
    pub metric: crate::kafka::metric_name::ProducerMetric,
    /// The bound, in the metric's own unit.
    pub(crate) above: f64,
    /// Rate factor while above, in parts per million.
    pub(crate) factor_ppm: u32,
}

/// The application's action after its last record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AtEnd {
    /// Leaves the producer open.
    Idle,
    /// `flush()`.
    Flush,
    /// `close()`.
    Close,
    /// The process exits without either, and buffered records are lost.
    Exit,
}

/// One call of the scripted application thread.
#[derive(Clone, Debug, PartialEq)]
pub struct ScriptStep {
    /// The earliest time of the call, which also waits for the previous one to return.
    pub at: SimTime,
    /// The call.
    pub call: Call,
    /// The line as written, for messages.
    pub text: String,
}

/// Calls of a script, by librdkafka's names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Call {
    /// `send()` of one record.
    Produce(ScriptRecord),
    /// Serve delivery reports, waiting this long for the first (librdkafka only).
    Poll(SimSpan),
    /// Wait until everything sent so far is done.
    Flush,
    /// Close within this time (`None`: without limit).
    Close(Option<SimSpan>),
    /// Construct a new producer with the same configuration.
    NewProducer,
    /// The process ends without `flush()` or `close()`.
    Exit,
    /// `initTransactions()`.
    InitTransactions,
    /// `beginTransaction()`.
    BeginTransaction,
    /// `sendOffsetsToTransaction()`: the next offset to read of each partition.
    SendOffsets(GroupIndex, Vec<(TopicPartition, u64)>),
    /// `commitTransaction()`.
    CommitTransaction,
    /// `abortTransaction()`.
    AbortTransaction,
    /// A transactional call with its own timeout (librdkafka only).
    Within(Box<Call>, SimSpan),
}

/// One record of a script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScriptRecord {
    /// The destination topic.
    pub topic: TopicIndex,
    /// Serialized key.
    pub key: Option<Vec<u8>>,
    /// Serialized value.
    pub value: Option<Vec<u8>>,
    /// Explicit partition.
    pub partition: Option<u32>,
    /// Whether the call waits for the acknowledgement (`await=true`).
    pub(crate) await_ack: AwaitAcks,
}

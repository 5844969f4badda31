//! The data model of a run's report. Field names are those of the JSON format: fields may be added,
//! but never renamed.

use std::collections::BTreeMap;

use serde::Serialize;

use super::diagnosis::Diagnosis;
use super::fixes::CommandLine;
use super::focus::FocusSummary;
use super::lesson::Lesson;
use super::problems::Description;
use super::seeds::Seeds;
use super::served::RealClients;
use super::summary::SummaryTable;
use super::timeline::Timeline;
use super::warnings::Warned;
use crate::experiment::replay::findings::Findings;
use crate::insight::measurement::delay::ServiceLatency;
use crate::insight::verdict::caveat::Caveat;
use crate::session::assumptions::Assumptions;

use crate::insight::verdict::expect::judge::Outcome;

/// The version of the format.
pub(crate) const FORMAT: u32 = 1;

/// The results of one run.
///
/// It serializes to the JSON report, apart from the sections that are worded from its findings,
/// such as `answer` and `problems`. [`render_session`](super::render_session) has those too.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    /// The version of the JSON format.
    pub format: u32,
    /// The scenario's name.
    pub scenario: String,
    /// The scenario's title.
    pub title: String,
    /// The seed of the run.
    pub seed: u64,
    /// The version of kdrill.
    pub version: &'static str,
    /// Simulated time that passed, in seconds.
    pub simulated_seconds: f64,
    /// Whether the run reached its end.
    pub ended: bool,
    /// The digest of all events, in hexadecimal.
    pub digest: String,
    /// Record counts over all producers.
    pub totals: Totals,
    /// Record outcomes, checked against the partition logs.
    pub ledger: LedgerSummary,
    /// Producers by name.
    pub producers: BTreeMap<String, ProducerSummary>,
    /// Partitions by `TOPIC-N`.
    pub partitions: BTreeMap<String, PartitionSummary>,
    /// Topics by name, with their partition skew.
    pub topics: BTreeMap<String, TopicSummary>,
    /// Key statistics, for the topics whose records are tracked individually.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub keys: BTreeMap<String, KeysSummary>,
    /// Consumer groups by name.
    pub consumers: BTreeMap<String, ConsumerSummary>,
    /// Transaction state by transactional id.
    pub transactions: BTreeMap<String, TransactionSummary>,
    /// The results of the expectations, in the scenario's order.
    pub expectations: Vec<Expected>,
    /// The warnings, in the order in which they were first raised.
    pub warnings: Vec<Warned>,
    /// Notable events, in time order.
    pub happenings: Vec<Happening>,
    /// Every sampled series; empty unless the report comes from [`Report::with_series`].
    #[serde(skip)]
    pub series: Vec<SeriesRow>,

    pub(super) summary: SummaryTable,
    pub(super) timeline: Timeline,
    /// In the order in which the harm began.
    pub(super) diagnosis: Vec<Diagnosis>,
    /// Those with late records first.
    #[serde(
        rename = "record_latency",
        serialize_with = "super::latency::serialize"
    )]
    pub(super) services: Vec<ServiceLatency>,
    #[serde(flatten)]
    pub(super) assumptions: Assumptions,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) focus: Option<FocusSummary>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) real_clients: Option<RealClients>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) seeds: Option<Seeds>,

    /// The problems, with as many replays as the report's budget allowed.
    #[serde(skip)]
    pub(super) findings: Findings,
    /// One for each problem.
    #[serde(skip)]
    pub(super) descriptions: Vec<Description>,
    #[serde(skip)]
    pub(super) lesson: Lesson,
    /// How an application falls short of its rate by waiting for its own results.
    #[serde(skip)]
    pub(super) own_waiting: Option<String>,
    /// Sentences on what is still in force at the end, escaped and without full stops.
    #[serde(skip)]
    pub(super) outlook: Vec<String>,
    #[serde(skip)]
    pub(super) caveats: Vec<Caveat>,
    /// Whether a caveat fails the run.
    #[serde(skip)]
    pub(super) is_strict: bool,
    #[serde(skip)]
    pub(super) command_line: CommandLine,
    /// The failed records that are in the log, outside transactions.
    #[serde(skip)]
    pub(super) failed_but_written: u64,
}

/// The keys of one topic.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct KeysSummary {
    /// Keys with records on more than one partition.
    pub split: u64,
    /// Traced keys: their records by `TOPIC-N`.
    pub traced: BTreeMap<String, BTreeMap<String, KeyOnPartition>>,
    /// Traced keys: the traces of individual records, those with problems first, then the latest.
    pub stories: BTreeMap<String, Vec<RecordStory>>,
}

/// The trace of one record.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RecordStory {
    /// Its number among the records of its key, from 1.
    pub number: usize,
    /// The name of the producer that sent the record.
    pub producer: String,
    /// The record's partition, as `TOPIC-N`.
    pub partition: String,
    /// When `send()` accepted the record, in seconds.
    pub sent_seconds: f64,
    /// The record's outcome.
    pub fate: String,
    /// The offset of each copy of the record in the log.
    pub offsets: Vec<u64>,
    /// Whether anything happened besides a normal send, append and acknowledgement.
    pub troubled: bool,
    /// The record's events, in time order.
    pub steps: Vec<StoryStep>,
}

/// One event in a record's trace.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct StoryStep {
    /// The time of the event, in seconds.
    pub seconds: f64,
    /// The description of the event.
    pub text: String,
}

/// The records of one key on one partition.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct KeyOnPartition {
    /// The number of records.
    pub records: u64,
    /// The offset of the first record.
    pub first_offset: u64,
    /// The offset of the last record.
    pub last_offset: u64,
    /// When the first was appended, in seconds.
    pub first_seconds: f64,
    /// When the last was appended, in seconds.
    pub last_seconds: f64,
}

/// Record counts by outcome, over all producers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Totals {
    /// Accepted by `send()` into a client's buffer.
    pub records_sent: u64,
    /// Reported to the application as delivered.
    pub records_acked: u64,
    /// Reported to their callback as failed.
    pub records_failed: u64,
    /// Failed, but nevertheless in the log.
    pub records_failed_present: u64,
    /// Refused by `send()`, and dropped by the application.
    pub records_refused: u64,
    /// The number of refused `send()` calls, including those that were retried.
    pub refusals: u64,
    /// Pending when their process exited.
    pub records_abandoned: u64,
    /// Still pending when the run ended.
    pub records_under_way: u64,
    /// Acknowledged, but not in the log.
    pub records_lost_acknowledged: u64,
    /// Extra copies in the log, beyond the first of each record.
    pub records_duplicated: u64,
    /// Appended after a later record of the same producer and partition.
    pub records_reordered: u64,
    /// Acknowledged, but in a transaction that was aborted.
    pub records_aborted_acknowledged: u64,
    /// Acknowledged late, or pending and already late.
    pub records_late: u64,
    /// Called for by a load's rate, but neither accepted nor dropped by `send()`.
    pub records_unsent: u64,
    /// Those of them that are in the application's backlog.
    pub records_unsent_backlog: u64,
    /// Whether it covers real clients. JSON then has `null` for what only a client can count.
    pub(super) has_real_clients: bool,
}

/// The outcome of every record, checked against the partition logs.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct LedgerSummary {
    /// The outcomes over all producers.
    pub all: Fates,
    /// The outcomes by producer name.
    pub producers: BTreeMap<String, Fates>,
    /// The number of logs that could be checked in full and agree with the ledger.
    pub logs_agreeing: u32,
    /// A description of the mismatch, if a log disagrees with the ledger.
    pub difference: Option<String>,
}

/// Record counts by outcome. The classes are exclusive, except for duplicates and reordering.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Fates {
    /// Acknowledged, and in the log.
    pub records_acked_present: u64,
    /// Acknowledged, but not in the log.
    pub records_lost_acknowledged: u64,
    /// Acknowledged with `acks=0`, and not seen in a log yet.
    pub records_unconfirmed: u64,
    /// Failed, and not in the log.
    pub records_failed_absent: u64,
    /// Failed, but nevertheless in the log.
    pub records_failed_present: u64,
    /// Pending when their process exited, and not in the log.
    pub records_abandoned_absent: u64,
    /// Pending when their process exited, but nevertheless in the log.
    pub records_abandoned_present: u64,
    /// Refused by `send()`, and dropped by the application.
    pub records_refused: u64,
    /// Still pending when the run ended.
    pub records_under_way: u64,
    /// Extra copies in the log, beyond the first of each record.
    pub records_duplicated: u64,
    /// Extra copies by cause. Causes without any are omitted.
    pub duplicated: BTreeMap<String, u64>,
    /// Appended after a later record of the same producer and partition.
    pub records_reordered: u64,
    /// Called for by a load's rate, but neither accepted nor dropped by `send()`.
    pub records_unsent: u64,
    /// Those of them that are in the application's backlog.
    pub records_unsent_backlog: u64,
    /// Whether it covers real clients. JSON then has `null` for what only a client can count.
    pub(super) has_real_clients: bool,
}

/// The metrics, errors and latencies of one producer.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct ProducerSummary {
    /// The client's metrics by name, and the `true-` and `kdrill-` metrics that were sampled.
    pub metrics: BTreeMap<String, MetricSummary>,
    /// The number of records for which the application got an exception, by class.
    pub errors: BTreeMap<String, u64>,
    /// Latencies of its batches by stage, in ms.
    pub latency_ms: BTreeMap<String, Latencies>,
}

/// The statistics of one metric. Each is `None` if the metric had no value or was not sampled.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct MetricSummary {
    /// The final value.
    pub last: Measured,
    /// The minimum over all samples.
    pub min: Measured,
    /// The mean over all samples.
    pub mean: Measured,
    /// The maximum over all samples.
    pub max: Measured,
}

/// An optional value, rounded to six decimals and never NaN or infinite.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
#[serde(transparent)]
pub struct Measured(Option<f64>);

impl Measured {
    /// Rounds `value`. The result is empty if it is not a finite number.
    pub fn new(value: Option<f64>) -> Self {
        Self(value.filter(|value| value.is_finite()).map(rounded))
    }

    /// The value, if there is one.
    pub const fn get(self) -> Option<f64> {
        self.0
    }
}

/// Latencies of one stage, in ms.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Latencies {
    /// The number of batches measured.
    pub batches: u64,
    /// The median.
    pub p50: f64,
    /// The 95th percentile.
    pub p95: f64,
    /// The 99th percentile.
    pub p99: f64,
    /// The maximum.
    pub max: f64,
}

/// The state of one partition at the end of the run.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct PartitionSummary {
    /// Kafka's node id of its leader.
    pub leader: Option<u32>,
    /// Node ids of its in-sync replicas.
    pub isr: Vec<u32>,
    /// First offset kept.
    pub log_start_offset: u64,
    /// Next offset to be written.
    pub log_end_offset: u64,
    /// First offset that consumers may not read.
    pub high_watermark: u64,
    /// First offset of an open transaction, or the high watermark.
    pub last_stable_offset: u64,
    /// Records appended.
    pub records_in: u64,
    /// Bytes appended.
    pub bytes_in: u64,
    /// Bytes in producers' batches for this partition that are not yet acknowledged; `None` in a
    /// run with real clients.
    pub queued_bytes: Option<u64>,
    /// Its share of the topic's records.
    pub share: Measured,
}

/// The state of one topic at the end of the run.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct TopicSummary {
    /// The number of partitions.
    pub partitions: u64,
    /// Records appended to all partitions.
    pub records_in: u64,
    /// Bytes appended to all partitions.
    pub bytes_in: u64,
    /// The fullest partition's record count, divided by the mean.
    pub max_over_mean: Measured,
    /// The coefficient of variation of the partitions' record counts.
    pub cv: Measured,
    /// Keys that were sent most often, the hottest first.
    pub hottest_keys: Vec<HotKey>,
    /// The partition with more than twice the mean, if any, and the cause.
    pub skew: Option<SkewSummary>,
}

/// A key that was sent often.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct HotKey {
    /// The key, in a form that is safe to print.
    pub key: String,
    /// The key's partition number; `None` if its records go to several.
    pub partition: Option<u32>,
    /// The number of records with this key.
    pub records: u64,
    /// Their share of the topic's keyed records.
    pub share: f64,
}

/// Why a topic is skewed.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct SkewSummary {
    /// The fullest partition, as `TOPIC-N`.
    pub partition: String,
    /// For keyed partitioning, `hot-key`, `few-keys`, `null-key`, `named-partition` or `hashing`;
    /// otherwise `rack`, `slow-broker`, `slow-link`, `slow-others` or `chance`.
    pub cause: &'static str,
    /// The description of the cause.
    pub text: String,
}

/// The state of one consumer group at the end of the run.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ConsumerSummary {
    /// The group's state at its coordinator, as Kafka's tools write it.
    pub state: &'static str,
    /// The generation id, which each rebalance increments.
    pub generation: i32,
    /// The number of members.
    pub members: u32,
    /// The number of members without assigned partitions.
    pub idle_members: u32,
    /// Records delivered to the group's applications; `None` if it has real members.
    pub records_consumed: Option<u64>,
    /// Records between the committed offset and the readable end of the log, by `TOPIC-N`.
    pub lag: BTreeMap<String, u64>,
    /// Records consumed after a later record of the same key, in topics whose records are tracked
    /// individually.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub out_of_order: Option<OutOfOrder>,
    #[serde(skip)]
    pub(super) has_committed: bool,
}

/// The records that a group consumed after a later record of the same key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct OutOfOrder {
    /// The number of such records.
    pub records: u64,
    /// The number of distinct keys among them.
    pub keys: u64,
}

/// The state of one transactional id at the end of the run.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct TransactionSummary {
    /// The transaction's state at its coordinator.
    pub state: String,
    /// The current producer id.
    pub producer_id: i64,
    /// The current producer epoch.
    pub epoch: i16,
}

/// The result of one expectation.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Expected {
    /// The expectation's name.
    pub name: String,
    /// Whether it held; `None` if the run ended before it was decided.
    pub held: Option<bool>,
    /// The observed value, in a stable wording without names and units. For a failed `log`
    /// expectation, further lines hold a diff.
    pub observed: String,
    /// The same as the text report words it.
    pub description: String,
    /// If it held in this run but not in a longer one or with the fault moved: the command for that
    /// run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replay: Option<String>,
    /// How that run differs, such as "with the fault 0.2 s later".
    #[serde(skip)]
    pub(super) circumstance: Option<String>,
}

impl Expected {
    /// The result of a check whose observed value has only one wording.
    pub(crate) fn new(name: &str, held: Option<bool>, observed: String) -> Self {
        Self {
            name: name.to_owned(),
            held,
            description: observed.clone(),
            observed,
            replay: None,
            circumstance: None,
        }
    }

    /// The first line of `description`, and the diff, which may be empty.
    pub(super) fn summary_and_diff(&self) -> (&str, &str) {
        self.description
            .split_once('\n')
            .unwrap_or((&self.description, ""))
    }

    /// The result's display name.
    pub const fn word(&self) -> &'static str {
        match self.held {
            Some(true) => Outcome::Held.word(),
            Some(false) => Outcome::Failed.word(),
            None => Outcome::Inconclusive.word(),
        }
    }
}

/// One notable event, or a series of repeats of it.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Happening {
    /// The time of the first occurrence, in seconds.
    pub seconds: f64,
    /// The kind of event.
    pub kind: String,
    /// The event's message.
    pub text: String,
    /// The number of consecutive occurrences.
    pub count: u64,
    /// The time of the last of those occurrences, in seconds.
    pub last_seconds: f64,
}

/// One bucket of one series.
#[derive(Clone, Debug, PartialEq)]
pub struct SeriesRow {
    /// The metric's path.
    pub path: String,
    pub(super) prometheus_name: &'static str,
    pub(super) prometheus_labels: Vec<(&'static str, String)>,
    /// The time of the bucket's first sample.
    pub from_seconds: f64,
    /// The time of the next bucket's first sample.
    pub to_seconds: f64,
    /// The time of the bucket's last sample.
    pub last_seconds: f64,
    /// The statistics of the bucket's samples.
    pub values: MetricSummary,
}

/// Rounds `value` to six decimals.
pub(crate) fn rounded(value: f64) -> f64 {
    const SCALE: f64 = 1e6;
    // Beyond this, a double has no six decimals anyway, and scaling could overflow.
    if 1e9 < value.abs() {
        value
    } else {
        (value * SCALE).round() / SCALE
    }
}

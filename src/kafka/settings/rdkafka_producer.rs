//! The effective settings of a librdkafka producer.
//!
//! Invariants: a configured number that means "no limit" or "never" is `None` here; times are
//! milliseconds except [`RdkafkaProducerSettings::linger_us`].

use super::super::rdkafka_partitioner::RdkafkaPartitioner;
use super::super::rdkafka_version::RdkafkaVersion;
use super::producer::{Acks, Compression, RecoveryStrategy};
use crate::kafka::transport::ClientTransport;

/// The effective settings of one librdkafka producer.
///
/// Topic properties are here too: they are those of the default topic configuration.
///
/// Source: librdkafka `CONFIGURATION.md`, and `rd_kafka_conf_finalize`,
/// `rd_kafka_topic_conf_finalize`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RdkafkaProducerSettings {
    /// The client's release, which decides behaviour beyond these values.
    pub version: RdkafkaVersion,
    /// `client.id`; its length counts in every request.
    pub client_id: String,
    /// The limits on messages that are queued, in flight or waiting for `poll()`.
    pub queue: RdkafkaQueueSettings,
    /// `queue.buffering.max.ms` (`linger.ms`) in microseconds, truncated: 0 to 900,000,000.
    /// Counted from the `produce()` of a partition's oldest waiting message.
    pub linger_us: u64,
    /// `batch.num.messages`: messages of one batch, 1 to 1,000,000.
    pub batch_messages_max: u32,
    /// `batch.size`: uncompressed bytes of one batch with its request, 1 to 2,147,483,647.
    pub batch_size_bytes: u32,
    /// `message.max.bytes`: the largest message, and another limit on a batch; 1,000 to
    /// 1,000,000,000.
    pub message_max_bytes: u32,
    /// `queue.buffering.backpressure.threshold`: requests of one broker that may wait for its
    /// socket before batches stop being built; 1 to 1,000,000.
    pub backpressure_requests_max: u32,
    /// `max.in.flight.requests.per.connection`: 1 to 1,000,000, of every kind of request.
    pub max_in_flight: u32,
    /// `message.send.max.retries` (`retries`): how often a message is sent again.
    pub retries: u32,
    /// `retry.backoff.ms`: the first wait before a retry, 1 to 300,000.
    pub retry_backoff_ms: u64,
    /// `retry.backoff.max.ms`: the longest, jitter included, 1 to 300,000. It may be below
    /// [`Self::retry_backoff_ms`]; then every wait is this.
    pub retry_backoff_max_ms: u64,
    /// `sticky.partitioning.linger.ms`: how long keyless messages stay with a partition, up to
    /// 900,000; 0 draws a partition for each. Twice the linger where it was not set.
    pub sticky_linger_ms: u64,
    /// Whether the application has a delivery-report callback (`dr_msg_cb`), and
    /// `delivery.report.only.error`.
    pub delivery_reports: DeliveryReports,
    /// `compression.codec` with `compression.level`, where `None` is the codec's default.
    pub compression: Compression,
    /// `enable.idempotence` and `enable.gapless.guarantee`.
    pub idempotence: RdkafkaIdempotence,
    /// `transactional.id`.
    pub transactional_id: Option<String>,
    /// `transaction.timeout.ms`: 1,000 to 2,147,483,647.
    pub transaction_timeout_ms: u64,
    /// `request.required.acks` (`acks`).
    pub acks: RequiredAcks,
    /// `request.timeout.ms`: how long the broker waits for its replicas, 1 to 900,000. The client
    /// itself measures `socket.timeout.ms`.
    pub request_timeout_ms: u64,
    /// `message.timeout.ms` (`delivery.timeout.ms`), counted from `produce()`; `None` is never.
    pub message_timeout_ms: Option<u64>,
    /// `partitioner`.
    pub partitioner: RdkafkaPartitioner,
    /// `queuing.strategy`.
    pub queuing: QueuingStrategy,
    /// Connection timeouts and reconnect backoff.
    pub connections: RdkafkaConnectionSettings,
    /// Metadata refresh, caching and recovery.
    pub metadata: RdkafkaMetadataSettings,
    /// `statistics.interval.ms`, up to 86,400,000; `None` is never.
    pub statistics_interval_ms: Option<u64>,
    /// Its socket buffers and security protocol.
    pub(crate) transport: ClientTransport,
}

/// The limits of the producer queue, over all topics and partitions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RdkafkaQueueSettings {
    /// `queue.buffering.max.messages`; `None` is unlimited.
    pub messages_max: Option<u32>,
    /// `queue.buffering.max.kbytes` in bytes (1,024 to a unit). Only values count: no key, no
    /// header, no overhead.
    pub value_bytes_max: u64,
}

/// Which delivery reports the application gets: whether it has a callback (`dr_msg_cb`), and
/// `delivery.report.only.error`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum DeliveryReports {
    /// All: a message counts against the queue's limits until `poll()` has served its report.
    All,
    /// Failures only: a delivered message frees its queue space at once.
    OnlyErrors,
    /// No callback: a message frees its queue space as soon as it is delivered or fails.
    None,
}

/// Whether the broker can tell a repeated message from a new one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RdkafkaIdempotence {
    /// `enable.idempotence=false`.
    Off,
    /// `enable.idempotence=true`: a batch that fails for good leaves a gap, and the client goes
    /// on with the next epoch.
    On,
    /// With `enable.gapless.guarantee=true`: such a failure is fatal (`_GAPLESS_GUARANTEE`).
    Gapless,
}

impl RdkafkaIdempotence {
    /// Whether messages carry producer id, epoch and sequence.
    pub const fn is_on(self) -> bool {
        !matches!(self, Self::Off)
    }
}

/// A value of `request.required.acks`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequiredAcks {
    /// 0, 1 or −1.
    Valid(Acks),
    /// 2 to 1,000: the client sends it, and the broker refuses it (`INVALID_REQUIRED_ACKS`).
    Refused(i16),
}

impl RequiredAcks {
    /// The number on the wire.
    pub const fn code(self) -> i16 {
        match self {
            Self::Valid(acks) => acks.code(),
            Self::Refused(code) => code,
        }
    }
}

/// Which message of a partition goes first (`queuing.strategy`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum QueuingStrategy {
    /// The oldest.
    Fifo,
    /// The newest.
    Lifo,
}

impl QueuingStrategy {
    /// The configuration value.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Fifo => "fifo",
            Self::Lifo => "lifo",
        }
    }
}

/// librdkafka's connection timeouts and reconnect backoff.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RdkafkaConnectionSettings {
    /// `socket.timeout.ms`: how long a response may take, 10 to 300,000 where it was set.
    pub socket_timeout_ms: u64,
    /// `socket.max.fails`: request timeouts before the connection is closed; `None` is unlimited.
    pub socket_fails_max: Option<u32>,
    /// `socket.connection.setup.timeout.ms`: 1,000 to 2,147,483,647.
    pub setup_timeout_ms: u64,
    /// `reconnect.backoff.ms`: the first wait before a broker is connected to again, up to
    /// 3,600,000.
    pub reconnect_backoff_ms: u64,
    /// `reconnect.backoff.max.ms`: the longest; at least the first.
    pub reconnect_backoff_max_ms: u64,
    /// `connections.max.idle.ms`; `None` is never.
    pub idle_max_ms: Option<u64>,
}

/// librdkafka's metadata refresh, caching and recovery settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RdkafkaMetadataSettings {
    /// `topic.metadata.refresh.interval.ms`, up to 3,600,000; `None` refreshes only on demand.
    pub refresh_interval_ms: Option<u64>,
    /// `metadata.max.age.ms`: the lifetime of a cache entry, 1 to 86,400,000. It defaults to three
    /// times the refresh interval.
    pub max_age_ms: u64,
    /// `topic.metadata.refresh.fast.interval.ms`: the first wait between queries for a lost leader,
    /// 1 to 60,000. It defaults to `retry.backoff.ms`, even outside that range.
    pub refresh_fast_interval_ms: u64,
    /// `topic.metadata.propagation.max.ms`: for how long after its first use a topic may be
    /// unknown to the cluster, up to 3,600,000.
    pub propagation_max_ms: u64,
    /// `metadata.recovery.strategy`.
    pub recovery: RecoveryStrategy,
    /// `metadata.recovery.rebootstrap.trigger.ms`: how long metadata may fail before the client
    /// starts over, up to 2,147,483,647.
    pub rebootstrap_trigger_ms: u64,
    /// `allow.auto.create.topics`.
    pub missing_topics: MissingTopics,
}

/// Whether a Metadata request may create a missing topic (`allow.auto.create.topics`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MissingTopics {
    /// Create it, if the broker allows that.
    Create,
    /// Report it as missing.
    Report,
}

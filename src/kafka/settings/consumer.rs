//! The effective settings of a Java consumer.

use std::sync::Arc;

use super::super::backoff::ExponentialBackoff;
use super::super::version::KafkaVersion;
use super::producer::MetricsSettings;
use crate::kafka::transport::ClientTransport;

/// The effective settings of one Java consumer.
///
/// Source: `ConsumerConfig` after `postProcessParsedConfig`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsumerSettings {
    /// The client's release, which decides behaviour beyond these values.
    pub version: KafkaVersion,
    /// `client.id`; `None` if the client names itself after its group.
    pub client_id: Option<String>,
    /// `group.instance.id`, since 2.3.
    pub(crate) instance_id: Option<Arc<str>>,
    /// `session.timeout.ms`.
    pub(crate) session_timeout_ms: u64,
    /// `heartbeat.interval.ms`, below the session's timeout.
    pub(crate) heartbeat_interval_ms: u64,
    /// `max.poll.interval.ms`, at least 1.
    pub(crate) max_poll_interval_ms: u64,
    /// `max.poll.records`, at least 1.
    pub(crate) max_poll_records: u32,
    /// The limits of one Fetch request.
    pub(crate) fetch: FetchSettings,
    /// `auto.commit.interval.ms`; `None` without `enable.auto.commit`.
    pub(crate) auto_commit_interval_ms: Option<u64>,
    /// `auto.offset.reset`.
    pub(crate) offset_reset: OffsetReset,
    /// `partition.assignment.strategy`, in order of preference.
    pub(crate) assignors: Vec<Assignor>,
    /// `metadata.max.age.ms`.
    pub(crate) metadata_max_age_ms: u64,
    /// `allow.auto.create.topics`, which is sent in Metadata requests.
    pub(crate) topic_creation: TopicCreation,
    /// `request.timeout.ms`.
    pub request_timeout_ms: u64,
    /// The exponential retry backoff; constant before 3.7.
    pub retry_backoff: ExponentialBackoff,
    /// The exponential reconnect backoff.
    pub reconnect_backoff: ExponentialBackoff,
    /// The connection setup timeout, which grows after each failure.
    pub connection_setup_timeout: ExponentialBackoff,
    /// The windows of the client's own metrics.
    pub metrics: MetricsSettings,
    /// Its socket buffers and security protocol.
    pub(crate) transport: ClientTransport,
}

/// The limits of one Fetch request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FetchSettings {
    /// `fetch.min.bytes`.
    pub(crate) min_bytes: u32,
    /// `fetch.max.bytes`.
    pub(crate) max_bytes: u32,
    /// `fetch.max.wait.ms`.
    pub(crate) max_wait_ms: u64,
    /// `max.partition.fetch.bytes`.
    pub(crate) max_partition_bytes: u32,
    /// `isolation.level`.
    pub isolation: IsolationLevel,
}

/// Which records of transactions a consumer sees (`isolation.level`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum IsolationLevel {
    /// All of them, up to the high watermark.
    ReadUncommitted,
    /// Those of committed transactions, up to the last stable offset.
    ReadCommitted,
}

/// Where a consumer begins that has no committed offset (`auto.offset.reset`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum OffsetReset {
    /// At the log start offset.
    Earliest,
    /// At the end of the log, skipping earlier records.
    Latest,
    /// Nowhere: `poll()` throws.
    None,
}

/// Whether a Metadata request may create a topic (`allow.auto.create.topics`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TopicCreation {
    /// It may, if the broker has `auto.create.topics.enable`.
    Allowed,
    /// Never.
    Forbidden,
}

/// A group's partition assignor (`partition.assignment.strategy`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Assignor {
    /// `RangeAssignor`: contiguous ranges, topic by topic.
    Range,
    /// `RoundRobinAssignor`: all partitions of all topics in turn.
    RoundRobin,
    /// `StickyAssignor`: balanced, moving as few partitions as possible.
    Sticky,
    /// `CooperativeStickyAssignor`: sticky, and revokes only the partitions that move.
    CooperativeSticky,
}

impl Assignor {
    /// Every assignor.
    pub const ALL: [Self; 4] = [
        Self::Range,
        Self::RoundRobin,
        Self::Sticky,
        Self::CooperativeSticky,
    ];

    /// The name in the group protocol.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Range => "range",
            Self::RoundRobin => "roundrobin",
            Self::Sticky => "sticky",
            Self::CooperativeSticky => "cooperative-sticky",
        }
    }

    /// The class, with its package.
    pub(crate) const fn class(self) -> &'static str {
        match self {
            Self::Range => "org.apache.kafka.clients.consumer.RangeAssignor",
            Self::RoundRobin => "org.apache.kafka.clients.consumer.RoundRobinAssignor",
            Self::Sticky => "org.apache.kafka.clients.consumer.StickyAssignor",
            Self::CooperativeSticky => {
                "org.apache.kafka.clients.consumer.CooperativeStickyAssignor"
            }
        }
    }

    /// Whether members keep their partitions while the group rebalances
    /// (`RebalanceProtocol.COOPERATIVE`).
    pub(crate) const fn is_cooperative(self) -> bool {
        matches!(self, Self::CooperativeSticky)
    }
}

impl ConsumerSettings {
    /// Whether all partitions are given up before the group rebalances: as soon as one of the
    /// assignors needs it (`ConsumerCoordinator`: the highest protocol that all support).
    pub(crate) fn is_eager(&self) -> bool {
        !self
            .assignors
            .iter()
            .all(|assignor| assignor.is_cooperative())
    }
}

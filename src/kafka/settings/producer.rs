//! The effective settings of a Java producer.

use std::sync::Arc;

use super::super::backoff::ExponentialBackoff;
use super::super::custom_partitioner::CustomPartitioner;
use super::super::hash::murmur2_partition;
use super::super::version::KafkaVersion;
use crate::kafka::transport::ClientTransport;

/// The effective settings of one Java producer.
///
/// Source: `ProducerConfig` after `postProcessParsedConfig`, and the `KafkaProducer` constructor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JavaProducerSettings {
    /// The client's release, which decides behaviour beyond these values.
    pub version: KafkaVersion,
    /// `client.id`; `None` if the client numbers itself (`producer-1` …).
    pub client_id: Option<String>,
    /// `client.rack`, since 4.4; `None` if it is empty.
    pub(crate) client_rack: Option<String>,
    /// `acks`.
    pub acks: Acks,
    /// Whether the producer is idempotent in the end (`enable.idempotence` and its conflicts).
    pub idempotence: bool,
    /// `transactional.id`.
    pub transactional_id: Option<String>,
    /// `transaction.timeout.ms`.
    pub transaction_timeout_ms: u64,
    /// `max.in.flight.requests.per.connection`, at least 1.
    pub max_in_flight: u32,
    /// `retries`: how often a batch is sent again; attempts are one more.
    pub retries: u32,
    /// `retry.backoff.ms` as configured: also the fixed pause before repeated transactional
    /// requests.
    pub retry_backoff_ms: u64,
    /// The exponential backoff for retries and metadata requests; constant before 3.7.
    pub retry_backoff: ExponentialBackoff,
    /// `delivery.timeout.ms`, raised to `linger.ms + request.timeout.ms` where it was not set.
    pub delivery_timeout_ms: u64,
    /// `request.timeout.ms`.
    pub request_timeout_ms: u64,
    /// `max.block.ms`.
    pub max_block_ms: u64,
    /// `linger.ms`, at most 2,147,483,647.
    pub linger_ms: u64,
    /// `batch.size` in bytes, at least 1: 0 counts as 1 everywhere.
    pub batch_size: u32,
    /// `buffer.memory` in bytes.
    pub buffer_memory: u64,
    /// `max.request.size` in bytes.
    pub max_request_size: u32,
    /// `compression.type` with its level.
    pub compression: Compression,
    /// How keyless records find a partition.
    pub partitioner: PartitionerSettings,
    /// Metadata refresh and recovery settings.
    pub metadata: MetadataSettings,
    /// The exponential reconnect backoff (`reconnect.backoff.ms`, `.max.ms`).
    pub reconnect_backoff: ExponentialBackoff,
    /// The exponential connection setup timeout (`socket.connection.setup.timeout.ms`, `.max.ms`);
    /// `None` before 2.7, where only the operating system ended an attempt.
    pub connection_setup_timeout: Option<ExponentialBackoff>,
    /// `connections.max.idle.ms`; negative settings count as never, which is `u64::MAX`.
    pub connections_max_idle_ms: u64,
    /// The windows of the client's own metrics.
    pub metrics: MetricsSettings,
    /// Its socket buffers and security protocol.
    pub(crate) transport: ClientTransport,
}

/// Which acknowledgement a producer waits for (`acks`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Acks {
    /// `0`: none; the request counts as delivered once it is on the wire.
    None,
    /// `1`: the leader's own append.
    Leader,
    /// `all` or `-1`: the append of every in-sync replica.
    All,
}

impl Acks {
    /// The number on the wire: 0, 1 or −1.
    #[inline]
    pub const fn code(self) -> i16 {
        match self {
            Self::None => 0,
            Self::Leader => 1,
            Self::All => -1,
        }
    }
}

/// A codec (`compression.type`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum CompressionType {
    /// No compression.
    None,
    /// Deflate.
    Gzip,
    /// Snappy, which has no levels.
    Snappy,
    /// LZ4.
    Lz4,
    /// Zstandard, since 2.1.
    Zstd,
}

impl CompressionType {
    /// Every codec.
    pub const ALL: [Self; 5] = [Self::None, Self::Gzip, Self::Snappy, Self::Lz4, Self::Zstd];

    /// The name in a configuration.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// The codec with this name, case-sensitive as the client compares.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|codec| codec.name() == name)
    }
}

/// A codec with its level.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Compression {
    /// The codec.
    pub codec: CompressionType,
    /// `compression.{gzip,lz4,zstd}.level`; `None` for codecs without levels and before 3.8,
    /// where the codec's library chose.
    pub level: Option<i32>,
}

/// The rule by which records without explicit partition are placed (`partitioner.class`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PartitionerClass {
    /// Keys hashed; keyless records stick by bytes and follow load (KIP-794, since 3.3).
    BuiltIn,
    /// Keys hashed; keyless records stick until a batch is full (KIP-480): `DefaultPartitioner`
    /// of 2.4 to 3.9, the default up to 3.2.
    StickyByBatch,
    /// The same without looking at keys: `UniformStickyPartitioner` of 2.4 to 3.9.
    UniformSticky,
    /// Keys hashed; keyless records round-robin: `DefaultPartitioner` up to 2.3.
    KeylessRoundRobin,
    /// All records round-robin, whatever their keys: `RoundRobinPartitioner`, since 2.4.
    RoundRobin,
    /// A custom partitioner places all records.
    Custom(Arc<CustomPartitioner>),
}

/// How records without explicit partition are placed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionerSettings {
    /// `partitioner.class`.
    pub class: PartitionerClass,
    /// `partitioner.ignore.keys`: keyed records take the sticky path too.
    pub ignore_keys: bool,
    /// `partitioner.adaptive.partitioning.enable`: shorter queues get more records. Only
    /// [`PartitionerClass::BuiltIn`] can.
    pub adaptive: bool,
    /// `partitioner.availability.timeout.ms`; 0 is off.
    pub availability_timeout_ms: u64,
    /// `client.rack` where `partitioner.rack.aware` prefers leaders there (KIP-1123, since 4.4).
    pub(crate) preferred_rack: Option<String>,
}

/// What a client does when it can reach none of the brokers that it knows
/// (`metadata.recovery.strategy`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RecoveryStrategy {
    /// It keeps what it knows and tries again.
    None,
    /// It forgets everything and starts from `bootstrap.servers` (KIP-899).
    Rebootstrap,
}

/// Metadata refresh and recovery settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MetadataSettings {
    /// `metadata.max.age.ms`.
    pub max_age_ms: u64,
    /// `metadata.max.idle.ms`; before 2.5 the same 5 minutes, fixed.
    pub max_idle_ms: u64,
    /// `metadata.recovery.strategy`.
    pub recovery: RecoveryStrategy,
    /// `metadata.recovery.rebootstrap.trigger.ms`; `None` before 4.0.
    pub rebootstrap_trigger_ms: Option<u64>,
}

/// The windows of the client's own metrics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MetricsSettings {
    /// `metrics.num.samples`, at least 1.
    pub num_samples: u32,
    /// `metrics.sample.window.ms`.
    pub sample_window_ms: u64,
}

impl PartitionerSettings {
    /// The default rule of a version.
    pub fn defaults(version: KafkaVersion) -> Self {
        Self {
            class: PartitionerClass::default_of(version),
            ignore_keys: false,
            adaptive: version.at_least(3, 3),
            availability_timeout_ms: 0,
            preferred_rack: None,
        }
    }

    /// The partition of every record with this key; `None` if the key alone does not decide.
    pub(crate) fn partition_of(&self, key: &[u8], partitions: u32) -> Option<u32> {
        match &self.class {
            PartitionerClass::Custom(class) => {
                let destination = class.destination(Some(key));
                let is_one = destination.choices(partitions) == 1;
                is_one.then(|| destination.partition(partitions, 0))
            }
            class if class.hashes_keys() && !self.ignore_keys => {
                Some(murmur2_partition(key, partitions.max(1)))
            }
            _ => None,
        }
    }
}

impl PartitionerClass {
    /// Whether keyed records are partitioned by the default murmur2 hash.
    #[inline]
    pub(crate) const fn hashes_keys(&self) -> bool {
        match self {
            Self::BuiltIn | Self::StickyByBatch | Self::KeylessRoundRobin => true,
            Self::RoundRobin | Self::UniformSticky | Self::Custom(_) => false,
        }
    }

    /// The rule that a client of this version follows without `partitioner.class`.
    pub(crate) fn default_of(version: KafkaVersion) -> Self {
        if version.at_least(3, 3) {
            Self::BuiltIn
        } else if version.at_least(2, 4) {
            Self::StickyByBatch
        } else {
            Self::KeylessRoundRobin
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn defaults(major: u16, minor: u16) -> JavaProducerSettings {
        JavaProducerSettings::defaults(KafkaVersion::new(major, minor, 0))
    }

    #[test]
    fn default_acks_changes_from_1_to_all_in_3_0() {
        assert_eq!(defaults(2, 8).acks, Acks::Leader);
        assert_eq!(defaults(3, 0).acks, Acks::All);
    }

    #[test]
    fn since_4_0_producers_linger_and_rebootstrap_by_default() {
        assert_eq!((defaults(3, 9).linger_ms, defaults(4, 0).linger_ms), (0, 5));
        assert_eq!(defaults(3, 9).metadata.recovery, RecoveryStrategy::None);
        assert_eq!(
            defaults(4, 0).metadata.recovery,
            RecoveryStrategy::Rebootstrap
        );
    }

    #[test]
    fn the_default_partitioner_becomes_sticky_by_batch_in_2_4_and_built_in_in_3_3() {
        assert_eq!(
            defaults(2, 3).partitioner.class,
            PartitionerClass::KeylessRoundRobin
        );
        assert_eq!(
            defaults(2, 4).partitioner.class,
            PartitionerClass::StickyByBatch
        );
        assert_eq!(
            defaults(3, 2).partitioner.class,
            PartitionerClass::StickyByBatch
        );
        assert_eq!(defaults(3, 3).partitioner.class, PartitionerClass::BuiltIn);
    }

    #[test]
    fn max_connection_setup_timeout_is_absent_in_2_6_127_s_in_2_7_and_30_s_in_2_8() {
        assert_eq!(defaults(2, 6).connection_setup_timeout, None);
        let limit_ms = |settings: JavaProducerSettings| {
            settings
                .connection_setup_timeout
                .map(|timeout| timeout.max_ms)
        };
        assert_eq!(limit_ms(defaults(2, 7)), Some(127_000));
        assert_eq!(limit_ms(defaults(2, 8)), Some(30_000));
    }
}

//! Which client library a producer uses, and what follows from it for the application around it.

use crate::kafka::rdkafka_version::RdkafkaVersion;
use crate::kafka::settings::DeliveryReports;
use crate::kafka::version::KafkaVersion;
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;

use super::World;

/// A client library, as far as the parts of a producer differ by it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Dialect {
    /// Apache Kafka's Java client.
    Java,
    /// librdkafka, whose application hears of these messages.
    Librdkafka(DeliveryReports),
}

impl Dialect {
    /// What becomes of records for a topic that the cluster does not have.
    pub(super) const fn of_unknown_topic(self) -> &'static str {
        match self {
            Self::Java => "send() waits for its metadata, up to max.block.ms",
            Self::Librdkafka(_) => {
                "messages wait for it, for topic.metadata.propagation.max.ms, and then fail"
            }
        }
    }

    /// What becomes of records for a partition that the topic does not have.
    pub(super) const fn of_unknown_partition(self) -> &'static str {
        match self {
            Self::Java => "send() waits for this one, up to max.block.ms",
            Self::Librdkafka(_) => "messages for this one fail (_UNKNOWN_PARTITION)",
        }
    }
}

/// The version of a Java client: its own, or the cluster's.
pub(super) fn java_version(world: &mut World<'_>, fields: &Fields<'_>) -> KafkaVersion {
    let Some(version) = fields.version("version") else {
        return world.kafka;
    };
    if let Err(problem) = check_java(version) {
        world.problem(problem.at(fields.place_of("version"), "not known"));
    }
    version
}

/// The release of librdkafka: its own, or the youngest known; clusters have other numbers.
pub(super) fn rdkafka_version(world: &mut World<'_>, fields: &Fields<'_>) -> RdkafkaVersion {
    let Some(KafkaVersion {
        major,
        minor,
        patch,
    }) = fields.version("version")
    else {
        return RdkafkaVersion::DEFAULT;
    };
    let version = RdkafkaVersion::new(major, minor, patch);
    let Err(problem) = check_rdkafka(version) else {
        return version;
    };
    world.problem(problem.at(fields.place_of("version"), "not known"));
    RdkafkaVersion::DEFAULT
}

pub(super) fn check_java(version: KafkaVersion) -> Result<(), Problem> {
    let (oldest, newest) = (KafkaVersion::OLDEST_CLIENT, KafkaVersion::NEWEST);
    version.is_supported_client().then_some(()).ok_or_else(|| {
        Problem::new(format!("Java client {version} cannot be simulated")).hint(format!(
            "clients from {oldest} to {newest} are known, and librdkafka is another `client`"
        ))
    })
}

pub(super) fn check_rdkafka(version: RdkafkaVersion) -> Result<(), Problem> {
    let (oldest, newest) = (RdkafkaVersion::OLDEST, RdkafkaVersion::NEWEST);
    version.is_supported().then_some(()).ok_or_else(|| {
        Problem::new(format!("librdkafka {version} cannot be simulated"))
            .hint(format!("releases from {oldest} to {newest} are known"))
    })
}

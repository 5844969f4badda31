//! Resolves a scenario producer's client version (Java or librdkafka), and supplies the diagnostics
//! that differ between the two libraries.

use crate::kafka::rdkafka_version::RdkafkaVersion;
use crate::kafka::settings::DeliveryReports;
use crate::kafka::version::KafkaVersion;
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;

use super::World;
use super::version::{nearest_java, nearest_rdkafka};

/// A producer's client library, which decides how its loads and scripts are validated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Dialect {
    Java,
    /// librdkafka, with the delivery reports that its application receives.
    Librdkafka(DeliveryReports),
}

impl Dialect {
    /// Describes what happens to records for a nonexistent topic.
    pub(super) const fn of_unknown_topic(self) -> &'static str {
        match self {
            Self::Java => "send() blocks on metadata for up to max.block.ms",
            Self::Librdkafka(_) => "messages fail after topic.metadata.propagation.max.ms",
        }
    }

    /// Describes what happens to records for a nonexistent partition.
    pub(super) const fn of_unknown_partition(self) -> &'static str {
        match self {
            Self::Java => "send() to this partition blocks for up to max.block.ms",
            Self::Librdkafka(_) => "messages for this partition fail with _UNKNOWN_PARTITION",
        }
    }
}

/// A Java client's version: the table's `version`, or by default the cluster's.
pub(super) fn java_version(world: &mut World<'_>, fields: &Fields<'_>) -> KafkaVersion {
    let Some(version) = fields.version("version") else {
        return world.java;
    };
    let version = nearest_java(version, Some(fields.span_of("version")), world.diagnostics);
    if let Err(problem) = check_java(version) {
        world.problem(problem.at(fields.span_of("version"), "not supported"));
    }
    version
}

/// The librdkafka release: the table's `version`, or the default; Kafka's version does not apply.
pub(super) fn rdkafka_version(world: &mut World<'_>, fields: &Fields<'_>) -> RdkafkaVersion {
    let Some(version) = fields.version("version") else {
        return RdkafkaVersion::DEFAULT;
    };
    let version = nearest_rdkafka(version, Some(fields.span_of("version")), world.diagnostics);
    let Err(problem) = check_rdkafka(version) else {
        return version;
    };
    world.problem(problem.at(fields.span_of("version"), "not supported"));
    RdkafkaVersion::DEFAULT
}

pub(super) fn check_java(version: KafkaVersion) -> Result<(), Problem> {
    let oldest = KafkaVersion::OLDEST_CLIENT;
    let newest = KafkaVersion::NEWEST;
    version.is_supported_client().then_some(()).ok_or_else(|| {
        Problem::new(format!("unsupported Java client version {version}")).hint(format!(
            "supported versions: {oldest} to {newest}; for librdkafka, set `client`"
        ))
    })
}

pub(super) fn check_rdkafka(version: RdkafkaVersion) -> Result<(), Problem> {
    let oldest = RdkafkaVersion::OLDEST;
    let newest = RdkafkaVersion::NEWEST;
    version.is_supported().then_some(()).ok_or_else(|| {
        Problem::new(format!("unsupported librdkafka version {version}"))
            .hint(format!("supported versions: {oldest} to {newest}"))
    })
}

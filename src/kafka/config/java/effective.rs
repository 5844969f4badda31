//! Converts a Java producer's parsed configuration values to the settings that the engine uses.
//!
//! A rejected value gets a placeholder, since the settings are then discarded.

use super::super::super::backoff::ExponentialBackoff;
use super::super::super::settings::{
    Acks, Compression, CompressionType, JavaProducerSettings, MetadataSettings, MetricsSettings,
    PartitionerClass, PartitionerSettings, RecoveryStrategy,
};
use super::super::super::version::KafkaVersion;
use super::super::class_names;
use super::super::values::Values;
use super::PARTITIONER_CLASS;
use crate::kafka::config::transport;

/// `metadata.max.idle.ms` before 2.5, where it cannot be set.
const METADATA_IDLE_FIXED_MS: u64 = 300_000;

/// The settings before cross-key rules are applied.
pub(super) fn settings(version: KafkaVersion, values: &Values) -> JavaProducerSettings {
    let retry = backoff(values, "retry.backoff");
    JavaProducerSettings {
        version,
        transport: transport::java(values),
        client_id: client_id(values),
        client_rack: text(values, "client.rack"),
        acks: values.text("acks").map_or(Acks::All, acks),
        idempotence: values.is_true("enable.idempotence"),
        transactional_id: text(values, "transactional.id"),
        transaction_timeout_ms: values.or_zero("transaction.timeout.ms"),
        max_in_flight: values.or_zero("max.in.flight.requests.per.connection"),
        retries: values.or_zero("retries"),
        retry_backoff_ms: retry.initial_ms,
        retry_backoff: ExponentialBackoff::for_retries(version, retry.initial_ms, retry.max_ms),
        delivery_timeout_ms: values.or_zero("delivery.timeout.ms"),
        request_timeout_ms: values.or_zero("request.timeout.ms"),
        max_block_ms: values.or_zero("max.block.ms"),
        linger_ms: values.or_zero("linger.ms"),
        batch_size: values.or_zero::<u32>("batch.size").max(1),
        buffer_memory: values.or_zero("buffer.memory"),
        max_request_size: values.or_zero("max.request.size"),
        compression: compression(values),
        partitioner: partitioner(version, values),
        metadata: metadata(values),
        reconnect_backoff: backoff(values, "reconnect.backoff"),
        connection_setup_timeout: version
            .at_least(2, 7)
            .then(|| backoff(values, "socket.connection.setup.timeout")),
        connections_max_idle_ms: values.unsigned_or("connections.max.idle.ms", u64::MAX),
        metrics: metrics(values),
    }
}

/// A text key that is neither null nor empty.
fn text(values: &Values, name: &str) -> Option<String> {
    values
        .text(name)
        .filter(|text| !text.is_empty())
        .map(str::to_owned)
}

/// `ProducerConfig.maybeOverrideClientId`: an unset id is derived from `transactional.id`.
fn client_id(values: &Values) -> Option<String> {
    if values.is_set("client.id") {
        return text(values, "client.id");
    }
    values
        .text("transactional.id")
        .map(|id| format!("producer-{id}"))
}

/// The pair of keys `PREFIX.ms` and `PREFIX.max.ms`.
pub(in super::super) fn backoff(values: &Values, prefix: &str) -> ExponentialBackoff {
    ExponentialBackoff {
        initial_ms: values.or_zero(&format!("{prefix}.ms")),
        max_ms: values.or_zero(&format!("{prefix}.max.ms")),
    }
}

pub(in super::super) fn metrics(values: &Values) -> MetricsSettings {
    MetricsSettings {
        num_samples: values.or_zero("metrics.num.samples"),
        sample_window_ms: values.or_zero("metrics.sample.window.ms"),
    }
}

fn acks(text: &str) -> Acks {
    match text {
        "0" => Acks::None,
        "1" => Acks::Leader,
        _ => Acks::All,
    }
}

fn compression(values: &Values) -> Compression {
    let codec = values
        .text("compression.type")
        .and_then(CompressionType::from_name)
        .unwrap_or(CompressionType::None);
    let level = values.integer(&format!("compression.{}.level", codec.name()));
    Compression {
        codec,
        level: level.and_then(|level| i32::try_from(level).ok()),
    }
}

fn partitioner(version: KafkaVersion, values: &Values) -> PartitionerSettings {
    let class = values
        .text(PARTITIONER_CLASS)
        .and_then(|class| class_names::partitioner(class, version))
        .unwrap_or_else(|| PartitionerClass::default_of(version));
    let is_built_in = class == PartitionerClass::BuiltIn;
    let flag = |name| is_built_in && values.is_true(name);
    let rack = values
        .text("client.rack")
        .filter(|_| flag("partitioner.rack.aware"));
    PartitionerSettings {
        class,
        ignore_keys: flag("partitioner.ignore.keys"),
        adaptive: flag("partitioner.adaptive.partitioning.enable"),
        availability_timeout_ms: values.or_zero("partitioner.availability.timeout.ms"),
        preferred_rack: rack.map(str::to_owned),
    }
}

fn metadata(values: &Values) -> MetadataSettings {
    let recovery = match values.text("metadata.recovery.strategy") {
        Some(text) if text.eq_ignore_ascii_case("rebootstrap") => RecoveryStrategy::Rebootstrap,
        _ => RecoveryStrategy::None,
    };
    MetadataSettings {
        max_age_ms: values.or_zero("metadata.max.age.ms"),
        max_idle_ms: values.unsigned_or("metadata.max.idle.ms", METADATA_IDLE_FIXED_MS),
        recovery,
        rebootstrap_trigger_ms: values.unsigned("metadata.recovery.rebootstrap.trigger.ms"),
    }
}

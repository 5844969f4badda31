//! Converts a Java producer's parsed configuration values to the settings that the engine uses.
//!
//! Invariant: if a value is missing, because the version lacks the key or the value was rejected,
//! the version's default applies.

use super::super::super::backoff::ExponentialBackoff;
use super::super::super::settings::{
    Acks, Compression, CompressionType, JavaProducerSettings, MetadataSettings, MetricsSettings,
    PartitionerClass, PartitionerSettings, RecoveryStrategy,
};
use super::super::super::version::KafkaVersion;
use super::super::class_names;
use super::super::values::Values;
use super::PARTITIONER_CLASS;
use crate::kafka::config::catalog::Component;
use crate::kafka::transport::ClientTransport;

/// The settings before cross-key rules are applied.
pub(super) fn settings(
    version: KafkaVersion,
    values: &Values,
    pairs: &[(String, String)],
) -> JavaProducerSettings {
    let default = JavaProducerSettings::defaults(version);
    let ms = |name, default_ms: u64| values.clamped(name).unwrap_or(default_ms);
    let retry = backoff(values, "retry.backoff", default.retry_backoff);
    JavaProducerSettings {
        version,
        transport: ClientTransport::of(Component::Producer, pairs),
        client_id: client_id(values),
        client_rack: text(values, "client.rack"),
        acks: values.text("acks").map_or(default.acks, acks),
        idempotence: values
            .flag("enable.idempotence")
            .unwrap_or(default.idempotence),
        transactional_id: text(values, "transactional.id"),
        transaction_timeout_ms: ms("transaction.timeout.ms", default.transaction_timeout_ms),
        max_in_flight: values.unsigned_or(
            "max.in.flight.requests.per.connection",
            default.max_in_flight,
        ),
        retries: values.unsigned_or("retries", default.retries),
        retry_backoff_ms: retry.initial_ms,
        retry_backoff: ExponentialBackoff::for_retries(version, retry.initial_ms, retry.max_ms),
        delivery_timeout_ms: ms("delivery.timeout.ms", default.delivery_timeout_ms),
        request_timeout_ms: ms("request.timeout.ms", default.request_timeout_ms),
        max_block_ms: ms("max.block.ms", default.max_block_ms),
        linger_ms: ms("linger.ms", default.linger_ms),
        batch_size: values.unsigned_or("batch.size", default.batch_size).max(1),
        buffer_memory: values.unsigned_or("buffer.memory", default.buffer_memory),
        max_request_size: values.unsigned_or("max.request.size", default.max_request_size),
        compression: compression(values),
        partitioner: partitioner(values, &default),
        metadata: metadata(values, default.metadata),
        reconnect_backoff: backoff(values, "reconnect.backoff", default.reconnect_backoff),
        connection_setup_timeout: default
            .connection_setup_timeout
            .map(|timeout| backoff(values, "socket.connection.setup.timeout", timeout)),
        connections_max_idle_ms: values.unsigned_or("connections.max.idle.ms", u64::MAX),
        metrics: metrics(values, default.metrics),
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
pub(in super::super) fn backoff(
    values: &Values,
    prefix: &str,
    default: ExponentialBackoff,
) -> ExponentialBackoff {
    ExponentialBackoff {
        initial_ms: values
            .clamped(&format!("{prefix}.ms"))
            .unwrap_or(default.initial_ms),
        max_ms: values
            .clamped(&format!("{prefix}.max.ms"))
            .unwrap_or(default.max_ms),
    }
}

pub(in super::super) fn metrics(values: &Values, default: MetricsSettings) -> MetricsSettings {
    MetricsSettings {
        num_samples: values.unsigned_or("metrics.num.samples", default.num_samples),
        sample_window_ms: values.unsigned_or("metrics.sample.window.ms", default.sample_window_ms),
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

fn partitioner(values: &Values, default: &JavaProducerSettings) -> PartitionerSettings {
    let class = values
        .text(PARTITIONER_CLASS)
        .and_then(|class| class_names::partitioner(class, default.version))
        .unwrap_or_else(|| default.partitioner.class.clone());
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

fn metadata(values: &Values, default: MetadataSettings) -> MetadataSettings {
    let recovery = match values.text("metadata.recovery.strategy") {
        Some(text) if text.eq_ignore_ascii_case("rebootstrap") => RecoveryStrategy::Rebootstrap,
        Some(_) => RecoveryStrategy::None,
        None => default.recovery,
    };
    MetadataSettings {
        max_age_ms: values.unsigned_or("metadata.max.age.ms", default.max_age_ms),
        max_idle_ms: values.unsigned_or("metadata.max.idle.ms", default.max_idle_ms),
        recovery,
        rebootstrap_trigger_ms: values.unsigned("metadata.recovery.rebootstrap.trigger.ms"),
    }
}

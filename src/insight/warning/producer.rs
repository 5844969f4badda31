//! Diagnoses about what a producer does with its batches.

use super::evidence::SECONDS;
use super::{Checkup, Verdict};
use crate::insight::events::message::{count, sentence};
use crate::sim::config::ClientConfig;
use crate::sim::ids::ProducerIndex;

/// Records a batch below which batching does nothing.
const TINY_RECORDS: f64 = 2.0;
/// Tiny batches per second from which they cost the cluster something.
const TINY_BATCHES_PER_SECOND: f64 = 1_000.0;
/// Share of samples at which a thread waits for acknowledgements, from which that is what it does.
const ACK_BOUND_SHARE: f64 = 0.5;

/// Batches reach `delivery.timeout.ms`.
pub(super) fn batches_expiring(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Verdict> {
    let (_, evidence, name) = checkup.producer(producer)?;
    let expired = evidence.increase(|counts| counts.records_expired);
    if expired == 0 {
        return None;
    }
    let (key, timeout_ms) = match &checkup.config().producers[producer.index()].client {
        ClientConfig::Java(settings) => ("delivery.timeout.ms", settings.delivery_timeout_ms),
        ClientConfig::Rdkafka(settings) => (
            "message.timeout.ms",
            settings.message_timeout_ms.unwrap_or(0),
        ),
    };
    Some(Verdict::Raised(format!(
        "producer {name} expired {} in the last {SECONDS} s: no acknowledgement within {key} \
         ({timeout_ms} ms)",
        count(expired, "record"),
    )))
}

/// Retries may overtake each other.
pub(super) fn reordering_risk(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Verdict> {
    let (_, evidence, name) = checkup.producer(producer)?;
    let (idempotence, max_in_flight) = match &checkup.config().producers[producer.index()].client {
        ClientConfig::Java(settings) => (settings.idempotence, settings.max_in_flight),
        ClientConfig::Rdkafka(settings) => (settings.idempotence.is_on(), settings.max_in_flight),
    };
    let retried = evidence.increase(|counts| counts.batches_retried);
    if idempotence || max_in_flight <= 1 || retried == 0 {
        return None;
    }
    Some(Verdict::Raised(format!(
        "producer {name} retried {} in the last {SECONDS} s without idempotence and with up \
         to {} requests in flight: records may be reordered or duplicated",
        batches(retried),
        max_in_flight,
    )))
}

/// Batches hold hardly more than one record, and that is what limits the producer.
pub(super) fn tiny_batches(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Verdict> {
    let (_, evidence, name) = checkup.producer(producer)?;
    let (before, latest) = evidence.over(SECONDS)?;
    let batches = latest.batches_acked - before.batches_acked;
    let records = latest.records_acked - before.records_acked;
    if batches == 0 {
        return Some(Verdict::Unsure);
    }
    let per_batch = records as f64 / batches as f64;
    let batch_rate = batches as f64 / latest.at.since(before.at).as_seconds();
    let samples = (latest.samples - before.samples).max(1);
    let in_acks = (latest.samples_in_acks - before.samples_in_acks) as f64 / samples as f64;
    if TINY_RECORDS <= per_batch {
        return None;
    }
    if ACK_BOUND_SHARE <= in_acks {
        return Some(Verdict::Raised(format!(
            "producer {name} sends {per_batch:.1} records per batch because it waits for \
             every acknowledgement: round trips limit it to {batch_rate:.0} records/s"
        )));
    }
    if TINY_BATCHES_PER_SECOND <= batch_rate {
        let linger_us = match &checkup.config().producers[producer.index()].client {
            ClientConfig::Java(settings) => settings.linger_ms.saturating_mul(1_000),
            ClientConfig::Rdkafka(settings) => settings.linger_us,
        };
        return Some(Verdict::Raised(format!(
            "producer {name} sends {batch_rate:.0} batches/s of {per_batch:.1} records with \
             linger.ms={}: raise linger.ms to reduce broker load",
            linger_us as f64 / 1_000.0,
        )));
    }
    None
}

/// A process ended while its client held records.
pub(super) fn lost_at_exit(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Verdict> {
    let (_, evidence, name) = checkup.producer(producer)?;
    let lost = evidence.counts.records_lost_at_exit;
    if lost == 0 {
        return None;
    }
    Some(Verdict::Raised(format!(
        "producer {name} exited without flush() or close() and lost {} in its buffer",
        count(lost, "record"),
    )))
}

fn batches(number: u64) -> String {
    if number == 1 {
        "1 batch".to_owned()
    } else {
        format!("{number} batches")
    }
}

/// A process is down because of `on-failed = "exit"`.
pub(super) fn exited_on_failed_send(
    producer: ProducerIndex,
    checkup: &Checkup<'_>,
) -> Option<Verdict> {
    let failure = checkup.evidence.fatal_send(producer, checkup.simulation)?;
    let (_, _, name) = checkup.producer(producer)?;
    let failure = sentence(&failure.fact, checkup.config());
    Some(Verdict::Raised(format!(
        "producer {name} exited at its first failed send: {}",
        failure.trim_end_matches('.')
    )))
}

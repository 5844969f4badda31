//! Configuration import for Spring Cloud Stream's Kafka binder: maps its property names to producer
//! keys, and selects those that apply with or without transactions.

use crate::import::document::Entry;
use crate::import::pattern;

use super::layout::Binding;
use super::names::{self, normalized};

pub(super) fn is_own(entry: &Entry) -> bool {
    normalized(&entry.key).starts_with("spring.cloud.stream.")
}

/// Splits a binder-specific property name into its prefix and the equivalent client key.
pub(super) fn split(key: &str) -> Option<(String, &'static str)> {
    let key = normalized(key);
    let found = pattern!(
        r"^(spring\.cloud\.stream\.(?:kafka\..*producer|bindings\.(?:.*\.out\.[0-9]+|.*output)))\.(buffer\.?size|batch\.?timeout|destination)$"
    )
    .captures(&key)?;
    let name = match &*found[2].replace('.', "") {
        "buffersize" => "batch.size",
        "batchtimeout" => "linger.ms",
        _ => names::TOPIC,
    };
    Some((found[1].to_owned(), name))
}

/// A transactional binder has one producer, which ignores the producer properties of bindings.
/// Any other binder ignores `transaction.producer`.
pub(super) fn retain_effective(bindings: &mut Vec<Binding<'_>>) {
    let has = |it: &Binding<'_>, part: &str| normalized(&it.entry.key).contains(part);
    let is_transactional = bindings.iter().any(|it| {
        it.key == "transactional.id" && has(it, "binder.transaction.") && !it.entry.value.is_empty()
    });
    bindings.retain(|it| {
        if is_transactional {
            !has(it, ".bindings.") && !has(it, "stream.kafka.default.")
        } else {
            !has(it, "binder.transaction.")
        }
    });
}

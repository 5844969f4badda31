//! A Java producer's configuration, checked as `new KafkaProducer(…)` checks it.
//!
//! Each value is parsed by its table entry, and then the cross-key rules run in the client's order
//! to give the effective settings.
//!
//! Invariants: whatever this module rejects, the client rejects with the same exception; an invalid
//! value triggers no further rule.
//!
//! Simplifications: `bootstrap.servers` and serializers are supplied if absent; all host names
//! resolve; classes outside Kafka's own packages, and external logins, are assumed to exist.

mod bootstrap;
mod custom_partitioner;
pub(super) mod effective;
mod rules;
mod security;
mod table;

pub(super) use security::SECURITY;

use super::super::settings::JavaProducerSettings;
use super::super::version::KafkaVersion;
use super::catalog::Component;
use super::class_names;
use super::definition::ConfigKey;
use super::values::Values;
use super::{ConfigProblem, Note, NoteKind, key_note, not_modelled};

pub(crate) use custom_partitioner::CUSTOM_CLASSES;

const PARTITIONER_CLASS: &str = "partitioner.class";

/// Every key of a Java producer, of whatever version, in the order in which the client checks
/// them.
pub fn table() -> impl Iterator<Item = &'static ConfigKey> {
    table::DELIVERY
        .iter()
        .chain(security::SECURITY)
        .chain(table::TRANSACTIONS)
}

/// The key with this name, of whatever version.
pub fn find(name: &str) -> Option<&'static ConfigKey> {
    table().find(|key| key.name == name)
}

/// Validates a configuration as a client of this version does.
///
/// `pairs` are keys and values; for a repeated key the last value wins. Returns the effective
/// settings with notes on what the client changed or ignored, or else all problems.
pub fn validate(
    version: KafkaVersion,
    pairs: &[(String, String)],
) -> Result<(JavaProducerSettings, Vec<Note>), Vec<ConfigProblem>> {
    let outcome = check(version, pairs);
    if outcome.problems.is_empty() {
        Ok((outcome.settings, outcome.notes))
    } else {
        Err(outcome.problems)
    }
}

impl JavaProducerSettings {
    /// The default settings of a producer of this version.
    pub fn defaults(version: KafkaVersion) -> Self {
        check(version, &[]).settings
    }
}

fn check(version: KafkaVersion, pairs: &[(String, String)]) -> rules::Outcome {
    let (values, problems) = Values::read(table(), version, pairs);
    let mut notes: Vec<Note> = pairs
        .iter()
        .filter(|(key, _)| !is_of_partitioner(&values, key))
        .filter_map(|(key, _)| key_note(Component::Producer, table, version, key))
        .collect();
    notes.extend(not_modelled(pairs, |name| {
        find(name).filter(|key| key.is_known_to(version))
    }));
    notes.extend(partitioner_note(version, &values));
    let mut outcome = rules::Outcome {
        settings: effective::settings(version, &values),
        problems,
        notes,
    };
    rules::apply(version, &values, pairs, &mut outcome);
    outcome
}

/// Whether the key is for the class in `partitioner.class`.
fn is_of_partitioner(values: &Values, name: &str) -> bool {
    let class = values
        .text(PARTITIONER_CLASS)
        .and_then(custom_partitioner::find);
    class.is_some_and(|class| class.keys.iter().any(|key| key.name == name))
}

/// A note about a partitioner class that cannot be simulated, or that is deprecated.
fn partitioner_note(version: KafkaVersion, values: &Values) -> Option<Note> {
    let class = values.text(PARTITIONER_CLASS)?;
    if class_names::partitioner(class, version).is_some() {
        let is_written = values.is_set(PARTITIONER_CLASS);
        return removed_note(version, class).filter(|_| is_written);
    }
    custom_partitioner::find(class).is_none().then(|| {
        let examples: Vec<_> = CUSTOM_CLASSES.iter().map(|class| class.name).collect();
        let text = format!(
            "{class} cannot be simulated; the default partitioner is used instead. Supported \
             examples: {}",
            examples.join(", ")
        );
        Note::new(PARTITIONER_CLASS, NoteKind::NotModelled, text)
    })
}

/// The note for a class that 4.0 removed. From 3.3 it is the client's own warning
/// (`KafkaProducer.warnIfPartitionerDeprecated`).
fn removed_note(version: KafkaVersion, class: &str) -> Option<Note> {
    let advice = match class {
        class_names::DEFAULT_PARTITIONER => {
            "DefaultPartitioner is deprecated.  Please clear partitioner.class configuration \
             setting to get the default partitioning behavior"
        }
        class_names::UNIFORM_STICKY_PARTITIONER => {
            "UniformStickyPartitioner is deprecated.  Please clear partitioner.class configuration \
             setting and set partitioner.ignore.keys to 'true' to get the uniform sticky \
             partitioning behavior"
        }
        _ => return None,
    };
    let text = if version.at_least(3, 3) {
        advice.to_owned()
    } else {
        "this class was removed in 4.0, and later clients reject it".to_owned()
    };
    Some(Note::new(PARTITIONER_CLASS, NoteKind::Deprecated, text))
}

#[cfg(test)]
mod tests;

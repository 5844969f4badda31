//! Dynamic broker configuration: the keys that can change at run time, and their validation.
//!
//! Source: `DynamicBrokerConfig`, `DynamicThreadPool`, `LogCleaner.validateReconfiguration`,
//! `ServerTopicConfigSynonyms`. Simplification: unknown names are refused, where Kafka keeps them.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use super::super::values::Values;
use super::super::{ConfigKey, ConfigProblem, Valid, ValueKind, catalog, nearest};
use super::{find, table};
use crate::kafka::version::KafkaVersion;

/// The dynamic overrides of one topic, one broker, or all brokers.
pub(crate) type Level = BTreeMap<String, String>;

/// The replication throttle rates, which can only be set dynamically.
pub(crate) const THROTTLES: &[ConfigKey] = &[
    throttle(
        "leader.replication.throttled.rate",
        "Leader replication throttle in bytes per second.",
    ),
    throttle(
        "follower.replication.throttled.rate",
        "Follower replication throttle in bytes per second.",
    ),
];

/// Pools of threads, which may be halved or doubled at most in one step.
const POOLS: [&str; 5] = [
    "num.io.threads",
    "num.network.threads",
    "num.replica.fetchers",
    "num.recovery.threads.per.data.dir",
    "log.cleaner.threads",
];

const fn throttle(name: &'static str, help: &'static str) -> ConfigKey {
    ConfigKey::new(name, ValueKind::Long, "9223372036854775807", help).valid(Valid::AtLeast(0))
}

/// The broker key that supplies the default for a topic key.
pub(crate) fn synonym(of_topic: &str) -> Option<&'static ConfigKey> {
    match of_topic {
        "max.message.bytes" => find("message.max.bytes"),
        "segment.ms" => find("log.roll.ms"),
        "min.cleanable.dirty.ratio" => find("log.cleaner.min.cleanable.ratio"),
        name => ["", "log.", "log.cleaner."]
            .iter()
            .find_map(|start| find(&format!("{start}{name}"))),
    }
}

/// Every key that can change while a broker runs.
pub fn keys() -> impl Iterator<Item = &'static ConfigKey> {
    static KEYS: LazyLock<Vec<&ConfigKey>> = LazyLock::new(|| {
        table()
            .filter(|key| catalog::is_dynamic(key.name))
            .chain(THROTTLES)
            .collect()
    });
    KEYS.iter().copied()
}

/// Applies changes to a level. `None` deletes the key.
pub(crate) fn apply(level: &mut Level, changes: &[(String, Option<String>)]) {
    for (key, value) in changes {
        match value {
            Some(value) => level.insert(key.clone(), value.clone()),
            None => level.remove(key),
        };
    }
}

/// Validates the names and values of changes, regardless of the current configuration.
pub fn check(changes: &[(String, Option<String>)]) -> Result<(), ConfigProblem> {
    let set = changes.iter().cloned();
    let set: Vec<_> = set.filter_map(|(key, value)| Some((key, value?))).collect();
    let mut fixed: Vec<&str> = set.iter().map(|(name, _)| name.as_str()).collect();
    fixed.retain(|name| keys().all(|key| key.name != *name));
    fixed.retain(|name| find(name).is_some() || !catalog::Component::Broker.accepts(name));
    if let Some(name) = fixed.iter().find(|name| find(name).is_none()) {
        let near = nearest(name, table().chain(THROTTLES));
        let text = format!("unknown broker configuration {name}");
        return Err(ConfigProblem::new(name, text).maybe(near));
    }
    if let Some(first) = fixed.first() {
        let text = format!(
            "Cannot update these configs dynamically: [{}]",
            fixed.join(", ")
        );
        return Err(ConfigProblem::new(first, text));
    }
    let (_, problems) = Values::read(keys(), KafkaVersion::DEFAULT, &set);
    problems.into_iter().next().map_or(Ok(()), Err)
}

/// Checks that no thread pool is more than halved or doubled between two configurations.
pub(crate) fn check_command(
    before: &[(String, String)],
    after: &[(String, String)],
) -> Result<(), String> {
    let read = |pairs| Values::read(keys(), KafkaVersion::DEFAULT, pairs).0;
    let before = read(before);
    let after = read(after);
    for name in POOLS {
        let old: u64 = before.or_zero(name);
        let new: u64 = after.or_zero(name);
        let (of_cleaner, of_others) = match new {
            _ if new == old => continue,
            0 => return Err("Log cleaner threads should be at least 1".to_owned()),
            _ if new < old / 2 => ("reduced to less than half", "be at least half"),
            _ if new > old * 2 => (
                "increased to more than double",
                "not be greater than double",
            ),
            _ => continue,
        };
        return Err(if name == "log.cleaner.threads" {
            format!("Log cleaner threads cannot be {of_cleaner} the current value {old}")
        } else {
            format!(
                "Dynamic thread count update validation failed for {name}={new}, value should \
                 {of_others} the current value {old}"
            )
        });
    }
    Ok(())
}

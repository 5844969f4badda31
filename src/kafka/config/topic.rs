//! Validates a topic's configuration overrides, as a broker does when it is created or altered.
//!
//! Invariants: names are topic-level (`retention.ms`, not `log.retention.ms`); an unknown name is
//! rejected; an unset key takes the broker's default.
//!
//! Source: `TopicConfig`, `LogConfig`.

mod keys;

use std::sync::LazyLock;

use super::super::exception::ExceptionClass;
use super::super::settings::{
    CleanupPolicy, Compression, CompressionType, StoredCompression, TimestampType, TopicSettings,
};
use super::super::version::KafkaVersion;
use super::catalog::Component;
use super::definition::ConfigKey;
use super::values::Values;
use super::{ConfigError, ConfigProblem, Note, NoteKind, RaisedIn, all_but_modelled, nearest};

use keys::KEYS;
pub(crate) use keys::THROTTLED_REPLICAS;
pub(super) use keys::{CODECS, FOREVER_MS, GZIP_LEVEL, LZ4_LEVEL, ZSTD_LEVEL};

/// Every key of a topic.
pub fn table() -> impl Iterator<Item = &'static ConfigKey> {
    static ALL: LazyLock<Vec<&ConfigKey>> = LazyLock::new(|| Component::Topic.complete(KEYS));
    ALL.iter().copied()
}

/// The key with this name.
pub fn find(name: &str) -> Option<&'static ConfigKey> {
    table().find(|key| key.name == name)
}

/// Whether a release has a key of [`table`], which holds those of all releases.
pub(crate) fn exists_in(version: KafkaVersion, name: &str) -> bool {
    match name {
        "message.timestamp.before.max.ms" | "message.timestamp.after.max.ms" => {
            version.at_least(3, 6)
        }

        "remote.log.copy.disable" | "remote.log.delete.on.disable" => version.at_least(3, 9),
        "message.format.version"
        | "message.timestamp.difference.max.ms"
        | "message.downconversion.enable" => !version.at_least(4, 0),
        "internal.segment.bytes" => version.at_least(4, 1),
        "errors.deadletterqueue.group.enable"
        | "max.decompressed.message.bytes"
        | "remote.copy.lag.bytes"
        | "remote.copy.lag.ms" => version.at_least(4, 4),
        _ => find(name).is_none_or(|key| version.at_least(key.since.0, key.since.1)),
    }
}

/// The broker's error for a request that sets a key of another release. [`validate`] only notes
/// such a key, because an existing topic can keep it through an upgrade.
pub(crate) fn check_release<'a>(
    version: KafkaVersion,
    mut names: impl Iterator<Item = &'a String>,
) -> Result<(), String> {
    match names.find(|name| !exists_in(version, name)) {
        Some(name) => Err(unknown(name)),
        None => Ok(()),
    }
}

fn unknown(name: &str) -> String {
    format!("Unknown topic config name: {name}")
}

/// Validates a topic's configuration. Unset keys come from `broker_defaults`.
///
/// Problems are `InvalidConfigurationException`s, as an admin tool receives them.
pub fn validate(
    version: KafkaVersion,
    broker_defaults: &TopicSettings,
    pairs: &[(String, String)],
) -> Result<(TopicSettings, Vec<Note>), Vec<ConfigProblem>> {
    let (values, mut problems) = Values::read(table(), version, pairs);
    problems.extend(
        pairs
            .iter()
            .filter(|(key, _)| !Component::Topic.accepts(key))
            .map(|(key, _)| ConfigProblem::new(key, unknown(key)).maybe(nearest(key, table()))),
    );
    for (key, list) in pairs {
        let is_list = THROTTLED_REPLICAS.contains(&key.as_str());
        if is_list && list.trim() != "*" && throttled_replicas(list).is_none() {
            let text = format!(
                "Invalid value [{list}] for configuration {key}: {key} must be the literal '*' or \
                 a list of replicas in the following format: \
                 [partitionId]:[brokerId],[partitionId]:[brokerId],..."
            );
            problems.push(ConfigProblem::new(key, text));
        }
    }
    for problem in &mut problems {
        problem.error = ConfigError::Exception {
            class: ExceptionClass::InvalidConfiguration,
            raised_in: RaisedIn::Configuration,
        };
    }
    if problems.is_empty() {
        let mut notes = all_but_modelled(pairs, find);
        for (key, _) in pairs.iter().filter(|(key, _)| !exists_in(version, key)) {
            notes.push(Note {
                key: key.clone(),
                kind: NoteKind::Warned,
                text: format!("Kafka {version} has no {key}, and rejects a request that sets it"),
            });
        }
        Ok((settings(&values, broker_defaults), notes))
    } else {
        Err(problems)
    }
}

/// The partition numbers and broker ids in a list such as `0:1,0:2`; `None` if it is malformed.
pub(crate) fn throttled_replicas(list: &str) -> Option<Vec<(u32, u32)>> {
    let items = list.split(',').map(str::trim).filter(|it| !it.is_empty());
    let replica = |item: &str| {
        let (partition, broker) = item.split_once(':')?;
        Some((partition.parse().ok()?, broker.parse().ok()?))
    };
    items.map(replica).collect()
}

/// The key among `changes` that kdrill cannot change during a run, if any.
pub(crate) fn fixed_key(changes: &[(String, Option<String>)]) -> Option<&str> {
    let mut keys = changes.iter().map(|it| it.0.as_str());
    keys.find(|&key| key == "cleanup.policy")
}

/// A topic's settings after `changes`. A key with no value reverts to the broker's default.
pub(crate) fn altered(
    version: KafkaVersion,
    current: &TopicSettings,
    broker_defaults: &TopicSettings,
    changes: &[(String, Option<String>)],
) -> Result<TopicSettings, Vec<ConfigProblem>> {
    let mut base = current.clone();
    for (key, _) in changes.iter().filter(|(_, value)| value.is_none()) {
        reset(&mut base, key, broker_defaults);
    }
    let set = changes.iter().filter_map(|(key, value)| {
        let value = value.clone()?;
        Some((key.clone(), value))
    });
    let set: Vec<(String, String)> = set.collect();
    validate(version, &base, &set).map(|(settings, _)| settings)
}

/// Takes one setting from another topic, or from the brokers' defaults.
fn reset(settings: &mut TopicSettings, key: &str, from: &TopicSettings) {
    match key {
        "min.insync.replicas" => settings.min_insync_replicas = from.min_insync_replicas,
        "unclean.leader.election.enable" => {
            settings.unclean_leader_election = from.unclean_leader_election;
        }
        "max.message.bytes" => settings.max_message_bytes = from.max_message_bytes,
        "cleanup.policy" => settings.cleanup_policy = from.cleanup_policy,
        "retention.ms" => settings.retention_ms = from.retention_ms,
        "retention.bytes" => settings.retention_bytes = from.retention_bytes,
        "segment.bytes" => settings.segment_bytes = from.segment_bytes,
        "segment.ms" => settings.segment_ms = from.segment_ms,
        "message.timestamp.type" => settings.timestamp_type = from.timestamp_type,
        "message.timestamp.before.max.ms" => {
            settings.timestamp_before_max_ms = from.timestamp_before_max_ms;
        }
        "message.timestamp.after.max.ms" => {
            settings.timestamp_after_max_ms = from.timestamp_after_max_ms;
        }
        "min.cleanable.dirty.ratio" => {
            settings.min_cleanable_dirty_ratio = from.min_cleanable_dirty_ratio;
        }
        "delete.retention.ms" => settings.delete_retention_ms = from.delete_retention_ms,
        "min.compaction.lag.ms" => settings.min_compaction_lag_ms = from.min_compaction_lag_ms,
        "max.compaction.lag.ms" => settings.max_compaction_lag_ms = from.max_compaction_lag_ms,
        "compression.type" => settings.compression = from.compression,
        key => {
            if let StoredCompression::With(compression) = &mut settings.compression
                && key == level_key(compression.codec)
            {
                compression.level = level_of(from.compression, compression.codec);
            }
        }
    }
}

/// The level of `codec` if it is the stored one; otherwise `None`, the codec's default.
fn level_of(stored: StoredCompression, codec: CompressionType) -> Option<i32> {
    match stored {
        StoredCompression::With(compression) if compression.codec == codec => compression.level,
        StoredCompression::With(_) | StoredCompression::AsSent => None,
    }
}

/// The topic's overrides, applied to the broker's defaults.
fn settings(values: &Values, default: &TopicSettings) -> TopicSettings {
    let set_ms = |name: &str, default_ms| unsigned_if_set(values, name).unwrap_or(default_ms);
    let limit = |name: &str, default: Option<u64>| {
        if values.is_set(name) {
            values.unsigned(name)
        } else {
            default
        }
    };
    TopicSettings {
        min_insync_replicas: unsigned_if_set(values, "min.insync.replicas")
            .unwrap_or(default.min_insync_replicas),
        unclean_leader_election: values
            .flag("unclean.leader.election.enable")
            .filter(|_| values.is_set("unclean.leader.election.enable"))
            .unwrap_or(default.unclean_leader_election),
        max_message_bytes: unsigned_if_set(values, "max.message.bytes")
            .unwrap_or(default.max_message_bytes),
        cleanup_policy: if values.is_set("cleanup.policy") {
            cleanup_policy(values.list("cleanup.policy"))
        } else {
            default.cleanup_policy
        },
        retention_ms: limit("retention.ms", default.retention_ms),
        retention_bytes: limit("retention.bytes", default.retention_bytes),
        segment_bytes: unsigned_if_set(values, "segment.bytes").unwrap_or(default.segment_bytes),
        segment_ms: set_ms("segment.ms", default.segment_ms),
        timestamp_type: if values.is_set("message.timestamp.type") {
            timestamp_type(values.text("message.timestamp.type"))
        } else {
            default.timestamp_type
        },
        timestamp_before_max_ms: set_ms(
            "message.timestamp.before.max.ms",
            default.timestamp_before_max_ms,
        ),
        timestamp_after_max_ms: set_ms(
            "message.timestamp.after.max.ms",
            default.timestamp_after_max_ms,
        ),
        min_cleanable_dirty_ratio: values
            .double("min.cleanable.dirty.ratio")
            .filter(|_| values.is_set("min.cleanable.dirty.ratio"))
            .unwrap_or(default.min_cleanable_dirty_ratio),
        delete_retention_ms: set_ms("delete.retention.ms", default.delete_retention_ms),
        min_compaction_lag_ms: set_ms("min.compaction.lag.ms", default.min_compaction_lag_ms),
        max_compaction_lag_ms: set_ms("max.compaction.lag.ms", default.max_compaction_lag_ms),
        compression: compression(values, default.compression),
    }
}

/// A topic without `compression.type` inherits the broker's codec and level. One with it uses its
/// own level or the codec's default.
fn compression(values: &Values, default: StoredCompression) -> StoredCompression {
    if values.is_set("compression.type") {
        return stored_compression(values);
    }
    match default {
        StoredCompression::With(mut compression) => {
            let name = level_key(compression.codec);
            if values.is_set(&name) {
                compression.level = level(values, &name);
            }
            StoredCompression::With(compression)
        }
        StoredCompression::AsSent => default,
    }
}

/// Combines `compression.type` and its codec's level, for a topic or a broker.
pub(super) fn stored_compression(values: &Values) -> StoredCompression {
    let codec = match values.text("compression.type") {
        None | Some("producer") => return StoredCompression::AsSent,
        Some("uncompressed") => CompressionType::None,
        Some(name) => CompressionType::from_name(name).unwrap_or(CompressionType::None),
    };
    let level = level(values, &level_key(codec));
    StoredCompression::With(Compression { codec, level })
}

fn level_key(codec: CompressionType) -> String {
    format!("compression.{}.level", codec.name())
}

/// A compression level; −1 is the codec's default.
fn level(values: &Values, name: &str) -> Option<i32> {
    let level = values.integer(name)?;
    i32::try_from(level).ok().filter(|level| *level != -1)
}

fn unsigned_if_set<T: TryFrom<i64>>(values: &Values, name: &str) -> Option<T> {
    values.unsigned(name).filter(|_| values.is_set(name))
}

/// Combines the items of `cleanup.policy`.
pub(super) fn cleanup_policy(policies: &[String]) -> CleanupPolicy {
    let has = |policy: &str| policies.iter().any(|listed| listed == policy);
    match (has("compact"), has("delete")) {
        (true, true) => CleanupPolicy::CompactAndDelete,
        (true, false) => CleanupPolicy::Compact,
        (false, true) => CleanupPolicy::Delete,
        (false, false) => CleanupPolicy::Keep,
    }
}

/// Parses `message.timestamp.type`.
pub(super) fn timestamp_type(name: Option<&str>) -> TimestampType {
    match name {
        Some("LogAppendTime") => TimestampType::LogAppendTime,
        _ => TimestampType::CreateTime,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const VERSION: KafkaVersion = KafkaVersion::DEFAULT;

    fn check(pairs: &[(&str, &str)]) -> Result<TopicSettings, Vec<ConfigProblem>> {
        let pairs: Vec<_> = pairs
            .iter()
            .map(|(key, value)| (key.to_string(), value.to_string()))
            .collect();
        validate(VERSION, &TopicSettings::defaults(), &pairs).map(|(settings, _)| settings)
    }

    #[test]
    fn the_table_and_the_settings_agree_about_every_default() {
        let pairs: Vec<(String, String)> = table()
            .filter_map(|key| match key.default(VERSION) {
                super::super::DefaultValue::Text(text) => Some((key.name.into(), text.into())),
                _ => None,
            })
            .collect();
        let (settings, _) = validate(VERSION, &TopicSettings::defaults(), &pairs).unwrap();
        assert_eq!(settings, TopicSettings::defaults());
    }

    #[test]
    fn deleting_a_compression_type_or_level_override_restores_its_default() {
        let pairs = [
            ("compression.type", "zstd"),
            ("compression.zstd.level", "9"),
        ];
        let current = check(&pairs).unwrap();
        let without = |key: &str| {
            let defaults = TopicSettings::defaults();
            let changes = [(key.to_owned(), None)];
            let altered = altered(VERSION, &current, &defaults, &changes).unwrap();
            altered.compression
        };
        assert_eq!(without("compression.type"), StoredCompression::AsSent);
        let own = Compression {
            codec: CompressionType::Zstd,
            level: None,
        };
        assert_eq!(
            without("compression.zstd.level"),
            StoredCompression::With(own)
        );
    }

    #[test]
    fn a_topic_inherits_broker_defaults_unless_it_overrides_them() {
        let mut broker = TopicSettings::defaults();
        broker.min_insync_replicas = 2;
        let (settings, _) = validate(VERSION, &broker, &[]).unwrap();
        assert_eq!(settings, broker);
        let pairs = [("min.insync.replicas".to_owned(), "1".to_owned())];
        assert_eq!(
            validate(VERSION, &broker, &pairs)
                .unwrap()
                .0
                .min_insync_replicas,
            1
        );
    }

    #[test]
    fn retention_can_be_unlimited() {
        let settings = check(&[("retention.ms", "-1"), ("cleanup.policy", "compact")]).unwrap();
        assert_eq!(settings.retention_ms, None);
        assert!(settings.cleanup_policy.compacts() && !settings.cleanup_policy.deletes());
    }

    #[test]
    fn refusals_name_the_key_and_the_nearest_known_one() {
        let problems = check(&[
            ("min.insync.replica", "2"),
            ("cleanup.policy", "delete,shred"),
        ])
        .unwrap_err();
        assert_eq!(
            problems[0].text,
            "Invalid value shred for configuration cleanup.policy: String must be one of: \
             compact, delete"
        );
        assert_eq!(
            problems[1].text,
            "Unknown topic config name: min.insync.replica"
        );
        assert_eq!(
            problems[1].hint.as_deref(),
            Some("did you mean min.insync.replicas?")
        );
        assert_eq!(problems[1].error.name(), "InvalidConfigurationException");
    }
}

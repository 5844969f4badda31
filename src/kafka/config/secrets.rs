//! Masks secrets in Kafka configuration: only the values of known harmless keys may be shown.
//!
//! No simulated key is sensitive, so readers replace every other value with [`MASK`] as they read
//! it. The engine, reports and saved sessions never hold a secret.

use std::sync::LazyLock;

use super::catalog::Component;
use super::{ConfigKey, MASK, Modelling, Valid, ValueKind};
use crate::compact::SortedMap;

/// The last words of Kafka's own free-text keys that hold addresses, paths or names of choices.
const PUBLIC_ENDINGS: &[&str] = &[
    "servers",
    "list",
    "listeners",
    "dirs",
    "roles",
    "rack",
    "location",
    "type",
    "protocol",
    "protocols",
    "mechanism",
    "mechanisms",
    "algorithm",
    "deserializer",
    "classes",
    "reporters",
    "replicas",
    "assignor",
    "version",
    "url",
];
const QUOTAS: &[&str] = &[
    "producer_byte_rate",
    "consumer_byte_rate",
    "request_percentage",
    "controller_mutation_rate",
];
/// The application's own settings in a `deploy`.
const APPLICATION: &[&str] = &[
    "callback-time",
    "compresses-to",
    "members",
    "rate",
    "record-size",
    "records-per-client",
    "replicas",
];

/// The properties of the console producer's reader and the console consumer's formatter.
const CONSOLE_PROPERTIES: &[&str] = &[
    "parse.key",
    "ignore.error",
    "null.marker",
    "key.separator",
    "line.separator",
    "null.literal",
    "print.key",
    "print.value",
    "print.offset",
    "print.partition",
    "print.timestamp",
    "print.headers",
];

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Visibility {
    Hidden,
    /// Shown unless it embeds credentials or another setting.
    Checked,
    /// Free text that the simulation uses, such as `client.id`.
    Always,
}

static KEYS: LazyLock<SortedMap<&str, Visibility>> = LazyLock::new(|| {
    use Component::{Broker, Consumer, Librdkafka, Producer, Topic};
    let mut keys: SortedMap<_, _> = QUOTAS
        .iter()
        .chain(APPLICATION)
        .chain(CONSOLE_PROPERTIES)
        .map(|name| (*name, Visibility::Checked))
        .collect();
    for (name, key) in [Producer, Consumer, Librdkafka, Topic, Broker]
        .into_iter()
        .flat_map(Component::keys)
    {
        keys.entry(name).or_insert_with(|| visibility(key));
    }
    keys
});

fn visibility(key: &ConfigKey) -> Visibility {
    let is_choice = matches!(
        key.valid,
        Valid::OneOf(_) | Valid::OneOfIgnoringCase(_) | Valid::ItemsOf(_)
    );
    let is_text = matches!(key.kind, ValueKind::String | ValueKind::List) && !is_choice;
    let ending = key.name.rsplit('.').next().unwrap_or_default();
    match key.kind {
        ValueKind::Password => Visibility::Hidden,
        _ if is_text && key.name.starts_with("sasl.mechanism") => Visibility::Checked,
        _ if is_text && key.modelling == Modelling::Modelled => Visibility::Always,
        _ if !is_text || PUBLIC_ENDINGS.contains(&ending) => Visibility::Checked,
        _ => Visibility::Hidden,
    }
}

/// Whether the value of this key must be hidden. That includes every unknown key.
pub(crate) fn is_secret(key: &str) -> bool {
    KEYS.get(key).is_none_or(|it| *it == Visibility::Hidden)
}

/// The value as it may be shown.
pub fn shown<'a>(key: &str, value: &'a str) -> &'a str {
    match KEYS.get(key) {
        Some(Visibility::Always) => value,
        Some(Visibility::Checked) if !value.contains(['@', '?', '=', '\n']) => value,
        _ if value.is_empty() => value,
        _ => MASK,
    }
}

/// Whether a name suggests a credential. A second check, for text that is not `key=value`.
pub(crate) fn suggests_secret(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let words = [
        "passw",
        "passphrase",
        "secret",
        "credential",
        "token",
        "jaas",
    ];
    KEYS.get(name.as_str()).map_or_else(
        || words.iter().any(|word| name.contains(word)),
        |it| *it == Visibility::Hidden,
    )
}

/// Whether an unknown key may be quoted. A stray line of a PEM block also parses as a key.
pub(crate) fn is_plausible_key(key: &str) -> bool {
    let is_word =
        |word: &str| word.len() <= 24 && word.bytes().all(|byte| byte.is_ascii_alphabetic());
    KEYS.contains_key(key) || (key.len() <= 120 && key.split(['.', '_', '-']).all(is_word))
}

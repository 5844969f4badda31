//! Parses `set producer NAME key=value`, and validates the change as the real client would.

use std::ops::Range;

use crate::kafka::config::catalog::Component;
use crate::kafka::config::{ConfigProblem, java, rdkafka, shown};
use crate::kafka::rdkafka_version::RdkafkaVersion;
use crate::kafka::version::KafkaVersion;

use super::deploy::producer_keys;
use super::names::Names;
use super::problem::Problem;
use super::words;
use crate::sim::ids::ProducerIndex;
use crate::text::strings::nearest;

/// A client library with its version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClientVersion {
    /// Apache Kafka's Java client.
    Java(KafkaVersion),
    /// librdkafka.
    Rdkafka(RdkafkaVersion),
}

impl ClientVersion {
    pub(crate) const fn component(self) -> Component {
        match self {
            Self::Java(_) => Component::Producer,
            Self::Rdkafka(_) => Component::Librdkafka,
        }
    }
}

/// The trimmed key and value of `key=value`.
pub(super) fn split(setting: &str, range: Range<usize>) -> Result<(&str, &str), Problem> {
    match setting.split_once('=') {
        Some((key, value)) if !key.trim().is_empty() => Ok((key.trim(), value.trim())),
        _ => Err(Problem::new(format!("`{setting}` is not KEY=VALUE"), range)
            .hint("for example, linger.ms=20")),
    }
}

/// Expands `set [NAME] KEY=VALUE...` so that the journal names the producer, which defaults to the
/// only one that has the keys. `None` for any other line.
pub(crate) fn expand_set(line: &str, names: &Names) -> Result<Option<String>, Problem> {
    let words = words::split(line).unwrap_or_default();
    let words: Vec<&str> = words.iter().map(|word| word.text.as_str()).collect();
    // In Windows, `set` assigns to a variable.
    let is_setting = |word: &str| {
        word.split_once('=')
            .is_some_and(|(key, _)| !key.contains(char::is_uppercase))
    };
    let (named, changes) = match words[..] {
        ["set", first, ..] if is_setting(first) => (None, &words[1..]),
        ["set", name, _, ..] if name != "producer" && names.producer(name).is_some() => {
            (Some(name), &words[2..])
        }
        _ => return Ok(None),
    };
    let keys: Vec<_> = changes
        .iter()
        .filter_map(|it| it.split('=').next())
        .collect();
    let name = named.map_or_else(|| only_producer(&keys, names, 0..line.len()), Ok)?;
    let client = names.producer(name).and_then(|it| names.client(it));
    let is_of_client = |key| client.is_some_and(|it| it.0.component().find(key).is_some());
    let expanded = match (changes, &keys[..]) {
        ([change], ["rate"]) => vec!["rate", name, change.trim_start_matches("rate=")],
        ([change], [key]) if is_of_client(key) => vec!["set", "producer", name, change],
        _ => [&["deploy", name], changes].concat(),
    };
    Ok(Some(join(&expanded)))
}

/// Joins words for the prompt. `shell_words` would quote every `KEY=VALUE`.
pub(crate) fn join(words: &[&str]) -> String {
    let quote = |word: &&str| {
        let parts: Vec<_> = word.splitn(2, '=').map(shell_words::quote).collect();
        parts.join("=")
    };
    words.iter().map(quote).collect::<Vec<_>>().join(" ")
}

fn only_producer<'a>(
    keys: &[&str],
    names: &'a Names,
    range: Range<usize>,
) -> Result<&'a str, Problem> {
    let all: Vec<_> = names.producers().collect();
    let has_keys = |&(index, _): &(ProducerIndex, &&str)| {
        let known = producer_keys(index, names);
        keys.iter().all(|key| known.iter().any(|it| it.0 == *key))
    };
    let fitting = (0..).map(ProducerIndex).zip(&all).filter(has_keys);
    let fitting: Vec<_> = fitting.map(|it| *it.1).take(2).collect();
    match (&fitting[..], all.first()) {
        // If no producer has the keys, the expanded command reports the unknown one.
        ([name], _) | ([], Some(name)) => Ok(name),
        ([first, ..], _) => Err(Problem::new("several producers have this setting", range)
            .hint(format!("name one: set {first} {}=…", keys[0]))),
        ([], None) => Err(Problem::new("the scenario has no producer", range)),
    }
}

/// Splits `key=value`, and rejects the change if the client would.
///
/// An unknown key, which a Java client would ignore, is rejected too, as a likely typo.
pub(super) fn parse(
    setting: &str,
    client: Option<(ClientVersion, &[(String, String)])>,
    range: Range<usize>,
) -> Result<(String, String), Problem> {
    let problem = |message: String| Problem::new(message, range.clone());
    let (key, value) = split(setting, range.clone())?;
    let value = shown(key, value);
    let (client, given) = client.unwrap_or((ClientVersion::Java(KafkaVersion::DEFAULT), &[]));
    if let ClientVersion::Java(version) = client
        && !Component::Producer
            .find(key)
            .is_some_and(|known| known.is_known_to(version))
    {
        let names = java::table().filter(|known| known.is_known_to(version));
        let near = nearest(key, names.map(|known| known.name));
        return Err(problem(format!(
            "unknown property `{key}` for Java client {version}"
        ))
        .maybe(near, || "the client would ignore it".to_owned()));
    }
    match refused(client, given, (key, value)).first() {
        Some(refused) => {
            let error = refused.error.name();
            let text = refused.text.trim_end_matches('.');
            let problem = problem(format!("{error}: {text}"));
            Err(refused.hint.iter().fold(problem, Problem::hint))
        }
        None => Ok((key.to_owned(), value.to_owned())),
    }
}

/// The client's validation errors for its configuration with this change applied.
fn refused(
    client: ClientVersion,
    given: &[(String, String)],
    (key, value): (&str, &str),
) -> Vec<ConfigProblem> {
    let mut pairs = given.to_vec();
    pairs.retain(|(given, _)| given != key);
    pairs.push((key.to_owned(), value.to_owned()));
    match client {
        ClientVersion::Java(version) => java::validate(version, &pairs).err(),
        ClientVersion::Rdkafka(version) => rdkafka::validate(version, &pairs).err(),
    }
    .unwrap_or_default()
}

/// A client's configuration keys with their help; defaults to the Java client's.
pub(super) fn keys(client: Option<ClientVersion>) -> Vec<(&'static str, String)> {
    match client {
        Some(ClientVersion::Rdkafka(_)) => rdkafka::names()
            .filter(|(_, property)| property.role != rdkafka::Role::Consumer)
            .map(|(name, property)| (name, property.key.help.to_owned()))
            .collect(),
        _ => java::table()
            .map(|key| (key.name, key.help.to_owned()))
            .collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn change(setting: &str) -> Result<(String, String), Problem> {
        let given = [("enable.idempotence".to_owned(), "true".to_owned())];
        let client = ClientVersion::Rdkafka(RdkafkaVersion::DEFAULT);
        parse(setting, Some((client, &given)), 0..setting.len())
    }

    #[test]
    fn a_librdkafka_config_change_is_validated_against_the_existing_config() {
        assert!(change("linger.ms=20").is_ok());
        let refused = change("max.in.flight=6").unwrap_err().message;
        let text = "`max.in.flight` must be set <= 5 when `enable.idempotence` is true";
        assert!(refused.contains(text), "{refused}");
    }

    #[test]
    fn a_java_only_config_key_is_rejected_for_librdkafka() {
        let refused = change("buffer.memory=1").unwrap_err().message;
        assert!(
            refused.contains("No such configuration property"),
            "{refused}"
        );
    }

    #[test]
    fn librdkafka_keys_include_aliases_and_exclude_consumer_properties() {
        let keys = keys(Some(ClientVersion::Rdkafka(RdkafkaVersion::DEFAULT)));
        let has = |name| keys.iter().any(|(key, _)| *key == name);
        assert!(has("linger.ms") && has("queue.buffering.max.ms"));
        assert!(!has("session.timeout.ms"));
    }
}

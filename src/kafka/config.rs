//! Kafka client, broker and topic configuration: key tables, validation and effective settings.
//!
//! A client's configuration is checked as that client checks it, with its errors and messages.
//! Brokers and topics use the same kind of table as Java clients, but unknown names are rejected.
//!
//! Invariants: all independent problems are reported at once, in the order in which the real
//! component would find them; every problem and note names its key; no message shows a secret.

pub mod broker;
pub(crate) mod catalog;
mod class_names;
pub mod consumer;
mod definition;
mod grammar;
pub mod java;
pub mod rdkafka;
pub(crate) mod secrets;
pub mod topic;
mod transport;
mod values;

use std::fmt;

use super::exception::ExceptionClass;
use super::version::KafkaVersion;
use catalog::Component;

pub use definition::{ConfigKey, DefaultValue, Modelling};
pub(crate) use definition::{Valid, ValueKind};
pub(crate) use secrets::is_secret;
pub use secrets::shown;

/// The message of the exception that wraps a failure in the producer's constructor.
pub(crate) const FAILED_TO_CONSTRUCT: &str = "Failed to construct kafka producer";
/// The placeholder shown instead of a secret.
pub const MASK: &str = "[hidden]";
/// The similarity, from 0 to 1, that a name needs to be suggested for another.
const LIKENESS_MIN: f64 = 0.7;
/// The similarity of a name to a longer one that extends it after a dot.
const LIKENESS_OF_BEGINNING: f64 = 0.9;

/// A configuration value or combination that the real component rejects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigProblem {
    /// The key to point at. In a conflict, the explicitly set key that caused it.
    pub key: String,
    /// The error that the component raises.
    pub error: ConfigError,
    /// The text of that error, verbatim where the real component has one.
    pub text: String,
    /// kdrill's suggestion of what was meant.
    pub hint: Option<String>,
}

/// The exception or result code with which a configuration is rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ConfigError {
    /// An exception of the Java client, the broker or its tools.
    Exception {
        /// Its class.
        class: ExceptionClass,
        /// Where it surfaces.
        raised_in: RaisedIn,
    },
    /// A result of one of librdkafka's functions.
    Rdkafka(RdkafkaCall),
}

/// Where an exception about a configuration surfaces.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RaisedIn {
    /// While the configuration is parsed: the exception is not wrapped.
    Configuration,
    /// Within `new KafkaProducer`: the exception arrives as the cause of a `KafkaException`.
    Constructor,
}

/// The call of librdkafka that refuses a configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RdkafkaCall {
    /// `rd_kafka_conf_set` of a property that does not exist.
    SetUnknown,
    /// `rd_kafka_conf_set` of a value that the property does not take.
    SetInvalid,
    /// `rd_kafka_new`.
    New,
    /// `rd_kafka_topic_new`, which tells only its log why.
    NewTopic,
}

impl RdkafkaCall {
    /// The name of the result, as librdkafka has it.
    pub(crate) const fn result_name(self) -> &'static str {
        match self {
            Self::SetUnknown => "RD_KAFKA_CONF_UNKNOWN",
            Self::SetInvalid => "RD_KAFKA_CONF_INVALID",
            Self::New | Self::NewTopic => "_INVALID_ARG",
        }
    }
}

impl ConfigError {
    /// The short name that stands before the text.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Exception { class, .. } => class.simple_name(),
            Self::Rdkafka(call) => call.result_name(),
        }
    }
}

impl ConfigProblem {
    fn new(key: &str, text: String) -> Self {
        Self {
            key: key.to_owned(),
            error: ConfigError::Exception {
                class: ExceptionClass::Config,
                raised_in: RaisedIn::Configuration,
            },
            text,
            hint: None,
        }
    }

    /// Sets the hint to "did you mean …" if there is a similar name.
    fn maybe(mut self, nearest: Option<&str>) -> Self {
        self.hint = nearest.map(|near| format!("did you mean {near}?"));
        self
    }
}

impl fmt::Display for ConfigProblem {
    /// As the application sees it: a stack trace, or a result and its text.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = &self.text;
        match self.error {
            ConfigError::Exception {
                class,
                raised_in: RaisedIn::Configuration,
            } => write!(f, "{}: {text}", class.qualified_name()),
            ConfigError::Exception {
                class,
                raised_in: RaisedIn::Constructor,
            } => {
                let outer = ExceptionClass::Kafka.qualified_name();
                let inner = class.qualified_name();
                write!(
                    f,
                    "{outer}: {FAILED_TO_CONSTRUCT}\nCaused by: {inner}: {text}"
                )
            }
            ConfigError::Rdkafka(call) => write!(f, "{}: {text}", call.result_name()),
        }
    }
}

/// A remark on an accepted key that is overridden, ignored or deprecated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note {
    /// The key it is about.
    pub key: String,
    /// The kind of remark.
    pub kind: NoteKind,
    /// The note's text.
    pub text: String,
}

/// The kind of a configuration note.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum NoteKind {
    /// The effective value differs from the configured or default one.
    Changed,
    /// The component logs a warning and accepts the value.
    Warned,
    /// The component does not know the key, and ignores it.
    Unknown,
    /// The component knows the key; the simulation does not.
    NotModelled,
    /// The setting works, but later releases remove it.
    Deprecated,
}

impl Note {
    fn new(key: &str, kind: NoteKind, text: String) -> Self {
        Self {
            key: key.to_owned(),
            kind,
            text,
        }
    }
}

/// A note about a key that means nothing to a Java client. `table` lists the client's keys.
fn key_note<T: Iterator<Item = &'static ConfigKey>>(
    client: Component,
    table: fn() -> T,
    version: KafkaVersion,
    name: &str,
) -> Option<Note> {
    let text = match table().find(|key| key.name == name) {
        None if client.recorded().any(|key| key.name == name) => return Some(without_effect(name)),
        None => match nearest(name, table().filter(|key| key.is_known_to(version))) {
            Some(near) => format!("unknown key, ignored by the client; did you mean {near}?"),
            None => "unknown key, ignored by the client".to_owned(),
        },
        Some(key) if !key.is_known_to(version) => {
            let (major, minor) = key.since;
            format!("ignored by a {version} client; added in {major}.{minor}")
        }
        Some(_) => return None,
    };
    Some(Note::new(name, NoteKind::Unknown, text))
}

/// Notes about the keys that a table accepts without effect.
fn not_modelled(
    pairs: &[(String, String)],
    find: impl Fn(&str) -> Option<&'static ConfigKey>,
) -> Vec<Note> {
    pairs
        .iter()
        .filter(|(name, _)| find(name).is_some_and(|key| key.modelling != Modelling::Modelled))
        .map(|(name, _)| without_effect(name))
        .collect()
}

/// Notes for a component that has refused unknown keys: one for each key that `find` does not
/// model.
fn all_but_modelled(
    pairs: &[(String, String)],
    find: fn(&str) -> Option<&'static ConfigKey>,
) -> Vec<Note> {
    pairs
        .iter()
        .filter(|(name, _)| find(name).is_none_or(|key| key.modelling != Modelling::Modelled))
        .map(|(name, _)| without_effect(name))
        .collect()
}

/// The note about a key that only the simulation ignores.
fn without_effect(name: &str) -> Note {
    let text = "accepted, but not simulated";
    Note::new(name, NoteKind::NotModelled, text.to_owned())
}

/// The key name in `table` that is most similar to `name`, if any is similar enough.
pub(crate) fn nearest<'a>(
    name: &str,
    table: impl IntoIterator<Item = &'a ConfigKey>,
) -> Option<&'a str> {
    nearest_name(name, table.into_iter().map(|key| key.name))
}

/// The most similar name, the first if tied. One that extends `name` after a dot scores high.
pub(crate) fn nearest_name<'a>(
    name: &str,
    known: impl IntoIterator<Item = &'a str>,
) -> Option<&'a str> {
    let mut best: Option<(f64, &str)> = None;
    for candidate in known {
        let goes_on = candidate
            .strip_prefix(name)
            .is_some_and(|rest| rest.starts_with('.'));
        let likeness = if goes_on {
            LIKENESS_OF_BEGINNING
        } else if name.len().abs_diff(candidate.len()) * 3 > name.len().max(candidate.len()) {
            // The lengths alone put it below `LIKENESS_MIN`.
            continue;
        } else {
            strsim::normalized_damerau_levenshtein(name, candidate)
        };
        if likeness >= LIKENESS_MIN && best.is_none_or(|(highest, _)| likeness > highest) {
            best = Some((likeness, candidate));
        }
    }
    best.map(|(_, candidate)| candidate)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_misspelled_key_suggests_the_nearest_known_key() {
        for (typed, meant) in [
            ("linger.sm", "linger.ms"),
            ("linger", "linger.ms"),
            ("max.in.flight", "max.in.flight.requests.per.connection"),
            (
                "max.in.flight.request.per.conection",
                "max.in.flight.requests.per.connection",
            ),
            ("bufer.memory", "buffer.memory"),
        ] {
            assert_eq!(nearest(typed, java::table()), Some(meant), "{typed}");
        }
        assert_eq!(nearest("colour.of.the.sky", java::table()), None);
    }

    #[test]
    fn secrets_are_hidden_and_nothing_else_is() {
        for key in [
            "sasl.jaas.config",
            "ssl.keystore.password",
            "ssl.key.password",
            "listener.name.x.plain.sasl.jaas.config",
            "ssl.keystore.key",
            "basic.auth.user.info",
            "sasl.oauthbearer.client.credentials.client.secret",
        ] {
            assert_eq!(shown(key, "swordfish"), MASK, "{key}");
        }
        for key in [
            "linger.ms",
            "ssl.truststore.location",
            "sasl.oauthbearer.token.endpoint.url",
        ] {
            assert_eq!(shown(key, "seen"), "seen", "{key}");
        }
    }

    #[test]
    fn a_config_error_raised_in_the_constructor_is_wrapped_in_a_kafka_exception() {
        let mut problem = ConfigProblem::new("acks", "no".to_owned());
        assert_eq!(
            problem.to_string(),
            "org.apache.kafka.common.config.ConfigException: no"
        );
        problem.error = ConfigError::Exception {
            class: ExceptionClass::Config,
            raised_in: RaisedIn::Constructor,
        };
        assert_eq!(
            problem.to_string(),
            "org.apache.kafka.common.KafkaException: Failed to construct kafka producer\n\
             Caused by: org.apache.kafka.common.config.ConfigException: no"
        );
    }
}

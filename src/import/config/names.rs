//! Configuration import: recognises Kafka's keys in any spelling, such as `linger.ms`, `linger-ms`,
//! `LINGER_MS` or `LingerMs`.

use crate::compact::SortedMap;
use crate::kafka::config::catalog::Component;

/// Not a client key: the topic that an application writes to.
pub(super) const TOPIC: &str = "topic";
/// Not a client key: the connector of a Quarkus channel.
pub(super) const CONNECTOR: &str = "connector";
/// Not a client key: makes a Streams application transactional.
pub(super) const GUARANTEE: &str = "processing.guarantee";

/// Framework-specific names, without separators, and the keys that they stand for.
const ALIASES: &[(&str, &str)] = &[
    ("brokers", "bootstrap.servers"),
    ("bootstrapserver", "bootstrap.servers"),
    ("requiredacks", "acks"),
    ("messagecompressiontype", "compression.type"),
    ("transactionidprefix", "transactional.id"),
    ("fetchmaxwait", "fetch.max.wait.ms"),
    ("fetchminsize", "fetch.min.bytes"),
    ("heartbeatinterval", "heartbeat.interval.ms"),
    ("autocommitinterval", "auto.commit.interval.ms"),
    ("maxpollinterval", "max.poll.interval.ms"),
    ("topic", TOPIC),
    ("topicname", TOPIC),
    ("defaulttopic", TOPIC),
    ("connector", CONNECTOR),
    ("processingguarantee", GUARANTEE),
];

/// Lower-case words joined by dots.
pub(super) fn normalized(key: &str) -> String {
    let mut text = String::new();
    let mut previous = '.';
    for c in key.chars() {
        if c.is_alphanumeric() {
            let starts_word =
                !previous.is_alphanumeric() || (c.is_uppercase() && previous.is_lowercase());
            if starts_word && !text.is_empty() {
                text.push('.');
            }
            text.push(c.to_ascii_lowercase());
        }
        previous = c;
    }
    text
}

/// Lower-case words without separators.
pub(super) fn squashed(key: &str) -> String {
    normalized(key).replace('.', "")
}

/// Whether a key is spelled as an environment variable.
pub(crate) fn is_variable(key: &str) -> bool {
    !key.contains('.') && key.starts_with(char::is_uppercase)
}

/// The key that Kafka's container images derive from an environment variable.
pub(crate) fn key_of_variable(variable: &str) -> String {
    let key = variable.to_lowercase().replace('_', ".");
    key.replace("...", "-").replace("..", "_")
}

/// Whether `written` is an environment variable whose words are not exactly those of `key`.
pub(super) fn is_misspelled_variable(written: &str, key: &str) -> bool {
    is_variable(written)
        && !written.contains(char::is_lowercase)
        && !key_of_variable(written).ends_with(key)
}

/// The keys of one kind of component.
pub(crate) struct Names(SortedMap<String, &'static str>);

impl Names {
    pub(crate) fn of(role: Component) -> Self {
        let rdkafka = Component::Librdkafka
            .keys()
            .filter(|_| role == Component::Producer);
        let keys = rdkafka
            .chain(role.keys())
            .map(|(name, _)| (squashed(name), name));
        let aliases = ALIASES
            .iter()
            .filter(|_| role != Component::Broker)
            .map(|(alias, name)| ((*alias).to_owned(), *name));
        Self(keys.chain(aliases).collect())
    }

    /// Splits a key into a normalized prefix and the longest Kafka key that it ends with.
    pub(crate) fn split(&self, key: &str) -> Option<(String, &'static str)> {
        const WORDS_MAX: usize = 12;
        let key = normalized(key);
        let words: Vec<_> = key.split('.').collect();
        (words.len().saturating_sub(WORDS_MAX)..words.len()).find_map(|at| {
            let name = self.0.get(&words[at..].concat())?;
            Some((words[..at].join("."), *name))
        })
    }
}

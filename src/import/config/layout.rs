//! Configuration import: detects a file's framework (Spring Boot, Quarkus, Connect, Streams), and
//! decides which keys reach the Kafka client and in which order of precedence.

use crate::compact::SortedSet;
use crate::import::document::{Entry, Syntax};
use crate::import::pattern;
use crate::kafka::config::catalog::Component;

use super::binder;
use super::names::{self, Names, is_misspelled_variable, is_variable, normalized};

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::EnumString)]
#[strum(serialize_all = "lowercase")]
pub(super) enum Layout {
    /// Every key goes to the client as written.
    #[strum(serialize = "properties")]
    Plain,
    Spring,
    Quarkus,
    Connect,
    Streams,
    /// An application's own prefixes, such as `KAFKA_PRODUCER_` or `Kafka:Producer`.
    #[strum(disabled)]
    Prefixed,
}

/// An entry that reaches a client.
#[derive(Clone, Debug)]
pub(super) struct Binding<'a> {
    pub(super) entry: &'a Entry,
    pub(super) key: &'a str,
    /// The name of the client it applies to; empty for all clients, or for the only one.
    pub(super) section: String,
    /// Whether other sections inherit it.
    pub(super) is_shared: bool,
    /// Higher ranks win.
    pub(super) rank: usize,
}

/// The keys that Spring Boot has properties for. All others must go under `properties`.
const SPRING_OWN: &[&str] = &[
    "acks",
    "batch.size",
    "buffer.memory",
    "compression.type",
    "key.serializer",
    "value.serializer",
    "retries",
    "auto.commit.interval.ms",
    "auto.offset.reset",
    "enable.auto.commit",
    "fetch.max.wait.ms",
    "fetch.min.bytes",
    "group.id",
    "heartbeat.interval.ms",
    "isolation.level",
    "key.deserializer",
    "value.deserializer",
    "max.poll.records",
    "max.poll.interval.ms",
];
/// Words in a prefix that do not name a particular client.
const FILLERS: &[&str] = &[
    "kafka",
    "rdkafka",
    "librdkafka",
    "producer",
    "producers",
    "consumer",
    "consumers",
    "properties",
    "props",
    "config",
    "configs",
    "configuration",
    "conf",
    "cfg",
    "settings",
    "options",
    "override",
    "default",
    "client",
    "clients",
    "common",
    "global",
    "spec",
];

pub(super) fn role_word(role: Component) -> &'static str {
    match role {
        Component::Consumer => "consumer",
        Component::Broker => "broker",
        _ => "producer",
    }
}

/// Whether a normalized prefix belongs to another kind of client.
pub(super) fn is_foreign(prefix: &str, role: Component) -> bool {
    let roles = [
        "producer",
        "consumer",
        "admin",
        "registry",
        "listener",
        "interceptor",
        "reporter",
    ];
    let last = prefix
        .rsplit('.')
        .map(|word| word.trim_end_matches('s'))
        .find(|word| roles.contains(word));
    last.is_some_and(|word| word != role_word(role))
}

impl Layout {
    pub(super) fn detect(
        entries: &[&Entry],
        syntax: Syntax,
        role: Component,
        names: &Names,
    ) -> Self {
        let keys: Vec<_> = entries.iter().map(|entry| normalized(&entry.key)).collect();
        let has = |pattern: &regex::Regex| keys.iter().any(|key| pattern.is_match(key));
        let prefixes: Vec<_> = entries
            .iter()
            .filter_map(|entry| names.split(&entry.key))
            .collect();
        let at_root = |wanted: &dyn Fn(&str) -> bool| {
            prefixes
                .iter()
                .any(|(prefix, key)| prefix.is_empty() && wanted(key))
        };
        let is_prefixed = prefixes.iter().any(|(prefix, key)| {
            *key != names::TOPIC
                && (prefix == role_word(role)
                    || (is_distinctive(key) || prefix.contains("kafka"))
                        && !at_root(&is_distinctive))
        });
        match syntax {
            Syntax::Log => Self::Plain,
            Syntax::Properties if role == Component::Broker => Self::Plain,
            _ if role == Component::Broker => Self::Prefixed,
            _ if has(pattern!(r"^spring\.(cloud\.stream\.)?kafka\.")) => Self::Spring,
            _ if has(pattern!(r"^mp\.messaging\.")) => Self::Quarkus,
            _ if has(pattern!(
                r"^(connect\.|config\.|spec\.config\.)?(offset\.storage\.|(key|value)\.converter$|connector\.class$|producer\.override\.)|^spec\.class$"
            )) =>
            {
                Self::Connect
            }
            _ if has(pattern!(r"^(quarkus\.)?kafka\.streams\.")) => Self::Streams,
            Syntax::Properties if has(pattern!(r"^(application\.id|processing\.guarantee)$")) => {
                Self::Streams
            }
            Syntax::Properties if !is_prefixed => Self::Plain,
            _ => Self::Prefixed,
        }
    }

    pub(super) fn framework(self) -> Option<&'static str> {
        match self {
            Self::Plain | Self::Prefixed => None,
            Self::Spring => Some("Spring Boot"),
            Self::Quarkus => Some("Quarkus"),
            Self::Connect => Some("Kafka Connect"),
            Self::Streams => Some("Kafka Streams"),
        }
    }

    /// The id under which `explain` knows the framework's spelling of a setting. Quarkus has none,
    /// because a channel's own value would override it.
    pub(super) const fn platform(self) -> Option<&'static str> {
        match self {
            Self::Plain | Self::Prefixed | Self::Quarkus => None,
            Self::Spring => Some("spring-boot"),
            Self::Connect => Some("connect"),
            Self::Streams => Some("streams"),
        }
    }

    /// The framework's producer defaults, which apply unless the file overrides them.
    pub(super) fn producer_defaults(self) -> &'static [(&'static str, &'static str)] {
        match self {
            // SmallRye's `KafkaConnector`.
            Self::Quarkus => &[("acks", "1")],
            // `Worker.baseProducerConfigs`.
            Self::Connect => &[
                ("acks", "all"),
                ("enable.idempotence", "false"),
                ("max.in.flight.requests.per.connection", "1"),
                ("max.block.ms", "9223372036854775807"),
                ("delivery.timeout.ms", "2147483647"),
            ],
            // `StreamsConfig.PRODUCER_DEFAULT_OVERRIDES`.
            Self::Streams => &[("linger.ms", "100")],
            Self::Plain | Self::Spring | Self::Prefixed => &[],
        }
    }

    /// Prefixes in ascending precedence. `@` is the role and `*` a channel's name.
    fn prefixes(self, role: Component) -> &'static [&'static str] {
        match (self, role) {
            (Self::Spring, _) => &[
                // The binder uses these only for keys that nothing else sets.
                "spring.cloud.stream.kafka.default.@",
                "spring.cloud.stream.kafka.bindings.*.@",
                "spring.cloud.stream.kafka.binder.transaction.@",
                "spring.kafka",
                "spring.kafka.template",
                "spring.kafka.properties",
                "spring.kafka.@",
                "spring.kafka.@.properties",
                "spring.kafka.streams.properties",
                "spring.kafka.streams.properties.@",
                "spring.cloud.stream.kafka.binder",
                "spring.cloud.stream.kafka.binder.transaction",
                "spring.cloud.stream.kafka.binder.configuration",
                "spring.cloud.stream.kafka.binder.@.properties",
                "spring.cloud.stream.kafka.default.@.configuration",
                "spring.cloud.stream.kafka.bindings.*.@.configuration",
                "spring.cloud.stream.kafka.binder.transaction.@.configuration",
                "spring.cloud.stream.bindings.*",
            ],
            (Self::Quarkus, Component::Consumer) => &[
                "kafka",
                "mp.messaging.connector.smallrye.kafka",
                "mp.messaging.incoming.*",
            ],
            (Self::Quarkus, _) => &[
                "kafka",
                "mp.messaging.connector.smallrye.kafka",
                "mp.messaging.outgoing.*",
            ],
            (Self::Connect, _) => &[
                "",
                "connect",
                "@",
                "connect.@",
                "spec.config.@",
                "@.override",
                "config.@.override",
                "spec.config.@.override",
            ],
            (Self::Streams, _) => &[
                "",
                "kafka",
                "quarkus.kafka.streams",
                "kafka.streams",
                "@",
                "kafka.streams.@",
                "main.@",
            ],
            (Self::Plain | Self::Prefixed, _) => &[],
        }
    }

    pub(super) fn bind<'a>(
        self,
        entries: &[&'a Entry],
        role: Component,
        names: &Names,
    ) -> Vec<Binding<'a>> {
        let shared = |entry, key| Binding {
            entry,
            key,
            section: String::new(),
            is_shared: true,
            rank: 0,
        };
        if self == Self::Plain {
            return entries
                .iter()
                .map(|&entry| shared(entry, entry.key.as_str()))
                .collect();
        }
        // The bindings of the Kafka Streams binder have no producers of their own.
        let has_binder = self == Self::Spring
            && role == Component::Producer
            && !entries
                .iter()
                .any(|it| normalized(&it.key).contains("stream.kafka.streams."));
        // Container images do not match names loosely, as frameworks do.
        let is_literal = self == Self::Connect || role == Component::Broker;
        let split = entries.iter().filter_map(|&entry| {
            binder::split(&entry.key)
                .filter(|_| has_binder)
                .or_else(|| names.split(&entry.key))
                .filter(|(_, key)| !is_literal || !is_misspelled_variable(&entry.key, key))
                .map(|(prefix, key)| (prefix, shared(entry, key)))
        });
        if self == Self::Prefixed {
            return by_own_prefix(split.collect(), role);
        }
        let mut bindings: Vec<_> = split
            .filter_map(|(prefix, binding)| self.by_framework(&prefix, &binding, role))
            .collect();
        let other_connectors: SortedSet<_> = bindings
            .iter()
            .filter(|it| it.key == names::CONNECTOR && !it.entry.value.contains("kafka"))
            .map(|it| it.section.clone())
            .collect();
        bindings.retain(|it| it.section.is_empty() || !other_connectors.contains(&it.section));
        if self == Self::Spring {
            binder::retain_effective(&mut bindings);
        }
        // A source connector has a producer even if it overrides nothing.
        if self == Self::Connect && role == Component::Producer {
            let sources = entries.iter().filter(|it| {
                pattern!(r"^(config\.)?connector\.class$|^spec\.class$").is_match(&it.key)
                    && !it.value.to_lowercase().contains("sink")
            });
            let sources: Vec<_> = sources.collect();
            // Only a worker reads `producer.` without `override.`.
            let is_worker = |it: &&Entry| it.key.contains("offset.storage.");
            if !sources.is_empty() && !entries.iter().any(is_worker) {
                let of_worker = pattern!(r"^(spec\.config\.)?producer\.");
                bindings.retain(|it| {
                    !of_worker.is_match(&it.entry.key) || it.entry.key.contains(".override.")
                });
            }
            bindings.extend(sources.iter().map(|entry| shared(entry, names::CONNECTOR)));
        }
        bindings
    }

    fn by_framework<'a>(
        self,
        prefix: &str,
        binding: &Binding<'a>,
        role: Component,
    ) -> Option<Binding<'a>> {
        let written = &binding.entry.key;
        let key = binding.key;
        let (rank, (rule, section)) =
            self.prefixes(role)
                .iter()
                .enumerate()
                .find_map(|(rank, rule)| {
                    Some((
                        rank,
                        (
                            *rule,
                            section_of(&rule.replace('@', role_word(role)), prefix, written)?,
                        ),
                    ))
                })?;
        let is_common = matches!(
            key,
            "bootstrap.servers" | "client.id" | "security.protocol" | names::TOPIC
        ) || key.starts_with("ssl.");
        let is_id_prefix = written.to_lowercase().ends_with("prefix");
        let is_passed_on = match (self, rule) {
            (Self::Connect, "" | "connect") => key == "bootstrap.servers",
            (_, "spring.kafka" | "spring.kafka.template") => is_common,
            (_, "spring.kafka.@") => is_common || is_id_prefix || SPRING_OWN.contains(&key),
            (_, "spring.cloud.stream.kafka.binder" | "quarkus.kafka.streams") => {
                is_common || key == "acks"
            }
            (_, "spring.cloud.stream.kafka.binder.transaction") => is_id_prefix,
            (_, "spring.cloud.stream.bindings.*") => binder::split(written).is_some(),
            (
                _,
                "spring.cloud.stream.kafka.default.@"
                | "spring.cloud.stream.kafka.bindings.*.@"
                | "spring.cloud.stream.kafka.binder.transaction.@",
            ) => key == "compression.type" || binder::split(written).is_some(),
            // These maps reach the client as written, and it ignores `linger-ms`.
            (Self::Spring, _) if is_misspelled_variable(written, key) => false,
            _ => is_variable(written) || written.trim_end_matches([']', '"']).ends_with(key),
        };
        let section = if rule.starts_with("spring.kafka.streams") {
            "streams".to_owned()
        } else {
            section
        };
        is_passed_on.then_some(Binding {
            is_shared: section.is_empty() && (!rule.contains('@') || binder::is_own(binding.entry)),
            section,
            rank,
            ..*binding
        })
    }
}

/// If `prefix` matches `rule`, the name in place of its `*`, as the key spells it.
fn section_of(rule: &str, prefix: &str, written: &str) -> Option<String> {
    let Some((before, after)) = rule.split_once('*') else {
        return (rule == prefix).then(String::new);
    };
    let name = prefix.strip_prefix(before)?.strip_suffix(after)?;
    if is_variable(written) {
        return Some(name.replace('.', "-"));
    }
    written
        .split('.')
        .chain(written.split('"'))
        .find(|part| normalized(part) == name)
        .map(str::to_owned)
}

/// Whether a key could hardly belong to anything but Kafka.
fn is_distinctive(key: &str) -> bool {
    pattern!(r"^(bootstrap\.servers|metadata\.broker|queue\.buffering|linger\.ms|buffer\.memory|enable\.idempotence|transactional\.id|auto\.offset|log\.dirs)|acks$").is_match(key)
}

/// Merges the separate topic configuration object of librdkafka's bindings into the client's.
fn merge_topic_objects(split: &mut [(String, Binding<'_>)]) {
    let is_rdkafka = split.iter().any(|(prefix, it)| {
        prefix.contains("rdkafka")
            || (Component::Librdkafka.accepts(it.key) && !Component::Producer.accepts(it.key))
    });
    for (prefix, it) in split {
        *prefix = prefix.replace("default.topic.config", "config");
        let is_nested = pattern!(
            r"(?i)(^|\.)(default|producer|rdkafka)?[_-]?topic[_-]?(conf[a-z]*|options|settings|properties)?\."
        );
        if (is_rdkafka || it.key.ends_with("acks")) && is_nested.is_match(&it.entry.key) {
            *prefix = pattern!(r"\btopic\b")
                .replace(prefix, "config")
                .into_owned();
        }
    }
}

/// Accepts the prefixes that name Kafka or have a distinctive key, but not `DB_RETRIES`.
fn by_own_prefix(mut split: Vec<(String, Binding<'_>)>, role: Component) -> Vec<Binding<'_>> {
    split.retain(|(prefix, _)| !is_foreign(prefix, role));
    merge_topic_objects(&mut split);
    let names_kafka = |prefix: &str| {
        prefix.contains("producers.")
            || ((prefix.contains("kafka") || prefix.contains(role_word(role)))
                && prefix
                    .rsplit('.')
                    .next()
                    .is_some_and(|word| FILLERS.contains(&word)))
    };
    let is_anchor = |prefix: &str, it: &Binding<'_>| {
        it.key != names::TOPIC
            && (is_distinctive(it.key)
                || names_kafka(prefix)
                // The arguments of a Python producer's constructor.
                || (prefix.is_empty() && it.entry.group.ends_with("-Producer"))
                || (it.key.matches('.').count() > 1
                    && prefix
                        .split('.')
                        .all(|word| word.is_empty() || FILLERS.contains(&word)))
                || (it.key.contains('.') && it.entry.key == it.key && it.key != "client.id"))
    };
    let accepted: SortedSet<_> = split
        .iter()
        .filter(|(prefix, it)| is_anchor(prefix, it))
        .map(|(prefix, _)| prefix.clone())
        .collect();
    // As environment variables, `DEBUG` and `LOG_LEVEL` belong to the application.
    split.retain(|(prefix, it)| {
        accepted.contains(prefix) && !matches!(it.entry.key.as_str(), "DEBUG" | "LOG_LEVEL")
    });
    let bound = split.into_iter().map(|(prefix, binding)| {
        let words: Vec<_> = prefix
            .split('.')
            .filter(|word| !FILLERS.contains(word))
            .collect();
        let is_shared = !prefix.contains(role_word(role));
        Binding {
            section: words.join("-"),
            is_shared,
            rank: prefix.len() + if is_shared { 0 } else { usize::from(u16::MAX) },
            ..binding
        }
    });
    bound.collect()
}

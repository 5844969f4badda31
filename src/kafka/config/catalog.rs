//! The catalogue of all Kafka configuration keys, simulated or not, with look-up of their values.
//!
//! `catalog.tsv` is generated from the `config-keys` recording by the conformance tests. Its
//! columns are component, name, type, minimum and update mode.

use std::sync::{LazyLock, OnceLock};

use strum::EnumCount;

use super::grammar::{self, Value};
use super::{ConfigKey, DefaultValue, Modelling, Valid, ValueKind};
use super::{broker, consumer, java, rdkafka, topic};
use crate::compact::SortedMap;
use crate::kafka::version::KafkaVersion;

pub(crate) type Pairs = [(String, String)];

/// The Kafka component that a configuration belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumCount)]
pub(crate) enum Component {
    Broker,
    Topic,
    /// The Java producer.
    Producer,
    /// The Java consumer.
    Consumer,
    Librdkafka,
}

/// Prefixes of broker keys that listeners, plugins and distributions read outside the `ConfigDef`.
const BROKER_PREFIXES: &[&str] = &[
    "listener.name.",
    "config.providers.",
    "remote.log.",
    "rlmm.config.",
    "rsm.config.",
    "metrics.jmx.",
    "kafka.csv.metrics.",
    "replica.alter.log.dirs.io.max.bytes.per.second",
    "confluent.",
    "cruise.control.",
    "strimzi.",
];

struct Row {
    component: Component,
    key: ConfigKey,
    is_dynamic: bool,
}

static ROWS: LazyLock<Vec<Row>> = LazyLock::new(|| {
    include_str!("catalog.tsv")
        .lines()
        .filter_map(row)
        .collect()
});

fn row(line: &'static str) -> Option<Row> {
    use ValueKind::{Boolean, Double, Int, Long, Password, Short};
    let [component, name, kind, minimum, update] = line.split('\t').collect::<Vec<_>>()[..] else {
        return None;
    };
    // Lists and classes count as strings: a broker's class path cannot be checked.
    let kind = [Boolean, Short, Int, Long, Double, Password]
        .into_iter()
        .find(|it| it.name() == kind);
    let key = ConfigKey::new(
        name,
        kind.unwrap_or(ValueKind::String),
        "",
        "Not simulated.",
    );
    Some(Row {
        component: match component {
            "broker" => Component::Broker,
            "topic" => Component::Topic,
            "producer" => Component::Producer,
            _ => Component::Consumer,
        },
        key: key
            .null()
            .ignored()
            .valid(minimum.parse().map_or(Valid::Any, Valid::AtLeast)),
        is_dynamic: update == "dynamic",
    })
}

/// Whether a running broker accepts a change of this key.
pub(crate) fn is_dynamic(name: &str) -> bool {
    ROWS.iter()
        .any(|row| row.is_dynamic && row.key.name == name)
}

impl Component {
    pub(super) fn recorded(self) -> impl Iterator<Item = &'static ConfigKey> {
        ROWS.iter()
            .filter(move |row| row.component == self)
            .map(|row| &row.key)
    }

    /// `table`, followed by the recorded keys that it lacks.
    pub(super) fn complete(self, table: &'static [ConfigKey]) -> Vec<&'static ConfigKey> {
        let missing = self
            .recorded()
            .filter(|key| table.iter().all(|it| it.name != key.name));
        table.iter().chain(missing).collect()
    }

    /// Every name, aliases included, with its definition.
    pub(crate) fn keys(self) -> Box<dyn Iterator<Item = (&'static str, &'static ConfigKey)>> {
        let named = |key: &'static ConfigKey| (key.name, key);
        match self {
            Self::Broker => Box::new(broker::table().chain(broker::dynamic::THROTTLES).map(named)),
            Self::Topic => Box::new(topic::table().map(named)),
            Self::Producer => Box::new(
                java::table()
                    .chain(java::CUSTOM_CLASSES.iter().flat_map(|class| class.keys))
                    .chain(self.recorded())
                    .map(named),
            ),
            Self::Consumer => Box::new(consumer::table().chain(self.recorded()).map(named)),
            Self::Librdkafka => Box::new(rdkafka::names().map(|(name, it)| (name, &it.key))),
        }
    }

    pub(crate) fn find(self, name: &str) -> Option<&'static ConfigKey> {
        type Index = SortedMap<&'static str, &'static ConfigKey>;
        static INDEXES: [OnceLock<Index>; Component::COUNT] =
            [const { OnceLock::new() }; Component::COUNT];
        let index = INDEXES[self as usize].get_or_init(|| {
            let mut index = Index::new();
            for (name, key) in self.keys() {
                index.entry(name).or_insert(key);
            }
            index
        });
        index.get(name).copied()
    }

    /// Any key of a validated configuration, or its default: a number, or else its text.
    pub(crate) fn number_or_text(
        self,
        version: KafkaVersion,
        given: &Pairs,
        name: &str,
    ) -> Result<f64, String> {
        match self.value(version, given, name) {
            Some(Value::Integer(number)) => Ok(number as f64),
            Some(Value::Double(number)) => Ok(number),
            Some(Value::Boolean(flag)) => Err(flag.to_string()),
            Some(Value::Text(text)) => Err(text),
            Some(Value::List(items)) => Err(items.join(",")),
            Some(Value::Null) | None => Err("not set".to_owned()),
        }
    }

    /// The last of the given properties that sets this key, under any of its names.
    pub(crate) fn given<'a>(self, given: &'a Pairs, name: &str) -> Option<&'a (String, String)> {
        let canonical = |name: &str| self.find(name).map(|key| key.name);
        let wanted = canonical(name)?;
        given.iter().rfind(|it| canonical(&it.0) == Some(wanted))
    }

    /// Of several values for a key, the last one counts.
    fn value(self, version: KafkaVersion, given: &Pairs, name: &str) -> Option<Value> {
        if self == Self::Librdkafka {
            return rdkafka::value(given, name);
        }
        let key = self.find(name)?;
        let raw = match (given.iter().rfind(|it| it.0 == name), key.default(version)) {
            (Some((_, raw)), _) => raw,
            (None, DefaultValue::Text(default)) => default,
            (None, DefaultValue::Null | DefaultValue::Required) => return None,
        };
        grammar::read(key, version, raw).ok()
    }

    /// Whether the real component reads this key.
    pub(crate) fn accepts(self, name: &str) -> bool {
        let prefixes = match self {
            Self::Broker => BROKER_PREFIXES,
            Self::Topic => &["confluent."],
            _ => &[],
        };
        self.find(name).is_some() || prefixes.iter().any(|prefix| name.starts_with(prefix))
    }

    /// Whether the key can change a run.
    pub(crate) fn simulates(self, name: &str) -> bool {
        self.find(name)
            .is_some_and(|key| key.modelling == Modelling::Modelled)
    }

    /// Whether a run depends on the key's exact value. Where the brokers are, and what a client,
    /// group or broker is called, decides no result.
    pub(crate) fn needs_value(self, name: &str) -> bool {
        const NAMES: [&str; 5] = [
            "bootstrap.servers",
            "client.id",
            "group.id",
            "node.id",
            "broker.id",
        ];
        self.simulates(name) && !NAMES.contains(&name)
    }
}

//! Formats the configuration that a simulated client logs at startup, such as `ProducerConfig
//! values:`, with the values that were deployed at that time.

use crate::compact::SortedMap;
use crate::insight::observation::names;
use crate::kafka::config::catalog::Component;
use crate::kafka::config::{ConfigKey, DefaultValue, MASK, ValueKind, consumer, java};
use crate::kafka::version::KafkaVersion;
use crate::sim::Simulation;
use crate::sim::fact::log_event::{LogEntry, Process};
use crate::sim::simulation::revisions::{Client, Template};

const BYTES: &str = "class org.apache.kafka.common.serialization.ByteArray";
const BOOTSTRAP: &str = "bootstrap:9092";

/// The configuration of the client that wrote an entry, at the entry's time.
pub(super) fn template(entry: &LogEntry, simulation: &Simulation) -> Option<Template> {
    Some(simulation.template_at(entry.process.client()?, entry.at))
}

/// The properties that the application set, as `{key=value, …}`.
pub(super) fn of_rdkafka(template: &Template) -> String {
    let mut given: SortedMap<_, _> = template.properties().into_iter().collect();
    if !given.contains_key("metadata.broker.list") {
        let servers = given.entry("bootstrap.servers".to_owned());
        servers.or_insert_with(|| BOOTSTRAP.to_owned());
    }
    let real = given
        .iter()
        .filter(|it| Component::Librdkafka.accepts(it.0));
    let pairs: Vec<_> = real.map(|(key, value)| format!("{key}={value}")).collect();
    format!("{{{}}}", pairs.join(", "))
}

/// Every `key = value` of a Java client, in the order of the keys.
pub(super) fn of_java(entry: &LogEntry, simulation: &Simulation) -> Option<Vec<String>> {
    let template = template(entry, simulation)?;
    let mut given: SortedMap<_, _> = template.properties().into_iter().collect();
    let mut set = |key: &str, value: &str| given.insert(key.to_owned(), value.to_owned());
    // The client derives these values before it logs them.
    let (component, version) = match (&template.client, entry.process) {
        (Client::Producer(producer), _) => {
            let settings = producer.client.java()?;
            let context = entry.client.as_deref()?;
            let id = settings
                .transactional_id
                .as_ref()
                .and_then(|it| context.strip_suffix(&format!(", transactionalId={it}")));
            set("client.id", id.unwrap_or(context));
            set("acks", &settings.acks.code().to_string());
            set("enable.idempotence", &settings.idempotence.to_string());
            (Component::Producer, settings.version)
        }
        (Client::Consumer(member), Process::Consumer(me)) => {
            let id = member.settings.client_id.as_deref();
            set("client.id", id.unwrap_or(simulation.consumer_client_id(me)));
            set("group.id", names::group(simulation.config(), member.group));
            (Component::Consumer, member.settings.version)
        }
        (Client::Consumer(_), _) => return None,
    };
    let protocol = given.get("security.protocol");
    if protocol.is_some_and(|it| it.to_ascii_uppercase().starts_with("SASL")) {
        given.insert("sasl.jaas.config".to_owned(), MASK.to_owned());
    }
    let table: Vec<_> = match component {
        Component::Producer => java::table().collect(),
        _ => consumer::table().collect(),
    };
    // The defaults of keys outside the table are unknown. A partitioner's keys are not Kafka's.
    let is_custom = |key: &&ConfigKey| {
        let mut custom = java::CUSTOM_CLASSES.iter().flat_map(|it| it.keys);
        custom.any(|it| it.name == key.name)
    };
    let others = given.keys().filter_map(|it| component.find(it));
    let keys = others.filter(|it| !is_custom(it)).chain(table);
    let values: SortedMap<_, _> = keys
        .filter(|key| key.is_known_to(version))
        .map(|key| (key.name, value(key, given.get(key.name), version)))
        .collect();
    let lines = values.iter().map(|(key, value)| format!("{key} = {value}"));
    Some(lines.collect())
}

/// Java's `toString()` of the parsed value.
fn value(key: &ConfigKey, given: Option<&String>, version: KafkaVersion) -> String {
    let text = match (given, key.name, key.default(version)) {
        (Some(text), ..) => text.trim(),
        (None, "bootstrap.servers", _) => BOOTSTRAP,
        (None, "key.serializer" | "value.serializer", _) => return format!("{BYTES}Serializer"),
        (None, "key.deserializer" | "value.deserializer", _) => {
            return format!("{BYTES}Deserializer");
        }
        (None, _, DefaultValue::Text(text)) => text,
        (None, _, DefaultValue::Null | DefaultValue::Required) => return "null".to_owned(),
    };
    match key.kind {
        _ if text == MASK => MASK.to_owned(),
        ValueKind::Class => format!("class {text}"),
        ValueKind::List => {
            let items: Vec<_> = text.split(',').map(str::trim).collect();
            format!("[{}]", items.join(", "))
        }
        _ => text.to_owned(),
    }
}

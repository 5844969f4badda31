//! Imports one node's configuration from Kafka's keys, or from the environment variables that
//! container images turn into them.

use crate::compact::SortedMap;
use crate::import::config::names::{Names, is_variable, key_of_variable};
use crate::import::config::placeholders::{Variables, shell_defaults};
use crate::import::config::role::is_client_key;
use crate::import::document::{self, Entry, Syntax};
use crate::import::pattern;
use crate::kafka::config::catalog::Component;
use crate::kafka::config::secrets::is_plausible_key;
use crate::kafka::config::{is_secret, shown};

use super::Cluster;
use super::nodes::{Node, Role};
use super::object::Object;

pub(super) const FORMAT: &str = "broker configuration";
/// The class whose name heads a broker's settings in its log.
pub(super) const LOG_CLASS: &str = "KafkaConfig";
/// The most keys of one node.
const KEYS_MAX: usize = 2_000;

/// Which environment variables an image turns into Kafka's keys.
#[derive(Clone, Copy)]
pub(super) enum Prefix {
    /// `KAFKA_`, as in the images of Apache, Confluent and wurstmeister.
    Kafka,
    /// `KAFKA_CFG_`, and `KAFKA_` for a few keys.
    Bitnami,
    /// The image is unknown.
    Either,
}

impl Prefix {
    /// The variable that sets a key.
    pub(super) fn variable(self, key: &str) -> String {
        let infix = if matches!(self, Self::Bitnami) {
            "CFG_"
        } else {
            ""
        };
        format!("KAFKA_{infix}{}", key.to_uppercase().replace('.', "_"))
    }

    /// The key that a property or variable sets, whether or not Kafka has it.
    pub(super) fn key(self, name: &str) -> Option<String> {
        if !is_variable(name) {
            return matches!(self, Self::Either).then(|| name.to_owned());
        }
        let key = key_of_variable(name.strip_prefix("KAFKA_")?);
        // `kafka_create_alias_environment_variables` in Bitnami's `libkafka.sh`.
        let aliases = pattern!(
            r"(?x)^(advertised\.)?listener(s$|\.security)|^(broker|node)\.id$|^process\.roles$
            |^controller\.quorum\.voters$|^inter\.broker\.listener|replication\.factor$
            |^log\.(dirs|retention\.(bytes|hours)|segment\.bytes)$|^message\.max
            |^num\.(io|network|partitions|recovery)|^socket\.|log\.min\.isr$|^zookeeper\.connect|^auto\.create"
        );
        match (self, key.strip_prefix("cfg.")) {
            (Self::Bitnami | Self::Either, Some(key)) => Some(key.to_owned()),
            (Self::Bitnami, None) if !aliases.is_match(&key) => None,
            _ => Some(key),
        }
    }
}

fn is_broker_key(key: &str) -> bool {
    Component::Broker.accepts(key) || key.starts_with("zookeeper.")
}

/// Whether the entries configure a broker: most keys are a broker's and one is no client's, or
/// some are and one identifies a node.
fn configure_broker(entries: &[Entry]) -> bool {
    let keys = entries.iter().filter_map(|it| Prefix::Either.key(&it.key));
    let keys: Vec<_> = keys.filter(|key| is_broker_key(key)).collect();
    let has = |pattern: &regex::Regex| keys.iter().any(|key| pattern.is_match(key));
    let is_shared = |key: &String| {
        pattern!(r"^(listener|zookeeper\.|confluent\.|ssl\.|sasl\.)").is_match(key)
            || is_client_key(key)
    };
    if has(pattern!(r"^(broker\.id|process\.roles|log\.dirs)$")) {
        return 4 * keys.len() > entries.len();
    }
    let is_only_listeners = keys.len() == entries.len() && has(pattern!("^listeners$"));
    2 * keys.len() > entries.len() && (is_only_listeners || !keys.iter().all(is_shared))
}

/// Adds the nodes of a configuration file or a log. False if it configures none.
pub(super) fn file(cluster: &mut Cluster, entries: Vec<Entry>) -> Result<bool, String> {
    let mut groups = SortedMap::<String, Vec<Entry>>::new();
    for entry in entries {
        groups.entry(entry.group.clone()).or_default().push(entry);
    }
    groups.retain(|_, entries| configure_broker(entries));
    for entries in groups.values() {
        let node = node(cluster, entries, Prefix::Either)?;
        cluster.inventory.add_file(node)?;
    }
    Ok(!groups.is_empty())
}

/// Adds the nodes and the version in a broker's startup log.
pub(super) fn log(cluster: &mut Cluster, text: &str) -> Result<bool, String> {
    if !text.contains(LOG_CLASS) {
        return Ok(false);
    }
    let mut entries = Syntax::Log.parse(text, LOG_CLASS)?;
    let version = entries
        .first()
        .and_then(|it| document::client_version(text, it.line));
    cluster.versions.extend(version);
    // A broker logs hundreds of defaults.
    entries.retain(|it| {
        Component::Broker.simulates(&it.key)
            || pattern!(r"^(broker|node)\.id$|\.(roles|voters|connect|mechanisms)$")
                .is_match(&it.key)
    });
    file(cluster, entries)
}

/// Reads the variables and the properties files in a `ConfigMap`.
pub(super) fn config_map(cluster: &mut Cluster, resource: &Object<'_>) -> Result<bool, String> {
    let mut found = false;
    let mut variables = Vec::new();
    let mut others = Vec::new();
    for (key, entry) in resource.below("data.").entries() {
        if is_variable(key) {
            variables.push(variable(key, &entry.value, entry.line));
        } else if key.contains(".properties")
            && file(cluster, Syntax::Properties.parse(&entry.value, "")?)?
        {
            found = true;
        } else {
            others.push(format!("ConfigMap {}", entry.key));
        }
    }
    found |= file(cluster, variables)?;
    cluster.unread.extend(others.into_iter().filter(|_| found));
    Ok(found)
}

pub(super) fn variable(name: &str, value: &str, line: usize) -> Entry {
    Entry {
        key: name.to_owned(),
        value: value.to_owned(),
        line,
        ..Entry::default()
    }
}

/// The node that the entries configure. Every entry becomes a setting or is named in a note.
pub(super) fn node(
    cluster: &mut Cluster,
    entries: &[Entry],
    prefix: Prefix,
) -> Result<Node, String> {
    if entries.len() > KEYS_MAX {
        return Err(format!(
            "a broker's configuration has at most {KEYS_MAX} keys"
        ));
    }
    let mut node = Node::default();
    let variables = Variables::of(entries);
    let names = Names::of(Component::Broker);
    for entry in entries {
        let Some(key) = prefix.key(&entry.key).filter(|key| is_broker_key(key)) else {
            note_unknown(cluster, entry, prefix, &names);
            continue;
        };
        let written = shell_defaults(entry.value.trim());
        let value = match variables.resolve(&written) {
            _ if is_secret(&key) => written,
            Some(value) if value == written => value,
            Some(value) if !value.is_empty() => {
                cluster.note(format!(
                    "`{key}` has a placeholder; using `{}`",
                    shown(&key, &value)
                ));
                value
            }
            _ => {
                cluster
                    .unread
                    .insert(format!("{key} (a placeholder without a default)"));
                cluster.unknown.insert(key);
                continue;
            }
        };
        match key.as_str() {
            _ if value.is_empty() => {}
            "node.id" | "broker.id" => match (value.parse(), node.id) {
                (Ok(id), Some(earlier)) if id != earlier => {
                    return Err(format!(
                        "line {}: broker id {id} follows id {earlier}; give each broker its own file",
                        entry.line
                    ));
                }
                (Ok(id), _) => node.id = Some(id),
                (Err(_), _) if value == "-1" => {}
                (Err(_), _) => drop(cluster.unread.insert(format!("{key} (not a number)"))),
            },
            "process.roles" => node.role = Role::of(&value),
            "controller.quorum.voters" | "zookeeper.connect" => {
                cluster.uses_zookeeper |= key == "zookeeper.connect";
                cluster.inventory.add_quorum(&value);
            }
            _ => drop(node.settings.insert(key, value)),
        }
    }
    Ok(node)
}

fn note_unknown(cluster: &mut Cluster, entry: &Entry, prefix: Prefix, names: &Names) {
    let name = &entry.key;
    let meant = names
        .split(name)
        .filter(|(start, _)| is_variable(name) && matches!(start.as_str(), "kafka" | "kafka.cfg"));
    if let Some((start, meant)) = meant {
        let prefix = match prefix {
            Prefix::Either if start == "kafka.cfg" => Prefix::Bitnami,
            known => known,
        };
        let effect = prefix.key(name).map_or_else(
            || "ignores it".to_owned(),
            |key| format!("turns it into `{key}`, which Kafka does not have"),
        );
        let right = prefix.variable(meant);
        return cluster.note(format!(
            "`{name}` has no effect: the image {effect}; write {right}"
        ));
    }
    // A stray line of a secret also parses as a key.
    let is_name = pattern!("^[A-Z0-9]+(_[A-Z0-9]+)+$").is_match(name)
        || (is_plausible_key(name) && !entry.value.trim_matches('=').is_empty());
    let line = format!("line {}", entry.line);
    cluster
        .unread
        .insert(if is_name { name.clone() } else { line });
}

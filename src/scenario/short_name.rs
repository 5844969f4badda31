//! The short name of a setting, such as `acks` for `producer.trips.config.acks`. Cards and headers
//! print it, and `--set` and `what-if` accept it where it means one setting.

use std::sync::LazyLock;

use strum::VariantArray;

use super::fields::{CLUSTER, Kind, LOAD, Merge, ROOT, SCENARIO};
use super::read::table_spec;
use super::secrets::redact_override;
use super::set::{name_of, set_value};
use super::tree::{Node, Table};
use crate::insight::verdict::expect::limit::LimitKind;
use crate::kafka::config::catalog::Component;

/// The arrays of tables whose keys have short names, apart from loads.
const OWNERS: [&str; 3] = ["producer", "topic", "consumer"];

/// The short names of scenario keys whose values are no secret, such as `partitions` and
/// `throttle.above`.
pub(crate) fn public_names() -> &'static [String] {
    static NAMES: LazyLock<Vec<String>> = LazyLock::new(|| {
        let mut names = Vec::new();
        let owners = OWNERS.iter().filter_map(|it| match ROOT.field(it)?.kind {
            Kind::Tables(spec, _) => Some(spec),
            _ => None,
        });
        for spec in owners.chain([&LOAD, &CLUSTER]) {
            add_names(Kind::Table(spec), "", &mut names);
        }
        names.retain(|name| redact_override(&format!("{name}=x")).ends_with("=x"));
        names
    });
    &NAMES
}

fn add_names(kind: Kind, prefix: &str, names: &mut Vec<String>) {
    match kind {
        Kind::Table(spec) => {
            for field in spec.fields {
                let name = format!("{prefix}{}", field.name);
                add_names(field.kind, &format!("{name}."), names);
                names.push(name);
            }
        }
        Kind::Either(kinds) => {
            for &kind in kinds {
                add_names(kind, prefix, names);
            }
        }
        _ => {}
    }
}

/// `PATH=VALUE` without the producer, load, topic or consumer that it is about. A name may have
/// dots.
pub(super) fn short(set: &str) -> &str {
    let path = set.split_once('=').map_or(set, |(path, _)| path);
    let after = |part: &str| path.find(part).map(|index| index + part.len());
    let in_load = after(".load.").and_then(|start| Some(start + path[start..].find('.')? + 1));
    let start = match path.split('.').next() {
        _ if path.contains(".config.") => after(".config."),
        _ if in_load.is_some() => in_load,
        _ if path.contains(".script.") => path.find(".script.").map(|index| index + 1),
        Some("producer" | "topic" | "consumer") => path.rfind('.').map(|index| index + 1),
        // `link` alone is a table of its own.
        Some("cluster") if !path.starts_with("cluster.link") => after("cluster."),
        _ => None,
    };
    &set[start.unwrap_or(0)..]
}

/// The full paths that a short name can mean; none for a full path.
///
/// As in Kafka, a topic's setting is more specific than the broker's default of the same name, and
/// a client's is more specific than both. So only the most specific ones are returned, and any
/// that the scenario sets, which its author may mean as well.
pub(super) fn full_paths(root: &Table, name: &str) -> Vec<String> {
    let name = name.strip_prefix("config.").unwrap_or(name);
    let (first, rest) = name.split_once('.').unwrap_or((name, ""));
    let mut tables = config_tables(root, name);
    // `link.rtt` is the cluster's, and `link.1.rtt` that of a [[link]].
    let default_link = CLUSTER.field("link").and_then(|it| table_spec(&it.kind));
    let is_default_link =
        first == "link" && default_link.is_some_and(|it| it.field(rest).is_some());
    if tables.is_empty() && (ROOT.field(first).is_none() || is_default_link) {
        tables = tables_with_field(root, first);
    }
    if tables.is_empty() && ROOT.field(first).is_none() && SCENARIO.field(name).is_some() {
        tables.push("scenario".to_owned());
    }

    let is_limit = LimitKind::VARIANTS.iter().any(|it| it.key() == name);
    let expectations = root.get("expect").and_then(Node::as_array);
    for (number, item) in (1..).zip(expectations.unwrap_or_default()) {
        if is_limit && item.as_table().is_some_and(|it| it.get(name).is_some()) {
            tables.push(format!("expect.{number}"));
        }
    }

    let generality = |path: &String| (path.starts_with("cluster"), path.starts_with("topic"));
    let least = tables.iter().map(generality).min();
    let cluster = root.get("cluster").and_then(Node::as_table);
    let owners = items(root, "topic").chain(cluster.map(|it| ("cluster".to_owned(), it)));
    let setting = owners.filter_map(|(path, table)| {
        table
            .get("config")?
            .as_table()?
            .get(name)
            .map(|_| format!("{path}.config"))
    });
    let setting: Vec<_> = setting.collect();
    tables.retain(|path| Some(generality(path)) == least || setting.contains(path));
    tables
        .iter()
        .map(|table| format!("{table}.{name}"))
        .collect()
}

/// The paths of the scenario's `config` tables that take this Kafka property.
pub(super) fn config_tables(root: &Table, key: &str) -> Vec<String> {
    let mut paths = Vec::new();
    for (kind, usual) in [
        ("producer", Component::Producer),
        ("topic", Component::Topic),
        ("consumer", Component::Consumer),
    ] {
        for (path, table) in items(root, kind) {
            let takes_key = match table.get("client").and_then(Node::as_text) {
                // librdkafka has one list of properties for producers and consumers.
                Some("librdkafka")
                    if Component::Consumer.find(key).is_some() && usual.find(key).is_none() =>
                {
                    None
                }
                Some("librdkafka") => Component::Librdkafka.find(key),
                // An imported file can choose either client.
                None if kind == "producer" && table.get("config-file").is_some() => {
                    usual.find(key).or(Component::Librdkafka.find(key))
                }
                _ => usual.find(key),
            };
            paths.extend(takes_key.map(|_| format!("{path}.config")));
        }
    }
    let cluster = Component::Broker.find(key);
    paths.extend(cluster.map(|_| "cluster.config".to_owned()));
    paths
}

/// The paths of the clients, loads, topics and cluster whose tables can have this key.
pub(super) fn tables_with_field(root: &Table, key: &str) -> Vec<String> {
    let mut paths = Vec::new();
    for kind in OWNERS {
        let Some(Kind::Tables(spec, _)) = ROOT.field(kind).map(|field| field.kind) else {
            continue;
        };
        for (path, table) in items(root, kind) {
            let loads = items(table, "load").filter(|_| LOAD.field(key).is_some());
            paths.extend(loads.map(|(load, _)| format!("{path}.{load}")));
            paths.extend(spec.field(key).map(|_| path));
        }
    }
    paths.extend(CLUSTER.field(key).map(|_| "cluster".to_owned()));
    paths
}

/// The tables of an array, each with its path from `parent`.
fn items<'a>(parent: &'a Table, key: &'a str) -> impl Iterator<Item = (String, &'a Table)> {
    let items = parent.get(key).and_then(Node::as_array).unwrap_or_default();
    items.iter().enumerate().filter_map(move |(index, item)| {
        let name = set_value(&name_of(item, index, Merge::By("name")));
        Some((format!("{key}.{name}"), item.as_table()?))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_setting_is_shown_without_its_table() {
        for (set, shown) in [
            ("producer.trips.config.linger.ms=5", "linger.ms=5"),
            (
                "producer.trips.load.1.throttle.above=0.01",
                "throttle.above=0.01",
            ),
            ("producer.client-3.2.version=4.3", "version=4.3"),
            ("topic.events.partitions=6", "partitions=6"),
            ("timeline.2.at=1.5s", "timeline.2.at=1.5s"),
        ] {
            assert_eq!(short(set), shown);
        }
    }
}

//! Identifies the documents of a YAML or JSON file: Strimzi resources, Kubernetes workloads and
//! `ConfigMap`s, Compose files, and `kcat -L -J` output.

use std::cell::Cell;

use crate::compact::{Sort, SortedSet};
use crate::import::document::Entry;
use crate::import::pattern;
use crate::text::strings::abridged;

use super::object::Object;
use super::{Cluster, containers, properties, strimzi, topics};

/// The kind, namespace and names of resources that a `Kafka` or a workload uses. `None` is any.
#[derive(Debug)]
pub(super) struct Claim(
    pub &'static str,
    pub Option<String>,
    pub Option<Vec<String>>,
);

/// Adds what the documents describe, and returns their formats.
pub(super) fn read(
    cluster: &mut Cluster,
    entries: &[Entry],
) -> Result<SortedSet<&'static str>, String> {
    let fields: Vec<_> = entries
        .iter()
        .map(|it| (it.clone(), Cell::new(false)))
        .collect();
    let mut formats = SortedSet::new();
    let mut skipped = SortedSet::new();
    for document in fields.chunk_by(|a, b| a.0.document == b.0.document) {
        let root = Object::of(document);
        if root.has("originating_broker.") {
            topics::kcat_json(cluster, &root)?;
            formats.insert("`kcat -L -J` output");
        } else if root.peek("kind").is_none() {
            formats.extend(containers::compose(cluster, &root)?.then_some("a Compose file"));
        }
        let items = root.items("items.");
        let resources = if items.is_empty() { vec![root] } else { items };
        for resource in &resources {
            let Some(kind) = resource.get("kind") else {
                continue;
            };
            resource.ignore(|key| pattern!(r"^(apiVersion$|status\.)").is_match(key));
            match kubernetes(cluster, kind, resource)? {
                Some(format) => drop(formats.insert(format)),
                None if kind == "KafkaUser" => cluster.note(
                    "a KafkaUser's ACLs and quotas are not imported; add [[acl]] and [[quota]] \
                     tables",
                ),
                None => {
                    let name = resource.peek("metadata.name").unwrap_or("without a name");
                    skipped.insert(format!("{kind} {name}"));
                }
            }
        }
    }
    if !skipped.is_empty() && !formats.is_empty() {
        let mut skipped = Vec::from_iter(skipped);
        // Another operator's Kafka resources must not be among those that are only counted.
        skipped.stable_sort_by_key(|it| !it.starts_with("Kafka"));
        cluster.note(format!("skipped resources: {}", abridged(&skipped)));
    }
    Ok(formats)
}

/// Reads one resource, and returns its format unless it describes no part of a cluster.
fn kubernetes(
    cluster: &mut Cluster,
    kind: &str,
    resource: &Object<'_>,
) -> Result<Option<&'static str>, String> {
    let name = resource.peek("metadata.name").unwrap_or("without a name");
    let namespace = resource.peek("metadata.namespace");
    let claims = cluster.scope.iter().filter(|it| it.0 == kind);
    let (users, others): (Vec<_>, Vec<_>) = claims.partition(|Claim(_, own, names)| {
        own.as_deref().zip(namespace).is_none_or(|(a, b)| a == b)
            && names
                .as_ref()
                .is_none_or(|it| it.iter().any(|it| it == name))
    });
    if !others.is_empty() {
        let is_skipped = users.is_empty();
        let what = match kind {
            _ if !is_skipped => "applies to every broker here, although only some use it",
            "ConfigMap" => {
                "is skipped: no broker in its namespace mounts it or has it in `envFrom`"
            }
            _ => "is skipped: it belongs to another namespace than the Kafka resource",
        };
        cluster.note(format!("{kind} {name} {what}"));
        if is_skipped {
            return Ok(Some("Kubernetes resources"));
        }
    }
    Ok(match kind {
        // Its workload describes it.
        "Pod" if resource.has("metadata.ownerReferences.") => None,
        "StatefulSet" | "Deployment" | "ReplicationController" | "Pod" => {
            containers::workload(cluster, resource)?.then_some("Kubernetes workloads")
        }
        "ConfigMap" => properties::config_map(cluster, resource)?.then_some(properties::FORMAT),
        _ => strimzi::read(cluster, kind, resource)?.then_some("Strimzi resources"),
    })
}

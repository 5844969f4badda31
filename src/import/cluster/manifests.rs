//! Imports brokers and topics from structured descriptions: Strimzi `Kafka`, `KafkaNodePool` and
//! `KafkaTopic` resources, alone or in a list, and `kcat -L -J` output.

use crate::compact::{SortedMap, SortedSet};
use crate::import::document::{Entry, Syntax};
use crate::import::{abridged, pattern};
use crate::sim::config::BROKERS_MAX;

use super::{Cluster, Partition, number};

/// Flattened keys below one object, with their values.
#[derive(Default)]
struct Object<'a>(Vec<(&'a str, &'a str)>);

impl<'a> Object<'a> {
    fn get(&self, key: &str) -> Option<&'a str> {
        self.0
            .iter()
            .rfind(|(name, _)| *name == key)
            .map(|(_, value)| *value)
    }

    fn number(&self, key: &str) -> Result<Option<u32>, String> {
        self.get(key).map(|it| number(it, key)).transpose()
    }

    fn below(&self, prefix: &str) -> impl Iterator<Item = (&'a str, &'a str)> {
        self.0
            .iter()
            .filter_map(move |(key, value)| Some((key.strip_prefix(prefix)?, *value)))
    }

    fn settings(&self, prefix: &str) -> SortedMap<String, String> {
        let mut settings = SortedMap::<String, String>::new();
        for (key, value) in self.below(prefix) {
            match pattern!(r"\.[0-9]+$").find(key) {
                Some(index) => settings
                    .entry(key[..index.start()].to_owned())
                    .or_default()
                    .extend([if index.as_str() == ".0" { "" } else { "," }, value]),
                None => drop(settings.insert(key.to_owned(), value.to_owned())),
            }
        }
        settings
    }

    fn items(&self, prefix: &str) -> Vec<Self> {
        let mut items = SortedMap::<usize, Self>::new();
        for (key, value) in self.below(prefix) {
            if let Some((index, key)) = key.split_once('.')
                && let Ok(index) = index.parse()
            {
                items.entry(index).or_default().0.push((key, value));
            }
        }
        items.into_values().collect()
    }

    fn ids(&self, prefix: &str) -> Result<Vec<u32>, String> {
        self.items(prefix)
            .iter()
            .filter_map(|it| it.number("id").transpose())
            .collect()
    }
}

pub(super) fn read(cluster: &mut Cluster, name: &str, text: &str) -> Result<&'static str, String> {
    let syntax = if Syntax::detect(name, text) == Syntax::Json {
        Syntax::Json
    } else {
        Syntax::Yaml
    };
    let entries = syntax.parse(text, "")?;
    let mut found = false;
    for document in entries.chunk_by(|a: &Entry, b| a.document == b.document) {
        let root = Object(
            document
                .iter()
                .map(|it| (it.key.as_str(), it.value.as_str()))
                .collect(),
        );
        if root.get("originating_broker.id").is_some() {
            return kcat(cluster, &root).map(|()| "`kcat -L -J` output");
        }
        for resource in root.items("items.").iter().chain([&root]) {
            found |= strimzi(cluster, resource)?;
        }
    }
    found
        .then_some("Strimzi resources")
        .ok_or_else(|| "found no KafkaTopic, Kafka or KafkaNodePool resource".to_owned())
}

fn strimzi(cluster: &mut Cluster, resource: &Object<'_>) -> Result<bool, String> {
    let name = resource.get("metadata.name").unwrap_or_default();
    match resource.get("kind") {
        Some("KafkaTopic") => {
            let name = resource
                .get("spec.topicName")
                .or(resource.get("metadata.name"))
                .ok_or("a KafkaTopic has no name")?;
            let topic = cluster.topic(name)?;
            topic.count = resource.number("spec.partitions")?.or(topic.count);
            topic.factor = resource.number("spec.replicas")?.or(topic.factor);
            topic.configs.extend(resource.settings("spec.config."));
        }
        Some("Kafka") => {
            let version = resource.get("spec.kafka.version");
            cluster.version = version.and_then(|it| it.parse().ok()).or(cluster.version);
            cluster.broker_configs.push((
                None,
                Vec::from_iter(resource.settings("spec.kafka.config.")),
            ));
            let nodes = &mut cluster.nodes;
            nodes.clusters.insert(name.to_owned());
            nodes.without_pools = resource.number("spec.kafka.replicas")?;
            nodes.uses_pools = resource
                .get("metadata.annotations.strimzi.io/node-pools")
                .map(|it| it == "enabled");
        }
        Some("KafkaNodePool") => {
            let mut roles = resource.below("spec.roles.");
            let has_brokers = roles.any(|(_, role)| role == "broker");
            let brokers = resource.number("spec.replicas")?.filter(|_| has_brokers);
            let owner = resource.get("metadata.labels.strimzi.io/cluster");
            let nodes = &mut cluster.nodes;
            nodes.clusters.extend(owner.map(str::to_owned));
            let name = match name {
                "" => nodes.pools.len().to_string(),
                name => format!("{}/{name}", owner.unwrap_or_default()),
            };
            nodes.pools.insert(name, brokers.unwrap_or(0));
        }
        _ => return Ok(false),
    }
    Ok(true)
}

/// The broker counts in Strimzi resources, which may be spread over several files.
#[derive(Debug, Default)]
pub(super) struct Nodes {
    /// `spec.kafka.replicas`.
    without_pools: Option<u32>,
    /// The annotation `strimzi.io/node-pools`, which recent operators no longer need.
    uses_pools: Option<bool>,
    /// The number of brokers in each node pool.
    pools: SortedMap<String, u32>,
    /// The names of the Kafka clusters.
    clusters: SortedSet<String>,
}

impl Cluster {
    /// Sets `broker_count`, once all files are read.
    pub(crate) fn count_brokers(&mut self) -> Result<(), String> {
        let nodes = &self.nodes;
        let clusters: Vec<_> = nodes.clusters.iter().filter(|it| !it.is_empty()).collect();
        if clusters.len() > 1 {
            self.notes.push(format!(
                "the resources of several Kafka clusters are merged ({}); describe only one",
                abridged(&clusters)
            ));
        }
        let uses_pools = nodes.uses_pools.unwrap_or(!nodes.pools.is_empty());
        let (count, ignored) = if uses_pools {
            let count = nodes.pools.values().copied().fold(0, u32::saturating_add);
            let why = "Strimzi ignores `spec.kafka.replicas` when it uses node pools; the \
                       KafkaNodePool resources give the number of brokers";
            (count, nodes.without_pools.map(|_| why))
        } else {
            let why = "node pools are ignored, because `strimzi.io/node-pools` is not `enabled`";
            let ignored = (!nodes.pools.is_empty()).then_some(why);
            (nodes.without_pools.unwrap_or(0), ignored)
        };
        self.notes.extend(ignored.map(str::to_owned));
        self.broker_count = count as usize;
        if self.broker_count > BROKERS_MAX {
            return Err(format!("a cluster has at most {BROKERS_MAX} brokers"));
        }
        Ok(())
    }
}

fn kcat(cluster: &mut Cluster, root: &Object<'_>) -> Result<(), String> {
    cluster.brokers.extend(root.ids("brokers.")?);
    for topic in root.items("topics.") {
        let (name, partitions) = (
            topic.get("topic").unwrap_or_default(),
            topic.items("partitions."),
        );
        for it in &partitions {
            let partition = Partition {
                leader: it.get("leader").and_then(|id| id.parse().ok()),
                replicas: it.ids("replicas.")?,
                isr: it.ids("isrs.")?,
                left_out: Vec::new(),
            };
            cluster.add_partition(
                name,
                it.number("partition")?.ok_or("a partition has no number")?,
                partition,
            )?;
            cluster.topic(name)?.count = Some(partitions.len() as u32);
        }
    }
    Ok(())
}

//! Structured descriptions: Strimzi resources, alone or in a list, and `kcat -L -J`.

use crate::compact::SortedMap;
use crate::import::document::{Entry, Syntax};
use crate::import::pattern;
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
    let brokers = match resource.get("kind") {
        Some("KafkaTopic") => {
            let name = resource
                .get("spec.topicName")
                .or(resource.get("metadata.name"))
                .ok_or("a KafkaTopic has no name")?;
            let topic = cluster.topic(name)?;
            topic.count = resource.number("spec.partitions")?.or(topic.count);
            topic.factor = resource.number("spec.replicas")?.or(topic.factor);
            topic.configs.extend(resource.settings("spec.config."));
            None
        }
        Some("Kafka") => {
            let version = resource.get("spec.kafka.version");
            cluster.version = version.and_then(|it| it.parse().ok()).or(cluster.version);
            cluster.broker_configs.push((
                None,
                Vec::from_iter(resource.settings("spec.kafka.config.")),
            ));
            resource.number("spec.kafka.replicas")?
        }
        Some("KafkaNodePool")
            if resource
                .below("spec.roles.")
                .any(|(_, role)| role == "broker") =>
        {
            resource.number("spec.replicas")?
        }
        _ => return Ok(false),
    };
    cluster.broker_count = cluster
        .broker_count
        .saturating_add(brokers.unwrap_or(0) as usize);
    if cluster.broker_count > BROKERS_MAX {
        return Err(format!("a cluster has at most {BROKERS_MAX} brokers"));
    }
    Ok(true)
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

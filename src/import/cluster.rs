//! Imports a real cluster's brokers, topics and consumer groups from the output of Kafka's tools,
//! Strimzi manifests and broker configuration files.

mod groups;
mod manifests;
pub(crate) mod offsets;
mod topics;

use crate::compact::{SortedMap, SortedSet};
use crate::kafka::config::catalog::Component;
use crate::kafka::version::KafkaVersion;
use crate::sim::config::{BROKERS_MAX, PARTITIONS_MAX, TOPICS_MAX};

use super::config::{self, Selection};
use super::document::Syntax;
use super::pattern;

pub(crate) type Pairs = Vec<(String, String)>;

#[derive(Debug, Default)]
pub(crate) struct Cluster {
    pub(crate) brokers: SortedSet<u32>,
    /// The number of brokers that manifests specify without ids; set by `count_brokers`.
    pub(crate) broker_count: usize,
    /// Each broker file's settings, with its broker id if it has one.
    pub(crate) broker_configs: Vec<(Option<u32>, Pairs)>,
    /// The Kafka version that a manifest states.
    pub(crate) version: Option<KafkaVersion>,
    pub(crate) topics: Vec<Topic>,
    pub(crate) groups: SortedMap<String, Group>,
    /// How the scenario will differ from the description.
    pub(crate) notes: Vec<String>,
    nodes: manifests::Nodes,
    /// The index in `topics` of each topic name.
    index: SortedMap<String, usize>,
}

#[derive(Debug, Default)]
pub(crate) struct Topic {
    pub(crate) name: String,
    /// The stated number of partitions, which may be more than are listed.
    pub(crate) count: Option<u32>,
    pub(crate) factor: Option<u32>,
    pub(crate) partitions: SortedMap<u32, Partition>,
    /// The highest partition that any input mentions.
    pub(crate) highest: Option<u32>,
    pub(crate) configs: SortedMap<String, String>,
}

#[derive(Debug, Default)]
pub(crate) struct Partition {
    pub(crate) leader: Option<u32>,
    /// In assignment order, without `left_out`.
    pub(crate) replicas: Vec<u32>,
    pub(crate) isr: Vec<u32>,
    /// Observers, and replicas that a reassignment is still adding.
    pub(crate) left_out: Vec<u32>,
}

#[derive(Debug, Default)]
pub(crate) struct Group {
    pub(crate) topics: SortedSet<String>,
    pub(crate) members: SortedSet<String>,
    pub(crate) lag: u64,
}

impl Cluster {
    /// Adds what a file describes, and returns the detected format.
    pub(crate) fn read(&mut self, name: &str, text: &str) -> Result<String, String> {
        let mut formats = Vec::new();
        let is_manifest = pattern!(r#"kind"?: *["']?Kafka|"originating_broker""#).is_match(text);
        if is_manifest {
            formats.push(manifests::read(self, name, text)?);
        } else {
            // Colour codes and non-breaking spaces come along when text is copied.
            let text = &pattern!(r"\x1b\[[0-9;]*[mK]")
                .replace_all(text, "")
                .replace('\u{a0}', " ");
            formats.extend(
                topics::describe(self, text)?.then_some("`kafka-topics.sh --describe` output"),
            );
            formats.extend(topics::kcat(self, text)?.then_some("`kcat -L` output"));
            formats.extend(
                groups::describe(self, text)?
                    .then_some("`kafka-consumer-groups.sh --describe` output"),
            );
        }
        if formats.is_empty() && self.read_brokers(name, text)? {
            formats.push("broker configuration");
        }
        if formats.is_empty() {
            return Err(
                "unknown format; expected the output of `kafka-topics.sh --describe`, `kcat \
                 -L` or `kafka-consumer-groups.sh --describe`, Strimzi resources, or \
                 server.properties"
                    .to_owned(),
            );
        }
        if self.brokers.len() > BROKERS_MAX {
            return Err(format!("a cluster has at most {BROKERS_MAX} brokers"));
        }
        Ok(formats.join(" and "))
    }

    fn read_brokers(&mut self, name: &str, text: &str) -> Result<bool, String> {
        if Syntax::detect(name, text) == Syntax::Python {
            return Ok(false);
        }
        let read = |section| {
            config::read(
                (name, text),
                &Selection {
                    section,
                    ..Selection::of(Component::Broker)
                },
                &mut |_| None,
            )
        };
        let sections = read(None)?.sections;
        for section in &sections {
            let file = read(Some(section.clone()))?;
            if file.get("process.roles") == Some("controller") {
                self.notes
                    .push(format!("{name}: a controller-only node is left out"));
                continue;
            }
            let id = ["node.id", "broker.id"]
                .into_iter()
                .find_map(|key| file.get(key)?.trim().parse().ok());
            self.brokers.extend(id);
            self.notes
                .extend(file.notes.iter().map(|note| format!("{name}: {note}")));
            self.broker_configs.push((
                id,
                file.settings
                    .into_iter()
                    .map(|it| (it.key, it.value))
                    .collect(),
            ));
        }
        Ok(!sections.is_empty())
    }

    /// The topic with this name, which is added if it is new.
    pub(crate) fn topic(&mut self, name: &str) -> Result<&mut Topic, String> {
        if !self.index.contains_key(name) {
            if !pattern!(r"^[A-Za-z0-9._-]{1,249}$").is_match(name) {
                return Err("a topic name has only letters, digits, '.', '_' and '-'".to_owned());
            }
            if self.topics.len() >= TOPICS_MAX {
                return Err(format!(
                    "a cluster has at most {TOPICS_MAX} topics; describe only those that matter"
                ));
            }
            self.index.insert(name.to_owned(), self.topics.len());
            self.topics.push(Topic {
                name: name.to_owned(),
                ..Topic::default()
            });
        }
        Ok(&mut self.topics[self.index[name]])
    }

    /// Records that a partition exists.
    pub(crate) fn mention(&mut self, topic: &str, number: u32) -> Result<&mut Topic, String> {
        if number >= PARTITIONS_MAX {
            return Err(format!("a cluster has at most {PARTITIONS_MAX} partitions"));
        }
        let topic = self.topic(topic)?;
        topic.highest = topic.highest.max(Some(number));
        Ok(topic)
    }

    fn add_partition(
        &mut self,
        topic: &str,
        number: u32,
        mut partition: Partition,
    ) -> Result<(), String> {
        if partition.replicas.len().max(partition.left_out.len()) > BROKERS_MAX {
            return Err(format!("a cluster has at most {BROKERS_MAX} brokers"));
        }
        self.brokers.extend(partition.replicas.iter().copied());
        partition
            .replicas
            .retain(|id| !partition.left_out.contains(id));
        if partition.replicas.is_empty() {
            return Err(format!("partition {number} has no replicas"));
        }
        let replicas = partition.replicas.clone();
        match self
            .mention(topic, number)?
            .partitions
            .insert(number, partition)
        {
            Some(earlier) if earlier.replicas != replicas => Err(format!(
                "{topic}-{number} is listed twice, with different replicas"
            )),
            _ => Ok(()),
        }
    }
}

fn number(text: &str, what: &str) -> Result<u32, String> {
    text.trim()
        .parse()
        .map_err(|_invalid| format!("{what} is not a whole number"))
}

/// Calls `read` on each line, adding the line number to errors. True if any line was recognised.
fn each_line<'a>(
    text: &'a str,
    mut read: impl FnMut(&'a str) -> Result<bool, String>,
) -> Result<bool, String> {
    (1_usize..)
        .zip(text.lines())
        .try_fold(false, |found, (number, line)| {
            Ok(read(line).map_err(|why| format!("line {number}: {why}"))? || found)
        })
}

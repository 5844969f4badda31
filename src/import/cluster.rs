//! Imports a real cluster's brokers, topics and consumer groups from the output of Kafka's tools,
//! deployment manifests and broker configuration files.
//!
//! Invariant: a file is read only if its format is identified, and each key of a manifest or
//! configuration is imported, known to have no effect on a run, or named in a note.

mod containers;
mod groups;
mod manifests;
pub(crate) mod nodes;
mod object;
pub(crate) mod offsets;
mod properties;
mod refusals;
mod strimzi;
mod topics;

use crate::compact::{SortedMap, SortedSet};
use crate::kafka::version::KafkaVersion;
use crate::sim::config::{BROKERS_MAX, PARTITIONS_MAX, TOPICS_MAX};

use super::document::Syntax;
use super::pattern;
use crate::text::strings::abridged;
use nodes::Node;

pub(crate) type Settings = SortedMap<String, String>;

/// The most keys that one note names.
const UNREAD_MAX: usize = 200;

#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(crate) struct Cluster {
    /// The broker ids that the inputs name.
    pub(crate) brokers: SortedSet<u32>,
    /// The scenario's brokers by id, including guessed ones; set by `settle`.
    pub(crate) nodes: SortedMap<u32, Node>,
    /// The brokers that are also controllers; empty for dedicated controllers.
    pub(crate) controllers: Vec<u32>,
    pub(crate) is_count_known: bool,
    /// Whether an input configures brokers, so that absent settings have Kafka's defaults.
    pub(crate) has_broker_settings: bool,
    /// The Kafka versions that the inputs state.
    pub(crate) versions: SortedSet<KafkaVersion>,
    pub(crate) uses_zookeeper: bool,
    pub(crate) topics: Vec<Topic>,
    pub(crate) groups: SortedMap<String, Group>,
    /// The broker settings whose value is a placeholder without a default.
    pub(crate) unknown: SortedSet<String>,
    /// How the scenario will differ from the description.
    pub(crate) notes: Vec<String>,
    /// The resources that belong to the cluster, from a first reading of all files.
    scope: Vec<manifests::Claim>,
    /// The topics that manifests create; `settle` adds them to `topics`.
    declared: Vec<Topic>,
    /// The keys of the current file that were not imported.
    unread: SortedSet<String>,
    inventory: nodes::Inventory,
    strimzi: strimzi::Resources,
    /// The index in `topics` of each topic name.
    index: SortedMap<String, usize>,
}

/// What became of a file that has no errors.
pub(crate) enum Outcome {
    /// It was read in this format.
    Read(String),
    /// It is not a cluster description, for this reason. The cluster is unchanged.
    Unrecognized(String),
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
    pub(crate) configs: Settings,
    /// Whether a `KafkaTopic` creates it, with the brokers' defaults for what it omits.
    pub(crate) is_declared: bool,
    /// Whether `configs` is complete, as in the output of `kafka-topics.sh`.
    pub(crate) lists_configs: bool,
}

impl Topic {
    fn new(name: &str, count: Option<u32>) -> Self {
        Self {
            name: name.to_owned(),
            count,
            ..Self::default()
        }
    }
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
    /// Starts the second reading, which skips the resources that the brokers do not use.
    pub(crate) fn restart(&mut self) {
        let scope = std::mem::take(&mut self.scope);
        *self = Self::default();
        self.scope = scope;
    }

    /// Adds what a file describes.
    pub(crate) fn read(&mut self, name: &str, text: &str) -> Result<Outcome, String> {
        let first_note = self.notes.len();
        // Colour codes and non-breaking spaces come along when text is copied.
        let text = &pattern!(r"\x1b\[[0-9;]*[mK]")
            .replace_all(text, "")
            .replace('\u{a0}', " ");
        let formats = self.identify(name, text)?;
        let unread = Vec::from_iter(std::mem::take(&mut self.unread));
        let mut notes = self.notes.split_off(first_note);
        if formats.is_empty() {
            return Ok(Outcome::Unrecognized(refusals::reason(name, text)));
        }
        if pattern!(r"(?m)^[ \t]*\{[{%]").is_match(text) {
            notes.push("template directives are ignored; render the template first".to_owned());
        }
        if !unread.is_empty() {
            let (named, rest) = unread.split_at(unread.len().min(UNREAD_MAX));
            notes.push(format!("not imported: {}", named.join(", ")));
            notes.extend((!rest.is_empty()).then(|| format!("not imported: {}", abridged(rest))));
        }
        let mut seen = SortedSet::new();
        let notes = notes.iter().filter(|it| seen.insert(*it));
        self.notes.extend(notes.map(|it| format!("{name}: {it}")));
        check_broker_count(self.brokers.len())?;
        Ok(Outcome::Read(formats.join(" and ")))
    }

    /// Reads a file, and returns the formats that it has.
    fn identify(&mut self, name: &str, text: &str) -> Result<Vec<&'static str>, String> {
        let is_manifest =
            pattern!(r#"(?m)kind"?: *["']?Kafka|"originating_broker"|^(services|apiVersion):"#)
                .is_match(text);
        if !is_manifest {
            let formats = self.read_tools(text)?;
            if !formats.is_empty() {
                return Ok(formats);
            }
        }
        let syntax = match Syntax::detect(name, text) {
            Syntax::Json => Syntax::Json,
            _ if is_manifest => Syntax::Yaml,
            Syntax::Python => return Ok(Vec::new()),
            Syntax::Log => {
                return Ok(Vec::from_iter(
                    properties::log(self, text)?.then_some("a broker's log"),
                ));
            }
            syntax => syntax,
        };
        let signs = pattern!(r#"kind"?: *["']?Kafka|originating_broker|KAFKA_|(broker|node)\.id"#);
        let entries = match syntax.parse(text, "") {
            Ok(entries) => entries,
            // An error matters only in a file that may describe the cluster.
            Err(why) if signs.is_match(text) && !text.contains(".Values") => return Err(why),
            Err(_) => return Ok(Vec::new()),
        };
        let mut formats = Vec::new();
        if matches!(syntax, Syntax::Yaml | Syntax::Json) {
            formats.extend(manifests::read(self, &entries)?);
        }
        if formats.is_empty() && properties::file(self, entries)? {
            formats.push(properties::FORMAT);
        }
        Ok(formats)
    }

    fn read_tools(&mut self, text: &str) -> Result<Vec<&'static str>, String> {
        let found = [
            (
                topics::describe(self, text)?,
                "`kafka-topics.sh --describe` output",
            ),
            (topics::kcat(self, text)?, "`kcat -L` output"),
            (
                groups::describe(self, text)?,
                "`kafka-consumer-groups.sh --describe` output",
            ),
        ];
        let formats: Vec<_> = found.iter().filter(|it| it.0).map(|it| it.1).collect();
        let unread = (1_usize..).zip(text.lines()).filter(|(_, line)| {
            !formats.is_empty()
                && !line.contains("opic:")
                && pattern!(r"\w[._]\w+ ?=|Replicas:").is_match(line)
        });
        self.unread
            .extend(unread.map(|(number, _)| format!("line {number}")));
        Ok(formats)
    }

    fn note(&mut self, note: impl Into<String>) {
        let note = note.into();
        if self.notes.last() != Some(&note) {
            self.notes.push(note);
        }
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
            self.topics.push(Topic::new(name, None));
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
        check_broker_count(partition.replicas.len().max(partition.left_out.len()))?;
        self.brokers.extend(partition.replicas.iter().copied());
        partition
            .replicas
            .retain(|id| !partition.left_out.contains(id));
        if partition.replicas.is_empty() {
            return Err(format!("partition {number} has no replicas"));
        }
        let placement = (partition.leader, partition.replicas.clone());
        match self
            .mention(topic, number)?
            .partitions
            .insert(number, partition)
        {
            Some(earlier) if (earlier.leader, &earlier.replicas) != (placement.0, &placement.1) => {
                Err(format!(
                    "{topic}-{number} is listed twice, with different replicas or leaders"
                ))
            }
            _ => Ok(()),
        }
    }
}

fn check_broker_count(count: usize) -> Result<(), String> {
    if count > BROKERS_MAX {
        return Err(format!("a cluster has at most {BROKERS_MAX} brokers"));
    }
    Ok(())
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

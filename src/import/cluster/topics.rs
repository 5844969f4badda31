//! Imports topics, replicas and ISRs from `kafka-topics.sh --describe` (any version) and `kcat -L`,
//! and reconciles the inputs that describe or declare the same topic.

use crate::compact::SortedMap;
use crate::import::pattern;

use super::object::Object;
use super::{Cluster, Partition, Topic, each_line, number};

const KCAT_LACKS: &str = "topic configs such as min.insync.replicas, which kcat does not list";

/// Adds what `other` says and `topic` leaves open. Returns the keys on which they disagree.
fn merge(topic: &mut Topic, other: &Topic) -> Option<String> {
    let counts = [
        ("partitions", &mut topic.count, other.count),
        ("replication factor", &mut topic.factor, other.factor),
    ];
    let mut keys: Vec<_> = counts
        .into_iter()
        .filter_map(|(key, own, other)| (*own.get_or_insert(other?) != other?).then_some(key))
        .collect();
    if !topic.lists_configs {
        let own = std::mem::replace(&mut topic.configs, other.configs.clone());
        topic.configs.extend(own);
    }
    topic.lists_configs |= other.lists_configs;
    topic.is_declared |= other.is_declared;
    let omitted = topic
        .configs
        .keys()
        .filter(|it| other.lists_configs && !other.configs.contains_key(*it));
    let changed = other
        .configs
        .keys()
        .filter(|it| topic.configs.get(*it) != other.configs.get(*it));
    keys.extend(changed.chain(omitted).map(String::as_str));
    (!keys.is_empty()).then(|| keys.join(", "))
}

/// Adds a topic, which must agree with the earlier ones of its name.
fn add(cluster: &mut Cluster, topic: &Topic) -> Result<(), String> {
    let name = &topic.name;
    merge(cluster.topic(name)?, topic).map_or(Ok(()), |keys| {
        Err(format!(
            "topic {name} is given twice, with different {keys}"
        ))
    })
}

/// Adds the declared topics, once all files are read. The running cluster's description wins.
pub(super) fn declare(cluster: &mut Cluster) -> Result<(), String> {
    let mut manifests = Cluster::default();
    for topic in std::mem::take(&mut cluster.declared) {
        add(&mut manifests, &topic)?;
    }
    for declared in &manifests.topics {
        let name = &declared.name;
        let topic = cluster.topic(&declared.name)?;
        let listed = topic.partitions.values().next();
        topic.factor = listed.map(|it| it.replicas.len() as u32).or(topic.factor);
        if let Some(keys) = merge(topic, declared) {
            cluster.note(format!(
                "{name}: declared with different {keys}; using the running cluster's"
            ));
        }
    }
    Ok(())
}

pub(super) fn describe(cluster: &mut Cluster, text: &str) -> Result<bool, String> {
    let mut follows_header = false;
    each_line(text, |line| {
        let (head, configs) = line.split_once("Configs:").unwrap_or((line, ""));
        let cells = if line.contains("opic:") {
            cells(head)
        } else {
            SortedMap::new()
        };
        let cell = |name: &str| cells.get(name).copied();
        let is_header = cell("partitioncount").is_some();
        let was_header = std::mem::replace(&mut follows_header, is_header);
        let Some(name) = cell("topic").filter(|_| is_header || cell("partition").is_some()) else {
            let is_wrapped = was_header && pattern!(r"^[^ \t`]+$|Configs:").is_match(line.trim());
            return if is_wrapped {
                Err("the line before is wrapped; redirect the tool's output to a file".to_owned())
            } else {
                Ok(false)
            };
        };
        if let Some(partition) = cell("partition") {
            let isr = cell("isr").ok_or("the line is cut off or wrapped before `Isr:`")?;
            let list = |name| ids(cell(name).unwrap_or(""));
            cluster.add_partition(
                name,
                number(partition, "the partition")?,
                Partition {
                    leader: cell("leader").and_then(|id| id.parse().ok()),
                    replicas: list("replicas")?,
                    isr: ids(isr)?,
                    left_out: [list("adding replicas")?, list("observers")?].concat(),
                },
            )?;
        } else {
            let count = |key, what| cell(key).map(|it| number(it, what)).transpose();
            let mut topic = Topic::new(name, count("partitioncount", "PartitionCount")?);
            topic.factor = count("replicationfactor", "ReplicationFactor")?;
            topic.lists_configs = line.contains("Configs:");
            let configs = configs
                .split("MarkedForDeletion")
                .next()
                .unwrap_or_default();
            // A value can hold commas, so only a comma before `key=` separates two settings.
            let settings = labelled(configs.trim(), pattern!(r"(?:^|,) *[a-z][a-z0-9._]*="));
            topic.configs.extend(settings.map(|(key, value)| {
                (
                    key.trim_matches([',', ' ', '=']).to_owned(),
                    value.to_owned(),
                )
            }));
            add(cluster, &topic)?;
        }
        Ok(true)
    })
}

/// Each match of `label`, with the text up to the next one.
fn labelled<'a>(
    text: &'a str,
    label: &'a regex::Regex,
) -> impl Iterator<Item = (&'a str, &'a str)> {
    let mut labels = label.find_iter(text).peekable();
    std::iter::from_fn(move || {
        let this = labels.next()?;
        Some((
            this.as_str(),
            text[this.end()..labels.peek().map_or(text.len(), regex::Match::start)].trim(),
        ))
    })
}

fn cells(line: &str) -> SortedMap<String, &str> {
    labelled(line, pattern!(r"(Adding |Removing )?[A-Za-z]+:"))
        .map(|(label, value)| (label.trim_end_matches(':').to_lowercase(), value))
        .collect()
}

fn ids(list: &str) -> Result<Vec<u32>, String> {
    list.split([',', ' '])
        .filter(|id| !id.is_empty())
        .map(|id| number(id, "a broker id"))
        .collect()
}

pub(super) fn kcat(cluster: &mut Cluster, text: &str) -> Result<bool, String> {
    let mut topic = None;
    each_line(text, |line| {
        if let Some(found) = pattern!(r"^\s*broker +([0-9]+) +at ").captures(line) {
            cluster.brokers.insert(number(&found[1], "a broker id")?);
            cluster.inventory.is_listed = true;
        } else if let Some(found) =
            pattern!(r#"^\s*topic +"(.*)" +with +([0-9]+) +partitions"#).captures(line)
        {
            match number(&found[2], "the partition count")? {
                0 => cluster.notes.push(format!(
                    "topic {} has no partitions and is left out",
                    &found[1]
                )),
                count => add(cluster, &Topic::new(&found[1], Some(count)))?,
            }
            cluster.unread.insert(KCAT_LACKS.to_owned());
            topic = Some(found[1].to_owned());
        } else if let Some(found) = pattern!(
            r"^\s*partition +([0-9]+), +leader +(-?[0-9]+), +replicas: *([0-9, ]*)isrs: *([0-9, ]*)"
        )
        .captures(line)
        {
            let partition = Partition {
                leader: found[2].parse().ok(),
                replicas: ids(&found[3])?,
                isr: ids(&found[4])?,
                left_out: Vec::new(),
            };
            cluster.add_partition(
                topic
                    .as_deref()
                    .ok_or("a partition comes before its topic")?,
                number(&found[1], "the partition")?,
                partition,
            )?;
        } else {
            return Ok(false);
        }
        Ok(true)
    })
}

/// Reads the output of `kcat -L -J`.
pub(super) fn kcat_json(cluster: &mut Cluster, root: &Object<'_>) -> Result<(), String> {
    let ids = |object: &Object<'_>, list: &str| -> Result<Vec<u32>, String> {
        let items = object.items(list);
        items
            .iter()
            .filter_map(|it| it.number("id").transpose())
            .collect()
    };
    cluster.brokers.extend(ids(root, "brokers.")?);
    cluster.inventory.is_listed |= root.has("brokers.");
    cluster.unread.insert(KCAT_LACKS.to_owned());
    for topic in root.items("topics.") {
        let name = topic.get("topic").unwrap_or_default();
        let partitions = topic.items("partitions.");
        for it in &partitions {
            let partition = Partition {
                leader: it.get("leader").and_then(|id| id.parse().ok()),
                replicas: ids(it, "replicas.")?,
                isr: ids(it, "isrs.")?,
                left_out: Vec::new(),
            };
            cluster.add_partition(
                name,
                it.number("partition")?.ok_or("a partition has no number")?,
                partition,
            )?;
            add(cluster, &Topic::new(name, Some(partitions.len() as u32)))?;
        }
    }
    Ok(())
}

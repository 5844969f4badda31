//! The cluster part of `kdrill new`: writes the scenario's broker and `[[topic]]` tables from an
//! imported cluster description.

use crate::compact::SortedMap;
use crate::import::abridged;
use crate::import::cluster::{Cluster, Partition, Topic};
use crate::kafka::config::catalog::Component;
use crate::kafka::config::{self, shown};
use crate::kafka::settings::TopicSettings;
use crate::kafka::version::KafkaVersion;
use crate::sim::config::{BROKERS_MAX, PARTITIONS_MAX};
use crate::text::number::plural;
use crate::text::strings::escaped;

use super::{Writer, quoted};

const BROKERS_GUESS: usize = 3;
const PARTITIONS_GUESS: u32 = 12;

const HARDWARE: &str = r#"# link = { rtt = "1ms", bandwidth = "1Gbit/s" }   # guessed: the default between every pair
# append-rate = "20MiB/s"               # one broker's disk throughput; unlimited by default"#;

/// Whether this is one of Kafka's internal topics, which the simulation creates itself.
pub(super) fn is_internal(topic: &str) -> bool {
    topic.starts_with("__")
}

pub(super) fn leader(partition: &Partition) -> u32 {
    partition
        .leader
        .filter(|id| partition.replicas.contains(id))
        .unwrap_or(partition.replicas[0])
}

fn broker_default(cluster: &Cluster, key: &str) -> Option<u32> {
    let (_, settings) = cluster.broker_configs.first()?;
    settings
        .iter()
        .find(|(name, _)| name == key)?
        .1
        .trim()
        .parse()
        .ok()
}

pub(super) fn partition_count(cluster: &Cluster, topic: &Topic) -> u32 {
    topic
        .count
        .max(topic.highest.map(|it| it + 1))
        .or(broker_default(cluster, "num.partitions"))
        .unwrap_or(PARTITIONS_GUESS)
}

/// Writes the brokers and topics, and returns the broker ids.
pub(super) fn write(
    out: &mut Writer,
    cluster: &Cluster,
    is_transactional: bool,
) -> Result<Vec<u32>, String> {
    let (internal, topics): (Vec<_>, Vec<_>) =
        cluster.topics.iter().partition(|it| is_internal(&it.name));
    let total: u64 = topics
        .iter()
        .map(|it| u64::from(partition_count(cluster, it)))
        .sum();
    if total > u64::from(PARTITIONS_MAX) {
        return Err(format!(
            "error: the topics have {total} partitions, and a run has at most {PARTITIONS_MAX}; describe only those that matter"
        ));
    }
    let ids = broker_ids(cluster);
    write_brokers(out, cluster, &ids, is_transactional);
    if !internal.is_empty() {
        out.note(&format!(
            "internal topics are omitted: {}",
            abridged(&internal.iter().map(|it| &it.name).collect::<Vec<_>>())
        ));
    }
    for topic in topics {
        write_topic(out, cluster, topic, ids.len() as u32);
    }
    Ok(ids)
}

/// The described ids, and as many more as the topics need.
fn broker_ids(cluster: &Cluster) -> Vec<u32> {
    let is_listed =
        cluster.broker_count > 0 || cluster.topics.iter().any(|it| !it.partitions.is_empty());
    let factor = cluster
        .topics
        .iter()
        .filter(|it| it.partitions.is_empty())
        .filter_map(|it| it.factor)
        .max()
        .unwrap_or(1) as usize;
    let wanted = factor.max(if is_listed {
        cluster.broker_count
    } else {
        BROKERS_GUESS
    });
    let mut ids = cluster.brokers.clone();
    // Strimzi numbers its nodes from 0.
    let mut unused = u32::from(cluster.broker_count == 0)..;
    while ids.len() < wanted.min(BROKERS_MAX) {
        ids.extend(unused.next());
    }
    Vec::from_iter(ids)
}

fn write_brokers(out: &mut Writer, cluster: &Cluster, ids: &[u32], is_transactional: bool) {
    out.line("\n[cluster]");
    let is_numbered = ids.iter().copied().eq(1..=ids.len() as u32);
    if is_numbered {
        out.set_or_guess(
            "brokers",
            ids.len(),
            ids.len() == cluster.brokers.len(),
            "--describe imports the real brokers",
        );
    }
    out.line(HARDWARE);
    let files: Vec<_> = cluster
        .broker_configs
        .iter()
        .map(|(id, settings)| {
            (
                *id,
                simulated(
                    out,
                    Component::Broker,
                    "brokers",
                    settings.iter().map(|(key, value)| (key, value)),
                ),
            )
        })
        .collect();
    // Settings on which all files agree also apply to brokers without a file.
    let mut shared = files
        .first()
        .map(|(_, settings)| settings.clone())
        .unwrap_or_default();
    shared.retain(|key, value| {
        *key != "broker.rack" && files.iter().all(|(_, other)| other.get(key) == Some(value))
    });
    shared.extend(
        files
            .iter()
            .filter(|(id, _)| id.is_none())
            .flat_map(|(_, settings)| settings)
            .map(|(&key, &value)| (key, value)),
    );
    for (key, value) in &shared {
        out.config(key, value);
    }
    if is_transactional && ids.len() < BROKERS_GUESS {
        guess_state_log(out, ids, &shared);
    }
    for &id in ids {
        let own = files
            .iter()
            .filter(|(of, _)| *of == Some(id))
            .flat_map(|(_, settings)| settings);
        let own: SortedMap<_, _> = own
            .filter(|(key, value)| shared.get(*key) != Some(value))
            .collect();
        if !is_numbered || !own.is_empty() {
            out.line("\n[[broker]]");
            let is_known = cluster.brokers.contains(&id);
            out.set_or_guess("id", id, is_known, "no input names this broker");
            for (key, value) in own {
                out.config(key, value);
            }
        }
    }
}

/// The settings that affect a run. The others are kept as comments, with a note.
fn simulated<'a>(
    out: &mut Writer,
    component: Component,
    subject: &str,
    settings: impl Iterator<Item = (&'a String, &'a String)>,
) -> SortedMap<&'a str, &'a str> {
    let (mut kept, mut skipped) = (SortedMap::new(), Vec::new());
    for (key, value) in settings.filter(|(key, _)| !matches!(key.as_str(), "node.id" | "broker.id"))
    {
        let value = shown(key, value);
        if !component.simulates(key) {
            out.line(escaped(&format!("# config.{key} = {}", quoted(value))));
            skipped.push(key);
            continue;
        }
        let pair = [(key.clone(), value.to_owned())];
        let problems = match component {
            Component::Topic => {
                config::topic::validate(KafkaVersion::DEFAULT, &TopicSettings::defaults(), &pair)
                    .err()
            }
            _ => config::broker::validate(KafkaVersion::DEFAULT, &pair).err(),
        };
        match problems.into_iter().flatten().next() {
            Some(problem) => out.note(&format!(
                "{subject}: omitted because Kafka 4 rejects it: {}",
                problem.text
            )),
            None => drop(kept.insert(key.as_str(), value)),
        }
    }
    if !skipped.is_empty() {
        out.note(&format!("{subject}: not simulated: {}", abridged(&skipped)));
    }
    kept
}

fn write_topic(out: &mut Writer, cluster: &Cluster, topic: &Topic, brokers: u32) {
    out.line("\n[[topic]]");
    out.set("name", quoted(&topic.name));
    let count = partition_count(cluster, topic);
    let is_known = topic.count == Some(count);
    out.set_or_guess("partitions", count, is_known, "no input gives the count");
    let listed = topic.partitions.values().next().map(|it| it.replicas.len());
    let factor = listed.map(|it| it as u32).or(topic.factor);
    let guess = broker_default(cluster, "default.replication.factor")
        .unwrap_or(BROKERS_GUESS as u32)
        .min(brokers);
    out.set_or_guess(
        "replication-factor",
        factor.unwrap_or(guess),
        factor.is_some(),
        "no input gives the replicas",
    );
    match listed {
        Some(factor) => write_replicas(out, cluster, topic, count, factor),
        None => out.line("# guessed: replicas are placed round robin"),
    }
    for (key, value) in simulated(out, Component::Topic, &topic.name, topic.configs.iter()) {
        out.config(key, value);
    }
    if factor.is_none()
        && guess > 2
        && cluster.broker_configs.is_empty()
        && topic.configs.is_empty()
    {
        out.guess("config.min.insync.replicas", 2, "usual for 3 replicas");
    }
}

fn write_replicas(out: &mut Writer, cluster: &Cluster, topic: &Topic, count: u32, factor: usize) {
    let mut leaders = Vec::new();
    out.line("replicas = [");
    for number in 0..count {
        if let Some(partition) = topic.partitions.get(&number) {
            out.line(format_args!("    {:?},", partition.replicas));
            leaders.push(leader(partition));
        } else {
            let ring = cluster
                .brokers
                .iter()
                .copied()
                .cycle()
                .skip(number as usize % cluster.brokers.len());
            let replicas: Vec<_> = ring.take(factor).collect();
            out.line(format_args!(
                "    {replicas:?}, # guessed: partition {number} is not listed"
            ));
            leaders.push(replicas[0]);
        }
    }
    out.line("]");
    if topic
        .partitions
        .values()
        .any(|it| leader(it) != it.replicas[0])
    {
        out.set("initial-leaders", format_args!("{leaders:?}"));
    }
    let (name, listed) = (&topic.name, topic.partitions.len());
    match topic.count {
        None => out.note(&format!("{name}: no PartitionCount line; assuming {count} partitions")),
        Some(stated) if stated as usize != listed || stated != count => out.note(&format!("{name}: {stated} partitions stated and {listed} listed; the scenario has {count}, and missing replicas are guessed")),
        Some(_) => {}
    }
    let mut note = |is_affected: fn(&Partition) -> bool, what: &str| {
        let numbers: Vec<_> = topic
            .partitions
            .iter()
            .filter(|(_, it)| is_affected(it))
            .map(|(number, _)| number)
            .collect();
        if !numbers.is_empty() {
            out.note(&format!(
                "{name}: partition{} {} {what}",
                plural(numbers.len(), "", "s"),
                abridged(&numbers)
            ));
        }
    };
    note(
        |it| it.leader.is_none(),
        "had no leader; the scenario starts healthy",
    );
    note(
        |it| it.replicas.iter().any(|id| !it.isr.contains(id)),
        "had replicas outside the ISR; the scenario starts with all in sync",
    );
    note(
        |it| !it.left_out.is_empty(),
        "had observers or replicas being added, which are omitted",
    );
}

/// Lets transactions work in a cluster that is too small for the defaults.
fn guess_state_log(out: &mut Writer, ids: &[u32], shared: &SortedMap<&str, &str>) {
    for (key, value) in [
        ("transaction.state.log.replication.factor", ids.len()),
        ("transaction.state.log.min.isr", 1),
    ] {
        if !shared.contains_key(key) {
            out.guess(
                &format!("config.{key}"),
                value,
                "the default needs 3 brokers",
            );
        }
    }
}

/// Writes the Kafka version, `[scenario] kafka`.
pub(super) fn write_version(out: &mut Writer, cluster: &Cluster) {
    let Some(stated) = cluster.version else {
        return out.guess(
            "kafka",
            quoted("4.3"),
            "the version of brokers and Java clients",
        );
    };
    let nearest = if stated.is_supported_broker() {
        stated
    } else {
        stated.clamp(KafkaVersion::OLDEST_BROKER, KafkaVersion::NEWEST)
    };
    out.set("kafka", quoted(&nearest.to_string()));
    if nearest != stated {
        out.note(&format!(
            "broker version {stated} is not simulated; using {nearest}"
        ));
    }
}

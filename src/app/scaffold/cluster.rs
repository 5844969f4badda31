//! The cluster part of `kdrill new`: writes the scenario's broker and `[[topic]]` tables from an
//! imported cluster description.

use crate::compact::SortedMap;
use crate::import::cluster::nodes::agreed;
use crate::import::cluster::{Cluster, Partition, Settings, Topic};
use crate::import::config::trailing_comment_hint;
use crate::kafka::config::catalog::Component;
use crate::kafka::config::{self, shown};
use crate::kafka::settings::TopicSettings;
use crate::kafka::version::KafkaVersion;
use crate::scenario::guesses::MARK;
use crate::sim::config::PARTITIONS_MAX;
use crate::text::number::plural;
use crate::text::strings::{abridged, escaped};

use super::{Writer, quoted};

/// The usual replication factor, and the default one of the transaction log.
const REPLICAS_GUESS: u32 = 3;
const PARTITIONS_GUESS: u32 = 12;

const APPEND_RATE: &str =
    r#"# append-rate = "20MiB/s"               # one broker's disk; unlimited by default"#;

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
    let mut values = cluster.nodes.values().filter_map(|it| it.settings.get(key));
    values.next()?.trim().parse().ok()
}

/// Kafka's default of `num.partitions` and `default.replication.factor`, if it applies.
fn kafka_default(cluster: &Cluster, topic: &Topic) -> Option<u32> {
    (topic.is_declared && cluster.has_broker_settings).then_some(1)
}

pub(super) fn partition_count(cluster: &Cluster, topic: &Topic) -> u32 {
    topic
        .count
        .max(topic.highest.map(|it| it + 1))
        .or(broker_default(cluster, "num.partitions"))
        .or(kafka_default(cluster, topic))
        .unwrap_or(PARTITIONS_GUESS)
}

fn known_factor(topic: &Topic) -> Option<u32> {
    let listed = topic.partitions.values().next();
    listed.map(|it| it.replicas.len() as u32).or(topic.factor)
}

fn known_min_isr(cluster: &Cluster, topic: &Topic) -> Option<u32> {
    let own = topic.configs.get("min.insync.replicas");
    own.and_then(|it| it.parse().ok())
        .or(broker_default(cluster, "min.insync.replicas"))
}

fn replication_factor(cluster: &Cluster, topic: &Topic) -> u32 {
    let guess = broker_default(cluster, "default.replication.factor")
        .or(kafka_default(cluster, topic))
        .unwrap_or(REPLICAS_GUESS.max(known_min_isr(cluster, topic).unwrap_or(1)));
    known_factor(topic).unwrap_or(guess.min(cluster.nodes.len() as u32))
}

/// The guess for a topic that may have a `min.insync.replicas` of its own.
fn min_isr_guess(cluster: &Cluster, topic: &Topic) -> Option<u32> {
    let factor = replication_factor(cluster, topic);
    if known_factor(topic).is_none() {
        return (factor > 2 && !cluster.has_broker_settings && topic.configs.is_empty())
            .then_some(2);
    }
    let lacks_configs = !topic.partitions.is_empty() && !topic.lists_configs && !topic.is_declared;
    (factor > 1 && lacks_configs && known_min_isr(cluster, topic).is_none()).then_some(1)
}

/// Writes the brokers and topics.
pub(super) fn write(
    out: &mut Writer,
    cluster: &Cluster,
    is_transactional: bool,
) -> Result<(), String> {
    let (internal, topics): (Vec<_>, Vec<_>) =
        cluster.topics.iter().partition(|it| is_internal(&it.name));
    let total: u64 = topics
        .iter()
        .map(|it| u64::from(partition_count(cluster, it)))
        .sum();
    if total > u64::from(PARTITIONS_MAX) {
        return Err(format!(
            "error: the topics have {total} partitions, and a run has at most {PARTITIONS_MAX}; \
             describe only those that matter"
        ));
    }
    write_brokers(out, cluster, is_transactional);
    if !internal.is_empty() {
        out.note(&format!(
            "internal topics are omitted: {}",
            abridged(&internal.iter().map(|it| &it.name).collect::<Vec<_>>())
        ));
    }
    for topic in topics {
        write_topic(out, cluster, topic);
    }
    Ok(())
}

fn write_brokers(out: &mut Writer, cluster: &Cluster, is_transactional: bool) {
    let nodes = &cluster.nodes;
    out.line("\n[cluster]");
    let is_numbered = nodes.keys().copied().eq(1..=nodes.len() as u32);
    if is_numbered {
        let hint = "--describe imports the real brokers";
        out.set_or_guess("brokers", nodes.len(), cluster.is_count_known, hint);
    }
    if !cluster.controllers.is_empty() {
        let ids = &cluster.controllers;
        let hint = "the brokers that are also controllers";
        out.set_or_guess(
            "controllers",
            format_args!("{ids:?}"),
            cluster.is_count_known,
            hint,
        );
    }
    out.guess("link.rtt", quoted("1ms"), "between every pair");
    out.guess("link.bandwidth", quoted("1Gbit/s"), "of each link");
    out.line(APPEND_RATE);
    let disk = nodes.values().find_map(|it| it.disk_bytes);
    let disk = disk.filter(|_| nodes.values().all(|it| it.disk_bytes == disk));
    write_disk(out, disk);
    let shared = agreed(nodes.values());
    write_settings(out, cluster, Component::Broker, "brokers", &shared);
    guess_settings(out, cluster, &shared);
    if is_transactional && nodes.len() < REPLICAS_GUESS as usize {
        guess_state_log(out, nodes.len(), &shared);
    }
    if nodes
        .values()
        .any(|it| it.settings.contains_key("authorizer.class.name"))
    {
        out.note("no ACL is imported, so every client is authorized; add [[acl]] tables");
    }
    for (id, node) in nodes {
        let mut own = node.settings.clone();
        own.retain(|key, _| !shared.contains_key(key));
        let own_disk = node.disk_bytes.filter(|_| disk.is_none());
        if is_numbered && own.is_empty() && own_disk.is_none() && node.guessed_rack.is_none() {
            continue;
        }
        out.line("\n[[broker]]");
        out.set_or_guess(
            "id",
            id,
            cluster.brokers.contains(id),
            "no input gives this id",
        );
        if let Some(rack) = &node.guessed_rack {
            out.guess("rack", quoted(rack), "no input names the zones");
        }
        write_disk(out, own_disk);
        write_settings(
            out,
            cluster,
            Component::Broker,
            &format!("broker {id}"),
            &own,
        );
    }
}

/// Marks the broker settings that no input gives a value.
fn guess_settings(out: &mut Writer, cluster: &Cluster, shared: &Settings) {
    for key in &cluster.unknown {
        if !shared.contains_key(key) {
            out.guess_default(Component::Broker, key);
        }
    }
    let inherits_min_isr = |topic: &Topic| {
        min_isr_guess(cluster, topic).is_none()
            && replication_factor(cluster, topic) > 1
            && !is_internal(&topic.name)
            && !topic.lists_configs
            && !topic.configs.contains_key("min.insync.replicas")
    };
    if !cluster.has_broker_settings && cluster.topics.iter().any(inherits_min_isr) {
        guess_min_isr(out, 1);
    }
}

fn guess_min_isr(out: &mut Writer, replicas: u32) {
    let hint = match replicas {
        1 => "Kafka's default; 2 is usual",
        _ => "usual for 3 replicas",
    };
    out.guess("config.min.insync.replicas", replicas, hint);
}

fn write_disk(out: &mut Writer, bytes: Option<u64>) {
    let size = bytes.map(|bytes| match bytes % (1 << 30) {
        0 => format!("{}GiB", bytes >> 30),
        _ => format!("{bytes}B"),
    });
    if let Some(size) = size {
        out.set("disk-size", quoted(&size));
    }
}

/// Writes the settings that affect a run. The others become comments, with a note.
fn write_settings(
    out: &mut Writer,
    cluster: &Cluster,
    component: Component,
    subject: &str,
    settings: &Settings,
) {
    let version = version(cluster);
    let mut kept = Vec::new();
    let mut skipped = Vec::new();
    for (key, value) in settings {
        let value = shown(key, value);
        if !component.simulates(key) {
            out.line(escaped(&format!("# config.{key} = {}", quoted(value))));
            skipped.push(key);
            continue;
        }
        let pair = [(key.clone(), value.to_owned())];
        let problems = match component {
            Component::Topic => {
                config::topic::validate(version, &TopicSettings::defaults(), &pair).err()
            }
            _ => config::broker::validate(version, &pair).err(),
        };
        match problems.into_iter().flatten().next() {
            Some(problem) => {
                let hint = trailing_comment_hint(value).map(|it| format!("; {it}"));
                out.note(&format!(
                    "{subject}: omitted because Kafka {} rejects it: {}{}",
                    version.major,
                    problem.text,
                    hint.unwrap_or_default()
                ));
                out.guess_default(component, key);
            }
            None => kept.push((key, value)),
        }
    }
    if !skipped.is_empty() {
        out.note(&format!("{subject}: not simulated: {}", abridged(&skipped)));
    }
    for (key, value) in kept {
        out.config(key, value);
    }
}

fn write_topic(out: &mut Writer, cluster: &Cluster, topic: &Topic) {
    out.line("\n[[topic]]");
    out.set("name", quoted(&topic.name));
    let count = partition_count(cluster, topic);
    let is_known = topic.count == Some(count);
    out.set_or_guess("partitions", count, is_known, "no input gives the count");
    let listed = topic.partitions.values().next().map(|it| it.replicas.len());
    if listed.is_none() && topic.count.is_some() && !is_known {
        let name = &topic.name;
        out.note(&format!(
            "{name}: the inputs list more partitions than stated; using {count}"
        ));
    }
    let factor = replication_factor(cluster, topic);
    out.set_or_guess(
        "replication-factor",
        factor,
        known_factor(topic).is_some(),
        "no input gives the replicas",
    );
    match listed {
        Some(factor) => write_replicas(out, cluster, topic, count, factor),
        None => guess_replicas(out, cluster, count, factor as usize),
    }
    write_settings(out, cluster, Component::Topic, &topic.name, &topic.configs);
    if let Some(replicas) = min_isr_guess(cluster, topic) {
        guess_min_isr(out, replicas);
    }
}

/// Places replicas round robin, but in as many racks as possible, as Kafka does.
fn guess_replicas(out: &mut Writer, cluster: &Cluster, count: u32, factor: usize) {
    let nodes = &cluster.nodes;
    if nodes.values().any(|it| it.rack().is_none()) {
        return out.line("# guessed: round-robin replicas");
    }
    let mut loads = SortedMap::<u32, u32>::new();
    out.line("replicas = [                            # guessed: spread over the racks");
    for leader in nodes.keys().cycle().take(count as usize) {
        let mut replicas = vec![*leader];
        while replicas.len() < factor {
            let in_rack = |id: &u32| {
                replicas
                    .iter()
                    .filter(|it| nodes[*it].rack() == nodes[id].rack())
                    .count()
            };
            let free = nodes.keys().filter(|id| !replicas.contains(id));
            let Some(&next) = free.min_by_key(|id| (in_rack(id), loads.get(*id).copied())) else {
                break;
            };
            *loads.entry(next).or_default() += 1;
            replicas.push(next);
        }
        out.line(format_args!("    {replicas:?},"));
    }
    out.line("]");
}

fn write_replicas(out: &mut Writer, cluster: &Cluster, topic: &Topic, count: u32, factor: usize) {
    let mut leaders = Vec::new();
    let is_complete = (0..count).all(|it| topic.partitions.contains_key(&it));
    out.set_or_guess(
        "replicas",
        "[",
        is_complete,
        "some partitions are not listed",
    );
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
    note_differences(out, topic, count);
}

/// Says in what the scenario's topic of `count` partitions differs from the listed one.
fn note_differences(out: &mut Writer, topic: &Topic, count: u32) {
    let name = &topic.name;
    let listed = topic.partitions.len();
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
        is_under_replicated,
        "had replicas outside the ISR; the scenario starts with all in sync",
    );
    note(
        |it| !it.left_out.is_empty(),
        "had observers or replicas being added, which are omitted",
    );

    if topic.partitions.values().any(is_under_replicated) {
        out.line(format_args!(
            "{MARK}: all replicas in sync; your listing has replicas outside the ISR"
        ));
    }
}

fn is_under_replicated(partition: &Partition) -> bool {
    let mut replicas = partition.replicas.iter();
    replicas.any(|id| !partition.isr.contains(id))
}

/// Lets transactions work in a cluster that is too small for the defaults.
fn guess_state_log(out: &mut Writer, brokers: usize, shared: &Settings) {
    for (key, value) in [
        ("transaction.state.log.replication.factor", brokers),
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

/// The simulated version that is nearest to the oldest stated one.
fn version(cluster: &Cluster) -> KafkaVersion {
    match cluster.versions.first() {
        Some(stated) if stated.is_supported_broker() => *stated,
        Some(&stated) => stated.clamp(KafkaVersion::OLDEST_BROKER, KafkaVersion::NEWEST),
        None if cluster.uses_zookeeper => KafkaVersion::LAST_WITH_ZOOKEEPER,
        None => KafkaVersion::DEFAULT,
    }
}

/// Writes the Kafka version, `[scenario] kafka`.
pub(super) fn write_version(out: &mut Writer, cluster: &Cluster) {
    let nearest = version(cluster);
    let Some(&stated) = cluster.versions.first() else {
        let line = quoted(&format!("{}.{}", nearest.major, nearest.minor));
        return out.guess("kafka", line, "the version of brokers and Java clients");
    };
    out.set("kafka", quoted(&nearest.to_string()));
    if cluster.versions.len() > 1 {
        out.note(&format!(
            "the brokers' versions differ; using the oldest, {stated}"
        ));
    }
    if nearest != stated {
        out.note(&format!(
            "broker version {stated} is not simulated; using {nearest}"
        ));
    }
}

//! Limits that a `kdrill learn` challenge puts on producer and topic settings, checked against the
//! settings' effective values in the running simulation.

use crate::insight::observation::names;
use crate::kafka::config::catalog::{Component, Pairs};
use crate::kafka::config::shown;
use crate::kafka::settings::Acks;
use crate::kafka::version::KafkaVersion;
use crate::sim::Simulation;
use crate::sim::config::{ClientConfig, Config};
use crate::sim::ids::{ProducerIndex, TopicIndex};
use crate::text::{number, pattern};

/// librdkafka's keys for which 0 means no limit.
const UNLIMITED_AT_ZERO: [&str; 3] = [
    "queue.buffering.max.messages",
    "message.timeout.ms",
    "delivery.timeout.ms",
];

/// A bound on one setting of a topic or of some producers.
#[derive(Debug)]
pub(crate) struct Limit {
    /// The last part of its path, such as `buffer.memory` or `partitions`.
    pub(crate) key: String,
    /// The producer or topic in its path, if the scenario has others.
    pub(crate) owner: Option<String>,
    /// The affected producers or topic, each with its value in the unchanged scenario.
    pub(crate) subjects: Vec<(Subject, Reading)>,
    pub(crate) at_least: Option<f64>,
    pub(crate) at_most: Option<f64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Subject {
    Client(ProducerIndex),
    Partitions(TopicIndex),
    ReplicationFactor(TopicIndex),
    MinIsr(TopicIndex),
}

/// The effective value of a setting.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Reading {
    /// Infinite for `acks=all`, and where there is no limit.
    Number(f64),
    Word(String),
}

impl Limit {
    /// A limit that keeps the setting at `path` as it is; `None` if there is no such setting.
    pub(crate) fn of(path: &str, config: &Config) -> Option<Self> {
        let (table, rest) = path.split_once('.')?;
        let ((key, subjects), all) = match table {
            "producer" => (of_producers(rest, config)?, config.producers.len()),
            "topic" => (of_topic(rest, config)?, config.topics.len()),
            _ => return None,
        };
        let owner = rest.strip_suffix(key)?.trim_end_matches(".config.");
        let owner =
            Some(owner.trim_end_matches('.')).filter(|it| *it != "*" && subjects.len() < all);
        (!subjects.is_empty()).then(|| Self {
            key: key.to_owned(),
            owner: owner.map(str::to_owned),
            subjects,
            at_least: None,
            at_most: None,
        })
    }

    /// The rule, such as `buffer.memory at most 32 MiB`.
    pub(crate) fn rule(&self) -> String {
        let show = |it| self.show(&Reading::Number(it));
        let bound = match (self.at_least.map(show), self.at_most.map(show)) {
            (Some(least), Some(most)) => format!("from {least} to {most}"),
            (Some(least), None) => format!("at least {least}"),
            (None, Some(most)) => format!("at most {most}"),
            (None, None) => "unchanged".to_owned(),
        };
        match &self.owner {
            Some(owner) => format!("{} of {owner} {bound}", self.key),
            None => format!("{} {bound}", self.key),
        }
    }

    /// Each subject's value now, and whether it is within the limit.
    pub(crate) fn readings(
        &self,
        simulation: &Simulation,
    ) -> impl Iterator<Item = (Reading, bool)> {
        self.subjects.iter().map(|(subject, original)| {
            let now = read(*subject, &self.key, simulation);
            let holds = match (&now, self.at_least, self.at_most) {
                (_, None, None) => now == *original,
                (Reading::Number(now), least, most) => {
                    least.is_none_or(|it| it <= *now) && most.is_none_or(|it| *now <= it)
                }
                (Reading::Word(_), ..) => false,
            };
            (now, holds)
        })
    }

    pub(crate) fn show(&self, reading: &Reading) -> String {
        let is_size = matches!(
            self.key.rsplit('.').next(),
            Some("memory" | "size" | "bytes")
        );
        match *reading {
            Reading::Word(ref word) => shown(&self.key, word).to_owned(),
            Reading::Number(f64::INFINITY) if self.key.ends_with("acks") => "all".to_owned(),
            Reading::Number(f64::INFINITY) => "unlimited".to_owned(),
            Reading::Number(it) if it < 1000.0 => it.to_string(),
            // Other sizes would be rounded, and could look equal to their bound.
            Reading::Number(it) if is_size && (it as u64).is_power_of_two() => {
                number::bytes(it as u64).replace(".0 ", " ")
            }
            Reading::Number(it) => number::count(it as u64),
        }
    }
}

/// The names that a producer's table can have: its own, or that of a table with a `count`.
pub(super) fn tables_of(producer: &str) -> impl Iterator<Item = &str> {
    [producer, names::service(producer)].into_iter()
}

type Subjects<'a> = (&'a str, Vec<(Subject, Reading)>);

fn of_producers<'a>(path: &'a str, config: &Config) -> Option<Subjects<'a>> {
    let (name, key) = path.split_once(".config.")?;
    let subjects = (0..)
        .map(ProducerIndex)
        .zip(&config.producers)
        .filter(|(_, it)| tables_of(&it.name).any(|table| pattern::matches(name, table)))
        .filter(|(_, it)| it.client.component().find(key).is_some())
        .map(|(index, it)| {
            (
                Subject::Client(index),
                of_client(key, &it.client, &it.given),
            )
        });
    Some((key, subjects.collect()))
}

fn of_topic<'a>(path: &'a str, config: &Config) -> Option<Subjects<'a>> {
    let mut topics = (0..).map(TopicIndex).zip(&config.topics);
    topics.find_map(|(index, topic)| {
        let key = path.strip_prefix(&topic.name)?.strip_prefix('.')?;
        let topic = topic.existing.as_ref()?;
        let (subject, value) = match key {
            "partitions" => (Subject::Partitions(index), topic.replicas.len() as u32),
            "replication-factor" => (
                Subject::ReplicationFactor(index),
                topic.replicas.first()?.len() as u32,
            ),
            "config.min.insync.replicas" => {
                (Subject::MinIsr(index), topic.settings.min_insync_replicas)
            }
            _ => return None,
        };
        let subjects = vec![(subject, Reading::Number(value.into()))];
        Some((key.trim_start_matches("config."), subjects))
    })
}

fn read(subject: Subject, key: &str, simulation: &Simulation) -> Reading {
    let value = match subject {
        Subject::Client(it) => {
            let given = simulation.client_properties(it);
            return of_client(key, simulation.client_settings(it), given);
        }
        Subject::Partitions(topic) => Some(simulation.partitions_of(topic)),
        Subject::ReplicationFactor(topic) => {
            let topic = simulation.config().topics[topic.index()].existing.as_ref();
            topic.and_then(|it| Some(it.replicas.first()?.len() as u32))
        }
        Subject::MinIsr(topic) => simulation
            .topic_settings(topic)
            .map(|it| it.min_insync_replicas),
    };
    Reading::Number(value.unwrap_or(0).into())
}

/// The effective value of a client setting, which may depend on other settings.
fn of_client(key: &str, client: &ClientConfig, given: &Pairs) -> Reading {
    let version = client.java().map_or(KafkaVersion::DEFAULT, |it| it.version);
    let component = client.component();
    let is_unlimited = component == Component::Librdkafka && UNLIMITED_AT_ZERO.contains(&key);
    match (key, client.acks()) {
        ("acks" | "request.required.acks", Some(acks)) => Reading::Number(match acks {
            Acks::None => 0.0,
            Acks::Leader => 1.0,
            Acks::All => f64::INFINITY,
        }),
        ("enable.idempotence", _) => Reading::Word(client.is_idempotent().to_string()),
        ("max.in.flight.requests.per.connection" | "max.in.flight", _) => {
            Reading::Number(client.max_in_flight().into())
        }
        _ => match component.number_or_text(version, given, key) {
            Ok(0.0) if is_unlimited => Reading::Number(f64::INFINITY),
            Ok(number) => Reading::Number(number),
            Err(text) => Reading::Word(text),
        },
    }
}

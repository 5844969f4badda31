//! The rows of the dashboard's producer controls dialog: the client, application and topic settings
//! that can be tuned, and their current values.

use super::steps::Scale;
use crate::command::units::show_millionths;
use crate::command::{self, ClientVersion};
use crate::compact::{Sort, SortedSet};
use crate::kafka::config::{DefaultValue, shown};
use crate::scenario::challenge::Challenge;
use crate::session::Session;
use crate::session::what_if::keys::KEY;
use crate::session::what_if::{PARTITIONER_CLASS, TOPIC_KEYS, is_incompressible};
use crate::sim::command::deploy::generates_values;
use crate::sim::config::{LoadConfig, RATE_MAX, Rate, ValueConfig};
use crate::sim::ids::{ProducerIndex, TopicIndex};
use crate::sim::view::ProcessState;
use crate::tui::keys::line_edit::LineEdit;

/// A key, and its meaning in at most 34 cells.
type Main = (&'static str, &'static str);

const JAVA: [Main; 10] = [
    ("buffer.memory", "memory for all unacked batches"),
    ("batch.size", "bytes per batch and partition"),
    ("linger.ms", "wait for a batch to fill"),
    ("compression.type", "codec for whole batches"),
    ("acks", "replicas that must have a write"),
    ("enable.idempotence", "retries keep order, no duplicates"),
    (IN_FLIGHT, "unanswered requests per broker"),
    ("max.block.ms", "longest that send() may block"),
    ("delivery.timeout.ms", "longest until a record fails"),
    ("request.timeout.ms", "longest wait for a response"),
];
const LIBRDKAFKA: [Main; 12] = [
    ("queue.buffering.max.messages", "messages until QUEUE_FULL"),
    ("queue.buffering.max.kbytes", "value bytes until QUEUE_FULL"),
    ("batch.size", "bytes per batch and partition"),
    ("batch.num.messages", "messages per batch"),
    ("linger.ms", "wait for a batch to fill"),
    ("compression.type", "codec for whole batches"),
    ("acks", "replicas that must have a write"),
    ("enable.idempotence", "retries keep order, no duplicates"),
    (IN_FLIGHT, "unanswered requests per broker"),
    ("message.timeout.ms", "longest until a message fails"),
    ("request.timeout.ms", "broker's wait for its replicas"),
    ("socket.timeout.ms", "longest wait for a response"),
];
const JAVA_PARTITIONER: [Main; 2] = [
    (PARTITIONER_CLASS, "maps a key to a partition"),
    ("partitioner.ignore.keys", "spread keyed records too"),
];
const LIBRDKAFKA_PARTITIONER: [Main; 1] = [("partitioner", "maps a key to a partition")];
const TRANSACTION_TIMEOUT: Main = ("transaction.timeout.ms", "longest that one may stay open");
const IN_FLIGHT: &str = "max.in.flight.requests.per.connection";

/// One row of the controls.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Control {
    /// The key as `what-if` accepts it.
    pub(crate) key: String,
    pub(crate) name: String,
    pub(crate) meaning: String,
    pub(crate) scale: Scale,
    /// The values of a challenge's control, which has no scale.
    pub(crate) variants: Vec<String>,
    source: Source,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Source {
    Rate,
    RecordSize,
    CompressesTo,
    Client,
    Key,
    Partitions(TopicIndex),
    ReplicationFactor(TopicIndex),
    MinIsr(TopicIndex),
    /// The index of a control of the challenge.
    Challenge(usize),
}

/// The main settings of a producer; with a search, every setting that matches it.
pub(crate) fn list(session: &Session, producer: ProducerIndex, search: &LineEdit) -> Vec<Control> {
    // A rewind removes a producer that a command has started.
    let Some((client, _)) = session.names().client(producer) else {
        return Vec::new();
    };
    let component = client.component();
    let of_client = |(name, meaning): Main| {
        let scale = Scale::of(name, component.find(name)?);
        Some(Control::new((name, meaning), scale, Source::Client))
    };
    let (main, partitioner): (&[Main], &[Main]) = match client {
        ClientVersion::Java(version) if version.at_least(3, 3) => (&JAVA, &JAVA_PARTITIONER),
        ClientVersion::Java(_) => (&JAVA, &JAVA_PARTITIONER[..1]),
        ClientVersion::Rdkafka(_) => (&LIBRDKAFKA, &LIBRDKAFKA_PARTITIONER),
    };
    let mut all = of_application(&session.simulation().config().producers[producer.index()].loads);
    all.extend(main.iter().copied().filter_map(of_client));
    let settings = session.simulation().client_settings(producer);
    all.extend(
        settings
            .transactional_id()
            .and_then(|_| of_client(TRANSACTION_TIMEOUT)),
    );
    all.extend(of_topic(session, producer).into_iter().flatten());
    // These come last, because key scripts count the rows above them.
    all.extend(partitioner.iter().copied().filter_map(of_client));
    if let forms @ [_, ..] = session.key_forms(producer) {
        let key = (KEY, "salt, divide or drop the key");
        all.push(Control::new(key, Scale::Choices(forms), Source::Key));
    }
    if let Some(challenge) = session.challenge() {
        all = of_challenge(challenge, all, session.names().producer_name(producer));
    }
    if !search.is_empty() {
        let canonical = |name: &str| component.find(name).map(|key| key.name);
        let is_found = |name: &str, help: &str| search.is_found_in(&format!("{name} {help}"));
        all.retain(|it| is_found(&it.name, &it.meaning));
        let mut listed: SortedSet<_> = all.iter().map(|it| canonical(&it.name)).collect();
        let others = command::producer_keys(producer, session.names()).into_iter();
        let others = others.filter(|it| is_found(it.0, it.1) && listed.insert(canonical(it.0)));
        all.extend(others.filter_map(of_client));
        // Matches by name come before matches by meaning.
        all.stable_sort_by_key(|it| !search.is_found_in(&it.name));
    }
    all
}

/// The row that Up reaches from the first. Key scripts expect the topic's rows there, so the rows
/// about keys that follow them do not count.
pub(crate) fn wrap_target(rows: &[Control]) -> usize {
    let is_about_keys = |row: &Control| {
        let mut names = JAVA_PARTITIONER.iter().chain(&LIBRDKAFKA_PARTITIONER);
        row.source == Source::Key || names.any(|(name, _)| *name == row.name)
    };
    let last = rows.iter().rposition(|row| !is_about_keys(row));
    last.unwrap_or(rows.len().saturating_sub(1))
}

/// The controls of a challenge, and then those of `usual` that it lets the learner change.
fn of_challenge(challenge: &Challenge, usual: Vec<Control>, producer: &str) -> Vec<Control> {
    let declared = challenge
        .controls
        .iter()
        .enumerate()
        .map(|(index, it)| Control {
            variants: it.variants.iter().map(|it| it.name.clone()).collect(),
            ..Control::new(
                (&it.name, &it.meaning),
                Scale::Choices(&[]),
                Source::Challenge(index),
            )
        });
    let allows_load = |key| challenge.allows_path(&format!("producer.{producer}.load.1.{key}"));
    let is_allowed = |it: &Control| match it.source {
        _ if challenge
            .controls
            .iter()
            .any(|declared| declared.name == it.key) =>
        {
            false
        }
        Source::Client => true,
        Source::Rate => allows_load("rate"),
        Source::Key => allows_load(KEY),
        Source::RecordSize | Source::CompressesTo => allows_load("value"),
        _ => challenge.allows_path(&it.key),
    };
    declared
        .chain(usual.into_iter().filter(is_allowed))
        .collect()
}

fn of_application(loads: &[LoadConfig]) -> Vec<Control> {
    let rate = ("rate", "records/s that the app sends");
    let size = ("record-size", "bytes in each value");
    let ratio = ("compresses-to", "what a codec leaves of a value");
    let mut all = Vec::new();
    if !loads.is_empty() {
        all.push(Control::new(rate, Scale::RATE, Source::Rate));
    }
    if !loads.is_empty() && loads.iter().all(generates_values) {
        all.push(Control::new(size, Scale::RECORD_SIZE, Source::RecordSize));
        all.push(Control::new(ratio, Scale::RATIO, Source::CompressesTo));
    }
    all
}

/// The settings of the first topic that a producer sends to, if the scenario creates it.
fn of_topic(session: &Session, producer: ProducerIndex) -> Option<[Control; 3]> {
    let config = session.simulation().config();
    let index = session.first_topic(producer)?;
    let topic = &config.topics[index.index()].name;
    let control = |(name, path): (&str, &str), meaning, scale, source| Control {
        key: format!("topic.{topic}.{path}"),
        ..Control::new((name, meaning), scale, source)
    };
    let [partitions, replicas, min_isr] = TOPIC_KEYS;
    let count = Scale::PARTITIONS;
    let brokers = Scale::Each(config.brokers.len() as u64);
    Some([
        control(
            partitions,
            "partitions of the topic",
            count,
            Source::Partitions(index),
        ),
        control(
            replicas,
            "copies of each partition",
            brokers,
            Source::ReplicationFactor(index),
        ),
        control(
            min_isr,
            "copies that acks=all needs",
            brokers,
            Source::MinIsr(index),
        ),
    ])
}

impl Control {
    fn new((name, meaning): (&str, &str), scale: Scale, source: Source) -> Self {
        Self {
            key: name.to_owned(),
            name: name.to_owned(),
            meaning: meaning.to_owned(),
            scale,
            variants: Vec::new(),
            source,
        }
    }

    /// The neighbour of `value`, where the stepping began at `original`; `None` at either end.
    pub(crate) fn step(&self, original: &str, value: &str, by: isize) -> Option<String> {
        match self.variants.iter().position(|it| it == value) {
            Some(index) => self.variants.get(index.checked_add_signed(by)?).cloned(),
            None => self.scale.step(original, value, by),
        }
    }

    /// Whether `deploy` can change the setting in a running simulation.
    pub(crate) const fn is_deployable(&self) -> bool {
        matches!(
            self.source,
            Source::Rate | Source::RecordSize | Source::CompressesTo | Source::Client
        )
    }

    /// The topic whose partition count this is.
    pub(crate) const fn grown_topic(&self) -> Option<TopicIndex> {
        match self.source {
            Source::Partitions(topic) => Some(topic),
            _ => None,
        }
    }

    /// A warning if the setting cannot help at this value.
    pub(crate) fn caveat(&self, value: &str, loads: &[LoadConfig]) -> Option<String> {
        let is_codec = self.source == Source::Client && self.scale == Scale::CODECS;
        (is_codec && value != "none" && is_incompressible(loads)).then(|| {
            format!("{value} cannot help: these values are incompressible (compresses-to 1).")
        })
    }

    /// The value now, as it would be typed; empty if there is none.
    pub(crate) fn value(&self, session: &Session, producer: ProducerIndex) -> String {
        let simulation = session.simulation();
        let config = session.simulation().config();
        let loads = &config.producers[producer.index()].loads;
        let replicas = |topic: TopicIndex| {
            config.topics[topic.index()]
                .existing
                .as_ref()?
                .replicas
                .first()
        };
        let number = match self.source {
            Source::Client => return client_value(session, producer, &self.name),
            Source::Challenge(index) => {
                let sets = &session.scenario().origin.overrides.set;
                let chosen = session
                    .challenge()
                    .and_then(|it| it.controls.get(index)?.chosen(sets));
                return chosen.map(|it| it.name.clone()).unwrap_or_default();
            }
            Source::Key => return session.key_form(producer).to_owned(),
            Source::Rate => return rate(session, producer, loads),
            Source::CompressesTo => {
                return show_millionths(loads[0].compresses_to_ppm.map_or(1_000_000, u64::from));
            }
            Source::RecordSize => match loads[0].values {
                ValueConfig::Uniform(min, max) => Some(min.midpoint(max)),
                ref values => values.fixed(),
            },
            Source::Partitions(topic) => Some(simulation.partitions_of(topic)),
            Source::ReplicationFactor(topic) => replicas(topic).map(|it| it.len() as u32),
            Source::MinIsr(topic) => simulation
                .topic_settings(topic)
                .map(|it| it.min_insync_replicas),
        };
        number.map(|it| it.to_string()).unwrap_or_default()
    }

    /// The help line for the setting, from the configuration catalog if it is a client's.
    pub(crate) fn help(&self, session: &Session, producer: ProducerIndex) -> String {
        let component = session.simulation().client_settings(producer).component();
        let loads = &session.simulation().config().producers[producer.index()].loads;
        match (self.source, component.find(&self.name)) {
            (Source::Client, Some(key)) if component.simulates(&self.name) => key.help.to_owned(),
            (Source::Client, _) => "Not simulated: it has no effect on the run.".to_owned(),
            (Source::Rate, _) if loads.iter().any(|it| it.records_max.is_some()) => {
                "The application sends a fixed number of records at this rate.".to_owned()
            }
            (Source::CompressesTo, _) => {
                "At 1, values are random bytes and no codec helps.".to_owned()
            }
            (Source::Key, _) => {
                "A salted key loses its order; sub-keys keep it for each user.".to_owned()
            }
            (Source::Partitions(_), _) => {
                "Partitions added to a running topic move keys, but not their records.".to_owned()
            }
            (Source::Challenge(_), _) => format!("One of: {}.", self.variants.join(", ")),
            _ if self.is_deployable() => {
                "A property of the application, not of the client.".to_owned()
            }
            _ => "A property of the topic; only a what-if changes it here.".to_owned(),
        }
    }
}

/// The application's target send rate; its first scheduled rate while it is not running.
fn rate(session: &Session, producer: ProducerIndex, loads: &[LoadConfig]) -> String {
    let view = session.simulation().producer(producer);
    let first = |load: &LoadConfig| match &load.rate {
        Rate::Max => None,
        Rate::Steps(steps) => Some(steps.first().map_or(0, |it| it.micro_records_per_second)),
    };
    let planned: Option<u64> = loads.iter().map(first).sum();
    match planned {
        None if view.rate_asked >= RATE_MAX as f64 => "max".to_owned(),
        Some(planned) if view.state != ProcessState::Running => show_millionths(planned),
        _ => show_millionths((view.rate_asked * 1e3).round() as u64 * 1_000),
    }
}

/// The value that the client runs with, without secrets.
pub(crate) fn client_value(session: &Session, producer: ProducerIndex, name: &str) -> String {
    let Some((client, given)) = session.names().client(producer) else {
        return String::new();
    };
    let component = client.component();
    let settings = session.simulation().client_settings(producer);
    let default = component.find(name).map(|key| match client {
        ClientVersion::Java(version) => key.default(version),
        ClientVersion::Rdkafka(_) => key.default_of_newest(),
    });
    match (name, component.given(given, name), default) {
        // The clients may override these two, so show the effective values.
        ("enable.idempotence", ..) => settings.is_idempotent().to_string(),
        (IN_FLIGHT, ..) => settings.max_in_flight().to_string(),
        (_, Some((_, value)), _) => shown(name, value).to_owned(),
        (_, None, Some(DefaultValue::Text(value))) => value.to_owned(),
        _ => String::new(),
    }
}

//! Parses metric paths such as `producer.trips.buffer-available-bytes`.
//!
//! Names may contain dots. If a path is ambiguous, the longest name wins.

use std::fmt;

use super::inventory;
use super::registry::{Definition, Metric, Scope};
use super::subject::{Statistics, Subject};
use crate::compact::Sort;
use crate::insight::observation::names;
use crate::insight::observation::outcome::RecordOutcome;
use crate::sim::config::Config;
use crate::sim::fact::Node;
use crate::sim::ids::{
    BrokerIndex, ConsumerIndex, GroupIndex, ProducerIndex, TopicIndex, TopicPartition,
};
use crate::sim::simulation::monitoring::Voter;
use crate::text::strings;

const ROOTS: [&str; 8] = [
    "producer",
    "consumer",
    "broker",
    "controller",
    "topic",
    "replica",
    "txn",
    "ledger",
];

/// From this length, an unknown name gets the suggestion of a metric that contains it.
const PART_CHARS_MIN: usize = 3;

type Resolved = Result<Metric, PathProblem>;

/// The error for an invalid metric path.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PathProblem {
    /// The error message, without a full stop.
    pub message: String,
    /// The most similar valid name, if one is close.
    pub(crate) nearest: Option<String>,
}

impl PathProblem {
    pub(super) fn plain(message: String) -> Self {
        Self {
            message,
            nearest: None,
        }
    }

    pub(super) fn new<'a>(
        message: String,
        written: &str,
        known: impl IntoIterator<Item = &'a str>,
    ) -> Self {
        Self {
            message,
            nearest: strings::nearest(written, known).map(str::to_owned),
        }
    }
}

impl fmt::Display for PathProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)?;
        match &self.nearest {
            Some(nearest) => write!(f, "; did you mean `{nearest}`?"),
            None => Ok(()),
        }
    }
}

impl std::error::Error for PathProblem {}

/// Checks that a run of this configuration has the metric.
pub fn check(path: &str, config: &Config) -> Result<(), PathProblem> {
    resolve(path, config).map(drop)
}

pub fn resolve(path: &str, config: &Config) -> Resolved {
    let (root, rest) = split(path);
    let producers = config.producers.iter().map(|it| Some(it.name.as_str()));
    match root {
        "producer" => named("producer", producers, rest, |index, rest| {
            producer(ProducerIndex(index), rest, config)
        }),
        "consumer" => {
            let groups = config.groups.iter().map(|it| Some(it.name.as_str()));
            named("consumer group", groups, rest, |index, rest| {
                consumer(GroupIndex(index), rest, config)
            })
        }
        "broker" => of_broker(rest, config),
        "replica" => replica(rest, config),
        "controller" => {
            let subject = Subject::Controller(Voter::Active);
            find("controller", Scope::Controller.metrics(subject), rest)
        }
        "topic" => topic(rest, config, |topic, rest| match numbered(rest) {
            Some((number, name)) => {
                let subject = Subject::Partition(partition(topic, number, config)?);
                find("partition", Scope::Partition.metrics(subject), name)
            }
            None => find("topic", Scope::Topic.metrics(Subject::Topic(topic)), rest),
        }),
        "txn" => {
            let ids = config
                .producers
                .iter()
                .map(|it| it.client.transactional_id());
            named("transactional.id", ids, rest, |index, name| {
                let subject = Subject::Transaction(ProducerIndex(index));
                find("transaction", Scope::Transaction.metrics(subject), name)
            })
        }
        "ledger" if rest.contains('.') => named("producer", producers, rest, |index, name| {
            let subject = Subject::ProducerLedger(ProducerIndex(index));
            ledger(Scope::ProducerLedger.metrics(subject), name)
        }),
        "ledger" => ledger(Scope::Ledger.metrics(Subject::Ledger), rest),
        _ => {
            let roots = strings::listed(&ROOTS, "or");
            let message = format!("a metric path must begin with {roots}, not `{root}`");
            let mut problem = PathProblem::new(message, root, ROOTS);
            problem.nearest = full_path(path, config).or(problem.nearest);
            Err(problem)
        }
    }
}

/// The path of the first metric that has the last part of `path` as its name.
fn full_path(path: &str, config: &Config) -> Option<String> {
    let name = path.rsplit('.').next()?;
    let is_named =
        |it: &Definition| it.name.trim_start_matches("kdrill-") == name || it.name == name;
    Some(inventory::select(config, is_named).next()?.path(config))
}

fn producer(producer: ProducerIndex, rest: &str, config: &Config) -> Resolved {
    let is_java = config.producers[producer.index()].client.java().is_some();
    let statistics = |scope: Scope, object| scope.metrics(Subject::Rdkafka(producer, object));
    let simulator = Scope::Producer.metrics(Subject::Producer(producer));
    match split(rest) {
        ("topic", rest) if is_java => topic(rest, config, |topic, name| {
            let subject = Subject::JavaTopic(producer, topic);
            find("producer topic", Scope::JavaTopic.metrics(subject), name)
        }),
        ("topic", rest) => topic(rest, config, |topic, rest| {
            if let Some((number, name)) = numbered(rest) {
                let object = Statistics::Partition(partition(topic, number, config)?);
                let metrics = statistics(Scope::RdkafkaPartition, object);
                return find("librdkafka partition", metrics, name);
            }
            let metrics = statistics(Scope::RdkafkaTopic, Statistics::Topic(topic));
            find("librdkafka topic", metrics, rest)
        }),
        ("node", rest) if is_java => {
            let (id, name) = split(rest);
            let subject = Subject::JavaNode(producer, node(id, config)?);
            find("producer node", Scope::JavaNode.metrics(subject), name)
        }
        ("node", rest) => {
            let (id, name) = split(rest);
            let object = Statistics::Broker(broker(id, config)?);
            find(
                "librdkafka broker",
                statistics(Scope::RdkafkaBroker, object),
                name,
            )
        }
        _ if is_java => {
            let client = Scope::Java.metrics(Subject::Producer(producer));
            find("Java producer", simulator.chain(client), rest)
        }
        _ => {
            let client = statistics(Scope::Rdkafka, Statistics::Client);
            find("librdkafka producer", simulator.chain(client), rest)
        }
    }
}

fn of_broker(path: &str, config: &Config) -> Resolved {
    let (id, rest) = split(path);
    let broker = broker(id, config)?;
    match split(rest) {
        ("topic", rest) => topic(rest, config, |topic, name| {
            let subject = Subject::BrokerTopic(broker, topic);
            find("broker topic", Scope::BrokerTopic.metrics(subject), name)
        }),
        ("producer", rest) => {
            let producers = config.producers.iter().map(|it| Some(it.name.as_str()));
            named("producer", producers, rest, |index, name| {
                let subject = Subject::Quota(broker, ProducerIndex(index));
                find("quota", Scope::Quota.metrics(subject), name)
            })
        }
        _ => find(
            "broker",
            Scope::Broker.metrics(Subject::Broker(broker)),
            rest,
        ),
    }
}

fn replica(path: &str, config: &Config) -> Resolved {
    let (id, rest) = split(path);
    let broker = broker(id, config)?;
    topic(rest, config, |topic, rest| {
        let missing = || PathProblem::plain("missing partition number".to_owned());
        let (number, name) = numbered(rest).ok_or_else(missing)?;
        let subject = Subject::Replica(broker, partition(topic, number, config)?);
        find("replica", Scope::Replica.metrics(subject), name)
    })
}

fn consumer(group: GroupIndex, rest: &str, config: &Config) -> Resolved {
    if let ("topic", rest) = split(rest) {
        return topic(rest, config, |topic, rest| {
            if let Some((number, name)) = numbered(rest) {
                let subject = Subject::GroupPartition(group, partition(topic, number, config)?);
                return find(
                    "group partition",
                    Scope::GroupPartition.metrics(subject),
                    name,
                );
            }
            let subject = Subject::GroupTopic(group, topic);
            find("group topic", Scope::GroupTopic.metrics(subject), rest)
        });
    }
    let Some((number, name)) = numbered(rest) else {
        let simulator = Scope::Group.metrics(Subject::Group(group));
        let clients = Scope::GroupClient.metrics(Subject::GroupClient(group));
        return find("consumer group", simulator.chain(clients), rest);
    };
    let mut consumers = config.consumers.iter();
    let index = consumers.position(|it| it.group == group && u32::from(it.number) == number);
    let index = index.ok_or_else(|| {
        let group = names::group(config, group);
        PathProblem::plain(format!("consumer group `{group}` has no member {number}"))
    })?;
    let subject = Subject::Member(ConsumerIndex(index as u16));
    find("consumer", Scope::Member.metrics(subject), name)
}

/// A broker ID, or a bootstrap address: `-1`, `-2` and so on.
fn node(id: &str, config: &Config) -> Result<Node, PathProblem> {
    if let Some(Ok(number)) = id.strip_prefix('-').map(str::parse::<usize>)
        && (1..=config.brokers.len()).contains(&number)
    {
        return Ok(Node::Bootstrap(BrokerIndex(number as u16 - 1)));
    }
    broker(id, config).map(Node::Broker)
}

fn broker(id: &str, config: &Config) -> Result<BrokerIndex, PathProblem> {
    let index = config.brokers.iter().position(|it| id.parse() == Ok(it.id));
    index.map(|index| BrokerIndex(index as u16)).ok_or_else(|| {
        let ids: Vec<_> = config.brokers.iter().map(|it| it.id.to_string()).collect();
        let ids = ids.join(", ");
        PathProblem::plain(format!("unknown broker `{id}`; broker IDs are {ids}"))
    })
}

fn topic(path: &str, config: &Config, then: impl Fn(TopicIndex, &str) -> Resolved) -> Resolved {
    let topics = config.topics.iter().map(|it| Some(it.name.as_str()));
    named("topic", topics, path, |index, rest| {
        then(TopicIndex(index), rest)
    })
}

/// A partition that exists at the start or that the timeline adds.
fn partition(
    topic: TopicIndex,
    number: u32,
    config: &Config,
) -> Result<TopicPartition, PathProblem> {
    let count = config.partitions_planned(topic);
    if number < count {
        return Ok(TopicPartition { topic, number });
    }
    let name = names::topic(config, topic);
    Err(PathProblem::plain(format!(
        "topic `{name}` has no partition {number}; its partition count is {count}"
    )))
}

/// Tries each name that `path` begins with, longest first. `then` gets its index and the rest.
fn named<'a>(
    kind: &str,
    names: impl Iterator<Item = Option<&'a str>> + Clone,
    path: &str,
    then: impl Fn(u16, &str) -> Resolved,
) -> Resolved {
    let after = |name: &str| match path.strip_prefix(name)? {
        "" => Some(""),
        rest => rest.strip_prefix('.'),
    };
    let mut candidates: Vec<_> = names
        .clone()
        .enumerate()
        .filter_map(|(index, name)| Some((index as u16, after(name?)?)))
        .collect();
    candidates.stable_sort_by_key(|(_, rest)| rest.len());
    let results = candidates
        .into_iter()
        .map(|(index, rest)| then(index, rest));
    // The first success, or else the first error.
    results.min_by_key(Result::is_err).unwrap_or_else(|| {
        let (name, _) = split(path);
        let message = format!("unknown {kind} `{name}`");
        Err(PathProblem::new(message, name, names.flatten()))
    })
}

fn find(kind: &str, metrics: impl Iterator<Item = Metric> + Clone, name: &str) -> Resolved {
    if name.is_empty() {
        return Err(PathProblem::plain(format!("missing {kind} metric name")));
    }
    let found = metrics.clone().find(|it| it.definition().name == name);
    found.ok_or_else(|| {
        let known = metrics.clone().map(|it| it.definition().name);
        // A latency by batch hides the slow records of large batches.
        let longer = metrics
            .map(|it| it.by_record().unwrap_or(it).definition().name)
            .filter(|known| name.len() >= PART_CHARS_MIN && known.contains(name))
            .min_by_key(|it| it.len());
        PathProblem {
            message: format!("unknown {kind} metric `{name}`"),
            nearest: longer
                .or_else(|| strings::nearest(name, known))
                .map(str::to_owned),
        }
    })
}

/// [`find`] for a count of the ledger, by any spelling of its record outcome.
fn ledger(metrics: impl Iterator<Item = Metric> + Clone, name: &str) -> Resolved {
    let field = |outcome: RecordOutcome| outcome.terms().ledger;
    let outcome = RecordOutcome::named(name);
    find("ledger", metrics, outcome.and_then(field).unwrap_or(name)).map_err(|mut problem| {
        let is_typo = |near: &String| strsim::osa_distance(near, name) == 1;
        if !problem.nearest.as_ref().is_some_and(is_typo)
            && let Some(meant) = RecordOutcome::suggested(name)
        {
            problem.nearest = field(meant).map(str::to_owned);
            if problem.nearest.is_none() {
                let hint = format!("; `no = [\"{}\"]` checks that outcome", meant.keyword());
                problem.message.push_str(&hint);
            }
        }
        problem
    })
}

fn split(path: &str) -> (&str, &str) {
    path.split_once('.').unwrap_or((path, ""))
}

fn numbered(path: &str) -> Option<(u32, &str)> {
    let (number, rest) = split(path);
    Some((number.parse().ok()?, rest))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::testing::config;
    use crate::sim::tests::support::{rdkafka, world};

    fn problem(path: &str) -> String {
        resolve(path, &config()).unwrap_err().to_string()
    }

    #[test]
    fn every_metric_of_a_run_is_found_by_the_path_that_it_shows() {
        let config = config();
        let paths = [
            "producer.trips.buffer-available-bytes",
            "producer.trips.true-wait-share",
            "producer.trips.topic.events.byte-rate",
            "producer.trips.node.2.request-rate",
            "producer.trips.node.-1.request-rate",
            "broker.1.kdrill-disk-backlog-ms",
            "topic.events.kdrill-max-over-mean",
            "topic.events.2.LogEndOffset",
            "ledger.records-acked",
            "ledger.trips.eu.records-duplicated-by-epoch-bump",
        ];
        for path in paths {
            let metric =
                resolve(path, &config).unwrap_or_else(|problem| panic!("{path}: {problem}"));
            assert_eq!(metric.path(&config), path);
        }
    }

    #[test]
    fn a_path_with_dotted_names_resolves_to_the_longest_valid_name() {
        let config = config();
        let subject = |path| resolve(path, &config).unwrap().subject;
        assert_eq!(
            subject("producer.trips.eu.buffer-available-bytes"),
            Subject::Producer(ProducerIndex(1))
        );
        // `events` has no partition 3, but the topic `events.3` has the metric.
        let topic = TopicIndex(1);
        assert_eq!(
            subject("topic.events.3.kdrill-records-in"),
            Subject::Topic(topic)
        );
        assert_eq!(
            subject("topic.events.3.1.kdrill-records-in"),
            Subject::Partition(TopicPartition { topic, number: 1 })
        );
    }

    #[test]
    fn an_unknown_name_in_a_metric_path_is_rejected_with_a_hint() {
        assert_eq!(
            problem("producer.trips.buffer-avaliable-bytes"),
            "unknown Java producer metric `buffer-avaliable-bytes`; \
             did you mean `buffer-available-bytes`?"
        );
        assert_eq!(
            problem("producer.trip.record-send-rate"),
            "unknown producer `trip`; did you mean `trips`?"
        );
        assert_eq!(
            problem("topic.events.7.LogEndOffset"),
            "topic `events` has no partition 7; its partition count is 3"
        );
        assert_eq!(
            problem("broker.9.LeaderCount"),
            "unknown broker `9`; broker IDs are 1, 2"
        );
        assert_eq!(
            problem("ledger.records-lost"),
            "unknown ledger metric `records-lost`; did you mean `records-lost-acknowledged`?"
        );
        assert_eq!(
            problem("consumer.g.kdrill-lag"),
            "unknown consumer group `g`"
        );
        assert!(problem("producers.trips.x").ends_with("did you mean `producer`?"));
    }

    #[test]
    fn a_librdkafka_producer_has_its_own_metric_names() {
        let mut config = world();
        config.producers[0] = rdkafka("trips", |_| {});
        let problem = |path| resolve(path, &config).unwrap_err().to_string();
        assert!(problem("producer.trips.msg_count").ends_with("did you mean `msg_cnt`?"));
        assert!(problem("producer.trips.buffer-available-bytes").starts_with("unknown librdkafka"));
        assert!(problem("producer.trips.topic.events.99.msgs").contains("no partition 99"));
        assert_eq!(check("producer.trips.node.2.rtt.p99", &config), Ok(()));
    }

    #[test]
    fn no_text_makes_the_reader_panic() {
        let config = config();
        let texts = [
            "",
            ".",
            "producer",
            "producer.",
            "producer.trips",
            "producer.trips.",
            "producer.trips.topic.",
            "producer.trips.node",
            "topic.events.",
            "topic.events.99999999999.x",
            "ledger",
            "broker..",
            "\u{1b}[31m",
            "producer.trips.topic.events.3.byte-rate",
        ];
        for text in texts {
            assert_eq!(
                check(text, &config).is_ok(),
                text.ends_with("byte-rate"),
                "{text}"
            );
        }
    }
}

//! Validates and converts a scenario's consume-transform-produce loads (`source = { … }`).
//!
//! A source lowers to a load whose `replay` is the source topic, a consumer, and a [`SourceConfig`]
//! that joins the two.

use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::sim::config::source::{SourceCommit, SourceConfig};
use crate::sim::config::{ConsumerConfig, ProducerConfig, TransactionEnd};
use crate::sim::ids::{ConsumerIndex, ProducerIndex, TopicIndex};

use super::World;
use super::settings::Settings;

/// Keys of a load that a source excludes, and why.
const EXCLUDED: [(&[&str], &str); 2] = [
    (
        &["replay", "key", "value", "partition", "partition-weights"],
        "keys and values come from the source topic",
    ),
    (
        &["records", "at-end", "threads", "pacing", "arrival", "await"],
        "one thread sends the records of each poll(), until the run ends",
    ),
];

/// A `source` table, with the tables around it.
#[derive(Clone, Copy)]
pub(super) struct Tables<'a> {
    pub(super) producer: Fields<'a>,
    load: Fields<'a>,
    pub(super) source: Fields<'a>,
}

/// The source of each producer table that has one.
pub(super) fn tables(root: Fields<'_>) -> Vec<Tables<'_>> {
    let mut found = Vec::new();
    for producer in root.tables("producer") {
        found.extend(producer.tables("load").into_iter().find_map(|load| {
            Some(Tables {
                producer,
                load,
                source: load.table("source")?,
            })
        }));
    }
    found
}

/// The topic that a load reads.
pub(super) fn topic(
    world: &mut World<'_>,
    load: &Fields<'_>,
    destination: TopicIndex,
) -> Option<TopicIndex> {
    let source = load.table("source")?;
    for (keys, label) in EXCLUDED {
        for key in keys.iter().filter(|key| load.has(key)) {
            let problem = Problem::new(format!("`source` cannot be combined with `{key}`"));
            world.problem(problem.at(load.span_of(key), label));
        }
    }
    if load.has("on-refused") && matches!(load.text("on-refused"), Some("drop" | "spill")) {
        let problem = Problem::new("a `source` cannot drop or spill records");
        let label = "expected \"retry\", \"block\" or { pause = … }";
        world.problem(problem.at(load.span_of("on-refused"), label));
    }
    if load.text("on-failed") == Some("spill") {
        let problem = Problem::new("a `source` cannot spill failed records");
        let label = "expected \"resend\", \"count\" or \"exit\"";
        world.problem(problem.at(load.span_of("on-failed"), label));
    }
    let name = source.text("topic")?;
    let span = source.span_of("topic");
    let exists = |it: &crate::sim::config::TopicConfig| it.name == name && it.existing.is_some();
    let Some(topic) = world.topics.iter().position(exists) else {
        let known = world.topics.iter().map(|it| it.name.as_str());
        let near = crate::text::strings::nearest(name, known.filter(|it| *it != name));
        let problem = Problem::unknown(format!("`source` topic `{name}`"));
        let problem = problem.at(span, "expected a [[topic]]").maybe(near);
        world.problem(problem);
        return None;
    };
    if topic == destination.index() {
        let problem = Problem::new("a `source` cannot read the topic that its load writes");
        world.problem(problem.at(span, "expected another topic"));
    }
    Some(TopicIndex(topic as u16))
}

/// Pairs the replicas of a producer table with `consumers`, the first of which has index `first`.
pub(super) fn connect(
    world: &mut World<'_>,
    (tables, settings): (Tables<'_>, &Settings),
    producers: &mut [ProducerConfig],
    (first, consumers): (usize, &mut [ConsumerConfig]),
) {
    let name = tables.producer.text("name").unwrap_or("?");
    for (member_index, consumer) in consumers.iter_mut().enumerate() {
        let suffix = if tables.producer.has("count") {
            format!("-{}", member_index + 1)
        } else {
            String::new()
        };
        let replica = format!("{name}{suffix}");
        let Some(index) = producers.iter().position(|it| it.name == replica) else {
            continue;
        };
        let producer = &mut producers[index];
        let commit = commit(tables, producer);
        if member_index == 0 {
            check(world, (tables, settings), producer, commit);
        }
        if commit.is_transactional() {
            consumer.settings.auto_commit_interval_ms = None;
            extend_transactional_id(producer, &suffix);
        }
        consumer.start = producer.start;
        world.source_loads.push(SourceConfig {
            producer: ProducerIndex(index as u16),
            consumer: ConsumerIndex((first + member_index) as u16),
            commit,
        });
    }
}

fn commit(tables: Tables<'_>, producer: &ProducerConfig) -> SourceCommit {
    let transaction = producer.loads.first().and_then(|load| load.transaction);
    match transaction.map(|it| it.ends) {
        None => SourceCommit::AfterFlush,
        Some(_) if !tables.load.has("transaction") => SourceCommit::EachPoll,
        Some(TransactionEnd::Records(records)) => SourceCommit::Records(records),
        Some(TransactionEnd::Every(span)) => SourceCommit::Every(span),
    }
}

fn check(
    world: &mut World<'_>,
    (tables, settings): (Tables<'_>, &Settings),
    producer: &ProducerConfig,
    commit: SourceCommit,
) {
    if producer.loads.len() > 1 || !producer.script.is_empty() {
        let problem =
            Problem::new("a producer with a `source` cannot have other loads or a script");
        let problem = problem.at(tables.source.span, "this must be the only load");
        world.problem(problem.hint("move the others to another [[producer]]"));
    }
    if let Some(auto) = settings.get("enable.auto.commit")
        && auto.value.trim().eq_ignore_ascii_case("true")
        && commit.is_transactional()
    {
        let problem = Problem::new("a transactional `source` cannot use `enable.auto.commit`");
        let label = "remove it; offsets are committed in the transaction";
        world.problem(problem.at(auto.span, label));
    }
}

/// Replicas that shared a `transactional.id` would fence each other.
fn extend_transactional_id(producer: &mut ProducerConfig, suffix: &str) {
    for (key, value) in &mut producer.given {
        if key == "transactional.id" {
            value.push_str(suffix);
        }
    }
    if !suffix.is_empty()
        && let Some(client) = producer.client.with(&producer.given)
    {
        producer.client = client;
    }
}

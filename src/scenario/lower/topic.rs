//! Converts a scenario's `[[topic]]` tables to validated topics: replica placement, start offsets,
//! settings, and how much log history to keep.

use crate::compact::{Sort, SortedMap};
use crate::insight::observation::metrics::registry::Scope;
use crate::insight::observation::outcome::RecordOutcome;
use crate::kafka::config;
use crate::kafka::settings::TopicSettings;
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::scenario::tree::Node;
use crate::sim::config::{
    BrokerConfig, Call, Config, ExistingTopic, HistoryDetail, PARTITIONS_MAX, ProducerConfig,
    TOPICS_MAX, TopicConfig,
};
use crate::sim::ids::{BrokerIndex, TopicIndex};
use crate::text::pattern;

use super::settings::Settings;
use super::{World, too_many};

pub(super) fn topics(world: &mut World<'_>, root: Fields<'_>) {
    let mut partitions_left = PARTITIONS_MAX;
    for (at, fields) in root.tables("topic").into_iter().enumerate() {
        if at >= TOPICS_MAX {
            return world.problem(too_many("topics", TOPICS_MAX, fields.span));
        }
        let listed = fields.items("replicas").len().max(1) as u32;
        let partitions = fields
            .whole("partitions")
            .filter(|_| fields.has("partitions"))
            .unwrap_or(listed);
        if partitions > partitions_left {
            let most = PARTITIONS_MAX as usize;
            let span = fields.span_of("partitions");
            return world.problem(too_many("partitions across all topics", most, span));
        }
        partitions_left -= partitions;
        note_broker_defaults(world, &fields);
        let existing = existing(world, &fields, partitions);
        let name = fields.text("name").unwrap_or("?").to_owned();
        world.topics.push(TopicConfig {
            name,
            existing: Some(existing),
        });
    }
}

/// A `[[topic]]` describes a topic that exists, so the brokers' defaults for new ones do not apply.
fn note_broker_defaults(world: &mut World<'_>, fields: &Fields<'_>) {
    let Some(settings) = world.brokers.first().map(|it| it.settings.clone()) else {
        return;
    };
    let factor = settings.default_replication_factor.into();
    for (key, property, value) in [
        ("partitions", "num.partitions", settings.num_partitions),
        ("replication-factor", "default.replication.factor", factor),
    ] {
        if value != 1 && !fields.has(key) && !fields.has("replicas") {
            let note = Problem::new(format!("this topic has `{key} = 1`, not {value}"));
            let label = format!("`{property}` applies only to topics that are created in the run");
            let hint = format!("add `{key} = {value}`");
            world
                .diagnostics
                .note(note.at(fields.span_of("name"), label).hint(hint));
        }
    }
}

/// Followers are the next brokers in a ring. As in Kafka, no rack gets another replica while some
/// rack has fewer, and a broker left.
fn place(leader: usize, copies: usize, brokers: &[BrokerConfig]) -> Vec<BrokerIndex> {
    let mut used = SortedMap::new();
    let ring = (0..brokers.len()).map(|it| (leader + it) % brokers.len());
    let turns = ring.map(|index| {
        let turn: &mut usize = used.entry(&brokers[index].rack).or_default();
        *turn += 1;
        (*turn, BrokerIndex(index as u16))
    });
    let mut turns: Vec<_> = turns.collect();
    turns.stable_sort_by_key(|it| it.0);
    turns.into_iter().take(copies).map(|it| it.1).collect()
}

fn existing(world: &mut World<'_>, fields: &Fields<'_>, partitions: u32) -> ExistingTopic {
    let leaders = leaders(world, fields, partitions);
    let copies = replication_factor(world, fields);
    let placed = leaders.iter().map(|&it| place(it, copies, &world.brokers));
    let mut replicas: Vec<_> = placed.collect();
    let initial_leaders = super::replicas::assign(world, fields, &mut replicas);
    let mut given = Settings::default();
    given.put_table(fields);
    ExistingTopic {
        initial_leaders,
        replicas,
        start_offsets: start_offsets(world, fields, partitions),
        settings: settings(world, fields, &given),
        given: given.pairs(),
        history: match fields.text("history") {
            Some("records") => HistoryDetail::Records,
            Some("batches") => HistoryDetail::Batches,
            _ => HistoryDetail::Sums,
        },
    }
}

fn replication_factor(world: &mut World<'_>, fields: &Fields<'_>) -> usize {
    let listed = fields
        .items("replicas")
        .first()
        .and_then(Node::as_array)
        .map(<[Node]>::len);
    let copies = fields
        .whole::<usize>("replication-factor")
        .filter(|_| fields.has("replication-factor"))
        .or(listed)
        .unwrap_or(1)
        .max(1);
    let brokers = world.brokers.len();
    if copies > brokers {
        let title = format!(
            "the target replication factor of {copies} cannot be reached because only {brokers} \
             broker(s) are registered"
        );
        let span = fields.span_of("replication-factor");
        let label = format!("expected at most {brokers}");
        world.problem(Problem::new(title).at(span, label));
    }
    copies.min(brokers)
}

/// The broker index of each partition's preferred leader.
fn leaders(world: &mut World<'_>, fields: &Fields<'_>, partitions: u32) -> Vec<usize> {
    let brokers = world.brokers.len();
    let mut named = Vec::new();
    let items = fields.items("leaders");
    for item in items {
        let id = crate::scenario::shape::written(&item.value);
        let at = world
            .brokers
            .iter()
            .position(|broker| broker.id.to_string() == id);
        if at.is_none() {
            let problem = Problem::unknown(format!("broker {id}"));
            world.problem(problem.at(item.span, "expected a broker id"));
        }
        named.push(at.unwrap_or(0));
    }
    if named.len() > partitions as usize {
        let title = format!("{} leaders for {partitions} partitions", named.len());
        let span = fields.span_of("leaders");
        world.problem(Problem::new(title).at(span, format!("expected at most {partitions}")));
    }
    if fields.has("leaders") && named.is_empty() {
        let problem = Problem::new("`leaders` is empty");
        world.problem(problem.at(fields.span_of("leaders"), "expected broker ids"));
    }
    (0..partitions as usize)
        .map(|partition| match named.len() {
            0 => partition % brokers,
            len => named[partition % len],
        })
        .collect()
}

fn start_offsets(world: &mut World<'_>, fields: &Fields<'_>, partitions: u32) -> Vec<u64> {
    let mut offsets = vec![0; partitions as usize];
    let table = fields.node("start-offsets").and_then(Node::as_table);
    for entry in table
        .map(|table| table.entries.as_slice())
        .unwrap_or_default()
    {
        let value = crate::scenario::shape::written(&entry.node.value).parse::<u64>();
        let (Ok(partition), Ok(offset)) = (entry.key.parse::<u32>(), value) else {
            continue;
        };
        let Some(slot) = offsets.get_mut(partition as usize) else {
            let problem = Problem::unknown(format!("partition {partition}"));
            let last = partitions.saturating_sub(1);
            world.problem(problem.at(entry.key_span, format!("expected 0 to {last}")));
            continue;
        };
        *slot = offset;
    }
    offsets
}

fn settings(world: &mut World<'_>, fields: &Fields<'_>, settings: &Settings) -> TopicSettings {
    let defaults = world
        .brokers
        .first()
        .map_or_else(TopicSettings::defaults, |broker| {
            broker.settings.topic_defaults.clone()
        });
    settings
        .report(
            config::topic::validate(world.kafka, &defaults, &settings.pairs()),
            fields.span,
            world.diagnostics,
        )
        .unwrap_or(defaults)
}

/// Turns on per-record history for topics that need it: for scripts, traced keys, compaction,
/// and expectations about logs or keys. Returns the others whose `history` is not set.
pub(super) fn histories(
    world: &mut World<'_>,
    root: Fields<'_>,
    config: &mut Config,
    declared_producers: usize,
) -> Vec<TopicIndex> {
    let tables = root.tables("topic");
    let sources = super::source::tables(root);
    let named: Vec<&str> = root
        .tables("expect")
        .iter()
        .filter_map(|expect| expect.text("log")?.rsplit_once('-'))
        .map(|(topic, _)| topic)
        .collect();
    let key_patterns = key_patterns(root);
    let mut optional = Vec::new();
    let producers = &config.producers[..declared_producers];
    for (at, (fields, topic)) in tables.iter().zip(&mut config.topics).enumerate() {
        let is_named = named.contains(&topic.name.as_str());
        let needs_keys = key_patterns
            .iter()
            .any(|it| pattern::matches(it, &topic.name))
            && producers
                .iter()
                .any(|it| it.sends_keys_to(TopicIndex(at as u16)));
        let Some(existing) = &mut topic.existing else {
            continue;
        };
        let needs_records = is_named
            || needs_keys
            || existing.settings.cleanup_policy.compacts()
            || producers.iter().any(|producer| remembers(producer, at));
        if needs_records && !fields.has("history") {
            existing.history = HistoryDetail::Records;
        } else if !fields.has("history") {
            optional.push(TopicIndex(at as u16));
        }
        let compacts = existing.settings.cleanup_policy.compacts();
        let is_source = sources
            .iter()
            .any(|it| it.source.text("topic") == fields.text("name"));
        for (applies, title) in [
            (compacts, "a compacted topic requires record history"),
            (is_source, "a `source` topic requires record history"),
            (
                is_named,
                "a log expectation requires record history for this topic",
            ),
        ] {
            if applies && existing.history != HistoryDetail::Records {
                let label = "set \"records\" or remove `history`";
                let problem = Problem::new(title).at(fields.span_of("history"), label);
                world.diagnostics.problem(problem);
            }
        }
    }
    optional
}

/// Patterns for the topics whose keys an expectation, a prediction or a goal is about.
fn key_patterns(root: Fields<'_>) -> Vec<&str> {
    let choices = root.table("challenge").map(|it| it.tables("choice"));
    let predictions = choices.iter().flatten().filter_map(|it| it.table("expect"));
    let checks = ["expect", "victory"]
        .into_iter()
        .flat_map(|it| root.tables(it));
    let mut patterns = Vec::new();
    for fields in checks.chain(predictions) {
        let no = fields.spec.field("no").map(|_| fields.texts("no"));
        let mut words = no.into_iter().flatten().chain(fields.text("event"));
        let (subject, metric) = fields
            .text("metric")
            .and_then(|it| it.rsplit_once('.'))
            .unwrap_or_default();
        if Scope::Topic.needs_key_history(metric) {
            patterns.extend(subject.strip_prefix("topic."));
        }
        if Scope::Group.needs_key_history(metric)
            || words.any(|it| {
                matches!(
                    RecordOutcome::named(it),
                    Some(RecordOutcome::SplitKey | RecordOutcome::OutOfOrderRead)
                )
            })
        {
            patterns.push("*");
        }
    }
    patterns
}

/// Whether a producer scripts, traces or replays individual records of this topic.
fn remembers(producer: &ProducerConfig, topic: usize) -> bool {
    let scripted = producer
        .script
        .iter()
        .any(|step| matches!(&step.call, Call::Produce(record) if record.topic.index() == topic));
    let traced = !producer.trace.is_empty()
        && producer
            .loads
            .iter()
            .any(|load| load.topic.index() == topic);
    let loads = producer.loads.iter();
    let copied = loads
        .filter_map(|load| load.replay)
        .any(|source| source.index() == topic);
    scripted || traced || copied
}

//! Converts a scenario's `[[consumer]]` and `source` tables to validated consumer groups, client
//! settings and application behaviour.

use crate::compact::Sort;
use crate::import::config::Selection;
use crate::kafka::config;
use crate::kafka::config::catalog::Component;
use crate::kafka::settings::ConsumerSettings;
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::sim::command::deploy::check_instance_id;
use crate::sim::config::host::ClientHost;
use crate::sim::config::{CONSUMERS_MAX, ConsumerConfig, GroupConfig, ProducerConfig};
use crate::sim::ids::{GroupIndex, TopicIndex};
use crate::sim::time::SimTime;

use super::config_file::import;
use super::settings::Settings;
use super::version::nearest_java;
use super::{World, environment, is_reserved, source, too_many};

/// A `[[consumer]]` or `source` table. Several can share a group.
struct Plan<'a> {
    fields: Fields<'a>,
    members: u16,
    source: Option<source::Tables<'a>>,
}

fn plans(root: Fields<'_>) -> Vec<Plan<'_>> {
    let consumers = root.tables("consumer").into_iter().map(|fields| Plan {
        fields,
        members: fields.whole("members").unwrap_or(1),
        source: None,
    });
    let sources = source::tables(root).into_iter().map(|tables| Plan {
        fields: tables.source,
        members: tables.producer.whole("count").unwrap_or(1),
        source: Some(tables),
    });
    consumers.chain(sources).collect()
}

/// Registers the name and member count of every consumer group.
pub(super) fn groups(world: &mut World<'_>, root: Fields<'_>) {
    for Plan { fields, .. } in plans(root) {
        let Some(name) = fields.text("group") else {
            continue;
        };
        if world.groups.iter().any(|(known, _)| known == name) {
            continue;
        }
        let span = fields.span_of("group");
        let title = format!("invalid consumer group name `{name}`");
        if is_reserved(name) {
            let label = "reserved for brokers and the controller";
            world.problem(Problem::new(title).at(span, label));
        } else if world.producers.iter().any(|producer| producer == name) {
            let label = "already used by a producer";
            world.problem(Problem::new(title).at(span, label));
        }
        world.groups.push((name.to_owned(), 0));
    }
    let mut total = 0;
    for Plan {
        fields,
        members,
        source,
    } in plans(root)
    {
        total += usize::from(members);
        if total > CONSUMERS_MAX {
            let span = source.map_or_else(|| fields.span_of("members"), |_| fields.span);
            return world.problem(too_many("consumers", CONSUMERS_MAX, span));
        }
        let name = fields.text("group").unwrap_or("?");
        if let Some((_, count)) = world.groups.iter_mut().find(|(known, _)| known == name) {
            *count += members;
        }
    }
}

/// Lowers all consumers; the members of a group get consecutive indexes.
pub(super) fn consumers<'a>(
    world: &mut World<'_>,
    root: Fields<'a>,
    producers: &mut [ProducerConfig],
) -> (Vec<GroupConfig>, Vec<ConsumerConfig>) {
    let named = |(name, _): &(String, u16)| GroupConfig { name: name.clone() };
    let groups: Vec<GroupConfig> = world.groups.iter().map(named).collect();
    let in_group = |plan: Plan<'a>| {
        let name = plan.fields.text("group")?;
        Some((groups.iter().position(|known| known.name == name)?, plan))
    };
    let mut plans: Vec<_> = plans(root).into_iter().filter_map(in_group).collect();
    plans.stable_sort_by_key(|(group, _)| *group);
    let mut consumers: Vec<ConsumerConfig> = Vec::new();
    for (group, plan) in &plans {
        let mut given = Settings::default();
        let first = ConsumerConfig {
            group: GroupIndex(*group as u16),
            number: 1,
            name: String::new(),
            settings: client(world, &plan.fields, &mut given),
            topics: topics(world, &plan.fields),
            given: given.pairs(),
            instance_id: None,
            host: ClientHost::default(),
            is_reserved: false,
            micro_records_per_second: None,
            start: SimTime::ZERO,
        };
        let mut first = match plan.source {
            Some(_) => first,
            None => with_application(world, plan.fields, first),
        };
        first.host = host(world, plan);
        let before = consumers
            .iter()
            .filter(|consumer| consumer.group == first.group)
            .count() as u16;
        let index = consumers.len();
        let numbers = (before + 1..=before + plan.members).take(CONSUMERS_MAX - index);
        consumers.extend(numbers.map(|number| ConsumerConfig {
            number,
            name: format!("{}-{number}", groups[*group].name),
            ..first.clone()
        }));
        if first.settings.version.at_least(2, 3) {
            instance_ids(world, &given, &mut consumers[index..]);
        }
        if let Some(tables) = plan.source {
            let members = (index, &mut consumers[index..]);
            source::connect(world, (tables, &given), producers, members);
        }
    }
    (groups, consumers)
}

fn host(world: &mut World<'_>, plan: &Plan<'_>) -> ClientHost {
    match plan.source {
        // The consumer of a `source` load logs in as its producer does.
        Some(source::Tables { producer, .. }) => {
            let name = producer.text("principal").or(producer.text("name"));
            ClientHost {
                principal: name.map(str::to_owned),
                ..ClientHost::default()
            }
        }
        None => environment::client(world, &plan.fields),
    }
}

/// Gives the members of one table their `group.instance.id`, with a suffix if there are several.
fn instance_ids(world: &mut World<'_>, given: &Settings, members: &mut [ConsumerConfig]) {
    let Some(setting) = given.get("group.instance.id") else {
        return;
    };
    if let Err(label) = check_instance_id(setting.value.trim()) {
        return world.problem(Problem::new("invalid `group.instance.id`").at(setting.span, label));
    }
    let count = members.len();
    for (number, member) in (1..).zip(members) {
        member.instance_id = member.settings.instance_id.clone().map(|id| match count {
            1 => id,
            _ => format!("{id}-{number}").into(),
        });
    }
}

/// Adds the processing rate and start time of a `[[consumer]]` table.
fn with_application(
    world: &mut World<'_>,
    fields: Fields<'_>,
    consumer: ConsumerConfig,
) -> ConsumerConfig {
    let rate = fields.record_rate("rate").filter(|_| fields.has("rate"));
    if rate == Some(0) {
        let problem = Problem::new("`rate` is zero");
        world.problem(
            problem
                .at(fields.span_of("rate"), "expected more than 0 records/s")
                .hint("to stop consuming, add `consumer pause GROUP` to the timeline"),
        );
    }
    ConsumerConfig {
        micro_records_per_second: rate,
        start: world.moment(&fields, "start").unwrap_or(SimTime::ZERO),
        ..consumer
    }
}

fn topics(world: &mut World<'_>, fields: &Fields<'_>) -> Vec<TopicIndex> {
    const WAITS: &str = "the consumer receives no records until the topic is created";
    let span = fields.span_of("topic");
    let mut topics: Vec<TopicIndex> = match fields.text("topic") {
        Some(name) => vec![world.topic_that(name, span, WAITS)],
        None => fields
            .texts("topic")
            .into_iter()
            .map(|name| world.topic_that(name, span, WAITS))
            .collect(),
    };
    if topics.is_empty() && fields.has("topic") {
        let problem = Problem::new("the consumer has no topics");
        world.problem(problem.at(span, "expected at least one"));
    }
    topics.stable_sort();
    topics.dedup();
    topics
}

/// The consumer's effective settings. Reports validation errors and falls back to the defaults.
fn client(world: &mut World<'_>, fields: &Fields<'_>, settings: &mut Settings) -> ConsumerSettings {
    let version = fields.version("version").unwrap_or(world.java);
    let version = nearest_java(version, Some(fields.span_of("version")), world.diagnostics);
    import(world, fields, &Selection::of(Component::Consumer), settings);
    // The table's `group` wins over the file's, as its `config` does.
    settings.list.retain(|setting| setting.key != "group.id");
    settings.put_table(fields);
    settings.put_field("client.rack", fields, "rack");
    settings.put_field("isolation.level", fields, "isolation");
    if let Some(id) = settings.get("group.id")
        && Some(id.value.as_str()) != fields.text("group")
    {
        let problem = Problem::new("`group.id` conflicts with `group`");
        let label = "remove it; `group` sets group.id";
        world.problem(problem.at(id.span, label));
    }
    settings
        .report(
            config::consumer::validate(version, &settings.pairs()),
            fields.span,
            world.diagnostics,
        )
        .unwrap_or_else(|| ConsumerSettings::defaults(version))
}

//! For the key map and the warnings about keys: where each producer sends a sample of keys,
//! now and before the topic or the partitioner changed.
//!
//! A cell is computed from the producer's partitioner and metadata. In a topic with record history
//! it keeps only the partitions that the key was appended to, and a last column has those that no
//! producer accounts for.

use std::borrow::Cow;

use crate::compact::Sort;
use crate::insight::observation::names;
use crate::insight::observation::placing::family::{Family, Form, deserialized, families};
use crate::insight::observation::placing::{Placer, Placing, placers};
use crate::kafka::serializer::KeySerializer;
use crate::sim::Simulation;
use crate::sim::config::{Config, KeyChoice, KeyConfig};
use crate::sim::ids::{GroupIndex, TopicIndex};

pub(crate) const ROWS_MAX: usize = 24;
const TOPICS_MAX: usize = 4;
/// Beyond this many routes, services that place keys alike share one.
const ROUTES_MAX: usize = 4;
/// The maximum number of a load's keys that a filter searches.
const SEARCHED_MAX: usize = 65_536;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Era {
    /// As the scenario began.
    Before,
    Now,
}

/// The run and the topics to examine.
#[derive(Clone, Copy)]
pub(crate) struct KeyScope<'a> {
    pub(crate) simulation: &'a Simulation,
    /// The configuration at the start of the run.
    pub(crate) original: &'a Config,
    /// `None` selects the topics of a join, or else the first ones with keys.
    pub(crate) topic: Option<TopicIndex>,
    /// Whether a rehearsal hides the producers' settings.
    pub(crate) is_secret: bool,
    pub(crate) is_fleet: bool,
}

/// One way in which keys reach the partitions of a topic.
#[derive(Debug)]
pub(crate) struct Route<'a> {
    pub(crate) topic: TopicIndex,
    pub(crate) era: Era,
    pub(crate) service: &'a str,
    pub(crate) library: &'static str,
    pub(crate) rule: Rule,
    placing: Placing<'a>,
    keys: Vec<&'a KeyConfig>,
}

/// What decides the partition of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Rule {
    pub(crate) method: &'static str,
    pub(crate) partitions: u32,
    pub(crate) serializer: KeySerializer,
}

/// The partitions of one key on one route, in order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Cell {
    pub(crate) partitions: Vec<u32>,
    /// Whether the partitioner ignores the key.
    pub(crate) is_any: bool,
}

/// What a key's placement means, in rising importance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum KeyStatus {
    Whole,
    /// It is divided into this many sub-keys, each on one partition.
    SubKeys(usize),
    /// Topics that one group reads have it on different partitions.
    Unaligned,
    /// It is divided into this many salted keys.
    Salted(usize),
    /// Serializers turn it into this many different keys.
    Serialized(usize),
    Split,
    /// It is split in a compacted topic, and this partition keeps an outdated value.
    Stale(u32),
}

#[derive(Debug)]
pub(crate) struct Row<'a> {
    /// The key before serialization and salting.
    pub(crate) name: Cow<'a, [u8]>,
    /// One for each route.
    pub(crate) cells: Vec<Cell>,
    /// The observed partitions that no cell has.
    pub(crate) others: Vec<u32>,
    pub(crate) status: KeyStatus,
    /// The topic of the status.
    pub(crate) topic: Option<TopicIndex>,
    /// The serialized keys on each route, and without one for a key that only the logs know.
    keys: Vec<(Option<usize>, &'a [u8])>,
    form: Form,
}

#[derive(Debug)]
pub(crate) struct Placements<'a> {
    pub(crate) topics: Vec<TopicIndex>,
    /// The group that reads both topics, if there are two and each has a route.
    pub(crate) join: Option<GroupIndex>,
    pub(crate) routes: Vec<Route<'a>>,
    pub(crate) rows: Vec<Row<'a>>,
    /// Whether there are more keys than rows.
    pub(crate) is_sample: bool,
}

/// The loads of a topic that have keys.
pub(crate) fn keyed_loads(config: &Config, topic: TopicIndex) -> impl Iterator<Item = Placer<'_>> {
    placers(config, topic).filter(|load| load.first_key().is_some())
}

/// Two topics that one group reads, and that have the same partition count and first key.
pub(crate) fn join(config: &Config) -> Option<(GroupIndex, [TopicIndex; 2])> {
    let first_key = |topic| Some(deserialized(keyed_loads(config, topic).next()?.first_key()?).1);
    config.consumers.iter().find_map(|consumer| {
        let mut pairs = consumer.topics.windows(2).map(|pair| [pair[0], pair[1]]);
        let pair = pairs.find(|&[one, other]| {
            config.partitions_of(one) == config.partitions_of(other)
                && first_key(one).is_some_and(|key| Some(key) == first_key(other))
        })?;
        Some((consumer.group, pair))
    })
}

impl<'a> Placements<'a> {
    /// Reads the keys that pass `filter`.
    pub(crate) fn read(scope: KeyScope<'a>, filter: &dyn Fn(&str) -> bool) -> Self {
        let config = scope.simulation.config();
        let simulation = scope.simulation;
        let join = join(config).filter(|_| scope.topic.is_none());
        let has_keys = |&topic: &TopicIndex| {
            simulation.focus().has_topic(topic)
                && (simulation.tracked_key_count(topic) > 0
                    || keyed_loads(config, topic).next().is_some())
        };
        let topics = match (scope.topic, join) {
            (Some(topic), _) => Vec::from_iter(Some(topic).filter(has_keys)),
            (None, Some((_, pair))) => pair.to_vec(),
            (None, None) => {
                let mut all: Vec<_> = config.topic_indices().collect();
                all.stable_sort_by_key(|&it| simulation.split_keys(it).unwrap_or(0) == 0);
                let most = if scope.is_fleet { 1 } else { TOPICS_MAX };
                all.into_iter().filter(has_keys).take(most).collect()
            }
        };
        // Partitioners and serializers could be the cause that a rehearsal hides.
        let routed = topics.iter().filter(|_| !scope.is_secret);
        let routes: Vec<_> = routed.flat_map(|&topic| routes(scope, topic)).collect();
        let is_routed = |topic: &TopicIndex| routes.iter().any(|route| route.topic == *topic);
        let join = join.filter(|(_, pair)| pair.iter().all(is_routed));
        let mut all = Self {
            routes,
            join: join.map(|(group, _)| group),
            topics,
            rows: Vec::new(),
            is_sample: false,
        };
        all.sample(scope, filter);
        let mut rows = std::mem::take(&mut all.rows);
        for row in &mut rows {
            row.cells = vec![Cell::default(); all.routes.len()];
            for &topic in &all.topics {
                all.place(scope, row, topic);
            }
            all.compare_topics(row);
        }
        rows.retain(|row| {
            !row.others.is_empty() || row.cells.iter().any(|it| *it != Cell::default())
        });
        Self { rows, ..all }
    }

    /// Makes rows for the heaviest and the first keys of each load, or else of the logs.
    fn sample(&mut self, scope: KeyScope<'a>, filter: &dyn Fn(&str) -> bool) {
        let passes = |key: &[u8]| filter(&String::from_utf8_lossy(&deserialized(key).1));
        for index in 0..self.routes.len() {
            for keys in self.routes[index].keys.clone() {
                let first = families(&keys.keys).take(SEARCHED_MAX);
                let sample = heaviest(keys).into_iter().chain(first);
                for family in sample.filter(|it| passes(it.stem)).take(ROWS_MAX + 1) {
                    let members = family
                        .members
                        .iter()
                        .map(|key| (Some(index), key.as_slice()));
                    self.add(deserialized(family.stem).1, family.form, members);
                }
            }
        }
        let simulation = scope.simulation;
        for topic in self.topics.clone() {
            if self.routes.iter().all(|route| route.topic != topic) {
                let keys = simulation.tracked_keys(topic).take(SEARCHED_MAX);
                for key in keys.filter(|key| passes(key)).take(ROWS_MAX + 1) {
                    let name = if scope.is_secret {
                        key.into()
                    } else {
                        deserialized(key).1
                    };
                    self.add(name, Form::Plain, [(None, key)].into_iter());
                }
            }
        }
    }

    fn add(
        &mut self,
        name: Cow<'a, [u8]>,
        form: Form,
        keys: impl Iterator<Item = (Option<usize>, &'a [u8])>,
    ) {
        let known = self.rows.iter().position(|row| row.name == name);
        match known {
            Some(index) => {
                let row = &mut self.rows[index];
                row.keys.extend(keys);
                if row.form == Form::Plain {
                    row.form = form;
                }
            }
            None if self.rows.len() == ROWS_MAX => self.is_sample = true,
            None => self.rows.push(Row {
                name,
                cells: Vec::new(),
                others: Vec::new(),
                status: KeyStatus::Whole,
                topic: None,
                keys: keys.collect(),
                form,
            }),
        }
    }

    /// Fills a row's cells of one topic, and judges them.
    fn place(&self, scope: KeyScope<'_>, row: &mut Row<'a>, topic: TopicIndex) {
        let simulation = scope.simulation;
        let is_tracked = simulation.remembers_records(topic);
        // Each serialized key with each of its partitions.
        let mut found: Vec<(&[u8], u32)> = Vec::new();
        let mut accounted = Vec::new();
        let mut is_any = false;
        for &(index, key) in &row.keys {
            if index.is_some_and(|index| self.routes[index].topic != topic) {
                continue;
            }
            let history = is_tracked
                .then(|| simulation.key_history(topic, key))
                .flatten();
            let spans = history.iter().flat_map(|history| &history.spans);
            let observed: Vec<_> = spans.map(|span| span.partition.name().number).collect();
            found.extend(observed.iter().map(|&number| (key, number)));
            let Some(index) = index.filter(|_| !is_tracked || history.is_some()) else {
                continue;
            };
            let route = &self.routes[index];
            let cell = &mut row.cells[index];
            let computed = route.placing.destinations(key, route.rule.partitions);
            cell.is_any |= computed.is_none();
            is_any |= cell.is_any && !is_tracked && route.rule.partitions > 1;
            for number in computed.into_iter().flatten() {
                if !is_tracked || observed.contains(&number) {
                    found.push((key, number));
                    accounted.push(number);
                    cell.partitions.push(number);
                }
            }
        }
        let unaccounted = found
            .iter()
            .filter(|(_, number)| !accounted.contains(number));
        row.others.extend(unaccounted.map(|(_, number)| number));
        for numbers in row
            .cells
            .iter_mut()
            .map(|it| &mut it.partitions)
            .chain([&mut row.others])
        {
            numbers.stable_sort();
            numbers.dedup();
        }
        found.stable_sort();
        found.dedup();
        let status = if is_any {
            KeyStatus::Split
        } else {
            judge(scope, topic, row.form, &found)
        };
        if row.status < status {
            row.status = status;
            row.topic = Some(topic);
        }
    }

    fn compare_topics(&self, row: &mut Row<'a>) {
        let of_topic = |topic: TopicIndex| {
            let cells = self
                .routes
                .iter()
                .zip(&row.cells)
                .filter(|(it, _)| it.topic == topic);
            cells
                .map(|(_, cell)| cell)
                .find(|cell| **cell != Cell::default())
        };
        if let (Some(_), &[one, other]) = (self.join, &self.topics[..])
            && of_topic(one)
                .zip(of_topic(other))
                .is_some_and(|(one, other)| one != other)
            && row.status < KeyStatus::Unaligned
        {
            row.status = KeyStatus::Unaligned;
            row.topic = None;
        }
    }
}

/// `found` has each serialized key of a row with each of its partitions, sorted.
fn judge(scope: KeyScope<'_>, topic: TopicIndex, form: Form, found: &[(&[u8], u32)]) -> KeyStatus {
    let of_keys = || found.chunk_by(|one, next| one.0 == next.0);
    if let Some(split) = of_keys().find(|partitions| partitions.len() > 1) {
        let mut stale = scope.simulation.stale_values(topic, split[0].0);
        return stale.next().map_or(KeyStatus::Split, |(span, _)| {
            KeyStatus::Stale(span.partition.name().number)
        });
    }
    match (form, of_keys().count()) {
        (_, ..=1) => KeyStatus::Whole,
        (Form::Plain, keys) => KeyStatus::Serialized(keys),
        (Form::Salted, keys) => KeyStatus::Salted(keys),
        (Form::SubKeys, keys) => KeyStatus::SubKeys(keys),
    }
}

/// The key with the largest weight, if it is not among the first.
fn heaviest(keys: &KeyConfig) -> Option<Family<'_>> {
    let KeyChoice::Weighted(weights) = &keys.choice else {
        return None;
    };
    let searched = weights.iter().take(SEARCHED_MAX).enumerate().rev();
    let (index, _) = searched.max_by(|one, other| one.1.total_cmp(other.1))?;
    let first = families(&keys.keys).take(ROWS_MAX);
    let sampled: usize = first.map(|family| family.members.len()).sum();
    families(keys.keys.get(index..)?)
        .next()
        .filter(|_| sampled <= index)
}

/// The routes of the producers that have a topic's metadata, those of the past first.
fn routes<'a>(scope: KeyScope<'a>, topic: TopicIndex) -> Vec<Route<'a>> {
    let simulation = scope.simulation;
    let original = scope.original;
    let mut all: Vec<Route<'a>> = Vec::new();
    for load in keyed_loads(scope.simulation.config(), topic) {
        let Some(partitions) = simulation.known_partitions(load.producer, topic) else {
            continue;
        };
        let key = load.first_key();
        let client = simulation.client_settings(load.producer);
        let route = |era, placing: Placing<'a>, partitions| Route {
            topic,
            era,
            service: names::service_of(simulation, load.producer),
            library: client.java().map_or("librdkafka", |_| "Java"),
            rule: Rule {
                method: placing.method(key),
                partitions,
                serializer: deserialized(key.unwrap_or_default()).0,
            },
            placing,
            keys: vec![&load.load.keys],
        };
        // A deleted topic has kept no record of the past.
        let first = original.producers.get(load.producer.index());
        let first = first.filter(|_| simulation.deletions_of(topic) == 0);
        let first = first.zip(Some(original.partitions_of(topic)).filter(|count| *count > 0));
        all.extend(first.map(|(it, count)| route(Era::Before, Placing::of(it, load.load), count)));
        all.push(route(
            Era::Now,
            load.current(simulation).placing,
            partitions,
        ));
    }
    let current: Vec<_> = all
        .iter()
        .filter(|it| it.era == Era::Now)
        .map(|it| it.rule)
        .collect();
    all.retain(|route| route.era == Era::Now || !current.contains(&route.rule));
    all.stable_sort_by_key(|route| route.era);
    let by_service = merged(all, |one, other| {
        one.era == Era::Before || one.service == other.service
    });
    match by_service.len() {
        ..=ROUTES_MAX => by_service,
        _ => merged(by_service, |_, _| true),
    }
}

/// Joins the routes that place keys alike and are `is_related`.
fn merged<'a>(
    all: Vec<Route<'a>>,
    is_related: fn(&Route<'_>, &Route<'_>) -> bool,
) -> Vec<Route<'a>> {
    let mut merged: Vec<Route<'a>> = Vec::new();
    for route in all {
        let is_same = |it: &&mut Route<'a>| {
            (it.era, it.rule, it.placing) == (route.era, route.rule, route.placing)
                && is_related(it, &route)
        };
        let Some(known) = merged.iter_mut().find(is_same) else {
            merged.push(route);
            continue;
        };
        if known.service != route.service {
            known.service = "several";
        }
        for keys in route.keys {
            if !known.keys.iter().any(|it| std::ptr::eq(*it, keys)) {
                known.keys.push(keys);
            }
        }
    }
    merged
}

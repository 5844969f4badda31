//! The texts of the key map: its summary, its headings, its cells and the note of each key.

use super::super::notes::{Note, Tone};
use super::super::segments::key_text;
use crate::insight::observation::events::message::count;
use crate::insight::observation::names;
use crate::insight::observation::placing::key_map::{
    Cell, Era, KeyStatus, Placements, Route, Row, Rule,
};
use crate::kafka::serializer::KeySerializer;
use crate::sim::ids::TopicIndex;
use crate::text::number::{self, plural};
use crate::tui::scene::Scene;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

pub(super) const fn tone(status: KeyStatus) -> Tone {
    match status {
        KeyStatus::Whole | KeyStatus::SubKeys(_) => Tone::Remark,
        _ => Tone::Warning,
    }
}

fn is_observed(scene: &Scene<'_>, all: &Placements<'_>) -> bool {
    let simulation = scene.session.simulation();
    all.topics
        .iter()
        .all(|&it| simulation.remembers_records(it))
}

/// Where the partitions in the map come from.
pub(super) fn source(scene: &Scene<'_>, all: &Placements<'_>) -> &'static str {
    match (all.rows.is_empty(), is_observed(scene, all)) {
        (true, _) => "",
        (false, true) => "as written",
        (false, false) => "computed",
    }
}

/// The partition numbers of a cell, or their count if they take more than `cells`.
pub(super) fn cell(theme: &Theme, cell: &Cell, cells: u16) -> String {
    let numbers: Vec<_> = cell.partitions.iter().map(u32::to_string).collect();
    match numbers.join(", ") {
        _ if cell.is_any => "any".to_owned(),
        list if list.is_empty() => theme.glyphs.none.to_owned(),
        list if text::width(&list) <= cells => list,
        _ => count(numbers.len() as u64, "partition"),
    }
}

const fn serializer_name(serializer: KeySerializer) -> &'static str {
    match serializer {
        KeySerializer::String | KeySerializer::Hex => "string",
        KeySerializer::Int32 => "int32",
        KeySerializer::Int64 => "int64",
        KeySerializer::Json => "JSON",
    }
}

/// Whether these routes differ in a part of their rule.
fn differ<'r, T: PartialEq>(
    routes: impl IntoIterator<Item = &'r Route<'r>>,
    part: fn(Rule) -> T,
) -> bool {
    let mut parts = routes.into_iter().map(|route| part(route.rule));
    parts
        .next()
        .is_some_and(|first| parts.any(|other| other != first))
}

/// The long and the short headings of all columns. Each names what sets its route apart.
pub(super) fn headings(
    scene: &Scene<'_>,
    all: &Placements<'_>,
    has_others: bool,
) -> [Vec<String>; 2] {
    let routes = &all.routes;
    let by_count = differ(routes, |rule| rule.partitions);
    let by_serializer = differ(routes, |rule| rule.serializer);
    let by_method = differ(routes, |rule| rule.method) || !(by_count || by_serializer);
    let heading = |route: &Route<'_>, is_long: bool| {
        let rule = route.rule;
        let topic = names::topic(scene.config(), route.topic);
        let has_peers = routes.iter().filter(|it| it.topic == route.topic).count() > 1;
        let subject = match route.era {
            Era::Before if by_count => "before".to_owned(),
            Era::Before => format!("{} before", route.service),
            Era::Now if by_count && routes.len() == 2 && routes[0].era == Era::Before => {
                "now".to_owned()
            }
            Era::Now => route.service.to_owned(),
        };
        let subject = match all.topics.len() {
            1 => subject,
            _ if has_peers => format!("{topic}: {subject}"),
            _ => topic.to_owned(),
        };
        let method = match route.library {
            library if is_long => format!("{library}, {}", rule.method),
            _ => rule.method.to_owned(),
        };
        let parts = [
            by_method.then_some(method),
            by_serializer.then(|| serializer_name(rule.serializer).to_owned()),
            by_count.then(|| count(rule.partitions.into(), "partition")),
        ];
        let parts: Vec<_> = parts.into_iter().flatten().collect();
        text::visible(&format!("{subject} ({})", parts.join(", "))).into_owned()
    };
    [true, false].map(|is_long| {
        let key = if is_long { "partition of key" } else { "key" };
        let others = if routes.is_empty() {
            "partitions"
        } else {
            "also on"
        };
        let routes = routes.iter().map(|route| heading(route, is_long));
        let others = has_others.then(|| others.to_owned());
        [key.to_owned()]
            .into_iter()
            .chain(routes)
            .chain(others)
            .collect()
    })
}

pub(super) fn note(scene: &Scene<'_>, all: &Placements<'_>, row: &Row<'_>) -> Option<Note> {
    let is_compacted = row
        .topic
        .is_some_and(|topic| scene.session.simulation().is_compacted(topic));
    let (headline, detail) = match row.status {
        KeyStatus::Whole => {
            let mut used = row.cells.iter().filter(|cell| **cell != Cell::default());
            let first = used.next()?;
            let second = used.next()?;
            (first == second && used.all(|other| other == first)).then_some(())?;
            ("same".to_owned(), None)
        }
        KeyStatus::SubKeys(keys) => (format!("{keys} sub-keys"), Some("each keeps its order")),
        KeyStatus::Unaligned => ("differs".to_owned(), Some("a join would miss it")),
        KeyStatus::Salted(keys) if is_compacted => (
            format!("{keys} salts"),
            Some("compaction keeps a value for each"),
        ),
        KeyStatus::Salted(keys) => (format!("{keys} salts"), Some("order is lost")),
        KeyStatus::Serialized(keys) => (format!("{keys} keys"), Some("the bytes differ")),
        KeyStatus::Split => match row.topic.filter(|_| all.topics.len() > 1) {
            Some(topic) => {
                let topic = names::topic(scene.config(), topic);
                (format!("split in {topic}"), Some("order is lost"))
            }
            None => ("split".to_owned(), Some("order is lost")),
        },
        KeyStatus::Stale(number) => (
            format!("stale value on {number}"),
            Some("compaction keeps it"),
        ),
    };
    let detail = detail.map(str::to_owned);
    Some(Note::new(
        scene.theme(),
        tone(row.status),
        &headline,
        detail,
    ))
}

/// The most important status of the map, with its cause.
pub(super) fn summary(scene: &Scene<'_>, all: &Placements<'_>) -> (Tone, String) {
    let config = scene.config();
    let simulation = scene.session.simulation();
    let Some(worst) = all.rows.iter().max_by_key(|row| row.status) else {
        return (Tone::Remark, empty_text(scene, all).to_owned());
    };
    let is_alike = |row: &&Row<'_>| match (row.status, worst.status) {
        (KeyStatus::Split | KeyStatus::Stale(_), KeyStatus::Split | KeyStatus::Stale(_)) => true,
        (one, other) => std::mem::discriminant(&one) == std::mem::discriminant(&other),
    };
    let alike = all.rows.iter().filter(is_alike).count() as u64;
    let share = |part: u64, keys: u64, qualifier: &str| {
        let noun = plural(keys, "key", "keys");
        let verb = plural(part, "is", "are");
        let [part, keys] = [part, keys].map(number::count);
        format!("{part} of {keys} {qualifier}{noun} {verb}")
    };
    let sampled = if all.is_sample { "sampled " } else { "" };
    let some = match alike {
        1 => format!("key {} is", key_text(&worst.name)),
        _ => share(alike, all.rows.len() as u64, sampled),
    };
    let names: Vec<_> = all
        .topics
        .iter()
        .map(|&it| names::topic(config, it))
        .collect();
    let mut counts = all
        .topics
        .iter()
        .filter_map(|&it| Some((it, simulation.split_keys(it)?)));
    let mut tone = tone(worst.status);
    let text = match (counts.find(|(_, split)| *split > 0), worst.status, all.join) {
        (Some((topic, split)), ..) => {
            tone = Tone::Warning;
            let some = share(split, simulation.tracked_key_count(topic) as u64, "");
            split_text(scene, all, &some, topic)
        }
        (None, KeyStatus::Split | KeyStatus::Stale(_), _) => {
            split_text(scene, all, &some, worst.topic.unwrap_or(all.topics[0]))
        }
        (None, KeyStatus::Serialized(_), _) => {
            format!("{some} written with different serializers, and partitioners hash the bytes")
        }
        (None, KeyStatus::Salted(_), _) => format!("{some} salted with a random suffix"),
        (None, KeyStatus::SubKeys(_), _) => {
            format!("{some} divided into sub-keys, and none is split")
        }
        (None, KeyStatus::Unaligned, Some(group)) => format!(
            "{} are not co-partitioned for group {}: {some} on different partitions",
            names.join(" and "),
            names::group(config, group),
        ),
        (None, _, Some(_)) => format!(
            "{} are co-partitioned: each {sampled}key is on the same partition of both",
            names.join(" and "),
        ),
        (None, _, None) => format!("each {sampled}key is on one partition"),
    };
    let source = if is_observed(scene, all) {
        ""
    } else if scene.marks.is_empty() {
        " (computed, not observed)"
    } else {
        " (not observed: computed as if every key was sent with the first and the current settings)"
    };
    (tone, text + source)
}

fn empty_text(scene: &Scene<'_>, all: &Placements<'_>) -> &'static str {
    match () {
        () if scene.session.is_live() => "the keys of real clients are not tracked",
        () if all.topics.is_empty() => "no records with a key",
        () if scene.is_secret() && !is_observed(scene, all) => "hidden until the debrief",
        () => "no keys to show",
    }
}

/// `5 of 6 keys are split: ` and the cause.
fn split_text(scene: &Scene<'_>, all: &Placements<'_>, some: &str, topic: TopicIndex) -> String {
    let routes = || all.routes.iter().filter(|route| route.topic == topic);
    let current = || routes().filter(|route| route.era == Era::Now);
    let before = routes().find(|route| route.era == Era::Before);
    let partitions = scene.session.simulation().partitions_of(topic);
    let scatters = |index: usize| {
        let mut cells = all.rows.iter().map(|row| (row.status, &row.cells[index]));
        cells.any(|(it, cell)| it == KeyStatus::Split && (cell.is_any || cell.partitions.len() > 1))
    };
    let mut scattering = all
        .routes
        .iter()
        .enumerate()
        .filter(|(index, it)| it.topic == topic && scatters(*index));
    let cause = match (scattering.next_back(), before) {
        (Some((_, route)), _) => {
            let name = route.service;
            let method = route.rule.method;
            let verb = if route.era == Era::Now { "does" } else { "did" };
            format!(": the partitioner of {name} ({method}) {verb} not keep a key in place")
        }
        _ if differ(current(), |rule| rule.method) => {
            ": the producers hash keys differently".to_owned()
        }
        _ if differ(current(), |rule| rule.partitions) => {
            format!(
                ": only some producers know that the topic has grown to {partitions} partitions"
            )
        }
        (None, Some(route)) if current().all(|it| it.rule.partitions != route.rule.partitions) => {
            format!(
                ": the topic grew from {} to {partitions} partitions",
                route.rule.partitions
            )
        }
        (None, Some(_)) => ": a partitioner changed, and old records do not move".to_owned(),
        (None, None) => String::new(),
    };
    format!(
        "{some} split in {}{cause}",
        names::topic(scene.config(), topic)
    )
}

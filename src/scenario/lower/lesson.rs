//! Validates a scenario's `[lesson]` table and converts it to the data of the end card.

use super::narration::Filter;
use super::{World, expect, metric, too_many};
use crate::insight::verdict::expect::expectation::Across;
use crate::insight::verdict::expect::judge::gauge::{GaugeSpec, Source};
use crate::scenario::lesson::{Effect, Lesson, Promise, Suggestion};
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::scenario::{Overrides, library};
use crate::secrets::is_scenario_path;
use crate::sim::config::Config;
use crate::text::strings::nearest;

/// The end card must fit in 24 lines beside the panes.
const SUGGESTIONS_MAX: usize = 4;

/// Each form of measure, with the keys that it accepts besides `label`.
const FORMS: [(&str, &[&str]); 2] = [
    ("metric", &["at", "from", "to", "reduce", "across"]),
    ("event", &["producer", "message"]),
];

pub(super) fn lower(
    world: &mut World<'_>,
    root: Fields<'_>,
    overrides: &Overrides,
    config: &Config,
) -> Lesson {
    let lesson = root.table("lesson").and_then(|table| {
        Filter::new(root, overrides).apply(world, table.span, |world| lesson(world, &table, config))
    });
    lesson.unwrap_or_default()
}

/// The value of a key that names a library scenario.
fn library_name(world: &mut World<'_>, table: &Fields<'_>, key: &str) -> Option<String> {
    let name = table.text(key)?;
    if library::path_of(name).is_none() {
        let problem = Problem::unknown(format!("library scenario `{name}`"));
        let problem = problem.at(table.span_of(key), "");
        let names = library::names();
        world.problem(problem.maybe(nearest(name, names.iter().map(String::as_str))));
    }
    Some(name.to_owned())
}

fn lesson(world: &mut World<'_>, table: &Fields<'_>, config: &Config) -> Option<Lesson> {
    let before = library_name(world, table, "before");
    let next = library_name(world, table, "next");
    if let Some(extra) = table.items("suggestion").get(SUGGESTIONS_MAX) {
        world.problem(too_many("suggestions", SUGGESTIONS_MAX, extra.span));
    }
    let mut lesson = Lesson {
        measures: vec![measure(world, &table.table("measure")?, config)?],
        suggestions: Vec::new(),
        before,
        next,
    };
    for fields in table.tables("suggestion").iter().take(SUGGESTIONS_MAX) {
        let mut index = 0;
        if let Some(own) = fields.table("measure") {
            index = lesson.measures.len();
            lesson.measures.push(measure(world, &own, config)?);
        }
        let effect = fields.text("effect")?.parse().ok()?;
        lesson.suggestions.push(Suggestion {
            helps: if fields.has("helps") {
                fields.flag("helps")
            } else {
                matches!(effect, Effect::Removes | Effect::Lowers)
            },
            say: one_line(world, fields, "say")?,
            changes: changes(world, fields),
            promise: Promise {
                measure: index,
                effect,
            },
        });
    }
    Some(lesson)
}

fn one_line(world: &mut World<'_>, fields: &Fields<'_>, key: &str) -> Option<String> {
    let words: Vec<&str> = fields.text(key)?.split_whitespace().collect();
    if words.is_empty() {
        world.problem(Problem::new(format!("`{key}` is empty")).at(fields.span_of(key), ""));
    }
    Some(words.join(" "))
}

/// `kdrill check` applies them, which finds the other mistakes.
fn changes(world: &mut World<'_>, fields: &Fields<'_>) -> Vec<(String, String)> {
    if fields.has("set") && fields.items("set").is_empty() {
        world.problem(Problem::new("`set` is empty").at(fields.span_of("set"), ""));
    }
    let mut changes = Vec::new();
    for node in fields.items("set") {
        let change = node.as_text().and_then(|text| text.split_once('='));
        let change = change.map(|(path, value)| (path.trim(), value.trim()));
        match change.filter(|(path, _)| is_scenario_path(path)) {
            Some((path, value)) if path != "scenario.duration" => {
                changes.push((path.to_owned(), value.to_owned()));
            }
            Some(_) => {
                let problem = Problem::new("a suggestion cannot change the duration");
                world.problem(problem.at(node.span, "both runs are measured over the same time"));
            }
            None => {
                let problem = Problem::new("expected PATH=VALUE, as for `--set`");
                world.problem(problem.at(node.span, "such as producer.NAME.config.acks=all"));
            }
        }
    }
    changes
}

fn measure(world: &mut World<'_>, fields: &Fields<'_>, config: &Config) -> Option<GaugeSpec> {
    let source = if expect::form(world, fields, &FORMS, &["label"])? == "event" {
        Source::Event(expect::event_check(world, fields)?.1)
    } else {
        let path = fields.text("metric")?.to_owned();
        let across = metric::select(world, fields, config, Across::All)?.across;
        if path.contains('*') && !across.is_aggregate() {
            let problem = Problem::new("a measure needs one value, but `metric` has a `*`");
            let label = "set `across` to sum, min, max or mean";
            world.problem(problem.at(fields.span_of("metric"), label));
        }
        if (fields.has("from") || fields.has("to")) && !fields.has("reduce") {
            let problem = Problem::new("a window needs `reduce`");
            world.problem(problem.at(fields.span, "add `reduce`, or use `at`"));
        }
        Source::Metric(path, across, expect::window(world, fields)?.0)
    };
    Some(GaugeSpec {
        label: one_line(world, fields, "label")?,
        source,
    })
}

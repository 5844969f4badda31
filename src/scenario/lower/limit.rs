//! Validates the plain limits of an `[[expect]]` table, and converts each to an expectation.

use strum::VariantArray;

use super::{World, expect};
use crate::command::units::show_duration;
use crate::compact::push_new;
use crate::insight::observation::names;
use crate::insight::verdict::expect::expectation::{Check, Expectation, Window};
use crate::insight::verdict::expect::limit::{Limit, LimitKind};
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::scenario::shape::written;
use crate::sim::config::Config;
use crate::sim::time::SimTime;
use crate::text::pattern;
use crate::text::strings::{append, listed, nearest};

/// The keys that apply to every limit of a table.
const COMMON: [&str; 3] = ["name", "from", "to"];

fn kinds(fields: &Fields<'_>) -> impl Iterator<Item = LimitKind> {
    let all = LimitKind::VARIANTS.iter().copied();
    all.filter(|it| fields.has(it.key()))
}

pub(super) fn has_any(fields: &Fields<'_>) -> bool {
    kinds(fields).next().is_some()
}

pub(super) fn of_table(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    config: &Config,
) -> Vec<Expectation> {
    if !has_any(fields) || !check_keys(world, fields) {
        return Vec::new();
    }
    let Some((Window::Reduced { from, to, .. }, _)) = expect::window(world, fields) else {
        return Vec::new();
    };
    let to = if fields.has("to") { to } else { SimTime::NEVER };

    let mut checked = Vec::new();
    let mut expectations = Vec::new();
    for kind in kinds(fields) {
        if !checked.contains(&kind.selector()) {
            checked.push(kind.selector());
            check_subjects(world, fields, kind, config);
        }
        let limit = value(fields, kind).map(|value| Limit {
            kind,
            value,
            names: fields.text(kind.selector()).map(str::to_owned),
            from,
            to,
        });
        expectations.extend(limit.map(|it| named(it, fields)));
    }
    expectations
}

/// Reports the keys that would have no effect on a limit, or on the `no` list beside it.
fn check_keys(world: &mut World<'_>, fields: &Fields<'_>) -> bool {
    let mut is_valid = true;
    for entry in &fields.table.entries {
        let key = entry.key.as_str();
        let is_own = kinds(fields).any(|it| it.key() == key) || matches!(key, "name" | "no");
        let is_option = COMMON.contains(&key) || kinds(fields).any(|it| it.selector() == key);
        let (title, label) = match key {
            _ if is_own || fields.spec.field(key).is_none() => continue,
            _ if is_option && !fields.has("no") => continue,
            _ if is_option => (
                format!("`{key}` cannot be used with `no`"),
                "give `no` an [[expect]] of its own",
            ),
            "producer" => (
                "`producer` cannot be used with `max-lag` alone".to_owned(),
                "select consumers with `group`",
            ),
            "group" => ("`group` applies only to `max-lag`".to_owned(), ""),
            "metric" | "event" | "log" => (
                format!("`{key}` cannot be used with a limit"),
                "give it an [[expect]] of its own",
            ),
            _ => (
                format!("`{key}` cannot be used with a limit"),
                "a limit accepts from, to, producer and group",
            ),
        };
        world.problem(Problem::new(title).at(entry.key_span, label));
        is_valid = false;
    }
    is_valid
}

fn check_subjects(world: &mut World<'_>, fields: &Fields<'_>, kind: LimitKind, config: &Config) {
    let mut known = Vec::new();
    let noun = if kind == LimitKind::MaxLag {
        known.extend(config.groups.iter().map(|it| it.name.clone()));
        "consumer group"
    } else {
        for (index, producer) in config.producer_indices().zip(&config.producers) {
            let service = config.focus.service_of(index);
            let name = service.map_or(names::service(&producer.name), |it| &it.name);
            push_new(&mut known, name.to_owned());
        }
        "service"
    };

    let known: Vec<_> = known.iter().map(String::as_str).collect();
    let problem = match fields.text(kind.selector()) {
        _ if known.is_empty() => {
            let table = if kind == LimitKind::MaxLag {
                "consumer"
            } else {
                "producer"
            };
            Problem::new(format!("`{}` needs a {noun}", kind.key())).at(
                fields.span_of(kind.key()),
                format!("the scenario has no [[{table}]]"),
            )
        }
        Some(name) if !known.iter().any(|it| pattern::matches(name, it)) => {
            let problem = Problem::unknown(format!("{noun} `{name}`"));
            let problem = problem.at(fields.span_of(kind.selector()), "");
            match nearest(names::service(name), known.iter().copied()) {
                None => problem.hint(format!("the scenario has {}", listed(&known, "and"))),
                near => problem.maybe(near),
            }
        }
        _ => return,
    };
    world.problem(problem);
}

/// `None` for an invalid value, which has been reported.
fn value(fields: &Fields<'_>, kind: LimitKind) -> Option<f64> {
    let key = kind.key();
    Some(match kind {
        LimitKind::MinDelivered => f64::from(fields.share(key)?) / 1e6,
        LimitKind::MaxP99 | LimitKind::MaxBlocked => fields.duration(key)?.as_seconds(),
        LimitKind::MaxLag => fields.whole::<u64>(key)? as f64,
    })
}

/// The expectation under its generated name, such as `max-p99 500ms for shop from 10s`.
fn named(limit: Limit, fields: &Fields<'_>) -> Expectation {
    let key = limit.kind.key();
    let value = fields.node(key).map(|it| written(&it.value));
    let names = limit.names.as_ref().map(|it| format!(" for {it}"));
    let names = names.unwrap_or_default();

    let mut name = format!("{key} {}{names}", value.unwrap_or_default());
    for (word, at) in [("from", limit.from), ("to", limit.to)] {
        if fields.has(word) {
            let at = show_duration(at.since(SimTime::ZERO));
            append(&mut name, format_args!(" {word} {at}"));
        }
    }
    Expectation {
        unnamed_subject: Some(format!("{key}{names}")),
        ..Expectation::new(name, Check::Limit(limit))
    }
}

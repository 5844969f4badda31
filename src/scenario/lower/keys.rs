//! Converts a scenario load's `key` setting (uniform, Zipf, cycle, weighted or file) to serialized
//! record keys and their weights.

mod file;
mod partitions;
pub(super) mod shared;
mod spread;

use crate::kafka::serializer::{KeySerializer, Unfit};
use crate::scenario::fields::{Kind, WEIGHTED_KEY_TABLE};
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::scenario::shape::described;
use crate::scenario::tree::{Node, Span};
use crate::sim::config::{KEYS_MAX, KeyChoice, KeyConfig};
use crate::text::strings::escaped;

use super::World;

/// The placeholder for a key's number in a format.
const NUMBER: &str = "{n}";

/// Keys as text, before serialization.
struct Texts {
    keys: Vec<String>,
    choice: KeyChoice,
    /// Their span in the scenario.
    span: Span,
}

/// The configuration for null keys.
fn none() -> KeyConfig {
    KeyConfig {
        keys: Vec::new(),
        choice: KeyChoice::Uniform,
        explicit_partition: None,
    }
}

/// `key`, in whichever form it is written.
pub(super) fn keys(world: &mut World<'_>, load: &Fields<'_>) -> KeyConfig {
    let span = load.span_of("key");
    if let Some(table) = load.table("key") {
        return from_table(world, &table);
    }
    if load
        .node("key")
        .is_some_and(|node| node.as_array().is_some())
    {
        let texts = weighted(world, load.items("key"), KeySerializer::String, span);
        return serialized(world, texts, KeySerializer::String);
    }
    none()
}

/// `key = { … }`: exactly one source of keys.
fn from_table(world: &mut World<'_>, fields: &Fields<'_>) -> KeyConfig {
    let forms = ["uniform", "zipf", "cycle", "weighted", "file"];
    let used: Vec<&str> = forms.into_iter().filter(|form| fields.has(form)).collect();
    let [form] = used[..] else {
        let problem = match used[..] {
            [] => Problem::new("`key` has no distribution").at(fields.span, ""),
            [.., last] => Problem::new("`key` has more than one distribution").at(
                fields.span_of(last),
                format!("conflicts with `{}`", used[0]),
            ),
        };
        world.problem(problem.hint("set exactly one of uniform, zipf, cycle, weighted and file"));
        return none();
    };
    let serializer = match fields.text("as") {
        Some("int32") => KeySerializer::Int32,
        Some("int64") => KeySerializer::Int64,
        Some("json") => KeySerializer::Json,
        _ => KeySerializer::String,
    };
    misplaced(world, fields, form, serializer);
    let texts = match form {
        "uniform" => numbered(world, fields, "uniform", serializer, KeyChoice::Uniform),
        "cycle" => numbered(world, fields, "cycle", serializer, KeyChoice::Cycle),
        "zipf" => zipf(world, fields, serializer),
        "weighted" => weighted(world, fields.items("weighted"), serializer, fields.span),
        _ => file::keys(world, fields),
    };
    let texts = texts.and_then(|texts| spread::spread(world, fields, texts));
    serialized(world, texts, serializer)
}

fn serialized(world: &mut World<'_>, texts: Option<Texts>, serializer: KeySerializer) -> KeyConfig {
    let Some(texts) = texts else { return none() };
    let mut keys = Vec::with_capacity(texts.keys.len());
    for text in texts.keys {
        let mut key = Vec::with_capacity(text.len());
        if let Err(unfit) = serializer.serialize(text.as_bytes(), &mut key) {
            world.problem(unfit_key(&text, unfit, texts.span));
            return none();
        }
        keys.push(key);
    }
    KeyConfig {
        keys,
        choice: texts.choice,
        explicit_partition: None,
    }
}

/// Reports `count` and `format` where they do not apply to this distribution.
fn misplaced(world: &mut World<'_>, fields: &Fields<'_>, form: &str, serializer: KeySerializer) {
    if fields.has("count") && form != "zipf" {
        let problem = Problem::new(format!("`count` cannot be combined with `{form}`"));
        let label = format!("`{form}` sets the number of keys");
        world.problem(problem.at(fields.span_of("count"), label));
    }
    let is_numbered = matches!(form, "uniform" | "cycle" | "zipf");
    let is_number = is_number(serializer);
    if fields.has("format") && (!is_numbered || is_number) {
        let problem = Problem::new("`format` does not apply to these keys");
        let label = if is_number {
            "the keys are serialized as integers"
        } else {
            "the keys are listed explicitly"
        };
        world.problem(problem.at(fields.span_of("format"), label));
    }
}

/// Whether a serializer accepts only integers.
const fn is_number(serializer: KeySerializer) -> bool {
    matches!(serializer, KeySerializer::Int32 | KeySerializer::Int64)
}

/// Generates keys numbered from 1 to the value of the `form` key.
fn numbered(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    form: &str,
    serializer: KeySerializer,
    choice: KeyChoice,
) -> Option<Texts> {
    let count = fields.whole::<u32>(form).unwrap_or(1);
    let span = fields.span_of(form);
    if !world.take_entries(count as usize, span) {
        return None;
    }
    let format = if is_number(serializer) {
        NUMBER
    } else {
        format(world, fields, count)
    };
    world.take_key_bytes(
        format
            .replace(NUMBER, &count.to_string())
            .len()
            .saturating_mul(count as usize),
        span,
    )?;
    let numbers = (1..=count).map(|n| n.to_string());
    Some(Texts {
        keys: numbers.map(|n| format.replace(NUMBER, &n)).collect(),
        choice,
        span,
    })
}

/// The key template, checked to contain the key's number.
fn format<'a>(world: &mut World<'_>, fields: &Fields<'a>, count: u32) -> &'a str {
    let format = fields.text("format").unwrap_or(NUMBER);
    let span = fields.span_of("format");
    if count > 1 && !format.contains(NUMBER) {
        let problem = Problem::new("`format` makes every key the same");
        world.problem(problem.at(span, "must contain {n}, the key number"));
    } else if format.replace(NUMBER, "").contains(['{', '}']) {
        let note = Problem::new("`format` only substitutes {n}; other braces are literal");
        world.diagnostics.note(note.at(span, ""));
    }
    format
}

/// Key n with weight n^-s.
fn zipf(world: &mut World<'_>, fields: &Fields<'_>, serializer: KeySerializer) -> Option<Texts> {
    let exponent = fields.number("zipf").unwrap_or(1.0);
    if !fields.has("count") {
        let problem = Problem::new("`zipf` requires `count`");
        let span = fields.span_of("zipf");
        world.problem(
            problem
                .at(span, "`count` is missing")
                .hint("{ zipf = 1.1, count = 5000 }"),
        );
        return None;
    }
    let count = fields.whole::<u32>("count").unwrap_or(1);
    let choice = KeyChoice::Weighted(zipf_weights(count, exponent));
    numbered(world, fields, "count", serializer, choice)
}

/// n^-s for n from 1 to `count`.
fn zipf_weights(count: u32, exponent: f64) -> Vec<f64> {
    let weight = |n| libm::pow(f64::from(n), -exponent);
    (1..=count).map(weight).collect()
}

/// A list of keys, each with a weight or 1.
fn weighted(
    world: &mut World<'_>,
    items: &[Node],
    serializer: KeySerializer,
    span: Span,
) -> Option<Texts> {
    if items.is_empty() {
        let problem = Problem::new("`key` lists no keys");
        world.problem(
            problem
                .at(span, "expected at least one")
                .hint("key = \"none\""),
        );
    }
    if items.len() > KEYS_MAX as usize || !world.take_entries(items.len(), span) {
        return None;
    }
    let mut texts = Vec::with_capacity(items.len());
    let mut weights = Vec::with_capacity(items.len());
    let mut misfits = 0;
    for item in items {
        let (text, weight) = match (item.as_text(), item.as_table()) {
            (Some(text), _) => (text, 1.0),
            (_, Some(table)) => {
                let fields = Fields {
                    spec: &WEIGHTED_KEY_TABLE,
                    table,
                    span: item.span,
                };
                (
                    fields.text("key").unwrap_or(""),
                    fields.number("weight").unwrap_or(1.0),
                )
            }
            _ => continue,
        };
        if let Err(unfit) = serializer.serialize(text.as_bytes(), &mut Vec::new()) {
            world.problem(unfit_key(text, unfit, item.span));
            misfits += 1;
        }
        texts.push(text.to_owned());
        weights.push(weight);
    }
    if misfits > 0 {
        return None;
    }
    Some(Texts {
        keys: texts,
        choice: choice_by(world, weights, span),
        span,
    })
}

/// A weighted choice, or a uniform one if all weights are equal.
fn choice_by(world: &mut World<'_>, weights: Vec<f64>, span: Span) -> KeyChoice {
    if !weights.iter().any(|weight| *weight > 0.0) && !weights.is_empty() {
        let problem = Problem::new("all weights are zero");
        world.problem(problem.at(span, "at least one must be greater than 0"));
    }
    let is_even = weights
        .windows(2)
        .all(|pair| pair[0].total_cmp(&pair[1]).is_eq());
    if is_even {
        KeyChoice::Uniform
    } else {
        KeyChoice::Weighted(weights)
    }
}

fn unfit_key(text: &str, unfit: Unfit, span: Span) -> Problem {
    let problem = Problem::new(format!("the key `{}` {unfit}", escaped(text)));
    let kind = Kind::Whole(i128::from(i64::MIN), i128::from(i64::MAX));
    problem.at(span, "required by `as`").hint(format!(
        "`as` = \"int32\" or \"int64\" takes {}",
        described(&kind)
    ))
}

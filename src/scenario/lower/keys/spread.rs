//! Splits a generated load's record keys into several each, for `salt` (hot keys) and `sub-keys`.
//!
//! Both only divide a key's weight, so the load sends as many records as before. An application's
//! random salt per record is modelled as one draw from the divided weights.

use crate::compact::Sort;
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::scenario::tree::Span;
use crate::sim::config::{KEYS_MAX, KeyChoice};

use super::{NUMBER, Texts, World, zipf_weights};

/// The placeholder for the original key in a format.
const KEY: &str = "{key}";

struct Division<'a> {
    /// The table's name.
    name: &'static str,
    /// The maximum number of keys to split, highest weight first.
    hottest: usize,
    /// The relative weight of each part.
    parts: Vec<f64>,
    /// The number of the first part.
    first: u32,
    format: &'a str,
    span: Span,
}

/// Applies `sub-keys` and then `salt`, which is for the keys that are still hot afterwards.
pub(super) fn spread(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    mut texts: Texts,
) -> Option<Texts> {
    if let Some(table) = fields.table("sub-keys") {
        let count = table.whole::<u32>("count").unwrap_or(1);
        let exponent = table.number("zipf").unwrap_or(0.0);
        let division = Division {
            name: "sub-keys",
            hottest: table.whole("hottest").unwrap_or(usize::MAX),
            parts: zipf_weights(count, exponent),
            first: 1,
            format: table.text("format").unwrap_or("{key}/{n}"),
            span: fields.span_of("sub-keys"),
        };
        texts = divided(world, fields, texts, &division)?;
    }
    if let Some(table) = fields.table("salt") {
        let over = table.whole::<u32>("over").unwrap_or(2);
        let division = Division {
            name: "salt",
            hottest: table.whole("hottest").unwrap_or(1),
            parts: zipf_weights(over, 0.0),
            first: 0,
            format: table.text("format").unwrap_or("{key}#{n}"),
            span: fields.span_of("salt"),
        };
        texts = divided(world, fields, texts, &division)?;
    }
    Some(texts)
}

fn divided(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    texts: Texts,
    division: &Division<'_>,
) -> Option<Texts> {
    if let Some(problem) = refusal(fields, division) {
        world.problem(problem);
        return None;
    }
    let keys = texts.keys.len();
    let hottest = division.hottest.min(keys);
    let total = keys + hottest.saturating_mul(division.parts.len() - 1);
    if (KEYS_MAX as usize) < total {
        let problem = Problem::new(format!("`{}` generates too many keys", division.name));
        let label = format!("{total} keys (limit: {KEYS_MAX} per load)");
        world.problem(problem.at(division.span, label));
        return None;
    }
    if !world.take_entries(total - keys, division.span) {
        return None;
    }
    let weights = match texts.choice {
        KeyChoice::Weighted(weights) => weights,
        KeyChoice::Uniform | KeyChoice::Cycle => vec![1.0; keys],
    };
    let is_hot = heaviest(&weights, hottest);
    let around = division
        .format
        .replace(NUMBER, &division.parts.len().to_string())
        .len();
    let copies = division.format.matches(KEY).count();
    let hot = texts
        .keys
        .iter()
        .zip(&is_hot)
        .filter(|(_, is_hot)| **is_hot);
    let bytes: usize = hot.map(|(key, _)| around + copies * key.len()).sum();
    world.take_key_bytes(bytes.saturating_mul(division.parts.len()), division.span)?;
    let sum: f64 = division.parts.iter().sum();
    let mut divided_keys = Vec::with_capacity(total);
    let mut divided_weights = Vec::with_capacity(total);
    for ((text, weight), is_hot) in texts.keys.into_iter().zip(weights).zip(is_hot) {
        if !is_hot {
            divided_keys.push(text);
            divided_weights.push(weight);
            continue;
        }
        for (n, part) in (division.first..).zip(&division.parts) {
            let numbered = division.format.replace(NUMBER, &n.to_string());
            divided_keys.push(numbered.replace(KEY, &text));
            divided_weights.push(weight * part / sum);
        }
    }
    Some(Texts {
        keys: divided_keys,
        choice: super::choice_by(world, divided_weights, texts.span),
        span: texts.span,
    })
}

/// The error, if the keys cannot be split this way.
fn refusal(fields: &Fields<'_>, division: &Division<'_>) -> Option<Problem> {
    let name = division.name;
    let format = division.format;
    let span = division.span;
    if fields.has("cycle") {
        let problem = Problem::new(format!("`{name}` cannot be combined with `cycle`"));
        return Some(problem.at(span, "round-robin keys have no weights"));
    }
    if matches!(fields.text("as"), Some("int32" | "int64")) {
        let problem = Problem::new(format!("`{name}` requires string keys"));
        let label = "`as` selects an integer serializer";
        return Some(problem.at(span, label).hint("as = \"string\""));
    }
    let has_number = division.parts.len() == 1 || format.contains(NUMBER);
    if !has_number || !format.contains(KEY) {
        let problem = Problem::new(format!("the `format` of `{name}` generates duplicate keys"));
        return Some(problem.at(span, "must contain {key} and {n}"));
    }
    None
}

/// Whether each key is among the `most` heaviest; ties go to the earlier key.
fn heaviest(weights: &[f64], most: usize) -> Vec<bool> {
    let mut order: Vec<usize> = (0..weights.len()).collect();
    order.stable_sort_by(|&one, &other| weights[other].total_cmp(&weights[one]));
    let mut is_hot = vec![false; weights.len()];
    for index in order.into_iter().take(most) {
        is_hot[index] = true;
    }
    is_hot
}

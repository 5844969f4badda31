//! Converts a scenario load's `value` setting to record value sizes or sampled payloads.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde_json::value::RawValue;

use crate::os::input::FileKind;
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::scenario::tree::SourceId;
use crate::sim::config::ValueConfig;

use super::{LOAD_ENTRIES_MAX, World};

/// `value`, in whichever form it is written.
pub(super) fn values(world: &mut World<'_>, load: &Fields<'_>) -> ValueConfig {
    /// The default value size; must match `fields::LOAD`.
    const DEFAULT_BYTES: u32 = 1024;
    if load.has("value") && load.text("value") == Some("null") {
        return ValueConfig::Null;
    }
    let Some(fields) = load.table("value") else {
        return ValueConfig::Fixed(DEFAULT_BYTES);
    };
    for name in ["as", "compresses-to"] {
        fits(world, &fields, name);
    }
    let forms: Vec<&str> = ["bytes", "min", "sample"]
        .into_iter()
        .filter(|form| fields.has(form))
        .collect();
    match forms[..] {
        ["bytes"] if !fields.has("max") => {
            ValueConfig::Fixed(fields.whole("bytes").unwrap_or(DEFAULT_BYTES))
        }
        ["min"] if fields.has("max") => uniform(world, &fields),
        ["sample"] if !fields.has("max") => sample(world, &fields),
        _ => {
            let problem = Problem::new(
                "`value` requires exactly one of `bytes`, `min` with `max`, and `sample`",
            )
            .at(fields.span, "");
            let hint = "{ bytes = 1024 }, { min = 100, max = 2000 } or { sample = \"file\" }";
            world.problem(problem.hint(hint));
            ValueConfig::Fixed(DEFAULT_BYTES)
        }
    }
}

fn uniform(world: &mut World<'_>, fields: &Fields<'_>) -> ValueConfig {
    let least = fields.whole("min").unwrap_or(0);
    let most = fields.whole("max").unwrap_or(0);
    if least > most {
        let problem = Problem::new("`min` is greater than `max`");
        world.problem(
            problem
                .at(fields.span_of("min"), "")
                .at(fields.span_of("max"), "must be at least `min`"),
        );
        return ValueConfig::Fixed(0);
    }
    ValueConfig::Uniform(least, most)
}

/// The compression ratio of generated values, in parts per million.
pub(super) fn compresses_to_ppm(load: &Fields<'_>) -> Option<u32> {
    let share = load.table("value")?.number("compresses-to")?;
    Some((share * 1e6).round() as u32)
}

/// Rejects `compresses-to` with a `sample` (its ratio is measured), and `as` without one.
fn fits(world: &mut World<'_>, fields: &Fields<'_>, name: &str) {
    let has_sample = fields.has("sample");
    let (is_misplaced, label) = match name {
        "compresses-to" => (
            has_sample,
            "the compression ratio is measured from `sample`",
        ),
        _ => (!has_sample, "requires `sample`"),
    };
    if fields.has(name) && is_misplaced {
        let problem = Problem::new(format!("`{name}` does not apply here"));
        world.problem(problem.at(fields.span_of(name), label));
    }
}

/// The encoding of a sample file's lines.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Line {
    /// Indented JSON if it is that, and otherwise text.
    Detected,
    Text,
    Base64,
}

/// A cached payload sample file.
pub(super) struct ReadSample {
    source: SourceId,
    line: Line,
    values: Arc<[Box<[u8]>]>,
}

/// Reads real payloads from a sample file, one per line.
fn sample(world: &mut World<'_>, fields: &Fields<'_>) -> ValueConfig {
    let Some(source) = source(world, fields, "sample") else {
        return ValueConfig::Fixed(0);
    };
    let line = match fields.text("as") {
        Some("base64") => Line::Base64,
        Some(_) => Line::Text,
        None => Line::Detected,
    };
    let is_it = |read: &&ReadSample| read.source == source && read.line == line;
    if let Some(read) = world.samples.iter().find(is_it) {
        return ValueConfig::Sample(Arc::clone(&read.values));
    }
    match read(world, source, line) {
        Ok(values) if !world.take_entries(values.len(), fields.span_of("sample")) => {
            ValueConfig::Fixed(0)
        }
        Ok(values) => {
            world.samples.push(ReadSample {
                source,
                line,
                values: Arc::clone(&values),
            });
            ValueConfig::Sample(values)
        }
        Err(problem) => {
            world.problem(problem.at(fields.span_of("sample"), "expected one payload per line"));
            ValueConfig::Fixed(0)
        }
    }
}

fn read(world: &mut World<'_>, source: SourceId, line: Line) -> Result<Arc<[Box<[u8]>]>, Problem> {
    let text = world.sources.text(source);
    if text
        .lines()
        .filter(|line| !line.is_empty())
        .nth(LOAD_ENTRIES_MAX)
        .is_some()
    {
        return Err(Problem::new(format!(
            "the sample has too many lines (limit: {LOAD_ENTRIES_MAX})"
        )));
    }
    if line == Line::Detected {
        let mut note = |what: &str| {
            world.diagnostics.note(Problem::new(format!(
                "{}: {what}; as = \"text\" reads one payload per line",
                world.sources.path(source)
            )));
        };
        if let Some(values) = json_payloads(text) {
            note(&format!(
                "read {} JSON payloads without their indentation",
                values.len()
            ));
            return Ok(values.into());
        } else if matches!(
            text.trim_start().lines().next().map(str::trim),
            Some("[" | "{")
        ) {
            note("this looks like indented JSON but is not valid, so check it with `jq -c '.[]'`");
        }
    }
    let lines = (1..).zip(text.lines());
    let values = lines.filter(|(_, text)| !text.is_empty());
    let values = values.map(|(number, text)| match line {
        Line::Detected | Line::Text => Ok(text.as_bytes().into()),
        Line::Base64 => BASE64
            .decode(text)
            .map(Vec::into_boxed_slice)
            .map_err(|error| {
                Problem::new(format!(
                    "line {number} of the sample is not valid Base64: {error}"
                ))
            }),
    });
    let values = values.collect::<Result<Vec<Box<[u8]>>, _>>()?;
    if values.is_empty() {
        return Err(Problem::new("the sample is empty"));
    }
    Ok(values.into())
}

/// Opens the data file that a field names.
pub(super) fn source(world: &mut World<'_>, fields: &Fields<'_>, name: &str) -> Option<SourceId> {
    let span = fields.span_of(name);
    let home = world.home(span);
    match world
        .sources
        .follow(home, fields.text(name)?, FileKind::Data)
    {
        Ok(source) => Some(source),
        Err(problem) => {
            world.problem(problem.at(span, ""));
            None
        }
    }
}

/// The items of one JSON array, or a sequence of values that span lines, as `jq` prints them.
fn json_payloads(text: &str) -> Option<Vec<Box<[u8]>>> {
    let text = text.trim();
    let first = text
        .lines()
        .next()
        .filter(|line| line.starts_with(['[', '{']))?;
    let is_array_of_objects =
        first == text && text.starts_with('[') && text[1..].trim_start().starts_with('{');
    if !is_array_of_objects && serde_json::from_str::<&RawValue>(first).is_ok() {
        return None;
    }
    let stream = || {
        serde_json::Deserializer::from_str(text)
            .into_iter()
            .collect()
    };
    let values: Vec<&RawValue> = serde_json::from_str(text)
        .or_else(|_not_an_array| stream())
        .ok()?;
    (!values.is_empty()).then(|| {
        values
            .iter()
            .take(LOAD_ENTRIES_MAX + 1)
            .map(|value| compact(value.get()))
            .collect()
    })
}

/// Valid JSON without whitespace between tokens. Key order and number spellings stay.
fn compact(json: &str) -> Box<[u8]> {
    let mut in_string = false;
    let mut is_escaped = false;
    json.bytes()
        .filter(|&byte| {
            in_string ^= byte == b'"' && !is_escaped;
            is_escaped = byte == b'\\' && !is_escaped;
            in_string || !byte.is_ascii_whitespace()
        })
        .collect()
}

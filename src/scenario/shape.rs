//! Validates a parsed scenario against the schema: unknown and missing keys, types, units, bounds.
//!
//! Each value is checked in isolation here. `lower` checks values against each other, and so does
//! not report these errors again.

use strum::VariantNames;

use crate::command::units::{self, Flaw, Quantity, QuantityError};
use crate::import::unsupported::client_advice;
use crate::insight::observation::outcome::RecordOutcome;
use crate::kafka::version::KafkaVersion;
use crate::sim::config::{DURATION_MAX, RATE_MAX};
use crate::text::strings::{escaped, is_harmless, listed, nearest};

use super::fields::{Field, Kind, Presence, TableSpec};
use super::problem::{Diagnostics, Problem};
use super::tree::{Node, Span, Table, Value};
use super::{instant, key_hints};

/// The maximum number of configuration keys of one client, broker or topic.
pub(super) const CONFIG_KEYS_MAX: usize = 1_000;
/// The maximum length of a name, in characters.
const NAME_CHARS_MAX: usize = 249;

/// Whether missing keys are errors; they are not in a file with syntax errors.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Completeness {
    Whole,
    Torn,
}

/// The schema validator, which walks a whole tree.
pub(crate) struct Shape<'f> {
    pub(crate) diagnostics: &'f mut Diagnostics,
    pub(crate) completeness: Completeness,
}

impl Shape<'_> {
    /// Checks one table and everything in it.
    pub(crate) fn table(&mut self, spec: &'static TableSpec, table: &Table, span: Span) {
        for entry in &table.entries {
            if self.diagnostics.is_full() {
                return;
            }
            match spec.field(&entry.key) {
                None => {
                    let problem = Problem::unknown(format!("key `{}` in {}", entry.key, spec.name));
                    let problem = problem.at(entry.key_span, "unknown key");
                    let hint = key_hints::for_unknown(spec, table, entry);
                    self.diagnostics.problem(problem.hint(hint));
                }
                Some(field) if !fits(&field.kind, &entry.node.value) => {
                    let problem = wrong_type(field, &field.kind, &entry.node);
                    let hint = key_hints::for_value(table, &entry.key, &entry.node);
                    self.diagnostics
                        .problem(hint.into_iter().fold(problem, Problem::hint));
                }
                Some(field) => self.value(field, &field.kind, &entry.node),
            }
        }
        if self.completeness == Completeness::Torn {
            return;
        }
        for field in spec.fields {
            let is_required = match field.presence {
                Presence::Required => true,
                Presence::Unless(other) => table.get(other).is_none(),
                Presence::Optional | Presence::Default(_) => false,
            };
            let is_missing = is_required && table.get(field.name).is_none();
            // A key that was mistyped is not missing as well.
            let is_mistyped = || {
                let unknown = table
                    .entries
                    .iter()
                    .filter(|entry| spec.field(&entry.key).is_none());
                let mut near = unknown.map(|entry| nearest(&entry.key, spec.names()));
                near.any(|near| near == Some(field.name))
            };
            if is_missing && !is_mistyped() {
                let name = match field.kind {
                    Kind::Table(inner) | Kind::Tables(inner, _) => inner.name.to_owned(),
                    _ => format!("`{}`", field.name),
                };
                self.diagnostics.problem(
                    Problem::new(format!("{} has no {name}", spec.name))
                        .at(span, format!("{name} is missing"))
                        .hint(format!("{name}: {}", field.help)),
                );
            }
        }
    }

    fn value(&mut self, field: &Field, kind: &'static Kind, node: &Node) {
        match (kind, &node.value) {
            (Kind::Table(spec), Value::Table(table)) => self.table(spec, table, node.span),
            (Kind::Tables(spec, _), Value::Array(items)) => {
                for item in items {
                    match item.as_table() {
                        Some(table) => self.table(spec, table, item.span),
                        None => self.diagnostics.problem(wrong_type(field, kind, item)),
                    }
                }
            }
            (Kind::List(inner), Value::Array(items)) => {
                for item in items {
                    self.value(field, inner, item);
                }
            }
            (Kind::Either(kinds), _) => match one_of(kinds, node) {
                Some(fitting) if is_scalar(fitting) => {
                    if let Err(problem) = scalar(field.name, fitting, kind, node) {
                        self.diagnostics.problem(problem);
                    }
                }
                Some(fitting) => self.value(field, fitting, node),
                None => self.diagnostics.problem(wrong_type(field, kind, node)),
            },
            (Kind::Numbered(inner), Value::Table(table)) => {
                for entry in &table.entries {
                    if entry.key.parse::<u32>().is_err() {
                        let problem = Problem::new(format!("`{}` is not a number", entry.key));
                        self.diagnostics
                            .problem(problem.at(entry.key_span, expected(kind)));
                    }
                    self.value(field, inner, &entry.node);
                }
            }
            (Kind::Kafka, Value::Table(table)) => self.kafka(table),
            _ if !fits(kind, &node.value) => {
                self.diagnostics.problem(wrong_type(field, kind, node));
            }
            _ => {
                if let Err(problem) = scalar(field.name, kind, kind, node) {
                    self.diagnostics.problem(problem);
                }
            }
        }
    }

    /// Checks only the TOML types of Kafka properties; `kafka::config` validates names and values.
    fn kafka(&mut self, table: &Table) {
        if let Some(entry) = table.entries.get(CONFIG_KEYS_MAX) {
            let problem = Problem::new(format!(
                "too many configuration keys (limit: {CONFIG_KEYS_MAX})"
            ));
            return self.diagnostics.problem(problem.at(entry.key_span, ""));
        }
        for (at, entry) in table.entries.iter().enumerate() {
            if let Some(first) = table.entries[..at]
                .iter()
                .find(|first| first.key == entry.key)
            {
                let problem = Problem::new(format!("`{}` is set twice", entry.key));
                self.diagnostics.problem(
                    problem
                        .at(entry.key_span, "duplicate")
                        .at(first.key_span, "first defined here"),
                );
            }
            let shown = escaped(&entry.key);
            match &entry.node.value {
                Value::Datetime(_) => self.diagnostics.problem(
                    Problem::new(format!("`{shown}` cannot be a date"))
                        .at(entry.node.span, "expected a string, a number or a boolean"),
                ),
                Value::Array(items) if items.iter().any(|item| item.as_text().is_none()) => {
                    let problem = Problem::new(format!("`{shown}` is not a list of strings"));
                    self.diagnostics
                        .problem(problem.at(entry.node.span, "expected [\"a\", \"b\"]"));
                }
                _ => {}
            }
        }
    }
}

fn wrong_type(field: &Field, kind: &Kind, node: &Node) -> Problem {
    let name = field.name;
    if let (Kind::Tables(spec, _), Value::Table(_)) = (kind, &node.value) {
        return Problem::new(format!("`{name}` must be an array of tables"))
            .at(node.span, "expected double brackets")
            .hint(format!("write {}", spec.name));
    }
    if let (Kind::Table(spec), true) = (kind, node.is_array_of_tables()) {
        return Problem::new(format!("`{name}` must be a single table"))
            .at(node.span, "expected single brackets")
            .hint(format!("write {}", spec.name));
    }
    let found = node.value.type_name();
    Problem::new(format!("`{name}` cannot be {found}")).at(node.span, expected(kind))
}

/// The alternative that a value is valid in, or else one that has its TOML type.
fn one_of(kinds: &'static [Kind], node: &Node) -> Option<&'static Kind> {
    let is_valid = |kind: &&'static Kind| is_scalar(kind) && is_valid(kind, node);
    let is_near = |kind: &&Kind| match (kind, node.as_text()) {
        (Kind::Word(words), Some(text)) => nearest(text, words.iter().copied()).is_some(),
        _ => false,
    };
    let fits = |kind: &&'static Kind| fits(kind, &node.value);
    kinds
        .iter()
        .find(is_valid)
        .or_else(|| kinds.iter().find(is_near))
        .or(kinds.iter().find(fits))
}

/// Whether a value has a TOML type that a kind can be written with.
pub(super) fn fits(kind: &Kind, value: &Value) -> bool {
    match kind {
        Kind::Text
        | Kind::Name
        | Kind::Payload
        | Kind::Word(_)
        | Kind::Outcome
        | Kind::Path
        | Kind::Command
        | Kind::Call => matches!(value, Value::Text(_)),
        Kind::Flag => matches!(value, Value::Boolean(_)),
        Kind::Whole(..) => matches!(value, Value::Integer(_)),
        Kind::Bytes(_) => matches!(value, Value::Integer(_) | Value::Text(_)),
        Kind::Number(..) => {
            matches!(value, Value::Integer(_) | Value::Float(_))
        }

        // Accept a bare number here, to report the missing unit rather than a wrong type.
        Kind::Quantity(_) => {
            matches!(value, Value::Text(_) | Value::Integer(_) | Value::Float(_))
        }
        Kind::Instant => matches!(value, Value::Text(_) | Value::Datetime(_)),
        Kind::Version => matches!(value, Value::Text(_) | Value::Float(_)),
        Kind::Kafka | Kind::Table(_) | Kind::Numbered(_) => matches!(value, Value::Table(_)),
        Kind::List(_) | Kind::Tables(..) => matches!(value, Value::Array(_)),
        Kind::Either(kinds) => kinds.iter().any(|kind| fits(kind, value)),
    }
}

/// Whether a kind has no nested values.
fn is_scalar(kind: &Kind) -> bool {
    !matches!(
        kind,
        Kind::Kafka
            | Kind::List(_)
            | Kind::Table(_)
            | Kind::Tables(..)
            | Kind::Numbered(_)
            | Kind::Either(_)
    )
}

/// Checks a value of the right type against its kind's bounds. `whole` is the key's full kind, of
/// which `kind` may be one alternative.
fn scalar(name: &str, kind: &Kind, whole: &Kind, node: &Node) -> Result<(), Problem> {
    let bad = |why: String| Err(Problem::new(why).at(node.span, expected(whole)));
    if let (Kind::Bytes(_) | Kind::Quantity(_), Value::Text(text)) = (kind, &node.value)
        && let Some(hint) = key_hints::without_comma(text)
    {
        return bad(format!("`{name}`: a number cannot have a comma")).map_err(|it| it.hint(hint));
    }

    match (kind, &node.value) {
        (Kind::Whole(least, most), Value::Integer(number)) => match number {
            Some(number) if (*least..=*most).contains(number) => Ok(()),
            Some(number) if number < least => bad(format!("`{name}` is too small")),
            _ => bad(format!("`{name}` is too large")),
        },
        (Kind::Bytes(most), value) => match units::bytes(&written(value)) {
            Ok(bytes) if bytes <= u64::from(*most) => Ok(()),
            Ok(_) => bad(format!("`{name}` is too large")),
            Err(error) => bad(format!("`{name}`: {}", error.flaw.reason())),
        },
        (Kind::Number(least, most), value) => match number(value) {
            Some(number) if *least <= number && number <= *most => Ok(()),
            Some(number) if number < *least => bad(format!("`{name}` is too small")),
            Some(number) if number > *most => bad(format!("`{name}` is too large")),
            _ => bad(format!("`{name}` is not a number")),
        },
        (Kind::Quantity(quantity), value) => match measure(*quantity, &written(value)) {
            Ok(()) => Ok(()),
            Err(QuantityError {
                flaw: Flaw::TooLarge,
                ..
            }) => {
                let title = format!("`{name}` is too large");
                Err(Problem::new(title).at(node.span, most(*quantity)))
            }
            Err(error) => bad(format!("`{name}`: {}", error.flaw.reason())),
        },
        (Kind::Word(words), Value::Text(text)) if kind.word(text).is_none() => {
            let problem = Problem::unknown(format!("`{name}` \"{text}\""));
            let problem = problem.at(node.span, expected(whole));
            let advice = client_advice(text).filter(|_| name == "client");
            Err(
                match advice.or_else(|| key_hints::for_word(name, text).map(String::from)) {
                    Some(advice) => problem.hint(advice),
                    None => problem.maybe(nearest(text, words.iter().copied())),
                },
            )
        }
        (Kind::Outcome, Value::Text(text)) if RecordOutcome::named(text).is_none() => {
            let problem = Problem::unknown(format!("`{name}` \"{text}\""));
            let near = RecordOutcome::suggested(text).map(RecordOutcome::keyword);
            let problem = problem.at(node.span, expected(whole));
            Err(match near {
                Some(_) => problem.maybe(near),
                None => problem.hint(
                    "min-delivered = \"100%\" counts every record that does not arrive, also those that were never sent",
                ),
            })
        }
        (Kind::Name, Value::Text(text)) => name_problem(name, text, node.span),
        (Kind::Text, Value::Text(text)) if !text.chars().all(is_fine_in_text) => Err(Problem::new(
            format!("`{name}` contains control characters"),
        )
        .at(node.span, format!("found \"{text}\""))
        .hint("remove the control characters")),
        (Kind::Instant, value) if instant::parse(&written(value)).is_none() => {
            bad(format!("`{name}` is not a date and time in UTC"))
        }
        (Kind::Version, value) => version(name, &written(value), node.span),
        _ => Ok(()),
    }
}

fn is_fine_in_text(c: char) -> bool {
    // Format 1 accepts the two noncharacters; outputs escape them.
    is_harmless(c) || matches!(c, '\n' | '\u{fffe}' | '\u{ffff}')
}

fn name_problem(name: &str, text: &str, span: Span) -> Result<(), Problem> {
    let allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    let problem = if text.is_empty() {
        Problem::new(format!("`{name}` is empty"))
    } else if let Some(wrong) = text.chars().find(|c| !allowed(*c)) {
        Problem::new(format!(
            "`{name}` contains the invalid character '{}'",
            wrong.escape_debug()
        ))
    } else if text.chars().count() > NAME_CHARS_MAX {
        Problem::new(format!(
            "`{name}` is longer than {NAME_CHARS_MAX} characters"
        ))
    } else if matches!(text, "." | "..") {
        Problem::new(format!("`{name}` cannot be `{text}`"))
    } else {
        return Ok(());
    };
    Err(problem.at(span, expected(&Kind::Name)))
}

fn version(name: &str, text: &str, span: Span) -> Result<(), Problem> {
    match text.parse::<KafkaVersion>() {
        Ok(_) => Ok(()),
        Err(error) => {
            let problem = Problem::new(format!("`{name}`: {error}"));
            Err(problem.at(span, expected(&Kind::Version)))
        }
    }
}

fn measure(quantity: Quantity, text: &str) -> Result<(), QuantityError> {
    match quantity {
        Quantity::Duration => units::duration(text).map(drop),
        Quantity::Size => units::size(text).map(drop),
        Quantity::ByteRate => units::byte_rate(text).map(drop),
        Quantity::RecordRate => units::record_rate(text).map(drop),
        Quantity::Share => units::share(text).map(drop),
    }
}

/// Describes the maximum of a quantity.
fn most(quantity: Quantity) -> String {
    match quantity {
        Quantity::RecordRate => format!("at most {RATE_MAX} records per second"),
        Quantity::Share => "at most 1 (100%)".to_owned(),
        Quantity::Duration => {
            let days = DURATION_MAX.as_seconds() / 86_400.0;
            format!("at most {days} days")
        }
        Quantity::Size | Quantity::ByteRate => "at most 2^64 bytes".to_owned(),
    }
}

/// Whether a value is valid for its kind, without checking nested values.
pub(crate) fn is_valid(kind: &'static Kind, node: &Node) -> bool {
    match kind {
        Kind::Either(kinds) => kinds.iter().any(|kind| is_valid(kind, node)),
        // An invalid name still identifies its table, which avoids follow-up errors.
        Kind::Name | Kind::Text => fits(kind, &node.value),
        _ => fits(kind, &node.value) && scalar("", kind, kind, node).is_ok(),
    }
}

/// A scalar's text as written.
pub(crate) fn written(value: &Value) -> String {
    match value {
        Value::Text(text) | Value::Float(text) | Value::Datetime(text) => text.clone(),
        Value::Integer(Some(number)) => number.to_string(),
        Value::Integer(None) => "9".repeat(40),
        Value::Boolean(value) => value.to_string(),
        Value::Array(_) | Value::Table(_) => String::new(),
    }
}

/// A finite number.
pub(crate) fn number(value: &Value) -> Option<f64> {
    let number = match value {
        Value::Integer(number) => number.map(|number| number as f64),
        Value::Float(text) => text.parse().ok(),
        _ => None,
    };
    number.filter(|number: &f64| number.is_finite())
}

/// The "expected …" label for a kind.
pub(crate) fn expected(kind: &Kind) -> String {
    format!("expected {}", described(kind))
}

pub(crate) fn described(kind: &Kind) -> String {
    match kind {
        Kind::Text => "text".to_owned(),
        Kind::Name => "letters, digits, '.', '_' and '-' only".to_owned(),
        Kind::Payload => "a string".to_owned(),
        Kind::Word(words) => {
            let quoted: Vec<String> = words.iter().map(|word| format!("\"{word}\"")).collect();
            listed(&quoted.iter().map(String::as_str).collect::<Vec<_>>(), "or")
        }
        Kind::Bytes(most) => format!("bytes from 0 to {most}, such as 1024 or \"1KiB\""),
        Kind::Outcome => described(&Kind::Word(RecordOutcome::VARIANTS)),
        Kind::Flag => "true or false".to_owned(),
        Kind::Whole(least, most) if *most >= i128::from(i64::MAX) => {
            format!("an integer of at least {least}")
        }
        Kind::Whole(least, most) if least == most => format!("{least}"),
        Kind::Whole(least, most) => format!("an integer from {least} to {most}"),
        Kind::Number(least, most) if *most < 1e12 => format!("a number from {least} to {most}"),
        Kind::Number(least, _) if *least == 0.0 => "a number of at least 0".to_owned(),
        Kind::Number(..) => "a number".to_owned(),
        Kind::Quantity(quantity) => quantity.expected().to_owned(),
        Kind::Instant => "a date and time such as \"2026-01-01T00:00:00Z\"".to_owned(),
        Kind::Version => "a version such as \"4.3\"".to_owned(),
        Kind::Path => "a path".to_owned(),
        Kind::Command => "a command such as \"link cut trips *\"".to_owned(),
        Kind::Call => "a call such as \"produce events key=a value=b\"".to_owned(),
        Kind::Kafka => "configuration keys: config.linger.ms = 5".to_owned(),
        Kind::List(inner) => format!("an array, each item {}", described(inner)),
        Kind::Table(spec) => format!("a table: {}", spec.name),
        Kind::Tables(spec, _) => format!("tables: {}", spec.name),
        Kind::Numbered(_) => "a table of numbers: { 2 = 40 }".to_owned(),
        Kind::Either(kinds) => {
            let parts: Vec<String> = kinds.iter().map(described).collect();
            listed(&parts.iter().map(String::as_str).collect::<Vec<_>>(), "or")
        }
    }
}

//! A librdkafka producer's configuration, checked as `rd_kafka_conf_set` and `rd_kafka_new` do.
//!
//! Each property is set in the given order, under its name or an alias. Then the cross-property
//! rules run in the client's order (`rd_kafka_conf_finalize`) to give the effective settings.
//!
//! Invariants: whatever this module rejects, the client rejects with the same message; the first
//! problem is the one that the client would report; an invalid value triggers no further rule.
//! Problems and notes point at the name that the user wrote, while their texts use the canonical
//! name, as the client's do.
//!
//! Simplifications: `bootstrap.servers` is supplied if absent, and host names resolve; logins,
//! certificates and plugins are assumed to exist, in a build with every feature; the client's
//! advice about logins is left out.

mod effective;
mod grammar;
mod number;
mod property;
mod rules;
mod table;

use super::super::rdkafka_version::RdkafkaVersion;
use super::super::settings::{DeliveryReports, RdkafkaProducerSettings};
use super::definition::{ConfigKey, Modelling, Valid};
use super::grammar::Value;
use super::values::Values;
use super::{ConfigError, ConfigProblem, Note, NoteKind, RdkafkaCall, nearest_name};
use crate::compact::SortedMap;

pub use property::Property;
pub(crate) use property::{Level, Role, Standing};

const ACKS: &str = "request.required.acks";

/// Every property, in the client's order; topics' come last.
pub fn table() -> impl Iterator<Item = &'static Property> {
    [
        table::CLIENT,
        table::SECURITY,
        table::CONSUMER,
        table::PRODUCER,
        table::TOPIC,
    ]
    .into_iter()
    .flatten()
}

/// Every name that can be set, aliases included, with the property behind it.
pub fn names() -> impl Iterator<Item = (&'static str, &'static Property)> {
    table().flat_map(|property| property.names().map(move |name| (name, property)))
}

/// The property with this name or alias.
pub fn find(name: &str) -> Option<&'static Property> {
    table().find(|property| property.is_called(name))
}

/// The last value given under any name of a property, or its default.
pub(super) fn value(given: &[(String, String)], name: &str) -> Option<Value> {
    let property = find(name)?;
    match given.iter().rfind(|it| property.is_called(&it.0)) {
        Some((_, raw)) => Some(grammar::read(&property.key, raw).ok()?.value),
        None => Some(grammar::default(&property.key)),
    }
}

/// Validates a configuration as a producer of this release does.
///
/// `pairs` are names and values; for a property repeated under any name the last value wins.
/// Returns the effective settings with notes on warnings and silent changes, or else all problems.
/// The application is assumed to have a delivery report callback.
pub fn validate(
    version: RdkafkaVersion,
    pairs: &[(String, String)],
) -> Result<(RdkafkaProducerSettings, Vec<Note>), Vec<ConfigProblem>> {
    let outcome = check(version, pairs);
    if outcome.problems.is_empty() {
        Ok((outcome.settings, outcome.notes))
    } else {
        Err(outcome.problems)
    }
}

impl RdkafkaProducerSettings {
    /// The default settings of a producer of this release.
    pub fn defaults(version: RdkafkaVersion) -> Self {
        check(version, &[]).settings
    }
}

fn check(version: RdkafkaVersion, pairs: &[(String, String)]) -> rules::Outcome<'_> {
    let mut given = Given::default();
    for (name, raw) in pairs {
        given.set(name, raw);
    }
    let Given {
        mut read,
        set,
        written,
        problems,
        mut notes,
    } = given;
    for property in table() {
        let key = &property.key;
        let is_refused = set.contains_key(key.name);
        if !is_refused {
            read.entry(key.name)
                .or_insert_with(|| grammar::default(key));
        }
    }
    let values = Values::of(read, set);
    notes.extend(warnings(&written));
    let mut outcome = rules::Outcome {
        settings: effective::settings(version, &values),
        problems,
        notes,
        written,
    };
    rules::apply(&values, &mut outcome);
    outcome
}

/// The settings after replacing all properties with `pairs`. The release is kept, as is the absence
/// of a delivery report callback.
pub fn change(
    settings: &RdkafkaProducerSettings,
    pairs: &[(String, String)],
) -> Result<RdkafkaProducerSettings, Vec<ConfigProblem>> {
    let (mut changed, _) = validate(settings.version, pairs)?;
    if settings.delivery_reports == DeliveryReports::None {
        changed.delivery_reports = DeliveryReports::None;
    }
    Ok(changed)
}

/// The accumulated result of `rd_kafka_conf_set` calls.
#[derive(Default)]
struct Given<'a> {
    /// Parsed values, by canonical name.
    read: SortedMap<&'static str, super::grammar::Value>,
    /// The raw text given for each property.
    set: SortedMap<&'a str, &'a str>,
    /// The name or alias under which each property was given.
    written: SortedMap<&'static str, &'a str>,
    problems: Vec<ConfigProblem>,
    notes: Vec<Note>,
}

impl<'a> Given<'a> {
    fn set(&mut self, name: &'a str, raw: &'a str) {
        let Some(property) = find(name) else {
            return self.problems.push(unknown(name));
        };
        let key = &property.key;
        self.set.insert(key.name, raw);
        self.written.insert(key.name, name);
        match grammar::read(key, raw) {
            Ok(reading) => {
                self.notes.extend(
                    reading
                        .rest
                        .map(|rest| half_read(name, &reading.value, &rest)),
                );
                self.read.insert(key.name, reading.value);
            }
            Err(text) => {
                self.read.remove(key.name);
                let mut problem = refused(RdkafkaCall::SetInvalid, name, text);
                problem.hint = words_hint(key, raw);
                self.problems.push(problem);
            }
        }
    }
}

fn refused(call: RdkafkaCall, name: &str, text: String) -> ConfigProblem {
    ConfigProblem {
        error: ConfigError::Rdkafka(call),
        ..ConfigProblem::new(name, text)
    }
}

/// The problem for an unknown property, or one that needs a dedicated setter function.
fn unknown(name: &str) -> ConfigProblem {
    if table::WITH_SETTERS.contains(&name) {
        let text =
            format!("Property \"{name}\" must be set through dedicated .._set_..() function");
        return refused(RdkafkaCall::SetInvalid, name, text);
    }
    let text = format!("No such configuration property: \"{name}\"");
    let mut problem = refused(RdkafkaCall::SetUnknown, name, text);
    let of_java = table::JAVA_KEYS.iter().find(|(key, _)| *key == name);
    problem.hint = match of_java {
        Some((_, here)) => Some((*here).to_owned()),
        None => nearest_name(name, names().map(|(name, _)| name))
            .map(|known| format!("did you mean {known}?")),
    };
    problem
}

/// A hint with the nearest valid value, or else the list of them.
fn words_hint(key: &ConfigKey, raw: &str) -> Option<String> {
    let (Valid::OneOf(words) | Valid::OneOfIgnoringCase(words) | Valid::ItemsOf(words)) = key.valid
    else {
        return None;
    };
    Some(match nearest_name(raw, words.iter().copied()) {
        Some(word) => format!("did you mean {word}?"),
        None => format!("known values: {}", words.join(", ")),
    })
}

/// The note for a number with trailing text, which the client silently ignores.
fn half_read(name: &str, value: &super::grammar::Value, rest: &str) -> Note {
    let number = match value {
        super::grammar::Value::Double(number) => number::general(*number),
        super::grammar::Value::Integer(number) => number.to_string(),
        _ => String::new(),
    };
    let text = format!("the client parses {number} and ignores the trailing '{rest}'");
    Note::new(name, NoteKind::Changed, text)
}

/// Notes for the properties that the client warns about, or that are not simulated.
fn warnings(written: &SortedMap<&'static str, &str>) -> Vec<Note> {
    let mut notes = Vec::new();
    for property in table() {
        let Some(name) = written.get(property.key.name) else {
            continue;
        };
        let standing = match property.standing {
            Standing::Current => None,
            Standing::Deprecated => Some("deprecated"),
            Standing::Experimental => Some("experimental"),
            Standing::DeprecatedAndExperimental => Some("deprecated and experimental"),
        };
        if let Some(standing) = standing {
            let text = format!("the client warns that this is {standing}");
            notes.push(Note::new(name, NoteKind::Warned, text));
        }
        if property.role == Role::Consumer {
            let text = "a consumer property, which a producer ignores".to_owned();
            notes.push(Note::new(name, NoteKind::Warned, text));
        } else if property.key.modelling != Modelling::Modelled {
            notes.push(super::without_effect(name));
        }
    }
    notes
}

#[cfg(test)]
mod tests;

//! The parsed values of one Kafka configuration, with defaults and typed accessors.
//!
//! Invariants: every key that the version knows has its value or default, unless the value was
//! rejected with a problem; for a repeated key the last value wins, as in Java's `Properties`.

use super::super::version::KafkaVersion;
use super::class_names;
use super::definition::{ConfigKey, DefaultValue, ValueKind};
use super::grammar::{self, Value};
use super::{ConfigProblem, shown};
use crate::compact::SortedMap;

/// Parsed values, and the raw text of those that were set explicitly.
#[derive(Debug)]
pub(super) struct Values<'a> {
    read: SortedMap<&'static str, Value>,
    set: SortedMap<&'a str, &'a str>,
}

impl<'a> Values<'a> {
    /// Reads the pairs by the table, in the table's order.
    ///
    /// Keys that the table does not have, or not in this version, are left to the caller.
    pub(super) fn read(
        table: impl Iterator<Item = &'static ConfigKey>,
        version: KafkaVersion,
        pairs: &'a [(String, String)],
    ) -> (Self, Vec<ConfigProblem>) {
        let set = pairs
            .iter()
            .map(|(key, value)| (key.as_str(), value.as_str()))
            .collect();
        let mut values = Self {
            read: SortedMap::new(),
            set,
        };
        let mut problems = Vec::new();
        for key in table.filter(|key| key.is_known_to(version)) {
            match values.read_one(&key.in_version(version), version) {
                Ok(value) => {
                    values.read.insert(key.name, value);
                }
                Err(problem) => problems.push(problem),
            }
        }
        (values, problems)
    }

    /// Wraps values parsed elsewhere and their raw text, both by canonical name.
    pub(super) fn of(
        read: SortedMap<&'static str, Value>,
        set: SortedMap<&'a str, &'a str>,
    ) -> Self {
        Self { read, set }
    }

    fn read_one(&self, key: &ConfigKey, version: KafkaVersion) -> Result<Value, ConfigProblem> {
        let raw = match (self.set.get(key.name), key.default(version)) {
            (Some(raw), _) => raw,
            (None, DefaultValue::Text(default)) => default,
            (None, DefaultValue::Null | DefaultValue::Required) => return Ok(Value::Null),
        };
        grammar::read(key, version, raw).map_err(|text| {
            let mut problem = ConfigProblem::new(key.name, text);
            if key.kind == ValueKind::Class {
                problem.hint = class_names::nearest_class(raw, version)
                    .map(|class| format!("did you mean {class}?"));
            }
            let older = [KafkaVersion::new(3, 9, 0), KafkaVersion::new(2, 8, 0)];
            let accepts = |old: &KafkaVersion| {
                *old < version && key.is_known_to(*old) && grammar::read(key, *old, raw).is_ok()
            };
            if let Some(KafkaVersion { major, minor, .. }) = older.into_iter().find(accepts) {
                problem.hint = Some(format!(
                    "a {major}.{minor} client accepts this: \
                     pass --version {major}.{minor}, \
                     or set the client's `version` in the scenario"
                ));
            }
            problem
        })
    }

    /// Whether the key was set explicitly.
    pub(super) fn is_set(&self, name: &str) -> bool {
        self.set.contains_key(name)
    }

    /// Whether any key with this prefix was set explicitly.
    pub(super) fn sets_any(&self, prefix: &str) -> bool {
        self.set.keys().any(|name| name.starts_with(prefix))
    }

    /// Whether all these keys have values, so that a rule about them makes sense.
    pub(super) fn are_read(&self, names: &[&str]) -> bool {
        names.iter().all(|name| self.read.contains_key(name))
    }

    /// The value as written, masked if it is secret; empty if the key is unset.
    pub(super) fn written(&self, name: &str) -> &str {
        self.set.get(name).map_or("", |value| shown(name, value))
    }

    /// The value of a numeric key.
    pub(super) fn integer(&self, name: &str) -> Option<i64> {
        match self.read.get(name) {
            Some(Value::Integer(number)) => Some(*number),
            _ => None,
        }
    }

    /// The value of a numeric key; `None` if it does not fit `T`.
    pub(super) fn unsigned<T: TryFrom<i64>>(&self, name: &str) -> Option<T> {
        self.integer(name)
            .and_then(|number| T::try_from(number).ok())
    }

    /// The value of a numeric key; 0 if it is negative, if the version lacks the key, or if it was
    /// refused, since then the settings are not used.
    pub(super) fn or_zero<T: TryFrom<i64> + Default>(&self, name: &str) -> T {
        self.unsigned(name).unwrap_or_default()
    }

    /// [`Self::unsigned`], or `default` where that gives nothing.
    pub(super) fn unsigned_or<T: TryFrom<i64>>(&self, name: &str, default: T) -> T {
        self.unsigned(name).unwrap_or(default)
    }

    /// Whether a boolean key is true.
    pub(super) fn is_true(&self, name: &str) -> bool {
        self.flag(name) == Some(true)
    }

    /// The value of a floating-point key.
    pub(super) fn double(&self, name: &str) -> Option<f64> {
        match self.read.get(name) {
            Some(Value::Double(number)) => Some(*number),
            _ => None,
        }
    }

    /// The value of a boolean key.
    pub(super) fn flag(&self, name: &str) -> Option<bool> {
        match self.read.get(name) {
            Some(Value::Boolean(flag)) => Some(*flag),
            _ => None,
        }
    }

    /// The value of a text, class or password key; `None` for null.
    pub(super) fn text(&self, name: &str) -> Option<&str> {
        match self.read.get(name) {
            Some(Value::Text(text)) => Some(text),
            _ => None,
        }
    }

    /// The items of a list key; none for null.
    pub(super) fn list(&self, name: &str) -> &[String] {
        match self.read.get(name) {
            Some(Value::List(items)) => items,
            _ => &[],
        }
    }
}

//! The declarative schema of scenario files: each TOML table's keys, types, defaults and help.
//!
//! Validation, hints, `kdrill schema` and the reference text all come from here, so that they
//! cannot disagree. Invariant: a default is valid, and written as it would be in a scenario.

mod challenge;
mod consumer;
mod expect;
mod host;
mod keys;
mod lesson;
mod load;
mod narration;
mod portable;
mod producer;
mod prometheus;
mod rehearsal;
mod scenario;
mod shell;
mod source;

pub(crate) use consumer::CONSUMER;
pub(crate) use expect::EXPECT;
pub(crate) use keys::{KEY, VALUE, WEIGHTED_KEY_TABLE};
pub(crate) use load::LOAD;
pub(crate) use producer::PRODUCER;
pub(crate) use rehearsal::{ALERT, ESCALATION, REHEARSAL, STEP, VICTORY};
pub(crate) use scenario::{CLUSTER, REQUEST_TIME_DEFAULT, ROOT, RTT_DEFAULT, SCENARIO};

use crate::command::units::Quantity;

/// The schema of one TOML table.
#[derive(Debug)]
pub(crate) struct TableSpec {
    /// The table as written in a file: `[[producer.load]]`, or `key = { … }`.
    pub(crate) name: &'static str,
    pub(crate) help: &'static str,
    pub(crate) fields: &'static [Field],
}

impl TableSpec {
    #[inline]
    pub(crate) fn field(&self, name: &str) -> Option<&'static Field> {
        self.fields.iter().find(|field| field.name == name)
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.fields.iter().map(|field| field.name)
    }
}

/// The schema of one key.
#[derive(Debug)]
pub(crate) struct Field {
    pub(crate) name: &'static str,
    pub(crate) kind: Kind,
    pub(crate) presence: Presence,
    pub(crate) help: &'static str,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Presence {
    Required,
    /// Required unless the table has this other key.
    Unless(&'static str),
    Optional,
    /// The default value, in scenario syntax (strings without quotes).
    Default(&'static str),
}

/// The type of a value.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Kind {
    /// Free text, of one line or more.
    Text,
    /// `[A-Za-z0-9._-]+`.
    Name,
    /// Record content: any text, which is escaped for display.
    Payload,
    /// One of these words.
    Word(&'static [&'static str]),
    /// Any spelling of a record outcome.
    Outcome,
    Flag,
    /// An integer within inclusive bounds.
    Whole(i128, i128),
    /// A number of bytes up to a bound, bare or with a unit.
    Bytes(u32),
    /// A number within inclusive bounds.
    Number(f64, f64),
    /// A number with its unit.
    Quantity(Quantity),
    /// A date and time in UTC.
    Instant,
    Version,
    /// A path, relative to the file that contains it.
    Path,
    /// A command as typed at `:`.
    Command,
    /// A call of a scripted thread.
    Call,
    /// A table of Kafka configuration properties, by their real names.
    Kafka,
    List(&'static Kind),
    /// `[x]` or `x = { … }`.
    Table(&'static TableSpec),
    /// `[[x]]`.
    Tables(&'static TableSpec, Merge),
    /// A table whose keys are numbers: `{ 2 = 40 }`.
    Numbered(&'static Kind),
    /// The first of these kinds that the value fits. If it fits none, the error comes from the
    /// first kind with the value's TOML type.
    Either(&'static [Kind]),
}

impl Kind {
    /// The keyword that `text` spells, in any case.
    pub(crate) fn word(&self, text: &str) -> Option<&'static str> {
        match self {
            Self::Word(words) => words
                .iter()
                .copied()
                .find(|word| word.eq_ignore_ascii_case(text)),
            Self::Either(kinds) => kinds.iter().find_map(|kind| kind.word(text)),
            _ => None,
        }
    }
}

/// How `extends` combines an array of tables that both parent and child have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Merge {
    /// The child's array replaces the parent's.
    Replace,
    /// Tables with the same value of this key are merged.
    By(&'static str),
}

pub(crate) const fn required(name: &'static str, kind: Kind, help: &'static str) -> Field {
    Field {
        name,
        kind,
        presence: Presence::Required,
        help,
    }
}

pub(crate) const fn optional(name: &'static str, kind: Kind, help: &'static str) -> Field {
    Field {
        name,
        kind,
        presence: Presence::Optional,
        help,
    }
}

pub(crate) const fn default(
    name: &'static str,
    kind: Kind,
    value: &'static str,
    help: &'static str,
) -> Field {
    Field {
        name,
        kind,
        presence: Presence::Default(value),
        help,
    }
}

/// An optional array of tables, which replaces that of a base scenario.
const fn tables(name: &'static str, spec: &'static TableSpec, help: &'static str) -> Field {
    optional(name, Kind::Tables(spec, Merge::Replace), help)
}

pub(crate) const DURATION: Kind = Kind::Quantity(Quantity::Duration);
pub(crate) const BYTE_RATE: Kind = Kind::Quantity(Quantity::ByteRate);
pub(crate) const RECORD_RATE: Kind = Kind::Quantity(Quantity::RecordRate);
pub(crate) const SHARE: Kind = Kind::Quantity(Quantity::Share);

const CONFIG_FILE: Field = optional(
    "config-file",
    Kind::Path,
    "configuration file to import (properties, YAML, JSON, env, Python or a log); `config` \
     overrides it",
);
const CONFIG_FORMAT: Field = optional(
    "config-format",
    Kind::Word(crate::import::config::FORMATS),
    "format of `config-file`; detected by default",
);
const CONFIG_PROFILE: Field = optional(
    "config-profile",
    Kind::Text,
    "comma-separated active profiles of `config-file`",
);
const CONFIG_SECTION: Field = optional(
    "config-section",
    Kind::Text,
    "client or broker to read, if `config-file` has several",
);

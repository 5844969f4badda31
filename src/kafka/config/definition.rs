//! The definition of a Kafka configuration key: name, type, validator and default by version.
//!
//! Invariants: tables are constants, and a default is written as a user would type it and passes
//! its key's parser and validator.

use super::super::version::KafkaVersion;

/// A release line: major and minor number.
pub type Line = (u16, u16);

/// One key of a configuration.
///
/// Source: `ConfigDef.ConfigKey`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ConfigKey {
    /// The name, such as `linger.ms`.
    pub name: &'static str,
    /// What the value is parsed as.
    pub kind: ValueKind,
    /// What values are admitted.
    pub(crate) valid: Valid,
    /// The first release line that has the key.
    pub since: Line,
    /// What it does, in one sentence.
    pub help: &'static str,
    /// Whether the simulation models it.
    pub modelling: Modelling,
    default: DefaultValue,
    earlier: Option<(Line, DefaultValue)>,
    /// The validator before a release line.
    earlier_valid: Option<(Line, Valid)>,
}

/// What a value is parsed as (`ConfigDef.Type`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum ValueKind {
    /// `true` or `false`, in any case.
    Boolean,
    /// A 16-bit integer.
    Short,
    /// A 32-bit integer.
    Int,
    /// A 64-bit integer.
    Long,
    /// A floating-point number.
    Double,
    /// A text, trimmed.
    String,
    /// A comma-separated list.
    List,
    /// The name of a class.
    Class,
    /// A text that must not be shown.
    Password,
}

impl ValueKind {
    /// The name as Kafka's documentation has it.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// What values a key admits, beyond its kind (`ConfigDef.Validator`).
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Valid {
    /// Any value.
    Any,
    /// Integers of at least this value.
    AtLeast(i64),
    /// Numbers from the first to the second, both included.
    Between(i64, i64),
    /// Floating-point numbers from the first to the second, both included.
    BetweenDoubles(f64, f64),
    /// 1 to 9, or −1: the levels of gzip.
    GzipLevel,
    /// One of these texts.
    OneOf(&'static [&'static str]),
    /// One of these texts in any case; the order is that of Kafka's message.
    OneOfIgnoringCase(&'static [&'static str]),
    /// Texts of at least one character.
    NonEmpty,
    /// Lists of non-empty items, of which repeated ones count once (since 4.2).
    DistinctItems,
    /// The same, with at least one item.
    DistinctItemsNotEmpty,
    /// Lists of these items.
    ItemsOf(&'static [&'static str]),
}

/// How the simulation treats a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Modelling {
    /// Its effect is simulated.
    Modelled,
    /// It is checked as the real component checks it, and has no effect; a note says so.
    Checked,
    /// It is accepted and has no effect; a note says so.
    Ignored,
}

/// The value of a key that is not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DefaultValue {
    /// No default: it must be set.
    Required,
    /// Java's null.
    Null,
    /// This text.
    Text(&'static str),
}

pub(super) const AT_LEAST_0: Valid = Valid::AtLeast(0);
pub(super) const AT_LEAST_1: Valid = Valid::AtLeast(1);

/// [`ConfigKey::new`], for the tables in the manner of `ConfigDef`.
pub(super) const fn key(
    name: &'static str,
    kind: ValueKind,
    default: &'static str,
    help: &'static str,
) -> ConfigKey {
    ConfigKey::new(name, kind, default, help)
}

/// Milliseconds as a 64-bit number, from 0.
pub(super) const fn long_ms(
    name: &'static str,
    default: &'static str,
    help: &'static str,
) -> ConfigKey {
    key(name, ValueKind::Long, default, help).valid(AT_LEAST_0)
}

impl ConfigKey {
    /// A modelled key that every version knows and that admits everything.
    pub(super) const fn new(
        name: &'static str,
        kind: ValueKind,
        default: &'static str,
        help: &'static str,
    ) -> Self {
        Self {
            name,
            kind,
            valid: Valid::Any,

            since: (0, 0),
            help,
            modelling: Modelling::Modelled,
            default: DefaultValue::Text(default),
            earlier: None,
            earlier_valid: None,
        }
    }

    /// The same key, with a null default.
    pub(super) const fn null(mut self) -> Self {
        self.default = DefaultValue::Null;
        self
    }

    /// The same key, with no default.
    pub(super) const fn required(mut self) -> Self {
        self.default = DefaultValue::Required;
        self
    }

    /// The same key, admitting only these values.
    pub(super) const fn valid(mut self, valid: Valid) -> Self {
        self.valid = valid;
        self
    }

    /// The same key, known from this line on.
    pub(super) const fn since(mut self, major: u16, minor: u16) -> Self {
        self.since = (major, minor);
        self
    }

    /// The same key, with another default before this line.
    pub(super) const fn before(mut self, major: u16, minor: u16, default: DefaultValue) -> Self {
        self.earlier = Some(((major, minor), default));
        self
    }

    /// The same key, with another validator before this line.
    pub(super) const fn valid_before(mut self, major: u16, minor: u16, valid: Valid) -> Self {
        self.earlier_valid = Some(((major, minor), valid));
        self
    }

    /// The same key, with the validator of this version.
    pub(super) fn in_version(self, version: KafkaVersion) -> Self {
        match self.earlier_valid {
            Some(((major, minor), valid)) if !version.at_least(major, minor) => self.valid(valid),
            _ => self,
        }
    }

    /// The same key, checked but without effect.
    pub(super) const fn checked(mut self) -> Self {
        self.modelling = Modelling::Checked;
        self
    }

    /// The same key, with an effect on runs.
    pub(super) const fn modelled(mut self) -> Self {
        self.modelling = Modelling::Modelled;
        self
    }

    /// The same key, accepted but without effect.
    pub(super) const fn ignored(mut self) -> Self {
        self.modelling = Modelling::Ignored;
        self
    }

    /// Whether it must be set.
    pub(crate) fn is_required(&self) -> bool {
        self.default == DefaultValue::Required
    }

    /// Whether a component of this version knows the key.
    #[inline]
    pub fn is_known_to(&self, version: KafkaVersion) -> bool {
        version.at_least(self.since.0, self.since.1)
    }

    /// The key's default in this version.
    pub fn default(&self, version: KafkaVersion) -> DefaultValue {
        match self.earlier {
            Some(((major, minor), default)) if !version.at_least(major, minor) => default,
            _ => self.default,
        }
    }

    /// The key's default in the newest version.
    pub const fn default_of_newest(&self) -> DefaultValue {
        self.default
    }
}

//! The definition of a librdkafka configuration property: a key, with aliases, role and status.

use super::super::definition::{ConfigKey, DefaultValue, Valid, ValueKind};

/// One property, with its other names.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Property {
    /// Name, kind, range, default and help, as any table has them.
    pub key: ConfigKey,
    /// Other names for it; messages always use [`ConfigKey::name`].
    pub(crate) aliases: &'static [&'static str],
    /// The client types that use it.
    pub(crate) role: Role,
    /// Whether it is a global or a topic property.
    pub level: Level,
    /// Whether it is deprecated or experimental.
    pub standing: Standing,
}

/// The client types that use a property (the column `C/P` of librdkafka's documentation).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Role {
    /// Producers and consumers.
    Both,
    /// Producers.
    Producer,
    /// Consumers; a producer warns and ignores it.
    Consumer,
}

/// The scope of a property. Both kinds can be set on the global configuration object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// The client.
    Global,
    /// The default topic configuration.
    Topic,
}

/// A property's support status. The client warns about all but `Current`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Standing {
    /// Fully supported.
    Current,
    /// Due to be removed.
    Deprecated,
    /// Not to be relied on.
    Experimental,
    /// Both deprecated and experimental.
    DeprecatedAndExperimental,
}

impl Property {
    const fn new(key: ConfigKey) -> Self {
        Self {
            key,
            aliases: &[],
            role: Role::Both,
            level: Level::Global,
            standing: Standing::Current,
        }
    }

    /// A number from the first to the second, both included.
    pub(super) const fn integer(
        name: &'static str,
        (min, max): (i64, i64),
        default: &'static str,
        help: &'static str,
    ) -> Self {
        let key = ConfigKey::new(name, ValueKind::Int, default, help);
        Self::new(key.valid(Valid::Between(min, max)))
    }

    /// A number with a fraction.
    pub(super) const fn float(
        name: &'static str,
        (min, max): (f64, f64),
        default: &'static str,
        help: &'static str,
    ) -> Self {
        let key = ConfigKey::new(name, ValueKind::Double, default, help);
        Self::new(key.valid(Valid::BetweenDoubles(min, max)))
    }

    /// True or false.
    pub(super) const fn flag(
        name: &'static str,
        default: &'static str,
        help: &'static str,
    ) -> Self {
        Self::new(ConfigKey::new(name, ValueKind::Boolean, default, help))
    }

    /// An enumeration, case-insensitive.
    pub(super) const fn word(
        name: &'static str,
        words: &'static [&'static str],
        default: &'static str,
        help: &'static str,
    ) -> Self {
        let key = ConfigKey::new(name, ValueKind::String, default, help);
        Self::new(key.valid(Valid::OneOfIgnoringCase(words)))
    }

    /// Comma-separated flags, case-insensitive.
    pub(super) const fn words(
        name: &'static str,
        words: &'static [&'static str],
        help: &'static str,
    ) -> Self {
        let key = ConfigKey::new(name, ValueKind::List, "", help);
        Self::new(key.valid(Valid::ItemsOf(words)))
    }

    /// Any text, with a default.
    pub(super) const fn text(
        name: &'static str,
        default: &'static str,
        help: &'static str,
    ) -> Self {
        Self::new(ConfigKey::new(name, ValueKind::String, default, help))
    }

    /// Any text, and none by default.
    pub(super) const fn optional(name: &'static str, help: &'static str) -> Self {
        Self::new(ConfigKey::new(name, ValueKind::String, "", help).null())
    }

    /// A text that must not be shown, and none by default.
    pub(super) const fn secret(name: &'static str, help: &'static str) -> Self {
        Self::new(ConfigKey::new(name, ValueKind::Password, "", help).null())
    }

    /// The same, admitting only these texts.
    pub(super) const fn valid(mut self, valid: Valid) -> Self {
        self.key = self.key.valid(valid);
        self
    }

    /// The same under one more name.
    pub(super) const fn alias(mut self, aliases: &'static [&'static str]) -> Self {
        self.aliases = aliases;
        self
    }

    /// The same, for producers only.
    pub(super) const fn producer(mut self) -> Self {
        self.role = Role::Producer;
        self
    }

    /// The same, for consumers only, and so without effect.
    pub(super) const fn consumer(mut self) -> Self {
        self.role = Role::Consumer;
        self.ignored()
    }

    /// The same, as a topic property.
    pub(super) const fn topic(mut self) -> Self {
        self.level = Level::Topic;
        self
    }

    /// The same, deprecated and without effect.
    pub(super) const fn deprecated(mut self) -> Self {
        self.standing = Standing::Deprecated;
        self.ignored()
    }

    /// The same, with this support status.
    pub(super) const fn standing(mut self, standing: Standing) -> Self {
        self.standing = standing;
        self
    }

    /// The same, checked but without effect.
    pub(super) const fn checked(mut self) -> Self {
        self.key = self.key.checked();
        self
    }

    /// The same, accepted but without effect.
    pub(super) const fn ignored(mut self) -> Self {
        self.key = self.key.ignored();
        self
    }

    /// Whether `name` is its name or an alias.
    pub(super) fn is_called(&self, name: &str) -> bool {
        self.key.name == name || self.aliases.contains(&name)
    }

    /// Every name.
    pub(super) fn names(&self) -> impl Iterator<Item = &'static str> {
        std::iter::once(self.key.name).chain(self.aliases.iter().copied())
    }

    /// The property's default value.
    pub fn default(&self) -> DefaultValue {
        self.key.default_of_newest()
    }
}

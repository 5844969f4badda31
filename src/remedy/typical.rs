//! A typical value of a client setting, for advice that has no run to derive one from.

use std::fmt;

/// The values that the user has to replace, and that no client accepts.
const PLACEHOLDERS: [&str; 5] = ["BYTES", "FILE", "HOST:PORT", "MECHANISM", "PROTOCOL"];

/// It is displayed as `name=value`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Typical<'a> {
    /// The Java client's name.
    pub(crate) name: &'a str,
    pub(crate) bound: Bound,
    pub(crate) value: &'a str,
}

/// Which of a user's values need no change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Bound {
    /// `=`.
    Exactly,
    /// `>=`.
    AtLeast,
    /// `<=`.
    AtMost,
    /// `?=`: any value but `none`.
    UnlessSet,
}

impl<'a> Typical<'a> {
    pub(crate) const fn exactly(name: &'a str, value: &'a str) -> Self {
        Self {
            name,
            bound: Bound::Exactly,
            value,
        }
    }

    /// Reads an entry of a built-in table, such as `linger.ms>=20`.
    pub(crate) fn parse(text: &'a str) -> Self {
        let (name, value) = text.split_once('=').unwrap_or((text, ""));
        let bound = match name.chars().next_back() {
            Some('>') => Bound::AtLeast,
            Some('<') => Bound::AtMost,
            Some('?') => Bound::UnlessSet,
            _ => Bound::Exactly,
        };
        Self {
            name: name.trim_end_matches(['>', '<', '?']),
            bound,
            value,
        }
    }

    pub(crate) fn is_placeholder(self) -> bool {
        PLACEHOLDERS.contains(&self.value)
    }
}

impl fmt::Display for Typical<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.name, self.value)
    }
}

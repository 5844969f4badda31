//! Errors from parsing a command line, with a hint, a source span and a failure category.

use std::fmt;
use std::ops::Range;

use crate::kafka::settings::CleanupPolicy;
use crate::sim::ids::TopicIndex;
use crate::text::strings::escaped;

/// An error in a command line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// The error message, in lower case and without a full stop.
    pub message: String,
    /// A suggested fix, if there is one.
    pub hint: Option<String>,
    /// The byte range of the error in the line; empty at the end if something is missing.
    pub range: Range<usize>,
    pub(crate) kind: Kind,
    pub(crate) missing: Option<Missing>,
    /// The exit status of the command that has failed.
    pub(crate) status: u8,
}

/// What a command would need in order to run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Missing {
    /// The value of this variable or placeholder.
    Value(Box<str>),
    /// A current host.
    Host,
    /// A topic, group, client or broker that the scenario does not have.
    Name,
    /// A way to give this topic this cleanup policy during a run.
    Policy(TopicIndex, CleanupPolicy),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// It would fail on a real cluster too.
    Failed,
    /// The cluster refused it in its present state, which an earlier command could have changed.
    Rejected,
    /// It lacks a value that only the user has, such as that of an unset variable.
    NeedsValue,
    /// Kafka has removed the tool or flag.
    Outdated,
    /// It may work on a real cluster, but kdrill cannot run it.
    Unsupported,
    UnknownCommand(Resembles),
}

/// What the hint suggests for an unknown command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Resembles {
    /// No command is close to it.
    Nothing,
    Command,
    /// It is a misspelling of one of Kafka's tools.
    KafkaTool,
}

impl Problem {
    /// A problem of the kind [`Kind::Failed`].
    pub(crate) fn new(message: impl AsRef<str>, range: Range<usize>) -> Self {
        Self {
            message: escaped(message.as_ref()),
            hint: None,
            range,
            kind: Kind::Failed,
            missing: None,
            status: 1,
        }
    }

    pub(crate) fn exiting_with(self, status: u8) -> Self {
        Self { status, ..self }
    }

    /// A problem with the whole of `line`.
    pub(crate) fn on_line(message: impl AsRef<str>, line: &str) -> Self {
        Self::new(message, 0..line.trim_end().len())
    }

    pub(crate) fn unsupported(message: impl AsRef<str>, range: Range<usize>) -> Self {
        Self::new(message, range).of_kind(Kind::Unsupported)
    }

    #[must_use]
    pub(crate) fn of_kind(self, kind: Kind) -> Self {
        Self { kind, ..self }
    }

    #[must_use]
    pub(crate) fn lacking(mut self, missing: Missing) -> Self {
        self.missing = Some(missing);
        self
    }

    #[must_use]
    pub(crate) fn rejected(self) -> Self {
        self.of_kind(Kind::Rejected)
    }

    /// Replaces the message with the real tool's, unless the error is a limitation of kdrill.
    #[must_use]
    pub(crate) fn saying(mut self, message: &str) -> Self {
        if self.kind != Kind::Unsupported {
            self.message = escaped(message);
        }
        self
    }

    #[must_use]
    pub(crate) fn hint(mut self, hint: impl AsRef<str>) -> Self {
        self.hint = Some(escaped(hint.as_ref()));
        self
    }

    /// Adds a "did you mean …" hint for `nearest`, or else the hint from `otherwise`.
    #[must_use]
    pub(crate) fn maybe(self, nearest: Option<&str>, otherwise: impl FnOnce() -> String) -> Self {
        match nearest {
            Some(word) => self.hint(format!("did you mean `{word}`?")),
            None => self.hint(otherwise()),
        }
    }

    /// The message, marked if the command is outdated.
    pub fn headline(&self) -> String {
        format!("{}{}", self.mark(), self.message)
    }

    /// The message and the hint, for a report that names the kind itself.
    pub(crate) fn description(&self) -> String {
        match &self.hint {
            Some(hint) => format!("{}\n{hint}", self.message),
            None => self.message.clone(),
        }
    }

    const fn mark(&self) -> &'static str {
        match self.kind {
            Kind::Outdated => "outdated: ",
            _ => "",
        }
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.mark(), self.description())
    }
}

impl std::error::Error for Problem {}

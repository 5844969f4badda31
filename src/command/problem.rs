//! What is wrong with a line.

use std::fmt;
use std::ops::Range;

use crate::text::strings::escaped;

/// A line that is no command, and why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommandProblem {
    /// What is wrong, in lower case and without a full stop.
    pub message: String,
    /// What to do, when there is something to say.
    pub hint: Option<String>,
    /// The bytes of the line that it is about; empty at the end when something is missing.
    pub range: Range<usize>,
}

impl CommandProblem {
    pub(crate) fn new(message: impl AsRef<str>, range: Range<usize>) -> Self {
        Self {
            message: escaped(message.as_ref()),
            hint: None,
            range,
        }
    }

    #[must_use]
    pub(crate) fn hint(mut self, hint: impl AsRef<str>) -> Self {
        self.hint = Some(escaped(hint.as_ref()));
        self
    }

    /// "did you mean …", or else what there is.
    #[must_use]
    pub(crate) fn maybe(self, nearest: Option<&str>, otherwise: impl FnOnce() -> String) -> Self {
        match nearest {
            Some(word) => self.hint(format!("did you mean `{word}`?")),
            None => self.hint(otherwise()),
        }
    }
}

impl fmt::Display for CommandProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)?;
        match &self.hint {
            Some(hint) => write!(f, "\n{hint}"),
            None => Ok(()),
        }
    }
}

impl std::error::Error for CommandProblem {}

/// A [`CommandProblem`] with its kind, which is set where it is raised.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Problem {
    pub(crate) kind: Kind,
    pub(crate) detail: CommandProblem,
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
    /// The hint lists all commands.
    Nothing,
    Command,
    /// It is a misspelling of one of Kafka's tools.
    KafkaTool,
}

impl Problem {
    pub(crate) fn new(message: impl AsRef<str>, range: Range<usize>) -> Self {
        CommandProblem::new(message, range).into()
    }

    #[must_use]
    pub(crate) fn of_kind(self, kind: Kind) -> Self {
        Self { kind, ..self }
    }

    pub(crate) fn rejected(detail: CommandProblem) -> Self {
        Self::from(detail).of_kind(Kind::Rejected)
    }

    /// The same problem in the words of a tool. A limit of kdrill keeps its own.
    #[must_use]
    pub(crate) fn saying(mut self, message: &str) -> Self {
        if self.kind != Kind::Unsupported {
            self.detail.message = escaped(message);
        }
        self
    }

    pub(crate) fn unsupported(message: impl AsRef<str>, range: Range<usize>) -> Self {
        Self::new(message, range).of_kind(Kind::Unsupported)
    }

    #[must_use]
    pub(crate) fn hint(mut self, hint: impl AsRef<str>) -> Self {
        self.detail = self.detail.hint(hint);
        self
    }

    #[must_use]
    pub(crate) fn maybe(mut self, nearest: Option<&str>, or: impl FnOnce() -> String) -> Self {
        self.detail = self.detail.maybe(nearest, or);
        self
    }
}

impl From<CommandProblem> for Problem {
    fn from(detail: CommandProblem) -> Self {
        let kind = Kind::Failed;
        Self { kind, detail }
    }
}

impl From<Problem> for CommandProblem {
    fn from(Problem { kind, mut detail }: Problem) -> Self {
        if kind == Kind::Outdated {
            detail.message.insert_str(0, "outdated: ");
        }
        detail
    }
}

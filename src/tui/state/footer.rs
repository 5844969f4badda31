//! The state of the dashboard's last line: its notice, and its hints.

use crate::command::Problem;

/// What the footer shows in place of the keys.
#[derive(Clone, Debug, Default)]
pub struct FooterState {
    /// The status message, cleared by the next key.
    pub notice: Option<Notice>,
    /// Whether the notice is the result of a save, which an end card leaves in place.
    pub(crate) is_save_unread: bool,
    /// Whether there are hints for a first launch.
    pub(crate) shows_hints: bool,
    /// What is shown beside the words that the prompt offers.
    pub(crate) completion_notes: Vec<(String, String)>,
}

/// A status message in the footer, shown until the next key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    /// A confirmation.
    Done(String),
    /// An error.
    Failed(Trouble),
}

/// An error to show for a command or a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trouble {
    /// The one-line error message.
    pub text: String,
    /// A suggested fix.
    pub hint: Option<String>,
}

impl Trouble {
    pub(crate) fn new(text: impl Into<String>) -> Self {
        let text = text.into();
        Self { text, hint: None }
    }

    pub(crate) fn of(problem: Problem) -> Self {
        let text = problem.headline();
        let hint = problem.hint;
        Self { text, hint }
    }

    pub(crate) fn with_hint(text: &str, hint: &str) -> Self {
        let text = text.to_owned();
        let hint = Some(hint.to_owned());
        Self { text, hint }
    }
}

//! The text of a warning: a headline, which a small pane shows alone, and the evidence after it.

use std::fmt::Display;

use crate::text::strings::append;

/// It has no full stop.
#[derive(Clone, Debug)]
pub(crate) struct Message {
    pub(crate) text: String,
    pub(crate) beginnings: Beginnings,
}

/// The lengths of a message's shorter forms, with which its text begins.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Beginnings {
    pub(crate) headline: usize,
    /// The headline with its reason, if it has one.
    pub(crate) brief: usize,
}

impl Message {
    pub(crate) const fn new(headline: String) -> Self {
        Self {
            beginnings: Beginnings {
                headline: headline.len(),
                brief: headline.len(),
            },
            text: headline,
        }
    }

    pub(crate) fn headline(&self) -> &str {
        &self.text[..self.beginnings.headline]
    }

    /// Its text in a timeline.
    pub(crate) fn brief(&self) -> &str {
        &self.text[..self.beginnings.brief]
    }

    /// [`Self::and`] for a detail that explains the headline, and is not just evidence.
    pub(crate) fn because(self, reason: impl Display) -> Self {
        let mut message = self.and(reason);
        message.beginnings.brief = message.text.len();
        message
    }

    /// Appends `detail`, which begins with its punctuation.
    pub(crate) fn and(mut self, detail: impl Display) -> Self {
        append(&mut self.text, format_args!("{detail}"));
        self
    }
}

/// A headline without more detail.
impl From<String> for Message {
    fn from(headline: String) -> Self {
        Self::new(headline)
    }
}

//! The text of a warning: a headline, which a small pane shows alone, and the evidence after it.

use std::fmt::Display;

use crate::text::strings::append;

/// It has no full stop.
#[derive(Clone, Debug)]
pub(crate) struct Message {
    pub(crate) text: String,
    /// The length of the headline, with which `text` begins.
    pub(crate) headline_bytes: usize,
}

impl Message {
    pub(crate) const fn new(headline: String) -> Self {
        Self {
            headline_bytes: headline.len(),
            text: headline,
        }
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

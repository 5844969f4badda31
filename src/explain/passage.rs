//! Text in which the catalogue's conditions look for evidence.

use std::ops::Range;

use regex::{Captures, Regex};

use super::scan;
use super::search::Pattern;
use crate::text::pattern::pattern;

/// A text on one line, and the parts of it that the reporter rules out. It may hold secrets.
#[derive(Clone, Default)]
pub(super) struct Passage {
    pub(super) text: String,
    /// `text` with an `x` for each byte of its negations.
    masked: String,
    /// Byte ranges of `text`.
    denied: Vec<Range<usize>>,
}

impl Passage {
    pub(super) fn new(text: &str) -> Self {
        // A line break ends a denial, so it becomes a space only afterwards.
        let lines = pattern!(r"\s*\n\s*").replace_all(text.trim(), "\n");
        let lines = pattern!(r"[^\S\n]+").replace_all(&lines, " ");
        let text = lines.replace('\n', " ");
        let mask = |found: &Captures<'_>| "x".repeat(found[0].len());
        Self {
            masked: Pattern::Negation
                .regex()
                .replace_all(&text, mask)
                .into_owned(),
            denied: [Pattern::Denial, Pattern::Cleared]
                .map(|it| parts_in(&lines, it))
                .concat(),
            text,
        }
    }

    /// Whether `pattern` matches, other than at a denied part. A match that needs the negation does
    /// count: in "we don't use a key", `key` is no evidence, but `n't use a key` is.
    pub(super) fn affirms(&self, pattern: &Regex) -> bool {
        let is_denied = |at: usize| self.denied.iter().any(|part| part.contains(&at));
        let needs_negation = |start| {
            pattern
                .find_at(&self.masked, start)
                .is_none_or(|it| it.start() != start)
        };
        pattern.find_iter(&self.text).any(|it| {
            let ends = [it.start(), it.end().saturating_sub(1)];
            !ends.into_iter().any(is_denied) || needs_negation(it.start())
        })
    }
}

/// `text` with spaces in place of the groups of `pattern`.
pub(super) fn without(pattern: Pattern, text: &str) -> String {
    let mut rest = text.to_owned();
    for part in parts_in(text, pattern) {
        rest.replace_range(part.clone(), &" ".repeat(part.len()));
    }
    rest
}

/// The groups of `pattern`, except in an error's own wording such as "No transaction is in process".
fn parts_in(text: &str, pattern: Pattern) -> Vec<Range<usize>> {
    let mut parts = pattern.groups_in(text);
    if !parts.is_empty() {
        for phrase in scan::phrases_in(text) {
            parts.retain(|part| part.end <= phrase.start || phrase.end <= part.start);
        }
    }
    parts
}

//! Secret masking: finds where a credential's value ends in shell or configuration text, allowing
//! for quotes, escapes and command substitutions.

use std::ops::Range;

use super::names::suggests_credential;
use super::rules::{QUOTES, WINDOW};
use crate::kafka::config::is_secret;
use crate::text::pattern::{is_in, pattern};

/// The position of the first character that meets `is_end`, or else the end of the window.
pub(super) fn bounded(text: &str, is_end: impl Fn(char) -> bool) -> usize {
    let mut chars = text.char_indices();
    let end = chars.find(|(at, c)| is_end(*c) || WINDOW < *at);
    end.map_or(text.len(), |it| it.0)
}

/// The position of the first unescaped character that meets `is_end`, or else the length.
pub(super) fn unescaped(text: &str, is_end: impl Fn(char) -> bool) -> usize {
    let mut is_escaped = false;
    let end = text.find(|c| {
        let is_found = !is_escaped && is_end(c);
        is_escaped = c == '\\' && !is_escaped;
        is_found
    });
    end.unwrap_or(text.len())
}

/// The inside of the quotes that a text starts with. They may be escaped, or still open.
pub(super) fn quoted(text: &str) -> Option<Range<usize>> {
    if let Some(inside) = text.strip_prefix("\\\"") {
        return Some(2..2 + inside.find("\\\"").unwrap_or(inside.len()));
    }
    let quote = text.chars().next().filter(|it| QUOTES.contains(it))?;
    let end = 1 + unescaped(&text[1..], |c| c == quote);
    // The word goes on in `'it'\''s'`.
    let rest = text.get(end + 1..).unwrap_or_default();
    if !rest.starts_with(|c: char| c.is_alphanumeric() || c == '\\' || QUOTES.contains(&c)) {
        return Some(1..end);
    }
    let word = &rest[..bounded(rest, char::is_whitespace)];
    Some(1..end + 1 + word.trim_end_matches([';', '"', '\'']).len())
}

/// The length up to the end of the line, or to the `quote` that closes the text. The two ways to
/// write an apostrophe between single quotes do not close it.
pub(super) fn until_closed(text: &str, quote: char) -> usize {
    let mut end = 0;
    loop {
        end += unescaped(&text[end..], |c| c == quote || c == '\n');
        let mut apostrophes = [r"'\''", r#"'"'"'"#].into_iter();
        match apostrophes.find(|form| text[end..].starts_with(form)) {
            Some(form) => end += form.len(),
            None => return end,
        }
    }
}

/// The length of a word that starts with `$(`.
pub(super) fn substitution(text: &str) -> usize {
    let mut depth = 0_usize;
    let end = text.find(|c: char| {
        depth = (depth + usize::from(c == '(')).saturating_sub(usize::from(c == ')'));
        depth == 0 && (c.is_whitespace() || c == ';')
    });
    end.unwrap_or(text.len())
}

/// Where the next setting of a list begins, within the window. Only a key that is harmless, or
/// whose own value gets masked, counts: anything else may be the rest of a password.
pub(super) fn next_setting(text: &str, may_follow_space: bool) -> Option<usize> {
    let window = &text[..bounded(text, |c| c == '\n')];
    let mut keys = pattern!(r"[ ,][A-Za-z][A-Za-z0-9._-]*=").find_iter(window);
    let next = keys.find(|found| {
        let key = &window[found.start() + 1..found.end() - 1];
        (may_follow_space || found.as_str().starts_with(','))
            && (!is_secret(key)
                || is_in(key, "SCRAM-SHA-256 SCRAM-SHA-512 iterations")
                || key.contains('.') && suggests_credential(key))
    });
    next.map(|found| found.start())
}

//! Text matching helpers: constant regular expressions, word lists, `*` wildcards, and cost
//! estimates for a user's expression.

pub(crate) mod cost;

use regex::Regex;

/// A constant regular expression that is compiled once.
macro_rules! pattern {
    ($text:expr) => {{
        static PATTERN: std::sync::LazyLock<regex::Regex> =
            std::sync::LazyLock::new(|| $crate::text::pattern::compiled($text));
        &*PATTERN
    }};
}
pub(crate) use pattern;

/// Compiles a constant regular expression.
pub(crate) fn compiled(text: &str) -> Regex {
    Regex::new(text).expect("a valid pattern")
}

/// Whether `word` is in a list that is separated by spaces.
pub(crate) fn is_in(word: &str, list: &str) -> bool {
    list.split_whitespace().any(|it| it == word)
}

/// Whether all of `text` matches `pattern`, in which `*` stands for any text.
pub(crate) fn matches(pattern: &str, text: &str) -> bool {
    let mut pieces = pattern.split('*');
    let (Some(first), Some(last)) = (pieces.next(), pieces.next_back()) else {
        return pattern == text;
    };
    text.strip_prefix(first)
        .and_then(|rest| skip(pieces, rest))
        .is_some_and(|rest| rest.ends_with(last))
}

/// Whether some part of `text` matches `pattern`.
pub(crate) fn contains(pattern: &str, text: &str) -> bool {
    skip(pattern.split('*'), text).is_some()
}

/// The rest of `text` after the pieces, if it contains them in order.
fn skip<'p, 't>(mut pieces: impl Iterator<Item = &'p str>, text: &'t str) -> Option<&'t str> {
    pieces.try_fold(text, |rest, piece| Some(rest.split_once(piece)?.1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_star_matches_any_text_without_overlap() {
        assert!(matches(
            "producer.*.record-*",
            "producer.a.b.record-send-rate"
        ));
        assert!(matches("**", ""));
        assert!(!matches("ab*ba", "aba"));
    }
}

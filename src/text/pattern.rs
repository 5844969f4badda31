//! Constant regular expressions and word lists, and the cost of a user's regular expression.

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

//! Word wrapping by display width. Lines break at spaces, never at hyphens in metric names.

use textwrap::{Options, WordSeparator, WordSplitter, WrapAlgorithm};

fn options(columns: usize) -> Options<'static> {
    Options::new(columns.max(1))
        .word_separator(WordSeparator::AsciiSpace)
        .word_splitter(WordSplitter::NoHyphenation)
        .wrap_algorithm(WrapAlgorithm::FirstFit)
}

/// Wraps text for printing. A word wider than `columns` stays whole.
pub(crate) fn wrapped(text: &str, columns: usize) -> String {
    textwrap::fill(text, options(columns).break_words(false))
}

/// Wraps text for a fixed area: collapses whitespace and splits words wider than `columns`.
pub(crate) fn lines(text: &str, columns: usize) -> Vec<String> {
    let mut lines = Vec::new();
    for paragraph in text.split('\n') {
        let words = paragraph.split_whitespace().collect::<Vec<_>>().join(" ");
        lines.extend(
            textwrap::wrap(&words, options(columns))
                .into_iter()
                .map(String::from),
        );
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn printed_words_stay_whole() {
        assert_eq!(wrapped("one two three", 7), "one two\nthree");
        assert_eq!(wrapped("wait-ratio a", 6), "wait-ratio\na");
    }

    #[test]
    fn lines_keep_paragraphs_and_count_wide_characters_twice() {
        assert_eq!(lines(" a  b\n\n日本語", 4), ["a b", "", "日本", "語"]);
    }
}

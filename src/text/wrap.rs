//! Word wrapping by display width. Lines break at spaces, never at hyphens in metric names.
//!
//! [`lines`] runs in every frame of the dashboard, so it calls `textwrap` only to break a word.
//! Wrapping all text with `textwrap` costs a `full-buffer` frame up to 17% more instructions.

use std::ops::Range;

use textwrap::{Options, WordSeparator, WordSplitter, WrapAlgorithm};

use super::pattern::pattern;
use super::strings::append;

/// The line width of a wrapped shell command.
const COMMAND_COLUMNS: usize = 80;

/// Stands for a space at which no line breaks. Lines do break at a no-break space.
const BOUND_SPACE: &str = "\u{e000}";

/// Joins each time and size to its unit, until [`unbind_units`] is applied to the wrapped text.
pub(crate) fn bind_units(text: &str) -> String {
    let joined = format!("${{1}}{BOUND_SPACE}${{2}}");
    let quantity = pattern!(r"([0-9]) ((?:m?s|[KMG]iB)(?:[^a-z]|$))");
    quantity.replace_all(text, joined).into_owned()
}

pub(crate) fn unbind_units(text: &str) -> String {
    text.replace(BOUND_SPACE, " ")
}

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

/// Appends `label`, and beside it `paragraph`, wrapped within the range of `columns`.
pub(crate) fn labelled(text: &mut String, mut label: &str, columns: Range<usize>, paragraph: &str) {
    let margin = columns.start;
    for line in wrapped(paragraph, columns.len()).lines() {
        append(text, format_args!("{label:margin$}{line}\n"));
        label = "";
    }
}

/// Wraps text for a fixed area: collapses whitespace and splits words wider than `columns`.
pub(crate) fn lines(text: &str, columns: usize) -> Vec<String> {
    let mut lines = Vec::new();
    for paragraph in text.split('\n') {
        let words: Vec<_> = paragraph.split_whitespace().collect();
        lines.extend(first_fit(&words, columns).unwrap_or_else(|| {
            let text = words.join(" ");
            let broken = textwrap::wrap(&text, options(columns));
            broken.into_iter().map(String::from).collect()
        }));
    }
    lines
}

/// The lines that `textwrap` gives; `None` if a word must be broken.
fn first_fit(words: &[&str], columns: usize) -> Option<Vec<String>> {
    let mut lines = Vec::new();
    let mut line = String::new();
    let mut used = 0;
    for word in words {
        let is_plain = word.bytes().all(|byte| byte.is_ascii_graphic());
        let width = if is_plain {
            word.len()
        } else {
            textwrap::core::display_width(word)
        };
        if width > columns {
            return None;
        }
        if !line.is_empty() && used + 1 + width > columns {
            lines.push(std::mem::take(&mut line));
            used = 0;
        } else if !line.is_empty() {
            line.push(' ');
            used += 1;
        }
        line.push_str(word);
        used += width;
    }
    lines.push(line);
    Some(lines)
}

/// An indented shell command, continued with backslashes between its options.
pub(crate) fn wrapped_command(command: &str, margin: usize) -> String {
    let mut text = " ".repeat(margin);
    let mut width = margin;
    let mut part = String::new();
    let mut quotes = 0;
    let mut words = command.split(' ').peekable();
    while let Some(word) = words.next() {
        part.push_str(word);
        quotes += word.matches('\'').count() - word.matches("\\'").count();
        if words
            .peek()
            .is_some_and(|next| quotes % 2 == 1 || !next.starts_with("--"))
        {
            part.push(' ');
            continue;
        }
        if width > margin && width + part.len() + " ".len() + " \\".len() > COMMAND_COLUMNS {
            width = margin + 2;
            append(&mut text, format_args!(" \\\n{:width$}", ""));
        } else if width > margin {
            text.push(' ');
            width += 1;
        }
        width += part.len();
        text.push_str(&std::mem::take(&mut part));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wrapping_never_splits_a_word() {
        assert_eq!(wrapped("one two three", 7), "one two\nthree");
        assert_eq!(wrapped("wait-ratio a", 6), "wait-ratio\na");
    }

    #[test]
    fn a_wrapped_command_has_the_same_arguments() {
        let set = format!("timeline=[{{do='link cut {} --for 10s'}}]", "a".repeat(60));
        let words = ["kdrill", "--set", &set, "--seed", "2"];

        let command = wrapped_command(&shell_words::join(words), 4);
        assert!(command.contains('\n'));
        assert_eq!(shell_words::split(&command).unwrap(), words);
    }

    #[test]
    fn the_fast_path_wraps_as_textwrap_does() {
        let text = "a bb ×3 → 日本語 max.block.ms e f";
        for columns in 0..40 {
            assert_eq!(lines(text, columns), textwrap::wrap(text, options(columns)));
        }
    }

    #[test]
    fn lines_keep_paragraphs_and_count_wide_characters_twice() {
        assert_eq!(lines(" a  b\n\n日本語", 4), ["a b", "", "日本", "語"]);
    }
}

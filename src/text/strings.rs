//! String helpers for user-facing output: escaping for terminals, JSON and CSV, lists of names, and
//! "did you mean" suggestions.

/// `text` with its control and invisible characters escaped, so that it is safe for a terminal.
pub(crate) fn escaped(text: &str) -> String {
    if text.bytes().all(|byte| matches!(byte, b' '..=b'~')) {
        return text.to_owned();
    }
    let mut shown = String::with_capacity(text.len());
    for c in text.chars() {
        if is_harmless(c) {
            shown.push(c);
        } else {
            shown.extend(c.escape_default());
        }
    }
    shown
}

/// JSON with its control and invisible characters as `\u` escapes; it parses to the same value.
pub(crate) fn escaped_json(json: &str) -> String {
    let mut text = String::with_capacity(json.len());
    for c in json.chars() {
        if is_harmless(c) {
            text.push(c);
        } else {
            for unit in c.encode_utf16(&mut [0; 2]) {
                append(&mut text, format_args!("\\u{unit:04x}"));
            }
        }
    }
    text
}

/// The invisible characters that emoji and Persian need.
pub(crate) const JOINERS: [char; 2] = ['\u{200c}', '\u{200d}'];

/// Whether a character is shown as itself: no control character, and none that reorders or hides.
/// The two joiners pass.
pub(crate) fn is_harmless(c: char) -> bool {
    let invisible = matches!(c,
        '\u{ad}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}'
        | '\u{2060}'..='\u{206f}' | '\u{feff}' | '\u{fff9}'..='\u{fffb}' | '\u{fffe}' | '\u{ffff}');
    !c.is_control() && !invisible
}

/// The known word that `written` is most likely a misspelling of, if one is close enough.
pub(crate) fn nearest<'a>(
    written: &str,
    known: impl IntoIterator<Item = &'a str>,
) -> Option<&'a str> {
    nearest_of(written, &mut known.into_iter())
}

fn nearest_of<'a>(written: &str, known: &mut dyn Iterator<Item = &'a str>) -> Option<&'a str> {
    // Longer texts are not typing mistakes, and comparing them would cost time.
    const WRITTEN_MAX: usize = 64;
    if written.len() > WRITTEN_MAX {
        return None;
    }
    let plain = |text: &str| text.to_lowercase().replace(['_', '.'], "-");
    let target = plain(written);
    let mut best: Option<(usize, &str)> = None;
    for word in known {
        let candidate = plain(word);
        let is_nearer = |distance| best.is_none_or(|(least, _)| distance < least);
        // The distance is slow to compute, and at least the difference in length.
        if is_nearer(candidate.chars().count().abs_diff(target.chars().count())) {
            let distance = strsim::damerau_levenshtein(&target, &candidate);
            if is_nearer(distance) {
                best = Some((distance, word));
            }
        }
    }
    best.filter(|(distance, word)| *distance <= word.len().max(written.len()) / 3 + 1)
        .map(|(_, word)| word)
        .filter(|word| *word != written)
}

/// Appends formatted text, which cannot fail for a `String`.
pub(crate) fn append(text: &mut String, arguments: std::fmt::Arguments<'_>) {
    let _ = std::fmt::Write::write_fmt(text, arguments);
}

/// Joins names with commas, and `last` before the final one: `a, b or c`.
pub fn listed(names: &[&str], last: &str) -> String {
    match names {
        [] => String::new(),
        [one] => (*one).to_owned(),
        [most @ .., end] => format!("{} {last} {end}", most.join(", ")),
    }
}

/// Text for a CSV cell. Text that a spreadsheet would run as a formula gets a leading apostrophe.
pub(crate) fn csv_cell(text: &str) -> String {
    let is_formula =
        text.trim_start().starts_with(['=', '+', '-', '@']) && text.parse::<f64>().is_err();
    format!("{}{}", if is_formula { "'" } else { "" }, escaped(text))
}

/// [`escaped`], but line feeds stay.
pub(crate) fn escaped_lines(text: &str) -> String {
    text.split('\n').map(escaped).collect::<Vec<_>>().join("\n")
}

pub(crate) fn capitalized(text: &str) -> String {
    let mut characters = text.chars();
    characters
        .next()
        .into_iter()
        .flat_map(char::to_uppercase)
        .chain(characters)
        .collect()
}

/// A shell command of several lines as one line. Of a here-document, only the first line stays.
pub(crate) fn one_line(command: &str) -> String {
    const OPENERS: [&str; 7] = ["do", "then", "else", "{", "|", "&&", "||"];

    let mut text = String::new();
    let lines = command.lines().map(str::trim);
    for line in lines.filter(|it| !it.is_empty() && !it.starts_with('#')) {
        let last_word = text.rsplit(' ').next().unwrap_or_default();
        if text.contains("<<") && !text.contains("<<<") {
            return text + " …";
        } else if let Some(continued) = text.strip_suffix('\\') {
            text = format!("{} ", continued.trim_end());
        } else if OPENERS.contains(&last_word) || text.ends_with(';') {
            text.push(' ');
        } else if !text.is_empty() {
            text.push_str("; ");
        }
        text.push_str(line);
    }
    text
}

/// `name: title`, escaped, or the name alone if it is the title too.
pub(crate) fn titled(name: &str, title: &str) -> String {
    if name == title {
        return escaped(name);
    }
    escaped(&format!("{name}: {title}"))
}

/// Replaces the items after the first `shown` with one that counts them, unless it is a single one.
pub(crate) fn fold_rest(items: &mut Vec<String>, shown: usize, rest: impl Fn(usize) -> String) {
    if let Some(more @ 2..) = items.len().checked_sub(shown) {
        items.truncate(shown);
        items.push(rest(more));
    }
}

/// The first few items, and how many more there are.
pub(crate) fn abridged(items: &[impl ToString]) -> String {
    const SHOWN_MAX: usize = 8;
    let shown: Vec<_> = items
        .iter()
        .take(SHOWN_MAX)
        .map(ToString::to_string)
        .collect();
    match items.len() - shown.len() {
        0 => shown.join(", "),
        more => format!("{} and {more} more", shown.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_of_several_lines_is_joined_as_a_shell_would_read_it() {
        for (command, expected) in [
            (
                "for n in 1 2; do\n  a $n\n  # wait\n  b\ndone",
                "for n in 1 2; do a $n; b; done",
            ),
            ("a \\\n  --flag |\n  b", "a --flag | b"),
            ("cat > f <<END\n{}\nEND", "cat > f <<END …"),
        ] {
            assert_eq!(one_line(command), expected);
        }
    }

    #[test]
    fn control_and_bidi_characters_are_escaped() {
        assert_eq!(escaped("a\u{1b}[2Jb\n\u{202e}"), "a\\u{1b}[2Jb\\n\\u{202e}");
        assert_eq!(escaped("Zürich ✓"), "Zürich ✓");
    }

    #[test]
    fn nearest_suggests_a_word_only_for_a_close_misspelling() {
        let known = ["linger.ms", "batch.size", "acks"];
        assert_eq!(nearest("linger_ms", known), Some("linger.ms"));
        assert_eq!(nearest("batchsize", known), Some("batch.size"));
        assert_eq!(nearest("zebra", known), None);
        assert_eq!(nearest("acks", known), None, "a known word needs no hint");
    }
}

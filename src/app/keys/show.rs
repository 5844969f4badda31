//! Escapes and shortens keys for the terminal output of `kdrill keys`.

use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

use crate::text::strings::{append, escaped};

/// A key with its control characters and invalid UTF-8 escaped.
pub fn shown(text: &[u8]) -> String {
    let mut shown = String::with_capacity(text.len());
    for chunk in text.utf8_chunks() {
        shown.push_str(&escaped(chunk.valid()));
        for byte in chunk.invalid() {
            append(&mut shown, format_args!("\\x{byte:02x}"));
        }
    }
    shown
}

/// The width of `text` in terminal columns.
pub fn width(text: &str) -> usize {
    UnicodeWidthStr::width(text)
}

/// Shortens `text` to at most `columns` by cutting out the middle, because keys usually differ at
/// their ends.
pub(crate) fn fit(text: &str, columns: usize) -> String {
    if width(text) <= columns {
        return text.to_owned();
    }
    let room = columns.saturating_sub(1);
    let tail_room = room / 2;
    let head_room = room - room / 2;
    let head: String = within(text.chars(), head_room).collect();
    let tail: Vec<char> = within(text.chars().rev(), tail_room).collect();
    head + "…" + &tail.into_iter().rev().collect::<String>()
}

fn within(chars: impl Iterator<Item = char>, columns: usize) -> impl Iterator<Item = char> {
    let mut used = 0;
    chars.take_while(move |c| {
        used += c.width().unwrap_or(0);
        used <= columns
    })
}

/// A share as a percentage with one decimal.
pub fn percent(part: u64, whole: u64) -> String {
    format!("{:.1}%", 100.0 * part as f64 / whole.max(1) as f64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_and_invalid_utf8_in_keys_are_escaped() {
        assert_eq!(shown(b"a\x1b[2J\xff\tz"), "a\\u{1b}[2J\\xff\\tz");
        assert_eq!(shown("Zürich".as_bytes()), "Zürich");
    }

    #[test]
    fn long_keys_lose_their_middle_and_wide_letters_count_twice() {
        assert_eq!(fit("tenant-1/user-99", 9), "tena…r-99");
        assert_eq!(fit("漢字漢字", 5), "漢…字");
        assert_eq!(fit("short", 9), "short");
    }

    #[test]
    fn percentages_have_one_decimal() {
        assert_eq!(percent(1, 3), "33.3%");
    }
}

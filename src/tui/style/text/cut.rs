//! Finds safe points at which to truncate dashboard text. Part of a number would read as another
//! number, so a cut drops all of it.

use std::ops::Range;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::widgets::{Clear, Widget};

use super::{cells, char_width};

/// A longer list of numbers may be cut between two of them.
const NUMBER_BYTES_MAX: usize = 40;
/// Letters after a number that count as its unit, as in `500ms` or `32MiB`.
const UNIT_BYTES_MAX: usize = 3;

/// The columns of the number that a cut before `column` would split.
pub(crate) fn number_at(text: &str, column: u16) -> Option<Range<u16>> {
    let mut used = 0_u16;
    let (cut, _) = text.char_indices().find(|&(_, c)| {
        let start = used;
        used = used.saturating_add(char_width(c));
        start >= column
    })?;
    let bytes = &text.as_bytes()[..text.len().min(cut + NUMBER_BYTES_MAX + 1)];
    let mut number = 0..0;
    while number.end <= cut {
        number = number.end..number_end(bytes, number.end).max(number.end + 1);
    }
    if number.len() > NUMBER_BYTES_MAX {
        let is_digit = |it: &&u8| it.is_ascii_digit();
        let before = bytes[..cut].iter().rev().take_while(is_digit).count();
        number = cut - before..cut + bytes[cut..].iter().take_while(is_digit).count();
    }
    let before = (cut - number.start) as u16;
    let after = (number.end - cut) as u16;
    (before > 0 && after > 0).then(|| column.saturating_sub(before)..column.saturating_add(after))
}

/// The end of the number at `start`, or `start` if there is none. A number includes its sign and
/// unit, and may be a time, an address or a list: `-1.5E-3`, `1m30s`, `12:30:05`, `1,2,3`.
fn number_end(bytes: &[u8], start: usize) -> usize {
    let follows_word = start > 0 && bytes[start - 1].is_ascii_alphanumeric();
    let mut end = match bytes[start..] {
        [b'0'..=b'9', ..] => start + 1,
        [b'-', b'0'..=b'9', ..] if !follows_word => start + 2,
        _ => return start,
    };
    loop {
        let is_unit = |it: &&u8| it.is_ascii_alphabetic() || **it == b'%';
        let unit = bytes[end..].iter().take_while(is_unit).count();
        end += match bytes[end..] {
            [b'0'..=b'9', ..] => 1,
            [b'.' | b',' | b':', b'0'..=b'9', ..] => 2,
            [b'e' | b'E', b'-' | b'+', b'0'..=b'9', ..] => 3,
            _ if (1..=UNIT_BYTES_MAX).contains(&unit) => unit,
            _ => return end,
        };
    }
}

/// The columns of `text` to show where `width` are available.
pub(super) fn shown(text: &str, width: u16) -> u16 {
    if text.len() <= width.into() {
        return width;
    }
    number_at(text, width).map_or(width, |it| it.start)
}

/// The longest beginning of `text` that fits into `width` columns and splits no number.
pub(super) fn beginning(text: &str, width: u16) -> &str {
    let width = shown(text, width);
    let mut used = 0_u16;
    let end = text.char_indices().find(|&(_, c)| {
        used = used.saturating_add(char_width(c));
        used > width
    });
    &text[..end.map_or(text.len(), |it| it.0)]
}

/// Clears the area of a dialog, and the rest of any number that it partly covers.
pub(crate) fn clear(area: Rect, buffer: &mut Buffer) {
    let left = buffer.area.x;
    for row in area.intersection(buffer.area).rows() {
        let line: String = cells(buffer, row.y).map(|it| it.1.symbol()).collect();
        let from = number_at(&line, row.x - left).map_or(row.x, |it| left + it.start);
        let to = number_at(&line, row.right() - left).map_or(row.right(), |it| left + it.end);
        Clear.render(Rect::new(from, row.y, to - from, 1), buffer);
    }
}

//! Text helpers of the terminal UI: escaping untrusted text, measuring, truncating, wrapping and
//! drawing it.
//!
//! Text from a file, a record key or a value never reaches the terminal unescaped: control
//! characters, terminal escapes and bidirectional overrides are shown as escape sequences.

pub(crate) mod cut;

use std::borrow::Cow;

use ratatui::buffer::{Buffer, Cell};
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};

use crate::text::strings::{JOINERS, append, is_harmless};

/// `text` with control and invisible characters escaped: `\n`, `\x1b`, `\u{202e}`.
pub(crate) fn visible(text: &str) -> Cow<'_, str> {
    // Terminals disagree on the width of joined characters.
    let is_escaped = |c| !is_harmless(c) || JOINERS.contains(&c);
    if !text.chars().any(is_escaped) {
        return Cow::Borrowed(text);
    }
    let mut out = String::with_capacity(text.len() + 8);
    for c in text.chars() {
        match c {
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            c if is_escaped(c) => escape(&mut out, c as u32),
            c => out.push(c),
        }
    }
    Cow::Owned(out)
}

/// Appends the escape of one code: `\x1b`, or `\u{202e}` where two digits are not enough.
fn escape(out: &mut String, code: u32) {
    if code < 0x100 {
        append(out, format_args!("\\x{code:02x}"));
    } else {
        append(out, format_args!("\\u{{{code:04x}}}"));
    }
}

/// Bytes of a key or value as text, with what is not text shown as `\xff`.
pub(crate) fn visible_bytes(bytes: &[u8]) -> String {
    let mut out = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        out.push_str(&visible(chunk.valid()));
        for byte in chunk.invalid() {
            escape(&mut out, u32::from(*byte));
        }
    }
    out
}

/// Whether a character takes one cell without a lookup: ASCII, arrows, box drawing, blocks and most
/// geometric shapes.
const fn is_one_cell(c: char) -> bool {
    matches!(c, ' '..='~' | '·' | '…' | '←'..='↓' | '─'..='◼')
}

/// Cells that `text` takes.
pub fn width(text: &str) -> u16 {
    let simple = text
        .chars()
        .try_fold(0, |cells, c| is_one_cell(c).then_some(cells + 1));
    u16::try_from(simple.unwrap_or_else(|| Span::raw(text).width())).unwrap_or(u16::MAX)
}

/// Cells that the widest of `texts` takes; 0 if there are none.
pub(crate) fn widest<'a>(texts: impl IntoIterator<Item = &'a str>) -> u16 {
    texts.into_iter().map(width).max().unwrap_or(0)
}

/// Cells that one character takes.
pub(crate) fn char_width(c: char) -> u16 {
    width(c.encode_utf8(&mut [0; 4]))
}

/// The longest beginning of `text` that fits into `cells`, ending in `ellipsis` when cut. Like
/// all functions here that cut text, it drops a number rather than show a part of it.
pub(crate) fn fit<'a>(text: &'a str, cells: u16, ellipsis: &str) -> Cow<'a, str> {
    if width(text) <= cells {
        return Cow::Borrowed(text);
    }
    let available = cells.saturating_sub(width(ellipsis));
    let mut out = cut::beginning(text, available).to_owned();
    if cells >= width(ellipsis) {
        out.push_str(ellipsis);
    }
    Cow::Owned(out)
}

/// The longest beginning of `text` that fits into `cells` and ends with a whole clause.
pub(crate) fn clauses_in(text: &str, cells: u16) -> Option<&str> {
    let is_boundary = |at: &usize| {
        let rest = &text[*at..];
        [", ", "; ", ": ", " (", " because "]
            .iter()
            .any(|it| rest.starts_with(it))
    };
    let ends = text.char_indices().map(|(at, _)| at).filter(is_boundary);
    ends.chain([text.len()])
        .map(|end| &text[..end])
        .take_while(|it| width(it) <= cells)
        .last()
}

/// `text` broken into lines of at most `cells`, between words where there are any.
pub(crate) fn wrap(text: &str, cells: u16) -> Vec<String> {
    let mut spaced = String::with_capacity(text.len());
    for mut word in text.split_inclusive(char::is_whitespace) {
        // A word wider than the line breaks before a number, not inside it.
        while word.len() > cells.into()
            && let head = cut::beginning(word, cells)
            && (1..word.trim_end().len()).contains(&head.len())
        {
            spaced.extend([head, " "]);
            word = &word[head.len()..];
        }
        spaced.push_str(word);
    }
    crate::text::wrap::lines(&spaced, cells.into())
}

/// Returns a line unchanged if it fits, keeping its alignment; otherwise applies `wrap`.
pub fn fold(line: &str, cells: u16) -> Vec<String> {
    if width(line) <= cells {
        vec![line.to_owned()]
    } else {
        wrap(line, cells)
    }
}

/// Lines of one style.
pub(crate) fn styled(lines: Vec<String>, style: Style) -> Vec<Line<'static>> {
    let line = |line| Line::from(Span::styled(line, style));
    lines.into_iter().map(line).collect()
}

/// A marker glyph followed by text, which is made [`visible`] and wrapped with a hanging indent.
pub(crate) fn marked(
    (mut mark, tone): (&str, Style),
    text: &str,
    style: Style,
    cells: u16,
) -> Vec<Line<'static>> {
    let line = |part| {
        let lead = format!("{} ", std::mem::replace(&mut mark, " "));
        Line::from(vec![Span::styled(lead, tone), Span::styled(part, style)])
    };
    let parts = wrap(&visible(text), cells.saturating_sub(2));
    parts.into_iter().map(line).collect()
}

/// Draws `text` at an offset inside `area`, cut at its right edge; returns the column after it.
pub(crate) fn put(
    buffer: &mut Buffer,
    area: Rect,
    at: (u16, u16),
    text: &str,
    style: Style,
) -> u16 {
    let (dx, dy) = at;
    let x = area.x.saturating_add(dx);
    if dy >= area.height || dx >= area.width {
        return dx;
    }
    let width = cut::shown(text, area.width - dx);
    let end = write(buffer, (x, area.y + dy), text, width, style);
    if width < area.width - dx {
        // Report the line as full, so that nothing is drawn where a number was dropped.
        return area.width;
    }
    end.saturating_sub(area.x)
}

/// [`Buffer::set_stringn`], which returns the column after the text. Most text needs no splitting
/// into graphemes, which would take a third of a frame's time.
fn write(buffer: &mut Buffer, (x, y): (u16, u16), text: &str, cells: u16, style: Style) -> u16 {
    if !text.chars().all(is_one_cell) {
        return buffer.set_stringn(x, y, text, cells.into(), style).0;
    }
    let columns = x..x.saturating_add(cells).min(buffer.area.right());
    let mut end = x;
    for (column, c) in columns.zip(text.chars()) {
        buffer[(column, y)].set_char(c).set_style(style);
        end += 1;
    }
    end
}

/// Draws `text` so that it ends at the right edge of `area`, when all of it fits.
pub(crate) fn put_right(buffer: &mut Buffer, area: Rect, dy: u16, text: &str, style: Style) {
    let cells = width(text);
    if cells <= area.width {
        put(buffer, area, (area.width - cells, dy), text, style);
    }
}

/// Draws one styled line at row `dy` of `area`, cut at its right edge.
pub(crate) fn put_line(buffer: &mut Buffer, area: Rect, dy: u16, line: &Line<'_>) {
    if dy < area.height && area.width > 0 {
        let mut width = area.width;
        if line.width() > width.into() {
            width = cut::shown(&line.to_string(), width);
        }
        let mut x = area.x;
        let end = area.x.saturating_add(width);
        for span in line {
            let style = line.style.patch(span.style);
            x = write(buffer, (x, area.y + dy), &span.content, end - x, style);
        }
    }
}

/// Draws lines from the top of `area`, as many as fit.
pub(crate) fn put_lines(buffer: &mut Buffer, area: Rect, lines: &[Line<'_>]) {
    for (row, line) in (0..area.height).zip(lines) {
        put_line(buffer, area, row, line);
    }
}

/// As [`put_line`], ending in `ellipsis` where the line is cut.
pub(crate) fn put_line_cut(
    buffer: &mut Buffer,
    area: Rect,
    dy: u16,
    line: &Line<'_>,
    ellipsis: &str,
) {
    let cells = width(ellipsis);
    if line.width() <= usize::from(area.width) || dy >= area.height || cells > area.width {
        return put_line(buffer, area, dy, line);
    }
    let shown = cut::shown(&line.to_string(), area.width - cells);
    // The ellipsis takes the style of the text that it replaces.
    buffer.set_line(area.x, area.y + dy, line, shown + cells);
    put(buffer, area, (shown, dy), ellipsis, Style::new());
}

/// The columns and cells of one line, skipping those covered by a wide character.
pub fn cells(buffer: &Buffer, y: u16) -> impl Iterator<Item = (u16, &Cell)> {
    let mut next = buffer.area.left();
    (buffer.area.left()..buffer.area.right()).filter_map(move |x| {
        let cell = &buffer[(x, y)];
        if x < next {
            return None;
        }
        next = x + width(cell.symbol()).max(1);
        Some((x, cell))
    })
}

/// The lines of a buffer, without blanks at their ends.
pub fn of_buffer(buffer: &Buffer) -> String {
    let mut lines = String::new();
    for y in buffer.area.top()..buffer.area.bottom() {
        let line: String = cells(buffer, y).map(|(_, cell)| cell.symbol()).collect();
        lines.push_str(line.trim_end());
        lines.push('\n');
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn soft_hyphens_and_joiners_are_escaped() {
        assert_eq!(visible("a\u{ad}b\u{200d}"), "a\\xadb\\u{200d}");
    }

    #[test]
    fn the_fast_path_writes_what_ratatui_writes() {
        let area = Rect::new(0, 0, 3, 1);
        for c in ' '..='\u{2800}' {
            let text = format!("{c}{c}ab");
            let style = Style::new().bold();
            let mut ours = Buffer::empty(area);
            let mut theirs = Buffer::empty(area);
            let end = write(&mut ours, (0, 0), &text, 9, style);
            assert_eq!(end, theirs.set_stringn(0, 0, &text, 9, style).0, "{c:?}");
            assert_eq!(ours, theirs, "{c:?}");
        }
    }

    #[test]
    fn terminal_escape_sequences_and_invalid_bytes_are_escaped() {
        assert_eq!(
            visible("a\x1b[2J\u{9b}b\u{202e}"),
            "a\\x1b[2J\\x9bb\\u{202e}"
        );
        assert_eq!(visible_bytes(b"k\xff\x07"), "k\\xff\\x07");
    }

    #[test]
    fn plain_text_is_not_copied() {
        assert!(matches!(visible("trip-9001 é"), Cow::Borrowed(_)));
    }

    #[test]
    fn truncated_text_ends_with_an_ellipsis() {
        assert_eq!(fit("bufferpool", 6, "…"), "buffe…");
        assert_eq!(fit("bufferpool", 10, "…"), "bufferpool");
        assert_eq!(fit("bufferpool", 0, "…"), "");
    }

    #[test]
    fn wide_characters_never_overrun_their_cells() {
        for cells in 0..8 {
            assert!(width(&fit("日本語テキスト", cells, "…")) <= cells);
        }
    }

    #[test]
    fn lines_break_between_words_and_inside_long_ones() {
        assert_eq!(
            wrap("send() waits for memory", 12),
            ["send() waits", "for memory"]
        );
        assert_eq!(wrap("abcdef", 4), ["abcd", "ef"]);
    }

    #[test]
    fn wide_characters_take_their_two_columns_once() {
        let mut buffer = Buffer::empty(Rect::new(0, 0, 8, 2));
        buffer.set_string(0, 0, "日本 ab", Style::new());
        assert_eq!(of_buffer(&buffer), "日本 ab\n\n");
    }
}

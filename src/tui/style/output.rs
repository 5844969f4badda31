//! Fits a command's output to the width of the dashboard's console or sheet. Prose wraps. A table
//! loses its padding, then wraps a last column of prose, and otherwise scrolls sideways.

use crate::tui::style::text;

/// Columns that one key press scrolls sideways.
pub(crate) const SIDEWAYS_CELLS: u16 = 20;
/// A last column with this many words in a cell is prose.
const PROSE_WORDS_MIN: usize = 4;
/// With less room in its column, prose moves below its row and is indented.
const PROSE_CELLS_MIN: usize = 30;
const PROSE_INDENT: &str = "    ";

/// The rows of `output` in `width` columns. Only the rows of a table can be wider.
pub(crate) fn rows(output: &str, width: u16) -> Vec<String> {
    let lines: Vec<_> = output.lines().map(str::trim_end).collect();
    let blocks = lines.split_inclusive(|line| line.is_empty());
    blocks.flat_map(|it| block_rows(it, width)).collect()
}

fn has_columns(line: &str) -> bool {
    line.split("  ").filter(|it| !it.is_empty()).count() > 2
}

/// Whether `output` begins with the headings of a table, none of which is a number.
pub(crate) fn has_headings(output: &str) -> bool {
    let first = output.lines().find(|it| !it.trim().is_empty());
    first.is_some_and(|line| {
        has_columns(&line.replace('\t', "  "))
            && line.split_whitespace().all(|it| it.parse::<f64>().is_err())
    })
}

fn block_rows(block: &[&str], width: u16) -> Vec<String> {
    let spaced = |gap: usize| -> Vec<String> {
        let lines = block.iter().map(|it| it.replace('\t', &" ".repeat(gap)));
        lines.map(|it| text::visible(&it).into_owned()).collect()
    };
    let fits = |lines: &Vec<String>| lines.iter().all(|it| text::width(it) <= width);
    let lines = spaced(2);
    if fits(&lines) || !lines.iter().any(|it| has_columns(it)) {
        return lines.iter().flat_map(|it| text::fold(it, width)).collect();
    }
    let padded = without_padding(&lines, 2);
    if fits(&padded) {
        return padded;
    }
    with_prose_wrapped(&padded, width).unwrap_or_else(|| without_padding(&spaced(1), 1))
}

/// Wraps the last column, if it is prose in a line that is too wide.
fn with_prose_wrapped(lines: &[String], width: u16) -> Option<Vec<String>> {
    let is_wide = |line: &&String| text::width(line) > width;
    let cells = lines
        .iter()
        .filter(is_wide)
        .filter_map(|it| it.rsplit_once("  "));
    let prose = cells.filter(|it| it.1.split(' ').count() >= PROSE_WORDS_MIN);
    let start = prose.map(|it| it.0.len() + 2).max()?;
    let is_beside = start + PROSE_CELLS_MIN <= width.into();
    let indent = if is_beside {
        " ".repeat(start)
    } else {
        PROSE_INDENT.to_owned()
    };
    let mut rows = Vec::new();
    for line in lines {
        let parts = line
            .split_at_checked(start)
            .filter(|it| is_wide(&line) && it.0.ends_with("  "));
        let Some((head, prose)) = parts else {
            rows.push(line.clone());
            continue;
        };
        let mut prose = text::wrap(prose, width.saturating_sub(indent.len() as u16)).into_iter();
        let beside = is_beside.then(|| prose.next()).flatten();
        rows.push(beside.map_or_else(|| head.trim_end().to_owned(), |it| format!("{head}{it}")));
        rows.extend(prose.map(|it| format!("{indent}{it}")));
    }
    Some(rows)
}

/// Narrows each run of columns that are blank in all lines to `gap`, which keeps the alignment.
fn without_padding(lines: &[String], gap: usize) -> Vec<String> {
    let mut is_blank = vec![true; lines.iter().map(String::len).max().unwrap_or(0)];
    for line in lines {
        for (blank, c) in is_blank.iter_mut().zip(line.chars()) {
            *blank &= c == ' ';
        }
    }
    let is_kept = |at: usize| at < gap || is_blank[at - gap..=at].contains(&false);
    let narrowed = |line: &String| {
        let kept = line.chars().enumerate().filter(|it| is_kept(it.0));
        kept.map(|it| it.1).collect()
    };
    lines.iter().map(narrowed).collect()
}

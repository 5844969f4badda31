//! Lays out a command's output: prose wraps; a table loses its padding, then scrolls sideways.

use crate::tui::text;

/// Columns that one key press scrolls sideways.
pub(super) const SIDEWAYS_CELLS: u16 = 20;

/// The rows of `output` in `width` columns. Only the rows of a table can be wider.
pub(super) fn rows(output: &str, width: u16) -> Vec<String> {
    let lines: Vec<_> = output.lines().map(str::trim_end).collect();
    let blocks = lines.split_inclusive(|line| line.is_empty());
    blocks.flat_map(|it| block_rows(it, width)).collect()
}

fn block_rows(block: &[&str], width: u16) -> Vec<String> {
    let spaced = |gap: usize| -> Vec<String> {
        let lines = block.iter().map(|it| it.replace('\t', &" ".repeat(gap)));
        lines.map(|it| text::visible(&it).into_owned()).collect()
    };
    let fits = |lines: &Vec<String>| lines.iter().all(|it| text::width(it) <= width);
    let has_columns = |line: &String| line.split("  ").filter(|it| !it.is_empty()).count() > 2;
    let lines = spaced(2);
    if fits(&lines) || !lines.iter().any(has_columns) {
        return lines.iter().flat_map(|it| text::fold(it, width)).collect();
    }
    let roomy = Some(without_padding(&lines, 2)).filter(fits);
    roomy.unwrap_or_else(|| without_padding(&spaced(1), 1))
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

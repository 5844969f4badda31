//! Aligns the cells of plain-text tables, for reports, query results and simulated tools.

use unicode_width::UnicodeWidthStr;

/// The width of each column of a table, which is that of its widest cell.
pub(crate) struct Columns {
    pub(crate) widths: Vec<usize>,
    measure: fn(&str) -> usize,
}

impl Columns {
    /// Columns that line up on a terminal, where some characters are two cells wide.
    pub(crate) fn by_display_width(rows: impl IntoIterator<Item: AsRef<[String]>>) -> Self {
        Self::fitting(rows, UnicodeWidthStr::width)
    }

    /// Columns that count characters, as the simulated tools do.
    pub(crate) fn by_characters(rows: impl IntoIterator<Item: AsRef<[String]>>) -> Self {
        Self::fitting(rows, |cell| cell.chars().count())
    }

    fn fitting(rows: impl IntoIterator<Item: AsRef<[String]>>, measure: fn(&str) -> usize) -> Self {
        let mut widths = Vec::new();
        for row in rows {
            widths.resize(widths.len().max(row.as_ref().len()), 0);
            for (width, cell) in widths.iter_mut().zip(row.as_ref()) {
                *width = measure(cell).max(*width);
            }
        }
        Self { widths, measure }
    }

    /// The spaces that fill the column at `index` after `cell`.
    pub(crate) fn padding(&self, index: usize, cell: &str) -> String {
        " ".repeat(self.widths[index] - (self.measure)(cell))
    }

    /// One of the measured rows, with every cell padded and `gap` between the cells.
    pub(crate) fn line(&self, row: &[String], gap: &str) -> String {
        let padded = |(index, cell): (usize, &String)| cell.clone() + &self.padding(index, cell);
        let cells: Vec<_> = row.iter().enumerate().map(padded).collect();
        cells.join(gap)
    }
}

//! Sorting of the dashboard's tables: which columns a pane can be sorted by, and the current sort
//! order.

use crate::compact::Sort;

/// A sortable column: its heading, and a function that gives a row's value.
pub(crate) type SortKey<Row> = (&'static str, fn(&Row) -> f64);

/// Whether a pane's content can be filtered and sorted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Listing {
    /// Neither filtered nor sorted.
    None,
    /// Lines in a fixed order, which can be filtered.
    Lines,
    /// Rows that can be sorted by these columns.
    Table(Vec<&'static str>),
}

impl Listing {
    /// A table with these columns.
    pub fn table<Row>(keys: &[SortKey<Row>]) -> Self {
        Self::Table(keys.iter().map(|(heading, _)| *heading).collect())
    }

    /// The headings of the sortable columns.
    pub fn columns(&self) -> &[&'static str] {
        match self {
            Self::Table(columns) => columns,
            Self::None | Self::Lines => &[],
        }
    }
}

/// A table's sort order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Order {
    /// The index of the sort column; `None` keeps the scenario's order.
    pub column: Option<usize>,
    /// The sort direction.
    pub(crate) direction: Direction,
}

/// A sort direction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Direction {
    /// Largest first: the default, since large values matter most in an incident.
    #[default]
    Falling,
    /// Smallest first.
    Rising,
}

impl Order {
    /// The order by the next of `columns` columns; unsorted after the last.
    #[must_use]
    pub fn next(self, columns: usize) -> Self {
        let next = self.column.map_or(0, |column| column + 1);
        Self {
            column: (next < columns).then_some(next),
            direction: Direction::Falling,
        }
    }

    /// The same column in the opposite direction.
    #[must_use]
    pub(crate) const fn reversed(self) -> Self {
        let direction = match self.direction {
            Direction::Falling => Direction::Rising,
            Direction::Rising => Direction::Falling,
        };
        Self { direction, ..self }
    }

    /// The row indexes in this order. The sort is stable, so that equal rows do not flicker.
    pub(crate) fn places<Row>(self, rows: &[Row], keys: &[SortKey<Row>]) -> Vec<usize> {
        let mut indices: Vec<usize> = (0..rows.len()).collect();
        if let Some((_, key)) = self.column.and_then(|column| keys.get(column)) {
            let values: Vec<f64> = rows.iter().map(key).collect();
            indices.stable_sort_by(|&one, &other| values[other].total_cmp(&values[one]));
        }
        if self.direction == Direction::Rising {
            indices.reverse();
        }
        indices
    }
}

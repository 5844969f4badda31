//! Rows of a pane: whether it has any to filter, and the order that they are shown in.

use crate::compact::Sort;

/// A column that rows can be sorted by: its heading, and a row's figure there.
pub type SortKey<Row> = (&'static str, fn(&Row) -> f64);

/// What a pane has to filter and sort.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Listing {
    /// Nothing.
    None,
    /// Lines in an order of their own.
    Lines,
    /// Rows that can be sorted by these columns.
    Table(Vec<&'static str>),
}

impl Listing {
    /// A table with these columns.
    pub fn table<Row>(keys: &[SortKey<Row>]) -> Self {
        Self::Table(keys.iter().map(|(heading, _)| *heading).collect())
    }

    /// The columns that it can be sorted by.
    pub fn columns(&self) -> &[&'static str] {
        match self {
            Self::Table(columns) => columns,
            Self::None | Self::Lines => &[],
        }
    }
}

/// The order of rows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Order {
    /// The column that decides; `None` is the order of the scenario.
    pub column: Option<usize>,
    /// Which end comes first.
    pub direction: Direction,
}

/// Which end comes first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Direction {
    /// The largest figure: it is what one looks for in an incident.
    #[default]
    Falling,
    /// The smallest.
    Rising,
}

impl Order {
    /// By the next of so many columns; after the last one, by none.
    #[must_use]
    pub fn next(self, columns: usize) -> Self {
        let next = self.column.map_or(0, |column| column + 1);
        Self {
            column: (next < columns).then_some(next),
            direction: Direction::Falling,
        }
    }

    /// The other way round.
    #[must_use]
    pub const fn reversed(self) -> Self {
        let direction = match self.direction {
            Direction::Falling => Direction::Rising,
            Direction::Rising => Direction::Falling,
        };
        Self { direction, ..self }
    }

    /// The places of rows in this order; equal ones keep theirs, so that nothing flickers.
    pub fn places<Row>(self, rows: &[Row], keys: &[SortKey<Row>]) -> Vec<usize> {
        let mut places: Vec<usize> = (0..rows.len()).collect();
        if let Some((_, figure)) = self.column.and_then(|column| keys.get(column)) {
            let values: Vec<f64> = rows.iter().map(figure).collect();
            places.stable_sort_by(|&one, &other| values[other].total_cmp(&values[one]));
        }
        if self.direction == Direction::Rising {
            places.reverse();
        }
        places
    }
}

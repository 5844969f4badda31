//! The selected row of a dashboard pane. It is held by identity, so it stays selected while a table
//! reorders.

use super::{LogMove, ViewState};
use crate::sim::ids::{BrokerIndex, ConsumerIndex, GroupIndex, PartitionIndex, TopicIndex};
use crate::sim::time::SimTime;
use crate::tui::state::pane::Pane;

/// Identifies a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RowKey {
    /// A range of producer indices: a service, or one producer.
    Producers(u16, u16),
    Topic(TopicIndex),
    Partition(PartitionIndex),
    Broker(BrokerIndex),
    Group(GroupIndex),
    Consumer(GroupIndex, ConsumerIndex),
    /// An index into all warnings.
    Warning(usize),
    /// A time, and an ordinal among the rows of that time.
    Event(SimTime, u32),
    /// An index into the entries of the runbook.
    Step(usize),
}

impl RowKey {
    pub(crate) const fn producer(index: usize) -> Self {
        Self::Producers(index as u16, index as u16 + 1)
    }

    /// Lines of column headings above rows of this kind.
    pub(crate) const fn heading_lines(self) -> u16 {
        match self {
            Self::Producers(..) | Self::Topic(_) | Self::Partition(_) | Self::Broker(_) => 1,
            Self::Group(_)
            | Self::Consumer(..)
            | Self::Warning(_)
            | Self::Event(..)
            | Self::Step(_) => 0,
        }
    }
}

impl ViewState {
    /// Whether the focused pane shows the log view, which alone lists partitions in pane 4.
    pub(crate) fn is_reading_log(&self, focus: Pane) -> bool {
        focus == Pane::Markers && matches!(self.rows.first(), Some(RowKey::Partition(_)))
    }

    /// Zooms or pans the log view. This selects its partition, so that `Esc` undoes all moves.
    pub(in crate::tui::state) fn move_log(&mut self, step: LogMove) {
        if self.selected.is_none() {
            self.selected = self.rows.first().copied();
            self.log_moves.clear();
        }
        self.log_moves.push(step);
    }

    /// The selected row, or else the first, if Enter opens it.
    pub(crate) fn row_to_open(&self) -> Option<RowKey> {
        let row = self.selected.or(self.rows.first().copied())?;
        let opens = matches!(
            row,
            RowKey::Producers(..) | RowKey::Topic(_) | RowKey::Event(..)
        );
        (opens || self.selected.is_some()).then_some(row)
    }

    /// The first and last line of the selected row.
    pub(crate) fn selected_lines(&self) -> Option<(usize, usize)> {
        let selected = self.selected?;
        let first = self.rows.iter().position(|it| *it == selected)?;
        let lines = self.rows[first..].iter().take_while(|it| **it == selected);
        Some((first, first + lines.count() - 1))
    }
}

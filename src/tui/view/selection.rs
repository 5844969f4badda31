//! The selected row. It is held by identity, so it stays selected while a table reorders.

use super::ViewState;
use crate::sim::ids::{BrokerIndex, ConsumerIndex, GroupIndex, PartitionIndex, TopicIndex};
use crate::sim::time::SimTime;
use crate::tui::model::Model;
use crate::tui::msg::Scroll;

/// Identifies a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RowKey {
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
    fn selected_lines(&self) -> Option<(usize, usize)> {
        let selected = self.selected?;
        let first = self.rows.iter().position(|it| *it == selected)?;
        let lines = self.rows[first..].iter().take_while(|it| **it == selected);
        Some((first, first + lines.count() - 1))
    }
}

impl Model {
    /// Moves the selection. The first arrow key selects the first visible row.
    pub(crate) fn select(&mut self, by: Scroll) {
        let (top, visible) = self.visible_rows();
        let view = self.view_mut();
        let line = match (view.selected_lines(), by) {
            (None, Scroll::PageDown) => top + visible,
            (None, _) => top,
            (Some((first, _)), Scroll::Up) => first.saturating_sub(1),
            (Some((first, _)), Scroll::PageUp) => first.saturating_sub(visible),
            (Some((_, last)), Scroll::Down) => last + 1,
            (Some((_, last)), Scroll::PageDown) => last + visible,
        };
        view.selected = view.rows.get(line).or(view.rows.last()).copied();
        self.reveal_selection();
    }

    /// Scrolls to the selected row, or clears the selection if the row is gone.
    pub(crate) fn reveal_selection(&mut self) {
        let Some((first, last)) = self.view().selected_lines() else {
            self.view_mut().selected = None;
            return;
        };
        let (top, visible) = self.visible_rows();
        let top = top.max((last + 1).saturating_sub(visible)).min(first);
        self.scroll[self.focus.index()] = u16::try_from(top).unwrap_or(u16::MAX);
    }

    /// The first visible line of the focused pane, and the number of visible lines.
    fn visible_rows(&self) -> (usize, usize) {
        let extent = self.extents[self.focus.index()];
        let lines = self.view().rows.len().min(extent.lines.into());
        let visible = lines.saturating_sub(extent.scroll_max().into());
        (self.scroll_of(self.focus, extent).into(), visible.max(1))
    }
}

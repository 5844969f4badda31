//! The state of the dashboard's panes: the focus, each pane's view and scroll position, the shown
//! producer, the drill-down and the selected row.

use std::ops::{Index, IndexMut};

use crate::command::pipe::Grep;
use crate::command::screen::pane::{PANES, Pane};
use crate::command::screen::preset::Preset;
use crate::command::screen::view::View;
use crate::insight::observation::metrics::Metric;
use crate::sim::config::Peer;
use crate::sim::ids::{BrokerIndex, ConsumerIndex, GroupIndex, PartitionIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::keys::line_edit::LineEdit;
use crate::tui::state::listing::{Listing, Order};
use crate::tui::state::scroll::{Extent, Scroll};
use crate::tui::state::steady::Steady;
use crate::tui::state::zoom::Zoom;

/// The state of all panes. Indexing by a [`Pane`] gives that of one.
#[derive(Clone, Debug)]
pub struct Panes {
    each: [PaneState; PANES],
    /// The focused pane.
    pub focus: Pane,
    /// How much of the screen it takes.
    pub detail: Detail,
    /// The pane last chosen for the slot that several panes share.
    pub(crate) shared: Pane,
    pub(crate) layout: ScenarioLayout,

    /// The row filter, and the pane that it applies to.
    pub(crate) filter: LineEdit,
    pub(crate) filtered: Pane,
    /// The selected row of the focused pane.
    pub(crate) selected: Option<RowKey>,
    /// The row on each line of the focused pane, as last measured.
    pub(crate) rows: Vec<RowKey>,
    /// Whether the focused pane can be filtered and sorted, as last measured.
    pub(crate) listing: Listing,
    /// The number of views of the focused pane, as last measured.
    pub(crate) views: usize,

    /// How much of the run the time axis shows.
    pub zoom: Zoom,
    /// The length of the whole time axis, as last measured.
    pub(crate) axis_span: Option<SimSpan>,

    /// The index of the producer that the per-producer panes show.
    pub producer: usize,
    /// How many producers there are.
    pub producers: usize,
    /// The value of `producer` that following set last. Any other value is a pin.
    pub(crate) followed: Option<usize>,
    /// The topic that the load pane is limited to.
    pub(crate) topic: Option<TopicIndex>,
    /// The range of producer indices that the producers table is limited to.
    pub(crate) service: Option<(u16, u16)>,
    pub(crate) charted: Vec<Metric>,
    pub(crate) logs: LogsView,
    /// The partition that was selected when another pane took the focus. The log view opens on it.
    pub(crate) partition: Option<PartitionIndex>,
    /// What the user did to the log view of the selected partition, in order.
    pub(crate) log_moves: Vec<LogMove>,
    /// Where Enter on a row has led away from, until the focus moves on.
    pub(crate) opener: Option<Opener>,
    pub(crate) steady: Steady,
}

/// The screen before a row was opened in another pane.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Opener {
    pub(super) focus: Pane,
    pub(super) detail: Detail,
    /// The view that the opened pane had.
    pub(super) view: Option<View>,
}

/// The state of one pane.
#[derive(Clone, Copy, Debug, Default)]
pub struct PaneState {
    /// The view that was chosen, if any.
    pub view: Option<View>,
    pub(crate) order: Order,
    /// The first line shown; for events, lines up from the newest.
    pub(crate) scroll: u16,
    /// How far it can scroll, as last measured.
    pub(crate) extent: Extent,
}

/// The layout that the scenario's `[view]` asks for. The next run does not inherit it.
#[derive(Clone, Debug, Default)]
pub(crate) struct ScenarioLayout {
    pub(crate) preset: Option<Preset>,
    /// Its rows of panes, which take the place of the overview.
    pub(crate) rows: Vec<Vec<Pane>>,
    /// Whether the user has asked for the overview instead of `rows`.
    pub(crate) is_hidden: bool,
}

/// How much of the screen the focused pane takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    /// Its normal slot.
    Dashboard,
    /// The whole body.
    Expanded,
}

/// Identifies a row, so that it stays selected while a table reorders.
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

/// One step of the log view away from the offsets that it chooses by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LogMove {
    ZoomIn,
    ZoomOut,
    Left,
    Right,
}

/// What the logs pane is set to show.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct LogsView {
    /// `None` is all processes.
    pub(crate) source: Option<Peer>,
    pub(crate) greps: Vec<Grep>,
    /// While the pane is scrolled up, it shows nothing later than this.
    pub(crate) held_at: Option<SimTime>,
}

impl LogsView {
    pub(crate) fn source(&self) -> Peer {
        self.source.unwrap_or(Peer::Any)
    }
}

impl Index<Pane> for Panes {
    type Output = PaneState;

    fn index(&self, pane: Pane) -> &PaneState {
        &self.each[pane.index()]
    }
}

impl IndexMut<Pane> for Panes {
    fn index_mut(&mut self, pane: Pane) -> &mut PaneState {
        &mut self.each[pane.index()]
    }
}

impl Panes {
    pub(super) fn new(focus: Pane, producers: usize) -> Self {
        Self {
            each: [PaneState::default(); PANES],
            focus,
            detail: Detail::Dashboard,
            shared: Pane::Warnings,
            layout: ScenarioLayout::default(),
            filter: LineEdit::default(),
            filtered: Pane::Events,
            selected: None,
            rows: Vec::new(),
            listing: Listing::None,
            views: 0,
            zoom: Zoom::Whole,
            axis_span: None,
            producer: 0,
            producers,
            followed: Some(0),
            topic: None,
            service: None,
            charted: Vec::new(),
            logs: LogsView::default(),
            partition: None,
            log_moves: Vec::new(),
            opener: None,
            steady: Steady::default(),
        }
    }

    /// Forgets the views, and all that refers to the hosts and topics of a scenario.
    pub(super) fn forget_scenario(&mut self) {
        *self = Self {
            each: self.each.map(|pane| PaneState { view: None, ..pane }),
            detail: self.detail,
            shared: self.shared,
            filter: self.filter.clone(),
            filtered: self.filtered,
            zoom: self.zoom,
            ..Self::new(self.focus, self.producers)
        };
    }

    pub(super) const fn focused_mut(&mut self) -> &mut PaneState {
        &mut self.each[self.focus.index()]
    }

    /// Whether the buffer panes stay on one producer.
    pub(crate) fn is_pinned(&self) -> bool {
        self.followed != Some(self.producer)
    }

    pub(super) const fn pin(&mut self, producer: usize) {
        self.producer = producer;
        self.followed = None;
    }

    pub(super) fn pin_next(&mut self) {
        self.pin((self.producer + 1) % self.producers.max(1));
    }

    pub(super) fn pin_previous(&mut self) {
        let producers = self.producers.max(1);
        self.pin((self.producer + producers - 1) % producers);
    }

    /// Sorts the focused pane by its next column.
    pub(super) fn cycle_order(&mut self) {
        let columns = self.listing.columns().len();
        let pane = self.focused_mut();
        pane.order = pane.order.next(columns);
        pane.scroll = 0;
        self.selected = None;
    }

    /// Whether `Esc` has a selection to clear or a drill-down to leave.
    pub(crate) fn can_go_up(&self) -> bool {
        self.selected.is_some()
            || self.opener.is_some()
            || (self.focus == Pane::Partitions && self.topic.is_some())
            || (self.focus == Pane::Expectations && self.service.is_some())
    }

    /// Moves the selection. The first arrow key selects the first visible row.
    pub(super) fn select(&mut self, by: Scroll) {
        let (top, visible) = self.visible_rows();
        let line = match (self.selected_lines(), by) {
            (None, Scroll::PageDown) => top + visible,
            (None, _) => top,
            (Some((first, _)), Scroll::Up) => first.saturating_sub(1),
            (Some((first, _)), Scroll::PageUp) => first.saturating_sub(visible),
            (Some((_, last)), Scroll::Down) => last + 1,
            (Some((_, last)), Scroll::PageDown) => last + visible,
        };
        self.selected = self.rows.get(line).or(self.rows.last()).copied();
        self.reveal_selection();
    }

    /// Scrolls to the selected row, or clears the selection if the row is gone.
    pub(super) fn reveal_selection(&mut self) {
        let Some((first, last)) = self.selected_lines() else {
            self.selected = None;
            return;
        };
        let (top, visible) = self.visible_rows();
        let top = top.max((last + 1).saturating_sub(visible)).min(first);
        self.focused_mut().scroll = u16::try_from(top).unwrap_or(u16::MAX);
    }

    /// The first visible line of the focused pane, and the number of visible lines.
    fn visible_rows(&self) -> (usize, usize) {
        let extent = self[self.focus].extent;
        let lines = self.rows.len().min(extent.lines.into());
        let visible = lines.saturating_sub(extent.scroll_max().into());
        (self.scroll_of(self.focus, extent).into(), visible.max(1))
    }

    /// A pane's scroll offset, clamped to `extent`.
    pub(crate) fn scroll_of(&self, pane: Pane, extent: Extent) -> u16 {
        self[pane].scroll.min(extent.scroll_max())
    }

    /// Whether this pane has the focus.
    pub(crate) fn is_focused(&self, pane: Pane) -> bool {
        self.focus == pane
    }

    /// Whether the focused pane shows the log view, which alone lists partitions in pane 4.
    pub(crate) fn is_reading_log(&self) -> bool {
        self.focus == Pane::Markers && matches!(self.rows.first(), Some(RowKey::Partition(_)))
    }

    /// Zooms or pans the log view. This selects its partition, so that `Esc` undoes all moves.
    pub(super) fn move_log(&mut self, step: LogMove) {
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

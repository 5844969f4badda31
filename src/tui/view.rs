//! What each pane shows: its view, the followed producer, the drill-down and the selected row.

pub(super) mod action;
pub(super) mod selection;

use crate::insight::metrics::MetricId;
use crate::sim::ids::TopicIndex;
use crate::tui::model::Model;
use crate::tui::pane::{PANES, Pane};
use crate::tui::panel::logs::LogsView;
use crate::tui::preset::Preset;
use crate::tui::scene::Scene;
use selection::RowKey;

/// Several topics with more partitions than this are rolled up.
const PARTITIONS_LISTED_MAX: usize = 24;
/// From this many producers on, their table comes before the expectations.
const FLEET_MIN: usize = 8;

/// One of the things that a pane can show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum View {
    /// What [`Scene::content`] names.
    Standard,
    Chart,
    Topics,
    HeatMap,
    Offsets,
    Consumers,
    UnfoldedEvents,
    Logs,
    /// The overview of operator mode.
    Metrics,
    Producers,
    Runbook,
}

/// Dashboard state of one run. [`Model`] cannot gain fields, so its settings carry this.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct ViewState {
    /// The view that the user chose, by [`Pane::index`].
    pub(crate) chosen: [Option<View>; PANES],
    /// The value of `Model::producer` that following set last. Any other value is a pin.
    pub(crate) followed: Option<usize>,
    /// The topic that the load pane is limited to.
    pub(crate) topic: Option<TopicIndex>,
    /// The range of producer indices that the producers table is limited to.
    pub(crate) service: Option<(u16, u16)>,
    pub(crate) charted: Vec<MetricId>,
    pub(crate) logs: LogsView,
    pub(crate) checklist: Option<super::Checklist>,
    pub(crate) shift: super::rehearsing::Shift,
    /// The selected row of the focused pane.
    pub(crate) selected: Option<RowKey>,
    /// The row on each line of the focused pane, as last measured.
    pub(crate) rows: Vec<RowKey>,
    /// The number of views of the focused pane, as last measured.
    pub(crate) views: usize,
    /// Replaces the default title of the open sheet.
    pub(crate) sheet_title: Option<String>,
    /// Cells by which the open sheet is scrolled sideways, and can be at most.
    pub(crate) sheet_left: u16,
    pub(crate) sheet_left_max: u16,
    /// Whether the open sheet shows a command that is repeated.
    pub(crate) is_watching: bool,
    pub(crate) hides_captions: bool,
    /// The number of fired captions when a caption's focus was last applied.
    pub(crate) captions_seen: usize,
    /// The preset that the scenario chose; the next run does not inherit it.
    pub(crate) scenario_preset: Option<Preset>,
}

impl Model {
    pub(crate) const fn view(&self) -> &ViewState {
        &self.settings.view
    }

    pub(crate) const fn view_mut(&mut self) -> &mut ViewState {
        &mut self.settings.view
    }

    /// Whether the buffer panes stay on one producer.
    pub(crate) fn is_pinned(&self) -> bool {
        self.view().followed != Some(self.producer)
    }

    pub(crate) const fn pin(&mut self, producer: usize) {
        self.producer = producer;
        self.view_mut().followed = None;
    }

    /// Focuses a pane and shows this view from its top, unfiltered and in its default order.
    pub(crate) fn show(&mut self, pane: Pane, view: View) {
        self.focus_on(pane);
        self.view_mut().chosen[pane.index()] = Some(view);
        self.view_mut().selected = None;
        self.scroll[pane.index()] = 0;
        self.orders[pane.index()] = super::listing::Order::default();
        if self.filtered == pane {
            self.filter.take();
        }
    }

    pub(crate) fn is_reading_logs(&self) -> bool {
        self.focus == Pane::Events && self.shows_logs()
    }

    pub(crate) fn shows_logs(&self) -> bool {
        self.is_on_call() || self.view().chosen[Pane::Events.index()] == Some(View::Logs)
    }

    /// Whether `Esc` has a selection to clear or a drill-down to leave.
    pub(crate) fn can_go_up(&self) -> bool {
        let view = self.view();
        view.selected.is_some()
            || (self.focus == Pane::Partitions && view.topic.is_some())
            || (self.focus == Pane::Expectations && view.service.is_some())
    }

    /// Returns from a drill-down to the row that opened it, or else clears the selection.
    pub(crate) fn go_up(&mut self) {
        let (pane, view) = (self.focus, self.view_mut());
        let parent = match pane {
            Pane::Partitions => view
                .topic
                .take()
                .map(|it| (View::Topics, RowKey::Topic(it))),
            Pane::Expectations => view
                .service
                .take()
                .map(|(from, to)| (View::Producers, RowKey::Producers(from, to))),
            _ => None,
        };
        if let Some((view, _)) = parent {
            self.show(pane, view);
        }
        self.view_mut().selected = parent.map(|(_, row)| row);
    }
}

impl Scene<'_> {
    /// The views of a pane in this run, the default first.
    pub(crate) fn views(&self, pane: Pane) -> &'static [View] {
        use View::{Chart, Consumers, HeatMap, Offsets, Producers, Standard, Topics};
        let config = self.config();
        let is_on_call = self.model.is_on_call();
        match pane {
            Pane::Events if is_on_call => &[View::Logs],
            Pane::Wait if is_on_call && !self.model.view().charted.is_empty() => &[Chart],
            Pane::Expectations if is_on_call && self.model.checklist().is_some() => {
                &[View::Runbook, Standard]
            }
            Pane::Expectations if is_on_call => &[Standard],
            _ if is_on_call => &[View::Metrics],
            Pane::Wait if !self.model.view().charted.is_empty() => &[Standard, Chart],
            Pane::Partitions if self.rolls_up() => &[Topics, HeatMap, Standard],
            Pane::Partitions => &[Standard, HeatMap, Topics],
            Pane::Markers if !config.is_transactional() => &[Standard],
            Pane::Markers if config.groups.is_empty() => &[Standard, Offsets],
            Pane::Markers => &[Standard, Offsets, Consumers],
            Pane::Events => &[Standard, View::UnfoldedEvents, View::Logs],
            Pane::Expectations if self.model.checklist().is_some() => {
                &[View::Runbook, Standard, Producers]
            }
            Pane::Expectations if self.lists_producers() => &[Producers, Standard],
            Pane::Expectations => &[Standard, Producers],
            _ => &[Standard],
        }
    }

    /// The current view of a pane.
    pub(crate) fn pane_view(&self, pane: Pane) -> View {
        let views = self.views(pane);
        let chosen = self.model.view().chosen[pane.index()];
        chosen.filter(|it| views.contains(it)).unwrap_or(views[0])
    }

    /// The title of a pane in its current view.
    pub(crate) fn pane_name(&self, pane: Pane) -> &'static str {
        match self.pane_view(pane) {
            View::Standard | View::Offsets | View::Topics => self.content(pane).name(),
            View::Chart => "Chart",
            View::HeatMap => "Partition heat map",
            View::Consumers => "Consumers",
            View::UnfoldedEvents => "Events, unfolded",
            View::Logs => "Logs",
            View::Runbook => "Runbook",
            View::Metrics => "Metrics",
            View::Producers => "Producers",
        }
    }

    /// The pane in the slot that several share. Events stand in until there is a warning.
    pub(crate) fn shared(&self) -> Pane {
        match self.model.shared {
            Pane::Warnings if !self.model.is_focused(Pane::Warnings) && self.idle().warnings => {
                Pane::Events
            }
            pane => pane,
        }
    }

    /// The topic that the load pane is limited to, if it exists at this time.
    pub(crate) fn topic(&self) -> Option<TopicIndex> {
        let topic = self.model.view().topic;
        topic.filter(|it| it.index() < self.config().topics.len())
    }

    fn rolls_up(&self) -> bool {
        self.topic().is_none()
            && self.config().topics.len() > 1
            && self.session.simulation().partitions().count() > PARTITIONS_LISTED_MAX
    }

    fn lists_producers(&self) -> bool {
        let has_expectations = !self.session.insight().judgements().is_empty();
        let least = if has_expectations { FLEET_MIN } else { 2 };
        self.session.rehearsal().is_none() && self.config().producers.len() >= least
    }
}

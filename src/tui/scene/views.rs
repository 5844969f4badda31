//! Decides which alternative views (table, heat map, logs and so on) each dashboard pane offers in
//! a run, and which one it shows.

use super::Scene;
use crate::sim::ids::TopicIndex;
use crate::tui::state::listing::Order;
use crate::tui::state::pane::Pane;
use crate::tui::state::view::{View, named};

/// Several topics with more partitions than this are rolled up.
const PARTITIONS_LISTED_MAX: usize = 24;
/// From this many producers on, they are shown together before any one of them.
pub(crate) const FLEET_MIN: usize = 8;
/// More topics than this are no comparison.
pub(crate) const COMPARED_TOPICS_MAX: usize = 8;

impl Scene<'_> {
    /// The views of a pane in this run, the default first.
    pub(crate) fn views(&self, pane: Pane) -> &'static [View] {
        use View::{Chart, Consumers, HeatMap, Keys, Latency, Log, Producers, Standard, Topics};
        let config = self.config();
        let is_on_call = self.model.is_on_call();
        match pane {
            Pane::Events if is_on_call => &[View::Logs],
            Pane::Wait if is_on_call && !self.model.panes.charted.is_empty() => {
                &[View::Metrics, Chart]
            }
            Pane::Expectations if is_on_call && self.model.checklist().is_some() => {
                &[View::Runbook, Standard]
            }
            Pane::Expectations if is_on_call => &[Standard],
            _ if is_on_call => &[View::Metrics],
            Pane::Wait if !self.model.panes.charted.is_empty() => &[Standard, Chart, Latency],
            Pane::Wait if !self.is_real_producer() => &[Standard, Latency],
            Pane::Fill if self.has_fleet_lanes() => &[Producers, View::Flow, Standard],
            Pane::Fill if self.lists_buffers() => &[View::Flow, Standard, Producers],
            Pane::Fill => &[View::Flow, Standard],
            Pane::Warnings if self.is_overview() => &[View::Activity, Standard],
            Pane::Partitions if self.rolls_up() => &[Topics, HeatMap, Standard, Keys],
            Pane::Partitions => &[Standard, HeatMap, Topics, Keys],
            Pane::Markers if !config.is_transactional() && config.groups.is_empty() => &[Log],
            Pane::Markers if !config.is_transactional() => &[Standard, Log],
            Pane::Markers if config.groups.is_empty() => &[Standard, Log],
            Pane::Markers => &[Standard, Log, Consumers],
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
        let chosen = self.model.panes[pane].view;
        chosen.filter(|it| views.contains(it)).unwrap_or(views[0])
    }

    /// Whether a pane is drawn as lanes. An expanded main pane and plain mode have the full view,
    /// sorting needs a table, and scripted transactions have an axis by event.
    pub(crate) fn shows_lanes(&self, pane: Pane) -> bool {
        let is_unsorted = self.model.panes[pane].order == Order::default();
        match (pane, self.pane_view(pane)) {
            (Pane::Fill, View::Producers)
            | (Pane::Cluster, View::Metrics)
            | (_, View::Chart | View::Latency) => true,
            (Pane::Fill | Pane::Wait, View::Flow | View::Standard) if self.is_real_producer() => {
                true
            }
            _ if self.is_expanded() || self.model.is_plain_mode() => false,
            (Pane::Fill, View::Flow) | (Pane::Wait, View::Standard) => true,
            // A lesson that compares topics needs their bytes, and how their producers differ.
            (Pane::Partitions, View::Standard | View::Topics) => {
                let is_chosen = self.model.scenario_rows().is_some();
                is_unsorted && !(is_chosen && self.compares_topics())
            }
            (Pane::Markers, View::Standard) => self.has_routine_transactions(),
            _ => is_unsorted && self.table(pane).is_some(),
        }
    }

    /// Whether pane 3 shows a few topics side by side.
    pub(crate) fn compares_topics(&self) -> bool {
        let topics = self.initial_config().topics.len();
        self.topic().is_none() && (2..=COMPARED_TOPICS_MAX).contains(&topics)
    }

    /// Whether pane 1 is expanded in a fleet. A script with indirect controls expects the flow's rows there.
    fn has_fleet_lanes(&self) -> bool {
        self.is_expanded()
            && self.model.has_direct_controls()
            && FLEET_MIN <= self.config().producers.len()
    }

    /// Whether the scenario's own panes have a lane for each producer's buffer.
    fn lists_buffers(&self) -> bool {
        let mut names = self.session.view().panes.iter().flatten();
        names.any(|it| named::resolve(it) == Some((Pane::Fill, Some(View::Producers))))
    }

    /// Whether transactions come from a load or a real client, and not only from scripts.
    pub(crate) fn has_routine_transactions(&self) -> bool {
        let config = self.config();
        let mut loads = config.producers.iter().flat_map(|it| &it.loads);
        config.is_transactional()
            && (self.session.is_live() || loads.any(|it| it.transaction.is_some()))
    }

    /// Whether a key, a caption or a demo has opened the log view.
    pub(crate) fn is_log_asked_for(&self) -> bool {
        let is_chosen = self.model.panes[Pane::Markers].view.is_some();
        self.pane_view(Pane::Markers) == View::Log
            && (is_chosen || self.model.panes.focus == Pane::Markers)
    }

    /// The title of a pane in its current view.
    pub(crate) fn pane_name(&self, pane: Pane) -> &'static str {
        match self.pane_view(pane) {
            View::Standard | View::Flow | View::Topics => self.content(pane).name(),
            View::Log => "Partition log",
            View::Keys => "Key map",
            View::Activity => "Activity",
            View::Chart => "Chart",
            View::Latency => "Record latency",
            View::HeatMap => "Partition heat map",
            View::Consumers => "Consumers",
            View::UnfoldedEvents => "Events, unfolded",
            View::Logs => "Logs",
            View::Runbook => "Runbook",
            View::Metrics => match pane {
                Pane::Fill => "Buffer fill",
                Pane::Wait => pane.name(),
                Pane::Partitions => "Partitions",
                Pane::Markers => "Transactions",
                _ => "Metrics",
            },
            View::Producers if pane == Pane::Fill => pane.name(),
            View::Producers => "Producers",
        }
    }

    /// The topic that the load pane is limited to, if it exists at this time.
    pub(crate) fn topic(&self) -> Option<TopicIndex> {
        let topic = self.model.panes.topic;
        topic.filter(|it| it.index() < self.config().topics.len())
    }

    /// Other presets list the events in a pane of their own.
    fn is_overview(&self) -> bool {
        let settings = &self.model.settings;
        match self.model.scenario_rows() {
            Some(rows) => !rows.iter().flatten().any(|it| *it == Pane::Events),
            None => settings.layouts.rows(settings.preset).is_none(),
        }
    }

    fn rolls_up(&self) -> bool {
        self.topic().is_none()
            && self.initial_config().topics.len() > 1
            && self.planned_partitions(None) > PARTITIONS_LISTED_MAX
    }

    fn lists_producers(&self) -> bool {
        let has_expectations = !self.session.insight().judgements().is_empty();
        let least = if has_expectations { FLEET_MIN } else { 2 };
        self.session.rehearsal().is_none() && self.initial_config().producers.len() >= least
    }
}

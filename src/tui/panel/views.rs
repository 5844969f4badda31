//! The table of views: what each pane can show, under which name, when, and how it is read.

use ratatui::layout::Rect;

use super::lanes::{self, Detailed, Lanes, Space, buffer, fleet, latency};
use super::{
    Selectable, activity, board, cluster, consumers, events, expectations, fill, flow, ledger,
    logs, markers, overview, partition_log, partitions, playbook, producers, runbook, trend, wait,
    warnings, with_rows, without_rows,
};
use crate::command::screen::pane::Pane;
use crate::command::screen::view::View;
use crate::insight::observation::overview::board::{Board, Table};
use crate::tui::scene::{FLEET_MIN, Scene};
use crate::tui::state::demo::Demo;
use crate::tui::state::listing::Order;
use Reader::{Lanes as AsLanes, LanesIf, Panel as AsPanel};

/// Several topics with more partitions than this are rolled up.
const PARTITIONS_LISTED_MAX: usize = 24;

type Condition = fn(&Scene<'_>) -> bool;
pub(super) type ReadLanes = fn(&Scene<'_>, Space) -> Lanes;
type ReadPanel = for<'a> fn(&'a Scene<'a>, Rect) -> Selectable<'a>;

/// One view of one pane.
struct Entry {
    pane: Pane,
    view: View,
    /// The pane's title, and its short form for tabs.
    name: &'static str,
    tab: &'static str,
    is_offered: Condition,
    reader: Reader,
}

#[derive(Clone, Copy)]
enum Reader {
    Panel(ReadPanel),
    Lanes(ReadLanes),
    /// Lanes while the condition holds, and otherwise the panel.
    LanesIf(Condition, ReadLanes, ReadPanel),
    /// Lanes, with the panel below them while they are expanded. The function gives the lines that
    /// the panel can fill. Plain mode has only the panel.
    Detailed(ReadLanes, ReadPanel, fn(&Scene<'_>) -> u16),
    /// The pane's table of the operator's board, as lanes unless it is expanded or sorted.
    Board(ReadLanes),
}

/// Defines a table from rows of pane, view, name, tab, condition and reader.
macro_rules! views {
    ($($pane:ident $view:ident $name:expr, $tab:literal if $condition:expr => $reader:expr;)+) => {
        &[$(Entry {
            pane: Pane::$pane,
            view: View::$view,
            name: $name,
            tab: $tab,
            is_offered: $condition,
            reader: $reader,
        }),+]
    };
}

/// The views in the order of the `v` key. The first that a pane offers is its default.
static VIEWS: &[Entry] = views! {
    Fill Producers Pane::Fill.name(), "Producers" if has_fleet_lanes => AsLanes(fleet::read);
    Fill Flow Pane::Fill.name(), "Fill" if |it| !it.is_rdkafka() => FLOW;
    Fill Flow QUEUE, "Fill" if |it| it.is_rdkafka() => FLOW;
    Fill Standard Pane::Fill.name(), "Fill" if |it| has_details(it) && !it.is_rdkafka() => BUFFER;
    Fill Standard QUEUE, "Fill" if |it| has_details(it) && it.is_rdkafka() => BUFFER;
    Fill Producers Pane::Fill.name(), "Producers" if |it| !has_fleet_lanes(it) && lists_buffers(it)
        => AsLanes(fleet::read);

    Wait Standard Pane::Wait.name(), "Wait" if |it| !it.is_rdkafka() => WAIT;
    Wait Standard "QUEUE_FULL, time blocked", "Wait" if |it| it.is_rdkafka() => WAIT;
    Wait Chart "Chart", "Wait" if has_chart => AsLanes(trend::metric_chart::read);
    Wait Latency "Record latency", "Latency" if |it| has_chart(it) || !it.is_real_producer()
        => AsLanes(latency::read);

    Partitions Standard Pane::Partitions.name(), "Load" if |it| !rolls_up(it) => PARTITIONS;
    Partitions Topics Pane::Partitions.name(), "Load" if rolls_up => TOPICS;
    Partitions HeatMap "Partition heat map", "Load" if always
        => AsPanel(|scene, area| with_rows(partitions::heat_map::HeatMap::read(scene, area)));
    Partitions Standard Pane::Partitions.name(), "Load" if rolls_up => PARTITIONS;
    Partitions Topics Pane::Partitions.name(), "Load" if |it| !rolls_up(it) => TOPICS;
    Partitions Keys "Key map", "Keys" if always
        => AsPanel(|scene, area| partitions::key_map::read(scene, area));

    Markers Standard Pane::Markers.name(), "Markers" if has_marker_lanes => MARKERS;
    Markers Standard Pane::Markers.name(), "Markers"
        if |it| it.config().is_transactional() && !has_marker_lanes(it)
        => AsPanel(|scene, area| without_rows(markers::timeline::Timeline::read(scene, area)));
    Markers Standard "Consumers", "Consumers" if |it| it.shows_consumers() => CONSUMERS;
    Markers Log "Partition log", "Replicas" if always
        => AsPanel(|scene, area| partition_log::read(scene, area));
    Markers Consumers "Consumers", "Markers"
        if |it| it.config().is_transactional() && !it.config().groups.is_empty() => CONSUMERS;

    Cluster Standard "Cluster", "Cluster" if always
        => AsPanel(|scene, area| with_rows(cluster::Cluster::read(scene, area.height)));

    Warnings Activity "Activity", "Activity" if is_overview
        => AsPanel(|scene, area| with_rows(activity::read(scene, area)));
    Warnings Standard "Warnings", "Warn" if always
        => AsPanel(|scene, area| with_rows(warnings::read(scene, area)));

    Events Standard "Events", "Events" if always => EVENTS;
    Events UnfoldedEvents "Events, unfolded", "Events" if always => EVENTS;
    Events Logs "Logs", "Logs" if always => LOGS;

    Expectations Runbook "Runbook", "Runbook" if has_runbook => RUNBOOK;
    Expectations Producers "Producers", "Producers" if lists_producers => PRODUCERS;
    Expectations Standard "Playbook", "Play" if |it| it.session.rehearsal().is_some() => PLAYBOOK;
    Expectations Standard "Expectations", "Expect" if |it| it.session.rehearsal().is_none()
        => AsPanel(|scene, area| without_rows(expectations::read(scene, area)));
    Expectations Producers "Producers", "Producers" if |it| !lists_producers(it) => PRODUCERS;

    Ledger Standard "Ledger", "Ledger" if always
        => AsPanel(|scene, area| without_rows(ledger::Ledger::read(scene, area.height)));
};

/// The views of an operator on call. A pane that is not listed here is hidden.
static ON_CALL_VIEWS: &[Entry] = views! {
    Fill Metrics "Buffer fill", "Metrics" if always
        => Reader::Board(|scene, space| board::lanes::read(scene, Pane::Fill, space));
    Wait Metrics Pane::Wait.name(), "Metrics" if always
        => Reader::Board(|scene, space| board::lanes::read(scene, Pane::Wait, space));
    Wait Chart "Chart", "Wait" if has_chart => AsLanes(trend::metric_chart::read);
    Partitions Metrics "Partitions", "Metrics" if always
        => Reader::Board(|scene, space| board::lanes::read(scene, Pane::Partitions, space));
    Markers Metrics "Transactions", "Metrics" if always
        => Reader::Board(|scene, space| board::lanes::read(scene, Pane::Markers, space));
    Cluster Metrics "Metrics", "Metrics" if always => AsLanes(overview::read);
    Events Logs "Logs", "Logs" if always => LOGS;
    Expectations Runbook "Runbook", "Runbook" if has_runbook => RUNBOOK;
    Expectations Standard "Playbook", "Playbook" if always => PLAYBOOK;
};

const QUEUE: &str = "Queue: messages, bytes";

const FLOW: Reader = Reader::Detailed(
    buffer::fill,
    |scene, area| without_rows(flow::FlowPane::read(scene, area)),
    flow::FlowPane::lines,
);
const BUFFER: Reader = Reader::Detailed(
    buffer::fill,
    |scene, area| without_rows(fill::Details::read(scene, area)),
    |_| u16::MAX,
);
const WAIT: Reader = Reader::Detailed(
    buffer::wait,
    |scene, area| without_rows(wait::read(scene, area)),
    wait::lines,
);
const PARTITIONS: Reader = LanesIf(has_load_lanes, partitions::lanes::read, |scene, area| {
    with_rows(partitions::Partitions::read(scene, area))
});
const TOPICS: Reader = LanesIf(has_load_lanes, partitions::lanes::read, |scene, area| {
    with_rows(partitions::by_topic::read(scene, area))
});
const MARKERS: Reader = Reader::Detailed(
    markers::timeline::lanes::read,
    |scene, area| without_rows(markers::timeline::lanes::details(scene, area)),
    markers::timeline::lanes::detail_lines,
);
const CONSUMERS: Reader = AsPanel(|scene, area| with_rows(consumers::read(scene, area)));
const EVENTS: Reader = AsPanel(|scene, area| with_rows(events::read(scene, area)));
const LOGS: Reader = AsPanel(|scene, area| without_rows(logs::LogsPane::read(scene, area)));
const RUNBOOK: Reader = AsPanel(|scene, area| with_rows(runbook::read(scene, area)));
const PRODUCERS: Reader = AsPanel(|scene, area| with_rows(producers::read(scene, area)));
const PLAYBOOK: Reader = AsPanel(|scene, area| without_rows(playbook::read(scene, area)));

const fn always(_: &Scene<'_>) -> bool {
    true
}

fn has_chart(scene: &Scene<'_>) -> bool {
    !scene.model.panes.charted.is_empty()
}

fn has_runbook(scene: &Scene<'_>) -> bool {
    scene.model.checklist().is_some()
}

/// An expanded pane and plain mode have the full view instead of lanes.
fn is_compact(scene: &Scene<'_>) -> bool {
    !scene.is_expanded() && !scene.model.is_plain_mode()
}

/// Scripted transactions have an axis by event, and not by time.
fn has_marker_lanes(scene: &Scene<'_>) -> bool {
    scene.has_routine_transactions() && !scene.model.is_plain_mode()
}

/// Sorting needs a table.
fn has_row_lanes(scene: &Scene<'_>, pane: Pane) -> bool {
    is_compact(scene) && scene.model.panes[pane].order == Order::default()
}

/// Nothing is known about the inside of a real client.
fn has_details(scene: &Scene<'_>) -> bool {
    !is_compact(scene) && !scene.is_real_producer()
}

/// A lesson that compares topics needs their bytes, and how their producers differ.
fn has_load_lanes(scene: &Scene<'_>) -> bool {
    let is_chosen = scene.model.scenario_rows().is_some();
    has_row_lanes(scene, Pane::Partitions) && !(is_chosen && scene.compares_topics())
}

/// Whether pane 1 is expanded in a fleet. Indirect controls have the flow's rows there.
fn has_fleet_lanes(scene: &Scene<'_>) -> bool {
    scene.is_expanded()
        && scene.model.has_direct_controls()
        && FLEET_MIN <= scene.config().producers.len()
}

/// Whether the scenario's own panes have a lane for each producer's buffer.
fn lists_buffers(scene: &Scene<'_>) -> bool {
    let mut names = scene.session.view().panes.iter().flatten();
    names.any(|it| (it.pane, it.view) == (Pane::Fill, Some(View::Producers)))
}

/// Other presets list the events in a pane of their own.
fn is_overview(scene: &Scene<'_>) -> bool {
    let settings = &scene.model.settings;
    match scene.model.scenario_rows() {
        Some(rows) => !rows.iter().flatten().any(|it| *it == Pane::Events),
        None => settings.layouts.rows(settings.preset).is_none(),
    }
}

fn rolls_up(scene: &Scene<'_>) -> bool {
    scene.topic().is_none()
        && scene.initial_config().topics.len() > 1
        && scene.planned_partitions(None) > PARTITIONS_LISTED_MAX
}

fn lists_producers(scene: &Scene<'_>) -> bool {
    let has_expectations = !scene.session.insight().judgements().is_empty();
    let least = if has_expectations { FLEET_MIN } else { 2 };
    scene.session.rehearsal().is_none()
        && !has_runbook(scene)
        && scene.initial_config().producers.len() >= least
}

impl<'a> Scene<'a> {
    fn entries(&self, pane: Pane) -> impl Iterator<Item = &'static Entry> {
        let is_on_call = self.model.is_on_call() && ON_CALL_VIEWS.iter().any(|it| it.pane == pane);
        let table = if is_on_call { ON_CALL_VIEWS } else { VIEWS };
        table
            .iter()
            .filter(move |it| it.pane == pane && (it.is_offered)(self))
    }

    /// The entry of the chosen view if the pane offers that, or else of its default.
    fn entry(&self, pane: Pane) -> &'static Entry {
        let chosen = self.model.panes[pane].view;
        chosen
            .and_then(|view| self.entries(pane).find(|it| it.view == view))
            .or_else(|| self.entries(pane).next())
            .expect("each pane offers a view in every run")
    }

    /// The views of a pane in this run, the default first.
    pub(crate) fn views(&self, pane: Pane) -> impl Iterator<Item = View> {
        self.entries(pane).map(|it| it.view)
    }

    /// The current view of a pane.
    pub(crate) fn pane_view(&self, pane: Pane) -> View {
        self.entry(pane).view
    }

    /// The title of a pane in its current view.
    pub(crate) fn pane_name(&self, pane: Pane) -> &'static str {
        self.entry(pane).name
    }

    /// The short title, for tabs.
    pub(crate) fn short_name(&self, pane: Pane) -> &'static str {
        self.entry(pane).tab
    }

    pub(crate) fn shows_lanes(&self, pane: Pane) -> bool {
        self.lanes_of(pane).is_some()
    }

    /// The reader of a pane's lanes, if it is drawn as lanes now.
    pub(super) fn lanes_of(&self, pane: Pane) -> Option<ReadLanes> {
        match self.entry(pane).reader {
            AsPanel(_) => None,
            AsLanes(read) => Some(read),
            LanesIf(holds, read, _) => holds(self).then_some(read),
            Reader::Detailed(read, ..) => {
                (!has_details(self) || !self.model.is_plain_mode()).then_some(read)
            }
            Reader::Board(read) => has_row_lanes(self, pane).then_some(read),
        }
    }

    /// Reads the current view of a pane.
    pub(super) fn read_view(&'a self, pane: Pane, area: Rect) -> Selectable<'a> {
        let as_lanes = |read| lanes::read(self, pane, area, read);
        match self.entry(pane).reader {
            LanesIf(holds, read, _) if holds(self) => as_lanes(read),
            AsPanel(read) | LanesIf(_, _, read) => read(self, area),
            AsLanes(read) => as_lanes(read),
            Reader::Detailed(read, ..) if !has_details(self) => as_lanes(read),
            Reader::Detailed(_, details, _) if self.model.is_plain_mode() => details(self, area),
            Reader::Detailed(read, details, lines) => {
                let areas = Detailed::divide(area, lines(self));
                without_rows(Detailed {
                    lanes: lanes::read(self, pane, areas[0], read).0,
                    details: details(self, areas[1]).0,
                    areas,
                })
            }
            Reader::Board(read) if has_row_lanes(self, pane) => as_lanes(read),
            Reader::Board(read) => {
                board::read(self, pane, area).map_or_else(|| as_lanes(read), without_rows)
            }
        }
    }

    /// Whether a key, a caption or a demo has opened the log view.
    pub(crate) fn is_log_asked_for(&self) -> bool {
        let is_chosen = self.model.panes[Pane::Markers].view.is_some();
        self.pane_view(Pane::Markers) == View::Log
            && (is_chosen || self.model.panes.focus == Pane::Markers)
    }

    /// The pane that a fork or a lesson shows twice, once for each run. Single lanes are paired
    /// instead.
    pub(crate) fn doubled_pane(&self) -> Option<Pane> {
        let focus = self.model.panes.focus;
        if self.branch.is_some() && self.is_comparison() && self.is_expanded() {
            return (!self.shows_lanes(focus)).then_some(focus);
        }
        self.before()?;
        let lead = *self.model.scenario_rows()?.first()?.first()?;
        let is_whole = lead == Pane::Partitions || !self.shows_lanes(lead);
        (is_whole && !self.is_expanded() && !self.demo().is_some_and(Demo::has_change))
            .then_some(lead)
    }

    /// The table of the board that a pane shows now.
    pub(crate) fn table(&self, pane: Pane) -> Option<(&'a Board, Table)> {
        let table = match pane {
            _ if self.pane_view(pane) != View::Metrics => return None,
            Pane::Fill => Table::Fill,
            Pane::Wait => Table::Wait,
            Pane::Partitions => Table::Partitions,
            Pane::Markers => Table::Transactions,
            _ => return None,
        };
        Some((self.session.board()?, table))
    }
}

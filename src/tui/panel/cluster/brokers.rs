//! The broker table of the dashboard's cluster pane: state, leaders, in-sync replicas, pending
//! requests, disk lag and write rate.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::Span;
use ratatui::widgets::Widget;

use super::Cluster;
use crate::command::screen::pane::Pane;
use crate::insight::diagnosis::why::notes::Replicas;
use crate::insight::measurement::condition::SATURATED;
use crate::insight::measurement::obstacle::DISK_BOUND;
use crate::insight::observation::metrics::{BrokerMetric, Metric};
use crate::insight::observation::names;
use crate::sim::fact::BrokerState;
use crate::sim::ids::BrokerIndex;
use crate::sim::time::SimSpan;
use crate::text::number;
use crate::tui::scene::Scene;
use crate::tui::state::listing::SortKey;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use crate::tui::widget::table::{Column, Table, total_cells};

/// A broker with this many pending requests is listed before the others.
const REQUESTS_MANY: u32 = 100;
/// A broker's id with its rack takes at most this many cells.
const BROKER_CELLS: u16 = 12;
/// The narrowest pane with a column of in-sync replicas.
const IN_SYNC_WIDTH_MIN: u16 = 52;
/// In-sync replicas, and disk and heap usage, come after this many columns.
const USAGE_COLUMN: usize = 3;

pub(super) const SORT_KEYS: [SortKey<BrokerRow>; 4] = [
    ("leaders", |row| f64::from(row.leaders)),
    ("requests", |row| f64::from(row.requests)),
    ("disk lag", |row| row.backlog.as_seconds()),
    ("write rate", |row| row.appended.unwrap_or(0.0)),
];

/// One broker.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct BrokerRow {
    /// Kafka's node id.
    pub id: String,
    /// The broker's rack, if it has one.
    pub rack: Option<String>,
    /// The state of its process and of its registration with the controller.
    pub state: BrokerState,
    /// Partitions that it leads.
    pub(crate) leaders: u32,
    /// Requests that await a response.
    pub requests: u32,
    /// The time that its disk needs to finish the queued writes.
    pub(crate) backlog: SimSpan,
    /// Bytes appended per second.
    pub appended: Option<f64>,
}

impl Cluster<'_> {
    /// The table's width in a pane of this width.
    pub(super) fn brokers_width(&self, width: u16) -> u16 {
        total_cells(&broker_columns(width, self))
    }

    /// Whether the table has a column of in-sync replicas.
    fn shows_in_sync(&self, width: u16) -> bool {
        IN_SYNC_WIDTH_MIN <= width && self.brokers.len() > 1
    }

    /// Draws the brokers from row `first` on, and returns the number of lines used.
    pub(super) fn draw_brokers(&self, first: usize, area: Rect, buffer: &mut Buffer) -> u16 {
        let rows: Vec<Vec<Span<'_>>> = self
            .broker_indices
            .iter()
            .skip(first)
            .take(usize::from(area.height))
            .map(|&index| self.broker_cells(index, area.width))
            .collect();
        let columns = broker_columns(area.width, self);
        Table::new(self.theme, &columns, &rows).render(area, buffer);
        (rows.len() as u16).saturating_add(1)
    }

    fn broker_cells(&self, index: usize, width: u16) -> Vec<Span<'static>> {
        let row = &self.brokers[index];
        let styles = self.theme.styles;
        let (word, tone) = state(self.theme, row.state);
        let backlog = match row.backlog {
            SimSpan::ZERO => styles.text.dim,
            behind if behind > DISK_BOUND => styles.tone.warn,
            _ => styles.text.plain,
        };
        let appended = row
            .appended
            .map_or(self.theme.glyphs.none.to_owned(), number::byte_rate);
        let mut cells = vec![
            Span::styled(name(row), styles.text.strong),
            Span::styled(word, tone),
            Span::styled(row.leaders.to_string(), styles.text.plain),
            Span::styled(row.requests.to_string(), styles.text.plain),
            Span::styled(number::span(row.backlog), backlog),
            Span::styled(appended, styles.text.plain),
        ];
        let usage = self.usage.iter().map(|(_, shares)| match shares[index] {
            Some(share) if share >= SATURATED => {
                Span::styled(whole_percent(share), styles.tone.bad)
            }
            Some(share) => Span::styled(whole_percent(share), styles.text.plain),
            None => Span::styled(self.theme.glyphs.none, styles.text.dim),
        });
        let Replicas { all, in_sync, .. } = self.replicas[index];
        let tone = if in_sync < all {
            styles.tone.warn
        } else {
            styles.text.plain
        };
        let in_sync = self
            .shows_in_sync(width)
            .then(|| Span::styled(format!("{in_sync}/{all}"), tone));
        cells.splice(USAGE_COLUMN..USAGE_COLUMN, in_sync.into_iter().chain(usage));
        cells
    }
}

/// A broker's id, and its rack if it has one.
fn name(row: &BrokerRow) -> String {
    match &row.rack {
        Some(rack) => format!("{} {}", row.id, text::visible(rack)),
        None => row.id.clone(),
    }
}

/// The table's columns for this width.
fn broker_columns(width: u16, pane: &Cluster<'_>) -> Vec<Column> {
    let names = pane.brokers.iter().map(|row| text::width(&name(row)));
    let name_cells = names.fold(6, u16::max).min(BROKER_CELLS);
    let mut columns = vec![
        Column::words("broker", name_cells),
        Column::words("state", 8),
        Column::numbers("leaders", 7),
        Column::numbers("requests", 8),
        Column::numbers("disk lag", 8),
        Column::numbers("write rate", 10),
    ];
    // Abbreviate other columns to keep the disk lag visible.
    if width < total_cells(&columns[..5]) {
        columns[0] = Column::words("id", name_cells.saturating_sub(4));
        columns[2] = Column::numbers("leads", 5);
    }
    let usage = pane.usage.iter().map(|(name, _)| Column::numbers(name, 4));
    let most = pane.replicas.iter().map(|it| it.all).max().unwrap_or(0);
    let in_sync = Column::numbers("in ISR", text::width(&format!("{most}/{most}")).max(6));
    let in_sync = pane.shows_in_sync(width).then_some(in_sync);
    columns.splice(USAGE_COLUMN..USAGE_COLUMN, in_sync.into_iter().chain(usage));
    columns
}

fn state(theme: &Theme, state: BrokerState) -> (&'static str, Style) {
    let tone = &theme.styles.tone;
    match state {
        BrokerState::Running => ("running", tone.good),
        BrokerState::Paused => ("paused", tone.warn),
        BrokerState::ShuttingDown => ("stopping", tone.warn),
        BrokerState::Dead => ("dead", tone.bad),
        BrokerState::Fenced => ("fenced", tone.bad),
        BrokerState::Starting => ("starting", tone.warn),
    }
}

pub(super) fn read_broker(scene: &Scene<'_>, broker: BrokerIndex) -> BrokerRow {
    let simulation = scene.session.simulation();
    let view = simulation.broker(broker);
    BrokerRow {
        id: names::broker(scene.config(), broker),
        rack: scene.config().brokers[broker.index()].rack.clone(),
        // Show a fenced broker that is not running as dead, since it needs to be started.
        state: match view.state {
            BrokerState::Fenced if simulation.check_answers(broker).is_err() => BrokerState::Dead,
            state => state,
        },
        leaders: view.leaders,
        requests: view.requests,
        backlog: view.disk_backlog,
        appended: scene.last(Metric::broker(broker, BrokerMetric::AppendRate)),
    }
}

pub(super) fn usage(scene: &Scene<'_>) -> Vec<(&'static str, Vec<Option<f64>>)> {
    let simulation = scene.session.simulation();
    let brokers = scene.config().broker_indices();
    let disk = |it| simulation.disk_share(it);
    let mut columns: Vec<(_, Vec<_>)> = vec![
        ("disk", brokers.clone().map(disk).collect()),
        (
            "heap",
            brokers.map(|it| simulation.heap_share(it)).collect(),
        ),
    ];
    columns.retain(|(_, shares)| shares.iter().any(Option::is_some));
    columns
}

fn whole_percent(share: f64) -> String {
    format!("{:.0}%", share.min(1.0) * 100.0)
}

pub(super) fn broker_order(scene: &Scene<'_>, brokers: &[BrokerRow], height: u16) -> Vec<usize> {
    let mut order = scene.arranged(Pane::Cluster, brokers, &SORT_KEYS, |row| {
        let rack = row.rack.as_deref().unwrap_or("");
        format!("{} {rack} {}", row.id, state(scene.theme(), row.state).0)
    });
    scene.worst_first(Pane::Cluster, &mut order, height, |index| {
        let row = &brokers[index];
        (
            row.state != BrokerState::Running,
            row.backlog > DISK_BOUND,
            (row.requests / REQUESTS_MANY).checked_ilog10(),
        )
    });
    order
}

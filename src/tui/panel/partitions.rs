//! The dashboard's load pane: a bar for each partition, stacked by hot key or by producer, with the
//! topic's mean and a note on what is wrong. Its other views are submodules.

mod bars;
pub(super) mod by_topic;
mod columns;
pub(super) mod heat_map;
pub(crate) mod key_map;
pub(crate) mod lanes;
mod notes;
mod read;
mod scale;
mod segments;
pub(super) mod severity;
mod table;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Line;

use crate::command::screen::pane::Pane;
use crate::command::screen::view::View;
use crate::insight::observation::metrics::reading::Spread;
use crate::insight::observation::metrics::sampler::traffic::Rates;
use crate::insight::observation::names;
use crate::insight::observation::placing::placers;
use crate::sim::view::PartitionView;
use crate::tui::panel::{Panel, list};
use crate::tui::scene::Scene;
use crate::tui::state::listing::{Listing, SortKey};
use crate::tui::state::scroll::Extent;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use bars::BarTable;
use columns::Field;

fn sort_keys<'a>() -> [SortKey<Row<'a>>; 6] {
    [
        ("records/s", |row| row.rates.map_or(0.0, |it| it.records)),
        ("bytes/s", |row| row.rates.map_or(0.0, |it| it.bytes)),
        ("queued", |row| row.view.queued_bytes as f64),
        ("lag", |row| row.lag.unwrap_or(0) as f64),
        ("out of sync", |row| {
            row.view.replicas.len().saturating_sub(row.view.isr.len()) as f64
        }),
        ("leader", |row| {
            row.view.leader.map_or(f64::INFINITY, |it| f64::from(it.0))
        }),
    ]
}

/// One partition's row.
struct Row<'a> {
    view: &'a PartitionView,
    /// `None` if they are not sampled.
    rates: Option<Rates>,
    /// The largest lag of any consumer group, in records; `None` if no group reads it.
    lag: Option<u64>,
}

impl Row<'_> {
    /// The partition's name, such as `events-3`.
    fn name(&self, scene: &Scene<'_>) -> String {
        names::partition(scene.config(), self.view.index)
    }
}

/// The table of the load pane, with a row for each partition or topic.
#[derive(Debug)]
pub struct Partitions<'a> {
    theme: &'a Theme,
    /// The spread of the most skewed topic, once it has enough records to judge.
    spread: Option<Spread>,
    /// For the title. What follows its first two spans is left out if it does not fit.
    value: Line<'static>,
    listing: Listing,
    /// The number of rows that pass the filter.
    listed: usize,
    /// The visible rows.
    table: BarTable,
    /// The lines below them.
    footer: Vec<Line<'static>>,
}

impl Panel for Partitions<'_> {
    fn value(&self, width: u16) -> Line<'static> {
        let mut value = self.value.clone();
        if usize::from(width) < value.width() {
            value.spans.truncate(2);
        }
        value
    }

    fn listing(&self) -> Listing {
        self.listing.clone()
    }

    fn height(&self, area: Rect) -> u16 {
        // A line is kept for a footer that comes and goes, so that the lanes below do not move.
        let other = 1 + self.footer.len().max(1) as u16;
        self.extent(area).lines.max(1).saturating_add(other)
    }

    fn extent(&self, area: Rect) -> Extent {
        list(self.listed, self.visible(area.height))
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let area = area.intersection(buffer.area);
        if area.is_empty() {
            return;
        }
        self.table.draw(self.theme, area, buffer);
        let top = 1 + self.table.rows.len().max(1) as u16;
        for (y, line) in (top..area.height).zip(&self.footer) {
            text::put_line_cut(buffer, area, y, line, self.theme.glyphs.ellipsis);
        }
    }
}

impl Partitions<'_> {
    /// The rows that fit into `height` lines, after the heading and the lines below.
    pub(crate) fn visible(&self, height: u16) -> u16 {
        height.saturating_sub(1 + self.footer.len() as u16)
    }
}

/// The column by which the user has sorted the rows, of a view's `sorted` columns.
fn sorted_field(scene: &Scene<'_>, sorted: &[Field]) -> Option<Field> {
    let column = scene.model.panes[Pane::Partitions].order.column?;
    sorted.get(column).copied()
}

/// Whether the compared topics differ in compression, so that bytes tell more than records.
fn compares_bytes(scene: &Scene<'_>) -> bool {
    let config = scene.initial_config();
    let mut codecs = config.topic_indices().filter_map(|topic| {
        let producer = &config.producers[placers(config, topic).next()?.producer.index()];
        let stored = config.topics[topic.index()]
            .existing
            .as_ref()?
            .settings
            .compression;
        Some((producer.client.codec().compression.codec, stored))
    });
    scene.compares_topics()
        && codecs
            .next()
            .is_some_and(|first| codecs.any(|other| other != first))
}

/// Whether the record counts of any of these partitions include transaction markers.
fn has_markers<'a>(scene: &Scene<'_>, mut views: impl Iterator<Item = &'a PartitionView>) -> bool {
    views.any(|view| scene.session.simulation().has_transactions(view.index))
}

/// The lines of a table of all partitions, with its heading and a legend.
fn bar_lines(scene: &Scene<'_>) -> u16 {
    u16::try_from(scene.planned_partitions(scene.topic()) + 2).unwrap_or(u16::MAX)
}

/// The lines that the pane's current view can fill, without charts.
pub(crate) fn lines(scene: &Scene<'_>) -> u16 {
    match scene.pane_view(Pane::Partitions) {
        View::Topics => u16::try_from(scene.initial_config().topics.len() + 2).unwrap_or(u16::MAX),
        View::Keys => bar_lines(scene).saturating_add(key_map::lines(scene)),
        _ => bar_lines(scene),
    }
}

//! The topics view of the dashboard's load pane: one row per topic, summing its partitions' rates,
//! queues and lag.

use ratatui::layout::Rect;
use ratatui::text::Span;

use super::severity::{self, Lags};
use crate::insight::events::message::count;
use crate::insight::metrics::reading::Spread;
use crate::insight::metrics::sampler::traffic::{Interval, Rates};
use crate::insight::names;
use crate::insight::skew::FLAG_FACTOR;
use crate::sim::view::PartitionView;
use crate::text::number;
use crate::tui::panel::rollup::{Rollup, cell, no_value};
use crate::tui::render::scene::Scene;
use crate::tui::state::listing::{Listing, SortKey};
use crate::tui::state::pane::Pane;
use crate::tui::state::view::selection::RowKey;
use crate::tui::style::text;
use crate::tui::widget::table::Column;

const PANE: Pane = Pane::Partitions;
const COLUMNS: &[Column] = &[
    Column::words("topic", 9),
    Column::numbers("in sync", 8),
    Column::numbers("records/s", 9),
    Column::numbers("queued", 8),
    Column::numbers("offline", 7),
    Column::numbers("lag", 6),
    Column::numbers("skew", 6),
    Column::numbers("bytes/s", 9),
];

struct Row<'a> {
    views: &'a [PartitionView],
    lags: &'a Lags,
    recent: Interval<'a>,
}

pub(in crate::tui::panel) fn read<'a>(
    scene: &'a Scene<'a>,
    area: Rect,
) -> (Rollup<'a>, Vec<RowKey>) {
    let (views, lags) = (scene.partitions(), &Lags::read(scene));
    let recent = scene.session.insight().sampler().traffic().recent();
    let sort_keys: [SortKey<Row<'_>>; 6] = [
        ("records/s", |row| row.rate(|it| it.records)),
        ("queued", Row::queued),
        ("out of sync", |row| row.out_of_sync() as f64),
        ("lag", |row| row.lag().unwrap_or(0.0)),
        ("skew", |row| row.skew().unwrap_or(0.0)),
        ("bytes/s", |row| row.rate(|it| it.bytes)),
    ];
    let topics = views.chunk_by(|a, b| a.topic == b.topic);
    let rows: Vec<_> = topics
        .map(|views| Row {
            views,
            lags,
            recent,
        })
        .collect();
    let mut order = scene.arranged(PANE, &rows, &sort_keys, |row| row.name(scene));
    let height = area.height.saturating_sub(1);
    scene.worst_first(PANE, &mut order, height, |it| {
        severity::of_topic(rows[it].views, lags).max()
    });
    let visible = scene.visible(PANE, &order, height).iter();
    let table = Rollup {
        theme: scene.theme(),
        columns: COLUMNS,
        visible: visible.map(|&it| rows[it].cells(scene)).collect(),
        rows: order.len(),
        listing: Listing::table(&sort_keys),
        value: count(rows.len() as u64, "topic"),
    };
    let key = |&it: &usize| RowKey::Topic(rows[it].views[0].topic);
    (table, order.iter().map(key).collect())
}

impl Row<'_> {
    fn name(&self, scene: &Scene<'_>) -> String {
        text::visible(names::topic(scene.config(), self.views[0].topic)).into_owned()
    }

    fn rate(&self, of: fn(Rates) -> f64) -> f64 {
        self.views
            .iter()
            .filter_map(|it| self.recent.rates(it.index))
            .map(of)
            .sum()
    }

    fn queued(&self) -> f64 {
        self.views.iter().map(|it| it.queued_bytes as f64).sum()
    }

    fn out_of_sync(&self) -> usize {
        let views = self.views.iter();
        views
            .filter(|it| it.leader.is_none() || it.isr.len() < it.replicas.len())
            .count()
    }

    fn lag(&self) -> Option<f64> {
        let lags = self.views.iter().filter_map(|it| self.lags.of(it));
        lags.reduce(|a, b| a + b).map(|it| it as f64)
    }

    fn skew(&self) -> Option<f64> {
        Spread::of(self.views).map(|it| it.max_over_mean)
    }

    fn cells(&self, scene: &Scene<'_>) -> Vec<Span<'static>> {
        let (theme, all) = (scene.theme(), self.views.len());
        let offline = self.views.iter().filter(|it| it.leader.is_none()).count();
        let in_sync = all - self.out_of_sync();
        let tone = if in_sync < all {
            theme.styles.tone.warn
        } else {
            theme.styles.text.dim
        };
        vec![
            Span::styled(self.name(scene), theme.styles.text.plain),
            Span::styled(format!("{in_sync}/{all}"), tone),
            cell(theme, self.rate(|it| it.records), number::short, false),
            if scene.session.is_live() {
                no_value(theme)
            } else {
                cell(theme, self.queued(), number::bytes_f64, false)
            },
            cell(theme, offline as f64, number::short, offline > 0),
            self.lag()
                .map_or(no_value(theme), |it| cell(theme, it, number::short, false)),
            self.skew().map_or(no_value(theme), |it| {
                cell(theme, it, number::ratio, it > FLAG_FACTOR)
            }),
            cell(theme, self.rate(|it| it.bytes), number::bytes_f64, false),
        ]
    }
}

//! Trend charts: small time-series charts of a dashboard pane's main metrics, drawn in the space
//! that its table leaves.

pub(crate) mod metric_chart;
pub(super) mod unit;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use ratatui::widgets::Widget;

use crate::insight::metrics::MetricId;
use crate::insight::metrics::metric::{BrokerFigure, GroupFigure, Metric, OwnFigure, TopicFigure};
use crate::insight::metrics::series::{Bucket, Series};
use crate::insight::names;
use crate::session::Session;
use crate::tui::render::layout::{below, right_of};
use crate::tui::render::scene::Scene;
use crate::tui::state::pane::Pane;
use crate::tui::state::zoom::TimeWindow;
use crate::tui::style::shorten::Shortener;
use crate::tui::style::text;
use crate::tui::widget::chart::{Chart, Extras, Layer, Sample, Shape, nice_top, plot_columns};
use crate::tui::widget::raster::DOTS_X;
use crate::tui::widget::sparkline::Sparkline;

/// The minimum size of a chart with its heading.
const WIDTH_MIN: u16 = 32;
const HEIGHT_MIN: u16 = 4;
/// The minimum height of each chart when charts are stacked.
const HEIGHT_STACKED: u16 = 6;
/// Cells between two charts.
const GAP: u16 = 3;
/// The maximum number of trends per pane.
const TRENDS_MAX: usize = 12;
/// Cells of the current value after a name.
const VALUE_CELLS: u16 = 11;
/// Cells of a value such as `12.5 KiB`, with the space before it.
const VALUE_CELLS_USUAL: u16 = 9;

const OF_GROUP: [(&str, GroupFigure); 2] = [
    ("lag", GroupFigure::Lag),
    ("records/s", GroupFigure::ConsumeRate),
];
const OF_PRODUCER: [(&str, OwnFigure); 4] = [
    ("sent/s", OwnFigure::LoopRate),
    ("acked/s", OwnFigure::AckRate),
    ("oldest batch", OwnFigure::OldestBatchAgeMs),
    ("failed", OwnFigure::RecordsFailed),
];

/// One metric over time.
struct Trend {
    name: String,
    metric: MetricId,
}

/// What decides the top of a trend's axis.
#[derive(Clone, Copy, PartialEq)]
enum Scaling {
    /// Its highest value so far.
    Own,
    /// That of all trends of the same metric.
    Shared,
    Fixed(f64),
}

/// Draws as many trends of a pane as fit into `area`, and returns their number. If charts would
/// leave most of them out, each gets a sparkline.
pub fn draw(scene: &Scene<'_>, pane: Pane, area: Rect, buffer: &mut Buffer) -> u16 {
    if area.height < 2 || area.width < WIDTH_MIN || scene.model.is_on_call() {
        return 0;
    }
    let mut trends = trends(scene, pane);
    trends.retain(|trend| trend.series(scene).is_some());
    trends.truncate(TRENDS_MAX);
    let areas = areas_for_all(area, trends.len() as u16);
    // The load is shown for all topics or for none.
    if areas.is_empty() || (pane == Pane::Partitions && areas.len() < trends.len()) {
        return 0;
    }

    let scaling = match pane {
        Pane::Partitions => {
            super::partitions::rate_top(scene).map_or(Scaling::Shared, Scaling::Fixed)
        }
        Pane::Cluster => Scaling::Shared,
        _ => Scaling::Own,
    };
    draw_all(scene, &trends, scaling, &areas, buffer);
    areas.len() as u16
}

/// Draws a trend in each area.
fn draw_all(
    scene: &Scene<'_>,
    trends: &[Trend],
    scaling: Scaling,
    areas: &[Rect],
    buffer: &mut Buffer,
) {
    let peak = |trend: &Trend| {
        let thresholds = trend.thresholds(scene).into_iter();
        thresholds.fold(scene.peak(trend.metric), f64::max)
    };
    let peaks: Vec<f64> = trends.iter().take(areas.len()).map(peak).collect();
    let Some(&first) = areas.first() else {
        return;
    };
    let shown = &trends[..areas.len().min(trends.len())];
    let values: Vec<_> = shown.iter().map(|trend| trend.now(scene)).collect();
    // The width of a value changes, so the choice of names does not depend on it.
    let beside_value = match first.height {
        1 => first.width / 2,
        _ => first.width - VALUE_CELLS_USUAL,
    };
    let names: Vec<_> = shown.iter().map(|it| text::visible(&it.name)).collect();
    let widest = text::widest(names.iter().map(AsRef::as_ref));
    let is_value_below = beside_value < widest && HEIGHT_MIN < first.height;
    let cells = match first.height {
        1 => widest.min(beside_value),
        _ if is_value_below => first.width,
        _ => first
            .width
            .saturating_sub(1 + text::widest(values.iter().map(String::as_str))),
    };
    let theme = scene.theme();
    let shortener = Shortener::of(
        names.iter().map(AsRef::as_ref),
        cells,
        theme.glyphs.ellipsis,
    );
    for (index, (trend, &chart_area)) in trends.iter().zip(areas).enumerate() {
        let definition = trend.metric.definition();
        let is_peer = |it: &Trend| {
            scaling == Scaling::Shared && it.metric.definition().name == definition.name
        };
        let peers = trends.iter().zip(&peaks).filter(|(it, _)| is_peer(it));
        let peak = peers.map(|(_, &peak)| peak).fold(peaks[index], f64::max);
        let top = match scaling {
            Scaling::Fixed(top) => nice_top(top),
            _ => unit::top(definition.unit, peak),
        };
        let name = shortener.fit(&names[index], cells);
        let end = text::put(buffer, chart_area, (0, 0), &name, theme.styles.text.heading);
        if chart_area.height == 1 {
            trend.draw_line(scene, (top, cells), chart_area, buffer);
        } else {
            let (x, y) = if is_value_below { (0, 1) } else { (end + 1, 0) };
            text::put(
                buffer,
                chart_area,
                (x, y),
                &values[index],
                theme.styles.text.strong,
            );
            trend.draw_chart(scene, top, below(chart_area, y + 1), buffer);
        }
    }
}

/// Like [`chart_areas`], but with one line for each trend if only that shows them all.
fn areas_for_all(area: Rect, wanted: u16) -> Vec<Rect> {
    let charts = chart_areas(area, wanted);
    if charts.len() < wanted.into() && wanted <= area.height {
        return area.rows().take(wanted.into()).collect();
    }
    charts
}

/// Areas for up to `wanted` trends, stacked in preference to side by side, to keep time axes wide.
pub(super) fn chart_areas(area: Rect, wanted: u16) -> Vec<Rect> {
    let columns_max = (area.width + GAP) / (WIDTH_MIN + GAP);
    // Low charts are better than none.
    let rows_needed = wanted.div_ceil(columns_max).min(area.height / HEIGHT_MIN);
    let rows_max = (area.height / HEIGHT_STACKED).max(rows_needed).max(1);
    let columns_min = wanted.div_ceil(rows_max).clamp(1, columns_max);
    let without_hole = (columns_min..=columns_max).find(|&columns| wanted.is_multiple_of(columns));
    let columns = without_hole.unwrap_or(columns_min);
    let rows = wanted.div_ceil(columns).clamp(1, rows_max);
    if area.height < HEIGHT_MIN || 2 * rows * columns < wanted {
        return area.rows().take(wanted.into()).collect();
    }
    let width = (area.width + GAP) / columns;
    let height = area.height / rows;
    let chart_area = |index| {
        Rect::new(
            area.x + index % columns * width,
            area.y + index / columns * height,
            width - GAP,
            height,
        )
    };
    (0..wanted.min(rows * columns)).map(chart_area).collect()
}

/// The trends of a pane, the most useful first.
fn trends(scene: &Scene<'_>, pane: Pane) -> Vec<Trend> {
    let config = scene.config();
    let mut trends = Vec::new();
    let mut add = |of: &str, what: &str, metric: Metric| {
        let name = format!("{of} {what}");
        trends.push(Trend {
            name,

            metric: metric.into(),
        });
    };
    match (pane, scene.producer()) {
        (Pane::Partitions, _) => {
            for topic in config.topic_indices() {
                let metric = Metric::Topic(topic, TopicFigure::RecordsInRate);
                add(names::topic(config, topic), "records/s", metric);
            }
        }
        (Pane::Cluster, _) => {
            for broker in config.broker_indices() {
                let name = format!("broker {}", names::broker(config, broker));
                let metric = Metric::Broker(broker, BrokerFigure::AppendRate);
                add(&name, "write rate", metric);
            }
        }
        (Pane::Markers, _) => {
            for (what, kind) in OF_GROUP {
                for group in config.group_indices() {
                    let name = names::group(config, group);
                    add(name, what, Metric::Group(group, kind));
                }
            }
        }
        (Pane::Ledger, Some(producer)) => {
            let name = names::producer(config, producer);
            for (what, kind) in OF_PRODUCER {
                add(name, what, Metric::own(producer, kind));
            }
        }
        (Pane::Expectations, _) => {
            for alert in &scene.session.playbook().alerts {
                if let Some((id, ..)) = alert.check.metric()
                    && let Some(metric) = id.released()
                {
                    add(&alert.name, id.definition().name, metric);
                }
            }
        }
        _ => {}
    }
    trends
}

impl Trend {
    fn series<'a>(&self, scene: &Scene<'a>) -> Option<&'a Series> {
        scene.session.insight().sampler().series_of(self.metric)
    }

    /// Means only: the range of a value that changes with every batch would be a wall of dots.
    fn means(&self, scene: &Scene<'_>, columns: usize) -> Vec<Option<f64>> {
        self.means_in(scene.session, scene.window(), columns)
    }

    fn means_in(&self, session: &Session, window: TimeWindow, columns: usize) -> Vec<Option<f64>> {
        let series = session.insight().sampler().series_of(self.metric);
        let buckets = series.map(|it| it.columns(window.from, window.to, columns));
        let mean = |bucket: &Bucket| bucket.mean().filter(|mean| mean.is_finite());
        buckets.iter().flatten().map(mean).collect()
    }

    fn thresholds(&self, scene: &Scene<'_>) -> Vec<f64> {
        self.metric
            .released()
            .map_or_else(Vec::new, |it| scene.thresholds(it))
    }

    fn now(&self, scene: &Scene<'_>) -> String {
        if let Some(Metric::Topic(topic, TopicFigure::RecordsInRate)) = self.metric.released()
            && scene.is_fleet()
            && !scene.model.view().charted.contains(&self.metric)
        {
            // The table above counts whole seconds.
            return unit::label(self.metric.definition().unit)(super::partitions::topic_rate(
                scene, topic,
            ));
        }
        let bucket = self.series(scene).and_then(|it| it.buckets().next_back());
        match bucket.filter(|bucket| bucket.last.is_finite()) {
            Some(bucket) => unit::label(self.metric.definition().unit)(bucket.last),
            None => scene.theme().glyphs.none.to_owned(),
        }
    }

    fn draw_chart(&self, scene: &Scene<'_>, top: f64, area: Rect, buffer: &mut Buffer) {
        let samples = |session: &Session, columns| {
            let means = self.means_in(session, scene.window(), columns);
            means.into_iter().map(|mean| mean.map(Sample::of)).collect()
        };
        let chart = RunChart {
            top,
            label: unit::label(self.metric.definition().unit),
            thresholds: &self.thresholds(scene),
            samples: &samples,
        };
        chart.draw(scene, area, buffer);
    }

    fn draw_line(
        &self,
        scene: &Scene<'_>,
        (top, name_cells): (f64, u16),
        area: Rect,
        buffer: &mut Buffer,
    ) {
        let theme = scene.theme();
        let text_area = Rect {
            width: name_cells + VALUE_CELLS,
            ..area
        };
        text::put_right(
            buffer,
            text_area,
            0,
            &self.now(scene),
            theme.styles.text.strong,
        );
        let line = right_of(area, text_area.width + 1);
        let sparkline = Sparkline {
            theme,
            values: &self.means(scene, line.width.into()),
            top,
        };
        sparkline.render(line, buffer);
    }
}

/// A line chart of the shown run, over that of the run before a what-if.
pub(super) struct RunChart<'a> {
    pub(super) top: f64,
    pub(super) label: fn(f64) -> String,
    pub(super) thresholds: &'a [f64],
    /// A run's values in this many columns.
    pub(super) samples: &'a dyn Fn(&Session, usize) -> Vec<Option<Sample>>,
}

impl RunChart<'_> {
    pub(super) fn draw(&self, scene: &Scene<'_>, area: Rect, buffer: &mut Buffer) {
        let theme = scene.theme();
        let cells = plot_columns(area, Chart::label_width(self.top, self.label));
        let samples = |session| (self.samples)(session, usize::from(cells) * DOTS_X);
        let layers = [Layer {
            samples: samples(scene.session),
            shape: Shape::Line,
            style: theme.styles.chart.reading,
        }];
        let chart = Chart {
            theme,
            window: scene.window(),
            top: self.top,
            label: self.label,
            layers: &layers,
            thresholds: self.thresholds,
            marks: &scene.marks,
        };
        let extras = Extras {
            previous: &scene.overlaid().map(samples).unwrap_or_default(),
            ..Extras::default()
        };
        chart.draw_by(scene.clock(), &extras, area, buffer);
    }
}

//! Trends: small charts in the room that a table leaves, of how its figures came to be.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use ratatui::widgets::Widget;

use crate::insight::metrics::metric::{BrokerFigure, GroupFigure, Metric, OwnFigure, TopicFigure};
use crate::insight::metrics::path;
use crate::insight::names;
use crate::rehearsal::plan::Condition;
use crate::sim::ids::{BrokerIndex, GroupIndex, TopicIndex};
use crate::sim::time::SimSpan;
use crate::text::number;
use crate::tui::layout::below;
use crate::tui::pane::Pane;
use crate::tui::scene::Scene;
use crate::tui::text;
use crate::tui::widget::chart::{Chart, Layer, Sample, Shape, nice_top, plot_columns};
use crate::tui::widget::sparkline::Sparkline;

/// Cells and lines of a chart with its heading, at least.
const WIDTH_MIN: u16 = 32;
const HEIGHT_MIN: u16 = 4;
/// Lines of each where charts stand below each other, at least.
const HEIGHT_STACKED: u16 = 6;
/// Cells between two charts.
const GAP: u16 = 3;
/// Trends of one pane at most.
const TRENDS_MAX: usize = 12;
/// Cells of the name and of the figure before a sparkline.
const NAME_CELLS: u16 = 20;
const FIGURE_CELLS: u16 = 10;

const OF_TOPIC: [(&str, TopicFigure, Unit); 2] = [
    ("records/s", TopicFigure::RecordsInRate, Unit::Number),
    ("queued", TopicFigure::QueuedBytes, Unit::Bytes),
];
const OF_GROUP: [(&str, GroupFigure); 2] = [
    ("lag", GroupFigure::Lag),
    ("records/s", GroupFigure::ConsumeRate),
];
const OF_PRODUCER: [(&str, OwnFigure, Unit); 4] = [
    ("sent/s", OwnFigure::LoopRate, Unit::Number),
    ("acked/s", OwnFigure::AckRate, Unit::Number),
    ("oldest batch", OwnFigure::OldestBatchAgeMs, Unit::Millis),
    ("failed", OwnFigure::RecordsFailed, Unit::Number),
];

/// One figure over time.
struct Trend {
    name: String,
    metric: Metric,
    unit: Unit,
}

/// What a figure counts.
#[derive(Clone, Copy)]
enum Unit {
    Number,
    Millis,
    Bytes,
    BytesPerSecond,
}

/// Draws as many trends of a pane as fit into `area`; returns how many those are. Where charts
/// would leave most of them out, each gets a line.
pub fn draw(scene: &Scene<'_>, pane: Pane, area: Rect, buffer: &mut Buffer) -> u16 {
    if area.height < 2 || area.width < WIDTH_MIN {
        return 0;
    }
    let mut trends = trends(scene, pane);
    trends.retain(|trend| scene.session.insight().series(trend.metric).is_some());
    trends.truncate(TRENDS_MAX);
    let places = places(area, trends.len() as u16);
    let mut tops: Vec<f64> = trends
        .iter()
        .take(places.len())
        .map(|trend| trend.top(scene))
        .collect();
    if pane == Pane::Cluster {
        // Brokers are compared with each other.
        let highest = tops.iter().copied().fold(0.0, f64::max);
        tops.fill(highest);
    }
    for ((trend, top), place) in trends.iter().zip(tops).zip(&places) {
        if place.height == 1 {
            trend.draw_line(scene, top, *place, buffer);
        } else {
            trend.draw_chart(scene, top, *place, buffer);
        }
    }
    places.len() as u16
}

/// Places for up to so many trends: below each other rather than beside, since time needs width.
fn places(area: Rect, wanted: u16) -> Vec<Rect> {
    let rows_max = (area.height / HEIGHT_STACKED).max(1);
    let columns_max = (area.width + GAP) / (WIDTH_MIN + GAP);
    let columns_min = wanted.div_ceil(rows_max).clamp(1, columns_max);
    let without_hole = (columns_min..=columns_max).find(|&columns| wanted.is_multiple_of(columns));
    let columns = without_hole.unwrap_or(columns_min);
    let rows = wanted.div_ceil(columns).clamp(1, rows_max);
    if area.height < HEIGHT_MIN || 2 * rows * columns < wanted {
        return area.rows().take(wanted.into()).collect();
    }
    let (width, height) = ((area.width + GAP) / columns, area.height / rows);
    let place = |place| {
        Rect::new(
            area.x + place % columns * width,
            area.y + place / columns * height,
            width - GAP,
            height,
        )
    };
    (0..wanted.min(rows * columns)).map(place).collect()
}

/// The trends of a pane, the most telling first.
fn trends(scene: &Scene<'_>, pane: Pane) -> Vec<Trend> {
    let config = scene.config();
    let mut trends = Vec::new();
    let mut add = |of: &str, what: &str, metric, unit| {
        let name = format!("{of} {what}");
        trends.push(Trend { name, metric, unit });
    };
    match (pane, scene.producer()) {
        (Pane::Partitions, _) => {
            for topic in (0..config.topics.len() as u16).map(TopicIndex) {
                let name = names::topic(config, topic);
                for (what, figure, unit) in OF_TOPIC {
                    add(name, what, Metric::Topic(topic, figure), unit);
                }
            }
        }
        (Pane::Cluster, _) => {
            for broker in (0..config.brokers.len() as u16).map(BrokerIndex) {
                let name = format!("broker {}", names::broker(config, broker));
                let metric = Metric::Broker(broker, BrokerFigure::AppendRate);
                add(&name, "write rate", metric, Unit::BytesPerSecond);
            }
        }
        (Pane::Markers, _) => {
            for (what, figure) in OF_GROUP {
                for group in (0..config.groups.len() as u16).map(GroupIndex) {
                    let name = names::group(config, group);
                    add(name, what, Metric::Group(group, figure), Unit::Number);
                }
            }
        }
        (Pane::Ledger, Some(producer)) => {
            let name = names::producer(config, producer);
            for (what, figure, unit) in OF_PRODUCER {
                add(name, what, Metric::own(producer, figure), unit);
            }
        }
        (Pane::Expectations, _) => {
            let plan = scene.session.scenario().plan.iter();
            for rule in plan.flat_map(|plan| &plan.alerts) {
                if let Condition::Figure { metric, .. } = rule.sustained.condition {
                    let path = path::show(metric, config);
                    let name = path.rsplit('.').next().unwrap_or("");
                    add(&rule.name, name, metric, Unit::of(name));
                }
            }
        }
        _ => {}
    }
    trends
}

impl Trend {
    /// The top of its axis, which two branches share.
    fn top(&self, scene: &Scene<'_>) -> f64 {
        let mut all = scene.samples(self.metric, 1);
        all.extend(
            scene
                .other()
                .map_or_else(Vec::new, |other| other.samples(self.metric, 1)),
        );
        let values = all.iter().flatten().map(|sample| sample.max);
        self.unit.round_up(
            values
                .chain(scene.thresholds(self.metric))
                .fold(0.0, f64::max),
        )
    }

    fn now(&self, scene: &Scene<'_>) -> String {
        scene
            .last(self.metric)
            .map_or(scene.theme().glyphs.none.to_owned(), self.unit.label())
    }

    fn draw_name(&self, scene: &Scene<'_>, cells: u16, area: Rect, buffer: &mut Buffer) -> u16 {
        let (theme, name) = (scene.theme(), text::visible(&self.name));
        text::put(
            buffer,
            area,
            (0, 0),
            &text::fit(&name, cells, theme.glyphs.ellipsis),
            theme.styles.text.heading,
        )
    }

    fn draw_chart(&self, scene: &Scene<'_>, top: f64, area: Rect, buffer: &mut Buffer) {
        let (theme, now, label) = (scene.theme(), self.now(scene), self.unit.label());
        let after = self.draw_name(
            scene,
            area.width.saturating_sub(text::width(&now) + 1),
            area,
            buffer,
        );
        text::put(buffer, area, (after + 1, 0), &now, theme.styles.text.strong);
        let cells = plot_columns(area, Chart::label_width(top, label));
        // Means only: what comes and goes with every batch would be a wall of dots.
        let samples = scene
            .samples(self.metric, cells)
            .into_iter()
            .map(|sample| Some(Sample::of(sample?.mean)));
        let layers = [Layer {
            samples: samples.collect(),
            shape: Shape::Line,
            style: theme.styles.chart.reading,
        }];
        let chart = Chart {
            theme,
            window: scene.window(),
            top,
            label,
            layers: &layers,
            thresholds: &scene.thresholds(self.metric),
            marks: &scene.marks,
        };
        chart.render(below(area, 1), buffer);
    }

    fn draw_line(&self, scene: &Scene<'_>, top: f64, area: Rect, buffer: &mut Buffer) {
        let theme = scene.theme();
        self.draw_name(scene, NAME_CELLS, area, buffer);
        let words = Rect {
            width: NAME_CELLS + FIGURE_CELLS,
            ..area
        };
        text::put_right(buffer, words, 0, &self.now(scene), theme.styles.text.strong);
        let line = Rect {
            x: words.right() + 1,
            width: area.width - words.width - 1,
            ..area
        };
        let sparkline = Sparkline {
            theme,
            values: &scene.means(self.metric, line.width),
            top,
        };
        sparkline.render(line, buffer);
    }
}

impl Unit {
    /// By the end of a metric's name, where Kafka puts units.
    fn of(name: &str) -> Self {
        match name.rsplit('-').next() {
            Some("ms") => Self::Millis,
            Some("bytes") => Self::Bytes,
            _ => Self::Number,
        }
    }

    fn label(self) -> fn(f64) -> String {
        match self {
            Self::Number => figure,
            Self::Millis => millis,
            Self::Bytes => number::bytes_f64,
            Self::BytesPerSecond => number::byte_rate,
        }
    }

    /// The next value that is round in this unit.
    fn round_up(self, value: f64) -> f64 {
        match self {
            Self::Number | Self::Millis => nice_top(value),
            Self::Bytes | Self::BytesPerSecond => (value as u64)
                .max(2)
                .checked_next_power_of_two()
                .map_or(value, |top| top as f64),
        }
    }
}

fn figure(value: f64) -> String {
    if value < 10.0 && value.fract() != 0.0 {
        number::ratio(value)
    } else {
        number::short(value)
    }
}

fn millis(value: f64) -> String {
    number::span(SimSpan::from_nanos((value * 1e6) as u64))
}

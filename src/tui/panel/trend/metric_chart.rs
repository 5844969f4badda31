//! The dashboard's chart view: plots the metrics that the user names with the `chart` command.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::{Scaling, Trend, WIDTH_MIN, areas_for_all, draw_all};
use crate::compact::Sort;
use crate::insight::metrics::MetricId;
use crate::insight::metrics::metric::{Metric, ProducerFigure};
use crate::kafka::metric_name::MetricKind;
use crate::kafka::metric_name::MetricUnit;
use crate::sim::time::SimSpan;
use crate::text::number;
use crate::tui::render::scene::Scene;
use crate::tui::style::text;

/// In a narrower pane, a title has no room for its unit.
const UNIT_WIDTH_MIN: u16 = 100;

/// Draws one chart per metric. If not all fit, those with the highest peaks are shown.
pub(crate) fn draw(scene: &Scene<'_>, metrics: &[MetricId], area: Rect, buffer: &mut Buffer) {
    let mut area = area.intersection(buffer.area);
    let dim = scene.theme().styles.text.dim;
    if area.width < WIDTH_MIN || area.height < 2 {
        text::put(buffer, area, (0, 0), "too small for a chart", dim);
        return;
    }
    if area.height > 2
        && let Some(note) = metrics.iter().find_map(|&it| ramp_note(scene, it))
    {
        area.height -= 1;
        let whole = Rect {
            height: area.height + 1,
            ..area
        };
        let note = text::fit(&note, area.width, scene.theme().glyphs.ellipsis);
        text::put(buffer, whole, (0, area.height), &note, dim);
    }
    let trend = |&metric: &MetricId| {
        let path = metric.path(scene.config());
        let definition = metric.definition();
        let name = short_name(&path, definition.name).unwrap_or(path);
        // The labels of other units name them.
        let name = match definition.unit {
            MetricUnit::RecordsPerSecond if area.width >= UNIT_WIDTH_MIN => name + " (records/s)",
            _ => name,
        };
        Trend { name, metric }
    };
    let mut trends: Vec<_> = metrics.iter().map(trend).collect();
    let wanted = u16::try_from(trends.len()).unwrap_or(u16::MAX);
    if areas_for_all(area, wanted).len() < trends.len() {
        let peak = |trend: &Trend| {
            trend
                .series(scene)
                .map_or(0.0, |it| it.total().max.max(0.0))
        };
        trends.stable_sort_by(|a, b| peak(b).total_cmp(&peak(a)));
        let whole = area;
        area.height -= 1;
        let hidden = trends
            .len()
            .saturating_sub(areas_for_all(area, wanted).len());
        if hidden > 0 {
            let note = format!("{hidden} more not shown; highest peaks first");
            text::put(buffer, whole, (0, area.height), &note, dim);
        }
    }
    draw_all(
        scene,
        &trends,
        Scaling::Shared,
        &areas_for_all(area, wanted),
        buffer,
    );
}

/// `app ack-rate` for the path `producer.app.kdrill-ack-rate`, which ends with `name`.
fn short_name(path: &str, name: &str) -> Option<String> {
    let subject = path.strip_suffix(name)?.strip_suffix('.')?;
    let mut kinds = ["producer.", "topic.", "group."].into_iter();
    let subject = kinds
        .find_map(|kind| subject.strip_prefix(kind))
        .unwrap_or(subject);
    Some(format!("{subject} {}", name.trim_start_matches("kdrill-")))
}

/// Explains a Java client's rate, if the chart includes the time in which its windows fill.
fn ramp_note(scene: &Scene<'_>, metric: MetricId) -> Option<String> {
    let Metric::Producer(producer, ProducerFigure::Client(client)) = metric.released()? else {
        return None;
    };
    let windows = scene.settings(producer)?.metrics;
    let empty = u64::from(windows.num_samples.saturating_sub(1));
    let ramp = SimSpan::from_millis(windows.sample_window_ms).times(empty);
    let end = scene.config().producers[producer.index()].start + ramp;
    (client.kind() == MetricKind::Rate && scene.window().from < end).then(|| {
        let end = number::moment(end);
        format!("Java's rates read too low until {end}, while their windows fill")
    })
}

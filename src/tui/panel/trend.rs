//! Trends: lanes of a dashboard pane's main metrics, drawn in the space that its table leaves.

pub(super) mod metric_chart;
pub(super) mod unit;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::board;
use super::lanes::metric::{self, Plotted};
use super::lanes::{self, Space, mean};
use crate::command::screen::pane::Pane;
use crate::insight::observation::metrics::{BrokerMetric, GroupMetric, Metric, OwnMetric};
use crate::insight::observation::names;
use crate::tui::scene::Scene;

/// A narrower pane has no room for a history.
const WIDTH_MIN: u16 = 60;

const OF_GROUP: [(&str, GroupMetric); 2] = [
    ("lag", GroupMetric::Lag),
    ("records/s", GroupMetric::ConsumeRate),
];
const OF_PRODUCER: [(&str, OwnMetric); 4] = [
    ("sent/s", OwnMetric::LoopRate),
    ("acked/s", OwnMetric::AckRate),
    ("oldest batch", OwnMetric::OldestBatchAgeMs),
    ("failed", OwnMetric::RecordsFailed),
];

/// One metric over time.
struct Trend {
    subject: String,
    name: String,
    metric: Metric,
}

/// Draws as many trends of a pane as fit into `area`, and returns their number. A pane beside
/// another has none, because they could not share the dashboard's time axis.
pub fn draw(scene: &Scene<'_>, pane: Pane, area: Rect, buffer: &mut Buffer) -> u16 {
    if area.height < 2 || area.width < WIDTH_MIN || lanes::is_off_axis(scene, area) {
        return 0;
    }
    if pane == Pane::Partitions && scene.is_expanded() && !scene.model.is_on_call() {
        return lanes::draw(scene, area, &super::partitions::lanes::read, buffer);
    }
    let read =
        |scene: &Scene<'_>, space| metric::lanes(scene, of_pane(scene, pane, space), space, false);
    lanes::draw(scene, area, &read, buffer)
}

fn of_pane(scene: &Scene<'_>, pane: Pane, space: Space) -> Vec<Plotted> {
    if scene.model.is_on_call() {
        return board::lanes::trends(scene, pane, space);
    }

    let mut trends = trends(scene, pane);
    trends.retain(|it| scene.session.insight().series(it.metric).is_some());
    trends.truncate(space.rows.into());
    plotted(scene, &trends, space)
}

/// The means of each trend. Those of the same metric share a scale, which holds every value so far.
fn plotted(scene: &Scene<'_>, trends: &[Trend], space: Space) -> Vec<Plotted> {
    let peak = |trend: &Trend| {
        let thresholds = scene.thresholds(trend.metric).into_iter();
        thresholds.fold(scene.peak(trend.metric), f64::max)
    };
    let plotted = |trend: &Trend| {
        let definition = trend.metric.definition();
        let peers = trends.iter();
        let peers = peers.filter(|it| it.metric.definition().name == definition.name);
        let series = scene.session.insight().series(trend.metric)?;
        let current = series.buckets().next_back().map(|it| it.last);
        Some(Plotted {
            subject: trend.subject.clone(),
            name: trend.name.clone(),
            current: current.filter(|it| it.is_finite()),
            values: space.columns.values(series, mean),
            top: unit::top(definition.unit, peers.map(peak).fold(0.0, f64::max)),
            format: unit::label(definition.unit),
            thresholds: scene.thresholds(trend.metric),
        })
    };
    trends.iter().filter_map(plotted).collect()
}

/// The trends of a pane, the most useful first.
fn trends(scene: &Scene<'_>, pane: Pane) -> Vec<Trend> {
    let config = scene.config();
    let mut trends = Vec::new();
    let mut add = |subject: &str, name: &str, metric: Metric| {
        trends.push(Trend {
            subject: subject.to_owned(),
            name: name.to_owned(),
            metric,
        });
    };
    match (pane, scene.producer()) {
        // The summary has the throughput and the unread records.
        (Pane::Markers | Pane::Ledger, _) if !scene.is_expanded() => {}
        (Pane::Cluster, _) => {
            for broker in config.broker_indices() {
                let name = format!("broker {}", names::broker(config, broker));
                let metric = Metric::broker(broker, BrokerMetric::AppendRate);
                add(&name, "write rate", metric);
            }
        }
        (Pane::Markers, _) => {
            for (what, kind) in OF_GROUP {
                for group in config.group_indices() {
                    let name = names::group(config, group);
                    add(name, what, Metric::group(group, kind));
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
                if let Some((id, ..)) = alert.check.metric() {
                    add(&alert.name, id.definition().name, id);
                }
            }
        }
        _ => {}
    }
    trends
}

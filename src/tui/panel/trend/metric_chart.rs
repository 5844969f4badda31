//! The dashboard's chart view: a lane for each metric that the user names with the `chart` command.

use ratatui::text::Line;

use super::{Trend, plotted};
use crate::compact::Sort;
use crate::insight::observation::metrics::Metric;
use crate::insight::observation::metrics::registry::Scope;
use crate::insight::observation::metrics::subject::Subject;
use crate::kafka::metric_name::MetricKind;
use crate::sim::time::SimSpan;
use crate::text::number;
use crate::tui::panel::lanes::{Lanes, Space, metric};
use crate::tui::scene::Scene;

/// If not all metrics fit, those with the highest peaks are shown.
pub(in crate::tui::panel) fn read(scene: &Scene<'_>, space: Space) -> Lanes {
    let sampler = scene.session.insight().sampler();
    let mut metrics = scene.model.panes.charted.clone();
    metrics.retain(|it| sampler.series_of(*it).is_some());
    let hidden = metrics.len().saturating_sub(space.rows.into());
    if hidden > 0 {
        metrics.stable_sort_by(|a, b| scene.peak(*b).total_cmp(&scene.peak(*a)));
        metrics.truncate(space.rows.into());
    }

    let trends: Vec<_> = metrics.iter().map(|it| trend(scene, *it)).collect();
    let mut lanes = metric::lanes(scene, plotted(scene, &trends, space), space, true);

    let hidden = (hidden > 0).then(|| format!("{hidden} more not shown"));
    let ramp = metrics.iter().find_map(|&it| ramp_note(scene, it));
    let mut title = lanes.values.first().cloned().unwrap_or_default();
    for note in hidden.into_iter().chain(ramp) {
        let gap = if title == Line::default() { "" } else { "   " };
        title.push_span(scene.theme().dim(format!("{gap}{note}")));
        lanes.values.insert(0, title.clone());
    }
    lanes
}

/// The subject `app` and the name `ack-rate`, for the path `producer.app.kdrill-ack-rate`.
fn trend(scene: &Scene<'_>, metric: Metric) -> Trend {
    let path = metric.path(scene.config());
    let name = metric.definition().name;
    let subject = path.strip_suffix(name).and_then(|it| it.strip_suffix('.'));
    let (subject, name) = subject.map_or(("", path.as_str()), |it| (it, name));
    let mut kinds = ["producer.", "topic.", "consumer.", "txn.", "ledger."].into_iter();
    let subject = kinds
        .find_map(|it| subject.strip_prefix(it))
        .unwrap_or(subject);
    Trend {
        subject: subject.to_owned(),
        name: name.trim_start_matches("kdrill-").to_owned(),
        metric,
    }
}

/// Explains a Java client's rate, if the chart includes the time in which its windows fill.
fn ramp_note(scene: &Scene<'_>, metric: Metric) -> Option<String> {
    let (Scope::Java, Subject::Producer(producer)) = (metric.scope, metric.subject) else {
        return None;
    };
    let windows = scene.settings(producer)?.metrics;
    let empty = u64::from(windows.num_samples.saturating_sub(1));
    let ramp = SimSpan::from_millis(windows.sample_window_ms).times(empty);
    let end = scene.config().producers[producer.index()].start + ramp;
    (metric.definition().kind == Some(MetricKind::Rate) && scene.window().from < end).then(|| {
        let end = number::moment(end);
        format!("Java's rates read too low until {end}")
    })
}

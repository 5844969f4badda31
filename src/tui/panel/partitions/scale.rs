//! The scale of the load pane's bars. It follows the offered load, and never shrinks.

use super::table::record_size;
use crate::insight::measurement::history::History;
use crate::insight::observation::load_scale::{LoadScale, Peak};
use crate::sim::view::PartitionView;
use crate::tui::scene::Scene;
use crate::tui::widget::scale::nice_top;

/// A full bar is this many times the expected peak.
const HEADROOM: f64 = 1.25;

fn planned<'a>(scene: &Scene<'a>) -> &'a LoadScale {
    let session = scene.session;
    let compute = || LoadScale::of(&session.scenario().config, session.rehearsal().is_some());
    session.insight().load_scale.get_or_init(compute)
}

/// Whether the bars are records so far, and not rates. A run that ends after its loads has no
/// rates left to show.
pub(super) fn shows_totals(scene: &Scene<'_>) -> bool {
    let is_idle = |it: &History| it.offered == 0.0 && it.acked.last.value == 0.0;
    planned(scene).shows_totals || (scene.session.is_over() && scene.history().is_some_and(is_idle))
}

/// The bytes per second that fill a bar of bytes. `rows` has the partitions of each row.
pub(super) fn bytes_top<'a>(
    scene: &Scene<'_>,
    select: fn(Peak) -> f64,
    rows: impl Iterator<Item = &'a [PartitionView]>,
) -> f64 {
    let traffic = scene.session.insight().sampler().traffic();
    let bytes = |views: &[PartitionView]| {
        let topic = views[0].topic;
        let peak = planned(scene).of_topic(topic).max(traffic.sustained(topic));
        Some(HEADROOM * select(peak) * record_size(views)?)
    };
    rows.filter_map(bytes).fold(1.0, f64::max)
}

/// The value of a full bar, for the shown topics of this run and of the one that it is compared
/// with. `select` chooses a partition's load or a topic's, and `largest` is the longest bar now.
pub(super) fn top(scene: &Scene<'_>, select: fn(Peak) -> f64, largest: f64) -> f64 {
    if !shows_totals(scene) {
        return scheduled_top(scene, select, largest, false);
    }

    let other = scene.other().filter(shows_totals);
    let views = other
        .iter()
        .flat_map(|it| it.session.insight().partitions());
    let largest = views.fold(largest, |most, it| most.max(it.records_in as f64));
    scheduled_top(scene, select, largest, true)
}

/// The records per second that fill a lane's history, unless the loads have no steady rate.
pub(super) fn history_top(scene: &Scene<'_>, select: fn(Peak) -> f64, top: f64) -> Option<f64> {
    match (planned(scene).shows_totals, shows_totals(scene)) {
        (true, _) => None,
        (false, true) => Some(nice_top(scheduled_top(scene, select, 0.0, false))),
        (false, false) => Some(top),
    }
}

fn scheduled_top(scene: &Scene<'_>, select: fn(Peak) -> f64, largest: f64, is_total: bool) -> f64 {
    let mut expected = Peak::default();
    let mut sustained = Peak::default();
    for run in scene.other().iter().chain([scene]) {
        let traffic = run.session.insight().sampler().traffic();
        let topics = run.config().topic_indices();
        for topic in topics.filter(|&it| scene.topic().is_none_or(|shown| shown == it)) {
            expected = expected.max(planned(run).of_topic(topic));
            sustained = sustained.max(traffic.sustained(topic));
        }
    }

    let top = (HEADROOM * select(expected)).ceil();
    let needed = match select(sustained) {
        _ if is_total => largest,
        // Without a schedule, the first seconds have nothing else to go by.
        0.0 if top == 0.0 => largest,
        sustained => sustained,
    };
    if needed <= top {
        top.max(1.0)
    } else {
        nice_top(HEADROOM * needed)
    }
}

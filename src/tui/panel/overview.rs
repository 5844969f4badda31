//! The dashboard's metrics pane in operator (on-call) mode: a lane for each monitored signal.

use super::lanes::metric::{self, Plotted};
use super::lanes::{Lanes, Space};
use super::trend::unit;
use crate::command::screen::pane::Pane;
use crate::insight::observation::overview::{Overview, Signal};
use crate::tui::scene::Scene;

/// From this width of the text on, a lane names the series with the largest value.
const NAMED_CELLS_MIN: u16 = 40;

pub(super) fn read(scene: &Scene<'_>, space: Space) -> Lanes {
    let overview = scene.session.insight().overview();
    let signals: Vec<_> = overview.into_iter().flat_map(Overview::signals).collect();
    let visible = scene.visible(Pane::Cluster, &signals, space.rows);
    let all = visible.iter().map(|it| plotted(scene, it, space)).collect();
    Lanes {
        values: vec![scene.theme().dim("more with :query").into()],
        count: signals.len(),
        page: space.rows,
        ..metric::lanes(scene, all, space, false)
    }
}

fn plotted(scene: &Scene<'_>, signal: &Signal, space: Space) -> Plotted {
    let value = |column| {
        let (from, to) = space.columns.times(column);
        signal.peak(from, to.min(scene.now()))
    };
    let values: Vec<_> = (0..space.columns.past()).map(value).collect();
    let peak = values.iter().flatten().copied().fold(0.0, f64::max);
    let largest = signal
        .largest
        .as_ref()
        .filter(|_| NAMED_CELLS_MIN <= space.text_cells);
    Plotted {
        subject: signal.title.to_owned(),
        name: largest.cloned().unwrap_or_default(),
        current: signal.at(scene.now()),
        values,
        top: unit::top(signal.unit, peak),
        format: unit::label(signal.unit),
        thresholds: Vec::new(),
    }
}

//! Fits a producer's partition queues into the rows of the dashboard's flow view. The worst
//! partitions get a row each, and the rest of each leader's share one.

use std::cmp::Reverse;

use super::status;
use crate::compact::{Sort, SortedMap};
use crate::insight::measurement::obstacle::Route;
use crate::insight::measurement::pipeline::Pipeline;
use crate::insight::measurement::skew::FLAG_FACTOR;
use crate::insight::observation::names;
use crate::sim::ids::PartitionIndex;
use crate::sim::view::queues::PartitionQueue;
use crate::tui::scene::Scene;
use crate::tui::style::text;

/// One partition, or the sum of several.
#[derive(Debug)]
pub(super) struct Row {
    pub(super) name: String,
    pub(super) partitions: usize,
    /// An index into the routes; `None` for the sum of those that have no row.
    pub(super) route: Option<usize>,
    /// As [`PartitionQueue::counts`].
    pub(super) counts: [u64; 4],
    pub(super) share: f64,
    pub(super) is_backed_up: bool,
}

/// Greater is worse. It is coarse, so that rows do not change with every batch.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Severity {
    /// 1 for a backlog, and 2 for one far above the mean.
    backlog: u8,
    is_hot: bool,
}

/// The queues that stand out.
type Severities = SortedMap<PartitionIndex, Severity>;

pub(super) fn severities(pipeline: &Pipeline) -> Severities {
    let queues = || pipeline.routes.iter().flat_map(|route| &route.queues);
    let limit = |sum: u64| FLAG_FACTOR * sum as f64 / queues().count() as f64;
    let hot = limit(queues().map(|it| it.records_sent).sum());
    let long = limit(queues().map(PartitionQueue::len).sum());
    let severity = |queue: &PartitionQueue| {
        let is_backed_up = queue.oldest < pipeline.overdue;
        let severity = Severity {
            backlog: u8::from(is_backed_up) + u8::from(is_backed_up && queue.len() as f64 > long),
            is_hot: queue.records_sent as f64 > hot,
        };
        (severity > Severity::default()).then_some((queue.partition, severity))
    };
    queues().filter_map(severity).collect()
}

/// At most `height` rows.
pub(super) fn of(
    scene: &Scene<'_>,
    pipeline: &Pipeline,
    severities: &Severities,
    height: usize,
) -> Vec<Row> {
    let routes = &pipeline.routes;
    let severity = |queue: &PartitionQueue| {
        severities
            .get(&queue.partition)
            .copied()
            .unwrap_or_default()
    };
    let worst_first = |route: &'_ Route| {
        let mut order: Vec<_> = route.queues.iter().map(severity).zip(0..).collect();
        order.stable_sort_by_key(|it| Reverse(it.0));
        order
    };
    let orders: Vec<Vec<(Severity, usize)>> = routes.iter().map(worst_first).collect();
    let lines = share_lines(routes, &orders, height);

    let sum = |name, route, queues: &[&PartitionQueue]| Row {
        name,
        partitions: queues.len(),
        route,
        counts: std::array::from_fn(|state| queues.iter().map(|it| it.counts()[state]).sum()),
        share: queues.iter().map(|it| it.share).sum(),
        is_backed_up: queues.iter().any(|it| severity(it).backlog > 0),
    };
    let mut rows = Vec::new();
    let mut hidden = Vec::new();
    for (index, (route, order)) in routes.iter().zip(&orders).enumerate() {
        let named = match lines[index] {
            0 => {
                hidden.extend(&route.queues);
                continue;
            }
            all if all == order.len() => all,
            lines => lines - 1,
        };
        let mut shown: Vec<_> = order[..named].iter().map(|it| it.1).collect();
        shown.stable_sort();
        for queue in shown.into_iter().map(|it| &route.queues[it]) {
            let name = names::partition(scene.config(), queue.partition);
            let name = text::visible(&name);
            rows.push(sum(name.into_owned(), Some(index), &[queue]));
        }
        let rest: Vec<_> = order[named..]
            .iter()
            .map(|it| &route.queues[it.1])
            .collect();
        if !rest.is_empty() {
            let name = match named {
                0 => format!("{} queues", rest.len()),
                _ => format!("+{} more", rest.len()),
            };
            rows.push(sum(name, Some(index), &rest));
        }
    }
    if !hidden.is_empty() && height > 0 {
        let name = match rows.len() {
            0 => format!("{} queues", hidden.len()),
            _ => format!("+{} more", hidden.len()),
        };
        rows.push(sum(name, None, &hidden));
    }
    rows
}

/// The number of rows of each route. If not every route gets one, a row is left for their sum.
fn share_lines(routes: &[Route], orders: &[Vec<(Severity, usize)>], height: usize) -> Vec<usize> {
    let mut lines = vec![0; routes.len()];
    if height < routes.len() {
        let mut worst: Vec<_> = (0..routes.len()).collect();
        worst.stable_sort_by_key(|&it| {
            Reverse((status::rank(routes[it].obstacle), orders[it][0].0))
        });
        for index in worst.into_iter().take(height.saturating_sub(1)) {
            lines[index] = 1;
        }
        return lines;
    }
    lines.fill(1);
    for _ in routes.len()..height {
        let growing = (0..routes.len())
            .rev()
            .filter(|&it| lines[it] < orders[it].len());
        match growing.max_by_key(|&it| (orders[it][lines[it] - 1].0, Reverse(lines[it]))) {
            Some(index) => lines[index] += 1,
            None => break,
        }
    }
    lines
}

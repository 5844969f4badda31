//! The rows below the gauge of pane 1: for each leader, the share of the buffer that its queues
//! hold, its requests in flight, and what holds it up.

use std::cmp::Reverse;

use ratatui::text::{Line, Span};

use super::Space;
use super::buffer::percent;
use crate::command::screen::pane::Pane;
use crate::compact::Sort;
use crate::insight::measurement::impact::Impact;
use crate::insight::measurement::obstacle::{Obstacle, Route, connection};
use crate::insight::measurement::pipeline::Pipeline;
use crate::insight::observation::events::message::count;
use crate::insight::observation::names;
use crate::tui::panel::flow::{self, status};
use crate::tui::scene::Scene;
use crate::tui::state::panes::RowKey;
use crate::tui::style::text;
use crate::tui::widget::lane::appearance;

/// The cells of a row after its name: the share, the slots and an obstacle.
const VALUE_CELLS: u16 = 22;
const NAME_CELLS_MAX: u16 = 20;
/// A partition gives its name to a row only if it has this much of it.
const HOLDER_SHARE: f64 = 0.98;

/// The rows that fit below the gauge, each with what it selects. If not every leader gets one,
/// those with an obstacle do, and the rest share the last.
pub(super) fn rows(
    scene: &Scene<'_>,
    pipeline: &Pipeline,
    space: Space,
) -> Vec<(Option<RowKey>, Line<'static>)> {
    let height = usize::from(space.rows);
    let mut routes: Vec<_> = pipeline.routes.iter().collect();

    let mut rest = Vec::new();
    if height < routes.len() {
        let holds_most = |route| status::holder(pipeline, route).is_some();
        // A leader that waits for its replicas suffers from the fault of another broker.
        let is_own = |it| !matches!(it, Obstacle::Replicas(..));
        routes.stable_sort_by_key(|&route| {
            let rank = route
                .obstacle
                .map(|it| (status::rank(Some(it)), holds_most(route), is_own(it)));
            Reverse(rank)
        });
        let obstructed = routes.iter().filter(|it| it.obstacle.is_some()).count();
        // A single row is better spent on an obstacle than on the sum of the others.
        let room = if height == 1 {
            1
        } else {
            height.saturating_sub(1)
        };
        rest = routes.split_off(obstructed.min(room));
        routes.stable_sort_by_key(|route| route.leader);
    }

    let row = |route: &&Route| row(scene, pipeline, route, space);
    let mut rows: Vec<_> = routes.iter().map(row).collect();
    if !rest.is_empty() {
        let share = percent(rest.iter().map(|route| route.share()).sum());
        let noun = if rows.is_empty() { "broker" } else { "other" };
        let text = format!("{} {share}", count(rest.len() as u64, noun));
        rows.push((None, scene.theme().dim(text).into()));
    }
    rows.truncate(height);
    rows
}

/// `broker 2  32% ●●●·· ▲slow disk`. A partition that holds most of the buffer gives the name.
fn row(
    scene: &Scene<'_>,
    pipeline: &Pipeline,
    route: &Route,
    space: Space,
) -> (Option<RowKey>, Line<'static>) {
    let theme = scene.theme();
    let config = scene.config();
    let obstacle = route.obstacle;
    let holder = obstacle.and_then(|_| status::holder(pipeline, route));
    let holder = holder.filter(|it| HOLDER_SHARE * route.share() <= it.share);
    let (key, name) = match (holder, route.leader) {
        (None, Some(leader)) => (
            RowKey::Broker(leader),
            format!("broker {}", names::broker(config, leader)),
        ),
        (None, None) if route.queues.len() > 1 => (
            RowKey::Partition(route.queues[0].partition),
            count(route.queues.len() as u64, "queue"),
        ),
        (holder, _) => {
            let partition = holder.unwrap_or(&route.queues[0]).partition;
            (
                RowKey::Partition(partition),
                names::partition(config, partition),
            )
        }
    };

    let is_outage = obstacle.is_some_and(Obstacle::is_outage);
    let (glyph, mut style) = appearance(theme, Impact::of(is_outage, obstacle.is_some()));
    if scene.model.panes.is_focused(Pane::Fill) && scene.model.panes.selected == Some(key) {
        style = theme.styles.text.selected;
    }
    // A broker's id is never cut.
    let ids = config.broker_indices().map(|it| names::broker(config, it));
    let digits = ids.map(|it| it.len()).max().unwrap_or(1);
    let widest = scene.partition_name_cells(None).min(NAME_CELLS_MAX);
    let cells = widest.min(space.text_cells.saturating_sub(VALUE_CELLS));
    let cells = cells.max(("broker ".len() + digits) as u16);
    let name = text::visible(&name);
    let name = text::fit(&name, cells, theme.glyphs.ellipsis);
    let share = percent(route.share());
    let lead = format!("{name:0$} {share:>4} ", cells.into());

    let mut line = Line::from(Span::styled(lead, style));
    let connection = route.leader.and_then(|it| connection(&pipeline.view, it));
    let in_flight = connection.map_or(0, |it| it.in_flight);
    line.extend(flow::slots(theme, in_flight, pipeline.in_flight_max));
    if let Some(obstacle) = obstacle {
        let label = status::route_label(scene, obstacle, route.leader);
        line.push_span(Span::styled(format!(" {glyph}{label}"), style));
    }
    (Some(key), line)
}

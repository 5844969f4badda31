//! The flow view of the dashboard's buffer pane: follows one producer's records from its threads
//! through its partition queues and connections to the leaders, and marks the bottleneck.
//!
//! ```text
//! application  20 batches/cell      buffer  in flight  acked   leader
//! 6,000/s  → ┬ events-2  ▓▓▓▓▓▓▓▞     16.3% ─ ·····      0/s ✗ ▲no leader
//! 1 thread   ├ events-0  ▏            <0.1% ┬ ●····  3,010/s → broker 2
//!            ╰ +5 more   ▏             0.2% ╯
//! ```

mod rows;
pub(super) mod status;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};

use super::metrics::{self, Metrics};
use super::{Panel, list};
use crate::insight::names;
use crate::insight::obstacle::{Obstacle, connection};
use crate::insight::pipeline::Pipeline;
use crate::text::number;
use crate::tui::render::layout::{below, right_of};
use crate::tui::render::scene::Scene;
use crate::tui::state::listing::Listing;
use crate::tui::state::model::Extent;
use crate::tui::state::pane::Pane;
use crate::tui::state::steady::{Part, State};
use crate::tui::state::view::selection::RowKey;
use crate::tui::style::shorten::Shortener;
use crate::tui::style::text;
use crate::tui::widget::legend;
use rows::Row;

/// From this width on, a low pane has the history beside the flow.
const WIDTH_BESIDE: u16 = 106;
/// From this height on, the history is below the flow at any width.
const HEIGHT_STACKED: u16 = 22;
/// The least height of a history below the flow, and of the flow above it.
const HISTORY_LINES: u16 = 8;
const FLOW_LINES: u16 = 6;
/// Up to this many leaders get their row before the status gets a second line.
const ROWS_BEFORE_STATUS: u16 = 3;
/// Widths of the flow from which it has a column for the application, for rates and
/// shares, and for in-flight slots.
const WIDTH_FULL: u16 = 68;
const WIDTH_RATES: u16 = 52;
const WIDTH_SLOTS: u16 = 44;
const APPLICATION_CELLS: u16 = 11;
const SHARE_CELLS: u16 = 7;
/// In-flight slots are drawn one by one up to this limit.
const SLOTS: u16 = 5;
const RATE_CELLS: u16 = 9;
const LEADER_CELLS: u16 = 12;
/// Indexes into `Glyphs::joints`.
const JOINT_LINE: usize = 0b1010;
const JOINT_DOWN: usize = 0b1110;
const JOINT_RIGHT: usize = 0b0111;
const JOINT_RIGHT_END: usize = 0b0011;
const JOINT_LEFT: usize = 0b1101;
const JOINT_LEFT_END: usize = 0b1001;

/// The flow, and the buffer's history where there is space for both.
#[derive(Debug)]
pub(super) struct FlowPane<'a> {
    scene: &'a Scene<'a>,
    /// `None` while the producer has no client.
    pipeline: Option<Pipeline>,
    rows: Vec<Row>,
    /// The longest bar of this run, and of the one that it is compared with.
    longest: u64,
    /// The lines below the rows: the bottleneck and the latest error.
    status: Vec<Line<'static>>,
    history: Box<dyn Panel + 'a>,
    /// The metrics table below both, if the pane is expanded. Up and Down then scroll it.
    metrics: Option<Metrics<'a>>,
    /// The areas of the flow and of the history; either may be empty.
    areas: [Rect; 2],
}

impl<'a> FlowPane<'a> {
    pub(super) fn read(
        scene: &'a Scene<'a>,
        area: Rect,
        history: impl FnOnce(Rect) -> Box<dyn Panel + 'a>,
    ) -> (Self, Vec<RowKey>) {
        let pipeline = pipeline(scene);
        let metrics = scene.is_expanded().then(|| Metrics::read(scene));
        let area = metrics::above(metrics.as_ref(), area);
        let mut areas = [Rect::ZERO, area];
        let mut rows = Vec::new();
        let mut status = Vec::new();
        if let Some(pipeline) = &pipeline {
            let queues = pipeline.routes.iter().map(|it| it.queues.len()).sum();
            let wanted = list(queues, 0).lines.saturating_add(2);
            // The width does not depend on the lines that are wanted.
            let width = divide(area, wanted)[0].width;
            let least = (pipeline.routes.len() as u16).clamp(2, ROWS_BEFORE_STATUS) + 1;
            let most = divide(area, u16::MAX)[0].height.saturating_sub(least);
            status = status::lines(scene, pipeline, width, most.max(1));
            let below = status.len().max(1) as u16;
            areas = divide(area, wanted.max(least + 1).saturating_add(below - 1));
            let height = areas[0].height.saturating_sub(1 + below);
            let severities = scene.settled(
                Part::Queues(pipeline.view.index),
                rows::severities(pipeline),
            );
            rows = rows::of(scene, pipeline, &severities, height.into());
        }
        let keys = rows
            .iter()
            .filter(|_| metrics.is_none())
            .map(|row| row.key)
            .collect();
        let beside = scene.counterpart().and_then(|other| {
            let pipeline = self::pipeline(&other)?;
            Some(rows::of(
                &other,
                &pipeline,
                &rows::severities(&pipeline),
                rows.len(),
            ))
        });
        let lengths = rows
            .iter()
            .chain(beside.iter().flatten())
            .map(|row| row.counts.iter().sum());
        let pane = Self {
            scene,
            longest: lengths.max().unwrap_or(0),
            pipeline,
            rows,
            status,
            history: history(areas[1]),
            metrics,
            areas,
        };
        (pane, keys)
    }
}

/// The followed producer's pipeline, while it has a client.
fn pipeline(scene: &Scene<'_>) -> Option<Pipeline> {
    use Obstacle::{Broker, Linger, NoLeader, NoMetadata, Unpolled};
    let mut pipeline = Pipeline::of(scene.producer()?, scene.session.simulation());
    // A blind rehearsal shows only what the cluster pane and the client's own buffer do.
    let is_visible = |it: &Obstacle| {
        !scene.is_secret() || matches!(it, NoLeader(_) | Broker(_) | Linger | NoMetadata | Unpolled)
    };
    pipeline
        .bottlenecks
        .retain(|it| it.is_flagged && is_visible(&it.obstacle));
    for route in &mut pipeline.routes {
        let obstacle = route.obstacle.filter(is_visible);
        let state = State {
            rank: status::rank(obstacle),
            kind: obstacle.as_ref().map(std::mem::discriminant),
            value: obstacle,
        };
        route.obstacle = scene.hold(Part::Route(pipeline.view.index, route.leader), state);
    }
    super::fill::absence(Some(&pipeline.view))
        .is_none()
        .then_some(pipeline)
}

/// The status line alone, for plain mode.
pub(crate) fn bottleneck(scene: &Scene<'_>) -> Option<Line<'static>> {
    status::lines(scene, &pipeline(scene)?, u16::MAX, 1).pop()
}

/// The areas of a flow that could use `wanted` lines, and of the history.
fn divide(area: Rect, wanted: u16) -> [Rect; 2] {
    if area.width >= WIDTH_BESIDE && area.height < HEIGHT_STACKED {
        let width = (area.width * 3 / 5).max(WIDTH_FULL + 4);
        return [Rect { width, ..area }, right_of(area, width + 2)];
    }
    if area.height < FLOW_LINES + HISTORY_LINES {
        return [area, Rect::ZERO];
    }
    let most = (area.height - HISTORY_LINES).min(area.height * 3 / 5);
    let height = wanted.clamp(FLOW_LINES, most);
    [Rect { height, ..area }, below(area, height)]
}

impl Panel for FlowPane<'_> {
    fn value(&self, width: u16) -> Line<'static> {
        self.history.value(width)
    }

    fn listing(&self) -> Listing {
        metrics::listing(self.metrics.as_ref())
    }

    fn extent(&self, area: Rect) -> Extent {
        metrics::extent(self.metrics.as_ref(), area)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let first = self.scene.model.scroll[Pane::Fill.index()];
        metrics::draw(self.metrics.as_ref(), first, area, buffer);
        if let Some(pipeline) = &self.pipeline {
            let area = self.areas[0].intersection(buffer.area);
            Picture::new(self, pipeline, area).draw(area, buffer);
        }
        self.history.draw(self.areas[1], buffer);
    }
}

/// The flow at one size.
struct Picture<'a> {
    scene: &'a Scene<'a>,
    pipeline: &'a Pipeline,
    rows: &'a [Row],
    status: &'a [Line<'static>],
    /// Widths of columns; 0 for those that are left out.
    application: u16,
    name: u16,
    bar: u16,
    share: u16,
    slots: u16,
    rate: u16,
    /// The history, which has a legend too, is not shown.
    needs_legend: bool,
    /// Batches or messages per cell of a bar.
    unit: u64,
}

impl<'a> Picture<'a> {
    fn new(pane: &'a FlowPane<'a>, pipeline: &'a Pipeline, area: Rect) -> Self {
        let from = |width: u16, cells: u16| if area.width >= width { cells } else { 0 };
        let application = from(WIDTH_FULL, APPLICATION_CELLS + 2);
        let share = from(WIDTH_RATES, SHARE_CELLS);
        let rate = from(WIDTH_RATES, RATE_CELLS);
        let slots = from(WIDTH_SLOTS, SLOTS);
        let fixed = application + share + 3 + slots + rate + 3 + LEADER_CELLS + 1;
        let left = area.width.saturating_sub(fixed);
        let widest = text::widest(pane.rows.iter().map(|row| row.name.as_str()));
        let name = widest.max(9).min((left * 3 / 5).max(9)).min(left);
        let bar = left - name;
        let unit = rows::unit(pane.longest, bar) as f64;
        Self {
            scene: pane.scene,
            pipeline,
            rows: &pane.rows,
            status: &pane.status,
            application,
            name,
            bar,
            share,
            slots,
            rate,
            needs_legend: pane.areas[1].is_empty(),
            unit: pane
                .scene
                .scale(Part::BatchesPerCell(pipeline.view.index), unit) as u64,
        }
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let theme = self.scene.theme();
        if area.height < 3 {
            let mut lines = vec![self.summary(area.width)];
            lines.extend_from_slice(self.status);
            // With only one line, show the bottleneck.
            return text::put_lines(
                buffer,
                area,
                &lines[lines.len().saturating_sub(area.height.into())..],
            );
        }
        self.draw_heading(area, buffer);
        let body = Rect {
            height: area
                .height
                .saturating_sub(1 + self.status.len().max(1) as u16),
            ..below(area, 1)
        };
        self.draw_application(body, buffer);
        let queues = right_of(body, self.application);
        let names = self.rows.iter().filter(|row| row.partitions == 1);
        let shortener = Shortener::of(
            names.map(|row| row.name.as_str()),
            self.name,
            theme.glyphs.ellipsis,
        );
        for (index, (line, row)) in queues.rows().zip(self.rows).enumerate() {
            let x = self.draw_queue(row, shortener, line, buffer);
            self.draw_route(index, right_of(line, x), buffer);
            let model = self.scene.model;
            if model.is_focused(Pane::Fill) && model.view().selected == Some(row.key) {
                super::highlight(
                    buffer,
                    theme,
                    Rect {
                        y: line.y,
                        height: 1,
                        ..area
                    },
                );
            }
        }
        if self.rows.is_empty() {
            text::put(
                buffer,
                queues,
                (0, 0),
                "nothing queued yet",
                theme.styles.text.dim,
            );
        }
        let last = below(area, 1 + body.height);
        if !self.status.is_empty() {
            text::put_lines(buffer, last, self.status);
        } else if self.needs_legend {
            text::put_line_cut(
                buffer,
                last,
                0,
                &self.legend(area.width),
                theme.glyphs.ellipsis,
            );
        } else if !self.scene.is_secret()
            && status::rank(self.pipeline.bottlenecks.first().map(|it| it.obstacle)) == 0
            && !self.rows.iter().any(|row| row.is_backed_up)
        {
            text::put(buffer, last, (0, 0), "no bottleneck", theme.styles.text.dim);
        }
    }

    /// The application in one line, where it has no column.
    fn summary(&self, width: u16) -> Line<'static> {
        let mut parts = status::application(self.scene, self.pipeline);
        loop {
            let line = Line::from(parts.join(&Span::raw(" ")));
            if line.width() <= width.into() || parts.pop().is_none() {
                return line;
            }
        }
    }

    fn draw_heading(&self, area: Rect, buffer: &mut Buffer) {
        let style = self.scene.theme().styles.text.heading;
        if self.application == 0 {
            return text::put_line(buffer, area, 0, &self.summary(area.width));
        }
        let is_java = self.pipeline.view.queue.is_none();
        let queues = match (self.unit, is_java) {
            (1, true) => "queued batches".to_owned(),
            (1, false) => "queued messages".to_owned(),
            (unit, true) => format!("{} batches/cell", number::count(unit)),
            (unit, false) => format!("{} messages/cell", number::count(unit)),
        };
        let share = self.application + self.name + 1 + self.bar;
        let rate = share + self.share + 3 + SLOTS;
        for (x, heading) in [
            (0, "application"),
            (self.application, &queues),
            (share, if is_java { "buffer" } else { " queue" }),
            (share + self.share + 1, "in flight"),
            (rate + self.rate - 5, "acked"),
            (rate + self.rate + 3, "leader"),
        ] {
            text::put(buffer, area, (x, 0), heading, style);
        }
    }

    /// Draws the application's rate and state, and the connectors to every queue.
    fn draw_application(&self, body: Rect, buffer: &mut Buffer) {
        if self.application == 0 {
            return;
        }
        let theme = self.scene.theme();
        let column = Rect {
            width: APPLICATION_CELLS,
            ..body
        };
        let parts = status::application(self.scene, self.pipeline);
        text::put_lines(
            buffer,
            column,
            &parts.into_iter().map(Line::from).collect::<Vec<_>>(),
        );
        for y in 0..self.rows.len() {
            let joint = match (y == 0, y + 1 == self.rows.len()) {
                (true, true) => JOINT_LINE,
                (true, false) => JOINT_DOWN,
                (false, false) => JOINT_RIGHT,
                (false, true) => JOINT_RIGHT_END,
            };
            let at = (APPLICATION_CELLS, y as u16);
            let style = theme.styles.text.dim;
            text::put(buffer, body, at, theme.glyphs.joints[joint], style);
        }
    }

    /// Draws the name, the bar and the share, and returns the column after them.
    fn draw_queue(&self, row: &Row, shortener: Shortener, line: Rect, buffer: &mut Buffer) -> u16 {
        let theme = self.scene.theme();
        let styles = theme.styles;
        let style = match row.partitions {
            1 if row.is_backed_up => styles.text.strong,
            1 => styles.text.plain,
            _ => styles.text.dim,
        };
        let name = match row.partitions {
            1 => shortener.fit(&row.name, self.name),
            _ => text::fit(&row.name, self.name, theme.glyphs.ellipsis),
        };
        text::put(buffer, line, (0, 0), &name, style);
        let mut x = self.name + 1;
        let cells = rows::cells(row.counts, self.unit);
        for (cells, (glyph, _, style)) in cells.into_iter().zip(self.states()) {
            x = text::put(buffer, line, (x, 0), &glyph.repeat(cells), style);
        }
        // Less than half a cell.
        if x == self.name + 1 && row.counts.iter().any(|&count| count > 0) {
            text::put(buffer, line, (x, 0), "▏", styles.buffer.ready);
        }
        let end = self.name + 1 + self.bar + self.share;
        if self.share > 0 && row.share > 0.0 {
            let share = match row.share {
                ..0.001 => "<0.1%".to_owned(),
                share => number::percent(share),
            };
            let tone = if row.is_backed_up {
                style
            } else {
                styles.text.dim
            };
            text::put_right(
                buffer,
                Rect {
                    width: end.min(line.width),
                    ..line
                },
                0,
                &share,
                tone,
            );
        }
        end + 1
    }

    /// The first row of a route has the connection and the leader; the others join it.
    fn draw_route(&self, index: usize, line: Rect, buffer: &mut Buffer) {
        let theme = self.scene.theme();
        let config = self.scene.config();
        let glyphs = theme.glyphs;
        let styles = theme.styles;
        let Some(number) = self.rows[index].route else {
            let leaders = if index == 0 {
                "all leaders"
            } else {
                "the others"
            };
            let at = (2 + self.slots + self.rate + 3, 0);
            text::put(buffer, line, at, leaders, styles.text.dim);
            return;
        };
        let is_same = |row: &Row| row.route == Some(number);
        let is_first = !self.rows[..index].last().is_some_and(is_same);
        let joint = match (is_first, self.rows.get(index + 1).is_some_and(is_same)) {
            (true, false) => JOINT_LINE,
            (true, true) => JOINT_DOWN,
            (false, true) => JOINT_LEFT,
            (false, false) => JOINT_LEFT_END,
        };
        let mut spans = vec![theme.dim(format!("{} ", glyphs.joints[joint]))];
        if is_first {
            let route = &self.pipeline.routes[number];
            let view = &self.pipeline.view;
            if self.slots > 0 {
                let connection = route.leader.and_then(|it| connection(view, it));
                spans.extend(self.slots(connection.map_or(0, |it| it.in_flight)));
            }
            if self.rate > 0 {
                let rates = self.scene.session.insight().sampler().ack_rates();
                let rate = route.leader.map_or(0.0, |it| rates.rate(view.index, it));
                let rate = format!("{}/s", number::short(rate));
                spans.push(theme.plain(format!("{rate:>0$}", self.rate.into())));
            }
            let is_outage = route.obstacle.is_some_and(Obstacle::is_outage);
            let (arrow, tone) = if is_outage {
                (glyphs.failed, styles.tone.bad)
            } else {
                (glyphs.arrow, styles.tone.warn)
            };
            let arrow_style = if is_outage { tone } else { styles.text.dim };
            spans.push(Span::styled(format!(" {arrow} "), arrow_style));
            if let Some(leader) = route.leader {
                spans.extend(route.obstacle.is_none().then(|| theme.dim("broker ")));
                let id = names::broker(config, leader);
                spans.push(Span::styled(format!("{id} "), styles.text.strong));
            }
            let label = |it| Span::styled(format!("{}{it}", glyphs.alert), tone);
            spans.extend(status::route_label(self.scene, route).map(label));
        }
        text::put_line(buffer, line, 0, &Line::from(spans));
    }

    /// `●●●··`, or a count where the limit is high.
    fn slots(&self, used: u32) -> Vec<Span<'static>> {
        let theme = self.scene.theme();
        let limit = self.pipeline.in_flight_max;
        let styles = theme.styles.buffer;
        let cells = usize::from(SLOTS);
        if limit > SLOTS.into() {
            let count = match limit {
                ..100 => format!("{used}/{limit}"),
                _ => number::short(used.into()),
            };
            return vec![Span::styled(format!("{count:>cells$}"), styles.in_flight)];
        }
        let used = used.min(limit) as usize;
        let limit = limit as usize;
        vec![
            Span::styled(theme.glyphs.now.repeat(used), styles.in_flight),
            Span::styled(theme.glyphs.free.repeat(limit - used), styles.free),
            Span::raw(" ".repeat(cells - limit)),
        ]
    }

    /// The glyph, name and style of each state, in the order of [`Row::counts`].
    fn states(&self) -> [(&'static str, &'static str, Style); 4] {
        let glyphs = self.scene.theme().glyphs;
        let styles = self.scene.theme().styles.buffer;
        let is_java = self.pipeline.view.queue.is_none();
        [
            (glyphs.open, "open", styles.open),
            (
                glyphs.ready,
                if is_java { "ready" } else { "waiting" },
                styles.ready,
            ),
            (glyphs.retrying, "retrying", styles.retrying),
            (glyphs.in_flight, "in flight", styles.in_flight),
        ]
    }

    fn legend(&self, width: u16) -> Line<'static> {
        // librdkafka builds a batch only when it sends it.
        let skipped = usize::from(self.pipeline.view.queue.is_some());
        let states = self.states().into_iter().skip(skipped);
        legend::keys(self.scene.theme(), width, states).swap_remove(0)
    }
}

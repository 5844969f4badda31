//! The flow view of the dashboard's buffer pane: follows one producer's records from its threads
//! through its partition queues and connections to the leaders, and marks the bottleneck.
//!
//! ```text
//! ▓▓▓▓▓▓▓▓▓▓▞·······························································
//! application  queue (sqrt scale)   buffer  in flight  acked   leader
//! 6,000/s  → ┬ events-2  ▅▅▅▅■        16.3% ─ ·····      0/s ✗ ▲no leader
//! 1 thread   ├ events-0  ▏            <0.1% ┬ ●····  3,010/s → broker 2
//!            ╰ +5 more   ▏             0.2% ╯
//! ```

mod rows;
pub(super) mod status;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};

use super::Panel;
use super::fill::{self, Contents};
use crate::command::screen::pane::Pane;
use crate::compact::SortedSet;
use crate::insight::measurement::impact::Impact;
use crate::insight::measurement::obstacle::{Obstacle, Route, connection};
use crate::insight::measurement::pipeline::Pipeline;
use crate::insight::observation::names;
use crate::sim::config::ProducerConfig;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;
use crate::text::number;
use crate::tui::layout::{below, right_of};
use crate::tui::scene::Scene;
use crate::tui::state::listing::Listing;
use crate::tui::state::scroll::Extent;
use crate::tui::state::steady::Part;
use crate::tui::style::shorten::Shortener;
use crate::tui::style::text;
use crate::tui::style::theme::{Charset, Theme};
use crate::tui::widget::bar;
use crate::tui::widget::legend;
use rows::Row;

/// A queue that has waited for this long does not come and go between two frames.
const STANDING: SimSpan = SimSpan::from_seconds(1);
/// The gauge and the headings.
const HEAD_LINES: u16 = 2;
/// This many rows come before the note gets a line.
const ROWS_BEFORE_STATUS: u16 = 3;
/// The most lines of the note below the rows.
const STATUS_LINES_MAX: u16 = 4;
const NAME_CELLS_MIN: u16 = 9;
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

/// The buffer's gauge and the flow.
#[derive(Debug)]
pub(super) struct FlowPane<'a> {
    scene: &'a Scene<'a>,
    contents: Contents<'a>,
    /// `None` without a producer.
    pipeline: Option<Pipeline>,
    rows: Vec<Row>,
    /// The note below the rows.
    status: Vec<Line<'static>>,
    /// The lines that are kept for the note, or else for the legend.
    status_lines: u16,
}

impl<'a> FlowPane<'a> {
    pub(super) fn read(scene: &'a Scene<'a>, area: Rect) -> Self {
        let pipeline = scene.producer().map(|it| visible_pipeline(scene, it));
        let height = area.height.saturating_sub(HEAD_LINES);
        let most = height
            .saturating_sub(ROWS_BEFORE_STATUS)
            .min(STATUS_LINES_MAX);
        let status = pipeline
            .as_ref()
            .map_or_else(Vec::new, |it| status::lines(scene, it, area.width, most));
        let status_lines = (status.len().max(1) as u16).min(most);
        let rows = pipeline.as_ref().map_or_else(Vec::new, |it| {
            let severities = scene.settled(Part::Queues(it.view.index), rows::severities(it));
            rows::of(scene, it, &severities, (height - status_lines).into())
        });

        Self {
            scene,
            contents: Contents::read(scene),
            pipeline,
            rows,
            status,
            status_lines,
        }
    }

    /// The lines in which every queue has a row, and the note has all of its own.
    pub(super) fn lines(scene: &Scene<'_>) -> u16 {
        let producer = scene
            .producer()
            .map(|it| &scene.config().producers[it.index()]);
        let topics: SortedSet<_> = producer
            .into_iter()
            .flat_map(ProducerConfig::topics)
            .collect();
        let queues: usize = topics
            .iter()
            .map(|&it| scene.planned_partitions(Some(it)))
            .sum();
        let queues = u16::try_from(queues).unwrap_or(u16::MAX);
        queues
            .max(ROWS_BEFORE_STATUS)
            .saturating_add(HEAD_LINES + STATUS_LINES_MAX)
    }
}

/// Whether an obstacle may be shown. A blind rehearsal shows only what the cluster pane and the
/// client's own buffer do.
fn is_visible(scene: &Scene<'_>, obstacle: Obstacle) -> bool {
    use Obstacle::{Broker, Linger, NoLeader, NoMetadata, Unpolled};
    !scene.is_secret()
        || matches!(
            obstacle,
            NoLeader(_) | Broker(_) | Linger | NoMetadata | Unpolled
        )
}

/// A producer's pipeline with the obstacles to show. It is empty without a client.
pub(crate) fn visible_pipeline(scene: &Scene<'_>, producer: ProducerIndex) -> Pipeline {
    let mut pipeline = Pipeline::of(producer, scene.session.simulation());
    if fill::absence(&pipeline.view).is_some() {
        pipeline.routes.clear();
        pipeline.bottlenecks.clear();
    }

    pipeline
        .bottlenecks
        .retain(|it| it.is_flagged && is_visible(scene, it.obstacle));
    let has_lanes = scene.shows_lanes(Pane::Fill) && !scene.is_expanded();
    for index in 0..pipeline.routes.len() {
        let route = &pipeline.routes[index];
        let is_shown = |&it: &_| is_visible(scene, it) && !(has_lanes && is_load(scene, it, route));
        pipeline.routes[index].obstacle =
            lasting_obstacle(scene, &pipeline, route).filter(is_shown);
    }
    pipeline
}

/// Whether an obstacle is a mere sign of load, which moves between leaders from one second to the
/// next. Lanes leave those to the title.
fn is_load(scene: &Scene<'_>, obstacle: Obstacle, route: &Route) -> bool {
    match obstacle {
        Obstacle::Disk => !route
            .leader
            .is_some_and(|it| status::has_slowed_disk(scene, it)),
        Obstacle::InFlightLimit | Obstacle::Replicas(_, None) => true,
        _ => false,
    }
}

/// The obstacle of a route, if it does not come and go between frames: it has a standing queue, or
/// is a fault that has delayed records in the last second.
fn lasting_obstacle(scene: &Scene<'_>, pipeline: &Pipeline, route: &Route) -> Option<Obstacle> {
    let mut queues = route.queues.iter().filter(|it| it.len() > 0);
    let is_standing = queues.any(|it| it.oldest + STANDING < pipeline.overdue);
    if is_standing || route.obstacle.is_some_and(Obstacle::is_outage) {
        return route.obstacle;
    }

    let history = scene.history()?;
    let is_recent = |periods| history.current(periods) != Impact::None;
    let own = &history.producers.get(&pipeline.view.index)?.periods;
    let delays = route.queues.iter();
    let mut delays = delays.filter_map(|it| history.partitions.delays.get(&it.partition));
    if !is_recent(own) || !delays.any(is_recent) {
        return None;
    }
    pipeline.fault_on(route, scene.session.simulation())
}

/// Whether a producer's records are held up for so long that the cause does not change from frame
/// to frame.
fn is_standing(scene: &Scene<'_>, producer: ProducerIndex) -> bool {
    let Some(history) = scene.history() else {
        return false;
    };
    history.producers.get(&producer).is_some_and(|it| {
        history.current(&it.periods) == Impact::Problem || it.fill.last.impact != Impact::None
    })
}

/// The requests in flight: `●●●··`, or a count where the limit is high.
pub(super) fn slots(theme: &Theme, used: u32, limit: u32) -> Vec<Span<'static>> {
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

/// The status line alone, for plain mode.
pub(crate) fn bottleneck(scene: &Scene<'_>) -> Option<Line<'static>> {
    let pipeline = visible_pipeline(scene, scene.producer()?);
    status::lines(scene, &pipeline, u16::MAX, 1).pop()
}

impl Panel for FlowPane<'_> {
    fn value(&self, _width: u16) -> Line<'static> {
        self.contents.value()
    }

    fn listing(&self) -> Listing {
        Listing::None
    }

    fn extent(&self, area: Rect) -> Extent {
        super::whole(area)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let area = area.intersection(buffer.area);
        self.contents.draw_gauge(area, buffer);
        if let Some(pipeline) = &self.pipeline {
            let flow = below(area, 1);
            Picture::new(self, pipeline, flow).draw(flow, buffer);
        }
    }
}

/// The flow at one size.
struct Picture<'a> {
    scene: &'a Scene<'a>,
    pipeline: &'a Pipeline,
    rows: &'a [Row],
    status: &'a [Line<'static>],
    status_lines: u16,
    /// Widths of columns; 0 for those that are left out.
    application: u16,
    name: u16,
    bar: u16,
    share: u16,
    slots: u16,
    rate: u16,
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
        let widest = pane.scene.partition_name_cells(None);
        let name = widest.min(left / 2).max(NAME_CELLS_MIN).min(left);
        let bar = left - name;

        Self {
            scene: pane.scene,
            pipeline,
            rows: &pane.rows,
            status: &pane.status,
            status_lines: pane.status_lines,
            application,
            name,
            bar,
            share,
            slots,
            rate,
        }
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let theme = self.scene.theme();
        if area.height < 2 {
            return text::put_line(buffer, area, 0, &self.summary(area.width));
        }

        self.draw_heading(area, buffer);
        let body = Rect {
            height: area.height.saturating_sub(1 + self.status_lines),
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
        }
        if self.rows.is_empty() {
            let note = fill::absence(&self.pipeline.view).unwrap_or("nothing queued yet");
            text::put(buffer, queues, (0, 0), note, theme.styles.text.dim);
        }
        let last = below(area, 1 + body.height);
        if self.status.is_empty() {
            text::put_line(buffer, last, 0, &self.legend(area.width));
        } else {
            text::put_lines(buffer, last, self.status);
        }
    }

    fn is_java(&self) -> bool {
        self.scene.settings(self.pipeline.view.index).is_some()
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
        let is_java = self.is_java();
        let share = self.application + self.name + 1 + self.bar;
        let rate = share + self.share + 3 + SLOTS;
        for (x, heading) in [
            (0, "application"),
            (self.application, "queue (sqrt scale)"),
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
        self.draw_bar(row, right_of(line, self.name + 1), buffer);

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

    /// The bar's length is the square root of the row's share, so that a backlog of 1% shows and
    /// the whole buffer fits.
    fn draw_bar(&self, row: &Row, line: Rect, buffer: &mut Buffer) {
        let length = (row.share.min(1.0).sqrt() * f64::from(self.bar)).round() as u16;
        let total = row.counts.iter().sum();
        if length == 0 && total > 0 {
            text::put(
                buffer,
                line,
                (0, 0),
                "▏",
                self.scene.theme().styles.buffer.ready,
            );
        }

        let states = self.states();
        let parts: [_; 4] = std::array::from_fn(|index| {
            let (glyph, _, style) = states[index];
            bar::Part {
                value: row.counts[index],
                glyph,
                style,
            }
        });
        let bar = bar::stacked(&parts, total, parts[1], length.min(line.width));
        text::put_line(buffer, line, 0, &bar);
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
                let used = connection.map_or(0, |it| it.in_flight);
                spans.extend(slots(theme, used, self.pipeline.in_flight_max));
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
            let label = |it| status::route_label(self.scene, it, route.leader);
            let label = route.obstacle.map(label);
            spans.extend(label.map(|it| Span::styled(format!("{}{it}", glyphs.alert), tone)));
        }
        text::put_line(buffer, line, 0, &Line::from(spans));
    }

    /// The glyph, name and style of each state, in the order of [`Row::counts`]. No glyph has the
    /// height of a cell, so the bars of adjacent rows stay apart.
    fn states(&self) -> [(&'static str, &'static str, Style); 4] {
        let theme = self.scene.theme();
        let glyphs = theme.glyphs;
        let [open, ready, retrying, in_flight] = match theme.charset {
            Charset::Unicode => ["▃", "▅", "■", "▇"],
            Charset::Ascii => [glyphs.open, glyphs.ready, glyphs.retrying, glyphs.in_flight],
        };
        let styles = theme.styles.buffer;
        let is_java = self.is_java();
        [
            (open, "open", styles.open),
            (
                ready,
                if is_java { "ready" } else { "waiting" },
                styles.ready,
            ),
            (retrying, "retrying", styles.retrying),
            (in_flight, "in flight", styles.in_flight),
        ]
    }

    fn legend(&self, width: u16) -> Line<'static> {
        // librdkafka builds a batch only when it sends it.
        let skipped = usize::from(!self.is_java());
        let states = self.states().into_iter().skip(skipped);
        legend::keys(self.scene.theme(), width, states).swap_remove(0)
    }
}

//! Brokers, and how each producer is connected to them.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::insight::finding::SATURATED;
use crate::insight::metrics::latency::{Percentiles, Stage};
use crate::insight::metrics::metric::{BrokerFigure, Metric};
use crate::insight::metrics::sampler::pressure::Load;
use crate::insight::names;
use crate::sim::fact::{BrokerState, LinkState, Node};
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::time::SimSpan;
use crate::sim::view::{BrokerRole, ConnectionState, ProducerView};
use crate::text::number;
use crate::tui::layout::{LATENCY_LINES, below};
use crate::tui::listing::{Listing, SortKey};
use crate::tui::model::Extent;
use crate::tui::pane::Pane;
use crate::tui::panel::{Panel, list};
use crate::tui::scene::Scene;
use crate::tui::shorten::Shortener;
use crate::tui::text;
use crate::tui::theme::Theme;
use crate::tui::view::selection::RowKey;
use crate::tui::widget::table::{Column, Table, total_cells};

/// A disk that is further behind than this is in trouble.
const BACKLOG_BAD: SimSpan = SimSpan::from_seconds(1);
/// A broker with this many pending requests is listed before the others.
const REQUESTS_MANY: u32 = 100;
/// A producer's name takes at most this many cells.
const NAME_CELLS: u16 = 12;
/// A broker's id with its rack takes at most this many cells.
const BROKER_CELLS: usize = 12;
/// A link to a broker with a one-digit id takes this many cells.
const LINK_CELLS: u16 = 13;
/// Its words alone take this many.
const LINK_WORDS_CELLS: u16 = 10;
/// Disk and heap usage come after this many columns.
const USAGE_PLACE: usize = 3;
/// Cells of the table of latencies.
const LATENCY_CELLS: u16 = 49;

const SORT_KEYS: [SortKey<BrokerRow>; 4] = [
    ("leaders", |row| f64::from(row.leaders)),
    ("requests", |row| f64::from(row.requests)),
    ("disk lag", |row| row.backlog.as_seconds()),
    ("write rate", |row| row.appended.unwrap_or(0.0)),
];

/// One broker.
#[derive(Clone, Debug, PartialEq)]
pub struct BrokerRow {
    /// Kafka's node id.
    pub id: String,
    /// Where it stands.
    pub rack: Option<String>,
    /// Process and registration.
    pub state: BrokerState,
    /// Partitions that it leads.
    pub leaders: u32,
    /// Requests that are not answered.
    pub requests: u32,
    /// How far its disk is behind.
    pub backlog: SimSpan,
    /// Bytes appended per second.
    pub appended: Option<f64>,
}

/// One producer's way to one broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkCell {
    /// The link.
    pub link: LinkState,
    /// The connection on it, if there is one.
    pub connection: Option<ConnectionState>,
    /// Requests without response.
    pub in_flight: u32,
    /// Whether a broker's throttle time keeps the client from sending.
    pub is_throttled: bool,
}

/// Who is the active controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Control {
    /// A machine that is no broker.
    Apart,
    /// This broker, by its id.
    By(String),
    /// Nobody before the next election.
    Vacant,
}

/// What the pane shows.
#[derive(Debug)]
pub struct Cluster<'a> {
    /// Looks.
    pub theme: &'a Theme,
    /// Brokers in order.
    pub brokers: Vec<BrokerRow>,
    /// Producers with their ways to each broker.
    pub producers: Vec<(String, Vec<LinkCell>)>,
    /// Latencies of the chosen producer's batches by stage, once there are any.
    pub latencies: Vec<(Stage, Percentiles)>,
    /// Bytes that producers sent to brokers of other racks, where both have one.
    pub cross_rack_bytes: Option<u64>,
    /// Who is the active controller.
    pub control: Control,
    /// The places of the brokers that are shown, in order.
    places: Vec<usize>,
    /// The share in use of each broker's disk and heap, where the scenario gives them a size.
    usage: Vec<(&'static str, Vec<Option<f64>>)>,
    links_down: usize,
    first: u16,
}

impl<'a> Cluster<'a> {
    /// The pane now.
    pub fn read(scene: &'a Scene<'a>) -> Self {
        Self::read_rows(scene, u16::MAX).0
    }

    /// The pane for `height` lines. In a fleet, producers that are out of view are left blank.
    pub(crate) fn read_rows(scene: &'a Scene<'a>, height: u16) -> (Self, Vec<RowKey>) {
        let (config, height) = (scene.config(), height.saturating_sub(1));
        let indices = (0..config.brokers.len() as u16).map(BrokerIndex);
        let brokers: Vec<_> = indices.clone().map(|it| read_broker(scene, it)).collect();
        let places = broker_order(scene, &brokers, height);
        let order = producer_order(scene, height.saturating_sub(places.len() as u16));
        let keys = places
            .iter()
            .map(|&it| RowKey::Broker(BrokerIndex(it as u16)));
        let keys: Vec<_> = keys
            .chain(order.iter().copied().map(RowKey::producer))
            .collect();
        let visible = scene.visible(Pane::Cluster, &keys, height);
        let read_producer = |&index: &usize| {
            if scene.is_fleet() && !visible.contains(&RowKey::producer(index)) {
                return (String::new(), Vec::new());
            }
            let view = scene.view(ProducerIndex(index as u16));
            let links = indices.clone().map(|it| read_link(scene, &view, it));
            (config.producers[index].name.clone(), links.collect())
        };
        let producers: Vec<_> = order.iter().map(read_producer).collect();
        let first = scene.model.scroll[Pane::Cluster.index()];
        let latency = scene.session.insight().latency();
        let of = |stage: Stage| Some((stage, latency.percentiles(scene.producer()?, stage)?));
        let latencies = Stage::ALL.into_iter().filter_map(of).collect();
        let pane = Self {
            theme: scene.theme(),
            places,
            brokers,
            usage: usage(scene),
            links_down: links_down(scene, &producers),
            producers,
            latencies,
            cross_rack_bytes: cross_rack_bytes(scene),
            control: control(scene),
            first,
        };
        (pane, keys)
    }

    fn broker_cells(&self, place: usize) -> Vec<Span<'static>> {
        let (row, styles) = (&self.brokers[place], self.theme.styles);
        let (word, tone) = state(self.theme, row.state);
        let backlog = match row.backlog {
            SimSpan::ZERO => styles.text.dim,
            behind if behind > BACKLOG_BAD => styles.tone.warn,
            _ => styles.text.plain,
        };
        let appended = row
            .appended
            .map_or(self.theme.glyphs.none.to_owned(), number::byte_rate);
        let id = match &row.rack {
            Some(rack) => format!("{} {}", row.id, text::visible(rack)),
            None => row.id.clone(),
        };
        let mut cells = vec![
            Span::styled(id, styles.text.strong),
            Span::styled(word, tone),
            Span::styled(row.leaders.to_string(), styles.text.plain),
            Span::styled(row.requests.to_string(), styles.text.plain),
            Span::styled(number::span(row.backlog), backlog),
            Span::styled(appended, styles.text.plain),
        ];
        let usage = self.usage.iter().map(|(_, shares)| match shares[place] {
            Some(share) if share >= SATURATED => {
                Span::styled(whole_percent(share), styles.tone.bad)
            }
            Some(share) => Span::styled(whole_percent(share), styles.text.plain),
            None => Span::styled(self.theme.glyphs.none, styles.text.dim),
        });
        cells.splice(USAGE_PLACE..USAGE_PLACE, usage);
        cells
    }

    fn link(&self, cell: LinkCell) -> [Span<'static>; 2] {
        let (glyphs, styles) = (self.theme.glyphs, self.theme.styles);
        let (glyph, word, tone) = match cell.link {
            LinkState::Up => (glyphs.link_up, "", styles.tone.good),
            LinkState::Cut => (glyphs.link_cut, "cut", styles.tone.bad),
            LinkState::Refusing => (glyphs.link_refusing, "refused", styles.tone.bad),
            LinkState::Degraded => (glyphs.link_degraded, "slow", styles.tone.warn),
        };
        let state = match cell.connection {
            None => "idle".to_owned(),
            Some(ConnectionState::Connecting) => "connect".to_owned(),
            Some(ConnectionState::CheckingApiVersions) => "api-ver".to_owned(),
            Some(ConnectionState::Ready) if cell.is_throttled => {
                format!("quota {}", cell.in_flight)
            }
            Some(ConnectionState::Ready) => format!("ready {}", cell.in_flight),
            Some(ConnectionState::Disconnected) => "down".to_owned(),
        };
        let words = if word.is_empty() {
            state
        } else {
            word.to_owned()
        };
        let style = match cell.connection {
            _ if !word.is_empty() => tone,
            Some(ConnectionState::Ready) if cell.is_throttled => styles.tone.warn,
            Some(ConnectionState::Ready) => styles.text.plain,
            _ => styles.text.dim,
        };
        [
            Span::styled(glyph, tone),
            Span::styled(format!(" {words}"), style),
        ]
    }

    /// One producer: its name, and its way to each broker.
    fn producer_line(
        &self,
        name: &str,
        cells: &[LinkCell],
        (way, name_cells, width): (Shortener, u16, u16),
    ) -> Line<'static> {
        let styles = self.theme.styles;
        let name = way.fit(name, name_cells).into_owned();
        let pad = usize::from(name_cells.saturating_sub(text::width(&name)));
        let mut spans = vec![Span::styled(
            format!("{name}{} ", " ".repeat(pad)),
            styles.text.plain,
        )];
        let room = width.saturating_sub(name_cells);
        let id_cells = self.brokers.iter().map(|it| it.id.len()).max();
        let extra_digits = id_cells.unwrap_or(1).saturating_sub(1) as u16;
        let link_cells = LINK_CELLS + extra_digits;
        // Where not all brokers fit, words do without their picture.
        let is_tight = usize::from(room / link_cells) < cells.len();
        let places = usize::from(
            room / if is_tight {
                LINK_WORDS_CELLS + extra_digits
            } else {
                link_cells
            },
        )
        .max(1);
        for (broker, cell) in self.brokers.iter().zip(cells).take(places) {
            let link = self.link(*cell);
            let used: usize = link.iter().map(Span::width).sum::<usize>() + broker.id.len() + 1;
            let pad = usize::from(link_cells).saturating_sub(used);
            let [line, words] = link;
            if !is_tight {
                spans.extend([line, Span::raw(" ")]);
            }
            spans.push(Span::styled(broker.id.clone(), styles.text.strong));
            spans.push(words);
            spans.push(Span::raw(" ".repeat(pad)));
        }
        if cells.len() > places {
            let rest = format!("+{}", cells.len() - places);
            spans.push(Span::styled(rest, styles.text.dim));
        }
        Line::from(spans)
    }
}

fn state(theme: &Theme, state: BrokerState) -> (&'static str, Style) {
    let tone = &theme.styles.tone;
    match state {
        BrokerState::Running => ("running", tone.good),
        BrokerState::Paused => ("paused", tone.warn),
        BrokerState::ShuttingDown => ("stopping", tone.warn),
        BrokerState::Dead => ("dead", tone.bad),
        BrokerState::Fenced => ("fenced", tone.bad),
        BrokerState::Starting => ("starting", tone.warn),
    }
}

fn read_broker(scene: &Scene<'_>, broker: BrokerIndex) -> BrokerRow {
    let simulation = scene.session.simulation();
    let view = simulation.broker(broker);
    BrokerRow {
        id: names::broker(scene.config(), broker),
        rack: scene.config().brokers[broker.index()].rack.clone(),
        // That it has to be started matters more than that the controller has noticed.
        state: match view.state {
            BrokerState::Fenced if simulation.check_answers(broker).is_err() => BrokerState::Dead,
            state => state,
        },
        leaders: view.leaders,
        requests: view.requests,
        backlog: view.disk_backlog,
        appended: scene.last(Metric::Broker(broker, BrokerFigure::AppendRate)),
    }
}

fn usage(scene: &Scene<'_>) -> Vec<(&'static str, Vec<Option<f64>>)> {
    let simulation = scene.session.simulation();
    let brokers = (0..scene.config().brokers.len() as u16).map(BrokerIndex);
    let disk = |it| simulation.disk_share(it);
    let mut columns: Vec<(_, Vec<_>)> = vec![
        ("disk", brokers.clone().map(disk).collect()),
        (
            "heap",
            brokers.map(|it| simulation.heap_share(it)).collect(),
        ),
    ];
    columns.retain(|(_, shares)| shares.iter().any(Option::is_some));
    columns
}

fn whole_percent(share: f64) -> String {
    format!("{:.0}%", share.min(1.0) * 100.0)
}

fn control(scene: &Scene<'_>) -> Control {
    let config = scene.config();
    if config.controllers.is_empty() {
        return Control::Apart;
    }
    let simulation = scene.session.simulation();
    let controls =
        |&broker: &BrokerIndex| simulation.broker(broker).role == BrokerRole::ActiveController;
    let active = config.controllers.iter().copied().find(controls);
    active.map_or(Control::Vacant, |broker| {
        Control::By(names::broker(config, broker))
    })
}

fn cross_rack_bytes(scene: &Scene<'_>) -> Option<u64> {
    let config = scene.config();
    let are_known = config.brokers.iter().any(|broker| broker.rack.is_some())
        && config
            .producers
            .iter()
            .any(|producer| producer.rack.is_some());
    let producers = scene.session.insight().producers().iter();
    are_known.then(|| producers.map(|view| view.totals.cross_rack_bytes).sum())
}

fn read_link(scene: &Scene<'_>, view: &ProducerView, broker: BrokerIndex) -> LinkCell {
    use crate::sim::config::Peer;
    let simulation = scene.session.simulation();

    let connection = view
        .connections
        .iter()
        .find(|one| one.node == Node::Broker(broker));
    // What a network does is not written on it: in a blind rehearsal only connections show.
    let link = match connection {
        _ if scene.is_secret() => LinkState::Up,
        Some(connection) => connection.link,
        None => simulation.link_state(Peer::Producer(view.index), Peer::Broker(broker)),
    };
    LinkCell {
        link,
        connection: connection.map(|connection| connection.state),
        in_flight: connection.map_or(0, |connection| connection.in_flight),
        is_throttled: connection.is_some_and(|connection| connection.is_throttled),
    }
}

impl Panel for Cluster<'_> {
    fn value(&self, _room: u16) -> Line<'static> {
        let styles = self.theme.styles;
        let running = self
            .brokers
            .iter()
            .filter(|broker| broker.state == BrokerState::Running)
            .count();
        let cut = self.links_down;
        let all = self.brokers.len();
        let style = if running < all {
            styles.tone.bad
        } else {
            styles.text.dim
        };
        let mut spans = vec![Span::styled(format!("{running} of {all} up"), style)];
        if cut > 0 {
            let words = if cut == 1 {
                ", 1 link down".to_owned()
            } else {
                format!(", {cut} links down")
            };
            spans.push(Span::styled(words, styles.tone.bad));
        }
        match &self.control {
            Control::Apart => {}
            Control::By(id) => {
                spans.push(Span::styled(format!(", controller {id}"), styles.text.dim));
            }
            Control::Vacant => spans.push(Span::styled(", no controller", styles.tone.bad)),
        }
        if let Some(bytes) = self.cross_rack_bytes {
            let words = format!(", {} cross-rack", number::bytes(bytes));
            spans.push(Span::styled(words, styles.text.dim));
        }
        Line::from(spans)
    }

    fn listing(&self) -> Listing {
        Listing::table(&SORT_KEYS)
    }

    fn height(&self, area: Rect) -> u16 {
        let latencies = self.latencies_area(area).y - area.y;
        self.extent(area)
            .lines
            .max(latencies.saturating_add(LATENCY_LINES - 1))
    }

    fn extent(&self, area: Rect) -> Extent {
        list(self.places.len() + 1 + self.producers.len(), area.height)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        self.render(area, buffer);
    }
}

/// Columns of the brokers' table that fit into a width, with so many cells for a broker's name.
fn broker_columns(width: u16, name_cells: u16, pane: &Cluster<'_>) -> Vec<Column> {
    let mut columns = vec![
        Column::words("broker", name_cells),
        Column::words("state", 8),
        Column::numbers("leaders", 7),
        Column::numbers("requests", 8),
        Column::numbers("disk lag", 9),
        Column::numbers("write rate", 10),
    ];
    // A disk that is behind tells more than the others.
    if width < total_cells(&columns[..5]) {
        columns[0] = Column::words("id", name_cells.saturating_sub(4));
        columns[2] = Column::numbers("ldrs", 4);
    }
    let usage = pane.usage.iter().map(|(name, _)| Column::numbers(name, 4));
    columns.splice(USAGE_PLACE..USAGE_PLACE, usage);
    columns
}

impl Widget for &Cluster<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        let first = usize::from(self.first.min(self.extent(area).scroll_max()));
        let rows: Vec<Vec<Span<'_>>> = self
            .places
            .iter()
            .skip(first)
            .take(usize::from(area.height))
            .map(|&place| self.broker_cells(place))
            .collect();
        let longest = rows.iter().map(|cells| cells[0].width()).max();
        let name_cells = longest.map_or(6, |cells| cells.clamp(6, BROKER_CELLS) as u16);
        (&Table {
            theme: self.theme,
            columns: &broker_columns(area.width, name_cells, self),
            rows: &rows,
        })
            .render(area, buffer);
        let row = rows.len() + 1;
        let skipped = first.saturating_sub(self.places.len());
        let names = || self.producers.iter().map(|(name, _)| name.as_str());
        let longest = names().map(text::width).max();
        let name_cells = longest.unwrap_or(0).clamp(6, NAME_CELLS);
        let way = Shortener::of(names(), name_cells, self.theme.glyphs.ellipsis);
        for (row, (name, cells)) in (row..).zip(self.producers.iter().skip(skipped)) {
            if row >= usize::from(area.height) {
                break;
            }
            let line =
                self.producer_line(&text::visible(name), cells, (way, name_cells, area.width));
            text::put_line(buffer, area, row as u16, &line);
        }
        let rest = self.latencies_area(area);
        if rest.height > 2 {
            self.draw_latencies(rest, buffer);
        }
    }
}

impl Cluster<'_> {
    /// Beside brokers and links where they leave room, else below them.
    fn latencies_area(&self, area: Rect) -> Rect {
        let links = LINK_CELLS
            .saturating_mul(self.brokers.len() as u16)
            .saturating_add(NAME_CELLS);
        let left = links
            .max(total_cells(&broker_columns(
                area.width,
                BROKER_CELLS as u16,
                self,
            )))
            .saturating_add(4);
        match area.width.saturating_sub(left) {
            width @ LATENCY_CELLS.. => Rect {
                x: area.x + left,
                width,
                ..area
            },
            _ => below(area, self.extent(area).lines.saturating_add(1)),
        }
    }

    /// Where batches spend their time, in whatever room is left.
    fn draw_latencies(&self, area: Rect, buffer: &mut Buffer) {
        const COLUMNS: [Column; 5] = [
            Column::words("batch latency", 13),
            Column::numbers("p50", 8),
            Column::numbers("p95", 8),
            Column::numbers("p99", 8),
            Column::numbers("max", 8),
        ];
        let styles = self.theme.styles;
        // The total stays where not all stages fit.
        let stages = usize::from(area.height - 2);
        let rows: Vec<Vec<Span<'_>>> = self
            .latencies
            .iter()
            .enumerate()
            .filter(|(place, (stage, _))| *place < stages || *stage == Stage::Total)
            .map(|(_, (stage, latency))| {
                let style = match stage {
                    Stage::Total => styles.text.strong,
                    _ => styles.text.plain,
                };
                let figure = |span| Span::styled(number::span(span), style);
                let name = Span::styled(stage.name(), styles.text.dim);
                let Percentiles {
                    p50, p95, p99, max, ..
                } = *latency;
                vec![name, figure(p50), figure(p95), figure(p99), figure(max)]
            })
            .collect();
        if !rows.is_empty() {
            (&Table {
                theme: self.theme,
                columns: &COLUMNS,
                rows: &rows,
            })
                .render(area, buffer);
        }
    }
}

fn broker_order(scene: &Scene<'_>, brokers: &[BrokerRow], height: u16) -> Vec<usize> {
    let mut order = scene.arranged(Pane::Cluster, brokers, &SORT_KEYS, |row| {
        let rack = row.rack.as_deref().unwrap_or("");
        format!("{} {rack} {}", row.id, state(scene.theme(), row.state).0)
    });
    scene.worst_first(Pane::Cluster, &mut order, height, |index| {
        let row = &brokers[index];
        (
            row.state != BrokerState::Running,
            row.backlog > BACKLOG_BAD,
            (row.requests / REQUESTS_MANY).checked_ilog10(),
        )
    });
    order
}

fn producer_order(scene: &Scene<'_>, height: u16) -> Vec<usize> {
    let producers = &scene.config().producers;
    let loads = &scene.session.insight().sampler().pressure().loads;
    let mut order: Vec<_> = (0..producers.len()).collect();
    order.retain(|&it| scene.shows(Pane::Cluster, || producers[it].name.clone()));
    scene.worst_first(Pane::Cluster, &mut order, height, |it| {
        loads.get(it).map(Load::severity)
    });
    order
}

/// Links that are cut or refusing. In a fleet, only those that a client has tried to use count.
fn links_down(scene: &Scene<'_>, producers: &[(String, Vec<LinkCell>)]) -> usize {
    let is_down = |link| matches!(link, LinkState::Cut | LinkState::Refusing);
    if scene.is_fleet() && !scene.is_secret() {
        let views = scene.session.insight().producers().iter();
        views
            .flat_map(|view| &view.connections)
            .filter(|it| is_down(it.link) && matches!(it.node, Node::Broker(_)))
            .count()
    } else {
        producers
            .iter()
            .flat_map(|(_, cells)| cells)
            .filter(|it| is_down(it.link))
            .count()
    }
}

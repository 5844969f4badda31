//! The link rows of the dashboard's cluster pane: the network link and connection state from each
//! producer to each broker.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use super::Cluster;
use crate::insight::metrics::sampler::pressure::Load;
use crate::sim::config::Peer;
use crate::sim::fact::{LinkState, Node};
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::view::{ConnectionState, ProducerView};
use crate::tui::render::scene::Scene;
use crate::tui::state::pane::Pane;
use crate::tui::style::shorten::Shortener;
use crate::tui::style::text;

/// A producer's name takes at most this many cells.
const NAME_CELLS: u16 = 12;
/// A link to a broker with a one-digit id takes this many cells.
const LINK_CELLS: u16 = 13;
/// The width of a link without its glyph.
const LINK_TEXT_CELLS: u16 = 10;

/// One producer's link and connection to one broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkCell {
    /// The state of the network link.
    pub link: LinkState,
    /// The connection on it, if there is one.
    pub connection: Option<ConnectionState>,
    /// The number of in-flight requests.
    pub in_flight: u32,
    /// Whether a broker's throttle time keeps the client from sending.
    pub is_throttled: bool,
}

impl Cluster<'_> {
    /// The width of a producer's line with all of its links.
    pub(super) const fn links_width(&self) -> u16 {
        let links = LINK_CELLS.saturating_mul(self.brokers.len() as u16);
        links.saturating_add(NAME_CELLS)
    }

    /// Draws one line for each producer after the first `skipped`.
    pub(super) fn draw_links(&self, skipped: usize, area: Rect, buffer: &mut Buffer) {
        let names = || self.producers.iter().map(|(name, _)| name.as_str());
        let name_cells = text::widest(names()).clamp(6, NAME_CELLS);
        let shortener = Shortener::of(names(), name_cells, self.theme.glyphs.ellipsis);
        for (row, (name, cells)) in (0..area.height).zip(self.producers.iter().skip(skipped)) {
            let line = self.producer_line(
                &text::visible(name),
                cells,
                shortener,
                name_cells,
                area.width,
            );
            text::put_line(buffer, area, row, &line);
        }
    }

    fn link(&self, cell: LinkCell) -> [Span<'static>; 2] {
        let (glyphs, styles) = (self.theme.glyphs, self.theme.styles);
        let (glyph, fault, tone) = match cell.link {
            LinkState::Up => (glyphs.link_up, None, styles.tone.good),
            LinkState::Cut => (glyphs.link_cut, Some("cut"), styles.tone.bad),
            LinkState::Refusing => (glyphs.link_refusing, Some("refused"), styles.tone.bad),
            LinkState::Degraded => (glyphs.link_degraded, Some("slow"), styles.tone.warn),
        };
        let (state, style) = match cell.connection {
            None => ("idle".to_owned(), styles.text.dim),
            Some(ConnectionState::Connecting) => ("connect".to_owned(), styles.text.dim),
            Some(ConnectionState::CheckingApiVersions) => ("api-ver".to_owned(), styles.text.dim),
            Some(ConnectionState::Ready) if cell.is_throttled => {
                (format!("quota {}", cell.in_flight), styles.tone.warn)
            }
            Some(ConnectionState::Ready) => {
                (format!("ready {}", cell.in_flight), styles.text.plain)
            }
            Some(ConnectionState::Disconnected) => ("down".to_owned(), styles.text.dim),
        };
        let (label, style) = fault.map_or((state.as_str(), style), |word| (word, tone));
        [
            Span::styled(glyph, tone),
            Span::styled(format!(" {label}"), style),
        ]
    }

    /// One producer's line: its name, and its link to each broker.
    fn producer_line(
        &self,
        name: &str,
        cells: &[LinkCell],
        shortener: Shortener,
        name_cells: u16,
        width: u16,
    ) -> Line<'static> {
        let styles = self.theme.styles;
        let name = shortener.fit(name, name_cells).into_owned();
        let pad = usize::from(name_cells.saturating_sub(text::width(&name)));
        let mut spans = vec![self.theme.plain(format!("{name}{} ", " ".repeat(pad)))];
        let available = width.saturating_sub(name_cells);
        let id_cells = self.brokers.iter().map(|it| it.id.len()).max();
        let extra_digits = id_cells.unwrap_or(1).saturating_sub(1) as u16;
        let link_cells = LINK_CELLS + extra_digits;
        // Drop the link glyphs if not all brokers fit.
        let is_tight = usize::from(available / link_cells) < cells.len();
        let capacity = usize::from(
            available
                / if is_tight {
                    LINK_TEXT_CELLS + extra_digits
                } else {
                    link_cells
                },
        )
        .max(1);
        for (broker, cell) in self.brokers.iter().zip(cells).take(capacity) {
            let link = self.link(*cell);
            let used: usize = link.iter().map(Span::width).sum::<usize>() + broker.id.len() + 1;
            let pad = usize::from(link_cells).saturating_sub(used);
            let [line, label] = link;
            if !is_tight {
                spans.extend([line, Span::raw(" ")]);
            }
            spans.push(Span::styled(broker.id.clone(), styles.text.strong));
            spans.push(label);
            spans.push(Span::raw(" ".repeat(pad)));
        }
        if cells.len() > capacity {
            let rest = format!("+{}", cells.len() - capacity);
            spans.push(Span::styled(rest, styles.text.dim));
        }
        Line::from(spans)
    }
}

pub(super) fn read_link(scene: &Scene<'_>, view: &ProducerView, broker: BrokerIndex) -> LinkCell {
    let simulation = scene.session.simulation();
    let connection = view
        .connections
        .iter()
        .find(|one| one.node == Node::Broker(broker));
    // A blind rehearsal hides link faults, and shows only the connection state.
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

pub(super) fn producer_order(scene: &Scene<'_>, height: u16) -> Vec<usize> {
    let producers = &scene.config().producers;
    let loads = &scene.session.insight().sampler().pressure().loads;
    let mut order: Vec<_> = (scene.session.simulation().exact_producers())
        .map(ProducerIndex::index)
        .collect();
    order.retain(|&it| scene.shows(Pane::Cluster, || producers[it].name.clone()));
    scene.worst_first(Pane::Cluster, &mut order, height, |it| {
        loads.get(it).map(Load::severity)
    });
    order
}

/// Links that are cut or refusing. In a fleet, only those that a client has tried to use count.
pub(super) fn links_down(scene: &Scene<'_>, producers: &[(String, Vec<LinkCell>)]) -> usize {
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

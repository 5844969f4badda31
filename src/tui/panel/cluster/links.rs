//! The link rows of the dashboard's cluster pane: the network link and connection state from each
//! producer to each broker.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use super::Cluster;
use crate::command::screen::pane::Pane;
use crate::insight::measurement::condition::RECENT;
use crate::insight::observation::metrics::sampler::pressure::Load;
use crate::sim::command::operation::Address;
use crate::sim::config::Peer;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::symptom::{Detail, SymptomKind};
use crate::sim::fact::{LinkState, Node};
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::view::{ConnectionState, ProducerView};
use crate::text::number;
use crate::tui::layout::right_of;
use crate::tui::scene::Scene;
use crate::tui::state::steady::{Part, State};
use crate::tui::style::shorten::Shortener;
use crate::tui::style::text;

/// A producer's name takes at most this many cells.
const NAME_CELLS: u16 = 12;
/// The width of a link to a broker with a one-digit id: in full, and short without its glyph.
const LINK_CELLS: u16 = 18;
const LINK_SHORT_CELLS: u16 = 10;

/// Why a client's latest attempt to connect to a broker failed.
#[derive(Clone, Copy, Debug)]
pub(super) enum Refusal {
    Address,
    Handshake,
}

/// One producer's link and connection to one broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct LinkCell {
    /// The state of the network link.
    pub link: LinkState,
    /// The connection on it, if there is one.
    pub(crate) connection: Option<ConnectionState>,
    /// The number of in-flight requests.
    pub in_flight: u32,
    /// Whether a broker's throttle time keeps the client from sending.
    pub(crate) is_throttled: bool,
}

impl Cluster<'_> {
    /// The width of a producer's line with all of its links.
    pub(super) fn links_width(&self) -> u16 {
        let links = (LINK_CELLS + self.extra_digits()).saturating_mul(self.brokers.len() as u16);
        links.saturating_add(self.name_cells())
    }

    fn name_cells(&self) -> u16 {
        text::widest(self.producers.iter().map(|(name, _)| name.as_str())).clamp(6, NAME_CELLS)
    }

    /// The digits of the longest broker id, after the first.
    fn extra_digits(&self) -> u16 {
        text::widest(self.brokers.iter().map(|it| it.id.as_str())).saturating_sub(1)
    }

    /// Draws one line for each producer after the first `skipped`.
    pub(super) fn draw_links(&self, skipped: usize, area: Rect, buffer: &mut Buffer) {
        let names = self.producers.iter().map(|(name, _)| name.as_str());
        let name_cells = self.name_cells();
        let shortener = Shortener::of(names, name_cells, self.theme.glyphs.ellipsis);
        let is_short = area.width < self.links_width();
        let links = right_of(area, name_cells + 1);
        for (row, index) in (0..area.height).zip(skipped..self.producers.len()) {
            let name = text::visible(&self.producers[index].0);
            let name = shortener.fit(&name, name_cells);
            text::put(buffer, area, (0, row), &name, self.theme.styles.text.plain);
            text::put_line(
                buffer,
                links,
                row,
                &self.links_line(index, is_short, links.width),
            );
        }
    }

    /// The state of a link or else of its connection, in at most 11 cells, or 7 if `is_short`.
    fn label(&self, cell: LinkCell, refusal: Option<Refusal>, is_short: bool) -> Span<'static> {
        let text = self.theme.styles.text;
        let tone = self.theme.styles.tone;
        let (long, short, style) = match (cell.link, refusal, cell.connection) {
            (LinkState::Cut, ..) => ("link cut", "cut", tone.bad),
            (LinkState::Refusing, ..) => ("refused", "refused", tone.bad),
            (LinkState::Degraded, ..) => ("slow link", "slow", tone.warn),
            (_, Some(Refusal::Address), _) => ("unreachable", "failed", tone.bad),
            (_, Some(Refusal::Handshake), _) => ("auth failed", "no auth", tone.bad),
            (.., None) => ("unused", "unused", text.dim),
            (.., Some(ConnectionState::Disconnected)) => ("closed", "closed", text.dim),
            (.., Some(ConnectionState::Connecting | ConnectionState::CheckingApiVersions)) => {
                ("connecting", "opening", text.dim)
            }
            _ if cell.is_throttled => ("throttled", "quota", tone.warn),
            _ if cell.in_flight == 0 => ("open", "open", text.plain),
            _ if is_short || cell.in_flight > 9 => {
                let sent = number::short(cell.in_flight.into());
                return self.theme.plain(format!("{sent} sent"));
            }
            _ => return self.theme.plain(format!("{} in flight", cell.in_flight)),
        };
        Span::styled(if is_short { short } else { long }, style)
    }

    /// The links of the producer in row `index`, as far as they fit into `width`.
    fn links_line(&self, index: usize, is_short: bool, width: u16) -> Line<'static> {
        let glyphs = self.theme.glyphs;
        let styles = self.theme.styles;
        let cells = &self.producers[index].1;
        let refusals = &self.refusals[index];
        let link_cells = self.extra_digits()
            + if is_short {
                LINK_SHORT_CELLS
            } else {
                LINK_CELLS
            };
        let capacity = usize::from(width.saturating_add(1) / link_cells).max(1);
        let mut line = Line::default();
        for (position, (broker, &cell)) in self.brokers.iter().zip(cells).take(capacity).enumerate()
        {
            let refused = refusals.iter().find(|(of, _)| of.index() == position);
            let (glyph, tone) = match cell.link {
                LinkState::Up => (glyphs.link_up, styles.tone.good),
                LinkState::Cut => (glyphs.link_cut, styles.tone.bad),
                LinkState::Refusing => (glyphs.link_refusing, styles.tone.bad),
                LinkState::Degraded => (glyphs.link_degraded, styles.tone.warn),
            };
            let pad = (position * usize::from(link_cells)).saturating_sub(line.width());
            line.push_span(" ".repeat(pad.max(position.min(1))));
            if !is_short {
                line.push_span(Span::styled(format!("{glyph} "), tone));
            }
            let colon = if is_short { ":" } else { ": " };
            line.push_span(Span::styled(
                format!("{}{colon}", broker.id),
                styles.text.strong,
            ));
            line.push_span(self.label(cell, refused.map(|&(_, refusal)| refusal), is_short));
        }
        if cells.len() > capacity {
            line.push_span(self.theme.dim(format!(" +{}", cells.len() - capacity)));
        }
        line
    }
}

/// The brokers of `cells` to which a producer has recently failed to connect, and why. A blind
/// rehearsal leaves that to the logs.
pub(super) fn refusals(
    scene: &Scene<'_>,
    producer: ProducerIndex,
    cells: &[LinkCell],
) -> Vec<(BrokerIndex, Refusal)> {
    if cells.is_empty() || scene.is_secret() {
        return Vec::new();
    }
    let client = Some(ClientIndex::Producer(producer));
    let kinds = [
        SymptomKind::ConnectFailed,
        SymptomKind::AuthenticationFailed,
    ];
    let all = kinds
        .into_iter()
        .flat_map(|kind| scene.session.simulation().symptoms(kind, client));
    let recent = all.filter(|seen| !seen.is_resolved && scene.now().since(seen.last) <= RECENT);
    let refusals = recent.filter_map(|seen| {
        let broker = seen.symptom.broker;
        let refusal = match seen.symptom.detail {
            _ if cells.get(broker.index())?.connection == Some(ConnectionState::Ready) => {
                return None;
            }
            Detail::ConnectFailed(Address::Bootstrap, _) => return None,
            Detail::ConnectFailed(..) => Refusal::Address,
            _ => Refusal::Handshake,
        };
        Some((broker, refusal))
    });
    refusals.collect()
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
    let cell = LinkCell {
        link,
        connection: connection.map(|connection| connection.state),
        in_flight: connection.map_or(0, |connection| connection.in_flight),
        is_throttled: connection.is_some_and(|connection| connection.is_throttled),
    };
    let state = State {
        rank: match cell.connection {
            None => 0,
            Some(ConnectionState::Ready) if cell.is_throttled => 3,
            Some(ConnectionState::Ready) => 1 + u8::from(cell.in_flight > 0),
            Some(_) => 1,
        },
        kind: cell.connection,
        value: cell,
    };
    LinkCell {
        link,
        ..scene.hold(Part::Link(view.index, broker), state)
    }
}

pub(super) fn producer_order(scene: &Scene<'_>, height: u16) -> Vec<usize> {
    let producers = &scene.config().producers;
    let loads = &scene.session.insight().sampler().pressure().loads;
    let mut order: Vec<_> = scene
        .session
        .simulation()
        .exact_producers()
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

//! The dashboard's cluster pane: the brokers, each producer's links to them, and batch latencies.

mod brokers;
mod latencies;
mod links;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::insight::metrics::latency::{Percentiles, Stage};
use crate::insight::names;
use crate::sim::fact::BrokerState;
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::view::BrokerRole;
use crate::text::number;
use crate::tui::panel::{Panel, list};
use crate::tui::render::layout::{LATENCY_LINES, below, right_of};
use crate::tui::render::scene::Scene;
use crate::tui::state::listing::Listing;
use crate::tui::state::model::Extent;
use crate::tui::state::pane::Pane;
use crate::tui::state::view::selection::RowKey;
use crate::tui::style::theme::Theme;
use brokers::{SORT_KEYS, broker_order, read_broker, usage};
use links::{links_down, producer_order, read_link};

pub use brokers::BrokerRow;
pub use links::LinkCell;

/// The active controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Control {
    /// A dedicated node that is not a broker.
    Apart,
    /// The broker with this id.
    By(String),
    /// None, until the next election.
    Vacant,
}

/// The content of the cluster pane.
#[derive(Debug)]
pub struct Cluster<'a> {
    /// The colours and glyphs to draw with.
    pub theme: &'a Theme,
    /// Brokers in order.
    pub brokers: Vec<BrokerRow>,
    /// Each producer's name, and its link to each broker.
    pub producers: Vec<(String, Vec<LinkCell>)>,
    /// Latencies of the chosen producer's batches by stage, once there are any.
    pub latencies: Vec<(Stage, Percentiles)>,
    /// Bytes that producers sent to brokers in other racks; `None` unless both sides have racks.
    pub cross_rack_bytes: Option<u64>,
    /// The active controller.
    pub control: Control,
    /// The indexes of the shown brokers, in display order.
    broker_indices: Vec<usize>,
    /// The share in use of each broker's disk and heap, where the scenario gives them a size.
    usage: Vec<(&'static str, Vec<Option<f64>>)>,
    links_down: usize,
    first: u16,
}

impl<'a> Cluster<'a> {
    /// The pane for `height` lines. In a fleet, producers that are out of view are left blank.
    pub(crate) fn read_rows(scene: &'a Scene<'a>, height: u16) -> (Self, Vec<RowKey>) {
        let (config, height) = (scene.config(), height.saturating_sub(1));
        let indices = config.broker_indices();
        let brokers: Vec<_> = indices.clone().map(|it| read_broker(scene, it)).collect();
        let broker_indices = broker_order(scene, &brokers, height);
        let order = producer_order(scene, height.saturating_sub(broker_indices.len() as u16));
        let keys = broker_indices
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
        let pane = Self {
            theme: scene.theme(),
            broker_indices,
            brokers,
            usage: usage(scene),
            links_down: links_down(scene, &producers),
            producers,
            latencies: latencies::read(scene),
            cross_rack_bytes: cross_rack_bytes(scene),
            control: control(scene),
            first,
        };
        (pane, keys)
    }

    /// The latency table's area: beside the brokers and links if it fits, or else below them.
    fn latencies_area(&self, area: Rect) -> Rect {
        let left = self.links_width().max(self.brokers_width(area.width));
        let left = left.saturating_add(4);
        let beside = right_of(area, left);
        if beside.width >= latencies::CELLS {
            beside
        } else {
            below(area, self.extent(area).lines.saturating_add(1))
        }
    }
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

impl Panel for Cluster<'_> {
    fn value(&self, _width: u16) -> Line<'static> {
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
            let text = if cut == 1 {
                ", 1 link down".to_owned()
            } else {
                format!(", {cut} links down")
            };
            spans.push(Span::styled(text, styles.tone.bad));
        }
        match &self.control {
            Control::Apart => {}
            Control::By(id) => {
                spans.push(Span::styled(format!(", controller {id}"), styles.text.dim));
            }
            Control::Vacant => spans.push(Span::styled(", no controller", styles.tone.bad)),
        }
        if let Some(bytes) = self.cross_rack_bytes {
            let text = format!(", {} cross-rack", number::bytes(bytes));
            spans.push(Span::styled(text, styles.text.dim));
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
        list(
            self.broker_indices.len() + 1 + self.producers.len(),
            area.height,
        )
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        self.render(area, buffer);
    }
}

impl Widget for &Cluster<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        let first = usize::from(self.first.min(self.extent(area).scroll_max()));
        let row = self.draw_brokers(first, area, buffer);
        self.draw_links(
            first.saturating_sub(self.broker_indices.len()),
            below(area, row),
            buffer,
        );
        let rest = self.latencies_area(area);
        if rest.height > 2 {
            self.draw_latencies(rest, buffer);
        }
    }
}

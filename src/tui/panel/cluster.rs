//! The dashboard's cluster pane: the brokers, each producer's links to them, notes on
//! their problems, and batch latencies.

mod brokers;
mod latencies;
mod links;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use crate::command::screen::pane::Pane;
use crate::insight::diagnosis::why::notes::{self, Note, Replicas};
use crate::insight::observation::names;
use crate::sim::fact::BrokerState;
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::view::BrokerRole;
use crate::text::number;
use crate::tui::layout::{LATENCY_LINES, below, right_of};
use crate::tui::panel::{Panel, list};
use crate::tui::scene::Scene;
use crate::tui::state::listing::Listing;
use crate::tui::state::panes::RowKey;
use crate::tui::state::scroll::Extent;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use brokers::{BrokerRow, SORT_KEYS, broker_order, read_broker, usage};
use links::{LinkCell, Refusal, links_down, producer_order, read_link, refusals};

/// The content of the cluster pane.
#[derive(Debug)]
pub(super) struct Cluster<'a> {
    scene: &'a Scene<'a>,
    theme: &'a Theme,
    /// Brokers in order.
    brokers: Vec<BrokerRow>,
    /// Each producer's name, and its link to each broker.
    producers: Vec<(String, Vec<LinkCell>)>,
    /// The indexes of the shown brokers, in display order.
    broker_indices: Vec<usize>,
    /// The share in use of each broker's disk and heap, where the scenario gives them a size.
    usage: Vec<(&'static str, Vec<Option<f64>>)>,
    /// By broker index.
    replicas: Vec<Replicas>,
    /// By producer row.
    refusals: Vec<Vec<(BrokerIndex, Refusal)>>,
    /// The notes below the rows. They do not scroll.
    notes: Vec<Note>,
}

impl<'a> Cluster<'a> {
    /// The pane for `height` lines. In a fleet, producers that are out of view are left blank.
    pub(super) fn read(scene: &'a Scene<'a>, height: u16) -> (Self, Vec<RowKey>) {
        let config = scene.config();
        let height = height.saturating_sub(1);
        let indices = config.broker_indices();
        let replicas = Replicas::count(config.brokers.len(), &scene.partitions());
        let notes = read_notes(scene, &replicas, height);
        let height = height - notes.len() as u16;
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
        let read_refusals = |(&index, (_, cells)): (&usize, &(String, Vec<LinkCell>))| {
            refusals(scene, ProducerIndex(index as u16), cells)
        };
        let pane = Self {
            scene,
            theme: scene.theme(),
            broker_indices,
            brokers,
            usage: usage(scene),
            replicas,
            refusals: order.iter().zip(&producers).map(read_refusals).collect(),
            notes,
            producers,
        };
        (pane, keys)
    }

    /// The lines of the broker table, with its heading, and of the producers.
    const fn row_lines(&self) -> usize {
        self.broker_indices.len() + 1 + self.producers.len()
    }

    /// The area of the latency table, if it fits beside the rows.
    fn beside_rows(&self, area: Rect) -> Option<Rect> {
        let left = self.links_width().max(self.brokers_width(area.width));
        Some(right_of(area, left.saturating_add(3))).filter(|it| it.width >= latencies::CELLS)
    }

    /// The notes' width and lines. They are wrapped if that takes at most a third of the pane, or
    /// lines that the rows do not need.
    fn note_lines(&self, area: Rect) -> (u16, Vec<Line<'static>>) {
        let height = usize::from(area.height);
        let is_below_latencies =
            usize::from(LATENCY_LINES) <= self.row_lines().min(height - height / 3);
        let beside = self.beside_rows(area).filter(|_| !is_below_latencies);
        let width = beside.map_or(area.width, |latencies| latencies.x - area.x - 2);
        let lines = |width| -> Vec<_> {
            let notes = self.notes.iter();
            notes
                .flat_map(|note| note_lines(self.theme, note, width))
                .collect()
        };
        // A fleet's rows are read for one line per note.
        let share = if self.scene.is_fleet() { 0 } else { height / 3 };
        let wrapped = lines(width);
        if wrapped.len() <= height.saturating_sub(self.row_lines()).max(share) {
            (width, wrapped)
        } else {
            (width, lines(u16::MAX))
        }
    }

    fn extent_above(&self, notes: &[Line<'_>], area: Rect) -> Extent {
        let visible = area.height.saturating_sub(notes.len() as u16);
        list(self.row_lines(), visible)
    }

    /// The areas of the rows, the notes and the latency table, and the notes' lines.
    fn arrange(&self, area: Rect) -> ([Rect; 3], Vec<Line<'static>>) {
        let (width, lines) = self.note_lines(area);
        let extent = self.extent_above(&lines, area);
        let rows = Rect {
            height: extent.lines.min(extent.visible),
            ..area
        };
        let rest = below(area, rows.height);
        let latencies = self
            .beside_rows(area)
            .unwrap_or_else(|| below(rest, lines.len() as u16 + 1));
        ([rows, Rect { width, ..rest }, latencies], lines)
    }
}

/// As many notes as fit beside the rows, or else into a third of `height`.
fn read_notes(scene: &Scene<'_>, replicas: &[Replicas], height: u16) -> Vec<Note> {
    if scene.is_secret() {
        return Vec::new();
    }
    let config = scene.config();
    let session = scene.session;
    let mut notes = notes::of_cluster(replicas, session.simulation(), session.insight());
    let height = usize::from(height);
    let spare = height.saturating_sub(config.brokers.len() + config.producers.len());
    notes.truncate(spare.max(height / 3));
    notes.retain(|note| scene.is_first_to_say(Pane::Cluster, note.statement));
    notes
}

/// A note, wrapped to `width`.
pub(super) fn note_lines(theme: &Theme, note: &Note, width: u16) -> Vec<Line<'static>> {
    let mark = if note.is_problem {
        (theme.glyphs.alert, theme.styles.tone.warn)
    } else {
        (theme.glyphs.dot, theme.styles.text.dim)
    };
    text::marked(mark, &note.text, theme.styles.text.plain, width)
}

/// The active controller, unless the controllers are dedicated nodes.
fn controller(scene: &Scene<'_>) -> Option<Span<'static>> {
    let config = scene.config();
    if config.controllers.is_empty() {
        return None;
    }
    let theme = scene.theme();
    let simulation = scene.session.simulation();
    let controls =
        |&broker: &BrokerIndex| simulation.broker(broker).role == BrokerRole::ActiveController;
    Some(match config.controllers.iter().copied().find(controls) {
        Some(broker) => theme.dim(format!(", controller {}", names::broker(config, broker))),
        None => Span::styled(", no controller", theme.styles.tone.bad),
    })
}

/// Bytes that producers sent to brokers in other racks; `None` unless both sides have racks.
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
        let cut = links_down(self.scene, &self.producers);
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
        spans.extend(controller(self.scene));
        if let Some(bytes) = cross_rack_bytes(self.scene) {
            let text = format!(", {} cross-rack", number::bytes(bytes));
            spans.push(Span::styled(text, styles.text.dim));
        }
        Line::from(spans)
    }

    fn listing(&self) -> Listing {
        Listing::table(&SORT_KEYS)
    }

    fn height(&self, area: Rect) -> u16 {
        let ([_, notes, latencies], lines) = self.arrange(area);
        let end = notes.y.saturating_add(lines.len() as u16);
        end.max(latencies.y.saturating_add(LATENCY_LINES))
            .saturating_sub(area.y)
    }

    fn extent(&self, area: Rect) -> Extent {
        self.extent_above(&self.note_lines(area).1, area)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let ([rows, notes, latencies], lines) = self.arrange(area);
        let extent = self.extent_above(&lines, area);
        let first = usize::from(self.scene.model.panes.scroll_of(Pane::Cluster, extent));
        let row = self.draw_brokers(first, rows, buffer);
        self.draw_links(
            first.saturating_sub(self.broker_indices.len()),
            below(rows, row),
            buffer,
        );
        for (row, line) in (0..notes.height).zip(&lines) {
            text::put_line_cut(buffer, notes, row, line, self.theme.glyphs.ellipsis);
        }
        if latencies.height > 2 {
            latencies::draw(self.scene, latencies, buffer);
        }
    }
}

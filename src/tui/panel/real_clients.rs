//! The dashboard's buffer and wait panes for real clients under `kdrill serve`: their pushed
//! telemetry (KIP-714), or else an estimate of their queue time.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use super::{Extent, Panel, wait, whole};
use crate::insight::real_clients::{Gauge, RealClients};
use crate::text::number;
use crate::tui::render::layout::below;
use crate::tui::render::scene::Scene;
use crate::tui::state::listing::Listing;
use crate::tui::state::pane::Pane;
use crate::tui::state::view::View;
use crate::tui::style::text;
use crate::tui::widget::chart::{Chart, Layer, Shape, nice_top, peak, plot_columns};

const ADDRESSES_SHOWN: usize = 3;
/// The shortest time that the axis of a queue time shows, in seconds.
const QUEUE_TOP_MIN: f64 = 0.1;
/// What pane 1 can show, the better first.
pub(super) const BUFFER_GAUGES: [Gauge; 2] = [Gauge::BufferFill, Gauge::EstimatedQueueTime];

#[derive(Debug)]
pub(super) struct RealBuffer<'a> {
    scene: &'a Scene<'a>,
    real: &'a RealClients,
    /// `None` while nothing is known.
    gauge: Option<Gauge>,
    pane: Pane,
}

impl<'a> RealBuffer<'a> {
    /// `None` unless the pane is about the producer that real clients replace.
    pub(super) fn read(scene: &'a Scene<'a>, pane: Pane) -> Option<Self> {
        let real = scene.session.real_clients()?;
        let gauges: &[Gauge] = match pane {
            Pane::Fill => &BUFFER_GAUGES,
            Pane::Wait => &[Gauge::WaitRatio],
            _ => return None,
        };
        let gauge = gauge(scene, gauges);
        let is_shown = scene.is_real_producer()
            && matches!(scene.pane_view(pane), View::Standard | View::Flow)
            && !(gauge.is_some() && scene.shows_lanes(pane));
        is_shown.then_some(Self {
            scene,
            real,
            gauge,
            pane,
        })
    }

    fn explanation(&self) -> String {
        let addresses: Vec<_> = self
            .real
            .bootstrap
            .split(',')
            .take(ADDRESSES_SHOWN)
            .collect();
        let bootstrap = addresses.join(",");
        match (self.pane, self.scene.session.simulation().timeline_start()) {
            (Pane::Fill, None) => format!(
                "Waiting for the first record, which starts the timeline. bootstrap.servers: \
                 {bootstrap}"
            ),
            (Pane::Fill, Some(_)) => {
                "No client has sent metrics, or a record with a current timestamp.".to_owned()
            }
            _ => "No client has pushed a wait ratio (KIP-714). Only Java's has one.".to_owned(),
        }
    }
}

/// The first of these gauges that real clients have provided, if the scene shows those clients.
pub(super) fn gauge(scene: &Scene<'_>, gauges: &[Gauge]) -> Option<Gauge> {
    let real = scene
        .session
        .real_clients()
        .filter(|_| scene.is_real_producer())?;
    gauges
        .iter()
        .copied()
        .find(|it| real.last_at(*it).is_some())
}

fn current(real: &RealClients, gauge: Gauge) -> String {
    real.value(gauge)
        .map_or_else(|| "unknown".to_owned(), label(gauge))
}

/// A gauge's name with its value, and how old that is.
pub(super) fn heading(scene: &Scene<'_>, real: &RealClients, gauge: Gauge) -> [Line<'static>; 2] {
    let styles = scene.theme().styles;
    let (name, source) = match gauge {
        Gauge::BufferFill => ("used", "pushed"),
        Gauge::WaitRatio => ("reported", "pushed"),
        Gauge::EstimatedQueueTime => ("estimated queue time", "batch"),
    };
    let value = Line::from(vec![
        Span::styled(format!("{name} "), styles.text.dim),
        Span::styled(current(real, gauge), styles.text.strong),
    ]);

    let now = scene.now();
    let age = now.since(real.last_at(gauge).unwrap_or(now)).as_seconds();
    let (last, style) = match real.value(gauge) {
        Some(_) => ("", styles.text.dim),
        None => ("last ", styles.tone.warn),
    };
    [
        value,
        Span::styled(format!("{last}{source} {age:.0} s ago"), style).into(),
    ]
}

/// The top of a gauge's scale, given its highest value.
pub(super) fn top(gauge: Gauge, peak: f64) -> f64 {
    match gauge {
        Gauge::BufferFill => 1.0,
        Gauge::WaitRatio => wait::top_for(peak),
        Gauge::EstimatedQueueTime => nice_top(peak.max(QUEUE_TOP_MIN)),
    }
}

fn label(gauge: Gauge) -> fn(f64) -> String {
    match gauge {
        Gauge::BufferFill => number::percent,
        Gauge::WaitRatio => wait::axis_label,
        Gauge::EstimatedQueueTime => number::seconds,
    }
}

impl Panel for RealBuffer<'_> {
    fn value(&self, _width: u16) -> Line<'static> {
        let theme = self.scene.theme();
        match self.gauge {
            Some(gauge @ (Gauge::BufferFill | Gauge::WaitRatio)) => {
                Line::styled(current(self.real, gauge), theme.styles.frame.value)
            }
            _ => theme.dim("unknown").into(),
        }
    }

    fn extent(&self, area: Rect) -> Extent {
        whole(area)
    }

    fn listing(&self) -> Listing {
        Listing::None
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let theme = self.scene.theme();
        let Some(gauge) = self.gauge else {
            let lines = text::wrap(&self.explanation(), area.width);
            return text::put_lines(buffer, area, &text::styled(lines, theme.styles.text.dim));
        };
        let [mut line, age] = heading(self.scene, self.real, gauge);
        line.push_span(theme.dim(", "));
        line.extend(age);
        text::put_line_cut(buffer, area, 0, &line, theme.glyphs.ellipsis);
        let series = self.real.series(gauge);
        let area = below(area, 1);
        let samples = |cells| self.scene.samples_of(series, cells);
        let top = top(gauge, peak(&samples(area.width)));
        let layer = Layer {
            samples: samples(plot_columns(area, Chart::label_width(top, label(gauge)))),
            shape: Shape::Line,
            style: theme.styles.chart.reading,
        };
        let chart = Chart {
            theme,
            window: self.scene.window(),
            top,
            label: label(gauge),
            layers: &[layer],
            thresholds: &[],
            marks: &self.scene.marks,
        };
        chart.render(area, buffer);
    }
}

//! The dashboard's metrics pane in operator (on-call) mode: a value and a sparkline for each
//! monitored signal, and charts where there is room.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use super::board::raised;
use super::trend::{chart_areas, unit};
use super::{Panel, list};
use crate::insight::overview::{Overview, Signal};
use crate::sim::time::SimSpan;
use crate::tui::render::layout::{below, right_of};
use crate::tui::render::scene::Scene;
use crate::tui::state::listing::Listing;
use crate::tui::state::model::Extent;
use crate::tui::state::pane::Pane;
use crate::tui::style::text;
use crate::tui::widget::chart::{Chart, Extras, Layer, Sample, Shape, plot_columns};
use crate::tui::widget::raster::DOTS_X;
use crate::tui::widget::sparkline::Sparkline;

const TITLE_CELLS: u16 = 16;
const VALUE_CELLS: u16 = 11;
const NAME_CELLS: u16 = 16;
/// From this width on, a line names its largest series.
const NAMED_WIDTH_MIN: u16 = 60;
/// The minimum size of a chart with its heading.
const CHART_MIN: (u16, u16) = (32, 6);

#[derive(Debug)]
pub(super) struct OverviewPane<'a> {
    scene: &'a Scene<'a>,
    signals: Vec<&'a Signal>,
}

impl<'a> OverviewPane<'a> {
    pub(super) fn read(scene: &'a Scene<'a>) -> Self {
        let overview = scene.session.insight().overview();
        let signals = overview.into_iter().flat_map(Overview::signals).collect();
        Self { scene, signals }
    }

    /// The signal over the window of the charts, and the top of its axis.
    fn history(&self, signal: &Signal, columns: usize) -> (Vec<Option<f64>>, f64) {
        let window = self.scene.past_window();
        let step = window.to.since(window.from).as_nanos() / columns.max(1) as u64;
        let times = (0..columns as u64).map(|it| window.from + SimSpan::from_nanos(it * step));
        let values: Vec<_> = times
            .map(|at| signal.at(at).filter(|_| at <= self.scene.now()))
            .collect();
        let peak = values.iter().flatten().fold(0.0, |a, b| f64::max(a, *b));
        (values, unit::top(signal.unit, peak))
    }

    fn current(&self, signal: &Signal) -> String {
        let value = signal.at(self.scene.now());
        value.map_or_else(|| "no data".to_owned(), unit::label(signal.unit))
    }

    fn draw_line(&self, signal: &Signal, area: Rect, buffer: &mut Buffer) {
        let theme = self.scene.theme();
        text::put(
            buffer,
            area,
            (0, 0),
            signal.title,
            theme.styles.text.heading,
        );
        let mut used = (TITLE_CELLS + VALUE_CELLS).min(area.width);
        let text_area = Rect {
            width: used,
            ..area
        };
        text::put_right(
            buffer,
            text_area,
            0,
            &self.current(signal),
            theme.styles.text.strong,
        );
        if area.width >= NAMED_WIDTH_MIN {
            let name = text::visible(signal.largest.as_deref().unwrap_or_default());
            let name = text::fit(&name, NAME_CELLS - 1, theme.glyphs.ellipsis);
            text::put(buffer, area, (used + 1, 0), &name, theme.styles.text.dim);
            used += NAME_CELLS;
        }
        let line = right_of(area, used + 1);
        let (values, top) = self.history(signal, line.width.into());
        Sparkline {
            theme,
            values: &raised(values, top),
            top,
        }
        .render(line, buffer);
    }

    fn draw_chart(&self, signal: &Signal, area: Rect, buffer: &mut Buffer) {
        let theme = self.scene.theme();
        let label = unit::label(signal.unit);
        let end = text::put(
            buffer,
            area,
            (0, 0),
            signal.title,
            theme.styles.text.heading,
        );
        text::put(
            buffer,
            area,
            (end + 1, 0),
            &self.current(signal),
            theme.styles.text.strong,
        );
        let top = self.history(signal, area.width.into()).1;
        let area = below(area, 1);
        let cells = plot_columns(area, Chart::label_width(top, label));
        let (values, _) = self.history(signal, usize::from(cells) * DOTS_X);
        let layers = [Layer {
            samples: values.iter().map(|it| it.map(Sample::of)).collect(),
            shape: Shape::Line,
            style: theme.styles.chart.reading,
        }];
        let chart = Chart {
            theme,
            window: self.scene.past_window(),
            top,
            label,
            layers: &layers,
            thresholds: &[],
            marks: &self.scene.marks,
        };
        chart.draw_by(self.scene.clock(), &Extras::default(), area, buffer);
    }
}

impl Panel for OverviewPane<'_> {
    fn value(&self, width: u16) -> Line<'static> {
        let theme = self.scene.theme();
        let text = text::fit("more with :query", width, theme.glyphs.ellipsis).into_owned();
        Span::styled(text, theme.styles.text.dim).into()
    }

    fn listing(&self) -> Listing {
        Listing::None
    }

    fn extent(&self, area: Rect) -> Extent {
        list(self.signals.len(), area.height)
    }

    fn height(&self, area: Rect) -> u16 {
        area.height
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let area = area.intersection(buffer.area);
        let visible = self
            .scene
            .visible(Pane::Cluster, &self.signals, area.height);
        for (signal, row) in visible.iter().zip(area.rows()) {
            self.draw_line(signal, row, buffer);
        }
        // Signals that were always zero need no chart.
        let has_moved =
            |it: &&&Signal| self.history(it, 200).0.iter().flatten().any(|it| *it > 0.0);
        let charted: Vec<_> = self.signals.iter().filter(has_moved).collect();
        let rest = below(area, visible.len() as u16 + 1);
        let capacity = (rest.width / (CHART_MIN.0 + 3)) * (rest.height / CHART_MIN.1);
        if capacity > 0 {
            let areas = chart_areas(rest, capacity.min(charted.len() as u16));
            for (signal, chart_area) in charted.iter().zip(areas) {
                self.draw_chart(signal, chart_area, buffer);
            }
        }
    }
}

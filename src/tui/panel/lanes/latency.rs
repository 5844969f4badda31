//! The latency view of the dashboard's second pane: a producer's percentiles by record, and its
//! slowest record over time.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use super::trend::{RunChart, unit};
use super::{Extent, Listing, Panel, whole};
use crate::insight::metrics::latency::by_record::Distribution;
use crate::kafka::metric_name::MetricUnit::Milliseconds;
use crate::session::Session;
use crate::text::number;
use crate::tui::render::layout::below;
use crate::tui::render::scene::Scene;
use crate::tui::style::text;
use crate::tui::widget::chart::Sample;

const CHART_HEIGHT_MIN: u16 = 3;

#[derive(Debug)]
pub(super) struct LatencyPane<'a> {
    scene: &'a Scene<'a>,
    latency: Distribution<'a>,
}

impl<'a> LatencyPane<'a> {
    pub(super) fn read(scene: &'a Scene<'a>) -> Self {
        let session = scene.session;
        Self {
            scene,
            latency: session
                .insight()
                .record_latency(session.simulation(), scene.producer()),
        }
    }

    fn percentiles(&self) -> Line<'static> {
        let theme = self.scene.theme();
        let mut line = Line::default();
        for (name, quantile) in [("p50 ", 0.5), (" p99 ", 0.99), (" max ", 1.0)] {
            let value = self
                .latency
                .quantile(quantile)
                .map_or(theme.glyphs.none.to_owned(), number::span);
            line.push_span(theme.dim(name));
            line.push_span(Span::styled(value, theme.styles.text.strong));
        }
        line
    }

    /// As many of its parts as fit.
    fn legend(&self, width: u16) -> Line<'static> {
        let theme = self.scene.theme();
        let mut line = Line::default();
        for (late, label) in [
            (self.latency.backlog, "late before send()"),
            (self.latency.late, "late"),
        ] {
            if late.records > 0 {
                let text = format!(
                    "{}{} {label}  ",
                    theme.glyphs.alert,
                    number::count(late.records)
                );
                line.push_span(Span::styled(text, theme.styles.tone.warn));
            }
        }
        line.push_span(theme.dim("slowest record:"));
        while line.spans.len() > 1 && line.width() > width.into() {
            line.spans.pop();
        }
        line
    }

    /// The maximum of each column, since a mean would flatten a short stall in a long run.
    fn samples(&self, session: &Session, columns: usize) -> Vec<Option<Sample>> {
        let window = self.scene.window();
        let latencies = &session.insight().latency().by_record;
        let series = self
            .scene
            .producer()
            .and_then(|it| latencies.producer(it)?.slowest.as_ref());
        let buckets = series
            .into_iter()
            .flat_map(|it| it.columns(window.from, window.to, columns));
        buckets
            .map(|it| (!it.is_empty()).then(|| Sample::of(it.max)))
            .collect()
    }

    fn draw_chart(&self, area: Rect, buffer: &mut Buffer) {
        let scene = self.scene;
        let runs = [
            Some(scene.session),
            scene.other().map(|it| it.session),
            scene.overlaid(),
        ];
        let peaks = runs
            .into_iter()
            .flatten()
            .flat_map(|it| self.samples(it, 1));
        let top = unit::top(
            Milliseconds,
            peaks.flatten().map(|it| it.max).fold(1.0, f64::max),
        );
        let chart = RunChart {
            top,
            label: unit::label(Milliseconds),
            thresholds: &[],
            samples: &|session, columns| self.samples(session, columns),
        };
        chart.draw(scene, area, buffer);
    }
}

impl Panel for LatencyPane<'_> {
    fn value(&self, _width: u16) -> Line<'static> {
        Line::default()
    }

    fn extent(&self, area: Rect) -> Extent {
        whole(area)
    }

    fn listing(&self) -> Listing {
        Listing::None
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let lines = [self.percentiles(), self.legend(area.width)];
        let chart = below(area, lines.len() as u16);
        if chart.height < CHART_HEIGHT_MIN {
            return text::put_lines(buffer, area, &lines[..1]);
        }
        text::put_lines(buffer, area, &lines);
        self.draw_chart(chart, buffer);
    }
}

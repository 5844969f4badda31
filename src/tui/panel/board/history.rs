//! Sparklines and charts of the scraped metrics in the operator-mode tables. A scrape without a
//! value leaves a gap.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::widgets::Widget;

use super::BoardPane;
use super::columns::axis;
use crate::insight::overview::board::BoardMetric;
use crate::tui::panel::trend::chart_areas;
use crate::tui::render::layout::below;
use crate::tui::style::text;
use crate::tui::widget::chart::{Chart, Extras, Layer, Sample, Shape, TimeAxis, plot_columns};
use crate::tui::widget::raster::DOTS_X;
use crate::tui::widget::sparkline::Sparkline;

const SPARKLINE_CELLS_MIN: u16 = 6;
/// The minimum size of a chart with its heading.
const CHART_MIN: (u16, u16) = (32, 4);

impl BoardPane<'_> {
    fn history(&self, metric: BoardMetric, row: usize, columns: u16) -> Vec<Option<f64>> {
        let start = |column| self.window.start_of(column, columns);
        let peak = |column| {
            self.board
                .peak(metric, row, start(column), start(column + 1))
        };
        (0..columns).map(peak).collect()
    }

    /// A time axis, and below it a line for each row on a common scale. Zero is the lowest bar.
    pub(super) fn draw_sparklines(&self, rows: &[usize], area: Rect, buffer: &mut Buffer) {
        if area.width < SPARKLINE_CELLS_MIN {
            return;
        }
        let theme = self.theme;
        let metric = self.sorted_by.unwrap_or(self.spec.charted[0]);
        let time_axis = TimeAxis {
            theme,
            window: self.window,
            marks: self.marks,
        };
        time_axis.draw_by(self.clock, Rect { height: 1, ..area }, buffer);
        let history = |&row: &usize| self.history(metric, row, area.width);
        let histories: Vec<_> = rows.iter().map(history).collect();
        let top = axis(metric, peak(histories.iter().flatten())).1;
        for ((&row, values), line) in rows.iter().zip(histories).zip(below(area, 1).rows()) {
            if let Some(note) = self.note(row) {
                let note = text::fit(note, line.width, theme.glyphs.ellipsis);
                text::put(buffer, line, (0, 0), &note, theme.styles.text.dim);
            }
            let values = &raised(values, top);
            Sparkline { theme, values, top }.render(line, buffer);
        }
    }

    /// Charts of one row, if there is room.
    pub(super) fn draw_charts(&self, row: usize, area: Rect, buffer: &mut Buffer) {
        let capacity = (area.width / (CHART_MIN.0 + 3)).max(1) * (area.height / 6).max(1);
        if area.width < CHART_MIN.0 || area.height < CHART_MIN.1 {
            return;
        }
        let is_charted = |it: &(_, BoardMetric)| {
            self.spec.charted.contains(&it.1) && self.board.has_had(it.1, row)
        };
        let metrics: Vec<_> = self
            .spec
            .metrics()
            .filter(is_charted)
            .take(capacity.into())
            .collect();
        for (&(heading, metric), chart_area) in
            metrics.iter().zip(chart_areas(area, metrics.len() as u16))
        {
            let theme = self.theme;
            let title = format!("{} {heading}", self.name(row));
            let title = text::fit(&title, chart_area.width, theme.glyphs.ellipsis);
            text::put(
                buffer,
                chart_area,
                (0, 0),
                &title,
                theme.styles.text.heading,
            );
            let dots = |cells: u16| self.history(metric, row, cells.saturating_mul(DOTS_X as u16));
            let (label, top) = axis(metric, peak(dots(chart_area.width).iter()));
            let values = dots(plot_columns(chart_area, Chart::label_width(top, label)));
            let layers = [Layer {
                samples: values.iter().map(|it| it.map(Sample::of)).collect(),
                shape: Shape::Line,
                style: theme.styles.chart.reading,
            }];
            let chart = Chart {
                theme,
                window: self.window,
                top,
                label,
                layers: &layers,
                thresholds: &[],
                marks: self.marks,
            };
            chart.draw_by(self.clock, &Extras::default(), below(chart_area, 1), buffer);
        }
    }
}

fn peak<'a>(values: impl Iterator<Item = &'a Option<f64>>) -> f64 {
    values.flatten().fold(0.0, |a, b| a.max(*b))
}

/// Values for a sparkline in which zero has the lowest bar, so that only a gap is blank.
pub(in crate::tui::panel) fn raised(values: Vec<Option<f64>>, top: f64) -> Vec<Option<f64>> {
    let raise = |value: Option<f64>| value.map(|it| it.max(top * f64::EPSILON));
    values.into_iter().map(raise).collect()
}

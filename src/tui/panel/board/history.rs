//! Sparklines of the scraped metrics in the operator-mode tables. A scrape without a
//! value leaves a gap.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::widgets::Widget;

use super::BoardPane;
use super::columns::axis;
use crate::insight::observation::overview::board::BoardMetric;
use crate::tui::layout::below;
use crate::tui::style::text;
use crate::tui::widget::sparkline::Sparkline;
use crate::tui::widget::time_axis::TimeAxis;

const SPARKLINE_CELLS_MIN: u16 = 6;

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
            clock: self.clock,
            marks: self.marks,
        };
        time_axis.draw(Rect { height: 1, ..area }, buffer);
        let history = |&row: &usize| self.history(metric, row, area.width);
        let histories: Vec<_> = rows.iter().map(history).collect();
        let values = histories.iter().flatten().flatten();
        let (_, top) = axis(metric, values.copied().fold(0.0, f64::max));
        for ((&row, values), line) in rows.iter().zip(histories).zip(below(area, 1).rows()) {
            if let Some(note) = self.note(row) {
                let note = text::fit(note, line.width, theme.glyphs.ellipsis);
                text::put(buffer, line, (0, 0), &note, theme.styles.text.dim);
            }
            let values = &raised(values, top);
            Sparkline { theme, values, top }.render(line, buffer);
        }
    }
}

/// Values for a sparkline in which zero has the lowest bar, so that only a gap is blank.
fn raised(values: Vec<Option<f64>>, top: f64) -> Vec<Option<f64>> {
    let raise = |value: Option<f64>| value.map(|it| it.max(top * f64::EPSILON));
    values.into_iter().map(raise).collect()
}

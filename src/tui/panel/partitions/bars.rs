//! The bars and sparklines in the dashboard's per-partition load pane: each partition's share of
//! its topic's records, and its rate over time.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::widgets::Widget;

use super::{Partitions, Row, topics};
use crate::insight::skew::FLAG_FACTOR;
use crate::text::number;
use crate::tui::render::layout::{below, right_of};
use crate::tui::style::text;
use crate::tui::widget::bar::Gauge;
use crate::tui::widget::sparkline::Sparkline;

const HEADING: &str = "share";
/// The width of a share's percentage, if it is shown.
const VALUE_CELLS: u16 = 7;

/// A row's share of its topic.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Share {
    /// From 0 to 1.
    of_topic: f64,
    /// The ratio to the mean share.
    of_mean: f64,
}

/// Each row's share of its topic's current rate, or of its total if not all rates are sampled. All
/// are `None` if the sum is zero.
fn shares(rows: &[Row]) -> Vec<Option<Share>> {
    let rates: Option<Vec<f64>> = rows.iter().map(|row| row.records).collect();
    let totals = || rows.iter().map(|row| row.records_total as f64).collect();
    let values: Vec<f64> = rates.unwrap_or_else(totals);
    let sum: f64 = values.iter().sum();
    let share = |value: &f64| {
        (sum > 0.0).then(|| Share {
            of_topic: value / sum,
            of_mean: value / sum * rows.len() as f64,
        })
    };
    values.iter().map(share).collect()
}

impl Partitions<'_> {
    /// Draws a share bar for each of the rows with these indexes.
    pub(super) fn draw_bars(
        &self,
        row_indices: &[usize],
        has_totals: bool,
        area: Rect,
        buffer: &mut Buffer,
    ) {
        if area.width < 4 {
            return;
        }
        let value_cells = if area.width >= 14 { VALUE_CELLS } else { 0 };
        let styles = self.theme.styles;
        let all: Vec<_> = topics(&self.rows).flat_map(shares).collect();
        let shown: Vec<_> = row_indices.iter().map(|&index| all[index]).collect();
        if shown.iter().all(Option::is_none) {
            if !has_totals {
                self.draw_totals(row_indices, area, buffer);
            }
            return;
        }
        // A full bar is at least the share that is flagged, so an even load fills half of it.
        let full = |it: &Share| {
            it.of_topic
                .max((FLAG_FACTOR * it.of_topic / it.of_mean).min(1.0))
        };
        let largest = shown
            .iter()
            .flatten()
            .filter(|it| it.of_topic > 0.0)
            .map(full)
            .fold(0.0, f64::max);
        if HEADING.len() <= usize::from(area.width) {
            text::put(buffer, area, (0, 0), HEADING, styles.text.heading);
        }
        for (line, share) in below(area, 1).rows().zip(shown) {
            let Some(share) = share else { continue };
            let style: Style = if share.of_mean > FLAG_FACTOR {
                styles.tone.warn
            } else {
                styles.buffer.ready
            };
            if value_cells > 0 {
                let percent = format!("{:>6}", number::percent(share.of_topic));
                text::put(buffer, line, (0, 0), &percent, styles.text.plain);
            }
            (&Gauge {
                theme: self.theme,
                share: share.of_topic / largest,
                style,
            })
                .render(right_of(line, value_cells), buffer);
        }
    }

    /// In place of the shares of an idle topic: the records so far.
    fn draw_totals(&self, row_indices: &[usize], area: Rect, buffer: &mut Buffer) {
        let (area, styles) = (
            Rect {
                width: area.width.min(VALUE_CELLS),
                ..area
            },
            self.theme.styles.text,
        );
        text::put_right(buffer, area, 0, "total", styles.heading);
        for (y, &index) in (1..area.height).zip(row_indices) {
            let total = number::short(self.rows[index].records_total as f64);
            text::put_right(buffer, area, y, &total, styles.dim);
        }
    }

    /// Each row's records per second over the window, all on one scale.
    pub(super) fn draw_histories<'r>(
        &self,
        rows: impl Iterator<Item = &'r Row>,
        area: Rect,
        buffer: &mut Buffer,
    ) {
        let styles = self.theme.styles;
        if area.width < 8 {
            return;
        }
        let all = self
            .rows
            .iter()
            .flat_map(|row| row.history.iter().flatten());
        let largest = all.copied().fold(1.0_f64, f64::max);
        text::put(
            buffer,
            area,
            (0, 0),
            if area.width < 20 {
                "over time"
            } else {
                "records/s, over time"
            },
            styles.text.heading,
        );
        for (line, row) in below(area, 1).rows().zip(rows) {
            let sparkline = Sparkline {
                theme: self.theme,
                values: &row.history,
                top: largest,
            };
            sparkline.render(line, buffer);
        }
    }
}

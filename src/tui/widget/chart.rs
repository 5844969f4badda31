//! The terminal UI's time-series chart widget: lines and areas that differ by shape, with
//! thresholds, fault lines and labelled axes.

mod curve;
mod stack;
mod time_axis;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::widgets::Widget;

use crate::text::clock::Clock;
use crate::tui::state::zoom::TimeWindow;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use crate::tui::widget::raster::DOTS_Y;
use crate::tui::widget::timeline::{Mark, MarkKind};

pub(crate) use curve::{Curve, Stroke};
pub(crate) use stack::{Band, keep_peaks};
pub(crate) use time_axis::TimeAxis;

/// From this height on, tick labels have their own row.
const TALL: u16 = 9;
/// Fault lines are drawn only if the plot has this many cells for each.
const FAULT_LINE_CELLS: usize = 12;

/// The minimum, mean and maximum of a series over one dot column's time span.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Sample {
    /// Smallest.
    pub(crate) min: f64,
    /// Mean.
    pub mean: f64,
    /// Largest.
    pub(crate) max: f64,
}

impl Sample {
    /// A sample of a single value.
    pub const fn of(value: f64) -> Self {
        Self {
            min: value,
            mean: value,
            max: value,
        }
    }

    /// The sum of two samples.
    #[must_use]
    pub(crate) const fn plus(self, other: Self) -> Self {
        Self {
            min: self.min + other.min,
            mean: self.mean + other.mean,
            max: self.max + other.max,
        }
    }
}

/// A chart of values over simulated time.
#[derive(Debug)]
pub(crate) struct Chart<'a> {
    /// The colours and glyphs to draw with.
    pub theme: &'a Theme,
    /// The time range of the horizontal axis.
    pub(crate) window: TimeWindow,
    /// The value at the top; the bottom is 0.
    pub(crate) top: f64,
    /// Formats a value for the vertical axis.
    pub label: fn(f64) -> String,
    /// Values with a horizontal line.
    pub(crate) thresholds: &'a [f64],
    /// Marks on the time axis; faults have a vertical line, too.
    pub(crate) marks: &'a [Mark],
}

/// What a [`Chart`] draws between its axes.
#[derive(Debug, Default)]
pub(crate) struct Extras<'a> {
    /// Width of the axis labels that the samples were prepared for.
    pub(crate) label_width: u16,
    /// Stacked from the bottom up.
    pub(crate) bands: &'a [Band],
    pub(crate) curves: &'a [Curve<'a>],
    /// The run before a what-if, as a dim line below the curves.
    pub(crate) previous: &'a [Option<Sample>],
}

/// Cells that the vertical axis takes for labels of this width.
pub(crate) const fn axis_cells(label_width: u16) -> u16 {
    label_width + 1
}

/// Width of the plot itself inside `area`, so that callers can prepare two samples for each cell.
pub(crate) fn plot_columns(area: Rect, label_width: u16) -> u16 {
    area.width.saturating_sub(axis_cells(label_width))
}

impl Chart<'_> {
    /// Width of the widest label of the vertical axis.
    pub(crate) fn label_width(top: f64, label: fn(f64) -> String) -> u16 {
        [top, top / 2.0, 0.0]
            .map(|value| text::width(&label(value)))
            .into_iter()
            .fold(0, u16::max)
    }
}

impl Widget for &Chart<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        self.draw(&Extras::default(), area, buffer);
    }
}

impl Chart<'_> {
    pub(crate) fn draw(&self, extras: &Extras<'_>, area: Rect, buffer: &mut Buffer) {
        let area = area.intersection(buffer.area);
        if !self.has_data(extras) {
            text::put(buffer, area, (0, 0), "no data", self.theme.styles.text.dim);
            return;
        }
        let labels = Chart::label_width(self.top, self.label).max(extras.label_width);
        let axis_height = if area.height >= TALL { 2 } else { 1 };
        let plot = Rect {
            x: area.x + axis_cells(labels).min(area.width),
            y: area.y,
            width: plot_columns(area, labels),
            height: area.height.saturating_sub(axis_height),
        };
        if plot.width == 0 || plot.height == 0 {
            return;
        }
        self.draw_thresholds(plot, buffer);
        self.draw_faults(plot, buffer);
        self.draw_stack(extras.bands, plot, buffer);
        let previous = Curve {
            name: "before",
            samples: extras.previous,
            stroke: Stroke::Dashed,
            style: self.theme.styles.text.dim,
        };
        let previous = (!extras.previous.is_empty()).then_some(previous);
        self.draw_curves(previous.as_slice(), plot, buffer);
        self.draw_curves(extras.curves, plot, buffer);
        self.draw_axis_y(area, plot, buffer);
        let axis = TimeAxis {
            theme: self.theme,
            window: self.window,
            clock: Clock::default(),
            marks: self.marks,
        };
        axis.draw(
            Rect::new(plot.x, plot.bottom(), plot.width, axis_height),
            buffer,
        );
        let curves: Vec<_> = extras.curves.iter().chain(&previous).collect();
        for curve in &curves {
            self.label_curve(curve, &curves, plot, buffer);
        }
        self.label_thresholds(plot, buffer);
    }

    fn has_data(&self, extras: &Extras<'_>) -> bool {
        let curves = extras.curves.iter().flat_map(|curve| curve.samples);
        let mut bands = extras.bands.iter().flat_map(|band| &band.values);
        let has_values =
            curves.chain(extras.previous).any(Option::is_some) || bands.any(Option::is_some);
        has_values && self.top.is_finite() && self.top > 0.0
    }

    /// The dot row of a value, from the bottom.
    fn row(&self, value: f64, rows: usize) -> usize {
        if self.top <= 0.0 || value <= 0.0 {
            return 0;
        }
        let position = value / self.top * rows.saturating_sub(1) as f64;
        (position.round() as usize).min(rows.saturating_sub(1))
    }

    /// Each threshold that the axis reaches, with its line of the plot.
    fn threshold_lines(&self, plot: Rect) -> impl Iterator<Item = (f64, u16)> {
        let rows = usize::from(plot.height) * DOTS_Y;
        let shown = self.thresholds.iter().filter(|&&value| value <= self.top);
        shown.map(move |&value| (value, ((rows - 1 - self.row(value, rows)) / DOTS_Y) as u16))
    }

    fn draw_thresholds(&self, plot: Rect, buffer: &mut Buffer) {
        let dashes = self.theme.glyphs.threshold.repeat(plot.width.into());
        for (_, line) in self.threshold_lines(plot) {
            text::put(
                buffer,
                plot,
                (0, line),
                &dashes,
                self.theme.styles.chart.threshold,
            );
        }
    }

    /// Labels each threshold at the rightmost position that hides no data. One without room for its
    /// label is erased, because it would look like data.
    fn label_thresholds(&self, plot: Rect, buffer: &mut Buffer) {
        let style = self.theme.styles.chart.threshold;
        let glyphs = self.theme.glyphs;
        for (value, line) in self.threshold_lines(plot) {
            let label = format!(" warn {}", (self.label)(value));
            let width = text::width(&label);
            let is_free = |x| buffer[(plot.x + x, plot.y + line)].symbol() == glyphs.threshold;
            if let Some(end) = (width..=plot.width).rfind(|&end| (end - width..end).all(is_free)) {
                text::put(buffer, plot, (end - width, line), &label, style);
            } else {
                let dashes: Vec<_> = (0..plot.width).filter(|&x| is_free(x)).collect();
                for x in dashes {
                    buffer[(plot.x + x, plot.y + line)].reset();
                }
            }
        }
    }

    fn draw_faults(&self, plot: Rect, buffer: &mut Buffer) {
        let faults = self
            .marks
            .iter()
            .filter(|mark| mark.kind == MarkKind::Fault);
        let columns: Vec<u16> = faults
            .filter_map(|mark| self.window.column(mark.at, plot.width))
            .collect();
        // Too many lines would obscure the data. The axis still has their marks.
        if usize::from(plot.width) < columns.len() * FAULT_LINE_CELLS {
            return;
        }
        for column in columns {
            for y in plot.y..plot.bottom() {
                buffer[(plot.x + column, y)]
                    .set_symbol(self.theme.glyphs.fault_line)
                    .set_style(self.theme.styles.chart.fault);
            }
        }
    }

    fn draw_axis_y(&self, area: Rect, plot: Rect, buffer: &mut Buffer) {
        let glyphs = self.theme.glyphs;
        let style = self.theme.styles.chart.axis;
        let axis = plot.x - 1;
        for y in plot.y..plot.bottom() {
            buffer[(axis, y)].set_symbol(glyphs.axis_y).set_style(style);
        }
        let middle = (plot.height - 1) / 2;
        for row in 0..plot.height {
            let share = match row {
                0 => 1.0,
                row if row == middle
                    && plot.height >= 5
                    && (plot.height % 2 == 1 || plot.height >= 10) =>
                {
                    0.5
                }
                row if row + 1 == plot.height => 0.0,
                _ => continue,
            };
            let label = (self.label)(self.top * share);
            let label_area = Rect {
                width: axis - area.x,
                ..area
            };
            text::put_right(buffer, label_area, row, &label, style);
            buffer[(axis, plot.y + row)]
                .set_symbol(glyphs.axis_y_tick)
                .set_style(style);
        }
        buffer[(axis, plot.bottom())]
            .set_symbol(glyphs.axis_corner)
            .set_style(style);
    }
}

/// The largest mean among the samples, or 0.
pub(crate) fn peak(samples: &[Option<Sample>]) -> f64 {
    samples
        .iter()
        .flatten()
        .map(|it| it.mean)
        .fold(0.0, f64::max)
}

/// The smallest power of two that is at least `bytes`, and at least 2.
pub(crate) fn bytes_top(bytes: f64) -> f64 {
    let top = (bytes.ceil() as u64).max(2).checked_next_power_of_two();
    top.map_or(bytes, |top| top as f64)
}

/// The smallest round number that is at least `value`.
pub(crate) fn nice_top(value: f64) -> f64 {
    if !value.is_finite() || value <= 0.0 {
        return 1.0;
    }
    let mut scale = 1.0;
    while scale < value {
        scale *= 10.0;
    }
    while scale >= value * 10.0 {
        scale /= 10.0;
    }
    let steps = [0.1, 0.12, 0.15, 0.2, 0.25, 0.3, 0.4, 0.5, 0.6, 0.8, 1.0];
    steps
        .iter()
        .map(|step| step * scale)
        .find(|top| *top >= value * 0.999_999)
        .unwrap_or(scale)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_top_of_an_axis_is_round_and_never_too_low() {
        assert!((nice_top(0.41) - 0.5).abs() < 1e-9);
        assert!((nice_top(1.0) - 1.0).abs() < 1e-9);
        assert!((nice_top(1.07) - 1.2).abs() < 1e-9);
        for value in [1e-6, 0.003, 0.7, 12.0, 33_554_432.0] {
            let top = nice_top(value);
            assert!(top >= value * 0.999 && top <= value * 2.1, "{value} {top}");
        }
        assert!((nice_top(f64::NAN) - 1.0).abs() < 1e-9);
    }
}

//! The dashboard's accumulator fill pane: the Java producer's current use of `buffer.memory` by
//! batch state, and its history.
//!
//! It shows both the bytes allocated, in whole batches, and the bytes written into them. They
//! differ, and the allocated bytes decide when the pool is full.

mod read;
mod text_lines;

pub(super) use read::absence;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::BufferView;
use crate::text::number;
use crate::tui::layout::below;
use crate::tui::panel::Panel;
use crate::tui::panel::metrics::{self, Metrics};
use crate::tui::state::listing::Listing;
use crate::tui::state::scroll::Extent;
use crate::tui::state::zoom::TimeWindow;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use crate::tui::widget::bar::{Part, StackedBar};
use crate::tui::widget::chart::{Band, Chart, Curve, Extras, Sample, Stroke};
use crate::tui::widget::timeline::Mark;

/// Width of the labels of the vertical axis.
const LABEL_CELLS: u16 = 8;

/// The content of the accumulator fill pane.
#[derive(Debug)]
pub struct Fill<'a> {
    /// The colours and glyphs to draw with.
    pub theme: &'a Theme,
    /// The buffer pool's current state.
    pub buffer: BufferView,
    /// The number of application threads.
    pub threads: usize,
    /// The forecast of when the pool is full.
    pub(crate) outlook: Outlook,
    /// The chart's time range.
    pub(crate) window: TimeWindow,
    /// Marks on the time axis.
    pub(crate) marks: &'a [Mark],
    /// Alert thresholds, drawn as horizontal lines.
    thresholds: Vec<f64>,
    /// Bytes written into batches over the window, two samples per cell.
    pub written: Vec<Option<Sample>>,
    /// The axis maximum of the other branch's chart, so that both share one scale.
    pub(crate) top_beside: f64,
    /// All metrics of the client, if the pane is expanded.
    pub metrics: Option<Metrics<'a>>,
    first: u16,
    /// Why there is no client, if there is none.
    absence: Option<&'static str>,
    /// The history of each state, in the order of the bar.
    states: [Vec<Option<Sample>>; 4],
    /// The bytes in use before a what-if.
    previous: Vec<Option<Sample>>,
    /// The top of the axis: `buffer.memory`, or more if that was larger before a deploy.
    top: f64,
}

/// The two parts of a buffer's pane, which the flow view places apart.
pub(super) trait BufferPanel: Panel {
    /// Draws one line that the buffer's limit fills.
    fn draw_gauge(&self, line: Rect, buffer: &mut Buffer);

    /// Draws the legend and the history.
    fn draw_details(&self, area: Rect, buffer: &mut Buffer);

    /// Draws the gauge, two lines high in a tall area, and the details below it.
    fn draw_both(&self, area: Rect, buffer: &mut Buffer) {
        let height = if area.height >= 14 { 2 } else { 1 };
        for line in area.rows().take(height.into()) {
            self.draw_gauge(line, buffer);
        }
        self.draw_details(below(area, height), buffer);
    }
}

/// The forecast for the buffer pool.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outlook {
    /// Neither filling nor full.
    Steady,
    /// Filling, with two estimates of the time until it is full.
    FullIn {
        /// The estimate from the allocated bytes, in whole batches.
        by_batches: SimSpan,
        /// The estimate from the written bytes.
        by_bytes: SimSpan,
    },
    /// No batch has fitted since this time, which is zero if the event log does not have it.
    FullSince(SimTime),
}

/// Formats a value for the chart's vertical axis.
pub(crate) fn axis_label(value: f64) -> String {
    if value == 0.0 {
        "0".to_owned()
    } else {
        number::bytes_f64(value)
    }
}

impl Panel for Fill<'_> {
    fn value(&self, width: u16) -> Line<'static> {
        self.title_value(width)
    }

    fn listing(&self) -> Listing {
        metrics::listing(self.metrics.as_ref())
    }

    fn extent(&self, area: Rect) -> Extent {
        metrics::extent(self.metrics.as_ref(), area)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let area = area.intersection(buffer.area);
        if area.is_empty() {
            return;
        }
        let area = metrics::draw(self.metrics.as_ref(), self.first, area, buffer);
        self.draw_both(area, buffer);
    }
}

impl Fill<'_> {
    /// The value in the pane's title.
    pub fn title_value(&self, width: u16) -> Line<'static> {
        if let Some(absence) = self.absence {
            return Line::from(Span::styled(absence, self.theme.styles.text.dim));
        }
        let used = self
            .buffer
            .total_bytes
            .saturating_sub(self.buffer.available_bytes);
        let share = used as f64 / self.buffer.total_bytes.max(1) as f64;
        let style = match self.outlook {
            Outlook::FullSince(_) => self.theme.styles.tone.bad,
            _ if share > 0.8 => self.theme.styles.tone.warn,
            _ => self.theme.styles.frame.value,
        };
        let used = number::bytes(used);
        let total = number::bytes(self.buffer.total_bytes);
        let share = number::percent(share);
        let long = format!("{used} of {total}  {share}");
        let text = if text::width(&long) <= width {
            long
        } else {
            share
        };
        Line::from(Span::styled(text, style))
    }

    fn parts(&self) -> [(&'static str, Part); 4] {
        let glyphs = self.theme.glyphs;
        let styles = &self.theme.styles.buffer;
        let part = |value, glyph, style| Part {
            value,
            glyph,
            style,
        };
        let buffer = &self.buffer;
        [
            (
                "in flight",
                part(buffer.in_flight_bytes, glyphs.in_flight, styles.in_flight),
            ),
            (
                "ready",
                part(buffer.ready_bytes, glyphs.ready, styles.ready),
            ),
            ("open", part(buffer.open_bytes, glyphs.open, styles.open)),
            (
                "retrying",
                part(buffer.retrying_bytes, glyphs.retrying, styles.retrying),
            ),
        ]
    }

    fn free(&self) -> Part {
        Part {
            value: self.buffer.available_bytes,
            glyph: self.theme.glyphs.free,
            style: self.theme.styles.buffer.free,
        }
    }
}

impl BufferPanel for Fill<'_> {
    fn draw_gauge(&self, line: Rect, buffer: &mut Buffer) {
        let bar = StackedBar {
            parts: &self.parts().map(|(_, part)| part),
            total: self.buffer.total_bytes,
            rest: self.free(),
        };
        bar.render(line, buffer);
    }

    fn draw_details(&self, area: Rect, buffer: &mut Buffer) {
        if area.is_empty() {
            return;
        }

        let lines = match self.absence {
            Some(_) => vec![self.keys(area.width), Line::default()],
            None => self.text_lines(area),
        };
        text::put_lines(buffer, area, &lines);
        let used = lines.len() as u16;
        self.draw_history(
            below(area, used + u16::from(area.height >= used + 12)),
            buffer,
        );
    }
}

impl Fill<'_> {
    fn draw_history(&self, area: Rect, buffer: &mut Buffer) {
        if area.height < 3 {
            return;
        }

        let states = self.states.iter().zip(self.parts());
        let bands: Vec<_> = states
            .map(|(samples, (_, part))| Band::new(samples, part))
            .collect();
        // In a small chart, the line would hide much of the stack.
        let written = self.metrics.is_some().then_some(Curve {
            name: "written",
            samples: &self.written,
            stroke: Stroke::Thick,
            style: self.theme.styles.chart.reading,
        });
        let chart = Chart {
            theme: self.theme,
            window: self.window,
            top: self.top.max(self.top_beside),
            label: axis_label,
            thresholds: &self.thresholds,
            marks: self.marks,
        };
        let extras = Extras {
            label_width: LABEL_CELLS,
            bands: &bands,
            curves: written.as_slice(),
            previous: &self.previous,
        };
        chart.draw(&extras, area, buffer);
    }
}

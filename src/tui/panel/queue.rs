//! The dashboard's queue pane for a librdkafka producer: the messages held from `produce()` until
//! their delivery reports are polled, by state and over time.
//!
//! The queue is limited both by message count and by value bytes. The gauge shows the share of the
//! nearer limit, and the chart shows messages.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::command::screen::pane::Pane;
use crate::insight::observation::metrics::{Metric, OwnMetric};
use crate::kafka::rdkafka_metric::RdkafkaMetric;
use crate::sim::config::ClientConfig;
use crate::sim::view::QueueView;
use crate::text::number;
use crate::tui::layout::below;
use crate::tui::panel::Panel;
use crate::tui::panel::fill::{self, BufferPanel};
use crate::tui::panel::metrics::{self, Metrics};
use crate::tui::scene::Scene;
use crate::tui::state::listing::Listing;
use crate::tui::state::scroll::Extent;
use crate::tui::state::zoom::TimeWindow;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use crate::tui::widget::bar::{Part, StackedBar};
use crate::tui::widget::chart::{Band, Chart, Extras, Sample, keep_peaks, nice_top, plot_columns};
use crate::tui::widget::legend::{keys, legend};
use crate::tui::widget::timeline::Mark;

/// From this width on, words are spelled out.
const WIDTH_WIDE: u16 = 56;
/// Cells of the vertical axis' labels.
const LABEL_CELLS: u16 = 6;

/// The content of the librdkafka queue pane.
#[derive(Debug)]
pub(crate) struct Queue<'a> {
    theme: &'a Theme,
    view: QueueView,
    window: TimeWindow,
    marks: &'a [Mark],
    /// Alert thresholds, drawn as horizontal lines.
    thresholds: Vec<f64>,
    /// `msg_cnt` over the window, two samples a cell.
    queued: Vec<Option<Sample>>,
    /// Messages in flight, likewise.
    in_flight: Vec<Option<Sample>>,
    /// Messages whose report waits for `poll()`, likewise.
    reported: Vec<Option<Sample>>,
    /// `msg_cnt` before a what-if.
    previous: Vec<Option<Sample>>,
    /// The top of the axis, which two branches share.
    top: f64,
    /// Why there is no client, if there is none.
    absence: Option<&'static str>,
    metrics: Option<Metrics<'a>>,
    first: u16,
}

/// The largest sample of each cell.
fn peaks(mut samples: Vec<Option<Sample>>) -> Vec<Option<Sample>> {
    keep_peaks(std::slice::from_mut(&mut samples));
    samples
}

/// The top of the axis: the most messages that the queue can hold, at their expected size.
fn top(scene: &Scene<'_>) -> Option<f64> {
    let producer = scene.producer()?;
    let simulation = scene.session.simulation();
    let ClientConfig::Rdkafka(settings) = simulation.client_settings(producer) else {
        return None;
    };
    let loads = scene.config().producers[producer.index()].loads.iter();
    let smallest = loads.map(|it| it.mean_sizes().0).reduce(f64::min);
    let by_bytes =
        nice_top(settings.queue.value_bytes_max as f64 / smallest.unwrap_or(0.0).max(1.0));
    let capacity = settings
        .queue
        .messages_max
        .map_or(by_bytes, |it| by_bytes.min(it.into()));

    let metric = Metric::rdkafka(producer, RdkafkaMetric::MsgCnt);
    Some(capacity.max(scene.peak(metric)))
}

impl<'a> Queue<'a> {
    /// Reads the pane's current content.
    pub fn read(scene: &'a Scene<'a>, queue: QueueView, area: Rect) -> Self {
        let cells = plot_columns(area, LABEL_CELLS);
        let producer = scene.producer();
        let samples = |metric: Option<Metric>| {
            metric.map_or_else(Vec::new, |metric| scene.samples(metric, cells))
        };
        let client = |metric| producer.map(|p| Metric::rdkafka(p, metric));
        let metric_of = |kind| producer.map(|producer| Metric::own(producer, kind));
        Self {
            theme: scene.theme(),
            view: queue,
            window: scene.window(),
            marks: &scene.marks,
            thresholds: client(RdkafkaMetric::MsgCnt)
                .map_or_else(Vec::new, |metric| scene.thresholds(metric)),
            queued: peaks(samples(client(RdkafkaMetric::MsgCnt))),
            previous: client(RdkafkaMetric::MsgCnt).map_or_else(Vec::new, |metric| {
                peaks(scene.previous_samples(metric, cells))
            }),
            in_flight: samples(metric_of(OwnMetric::InFlightMessages)),
            reported: samples(metric_of(OwnMetric::ReportedMessages)),
            top: scene
                .other()
                .iter()
                .chain([scene])
                .filter_map(top)
                .fold(2.0, f64::max),
            absence: fill::absence(producer.map(|it| scene.view(it)).as_ref()),
            metrics: Metrics::if_shown(scene),
            first: scene.model.panes[Pane::Fill].scroll,
        }
    }

    /// The messages that would fill the queue, at the size of those in it.
    fn total(&self) -> u64 {
        match self.view.fill().0 {
            share if share > 0.0 => (self.view.messages as f64 / share).round() as u64,
            _ => self.view.messages_max.map_or(u64::MAX, u64::from),
        }
    }

    fn parts(&self) -> [(&'static str, Part); 5] {
        let glyphs = self.theme.glyphs;
        let styles = &self.theme.styles.buffer;
        let part = |value, glyph, style| Part {
            value,
            glyph,
            style,
        };
        let queue = &self.view;
        [
            (
                "in flight",
                part(queue.in_flight, glyphs.in_flight, styles.in_flight),
            ),
            ("waiting", part(queue.waiting, glyphs.ready, styles.ready)),
            (
                "retrying",
                part(queue.retrying, glyphs.retrying, styles.retrying),
            ),
            ("not polled", part(queue.reported, glyphs.open, styles.open)),
            (
                "no metadata",
                part(queue.unassigned, glyphs.ready, styles.open),
            ),
        ]
    }

    /// The history by state. Messages that await a retry or metadata count as waiting.
    fn bands(&self) -> [Band; 3] {
        let [in_flight, waiting, _, reported, _] = self.parts().map(|(_, part)| part);
        let remainder = |x: usize| {
            let others = self.in_flight[x]?.mean + self.reported[x]?.mean;
            Some(Sample::of(self.queued[x]?.mean - others))
        };
        let remainder: Vec<_> = (0..self.queued.len()).map(remainder).collect();
        [
            Band::new(&self.in_flight, in_flight),
            Band::new(&remainder, waiting),
            Band::new(&self.reported, reported),
        ]
    }

    fn free(&self) -> Part {
        Part {
            value: self.total().saturating_sub(self.view.messages),
            glyph: self.theme.glyphs.free,
            style: self.theme.styles.buffer.free,
        }
    }

    fn legend(&self, width: u16) -> Vec<Line<'static>> {
        if width < WIDTH_WIDE {
            // With their values, only two states would fit.
            let parts = self
                .parts()
                .map(|(name, part)| (part.glyph, name, part.style));
            return keys(self.theme, width, parts);
        }
        legend(self.theme, width, self.parts(), number::count)
    }

    /// The value bytes, the oldest message's age, and the reports that await `poll()`.
    fn contents(&self, width: u16) -> Line<'static> {
        let queue = &self.view;
        let dot = format!(" {} ", self.theme.glyphs.dot);
        let bytes = self.theme.plain(number::bytes(queue.value_bytes));
        let limit = format!(" of {}", number::bytes(queue.value_bytes_max));
        let mut line = Line::from(vec![bytes, self.theme.dim(limit)]);
        if width >= WIDTH_WIDE {
            line.push_span(self.theme.dim(" of values"));
        }
        if let Some(age) = queue.oldest_age {
            line.extend([
                self.theme.dim(dot.as_str()),
                self.theme.plain(number::span(age)),
                self.theme.dim(" old"),
            ]);
        }
        if queue.reported > 0 {
            let word = if width >= WIDTH_WIDE {
                " reports awaiting poll()"
            } else {
                " to poll"
            };
            line.extend([
                self.theme.dim(dot.as_str()),
                self.theme.plain(number::count(queue.reported)),
                self.theme.dim(word),
            ]);
        }
        line
    }
}

impl Panel for Queue<'_> {
    fn value(&self, width: u16) -> Line<'static> {
        let styles = self.theme.styles;
        if let Some(absence) = self.absence {
            return self.theme.dim(absence).into();
        }

        let queue = &self.view;
        let (share, _) = queue.fill();
        let style = match share {
            1.0.. => styles.tone.bad,
            0.8.. => styles.tone.warn,
            _ => styles.frame.value,
        };
        let used = if queue.messages_max.map(u64::from) == Some(self.total()) {
            let [count, most] = [queue.messages, self.total()].map(number::count);
            format!("{count} of {most} messages")
        } else {
            let [bytes, most] = [queue.value_bytes, queue.value_bytes_max].map(number::bytes);
            format!("{bytes} of {most}")
        };

        let share = number::percent(share);
        let long = format!("{used}  {share}");
        let text = if text::width(&long) <= width {
            long
        } else {
            share
        };
        Line::from(Span::styled(text, style))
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

impl BufferPanel for Queue<'_> {
    fn draw_gauge(&self, line: Rect, buffer: &mut Buffer) {
        let bar = StackedBar {
            parts: &self.parts().map(|(_, part)| part),
            total: self.total(),
            rest: self.free(),
        };
        bar.render(line, buffer);
    }

    fn draw_details(&self, area: Rect, buffer: &mut Buffer) {
        let mut lines = self.legend(area.width);
        if area.height >= 7 + lines.len() as u16 {
            lines.push(self.contents(area.width));
        }
        text::put_lines(buffer, area, &lines);

        let used = lines.len() as u16;
        let rest = below(area, used + u16::from(area.height >= used + 12));
        if rest.height < 3 {
            return;
        }
        let chart = Chart {
            theme: self.theme,
            window: self.window,
            top: self.top,
            label: number::short,
            thresholds: &self.thresholds,
            marks: self.marks,
        };
        let extras = Extras {
            label_width: LABEL_CELLS,
            bands: &self.bands(),
            curves: &[],
            previous: &self.previous,
        };
        chart.draw(&extras, rest, buffer);
    }
}

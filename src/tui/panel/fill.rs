//! What a producer's buffer holds now, by the state of its batches: the Java client's
//! `buffer.memory`, or librdkafka's queue. It stands below the expanded lane of pane 1.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::Panel;
use super::lanes::buffer::limit;
use super::metrics::Metrics;
use crate::command::screen::pane::Pane;
use crate::insight::observation::events::message::count;
use crate::insight::observation::metrics::Metric;
use crate::kafka::metric_name::ProducerMetric;
use crate::sim::view::{ProcessState, ProducerView};
use crate::text::number;
use crate::tui::layout::below;
use crate::tui::scene::Scene;
use crate::tui::state::listing::Listing;
use crate::tui::state::scroll::Extent;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use crate::tui::widget::bar::{Part, stacked};
use crate::tui::widget::legend::legend;

/// The states of a buffer, in bytes or in librdkafka's messages.
#[derive(Debug)]
pub(super) struct Contents<'a> {
    theme: &'a Theme,
    /// The error says why there is no client.
    view: Result<ProducerView, &'static str>,
}

/// The contents with their figures, above all metrics of the producer.
#[derive(Debug)]
pub(super) struct Details<'a> {
    contents: Contents<'a>,
    lines: Vec<Line<'static>>,
    metrics: Metrics<'a>,
    first: u16,
}

/// Why a producer has no client to show, if it has none.
pub(super) fn absence(view: &ProducerView) -> Option<&'static str> {
    match view.state {
        ProcessState::NotStarted => Some("not started"),
        ProcessState::Exited => Some("exited"),
        ProcessState::Closed => Some("closed"),
        ProcessState::Running | ProcessState::Paused => {
            (view.queue.is_none() && view.buffer.total_bytes == 0).then_some("no buffer")
        }
    }
}

/// The followed producer, or why there is no client to show.
pub(super) fn client(scene: &Scene<'_>) -> Result<ProducerView, &'static str> {
    let view = scene.view(scene.producer().ok_or("no producers")?);
    absence(&view).map_or(Ok(view), Err)
}

impl<'a> Contents<'a> {
    pub(super) fn read(scene: &Scene<'a>) -> Self {
        Self {
            theme: scene.theme(),
            view: client(scene),
        }
    }

    /// The value in the pane's title.
    pub(super) fn value(&self) -> Line<'static> {
        let view = match &self.view {
            Ok(view) => view,
            Err(absence) => return self.theme.dim(*absence).into(),
        };
        let text = format!("{} of {}", number::percent(view.fill().0), limit(view));
        Line::styled(text, self.theme.styles.frame.value)
    }

    fn parts(&self, view: &ProducerView) -> Vec<(&'static str, Part)> {
        let glyphs = self.theme.glyphs;
        let styles = &self.theme.styles.buffer;
        let [in_flight, ready, open, retrying] = [
            (glyphs.in_flight, styles.in_flight),
            (glyphs.ready, styles.ready),
            (glyphs.open, styles.open),
            (glyphs.retrying, styles.retrying),
        ];
        let states = match (view.queue, &view.buffer) {
            (Some(queue), _) => vec![
                ("in flight", queue.in_flight, in_flight),
                ("waiting", queue.waiting, ready),
                ("retrying", queue.retrying, retrying),
                ("not polled", queue.reported, open),
                ("no metadata", queue.unassigned, (glyphs.ready, styles.open)),
            ],
            (None, buffer) => vec![
                ("in flight", buffer.in_flight_bytes, in_flight),
                ("ready", buffer.ready_bytes, ready),
                ("open", buffer.open_bytes, open),
                ("retrying", buffer.retrying_bytes, retrying),
            ],
        };
        let part = |(name, value, (glyph, style))| {
            let part = Part {
                value,
                glyph,
                style,
            };
            (name, part)
        };
        states.into_iter().map(part).collect()
    }

    /// Draws one line that the buffer's limit fills.
    pub(super) fn draw_gauge(&self, area: Rect, buffer: &mut Buffer) {
        let (Ok(view), Some(line)) = (&self.view, area.rows().next()) else {
            return;
        };
        let total = match (view.queue, view.fill().0) {
            (None, _) => view.buffer.total_bytes,
            // As many messages of the present size as fit.
            (Some(queue), share) if share > 0.0 => (queue.messages as f64 / share).round() as u64,
            (Some(_), _) => u64::MAX,
        };
        let parts: Vec<_> = self.parts(view).into_iter().map(|it| it.1).collect();
        let rest = Part {
            value: total.saturating_sub(parts.iter().map(|it| it.value).sum()),
            glyph: self.theme.glyphs.free,
            style: self.theme.styles.buffer.free,
        };
        text::put_line(buffer, line, 0, &stacked(&parts, total, rest, line.width));
    }

    /// The legend of the gauge, and the sums. Java allocates whole batches, so its buffer can be
    /// full while little is written into it.
    fn lines(&self, width: u16) -> Vec<Line<'static>> {
        let Ok(view) = &self.view else {
            return Vec::new();
        };
        let buffer = &view.buffer;
        let (format, mut sums, age): (fn(u64) -> String, _, _) = if let Some(queue) = view.queue {
            let [used, most] = [queue.value_bytes, queue.value_bytes_max].map(number::bytes);
            let values = format!("{used} of {most} of values");
            let sums = vec![count(queue.messages, "message"), values];
            (number::count, sums, queue.oldest_age)
        } else {
            let allocated = buffer.total_bytes.saturating_sub(buffer.available_bytes);
            let batches = u64::from(buffer.batches);
            let sums = vec![
                format!("{} allocated", number::bytes(allocated)),
                format!("{} written", number::bytes(buffer.written_bytes)),
                number::count(batches) + number::plural(batches, " batch", " batches"),
            ];
            (number::bytes, sums, buffer.oldest_batch_age)
        };
        sums.extend(age.map(|it| format!("oldest {}", number::span(it))));

        let mut lines = legend(self.theme, width, self.parts(view), format);
        lines.push(self.theme.plain(sums.join(", ")).into());
        lines
    }
}

impl<'a> Details<'a> {
    pub(super) fn read(scene: &'a Scene<'a>, area: Rect) -> Self {
        let contents = Contents::read(scene);
        let mut lines = contents.lines(area.width);
        if let (Ok(view), Some(sums)) = (&contents.view, lines.last_mut()) {
            let free = Metric::client(view.index, ProducerMetric::BufferAvailableBytes);
            let alerts = scene.thresholds(free).into_iter();
            let used = alerts.map(|it| number::bytes_f64(view.buffer.total_bytes as f64 - it));
            sums.extend(used.map(|it| scene.theme().dim(format!(", alert at {it}"))));
        }
        Self {
            lines,
            contents,
            metrics: Metrics::read(scene),
            first: scene.model.panes[Pane::Fill].scroll,
        }
    }

    /// It follows the gauge, the figures and a blank line.
    fn table(&self, area: Rect) -> Rect {
        below(area, self.lines.len() as u16 + 2)
    }
}

impl Panel for Details<'_> {
    fn value(&self, _width: u16) -> Line<'static> {
        self.contents.value()
    }

    fn listing(&self) -> Listing {
        Metrics::listing()
    }

    fn extent(&self, area: Rect) -> Extent {
        super::list(self.metrics.lines(area.width), self.table(area).height)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let first = self.first.min(self.extent(area).scroll_max());
        let area = area.intersection(buffer.area);
        self.contents.draw_gauge(area, buffer);
        text::put_lines(buffer, below(area, 1), &self.lines);
        self.metrics.draw(self.table(area), first, buffer);
    }
}

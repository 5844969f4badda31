//! The dashboard's back-pressure pane for a librdkafka producer: `produce()` calls refused with
//! `_QUEUE_FULL`, and the time that threads wait for queue space.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use crate::command::screen::pane::Pane;
use crate::insight::observation::metrics::{Metric, OwnMetric};
use crate::sim::fact::BlockedOn;
use crate::sim::time::SimTime;
use crate::sim::view::{QueueView, ThreadState};
use crate::text::number::{self, plural};
use crate::tui::layout::below;
use crate::tui::panel::Panel;
use crate::tui::panel::wait::{
    LABEL_CELLS, TRUTH_SPAN, accepted, axis_label, ratio, restart, threads,
};
use crate::tui::scene::Scene;
use crate::tui::state::listing::Listing;
use crate::tui::state::scroll::Extent;
use crate::tui::state::zoom::TimeWindow;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use crate::tui::widget::chart::{Chart, Curve, Extras, Sample, Stroke, plot_columns};
use crate::tui::widget::timeline::Mark;

/// The content of the librdkafka back-pressure pane.
#[derive(Debug)]
pub(crate) struct Room<'a> {
    theme: &'a Theme,
    queue: QueueView,
    /// The share of thread time spent waiting for queue space, over the last second.
    share: Option<f64>,
    /// The number of waiting threads, and the start of the longest wait.
    waiting: (usize, Option<SimTime>),
    /// The accepted and the attempted records per second.
    rates: Option<[f64; 2]>,
    now: SimTime,
    window: TimeWindow,
    marks: &'a [Mark],
    /// Alert thresholds, drawn as horizontal lines.
    thresholds: Vec<f64>,
    history: Vec<Option<Sample>>,
    /// The history of the run before a what-if.
    previous: Vec<Option<Sample>>,
    /// What a restart waits for.
    restart: Option<Line<'static>>,
    threads: Vec<Line<'static>>,
    first: u16,
}

impl<'a> Room<'a> {
    /// Reads the pane's current content.
    pub fn read(scene: &'a Scene<'a>, queue: QueueView, area: Rect) -> Self {
        let producer = scene.producer();
        let share = producer.map(|producer| Metric::own(producer, OwnMetric::TrueWaitShare));
        let cells = plot_columns(area, LABEL_CELLS);
        let views = producer.map_or_else(Vec::new, |producer| scene.view(producer).threads);
        let since: Vec<SimTime> = views
            .iter()
            .filter_map(|thread| match thread.state {
                ThreadState::Blocked {
                    on: BlockedOn::Room | BlockedOn::Reports,
                    since,
                } => Some(since),
                _ => None,
            })
            .collect();
        Self {
            theme: scene.theme(),
            queue,
            share: share.and_then(|metric| scene.recent(metric, TRUTH_SPAN)),
            waiting: (since.len(), since.iter().min().copied()),
            rates: producer.and_then(|producer| {
                let loops = scene.last(Metric::own(producer, OwnMetric::LoopRate))?;
                Some([loops, scene.view(producer).rate_asked])
            }),
            now: scene.now(),
            window: scene.window(),
            marks: &scene.marks,
            thresholds: share.map_or_else(Vec::new, |metric| scene.thresholds(metric)),
            history: share.map_or_else(Vec::new, |metric| scene.samples(metric, cells)),
            previous: share.map_or_else(Vec::new, |it| scene.previous_samples(it, cells)),
            restart: restart(scene),
            threads: threads::lines(scene),
            first: scene.model.panes[Pane::Wait].scroll,
        }
    }

    /// Calls that were refused.
    fn refused(&self) -> Line<'static> {
        let styles = self.theme.styles;
        let style = if self.queue.full > 0 {
            styles.tone.warn
        } else {
            styles.text.dim
        };
        Line::from(vec![
            Span::styled(number::count(self.queue.full), style),
            Span::styled(" _QUEUE_FULL from produce()", styles.text.dim),
        ])
    }

    fn shared(&self) -> Line<'static> {
        let styles = self.theme.styles;
        let key = Stroke::Thick.key(self.theme);
        let percent = ratio(self.share);
        Line::from(vec![
            Span::styled(key, styles.chart.truth),
            Span::styled(format!(" {percent:>5}"), styles.text.strong),
            Span::styled(" of thread time blocked", styles.text.dim),
        ])
    }

    /// The waiting threads, or else the accepted rate.
    fn status_line(&self) -> Line<'static> {
        let styles = self.theme.styles;
        if let Some(restart) = &self.restart {
            return restart.clone();
        }
        let (count, since) = self.waiting;
        if let Some(since) = since {
            let threads = count.to_string() + plural(count, " thread waits", " threads wait");
            let waited = number::span(self.now.since(since));
            return Line::from(vec![
                Span::styled(threads, styles.tone.warn),
                Span::styled(" for space, ", styles.text.dim),
                Span::styled(waited, styles.tone.warn),
            ]);
        }
        match self.rates {
            Some(rates) => accepted(self.theme, rates).into(),
            None => Line::from(Span::styled("no blocked threads", styles.text.dim)),
        }
    }
}

impl Panel for Room<'_> {
    fn value(&self, _width: u16) -> Line<'static> {
        let styles = self.theme.styles;
        let style = if self.queue.full > 0 {
            styles.tone.warn
        } else {
            styles.frame.value
        };
        Line::from(vec![
            Span::styled("_QUEUE_FULL ", styles.text.dim),
            Span::styled(number::count(self.queue.full), style),
        ])
    }

    fn listing(&self) -> Listing {
        threads::listing(&self.threads)
    }

    fn extent(&self, area: Rect) -> Extent {
        threads::extent(&self.threads, area)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let area = area.intersection(buffer.area);
        if area.is_empty() {
            return;
        }
        let area = threads::draw(&self.threads, self.first, area, buffer);
        // The title has the refusals too.
        let lines = [self.refused(), self.shared(), self.status_line()];
        let lines = match area.height {
            ..7 => &lines[1..2],
            7..9 => &lines[1..],
            _ => &lines,
        };
        text::put_lines(buffer, area, lines);
        let rest = below(area, lines.len() as u16 + u16::from(area.height >= 12));
        if rest.height < 3 {
            return;
        }
        let curves = [Curve {
            // The line above the chart names its only curve.
            name: "",
            samples: &self.history,
            stroke: Stroke::Thick,
            style: self.theme.styles.chart.truth,
        }];
        let chart = Chart {
            theme: self.theme,
            window: self.window,
            top: 1.0,
            label: axis_label,
            thresholds: &self.thresholds,
            marks: self.marks,
        };
        let extras = Extras {
            label_width: LABEL_CELLS,
            bands: &[],
            curves: &curves,
            previous: &self.previous,
        };
        chart.draw(&extras, rest, buffer);
    }
}

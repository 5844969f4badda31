//! The dashboard's wait pane: the Java producer's `bufferpool-wait-ratio` as the client reports it,
//! and the actual share of time that threads wait for `buffer.memory`.
//!
//! The client counts a wait when it ends, over two windows of 30 s: the metric climbs late, falls
//! while a thread stays blocked, and then jumps. It sums the waits of all threads, so the pane
//! shows the actual share as such a sum too.

pub(super) mod threads;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use crate::command::screen::pane::Pane;
use crate::compact::Sort;
use crate::insight::measurement::pipeline::restart_text;
use crate::insight::observation::metrics::{Metric, OwnMetric};
use crate::insight::observation::names;
use crate::kafka::metric_name::ProducerMetric;
use crate::sim::config::RATE_MAX;
use crate::sim::fact::BlockedOn;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{ProducerView, ThreadState};
use crate::text::number::{self, plural};
use crate::tui::layout::below;
use crate::tui::panel::{Panel, fill};
use crate::tui::scene::Scene;
use crate::tui::state::listing::Listing;
use crate::tui::state::scroll::Extent;
use crate::tui::state::zoom::TimeWindow;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use crate::tui::widget::chart::{
    Chart, Curve, Extras, Sample, Stroke, nice_top, peak, plot_columns,
};
use crate::tui::widget::timeline::Mark;

/// The content of the wait pane.
#[derive(Debug)]
pub struct Wait<'a> {
    /// The colours and glyphs to draw with.
    pub theme: &'a Theme,
    /// The reported ratio, if the client has one.
    pub metric: Option<f64>,
    /// The mean share of the last second that a thread was blocked, if it is known.
    pub(crate) truth: Option<f64>,
    /// The metric's sample windows as text: `2 × 30 s`.
    pub(crate) metric_window: String,
    /// Threads that wait for memory, the longest first: since when, and for how many bytes.
    pub(crate) waits: Vec<MemoryWait>,
    /// `max.block.ms`.
    pub(crate) max_block: SimSpan,
    /// The accepted and the attempted records per second.
    pub(crate) rates: Option<[f64; 2]>,
    /// The current simulated time.
    pub now: SimTime,
    /// The chart's time range.
    pub(crate) window: TimeWindow,
    /// Marks on the time axis.
    pub(crate) marks: &'a [Mark],
    /// Thresholds, drawn as horizontal lines.
    thresholds: Vec<f64>,
    /// The reported ratio over the window, two samples per cell.
    pub(crate) metric_history: Vec<Option<Sample>>,
    /// That share over the window, two samples per cell.
    pub(crate) truth_history: Vec<Option<Sample>>,
    /// The least maximum of the axis, which holds every value so far in both branches.
    pub(crate) top_beside: f64,
    /// Each application thread's state, if the pane is expanded.
    pub threads: Vec<Line<'static>>,
    first: u16,
    /// The number of application threads.
    thread_count: f64,
    /// The actual ratio before a what-if.
    previous: Vec<Option<Sample>>,
    /// What a restart waits for.
    restart: Option<Line<'static>>,
    /// Why there is no client, if there is none.
    absence: Option<&'static str>,
}

/// A thread in `BufferPool.allocate`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct MemoryWait {
    /// The start of the wait.
    pub since: SimTime,
    /// The bytes requested.
    pub bytes: u64,
}

/// Formats a value for the chart's vertical axis.
pub(crate) fn axis_label(value: f64) -> String {
    match value {
        ..10.0 => number::ratio(value),
        10.0..100.0 => format!("{value:.1}"),
        _ => format!("{value:.0}"),
    }
}

/// The top of the chart's vertical axis for these values.
pub(crate) fn axis_top(histories: [&[Option<Sample>]; 2]) -> f64 {
    top_for(histories.map(peak).into_iter().fold(0.0, f64::max))
}

/// 1, unless a value needs more. A wait that straddles two samples can add a few percent.
pub(super) fn top_for(largest: f64) -> f64 {
    if largest <= 1.05 {
        1.0
    } else {
        nice_top(largest)
    }
}

/// A history of one thread's mean share, as the sum of all threads.
fn summed(history: &[Option<Sample>], threads: f64) -> Vec<Option<Sample>> {
    let sum = |it: Sample| Sample {
        min: it.min * threads,
        mean: it.mean * threads,
        max: it.max * threads,
    };
    history.iter().map(|it| it.map(sum)).collect()
}

/// The wait ratio from which the application is noticeably slowed.
const SHARE_WARNED: f64 = 0.1;
/// The span over which the actual ratio is averaged.
pub(super) const TRUTH_SPAN: SimSpan = SimSpan::from_seconds(1);
/// A wait at least this long is shown individually.
const LONG_WAIT: SimSpan = SimSpan::from_seconds(1);
/// From this share of thread time on, waits are not called intermittent.
const CONSTANT_SHARE: f64 = 0.9;
/// The width of the vertical axis' labels, which have two decimals.
pub(super) const LABEL_CELLS: u16 = 4;

impl<'a> Wait<'a> {
    /// Reads the pane's current content.
    pub fn read(scene: &'a Scene<'a>, area: Rect) -> Self {
        let reported = |it| Metric::client(it, ProducerMetric::BufferpoolWaitRatio);
        let actual = |it| Metric::own(it, OwnMetric::TrueWaitShare);
        let producer = scene.producer();
        let settings =
            producer.and_then(|it| scene.session.simulation().client_settings(it).java());
        let cells = plot_columns(area, LABEL_CELLS);
        let metric = producer.and_then(|producer| {
            let simulation = scene.session.simulation();
            simulation.producer_metric(producer, ProducerMetric::BufferpoolWaitRatio)
        });
        let truth = producer.and_then(|producer| scene.recent(actual(producer), TRUTH_SPAN));
        let view = producer.map(|producer| scene.view(producer));
        let loads = producer
            .iter()
            .flat_map(|it| &scene.config().producers[it.index()].loads);
        let thread_count = f64::from(loads.map(|it| it.threads).sum::<u32>().max(1));
        let peak = |metric: Option<Metric>| metric.map_or(0.0, |it| scene.peak(it));

        Self {
            thread_count,
            absence: fill::absence(view.as_ref()),
            theme: scene.theme(),
            metric: metric.filter(|value| value.is_finite()),
            truth,
            metric_window: settings.map_or_else(String::new, |settings| {
                let window = SimSpan::from_millis(settings.metrics.sample_window_ms);
                format!(
                    "{} {} {} s",
                    settings.metrics.num_samples,
                    scene.theme().glyphs.times,
                    window.as_seconds(),
                )
            }),
            waits: view.as_ref().map_or_else(Vec::new, memory_waits),
            max_block: settings.map_or(SimSpan::ZERO, |settings| {
                SimSpan::from_millis(settings.max_block_ms)
            }),
            rates: producer.and_then(|producer| {
                let loops = scene.last(Metric::own(producer, OwnMetric::LoopRate))?;
                Some([loops, view.as_ref()?.rate_asked])
            }),
            now: scene.now(),
            window: scene.window(),
            marks: &scene.marks,
            thresholds: producer
                .map_or_else(Vec::new, |producer| scene.thresholds(reported(producer))),
            metric_history: scene.of_producer(reported, cells),
            truth_history: scene.of_producer(actual, cells),
            top_beside: top_for(
                peak(producer.map(reported)).max(peak(producer.map(actual)) * thread_count),
            ),
            previous: producer
                .map_or_else(Vec::new, |it| scene.previous_samples(actual(it), cells)),
            restart: restart(scene),
            threads: threads::lines(scene),
            first: scene.model.panes[Pane::Wait].scroll,
        }
    }
}

/// Why nothing is sent while the client is replaced.
pub(super) fn restart(scene: &Scene<'_>) -> Option<Line<'static>> {
    let simulation = scene.session.simulation();
    let producer = scene
        .producer()
        .filter(|&it| simulation.restart(it).is_some())?;
    let text = restart_text(simulation, &scene.view(producer))?;
    Some(Span::styled(text, scene.theme().styles.tone.warn).into())
}

/// `5,975/s of 10,000/s accepted`. A script and an unlimited load have no target rate.
pub(super) fn accepted(theme: &Theme, [rate, target]: [f64; 2]) -> Vec<Span<'static>> {
    let mut spans = vec![theme.plain(number::rate(rate))];
    if 0.0 < target && target < RATE_MAX as f64 {
        spans.extend([theme.dim(" of "), theme.plain(number::rate(target))]);
    }
    spans.push(theme.dim(" accepted"));
    spans
}

pub(super) fn ratio(value: Option<f64>) -> String {
    value.map_or_else(|| "no data".to_owned(), number::ratio)
}

/// Threads that wait for memory, the longest first.
fn memory_waits(view: &ProducerView) -> Vec<MemoryWait> {
    let mut waits: Vec<MemoryWait> = view
        .threads
        .iter()
        .filter_map(|thread| match thread.state {
            ThreadState::Blocked {
                on: BlockedOn::Memory { bytes },
                since,
            } => Some(MemoryWait {
                since,
                bytes: u64::from(bytes),
            }),
            _ => None,
        })
        .collect();
    waits.stable_sort_by_key(|wait| wait.since);
    waits
}

impl Panel for Wait<'_> {
    fn value(&self, width: u16) -> Line<'static> {
        let mut value = self.title_value();
        if usize::from(width) < value.width() {
            value.spans.truncate(1);
        }
        value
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
        let heading = self.heading(area);
        for (y, line) in (0..).zip(&heading) {
            text::put_line_cut(buffer, area, y, line, self.theme.glyphs.ellipsis);
        }
        let rest = below(area, heading.len() as u16 + u16::from(area.height >= 16));
        if rest.height < 3 {
            return;
        }

        let sums = summed(&self.truth_history, self.thread_count);
        let [reported, actual] = self.curves(&sums);
        let chart = Chart {
            theme: self.theme,
            window: self.window,
            top: axis_top([&self.metric_history, &sums]).max(self.top_beside),
            label: axis_label,
            thresholds: &self.thresholds,
            marks: self.marks,
        };
        let extras = Extras {
            label_width: LABEL_CELLS,
            bands: &[],
            curves: &[actual, reported],
            previous: &summed(&self.previous, self.thread_count),
        };
        chart.draw(&extras, rest, buffer);
    }
}

impl Wait<'_> {
    /// The value in the pane's title.
    pub fn title_value(&self) -> Line<'static> {
        let styles = self.theme.styles;
        if let Some(absence) = self.absence {
            return Line::from(Span::styled(absence, styles.text.dim));
        }
        let style = match self.truth {
            Some(truth) if truth >= SHARE_WARNED => styles.tone.warn,
            _ => styles.frame.value,
        };
        Line::from(vec![
            Span::styled(ratio(self.metric), styles.frame.value),
            Span::styled("  actual ", styles.text.dim),
            Span::styled(ratio(self.actual()), style),
        ])
    }

    /// The actual ratio in the metric's unit.
    fn actual(&self) -> Option<f64> {
        self.truth.map(|it| it * self.thread_count)
    }

    /// The reported and the actual ratio.
    fn curves<'c>(&'c self, actual: &'c [Option<Sample>]) -> [Curve<'c>; 2] {
        let styles = self.theme.styles.chart;
        [
            Curve {
                name: "reported",
                samples: &self.metric_history,
                stroke: Stroke::Thick,
                style: styles.reading,
            },
            Curve {
                name: "actual",
                samples: actual,
                stroke: Stroke::Thin,
                style: styles.truth,
            },
        ]
    }

    /// The lines above the chart. The legend explains the curves if there is space.
    fn heading(&self, area: Rect) -> Vec<Line<'static>> {
        let styles = self.theme.styles.text;
        let key = |curve: Curve<'_>, value: Option<f64>| {
            let value = value.map_or_else(|| self.theme.glyphs.none.to_owned(), number::ratio);
            Line::from(vec![
                Span::styled(curve.stroke.key(self.theme), curve.style),
                Span::styled(format!(" {} ", curve.name), styles.dim),
                Span::styled(value + " ", styles.strong),
            ])
        };
        let [reported, actual] = self.curves(&[]);
        let mut reported = key(reported, self.metric);
        let mut actual = key(actual, self.actual());
        let unit = (self.thread_count > 1.0).then(|| {
            Line::styled(
                format!("both are sums of {} threads", self.thread_count),
                styles.dim,
            )
        });

        let mut lines = Vec::new();
        if area.height < 12 || area.width < 50 {
            reported.extend(actual);
            lines.push(reported);
        } else {
            let window = format!(" finished waits over {}", self.metric_window);
            reported.push_span(Span::styled(window, styles.dim));
            actual.spans.insert(2, Span::raw("  "));
            actual.push_span(Span::styled(
                " share of the last second blocked",
                styles.dim,
            ));
            lines.extend([reported, actual]);
        }
        lines.extend(unit);
        // The flow view shows the blocked threads too, so a low pane gives this line to the chart.
        if !(4..9).contains(&area.height) {
            lines.push(self.waiting(area.width));
        }
        lines
    }

    /// One line on the waiting threads. Short waits are summarised, or the line would flicker.
    fn waiting(&self, width: u16) -> Line<'static> {
        let styles = self.theme.styles;
        if let Some(absence) = self.absence {
            return self.theme.dim(absence).into();
        }
        if let Some(restart) = &self.restart {
            return restart.clone();
        }
        let long = |wait: &&MemoryWait| self.now.since(wait.since) >= LONG_WAIT;
        let Some(first) = self.waits.first().filter(long) else {
            return self.rates_line(width);
        };
        let waited = self.now.since(first.since);
        let count = self.waits.len();
        let threads = count.to_string() + plural(count, " thread waits", " threads wait");
        let style = if waited.as_nanos() > self.max_block.as_nanos() / 2 {
            styles.tone.bad
        } else {
            styles.tone.warn
        };
        let mut line = Line::from(vec![
            Span::styled(threads, style),
            Span::styled(" for ", styles.text.dim),
            Span::styled(
                format!("{} B", number::count(first.bytes)),
                styles.text.plain,
            ),
            Span::styled(", ", styles.text.dim),
            Span::styled(number::span(waited), style),
            Span::styled(
                format!(" of {}", number::span(self.max_block)),
                styles.text.dim,
            ),
        ]);
        if usize::from(width) < line.width() {
            // Drop the byte count to keep the duration.
            line.spans.drain(1..3);
        }
        line
    }
}

impl Wait<'_> {
    fn rates_line(&self, width: u16) -> Line<'static> {
        let styles = self.theme.styles;
        match (self.truth, self.rates) {
            (Some(truth), Some(rates)) if truth > 0.0 => {
                let waits = if width < 48 {
                    "waits"
                } else if CONSTANT_SHARE <= truth {
                    "constant waits"
                } else {
                    "intermittent waits"
                };
                let lead = [Span::styled(waits, styles.tone.warn), self.theme.dim(": ")];
                lead.into_iter()
                    .chain(accepted(self.theme, rates))
                    .collect()
            }
            _ => Line::from(self.theme.dim("no thread is waiting for memory")),
        }
    }
}

/// What the pane shows, as the first link of an explanation.
pub(crate) struct Reading {
    pub(crate) text: String,
    pub(crate) is_blocked: bool,
}

impl Reading {
    /// `None` if both ratios round to zero.
    pub(crate) fn of(scene: &Scene<'_>) -> Option<Self> {
        const SHOWN_MIN: f64 = 0.005;
        let name = names::producer(scene.config(), scene.producer()?);
        let pane = Wait::read(scene, Rect::ZERO);
        let reported = format!(
            "bufferpool-wait-ratio reports {}, from the finished waits of {}",
            ratio(pane.metric),
            pane.metric_window
        );
        let share = pane.truth.filter(|it| *it >= SHOWN_MIN);
        let text = match share
            .map(|it| format!("was blocked for {:.0}% of the last second", it * 100.0))
        {
            Some(blocked) if scene.queue().is_some() => {
                format!("{name} {blocked}, because its queue is full")
            }
            Some(blocked) => {
                format!("send() of {name} {blocked}, because the buffer is full; {reported}")
            }
            None if pane.metric >= Some(SHOWN_MIN) => {
                format!("send() of {name} no longer waits for the buffer; {reported}")
            }
            None => return None,
        };
        Some(Self {
            text,
            is_blocked: share.is_some(),
        })
    }
}

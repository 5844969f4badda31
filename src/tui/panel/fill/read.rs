//! Reads the accumulator fill pane's data from the session: the buffer pool's history, the chart's
//! scale, and the forecast of when `buffer.memory` runs out.

use ratatui::layout::Rect;

use super::{Fill, LABEL_CELLS, Outlook};
use crate::command::screen::pane::Pane;
use crate::insight::measurement::obstacle::BACKED_UP;
use crate::insight::observation::metrics::series::Series;
use crate::insight::observation::metrics::{Metric, OwnMetric};
use crate::kafka::metric_name::ProducerMetric;
use crate::sim::fact::Fact;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{BufferView, ProcessState, ProducerView};
use crate::tui::panel::metrics::Metrics;
use crate::tui::scene::Scene;
use crate::tui::widget::chart::{Sample, keep_peaks, plot_columns};

/// Time over which the pool's growth is measured.
const OUTLOOK_SPAN: SimSpan = SimSpan::from_seconds(2);
/// A pool still counts as full for this time after a wait, while less than this share is free.
const FULL_GRACE: SimSpan = SimSpan::from_seconds(1);
const FULL_SLACK: f64 = 0.2;
/// A pool that fills more slowly than in this time is called steady.
const OUTLOOK_MAX: SimSpan = SimSpan::from_seconds(600);

/// In the order of the bar.
const STATES: [OwnMetric; 4] = [
    OwnMetric::InFlightBytes,
    OwnMetric::ReadyBytes,
    OwnMetric::OpenBytes,
    OwnMetric::RetryingBytes,
];

impl<'a> Fill<'a> {
    /// Reads the pane's current content.
    pub fn read(scene: &'a Scene<'a>, area: Rect) -> Self {
        let producer = scene.producer();
        let view = producer.map(|producer| scene.view(producer));
        let buffer = view
            .as_ref()
            .map_or_else(BufferView::default, |view| view.buffer);
        let cells = plot_columns(area, LABEL_CELLS);
        let total = buffer.total_bytes as f64;
        Self {
            theme: scene.theme(),
            buffer,
            absence: absence(view.as_ref()),
            top: top(scene),
            threads: view.map_or(0, |view| view.threads.len()),
            outlook: producer.map_or(Outlook::Steady, |producer| {
                outlook(scene, producer, &buffer)
            }),
            window: scene.window(),
            marks: &scene.marks,
            thresholds: thresholds(scene, total),
            written: scene.of_producer(|it| Metric::own(it, OwnMetric::WrittenBytes), cells),
            top_beside: scene.other().map_or(0.0, |other| top(&other)),
            states: states(scene, cells),
            previous: previous(scene, cells),
            metrics: Metrics::if_shown(scene),
            first: scene.model.panes[Pane::Fill].scroll,
        }
    }
}

/// Why a producer has no client to show, if it has none.
pub(in crate::tui::panel) fn absence(view: Option<&ProducerView>) -> Option<&'static str> {
    let Some(view) = view else {
        return Some("no producers");
    };
    match view.state {
        ProcessState::NotStarted => Some("not started"),
        ProcessState::Exited => Some("exited"),
        ProcessState::Closed => Some("closed"),
        ProcessState::Running | ProcessState::Paused => {
            (view.queue.is_none() && view.buffer.total_bytes == 0).then_some("no buffer")
        }
    }
}

fn states(scene: &Scene<'_>, cells: u16) -> [Vec<Option<Sample>>; 4] {
    let mut states = STATES.map(|state| scene.of_producer(|it| Metric::own(it, state), cells));
    keep_peaks(&mut states);
    states
}

/// The bytes in use in the run before a what-if.
fn previous(scene: &Scene<'_>, cells: u16) -> Vec<Option<Sample>> {
    let Some(producer) = scene.producer() else {
        return Vec::new();
    };
    let mut states = STATES.map(|it| scene.previous_samples(Metric::own(producer, it), cells));
    keep_peaks(&mut states);
    let used = |x: usize| states.iter().filter_map(|it| it[x]).reduce(Sample::plus);
    (0..states[0].len()).map(used).collect()
}

/// The bytes in use at which alerts fire.
fn thresholds(scene: &Scene<'_>, total: f64) -> Vec<f64> {
    let available = |it| scene.thresholds(Metric::client(it, ProducerMetric::BufferAvailableBytes));
    let limits = scene.producer().into_iter().flat_map(available);
    limits
        .map(|left| total - left)
        .filter(|&used| used > 0.0)
        .collect()
}

/// The largest `buffer.memory` that the producer has had, even while it has no client.
fn top(scene: &Scene<'_>) -> f64 {
    let Some(producer) = scene.producer() else {
        return 0.0;
    };
    let settings = scene.session.simulation().client_settings(producer).java();
    let earlier = scene.peak(Metric::client(
        producer,
        ProducerMetric::BufferAvailableBytes,
    ));
    settings
        .map_or(0.0, |it| it.buffer_memory as f64)
        .max(earlier)
}

/// Forecasts when a producer's pool will be full.
fn outlook(scene: &Scene<'_>, producer: ProducerIndex, buffer: &BufferView) -> Outlook {
    let insight = scene.session.insight();
    let client = scene.session.simulation().client_settings(producer);
    let Some(settings) = client.java() else {
        return Outlook::Steady;
    };
    if buffer.total_bytes == 0 {
        // No client: the process has not started, or is gone.
        return Outlook::Steady;
    }
    // A full pool fluctuates: a response frees some batches, and new records take them again.
    let waited = scene.recent(Metric::own(producer, OwnMetric::TrueWaitShare), FULL_GRACE);
    let no_batch_fits = buffer.available_bytes < u64::from(settings.batch_size);
    let is_nearly_full = (buffer.available_bytes as f64) < FULL_SLACK * buffer.total_bytes as f64;
    if no_batch_fits || buffer.waiting_threads > 0 || (is_nearly_full && waited > Some(0.0)) {
        return full_since(scene, producer, settings.batch_size.into());
    }
    // A buffer of young batches only fluctuates.
    let age_min = (client.linger() + BACKED_UP).min(OUTLOOK_SPAN);
    if buffer.oldest_batch_age.is_none_or(|age| age < age_min) {
        return Outlook::Steady;
    }
    let available = insight.client_series(producer, ProducerMetric::BufferAvailableBytes);
    let written = insight.own_series(producer, OwnMetric::WrittenBytes);
    let (Some(available), Some(written)) = (available, written) else {
        return Outlook::Steady;
    };
    let now = scene.now();
    let before = now - OUTLOOK_SPAN;
    let growth = |series: &Series| {
        let columns = series.columns(before, now + SimSpan::from_nanos(1), 2);
        Some(
            (columns.last()?.mean()? - columns.first()?.mean()?)
                / (OUTLOOK_SPAN.as_seconds() / 2.0),
        )
    };
    let left = |free: f64, rate: Option<f64>| {
        let seconds = free / rate.filter(|rate| *rate > 0.0)?;
        let span = SimSpan::from_nanos((seconds.max(0.0) * 1e9) as u64);
        (span <= OUTLOOK_MAX).then_some(span)
    };
    let by_batches = left(
        buffer.available_bytes as f64,
        growth(available).map(|rate| -rate),
    );
    let by_bytes = left(
        buffer.total_bytes.saturating_sub(buffer.written_bytes) as f64,
        growth(written),
    );
    match (by_batches, by_bytes) {
        (Some(by_batches), Some(by_bytes)) => Outlook::FullIn {
            by_batches,
            by_bytes,
        },
        _ => Outlook::Steady,
    }
}

/// The start of the pool's latest period of exhaustion, from the event log. Periods count as one
/// if no batch of `batch_bytes` fitted between them.
fn full_since(scene: &Scene<'_>, producer: ProducerIndex, batch_bytes: f64) -> Outlook {
    let exhausted = Fact::PoolExhausted { producer };
    let insight = scene.session.insight();
    let available = insight.client_series(producer, ProducerMetric::BufferAvailableBytes);
    let has_stayed_full = |&since: &SimTime| {
        available.is_some_and(|series| {
            let buckets = series.columns(since + series.bucket_span().times(2), scene.now(), 1);
            buckets
                .iter()
                .all(|bucket| !bucket.is_empty() && bucket.max < batch_bytes)
        })
    };
    let entries = insight.log().entries().rev();
    let entries = entries.filter(|entry| entry.first.fact == exhausted);
    let mut starts = entries.map(|entry| entry.first.at);
    let latest = starts.next().unwrap_or(SimTime::ZERO);
    Outlook::FullSince(starts.take_while(has_stayed_full).last().unwrap_or(latest))
}

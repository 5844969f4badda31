//! What a producer's threads wait for now. It stands below the expanded lanes of pane 2.
//!
//! The Java client counts a wait when it ends, over two windows of 30 s: `bufferpool-wait-ratio`
//! climbs late, falls while a thread stays blocked, and then jumps. It sums the waits of all
//! threads, so the actual share is shown as such a sum too.

mod threads;

use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use super::fill;
use super::text_pane::TextPane;
use crate::command::screen::pane::Pane;
use crate::insight::measurement::pipeline::restart_text;
use crate::insight::observation::metrics::{Metric, OwnMetric};
use crate::insight::observation::names;
use crate::kafka::metric_name::ProducerMetric;
use crate::sim::config::RATE_MAX;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;
use crate::text::number;
use crate::tui::scene::Scene;
use crate::tui::style::text;
use crate::tui::widget::scale::nice_top;

/// The span over which the actual ratio is averaged.
pub(super) const TRUTH_SPAN: SimSpan = SimSpan::from_seconds(1);
/// A smaller wait ratio is shown as 0.00.
pub(super) const RATIO_MIN: f64 = 0.005;
/// The lines above those of the threads.
const HEAD_LINES: u16 = 3;

/// 1, unless a value needs more. A wait that straddles two samples can add a few percent.
pub(super) fn top_for(largest: f64) -> f64 {
    if largest <= 1.05 {
        1.0
    } else {
        nice_top(largest)
    }
}

/// The number of a producer's threads.
pub(super) fn thread_count(scene: &Scene<'_>, producer: ProducerIndex) -> u32 {
    let loads = scene.config().producers[producer.index()].loads.iter();
    loads.map(|it| it.threads).sum::<u32>().max(1)
}

/// The mean share of the last second for which a thread was blocked.
pub(super) fn actual(scene: &Scene<'_>, producer: ProducerIndex) -> f64 {
    let metric = Metric::own(producer, OwnMetric::TrueWaitShare);
    scene.recent(metric, TRUTH_SPAN).unwrap_or(0.0)
}

/// The Java client's `bufferpool-wait-ratio`.
pub(super) fn reported(scene: &Scene<'_>, producer: ProducerIndex) -> Option<f64> {
    let simulation = scene.session.simulation();
    let ratio = simulation.producer_metric(producer, ProducerMetric::BufferpoolWaitRatio);
    ratio.filter(|it| it.is_finite())
}

/// The windows of that metric: `2 × 30 s`.
fn windows(scene: &Scene<'_>, producer: ProducerIndex) -> Option<String> {
    let settings = scene.session.simulation().client_settings(producer);
    let metrics = settings.java()?.metrics;
    let seconds = SimSpan::from_millis(metrics.sample_window_ms).as_seconds();
    let times = scene.theme().glyphs.times;
    Some(format!("{} {times} {seconds} s", metrics.num_samples))
}

pub(super) fn lines(scene: &Scene<'_>) -> u16 {
    let threads = scene.producer().map_or(0, |it| thread_count(scene, it));
    u16::try_from(threads).map_or(u16::MAX, |it| it.saturating_add(HEAD_LINES))
}

pub(super) fn read(scene: &Scene<'_>, area: Rect) -> TextPane {
    let theme = scene.theme();
    let view = match fill::client(scene) {
        Ok(view) => view,
        Err(why) => return TextPane::page(theme.dim(why), vec![theme.dim(why).into()], 1),
    };
    let producer = view.index;

    let (value, meaning) = if let Some(windows) = windows(scene, producer) {
        let reported = reported(scene, producer).map_or("no data".to_owned(), number::ratio);
        let actual = actual(scene, producer) * f64::from(thread_count(scene, producer));
        (
            format!("{reported}  actual {}", number::ratio(actual)),
            format!("actual: blocked in the last second; reported: finished waits of {windows}"),
        )
    } else {
        let refused = number::count(view.queue.map_or(0, |it| it.full));
        let meaning = "blocked: share of the last second; refused: calls of produce()";
        (format!("_QUEUE_FULL {refused}"), meaning.to_owned())
    };

    let simulation = scene.session.simulation();
    let restart = simulation.restart(producer);
    let restart = restart.and_then(|_| restart_text(simulation, &view));
    let rate = scene.last(Metric::own(producer, OwnMetric::LoopRate));
    let rate = number::rate(rate.unwrap_or(0.0));
    // A script and an unlimited load have no target rate.
    let status = match (restart, view.rate_asked) {
        (Some(text), _) => Span::styled(text, theme.styles.tone.warn),
        (None, asked) if 0.0 < asked && asked < RATE_MAX as f64 => {
            theme.plain(format!("{rate} of {} accepted", number::rate(asked)))
        }
        (None, _) => theme.plain(format!("{rate} accepted")),
    };

    let mut lines = text::styled(text::wrap(&meaning, area.width), theme.styles.text.dim);
    lines.push(status.into());
    lines.extend(threads::lines(scene, &view));
    let first = scene.model.panes[Pane::Wait].scroll.into();
    let value = Line::styled(value, theme.styles.frame.value);
    TextPane::scrolled(value, lines, first, area)
}

/// What the pane shows, as the first link of an explanation.
pub(crate) struct Reading {
    pub(crate) text: String,
    pub(crate) is_blocked: bool,
}

impl Reading {
    /// `None` if both ratios round to zero.
    pub(crate) fn of(scene: &Scene<'_>) -> Option<Self> {
        let producer = scene.producer()?;
        let name = names::producer(scene.config(), producer);
        let metric = reported(scene, producer);
        let reported = format!(
            "bufferpool-wait-ratio reports {}, from the finished waits of {}",
            metric.map_or_else(|| "no data".to_owned(), number::ratio),
            windows(scene, producer).unwrap_or_default()
        );
        let share = Some(actual(scene, producer)).filter(|it| *it >= RATIO_MIN);
        let text = match share
            .map(|it| format!("was blocked for {:.0}% of the last second", it * 100.0))
        {
            Some(blocked) if scene.queue().is_some() => {
                format!("{name} {blocked}, because its queue is full")
            }
            Some(blocked) => {
                format!("send() of {name} {blocked}, because the buffer is full; {reported}")
            }
            None if metric >= Some(RATIO_MIN) => {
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
